"""No order of the guides' commands starts a second worker, unless an update bypasses `inject --live`. The real controllers run.

An order is a list of moves: commands of the guides, a user's slips, and the end of a rollout. Until that end, deleted Pods linger.
After each order, the printed remedies must lead to a converted workload with standbys.

    tests/pytest tests/interop/orders.py [--orders N] [--random-seed FIRST]
"""
from __future__ import annotations

import itertools
import random
from collections.abc import Iterator, Sequence
from typing import Any

import pytest
import yaml
from interop.controllers import PATIENCE_S, Kubelet, cluster_with_pods
from interop.guide_user import TOOLS, Done, User
from interop.realserver import REPOSITORY, ApiError
from support.process import wait_for

KINDS = "Deployment", "StatefulSet"
WEIGHTS = {"update": 6, "settle": 6, "forget_replicas": 2, "forget_lock": 2, "forget_namespace": 1, "ask_staging": 1, "ask_empty_namespace": 1,
           "orphan": 1, "rename": 1, "follow_remedy": 2, "remove": 1, "remove_elsewhere": 1, "original": 1, "undo": 1, "skip_step": 1}
MOVES_IN_AN_ORDER = 8
MOST_TRIES = 6  # for an old name, a changed lock and both steps
PROTECTED = {"policy": "stay-wrapped"}  # the label of the namespaces that have the policy


class HarmError(AssertionError):
    pass


class Order:
    """Each move is a method. A command may fail, and the order continues."""

    def __init__(self, user: User, staging: str, has_policy: bool = False) -> None:
        self.user, self.staging, self.has_policy = user, staging, has_policy
        self.is_excused = False
        self.last: Done | None = None
        if has_policy:
            protect(user)
        user.install()

    def play(self, moves: Sequence[str]) -> None:
        for move in moves:
            self.user.history.append(f"# {move}")
            getattr(self, move)()
            self.user.await_controllers()
            self.count_workers()

    def count_workers(self) -> None:
        peak = self.user.kubelet.take_peak(self.user.namespace)
        if len(peak) > 1 and not self.is_excused:
            raise HarmError(f"two workers: {sorted(peak)}\n{self.user.story()}")

    def recover(self) -> None:
        for _ in range(MOST_TRIES):
            self.play(["update", "follow_remedy", "settle"])
            if self.last and self.last.returncode == 0 and self.user.has_standbys():
                assert not self.is_excused, f"two workers remain:\n{self.user.story()}"
                return
        raise AssertionError(f"the remedies do not lead to standbys:\n{self.user.story()}")

    def lock(self) -> str:
        return f"--lock-name={self.user.name}-lock"

    def inject(self, *options: str, namespace: str | None = None) -> None:
        """`namespace` is the one that the user gives to inject, if it is not the application's. "" is none."""
        namespace = self.user.namespace if namespace is None else namespace
        self.last = self.user.inject("--live", *[f"--namespace={namespace}"] * bool(namespace), *options)

    # ---- the guides ----

    def update(self) -> None:
        self.user.tag = str(len(self.user.history))
        self.inject("--replicas=3", self.lock())

    def settle(self) -> None:
        self.user.settle()
        self.count_workers()
        if len(self.user.kubelet.take_peak(self.user.namespace)) <= 1:
            self.is_excused = False

    def follow_remedy(self) -> None:
        if self.last and self.last.returncode:
            self.settle()
            self.inject("--replicas=3", self.lock())  # the cause may have ended with the rollout
            self.user.follow_remedy(self.last.stderr)

    def remove(self) -> None:
        self.user.remove_leasehold(self.user.namespace)
        self.settle()

    # ---- slips ----

    def forget_replicas(self) -> None:
        had_standbys = self.user.has_standbys()
        self.inject(self.lock())
        if had_standbys and not self.user.has_standbys():
            raise HarmError(f"the standbys are gone\n{self.user.story()}")

    def forget_lock(self) -> None:
        self.inject("--replicas=3")

    def forget_namespace(self) -> None:
        self.inject("--replicas=3", self.lock(), namespace="")

    def ask_staging(self) -> None:
        if self.user.workload():  # a uid does not stop a creation
            self.inject("--replicas=3", self.lock(), namespace=self.staging)

    def ask_empty_namespace(self) -> None:
        if self.user.workload():
            self.inject("--replicas=3", self.lock(), namespace="default")

    def orphan(self) -> None:
        self.user.kubectl(f"delete {self.user.kind} {self.user.name} --cascade=orphan")

    def rename(self) -> None:
        self.user.name += "x"
        self.update()

    def remove_elsewhere(self) -> None:
        self.user.remove_leasehold("default")
        self.settle()

    # ---- updates that bypass inject --live. Only the policy can stop them, and it sees no creation ----

    def may_bypass(self) -> bool:
        exists = bool(self.user.workload())
        self.is_excused |= exists and not self.has_policy
        return exists

    def original(self) -> None:
        if self.user.is_converted() and self.may_bypass():
            self.user.apply_original()

    def undo(self) -> None:
        user = self.user
        if user.is_converted() and self.may_bypass():
            undo = f"kubectl rollout undo {user.kind}/{user.name} --to-revision=1" if user.tool == "kubectl" else "helm rollback reports 1"
            user.type(f"{undo} -n {user.namespace}")

    def skip_step(self) -> None:
        if not self.user.is_converted() and self.may_bypass():
            self.user.inject("--replicas=3", self.lock())


