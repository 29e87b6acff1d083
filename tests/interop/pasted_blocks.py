"""Pastes the manual's blocks into bash and zsh. If the reader's names differ from ours, a block works or stops before it does harm.

The reader has the kuberc that Kubernetes suggests. kubectl 1.29 and 1.33 ignore that file.
"""
import json
from collections.abc import Iterator
from typing import Any

import pytest
from interop.controllers import MISSING_IMAGE, PATIENCE_S, Kubelet, can_start, cluster_with_pods
from interop.guide_user import Done, User
from interop.realserver import REPOSITORY, programs
from support.manual import blocks_of
from support.paste import SHELLS
from support.process import wait_for

CONVERSION = "inject.md", "leasehold inject --live"
KUBERC = {"apiVersion": "kubectl.config.k8s.io/v1beta1", "kind": "Preference", "defaults": [
    {"command": "apply", "options": [{"name": "server-side", "default": "true"}]},
    {"command": "delete", "options": [{"name": "interactive", "default": "true"}]}]}
each_shell = pytest.mark.parametrize("shell", SHELLS)
# Helm is slow to start, so each version gets one shell.
each_tool = pytest.mark.parametrize(("tool", "shell"), [("kubectl", "bash"), ("kubectl", "zsh"), ("helm3", "zsh"), ("helm4", "bash")])


class Reader(User):
    """Its Pods do not have the manual's label."""

    def __init__(self, kubelet: Kubelet, shell: str, tool: str = "kubectl") -> None:
        self.shell, self.service = shell, "reports"
        super().__init__(kubelet, tool)
        (self.folder / ".kube").mkdir(exist_ok=True)
        (self.folder / ".kube/kuberc").write_text(json.dumps(KUBERC))

    def manifests(self) -> list[Any]:
        service, *others = json.loads(json.dumps(super().manifests()).replace('"app":', '"app.kubernetes.io/name":'))
        service["metadata"]["name"] = self.service
        return [service, *others]

    def use(self, kubectl: str) -> None:
        (self.folder / "kubectl").symlink_to(programs(kubectl) / kubectl)

    def blocks(self, page: str, part: str) -> list[str]:
        return [block.text for block in blocks_of(page, (REPOSITORY / "docs" / page).read_text()) if part in block.text]

    def block(self, page: str, part: str) -> str:
        return self.blocks(page, part)[0]

    def paste(self, text: str) -> Done:
        text = text.replace("REGISTRY/", "").replace("-n shop", f"-n {self.namespace}").replace("=shop", f"={self.namespace}")
        with self.kubelet.ending_pods(self.namespace):
            return self.type(text, self.shell)

    def follow(self, page: str, part: str) -> Done:
        return self.paste(self.block(page, part))

    def removal(self) -> str:
        return self.block("operating.md" if self.tool == "kubectl" else "helm.md", "--cascade=foreground").replace(" --wait", "")

    def pods(self) -> set[str]:
        return {pod["metadata"]["name"] for pod in self.items("Pod") if "deletionTimestamp" not in pod["metadata"]}

    def assert_stops(self, text: str, error: str) -> None:
        def state() -> object:
            return self.pods(), self.workload()["spec"]

        before = state()
        done = self.paste(text)
        assert done.returncode != 0 and error in done.stderr and "successfully" not in done.stdout, self.story()
        assert state() == before, self.story()

    def assert_one_worker(self) -> None:
        self.settle()
        assert len(self.kubelet.take_peak(self.namespace)) == 1, self.story()

    def assert_removes(self) -> None:
        self.must(self.paste(self.removal()))
        self.assert_one_worker()
        assert not self.is_converted()
        assert self.find("Service", self.service)["spec"]["selector"] == self.workload()["spec"]["selector"]["matchLabels"]
        assert not self.must(self.kubectl("get roles,rolebindings,serviceaccounts -o name")).stdout


@pytest.fixture(scope="module")
def kubelet() -> Iterator[Kubelet]:
    with cluster_with_pods() as started:
        yield started


def test_the_kuberc_takes_effect_and_accepts_our_manifests(kubelet: Kubelet) -> None:
    reader = Reader(kubelet, "bash")
    files = "deploy/stay-wrapped-policy.yaml", "deploy/deployment.yaml", "examples/camel/deployment.yaml", "examples/celery/beat.yaml"
    done = reader.must(reader.type("kubectl apply -n default --dry-run=server" + "".join(f" -f {REPOSITORY / file}" for file in files)))
    assert all("serverside-applied" in line for line in done.stdout.splitlines()), done.stdout
    assert "cancelled" in reader.must(reader.kubectl(f"delete namespace {reader.namespace}")).stdout


