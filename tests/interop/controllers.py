"""The real controller manager beside the real server, and a stand-in for the kubelet that counts workers.

No container runs. The number of workers is the most that the Pods of a namespace allow: one for each unconverted Pod, and one for each lock.
"""
import collections
import contextlib
import functools
import json
import socket
import subprocess
import threading
import time
import uuid
from collections.abc import Iterable, Iterator
from typing import Any

from interop.realserver import REPOSITORY, ApiError, RealServer
from support.process import die_with_parent, wait_for

PATIENCE_S = 90
MISSING_IMAGE = "missing"  # a Pod with this tag never starts
EVICTED, NODE_LOST = "Evicted", "NodeLost"  # reasons in a Pod's status. A lost node is switched off
LONG_AGO = "2020-01-01T00:00:00Z"  # a Pod that is ready since then need not wait for minReadySeconds
NOT_FOUND, CONFLICT = 404, 409


@functools.cache
def node_programs() -> str:
    """The folder of kube-controller-manager, helm3 and helm4."""
    return subprocess.run([REPOSITORY / "tests/node/build-node.sh"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip() + "/bin"


@contextlib.contextmanager
def controller_manager(server: RealServer, controllers: str) -> Iterator[None]:
    command = (f"{node_programs()}/kube-controller-manager", f"--kubeconfig={server.kubeconfig()}", f"--controllers={controllers}",
               "--leader-elect=false", "--secure-port=0", "--kube-api-qps=200")
    with (open(server.folder / "controllers.log", "w") as log,
          subprocess.Popen(command, stdout=log, stderr=log, preexec_fn=die_with_parent) as manager):  # noqa: PLW1509
        try:
            yield
        finally:
            manager.kill()


def options_of(pod: Any) -> dict[str, str]:
    """The options of `leasehold run`. An unconverted Pod or template has none.

    It does not share the product's code, so it knows only the options that the tests give.
    """
    command = pod["spec"]["containers"][0].get("command", [])
    if command[1:2] != ["run"]:
        return {}
    return {"--lock": "lease", "--lock-name": command[2]} | dict(word.partition("=")[::2] for word in command[3:command.index("--")])


def lock_of(pod: Any) -> str | None:
    options = options_of(pod)
    return f"{options['--lock']}/{options['--lock-name']}" if options else None


def can_start(pod: Any) -> bool:
    return not any(one["image"].endswith(f":{MISSING_IMAGE}") for one in pod["spec"]["containers"] + pod["spec"].get("initContainers", []))


def is_leftover(pod: Any) -> bool:
    return pod["status"].get("reason") in (EVICTED, NODE_LOST)


def workers_of(pods: Iterable[Any]) -> set[str]:
    return {lock_of(pod) or f"unconverted {pod['metadata']['name']}" for pod in pods if can_start(pod) and not is_leftover(pod)}


def has_rolled_out(workload: Any) -> bool:
    counts = {workload["status"].get(key, 0) for key in ("replicas", "updatedReplicas", "readyReplicas")}
    return bool(counts == {workload["spec"]["replicas"]} and workload["status"].get("observedGeneration") == workload["metadata"]["generation"])


def await_queues(server: RealServer, kind: str) -> None:
    """Waits until the controllers and the kubelet have handled all earlier events, however busy the machine is.

    A new workload in another namespace passes through the same queues.
    """
    labels, path = {"probe": uuid.uuid4().hex}, f"/apis/apps/v1/namespaces/kube-public/{kind.lower()}s"
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "probe", "image": "probe"}]}}
    probe = {"metadata": {"name": f"probe-{labels['probe']}"}, "spec": {"selector": {"matchLabels": labels}, "template": template}}
    path += "/" + server.request("POST", path, probe, timeout_s=PATIENCE_S)["metadata"]["name"]
    wait_for(lambda: has_rolled_out(server.request("GET", path, timeout_s=PATIENCE_S)), "the queues of the controllers", PATIENCE_S, 0.1)


