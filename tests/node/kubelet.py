"""The kubelet of the leader's node stops, and its containers keep running (`make node-test ONLY=stopped_kubelet`)."""
from __future__ import annotations

import signal
from collections.abc import Iterator

from application import NAME
from copies import Copies
from loss import RELIEF_S, arrange
from node import SECOND
from place import PATIENCE_S, Place, ensure, holder_of, now
from support.process import wait_for
from website import Website

NOTE = "leasehold.dev/unready"
CAUSE = "the kubelet of this node is silent"


def has_note(place: Place) -> bool:
    return NOTE in place.lease(NAME)["metadata"]["annotations"]


def stopped_kubelet(place: Place) -> Iterator[None]:
    """A standby on the other node relieves the leader, and keeps the lease when the kubelet returns."""
    yield  # until the other stories need no more nodes, and leave time for the client
    node, site = place.node, Website(place, wrapped=True)
    node.start_second()
    node.await_second()
    try:
        arrange(node, [site])
        play(site)
    finally:
        node.kill_component(SECOND)
        node.kubectl("delete", "node", SECOND)


def play(site: Website) -> None:
    place, client = site.place, site.client
    leader, startups = holder_of(place.lease(NAME)), len(site.started_in("1"))
    ensure(not has_note(place), "a healthy leader has written the note")
    copies, began = Copies(), now()

    place.node.signal_second_kubelet(signal.SIGSTOP)
    wait_for(lambda: client.failed_s(began) and not site.endpoints(), "Kubernetes to take the leader out of the Service", PATIENCE_S, 0.5)
    client.await_only("1")
    failed_s = client.failed_s(began)
    print(f"     stopped_kubelet: requests have failed for {failed_s:.1f} s", flush=True)
    ensure(failed_s <= RELIEF_S, f"requests have failed for {failed_s:.1f} s")

    place.node.signal_second_kubelet(signal.SIGCONT)
    site.await_version("1")
    client.finish()
    count = copies.count(place.name, began)
    copies.ended.set()
    ensure(count.seen == 2 and not count.two_s, count)
    ensure(len(site.started_in("1")) == startups + 1 and not has_note(place), site.started_in("1"))

    log = place.kubectl("logs", leader, f"--container={NAME}")
    ensure(log.count(CAUSE) == 1, log)
