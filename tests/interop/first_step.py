"""After the first step of `leasehold inject`, the workload has a Pod, and the kubelet would run only Leasehold's probes.

The real server runs with the controller manager, but without a node. So Pods are created and deleted, but never start.

    tests/pytest tests/interop/first_step.py
"""
import itertools
import json
import re
import shlex
import subprocess

import pytest
from interop.controllers import controller_manager
from interop.inject import Application, run_inject
from interop.realserver import REPOSITORY, RealServer
from interop.stay_wrapped import Chart
from support.process import wait_for

CONTROLLERS = "deployment,replicaset,statefulset,replicationcontroller,resourcequota"
PATIENCE_S = 90
NUMBERS = itertools.count()
LABELS = {"app": "web"}
SERVICE = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {"selector": LABELS, "ports": [{"port": 80}]}}
SIZE = {"cpu": "250m", "memory": "256Mi"}


def named(kind, spec, name="web", version="v1"):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def template(pod=None, **container):
    return {"metadata": {"labels": LABELS}, "spec": {"containers": [{"name": "web", "image": "web", "command": ["web"], **container}], **(pod or {})}}


def workload(kind="Deployment", pod=None, **container):
    return named(kind, {"selector": {"matchLabels": LABELS}, "template": template(pod, **container)}, version="apps/v1")


def text_of(*objects):
    return "\n---\n".join(map(json.dumps, objects))


