"""docs/failover.md after a conversion: two options, on the Lease that a candidate has created (`make node-test ONLY=fast_failover`)."""
from guides import await_only_ready_pods
from interop.realserver import REPOSITORY
from outlive import SOON_S, alone, heirs, lead
from page import PATIENCE_S, Page
from place import Place, ensure, now

FAST_S = 10  # even a lease of 15 s needs at least 13 s
ATTEMPTS = 3  # while a busy machine slows the server, a new leader uses the default lease


def failover_s(place: Place) -> float:
    """Cuts off the leader's whole Pod, so that its releaser cannot help."""
    leader = lead(place)
    promised, cut = heirs(place), alone(place, leader)
    cut("add")
    since = now()
    successor = place.next_worker(leader)
    took_s = min(work.first for work in place.work(since) if work.pod == successor) - since
    cut("del")

    print(f"{place.name}: an heir works after {took_s:.1f} s", flush=True)
    ensure(successor in promised and took_s < SOON_S, f"{successor} works after {took_s:.1f} s; the heirs were {promised}")
    return took_s


def fast_failover(place: Place) -> None:
    inject, failover = Page(place, "docs/inject.md"), Page(place, "docs/failover.md")
    inject.write("app.yaml", (REPOSITORY / "deploy/app.yaml").read_text(), place.add_stamps)
    place.kubectl("apply", "-f", inject.folder / "app.yaml")
    place.rolled_out(patience_s=PATIENCE_S)
    _, command = inject.fences("Convert your Deployment", "sh")
    inject.play_fence(command, None)
    inject.play_fence(command, None)
    lease, since = place.lease()["metadata"]["uid"], now()

    failover.play("With `inject`", None)
    await_only_ready_pods(place, 3)
    leader = lead(place)
    ensure(place.gap(since) < SOON_S, f"the rollout has waited for the long lease: {place.work(since)}")
    ensure(place.lease()["metadata"]["uid"] == lease, "the Lease was replaced")
    ensure("who wrote" not in place.kubectl("logs", leader, "-c", "reports"), "the Lease has no managedFields")
    failover.play("Check it", None)

    ensure(any(failover_s(place) < FAST_S for _ in range(ATTEMPTS)), f"no failover took less than {FAST_S} s")
