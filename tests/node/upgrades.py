#!/usr/bin/env python3
"""Good and broken upgrades on the four sides of table.py, which runs this in namespaces of its own.

Each event has a release on each side. All releases wait at the same time, but a timetable gives each command of Helm a slot of its own.
"""
import concurrent.futures
import contextlib
import os
import subprocess
import sys
from collections.abc import Iterator

from application import NAME
from meter import DEFAULTS, LEASEHOLD, ROLLING, SIDES, Meter, Side, await_quiet, install, moment, parser_of, sleep_until
from node import Node
from place import ensure, now
from website import STEADY_S

BROKEN = {"unready": "2", "exits": "exits"}  # the version of each event
TIMETABLE = (*BROKEN, "rollout")  # their upgrades take the slots 0 to 11, and the rollbacks 12 to 19
SLOT_S = 5
ROUND_S = 23 * SLOT_S
ROLLBACK_S = 12 * SLOT_S  # after the upgrade, on all sides. With --trial-timeout=30s, Leasehold ends a trial after about 45 s
OVERLOAD_ROUND_S = 48
OVERLOAD_ROUNDS = 3
LOOPS_PER_CORE = 4


def revisions(side: Side, version: str) -> set[str]:
    """Those in which its nginx has started. A Pod's name begins with that of its ReplicaSet."""
    return {pod.rpartition("-")[0] for pod in side.started_in(version)}


@contextlib.contextmanager
def new_revision(side: Side, version: str, number: int) -> Iterator[None]:
    """The annotation makes it a new one, since Leasehold remembers the revisions that it has tried."""
    before = revisions(side, version)
    side.values["podAnnotations"] = {"round": f"{side.event}-{number}"}
    side.begin_upgrade(version, *side.usual_flags())
    yield
    ensure(revisions(side, version) - before, f"no new revision of version {version} has started")


def good_upgrade(meter: Meter, side: Side, number: int, **more: float) -> None:
    version, began = "3" if side.pods_of("2") else "2", moment()
    with new_revision(side, version, number):
        side.await_version(version)
    meter.record(side, began, copies=2, overlaps=side.kind == ROLLING, **more)


def broken_upgrade(meter: Meter, side: Side, number: int) -> None:
    began = moment()
    with new_revision(side, BROKEN[side.event], number):
        sleep_until(began.at + ROLLBACK_S)
        serving = {request.version for request in side.client.requests(now() - STEADY_S)}
        side.helm("rollback", NAME)
        side.await_version("1")

    runs = side.event == "unready"  # an nginx that exits may do so between two samples
    meter.record(side, began, copies=2 if runs else 1, overlaps=runs and side.kind == ROLLING)
    falls_back = side.wrapped and not (runs and side.kind == DEFAULTS)  # the default trial lasts beyond the rollback
    meter.check(side, serving == {"1"} or not falls_back, "the old version did not serve again before the rollback")


def play(meter: Meter, sides: list[Side], rounds: int, round_s: int, **more: float) -> None:
    """A side that is late skips the rounds for which no time is left."""
    def play_side(side: Side, first: float) -> None:
        for number in range(rounds):
            sleep_until(first + number * round_s)
            if now() > first + rounds * round_s:
                meter.check(side, False, f"no time is left for round {number + 1}")
                return
            with meter.guarding(side):
                if side.event in BROKEN:
                    broken_upgrade(meter, side, number)
                else:
                    good_upgrade(meter, side, number, **more)

    with concurrent.futures.ThreadPoolExecutor(len(sides)) as pool:
        list(pool.map(play_side, sides, [now() + slot * SLOT_S for slot in range(len(sides))]))


@contextlib.contextmanager
def busy_loops(count: int) -> Iterator[None]:
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(count)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def overload(meter: Meter, sides: list[Side], rounds: int) -> None:
    """Reuses the releases of the good rollout. Leasehold begins, since its rollout takes the longest."""
    for side in sides:
        side.event = "overload"
    loops = LOOPS_PER_CORE * (os.cpu_count() or 1)
    with busy_loops(loops):
        play(meter, sides[::-1], min(rounds, OVERLOAD_ROUNDS), OVERLOAD_ROUND_S, busy_loops=loops)


def main() -> int:
    parser = parser_of(__doc__)
    parser.add_argument("events", nargs="+", choices=(*TIMETABLE, "overload"))
    parser.add_argument("--rounds", type=int, required=True)
    options = parser.parse_args()
    installed = {"rollout" if event == "overload" else event for event in options.events}

    with Node(options.build, options.leasehold) as node:
        node.start_proxy()
        sides = [Side(node, event, kind) for event in TIMETABLE if event in installed for kind in SIDES]
        install(sides)
        with concurrent.futures.ThreadPoolExecutor(len(sides)) as pool:
            list(pool.map(lambda side: side.await_version("1"), sides))
        for side in sides:
            if side.event == "unready":
                side.spoil(BROKEN["unready"])
                if side.kind == LEASEHOLD:
                    side.options += ("--trial-timeout=30s",)
        meter = Meter(options.json)
        await_quiet()

        if timed := [side for side in sides if side.event in options.events]:
            play(meter, timed, options.rounds, ROUND_S)
        if "overload" in options.events:
            for side in sides:
                if side.event in BROKEN:
                    side.client.ended.set()
                    side.place.clear()
            await_quiet()
            overload(meter, [side for side in sides if side.event == "rollout"], options.rounds)
        for side in sides:
            side.client.ended.set()
    return 1 if meter.failures else 0


if __name__ == "__main__":
    sys.exit(main())
