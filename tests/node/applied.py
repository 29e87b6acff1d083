"""`leasehold inject | kubectl apply` on a running application (`make node-test ONLY=applied`).

The namespace enforces the Pod Security level `restricted`. Only the application's image names its user, who is not that of Leasehold's image.
"""
import json
from collections.abc import Iterator

from application import NAME, Application, injected
from place import Object, Place, accept, ensure, now

GIVE_UP_S = 15  # longer than minReadySeconds
LABELS = {"app": NAME}
SERVICE = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": NAME}, "spec": {"selector": LABELS, "ports": [{"port": 8080}]}}
POD = {
    "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
    "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
    "containers": [{
        "name": NAME, "image": "web-app:non-root", "volumeMounts": [{"name": "data", "mountPath": "/data"}], "resources": {"requests": {"cpu": "10m"}},
        "securityContext": {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}},
        "startupProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 1, "failureThreshold": 60},
        "readinessProbe": {"exec": {"command": ["test", "-e", "/dev/shm/ready"]}, "timeoutSeconds": 5}}]}


def volume(place: Place) -> list[Object]:
    """For the stamps. A restricted Pod cannot mount a folder of the node by itself."""
    modes, size = ["ReadWriteMany"], {"storage": "1Gi"}
    return [{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": place.name},
             "spec": {"accessModes": modes, "capacity": size, "hostPath": {"path": str(place.data)}}},
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
             "spec": {"accessModes": modes, "resources": {"requests": size}, "volumeName": place.name}}]


def manifest(place: Place, kind: str, version: str) -> str:
    template = {"metadata": {"labels": {**LABELS, "version": version}}, "spec": POD}
    workload = {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": NAME}, "spec": {"selector": {"matchLabels": LABELS}, "template": template}}
    if kind == "StatefulSet":
        accept(workload, "stateful-set")
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [*volume(place), SERVICE, workload]})


def inject_and_apply(place: Place, text: str, *options: str) -> None:
    place.kubectl("apply", "-f", "-", stdin=injected(place, text, *options))


def roll_out(app: Application, kind: str, version: str, replicas: int, *options: str) -> str:
    """Returns the Pod that works afterwards."""
    place = app.place
    inject_and_apply(place, manifest(place, kind, version), *([f"--replicas={replicas}"] if replicas > 1 else []), *options)
    place.kubectl("rollout", "status", f"{kind}/{NAME}", "--timeout=180s")
    leader = app.settled(replicas)
    ensure(leader == place.holder(NAME), "the worker's Pod does not hold the lock")
    return leader


def broken_version(app: Application, label: str, *options: str) -> None:
    """Its Pod is ready until the worker exits, but `kubectl rollout status` fails."""
    place, since = app.place, now()
    inject_and_apply(place, manifest(place, "Deployment", label).replace("web-app:non-root", "web-app:non-root-brief"), *options)
    app.await_startup(since)
    try:
        place.rolled_out(NAME, GIVE_UP_S)
        raise AssertionError("kubectl reports success")
    except RuntimeError as error:
        ensure("timed out" in str(error), error)


def convert_deployment(app: Application) -> None:
    """The worker of the first step goes on in the second."""
    broken_version(app, "broken")
    leader = roll_out(app, "Deployment", "1", 1)
    since = now()
    ensure(roll_out(app, "Deployment", "1", 2) == leader and not app.startups(since), f"the second step has restarted the worker: {app.workers()}")
    app.place.ensure_safe_history()

    broken_release(app, "broken")


def broken_release(app: Application, label: str) -> None:
    good = app.place.names()
    broken_version(app, label, "--replicas=2")
    ensure(app.serving() in good and good <= app.place.names(), "the old Pods were replaced")


def undo_broken_release(app: Application) -> None:
    good = app.place.names()
    broken_release(app, "broken-again")  # Leasehold remembers the revision that it has tried
    app.place.kubectl("rollout", "undo", f"deployment/{NAME}")
    app.settled(2)
    ensure(app.place.names() == good, "the undo has replaced the old Pods")


def uninstall(app: Application, kind: str) -> None:
    """The workload goes first, so its leader can still release the lease."""
    place = app.place
    place.kubectl("delete", f"{kind}/{NAME}", "--cascade=foreground")
    place.await_no_pods()
    ensure(not place.holder(NAME), f"{place.holder(NAME)} has not released the lease")
    place.kubectl("delete", "-f", "-", "--ignore-not-found", "--wait=false", stdin=injected(place, manifest(place, kind, "2"), "--replicas=2"))


def life(place: Place, kind: str) -> None:
    """It is wrapped, gets a standby and new versions, is killed and uninstalled. After the kill, the sidecar must be able to open the local lock."""
    app = Application(place)
    place.kubectl("label", "namespace", place.name, "pod-security.kubernetes.io/enforce=restricted")
    place.kubectl("apply", "-f", "-", stdin=manifest(place, kind, "1"))
    app.settled(1)

    if kind == "Deployment":
        convert_deployment(app)
    else:
        roll_out(app, kind, "1", 1)
        roll_out(app, kind, "1", 2)
    roll_out(app, kind, "2", 2)
    ensure(len(app.workers()) >= 4, app.workers())
    if kind == "Deployment":
        undo_broken_release(app)

    app.kill_leader()
    app.serving()
    uninstall(app, kind)
    app.ensure_never_two()


def applied_deployment(place: Place) -> Iterator[None]:
    yield  # the old Pods stay only if the kubelet reports a failed trial in time
    life(place, "Deployment")


def applied_stateful_set(place: Place) -> None:
    life(place, "StatefulSet")
