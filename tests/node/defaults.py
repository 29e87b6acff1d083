"""The default of --outlive, in the chart of `helm create` with no option of `inject` but --replicas (`make node-test ONLY=default`).

The stories of a Service are generators. They pause before and during each of two outages: the server is stopped, and later killed.
"""
import contextlib
import datetime
import functools
import json
import re
import subprocess
import time
from collections.abc import Iterator

from application import NAME, Release, inject_arguments
from node import Node
from outlive import alone, await_heirs, heirs
from page import Page
from place import PATIENCE_S, Place, ensure, now
from story import Played, Story, go_on_together
from support.process import wait_for
from website import SerialClient

OUTAGE_S = 100
SHORT_LEASE_S, LONG_LEASE_S = 42, 168
AFTERWARDS_S = 15  # the client goes on asking for so long after the server's return
ANSWER_S = 10  # on a busy node
AT_ONCE_S = 10  # from the first line of a log. A record may have to be 6 s old
STOPS = "an outage of the API server stops"
WAITS = "for the long lease until"
PATIENCE = "let the lease expire"
ENDS_THE_WAIT = re.compile(r"holder-is-dead|kubectl delete|leasehold release")
WAITS_WITHOUT_COMMAND = re.compile(r'(?m)^leasehold_long_wait_end_time_seconds\{name="app"\} [1-9]')
DEFAULT_DENY = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "default-deny"},
                "spec": {"podSelector": {}, "policyTypes": ["Ingress"]}}


def install(place: Place, replicas: int) -> Release:
    release = Release(place, 3, True)
    release.replicas = replicas
    release.roll_out("1")
    await_lease(place, LONG_LEASE_S)
    return release


def await_lease(place: Place, seconds: int) -> None:
    def found() -> int:
        return int(place.lease(NAME)["spec"]["leaseDurationSeconds"])
    wait_for(lambda: found() == seconds, lambda: f"a lease of {seconds} s, not of {found()} s", PATIENCE_S, 0.5)


def await_log(place: Place, pod: str, words: str) -> str:
    """Returns the whole log, with the kubelet's timestamps."""
    log = ""

    def has_words() -> bool:
        nonlocal log
        with contextlib.suppress(RuntimeError):  # the container may not run yet
            log = place.kubectl("logs", pod, "-c", NAME, "--timestamps")
        return words in log
    wait_for(has_words, lambda: f"{words!r} in the log of {pod}:\n{log}", PATIENCE_S, 1)
    return log


def reports(place: Place, pod: str) -> tuple[str, str]:
    """Those of `status` on the user's machine, and of `doctor` in the Pod."""
    user = Page(place, "docs/operating.md")
    return user.run(f"leasehold status {NAME}").stdout, user.run(f"kubectl exec {pod} -c {NAME} -- /.leasehold/bin/leasehold doctor").stdout


def ensure_no_alert(place: Place) -> None:
    """No Pod has a metric from which an alert of --outlive follows."""
    for pod in place.names():
        metrics = place.metrics(pod)
        ensure("leasehold_outlive_seconds{" in metrics, metrics)
        ensure(not re.search(r"(?m)^leasehold_(heirs|on_one_machine)\{|^leasehold_long_wait_end_time_seconds\S* [1-9]", metrics), metrics)


# ---- outages --------------------------------------------------------------------------------------------------------


def ensure_quiet(release: Release) -> None:
    """Although all Pods run on one node."""
    place, leader = release.place, release.serving()
    status, doctor = reports(place, leader)
    ensure("leasehold status:" not in status and "ok    heirs: " in doctor, status + doctor)
    for pod in place.names():
        log = place.kubectl("logs", pod, "-c", NAME)
        ensure(not re.search(f"{STOPS}|one machine|ours is|stopping the worker", log), log)
    ensure_no_alert(place)


@contextlib.contextmanager
def undisturbed(release: Release) -> Iterator[None]:
    """The worker goes on, and answers each request through the Service."""
    place, leader = release.place, release.settled(release.replicas)
    release.page(leader, "index.html").write_text(leader)
    client = SerialClient(f"{place.get('api/v1', f'services/{NAME}')['spec']['clusterIP']}:8080", ANSWER_S)
    try:
        client.await_only(leader)
        since, before = now(), place.lease(NAME)["spec"]
        yield
        back = place.lease(NAME)["spec"]["renewTime"]
        wait_for(lambda: place.lease(NAME)["spec"]["renewTime"] > back, "a renewal", PATIENCE_S, 0.5)
        time.sleep(AFTERWARDS_S)
    finally:
        client.finish()

    requests = [request for request in client.done if request.sent > since]
    failed = [(round(request.sent - since, 1), request.error) for request in requests if request.version != leader]
    print(f"     {place.name}: {len(failed)} of {len(requests)} requests have failed in {now() - since:.0f} s", flush=True)
    ensure(not release.startups(since) and release.workers()[-1].last > now() - ANSWER_S, f"the worker has ended: {release.workers()}")
    ensure(place.lease(NAME)["spec"]["acquireTime"] == before["acquireTime"], f"the term has ended: {before}, {place.lease(NAME)}")
    ensure(requests and not failed, f"requests have failed after these seconds: {failed}")


def service(replicas: int, place: Place) -> Iterator[None]:
    release = install(place, replicas)
    await_heirs(place, NAME, replicas)
    for _ in "stopped", "killed":
        yield
        with undisturbed(release):
            yield
    ensure(not any(map(place.restarts, place.names())), place.kubectl("get", "pods"))
    ensure_quiet(release)
    release.ensure_never_two()


def stop_server(node: Node, services: list[Played]) -> None:
    go_on_together(services)
    node.hang(OUTAGE_S)
    go_on_together(services)


