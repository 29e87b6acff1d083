"""Finds *strays*: threads and child processes that may belong to the work, although they are none of its parts.

Nothing records which code has started them, so each one counts that has begun during the term. That is only a suspicion, since a library may have
started it for good. So strays matter only after a clean-up was interrupted.

*Helpers* are no strays, but their children can be. These are the fork server and the resource tracker of multiprocessing, which stay for good, and the
processes of an idle ProcessPoolExecutor. Python has no public list of them.
"""
import contextlib
import glob
import os
import pathlib
import sys
import threading
from typing import Any

POOLS = ("concurrent.futures.", "anyio.", "asyncio.")  # their threads outlive their calls, which are parts of the work
UNLISTED = 0  # stands for all children if /proc does not list them


class Strays:
    """Those that begin from now on."""

    def __init__(self) -> None:
        self._older_threads = set(threading.enumerate())
        self._older_processes = _processes()

    def exist(self) -> bool:
        feeders = {_find(thread, "call_queue", "_thread") for thread in _idle_pools()}  # they pass the calls to the processes
        threads = set(threading.enumerate()) - self._older_threads - feeders
        return any(map(_may_work, threads)) or bool(_processes() - self._older_processes)


def _find(owner: object, *names: str) -> Any:
    """Follows private attributes. None: one is missing."""
    for name in names:
        owner = getattr(owner, name, None)
    return owner


def _may_work(thread: threading.Thread) -> bool:
    if type(thread).__name__ == "_DummyThread":  # C code has started it, and Python does not notice its end
        return False
    modules = type(thread).__module__, str(_find(thread, "_target", "__module__"))
    return not any(module.startswith(POOLS) for module in modules)


def _idle_pools() -> list[threading.Thread]:
    """The thread that manages each ProcessPoolExecutor without calls."""
    return [thread for thread in threading.enumerate()
            if type(thread).__module__ == "concurrent.futures.process" and not _find(thread, "pending_work_items")]


def _helpers() -> set[int | None]:
    """Their command lines would not do: each child of the fork server has that of the server."""
    return {_find(sys.modules.get("multiprocessing.forkserver"), "_forkserver", "_forkserver_pid"),
            _find(sys.modules.get("multiprocessing.resource_tracker"), "_resource_tracker", "_pid"),
            *(*list(_find(thread, "processes") or ()) for thread in _idle_pools())}


def _processes() -> set[int]:
    """The children that run, with the children of each helper in its place."""
    try:
        _has_ended(os.P_ALL, 0)
    except ChildProcessError:  # the usual case needs no file
        return set()

    children = _children_of("self") or {UNLISTED}
    return _without(_helpers(), set(filter(_runs, children)))


def _without(helpers: set[int | None], processes: set[int]) -> set[int]:
    return {*(_without(helpers, _children_of(process)) if process in helpers else [process]) for process in processes}


def _children_of(process: int | str) -> set[int]:
    children: set[int] = set()
    for path in glob.glob(f"/proc/{process}/task/*/children"):
        with contextlib.suppress(OSError):  # the thread has ended
            children.update(map(int, pathlib.Path(path).read_text().split()))
    return children


def _runs(child: int) -> bool:
    try:
        return not _has_ended(os.P_ALL if child == UNLISTED else os.P_PID, child)
    except ChildProcessError:
        return False


def _has_ended(kind: int, child: int) -> bool:
    """Leaves the exit status to the program."""
    return os.waitid(kind, child, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None
