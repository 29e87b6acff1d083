#!/usr/bin/env python3
"""What happens to the leader's Pod, and how long nobody works then (`make node-faults`).

    tests/python tests/node/run.py tests/python tests/node/faults.py BUILD LEASEHOLD [--only "evicted,killed"] [--rounds N]

The faults happen one after the other, since starting and ending Pods keeps a small node busy.
"""
import argparse
import itertools
import pathlib
import statistics
import sys
import time
import traceback
from typing import NamedTuple
from collections.abc import Callable

from life import option, remove, stubborn
from node import API, SECOND, Node, command
from place import PAUSE_S, Change, Object, Place, container_of, now, pod_of, start, unchanged
from support.process import wait_for

OUTAGE_S = 30
STEADY_S = 3
NUMBERS = itertools.count()


class Fault(NamedTuple):
    name: str
    play: Callable[[Place, str], None]  # gets the Pod that leads
    manifest: str = "deployment.yaml"
    change: Change = unchanged


def roll_out(place: Place, leader: str) -> None:
    place.kubectl("rollout", "restart", "deployment/reports")
    place.rolled_out()


def evict(place: Place, leader: str) -> None:
    """As `kubectl drain` does."""
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": leader}}
    place.node.request("POST", f"/api/v1/namespaces/{place.name}/pods/{leader}/eviction", eviction)


def force(place: Place, leader: str) -> None:
    place.kubectl("delete", "pod", leader, "--force", "--grace-period=0")


def starve(place: Place, leader: str) -> None:
    """The worker takes too much memory by itself."""


def starve_all(place: Place, leader: str) -> None:
    """The kernel kills `leasehold run`, and with it the whole container. In a cgroup v1 it would prefer another process."""
    before = place.restarts(leader)
    for process in place.processes(leader)[1:]:
        pathlib.Path(f"/proc/{process}/oom_score_adj").write_text("0")
    wait_for(lambda: place.restarts(leader) > before, "the container to be killed", 60, 0.5)


def cut_off(place: Place, leader: str) -> None:
    """The Pod alone cannot reach the API server."""
    process = place.processes(leader)[0]
    command("nsenter", "-t", process, "-n", place.node.tools / "bin/busybox", "ip", "route", "add", "blackhole", f"{API}/32")
    place.next_worker(leader)
    remove(place, leader)


def no_kubelet(place: Place, leader: str) -> None:
    place.node.kill_component("kubelet")
    time.sleep(OUTAGE_S)
    place.node.launch_component("kubelet")


def no_server(place: Place, leader: str) -> None:
    place.node.kill()
    time.sleep(OUTAGE_S)
    place.node.start()


def no_route(place: Place, leader: str) -> None:
    """The whole node is cut off from the API server. Its Pods live on."""
    place.node.second_route("add")
    place.next_worker(leader)
    time.sleep(STEADY_S)
    place.node.second_route("del")


def no_power(place: Place, leader: str) -> None:
    """All processes of the node end at once, and it starts again."""
    before = place.restarts(leader)
    place.node.kill_component(SECOND)
    place.next_worker(leader)
    place.node.start_second()
    wait_for(lambda: place.restarts(leader) > before, "the Pod to start again", 120, 0.5)


def drain(place: Place, leader: str) -> None:
    """All Pods move to the other node, one at a time."""
    place.apply("pod-disruption-budget.yaml")
    node = place.field(f"pod/{leader}", "{.spec.nodeName}")
    place.node.kubectl("drain", node, "--delete-emptydir-data", "--timeout=120s")
    place.node.kubectl("uncordon", node)


def hungry(deployment: Object) -> None:
    container_of(deployment)["env"].append({"name": "HOG", "value": "sleep 20; exec tail /dev/zero"})


def hungry_for_files(deployment: Object) -> None:
    """The worker fills a file in memory, which does not count as memory of a process. So the kernel kills a process of `leasehold run`."""
    container = container_of(deployment)
    container["env"].append({"name": "HOG", "value": "sleep 20; exec 3>/dev/shm/file; rm /dev/shm/file; exec cat /dev/zero >&3"})
    container["resources"]["limits"]["memory"] = "48Mi"  # /dev/shm has 64


def spread(deployment: Object) -> None:
    """Over the nodes, also after a roll-out: it would count the old Pods, too."""
    term, = pod_of(deployment)["affinity"]["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"]
    term["podAffinityTerm"]["matchLabelKeys"] = ["pod-template-hash"]


