"""A root container that drops the capability KILL, and whose entrypoint changes its user (`make node-test ONLY=hardened`)."""
import json
import signal
import subprocess

from application import NAME, Application
from images import STATIC
from place import Object, Place, container_of, ensure, now
from support.process import name_of, signal_all, status_of

CAP_KILL = 1 << 5
LABELS = {"app": NAME}
# It ignores the stop signal, and its second process has a session of its own.
WORKER = "exec stamper /data/$(hostname) --setuid 1000 --ignore-term --children 1 --daemonize --number $(cut -d ' ' -f 1 /proc/uptime | tr -d .)"


def injected(place: Place) -> list[Object]:
    container = {"name": NAME, "image": "any-image:1.0", "command": ["sh", "-c", WORKER], "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                 "resources": {"requests": {"cpu": "50m"}},  # without a request, the other stories can delay the kill beyond the lease
                 "securityContext": {"capabilities": {"drop": ["ALL"], "add": ["SETUID", "SETGID"]}}}
    pod = {"terminationGracePeriodSeconds": 1, "containers": [container], "volumes": [{"name": "data", "hostPath": {"path": str(place.data)}}]}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME},
                  "spec": {"selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}}
    done = subprocess.run([place.node.leasehold, "inject", f"--image={STATIC}", "--replicas=2", "--accept=host-path"], input=json.dumps(deployment),
                          capture_output=True, text=True, check=False)
    ensure(done.returncode == 0, done.stderr)
    text = place.kubectl("create", "--dry-run=client", "-o", "json", "-f", "-", stdin=done.stdout)
    return list(json.loads("[" + text.replace("\n}\n{", "\n},{") + "]"))


def fail_over(place: Place, objects: list[Object], has_kill: bool) -> None:
    """The leader stops renewing, so only its own signals can end its worker before the standby leads."""
    app = Application(place)
    place.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    place.rolled_out(NAME)
    leader = place.worker()
    processes = place.processes(leader, NAME)
    ensure(bool(int(status_of(processes[0])["CapEff"], 16) & CAP_KILL) == has_kill, status_of(processes[0]))

    since = now()
    signal_all([pid for pid in processes if name_of(pid) == "elector"], signal.SIGSTOP)
    app.await_startup(since)
    ensure(not [pid for pid in processes if name_of(pid) == "stamper"], "the old worker lives beside the new one")
    app.ensure_never_two()


def hardened_with_kill(place: Place) -> None:
    fail_over(place, injected(place), has_kill=True)


def hardened_without_kill(place: Place) -> None:
    """As in manifests that are written by hand."""
    objects = injected(place)
    container_of(next(one for one in objects if one["kind"] == "Deployment"))["securityContext"]["capabilities"]["add"] = ["SETUID", "SETGID"]
    fail_over(place, objects, has_kill=False)
