"""Notices that the program cancels all of its tasks, as asyncio.run() does when main() has returned.

A cancellation of the work's task does not prove that: asyncio.timeout(), TaskGroup and anyio cancel it, too, and the work then continues. So a decoy
task waits beside it, which the program can find only by asyncio.all_tasks(). A sweep cancels both tasks in one turn of the event loop.
"""
from __future__ import annotations

import asyncio
import functools
from collections.abc import Callable
from typing import Any


def watch(task: asyncio.Task[Any], swept: Callable[[], None]) -> None:
    """Calls `swept` during a sweep that reaches this task, before any task has made another step."""
    loop, ended = task.get_loop(), asyncio.Event()
    decoy = asyncio.Task(ended.wait(), loop=loop, name=task.get_name())
    cancelled: set[asyncio.Task[Any]] = set()  # in this turn

    def cancel(target: asyncio.Task[Any], original: Callable[..., bool], /, *arguments: Any, **keywords: Any) -> bool:
        if not original(*arguments, **keywords):
            return False
        cancelled.add(target)
        loop.call_soon(cancelled.clear)
        if cancelled == {task, decoy}:
            swept()
        return True

    def end(_task: object) -> None:
        ended.set()
        del task.cancel, decoy.cancel

    for each in (task, decoy):
        setattr(each, "cancel", functools.partial(cancel, each, each.cancel))  # noqa: B010 (mypy rejects an assignment to a method)
    task.add_done_callback(end)