class Kubelet:
    """Starts each Pod at once. A deleted Pod lingers, as in its grace period, until a test calls `ending_pods()` for its namespace."""

    def __init__(self, server: RealServer) -> None:
        self.server = server
        self.lock = threading.Lock()
        self.pods: dict[str, dict[str, Any]] = collections.defaultdict(dict)  # by namespace and uid
        self.peaks: dict[str, set[str]] = collections.defaultdict(set)
        self.ending: set[str] = set()
        self.pulling: set[str] = set()
        self.is_closed = False
        self.connection = server.connect(timeout_s=None)
        self.connection.request("GET", "/api/v1/pods?watch=true&timeoutSeconds=86400", headers=server.headers())
        self.thread = threading.Thread(target=self.watch, args=[self.connection.getresponse()])
        self.thread.start()

    def close(self) -> None:
        self.is_closed = True
        self.connection.sock.shutdown(socket.SHUT_RD)
        self.thread.join()
        self.connection.close()

    def watch(self, lines: Iterable[bytes]) -> None:
        """The events arrive in the order of the writes, so no overlap is too short to be counted."""
        for line in lines:
            if self.is_closed:  # the rest is not decrypted
                return
            event = json.loads(line)
            pod = event["object"]
            namespace, uid = pod["metadata"]["namespace"], pod["metadata"]["uid"]
            with self.lock:
                pods = self.pods[namespace]
                pods[uid] = pod
                if event["type"] == "DELETED":
                    del pods[uid]
                else:
                    self.tend(pod)
                self.peaks[namespace] = max(self.peaks[namespace], workers_of(pods.values()), key=len)

    def tend(self, pod: Any) -> None:
        metadata = pod["metadata"]
        if is_leftover(pod):
            return
        if "deletionTimestamp" in metadata:
            if metadata["namespace"] in self.ending:
                self.write("DELETE", pod, "", {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}})
        elif "nodeName" not in pod["spec"]:  # the server removes a Pod without a node at once
            self.write("POST", pod, "/binding", {"metadata": {"name": metadata["name"]}, "target": {"name": "node"}})
        elif pod["status"]["phase"] == "Pending" and can_start(pod) and metadata["namespace"] not in self.pulling:
            ready = {"type": "Ready", "status": "True", "lastTransitionTime": LONG_AGO}
            self.write("PATCH", pod, "/status", {"metadata": {"resourceVersion": metadata["resourceVersion"]},
                                                 "status": {"phase": "Running", "conditions": [ready]}})

    def write(self, method: str, pod: Any, part: str, body: object) -> None:
        try:
            self.server.request(method, "/api/v1/namespaces/{namespace}/pods/{name}".format(**pod["metadata"]) + part, body, timeout_s=PATIENCE_S)
        except ApiError as error:
            if error.status not in (NOT_FOUND, CONFLICT):  # after these, another event follows
                raise

    @contextlib.contextmanager
    def ending_pods(self, namespace: str) -> Iterator[None]:
        with self.lock:
            self.ending.add(namespace)
            for pod in self.pods[namespace].values():
                self.tend(pod)
        try:
            yield
        finally:
            with self.lock:
                self.ending.remove(namespace)

    @contextlib.contextmanager
    def pulling_images(self, namespace: str) -> Iterator[None]:
        """Meanwhile no Pod starts, so a rollout stays in its middle."""
        with self.lock:
            self.pulling.add(namespace)
        try:
            yield
        finally:
            with self.lock:
                self.pulling.remove(namespace)
                for pod in self.pods[namespace].values():
                    self.tend(pod)

    def evict(self, pod: Any) -> None:
        self.write("PATCH", pod, "/status", {"status": {"phase": "Failed", "reason": EVICTED, "conditions": None}})

    def lose_node(self, pod: Any) -> None:
        """Kubernetes deletes the Pod, but no kubelet confirms its end."""
        self.write("PATCH", pod, "/status", {"status": {"reason": NODE_LOST, "conditions": None}})
        self.write("DELETE", pod, "", {"gracePeriodSeconds": 1})
        overdue = time.time() + 2  # timestamps have whole seconds
        wait_for(lambda: time.time() > overdue, "the end of the grace period", PATIENCE_S, 0.1)

    def take_peak(self, namespace: str) -> set[str]:
        """Returns the most workers that the namespace has had at once since the last call."""
        def versions(pods: Iterable[Any]) -> set[str]:
            return {pod["metadata"]["resourceVersion"] for pod in pods}

        def has_caught_up() -> bool:
            assert self.thread.is_alive(), "the watch of the Pods has ended"
            listed = self.server.request("GET", f"/api/v1/namespaces/{namespace}/pods", timeout_s=PATIENCE_S)["items"]
            with self.lock:
                return versions(listed) == versions(self.pods[namespace].values())

        wait_for(has_caught_up, "the watch of the Pods", PATIENCE_S, 0.05)
        with self.lock:
            peak, self.peaks[namespace] = self.peaks[namespace], workers_of(self.pods[namespace].values())
        return peak


@contextlib.contextmanager
def cluster_with_pods() -> Iterator[Kubelet]:
    with (RealServer() as server, controller_manager(server, "deployment,replicaset,statefulset,garbagecollector,clusterrole-aggregation"),
          contextlib.closing(Kubelet(server)) as kubelet):
        yield kubelet