@pytest.fixture(scope="module")
def tools():
    return subprocess.run([REPOSITORY / "tests/node/build-node.sh"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


@pytest.fixture(scope="module")
def server():
    with RealServer() as real, controller_manager(real, CONTROLLERS):
        yield real


class App(Application):
    def __init__(self, server, kind="Deployment"):
        super().__init__(server, f"app-{next(NUMBERS)}", f"{kind}/web")
        self.original = ""

    def items(self, resource, api="api/v1"):
        return self.server.request("GET", f"/{api}/namespaces/{self.namespace}/{resource}", timeout_s=60)["items"]

    def send(self, text, *words):
        self.kubectl(*words, "-f", "-", stdin=text)

    def pod(self, is_wanted=lambda pod: True):
        """Waits until the controllers have replaced all other Pods."""
        def found():
            pods = self.items("pods")
            return len(pods) == 1 and is_wanted(pods[0]["spec"]) and pods[0]["spec"]
        return wait_for(found, lambda: f"a Pod: {[event['message'] for event in self.items('events')]}", PATIENCE_S, 0.2)

    def wrapped_pod(self):
        return self.pod(lambda pod: "initContainers" in pod)

    def start(self, rules, application):
        for rule in rules:
            self.send(text_of(rule), "create", "--validate=false")
        wait_for(lambda: all(quota["status"].get("used") for quota in self.items("resourcequotas")), "the quota to be counted", PATIENCE_S)
        self.send(text_of(application), "create", "--validate=false")
        self.pod()

    def convert(self, text, *options):
        self.send(self.inject(text, *options), "apply", "--validate=false", "--openapi-patch=false")
        return self.wrapped_pod()


def refusal(text, *options):
    done = run_inject(text, *options)
    assert (done.returncode, done.stdout) == (1, ""), done.stderr
    return done.stderr


# ---- resources ------------------------------------------------------------------------------------------------------


def limit_range(kind="Container", **fields):
    return named("LimitRange", {"limits": [{"type": kind, **fields}]})


RATIO = limit_range(default={"cpu": "500m", "memory": "512Mi"}, maxLimitRequestRatio={"cpu": "2", "memory": "2"})
HIGH_MINIMUM = limit_range(min={"cpu": "200m", "memory": "128Mi"})
REQUESTS = workload(resources={"requests": SIZE})
HARDENED = workload(resources={"limits": {"ephemeral-storage": "1Gi"}})


@pytest.mark.parametrize(("rules", "is_in_input", "application", "options"), [
    pytest.param([limit_range(min={"cpu": "10m", "memory": "32Mi"})], False, REQUESTS, [], id="usual minimum"),
    pytest.param([RATIO], False, REQUESTS, [], id="ratio"),
    pytest.param([HIGH_MINIMUM], True, REQUESTS, [], id="high minimum"),
    pytest.param([HIGH_MINIMUM], False, REQUESTS, ["--helper-resources=cpu=200m,memory=128Mi"], id="high minimum and option"),
    pytest.param([limit_range(max={"cpu": "50m"})], True, workload(resources={"limits": {"cpu": "50m"}}), [], id="low maximum"),
    pytest.param([limit_range("Pod", min={"cpu": "200m"})], True, REQUESTS, [], id="minimum of the Pod"),
    pytest.param([RATIO, named("ResourceQuota", {"hard": {"limits.cpu": "600m"}})], True, workload(), [], id="defaults that exceed the quota"),
    pytest.param([limit_range(min={"ephemeral-storage": "100Mi"})], True, HARDENED, [], id="minimum of storage"),
    pytest.param([named("ResourceQuota", {"hard": {"limits.ephemeral-storage": "1Gi"}})], True, HARDENED, ["--helper-resources=ephemeral-storage=0"],
                 id="full quota of storage"),
    pytest.param([], False, workload(pod={"resources": {"requests": SIZE, "limits": SIZE}}, resources={"requests": SIZE}), [], id="resources of the Pod"),
])
def test_the_added_containers_are_admitted(server, rules, is_in_input, application, options):
    app = App(server)
    app.start(rules, application)
    app.convert(text_of(*rules * is_in_input, application), *options)


def test_a_full_quota_is_refused_and_the_option_helps(server):
    app, application = App(server), workload(resources={"limits": SIZE})
    app.start([named("ResourceQuota", {"hard": {"cpu": "250m", "limits.memory": "256Mi"}})], application)
    text = app.kubectl("get", "quota", "-o", "json") + "\n---\n" + text_of(application)
    assert re.search(r"requests.cpu of web exceeds the 250m of its quota(.|\n)*limits.memory", refusal(text))
    app.convert(text, "--helper-resources=cpu=0,memory=0")


# ---- fields that inject removes -------------------------------------------------------------------------------------

HTTPS = {"httpGet": {"path": "/health", "port": 8443, "scheme": "HTTPS", "host": "127.0.0.1", "httpHeaders": [{"name": "Host", "value": "web"}]},
         "initialDelaySeconds": 300, "failureThreshold": 1, "terminationGracePeriodSeconds": 1}
FIELDS = {"startupProbe": {"exec": {"command": ["started"]}, "initialDelaySeconds": 300}, "livenessProbe": HTTPS,
          "readinessProbe": {"tcpSocket": {"port": 8443}, "successThreshold": 5}, "securityContext": {"capabilities": {"drop": ["KILL"]}}}


def probe(path, period_s, failures=3):
    return {"httpGet": {"path": path, "port": "leasehold", "scheme": "HTTP"}, "periodSeconds": period_s, "timeoutSeconds": 7, "successThreshold": 1,
            "failureThreshold": failures}


def original(kind):
    application = workload(kind, **FIELDS)
    if kind == "StatefulSet":  # otherwise it would not replace a Pod that has never started
        application["spec"]["podManagementPolicy"] = "Parallel"
    return text_of(SERVICE, application)


def check_nothing_remains(app, awaits_proof):
    container = app.wrapped_pod()["containers"][0]
    assert container["livenessProbe"] == probe("/livez", 10)
    assert container["readinessProbe"] == probe("/readyz" if awaits_proof else "/readyz?worker", 1)
    assert container["startupProbe"] == probe("/livez", 1, 60)
    assert container["securityContext"] == {"capabilities": {"add": ["KILL"]}}
    assert all(one["spec"]["strategy"] == {"type": "Recreate"} for one in app.items("deployments", "apis/apps/v1"))


def check_later_removals(app, apply):
    """`apply` takes options of inject."""
    def has(pod):
        return ["leasehold-release" in str(pod["initContainers"]), "leasehold-key" in str(pod["volumes"]), "leasehold-key" in str(pod["containers"])]

    apply("--outlive=1h", "--outlive-key-file=/.leasehold/outlive/key")
    app.pod(lambda pod: all(has(pod)))
    apply("--outlive=0s", "--no-sidecar", "--stop-signal=TERM")
    app.pod(lambda pod: not any(has(pod)))
    assert "helm.sh/resource-policy" not in str(app.items("roles", "apis/rbac.authorization.k8s.io/v1"))


def run_printed_patch(app):
    app.kubectl(*shlex.split(re.search(r"`kubectl ([^`]*patch [^`]*)`", run_inject(app.original).stderr)[1]))


CLIENT, SERVER = ("apply",), ("apply", "--server-side", "--force-conflicts")
CREATE, OTHER_MANAGER = ("create",), (*SERVER, "--field-manager=other")


@pytest.mark.parametrize(("kind", "first", "then", "is_patched"), [
    pytest.param("Deployment", CREATE, CLIENT, False, id="apply after create"),
    pytest.param("Deployment", OTHER_MANAGER, CLIENT, False, id="apply after server-side"),
    pytest.param("Deployment", OTHER_MANAGER, SERVER, True, id="server-side after another manager"),
    pytest.param("StatefulSet", CREATE, SERVER, True, id="server-side after create"),
    pytest.param("StatefulSet", SERVER, SERVER, False, id="the same manager needs no patch"),
])
def test_kubectl_leaves_nothing(server, kind, first, then, is_patched):
    app = App(server, kind)
    app.original = original(kind)
    app.send(app.original, *first)
    app.pod()
    if is_patched:
        run_printed_patch(app)

    def apply(*options):
        app.send(app.inject(app.original, *options), *then)

    apply()
    check_nothing_remains(app, awaits_proof=kind == "StatefulSet")
    if first == OTHER_MANAGER:
        check_later_removals(app, apply)


@pytest.mark.parametrize(("helm", "then"), [("helm3", "helm"), ("helm4", "helm"), ("helm3", "kubectl"), ("helm4", "kubectl"), ("helm4", "server-side")])
def test_nothing_of_a_release_remains(server, tools, tmp_path, helm, then):
    app = App(server)
    app.original = original("Deployment")
    chart = Chart(app, f"{tools}/bin/{helm}", tmp_path)
    chart.upgrade()
    app.pod()

    if then == "kubectl":
        app.convert(app.kubectl("get", "service/web", "deployment/web", "-o", "yaml").replace("resourceVersion", "unused"))
    elif then == "server-side":
        run_printed_patch(app)
        chart.upgrade("--post-renderer=leasehold", "--post-renderer-args=--image=leasehold:test")
    else:
        chart.inject()
    check_nothing_remains(app, awaits_proof=then == "kubectl")  # only the object in the cluster has Helm's label
    if then == "helm":
        check_later_removals(app, chart.inject)


# ---- other workloads ------------------------------------------------------------------------------------------------


def add_rollouts(server):
    """Only the kind: Argo's controller does not run."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {"group": "argoproj.io", "scope": "Namespaced", "names": {"kind": "Rollout", "plural": "rollouts"},
            "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}]}
    server.kubectl("apply", "-f", "-", stdin=text_of(named("CustomResourceDefinition", spec, "rollouts.argoproj.io", "apiextensions.k8s.io/v1")))
    wait_for(lambda: "Established" in server.kubectl("get", "crd", "-o", "json"), "the kind Rollout", PATIENCE_S)


@pytest.mark.parametrize(("other", "reason"), [
    (named("ReplicationController", {"template": template()}, "old"), "also selects the Pods of old"),
    ({**named("Pod", template()["spec"]), "metadata": {"name": "old", "labels": LABELS}}, "also selects the Pods of old"),
    (named("Rollout", {"template": template()}, "old", "argoproj.io/v1alpha1"), "also selects the Pods of old"),
    (named("Rollout", {"workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}, "old", "argoproj.io/v1alpha1"), "workloadRef"),
], ids=["ReplicationController", "Pod", "Rollout", "workloadRef"])
def test_other_kinds_are_refused(server, other, reason):
    """The input is what the controllers have made. The Deployment's own ReplicaSet and Pod are no reason."""
    app = App(server)
    add_rollouts(server)
    app.start([SERVICE], workload())
    kinds = "services,deployments,replicasets,pods,replicationcontrollers,rollouts"
    app.inject(app.kubectl("get", kinds, "-o", "yaml"))
    app.send(text_of(other), "create")
    assert reason in refusal(app.kubectl("get", kinds, "-o", "yaml"))
