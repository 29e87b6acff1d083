"""An admission webhook for Pods hangs, and the leader's Pod is deleted (`make node-test ONLY=hung_webhook`)."""
from __future__ import annotations

import contextlib
import socket
from collections.abc import Iterator

from application import NAME
from node import LOOPBACK_API
from place import PATIENCE_S, Place, ensure, now
from support.process import wait_for
from website import Website

HOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
TIMEOUT_S = 10  # the default of Kubernetes


@contextlib.contextmanager
def hanging(place: Place, pod: str) -> Iterator[None]:
    """The webhook accepts connections, but never answers. Waits until it delays a patch of this Pod."""
    def is_slow() -> bool:
        began = now()
        place.kubectl("label", "pod", pod, "slow=yes", "--dry-run=server")
        return now() - began >= TIMEOUT_S

    with socket.create_server((LOOPBACK_API, 0)) as server:
        place.node.request("POST", HOOKS, {"metadata": {"name": place.name}, "webhooks": [{
            "name": "hung.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Ignore",
            "clientConfig": {"url": f"https://{LOOPBACK_API}:{server.getsockname()[1]}/"},
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": place.name}},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["pods"]}]}]}, timeout_s=PATIENCE_S)
        try:
            wait_for(is_slow, "the webhook", PATIENCE_S, 0.5)
            yield
        finally:
            place.node.request("DELETE", f"{HOOKS}/{place.name}", timeout_s=PATIENCE_S)


def hung_webhook(place: Place) -> None:
    """The next leader gets its label, so that the client is served again while the webhook still hangs."""
    site = Website(place, wrapped=True)
    with site.in_use():
        first = place.holder(NAME)
        with hanging(place, first):
            since = now()
            place.kubectl("delete", "pod", first, f"--timeout={PATIENCE_S}s")
            site.client.await_only("1")
            print(f"hung_webhook: requests have failed for {site.client.failed_s(since):.1f} s", flush=True)

            leader = place.holder(NAME)
            ensure(site.endpoints() == {leader}, f"{leader} leads, but the Service reaches {site.endpoints()}")
            wait_for(lambda: "admission webhooks for Pods" in place.kubectl("logs", leader, "-c", NAME), "the warning", PATIENCE_S, 1)
