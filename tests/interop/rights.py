"""Candidates on the real server with what deploy/rbac*.yaml grant, less one verb: each names what is missing, and goes on once it is there.

Each test has a lock of each kind and an account of its own for it. Without `watch` they poll; without `patch` and `create` of
rbac-notices.yaml they lead and tell nobody.
"""
import json
import subprocess

import pytest
from interop import stages_world as world
from interop.realserver import ADMIN, NAMESPACE, REPOSITORY, ApiError
from interop.stages_world import SECOND, WHOLE, Ours, Program, Stage, boot_ns, standing
from support import LEASEHOLD
from support.process import alone, wait_for

pytestmark = pytest.mark.usefixtures("audited_server")

RESOURCES = {"lease": ("coordination.k8s.io", "leases"), "configmap": ("", "configmaps")}
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
POLICY = REPOSITORY / "deploy/own-pod-policy.yaml"
LABELS_POLICY = REPOSITORY / "deploy/labels-only-policy.yaml"
NO_REPAIR_POLICY = REPOSITORY / "tests/interop/own-pod-policy-without-repair.yaml"


class Bare(Program):
    """`leasehold candidate`: no work, events on stdout."""

    def __init__(self, name, folder, settings, lock):
        self.lock = lock
        super().__init__(name, folder, standing("candidate", name, settings, lock))


def complaints(run):
    """What it said, but for its worker's life and the short lease of these tests."""
    return [line for line in run.text().splitlines() if "started the worker" not in line and "not its drain timeout" not in line]


def relabel(**labels):
    return {"metadata": {"labels": labels}}


def forbidden(verb, group, resource):
    return (f"the API server forbids to {verb} {resource} in namespace {NAMESPACE}: add a rule to the Role: "
            f'apiGroups: ["{group}"], resources: ["{resource}"], verbs: ["{verb}"]')


class Rights(Stage):
    settings = WHOLE

    def stand(self, verb, leads=False):
        """A `run` and a `candidate` for each lock say which verb is missing. `leads`: the run leads before it does."""
        locks = [world.account(dialect, f"{dialect}-less-{verb}", less=verb) for dialect in RESOURCES]
        began = boot_ns()
        runs = [self.start(Ours, f"{lock.name}-run", more=[lock])[0] for lock in locks]
        for run in runs if leads else ():
            self.wait_stint(began, [run])
        bare = [self.start(Bare, f"{lock.name}-candidate", more=[lock])[0] for lock in locks]
        for candidate in runs + bare:
            candidate.says(forbidden(verb, *RESOURCES[candidate.lock.dialect]))
        return runs, bare

    def lead_at_last(self, runs, bare):
        """With the right that was missing, and without a restart."""
        given = boot_ns()
        for run, other in zip(runs, bare):
            world.account(run.lock.dialect, run.lock.name)

            def one_leads(run=run, other=other):
                return f"{other.name} leads" in other.text() or any(s.last > given for s in run.stints())

            wait_for(one_leads, f"a leader of {run.lock.name}", 60)

    def test_get(self):
        runs, bare = self.stand("get")
        self.assertEqual(self.stints(), [], "work without a look at the lock")
        self.lead_at_last(runs, bare)

    def test_create(self):
        runs, bare = self.stand("create")
        self.assertEqual(self.stints(), [], "work without a lock")
        self.lead_at_last(runs, bare)

    def test_update(self):
        """Who creates the lock leads by it until the renew deadline."""
        runs, bare = self.stand("update", leads=True)
        wait_for(lambda: all(run.stints()[-1].last < boot_ns() - SECOND for run in runs), "the work to end that nobody can renew", 30)
        self.lead_at_last(runs, bare)

    def test_watch(self):
        """Not needed: they look at the lock every retry period, and see a release, too."""
        runs, bare = self.stand("watch", leads=True)
        for run in runs:
            run.terminate()
        for run, other in zip(runs, bare):
            other.says(f"{other.name} leads {run.lock.name}", timeout_s=self.settings["lease"] - 1)
            self.assertIsNotNone(run.wait())

    def test_transfer(self):
        """The candidate that is offered the lock answers with what deploy/ grants, and no Pod stands in for the answer."""
        for dialect in RESOURCES:
            lock = world.account(dialect, f"{dialect}-transfer")
            began = boot_ns()
            runs = self.start(Ours, f"{lock.name}-a", f"{lock.name}-b", more=[lock])
            leader = self.wait_stint(began, runs).candidate
            other = next(run for run in runs if run is not leader)
            self.wait_connected([other])
            command = [LEASEHOLD, "transfer", lock.name, "--to", other.name, "--lock", dialect, "--lock-name", lock.name, "-n", NAMESPACE,
                       "--kubeconfig", world.server.kubeconfig(ADMIN)]
            done = subprocess.run(command, capture_output=True, text=True, timeout=90, stdin=subprocess.DEVNULL)
            self.assertEqual((done.returncode, done.stdout, done.stderr), (0, f"{other.name}\n", ""))

    def test_list(self):
        """Of ConfigMaps; for `leasehold status` without a group, and for nothing else."""
        lock = world.account("configmap", "configmap-less-list", less="list")
        (run,) = self.start(Ours, f"{lock.name}-run", more=[lock])
        self.wait_stint(0, [run])

        def status():
            command = [LEASEHOLD, "status", "--lock", "configmap", "--lock-name", lock.name, "--kubeconfig", world.server.kubeconfig(lock.user)]
            return subprocess.run(command, capture_output=True, text=True, timeout=60, stdin=subprocess.DEVNULL)

        done = status()
        self.assertIn(forbidden("list", "", "configmaps"), done.stderr)
        self.assertEqual((done.returncode, done.stdout, complaints(run)), (1, "", []))
        world.account(lock.dialect, lock.name)
        done = status()
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn(run.name, done.stdout)


