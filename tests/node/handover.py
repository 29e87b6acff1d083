#!/usr/bin/env python3
"""How long no worker runs in a rollout, and how long a Pod starts: Leasehold beside client-go (`make node-handover`).

    tests/python tests/node/run.py tests/python tests/node/handover.py BUILD LEASEHOLD [--old LEASEHOLD] [--rounds N]

The Deployments take turns, so the node is quiet but for the rollout that is measured.
"""
import argparse
import functools
import itertools
import json
import pathlib
import random
import statistics
import subprocess
import sys
import time
from collections.abc import Callable

from images import IMAGES, PLACES, STATIC, binary_layer, write_archive
from interop.realserver import REPOSITORY
from last_release import version_of
from node import Node
from place import PATIENCE_S, Object, Place, StampFolder, container_of, ensure, now, pod_of, start
from support.overlap import PodStamps, overlapping
from support.process import wait_for

REPLICAS = 3
KUBELET_S = 1  # the kubelet looks at its containers so often
RETRY_S = 2.2  # a rollout begins at any moment between two tries of client-go


def by_hand(place: Place) -> None:
    start(place, "deployment.yaml")


def start_injected(place: Place, leasehold: pathlib.Path, *options: str) -> None:
    """With a smaller CPU request, so that the node has room for all Deployments."""
    original = (REPOSITORY / "deploy/app.yaml").read_text().replace("cpu: 100m", "cpu: 10m")
    manifest = place.node.folder / f"{place.name}.yaml"
    words = [str(leasehold), "inject", "-", f"--replicas={REPLICAS}", *options]
    manifest.write_text(subprocess.run(words, input=original, capture_output=True, text=True, check=True).stdout)
    start(place, str(manifest))


def injected(place: Place) -> None:
    start_injected(place, place.node.leasehold, f"--image={STATIC}")


def with_stop_signal(place: Place) -> None:
    """No hook has to learn the signal."""
    start_injected(place, place.node.leasehold, f"--image={STATIC}", "--stop-signal=TERM")


def injected_by(old: pathlib.Path, place: Place) -> None:
    image, archive = f"leasehold:{version_of(old)}", place.node.folder / "old.tar"
    write_archive(archive, {image: (IMAGES[STATIC], [binary_layer(old, PLACES[STATIC])])})
    place.node.import_images(archive)
    start_injected(place, old, f"--image={image}")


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


KINDS = {"injected": injected, "stop-signal": with_stop_signal, "by-hand": by_hand, "client-go": client_go}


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


def scale_to_zero(place: Place) -> None:
    place.kubectl("scale", "deployment/reports", "--replicas=0")
    wait_for(lambda: not place.pods(), "all Pods to end", PATIENCE_S, 0.2)


def start_a_pod(place: Place) -> float:
    """Returns the milliseconds from the order to the worker's first stamp."""
    time.sleep(random.uniform(0, KUBELET_S))
    since = now()
    place.kubectl("scale", "deployment/reports", "--replicas=1")
    first = wait_for(lambda: [worker.first for worker in place.work(since)], "a worker", PATIENCE_S, 0.2)[0]
    scale_to_zero(place)
    return (first - since) * 1000


def cell(values: list[float]) -> str:
    return f"{statistics.median(values):.0f} ({max(values):.0f})"


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n")[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("leasehold", type=pathlib.Path, help="a static one")
    parser.add_argument("--old", type=pathlib.Path, help="the static binary of an earlier release")
    parser.add_argument("--rounds", type=int, default=12, help="%(default)s")
    options = parser.parse_args()
    kinds: dict[str, Callable[[Place], None]] = dict(KINDS)
    if options.old:
        kinds["old"] = functools.partial(injected_by, options.old)
    with Node(options.build, options.leasehold) as node:
        rollouts: dict[Place, list[list[float]]] = {Place(node, name): [] for name in kinds}
        for place in rollouts:
            kinds[place.name](place)
            settle(place)
        for _ in range(options.rounds):
            for place, found in rollouts.items():
                found.append(roll_out(place))
                print(place.name, json.dumps([round(ms, 1) for ms in found[-1]]), flush=True)
        starts: dict[Place, list[float]] = {place: [] for place in rollouts}
        for place in starts:
            scale_to_zero(place)
        for _ in range(options.rounds):
            for place, times in starts.items():
                times.append(start_a_pod(place))

    print("| Deployment | ms without a worker in a rollout: median (longest) | handovers | ms from no Pod to work |\n|---|---|---|---|")
    for place, found in rollouts.items():
        print(f"| {place.name} | {cell([sum(gaps) for gaps in found])} | {sum(map(len, found))} in {len(found)} rollouts | {cell(starts[place])} |")
    return 0


if __name__ == "__main__":
    sys.exit(main())
