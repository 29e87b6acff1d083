#!/usr/bin/env python3
"""The node of the worker fails, as the client of a Service sees it, with and without Leasehold: a table of docs/benchmarks.md (`make node-loss`).

    tests/python tests/node/run.py tests/node/loss.py BUILD LEASEHOLD [--only power]

Kubernetes has its default times, so it replaces the plain Pod only after six minutes.
"""
from __future__ import annotations

import argparse
import contextlib
import pathlib
import sys
import time
from collections.abc import Iterator

from clients import SIDES
from node import SECOND, Node
from place import Place, ensure, now
from website import Website

CUT_S = 120
EVICTION_S = 600  # Kubernetes needs about 350
FAILOVER_S = 35  # a lease is 15 s. Kubernetes itself takes the lost Pod out of the Service after 40 s at the earliest
RETURN_S = 5
WATCH_S = 70  # after its return, the former leader may wait for 64 s before it retries a patch


@contextlib.contextmanager
def cordoned(node: Node, name: str) -> Iterator[None]:
    node.kubectl("cordon", name)
    yield
    node.kubectl("uncordon", name)


def move_standbys(site: Website) -> None:
    standbys = site.place.names() - {site.started_in("1")[-1]}
    if standbys:
        site.place.kubectl("delete", "pods", *standbys)
        site.await_version("1")


def failover(site: Website, since: float) -> str:
    last_s = site.client.last_failure_s(since)
    ensure(last_s > 0, "the worker was not on the lost node")
    ensure(last_s < FAILOVER_S or not site.wrapped, f"requests have failed until {last_s:.1f} s after the loss")
    return f"{site.client.failed_s(since):.1f} s, the last after {last_s:.1f} s"


def print_row(event: str, results: list[str]) -> None:
    print(f"| {event} | {' | '.join(results)} |", flush=True)


def network(node: Node, sites: list[Website]) -> None:
    node.second_cable("-A")
    since = now()
    time.sleep(CUT_S)
    print_row(f"the node is cut off for {CUT_S} s", [failover(site, since) for site in sites])

    node.second_cable("-D")
    since = now()
    time.sleep(WATCH_S)
    for site in sites:
        site.await_version("1")
    print_row("that node returns", [f"{site.client.failed_s(since):.1f} s" for site in sites])
    ensure(all(site.client.failed_s(since) < RETURN_S for site in sites if site.wrapped), "the Service has reached the former leader")


def power(node: Node, sites: list[Website]) -> None:
    node.second_cable("-A")
    since = now()
    node.kill_component(SECOND)
    for site in sites:
        site.client.await_only("1", patience_s=EVICTION_S)
    print_row("the node is lost", [failover(site, since) for site in sites])


EVENTS = {"network": network, "power": power}  # the second node does not return from the last one


def play(node: Node, event: str) -> None:
    """The workers run on the second node, and the standbys and the clients on the first."""
    sites = [Website(Place(node, f"{event}-{side}"), wrapped) for side, wrapped in SIDES.items()]
    with contextlib.ExitStack() as stack:
        try:
            with cordoned(node, "node-1"):
                for site in sites:
                    stack.enter_context(site.in_use())
            with cordoned(node, SECOND):
                for site in sites:
                    move_standbys(site)
            EVENTS[event](node, sites)
        except Exception:
            print(*(site.place.describe() for site in sites), sep="\n", flush=True)
            raise
    for site in sites:
        site.place.clear()


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n")[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("leasehold", type=pathlib.Path, help="a static one")
    parser.add_argument("--only", choices=EVENTS)
    options = parser.parse_args()
    with Node(options.build, options.leasehold) as node:
        node.start_proxy()
        node.start_second()
        node.await_second()
        print(f"| event: time in which requests fail | {' | '.join(SIDES)} |\n|---|---|---|", flush=True)
        for event in [options.only] if options.only else EVENTS:
            play(node, event)
    return 0


if __name__ == "__main__":
    sys.exit(main())
