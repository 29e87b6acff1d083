"""No order of the guides' commands starts a second worker or takes the only one away, by the rules of moves.py. The real controllers run.

An order is a list of moves: commands of the guides, a user's slips, and the end of a rollout. Until that end, deleted Pods linger.
After each order, the printed remedies must lead to a converted workload with standbys.

    tests/pytest tests/interop/orders.py [--orders N] [--random-seed FIRST]
"""
import random
from collections.abc import Iterator
from typing import Any

import pytest
import yaml
from interop.controllers import PATIENCE_S, Kubelet, cluster_with_pods
from interop.guide_user import TOOLS, User
from interop.moves import PROTECTED, HarmError, Order, OrderWithoutLive, protect
from interop.realserver import REPOSITORY, ApiError
from support.process import wait_for

KINDS = "Deployment", "StatefulSet"
WEIGHTS = {"update": 6, "settle": 6, "forget_replicas": 2, "forget_lock": 2, "forget_namespace": 1, "ask_staging": 1, "ask_empty_namespace": 1,
           "orphan": 1, "rename": 1, "follow_remedy": 2, "remove": 1, "remove_elsewhere": 1, "original": 1, "undo": 1, "skip_step": 1,
           "break_version": 1, "change_account": 1, "change_account_and_break": 1, "update_during_undo": 1, "update_as_editor": 1}
# Helm always passes the whole chart, and a StatefulSet has no Pod beside its only one.
MORE_WEIGHTS = {"kubectl": {"forget_service": 2, "forget_separator": 1}, "Deployment": {"update_beside_evicted_pod": 2, "update_beside_lost_pod": 2}}
MOVES_IN_AN_ORDER = 8


# ---- the cluster ----------------------------------------------------------------------------------------------------


def add_policy(kubelet: Kubelet) -> None:
    objects = list(yaml.safe_load_all((REPOSITORY / "deploy/stay-wrapped-policy.yaml").read_text()))
    for one in objects:
        if one["kind"].endswith("Binding"):
            one["spec"]["matchResources"] = {"namespaceSelector": {"matchLabels": PROTECTED}}
    kubelet.server.kubectl("create", "--validate=false", "-f", "-", stdin=yaml.safe_dump_all(objects))


def is_protected(user: User) -> bool:
    path = f"/apis/apps/v1/namespaces/{user.namespace}/{user.kind.lower()}s/{user.name}?dryRun=All"
    try:
        user.server.request("PUT", path, user.manifests()[1], timeout_s=PATIENCE_S)
    except ApiError as error:
        return "removes Leasehold" in str(error)
    return False


@pytest.fixture(scope="module")
def kubelet() -> Iterator[Kubelet]:
    with cluster_with_pods() as started:
        add_policy(started)
        yield started


@pytest.fixture(scope="module")
def staging(kubelet: Kubelet) -> dict[str, str]:
    """For each kind, a namespace in which the application is converted. It also shows that the policy is in effect."""
    users = [User(kubelet, "kubectl", kind) for kind in KINDS]
    for user in users:
        protect(user)
        user.convert("--lock-name=reports-lock")
    wait_for(lambda: all(map(is_protected, users)), "the policy", PATIENCE_S, 0.2)
    return {user.kind: user.namespace for user in users}


# ---- each slip ------------------------------------------------------------------------------------------------------

