"""`--outlive` on real Pods: one worker goes on while the API server is away (`make node-test ONLY=outlive OUTAGE=30m`).

All Pods of a node have the same server. So these stories share an outage, each in a namespace of its own. A story is a generator: it pauses
when the outage may begin, and again when it has done its part in the middle of it. A third pause waits for a short restart of the server.
"""
import functools
import json
import os
import pathlib
import re
import signal
import subprocess
import time
from collections.abc import Iterable, Iterator
from collections.abc import Callable

from application import NAME, Application
from images import STATIC
from interop.realserver import REPOSITORY
from node import API, Node, command
from place import PATIENCE_S, PAUSE_S, Object, Place, container_of, ensure, now, start
from story import Played, go_on_together
from story import Story as Playable
from support.process import is_alive, wait_for

# Shorter than by default: the outage lasts for 15 leases.
LEASE_S = 6
SHORT = f"--lease-duration={LEASE_S}s", "--renew-deadline=4s", "--retry-period=1s"
SOON_S = 30  # on a busy machine; the long lease lasts for an hour
RESTART_S = 8
Story = Callable[[Place], Iterator[None]]


def short(deployment: Object) -> None:
    container_of(deployment)["args"][:0] = SHORT


def heir_identities(place: Place, lease: str = "reports") -> set[str]:
    """The candidates that have promised to wait."""
    note = json.loads(place.field(f"lease/{lease}", r"{.metadata.annotations.leasehold\.dev/address}") or "{}")
    return set(filter(None, note.get("heirs", ())))


def heirs(place: Place, lease: str = "reports") -> set[str]:
    """Their Pods."""
    return {name.split("_")[0] for name in heir_identities(place, lease)}


def await_heirs(place: Place, lease: str, replicas: int) -> None:
    """Of a workload that has settled, with at most three Pods. All standbys are heirs, and a single Pod is its own."""
    def are_named() -> bool:
        names = place.names()
        return len(names) == replicas and heirs(place, lease) == (names - {place.holder(lease)} or names)
    wait_for(are_named, lambda: f"the heirs among {place.names()}, not {heirs(place, lease)}", PATIENCE_S, 1)


def lead(place: Place) -> str:
    """Waits until a leader has both heirs. After a roll-out, the Lease may still name Pods that are ending."""
    def has_both() -> bool:
        staying = {pod["metadata"]["name"] for pod in place.pods() if "deletionTimestamp" not in pod["metadata"]}
        leader = place.worker()
        return leader in staying and len((heirs(place) & staying) - {leader}) == 2
    wait_for(has_both, lambda: f"two heirs, not {heirs(place)}", PATIENCE_S, 0.5)
    return place.worker()


def alone(place: Place, leader: str, container: str = "reports") -> Callable[[str], None]:
    """Returns a function that cuts the leader off from the server and the other Pods (`add`), or ends this (`del`)."""
    process = place.processes(leader, container)[0]
    others = [pod["status"]["podIP"] for pod in place.pods() if pod["metadata"]["name"] != leader]

    def change(how: str) -> None:
        for address in (API, *others):
            place.blackhole(process, how, address)
    return change


def ensure_alone(place: Place, leader: str, since: float) -> None:
    """A worker that had to stop would not be back so soon."""
    ensure({work.pod for work in place.work(since)} == {leader} and place.gap(since) < LEASE_S, place.work(since))


def ensure_stopped(place: Place) -> None:
    time.sleep(LEASE_S + PAUSE_S)
    ensure(not place.workers(), f"{place.workers()} still works")


def ensure_soon(place: Place, since: float) -> None:
    place.worker()
    ensure(place.gap(since) < SOON_S, f"nobody worked for {place.gap(since):.1f} s")


# ---- the stories ----------------------------------------------------------------------------------------------------


def nothing_else(place: Place) -> Iterator[None]:
    """One worker goes on, and no container is restarted. A roll-out before that has brought other heirs. The manual's commands
    against pruning disturb nothing."""
    old, since = place.names(), now()
    place.kubectl("rollout", "restart", "deployment/reports")
    place.rolled_out()
    wait_for(lambda: place.worker() not in old, "a new Pod to work", PATIENCE_S, 0.2)  # an old one may still be ending
    ensure_soon(place, since)
    leader, since = lead(place), now()
    place.shell(re.findall(r"```sh\n(kubectl annotate .*?)```", (REPOSITORY / "docs/reference/outlive.md").read_text(), re.DOTALL)[0])
    yield
    yield
    lead(place)
    ensure_alone(place, leader, since)
    ensure(not any(place.restarts(pod["metadata"]["name"]) for pod in place.pods()), place.kubectl("get", "pods"))


def lost_heir(place: Place) -> Iterator[None]:
    """With the server, the leader finds another heir. Without it, the work stops in time."""
    leader, since = lead(place), now()
    identity = min(heir_identities(place))
    heir = identity.split("_")[0]
    before = place.restarts(heir)
    place.kill(heir)
    wait_for(lambda: place.restarts(heir) > before, "the container to start again", PATIENCE_S, 0.5)
    wait_for(lambda: identity not in heir_identities(place), "the leader to drop the dead heir", PATIENCE_S, 0.5)
    lead(place)
    process = place.processes(heir)[0]
    yield
    ensure_alone(place, leader, since)
    os.kill(process, signal.SIGKILL)
    ensure_stopped(place)
    yield
    place.worker()


