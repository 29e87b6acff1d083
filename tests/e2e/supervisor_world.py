"""What the supervisor's end-to-end tests share: a run with the scripted elector, its processes, its promises and its worker's stamps."""
import collections
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import time

import pytest
from support import BUILD
from support.process import processes, signal_all, wait_for, whole_lines
from support.user_namespace import user_namespace

PATIENCE = 30.0  # seconds; only reached when something is broken


def until(what, condition, patience=PATIENCE):
    """Leases are short here, so it polls often."""
    return wait_for(condition, what, patience, every_s=0.005)


def boot_ns():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


class Starved(AssertionError):
    """The machine stalled for so long that the failure may not be a fault of the supervisor."""


class Canary:
    """A stamper beside the tests: the gaps between its stamps tell how long the machine kept a ready process waiting."""

    STARVED_NS = 40e6
    file = None

    def __init__(self, build):
        self.build = build

    def __enter__(self):
        self.directory = tempfile.TemporaryDirectory(prefix="canary-")
        Canary.file = pathlib.Path(self.directory.name, "stamps")
        self.process = subprocess.Popen([f"{self.build}/stamper", Canary.file])
        until("the first stamp of the canary", lambda: Canary.file.exists() and Canary.file.stat().st_size)

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.directory.cleanup()

    @classmethod
    def gap_ns(cls, begin, end):
        """The longest gap that touches the time from shortly before `begin` until `end`."""
        stamps = [int(line.split()[0]) for line in whole_lines(cls.file)]
        return max((b - a for a, b in zip(stamps, stamps[1:]) if b > begin - 200e6 and a < end), default=0)


Promise = collections.namedtuple("Promise", "at word identity term value")
Stamp = collections.namedtuple("Stamp", "at pid identity")


