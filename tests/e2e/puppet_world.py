"""A run of supervisor_puppet.c: the test is its elector, and moves its clock. No test of this kind has a limit in real time."""
import contextlib
import ctypes
import mmap
import os
import pathlib
import resource
import signal
import socket
import subprocess
import tempfile
import time

import pytest
from support import BUILD
from support.cgroups import inside, private_cgroup
from support.process import PATIENCE_S, alone, is_alive, kill_at_one_blow, name_of, signal_all, stat_of, status_of, tree_of, wait_for

MS, S = 1_000_000, 1_000_000_000
TICK, HANG = signal.SIGRTMAX, signal.SIGRTMAX - 1
STOP_TIMEOUT, DRAIN_TIMEOUT, CLEANUP_TIMEOUT, PAUSE_LIMIT = 4 * S, 25 * S, 3 * S, 600 * S
# With a mutant, a wait is expected to fail, and need not take a minute.
WAIT_S = float(os.environ.get("PUPPET_PATIENCE_S", PATIENCE_S))

# Workers. Each ignores TERM, so that only a kill ends it.
STAMPER = (BUILD / "stamper", "stamps", "--ignore-term")
WITH_CHILD = (*STAMPER, "--children", "1")
WITH_DAEMON = (*WITH_CHILD, "--daemonize")

needs_root = pytest.mark.skipif(os.getuid() != 0 or not alone(), reason="needs root, and namespaces")


def real_now():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


class Board(ctypes.Structure):
    _fields_ = (("now", ctypes.c_int64), ("signals_handled", ctypes.c_int64), ("visits", ctypes.c_int64), ("armings", ctypes.c_int64))