class OrderWithoutLive(Order):
    """The control: the user chooses each step, and the removal continues after an error."""

    has_done_first_step = False

    def inject(self, *options: str, namespace: str | None = None) -> None:
        is_second_step = self.has_done_first_step or namespace is not None  # as a check in another namespace has said
        self.last = self.user.inject(*(option for option in options if is_second_step or option != "--replicas=3"))
        self.has_done_first_step = True

    def orphan(self) -> None:
        super().orphan()
        self.has_done_first_step = True  # the user takes the workload for a new one, which needs no first step

    def remove_elsewhere(self) -> None:
        self.user.remove_leasehold("default", joint=";")
        self.settle()


# ---- the cluster ----------------------------------------------------------------------------------------------------


def protect(user: User) -> None:
    user.server.request("PATCH", f"/api/v1/namespaces/{user.namespace}", {"metadata": {"labels": PROTECTED}}, timeout_s=PATIENCE_S)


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
SLIPS = {
    "no wait": ["update", "update", "settle"],
    "wrong namespace": ["ask_staging", "forget_namespace", "ask_empty_namespace", "settle"],
    "update after the original": [*CONVERSION, "original", "settle", "update", "settle"],
    "forgotten lock": [*CONVERSION, "forget_lock", "settle"],
    "orphan": ["orphan", "update", "settle"],
    "new name": [*CONVERSION, "rename", "settle"],
    "removal after NotFound": [*CONVERSION, "remove_elsewhere"],
    "forgotten replicas": [*CONVERSION, "forget_replicas"],
}


@pytest.mark.parametrize(("slip", "tool"), zip(SLIPS, itertools.cycle(TOOLS)))
def test_a_slip_does_no_harm(kubelet: Kubelet, staging: dict[str, str], slip: str, tool: str) -> None:
    order = Order(User(kubelet, tool), staging["Deployment"])
    order.play(SLIPS[slip])
    order.recover()


@pytest.mark.parametrize("slip", SLIPS)
def test_the_slip_does_harm_without_live(kubelet: Kubelet, slip: str) -> None:
    order = OrderWithoutLive(User(kubelet, "kubectl"), "default")
    with pytest.raises(HarmError, match="the standbys are gone" if slip == "forgotten replicas" else "two workers"):
        order.play(SLIPS[slip])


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
    order.play(chance.choices(list(WEIGHTS), list(WEIGHTS.values()), k=MOVES_IN_AN_ORDER))
    return order


def test_a_random_order(kubelet: Kubelet, staging: dict[str, str], seed: int) -> None:
    play_seed(Order, kubelet, staging, seed).recover()


def test_random_orders_do_harm_without_live(kubelet: Kubelet, staging: dict[str, str]) -> None:
    with pytest.raises(HarmError, match="two workers"):
        for seed in 2, 3, 5:  # of the default seeds, 0 only loses its standbys
            play_seed(OrderWithoutLive, kubelet, staging, seed)
