"""The output of `leasehold inject --live` on the real server, with the real controllers: its uid, its refusals, and Helm.

    tests/pytest tests/interop/inject_live.py
"""
from collections.abc import Iterator
from typing import Any

import pytest
from interop.controllers import MISSING_IMAGE, PATIENCE_S, Kubelet, cluster_with_pods, lock_of
from interop.guide_user import TOOLS, User
from support.process import wait_for

# Each tool, and its flags for server-side apply.
WAYS = {**{tool: (tool, []) for tool in TOOLS}, "kubectl server-side": ("kubectl", ["--server-side", "--force-conflicts"]),
        "helm4 server-side": ("helm4", ["--server-side=true", "--force-conflicts"])}


@pytest.fixture(scope="module")
def kubelet() -> Iterator[Kubelet]:
    with cluster_with_pods() as started:
        yield started


@pytest.fixture(scope="module")
def staging(kubelet: Kubelet) -> User:
    user = User(kubelet, "kubectl")
    user.convert()
    return user


def user_of(kubelet: Kubelet, way: str) -> User:
    tool, flags = WAYS[way]
    user = User(kubelet, tool)
    user.flags += flags
    return user


def application_of(user: User) -> list[Any]:
    """What an update would change, and the Pods."""
    return [(one["metadata"]["uid"], one["spec"]) for kind in ("Deployment", "Service", "Pod") for one in user.items(kind)]


def permissions_of(user: User) -> str:
    return user.must(user.kubectl("get roles,rolebindings,serviceaccounts -o yaml")).stdout


def assert_one_worker(user: User) -> None:
    assert len(user.kubelet.take_peak(user.namespace)) == 1, user.story()


@pytest.mark.parametrize("way", WAYS)
def test_the_step_of_another_namespace_is_rejected(kubelet: Kubelet, staging: User, way: str) -> None:
    """Helm 3 would also move the release, if the output named a namespace."""
    user = user_of(kubelet, way)
    user.install()
    before = application_of(user), application_of(staging), permissions_of(staging)

    done = user.inject("--live", f"--namespace={staging.namespace}", "--replicas=3")
    assert done.returncode and "uid" in done.stderr.lower(), user.story()
    user.settle()
    assert (application_of(user), application_of(staging), permissions_of(staging)) == before

    user.convert()
    assert_one_worker(user)


@pytest.mark.parametrize("tool", TOOLS)
def test_a_changed_lock_changes_nothing(kubelet: Kubelet, tool: str) -> None:
    user = User(kubelet, tool)
    user.convert("--lock-name=mine")
    before = application_of(user), permissions_of(user)

    done = user.inject_live("--replicas=3")
    assert done.returncode and "would change from Lease mine to Lease reports" in done.stderr, user.story()
    assert (application_of(user), permissions_of(user)) == before


@pytest.mark.parametrize("tool", TOOLS)
def test_one_replica_is_the_way_back_from_a_failed_second_step(kubelet: Kubelet, tool: str) -> None:
    user = User(kubelet, tool)
    user.install()
    user.must(user.inject_live("--replicas=3"))
    user.settle()

    user.tag = MISSING_IMAGE
    user.must(user.inject_live("--replicas=3"))
    wait_for(lambda: len(user.items("Pod")) > 3, "the rollout to get stuck", PATIENCE_S)

    user.tag = "1"
    user.must(user.inject_live("--replicas=1"))
    user.settle()
    assert [lock_of(pod) for pod in user.items("Pod")] == ["lease/reports"]
    assert_one_worker(user)


@pytest.mark.parametrize("way", WAYS)
def test_the_uid_hinders_no_later_command(kubelet: Kubelet, way: str) -> None:
    user = user_of(kubelet, way)
    user.install()
    user.convert()

    user.tag = "2"
    user.must(user.inject("--replicas=2"))
    user.settle()
    assert user.workload()["spec"]["replicas"] == 2

    user.must(user.inject_live("--replicas=3") if user.tool == "kubectl" else user.type(f"helm rollback -n {user.namespace} reports 3"))
    user.settle()
    assert user.workload()["spec"]["replicas"] == 3

    user.must(user.remove_leasehold(user.namespace))
    user.settle()
    assert [lock_of(pod) for pod in user.items("Pod")] == [None]
    assert user.items("Service")[0]["spec"]["selector"] == {"app": "reports"}
    assert_one_worker(user)


@pytest.mark.parametrize("way", [way for way in WAYS if "helm" in way])
def test_a_workload_that_was_created_anew_needs_an_upgrade(kubelet: Kubelet, way: str) -> None:
    user = user_of(kubelet, way)
    user.convert()
    with kubelet.ending_pods(user.namespace):
        user.must(user.kubectl("delete deployment reports --cascade=foreground"))
    user.convert()

    done = user.type(f"helm rollback -n {user.namespace} reports 2")
    assert done.returncode and "uid" in done.stderr.lower(), user.story()

    user.tag = "2"
    user.must(user.inject_live("--replicas=3"))
    user.settle()
    assert [pod["spec"]["containers"][0]["image"] for pod in user.items("Pod")] == ["reports-worker:2"] * 3
    assert_one_worker(user)


@pytest.mark.parametrize("tool", ["helm3", "helm4"])
def test_a_new_release_with_hooks(kubelet: Kubelet, tool: str) -> None:
    """The test hook has the application's labels, as in many charts."""
    def hook(kind: str, events: str, **fields: Any) -> Any:
        metadata = {"name": "hook", "labels": {"app": "reports"}, "annotations": {"helm.sh/hook": events}}
        return {"apiVersion": "v1", "kind": kind, "metadata": metadata, **fields}

    user = User(kubelet, tool)
    user.more_objects = [hook("ConfigMap", "pre-install,pre-upgrade"), hook("Pod", "test", spec={"containers": [{"name": "test", "image": "test"}]})]
    done = user.inject("--live", "--replicas=3")
    assert done.returncode and "give the application's -n" in done.stderr, user.story()

    done = user.must(user.inject_live("--replicas=3"))
    assert (f"context real, namespace {user.namespace}: first step" in done.stderr) == (tool == "helm4"), user.story()
    user.settle()
    assert user.is_converted() and not user.has_standbys()

    user.must(user.inject_live("--replicas=3"))
    user.settle()
    assert user.has_standbys()
    user.must(user.kubectl("get configmap/hook"))
    assert_one_worker(user)
