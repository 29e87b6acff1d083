"""What the manual says of updates beyond the usual one, on the real server with the real controllers.

    tests/pytest tests/interop/update_blocks.py
"""
import json
import re
from collections.abc import Iterator
from typing import Any

import pytest
import yaml
from interop.controllers import PATIENCE_S, Kubelet, cluster_with_pods, lock_of
from interop.guide_user import TOOLS
from interop.pasted_blocks import CONVERSION, Reader
from interop.realserver import REPOSITORY
from support.process import wait_for

REFERENCE = "reference/inject.md"
each_helm = pytest.mark.parametrize("helm", ["helm3", "helm4"])


@pytest.fixture(scope="module")
def kubelet() -> Iterator[Kubelet]:
    with cluster_with_pods() as started:
        yield started


def may(reader: Reader, account: str, action: str) -> bool:
    return reader.kubectl(f"auth can-i {action} --as=system:serviceaccount:{reader.namespace}:{account}").returncode == 0


# ---- two workloads ----


def with_mailer(kubelet: Kubelet, tool: str) -> Reader:
    reader = Reader(kubelet, "zsh", tool)
    reader.more_objects = json.loads(json.dumps(reader.manifests()).replace("reports", "mailer"))
    reader.install()
    return reader


def assert_converts_both(reader: Reader, block: str) -> None:
    for tag, replicas in ("1", 1), ("1", 3), ("2", 3):
        reader.tag = tag
        reader.must(reader.paste(block))
        reader.settle()
        assert sorted(str(lock_of(pod)) for pod in reader.items("Pod")) == ["lease/mailer"] * replicas + ["lease/reports"] * replicas
        assert len(reader.kubelet.take_peak(reader.namespace)) == 2, reader.story()
    assert all(one["spec"]["selector"].get("leasehold.dev/leader") for one in reader.items("Service")), reader.story()


@pytest.mark.parametrize("kubectl", ["kubectl", "kubectl-1.29"])
def test_two_workloads_with_kubectl(kubelet: Kubelet, kubectl: str) -> None:
    reader = with_mailer(kubelet, "kubectl")
    reader.use(kubectl)
    block = reader.block(REFERENCE, "--live --workload mailer")
    assert_converts_both(reader, block)
    for name in "reports", "mailer":
        reader.assert_stops(block.replace(f"--workload {name}", "--workload other"), "other")


@each_helm
def test_two_workloads_with_helm(kubelet: Kubelet, helm: str) -> None:
    reader = with_mailer(kubelet, helm)
    file = reader.folder / "both.sh"
    pipe = reader.block(REFERENCE, "-n shop --workload mailer").replace("shop", reader.namespace).replace("REGISTRY/", "")
    block = reader.block(REFERENCE, "args=both.sh").replace(" --wait", "")
    if helm == "helm4":
        (reader.folder / "both").mkdir()
        (reader.folder / "both/plugin.yaml").write_text(reader.block(REFERENCE, "postrenderer/v1"))
        installation, flags = re.search(r"Run `(helm plugin .*?)` once, and give `(.*?)`", (REPOSITORY / "docs" / REFERENCE).read_text()).groups()
        reader.must(reader.paste(installation))
        block = block.replace("--post-renderer sh --post-renderer-args=both.sh", flags)
    reader.assert_stops(block, "both")

    file.write_text(pipe)
    assert_converts_both(reader, block)
    file.write_text(pipe.replace("--workload reports", "--workload other"))
    reader.assert_stops(block, "other" if helm == "helm3" else "both")


# ---- permissions ----


def account(name: str) -> Any:
    return {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}


@pytest.mark.parametrize("tool", TOOLS)
def test_a_new_account_without_live(kubelet: Kubelet, tool: str) -> None:
    old, renew = "reports-leasehold", "update leases/reports"
    reader = Reader(kubelet, "bash", tool)
    reader.must(reader.inject("--replicas=3"))
    uid = f"get serviceaccount {old} -o jsonpath={{.metadata.uid}}"
    before = reader.must(reader.kubectl(uid)).stdout

    reader.must(reader.paste(reader.block(REFERENCE, "reports-old").replace("OLD", old)))
    reader.account, reader.more_objects = "new", [account("new"), account(old)]
    reader.must(reader.inject("--replicas=3"))
    wait_for(lambda: may(reader, "new", renew), "the permissions of the new account", PATIENCE_S)
    assert may(reader, old, renew) and reader.kubectl(uid).stdout == before, reader.story()

    reader.must(reader.kubectl("delete rolebinding reports-old --interactive=false"))
    wait_for(lambda: not may(reader, old, renew), "the old account to lose its permissions", PATIENCE_S)


def log_in_as_pipeline(reader: Reader) -> None:
    reader.must(reader.kubectl("create serviceaccount pipeline"))
    token = reader.must(reader.kubectl("create token pipeline")).stdout.strip()
    reader.must(reader.type(f"kubectl config set-credentials admin --token={token}"))
    assert "Forbidden" in reader.kubectl("get secrets").stderr


