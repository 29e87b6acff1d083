"""The API server refuses all Pods, so no worker runs (`make node-test ONLY=stranded`)."""
import time

from application import NAME, Application, is_ready
from applied import roll_out
from place import PATIENCE_S, Place, ensure, now
from support.process import wait_for

RIGHTS = f"{NAME}-leasehold"  # the account, the Role and its binding
REPLICAS = 2
OUTLIVES_S = 120  # by default, also a server that refuses
STOPPED_S = 3  # longer than a pause of a busy node
UNREADY_AFTER_S = 20  # a lease, and the kubelet's three probes


def unready(place: Place) -> set[str]:
    return {pod["metadata"]["name"] for pod in place.pods() if not is_ready(pod)}


def await_stop(place: Place) -> None:
    wait_for(lambda: not place.work(now() - STOPPED_S), "the worker to stop", OUTLIVES_S + PATIENCE_S, 0.5)


def replace_account(place: Place) -> None:
    """The tokens of the running Pods are void until the kubelet renews them, after 48 minutes."""
    place.kubectl("replace", "--force", "-f", "-", stdin=place.kubectl("create", "serviceaccount", RIGHTS, "--dry-run=client", "-o", "json"))
    await_stop(place)


def await_stranded(app: Application, leader: str) -> None:
    place = app.place
    wait_for(lambda: unready(place) == {leader}, lambda: f"only {leader} to be unready, not {unready(place)}", PATIENCE_S, 0.5)
    wait_for(lambda: not app.endpoints(), "the Service to lose its endpoint", PATIENCE_S, 0.5)
    ensure(not place.workers(), place.workers())


def await_allowed_evictions(place: Place, count: int) -> None:
    wait_for(lambda: place.get("apis/policy/v1", f"poddisruptionbudgets/{NAME}")["status"]["disruptionsAllowed"] == count,
             f"the budget to allow {count} evictions", PATIENCE_S, 0.5)


def restart(app: Application, kind: str) -> None:
    app.place.kubectl("rollout", "restart", f"{kind}/{NAME}")
    app.place.kubectl("rollout", "status", f"{kind}/{NAME}", f"--timeout={2 * PATIENCE_S}s")
    app.settled(REPLICAS)
    app.ensure_never_two()


def stranded_deployment(place: Place) -> None:
    """The former leader is unready until its permissions return, or a restart replaces it."""
    app = Application(place)
    leader = roll_out(app, "Deployment", "1", REPLICAS)
    place.kubectl("create", "poddisruptionbudget", NAME, f"--selector=app={NAME}", "--max-unavailable=1")
    await_allowed_evictions(place, 1)

    place.kubectl("delete", "rolebinding", RIGHTS)
    await_stop(place)
    await_stranded(app, leader)
    await_allowed_evictions(place, 0)
    place.kubectl("create", "rolebinding", RIGHTS, f"--role={RIGHTS}", f"--serviceaccount={place.name}:{RIGHTS}")
    leader = app.settled(REPLICAS)
    ensure(not place.restarts(leader), f"{leader} has restarted")

    replace_account(place)
    await_stranded(app, leader)
    restart(app, "Deployment")


def stranded_stateful_set(place: Place) -> None:
    """All Pods stay ready, since the restart would never begin otherwise."""
    app = Application(place)
    roll_out(app, "StatefulSet", "1", REPLICAS, "--outlive=0s")
    replace_account(place)
    time.sleep(UNREADY_AFTER_S)
    ensure(not unready(place) and not place.workers(), f"unready: {unready(place)}; working: {place.workers()}")
    restart(app, "StatefulSet")


TESTS = stranded_deployment, stranded_stateful_set