class Puppet(contextlib.ExitStack):
    """`words` are those of supervisor_puppet.c. The work runs in `folder`, and its output goes to the log."""

    def __init__(self, *words, worker=STAMPER, prefix=(), before_exec=None, now=None):
        super().__init__()
        self.words, self.worker, self.prefix, self.before_exec = words, worker, prefix, before_exec
        # By default it is far ahead of the real time, so that no process seems to have started during a pause.
        self.first_now = now or real_now() + 86400 * S
        self.term, self.answers, self.workers, self.family = 0, [], [], {}

    def __enter__(self):
        try:
            self.launch()
        except BaseException:
            self.close()
            raise
        return self

    def launch(self):
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="puppet-")))
        self.folder.chmod(0o777)
        with open(self.folder / "clock", "w+b") as file:
            file.truncate(ctypes.sizeof(Board))
            self.board = Board.from_buffer(mmap.mmap(file.fileno(), 0))
        self.board.now = self.first_now
        if "cgroup" in self.words:
            self.parent_cgroup = self.enter_context(private_cgroup())
            self.prefix = (*inside(self.parent_cgroup), *self.prefix)

        self.socket, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        self.enter_context(self.socket).setblocking(False)
        command = [*self.prefix, BUILD.resolve() / "supervisor_puppet", theirs.fileno(), "clock", *self.words, "--", *self.worker]
        with theirs, open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(list(map(str, command)), cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            pass_fds=[theirs.fileno()], preexec_fn=self.prepare_process)  # noqa: PLW1509 (no threads)
        self.callback(self.kill_all)
        self.wait("the elector", lambda: "ready" in self.heard() or self.process.poll() is not None)
        self.find_family()

    def prepare_process(self):
        for number in (signal.SIGINT, signal.SIGQUIT):  # our caller may ignore them
            signal.signal(number, signal.SIG_DFL)
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        if self.before_exec:
            self.before_exec()

    def find_family(self):
        def find():
            self.family = {name_of(pid): pid for pid in reversed(tree_of(self.process.pid))}  # a child of the keeper has its name at first
            return {"keeper", "elector"} <= set(self.family) or self.process.poll() is not None
        self.wait("keeper and elector", find)
        if "keeper" in self.family and (stat := stat_of(self.family["keeper"])):
            self.family["reaper"] = stat.parent

    def kill_all(self):
        """Orphans have left our tree, but not the folder."""
        if self.process.poll() is None:
            kill_at_one_blow(self.process.pid)
        self.process.wait()
        for pid in (*self.family.values(), *self.workers):
            with contextlib.suppress(OSError):
                if os.path.samefile(f"/proc/{pid}/cwd", self.folder):
                    os.kill(pid, signal.SIGKILL)

    def log(self):
        return (self.folder / "log").read_text(errors="replace")

    def wait(self, what, condition, timeout_s=WAIT_S):
        return wait_for(condition, lambda: f"{what}; heard: {self.heard()}; log: {self.log()!r}", timeout_s, every_s=0.005)

    # ---- the elector ----

    def send(self, kind, kill_at=0, stop_at=0, latest_start=0, term=None):
        self.socket.send(f"{kind} {self.term if term is None else term} {kill_at} {stop_at} {latest_start}".encode())

    def heard(self):
        with contextlib.suppress(BlockingIOError, ConnectionResetError):
            while answer := self.socket.recv(256):
                self.answers.append(answer.decode())
        return self.answers

    def hears(self, answer, timeout_s=WAIT_S):
        """Waits for the answer, and forgets it."""
        self.wait(f"the answer '{answer}'", lambda: answer in self.heard(), timeout_s)
        self.answers.remove(answer)

    def settle(self):
        """Returns when the keeper has done all that is due: it has begun a turn of its loop after a whole one."""
        self.ping()
        self.wait("the keeper to sleep", lambda: (stat := stat_of(self.family["keeper"])) is None or stat.state == "S")
        self.ping()

    def ping(self):
        self.send("start", term=0)
        self.hears("stale")

    def start(self, kill_at=None, stop_at=0):
        """Starts the next term. By default, its lease outlasts the test."""
        self.term += 1
        (self.folder / "stamps").unlink(missing_ok=True)
        self.send("start", kill_at or self.now + 3600 * S, stop_at)
        self.hears("prepared" if "warm" in self.words else "started")

    def lead(self, kill_at=None, stop_at=0):
        """The same, and waits until all stampers work."""
        self.start(kill_at, stop_at)
        self.find_workers()

    # ---- the clock, and Leasehold's processes ----

    @property
    def now(self):
        return self.board.now

    def signal(self, name, number):
        before, pid = self.board.signals_handled, self.family[name]
        signal_all([pid], number)
        self.wait(f"the {name} to get signal {number}", lambda: self.board.signals_handled > before or not is_alive(pid))

    def signal_run(self, number):
        """As a user does. Returns when the reaper has passed the signal on, and the keeper has handled it."""
        reaper = self.family["reaper"]
        os.kill(reaper, number)
        self.wait(f"the reaper to read signal {number}", lambda: not int(status_of(reaper)["ShdPnd"], 16) & 1 << (number - 1))
        self.wait("the reaper to sleep", lambda: stat_of(reaper).state == "S")
        self.settle()

    def move_to(self, now):
        self.board.now = now
        self.signal("keeper", TICK)

    def hang(self, *names):
        for name in names:
            self.signal(name, HANG)

    def kill(self, *names):
        for name in names:
            self.signal(name, signal.SIGKILL)

    def lives(self, name):
        return is_alive(self.family[name])

    # ---- the work ----

    def stamps(self):
        path = self.folder / "stamps"
        return path.read_text().split("\n")[:-1] if path.exists() else []

    def await_stamps(self, processes):
        """New ones. A process can write one more after it was sent SIGKILL."""
        for _ in range(2):
            before = len(self.stamps())
            self.wait(f"stamps of {processes} processes", lambda n=before: len({line.split()[1] for line in self.stamps()[n:]}) >= processes)

    def find_workers(self, processes=None):
        self.await_stamps(processes or 1 + ("--children" in self.worker))
        self.workers = [pid for pid in tree_of(self.process.pid) if name_of(pid) == "stamper"]

    def assert_works(self):
        self.await_stamps(len(self.workers))

    def assert_frozen(self):
        before = self.stamps()
        time.sleep(0.1)
        assert self.stamps() == before, "the paused work goes on"
        assert all(map(is_alive, self.workers)), "the paused work is dead"

    def await_death(self):
        assert self.workers
        self.wait("the death of the work", lambda: not any(map(is_alive, self.workers)))

    def cgroup(self):
        """The worker's own one."""
        found = list(self.parent_cgroup.glob("leasehold-run-*"))
        assert found, "the worker has no cgroup"
        return found[0]