@pytest.mark.parametrize("is_new", [False, True], ids=["conversion", "new installation"])
def test_the_permissions_of_a_pipeline(kubelet: Kubelet, is_new: bool) -> None:
    reader = Reader(kubelet, "bash")
    if not is_new:
        reader.install()
    rights = (REPOSITORY / "deploy/rbac-pipeline.yaml").read_text().replace("namespace: default", f"namespace: {reader.namespace}")
    reader.server.kubectl("apply", "-f", "-", stdin=rights)
    wait_for(lambda: may(reader, "pipeline", "create roles"), "the pipeline's Role", PATIENCE_S)
    log_in_as_pipeline(reader)

    block = reader.block(*CONVERSION).replace("--live", "--live -n shop").replace("kubectl", "kubectl -n shop")
    for reader.tag, options in ("1", ""), ("1", ""), ("2", " --slots 2"):  # the last changes the Role
        done = reader.must(reader.paste(block.replace("--replicas 3", f"--replicas 3{options}")))
        assert "forbidden" not in done.stderr.lower(), reader.story()
        reader.settle()
    assert reader.has_standbys() and "reports-leasehold configured" in done.stdout


RBAC = "rbac.authorization.k8s.io"
FIRST_STEP = "leasehold inject --live app.yaml --image leasehold:1 --replicas 3"


def developer(kubelet: Kubelet, only_reads: list[str], *more_rules: Any) -> Reader:
    """A user with a running application, and the permissions of rbac-pipeline.yaml. But the user may not write these resources."""
    reader = Reader(kubelet, "bash")
    reader.install()
    role, binding = yaml.safe_load_all((REPOSITORY / "deploy/rbac-pipeline.yaml").read_text().replace("namespace: default", f"namespace: {reader.namespace}"))
    role["rules"] = [{**rule, "resources": [resource], "verbs": ["get", "list"] if resource in only_reads else rule["verbs"]}
                     for rule in role["rules"] for resource in rule["resources"]] + list(more_rules)
    reader.server.kubectl("apply", "-f", "-", stdin=yaml.safe_dump_all([role, binding]))
    wait_for(lambda: may(reader, "pipeline", "get roles"), "the pipeline's Role", PATIENCE_S)
    log_in_as_pipeline(reader)
    return reader


@pytest.mark.parametrize(("only_reads", "kind"), [(["roles", "rolebindings"], "Role"), (["rolebindings"], "RoleBinding")])
def test_a_developer_who_may_not_create_the_role_keeps_the_worker(kubelet: Kubelet, only_reads: list[str], kind: str) -> None:
    reader = developer(kubelet, only_reads)
    reader.assert_stops(reader.block(*CONVERSION), f"you may not create the {kind} reports-leasehold")


def test_a_developer_converts_after_an_administrator_has_applied_the_role(kubelet: Kubelet) -> None:
    reader = developer(kubelet, ["roles", "rolebindings"])
    reader.edit = lambda text: text.replace(', "labels": {}', "")  # kubectl would patch the Role each time, since the server drops empty labels
    output = yaml.safe_load_all(reader.must(reader.type(FIRST_STEP.replace(" --live", ""))).stdout)
    reader.server.kubectl("apply", "-n", reader.namespace, "-f", "-", stdin=yaml.safe_dump_all(one for one in output if RBAC in one["apiVersion"]))
    for _ in "first step", "second step":
        reader.must(reader.follow(*CONVERSION))
        reader.settle()
    assert reader.has_standbys()


def test_a_developer_who_may_not_patch_the_workload_gets_the_output(kubelet: Kubelet) -> None:
    reader = developer(kubelet, ["roles", "rolebindings", "deployments"])
    assert "kind: RoleBinding" in reader.must(reader.type(FIRST_STEP)).stdout


def test_a_developer_who_may_create_only_this_role_converts_on_the_server_side(kubelet: Kubelet) -> None:
    resources = ["roles", "rolebindings"]
    reader = developer(kubelet, resources, {"apiGroups": [RBAC], "resources": resources, "resourceNames": ["reports-leasehold"], "verbs": ["create", "patch"]})
    reader.must(reader.follow(REFERENCE, "kubectl patch deployment"))
    reader.must(reader.paste(reader.block(*CONVERSION).replace("--server-side=false", "--server-side --force-conflicts")))
    assert reader.is_converted()


GROUPS = [f"department-with-a-long-name-{number}" for number in range(30)]
LACKS = "the Role reports-leasehold grants permissions that RBAC does not give you (watch, update, create on leases)"


