"""`inject --recreate` beside the other options. tests/unit/cli/test_step.c has each rule of --live."""
import pytest
from e2e.cli_inject import KEY_FILE
from e2e.live_world import (
    IMAGE,
    SERVICE,
    WEB,
    check,
    command_of,
    of_kind,
    open_namespace,
    pod_of,
    refusal,
    step,
    thing,
    without_uids,
    workload,
)

GOAL = ("--replicas=3", "--recreate")
MARK = "leasehold.dev/recreate"
RECREATE = {"type": "Recreate"}
PAGE = " (docs/reference/rollouts.md#migrations)"
NEWER = workload(container={"image": "web:2"})
CHART = workload(metadata={"labels": {"app.kubernetes.io/managed-by": "Helm"}}, strategy={"rollingUpdate": {"maxSurge": 1}})


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace


def mode_of(objects):
    one = of_kind("Deployment", objects)
    return one["spec"]["strategy"]["type"], one["spec"]["replicas"], one["metadata"].get("annotations", {}).get(MARK, "no") != "no"


def messages(here, inputs, *options):
    done = here.call(inputs, "inject", "app.yaml", IMAGE, *options)
    assert done.returncode == 0, done.stderr
    return done.stderr


# ---- without the cluster ----


@pytest.mark.parametrize("one", [WEB, CHART])
@pytest.mark.parametrize("replicas", [1, 3])
def test_the_second_step_only_adds_pods(here, one, replicas):
    first = of_kind("Deployment", here.offline([one], "--recreate"))
    second = of_kind("Deployment", here.offline([one], "--recreate", f"--replicas={replicas}"))
    del first["spec"]["revisionHistoryLimit"]
    assert second["spec"] == {**first["spec"], "replicas": replicas, "strategy": RECREATE}
    assert second["metadata"]["annotations"] == {MARK: "yes"}


@pytest.mark.parametrize("options", [(), ("--warm",), ("--slots=2",), ("--no-sidecar", "--stop-signal=TERM"), ("--outlive=1h", KEY_FILE)])
def test_the_option_changes_only_the_strategy(here, options):
    usual, output = (here.offline([WEB], "--replicas=3", *options, *more) for more in ((), ("--recreate",)))
    of_kind("Deployment", usual)["spec"]["strategy"] = RECREATE
    of_kind("Deployment", usual)["metadata"]["annotations"] = {MARK: "yes"}
    assert output == usual


def test_a_second_pass_keeps_the_option_until_it_is_switched_off(here):
    output, usual = here.offline([WEB, SERVICE], *GOAL), here.offline([WEB, SERVICE], "--replicas=3")
    assert here.offline(output) == here.offline(output, "--replicas=3") == here.offline(usual, "--recreate") == output
    assert here.offline(output, "--replicas=3", "--recreate=no") == usual
    assert mode_of(here.offline(output, "--recreate=no")) == ("Recreate", 3, False)
    assert "web keeps the strategy Recreate until you inject with --replicas" in messages(here, output, "--recreate=no")


def test_the_option_concerns_only_the_chosen_workload(here):
    mailer = {**WEB, "metadata": {"name": "mailer"}}
    output = here.offline(here.offline([WEB, mailer], "--workload=web", *GOAL), "--workload=mailer", "--replicas=3")
    modes = {one["metadata"]["name"]: mode_of([one]) for one in output if one["kind"] == "Deployment"}
    assert modes == {"web": ("Recreate", 3, True), "mailer": ("RollingUpdate", 3, False)}


def test_an_annotation_without_recreate_is_removed(here):
    stale = workload(metadata={"annotations": {MARK: "yes"}})
    assert here.offline([stale]) == here.offline([WEB])
    assert here.offline([stale], "--replicas=3") == here.offline([WEB], "--replicas=3")


def test_a_saved_workload_gets_no_more_pods_while_the_old_ones_end(here):
    saved = of_kind("Deployment", here.offline([WEB], *GOAL))
    saved["metadata"]["uid"] = "u"
    assert mode_of(here.offline([saved], "--replicas=3")) == ("Recreate", 3, True)
    for options in (["--replicas=4"], ["--replicas=3", "--recreate=no"]):
        assert "may still have unconverted Pods" in here.call([saved], "inject", "app.yaml", *options).stderr

    unconverted = workload(metadata={"uid": "u", "annotations": {MARK: "yes"}}, replicas=3, strategy=RECREATE)
    assert "may still have unconverted Pods" in here.call([unconverted], "inject", "app.yaml", IMAGE, *GOAL).stderr


@pytest.mark.parametrize("command", ["inject", "preflight"])
@pytest.mark.parametrize("option", ["--recreate", "--recreate=yes"])
def test_a_stateful_set_is_refused(here, command, option):
    done = here.call([workload("StatefulSet")], command, option, "app.yaml", IMAGE)
    assert (done.returncode, done.stdout) == (1, "")
    assert "--recreate needs a Deployment" in done.stderr
    assert f"omit it, and release a version that migrates by both steps, without --live{PAGE}" in done.stderr
    assert done.stderr.endswith(f"leasehold {command} {IMAGE} app.yaml\n")
    assert here.offline([workload("StatefulSet")], "--recreate=no") == here.offline([workload("StatefulSet")])


def test_no_advice_assumes_rolling_updates(here):
    assert "then inject with --recreate --replicas 3 for standbys;" in messages(here, [WEB], "--recreate")
    assert "each Pod may need its own node\n" in messages(here, [workload(pod={"hostNetwork": True})], *GOAL)
    assert "Create them before you apply the output" in messages(here, [WEB], *GOAL, "--outlive=1h", KEY_FILE)