@pytest.mark.parametrize(("kubectl", "shell", "installed_by"), [
    ("kubectl", "bash", "--server-side=false"), ("kubectl", "zsh", "--server-side"),
    ("kubectl-1.29", "zsh", "--server-side=false"), ("kubectl-1.33", "bash", "--server-side=false")])
def test_the_usual_path(kubelet: Kubelet, kubectl: str, shell: str, installed_by: str) -> None:
    reader = Reader(kubelet, shell)
    reader.use(kubectl)
    reader.must(reader.kubectl(f"apply -f app.yaml {installed_by}"))
    reader.settle()
    for _ in "first step", "second step":
        reader.must(reader.follow(*CONVERSION))
        reader.settle()
    assert reader.has_standbys()
    reader.assert_removes()


def test_the_block_without_a_command_adds_the_standbys_in_its_second_run(kubelet: Kubelet) -> None:
    reader = Reader(kubelet, "bash")
    reader.install()
    block = reader.block("inject.md", "daemon off;")
    reader.must(reader.paste(f"{block}\n{block}"))
    reader.settle()
    assert reader.has_standbys(), reader.story()


def test_the_removal_after_a_conversion_on_the_server_side(kubelet: Kubelet) -> None:
    """An apply on the client side would keep the Service's selector here."""
    reader = Reader(kubelet, "bash")
    reader.flags += ["--server-side", "--force-conflicts"]
    reader.convert()
    reader.assert_removes()


@pytest.mark.parametrize(("tool", "shell"), [("helm3", "zsh"), ("helm4", "bash")])
def test_the_removal_with_helm(kubelet: Kubelet, tool: str, shell: str) -> None:
    reader = Reader(kubelet, shell, tool)
    reader.convert()
    reader.assert_removes()


@each_tool
def test_a_removal_stops_at_another_name_and_in_another_folder(kubelet: Kubelet, tool: str, shell: str) -> None:
    reader = Reader(kubelet, shell, tool)
    reader.convert()
    reader.assert_stops(reader.removal().replace("deployment reports", "deployment other"), "NotFound")
    reader.assert_stops(f"mkdir other && cd other\n{reader.removal()}", "app.yaml" if tool == "kubectl" else "./chart")
    reader.assert_one_worker()


@each_shell
def test_a_rejected_step_reports_no_success(kubelet: Kubelet, shell: str) -> None:
    reader = Reader(kubelet, shell)
    reader.flags = ["--server-side"]
    reader.install()
    step = reader.block(*CONVERSION).replace("--server-side=false", "--server-side --force-conflicts")
    for _ in "first step", "second step":
        reader.assert_stops(step, "rollingUpdate")


@each_shell
def test_without_a_manifest(kubelet: Kubelet, shell: str) -> None:
    reader = Reader(kubelet, shell)
    reader.service = "reports-http"
    reader.install()
    save, step, *_ = reader.blocks("reference/inject.md", "kubectl get deployment/reports service/reports")
    for block in save, step:
        reader.assert_stops(block, "NotFound")
    assert not (reader.folder / "original.yaml").exists()

    save, step = (block.replace("service/reports", "service/reports-http") for block in (save, step))
    reader.must(reader.paste(save))
    for replicas in 1, 3:
        reader.must(reader.paste(step))
        reader.assert_one_worker()
        assert reader.is_converted() and len(reader.pods()) == replicas
    assert "leasehold.dev/leader" in reader.find("Service", "reports-http")["spec"]["selector"]

    reader.must(reader.paste(reader.removal().replace("app.yaml", "original.yaml")))
    reader.assert_one_worker()
    assert not reader.is_converted()


