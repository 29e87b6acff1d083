"""docs/gitops.md on the real server with controllers and deploy/stay-wrapped-policy.yaml. No Pod ever starts.

Flux's own library applies the commits. Argo CD is imitated by kubectl, whose code it uses.

    tests/pytest tests/interop/gitops.py
"""
import contextlib
import json
import re
import subprocess

import pytest
from interop import first_step, flux_applier, stay_wrapped
from interop.first_step import PATIENCE_S, run_printed_patch
from interop.inject import LEADER_LABEL, Application, manifest
from interop.realserver import REPOSITORY, ApiError
from support.process import wait_for

tools, server = first_step.tools, first_step.server
(PREPARATION,) = re.findall(r"(?ms)^## A preparatory commit.*?^```yaml\n(.*?)^```", (REPOSITORY / "docs/gitops.md").read_text())
SYNC_OPTIONS = "argocd.argoproj.io/sync-options"
FORBIDDEN = "rollingUpdate: Forbidden"
READY = {"status": {"conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}


@pytest.fixture(scope="module", autouse=True)
def policy(server):
    server.kubectl("apply", "-f", stay_wrapped.POLICY)
    app = stay_wrapped.App(server, "Deployment")
    app.apply(app.inject(app.original))
    wait_for(app.is_protected, "the policy to take effect", PATIENCE_S)


class Repository(first_step.App):
    """`original` is the source, and sync() applies a commit."""

    def __init__(self, server):
        Application.__init__(self, server, f"git-{next(first_step.NUMBERS)}", "Deployment/web")
        self.original = manifest("web")

    def edit(self, patch):
        *others, deployment = self.original.split("\n---\n")
        self.original = "\n---\n".join([*others, self.kubectl("patch", "--local", "--type=merge", "-p", patch, "-o", "yaml", "-f", "-", stdin=deployment)])

    def deployment(self):
        return self.items("deployments", "apis/apps/v1")[0]

    def selects_leader(self):
        return LEADER_LABEL in self.items("services")[0]["spec"]["selector"]

    def begin(self):
        self.sync(self.original)
        self.pod()

    def settle(self):
        """Returns the ids of the Pods, once the controller has seen the last change."""
        wait_for(lambda: (now := self.deployment())["status"].get("observedGeneration") == now["metadata"]["generation"], "the controller", PATIENCE_S)
        return [pod["metadata"]["uid"] for pod in self.items("pods")]

    def prepare(self):
        pods = self.settle()
        self.edit(PREPARATION)
        self.sync(self.original)
        assert self.settle() == pods
        assert len(self.items("replicasets", "apis/apps/v1")) == 1

    def is_rolled_out(self, replicas):
        """Also reports each Pod as ready, in place of a kubelet."""
        for pod in self.items("pods"):
            with contextlib.suppress(ApiError):  # it is gone
                self.server.request("PATCH", f"/api/v1/namespaces/{self.namespace}/pods/{pod['metadata']['name']}/status", READY, timeout_s=60)
        status = self.deployment()["status"]
        return all(status.get(field) == replicas for field in ("replicas", "updatedReplicas", "availableReplicas"))

    def roll_out(self, commit, strategy, replicas, image="web:1.0"):
        uid = self.deployment()["metadata"]["uid"]
        self.sync(commit)
        self.settle()
        wait_for(lambda: self.is_rolled_out(replicas), lambda: f"the rollout: {self.deployment()['status']}", PATIENCE_S, 0.1)
        now = self.deployment()
        container = now["spec"]["template"]["spec"]["containers"][0]
        assert (now["metadata"]["uid"], now["spec"]["strategy"]["type"], container["image"]) == (uid, strategy, image)
        assert container["command"][0] == "/.leasehold/bin/leasehold" and self.selects_leader()

    def first(self):
        self.roll_out(self.inject(self.original), "Recreate", 1)
        self.wrapped_pod()

    def second(self, image="web:1.0"):
        self.roll_out(self.inject(self.original.replace("web:1.0", image), "--replicas=3"), "RollingUpdate", 3, image)

    def update_and_revert(self, replicas_after_revert):
        self.second("web:2.0")
        self.second()
        self.roll_out(self.inject(self.original), "Recreate", replicas_after_revert)
        with pytest.raises(RuntimeError, match=f"{stay_wrapped.UNWRAPS}|{stay_wrapped.STANDBYS}"):
            self.sync(self.original)
        assert self.selects_leader()
        self.second()


class Flux(Repository):
    force = False

    def sync(self, commit):
        words = f"-config={self.server.kubeconfig()}", f"-namespace={self.namespace}", f"-force={self.force}"
        done = subprocess.run([flux_applier.built(), *words], input=commit, capture_output=True, text=True, check=False)
        if done.returncode:
            raise RuntimeError(done.stderr)
        return done.stdout


class Argo(Repository):
    """An Application with ServerSideApply=true."""

    def apply_as_argo(self, objects, *words):
        self.send(first_step.text_of(*objects), "apply", "--field-manager=argocd-controller", "--validate=false", *words)

    def sync(self, commit):
        objects = self.read(commit)
        deployment = objects.pop(self.workload)
        options = deployment["metadata"].get("annotations", {}).get(SYNC_OPTIONS, "").split(",")
        self.apply_as_argo(objects.values(), "--server-side", "--force-conflicts")
        self.apply_as_argo([deployment], *([] if "ServerSideApply=false" in options else ["--server-side", "--force-conflicts"]))

    def server_side_diff(self, commit):
        self.apply_as_argo([self.read(commit)[self.workload]], "--server-side", "--force-conflicts", "--dry-run=server")


# ---- Flux -----------------------------------------------------------------------------------------------------------


def test_flux_converts_after_the_preparatory_commit(server):
    app = Flux(server)
    app.force = True
    app.begin()
    app.prepare()
    with pytest.raises(RuntimeError, match=f"{stay_wrapped.SKIPS}|{stay_wrapped.NO_POD}"):  # both steps in one sync
        app.sync(app.inject(app.original, "--replicas=3"))
    app.first()
    app.second()
    assert "configured" not in app.sync(app.inject(app.original, "--replicas=3"))
    app.update_and_revert(replicas_after_revert=1)


def test_flux_needs_all_of_the_preparatory_commit(server):
    app = Flux(server)
    app.begin()
    app.edit(PREPARATION[PREPARATION.index("spec:"):])
    assert "configured" not in app.sync(app.original)
    with pytest.raises(RuntimeError, match=FORBIDDEN):
        app.sync(app.inject(app.original))
    assert not app.selects_leader()

    app.force, uid = True, app.deployment()["metadata"]["uid"]
    app.sync(app.inject(app.original))
    assert app.deployment()["metadata"]["uid"] != uid


def test_flux_needs_no_preparation_for_recreate(server):
    app = Flux(server)
    app.edit("spec: {strategy: {type: Recreate}}")
    app.begin()
    app.first()


def test_the_revert_of_an_unfinished_second_step_waits_for_its_replica_set(server):
    app = Flux(server)
    app.edit("metadata: {labels: {app.kubernetes.io/managed-by: Helm}}")  # otherwise both steps have the same ReplicaSet
    app.sync(app.inject(app.original))
    app.first()
    app.sync(app.inject(app.original, "--replicas=3"))
    wait_for(lambda: app.deployment()["status"].get("updatedReplicas") == 3, "the Pods of the second step", PATIENCE_S)
    app.sync(app.inject(app.original))
    app.settle()
    (second,) = (one for one in app.items("replicasets", "apis/apps/v1") if "readyz?worker" in str(one["spec"]))
    assert second["spec"]["replicas"] == 3
    app.kubectl("delete", "replicaset", second["metadata"]["name"])
    wait_for(lambda: app.is_rolled_out(1), "the revert", PATIENCE_S, 0.1)


def test_flux_takes_over_from_helm_with_the_patch(server):
    app = Flux(server)
    app.send(app.original, "create", "--field-manager=helm", "--validate=false")
    app.begin()
    run_printed_patch(app)
    app.first()


# ---- Argo CD --------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("own", [{}, {SYNC_OPTIONS: "Prune=false"}], ids=["plain", "own options"])
def test_argo_converts_without_preparation(server, own):
    app = Argo(server)
    app.edit(json.dumps({"metadata": {"annotations": own}}))
    app.begin()
    app.first()
    app.second()
    assert {key: value for key, value in app.deployment()["metadata"]["annotations"].items() if "sync-option" in key} == own
    if not own:
        app.update_and_revert(replicas_after_revert=3)


def test_a_server_side_diff_needs_the_preparatory_commit(server):
    app = Argo(server)
    app.begin()
    with pytest.raises(RuntimeError, match=FORBIDDEN):
        app.server_side_diff(app.inject(app.original))
    app.prepare()
    app.server_side_diff(app.inject(app.original))
    app.first()
