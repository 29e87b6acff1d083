"""What the Role of `inject` lets a Pod patch on the real server, under deploy/stay-wrapped-policy.yaml, and what `preflight` says about it.

The policy reads the reason of the authorizer, whose text is no API. So also run this file with each version that README.md lists.
"""
import json
import subprocess
import sys

import pytest
import yaml
from interop.inject import LEADER_LABEL
from interop.realserver import REPOSITORY, ApiError, RealServer
from interop.stay_wrapped import POLICY, App
from support import LEASEHOLD
from support.process import alone, wait_for

COST = "controller.kubernetes.io/pod-deletion-cost"
IMAGE = {"spec": {"containers": [{"name": "web", "image": "other"}]}}
PLAIN = {"containers": [{"name": "web", "image": "web"}]}
MARKER = "podtemplates"  # no other Role has this resource
PREFLIGHT = "web-leasehold-preflight"


def metadata(**fields):
    return {"metadata": fields}


def leader(value):
    return metadata(labels={LEADER_LABEL: value})


class Pods(App):
    """A converted workload with the Pods web-0 and web-1, which has the leader's label, beside the Pod db of another application."""

    def __init__(self, server, kind="Deployment", *options):
        super().__init__(server, kind)
        self.pods = f"/api/v1/namespaces/{self.namespace}/pods"
        self.spec = self.apply(self.inject(self.original, *options))["template"]["spec"]
        self.add("web-0", self.spec)
        self.add("web-1", self.spec, **{LEADER_LABEL: "true"})
        self.add("db", PLAIN, **{LEADER_LABEL: "true"})
        self.user = self.log_in("web-0")

    def add(self, name, spec, **labels):
        self.request("POST", self.pods, {**metadata(name=name, labels={"app": "web", **labels}), "spec": spec})

    def log_in(self, pod, account="web-leasehold"):
        """With a token as the kubelet makes it, or without `pod` as a Secret has it. Returns the user once the Role is in effect."""
        user, binding = f"{self.namespace}-{pod}", ["--bound-object-kind=Pod", f"--bound-object-name={pod}"] if pod else []
        self.server.tokens[user] = self.kubectl("create", "token", account, *binding).strip()
        self.server.write_kubeconfig(user, token=self.server.tokens[user])
        wait_for(lambda: self.allows(pod or "web-0", {}, user), "the Role to take effect", 60)
        return user

    def allows(self, pod, patch, user=None):
        if "spec" in patch:  # a merge patch replaces a list
            containers = self.request("GET", f"{self.pods}/{pod}")["spec"]["containers"]
            patch = {"spec": {"containers": [{**containers[0], "image": "other"}, *containers[1:]]}}
        try:
            self.server.request("PATCH", f"{self.pods}/{pod}?dryRun=All", patch, user=user or self.user, timeout_s=60)
        except ApiError as error:
            if error.status != 403:
                raise
            return False
        return True

    def grant(self, verbs, name="own", kind="role", binding="rolebinding", *options):
        """Returns once the Role is in effect. No earlier ClusterRoleBinding may have the last verb."""
        name = f"{self.namespace}-{name}"
        self.kubectl("create", kind, name, f"--verb={verbs}", f"--resource=pods,{MARKER}", *options)
        self.kubectl("create", binding, name, f"--{kind}={name}", f"--serviceaccount={self.namespace}:web-leasehold")
        attributes = {"namespace": self.namespace, "verb": verbs.split(",")[-1], "resource": MARKER, "name": "db"}
        review = {"spec": {"user": f"system:serviceaccount:{self.namespace}:web-leasehold", "resourceAttributes": attributes}}
        wait_for(lambda: name in self.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"].get("reason", ""),
                 "the Role to take effect", 60)

    def answers(self, pod, patch):
        """RBAC can name another Role each time."""
        return {self.allows(pod, patch) for _ in range(40)}

    def role_finding(self):
        """Plays the Pod of `preflight`."""
        done = subprocess.run([LEASEHOLD, "preflight", "--image=leasehold:test"], input=self.original, capture_output=True, text=True, check=True)
        self.kubectl("create", "--validate=false", "-f", "-", stdin=done.stdout)
        kubeconfig = self.server.kubeconfig(self.log_in(PREFLIGHT, PREFLIGHT))
        words = ["web", f"--label-pod={LEADER_LABEL}=true", f"--identity={PREFLIGHT}", f"--namespace={self.namespace}", f"--kubeconfig={kubeconfig}"]
        done = subprocess.run([*alone(), LEASEHOLD, "__preflight", *words, "--", "true"], capture_output=True, text=True, check=False)
        assert "ok    label: " in done.stdout, done.stdout + done.stderr
        return next(line for line in done.stdout.splitlines() if " role: " in line)


