"""The chart of `helm create` with `leasehold inject` as its post-renderer, beside the same chart without it (`make node-test ONLY=chart`).

The stories note what they measure in a table. They assert only what also holds on a busy machine.
"""
import collections
import functools
import json
import os
import time
from collections.abc import Callable, Iterator

from application import NAME, Release
from node import Node
from place import PATIENCE_S, Place, ensure, now
from story import Story as Playable
from support.overlap import most_at_once
from support.process import wait_for

HANG_S = 7
WATCH_S = 15  # longer than a term without a renewal
GIVE_UP_S = 30  # Helm's timeout for a broken version; a good one needs less
SIDES = {"plain": (3, False), "helm3": (3, True), "helm4": (4, True)}  # the version of Helm, and whether Leasehold wraps the application
TABLE: dict[str, dict[tuple[int, bool], str]] = collections.defaultdict(dict)
Story = Callable[[Release], Iterator[None] | None]


def note(release: Release, event: str, result: str) -> None:
    TABLE[event][release.helm_version, release.wrapped] = result


def summary(release: Release, since: float) -> str:
    at_once = most_at_once(worker for worker in release.workers() if worker.last > since)
    return f"{now() - since:.0f} s, {len(release.startups(since))} started, {at_once} at once, {release.place.gap(since):.1f} s without a worker"


# ---- the events -----------------------------------------------------------------------------------------------------


def first_step_flags(release: Release) -> list[str]:
    return [*release.post_renderer(), *(["--server-side=false"] if release.helm_version == 4 else [])]


def broken_first_step(release: Release, flag: str) -> None:
    """Helm fails, although the worker passes its probes for 2 s. The policy rejects the rollback of --atomic, so the Pod stays."""
    since = now()
    try:
        release.begin_upgrade("brief", flag, f"--timeout={GIVE_UP_S}s", f"--set=podAnnotations.attempt={flag}", *first_step_flags(release))
        raise AssertionError(f"Helm reports success with {flag}")
    except RuntimeError as error:
        ensure(now() - since > GIVE_UP_S and (flag == "--wait" or "removes Leasehold" in str(error)), error)
    release.await_startup(since)


def convert(release: Release) -> None:
    """One command wraps the running application, with its own image and probes. A second one adds standbys, which is a rollout."""
    since = now()
    release.upgrade("1", *first_step_flags(release))
    release.await_startup(since)
    leader = release.settled(1)
    ensure(release.place.holder(NAME) == leader, f"{leader} does not hold the lock")
    release.roll_out("1")
    ensure(len(release.startups(since)) >= 2, release.workers())
    note(release, "converting it, and adding standbys", summary(release, since))


def mistakes(release: Release) -> None:
    """Only Helm's history still has the original. deploy/stay-wrapped-policy.yaml rejects it, and the Service keeps its leader."""
    release.place.ensure_safe_history()
    leader, since = release.serving(), now()
    attempts: list[Callable[[], object]] = [lambda: release.helm("rollback", NAME, "1"), lambda: release.upgrade("1")]
    for attempt in attempts:
        try:
            attempt()
            raise AssertionError("the server admits an update without Leasehold")
        except RuntimeError as error:
            ensure("removes Leasehold" in str(error), error)
    ensure(release.settled(release.replicas) == leader and not release.startups(since), release.workers())


def good_version(release: Release, version: str, event: str) -> None:
    """It starts once. No old Pod starts a worker after it."""
    since = now()
    leader = release.roll_out(version)
    new = release.pods_of(version)
    ensure([worker.pod for worker in release.workers() if worker.pod in new] == [leader] == [release.workers()[-1].pod], release.workers())
    note(release, event, summary(release, since))


def broken_version(release: Release, version: str) -> None:
    """Helm fails, all old Pods stay, and one of them works."""
    old, since = release.place.names(), now()
    try:
        release.upgrade(version, *release.usual_flags(), timeout_s=GIVE_UP_S)
        raise AssertionError("Helm reports success")
    except RuntimeError as error:
        ensure(now() - since > GIVE_UP_S, error)

    ensure(release.await_startup(since).pod not in old, release.workers())
    ensure(release.serving() in old and old <= release.place.names(), "the old Pods were replaced")
    note(release, f"a broken version ({version})", f"Helm fails, an old Pod works: {summary(release, since)}")


def last_revision(release: Release) -> int:
    return int(json.loads(release.helm("history", NAME, "--max=1", "--output=json"))[-1]["revision"])


def roll_back(release: Release, revision: int) -> None:
    """From a broken version to the old Pods, whose worker goes on."""
    leader, since = release.serving(), now()
    release.helm("rollback", NAME, str(revision), "--wait", f"--timeout={2 * PATIENCE_S}s")
    ensure(release.settled(release.replicas) == leader and not release.startups(since), release.workers())


def remove_leasehold(release: Release) -> None:
    """By the steps of docs/helm.md."""
    since = now()
    release.place.kubectl("delete", "deployment", NAME, "--cascade=foreground")
    release.upgrade("2")
    release.place.kubectl("delete", "lease", NAME)
    release.settled(1)
    left = release.place.kubectl("get", "deployments,pods,services,serviceaccounts,roles,rolebindings,leases", "-o", "yaml")
    ensure("leasehold" not in left.replace(str(release.place.data), ""), left)
    note(release, "removing Leasehold", summary(release, since))