def join_groups(reader: Reader) -> None:
    """Logs in with a certificate that has the pipeline's name, and many groups. The server lists them before its reason."""
    name = f"member-{reader.namespace}"
    subject = "".join(f"/O={group}" for group in GROUPS) + f"/CN=system:serviceaccount:{reader.namespace}:pipeline"
    reader.server.certificate(name, subject, "extendedKeyUsage=clientAuth")
    path = reader.server.folder / name
    reader.must(reader.type(f"kubectl config set-credentials admin --token= --client-certificate={path}.crt --client-key={path}.key"))
    assert GROUPS[-1] in reader.must(reader.kubectl("auth whoami")).stdout


@pytest.mark.parametrize("has_groups", [False, True], ids=["token", "30 groups"])
def test_a_developer_who_may_not_grant_leases_keeps_the_worker(kubelet: Kubelet, has_groups: bool) -> None:
    reader = developer(kubelet, ["leases"])
    if has_groups:
        join_groups(reader)
    reader.assert_stops(reader.block(*CONVERSION), LACKS)


def test_the_dry_run_creates_no_role(kubelet: Kubelet) -> None:
    reader = developer(kubelet, [])
    assert "grants permissions" not in reader.must(reader.type(FIRST_STEP)).stderr
    assert "NotFound" in reader.kubectl("get role reports-leasehold").stderr


@pytest.mark.parametrize("subject", [{"kind": "ServiceAccount", "name": "pipeline"}, {"kind": "Group", "name": GROUPS[-1]}], ids=["account", "group"])
def test_an_input_can_grant_the_permissions_first(kubelet: Kubelet, subject: Any) -> None:
    reader = developer(kubelet, ["leases"], {"apiGroups": [RBAC], "resources": ["clusterroles"], "verbs": ["bind"]})
    join_groups(reader)
    binding = {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": {"name": "deployers"},
               "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [subject]}
    reader.edit = lambda text: f"{json.dumps(binding)}\n---\n{text}"
    done = reader.must(reader.type(FIRST_STEP))
    assert f"warning: {LACKS}" in done.stderr

    (reader.folder / "step.yaml").write_text(done.stdout)
    wait_for(lambda: reader.kubectl("apply -f step.yaml --server-side=false").returncode == 0, reader.story, PATIENCE_S)  # RBAC reads a cache
    assert reader.is_converted()


def test_a_developer_who_may_escalate_but_not_bind_loses_the_worker(kubelet: Kubelet) -> None:
    """The reference warns of this, since `inject` cannot try a binding whose Role is missing."""
    reader = developer(kubelet, ["leases"], {"apiGroups": [RBAC], "resources": ["roles"], "verbs": ["escalate"]})
    assert "attempting to grant RBAC permissions not currently held" in reader.follow(*CONVERSION).stderr
    assert reader.is_converted()


# ---- Helm ----


@each_helm
def test_the_guide_has_each_way_in_which_helm_chooses_a_cluster(kubelet: Kubelet, helm: str) -> None:
    reader = Reader(kubelet, "bash", helm)
    guide = (REPOSITORY / "docs/helm.md").read_text()
    ways = set(re.findall(r"--kube[\w-]+|HELM_(?:KUBE\w+|NAMESPACE)", reader.must(reader.type("helm --help")).stdout))
    ways = {way for way in ways if not re.search(r"(?i)kube-?(as|token|ca|tls|insecure)", way)}  # these only authenticate
    assert ways and all(f"`{way}`" in guide for way in ways), ways

    # `helm template` contacts no server. The uid shows that inject has read the current context.
    reader.install()
    renderer = "--post-renderer leasehold" + "".join(f" --post-renderer-args={word}" for word in (
        *["inject"] * (helm == "helm3"), "--live", f"--namespace={reader.namespace}", "--image=leasehold:1", "--", "worker"))
    elsewhere = "https://127.0.0.1:1"
    (reader.folder / "other").write_text("{apiVersion: v1, kind: Config}")
    for variables, options in ((f"HELM_KUBECONTEXT=other HELM_KUBEAPISERVER={elsewhere}", ""),
                               ("", f"--kube-context=other --kube-apiserver={elsewhere} --kubeconfig=other")):
        done = reader.must(reader.type(f"{variables} helm template reports ./chart {options} {renderer}"))
        assert reader.workload()["metadata"]["uid"] in done.stdout


@each_helm
def test_a_rollback_fails_after_a_new_service_but_changes_the_role(kubelet: Kubelet, helm: str) -> None:
    reader = Reader(kubelet, "bash", helm)
    reader.convert()
    reader.must(reader.kubectl("delete service reports --interactive=false"))
    reader.must(reader.inject_live("--replicas=3", "--kubernetes-events"))
    role = "get role reports-leasehold -o yaml"
    assert "events" in reader.kubectl(role).stdout

    done = reader.type(f"helm rollback -n {reader.namespace} reports 2")
    assert done.returncode and "uid" in done.stderr.lower(), reader.story()
    assert "events" not in reader.must(reader.kubectl(role)).stdout
