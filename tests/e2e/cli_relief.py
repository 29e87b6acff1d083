"""The relief of a marked leader with real processes and probes. tests/unit/run/test_relief.c has its cases in virtual time."""
import contextlib
import http.client
import threading

from e2e.cli_world import PATIENCE, Workers
from support.process import wait_for
from support.server import free_port

PODS = "/api/v1/namespaces/default/pods"
SILENCE_S = 30
PASSED = ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")


class Kubelet:
    """Probes one Pod until it is stopped."""

    def __init__(self, port):
        self.port, self.stopped = port, threading.Event()
        self.thread = threading.Thread(target=self.probe)
        self.thread.start()

    def probe(self):
        while not self.stopped.wait(0.2):
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)) as connection, contextlib.suppress(OSError):
                connection.request("GET", "/readyz", headers={"User-Agent": "kube-probe/1.34"})
                connection.getresponse().read()

    def stop(self):
        self.stopped.set()
        self.thread.join()


class Relief(Workers):
    def start_pod(self, name, is_marked):
        """The node controller's mark changes only the status of the condition Ready."""
        self.request("POST", PODS, {"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "c"}]}})
        conditions = [{"type": kind, "status": "False" if is_marked and kind == "Ready" else "True"} for kind in PASSED]
        self.request("PATCH", f"{PODS}/{name}/status", {"status": {"conditions": conditions}}, "application/merge-patch+json")

        port = free_port()
        with open(self.folder / f"{name}.log", "w") as log:
            self.run_worker(name, flags=("--label-pod=role=leader", f"--http=127.0.0.1:{port}"), stderr=log,
                            env={**self.environment, "LEASEHOLD_IN_APPLICATION": "yes"})
        kubelet = Kubelet(port)
        self.addCleanup(kubelet.stop)
        return kubelet

    def has_label(self, name):
        return "role" in self.request("GET", f"{PODS}/{name}")["metadata"].get("labels", {})

    def log_of(self, name):
        return (self.folder / f"{name}.log").read_text()

    def test_a_standby_relieves_a_marked_leader(self):
        kubelet = self.start_pod("a", is_marked=True)
        wait_for(lambda: "the kubelet still probes, but Kubernetes has marked this Pod unready" in self.log_of("a"), "the warning")
        self.assertNotIn("silent", self.log_of("a"))

        kubelet.stop()
        wait_for(lambda: "g: the kubelet of a is silent" in self.leasehold("status", "g").stderr, "the line of status", SILENCE_S + PATIENCE, 1)
        self.assertTrue(self.has_label("a"))

        self.start_pod("b", is_marked=False)
        wait_for(lambda: self.has_label("b") and not self.has_label("a"), "the label to move", 2 * PATIENCE, 0.5)
        self.works("b")
        self.assert_no_overlap("a", "b")
        self.assertEqual(self.leasehold("status", "g").stderr, "")
