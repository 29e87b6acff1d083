"""What the client of a Service sees in upgrades of a wrapped chart (`make node-test ONLY=clients`).

The stories assert only what also holds on a busy machine. table.py measures the times.
"""
import functools
import re
import time
from collections.abc import Callable

from application import NAME, is_ready
from place import PATIENCE_S, Object, Place, ensure, now
from story import Story as Playable
from support.process import wait_for
from website import Website

GIVE_UP_S = 30  # Helm's timeout for a broken version; a good one needs less
WATCH_S = 100  # for a second trial. The failed container restarts several times meanwhile
BRIEF_S = 60  # a second or two on an idle node, but a busy kubelet is slow to report that the new leader is ready
DEADLINE_S = 120  # an interruption that takes the whole of a short trial
STARTUP_PROBE = {"tcpSocket": {"port": "http"}, "periodSeconds": 1, "failureThreshold": 300}
Story = Callable[[Website], None]


def ensure_brief(site: Website, since: float, limit_s: float = BRIEF_S) -> None:
    failed_s = site.client.failed_s(since)
    ensure(failed_s < limit_s, f"requests have failed for {failed_s:.1f} s")


def ensure_helm_fails(change: Callable[[], object]) -> None:
    since = now()
    try:
        change()
    except RuntimeError as error:
        ensure(now() - since > GIVE_UP_S, error)
    else:
        raise AssertionError("Helm reports success")


def failing_upgrade(site: Website, version: str) -> None:
    ensure_helm_fails(lambda: site.upgrade(version, *site.usual_flags(), timeout_s=GIVE_UP_S))


def ready_pods(site: Website) -> set[str]:
    return {pod["metadata"]["name"] for pod in site.place.pods() if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]}


def ensure_old_pods_serve(site: Website, version: str, old: set[str]) -> None:
    site.client.await_only(version)
    wait_for(lambda: ready_pods(site) == old, lambda: f"{old} to be ready, not {ready_pods(site)}", PATIENCE_S, 0.5)


def await_startups(site: Website, version: str, count: int) -> None:
    wait_for(lambda: len(site.started_in(version)) >= count, f"version {version} to start", PATIENCE_S, 0.5)


def worker_metric(site: Website, pod: str) -> list[str]:
    return re.findall(r"^leasehold_worker_ready\S* (\S+)$", site.place.metrics(pod), re.MULTILINE)


def good_rollout(site: Website, version: str) -> None:
    since = now()
    site.upgrade(version, *site.usual_flags())
    site.await_version(version)
    ensure_brief(site, since)


# ---- the stories ----------------------------------------------------------------------------------------------------


def rollback(site: Website) -> None:
    """Version 1 has worked, but no longer does. It gets a new trial, which --trial-timeout ends."""
    good_rollout(site, "2")

    old, since, startups = site.place.names(), now(), len(site.started_in("1"))
    site.spoil("1")
    ensure_helm_fails(lambda: site.helm("rollback", NAME, "1", "--wait", f"--timeout={GIVE_UP_S}s"))
    await_startups(site, "1", startups + 1)
    ensure_old_pods_serve(site, "2", old)
    ensure_brief(site, since, DEADLINE_S)


def exits(site: Website) -> None:
    old, since = site.place.names(), now()
    failing_upgrade(site, "exits")
    await_startups(site, "exits", 1)
    time.sleep(max(0.0, since + WATCH_S - now()))
    ensure_old_pods_serve(site, "1", old)
    ensure_brief(site, since)
    ensure(len(site.started_in("exits")) == 1, f"it was tried in {site.started_in('exits')}")


def other_container(site: Website) -> None:
    """No trial begins until a later version repairs that container."""
    def probed_at(port: int) -> list[Object]:
        return [{"name": "other", "image": "any-image:1.0", "command": ["sh", "-c", "trap exit TERM; httpd -f -p 81 & wait"],
                 "readinessProbe": {"tcpSocket": {"port": port}, "periodSeconds": 2, "timeoutSeconds": 3}}]

    old, since = site.place.names(), now()
    site.values["containers"] = probed_at(82)
    failing_upgrade(site, "2")
    ensure_old_pods_serve(site, "1", old)
    ensure_brief(site, since)
    ensure(not site.started_in("2"), f"it was tried in {site.started_in('2')}")

    site.values["containers"] = probed_at(81)
    good_rollout(site, "3")


def never_ready(site: Website) -> None:
    """The startup probe passes at once, and would have allowed five minutes. Only a rollback ends the trial before its ten minutes."""
    old = site.place.names()
    site.values["startupProbe"] = STARTUP_PROBE
    site.spoil("2")
    failing_upgrade(site, "2")
    await_startups(site, "2", 1)
    [tried] = site.started_in("2")
    wait_for(lambda: "may be migrating" in site.place.kubectl("logs", tried, "-c", NAME), "the trial to be prolonged", PATIENCE_S, 1)

    since = now()
    site.helm("rollback", NAME)
    ensure_old_pods_serve(site, "1", old)
    ensure_brief(site, since)


def unready(site: Website) -> None:
    """Kubernetes shows that the worker is not ready. After a reinstall, the proof in the old Lease does not hide this."""
    pods = site.place.names()
    leader = site.started_in("1")[-1]
    ensure(worker_metric(site, leader) == ["1"], "the metric does not show a ready worker")
    site.spoil("1")
    wait_for(lambda: ready_pods(site) == pods - {leader}, lambda: f"only {leader} to be unready; ready are {ready_pods(site)}", PATIENCE_S, 0.3)
    ensure(worker_metric(site, leader) == ["0"], "the metric does not show an unready worker")
    site.repair("1")
    site.await_version("1")

    site.helm("uninstall", NAME)
    wait_for(lambda: not site.place.pods(), "the Pods to end", PATIENCE_S, 0.5)
    site.spoil("1")
    startups = len(site.started_in("1"))
    failing_upgrade(site, "1")
    await_startups(site, "1", startups + 1)
    ensure(not ready_pods(site), f"{ready_pods(site)} are ready")


STORIES: tuple[Story, ...] = (rollback, exits, other_container, unready, never_ready)


# ---- the run --------------------------------------------------------------------------------------------------------


def play(story: Story, place: Place) -> None:
    site = Website(place, wrapped=True)
    if story is rollback:  # Helm returns to the options of the installation
        site.options += ("--trial-timeout=30s",)
    if story is unready:  # its reinstall would wait for the long lease
        site.options += ("--outlive=0s",)
    with site.in_use():
        story(site)


def stories() -> dict[str, Playable]:
    return {f"clients_{story.__name__}": functools.partial(play, story) for story in STORIES}