class Notices(Stage):
    """rbac-notices.yaml, beside rbac.yaml: the label of the leader's Pod, and Events."""

    def stand(self, name, less=None):
        lock = world.account("lease", name)
        world.server.account(name, "rbac-notices.yaml", less=less)
        pod = {"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "c"}]}}
        world.server.request("POST", f"/api/v1/namespaces/{NAMESPACE}/pods", pod)
        (run,) = self.start(Ours, name, more=[lock, "--label-pod", "role=leader", "--kubernetes-events"])
        self.wait_stint(0, [run])
        return run

    def is_labelled(self, name):
        return "role" in world.server.request("GET", f"/api/v1/namespaces/{NAMESPACE}/pods/{name}")["metadata"].get("labels", {})

    def has_event(self, name):
        return f"{name} became leader" in world.server.kubectl("get", "events", f"--field-selector=involvedObject.name={name}")

    def test_all_that_is_granted_is_enough(self):
        run = self.stand("notices")
        wait_for(lambda: self.is_labelled("notices") and self.has_event("notices"), "label and Event", 30)
        self.assertEqual(complaints(run), [])

    def test_a_policy_that_allows_only_labels(self):
        name, policies = "only-labels", "/apis/admissionregistration.k8s.io/v1/validatingadmission"
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "resourceNames": [name], "operations": ["CREATE", "UPDATE"]}
        policy = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "!has(object.metadata.annotations)"}]}
        world.server.request("POST", f"{policies}policies", {"metadata": {"name": name}, "spec": policy})
        world.server.request("POST", f"{policies}policybindings", {"metadata": {"name": name}, "spec": {"policyName": name, "validationActions": ["Deny"]}})

        def is_in_effect():
            try:
                world.server.kubectl("run", name, "--image=c", "--annotations=a=b", "--dry-run=server")
            except RuntimeError as error:
                return "denied" in str(error)
            return False
        wait_for(is_in_effect, "the policy", 30, 0.2)
        run = self.stand(name)
        wait_for(lambda: self.is_labelled(name), "the label", 30)
        wait_for(lambda: "deletion cost" in str(complaints(run)), "a warning about the cost", 30)

    def test_patch(self):
        run = self.stand("notices-less-patch", less="patch")
        run.says(forbidden("patch", "", "pods"))
        wait_for(lambda: self.has_event(run.name), "the Event all the same", 30)
        self.assertFalse(self.is_labelled(run.name))

    def test_create(self):
        run = self.stand("notices-less-create", less="create")
        run.says(forbidden("create", "", "events"))
        wait_for(lambda: self.is_labelled(run.name), "the label all the same", 30)
        self.assertFalse(self.has_event(run.name))