@pytest.fixture(scope="module")
def server():
    """The policy holds in each namespace without the label `unlimited`."""
    objects = list(yaml.safe_load_all(POLICY.read_text()))
    objects[-1]["spec"]["matchResources"] = {"namespaceSelector": {"matchExpressions": [{"key": "unlimited", "operator": "DoesNotExist"}]}}
    with RealServer() as real:
        real.kubectl("create", "--validate=false", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        pods = Pods(real)
        wait_for(lambda: not pods.allows("db", IMAGE), "the policy to take effect", 60)
        yield real


def without_policy(pods):
    pods.server.kubectl("label", "namespace", pods.namespace, "unlimited=yes")
    wait_for(lambda: pods.allows("web-0", IMAGE), "the policy to end", 60)
    return pods


def test_only_the_patches_of_leasehold_pass(server):
    pods = Pods(server)
    needed = [("web-0", leader("true")), ("web-0", leader(None)), ("web-0", {}), ("web-0", metadata(annotations={COST: "1"})), ("web-1", leader(None))]
    assert [patch for patch in needed if not pods.allows(*patch)] == []

    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "n", "uid": "u"}
    anywhere = [IMAGE, leader("false"), metadata(labels={"app": "db"}), metadata(labels={"app": None}), metadata(annotations={"a": "1"}),
                metadata(finalizers=["a.b/c"]), metadata(ownerReferences=[owner]), metadata(generateName="g")]
    others = [(pod, patch) for pod in ("web-0", "web-1", "db") for patch in anywhere]
    others += [("db", {}), ("db", leader(None)), ("web-1", {}), ("web-1", metadata(labels={LEADER_LABEL: None}, annotations={COST: "1"}))]
    assert [patch for patch in others if pods.allows(*patch)] == []


def test_a_chosen_label_passes_also_if_a_webhook_has_moved_the_command(server):
    pods = Pods(server, "Deployment", "--label-pod=role=first")
    container = pods.spec["containers"][0]
    pods.add("moved", {**pods.spec, "containers": [{**container, "command": ["vault-env"], "args": container["command"]}]})
    for pod in "web-0", "moved":
        user = pods.log_in(pod)
        assert pods.allows(pod, metadata(labels={"role": "first"}), user)
        assert not pods.allows(pod, leader("true"), user)


def test_a_token_without_a_pod_may_label_the_pods_of_its_account(server):
    pods = Pods(server)
    user = pods.log_in("")
    assert pods.allows("web-0", leader("true"), user)
    assert not pods.allows("web-0", IMAGE, user) and not pods.allows("db", leader(None), user)


def test_a_setup_by_hand_with_such_a_role_keeps_its_label(server):
    pods = Pods(server)
    pods.add("by-hand", {**PLAIN, "serviceAccountName": "web-leasehold"})
    user = pods.log_in("by-hand")
    assert pods.allows("by-hand", metadata(labels={"role": "leader"}), user)
    assert not pods.allows("by-hand", IMAGE, user) and not pods.allows("by-hand", metadata(labels={"role": "leader"}))


@pytest.mark.parametrize("how", [("role", "rolebinding"), ("clusterrole", "rolebinding"), ("clusterrole", "clusterrolebinding")], ids="-".join)
def test_an_account_that_only_reads_pods_is_limited(server, how):
    pods = Pods(server)
    pods.grant("get,list,watch", "own", *how)
    assert pods.answers("db", IMAGE) == pods.answers("web-0", IMAGE) == {False}
    assert pods.answers("web-0", leader("true")) == pods.answers("web-1", leader(None)) == {True}

    pods.grant("get,delete", "second")
    assert pods.answers("db", IMAGE) == {False}


