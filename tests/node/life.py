"""Pods on a real node: the manifests in deploy/, applied as deploy/README.md says, and `leasehold inject` (`make node-test`).

    tests/python tests/node/run.py tests/pytest -s tests/node/life.py [--only=deployment,slots]

Each test has a namespace of its own. Several run at a time, since they wait more than they work. conftest.py plays the selected ones.
"""
import concurrent.futures
import datetime
import json
import os
import re
import signal
import textwrap
import time
from collections.abc import Callable

import chart
import clients
import cron_job
import defaults
import image_settings
import installer
import laptop
import live_pod
import migrations
import outlive
import pod_name
import pre_stop
import stranded
import switches
import two_releases
import updates
from applied import applied_deployment, applied_stateful_set
from camel import camel_rollout
from celery_beat import celery_beat
from fast_failover import fast_failover
from guides import guides
from hardened import hardened_with_kill, hardened_without_kill
from interop.kubeconfig_hosts import other_hosts
from interop.realserver import REPOSITORY
from kubelet import cut_off_kubelet, stopped_kubelet
from node import Node
from page import Page
from place import PATIENCE_S, Change, Object, Place, container_of, ensure, now, pod_of, start
from preflight import (
    preflight_judge,
    preflight_of_a_converted_workload,
    preflight_stops_a_conversion,
    preflight_with_helm3,
    preflight_with_helm4,
    way_back,
    without_a_manifest,
)
from prometheus_server import Prometheus
from redis_life import redis_life
from serving import serving
from spring import spring_kotlin_without_history, spring_life
from story import Played, Story, go_on_together
from support.process import stat_of, wait_for
from webhook import hung_webhook, invalid_label

AT_ONCE = 10
FIRES = 'ALERTS{alertname="LeaseholdNobodyLeads", alertstate="firing"}'
CONTRIB_PROGRAM = r"""trap 'exit 0' TERM
while sleep 0.1; do
    printf 'GET / HTTP/1.0\r\n\r\n' | nc -w 1 127.0.0.1 4040 | grep -q "\"$(hostname)\"" && stamper /data/$(hostname) --number 1 --exit-after 1000
done
"""
Test = Callable[[Place], None]


def option(*words: str) -> Change:
    """Of `leasehold run`."""
    def change(deployment: Object) -> None:
        container_of(deployment)["args"][:0] = words
    return change


def stubborn(grace_s: int) -> Change:
    """The worker does not end at TERM, and the Pod has this grace period."""
    def change(deployment: Object) -> None:
        pod_of(deployment)["terminationGracePeriodSeconds"] = grace_s
        container_of(deployment)["env"].append({"name": "WORKER", "value": "--ignore-term"})
    return change


def endless_drain(deployment: Object) -> None:
    """After TERM, the worker goes on for longer than a story takes."""
    stubborn(grace_s=620)(deployment)
    arguments = container_of(deployment)["args"]
    arguments[arguments.index("--drain-timeout=25s")] = "--drain-timeout=10m"


def await_stop_signal(place: Place, pod: str) -> None:
    wait_for(lambda: "stopping the worker" in place.kubectl("logs", pod, "-c", "reports"), f"{pod} to get its signal", PATIENCE_S, 0.5)


def remove(place: Place, pod: str) -> None:
    place.kubectl("delete", "pod", pod, "--wait=false")


def next_leads_after_release(place: Place, strike: Callable[[Place, str], None]) -> None:
    """After this has happened to the leader."""
    place.rolled_out()
    leader = wait_for(place.holder, "a leader", PATIENCE_S, 0.2)
    wait_for(lambda: leader in place.workers(), f"{leader} to work", PATIENCE_S, 0.1)
    lease = place.lease()
    strike(place, leader)
    place.node.assert_released(lease)
    place.next_worker(but=leader)


def without_restart(deployment: Object) -> None:
    """A restarted container only sleeps. Otherwise it could take over by its local lock, which needs no release."""
    container_of(deployment)["command"][:0] = ["sh", "-c", 'mkdir /local-lock/started || exec sleep 1000; exec "$@"', "sh"]


