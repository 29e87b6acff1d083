"""A client is served until the kubelet has reported the new Pod, and while the old worker drains (`make node-test ONLY=serving`).

Files decide when each step ends, so the story asserts the order of events, and only prints the seconds.
"""
import json
import subprocess

from application import NAME, Application
from images import STATIC
from place import PATIENCE_S, Object, Place, ensure, now, pod_of
from support.process import wait_for
from website import Client

# After TERM it serves until the story lets it end.
WORKER = """mkdir -p /dev/shm/site; printf $VERSION >/dev/shm/site/index.html
httpd -f -p 8080 -h /dev/shm/site & server=$!
trap 'touch /steps/stopping-$VERSION; until [ -e /steps/end-$VERSION ]; do sleep 0.1; done; kill $server; exit 0' TERM
wait
"""
# The kubelet reports a container as running only when this hook has ended. So it plays a busy node, and is no part of the input of `inject`.
POST_START = "touch /steps/started-$VERSION; until [ -e /steps/report-$VERSION ]; do sleep 0.2; done"
# Beside the JVMs of other stories, a Pod can get no CPU for longer than the default lease. Leasehold would then kill the worker that drains.
LONG_LEASE = "--lease-duration=60s", "--renew-interval=2s"


class Server(Application):
    def __init__(self, place: Place) -> None:
        super().__init__(place)
        self.steps = place.node.folder / f"steps-{place.name}"
        self.steps.mkdir()

    def apply(self, version: str) -> None:
        labels = {"app": NAME}
        container = {"name": NAME, "image": "any-image:1.0", "command": ["sh", "-c", WORKER], "env": [{"name": "VERSION", "value": version}],
                     "readinessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 1, "timeoutSeconds": 3},
                     "volumeMounts": [{"name": "steps", "mountPath": "/steps"}]}
        pod = {"containers": [container], "terminationGracePeriodSeconds": 2 * PATIENCE_S, "volumes": [{"name": "steps", "hostPath": {"path": str(self.steps)}}]}
        objects: list[Object] = [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": NAME}, "spec": {"selector": labels, "ports": [{"port": 80, "targetPort": 8080}]}},
                   {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME},
                    "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}}]
        wrapped = subprocess.run([self.place.node.leasehold, "inject", "-", f"--image={STATIC}", "--replicas=2", "--accept=host-path", *LONG_LEASE],
                                 input="\n---\n".join(map(json.dumps, objects)), capture_output=True, text=True, check=False)
        ensure(not wrapped.returncode, wrapped.stderr)
        objects = self.place.parsed(wrapped.stdout)
        deployment = next(one for one in objects if one["kind"] == "Deployment")
        pod_of(deployment)["containers"][0]["lifecycle"] = {"postStart": {"exec": {"command": ["sh", "-c", POST_START]}}}
        self.place.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def allow(self, step: str) -> None:
        (self.steps / step).touch()

    def has_reached(self, step: str) -> bool:
        return (self.steps / step).exists()

    def await_step(self, step: str) -> None:
        wait_for(lambda: self.has_reached(step), step, PATIENCE_S, 0.1)

    def await_renewals(self, count: int) -> None:
        seen: set[str] = set()

        def has_seen_all() -> bool:
            seen.add(self.place.get("apis/coordination.k8s.io/v1", f"leases/{NAME}")["spec"]["renewTime"])
            return len(seen) > count
        wait_for(has_seen_all, f"{count} renewals", PATIENCE_S, 0.5)


def roll_out(server: Server, client: Client) -> None:
    server.apply("2")
    server.await_step("started-2")
    server.await_renewals(2)
    ensure(not server.has_reached("stopping-1"), "the trial has begun before the kubelet's report")

    server.allow("report-2")
    server.await_step("stopping-1")
    client.await_only("1")
    server.allow("end-1")
    server.place.rolled_out(NAME, 2 * PATIENCE_S)  # if the Pod that has asked for the trial restarts, the trial begins a lease later
    client.await_only("2")


def delete_leader(server: Server, client: Client) -> None:
    """kube-proxy uses the endpoint of a deleted Pod only while this Pod passes its readiness probe."""
    leader = server.place.holder(NAME)
    server.place.kubectl("delete", "pod", leader, "--wait=false")
    server.await_step("stopping-2")
    server.await_renewals(2)  # meanwhile the kubelet could find the Pod unready
    client.await_only("2")
    ensure(server.place.holder(NAME) == leader, "the worker has not drained")

    server.allow("end-2")
    wait_for(lambda: server.endpoints() - {leader}, "the next leader's endpoint", PATIENCE_S, 0.3)
    client.await_only("2")


def serving(place: Place) -> None:
    server = Server(place)
    server.allow("report-1")
    server.apply("1")
    client = Client(place.field(f"service/{NAME}", "{.spec.clusterIP}"))
    try:
        client.await_only("1")
        for event in (roll_out, delete_leader):
            since = now()
            event(server, client)
            print(f"serving, {event.__name__}: requests have failed for {client.failed_s(since):.1f} of {now() - since:.0f} s", flush=True)
    finally:
        client.ended.set()
        for step in ("report-2", "end-1", "end-2"):
            server.allow(step)
