"""A process with a broken invariant dies at once, even if its stderr is blocked, and `run` logs where it broke."""
import contextlib
import json
import os
import pathlib
import pty
import re
import resource
import signal
import socket
import struct
import termios

from e2e.cli_world import LEASEHOLD, PATIENCE, STAMPER, Workers
from support.process import is_alive, name_of, wait_for
from support.version import VERSION

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = pathlib.Path(STAMPER).resolve().parent  # the folder of a mutant has only a link to the stamper
REPORT = rf"internal error in Leasehold {VERSION} at (src/\S+):(\d+); please report"
TRAPS = signal.SIGILL, signal.SIGTRAP
TRAPPED = "|".join(rf"killed by signal {int(number)}\b" for number in TRAPS)
BLOCKED = ("a full pipe", "a full socket", "a stopped terminal", "a pipe without a reader")


def fill(fd):
    os.set_blocking(fd, False)
    for size in 4096, 1:
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(fd, b"x" * size)
    os.set_blocking(fd, True)


def forbid_core_files():
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


class Crash(Workers):
    def setUp(self):
        super().setUp()
        self.victim = self.folder / "victim"
        self.victim.write_bytes(bytes(4))
        sanitizer = self.environment.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0:handle_sigill=0:handle_sigtrap=0"  # they crash on purpose
        self.planted = {**self.environment, "LD_PRELOAD": str(PROGRAMS / "tests/libfailing_clock.so"), "FAILING_CLOCK": str(self.victim),
                        "ASAN_OPTIONS": sanitizer}
        self.groups = (f"g{number}" for number in range(100))

    def start(self, stderr, *flags):
        """Returns the process of `run`, and the ids of its processes."""
        group = next(self.groups)
        run = self.spawn(LEASEHOLD, "run", group, *self.times, *flags, "--", STAMPER, self.folder / f"{group}.stamps", env=self.planted, stderr=stderr)
        self.worker = self.works(group)[1]
        children = map(int, pathlib.Path(f"/proc/{run.pid}/task/{run.pid}/children").read_text().split())
        return run, {"reaper": run.pid, **{name_of(pid): pid for pid in children}}

    def break_invariant(self, pid):
        """Returns when that process has died."""
        with open(self.victim, "r+b") as file:
            file.write(struct.pack("i", pid))
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGWINCH)  # the reaper reads the clock only for a signal
        wait_for(lambda: not is_alive(pid), "the death of the process")

    def log_after(self, strike, *flags):
        """Returns what `run` has logged until its restart."""
        path = self.folder / "log"
        with open(path, "w") as log:
            run, ids = self.start(log, *flags)
        strike(ids)
        wait_for(lambda: "restarting elector and keeper" in path.read_text(), path.read_text)
        self.assertFalse(is_alive(self.worker))
        run.terminate()
        run.wait(PATIENCE)
        return path.read_text()

    def assert_report(self, log, process):
        (file, line), = re.findall(REPORT, log)
        self.assertRegex((ROOT / file).read_text().splitlines()[int(line) - 1], "BUG_UNLESS.*clock_gettime")
        self.assertRegex(log, rf"the process {process} was ({TRAPPED})")

    def test_run_logs_the_place_and_the_signal(self):
        for process in "keeper", "elector":
            self.assert_report(self.log_after(lambda ids, process=process: self.break_invariant(ids[process])), process)

    def test_the_lines_are_json(self):
        log = self.log_after(lambda ids: self.break_invariant(ids["elector"]), "-o", "json")
        self.assert_report("\n".join(json.loads(line)["message"] for line in log.splitlines()), "elector")

    def test_a_kill_is_named_but_needs_no_report(self):
        log = self.log_after(lambda ids: os.kill(ids["elector"], signal.SIGKILL))
        self.assertIn("the process elector was killed by signal 9", log)
        self.assertIn("the process elector has died", log)
        self.assertNotIn("report", log)

        log = self.log_after(lambda ids: os.kill(ids["keeper"], signal.SIGKILL))
        self.assertIn("the process keeper was killed by signal 9", log)
        self.assertNotIn("the process elector", log, "the reaper itself has ended it")

    def test_an_orderly_end_names_no_process(self):
        done = self.leasehold("run", "g", "--cleanup=true", "--", "true")
        self.assertEqual(done.returncode, 0)
        self.assertNotIn("the process", done.stderr)

    def blockable(self, kind):
        """Returns a descriptor for stderr, and a function that blocks it."""
        if "terminal" in kind:
            other, fd = pty.openpty()
        else:
            other, fd = [end.detach() for end in socket.socketpair()] if "socket" in kind else os.pipe()
        self.addCleanup(os.close, fd)
        if "reader" in kind:
            return fd, lambda: os.close(other)
        self.addCleanup(os.close, other)
        return fd, (lambda: termios.tcflow(fd, termios.TCOOFF)) if "terminal" in kind else lambda: fill(fd)

    def test_a_blocked_stderr_keeps_no_process_of_run_alive(self):
        for process in "keeper", "elector", "reaper":
            for kind in BLOCKED:
                fd, block = self.blockable(kind)
                run, ids = self.start(fd)
                block()
                self.break_invariant(ids[process])
                wait_for(lambda: not is_alive(self.worker), f"the end of the worker after that of the {process}, with {kind}")
                run.kill()

    def test_a_library_traps_in_silence(self):
        for kind in BLOCKED:
            group = next(self.groups)
            fd, block = self.blockable(kind)
            host = self.spawn(PROGRAMS / "library_stamper", self.folder / f"{group}.stamps", group, *self.times,
                              env=self.planted, stderr=fd, preexec_fn=forbid_core_files)
            self.works(group)
            block()
            self.break_invariant(host.pid)
            self.assertIn(-host.wait(PATIENCE), TRAPS)