class Run:
    """One supervisor_fake with its files; ends all of it on leaving."""

    def __init__(self, build, command=None, stamper=(), options=(), prefix=(), **popen):
        self.directory = tempfile.TemporaryDirectory(prefix="supervisor-")
        os.chmod(self.directory.name, 0o755)
        self.log = pathlib.Path(self.directory.name, "log")
        self.stamps_file = pathlib.Path(self.directory.name, "stamps")
        self.stderr_file = pathlib.Path(self.directory.name, "stderr")
        if not command:
            command = [f"{build}/stamper", self.stamps_file, *stamper]
            options = (*options, "--act-file", self.stamps_file)  # before its first stamp, the stamper may not ignore TERM yet
        self.arguments = [*prefix, f"{build}/supervisor_fake", "--log", str(self.log), *map(str, options), "--", *map(str, command)]
        self.popen = popen

    def __enter__(self):
        with open(self.stderr_file, "wb") as stderr:
            self.process = subprocess.Popen(self.arguments, **{"stdin": subprocess.DEVNULL, "stderr": stderr, **self.popen})
        self.top = self.process.pid
        return self

    def __exit__(self, *_):
        for pid in [*self.stampers(), *self.family().values()]:
            for number in (signal.SIGCONT, signal.SIGKILL):
                signal_all([pid], number)
        self.process.wait(PATIENCE)
        until("the test's own processes end", self.kill_stampers)
        self.directory.cleanup()

    def kill_stampers(self):
        """Returns whether none was left. A stamper with many children may still be starting them."""
        found = self.stampers()
        signal_all(found, signal.SIGKILL)
        return not found

    # -- what happened

    def promises(self, word=None):
        lines = whole_lines(self.log)
        found = [Promise(int(at), name, identity, int(term), int(value)) for at, name, identity, term, value in map(str.split, lines)]
        return [p for p in found if word is None or p.word == word]

    def kill_at_by_identity(self):
        """The last that was promised. Each identity is one term."""
        return {p.identity: p.value for p in self.promises() if p.word in ("start", "deadline")}

    def kill_at_of_first_term(self):
        return self.kill_at_by_identity()[self.promises("start")[0].identity]

    def stamps(self):
        return [Stamp(int(at), int(pid), identity) for at, pid, identity in map(str.split, whole_lines(self.stamps_file))]

    def stderr(self):
        return self.stderr_file.read_text(errors="replace")

    def wait_for(self, word, count=1):
        return until(lambda: f"{count} x {word}; log:\n{self.log.read_text() if self.log.exists() else '-'}\nstderr: {self.stderr()}",
                     lambda: len(self.promises(word)) >= count and self.promises(word)[count - 1])

    def wait_for_stamps(self, pids=1):
        until(f"stamps of {pids} processes", lambda: len({s.pid for s in self.stamps()}) >= pids)

    # -- who is there

    def family(self):
        """P, keeper and elector by name, as far as they live. P is `top`, or its only child of that program (unshare)."""
        found = {}
        table = dict(processes())
        for pid, (name, state, parent, *_) in table.items():
            if state in "ZX":
                continue
            if name == "supervisor_fake" and (pid == self.top or parent == self.top):
                found["P"] = pid
        for pid, (name, state, parent, *_) in table.items():
            if name in ("keeper", "elector") and state not in "ZX" and (parent == found.get("P") or pid in getattr(self, "known", ())):
                found[name] = pid
        self.known = set(getattr(self, "known", ())) | {found[n] for n in ("keeper", "elector") if n in found}
        return found

    def whole_family(self):
        return until("P, keeper and elector", lambda: len(self.family()) == 3 and self.family())

    def stampers(self):
        """Every living process that has our stamps file on its command line, but the supervisor's own."""
        found = []
        for pid, (name, state, *_) in processes():
            if state in "ZX" or name != "stamper":
                continue
            try:
                if str(self.stamps_file).encode() in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes():
                    found.append(pid)
            except (FileNotFoundError, ProcessLookupError):
                pass
        return found

    # -- what must hold

    def assert_no_stamp_after_kill_at(self, allowed_ns=0):
        """Each identity is one term; its last stamp is not after the last kill_at that was promised for it, plus `allowed_ns`."""
        kill_at = {identity: at + allowed_ns for identity, at in self.kill_at_by_identity().items()}
        last = {}
        for stamp in self.stamps():
            last[stamp.identity] = max(stamp.at, last.get(stamp.identity, 0))
        if not last:
            raise Starved("the worker had no time for its first stamp")
        for identity, at in last.items():
            if at > kill_at[identity] and Canary.gap_ns(kill_at[identity] - allowed_ns, at) > Canary.STARVED_NS:
                raise Starved(f"{identity} stamped late, and so did everybody else on this machine")
            assert at <= kill_at[identity], f"{identity} stamped {(at - kill_at[identity]) / 1e6:.3f} ms after kill_at"
        return {identity: kill_at[identity] - at for identity, at in last.items()}

    def assert_if_not_starved(self, condition):
        """For what the keeper does just before the first term's kill_at. If it gets no processor time then, the kernel kills it instead."""
        kill_at = self.kill_at_of_first_term()
        if not condition and Canary.gap_ns(kill_at, kill_at) > Canary.STARVED_NS:
            raise Starved("the keeper had no time")
        assert condition, f"{self.promises()}; stderr: {self.stderr()}"

    def end(self, code=None):
        """Asks for an end and waits for it; nothing of ours is left."""
        self.process.send_signal(signal.SIGTERM)
        return self.ended(code)

    def ended(self, code=None):
        result = self.process.wait(PATIENCE)
        if code is not None:
            assert result == code, f"exit code {result}, not {code}; stderr: {self.stderr()}"
        self.assert_nobody_is_left()
        return result

    def assert_nobody_is_left(self):
        until("no stamper is left", lambda: not self.stampers())
        until("no process of ours is left", lambda: not self.family())


@contextlib.contextmanager
def run_in_user_namespace(build, options, user="nobody", **more):
    """A Run by the root of a user namespace. `user`: for --run-as, or None."""
    with user_namespace() as prefix:
        run = Run(build, options=(*options, *(("--run-as", user) if user else ())), prefix=prefix, **more)
        os.chmod(run.directory.name, 0o777)
        with run:
            yield run


def as_test(cases):
    """A test for pytest, of pairs (name, function)."""
    @pytest.mark.timed
    @pytest.mark.parametrize("case", [pytest.param(case, id=name.replace(" ", "_")) for name, case in cases])
    def test(case):
        with Canary(BUILD):
            print(case(str(BUILD)) or "")
    return test
