#!/usr/bin/env python3
"""A candidate for bindings.py that uses the Python package."""
import asyncio
import logging
import os
import signal
import sys
import time

import leasehold


class Printer(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        event: leasehold.Event = getattr(record, "event")
        print(f"{event.name}: {event.text}", flush=True)


async def work(term: leasehold.Term) -> None:
    while True:
        await asyncio.sleep(0.05)
        print(f"work {time.time_ns()} {term.token}", flush=True)


async def main() -> None:
    async with leasehold.AsyncService() as service:
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, service.stop)
        print(f"{os.environ['POD_NAME']} stands", flush=True)
        await service.lead(sys.argv[1], work)


logger = logging.getLogger("leasehold")
logger.setLevel(logging.INFO)
logger.addHandler(Printer())
try:
    asyncio.run(main())
except leasehold.Error as error:
    sys.exit(f"example: {error}")