def ensure_stuck(place: Place, deployment: str) -> None:
    """Two new Pods are not ready, and the two old ones go on."""
    time.sleep(20)
    counts = "{.status.availableReplicas} {.status.unavailableReplicas}"
    wait_for(lambda: place.field(f"deployment/{deployment}", counts) == "2 2", "two of four Pods to be ready", PATIENCE_S, 1)


def allow(place: Place, *locks: str) -> None:
    """In the Role, as the manual says."""
    place.kubectl("patch", "role", "reports", "--type=json", "-p", json.dumps([{"op": "replace", "path": "/rules/0/resourceNames", "value": locks}]))


# ---- the tests ------------------------------------------------------------------------------------------------------


def rollout(place: Place) -> None:
    """With --label-pod, a roll-out moves the leader once, to a new Pod. An account may label only its own Pod."""
    def change(one: Object) -> None:
        option("--label-pod=role=leader")(one)
        # If Kubernetes ended both old Pods at once, the standby could lead before it gets its signal.
        one["spec"]["strategy"]["rollingUpdate"]["maxSurge"] = 1
    start(place, "deployment.yaml", "rbac-notices.yaml", "own-pod-policy.yaml", "flow-schema.yaml", change=change)
    for _ in range(2):
        wait_for(lambda: place.kubectl("get", "pods", "-l", "role=leader", "-o", "name") == f"pod/{place.worker()}\n", "the label of the leader", 30, 0.2)
        wait_for(lambda: "pod-deletion-cost" in place.field(f"pod/{place.worker()}", "{.metadata.annotations}"), "its deletion cost", 30, 0.2)
        since, old, lease = now(), place.names(), place.lease()
        place.kubectl("rollout", "restart", "deployment/reports")
        place.rolled_out()
        place.node.assert_released(lease)
        wait_for(lambda: place.worker() not in old, "a new Pod to work", 30, 0.2)
        pods = {work.pod for work in place.work(since)}
        ensure(len(pods) == 2 and len(pods - old) == 1, f"the leader has moved more than once: {place.work(since)}")


def removal(place: Place) -> None:
    """What is removed as the manual says has released its lease. So it works at once when it is applied again."""
    start(place, "deployment.yaml", "pod-disruption-budget.yaml")
    place.kubectl("delete", "deployment", "reports", "--cascade=foreground")
    ensure(not place.pods(), place.kubectl("get", "pods"))
    ensure(place.field("lease/reports", "{.spec.leaseDurationSeconds}") == "1" and not place.holder(), f"{place.holder()} has not released the lease")


def sidecar(place: Place) -> None:
    """A version that may not lead does not replace one that does."""
    leader = start(place, "rbac.yaml", "sidecar.yaml")
    acquired = place.lease()["spec"]["acquireTime"]

    def other_lock(one: Object) -> None:
        pod_of(one)["initContainers"][0]["args"][1] = "reports-v2"
    place.apply("sidecar.yaml", change=other_lock)
    ensure_stuck(place, "reports")
    ensure(place.worker() == leader and place.lease()["spec"]["acquireTime"] == acquired, f"the term of {leader} has ended: {place.lease()}")


def sidecar_contrib(place: Place) -> None:
    """A program that compares the leader's name with its host name works with the arguments of docs/sidecar.md."""
    args, = re.findall(r"(?m)^args: (.*--identity.*)", (REPOSITORY / "docs/sidecar.md").read_text())

    def change(one: Object) -> None:
        pod_of(one)["initContainers"][0]["args"] = json.loads(args)
        container_of(one)["command"] = ["sh", "-c", CONTRIB_PROGRAM]
    start(place, "rbac.yaml", "sidecar.yaml", change=change)
    next_leads_after_release(place, remove)


