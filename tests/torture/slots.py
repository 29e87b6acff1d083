"""A roll-out of the torture: candidates of another group change the number of their slots one after the other.

Not here: one slot instead of a plain lock, which is a kind of kinds.py.
"""
import random
import signal
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from support.overlap import Stamps, boottime, most_at_once
from support.process import signal_all
from torture.faults import fault
from torture.world import ENVIRONMENT, MARK, SETTINGS, Failure

GROUP = "shards"
NAMES = ("x", "y", "z")


def said(slots: int) -> str:
    return f"--slots {slots}" if slots else "a plain lock"


def start(world: Any, name: str, slots: int, stamps: Stamps) -> subprocess.Popen[bytes]:
    command = [*world.plain["a"].before, world.options.leasehold, "run", GROUP, "--identity", name, "--kubeconfig", world.server.path, "--lock",
               world.options.lock, *SETTINGS[world.options.lock], *(("--slots", slots) if slots else ()), "--", world.options.worker, stamps.path]
    with open(world.folder / f"{name}.log", "a") as log:
        return subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                env={**ENVIRONMENT, MARK: f"{world.token}-{GROUP}-{name}"})


def roll_out(world: Any, draw: random.Random) -> Iterator[str]:
    """There are never more workers than the larger number of slots. There may be none, if the other fault of the round cuts them off."""
    before, after = draw.sample(range(4), 2)
    begun = boottime()
    stamps = {name: Stamps(world.folder / f"{name}.stamps") for name in NAMES}
    runs = {name: start(world, name, before, stamps[name]) for name in NAMES}
    try:
        yield f"roll-out from {said(before)} to {said(after)}"
        time.sleep(draw.uniform(0.5, 3.0))
        for name in NAMES:
            signal_all(world.marked(f"{world.token}-{GROUP}-{name}"), draw.choice((signal.SIGTERM, signal.SIGKILL)))
            runs[name].wait()
            runs[name] = start(world, name, after, stamps[name])
            time.sleep(draw.uniform(0.0, 2.0))
        time.sleep(world.lease_s)
    finally:
        for run in runs.values():
            run.terminate()
        for run in runs.values():
            run.wait()
    stretches = [(first, last) for s in stamps.values() for _, first, last, _ in s.read() if first >= begun]
    if most_at_once(stretches) > max(before, after, 1):
        raise Failure(f"{most_at_once(stretches)} workers at once in a roll-out from {said(before)} to {said(after)}")


fault("roll-out")(roll_out)
