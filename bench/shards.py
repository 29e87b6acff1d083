#!/usr/bin/env python3
"""Five members share 64 shards on a kube-apiserver: seconds without a worker, and moves, in scaling, a rollout and the loss of a node.

    tests/python bench/shards.py --build build/release [--json FOLDER]

The members (shard_member.py) have the default times. This script writes their Pods as a kubelet and the controllers would. `shard_seconds`
is the sum of the gaps of all shards. A move is the start of a worker. The run fails if a shard has two workers, or the members do not come to rest.
"""
import argparse
import contextlib
import itertools
import math
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable

import results
from interop.realserver import NAMESPACE, REPOSITORY, RealServer
from support.overlap import boottime, overlapping
from support.process import die_with_parent, end, wait_for, whole_lines

MEMBERS, SHARDS = 5, 64
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
START_S, PRE_STOP_S = 2, 3  # until a new Pod is ready; from its deletion until TERM
NODE_GRACE_S = 50  # until Kubernetes marks the Pods of a silent node as unready
REST_S = 5  # more than two retry periods
SETTLE_S = 60


class Member:
    def __init__(self, server: RealServer, build: pathlib.Path, name: str) -> None:
        self.server, self.path, self.stamps = server, f"{PODS}/{name}", server.folder / f"{name}.stamps"
        self.killed_at = math.inf
        server.request("POST", PODS, {"metadata": {"name": name, "labels": {"app": "shards"}},
                                      "spec": {"nodeName": name, "containers": [{"name": "c", "image": "c"}]}})
        environment = {"KUBECONFIG": str(server.kubeconfig()), "POD_NAME": name, "PATH": os.environ["PATH"],
                       "PYTHONPATH": str(REPOSITORY / "bindings/python/src"), "LD_LIBRARY_PATH": str(build / "src/library")}
        with self.stamps.open("a") as stamps:
            self.process = subprocess.Popen([sys.executable, "-B", REPOSITORY / "bench/shard_member.py", str(SHARDS)],
                                            env=environment, stdout=stamps, preexec_fn=die_with_parent)  # noqa: PLW1509

    def set_ready(self, ready: bool) -> None:
        pod = self.server.request("GET", self.path)
        pod["status"].update(phase="Running", conditions=[{"type": "Ready", "status": str(ready)}])
        self.server.request("PUT", f"{self.path}/status", pod)

    def work(self) -> list[tuple[str, float, float]]:
        """The shard, begin and end of each term. The end is infinite while the work runs."""
        begun: dict[str, float] = {}
        ended = []
        for shard, at in map(str.split, whole_lines(self.stamps)):
            if shard in begun:
                ended.append((shard, begun.pop(shard), float(at)))
            else:
                begun[shard] = float(at)
        return ended + [(shard, at, self.killed_at) for shard, at in begun.items()]


class Deployment:
    def __init__(self, server: RealServer, build: pathlib.Path) -> None:
        self.server, self.build = server, build
        self.all: list[Member] = []
        self.running: list[Member] = []

    def close(self) -> None:
        for member in self.all:
            end(member.process)

    def add(self, count: int = 1) -> None:
        for _ in range(count):
            self.all.append(Member(self.server, self.build, f"member-{len(self.all)}"))
        time.sleep(START_S)
        for member in self.all[-count:]:
            member.set_ready(True)
            self.running.append(member)

    def remove(self) -> None:
        member = self.running.pop(0)
        self.server.request("DELETE", member.path)
        time.sleep(PRE_STOP_S)
        member.process.terminate()
        if member.process.wait(30):
            sys.exit(f"{member.path} has exited with status {member.process.returncode}")
        self.server.request("DELETE", f"{member.path}?gracePeriodSeconds=0")

    def roll_out(self) -> None:
        for _ in range(MEMBERS):
            self.add()
            self.remove()

    def lose_node(self) -> None:
        member = self.running.pop(0)
        member.process.kill()
        member.process.wait()
        member.killed_at = boottime()
        time.sleep(NODE_GRACE_S)
        member.set_ready(False)

    def shares(self) -> list[int]:
        return [sum(last == math.inf for _, _, last in member.work()) for member in self.running]

    def rests(self) -> bool:
        shares = self.shares()
        is_even = sum(shares) == SHARDS and max(shares) - min(shares) <= 1
        return is_even and all(first < boottime() - REST_S for member in self.running for _, first, _ in member.work())

    def gaps(self, since: float) -> list[float]:
        """The time without a worker before each move. Exits if a shard has ever had two workers."""
        gaps = []
        for shard, terms in itertools.groupby(sorted(term for member in self.all for term in member.work()), lambda term: term[0]):
            stretches = [term[1:] for term in terms]
            if pairs := overlapping(stretches):
                sys.exit(f"{shard} had two workers: {pairs}")
            gaps += [first - last for (_, last), (first, _) in itertools.pairwise(stretches) if first >= since]
        return gaps


def measure(deployment: Deployment) -> dict[str, list[dict[str, float]]]:
    def settle() -> None:
        wait_for(deployment.rests, lambda: f"even shares at rest, found {deployment.shares()}", SETTLE_S, every_s=0.25)

    deployment.add(MEMBERS)
    settle()
    values = {}
    events: dict[str, Callable[[], None]] = {"scale up": deployment.add, "scale down": deployment.remove, "rollout": deployment.roll_out,
                                             "lost node": deployment.lose_node}
    for name, play in events.items():
        began = boottime()
        play()
        settle()
        gaps = deployment.gaps(began)
        found = {"shard_seconds": round(sum(gaps), 2), "longest_gap_s": round(max(gaps), 2), "moves": len(gaps)}
        print(f"{name:12}" + "  ".join(f"{key} {number}" for key, number in found.items()), flush=True)
        values[name] = [found]
    return values


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True, type=pathlib.Path)
    parser.add_argument("--json", help="a folder for shards.json; see results.py")
    options = parser.parse_args()
    machine = results.machine()
    print(machine, flush=True)
    with RealServer() as server, contextlib.closing(Deployment(server, options.build.resolve(strict=True))) as deployment:
        values = measure(deployment)
    if options.json:
        results.write(options.json, "shards", {"shards": values}, machine)


if __name__ == "__main__":
    main()
