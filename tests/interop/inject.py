"""The real server accepts the output of `leasehold inject` over an application that it has already. No controller runs here.

    tests/pytest tests/interop/inject.py
"""
import json
import re
import shlex
import subprocess

import pytest
from interop.realserver import HERE, ApiError, RealServer
from support import BUILD
from support.process import wait_for

LEVELS = ("restricted", "baseline", "privileged")
LEADER_LABEL = "leasehold.dev/leader"


def manifest(name):
    return (HERE / f"applications/{name}.yaml").read_text()


def run_inject(text, *options):
    return subprocess.run([BUILD / "leasehold", "inject", "--image=leasehold:test", *options], input=text, capture_output=True, text=True, check=False)


def add_namespace(server, name, level="privileged"):
    metadata = {"name": name, "labels": {"pod-security.kubernetes.io/enforce": level}}
    server.request("POST", "/api/v1/namespaces", {"metadata": metadata}, timeout_s=60)


@pytest.fixture(scope="module")
def server():
    with RealServer() as real:
        for level in LEVELS:
            add_namespace(real, level, level)
        yield real


class Application:
    """The manifests of one workload, such as Deployment/web, in a new namespace."""

    def __init__(self, server, namespace, workload, *apply_options):
        self.server, self.namespace, self.workload, self.apply_options = server, namespace, workload, apply_options
        self.accepted = ["--accept=stateful-set,headless-service"] if workload.startswith("StatefulSet/") else []
        add_namespace(server, namespace)

    def inject(self, text, *options):
        done = run_inject(text, *self.accepted, *options)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def kubectl(self, *words, stdin=None):
        return self.server.kubectl(f"--namespace={self.namespace}", *words, stdin=stdin)

    def read(self, text):
        """Returns the objects as kubectl reads them, by kind/name."""
        shown = self.kubectl("patch", "--local", "--type=merge", "--patch={}", "-o", "json", "-f", "-", stdin=text)
        objects = map(json.loads, re.findall(r"^\{$.*?^\}$", shown, re.MULTILINE | re.DOTALL))
        return {f"{one['kind']}/{one['metadata']['name']}": one for one in objects}

    def apply(self, text):
        """Returns the spec of the workload as the server has it then."""
        self.kubectl("apply", "--validate=strict", *self.apply_options, "-f", "-", stdin=text)
        kind, name = self.workload.lower().split("/")
        return self.server.request("GET", f"/apis/apps/v1/namespaces/{self.namespace}/{kind}s/{name}", timeout_s=60)["spec"]

    def admit(self, template):
        """Returns the strictest level of Pod Security that admits a Pod of this template, and the Pod's QoS class."""
        pod = {"metadata": {**template["metadata"], "name": "pod", "namespace": ""}, "spec": template["spec"]}
        for level in LEVELS:
            try:
                return level, self.server.request("POST", f"/api/v1/namespaces/{level}/pods?dryRun=All", pod, timeout_s=60)["status"]["qosClass"]
            except ApiError as error:
                if "violates PodSecurity" not in str(error):
                    raise
        raise AssertionError("no level admits the Pod")

    def may_renew(self, template):
        account = template["spec"].get("serviceAccountName", "default")
        action = {"verb": "update", "group": "coordination.k8s.io", "resource": "leases", "namespace": self.namespace, "name": self.workload.split("/")[1]}
        review = {"spec": {"user": f"system:serviceaccount:{self.namespace}:{account}", "resourceAttributes": action}}
        return self.server.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review, timeout_s=60)["status"]["allowed"]

    def check_other_objects(self, original, output):
        before, after = self.read(original), self.read(output)
        del before[self.workload]
        for name, one in before.items():
            if one["kind"] == "Service" and one["spec"].get("clusterIP") != "None":
                after[name]["spec"].get("selector", {}).pop(LEADER_LABEL, None)
            assert after[name] == one, (one, after[name])

    def check_second_pass(self, output):
        assert self.inject(output) == output
        live = self.kubectl("get", "-o", "yaml", "-f", "-", stdin=output)
        before, after = self.read(live), self.read(self.inject(live))
        assert after == before, (before, after)

    def wrap(self, original):
        plain = self.apply(original)
        output = self.inject(original)
        wrapped = self.apply(output)
        assert wrapped["replicas"] == 1
        assert self.workload.startswith("StatefulSet/") or wrapped["strategy"] == {"type": "Recreate"}
        assert self.admit(wrapped["template"]) == self.admit(plain["template"])
        wait_for(lambda: self.may_renew(wrapped["template"]), "the Role to take effect")
        self.check_other_objects(original, output)
        self.check_second_pass(output)
        return wrapped

    def add_standbys(self, original, wrapped):
        scaled = self.apply(self.inject(original, "--replicas=3"))
        assert scaled["replicas"] == 3
        assert self.workload.startswith("StatefulSet/") or scaled["strategy"]["rollingUpdate"]["maxUnavailable"] == 0
        assert scaled["minReadySeconds"] == 10
        assert json.dumps(scaled["template"]) == json.dumps(wrapped["template"]).replace('"/readyz"', '"/readyz?worker"')
        assert self.workload.startswith("StatefulSet/") or "Helm" in original or scaled["template"] == wrapped["template"]

    def unwrap(self, original):
        template = json.dumps(self.apply(original)["template"])
        assert "leasehold" not in template, template


@pytest.mark.parametrize(("kind", "name", "level"), [("Deployment", "web", "restricted"), ("StatefulSet", "queue", "baseline")])
def test_both_steps_apply(server, kind, name, level):
    application = Application(server, name, f"{kind}/{name}")
    wrapped = application.wrap(manifest(name))
    assert application.admit(wrapped["template"])[0] == level
    application.add_standbys(manifest(name), wrapped)
    application.unwrap(manifest(name))


def test_server_side_apply_works_after_the_printed_patch(server):
    application = Application(server, "server-side", "Deployment/web", "--server-side", "--force-conflicts")
    original = manifest("web")
    application.apply(original)
    with pytest.raises(RuntimeError, match="rollingUpdate: Forbidden"):
        application.apply(application.inject(original))

    application.kubectl(*shlex.split(re.search(r"`kubectl ([^`]*patch [^`]*)`", run_inject(original).stderr)[1]))
    application.add_standbys(original, application.wrap(original))


def test_a_volume_for_one_node_needs_a_new_claim(server):
    application = Application(server, "one-node", "StatefulSet/queue")
    shared = manifest("queue")
    original = shared.replace("[ReadWriteMany]", "[ReadWriteOnce]")
    application.wrap(original)
    assert "a new claim with ReadWriteMany" in run_inject(original, "--replicas=3").stderr
    with pytest.raises(RuntimeError, match="spec is immutable"):
        application.apply(shared)

    moved = re.sub(r"(PersistentVolumeClaim\nmetadata: \{name|claimName): queue", r"\1: moved", shared)
    assert application.apply(application.inject(moved, "--replicas=3"))["replicas"] == 3


def test_after_kustomize(server, tmp_path):
    (tmp_path / "web.yaml").write_text(manifest("web"))
    (tmp_path / "kustomization.yaml").write_text("resources: [web.yaml]\nnamespace: shop\nnamePrefix: shop-\n")
    Application(server, "shop", "Deployment/shop-web").wrap(server.kubectl("kustomize", tmp_path))
