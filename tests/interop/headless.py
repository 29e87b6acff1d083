"""The only Service is headless, and its selector has the leader's label. On the real server, with deploy/stay-wrapped-policy.yaml.

    tests/pytest tests/interop/headless.py
"""
import contextlib
import urllib.parse

import pytest
from interop.inject import LEADER_LABEL
from interop.stay_wrapped import KINDS, NO_POD, SKIPS, App, server  # noqa: F401
from support import LEASEHOLD
from support.candidate import Candidate
from support.process import wait_for

SELECTOR = "  selector: {app: web}\n"


@pytest.fixture(params=KINDS)
def app(server, request):  # noqa: F811
    """The plain application runs, and its user has just added the label to the manifest."""
    app = App(server, request.param)
    app.apply(app.original.replace(SELECTOR, f"  clusterIP: None\n{SELECTOR}"))
    app.original = app.original.replace(SELECTOR, f'  clusterIP: None\n  selector: {{app: web, {LEADER_LABEL}: "true"}}\n')
    return app


def selected_pods(app):
    selector = urllib.parse.quote(",".join(f"{key}={value}" for key, value in app.selector().items()))
    return [pod["metadata"]["name"] for pod in app.request("GET", f"/api/v1/namespaces/{app.namespace}/pods?labelSelector={selector}")["items"]]


def start_pod(app, template, name, folder):
    """Plays the kubelet: `run` has the Pod's account, and the template's option for the label."""
    app.request("POST", f"/api/v1/namespaces/{app.namespace}/pods", {"metadata": {**template["metadata"], "name": name}, "spec": template["spec"]})
    token = app.kubectl("create", "token", template["spec"]["serviceAccountName"]).strip()
    app.server.write_kubeconfig(name, token=token)
    kubeconfig = app.server.kubeconfig(name)
    label = [word for word in template["spec"]["containers"][0]["command"] if word.startswith("--label-pod")]
    command = (LEASEHOLD, "run", "web", f"--kubeconfig={kubeconfig}", f"--namespace={app.namespace}", f"--identity={name}", "--lease-duration=10m",
               *label, "--", "sleep", "600")
    return contextlib.closing(Candidate(name, folder, command))


def test_the_service_follows_the_leader(app, tmp_path):
    template = app.apply(app.inject(app.original))["template"]
    wait_for(lambda: app.may_renew(template), "the Role to take effect")
    with start_pod(app, template, "web-0", tmp_path) as first:  # the Role of a StatefulSet names its Pods
        first.says("leading;")
        with start_pod(app, template, "web-1", tmp_path) as second:
            second.says("standing by")
            wait_for(lambda: selected_pods(app) == ["web-0"], "the Service to select the leader")
            first.process.terminate()
            wait_for(lambda: selected_pods(app) == ["web-1"], "the Service to select the next leader")

    app.install()
    assert app.selector() == {"app": "web", LEADER_LABEL: "true"}


def test_a_skipped_first_step_leaves_the_service_with_its_pod(app):
    app.rejects(app.install, SKIPS, NO_POD)
