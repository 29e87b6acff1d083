"""A namespace in which Pods live, and who worked there when.

The workers of the images leave stamps (tests/e2e/stamp.h) in /data, a folder of the node that each Pod gets in addition to its manifest.
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import time
from typing import Any, NamedTuple
from collections.abc import Callable, Iterator

from interop.realserver import REPOSITORY
from node import API, Node, command
from support.overlap import PodStamps, overlapping
from support.process import tree_of, wait_for

PAUSE_S = 0.4  # a worker without a stamp for longer does not work
PATIENCE_S = 90
CONTAINERS = pathlib.Path("/run/containerd/io.containerd.runtime.v2.task/k8s.io")  # those of the first node
ON_FIRST_NODE = {"nodeSelector": {"kubernetes.io/hostname": "node-1"}}  # `inject` asks for this in a Pod that writes to a hostPath
Object = dict[str, Any]
Change = Callable[[Object], None]


class Work(NamedTuple):
    """A time without a pause, in seconds of CLOCK_BOOTTIME."""
    first: float
    last: float
    pod: str


class SteadyStamps(PodStamps):
    """A pause ends a stretch."""

    def add(self, pid: int, at: float) -> None:
        if pid in self.newest and at - self.newest[pid][2] > PAUSE_S:
            del self.newest[pid]
        super().add(pid, at)


class StampFolder:
    """The files of all Pods, read as they grow."""

    def __init__(self, path: pathlib.Path, kind: type[PodStamps]) -> None:
        self.path, self.kind = path, kind
        self.pods: dict[str, PodStamps] = {}

    def read(self) -> list[Work]:
        self.pods.update({file.name: self.kind(file) for file in self.path.iterdir() if file.name not in self.pods})
        return sorted(Work(first, last, pod) for pod, stamps in self.pods.items() for _, first, last, _ in stamps.read())


def now() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def pod_of(deployment: Object) -> Any:
    return deployment["spec"]["template"]["spec"]


def container_of(deployment: Object) -> Any:
    return pod_of(deployment)["containers"][-1]


def accept(workload: Object, *dangers: str) -> None:
    """As --accept does, for commands that a story cannot change."""
    workload["metadata"].setdefault("annotations", {})["leasehold.dev/accept"] = ",".join(dangers)


def holder_of(lease: Object) -> str:
    """The Pod, empty if nobody holds the Lease."""
    return str(lease["spec"].get("holderIdentity", "")).split("_")[0]


def ensure(condition: object, what: object) -> None:
    if not condition:
        raise AssertionError(what)


def unchanged(deployment: Object) -> None:
    pass


class Place:
    def __init__(self, node: Node, name: str) -> None:
        self.node, self.name = node, name
        self.data = node.folder / "data" / name
        self.data.mkdir()
        self.data.chmod(0o1777)
        self.stamps = StampFolder(self.data, SteadyStamps)
        node.kubectl("create", "namespace", name)
        self.since = now()
        self.copies = 1  # how many workers there may be at once

    # ---- objects ----

    def kubectl(self, *words: object, stdin: str | None = None) -> str:
        return str(self.node.kubectl(f"--namespace={self.name}", *words, stdin=stdin))

    def shell(self, *lines: str) -> None:
        """Runs commands of the manual, whose kubectl reaches this namespace."""
        node = self.node
        kubectl = f'{node.programs}/kubectl --kubeconfig={node.kubeconfig()} --cache-dir={node.folder}/kube-cache "$@" --namespace={self.name}'
        command("sh", "-ec", "\n".join([f"kubectl() {{ {kubectl}; }}", *lines]))

    def objects(self, manifest: str) -> list[Object]:
        """Those of a file in deploy/, in this namespace."""
        text = (REPOSITORY / "deploy" / manifest).read_text().replace("namespace: default", f"namespace: {self.name}").replace(":default:", f":{self.name}:")
        return self.parsed(text)

    def parsed(self, manifests: str) -> list[Object]:
        text = self.kubectl("create", "--dry-run=client", "-o", "json", "-f", "-", stdin=manifests)
        return list(json.loads("[" + text.replace("\n}\n{", "\n},{") + "]"))

    def apply(self, *manifests: str, change: Change = unchanged, only: str = "") -> None:
        """As they are, but for the folder of stamps, and a change of each Deployment. `only`: objects of this kind."""
        objects = [one for manifest in manifests for one in self.objects(manifest) if only in ("", one["kind"])]
        for one in objects:
            if one["kind"] == "Deployment":
                change(one)
                pod = pod_of(one)
                pod.setdefault("volumes", []).append({"name": "data", "hostPath": {"path": str(self.data)}})
                pod["containers"][-1].setdefault("volumeMounts", []).append({"name": "data", "mountPath": "/data"})
        self.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def add_stamps(self, deployment: Object) -> None:
        """To an input of `inject` that has no volumes."""
        pod_of(deployment).update(ON_FIRST_NODE, volumes=[{"name": "data", "hostPath": {"path": str(self.data)}}])
        container_of(deployment)["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]

    def rolled_out(self, deployment: str = "reports", patience_s: int = PATIENCE_S) -> None:
        self.kubectl("rollout", "status", f"deployment/{deployment}", f"--timeout={patience_s}s")

    def clear(self) -> None:
        """Frees the node for other stories, unless the API server is away."""
        with contextlib.suppress(RuntimeError):
            self.kubectl("delete", "deployments,statefulsets", "--all", "--wait=false")

    def get(self, api: str, path: str) -> Any:
        """For polling: kubectl needs far more processor time."""
        return self.node.request("GET", f"/{api}/namespaces/{self.name}/{path}", timeout_s=PATIENCE_S)

    def pods(self) -> list[Object]:
        return list(self.get("api/v1", "pods")["items"])

    def names(self) -> set[str]:
        return {pod["metadata"]["name"] for pod in self.pods()}

    def field(self, what: str, path: str) -> str:
        return self.node.ask(what, path, self.name)

    def lease(self, name: str = "reports") -> Any:
        return self.get("apis/coordination.k8s.io/v1", f"leases/{name}")

    def await_term_after(self, lease: Object) -> str:
        """Returns the Pod that leads after the term in this version of a Lease."""
        def leader() -> str:
            later = self.lease(lease["metadata"]["name"])
            return holder_of(later) if later["spec"].get("acquireTime") != lease["spec"]["acquireTime"] else ""
        return wait_for(leader, "the next term", PATIENCE_S, 0.2)

    def ensure_no_expiry(self, lease: Object) -> None:
        """After the holder's container was killed. A standby needs a release, but the restarted container may take over by its local lock."""
        if self.await_term_after(lease) != holder_of(lease):
            self.node.assert_released(lease)

    def holder(self, lease: str = "reports") -> str:
        """The Pod in the Lease, empty if nobody holds it."""
        return self.field(f"lease/{lease}", "{.spec.holderIdentity}").split("_")[0]

    def short_lease_s(self, name: str = "reports") -> float:
        """While the leader has heirs, the spec has the long one."""
        lease = self.lease(name)
        heirs_ms = json.loads(lease["metadata"]["annotations"]["leasehold.dev/term"]).get("heirLeaseMs", 0)
        return float(heirs_ms / 1000 or lease["spec"]["leaseDurationSeconds"])

    def metrics(self, pod: str) -> str:
        """Of a Pod that `inject` has written."""
        address = self.get("api/v1", f"pods/{pod}")["status"]["podIP"]
        return command(self.node.tools / "bin/busybox", "wget", "-Y", "off", "-qO-", f"http://{address}:14040/metrics")

    def restarts(self, pod: str) -> int:
        return sum(one["restartCount"] for one in self.get("api/v1", f"pods/{pod}")["status"].get("containerStatuses", ()))

    def releaser_restarts(self, pod: str) -> int:
        return int(self.field(f"pod/{pod}", '{.status.initContainerStatuses[?(@.name=="leasehold-release")].restartCount}'))

    def revisions_without_lock(self) -> list[str]:
        """Those from before the conversion that `kubectl rollout undo` can reach."""
        return [one["metadata"]["annotations"]["deployment.kubernetes.io/revision"] for one in self.get("apis/apps/v1", "replicasets")["items"]
                if not any(init["name"] == "leasehold-install" for init in pod_of(one).get("initContainers", ()))]

    def ensure_safe_history(self) -> None:
        wait_for(lambda: not self.revisions_without_lock(), lambda: f"the revisions {self.revisions_without_lock()} to go", PATIENCE_S, 0.5)

    def await_no_pods(self) -> None:
        wait_for(lambda: not self.pods(), "the Pods to end", PATIENCE_S, 0.5)

    def describe(self) -> str:
        """For a test that has failed."""
        lines = list(map(str, self.work()))
        with contextlib.suppress(RuntimeError):  # the API server may be away, and a Pod may just be ending
            lines.append(self.kubectl("get", "pods,leases", "-o", "wide"))
            for pod in self.names():
                lines.append(self.kubectl("logs", pod, "--all-containers", "--prefix", "--tail=12", "--ignore-errors"))
        return "\n".join(lines)

    # ---- work ----

    def work(self, since: float = 0) -> list[Work]:
        """All that was done, the earliest first."""
        return [work._replace(first=max(work.first, since)) for work in self.stamps.read() if work.last >= since]

    def workers(self) -> set[str]:
        """The Pods that work now."""
        return {work.pod for work in self.work(now() - PAUSE_S)}

    def await_copies(self, copies: int) -> None:
        self.copies = copies
        wait_for(lambda: len(self.workers()) == copies, lambda: f"{copies} workers, not {self.workers()}", PATIENCE_S, 0.5)

    def worker(self) -> str:
        """The Pod that works now; waits for one. Just after a handover, workers() still has the old one, too."""
        wait_for(self.workers, lambda: f"work in {self.name}: {self.work()}", PATIENCE_S, 0.1)
        return max(self.work(), key=lambda work: work.last).pod

    def next_worker(self, but: str) -> str:
        return min(wait_for(lambda: self.workers() - {but}, lambda: f"another worker than {but}", PATIENCE_S, 0.1))

    def gap(self, since: float) -> float:
        """The longest time in which nobody worked."""
        longest, end, until = 0.0, since, now()
        for work in [*self.work(since), Work(until, until, "")]:
            longest, end = max(longest, work.first - end), max(end, work.last)
        return longest

    def overlap(self) -> list[tuple[Work, Work]]:
        """Two Pods that worked at once."""
        works = self.work() if self.copies == 1 else []
        return [(a, b) for a, b in overlapping(works) if a.pod != b.pod and b.first < a.last]

    # ---- processes ----

    def processes(self, pod: str, container: str = "reports") -> list[int]:
        """The first is that of the container's command. All others of the container end with it."""
        def running() -> list[int]:
            status = self.get("api/v1", f"pods/{pod}")["status"]
            try:
                its = next(one for one in status["containerStatuses"] + status.get("initContainerStatuses", []) if one["name"] == container)
                return tree_of(int((CONTAINERS / its["containerID"].split("//")[1] / "init.pid").read_text()))
            except (KeyError, FileNotFoundError):  # the status lags behind
                return []
        return wait_for(running, f"the container {container} of {pod}", PATIENCE_S, 0.2)

    def kill(self, pod: str, container: str = "reports") -> None:
        os.kill(self.processes(pod, container)[0], signal.SIGKILL)

    # ---- the network ----

    def in_network_of(self, process: int, *words: object) -> None:
        command("nsenter", "-t", process, "-n", *words)

    def blackhole(self, process: int, how: str, address: str) -> None:
        """`add` takes the route to this address from the Pod of the process, `del` returns it."""
        self.in_network_of(process, self.node.tools / "bin/busybox", "ip", "route", how, "blackhole", f"{address}/32")

    @contextlib.contextmanager
    def outage(self) -> Iterator[None]:
        """Only the Pods of this namespace lose the API server, since other stories need it. They must have the sidecar of `inject`."""
        releasers = [self.processes(pod, "leasehold-release")[0] for pod in self.names()]  # they survive a restart of the application's container
        for process in releasers:
            self.blackhole(process, "add", API)
        yield
        for process in releasers:
            self.blackhole(process, "del", API)


def start(place: Place, *manifests: str, change: Change = unchanged) -> str:
    """Returns the Pod that works."""
    if "outlive.yaml" in manifests:
        place.shell(*re.findall(r"^#   (.* kubectl create .*)", (REPOSITORY / "deploy/outlive.yaml").read_text(), re.MULTILINE))
    place.apply(*manifests, change=change)
    place.rolled_out()
    return place.worker()
