"""Finds *strays*: threads and child processes that may belong to the work, although they are none of its parts.

Nothing records which code has started them, so each one counts that has begun during the term. That is only a suspicion, since a library may have
started it for good. So strays matter only after a clean-up was interrupted.
"""
import contextlib
import glob
import os
import pathlib
import threading

POOLS = ("concurrent.futures.", "anyio.", "asyncio.")  # their threads outlive their calls, which are parts of the work
UNLISTED = 0  # stands for all children if /proc does not list them


class Strays:
    """Those that begin from now on."""

    def __init__(self) -> None:
        self._older_threads = set(threading.enumerate())
        self._older_children = _children()

    def exist(self) -> bool:
        threads = set(threading.enumerate()) - self._older_threads
        return any(map(_may_work, threads)) or any(map(_runs, _children() - self._older_children))


def _may_work(thread: threading.Thread) -> bool:
    if type(thread).__name__ == "_DummyThread":  # C code has started it, and Python does not notice its end
        return False
    modules = type(thread).__module__, str(getattr(getattr(thread, "_target", None), "__module__", ""))
    return not any(module.startswith(POOLS) for module in modules)


def _children() -> set[int]:
    try:
        _has_ended(os.P_ALL, 0)
    except ChildProcessError:  # the usual case needs no file
        return set()

    children: set[int] = set()
    for path in glob.glob("/proc/self/task/*/children"):
        with contextlib.suppress(OSError):  # the thread has ended
            children.update(map(int, pathlib.Path(path).read_text().split()))
    return children or {UNLISTED}


def _runs(child: int) -> bool:
    try:
        return not _has_ended(os.P_ALL if child == UNLISTED else os.P_PID, child)
    except ChildProcessError:
        return False


def _has_ended(kind: int, child: int) -> bool:
    """Leaves the exit status to the program."""
    return os.waitid(kind, child, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None