@each_shell
def test_the_way_back_from_a_failed_second_step(kubelet: Kubelet, shell: str) -> None:
    reader = Reader(kubelet, shell)
    reader.must(reader.inject())
    reader.settle()
    reader.tag = MISSING_IMAGE
    reader.must(reader.inject("--replicas=3"))
    wait_for(lambda: not all(map(can_start, reader.items("Pod"))), "the new Pods", PATIENCE_S, 0.1)

    reader.tag = "1"
    reader.must(reader.inject())
    reader.await_controllers()
    assert "annotated" in reader.must(reader.follow("reference/inject.md", "desired-replicas-")).stdout
    with kubelet.ending_pods(reader.namespace):
        wait_for(lambda: all(map(can_start, reader.items("Pod"))), "the end of the new Pods", PATIENCE_S, 0.1)
    again = reader.follow("reference/inject.md", "desired-replicas-")
    has_finished_meanwhile = "(NotFound): replicasets" in again.stderr  # the controller then deletes the failed ReplicaSet
    assert again.returncode == 0 or has_finished_meanwhile, reader.story()
    reader.settle()
    assert len(reader.pods()) == 1, reader.story()


@each_shell
def test_the_pods_are_deleted_with_a_foreign_lease(kubelet: Kubelet, shell: str) -> None:
    reader = Reader(kubelet, shell)
    reader.convert()
    old, block = reader.pods(), reader.block("troubleshooting.md", "kubectl delete lease")
    reader.server.request("POST", f"/apis/coordination.k8s.io/v1/namespaces/{reader.namespace}/leases", {"metadata": {"name": "reports"}})
    reader.must(reader.paste(block))
    assert not old & reader.pods()

    reader.settle()
    reader.assert_stops(block, "NotFound")


@each_shell
def test_camels_switch_uses_the_lease_of_the_application(kubelet: Kubelet, shell: str) -> None:
    reader = Reader(kubelet, shell)
    create, unlabel = reader.block("camel.md", '"provider": "camel"'), reader.block("camel.md", "provider-")
    held_back = "kubectl get leases -l provider=camel -o name"
    assert reader.paste(create).returncode != 0, "deployment.yaml is missing"

    (reader.folder / "deployment.yaml").write_text((REPOSITORY / "examples/camel/deployment.yaml").read_text().replace("shop", "billing"))
    done = reader.must(reader.paste(f"{create}\n{held_back}\n{unlabel}\n{held_back}"))
    assert done.stdout.splitlines() == [f"lease.coordination.k8s.io/billing{event}" for event in (" created", "", " unlabeled")]


@pytest.mark.parametrize(("tool", "shell"), [("kubectl", "bash"), ("helm3", "zsh")])
def test_uninstall(kubelet: Kubelet, tool: str, shell: str) -> None:
    reader = Reader(kubelet, shell, tool)
    reader.convert()
    reader.must(reader.type(f"kubectl config set-context --current --namespace={reader.namespace}"))
    block = reader.block("reference/kubernetes.md", "helm uninstall")
    if tool == "kubectl":
        instead = "kubectl delete -f app.yaml --ignore-not-found --interactive=false"
        assert f"`{instead}`" in (REPOSITORY / "docs/reference/kubernetes.md").read_text()
        block = block.replace("helm uninstall reports", instead)

    reader.assert_stops(block.replace("deployment reports", "deployment other"), "NotFound")
    reader.must(reader.paste(block))
    assert not reader.kubectl("get deployments,services,roles,rolebindings,serviceaccounts -o name").stdout


def test_the_protection_of_the_lease_stops_without_the_secret(kubelet: Kubelet) -> None:
    reader = Reader(kubelet, "zsh")
    block = reader.block("reference/outlive.md", "resource-policy=keep")
    lease = {"metadata": {"name": "reports", "labels": {"applyset.kubernetes.io/part-of": "reports"}}}
    reader.server.request("POST", f"/apis/coordination.k8s.io/v1/namespaces/{reader.namespace}/leases", lease)
    done = reader.paste(block)
    assert done.returncode != 0 and "unlabeled" not in done.stdout

    reader.must(reader.kubectl("create secret generic reports-outlive"))
    assert "reports unlabeled" in reader.must(reader.paste(block)).stdout


def test_the_kubeconfig_of_a_job(kubelet: Kubelet) -> None:
    """No controller fills the Secret here."""
    reader = Reader(kubelet, "zsh")
    reader.must(reader.follow("jobs.md", "serviceaccount report"))
    token = reader.must(reader.type("kubectl create -n default token report")).stdout.strip()
    reader.server.request("PATCH", "/api/v1/namespaces/default/secrets/report", {"stringData": {"token": token}})
    reader.must(reader.follow("jobs.md", ">report.kubeconfig"))
    reader.must(reader.type("leasehold run report --kubeconfig report.kubeconfig -- true"))
