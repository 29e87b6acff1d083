#!/usr/bin/env python3
"""A candidate that uses the Python package, and works in batches that nothing can interrupt: in threads of asyncio, or in a thread of its own.

Usage: package.py FILE tasks|threads GROUP     settings come from the environment
"""
import asyncio
import random
import signal
import sys

import leasehold
from stamping import boottime_ns, work

BATCH_S = (0.05, 1.0)


def batch(path: str, token: str) -> None:
    work(path, int(token), boottime_ns() + int(random.uniform(*BATCH_S) * 1e9))


async def tasks(path: str, group: str) -> None:
    async def in_batches(term: leasehold.Term) -> None:
        while True:
            await asyncio.to_thread(batch, path, term.check())
    async with leasehold.AsyncService() as service:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, service.stop)
        await service.lead(group, in_batches, kill_if_late=True)


def threads(path: str, group: str) -> None:
    def in_batches(term: leasehold.ThreadTerm) -> None:
        while term.wait(0.001):
            batch(path, term.token)
    with leasehold.Service() as service:
        signal.signal(signal.SIGTERM, lambda *_: service.stop())
        service.lead(group, in_batches, kill_if_late=True)


if __name__ == "__main__":
    if sys.argv[2] == "tasks":
        asyncio.run(tasks(sys.argv[1], sys.argv[3]))
    else:
        threads(sys.argv[1], sys.argv[3])