def sidecar_check(place: Place) -> None:
    """With the container of docs/sidecar.md, a healthy program keeps the lease, and one that fails its check hands over."""
    recipe, = Page(place, "docs/sidecar.md").fences("Hand over when the program hangs", "yaml")
    pod, = place.parsed("apiVersion: v1\nkind: Pod\nmetadata: {name: shown}\nspec:\n  containers: []\n" + textwrap.indent(recipe, "  "))
    shown, = pod["spec"]["initContainers"]
    interval_s, failures = 2, 3

    def change(one: Object) -> None:
        pod_of(one)["initContainers"][0].update(shown, args=[*shown["args"], f"--check-interval={interval_s}s"])
        container_of(one)["command"] = ["sh", "-c", "touch /dev/shm/healthz && httpd -p 8080 -h /dev/shm && exec asking-worker"]
    leader = start(place, "rbac.yaml", "sidecar.yaml", change=change)
    acquired = place.lease()["spec"]["acquireTime"]
    time.sleep(interval_s * (failures + 1))
    ensure(place.lease()["spec"]["acquireTime"] == acquired, f"the term of {leader} has ended: {place.lease()}")

    next_leads_after_release(place, lambda place, pod: os.unlink(f"/proc/{place.processes(pod)[0]}/root/dev/shm/healthz"))
    log = place.kubectl("logs", leader, "-c", "leasehold")
    ensure("404 Not Found" in log, f"the check has not reached the program: {log}")


def crash_release(place: Place) -> None:
    """The lease is released after all processes of the container were killed, in a Pod that ends and in one that stays."""
    def change(one: Object) -> None:
        endless_drain(one)
        without_restart(one)

    def remove_and_kill(place: Place, pod: str) -> None:
        """At the end of the grace period, the kubelet would leave the sidecar only 2 s, which is too short on a busy node."""
        remove(place, pod)
        await_stop_signal(place, pod)
        place.kill(pod)
    start(place, "rbac.yaml", "crash-release.yaml", change=change)
    next_leads_after_release(place, remove_and_kill)
    next_leads_after_release(place, Place.kill)


def slots(place: Place) -> None:
    """Two of three Pods work, if the Role has all locks."""
    place.apply("rbac.yaml")
    allow(place, "reports", "reports-0", "reports-1")

    def change(one: Object) -> None:
        one["spec"]["replicas"] = 3
        option("--slots=2")(one)
    place.apply("init-container.yaml", change=change)
    place.rolled_out()
    place.await_copies(2)


def stop_signal(place: Place) -> None:
    """An image with another STOPSIGNAL than TERM releases its lease, with the lines that init-container.yaml names."""
    def change(one: Object) -> None:
        container_of(one).update(image="httpd-like:1.0", lifecycle={"preStop": {"exec": {"command": ["sh", "-c", "kill -TERM 1"]}}})
    start(place, "rbac.yaml", "init-container.yaml", change=change)
    next_leads_after_release(place, remove)


def one_of(place: Place) -> None:
    """Each of two Pods leads a group, if the Role has both locks, and the Pods may list each other."""
    place.apply("rbac.yaml", "rbac-pods.yaml")
    allow(place, "a", "b")

    def change(one: Object) -> None:
        container_of(one)["command"] = ["leasehold", "run", "--one-of=a,b", "--selector=app.kubernetes.io/name=reports"]
    place.apply("deployment.yaml", change=change, only="Deployment")
    place.rolled_out()
    place.await_copies(2)


def configmap(place: Place) -> None:
    """Each of two groups in a ConfigMap has a worker."""
    place.apply("rbac-configmap.yaml", "configmap.yaml")
    place.rolled_out("routes")
    place.await_copies(2)


def zone(place: Place) -> None:
    """Before Kubernetes 1.35, preferred-zone.yaml warns that it has no effect, and a Deployment in the preferred zone leads and is scraped."""
    first = start(place, "rbac.yaml", "preferred-zone.yaml")
    ensure("no place is set" in place.kubectl("logs", first), place.kubectl("logs", first))
    place.apply("zone-deployment.yaml")
    wait_for(lambda: place.worker().startswith("reports-preferred-"), "the Pod in the preferred zone to take over", 60, 0.5)
    with Prometheus(place) as prometheus:
        prometheus.await_series('leader_election_master_status{pod=~"reports-preferred-.*"} == 1', 1)


