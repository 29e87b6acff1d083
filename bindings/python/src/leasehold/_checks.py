"""Warns about work that catches TermEnded and continues.

Failures of Term.check() are counted for each task or thread of the work. The thread of a pool is none of these: each queued job rightly fails once.
"""
from __future__ import annotations

import asyncio
import contextlib
import contextvars
import logging
import threading
import types
import weakref

WARN_AT = 10  # failures. Correct work has a few, in nested handlers and in its clean-up.
CONTINUES = ("the work of %s continues although check() has raised TermEnded %d times, now at %s:%d: `except Exception` also catches TermEnded, "
             "so the work may skip messages and keep the lock; call check() again in that handler, or return")

in_work = contextvars.ContextVar("leasehold in work", default=False)  # tasks inherit it
_calls: dict[int, Call] = {}  # by thread. Not a context variable, since asyncio.to_thread() enters another context inside the call.


class Call:
    """In its `with` block, the thread belongs to the work, and has a new count."""

    def __enter__(self) -> None:
        _calls[threading.get_ident()] = self

    def __exit__(self, *unused: object) -> None:
        _calls.pop(threading.get_ident(), None)


def _part_of_work(caller: types.FrameType) -> object:
    """The task, call or thread for which a failure counts, or None."""
    with contextlib.suppress(RuntimeError):  # no event loop runs in this thread
        task = asyncio.current_task()
        return task if in_work.get() else None
    if call := _calls.get(threading.get_ident()):
        return call

    # Any other thread may belong to a pool. But its outermost function is no job.
    is_outermost = caller.f_back is not None and caller.f_back.f_globals.get("__name__") == "threading"
    return threading.current_thread() if is_outermost else None


class FailedChecks:
    """Those of one term, while its work runs. Any thread may add one."""

    def __init__(self, group: str) -> None:
        self._group = group
        self._counts: weakref.WeakKeyDictionary[object, int] = weakref.WeakKeyDictionary()
        self._warned = threading.Lock()  # is never released, so that only one thread warns

    def add(self, caller: types.FrameType | None) -> None:
        """`caller` has called check(). None: it is not written in Python."""
        if caller is None or (part := _part_of_work(caller)) is None:
            return

        count = self._counts[part] = self._counts.get(part, 0) + 1
        if count == WARN_AT and self._warned.acquire(blocking=False):
            logging.getLogger("leasehold").warning(CONTINUES, self._group, count, caller.f_code.co_filename, caller.f_lineno)
