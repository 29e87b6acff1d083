"""Candidates on the real server with what deploy/rbac*.yaml grant, less one verb: each names what is missing, and goes on once it is there.

Each test has a lock of each kind and an account of its own for it. Without `watch` they poll; without `patch` and `create` of
rbac-notices.yaml they lead and tell nobody.
"""
import subprocess

import pytest
from interop import stages_world as world
from interop.realserver import ADMIN, NAMESPACE, REPOSITORY, ApiError
from interop.stages_world import SECOND, WHOLE, Ours, Program, Stage, boot_ns, standing
from support import LEASEHOLD
from support.process import wait_for

pytestmark = pytest.mark.usefixtures("real_server")

RESOURCES = {"lease": ("coordination.k8s.io", "leases"), "configmap": ("", "configmaps")}


class Bare(Program):
    """`leasehold candidate`: no work, events on stdout."""

    def __init__(self, name, folder, settings, lock):
        self.lock = lock
        super().__init__(name, folder, standing("candidate", name, settings, lock))


def complaints(run):
    """What it said, but for its worker's life."""
    return [line for line in run.text().splitlines() if "started the worker" not in line]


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


class OwnPod(Stage):
    """own-pod-policy.yaml, beside rbac-notices.yaml."""

    def patch(self, pod, user):
        """Whether the server lets an account change this Pod."""
        try:
            world.server.request("PATCH", f"/api/v1/namespaces/{NAMESPACE}/pods/{pod}", {"metadata": {"labels": {"role": "leader"}}}, user=user)
        except ApiError as error:
            self.assertIn("may only change the Pod in which it runs", str(error))
            return False
        return True

    def test_no_other_pod(self):
        name, server = "own-pod", world.server
        server.account(name, "rbac.yaml", "rbac-notices.yaml")
        for pod in ("own", "other"):
            body = {"metadata": {"name": pod}, "spec": {"serviceAccountName": name, "containers": [{"name": "c", "image": "c"}]}}
            uid = server.request("POST", f"/api/v1/namespaces/{NAMESPACE}/pods", body)["metadata"]["uid"]
            server.tokens[pod] = server.kubectl("create", "token", name, "--bound-object-kind=Pod", f"--bound-object-name={pod}", f"--bound-object-uid={uid}").strip()
        self.assertTrue(self.patch("other", user="own"))
        policy = (REPOSITORY / "deploy/own-pod-policy.yaml").read_text()
        server.kubectl("apply", "-f", "-", stdin=policy.replace("default:reports", f"{NAMESPACE}:{name}"))
        self.addCleanup(server.kubectl, "delete", "-f", REPOSITORY / "deploy/own-pod-policy.yaml")
        wait_for(lambda: not self.patch("other", user="own"), "the policy in effect", 30)
        self.assertTrue(self.patch("own", user="own"))
        self.assertFalse(self.patch("own", user=name), "a token that belongs to no Pod")
        self.assertTrue(self.patch("other", user=ADMIN))
