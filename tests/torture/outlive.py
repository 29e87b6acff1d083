"""`--outlive` in the torture: the API server is away for seconds to minutes, and meanwhile other faults hit the leader, its heirs and the others.

Not here: the settings of the candidates (world.py).
"""
import json
import math
import random
import threading
import time
from collections.abc import Iterator
from typing import Any

from support.overlap import boottime
from torture.deploy import STORIES
from torture.faults import FAULTS, fault
from torture.world import GROUP

# Of an outage, relative to what the candidates outlive: some are longer.
LONGEST = 1.4
PAUSE_S = 0.5  # between the last stamp and the end of an outage
MEANWHILE = ("stop", "kill", "container", "stop-kill", "freeze-all", "term", "term-part")
# What else is drawn with `--outlive`.
WITH_OUTLIVE = (*4 * ("outlive",), "net-server", "net-peers", "stop", "kill", "container", "freeze-all", "term", "resign", "api-rules", "net-loss", "net-delay", "net-one-way",
                "net-cut", "starve", "wall", *STORIES)


def needs_outlive(world: Any) -> str | None:
    return None if world.options.outlive else "the candidates need --outlive"


def heirs(world: Any) -> int:
    """How many the record names; 0 if another fault hides it."""
    try:
        mark = json.loads(world.server.lease(GROUP)["metadata"]["annotations"]["leasehold.dev/term"])
        return len(mark.get("heirs", ()))
    except (OSError, KeyError):
        return 0


def survived(world: Any, begun: float) -> float:
    """For how long one worker has lived in an outage that has just ended."""
    return max((last - max(first, begun) for first, last, _, _ in world.stretches()), default=0.0)


def outlive(world: Any, draw: random.Random) -> Iterator[str]:
    seconds = math.exp(draw.uniform(math.log(world.lease_s), math.log(LONGEST * world.options.outlive)))
    acts = draw.choice((0, 0, 1, 1, 2, 3, 5))
    how = draw.choice(("outage", "hang"))
    named, begun, said = heirs(world), boottime(), []
    away = threading.Thread(target=getattr(world.server, how), args=(seconds,))
    away.start()
    try:
        for moment in sorted(draw.uniform(0, seconds) for _ in range(acts)):
            time.sleep(max(0.0, begun + moment - boottime()))
            with FAULTS[draw.choice(MEANWHILE)].begin(world, draw) as what:
                said.append(f"{boottime() - begun:.0f} s: {what}")
            if draw.random() < 0.7:
                world.revive()
    finally:
        away.join()
    lived = survived(world, begun)
    world.outages.append((seconds, named > 0 and not acts and world.is_calm, lived))
    yield (f"{named} heirs, API {'gone' if how == 'outage' else 'silent'} for {seconds:.1f} s ({'; '.join(said) or 'nothing else'}), "
           f"one worker lived for {lived:.1f} s of it")


def judge(outages: list[tuple[float, bool, float]], outlives: float) -> tuple[str, list[str]]:
    """A line for the end of the torture, and sentences of what was wrong."""
    calm = [(seconds, lived) for seconds, is_calm, lived in outages if is_calm and seconds < outlives]
    outlived = [seconds for seconds, lived in calm if lived > seconds - PAUSE_S]
    line = (f"{len(outages)} outages, the longest of {max((seconds for seconds, _, _ in outages), default=0):.0f} s. Of {len(calm)} in which nothing else happened "
            f"to leader and heirs, one worker outlived {len(outlived)}, the longest of {max(outlived, default=0):.0f} s")
    return line, ["no worker outlived an outage"] if calm and not outlived else []


fault("outlive", needs_outlive)(outlive)