CONVERSION = ["update", "settle", "update", "settle"]
TWO_WORKERS = "two workers"
NO_LOCK, NO_LABEL, NO_POD = (f"no worker.*{cause}" for cause in ("may not renew its lock", "would not set", "does not run"))
# The moves, the tool, and the harm without --live.
SLIPS = {
    "no wait": (["update", "update", "settle"], "kubectl", TWO_WORKERS),
    "wrong namespace": (["ask_staging", "forget_namespace", "ask_empty_namespace", "settle"], "helm3", TWO_WORKERS),
    "update after the original": ([*CONVERSION, "original", "settle", "update", "settle"], "helm4", TWO_WORKERS),
    "forgotten lock": ([*CONVERSION, "forget_lock", "settle"], "kubectl", TWO_WORKERS),
    "orphan": (["orphan", "update", "settle"], "helm3", TWO_WORKERS),
    "new name": ([*CONVERSION, "rename", "settle"], "helm4", TWO_WORKERS),
    "removal after NotFound": ([*CONVERSION, "remove_elsewhere"], "kubectl", TWO_WORKERS),
    "forgotten replicas": ([*CONVERSION, "forget_replicas"], "helm3", "the standbys are gone"),
    "new account": ([*CONVERSION, "change_account_and_break"], "helm4", NO_LOCK),
    "forgotten Service": ([*CONVERSION, "forget_service"], "kubectl", NO_LABEL),
    "orphan without its Service": ([*CONVERSION, "orphan", "forget_service"], "kubectl", None),
    "forgotten separator": ([*CONVERSION, "forget_separator"], "kubectl", None),  # inject always refuses it
    "evicted Pod": (["update_beside_evicted_pod"], "kubectl", None),  # the harm depends on the version of Kubernetes
    "lost node": (["update_beside_lost_pod"], "helm3", NO_POD),
    "update during an undo": ([*CONVERSION, "update_during_undo"], "kubectl", "two workers remain"),
    "role edit": (["update_as_editor"], "kubectl", NO_LOCK),
}


@pytest.mark.parametrize("slip", SLIPS)
def test_a_slip_does_no_harm(kubelet: Kubelet, staging: dict[str, str], slip: str) -> None:
    moves, tool, _ = SLIPS[slip]
    order = Order(User(kubelet, tool), staging["Deployment"])
    order.play(moves)
    order.recover()


@pytest.mark.parametrize("slip", [slip for slip, (_, _, harm) in SLIPS.items() if harm])
def test_the_slip_does_harm_without_live(kubelet: Kubelet, slip: str) -> None:
    moves, _, harm = SLIPS[slip]
    order = OrderWithoutLive(User(kubelet, "kubectl"), "default")
    with pytest.raises(HarmError, match=f"^{harm}"):
        order.play(moves)


@pytest.mark.parametrize(("tool", "kind"), [("kubectl", "StatefulSet"), ("helm3", "Deployment")])
def test_the_policy_stops_each_bypass(kubelet: Kubelet, staging: dict[str, str], tool: str, kind: str) -> None:
    order = Order(User(kubelet, tool, kind), staging[kind], has_policy=True)
    order.play(["skip_step", "settle", *CONVERSION, "undo", "update", "original", "settle"])
    assert sum("leasehold-stay-wrapped" in command for command in order.user.history) == len(["skip_step", "original", "undo"]), order.user.story()
    order.recover()


# ---- random orders --------------------------------------------------------------------------------------------------


def pytest_generate_tests(metafunc: Any) -> None:
    if "seed" in metafunc.fixturenames:
        first = metafunc.config.option.random_seed or 0
        metafunc.parametrize("seed", range(first, first + metafunc.config.option.orders))


def play_seed(order_class: type[Order], kubelet: Kubelet, staging: dict[str, str], seed: int) -> Order:
    """Six seeds in a row have each tool with each kind."""
    chance = random.Random(seed)
    tool, kind = TOOLS[seed % len(TOOLS)], KINDS[seed % len(KINDS)]
    order = order_class(User(kubelet, tool, kind), staging[kind], has_policy=chance.choice([False, True]))
    order.play(CONVERSION[:chance.randint(0, len(CONVERSION))])
    weights = WEIGHTS | MORE_WEIGHTS.get(tool, {}) | MORE_WEIGHTS.get(kind, {})
    order.play(chance.choices(list(weights), list(weights.values()), k=MOVES_IN_AN_ORDER))
    return order


def test_a_random_order(kubelet: Kubelet, staging: dict[str, str], seed: int) -> None:
    play_seed(Order, kubelet, staging, seed).recover()


@pytest.mark.parametrize("harmful_seed", [2, 3, 4])
def test_a_random_order_does_harm_without_live(kubelet: Kubelet, staging: dict[str, str], harmful_seed: int) -> None:
    with pytest.raises(HarmError, match="^(two workers|no worker)"):
        play_seed(OrderWithoutLive, kubelet, staging, harmful_seed)
