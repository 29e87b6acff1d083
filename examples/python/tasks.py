#!/usr/bin/env python3
"""Two kinds of work with asyncio. Each has a leader of its own, which may be another process.

    tasks.py

On SIGTERM and Ctrl-C the work ends, and the locks are released.
"""
import asyncio
import logging

import leasehold


async def write_reports(term: leasehold.Term) -> None:
    while True:  # until the task is cancelled
        print("a report with token", term.check(), flush=True)
        await asyncio.sleep(1)


def send_batch(token: int) -> None:
    print("mails with token", token, flush=True)


async def send_mails(term: leasehold.Term) -> None:
    while True:
        await asyncio.to_thread(send_batch, term.check())  # the lock is held until the thread has ended
        await asyncio.sleep(1)


async def main() -> None:
    async with leasehold.AsyncService() as service:
        service.stop_on_signals()
        await asyncio.gather(service.lead("reports", write_reports), service.lead("mails", send_mails))


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    asyncio.run(main())
