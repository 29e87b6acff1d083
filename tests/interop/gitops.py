"""docs/gitops.md, and each tool's way back from the second step, on the real server with controllers and deploy/stay-wrapped-policy.yaml.

No Pod ever starts. Flux's own library applies the commits. Argo CD is imitated by kubectl, whose code it uses.

    tests/pytest tests/interop/gitops.py
"""
import base64
import contextlib
import json
import os
import re
import subprocess

import pytest
from interop import first_step, flux_applier, stay_wrapped
from interop.first_step import PATIENCE_S, run_printed_patch
from interop.inject import LEADER_LABEL, Application, manifest
from interop.realserver import REPOSITORY, ApiError
from support import BUILD
from support.manual import assert_shown, blocks_of
from support.process import wait_for

tools, server = first_step.tools, first_step.server
(PREPARATION,) = re.findall(r"(?ms)^## A preparatory commit.*?^```yaml\n(.*?)^```", (REPOSITORY / "docs/gitops.md").read_text())
SYNC_OPTIONS = "argocd.argoproj.io/sync-options"
FORBIDDEN = "rollingUpdate: Forbidden"
OF_A_CHART = """
metadata: {labels: {app.kubernetes.io/managed-by: Helm}}
spec: {template: {metadata: {labels: {app.kubernetes.io/instance: web}}}}
"""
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

    def sizes(self):
        return sorted(one["spec"]["replicas"] for one in self.items("replicasets", "apis/apps/v1") if one["spec"]["replicas"])

    def await_sizes(self, *sizes):
        self.settle()
        wait_for(lambda: self.sizes() == list(sizes), lambda: f"ReplicaSets of {sizes} Pods, not {self.sizes()}", PATIENCE_S, 0.1)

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


def fences(page, heading):
    section = (REPOSITORY / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [block.text for block in blocks_of(page, section) if block.language == "sh"]


class Shell:
    """Runs the manual's commands for the application `web`, whose chart is in `folder`."""

    def __init__(self, app, folder, helm="false"):
        self.app, self.folder, self.helm = app, folder, helm

    def run(self, commands):
        """Returns their stderr."""
        server, namespace = self.app.server, self.app.namespace
        names = {r"REGISTRY/leasehold:[\d.]+": "leasehold:test", "reports(-worker)?": "web", r"\./chart": "./web", "(?<=[ =])shop": namespace}
        for theirs, ours in names.items():
            commands = re.sub(theirs, ours, commands)
        script = f"""kubectl() {{ {server.programs}/kubectl --cache-dir={server.folder}/kube-cache --namespace={namespace} "$@"; }}
                     helm() {{ {self.helm} "$@"; }}
                     {commands}"""
        environment = {"HOME": str(self.folder), "KUBECONFIG": str(server.kubeconfig()), "PATH": f"{BUILD.resolve()}:{os.environ['PATH']}",
                       "LEASEHOLD_NAMESPACE": namespace}
        done = subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=self.folder, env=environment, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        if done.returncode:
            raise RuntimeError(done.stderr)
        return done.stderr


def without_wait(fence):
    """No kubelet runs, so `kubectl rollout status` would not return."""
    return fence.split(" &&\n")[0]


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


HOOK = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "drop-database", "annotations": {"helm.sh/hook": "pre-delete"}},
        "spec": {"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "web", "image": "web:1.0"}]}}}}
CRD = first_step.named("CustomResourceDefinition", {
    "group": "example.com", "scope": "Namespaced", "names": {"kind": "Report", "plural": "reports"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}],
}, "reports.example.com", "apiextensions.k8s.io/v1")


def committed_chart(shell):
    shell.run(*fences("docs/gitops.md", "Commit a chart"))
    return (shell.folder / "web.yaml").read_text()


def test_a_committed_chart_has_its_crds_and_runs_no_hook(server, tools, tmp_path):
    app = Flux(server)
    chart = stay_wrapped.Chart(app, f"{tools}/bin/helm3", tmp_path)
    chart.write(f"{app.original}\n---\n{json.dumps(HOOK)}")
    (tmp_path / "web/crds").mkdir()
    (tmp_path / "web/crds/report.yaml").write_text(json.dumps(CRD))

    applied = app.sync(committed_chart(Shell(app, tmp_path, chart.program)))
    assert not app.items("jobs", "apis/batch/v1")
    assert "reports.example.com created" in applied
    app.wrapped_pod()


