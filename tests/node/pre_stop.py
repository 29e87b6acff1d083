"""A converted container's preStop hook (`make node-test ONLY=pre_stop`)."""
import json
import subprocess

from images import STATIC
from node import command
from outlive import alone
from place import PATIENCE_S, Object, Place, ensure, now
from support.process import wait_for

# The kubelet must replace nothing in it. Its TERM is meant for the worker.
HOOK = "echo 'hook of $(OWN) $$' \"$OWN\" >&2; kill -TERM 1; sleep 600"
# The worker does nothing in a drained container. Without a worker, the hook waits for the whole grace period.
DRAINS = "pidof stamper || sleep 600; touch /draining; echo has drained >&2"
UNLESS_DRAINED = ["sh", "-c", "[ ! -e /draining ] || exec sleep 1000; exec reports-worker"]
GRACE_S = 15


def install(place: Place, hook: str, grace_s: int, fields: Object, *options: str) -> None:
    labels = {"app": "reports"}
    container = {"name": "reports", "image": "reports-worker:1.0", "command": ["reports-worker"], "resources": {"requests": {"cpu": "10m"}},
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}], "lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", hook]}}}, **fields}
    pod = {"containers": [container], "volumes": [{"name": "data", "hostPath": {"path": str(place.data)}}], "terminationGracePeriodSeconds": grace_s}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "reports"},
                  "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}}
    words = ["inject", f"--image={STATIC}", "--accept=host-path", *options]
    done = subprocess.run([place.node.leasehold, *words], input=json.dumps(deployment), capture_output=True, text=True, check=True)
    place.kubectl("apply", "-f", "-", stdin=done.stdout)
    place.rolled_out()


def pre_stop_in_a_handover(place: Place) -> None:
    """The hook ends the worker, long before the grace period is over. With a read-only root, its container lives on."""
    fields = {"env": [{"name": "OWN", "value": "own"}], "securityContext": {"readOnlyRootFilesystem": True}}
    install(place, HOOK, 60, fields, "--healthy-after=1s", "--lease-duration=1m", "--replicas=2")
    leader = place.worker()
    command(place.node.leasehold, "resign", "reports", f"--namespace={place.name}", f"--kubeconfig={place.node.kubeconfig()}")
    place.next_worker(but=leader)

    def log() -> str:
        return place.kubectl("logs", leader, "-c", "reports")
    wait_for(lambda: "standing by" in log().partition("hook of $(OWN) $$ own")[2], log, PATIENCE_S, 0.5)
    ensure("not ended in time" not in log() and place.restarts(leader) == 0, log())


def ensure_restart_after_hook(place: Place, pod: str, restarts: int) -> None:
    wait_for(lambda: place.restarts(pod) > restarts, f"the drained container of {pod} to restart", PATIENCE_S, 0.5)
    log = place.kubectl("logs", pod, "-c", "reports", "--previous")
    ensure(log.count("has drained") == 1, log)


def survive_broken_release(place: Place) -> None:
    old, leader, since = place.names(), place.worker(), now()
    place.kubectl("set", "image", "deployment/reports", "reports=reports-worker:1.2")
    wait_for(lambda: {work.pod for work in place.work(since)} - old, "the trial", PATIENCE_S, 0.2)
    wait_for(lambda: place.workers() & old, "the old version to work again", PATIENCE_S, 0.2)
    ensure_restart_after_hook(place, leader, 0)

    place.kubectl("rollout", "undo", "deployment/reports")
    place.rolled_out()
    wait_for(lambda: place.names() == old, "the broken Pods to end", PATIENCE_S, 0.5)


def delete_standby(place: Place) -> None:
    leader = place.worker()
    standby, began = min(place.names() - {leader}), now()
    place.kubectl("delete", "pod", standby, "--wait=false")
    wait_for(lambda: standby not in place.names(), "the standby to end", PATIENCE_S, 0.2)
    ensure(now() - began < 2 * GRACE_S, "the hook of the standby has waited for a worker")
    place.rolled_out()
    ensure(place.worker() == leader, place.work(began))


def cut_off_leader(place: Place) -> None:
    leader = place.worker()
    restarts, route = place.restarts(leader), alone(place, leader)
    route("add")
    place.next_worker(but=leader)
    route("del")
    ensure_restart_after_hook(place, leader, restarts)


def pre_stop_that_drains(place: Place) -> None:
    """Some Pod works again after a broken release and after an outage, and a standby runs no hook."""
    install(place, DRAINS, GRACE_S, {"command": UNLESS_DRAINED}, "--outlive=0s", "--replicas=3")
    survive_broken_release(place)
    delete_standby(place)
    cut_off_leader(place)


TESTS = (pre_stop_that_drains, pre_stop_in_a_handover)