def owned_lease(place: Place) -> None:
    """If the Lease is removed with its application, a leader that still finishes restores it without an owner, and releases it."""
    def change(one: Object) -> None:
        # The worker finishes until the story ends it. No renewal is due meanwhile, so the watch finds the Lease missing.
        endless_drain(one)
        option("--lease-duration=1h", "--renew-interval=12m")(one)
    first = start(place, "deployment.yaml", change=change)
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "reports", "uid": place.field("deployment/reports", "{.metadata.uid}")}
    place.kubectl("patch", "lease", "reports", "--type=merge", "-p", json.dumps({"metadata": {"ownerReferences": [owner]}}))
    lease = place.field("lease/reports", "{.metadata.uid}")
    place.kubectl("delete", "deployment", "reports")
    wait_for(lambda: place.field("lease/reports", "{.metadata.uid}") not in ("", lease), "another Lease", PATIENCE_S, 0.1)
    ensure((place.holder(), place.field("lease/reports", "{.metadata.ownerReferences}")) == (first, ""), place.kubectl("get", "lease", "-o", "yaml"))
    wait_for(lambda: place.names() == {first}, "the standby to end", PATIENCE_S, 0.5)
    await_stop_signal(place, first)
    worker, = (pid for pid in place.processes(first) if (stat := stat_of(pid)) and stat.name == "stamper")
    os.kill(worker, signal.SIGKILL)
    wait_for(lambda: not place.pods(), "the leader to end", PATIENCE_S, 0.5)
    ensure(place.field("lease/reports", "{.metadata.name}") and not place.holder(), place.kubectl("get", "lease", "-o", "yaml"))


def alerts(place: Place) -> None:
    """LeaseholdNobodyLeads fires when nobody leads, and only then."""
    leader = start(place, "deployment.yaml")
    with Prometheus(place) as prometheus:
        prometheus.await_series("leader_election_master_status == 1", 1)
        lease = place.lease()
        place.kill(leader)
        place.await_term_after(lease)  # it begins when the lease has expired
        place.worker()
        old = place.names()
        place.kubectl("rollout", "restart", "deployment/reports")
        wait_for(lambda: not old & place.names(), "the old Pods to end", PATIENCE_S, 0.5)
        # Until Prometheus has found the new leader, the time of the alert is already running.
        prometheus.await_series(f'leader_election_master_status{{pod="{place.worker()}"}} == 1', 1)
        prometheus.await_series('ALERTS{alertname="LeaseholdNobodyLeads"}', 0)
        place.kubectl("delete", "rolebinding", "reports")
        prometheus.await_series(FIRES, 1)
        ensure(now() - place.work()[-1].last > 60, f"too early: {now()}, {place.work()}")
        place.apply("deployment.yaml", only="RoleBinding")
        prometheus.await_series(FIRES, 0)


def alerts_without_pods(place: Place) -> None:
    """LeaseholdNobodyLeads also fires when no candidate is left to export a metric."""
    start(place, "deployment.yaml")
    with Prometheus(place) as prometheus:
        prometheus.await_series("leader_election_master_status == 1", 1)
        place.kubectl("scale", "deployment/reports", "--replicas=0")
        prometheus.await_series(FIRES, 1)


def service(place: Place) -> None:
    """examples/service-c is ready on a standby, and not without the rights. After a crash, no candidate waits for the lease to expire."""
    place.apply("rbac.yaml", "c-service-crash-release.yaml")
    place.rolled_out("reports-service")
    first = str(wait_for(place.holder, "a leader", 30, 0.2))
    lease = place.lease()
    place.kill(first, "reports-service")
    place.ensure_no_expiry(lease)

    def without_rights(one: Object) -> None:
        pod_of(one)["serviceAccountName"] = "default"
    place.apply("c-service.yaml", change=without_rights)
    ensure_stuck(place, "reports-service")


