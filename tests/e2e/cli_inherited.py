"""A program observes the same under `run` as without it, except for the table "What CMD inherits" of the reference.

tests/vm/guest.py repeats the comparison in a cgroup with limits."""
import os
import pathlib
import re
import resource
import signal
import socket
import subprocess
import time
from typing import Any

from e2e.cli_world import LEASEHOLD, PATIENCE, Workers
from support import BUILD
from support.process import wait_for, whole_lines

REFERENCE = (pathlib.Path(__file__).resolve().parents[2] / "docs/reference/worker.md").read_text()
DRAIN_S = 1
TIMES = ("--drain-timeout", f"{DRAIN_S}s", "--stop-timeout", "100ms")
# From /proc/self/status, and what observer.c adds.
FIELDS = ("Umask", "Uid", "Gid", "Groups", "TracerPid", "SigPnd", "ShdPnd", "SigBlk", "SigIgn", "SigCgt", "CapInh", "CapPrm", "CapEff", "CapBnd",
          "CapAmb", "Seccomp", "VmLck", "Cpus_allowed", "Mems_allowed", "parent-death signal", "subreaper", "dumpable", "timer slack", "priority",
          "personality")
CGROUP_LIMITS = ("memory.max", "memory.high", "cpu.max", "pids.max")


def rows(heading: str) -> list[list[str]]:
    """The cells of the first table below a heading of the reference."""
    table = re.search(r"(?m)(^\|.*\n)+", REFERENCE.split(f"\n## {heading}\n")[1])
    assert table
    return [[cell.strip().replace("`", "") for cell in line.split("|")[1:-1]] for line in table[0].splitlines()[2:]]


VARIABLES = {name for name, _, command in rows("Variables") if command == "run"}


def cgroup_of(pid: int) -> dict[str, object]:
    *old, unified = pathlib.Path(f"/proc/{pid}/cgroup").read_text().splitlines()
    mounts = [line.split()[1] for line in pathlib.Path("/proc/mounts").read_text().splitlines() if line.split()[2] == "cgroup2"]
    files = [pathlib.Path(mount + unified.removeprefix("0::"), name) for mount in mounts[:1] for name in CGROUP_LIMITS]
    return {"cgroups of v1": old, "cgroup": unified, "limits of the cgroup": {file.name: file.read_text() for file in files if file.exists()}}


def has_closed(proc: pathlib.Path, file: pathlib.Path) -> bool:
    try:
        return not any(link.samefile(file) for link in (proc / "fd").iterdir())
    except FileNotFoundError:  # a descriptor has just been closed
        return False


def observe(report: pathlib.Path) -> dict[str, object]:
    """Returns what the observer can see, by the names of the table. What the table does not foresee gets its own name."""
    wait_for(lambda: any(line.startswith("ready:") for line in whole_lines(report)), f"the observer of {report.name}")
    said = {name: value.strip() for name, _, value in (line.partition(":") for line in whole_lines(report))}
    pid = int(said["ready"])
    proc = pathlib.Path("/proc", str(pid))
    wait_for(lambda: has_closed(proc, report), f"the observer to close {report.name}")
    seen: dict[str, object] = {name: said[name] for name in FIELDS} | cgroup_of(pid)
    seen |= {"no_new_privs": said["NoNewPrivs"], "parent": said["PPid"], "process group": os.getpgid(pid), "session": os.getsid(pid)}
    seen |= {name: (proc / name).read_text() for name in ("limits", "oom_score_adj", "coredump_filter")}
    seen |= {str(link.relative_to(proc)): os.readlink(link) for link in (proc / "cwd", proc / "root", *(proc / "ns").iterdir())}

    environment = dict(entry.partition("=")[::2] for entry in os.fsdecode((proc / "environ").read_bytes()).split("\0") if entry)
    seen["variables"] = {name: value for name, value in environment.items() if name in VARIABLES}
    seen |= {name: value for name, value in environment.items() if name not in VARIABLES}

    announced = {environment.get(name) for name in VARIABLES if name.endswith("_FD")}
    for link in (proc / "fd").iterdir():
        target, flags = os.readlink(link), (proc / "fdinfo" / link.name).read_text().splitlines()[1]
        name = "descriptors" if link.name in announced else "local lock" if target.endswith("/local-lock") else f"descriptor {link.name}"
        seen[name] = (target, flags)
    return seen