def test_a_role_that_patches_other_objects_lifts_no_limit(server):
    pods = Pods(server)
    pods.grant("get")
    pods.grant("get,patch", "named", "role", "rolebinding", "--resource-name=db")
    for rule in {"resources": ["pods/status", "services"], "apiGroups": [""]}, {"resources": ["pods"], "apiGroups": ["metrics.k8s.io"]}:
        change = [{"op": "add", "path": "/rules/-", "value": {**rule, "verbs": ["patch"]}}]
        pods.kubectl("patch", "role", f"{pods.namespace}-own", "--type=json", f"--patch={json.dumps(change)}")
    pods.grant("watch", "last")  # the server has then read the changes, too
    assert pods.answers("web-1", IMAGE) == {False}


@pytest.mark.parametrize("grant", [("get,patch",), ("get,list,watch,patch",), ("*",), ("get,patch", "own", "role", "rolebinding", "--resource-name=db"),
                                   ("update,patch", "own", "clusterrole"), ("get,patch", "own", "clusterrole", "clusterrolebinding")], ids="-".join)
def test_an_application_with_a_role_of_its_own_keeps_its_patches(server, grant):
    pods = Pods(server)
    pods.grant(*grant)
    assert pods.answers("db", IMAGE) == {True}


def test_an_application_keeps_its_updates(server):
    pods = Pods(server)
    pods.grant("get,update")
    pod = pods.request("GET", f"{pods.pods}/db")
    pod["metadata"]["labels"]["seen"] = "yes"
    assert server.request("PUT", f"{pods.pods}/db", pod, user=pods.user, timeout_s=60)["metadata"]["labels"]["seen"] == "yes"


def test_a_role_in_the_input_needs_no_other_verb(server):
    pods = Pods(server)
    pods.grant("get,list,watch", "reader", "clusterrole", "clusterrolebinding")
    pods.grant("patch")
    own = pods.kubectl("get", f"role/{pods.namespace}-own", f"rolebinding/{pods.namespace}-own", "-o", "yaml")
    pods.apply(pods.inject(f"{pods.original}\n---\n{own}".replace("kind: Deployment\nmetadata: {", f"kind: Deployment\nmetadata: {{namespace: {pods.namespace}, ")))
    pods.grant("delete", "last")  # the server has then read the changes, too
    assert pods.answers("db", IMAGE) == pods.answers("web-0", leader("true")) == {True}


def test_the_policy_works_after_it_was_deleted_and_applied_again():
    """Other policies with `params` do not, see docs/reference/inject.md."""
    with RealServer() as real:
        for _ in range(2):
            real.kubectl("create", "--validate=false", "-f", POLICY)
            pods = Pods(real)
            pods.grant("get")
            wait_for(lambda pods=pods: not pods.allows("db", IMAGE), "the policy to take effect", 60)
            assert pods.allows("web-0", leader("true"))
            real.kubectl("delete", "-f", POLICY)
            wait_for(lambda pods=pods: pods.allows("db", IMAGE), "the policy to end", 60)


@pytest.mark.parametrize(("name", "verbs", "wrong_answer"), [("policy_skips_readers", "get", True), ("policy_limits_own_role", "get,patch", False)])
def test_a_broken_policy_is_noticed(server, tmp_path, name, verbs, wrong_answer):
    mutation = REPOSITORY / f"tests/interop/mutations/{name}.mutation"
    subprocess.run([sys.executable, REPOSITORY / "tests/sim/mutate.py", mutation, REPOSITORY / "src", tmp_path / "src"], check=True)
    pods = without_policy(Pods(server))
    *_, policy, binding = yaml.safe_load_all((tmp_path / "deploy" / POLICY.name).read_text())
    policy["metadata"]["name"] = binding["metadata"]["name"] = binding["spec"]["policyName"] = pods.namespace
    binding["spec"]["matchResources"] = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": pods.namespace}}}
    server.kubectl("create", "--validate=false", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": [policy, binding]}))
    wait_for(lambda: not pods.allows("db", IMAGE), "the broken policy to take effect", 60)

    pods.grant(verbs)
    wait_for(lambda: pods.allows("db", IMAGE) == wrong_answer, "a wrong answer", 60)


def test_a_stateful_set_needs_no_policy_to_spare_other_pods(server):
    pods = without_policy(Pods(server, "StatefulSet"))
    assert pods.allows("web-1", leader(None)) and not pods.allows("db", {})
    assert pods.role_finding().startswith("ok    role: the Role is limited: it names")


def test_preflight_tells_whether_the_role_is_limited(server):
    assert Pods(server).role_finding().startswith("ok    role: the Role is limited: a policy")
    assert without_policy(Pods(server)).role_finding().startswith("warn  role: the Role is not limited")
