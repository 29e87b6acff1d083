"""The strategy and the history under `leasehold inject --live`, with the real server and controllers, and deploy/stay-wrapped-policy.yaml.

    tests/pytest tests/interop/inject_recreate.py
"""
from collections.abc import Iterator

import pytest
from interop import stay_wrapped
from interop.controllers import MISSING_IMAGE, PATIENCE_S, Kubelet, cluster_with_pods
from interop.guide_user import User
from interop.inject_live import WAYS, assert_one_worker, user_of
from support.process import wait_for


@pytest.fixture(scope="module")
def kubelet() -> Iterator[Kubelet]:
    with cluster_with_pods() as started:
        started.server.kubectl("apply", "-f", stay_wrapped.POLICY)
        yield started


def tags_of(user: User) -> list[str]:
    return [pod["spec"]["containers"][0]["image"].partition(":")[2] for pod in user.items("Pod")]


def strategy_of(user: User) -> str:
    return str(user.workload()["spec"]["strategy"]["type"])


def release(user: User, tag: str, *options: str) -> str:
    """Returns the messages."""
    user.tag = tag
    return user.must(user.inject_live("--replicas=3", *options)).stderr


@pytest.mark.parametrize("way", WAYS)
def test_a_stuck_rollout_is_switched_to_recreate_and_back(kubelet: Kubelet, way: str) -> None:
    user = user_of(kubelet, way)
    user.install()
    user.convert()
    release(user, MISSING_IMAGE)
    wait_for(lambda: len(user.items("Pod")) > 3, "the rollout to get stuck", PATIENCE_S)

    done = user.inject_live("--replicas=2", "--recreate")
    assert done.returncode and "give --replicas 3 in this update" in done.stderr, user.story()
    release(user, "2", "--recreate")
    user.settle()
    assert (strategy_of(user), tags_of(user)) == ("Recreate", ["2"] * 3)

    release(user, "2")
    user.settle()
    assert strategy_of(user) == "Recreate"
    user.must(user.inject_live("--recreate=no"))
    user.settle()
    assert (strategy_of(user), tags_of(user)) == ("RollingUpdate", ["2"] * 3)
    assert_one_worker(user)


@pytest.mark.parametrize("way", WAYS)
def test_an_undo_finds_only_converted_versions(kubelet: Kubelet, way: str) -> None:
    user = user_of(kubelet, way)
    user.install()
    user.convert()
    assert user.workload()["spec"]["revisionHistoryLimit"] == 10
    assert all("/.leasehold/" in str(one["spec"]["template"]) for one in user.items("ReplicaSet"))

    release(user, "2")
    user.settle()
    user.must(user.kubectl(f"rollout undo deployment/{user.name}"))
    user.settle()
    assert tags_of(user) == ["1"] * 3


def test_a_quick_second_release_is_a_second_step(kubelet: Kubelet) -> None:
    user = User(kubelet, "kubectl")
    user.install()
    user.convert("--recreate")
    release(user, "2", "--recreate")
    user.await_rest()
    assert tags_of(user) == ["1"] * 3

    assert "second step" in release(user, "3", "--recreate")
    user.settle()
    assert tags_of(user) == ["3"] * 3
    assert_one_worker(user)


def test_the_way_back_ends_the_wait_for_a_lost_node(kubelet: Kubelet) -> None:
    user = User(kubelet, "kubectl")
    user.convert("--recreate")
    kubelet.lose_node(user.items("Pod")[0])
    user.settle()
    release(user, "1", "--recreate")  # it replaces no Pod, although the server has added its defaults
    user.tag = "2"
    assert "has outlasted its grace period" in user.inject_live("--replicas=3", "--recreate").stderr
    assert tags_of(user) == ["1"] * 4

    user.must(user.inject("--replicas=3", "--recreate"))
    user.settle(may_get_stuck=True)
    assert tags_of(user) == ["1"]

    assert "warning: Pod" in release(user, "1", "--recreate")
    user.settle()
    assert tags_of(user) == ["1"] * 4
    assert_one_worker(user)