def unusual_state() -> None:
    """Changes what a process passes on, so that a reset to the default shows."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGPIPE, signal.SIGCHLD, signal.SIGTTOU):
        signal.signal(number, signal.SIG_IGN)
    signal.pthread_sigmask(signal.SIG_SETMASK, (signal.SIGUSR1, signal.SIGALRM, signal.SIGRTMIN))
    for limit, soft in ((resource.RLIMIT_NOFILE, 500), (resource.RLIMIT_CORE, 4096), (resource.RLIMIT_MEMLOCK, 4096)):
        hard = resource.getrlimit(limit)[1]
        resource.setrlimit(limit, (soft if hard == resource.RLIM_INFINITY else min(soft, hard), hard))
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    os.sched_setaffinity(0, [max(os.sched_getaffinity(0))])
    os.nice(1)
    os.umask(0o027)
    pathlib.Path("/proc/self/oom_score_adj").write_text("999")
    pathlib.Path("/proc/self/timerslack_ns").write_text("70000")


class Comparison(Workers):
    maxDiff = None

    def start(self, name: str, *prefix: object, **options: Any) -> subprocess.Popen[bytes]:
        with open(self.folder / "log", "a") as log:
            options = {"cwd": self.folder, "stdout": log, "stderr": log, **options}
            process: subprocess.Popen[bytes] = self.spawn(*prefix, BUILD / "observer", self.folder / name, **options)
        self.addCleanup(process.kill)
        return process

    def compare(self, **options: Any) -> set[str]:
        """Starts each case with these options of Popen. Returns the rows of the table that were seen."""
        plain = self.start("plain", **options)
        expected = observe(self.folder / "plain") | {"time to stop": "unlimited"}
        plain.terminate()

        cases = {"leader": ("cold",), "locked": ("locked", "--local-lock", str(self.folder / "local-lock")),
                 "warm-leader": ("warm", "--warm"), "warm-standby": ("warm", "--warm")}
        runs, seen = {}, {}
        for name, flags in cases.items():
            events = ("--events", self.folder / f"{name}.events", "-o", "json")
            runs[name] = self.start(name, LEASEHOLD, "run", *flags, "--identity", name, *events, *self.times, *TIMES, "--", **options)
            seen[name] = observe(self.folder / name)
            if name == "warm-leader":
                wait_for(lambda: self.saw(lambda: self.events("warm-leader"), "started_leading"), "the turn")

        found: set[str] = set()
        for name in reversed(cases):  # the standby ends before it can lead
            began = time.monotonic()
            runs[name].terminate()
            runs[name].wait(PATIENCE)
            took_s = time.monotonic() - began
            seen[name]["time to stop" if took_s >= DRAIN_S else "killed before --drain-timeout"] = took_s
            found |= self.differences(name, expected, seen[name], cases[name])
        self.assertIsNone(plain.poll())
        return found

    def differences(self, case: str, plain: dict[str, object], wrapped: dict[str, object], flags: tuple[str, ...]) -> set[str]:
        different = {name: (plain.get(name), wrapped.get(name)) for name in plain.keys() | wrapped.keys() if plain.get(name) != wrapped.get(name)}
        listed = {name for name, option, _ in rows("What CMD inherits") if not option or option in flags}
        self.assertEqual({name: values for name, values in different.items() if name not in listed}, {}, f"{case}: mend these, or add them to the table")

        # The machine decides about these rows.
        hidden = {"limits of the cgroup"} if not plain["limits of the cgroup"] else set()
        hidden |= {"cgroup", "limits of the cgroup"} if "cgroup" not in different else set()
        hidden |= {"no_new_privs"} if plain["no_new_privs"] == "1" else set()
        self.assertEqual(listed - hidden - set(different), set(), f"{case}: these rows of the table are no differences")
        return set(different)


class Inherited(Comparison):
    def test_from_the_usual_state(self) -> None:
        self.compare()

    def test_from_an_unusual_state(self) -> None:
        self.environment |= {"EMPTY": "", "ODD": "a=b\nc", "LEASEHOLD_USER_AGENT": "observer"}
        reader, writer = os.pipe()
        near, far = socket.socketpair()
        with open(reader), open(writer, "w"), near, far:
            self.compare(preexec_fn=unusual_state, stdin=near, stdout=near, stderr=writer, pass_fds=(reader,))
