"""The init container leasehold-install with other images than Leasehold's (`make node-test ONLY=installer`)."""
import json
import re

from application import NAME, Application, injected
from applied import LABELS, SERVICE
from images import STATIC
from interop.realserver import REPOSITORY
from page import PATIENCE_S
from place import Place, accept, ensure, now, pod_of
from support.process import wait_for

OLD, NEW = "web-app:plain-1", "web-app:plain-2"  # they have no Leasehold, and their ENTRYPOINT works
STAMPS = {"name": "data", "mountPath": "/data"}
UNPROTECTED = "unprotected"  # a label of namespaces


def printed(beginning: str) -> str:
    """Code from the remedy of the manual, for this application."""
    section = (REPOSITORY / "docs/reference/inject.md").read_text().split("\n## Other tools\n")[1].split("\n## ")[0]
    remedy, = re.findall(r"(?m)^\| `kubectl set image` \|.*\|(.*)\|$", section)
    found = [code for code in re.findall(r"`([^`]*)`", remedy) if code.startswith(beginning)]
    ensure(found, f"the manual's remedy has no `{beginning}`: {remedy}")
    return str(found[0]).replace("reports", NAME).replace("IMAGE", NEW)


class Workload(Application):
    def __init__(self, place: Place, kind: str) -> None:
        super().__init__(place)
        self.kind, self.name = kind, f"{kind.lower()}/{NAME}"

    def deploy(self, replicas: int, installer: str = STATIC) -> str:
        """One replica is the first step, which has Recreate. Returns the Pod that works."""
        pod = {"containers": [{"name": NAME, "image": OLD, "volumeMounts": [STAMPS]}],
               "volumes": [{"name": "data", "hostPath": {"path": str(self.place.data)}}]}
        workload = {"apiVersion": "apps/v1", "kind": self.kind, "metadata": {"name": NAME},
                    "spec": {"selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}}
        if self.kind == "StatefulSet":
            accept(workload, "stateful-set")
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": [SERVICE, workload]})
        options = [f"--replicas={replicas}"] if replicas > 1 else []
        objects = self.place.parsed(injected(self.place, text, f"--image={installer}", "--healthy-after=1s", "--lease-duration=1m", *options))
        converted = next(one for one in objects if one["kind"] == self.kind)
        pod_of(converted)["initContainers"][0]["volumeMounts"].append(STAMPS)  # so that a worker in the installer would be seen
        self.place.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        return self.runs(OLD, replicas)

    def runs(self, image: str, replicas: int) -> str:
        """Waits for the end of the rollout. Returns the Pod that works."""
        self.place.kubectl("rollout", "status", self.name, f"--timeout={PATIENCE_S}s")
        leader = self.settled(replicas)
        ensure(leader in self.pods_of(image.split(":")[1]), f"{leader} does not have {image}")
        return leader

    def star(self, *options: str) -> str:
        """Returns why the server has rejected it."""
        try:
            self.place.kubectl("set", "image", self.name, f"*={NEW}", *options)
        except RuntimeError as error:
            return str(error)
        return ""

    def leave_policy(self) -> None:
        """It still holds for the other stories."""
        selector = {"matchExpressions": [{"key": UNPROTECTED, "operator": "DoesNotExist"}]}
        self.place.node.kubectl("patch", "validatingadmissionpolicybinding/leasehold-stay-wrapped", "--type=merge", "-p",
                                json.dumps({"spec": {"matchResources": {"namespaceSelector": selector}}}))
        self.place.kubectl("label", "namespace", self.place.name, f"{UNPROTECTED}=yes")
        wait_for(lambda: not self.star("--dry-run=server"), "the policy to end", PATIENCE_S, 1)

    def break_by_star(self) -> str:
        """Returns a new Pod, whose installer has failed. No worker has started."""
        def stuck() -> list[str]:
            return [pod["metadata"]["name"] for pod in self.place.pods()
                    if "executable file not found" in json.dumps(pod["status"].get("initContainerStatuses"))]

        since = now()
        complaint = self.star()
        ensure(not complaint, complaint)
        wait_for(lambda: stuck() or self.startups(since), "an installer to fail", PATIENCE_S, 0.5)
        self.ensure_never_two()
        ensure(not self.startups(since), f"a new Pod works: {self.workers()}")
        return wait_for(stuck, "the Pod of that installer", PATIENCE_S, 0.5)[0]


def installer_after_a_star(place: Place) -> None:
    """The policy rejects the star. Without the policy, a rolling update keeps the old worker. The manual's commands repair and update."""
    app = Workload(place, "Deployment")
    leader = app.deploy(2)
    complaint = app.star()
    ensure(printed("reports=") in complaint, f"the policy's answer: {complaint}")

    app.leave_policy()
    app.break_by_star()
    ensure(app.serving() == leader, app.workers())
    place.shell(printed("kubectl rollout undo"))
    ensure(app.runs(OLD, 2) == leader and len(app.workers()) == 1, app.workers())

    place.shell(f"kubectl set image {app.name} {printed('reports=')}")
    app.runs(NEW, 2)
    app.ensure_never_two()


def installer_after_a_star_with_recreate(place: Place) -> None:
    """Without the policy, the old worker ends first, and none works until the repair."""
    app = Workload(place, "Deployment")
    leader = app.deploy(1)
    ensure(place.field(app.name, "{.spec.strategy.type}") == "Recreate", "the first step has another strategy")
    app.leave_policy()
    app.break_by_star()
    wait_for(lambda: leader not in place.names() and not place.workers(), "the old worker to be gone", PATIENCE_S, 0.5)

    place.shell(printed("kubectl rollout undo"))
    app.runs(OLD, 1)
    app.ensure_never_two()


def installer_of_a_stateful_set(place: Place) -> None:
    """After a star and the undo, Kubernetes still waits for the broken Pod, so the user must delete it."""
    app = Workload(place, "StatefulSet")
    app.deploy(2)
    app.leave_policy()
    stuck = app.break_by_star()
    app.serving()

    place.shell(printed("kubectl rollout undo").replace("deployment/", "statefulset/"))
    wait_for(lambda: len(set(place.field(app.name, "{.metadata.generation} {.status.observedGeneration}").split())) == 1, "the controller", PATIENCE_S, 1)
    place.kubectl("delete", "pod", stuck)
    app.runs(OLD, 2)
    app.ensure_never_two()


def installer_in_own_images(place: Place) -> None:
    """With the binary in /usr/bin, which the image's own PATH lacks, and in /usr/local/bin of an image whose ENTRYPOINT is a worker."""
    app = Workload(place, "Deployment")
    for image in "own:usr-bin", "web-app:1":
        leader = app.deploy(1, image)
        ensure(place.field(f"pod/{leader}", "{.spec.initContainers[0].image}") == image and place.holder(NAME) == leader, place.pods())
    ensure(len(app.workers()) == 2, app.workers())


TESTS = (installer_after_a_star, installer_of_a_stateful_set, installer_after_a_star_with_recreate, installer_in_own_images)