def lost_leader(place: Place) -> Iterator[None]:
    """An heir takes over after the short lease, or when the server is back."""
    leader, since = lead(place), now()
    place.kill(leader)
    place.next_worker(leader)
    ensure_soon(place, since)
    process = place.processes(lead(place))[0]
    yield
    os.kill(process, signal.SIGKILL)
    ensure_stopped(place)
    yield
    since = now()
    ensure_soon(place, since)


def lonely_leader(place: Place) -> Iterator[None]:
    """A leader that reaches nobody stops in time."""
    leader, since = lead(place), now()
    cut = alone(place, leader)
    cut("add")
    place.next_worker(leader)
    ensure_soon(place, since)
    cut("del")
    cut = alone(place, lead(place))
    yield
    cut("add")
    ensure_stopped(place)
    yield
    cut("del")
    place.worker()


def roll_out(place: Place) -> Iterator[None]:
    """In the middle of a roll-out there are old and new Pods. One worker goes on, and the roll-out is finished later."""
    lead(place)
    old = place.names()
    place.kubectl("patch", "deployment", "reports", "-p", '{"spec": {"strategy": {"rollingUpdate": {"maxSurge": 1}}}}')
    place.kubectl("rollout", "restart", "deployment/reports")
    wait_for(lambda: old - place.names(), "an old Pod to end", PATIENCE_S, 0.2)
    place.kubectl("rollout", "pause", "deployment/reports")
    time.sleep(LEASE_S)
    leader, since = lead(place), now()
    yield
    yield
    ensure_alone(place, leader, since)
    place.kubectl("rollout", "resume", "deployment/reports")
    place.rolled_out(patience_s=300)
    wait_for(lambda: place.worker() not in old, "a new Pod to work", PATIENCE_S, 0.2)


STORIES: tuple[Story, ...] = (nothing_else, lost_heir, lost_leader, lonely_leader, roll_out)


# ---- rollouts of the output of `inject` ----------------------------------------------------------------------------

# An old Pod gets TERM only when this file exists. So a story decides in which order the Pods end, however busy the machine is.
GATE = "/dev/shm/end"
# New Pods have the revision of the leader, so they need no trial. Otherwise the old leader would hand over before its Pod ends.
PROVEN = {"name": "LEASEHOLD_POD_REVISION", "value": "proven"}
DRAINS = {"name": "WORKER", "value": "--ignore-term"}
ONLY_BY_KUBELET = '[ -z "$LEASEHOLD_FENCING_TOKEN" ] || exit 0'  # the hook holds deleted Pods, and must not hold a handover
KEY_FILE = "--outlive-key-file=/.leasehold/outlive/key"


class Injected:
    """Three Pods behind a Service, installed with the commands that `inject` prints for a key file."""

    def __init__(self, place: Place, variable: Object, *options: str) -> None:
        self.place, self.variable, self.options = place, variable, options
        self.old: dict[str, int] = {}  # the process of each Pod
        hook = {"preStop": {"exec": {"command": ["sh", "-c", f"{ONLY_BY_KUBELET}; until [ -e {GATE} ]; do sleep 0.3; done"]}}}
        done = self.inject(lifecycle=hook)
        place.shell(*re.findall(r"^  (.*)", done.stderr, re.MULTILINE))
        place.kubectl("apply", "-f", "-", stdin=done.stdout)
        place.rolled_out()

    def inject(self, **fields: object) -> subprocess.CompletedProcess[str]:
        labels = {"app": "reports"}
        container = {"name": "reports", "image": "reports-worker:1.0", "command": ["reports-worker"], "resources": {"requests": {"cpu": "10m"}},
                     "volumeMounts": [{"name": "data", "mountPath": "/data"}], "env": [self.variable], **fields}
        pod = {"containers": [container], "volumes": [{"name": "data", "hostPath": {"path": str(self.place.data)}}], "terminationGracePeriodSeconds": 300}
        objects = [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": NAME}, "spec": {"selector": labels, "ports": [{"port": 80}]}},
                   {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "reports"},
                    "spec": {"replicas": 3, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}}]
        words = ["inject", f"--image={STATIC}", "--outlive=1h", "--healthy-after=1s", "--accept=host-path", *SHORT, *self.options]
        return subprocess.run([self.place.node.leasehold, *words], input="\n---\n".join(map(json.dumps, objects)), capture_output=True, text=True, check=True)

    def begin_rollout(self) -> tuple[str, set[str]]:
        """Returns the leader and the other old Pods, when all of them are deleted but still run."""
        place = self.place
        lead(place)
        self.old = {pod: place.processes(pod)[0] for pod in place.names()}
        place.kubectl("apply", "-f", "-", stdin=self.inject().stdout)
        wait_for(lambda: sum("deletionTimestamp" in pod["metadata"] for pod in place.pods()) == 3, "the old Pods to be deleted", 300, 0.5)
        leader = place.worker()
        return leader, set(self.old) - {leader}

    def terminate(self, pods: Iterable[str]) -> None:
        for pod in pods:
            pathlib.Path(f"/proc/{self.old[pod]}/root{GATE}").touch()

    def end(self, pods: Iterable[str]) -> None:
        self.terminate(pods)
        wait_for(lambda: not any(is_alive(self.old[pod]) for pod in pods), f"{pods} to end", PATIENCE_S, 0.05)

    def ensure_new_worker(self, limit_s: float = SOON_S) -> None:
        place = self.place
        wait_for(lambda: place.workers() - set(self.old), "a new Pod to work", limit_s, 0.2)
        gap = place.gap(max(work.last for work in place.work() if work.pod in self.old))
        print(f"{place.name}: {gap:.1f} s without a worker", flush=True)