# ---- with the cluster ----


def test_one_command_prints_both_steps(here):
    here.run(WEB)
    for replicas in (1, 3):
        objects, said = step(here, [WEB], *GOAL)
        assert mode_of(objects) == ("Recreate", replicas, True)
        assert len(said) == 3, "the time of a failover, the outage that is outlived, and the step"
        here.run(of_kind("Deployment", objects))


@pytest.mark.parametrize("options", [("--replicas=3",), ()])
def test_a_forgotten_option_is_kept(here, options):
    here.run_converted(WEB, *GOAL)
    output = here.offline([WEB], *GOAL)
    for inputs in ([WEB], output):
        objects, said = step(here, inputs, *options)
        assert without_uids(objects) == output
        assert "second step" in said[0]
        assert "web keeps Recreate from an earlier call: give --recreate, or --recreate=no" in said[-1], "inject does not say so"
    assert "web keeps Recreate from an earlier call" in check(here, [WEB], *options)
    assert without_uids(step(here, [WEB], *options, "--recreate=no")[0]) == here.offline([WEB], "--replicas=3")


def test_a_stateful_set_is_refused_before_its_first_step(here):
    here.run(workload("StatefulSet"))
    assert "--recreate needs a Deployment" in refusal(here, [workload("StatefulSet")], *GOAL)
    assert "--recreate needs a Deployment" in check(here, [workload("StatefulSet")], *GOAL, status=1)


def test_a_release_with_outlive_does_not_warn_of_missing_objects(here):
    here.run_converted(WEB, *GOAL, "--outlive=1h", KEY_FILE)
    assert not [line for line in step(here, [WEB], *GOAL, "--outlive=1h")[1] if "warning" in line]


def add_ended_pod(here):
    here.server.add({**pod_of(of_kind("Deployment", here.offline([WEB], *GOAL)), "web-abc-left"), "status": {"phase": "Failed"}})


def test_a_worker_is_not_ended_beside_an_ended_pod(here):
    here.run_converted(WEB, *GOAL)
    add_ended_pod(here)
    assert "delete pod web-abc-left" in refusal(here, [NEWER], *GOAL)
    assert "fail  conversion: Pod web-abc-left has ended" in check(here, [NEWER], *GOAL, status=1)


@pytest.mark.parametrize("replicas", [2, 3, 4])
def test_an_ended_pod_does_not_block_an_update_that_replaces_no_pod(here, replicas):
    here.run_converted(WEB, *GOAL)
    add_ended_pod(here)
    assert mode_of(step(here, [WEB], "--recreate", f"--replicas={replicas}")[0]) == ("Recreate", replicas, True)


def patches(here):
    return [request.is_dry_run for request in here.server.requests if (request.method, request.resource) == ("PATCH", "deployments")]


def test_the_server_is_asked_only_beside_an_ended_pod(here):
    here.run_converted(WEB, *GOAL)
    step(here, [WEB], *GOAL)
    assert patches(here) == []
    add_ended_pod(here)
    step(here, [WEB], *GOAL)
    assert patches(here) == [True]
    assert "has ended" not in check(here, [WEB], *GOAL)


@pytest.mark.parametrize("status", [403, 422, 500])
def test_a_denied_dry_run_counts_as_a_change(here, status):
    here.run_converted(WEB, *GOAL)
    add_ended_pod(here)
    here.server.reject(status, "PATCH", "deployments")
    assert "delete pod web-abc-left" in refusal(here, [WEB], *GOAL)


def test_the_dry_run_has_what_the_step_keeps_of_the_running_workload(here):
    here.run_converted(WEB, *GOAL, "--outlive=1h", KEY_FILE)
    here.run(of_kind("Deployment", step(here, [WEB], *GOAL, "--outlive=1h")[0]))
    add_ended_pod(here)
    assert KEY_FILE in command_of(step(here, [WEB], *GOAL, "--outlive=1h")[0])


def test_without_a_worker_an_ended_pod_is_only_a_warning(here):
    here.server.add({**of_kind("Deployment", here.offline([WEB], *GOAL)), "status": {}})
    add_ended_pod(here)
    objects, said = step(here, [NEWER], *GOAL)
    assert mode_of(objects) == ("Recreate", 3, True)
    assert "warning: Pod web-abc-left has ended" in said[1]
    assert "conversion: Pod web-abc-left has ended" in check(here, [NEWER], *GOAL)


@pytest.mark.parametrize("option", ["--recreate", "--recreate=no"])
def test_preflight_prints_the_option(here, option):
    here.run(WEB)
    assert f" {option} --replicas=3 " in check(here, [WEB], "--replicas=3", option)


def test_preflight_suggests_no_standbys_that_would_freeze_a_rollout(here):
    stuck = of_kind("Deployment", here.offline([WEB], "--replicas=1"))
    here.server.add({**stuck, "status": {"replicas": 2, "updatedReplicas": 1}}, pod_of(stuck, "web-abc-0"))
    assert mode_of(step(here, [WEB], "--recreate")[0]) == ("Recreate", 1, True)
    assert "--replicas=3" not in check(here, [WEB], "--recreate")
    assert "--replicas=3" in check(here, [WEB])
    assert "would freeze" in check(here, [WEB], *GOAL, status=1)


def test_a_quota_needs_no_room_for_a_further_pod(here):
    here.run(WEB)
    here.server.add(thing("ResourceQuota", "small", spec={"hard": {"pods": "3"}}, status={"used": {"pods": "1"}}))
    assert "has no room for 3 Pods" in check(here, [WEB], "--replicas=3")
    assert "has no room" not in check(here, [WEB], *GOAL)
