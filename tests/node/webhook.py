"""Admission webhooks for Pods that delay or spoil the leader's label (`make node-test ONLY=hung_webhook,invalid_label`)."""
import base64
import contextlib
import http.server
import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterator

from application import NAME, inject_arguments
from node import LOOPBACK_API
from place import PATIENCE_S, Object, Place, ensure, now
from support.process import wait_for
from website import Website

HOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
MUTATING_HOOKS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
INVALID = "pod updates may not change fields"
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


@contextlib.contextmanager
def mutating(place: Place, operation: str, labels: Object, patch_of: Callable[[Object], list[Object]]) -> Iterator[None]:
    """The webhook changes the Pods of this namespace that have these labels. The server needs a moment until it calls it."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            request = review.pop("request")
            patch = base64.b64encode(json.dumps(patch_of(request["object"])).encode()).decode()
            review["response"] = {"uid": request["uid"], "allowed": True, "patchType": "JSONPatch", "patch": patch}
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(review).encode())

        def log_message(self, *unused: object) -> None:
            pass

    node = place.node
    server, context = http.server.ThreadingHTTPServer((LOOPBACK_API, 0), Handler), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(node.folder / "server.crt", node.folder / "server.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    node.request("POST", MUTATING_HOOKS, {"metadata": {"name": place.name}, "webhooks": [{
        "name": "test.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 30,
        "clientConfig": {"url": f"https://{LOOPBACK_API}:{server.server_port}/", "caBundle": base64.b64encode((node.folder / "ca.crt").read_bytes()).decode()},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": place.name}}, "objectSelector": {"matchLabels": labels},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": [operation], "resources": ["pods"]}]}]}, timeout_s=PATIENCE_S)
    try:
        yield
    finally:
        node.request("DELETE", f"{MUTATING_HOOKS}/{place.name}", timeout_s=PATIENCE_S)
        server.shutdown()
        server.server_close()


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


def invalid_label(place: Place) -> None:
    """A webhook changes the spec in each update. `doctor` and `preflight` name it, and the label arrives once the webhook is gone."""
    node, site = place.node, Website(place, wrapped=True)

    def doctor(pod: str) -> str:
        return place.kubectl("exec", pod, "-c", NAME, "--", "sh", "-c", "/.leasehold/bin/leasehold doctor; echo status $?")

    def preflight() -> subprocess.CompletedProcess[str]:
        words = ["preflight", "--live", f"--kubeconfig={node.kubeconfig()}", "-n", place.name, *inject_arguments("--replicas=3", program=site.program)]
        return subprocess.run([node.leasehold, *words], input=site.template("1"), capture_output=True, text=True, check=False)

    with site.in_use():
        first = place.holder(NAME)
        ensure("ok    label: " in doctor(first), doctor(first))
        with mutating(place, "UPDATE", {"app.kubernetes.io/name": NAME}, lambda unused: [{"op": "add", "path": "/spec/hostname", "value": "other"}]):
            report = wait_for(lambda: (said := doctor(first)) and INVALID in said and said, "a finding of doctor", PATIENCE_S, 1)
            ensure("fail  label: " in report and report.endswith("status 1\n"), report)
            checked = preflight()
            ensure(checked.returncode == 0 and "warn  label: " in checked.stdout and INVALID in checked.stdout, checked)

            lease = place.lease(NAME)
            place.kubectl("delete", "pod", first, "--wait=false")
            leader = place.await_term_after(lease)
            wait_for(lambda: f"finds pods in namespace {place.name} invalid" in place.kubectl("logs", leader, "-c", NAME), "the warning", PATIENCE_S, 1)
            ensure(leader not in site.endpoints(), "the leader has got its label")
        wait_for(lambda: site.endpoints() == {leader}, f"the Service to reach {leader}", PATIENCE_S, 0.5)
        site.client.await_only("1")