class PodUsers(Stage):
    def create_pod(self, pod, account, labels=None):
        """The Pod is also a user, with a token as the kubelet would give it."""
        server = world.server
        body = {"metadata": {"name": pod, "labels": labels}, "spec": {"serviceAccountName": account, "containers": [{"name": "c", "image": "c"}]}}
        uid = server.request("POST", PODS, body)["metadata"]["uid"]
        bound = "--bound-object-kind=Pod", f"--bound-object-name={pod}", f"--bound-object-uid={uid}"
        server.tokens[pod] = server.kubectl("create", "token", account, *bound).strip()
        server.write_kubeconfig(pod, token=server.tokens[pod])

    def allows(self, user, pod, patch, denial="may only change the Pod in which it runs"):
        try:
            world.server.request("PATCH", f"{PODS}/{pod}?dryRun=All", patch, user=user)
        except ApiError as error:
            self.assertIn(denial, str(error))
            return False
        return True

    def is_labelled(self, pod):
        return "leasehold.dev/leader" in world.server.request("GET", f"{PODS}/{pod}")["metadata"].get("labels", {})


class OwnPod(PodUsers):
    """own-pod-policy.yaml, beside rbac-notices.yaml."""

    LABELS = {"app": "x", "role": "leader", "leasehold.dev/leader": "true"}

    def install(self, name, policy):
        """Creates the account `name`, and its Pods NAME-a and NAME-b."""
        world.server.account(name, "rbac.yaml", "rbac-notices.yaml")
        a, b = f"{name}-a", f"{name}-b"
        self.create_pod(a, name)
        self.create_pod(b, name)
        self.assertTrue(self.allows(a, b, relabel(x="y")))
        policy = policy.replace("default:reports", f"{NAMESPACE}:{name}").replace("leasehold-own-pod", name)
        world.server.kubectl("apply", "-f", "-", stdin=policy)
        wait_for(lambda: not self.allows(a, b, relabel(x="y")), "the policy in effect", 30)
        self.assertTrue(self.allows(a, a, {}), "a candidate reads its Pod by an empty patch")
        return a, b

    def lose_leader(self, name, a, b, keeps_label=True):
        """Returns b when it has the label."""
        (first,) = self.start(Ours, a, more=[world.Lock(name, "lease", a), "--label-pod=leasehold.dev/leader=true"])
        wait_for(lambda: self.is_labelled(a), "the first label", 30)
        first.crash()
        if not keeps_label:
            world.server.request("PATCH", f"{PODS}/{a}", {"metadata": {"labels": None}})
        (second,) = self.start(Ours, b, more=[world.Lock(name, "lease", b), "--label-pod=leasehold.dev/leader=true"])
        wait_for(lambda: self.is_labelled(b), "the second label", 60)
        return second

    def test_no_other_change(self):
        name = "own-pod"
        own, _ = self.install(name, POLICY.read_text())
        self.create_pod("sibling", name, self.LABELS)
        world.server.account("stranger", "rbac.yaml")
        self.create_pod("strange", "stranger", self.LABELS)
        removal = relabel(role=None)
        self.assertTrue(self.allows(own, own, relabel(role="leader")))
        self.assertTrue(self.allows(own, "sibling", removal))
        self.assertTrue(self.allows(ADMIN, "sibling", relabel(x="y")))
        self.assertFalse(self.allows(own, "strange", removal), "the Pod of another account")
        self.assertFalse(self.allows(name, own, relabel(role="leader")), "a token that belongs to no Pod")
        self.assertFalse(self.allows(name, "sibling", removal), "the same")

        owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "n", "uid": "u"}
        others = [{}, relabel(app=None), relabel(role="other"), relabel(role=None, app="y"), relabel(role=None, app=None),
                  relabel(**{"role": None, "leasehold.dev/leader": None, "x": "y"}), {**removal, "spec": {"containers": [{"name": "c", "image": "d"}]}}]
        others += [{"metadata": {**removal["metadata"], field: value}}
                   for field, value in (("annotations", {"a": "b"}), ("finalizers", ["a.b/c"]), ("ownerReferences", [owner]), ("generateName", "g"))]
        self.assertEqual([patch for patch in others if self.allows(own, "sibling", patch)], [])

    def test_the_new_leader_takes_the_label(self):
        a, b = self.install("takes", POLICY.read_text())
        second = self.lose_leader("takes", a, b)
        wait_for(lambda: not self.is_labelled(a), "the first label to go", 30)
        self.assertNotIn("denies", second.text())

    def test_a_policy_that_denies_the_repair(self):
        a, b = self.install("unrepaired", NO_REPAIR_POLICY.read_text())
        second = self.lose_leader("unrepaired", a, b)
        second.says("deploy/own-pod-policy.yaml")
        self.wait_renewals("unrepaired")
        self.assertEqual((second.text().count("denies"), self.is_labelled(a), self.is_labelled(b)), (1, True, True))

    def test_a_missing_label_is_no_denial(self):
        a, b = self.install("missing", NO_REPAIR_POLICY.read_text())
        second = self.lose_leader("missing", a, b, keeps_label=False)
        self.wait_renewals("missing")
        self.assertNotIn("denies", second.text())

    def wait_renewals(self, name):
        seen = set()
        wait_for(lambda: seen.add(world.server.lease(name)["spec"]["renewTime"]) or len(seen) > 3, "three renewals", 60)


