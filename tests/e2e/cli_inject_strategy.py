"""What `inject` keeps of the input's strategy, and what it does to the Deployment's history. cli_inject_recreate.py has the option."""
import pytest
from e2e.live_world import CLAIM, IMAGE, WEB, WITH_CLAIM, of_kind, open_namespace, pod_of, refusal, step, workload

RECREATE = {"type": "Recreate"}
RECREATING = workload(strategy=RECREATE)
NO_SURGE = [{"rollingUpdate": {"maxSurge": surge, "maxUnavailable": 1}} for surge in (0, "0%")]
LIMIT, OWN_LIMIT = "revisionHistoryLimit", "leasehold.dev/own-history-limit"
INIT = {"name": "prepare", "image": "web"}


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace


def offline(here, one, *options):
    return of_kind(one["kind"], here.offline([one], *options))


def live(here, one, *options):
    return of_kind("Deployment", step(here, [one], *options)[0])


def mode_of(one):
    return one["spec"]["strategy"]["type"], one["spec"]["replicas"]


def as_read(one, **status):
    """As `kubectl get` shows it, by default after a complete rollout."""
    counts = dict.fromkeys(("replicas", "updatedReplicas", "availableReplicas"), one["spec"]["replicas"])
    return {**one, "metadata": {"uid": "u", **one["metadata"]}, "spec": {LIMIT: 10, **one["spec"]}, "status": {**counts, **status}}


# ---- the strategy ----


@pytest.mark.parametrize("strategy", [RECREATE, *NO_SURGE])
def test_the_input_keeps_recreate_on_each_way(here, strategy):
    one = workload(strategy=strategy)
    first, second = offline(here, one), offline(here, one, "--replicas=3")
    assert (second["spec"]["strategy"], second["spec"]["replicas"]) == (RECREATE, 3)
    assert second["spec"]["template"] == first["spec"]["template"]
    assert offline(here, first, "--replicas=3") == offline(here, offline(here, first), "--replicas=3") == offline(here, second) == second

    here.run(first)
    assert mode_of(live(here, one, "--replicas=3")) == mode_of(live(here, as_read(first), "--replicas=3")) == ("Recreate", 3)
    assert not [line for line in step(here, [one], "--replicas=3")[1] if "warning" in line]


def test_the_recreate_of_a_first_step_does_not_stick(here):
    for first in offline(here, WEB), offline(here, RECREATING, "--recreate=no"):
        assert mode_of(offline(here, first, "--replicas=3")) == ("RollingUpdate", 3)


def test_another_strategy_in_the_manifest_takes_effect(here):
    here.run_converted(RECREATING, "--replicas=3")
    assert mode_of(live(here, WEB)) == mode_of(live(here, RECREATING, "--recreate=no")) == ("RollingUpdate", 3)


def test_live_does_not_switch_in_a_rollout(here):
    rolling = offline(here, WEB, "--replicas=3")
    here.server.add(as_read(rolling, replicas=6), pod_of(rolling))
    assert "would end its old Pods" in refusal(here, [RECREATING], "--replicas=3")


@pytest.mark.parametrize("claims", [[CLAIM], []])
def test_one_pod_on_a_claim_takes_the_second_step(here, claims):
    recreating = {**WITH_CLAIM, "spec": {**WITH_CLAIM["spec"], "strategy": RECREATE}}
    second = of_kind("Deployment", here.offline([*claims, recreating], "--replicas=1"))
    assert mode_of(second) == ("Recreate", 1) and LIMIT not in second["spec"]
    assert here.call([*claims, recreating], "inject", "app.yaml", IMAGE, "--replicas=2").returncode == 1

    done = here.call([*claims, WITH_CLAIM], "inject", "app.yaml", IMAGE, "--replicas=1")
    assert done.returncode == 1 and "give --recreate, so that no rollout starts a second Pod" in done.stderr
    assert "--recreate=yes" in done.stderr.splitlines()[-1]
    assert mode_of(of_kind("Deployment", here.offline([*claims, WITH_CLAIM], "--replicas=1", "--recreate=yes"))) == ("Recreate", 1)


