"""`inject --live` against a small server: its requests, output and messages. tests/unit/cli/test_step.c has each case of the decision."""

import json

import pytest
from e2e.cli_inject import KEY_FILE
from e2e.live_world import CLAIM, IMAGE, OPTIONS, SERVICE, WEB, WITH_CLAIM, command_of, of_kind, open_namespace, pod_of, refusal, step, without_uids, workload
from support.namespace_server import kubeconfig_of
from support.server import free_port

GOAL = "--replicas=3"
WAIT = f"after `kubectl {OPTIONS} rollout status deployment/web`"


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace
        assert {request.method for request in namespace.server.requests if not request.is_review() and not request.is_dry_run} <= {"GET"}, "inject has written"


# ---- the steps ----


def test_one_command_prints_both_steps(here):
    inputs = [WEB, SERVICE]
    here.run(WEB)
    here.server.add(SERVICE)
    first, said = step(here, inputs, GOAL)
    assert without_uids(first)[:-1] == here.offline(inputs)[:-1]  # cli_inject_rights.py has the Service
    assert said[0] == f"leasehold inject: context dev, namespace shop: first step for Deployment web; run this command again {WAIT}"

    here.run(of_kind("Deployment", first))
    second, said = step(here, inputs, GOAL)
    assert without_uids(second) == here.offline(inputs, GOAL)
    assert said[0] == "leasehold inject: context dev, namespace shop: second step for Deployment web; no need to run this command again"


def test_the_first_step_is_repeated_while_an_unconverted_pod_runs(here):
    here.run_converted(WEB)
    here.server.add(pod_of(WEB, "web-abc-old"))
    assert without_uids(step(here, [WEB], GOAL)[0]) == here.offline([WEB])


def test_without_replicas_the_line_names_the_way_to_standbys(here):
    here.run(WEB)
    assert step(here, [WEB])[1][0].endswith(f"first step for Deployment web; for standbys, run this command again with --replicas 3 {WAIT}")


def test_without_replicas_the_standbys_stay(here):
    here.run_converted(WEB, "--replicas=4")
    assert without_uids(step(here, [WEB])[0]) == here.offline([WEB], "--replicas=4")


def test_one_replica_is_the_way_back(here):
    here.run_converted(WEB, GOAL)
    assert without_uids(step(here, [WEB], "--replicas=1")[0]) == here.offline([WEB], "--replicas=1")


def test_a_new_workload_gets_the_first_step_in_a_named_namespace(here):
    assert step(here, [WEB, SERVICE], GOAL, "-n", "shop")[0] == here.offline([WEB, SERVICE])
    named = workload(metadata={"namespace": "shop"})
    assert step(here, [named], GOAL)[0] == here.offline([named])


def test_a_key_file_waits_for_the_second_step_and_its_commands_name_the_cluster(here):
    here.run(WEB)
    first, said = step(here, [WEB], GOAL, "--outlive=1h", KEY_FILE)
    assert without_uids(first) == here.offline([WEB], "--outlive=0s")
    assert not any("create" in line for line in said)

    here.run(of_kind("Deployment", first))
    second, said = step(here, [WEB], GOAL, "--outlive=1h", KEY_FILE)
    assert without_uids(second) == here.offline([WEB], GOAL, "--outlive=1h", KEY_FILE)
    assert [line.endswith(OPTIONS) for line in said if "kubectl create" in line] == [True, True]


def test_the_key_file_of_the_running_workload_is_kept(here):
    here.run_converted(WEB, GOAL, "--outlive=1h", KEY_FILE)
    kept = json.dumps(step(here, [WEB], GOAL, "--outlive=2h")[0])
    assert KEY_FILE in kept and "web-outlive" in kept and '"create"' not in kept
    assert "key-file" not in json.dumps(step(here, [WEB], GOAL, "--outlive=2h", "--outlive-key-file=")[0])


# ---- the cluster ----


def test_the_output_has_the_uids_but_no_namespace(here):
    here.run(WEB)
    here.server.add(SERVICE)
    output = step(here, [WEB, SERVICE], "-n", "shop")[0]
    uids = {one["kind"]: one["metadata"]["uid"] for one in output if "uid" in one["metadata"]}
    wanted = {kind: of_kind(kind, here.server.objects.values())["metadata"]["uid"] for kind in ("Deployment", "Service")}
    assert uids == wanted, "the output could update another namespace"
    assert not any("namespace" in one["metadata"] for one in output)


def test_it_reads_only_what_the_step_depends_on(here):
    here.run(WEB)
    step(here, [WEB, SERVICE, CLAIM], GOAL)
    assert [(one.resource, one.name) for one in here.server.requests if not one.is_review() and not one.is_dry_run] == [
        ("deployments", "web"), ("pods", ""), ("services", ""), ("serviceaccounts", "web-leasehold"),
        ("services", "web"), ("roles", "web-leasehold")]


def test_a_busy_server_is_asked_again(here):
    here.run(WEB)
    here.server.reject(429, "GET", "pods", times=1)
    assert without_uids(step(here, [WEB])[0]) == here.offline([WEB])


def test_a_server_that_stays_busy_gives_no_step(here):
    here.server.reject(429, "GET", "deployments")
    assert "cannot read the Deployment" in refusal(here, [WEB])
    assert len(here.server.requests) == 4


