"""A converted container's preStop hook in a handover (`make node-test ONLY=pre_stop`)."""
import json
import subprocess

from images import STATIC
from node import command
from place import PATIENCE_S, Place, ensure
from support.process import wait_for

# The kubelet must replace nothing in it. Its TERM is meant for the worker.
HOOK = "echo 'hook of $(OWN) $$' \"$OWN\" >&2; kill -TERM 1; sleep 600"


def pre_stop_in_a_handover(place: Place) -> None:
    """The hook ends the worker, long before the grace period is over. Its container lives on."""
    labels = {"app": "reports"}
    container = {"name": "reports", "image": "reports-worker:1.0", "command": ["reports-worker"], "resources": {"requests": {"cpu": "10m"}},
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}], "env": [{"name": "OWN", "value": "own"}],
                 "lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", HOOK]}}},
                 "securityContext": {"readOnlyRootFilesystem": True}}
    pod = {"containers": [container], "volumes": [{"name": "data", "hostPath": {"path": str(place.data)}}], "terminationGracePeriodSeconds": 60}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "reports"},
                  "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}}
    words = ["inject", f"--image={STATIC}", "--healthy-after=1s", "--lease-duration=1m", "--replicas=2", "--accept=host-path"]
    done = subprocess.run([place.node.leasehold, *words], input=json.dumps(deployment), capture_output=True, text=True, check=True)
    place.kubectl("apply", "-f", "-", stdin=done.stdout)
    place.rolled_out()

    leader = place.worker()
    command(place.node.leasehold, "resign", "reports", f"--namespace={place.name}", f"--kubeconfig={place.node.kubeconfig()}")
    place.next_worker(but=leader)

    def log() -> str:
        return place.kubectl("logs", leader, "-c", "reports")
    wait_for(lambda: "standing by" in log().partition("hook of $(OWN) $$ own")[2], log, PATIENCE_S, 0.5)
    ensure("not ended in time" not in log() and place.restarts(leader) == 0, log())


TESTS = (pre_stop_in_a_handover,)