def pod_age(place: Place) -> None:
    """`run` takes the time of a link in the service account's folder for the creation of its Pod. A restarted container finds the same time."""
    def linked_at() -> float:
        return os.lstat(f"/proc/{place.processes(pod)[0]}/root/var/run/secrets/kubernetes.io/serviceaccount/namespace").st_mtime

    before = time.time()
    pod = start(place, "deployment.yaml", change=lambda one: one["spec"].update(replicas=1))
    first = linked_at()
    started = datetime.datetime.fromisoformat(place.field(f"pod/{pod}", "{.status.containerStatuses[0].state.running.startedAt}"))
    ensure(before < first < started.timestamp() + 1, f"the link is from {first}, the Deployment from {before}, and the container from {started}")

    place.kill(pod)
    wait_for(lambda: place.restarts(pod), "the container to start again", PATIENCE_S, 0.5)
    ensure(linked_at() == first, f"the time of the link has changed from {first} to {linked_at()}")


def kubeconfigs(place: Place) -> None:
    """Outside of the node's namespaces, the files of kubectl, the kubelets and the controllers lead to no other host."""
    found = other_hosts(place.node.folder.glob("*.kubeconfig"))
    ensure(not found, found)


LONG_TESTS: tuple[Test, ...] = (spring_life, celery_beat, guides, alerts, alerts_without_pods, camel_rollout, applied_deployment, applied_stateful_set,
                                hardened_with_kill, hardened_without_kill, preflight_stops_a_conversion, preflight_of_a_converted_workload, way_back,
                                preflight_with_helm3, preflight_with_helm4, without_a_manifest, serving, spring_kotlin_without_history,
                                redis_life)
TESTS: tuple[Test, ...] = (fast_failover, zone, service, sidecar, sidecar_contrib, sidecar_check, owned_lease, rollout, crash_release, removal, stop_signal, one_of,
                           slots, configmap, pod_age, kubeconfigs, hung_webhook, invalid_label, preflight_judge, stopped_kubelet, cut_off_kubelet)


# ---- the run --------------------------------------------------------------------------------------------------------


def all_stories() -> dict[str, Story]:
    """The longest begin first. Those that wait for an outage come last, since their Pods stay until the end."""
    def by_name(tests: tuple[Test, ...]) -> dict[str, Story]:
        return {test.__name__: test for test in tests}
    return {**by_name(LONG_TESTS), **by_name(two_releases.TESTS), **by_name(defaults.TESTS), **by_name(stranded.TESTS),
            **by_name(laptop.TESTS), **by_name(updates.TESTS),
            **chart.stories(), **clients.stories(), **by_name(live_pod.TESTS),
            **by_name(migrations.TESTS), **by_name(installer.TESTS), **by_name(pod_name.TESTS), **by_name(switches.TESTS),
            **by_name(image_settings.TESTS), **by_name(pre_stop.TESTS), **by_name(cron_job.TESTS), **by_name(TESTS),
            **defaults.SERVICES, **outlive.stories()}


def named(stories: list[Played], *beginnings: str) -> list[Played]:
    return [story for story in stories if story.name.startswith(beginnings)]


def play(node: Node, stories: list[Played], outage_s: float) -> None:
    began = time.monotonic()
    node.kubectl("apply", "-f", REPOSITORY / "deploy/stay-wrapped-policy.yaml")  # it holds for all stories, and must disturb none
    node.request("GET", "/openapi/v2", timeout_s=PATIENCE_S)  # the first answer can take a busy server longer than kubectl waits
    node.start_proxy()
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        list(pool.map(Played.go_on, stories))
    print(f"all stories have ended, or wait for a fault or a quiet node ({time.monotonic() - began:.0f} s)", flush=True)

    go_on_together(named(stories, "guides", "laptop_guides", "applied_deployment"))
    for story in named(stories, "stopped_kubelet", "cut_off_kubelet"):
        story.go_on()
    if paused := named(stories, "chart_hang"):
        chart.hang_server(node)
        for story in paused:
            story.go_on()
    if named(stories, "chart"):
        chart.print_table()

    paused, services = named(stories, "outlive"), named(stories, *defaults.SERVICES)
    if services:
        defaults.stop_server(node, services)
    if paused or services:
        outlive.outage(node, paused, services, outage_s)


def test_story(played: dict[str, Played], name: str) -> None:
    assert not played[name].failure, played[name].failure
