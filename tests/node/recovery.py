#!/usr/bin/env python3
"""Failed requests after an outage of the API server that stops the worker, beside those with a Pod that stays ready.

    tests/python tests/node/run.py tests/python tests/node/recovery.py BUILD LEASEHOLD [--rounds N]

All Deployments share the node, so each outage hits them alike.
"""
import argparse
import json
import pathlib
import statistics
import time

from application import NAME, injected
from conversion import manifests
from meter import LEASEHOLD, Side
from node import Node
from place import PATIENCE_S, container_of, ensure, now
from website import Client

OUTAGE_S = 30
WATCH_S = 45  # the controllers can take so long to reconnect, and only then change the endpoints


def install(node: Node, unready: str, on_outage: str) -> Side:
    side = Side(node, f"unready-{unready}-{on_outage}", LEASEHOLD)
    objects = side.place.parsed(injected(side.place, manifests(side), "--replicas=2", f"--on-outage={on_outage}", "--outlive=0s",
                                         program=side.program))
    variables = container_of(next(one for one in objects if one["kind"] == "Deployment"))["env"]
    next(one for one in variables if one["name"] == "LEASEHOLD_UNREADY_IF_STRANDED")["value"] = unready
    side.place.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    side.client = Client(side.place.get("api/v1", f"services/{NAME}")["spec"]["clusterIP"])
    return side


def outage(node: Node, sides: list[Side]) -> list[float]:
    """Returns the seconds of failed requests of each side, from the start of the server. It answers some time before it is ready."""
    node.kill()
    time.sleep(OUTAGE_S)
    back = now()
    node.start()
    time.sleep(WATCH_S)
    for side in sides:
        side.client.await_only("1", steady_s=1)
        ensure(side.client.failed_s(back), f"the client of {side.event} has not noticed the outage")

    seconds = {side.event: round(side.client.failed_s(back), 1) for side in sides}
    print(seconds, flush=True)
    return list(seconds.values())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    for name in "build", "leasehold":
        parser.add_argument(name, type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()

    with Node(options.build, options.leasehold) as node:
        node.start_proxy()
        sides = [install(node, unready, on_outage) for on_outage in ("stop", "pause") for unready in ("no", "yes")]
        for side in sides:
            side.place.rolled_out(NAME, 2 * PATIENCE_S)
            side.client.await_only("1")

        rounds = [outage(node, sides) for _ in range(options.rounds)]
        for side, seconds in zip(sides, zip(*rounds, strict=True), strict=True):
            side.client.ended.set()
            print(f"{side.event}: median {statistics.median(seconds):.1f} s of {seconds}", flush=True)


if __name__ == "__main__":
    main()