BOTH = "deployment.yaml", "crash-release.yaml"
FAULTS = (
    Fault("node drained: Pod evicted", evict),
    Fault("Pod deleted", remove),
    *(Fault(f"Pod deleted, and the worker works beyond the grace period ({manifest})", remove, manifest, stubborn(grace_s=5)) for manifest in BOTH),
    Fault("out of memory: the worker is killed", starve, change=hungry),
    Fault("out of memory: the keeper is killed", starve, change=hungry_for_files),
    *(Fault(f"out of memory: the container is killed ({manifest})", starve_all, manifest, hungry_for_files) for manifest in BOTH),
    Fault("Pod deleted by force", force),
    Fault("Pod deleted by force, and the worker does not end", force, change=stubborn(grace_s=40)),
    Fault("Pod cut off from the API server", cut_off),
)
OF_TWO_NODES = (
    Fault("node cut off from the API server", no_route, change=spread),
    Fault("node without power", no_power, change=spread),
    Fault("node drained, with pod-disruption-budget.yaml", drain, change=spread),
)
OF_THE_NODE = (
    Fault(f"kubelet away for {OUTAGE_S} s", no_kubelet),
    Fault(f"API server away for {OUTAGE_S} s", no_server),
    Fault(f"API server away for {OUTAGE_S} s (--on-outage=pause)", no_server, change=option("--on-outage=pause")),
    Fault(f"API server away for {OUTAGE_S} s (outlive.yaml)", no_server, "outlive.yaml"),
)


def steady(place: Place) -> str:
    """Waits until one Pod has worked for some time, and the Deployment is complete."""
    place.rolled_out()

    def worker() -> str:
        latest = max(place.work(), key=lambda work: work.last)
        is_steady = latest.last - latest.first > STEADY_S and latest.last > now() - PAUSE_S
        return latest.pod if is_steady else ""
    return str(wait_for(worker, "steady work", 90, 0.2))


def lead_on_second(place: Place) -> str:
    """Moves the work to the second node."""
    leader = steady(place)
    while not (there := [pod["metadata"]["name"] for pod in place.pods() if pod["spec"].get("nodeName") == SECOND]):
        place.node.await_second()
        roll_out(place, leader)
        leader = steady(place)
    if leader not in there:
        command(place.node.leasehold, "transfer", "reports", f"--to={there[0]}", f"--namespace={place.name}", f"--kubeconfig={place.node.kubeconfig()}")
        place.next_worker(leader)
        time.sleep(STEADY_S)
        leader = steady(place)
    return leader


def measure(node: Node, fault: Fault, rounds: int) -> bool:
    if fault in OF_TWO_NODES and SECOND not in node.processes:
        node.start_second()
        node.await_second()
    place, seconds = Place(node, f"fault-{next(NUMBERS)}"), []
    start(place, *(["rbac.yaml"] if fault.manifest != "deployment.yaml" else []), fault.manifest, change=fault.change)
    try:
        for _ in range(rounds):
            leader = lead_on_second(place) if fault in OF_TWO_NODES and fault.play != drain else steady(place)
            since = now()
            fault.play(place, leader)
            if fault in FAULTS:
                place.next_worker(leader)
            steady(place)
            seconds.append(place.gap(since))
    except Exception:
        print(f"{fault.name}:\n{traceback.format_exc()}\n{place.describe()}", flush=True)
        return False
    place.kubectl("delete", "deployment", "reports", "--cascade=foreground")
    print(f"| {fault.name} | {statistics.median(seconds):.2f} s ({max(seconds):.2f} s) |", flush=True)
    for pair in (overlap := place.overlap()):
        print(f"two Pods worked at once: {pair}", flush=True)
    return not overlap


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n")[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("leasehold", type=pathlib.Path, help="a static one")
    parser.add_argument("--only", default="", help="words in the names of the faults")
    parser.add_argument("--rounds", type=int, default=3, help="%(default)s")
    options = parser.parse_args()
    with Node(options.build, options.leasehold) as node:
        print("| what happens | nobody works for: median (longest) |\n|---|---|", flush=True)
        chosen = [fault for fault in FAULTS + OF_THE_NODE + OF_TWO_NODES if any(word in fault.name for word in options.only.split(","))]
        good = [measure(node, fault, options.rounds) for fault in chosen]
    return int(not all(good))


if __name__ == "__main__":
    sys.exit(main())