@pytest.mark.parametrize("helm", ["helm3", "helm4"])
def test_flux_takes_over_all_fields_from_helm(server, tools, tmp_path, helm):
    app = Flux(server)
    chart = stay_wrapped.Chart(app, f"{tools}/bin/{helm}", tmp_path)
    shell = Shell(app, tmp_path, chart.program)
    chart.write(app.original.replace("command: [web]", "command: [web]\n        env: [{name: DROPPED, value: later}]"))
    chart.upgrade()
    app.pod()

    pods, commit = app.settle(), committed_chart(shell)
    shell.run(*fences("docs/gitops.md", "From Helm to Flux"))
    assert app.settle() == pods
    run_printed_patch(app)
    app.roll_out(commit, "Recreate", 1)
    assert "DROPPED" in str(app.wrapped_pod())

    chart.write(app.original.replace('debug: "no", ', ""))
    app.sync(committed_chart(shell))
    assert "DROPPED" not in str(app.deployment()["spec"])
    assert "debug" not in app.items("configmaps")[0]["data"]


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


# ---- a failed second step: its Pods never get ready -----------------------------------------------------------------


def check_way_back(app, shell, rollback):
    """The rollback alone leaves the Deployment stuck."""
    wait_for(lambda: len(app.sizes()) == 2, "a second ReplicaSet", PATIENCE_S, 0.1)
    sizes = app.sizes()
    rollback()
    app.settle()
    assert (app.deployment()["spec"]["replicas"], app.sizes()) == (1, sizes)

    shell.run(*fences("docs/reference/inject.md", "A failed second step"))
    app.await_sizes(1)


def test_the_way_back_with_flux(server, tmp_path):
    app = Flux(server)
    app.edit(OF_A_CHART)  # otherwise both steps have the same ReplicaSet
    app.sync(app.inject(app.original))
    app.first()
    app.sync(app.inject(app.original, "--replicas=3"))
    check_way_back(app, Shell(app, tmp_path), lambda: app.sync(app.inject(app.original)))
    app.second("web:2.0")


def test_the_way_back_with_kubectl(server, tmp_path):
    app = Repository(server)
    shell, file = Shell(app, tmp_path), tmp_path / "app.yaml"
    first, second = map(without_wait, fences("docs/reference/inject.md", "Without the cluster"))
    file.write_text(app.original)
    shell.run(first)
    wait_for(lambda: app.is_rolled_out(1), "the first step", PATIENCE_S, 0.1)
    pods = app.settle()

    shell.run(second)  # with no other change, it needs no second ReplicaSet
    app.await_sizes(3)
    shell.run(first)
    app.await_sizes(1)

    file.write_text(app.original.replace("web:1.0", "web:broken"))
    shell.run(second)
    file.write_text(app.original)
    check_way_back(app, shell, lambda: shell.run(first))
    assert pods[0] in app.settle()


def after_first_step(server, folder):
    """Returns the application, its shell, and the command of the guide."""
    app = Repository(server)
    shell, command = Shell(app, folder), without_wait(fences("docs/inject.md", "Convert your Deployment")[1])
    (folder / "app.yaml").write_text(app.original)
    app.kubectl("apply", "-f", folder / "app.yaml")
    app.pod()
    shell.run(command)
    app.wrapped_pod()
    wait_for(lambda: app.is_rolled_out(1), "the first step", PATIENCE_S, 0.1)
    return app, shell, command


def test_one_replica_is_the_way_back_of_the_guide(server, tmp_path):
    app, shell, command = after_first_step(server, tmp_path)
    (tmp_path / "app.yaml").write_text(app.original.replace("web:1.0", "web:broken"))
    shell.run(command)
    wait_for(lambda: len(app.sizes()) == 2, "a second ReplicaSet", PATIENCE_S, 0.1)

    (tmp_path / "app.yaml").write_text(app.original)
    shell.run(command.replace("--replicas 3", "--replicas 1"))
    app.settle()
    wait_for(lambda: app.is_rolled_out(1), lambda: f"one Pod: {app.deployment()['status']}", PATIENCE_S, 0.1)
    assert app.deployment()["spec"]["template"]["spec"]["containers"][0]["image"] == "web:1.0"


