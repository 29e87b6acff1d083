"""Notices a *sweep*: the program cancels all of its tasks, as asyncio.run() does when main() has returned.

A cancellation of the work's task does not prove that: asyncio.timeout(), TaskGroup and anyio cancel it, too, and the work then continues. So a decoy
task waits beside it, which the program can find only by asyncio.all_tasks(). A sweep cancels both tasks in one turn of the event loop, or only the
decoy if the work's task has ended.
"""
import asyncio
import contextlib
import contextvars
import functools
from collections.abc import Callable
from typing import Any


def watch(task: asyncio.Task[Any], swept: Callable[[], None], ended: asyncio.Event) -> None:
    """Until `ended` is set, calls `swept` during each sweep, before any task has made another step."""
    async def wait() -> None:
        while not ended.is_set():  # a handler of SIGTERM may sweep, and then asyncio.run()
            with contextlib.suppress(asyncio.CancelledError):
                await ended.wait()

    loop = task.get_loop()
    decoy = asyncio.Task(wait(), loop=loop, name=task.get_name(), context=contextvars.Context())  # it belongs to no work
    cancelled: set[asyncio.Task[Any]] = set()  # in this turn

    def cancel(target: asyncio.Task[Any], original: Callable[..., bool], /, *arguments: Any, **keywords: Any) -> bool:
        if not original(*arguments, **keywords):
            return False
        cancelled.add(target)
        loop.call_soon(cancelled.clear)
        if decoy in cancelled and (task in cancelled or task.done()):
            swept()
        return True

    for each in (task, decoy):
        setattr(each, "cancel", functools.partial(cancel, each, each.cancel))  # noqa: B010 (mypy rejects an assignment to a method)
        each.add_done_callback(lambda done: delattr(done, "cancel"))
