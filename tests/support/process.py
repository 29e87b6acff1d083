"""Processes as /proc shows them, how to signal and end them, and polling for a condition."""
import ctypes
import functools
import os
import pathlib
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Container, Iterable, Iterator
from typing import Any, NamedTuple

PATIENCE_S = 60.0  # far above what a condition should take, also on a busy machine
GRACE_S = 20.0  # between TERM and KILL
LIBC = ctypes.CDLL(None)
PR_SET_PDEATHSIG = 1


class Timeout(TimeoutError, AssertionError):
    """A condition was not met in time. A test counts this as a failed assertion."""


def wait_for[Value](condition: Callable[[], Value | None], what: str | Callable[[], str], timeout_s: float = PATIENCE_S, every_s: float = 0.02) -> Value:
    """Polls until condition() is true, and returns its value. The last poll begins after the timeout, in case this process got no CPU."""
    deadline = time.monotonic() + timeout_s
    while True:
        is_last = time.monotonic() >= deadline
        if value := condition():
            return value
        if is_last:
            raise Timeout(f"waited {timeout_s:g} s for {what() if callable(what) else what}")
        time.sleep(every_s)


def whole_lines(path: pathlib.Path) -> list[str]:
    """The lines of a file that another process appends to. A reader can see the first part of a line, even if one write(2) adds it."""
    return path.read_text(errors="replace").split("\n")[:-1] if path.exists() else []


class Stat(NamedTuple):
    name: str
    state: str
    parent: int
    start: int  # clock ticks since boot; with the pid it names a process for ever
    cpu_s: float


def stat_of(pid: int) -> Stat | None:
    """A process, a zombie too; None where there is none."""
    try:
        text = pathlib.Path("/proc", str(pid), "stat").read_text(errors="replace")
    except (FileNotFoundError, ProcessLookupError):
        return None
    # The name is in brackets and may hold some.
    name, rest = text[text.index("(") + 1 : text.rindex(")")], text[text.rindex(")") + 2 :].split()
    return Stat(name, rest[0], int(rest[1]), int(rest[19]), (int(rest[11]) + int(rest[12])) / os.sysconf("SC_CLK_TCK"))


def status_of(pid: int) -> dict[str, str]:
    """The fields of /proc/PID/status."""
    lines = pathlib.Path("/proc", str(pid), "status").read_text(errors="replace").splitlines()
    return {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}


def is_alive(pid: int) -> bool:
    stat = stat_of(pid)
    return stat is not None and stat.state not in "ZX"


def name_of(pid: int) -> str | None:
    """None where there is none, any more."""
    stat = stat_of(pid)
    return stat.name if stat else None


def processes() -> Iterator[tuple[int, Stat]]:
    """All of them, with zombies."""
    for entry in filter(str.isdigit, os.listdir("/proc")):
        stat = stat_of(int(entry))
        if stat:
            yield int(entry), stat


def tree_of(root: int) -> list[int]:
    """The living ones among a process and its descendants, each after its parent."""
    parents = {pid: stat.parent for pid, stat in processes() if stat.state not in "ZX"}
    tree = [root]
    for pid in tree:
        tree += [child for child, parent in parents.items() if parent == pid]
    return [pid for pid in tree if pid in parents]


def freeze_tree(root: int, but: Container[int] = ()) -> list[int]:
    """Stops a tree, from the root, until it no longer grows. Returns the stopped processes, each after its parent."""
    frozen: list[int] = []
    while new := [pid for pid in tree_of(root) if pid not in frozen and pid not in but]:
        signal_all(new, signal.SIGSTOP)
        frozen += new
    return frozen


def kill_at_one_blow(root: int, but: Container[int] = ()) -> None:
    """A tree, so that none of it can act on the death of another. Children first: the kernel continues a stopped process group when the
    last parent of its members dies (setpgid(2), orphaned process groups)."""
    signal_all(reversed(freeze_tree(root, but)), signal.SIGKILL)


def signal_all(pids: Iterable[int], number: int) -> None:
    """To each that is still there."""
    for pid in pids:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            pass


def end(process: subprocess.Popen[Any]) -> None:
    """Ends a child, even a stopped one, and closes its output pipes."""
    stat = stat_of(process.pid)
    if stat and stat.state == "T":
        process.send_signal(signal.SIGCONT)
    process.terminate()
    try:
        process.wait(GRACE_S)
    except subprocess.TimeoutExpired:
        kill_at_one_blow(process.pid)
        process.wait()

    for stream in (process.stdout, process.stderr):
        if stream:
            stream.close()


def die_with_parent() -> None:
    """For preexec_fn: the child does not outlive a test that was killed. Use it in the main thread only: the signal comes when the thread
    that forked ends."""
    LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)


@functools.cache
def alone() -> tuple[str, ...]:
    """Words before a command that hide all other processes from it; none if this user may not do that."""
    words = (shutil.which("unshare") or "unshare", "--pid", "--fork", "--kill-child", "--mount-proc")
    return words if subprocess.run([*words, "true"], capture_output=True, check=False).returncode == 0 else ()