def test_outlive_needs_only_the_command_of_its_page(server, tmp_path):
    app, shell, _ = after_first_step(server, tmp_path)
    printed = shell.run(fences("docs/outlive.md", "In a cluster")[0].partition("&&")[0])
    pod = app.deployment()["spec"]["template"]["spec"]
    assert "--outlive=15m" in pod["containers"][0]["command"]
    assert "kubectl create" not in printed and not any("secret" in volume for volume in pod["volumes"])


def test_a_key_file_prints_the_commands_of_its_page(server, tmp_path):
    _, shell, _ = after_first_step(server, tmp_path)
    printed = shell.run(*fences("docs/reference/outlive.md", "A key file"))
    assert_shown("docs/reference/outlive.md", "commands", printed.replace("web", "reports"))


def test_the_key_of_outlive_is_changed(server, tmp_path):
    app = Repository(server)
    app.apply(app.original)
    app.pod()
    app.kubectl("create", "secret", "generic", "web-outlive", "--from-literal=key=0123456789abcdef")
    app.kubectl("annotate", "secret/web-outlive", "helm.sh/resource-policy=keep")

    Shell(app, tmp_path).run(*fences("docs/reference/outlive.md", "Change the key"))
    secret = json.loads(app.kubectl("get", "secret/web-outlive", "-o", "json"))
    assert len(base64.b64decode(base64.b64decode(secret["data"]["key"]))) == 32
    assert secret["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep"}
    wait_for(lambda: len(app.sizes()) == 2, "the rollout", PATIENCE_S, 0.1)


class Release(Repository):
    """A chart after its first step."""

    def __init__(self, server, program, folder):
        super().__init__(server)
        self.edit(OF_A_CHART)
        self.chart, self.shell = stay_wrapped.Chart(self, program, folder), Shell(self, folder, program)
        self.chart.inject()
        wait_for(lambda: self.is_rolled_out(1), "the first step", PATIENCE_S, 0.1)

        with_helm3, _, with_helm4 = fences("docs/helm.md", "Convert the release")
        self.second_step = without_wait(with_helm4 if self.chart.is_4 else with_helm3)

    def fail_second_step(self, flags=""):
        with pytest.raises(RuntimeError, match=r"deadline exceeded|timed out"):
            self.shell.run(f"{self.second_step} --timeout=2s {flags}")


@pytest.mark.parametrize("helm", ["helm3", "helm4"])
def test_the_way_back_with_helm(server, tools, tmp_path, helm):
    app = Release(server, f"{tools}/bin/{helm}", tmp_path)
    app.fail_second_step()
    check_way_back(app, app.shell, lambda: app.shell.run("helm rollback -n shop reports 1"))

    app.chart.write(app.original.replace("web:1.0", "web:2.0"))
    app.chart.inject("--replicas=3")
    wait_for(lambda: app.is_rolled_out(3), "a later upgrade", PATIENCE_S, 0.1)


@pytest.mark.parametrize("helm", ["helm3", "helm4"])
def test_one_replica_is_the_way_back_with_helm(server, tools, tmp_path, helm):
    app = Release(server, f"{tools}/bin/{helm}", tmp_path)
    app.fail_second_step()
    app.shell.run(app.second_step.replace("--replicas=3", "--replicas=1").replace(" --wait", ""))
    app.settle()
    wait_for(lambda: app.is_rolled_out(1), lambda: f"one Pod: {app.deployment()['status']}", PATIENCE_S, 0.1)


def test_atomic_is_safe_after_a_second_step_with_one_replica(server, tools, tmp_path):
    app = Release(server, f"{tools}/bin/helm3", tmp_path)
    app.shell.run(app.second_step.replace("--replicas=3", "--replicas=1") + " --atomic")
    app.fail_second_step("--atomic")
    app.await_sizes(1)
