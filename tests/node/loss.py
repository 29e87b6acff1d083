#!/usr/bin/env python3
"""The node of the worker fails, or the API server does, on the four sides of table.py, which runs this in namespaces of its own.

With its default times, Kubernetes replaces the Pods of that node only after six minutes.
"""
import concurrent.futures
import contextlib
import signal
import sys
import time
from collections.abc import Callable, Iterator, Sequence

from meter import DEFAULTS, LEASEHOLD, SIDES, Meter, Side, await_quiet, install, moment, parser_of
from node import SECOND, Node
from place import PATIENCE_S, ensure, now
from support.process import wait_for
from website import Website

EVICTION_S = 450  # Kubernetes needs about 350
STAYS_CUT_S = 60  # after the replacement
FAILOVER_S = {LEASEHOLD: 35, DEFAULTS: 62}  # the lease and 20 s. Kubernetes itself takes the lost Pod out of the Service after 40 s at the earliest
BRIEF_CUT_S = 120
WATCH_S = 70  # after its return, the former leader may wait for 64 s before it retries a patch
RETURN_S = 5
OUTAGE_S = 60
RELIEF_S = 45  # of failed requests, behind a stopped kubelet
SLOW_RELIEF_S = 210  # behind one that probes, but cannot report


@contextlib.contextmanager
def cordoned(node: Node, name: str) -> Iterator[None]:
    node.kubectl("cordon", name)
    yield
    node.kubectl("uncordon", name)


def pods_on(side: Website, node: str) -> set[str]:
    return {pod["metadata"]["name"] for pod in side.place.pods() if pod["spec"].get("nodeName") == node}


def on_each(meter: Meter, sides: list[Side], step: Callable[[Side], None]) -> None:
    def guarded(side: Side) -> None:
        with meter.guarding(side):
            step(side)
    with concurrent.futures.ThreadPoolExecutor(len(sides)) as pool:
        list(pool.map(guarded, sides))


def arrange(node: Node, sides: Sequence[Website]) -> None:
    """The workers run on the second node, and the standbys and the clients on the first."""
    def move_standbys(side: Website) -> None:
        worker = side.started_in("1")[-1]
        if standbys := side.place.names() - {worker}:
            side.place.kubectl("delete", "pods", *standbys)
        side.await_version("1")
        ensure(pods_on(side, SECOND) == {side.started_in("1")[-1]}, f"{SECOND} has {pods_on(side, SECOND)}, not only the worker")

    with cordoned(node, "node-1"):
        install(sides)
    with cordoned(node, SECOND), concurrent.futures.ThreadPoolExecutor(len(sides)) as pool:
        list(pool.map(move_standbys, sides))


def await_replacement(side: Side) -> None:
    wait_for(lambda: len(pods_on(side, "node-1")) == side.replicas, "Kubernetes to replace the Pod", EVICTION_S, 2)
    side.client.await_only("1")


def check_failover(meter: Meter, side: Side, since: float) -> None:
    last_s = side.client.last_failure_s(since)
    meter.check(side, last_s > 0, "no request has failed")
    meter.check(side, not side.wrapped or last_s < FAILOVER_S[side.kind], f"requests have failed until {last_s:.1f} s after the loss")


def lost(node: Node, meter: Meter, sides: list[Side]) -> None:
    def watch(side: Side) -> None:
        await_replacement(side)
        meter.record(side, began, copies=2)
        check_failover(meter, side, began.at)

    began = moment()
    time.sleep(0.1)  # for a sample of the old copies
    node.second_cable("-A")
    node.kill_component(SECOND)
    on_each(meter, sides, watch)


def cut(node: Node, meter: Meter, sides: list[Side]) -> None:
    def watch_cut(side: Side) -> None:
        await_replacement(side)
        meter.say(side, f"its Pod is replaced after {now() - began.at:.0f} s; so far failed_s {side.client.failed_s(began.at):.2f}")

    def watch_return(side: Side) -> None:
        with meter.guarding(side):  # the figures count even if the Pod stays
            wait_for(lambda: not pods_on(side, SECOND), "the old Pod to end", 2 * PATIENCE_S, 1)
            side.client.await_only("1")
        meter.record(side, began, copies=2, overlaps=not side.wrapped, cut_s=cut_s)
        check_failover(meter, side, began.at)

    began = moment()
    node.second_cable("-A")
    on_each(meter, sides, watch_cut)
    time.sleep(STAYS_CUT_S)

    node.second_cable("-D")
    cut_s = round(now() - began.at)
    on_each(meter, sides, watch_return)


def returns(node: Node, meter: Meter, sides: list[Side]) -> None:
    """The former leader's Pod still exists after a brief cut, and the Service must not reach it. The figures begin at the return."""
    def watch(side: Side) -> None:
        side.await_version("1")
        meter.record(side, began, copies=1)
        meter.check(side, side.client.failed_s(began.at) < RETURN_S or not side.wrapped, "the Service has reached the former leader")

    node.second_cable("-A")
    time.sleep(BRIEF_CUT_S)
    node.second_cable("-D")
    began = moment()
    time.sleep(WATCH_S)
    on_each(meter, sides, watch)


def outage(node: Node, meter: Meter, sides: list[Side]) -> None:
    """The figures include the time after the outage, in which Kubernetes catches up."""
    def watch(side: Side) -> None:
        side.await_version("1")
        meter.record(side, began, copies=1)
        meter.check(side, side.client.failed_s(began.at) == 0, "requests have failed")

    began = moment()
    node.hang(OUTAGE_S)
    time.sleep(WATCH_S)
    on_each(meter, sides, watch)


def lose_kubelet(meter: Meter, sides: list[Side], strike: Callable[[], None], relief_s: float) -> None:
    """The containers keep running, and the kubelet does not return. So a plain Deployment ends with two copies."""
    def watch(side: Side) -> None:
        await_replacement(side)
        time.sleep(STAYS_CUT_S)
        side.client.await_only("1")
        meter.record(side, began, copies=2, overlaps=not side.wrapped)
        meter.check(side, side.client.failed_s(began.at) <= relief_s or not side.wrapped, "no standby has relieved the leader in time")

    began = moment()
    strike()
    on_each(meter, sides, watch)


def kubelet(node: Node, meter: Meter, sides: list[Side]) -> None:
    lose_kubelet(meter, sides, lambda: node.signal_second_kubelet(signal.SIGSTOP), RELIEF_S)


def unheard(node: Node, meter: Meter, sides: list[Side]) -> None:
    lose_kubelet(meter, sides, lambda: node.cut_second_kubelet("-A"), SLOW_RELIEF_S)


EVENTS = {event.__name__: event for event in (lost, cut, kubelet, unheard, returns, outage)}


def main() -> int:
    parser = parser_of(__doc__)
    parser.add_argument("event", choices=EVENTS)
    parser.add_argument("--toleration", type=int, metavar="SECONDS")
    options = parser.parse_args()

    with Node(options.build, options.leasehold) as node:
        node.start_proxy()
        node.start_second()
        sides = [Side(node, options.event, kind) for kind in SIDES]
        if options.toleration is not None:
            for side in sides:
                side.values["tolerations"] = [{"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute",
                                               "tolerationSeconds": options.toleration}]
        node.await_second()
        arrange(node, sides)
        meter = Meter(options.json)
        await_quiet()

        print(f"{time.strftime('%T')} {options.event}: the fault begins", flush=True)
        EVENTS[options.event](node, meter, sides)
        for side in sides:
            side.client.ended.set()
    return 1 if meter.failures else 0


if __name__ == "__main__":
    sys.exit(main())
