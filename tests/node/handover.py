#!/usr/bin/env python3
"""How long no worker runs in a rollout: Leasehold beside client-go, in the same Pods (`make node-handover`).

    tests/python tests/node/run.py tests/node/handover.py BUILD LEASEHOLD [--rounds N]

The Deployments take turns, so the node is quiet but for the rollout that is measured.
"""
from __future__ import annotations

import argparse
import itertools
import json
import pathlib
import random
import statistics
import subprocess
import sys
import time

from images import STATIC
from interop.realserver import REPOSITORY
from node import Node
from place import PATIENCE_S, Object, Place, StampFolder, container_of, ensure, now, pod_of, start
from support.overlap import PodStamps, overlapping
from support.process import wait_for

REPLICAS = 3
RETRY_S = 2.2  # a rollout begins at any moment between two tries of client-go


def by_hand(place: Place) -> None:
    start(place, "deployment.yaml")


def injected(place: Place) -> None:
    words = [place.node.leasehold, "inject", REPOSITORY / "deploy/app.yaml", f"--image={STATIC}", f"--replicas={REPLICAS}"]
    manifest = place.node.folder / "injected.yaml"
    manifest.write_bytes(subprocess.run(words, capture_output=True, check=True).stdout)
    start(place, str(manifest))


def client_go(place: Place) -> None:
    """Its identity is a number, since the stamps have it in place of a pid."""
    def change(deployment: Object) -> None:
        container = container_of(deployment)
        del container["livenessProbe"], container["readinessProbe"]
        container["command"] = ["sh", "-c"]
        container["args"] = [f"exec /elector -namespace {place.name} -lease reports -identity $RANDOM$RANDOM -release-on-cancel -stamps /data/$(hostname)"]
        container["volumeMounts"] = [{"name": "elector", "mountPath": "/elector"}]
        pod_of(deployment)["volumes"] = [{"name": "elector", "hostPath": {"path": str(place.node.programs / "elector")}}]
    start(place, "deployment.yaml", change=change)


KINDS = {"injected": injected, "by-hand": by_hand, "client-go": client_go}


def settle(place: Place) -> None:
    place.rolled_out()
    wait_for(lambda: len(place.pods()) == REPLICAS, "the old Pods to end", PATIENCE_S, 0.5)
    place.worker()


def roll_out(place: Place) -> list[float]:
    """Returns the milliseconds from the last stamp of a worker to the first of the next, for each handover."""
    time.sleep(random.uniform(0, RETRY_S))
    since = now()
    place.kubectl("rollout", "restart", "deployment/reports")
    settle(place)

    workers = [worker for worker in StampFolder(place.data, PodStamps).read() if worker.last > since]
    ensure(len(workers) > 1 and not overlapping(workers), workers)
    return [(after.first - before.last) * 1000 for before, after in itertools.pairwise(workers)]


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n")[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("leasehold", type=pathlib.Path, help="a static one")
    parser.add_argument("--rounds", type=int, default=12, help="%(default)s")
    options = parser.parse_args()
    with Node(options.build, options.leasehold) as node:
        rollouts: dict[Place, list[list[float]]] = {Place(node, name): [] for name in KINDS}
        for place in rollouts:
            KINDS[place.name](place)
            settle(place)
        for _ in range(options.rounds):
            for place, found in rollouts.items():
                found.append(roll_out(place))
                print(place.name, json.dumps([round(ms, 1) for ms in found[-1]]), flush=True)

    print("| Deployment | ms without a worker in a rollout: median (longest) | handovers |\n|---|---|---|")
    for place, found in rollouts.items():
        sums = [sum(gaps) for gaps in found]
        print(f"| {place.name} | {statistics.median(sums):.0f} ({max(sums):.0f}) | {sum(map(len, found))} in {len(found)} rollouts |")
    return 0


if __name__ == "__main__":
    sys.exit(main())
