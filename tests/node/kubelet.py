"""The kubelet of the leader's node fails, and its containers keep running (`make node-test ONLY=stopped_kubelet,cut_off_kubelet`)."""
import signal
from collections.abc import Callable, Iterator

from application import NAME
from copies import Copies
from loss import RELIEF_S, SLOW_RELIEF_S, arrange
from node import SECOND
from place import PATIENCE_S, Place, ensure, holder_of, now
from support.process import wait_for
from website import Website

NOTE = "leasehold.dev/unready"
SILENT = "the kubelet of this node is silent"
PROBES = "the kubelet still probes, but Kubernetes has marked this Pod unready"


def has_note(place: Place) -> bool:
    return NOTE in place.lease(NAME)["metadata"]["annotations"]


def stopped_kubelet(place: Place) -> Iterator[None]:
    yield  # until the other stories need no more nodes, and leave time for the client
    node = place.node
    log = play(place, lambda: node.signal_second_kubelet(signal.SIGSTOP), lambda: node.signal_second_kubelet(signal.SIGCONT), RELIEF_S)
    ensure(log.count(SILENT) == 1, log)


def cut_off_kubelet(place: Place) -> Iterator[None]:
    """It cannot reach the API server, but its Pods can, and it still probes them."""
    yield
    node = place.node
    log = play(place, lambda: node.cut_second_kubelet("-A"), lambda: node.cut_second_kubelet("-D"), SLOW_RELIEF_S)
    ensure(log.count(PROBES) == 1 and SILENT not in log, log)


def play(place: Place, strike: Callable[[], None], repair: Callable[[], None], relief_s: float) -> str:
    """A standby on the other node relieves the leader, and keeps the lease when the kubelet returns. Returns the leader's log."""
    node, site = place.node, Website(place, wrapped=True)
    node.start_second()
    try:
        node.await_second()
        arrange(node, [site])
        leader, startups = holder_of(place.lease(NAME)), len(site.started_in("1"))
        ensure(not has_note(place), "a healthy leader has written the note")
        restarts = place.restarts(leader)
        copies, began = Copies(), now()

        strike()
        try:
            await_relief(site, began, relief_s)
        finally:
            repair()

        site.await_version("1")
        site.client.finish()
        count = copies.count(place.name, began)
        copies.ended.set()
        ensure(count.seen == 2 and not count.two_s, count)
        ensure(len(site.started_in("1")) == startups + 1 and not has_note(place), site.started_in("1"))
        wait_for(lambda: place.restarts(leader) > restarts, "the former leader to restart", PATIENCE_S, 0.5)
        return place.kubectl("logs", "--previous", leader, f"--container={NAME}")
    finally:
        node.kill_component(SECOND)
        node.kubectl("delete", "node", SECOND, "--ignore-not-found")


def await_relief(site: Website, began: float, relief_s: float) -> None:
    client = site.client
    wait_for(lambda: client.failed_s(began) and not site.endpoints(), "Kubernetes to take the leader out of the Service", PATIENCE_S, 0.5)
    client.await_only("1", patience_s=relief_s + PATIENCE_S / 2)
    failed_s = client.failed_s(began)
    print(f"     {site.place.name}: requests have failed for {failed_s:.1f} s", flush=True)
    ensure(failed_s <= relief_s, f"requests have failed for {failed_s:.1f} s")