def crash_before_heirs(place: Place) -> None:
    """The crash stories have no sidecar, which would release the lease."""
    app = Injected(place, PROVEN, KEY_FILE, "--replicas=3", "--no-sidecar", "--stop-signal=TERM")
    leader, others = app.begin_rollout()
    place.kill(leader)
    app.end(others)
    app.ensure_new_worker()


def crash_after_heirs(place: Place, key: str = KEY_FILE) -> None:
    app = Injected(place, PROVEN, key, "--replicas=3", "--no-sidecar", "--stop-signal=TERM")
    leader, others = app.begin_rollout()
    app.end(others)
    place.kill(leader)
    app.ensure_new_worker()


def crash_without_key_file(place: Place) -> None:
    crash_after_heirs(place, "--outlive-key-file=")


def crash_in_recreate(place: Place) -> None:
    """The leader is killed while it drains. Only then does Kubernetes create the new Pods."""
    app = Injected(place, DRAINS, KEY_FILE, "--drain-timeout=1m", "--no-sidecar", "--stop-signal=TERM")
    leader, others = app.begin_rollout()
    app.terminate([leader])
    wait_for(lambda: "asked to exit" in place.kubectl("logs", leader), "the leader to drain", PATIENCE_S, 1)
    app.end(others)
    place.kill(leader)
    app.ensure_new_worker(PATIENCE_S)


def server_restart(place: Place) -> Iterator[None]:
    """In the long outage, all Pods stay ready, and the Service keeps its leader. Then all old Pods of a rollout end while the server restarts."""
    app = Injected(place, PROVEN, KEY_FILE, "--replicas=3")
    addresses = [pod["status"]["podIP"] for pod in place.pods()]
    lead(place)
    yield
    leader, since = place.worker(), now()
    for address in addresses:
        command(place.node.tools / "bin/busybox", "wget", "-Y", "off", "-qO-", f"http://{address}:14040/readyz")
    yield
    ensure(Application(place).serving() == leader, "the Service reaches another Pod")
    ensure_alone(place, leader, since)
    app.begin_rollout()
    yield
    app.end(app.old)
    yield
    app.ensure_new_worker()


ROLLOUTS = crash_before_heirs, crash_after_heirs, crash_without_key_file, crash_in_recreate, server_restart


# ---- the outage -----------------------------------------------------------------------------------------------------


def play(story: Story, place: Place) -> Iterator[None]:
    """All three Pods must start, although there is a node that takes none of them."""
    tainted = {"metadata": {"name": place.name, "labels": {"kubernetes.io/hostname": place.name}},
               "spec": {"taints": [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}]}}
    place.node.request("POST", "/api/v1/nodes", tainted, timeout_s=PATIENCE_S)
    start(place, "outlive.yaml", change=short)
    place.node.request("DELETE", f"/api/v1/nodes/{place.name}", timeout_s=PATIENCE_S)
    yield from story(place)


def stories() -> dict[str, Playable]:
    return {**{f"outlive_{story.__name__}": story for story in ROLLOUTS},
            **{f"outlive_{story.__name__}": functools.partial(play, story) for story in STORIES}}


def restart(node: Node, story: Played) -> None:
    node.kill()
    away = now()
    story.go_on()
    time.sleep(max(0.0, away + RESTART_S - now()))
    node.start()
    print(f"the API server has restarted in {now() - away:.0f} s", flush=True)
    story.go_on()


def outage(node: Node, paused: list[Played], services: list[Played], outage_s: float) -> None:
    """Plays the stories from their first pause to their end. `services` are those of defaults.py, which pause before and during the outage."""
    go_on_together(services)
    with node.without_controllers():
        node.kill()
        away = now()
        time.sleep(outage_s / 2)
        go_on_together(paused)
        time.sleep(max(0.0, away + outage_s - now()))
        node.start()
    print(f"the API server was away for {now() - away:.0f} s", flush=True)
    go_on_together(services)  # a kubelet that restarts takes each Pod out of its Service
    node.restart_clients()
    go_on_together(paused)

    for story in paused:
        if story.name.endswith(server_restart.__name__):
            restart(node, story)
