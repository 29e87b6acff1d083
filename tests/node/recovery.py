#!/usr/bin/env python3
"""Failed requests after an outage of the API server, beside those with an earlier version (docs/benchmarks.md).

    tests/python tests/node/run.py tests/node/recovery.py BUILD LEASEHOLD EARLIER [--rounds N]

Both binaries are static. All Deployments share the node, so each outage hits them alike.
"""
from __future__ import annotations

import argparse
import filecmp
import json
import pathlib
import shutil
import statistics
import time

from application import NAME, injected
from conversion import manifests
from meter import LEASEHOLD, Side
from node import Node
from place import PATIENCE_S, ensure, now, pod_of
from website import Client

OUTAGE_S = 30
WATCH_S = 45  # the controllers can take so long to reconnect, and only then change the endpoints


def install(node: Node, name: str, binary: pathlib.Path, on_outage: str) -> Side:
    side = Side(node, f"{name}-{on_outage}", LEASEHOLD)
    objects = side.place.parsed(injected(side.place, manifests(side), "--replicas=2", f"--on-outage={on_outage}", program=side.program))
    pod = pod_of(next(one for one in objects if one["kind"] == "Deployment"))
    pod["volumes"].append({"name": "binary", "hostPath": {"path": str(shutil.copy(binary, side.place.data / "leasehold"))}})
    pod["initContainers"][0]["volumeMounts"].append({"name": "binary", "mountPath": "/leasehold"})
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
    for name in "build", "leasehold", "earlier":
        parser.add_argument(name, type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()

    with Node(options.build, options.leasehold) as node:
        node.start_proxy()
        binaries = {"earlier": options.earlier, "this": options.leasehold}
        sides = [install(node, name, binary, on_outage) for on_outage in ("stop", "pause") for name, binary in binaries.items()]
        for side in sides:
            side.place.rolled_out(NAME, 2 * PATIENCE_S)
            side.client.await_only("1")
            runs = f"/proc/{side.place.processes(side.place.holder(NAME), NAME)[0]}/exe"
            ensure(filecmp.cmp(runs, side.place.data / "leasehold", shallow=False), f"{side.event} runs another binary")

        rounds = [outage(node, sides) for _ in range(options.rounds)]
        for side, seconds in zip(sides, zip(*rounds, strict=True), strict=True):
            side.client.ended.set()
            print(f"{side.event}: median {statistics.median(seconds):.1f} s of {seconds}", flush=True)


if __name__ == "__main__":
    main()