class Injected(PodUsers):
    """Both policies as they are shipped, and the account that `inject` creates for deploy/app.yaml with a Service."""

    ACCOUNT = "reports-leasehold"
    SERVICE = "{apiVersion: v1, kind: Service, metadata: {name: reports}, spec: {selector: {app: reports}, ports: [{port: 80}]}}"
    IMAGE = {"spec": {"containers": [{"name": "c", "image": "other"}]}}
    COST = "controller.kubernetes.io/pod-deletion-cost"
    LABELS_DENIAL = "leasehold-labels-only"

    def inject(self, *pods):
        text = f"{(REPOSITORY / 'deploy/app.yaml').read_text()}---\n{self.SERVICE}\n"
        done = subprocess.run([LEASEHOLD, "inject", "--image=leasehold:test"], input=text, capture_output=True, text=True, check=True)
        world.server.kubectl("apply", "-f", "-", stdin=done.stdout)
        for pod in pods:
            self.create_pod(pod, self.ACCOUNT, {"app": "reports"})
        wait_for(lambda: self.allows(pods[0], pods[0], {}, "cannot patch"), "the Role in effect", 30)

    def enforce(self, policy, allows):
        """Until the end of the test. `allows` asks for a change that only this policy denies."""
        self.assertTrue(allows())
        world.server.kubectl("apply", "-f", policy)
        self.addCleanup(wait_for, allows, f"the end of {policy.name}", 30, 0.2)
        self.addCleanup(world.server.kubectl, "delete", "-f", policy)
        wait_for(lambda: not allows(), f"{policy.name} in effect", 30, 0.2)

    def enforce_both(self, a, b):
        self.inject(a, b)
        self.enforce(POLICY, lambda: self.allows(a, b, {}))
        self.enforce(LABELS_POLICY, lambda: self.allows(a, a, self.IMAGE, self.LABELS_DENIAL))

    def cost(self, value):
        return {"metadata": {"annotations": {self.COST: value}}}

    def test_own_pod_policy_covers_the_account(self):
        self.inject("covered")
        world.server.request("POST", PODS, {"metadata": {"name": "billing"}, "spec": {"containers": [{"name": "c", "image": "c"}]}})
        self.enforce(POLICY, lambda: self.allows("covered", "billing", self.IMAGE))
        self.assertTrue(self.allows("covered", "covered", relabel(x="y")), "a worker may patch its own Pod")

    def test_doctor_passes_under_both_policies(self):
        pod = "examined-a"
        self.enforce_both(pod, "examined-b")

        def label_finding(user):
            words = ["reports", "--label-pod=leasehold.dev/leader=true", f"--identity={pod}", "--kubeconfig", world.server.kubeconfig(user)]
            done = subprocess.run([*alone(), LEASEHOLD, "doctor", *words], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout)
            return next(line for line in done.stdout.splitlines() if " label: " in line)

        self.assertRegex(label_finding(pod), "^ok ")
        self.assertFalse(self.is_labelled(pod))
        self.assertRegex(label_finding("examined-b"), "^warn .* may only change the Pod in which it runs")

    def test_labels_only_denies_other_changes(self):
        pod = "denied-a"
        self.enforce_both(pod, "denied-b")
        world.server.request("PATCH", f"{PODS}/{pod}", {"metadata": {"annotations": {"kept": "1"}}})
        owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "n", "uid": "u"}
        changes = [self.IMAGE, {**self.IMAGE, **relabel(role="leader")}, {"spec": {"activeDeadlineSeconds": 1}}, self.cost("2"),
                   relabel(app="billing"), relabel(app=None), relabel(tier="billing"), relabel(tier=""), relabel(role="billing"),
                   relabel(role="leader", app="billing"), {"metadata": {"labels": None}}]
        changes += [{"metadata": {field: value}} for field, value in (
            ("annotations", {"a": "1"}), ("annotations", {"kept": "2"}), ("annotations", None), ("finalizers", ["a.b/c"]),
            ("ownerReferences", [owner]), ("generateName", "g"))]
        self.assertEqual([patch for patch in changes if self.allows(pod, pod, patch, self.LABELS_DENIAL)], [])
        self.assertTrue(self.allows(ADMIN, pod, self.IMAGE))

    def test_labels_only_allows_each_write_of_a_candidate(self):
        a, b = "writes-a", "writes-b"
        self.enforce_both(a, b)
        for key, value in (("leasehold.dev/leader", "true"), ("role", "leader")):
            label, unlabel = relabel(**{key: value}), relabel(**{key: None})
            writes = [label, unlabel, self.cost("1"), self.cost(None), {}]
            # A standby, a leader, and a Pod whose template has values of its own.
            for had, cost in ((None, None), (value, "1"), ("other", "100")):
                world.server.request("PATCH", f"{PODS}/{a}", {"metadata": {"labels": {key: had}, "annotations": {self.COST: cost}}})
                self.assertEqual([patch for patch in writes if not self.allows(a, a, patch, self.LABELS_DENIAL)], [], (key, had))

            world.server.request("PATCH", f"{PODS}/{b}", label)
            path = "/metadata/labels/" + key.replace("/", "~1")
            removal = [{"op": "test", "path": path, "value": value}, {"op": "remove", "path": path}]
            self.assertEqual(self.json_patch(a, b, removal), 200)

    def json_patch(self, user, pod, patch):
        """Returns the status code. kubectl would get the Pod first, which the account may not."""
        connection = world.server.connect()
        self.addCleanup(connection.close)
        connection.request("PATCH", f"{PODS}/{pod}", json.dumps(patch), {**world.server.headers(user), "Content-Type": "application/json-patch+json"})
        return connection.getresponse().status

    def test_labels_only_allows_a_failover_and_a_stop(self):
        a, b = "failover-a", "failover-b"
        self.enforce_both(a, b)

        def has_cost(pod):
            return self.COST in world.server.request("GET", f"{PODS}/{pod}")["metadata"].get("annotations", {})

        def lead(pod):
            """With a revision, it also reads its Pod by an empty patch."""
            (run,) = self.start(Ours, pod, more=[world.Lock("reports", "lease", pod), "--label-pod=leasehold.dev/leader=true", "--revision=1"])
            wait_for(lambda: self.is_labelled(pod) and has_cost(pod), f"label and cost of {pod}", 60)
            return run

        lead(a).crash()
        second = lead(b)
        wait_for(lambda: not self.is_labelled(a), "the lost leader's label to go", 30)
        second.terminate()
        wait_for(lambda: not self.is_labelled(b) and not has_cost(b), "label and cost to go", 30)
        ours = [e for e in world.server.asked("/pods/failover-") if e.get("userAgent", "").startswith("leasehold")]
        no_denials = {409, 504}  # a conflict, and a request whose client has ended or given it up
        self.assertEqual({e["responseStatus"]["code"] for e in ours} - no_denials, {200})
