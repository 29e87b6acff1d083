"""Runs a command on a machine that stalls now and then, as a busy one does: tests/python tests/stall.py [--ms N] COMMAND...

A test that depends on a short time limit fails by chance in CI. Here it fails often. A stall takes all processors from every program on the
machine, by real-time priority, and so needs root.
"""
import argparse
import os
import random
import subprocess
import sys
import time
from typing import NoReturn

from support.process import die_with_parent


def stall(processor: int, begin: float, stall_s: float) -> NoReturn:
    """The same `begin` gives the same stalls. They take about a seventh of the time."""
    die_with_parent()
    os.sched_setaffinity(0, {processor})
    chance = random.Random(begin)
    while True:
        begin += stall_s * chance.uniform(2, 12)
        time.sleep(max(0, begin - time.monotonic()))
        while time.monotonic() < begin + stall_s:
            pass


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split(":")[0])
    parser.add_argument("--ms", type=int, default=500, help="the length of a stall (%(default)s)")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    if not options.command or options.ms <= 0:
        parser.error("name a command, and a length above 0")

    begin = time.monotonic()
    for processor in os.sched_getaffinity(0):
        if not (child := os.fork()):
            stall(processor, begin, options.ms / 1000)
        os.sched_setscheduler(child, os.SCHED_FIFO, os.sched_param(1))
    return subprocess.call(options.command)


if __name__ == "__main__":
    sys.exit(main())