# ---- blocked UDP ----------------------------------------------------------------------------------------------------


def port_named_by_inject(release: Release) -> str:
    text = f"{release.template('1')}\n---\n{json.dumps(DEFAULT_DENY)}"
    done = subprocess.run([release.place.node.leasehold, "inject", *inject_arguments()], input=text, capture_output=True, text=True, check=True)
    ports = re.findall(r"NetworkPolicy default-deny .*UDP port (\d+)", done.stderr)
    ensure(ports, done.stderr)
    return str(ports[0])


def filter_udp(place: Place, pod: str, *rule: str) -> None:
    """This node enforces no NetworkPolicy, so the rule is in the network namespace of the Pod. It precedes the earlier ones."""
    place.in_network_of(place.processes(pod, NAME)[0], "iptables", "-I", "INPUT", "-p", "udp", *rule)


def default_blocked_udp(place: Place) -> None:
    """The only Pod is its own heir, and gets standbys that cannot reach it. Later the user opens the port that the messages name."""
    release = install(place, 1)
    leader, port, since = release.serving(), port_named_by_inject(release), now()
    filter_udp(place, leader, "-j", "DROP")
    place.kubectl("scale", f"deployment/{NAME}", "--replicas=3")
    release.settled(3)
    await_lease(place, SHORT_LEASE_S)

    for text in await_log(place, leader, STOPS), *reports(place, leader):
        ensure(STOPS in text and f"UDP between the candidates on port {port}" in text, text)
    ensure_no_alert(place)
    ensure(not heirs(place, NAME), place.lease(NAME))

    filter_udp(place, leader, "--dport", port, "-j", "ACCEPT")
    await_heirs(place, NAME, 3)
    await_lease(place, LONG_LEASE_S)
    ensure(not any(STOPS in text for text in reports(place, leader)), reports(place, leader))
    ensure(release.serving() == leader and not release.startups(since), release.workers())

    for pod in place.names():
        filter_udp(place, pod, "-j", "DROP")
    await_lease(place, SHORT_LEASE_S)
    lose_leader(release, leader)


def lose_leader(release: Release, leader: str) -> None:
    """It reaches nothing, as on a lost node. The next worker starts after the short lease."""
    alone(release.place, leader, NAME)("add")
    since = now()
    took_s = release.await_startup(since).first - since
    print(f"     {release.place.name}: the next worker starts {took_s:.1f} s after the loss of the leader", flush=True)
    release.ensure_never_two()


# ---- a reinstall ----------------------------------------------------------------------------------------------------


def seconds_of(stamp: str) -> float:
    return datetime.datetime.fromisoformat(stamp).timestamp()


def uninstall_without_release(release: Release) -> float:
    """Returns the end of the lease, by the wall clock. Helm usually deletes the permissions before the Pods end. Here, it always does."""
    place = release.place
    account = f"system:serviceaccount:{place.name}:{NAME}"
    place.kubectl("delete", "rolebinding", f"{NAME}-leasehold")
    wait_for(lambda: Page(place, "docs/helm.md").run(f"kubectl auth can-i update leases/{NAME} --as={account}").stdout.startswith("no"),
             "the Pods to lose their permissions", PATIENCE_S, 0.5)
    release.helm("uninstall", NAME)
    place.await_no_pods()

    record = place.lease(NAME)["spec"]
    ensure(record["holderIdentity"] and record["leaseDurationSeconds"] == LONG_LEASE_S, record)
    return seconds_of(record["renewTime"]) + LONG_LEASE_S


def ensure_explained(place: Place, pod: str, end: float) -> float:
    """The Pod says why it waits, and advises nothing that could start a second worker. Returns the end that it names."""
    log = await_log(place, pod, WAITS)
    (logged, until), = re.findall(rf"(?m)^(\S+) .*{WAITS} (\S+) UTC .*may work without the API server; {PATIENCE}", log)
    ensure(seconds_of(logged) - seconds_of(log.split()[0]) < AT_ONCE_S, log)
    named = seconds_of(f"{until}Z")
    ensure(end - 1 <= named < max(end, seconds_of(logged) + SHORT_LEASE_S) + AT_ONCE_S, f"the lease ends at {end}:\n{log}")
    ensure(not ENDS_THE_WAIT.search(log), log)
    return named


def default_reinstall(place: Place) -> None:
    """The new Pods cannot know that the old ones have ended, so they wait for the rest of the long lease."""
    release = install(place, 3)
    await_heirs(place, NAME, 3)
    end, since = uninstall_without_release(release), now()
    release.begin_upgrade("1", *release.usual_flags())
    wait_for(lambda: len(place.names()) == 3, "the new Pods", PATIENCE_S, 0.5)

    named = min(ensure_explained(place, pod, end) for pod in place.names())
    pod = min(place.names())
    for text in reports(place, pod):
        ensure(WAITS in text and PATIENCE in text and not ENDS_THE_WAIT.search(text), text)
    wait_for(lambda: WAITS_WITHOUT_COMMAND.search(place.metrics(pod)), "the metric, which follows when no heir has taken over", PATIENCE_S, 1)

    time.sleep(max(0.0, named - time.time()))
    began = release.await_startup(since).first
    ensure(time.time() - (now() - began) > end, f"a worker has started before the end of the lease: {release.workers()}")
    print(f"     {place.name}: a new worker starts {began - since:.0f} s after the reinstall", flush=True)
    release.settled(3)
    release.ensure_never_two()


TESTS = default_reinstall, default_blocked_udp
SERVICES: dict[str, Story] = {"default_service_of_three": functools.partial(service, 3), "default_service_of_one": functools.partial(service, 1)}