def test_an_unreachable_server_gives_no_step(here):
    (here.folder / "config").write_text(kubeconfig_of(free_port()))
    assert f"check the connection and your login with `kubectl {OPTIONS} get pods`" in refusal(here, [WEB], "-n", "shop")


@pytest.mark.parametrize(("resource", "cause"), [("pods", "you may not list the Pods of namespace shop"),
                                                 ("deployments", "cannot read the Deployment"), ("services", "cannot read the Service")])
def test_a_missing_permission_gives_no_step(here, resource, cause):
    here.run_converted(WEB)
    here.server.reject(403, "GET", resource)
    said = refusal(here, [WEB, SERVICE], GOAL)
    assert cause in said
    assert "omit --live" in said


# ---- refusals ----


def test_another_lock_is_refused(here):
    here.run_converted(WEB, GOAL, "--lock-name=old")
    said = refusal(here, [WEB], GOAL)
    assert "the lock of web would change from Lease old to Lease web" in said
    assert f"`kubectl {OPTIONS} delete deployment/web --cascade=foreground`" in said
    assert "--lock-name=old" in command_of(step(here, [WEB], GOAL, "--lock-name=old")[0])


def test_another_in_application_is_refused(here):
    outside = workload(container={"env": [{"name": "LEASEHOLD_IN_APPLICATION", "value": "no"}]})
    here.run_converted(outside, GOAL)
    assert "the setting in-application of web would change from 'no' to 'yes'" in refusal(here, [WEB], GOAL)
    assert without_uids(step(here, [outside], GOAL)[0]) == here.offline([outside], GOAL)

    done = here.live("inject", [WEB], "--in-application=no")
    assert (done.returncode, done.stdout) == (2, "")


def test_a_second_pass_does_not_add_in_application(here):
    converted = of_kind("Deployment", here.offline([WEB], GOAL))
    pod = converted["spec"]["template"]["spec"]
    for container in pod["containers"] + pod["initContainers"]:
        container["env"] = [one for one in container["env"] if one["name"] != "LEASEHOLD_IN_APPLICATION"]
    here.run(converted)
    assert "LEASEHOLD_IN_APPLICATION" not in str(here.offline([converted]))
    assert "LEASEHOLD_IN_APPLICATION" not in str(step(here, [converted])[0])
    assert "would change from 'no' to 'yes'" in refusal(here, [WEB])


def test_a_pod_without_the_lock_beside_rolling_updates_is_refused(here):
    here.run_converted(WEB, GOAL)
    here.server.add(pod_of(WEB, "web-abc-old"))
    said = refusal(here, [WEB], GOAL)
    assert "its Pod web-abc-old lacks the lock" in said
    assert f"`kubectl {OPTIONS} rollout status deployment/web`" in said


def test_an_orphaned_pod_is_refused(here):
    here.server.add(pod_of(WEB))
    said = refusal(here, [WEB], "-n", "shop")
    assert "Pod web-abc-0 matches its selector" in said
    assert f"`kubectl {OPTIONS} delete " in said


def test_a_missing_workload_needs_a_named_namespace(here):
    said = refusal(here, [WEB])
    assert "namespace shop has no Deployment web" in said
    assert OPTIONS in said


def test_a_paused_deployment_is_refused(here):
    here.run(workload(paused=True))
    assert f"first run `kubectl {OPTIONS} rollout resume deployment/web`" in refusal(here, [WEB])


def test_a_volume_that_forbids_standbys_is_refused_before_the_first_step(here):
    here.run(WITH_CLAIM)
    assert "standbys on other nodes cannot start: keep one Pod with --replicas 1 --recreate" in refusal(here, [WITH_CLAIM, CLAIM], GOAL)
    assert without_uids(step(here, [WITH_CLAIM, CLAIM])[0]) == here.offline([WITH_CLAIM, CLAIM])


# ---- messages and options ----


def test_only_a_workload_from_server_side_apply_needs_the_patch(here):
    here.run(WEB)
    assert not any("kubectl patch" in line for line in step(here, [WEB, SERVICE])[1])
    here.run(workload(metadata={"managedFields": [{"manager": "helm", "operation": "Apply"}]}))
    assert any(f"`kubectl patch deployment web {OPTIONS} -p " in line for line in step(here, [WEB, SERVICE])[1])


def test_the_commands_in_warnings_name_the_cluster(here):
    one = workload(pod={"runtimeClassName": "gvisor"}, container={"envFrom": [{"secretRef": {"name": "login"}}]})
    here.run(one)
    said = "\n".join(step(here, [one])[1])
    assert f"`kubectl {OPTIONS} rollout restart`" in said
    assert f"`leasehold preflight --live {OPTIONS}`" in said


def test_verbose_is_for_the_pod(here):
    here.run(WEB)
    assert "-v" in command_of(step(here, [WEB], "-v")[0])


def test_only_the_offline_first_step_warns_that_it_removes_standbys(here):
    reminder = "this output removes any standbys"
    here.run(WEB)
    assert reminder in here.call([WEB], "inject", "app.yaml", IMAGE).stderr
    assert reminder not in here.call([WEB], "inject", "app.yaml", IMAGE, GOAL).stderr
    assert reminder not in here.live("inject", [WEB]).stderr
