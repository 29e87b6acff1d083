"""The web application of images.py as its user sees it: its workers, its Pods and its Service. Helm or kubectl installs it."""
import json
import os
import pathlib
import subprocess

from images import STATIC
from interop.realserver import REPOSITORY
from place import PATIENCE_S, Object, Place, StampFolder, Work, ensure, now
from support.overlap import PodStamps, overlapping
from support.process import wait_for

NAME = "app"  # of the chart, its release, the workload, the container, the Service and the Lease


def inject_arguments(*options: str, program: str = "web-app") -> list[str]:
    """The workers write to a folder of this machine, which all nodes share."""
    return [f"--image={STATIC}", "--accept=host-path", *options, "--", program]


def injected(place: Place, text: str, *options: str, program: str = "web-app") -> str:
    done = subprocess.run([place.node.leasehold, "inject", "-", *inject_arguments(*options, program=program)], input=text, capture_output=True, text=True,
                          check=False)
    ensure(done.returncode == 0, done.stderr)
    return done.stdout


def is_ready(pod: Object) -> bool:
    return any(one["type"] == "Ready" and one["status"] == "True" for one in pod["status"].get("conditions", ()))


class Application:
    program = "web-app"  # also the name of its image
    wrapped = True  # by Leasehold

    def __init__(self, place: Place) -> None:
        self.place = place
        self.stamps = StampFolder(place.data, PodStamps)

    def workers(self) -> list[Work]:
        """One for each startup, the earliest first. Unlike Place.work(), this does not take a pause of a busy machine for the end of a worker."""
        return self.stamps.read()

    def startups(self, since: float) -> list[Work]:
        return [worker for worker in self.workers() if worker.first > since]

    def await_startup(self, since: float) -> Work:
        return wait_for(lambda: self.startups(since), "a new worker", PATIENCE_S, 0.2)[0]

    def ensure_never_two(self) -> None:
        ensure(not overlapping(self.workers()), f"two workers at once: {overlapping(self.workers())}")

    def pods_of(self, version: str) -> set[str]:
        return {pod["metadata"]["name"] for pod in self.place.pods() if pod["spec"]["containers"][0]["image"] == f"{self.program}:{version}"}

    def endpoints(self) -> set[str]:
        """The Pods that the Service reaches."""
        slices = self.place.get("apis/discovery.k8s.io/v1", f"endpointslices?labelSelector=kubernetes.io/service-name={NAME}")["items"]
        return {one["targetRef"]["name"] for its in slices for one in its["endpoints"] or () if one["conditions"]["ready"]}

    def serving(self) -> str:
        """Waits until the Service reaches the Pod that works, and no other. Returns this Pod."""
        def found() -> str:
            pod = self.place.worker()
            return pod if self.endpoints() == {pod} else ""
        return wait_for(found, lambda: f"the Service to reach only {self.place.workers()}, not {self.endpoints()}", PATIENCE_S, 0.3)

    def settled(self, replicas: int) -> str:
        """As serving(), when old Pods have gone and all others are ready."""
        def complete() -> bool:
            return [is_ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in self.place.pods()] == [True] * replicas
        wait_for(complete, f"{replicas} ready Pods and no others", PATIENCE_S, 0.5)
        return self.serving()

    def kill_leader(self) -> float:
        """Kills its container. No candidate may wait for the lease to expire. Returns the seconds without a worker."""
        leader, since = self.serving(), now()
        restarts = self.place.restarts(leader)
        lease = self.place.lease(NAME) if self.wrapped else None
        self.place.kill(leader, NAME)
        if lease:
            self.place.ensure_no_expiry(lease)
        following = self.await_startup(since)
        wait_for(lambda: self.place.restarts(leader) > restarts, "the container to start again", PATIENCE_S, 0.5)
        return following.first - max(worker.last for worker in self.workers() if worker.first < since)

    def page(self, pod: str, name: str) -> pathlib.Path:
        """A probe that asks for this page fails while the file is missing."""
        return pathlib.Path(f"/proc/{self.place.processes(pod, NAME)[0]}/root/dev/shm/{name}")


class Release(Application):
    """Of the chart of `helm create`. Only values are set: no file of the chart is edited."""

    def __init__(self, place: Place, helm_version: int, wrapped: bool) -> None:
        super().__init__(place)
        self.helm_version, self.wrapped = helm_version, wrapped
        self.replicas = 3 if wrapped else 1
        self.values: Object = {
            "image": {"repository": self.program}, "service": {"port": 8080}, "resources": {"requests": {"cpu": "10m"}},
            "volumes": [{"name": "data", "hostPath": {"path": str(place.data)}}], "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
        self.home = place.node.folder / f"helm-{place.name}"
        self.home.mkdir()
        self.helm("create", NAME)
        if helm_version == 4:
            self.helm("plugin", "install", str(REPOSITORY / "deploy" / "helm-plugin"))

    def helm(self, *words: str, stdin: str = "") -> str:
        node = self.place.node
        done = subprocess.run([node.tools / f"bin/helm{self.helm_version}", f"--kubeconfig={node.kubeconfig()}", f"--namespace={self.place.name}", *words],
                              env={"HOME": str(self.home), "PATH": f"{node.leasehold.resolve().parent}:{os.environ['PATH']}"},
                              cwd=self.home, input=stdin, capture_output=True, text=True, check=False)
        if done.returncode:
            raise RuntimeError(f"helm {' '.join(words)}: {done.stderr.strip()}")
        return done.stdout

    def template(self, version: str) -> str:
        return self.helm("template", NAME, f"./{NAME}", "--skip-tests", "--values=-", f"--set-string=image.tag={version}", stdin=json.dumps(self.values))

    def post_renderer(self, *options: str) -> list[str]:
        """The flags of Helm that run `leasehold inject` with these options."""
        command = ["inject"] if self.helm_version == 3 else []
        return ["--post-renderer=leasehold", *(f"--post-renderer-args={word}" for word in command + inject_arguments(*options, program=self.program))]

    def upgrade(self, version: str, *flags: str, timeout_s: int = 2 * PATIENCE_S) -> None:
        self.begin_upgrade(version, "--wait", f"--timeout={timeout_s}s", *flags)

    def begin_upgrade(self, version: str, *flags: str) -> None:
        self.helm("upgrade", "--install", NAME, f"./{NAME}", "--values=-", f"--set-string=image.tag={version}", *flags, stdin=json.dumps(self.values))

    def usual_flags(self) -> list[str]:
        return self.post_renderer(f"--replicas={self.replicas}") if self.wrapped else []

    def roll_out(self, version: str) -> str:
        """Returns the Pod that works afterwards."""
        self.upgrade(version, *self.usual_flags())
        wait_for(lambda: len(self.pods_of(version)) == self.replicas, f"the Pods of version {version}", PATIENCE_S, 0.5)
        return self.settled(self.replicas)