# ---- init containers ----


@pytest.mark.parametrize(("inits", "own", "surge"), [
    ([INIT], {}, 1),
    ([INIT], {"maxSurge": "50%"}, 1),
    ([{**INIT, "name": "proxy", "image": "proxy", "restartPolicy": "Always"}], {}, "100%"),
    ([], {"maxSurge": 2}, 2),
])
def test_pods_with_init_containers_start_one_by_one(here, inits, own, surge):
    second = offline(here, workload(pod={"initContainers": inits}, strategy={"rollingUpdate": own}), "--replicas=3")
    assert second["spec"]["strategy"]["rollingUpdate"] == {"maxUnavailable": 0, "maxSurge": surge}
    assert offline(here, second) == offline(here, second, "--replicas=3") == second


def test_a_second_pass_lowers_the_surge(here):
    second = offline(here, workload(pod={"initContainers": [INIT]}), "--replicas=3")
    second["spec"]["strategy"]["rollingUpdate"]["maxSurge"] = "100%"
    assert offline(here, second)["spec"]["strategy"]["rollingUpdate"]["maxSurge"] == 1


def test_no_word_of_the_input_causes_a_warning(here):
    container = {"args": ["migrate-and-serve"], "readinessProbe": {"tcpSocket": {"port": 80}}}
    one = workload(pod={"initContainers": [{**INIT, "name": "migrate"}]}, container=container)
    done = here.call([one], "inject", "app.yaml", IMAGE, "--replicas=3")
    assert done.returncode == 0 and "migrat" not in done.stderr


# ---- the history ----


@pytest.mark.parametrize("own", [{}, {LIMIT: 3}, {LIMIT: 0}])
def test_the_first_step_drops_the_history_and_the_second_restores_its_limit(here, own):
    first, second = offline(here, workload(**own)), offline(here, workload(**own), "--replicas=3")
    assert first["spec"][LIMIT] == 0
    assert offline(here, first) == first
    assert second["spec"].get(LIMIT) == own.get(LIMIT)
    assert offline(here, first, "--replicas=3")["spec"] == second["spec"]
    assert OWN_LIMIT not in offline(here, first, "--replicas=3")["metadata"].get("annotations", {})


def test_live_drops_the_history_of_an_unconverted_workload(here):
    converted = offline(here, WEB)
    del converted["spec"][LIMIT], converted["metadata"]["annotations"][OWN_LIMIT]
    here.run(WEB)
    for one in WEB, as_read(WEB), converted:
        assert live(here, one, "--replicas=3")["spec"][LIMIT] == 0


@pytest.mark.parametrize("options", [(), ("--replicas=3",)])
def test_live_restores_the_limit_after_the_rollout(here, options):
    first = offline(here, WEB)
    here.run(first)
    assert LIMIT not in live(here, WEB, *options)["spec"]
    assert live(here, as_read(first), *options)["spec"][LIMIT] == 10


@pytest.mark.parametrize("status", [{"availableReplicas": 0}, {"replicas": 2}])
def test_the_limit_stays_0_until_kubernetes_has_deleted_the_history(here, status):
    first = as_read(offline(here, WEB), **status)
    here.server.add(first, pod_of(first))
    for second in live(here, WEB, "--replicas=3"), offline(here, first, "--replicas=3"):
        assert (second["spec"]["replicas"], second["spec"].get(LIMIT)) == (3, 0), "the limit has returned too early"


def test_a_later_release_keeps_the_history(here):
    second = as_read(offline(here, WEB, "--replicas=3"), availableReplicas=0)
    here.server.add(second, pod_of(second))
    assert LIMIT not in live(here, WEB)["spec"]

    second["metadata"]["annotations"] = {OWN_LIMIT: "3"}  # as after `kubectl rollout undo`
    assert offline(here, second)["spec"][LIMIT] == 10


def test_a_stateful_set_keeps_its_history(here):
    assert LIMIT not in offline(here, workload("StatefulSet"))["spec"]
