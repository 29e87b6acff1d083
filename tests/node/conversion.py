#!/usr/bin/env python3
"""Both steps of a conversion with kubectl, beside a plain rollout with Recreate. table.py runs this in namespaces of its own.

Each round has its own Deployments, and each `kubectl apply` has a slot of its own.
"""
import concurrent.futures
import statistics
import sys
from collections.abc import Callable

from application import NAME, injected
from meter import (
    LEASEHOLD,
    RECREATE,
    Meter,
    Side,
    await_quiet,
    measure_of,
    moment,
    parser_of,
    sleep_until,
)
from node import Node
from place import now
from website import Client

FIRST, SECOND = EVENTS = "first_step", "second_step"
INSTALL_SLOT_S = 1
SLOT_S = 8
MOST_EXTRA_S = 2  # the Pod has two more containers, which the kubelet starts in turn


def manifests(side: Side) -> str:
    """Without Helm's label, for which the first step has another probe."""
    return side.template("1").replace("app.kubernetes.io/managed-by: Helm", "")


def install(meter: Meter, side: Side) -> None:
    side.place.kubectl("apply", "-f", "-", stdin=manifests(side))
    side.place.rolled_out(NAME)


def measure(meter: Meter, side: Side, text: str, copies: int) -> None:
    side.client = Client(side.place.get("api/v1", f"services/{NAME}")["spec"]["clusterIP"])
    try:
        side.client.await_only("1", steady_s=1)
        began = moment()
        side.place.kubectl("apply", "-f", "-", stdin=text)
        side.place.rolled_out(NAME)
        side.client.await_only("1")
        failed = sum(not request.version for request in side.client.requests(began.at))
        meter.record(side, began, copies, failed_requests=failed)
    finally:
        side.client.ended.set()

    meter.check(side, side.event == FIRST or not failed, f"{failed} requests have failed")
    meter.check(side, len(side.started_in("1")) == 2, f"nginx must restart once, but has started in {side.started_in('1')}")


def first_step(meter: Meter, side: Side) -> None:
    side.event = FIRST
    side.values["podAnnotations"] = {"restarts": "the plain side, too"}
    text = manifests(side)
    measure(meter, side, injected(side.place, text, program=side.program) if side.wrapped else text, copies=2)


def second_step(meter: Meter, side: Side) -> None:
    side.event = SECOND
    measure(meter, side, injected(side.place, manifests(side), f"--replicas={side.replicas}", program=side.program), copies=1)


def in_slots(meter: Meter, sides: list[Side], step: Callable[[Meter, Side], None], slot_s: float) -> None:
    def play(side: Side, at: float) -> None:
        sleep_until(at)
        with meter.guarding(side):
            step(meter, side)
    with concurrent.futures.ThreadPoolExecutor(len(sides)) as pool:
        list(pool.map(play, sides, [now() + slot * slot_s for slot in range(len(sides))]))


def median_s(meter: Meter, kind: str) -> float:
    return float(statistics.median(one["failed_s"] for one in meter.values[measure_of(FIRST)][kind]))


def main() -> int:
    parser = parser_of(__doc__)
    parser.add_argument("--rounds", type=int, required=True)
    options = parser.parse_args()

    with Node(options.build, options.leasehold) as node:
        node.start_proxy()
        sides = [Side(node, f"conversion-{number}", kind) for number in range(options.rounds) for kind in (LEASEHOLD, RECREATE)]
        converted = [side for side in sides if side.wrapped]
        meter = Meter(options.json)
        in_slots(meter, sides, install, INSTALL_SLOT_S)
        await_quiet()

        in_slots(meter, sides, first_step, SLOT_S)
        extra_s = round(median_s(meter, LEASEHOLD) - median_s(meter, RECREATE), 2)
        meter.check(converted[0], extra_s <= MOST_EXTRA_S, f"the median is {extra_s:.2f} s above that of Recreate; the limit is {MOST_EXTRA_S} s")
        in_slots(meter, converted, second_step, SLOT_S)
    return 1 if meter.failures else 0


if __name__ == "__main__":
    sys.exit(main())