def fail_readiness(release: Release) -> None:
    """The worker leaves the Service, but goes on."""
    leader, since = release.serving(), now()
    page = release.page(leader, "ready")
    page.unlink()
    wait_for(lambda: not release.endpoints(), "the Service to reach no Pod", PATIENCE_S, 0.2)
    note(release, "the readiness probe fails", f"out of the Service after {now() - since:.1f} s")

    time.sleep(5)
    ensure(not release.endpoints(), release.endpoints())
    page.touch()
    ensure(release.serving() == leader and not release.startups(since), release.workers())


def fail_liveness(release: Release) -> None:
    page, since = release.page(release.serving(), "live"), now()
    page.unlink()
    note(release, "the liveness probe fails", f"a new worker after {release.await_startup(since).first - since:.1f} s")
    release.serving()


# ---- the stories ----------------------------------------------------------------------------------------------------


def life(release: Release) -> None:
    """From an application without Leasehold to one with it, and back."""
    release.upgrade("1")
    release.settled(1)
    if release.wrapped:
        broken_first_step(release, "--wait")
        broken_first_step(release, "--atomic")
        release.values["podAnnotations"] = {"attempt": "good"}  # otherwise Helm keeps the last one, and removes it in a rollback
        convert(release)
    good = last_revision(release)
    if release.wrapped:
        mistakes(release)
    broken_version(release, "crashing")
    if release.helm_version == 4:  # with Helm 3, the fix meets the broken Pods
        roll_back(release, good)
    good_version(release, "2", "the fix")
    if release.wrapped:
        release.kill_leader()
        remove_leasehold(release)


def probes(release: Release) -> None:
    """The version `slow` would fail its liveness probe if there were no startup time. A standby would fail all probes."""
    def probe(page: str) -> dict[str, object]:
        return {"httpGet": {"path": f"/{page}"}, "periodSeconds": 1, "timeoutSeconds": 3}
    release.values.update(livenessProbe={**probe("live"), "initialDelaySeconds": 10}, readinessProbe=probe("ready"))
    release.roll_out("slow")
    ensure(len(release.workers()) == 1, release.workers())
    fail_readiness(release)
    ensure(not any(map(release.place.restarts, release.place.names())), "a container was restarted")
    fail_liveness(release)
    release.settled(release.replicas)
    broken_version(release, "deaf")


def kills(release: Release) -> None:
    """No standby waits for the lease to expire. An uninstall ends all Pods."""
    release.roll_out("1")
    gaps = []
    for _ in range(3):
        release.settled(release.replicas)
        gaps.append(release.kill_leader())
    note(release, "the container is killed", f"{', '.join(f'{gap:.2f}' for gap in gaps)} s without a worker")
    release.serving()
    release.helm("uninstall", NAME)
    release.place.await_no_pods()


def hang(release: Release) -> Iterator[None]:
    """The worker of a new revision survives a short outage."""
    release.roll_out("1")
    good_version(release, "2", "a rollout")
    ensure(len(release.workers()) == 2, release.workers())

    since = now()
    yield
    release.serving()
    ensure(not release.startups(since), release.workers())
    note(release, f"the API server hangs for {HANG_S} s", "no stop")


def reinstall(release: Release) -> None:
    """A chosen --outlive needs no step by hand, and the Pods of an uninstalled release must still release the lock."""
    place, options = release.place, ("--replicas=3", "--outlive=1h", "--healthy-after=1s", "--lease-duration=6s", "--renew-deadline=4s", "--retry-period=1s")
    release.upgrade("1", *release.post_renderer(*options))
    wait_for(lambda: int(place.field(f"lease/{NAME}", "{.spec.leaseDurationSeconds}") or 0) > 3600, "the long lease", PATIENCE_S, 1)

    release.helm("uninstall", NAME)
    place.kubectl("get", f"role/{NAME}-leasehold", f"rolebinding/{NAME}-leasehold", f"serviceaccount/{NAME}")
    place.await_no_pods()
    since = now()
    release.upgrade("1", *release.post_renderer(*options))
    note(release, "uninstall and install with --outlive", f"a new worker after {release.await_startup(since).first - since:.1f} s")


STORIES: dict[Story, tuple[str, ...]] = {life: ("helm3", "helm4", "plain"), probes: ("helm3", "plain"), kills: ("helm4", "plain"), hang: ("helm4", "plain"),
                                         reinstall: ("helm3",)}


# ---- the run --------------------------------------------------------------------------------------------------------


def play(story: Story, side: str, place: Place) -> Iterator[None]:
    release = Release(place, *SIDES[side])
    place.copies = 1 if release.wrapped else 2
    yield from story(release) or ()
    if release.wrapped:
        release.ensure_never_two()


def stories() -> dict[str, Playable]:
    return {f"chart_{story.__name__}_{side}": functools.partial(play, story, side) for story, sides in STORIES.items() for side in sides}


def hang_server(node: Node) -> None:
    """The hang begins just after a renewal. The leader would stop its worker after 10.2 s, which leaves a busy server three seconds to answer
    afterwards."""
    def renewed() -> object:
        lease = node.lease(NAME, "chart-hang-helm4")
        return lease["spec"].get("renewTime") if lease else None

    before, began = renewed(), now()
    while renewed() == before and now() - began < WATCH_S:
        time.sleep(0.05)
    node.freeze()
    time.sleep(HANG_S)
    node.thaw()
    time.sleep(WATCH_S - HANG_S)


def print_table() -> None:
    print("| event | without Leasehold | with it, Helm 3 | with it, Helm 4 |\n|---|---|---|---|")
    for event, results in sorted(TABLE.items()):
        print(f"| {event} | {' | '.join(results.get(side, '') for side in SIDES.values())} |")
    print(f"load average {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores", flush=True)
