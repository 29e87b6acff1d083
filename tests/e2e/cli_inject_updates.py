"""No update by `inject --live` takes the worker away in silence. tests/interop/orders.py plays such updates with the real controllers."""
import json
import time

import pytest
from e2e.live_world import (
    IMAGE,
    LABELS,
    OPTIONS,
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
from support.namespace_server import failure, kubeconfig_of

GOAL = "--replicas=3"
LEADER = "leasehold.dev/leader=true"


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace


def warnings(said):
    return [line.removeprefix("leasehold inject: warning: ") for line in said if "warning: " in line]


def with_account(name, metadata=None):
    return workload(metadata=metadata, pod={"serviceAccountName": name})


# ---- the accounts of the running Pods ----


def bound(objects):
    return [subject["name"] for subject in of_kind("RoleBinding", objects)["subjects"]]


def accounts(objects):
    return [one["metadata"]["name"] for one in objects if one["kind"] == "ServiceAccount"]


def test_the_old_account_keeps_the_role_until_its_pods_have_ended(here):
    here.run_converted(with_account("old"), GOAL)
    output, said = step(here, [with_account("new")], GOAL)
    assert (bound(output), accounts(output)) == (["new", "old"], []), "the old Pods lose the Role"
    (warning,) = warnings(said)
    assert warning.startswith("the service account old keeps the Role web-leasehold")
    assert warning.endswith("until the rollout has ended, and then run inject --live again, which withdraws its permissions")

    here.run(of_kind("Deployment", output))
    output, said = step(here, [with_account("new")], GOAL)
    assert (bound(output), warnings(said)) == (["new"], [])


def test_the_added_account_stays_in_the_output_while_pods_use_it(here):
    here.run_converted(WEB, GOAL)
    output = step(here, [with_account("new")], GOAL)[0]
    assert (bound(output), accounts(output)) == (["new", "web-leasehold"], ["web-leasehold"])


def test_each_kept_account_is_named(here):
    here.run_converted(with_account("old"), GOAL)
    here.server.add(pod_of(of_kind("Deployment", here.offline([with_account("broken")])), "web-abc-new"))
    output, said = step(here, [with_account("new")], GOAL)
    assert bound(output) == ["new", "old", "broken"]
    assert [warning.split()[3] for warning in warnings(said)] == ["old", "broken"]


def test_no_other_pod_gets_the_role(here):
    converted = pod_of(of_kind("Deployment", here.offline([with_account("other")])))
    here.run(with_account("unconverted"))
    here.server.add({**converted, "metadata": {"name": "stranger", "labels": LABELS}},
                    {**converted, "metadata": {**converted["metadata"], "name": "web-abc-gone", "deletionTimestamp": in_minutes(10)},
                     "status": {"phase": "Failed"}})
    assert bound(step(here, [with_account("new")], GOAL)[0]) == ["new"], "a Pod that needs no lock gets the Role"


# ---- the label ----


def convert_with_service(here, *options):
    output = here.offline([WEB, SERVICE], GOAL, *options)
    here.run(of_kind("Deployment", output))
    here.server.add(of_kind("Service", output))
    return output


@pytest.mark.parametrize("options", [(), ("--label-pod=role=leader",)])
def test_an_update_without_the_service_keeps_its_label(here, options):
    before = convert_with_service(here, *options)
    output, said = step(here, [WEB], GOAL)
    assert sorted(command_of(output)) == sorted(command_of(before))
    assert of_kind("Role", output) == of_kind("Role", before)
    (warning,) = warnings(said)
    assert f"keeps the label {options[0].partition('=')[2] if options else LEADER}, since a Service of the cluster selects it" in warning
    assert "--label-pod= " in warning
    assert "keeps the label" in check(here, [WEB], GOAL)


@pytest.mark.parametrize(("label", "deleted"), [("role=leader", {"deployments"}), (LEADER, {"deployments", "pods"})])
def test_the_label_outlasts_a_deletion_of_the_workload(here, label, deleted):
    convert_with_service(here, f"--label-pod={label}")
    here.server.objects = {key: one for key, one in here.server.objects.items() if key[0] not in deleted}
    assert f"--label-pod={label}" in command_of(step(here, [WEB], GOAL, "-n", "shop")[0])


def test_a_workload_does_not_join_the_service_of_a_converted_neighbour(here):
    convert_with_service(here)
    neighbour = workload(metadata={"name": "mailer"})  # with the same labels
    here.server.add(neighbour)
    assert without_uids(step(here, [neighbour])[0]) == here.offline([neighbour])


def test_the_label_stays_if_services_may_not_be_listed(here):
    before = convert_with_service(here)
    here.server.reject(403, "GET", "services")
    output, said = step(here, [WEB], GOAL)
    assert of_kind("Deployment", without_uids(output)) == of_kind("Deployment", before), "the Pods would restart"
    assert "a Service of the cluster may select it" in warnings(said)[0]


def test_a_service_in_the_input_keeps_a_label_of_the_user(here):
    before = convert_with_service(here, "--label-pod=role=leader")
    assert of_kind("Service", without_uids(step(here, [WEB, SERVICE], GOAL)[0])) == of_kind("Service", before)


def test_the_usual_update_with_the_service_has_no_warning(here):
    before = convert_with_service(here)
    output, said = step(here, [WEB, SERVICE], GOAL)
    assert (without_uids(output), warnings(said)) == (before, [])


@pytest.mark.parametrize("option", ["--label-pod=", "--label-pod=role=leader"])
def test_the_option_overrides_the_label_of_the_cluster(here, option):
    convert_with_service(here)
    assert without_uids(step(here, [WEB], GOAL, option)[0]) == here.offline([WEB], GOAL, option)


@pytest.mark.parametrize("selector", [LABELS, {"app": "other", "leasehold.dev/leader": "true"}])
def test_a_label_that_no_service_needs_is_dropped(here, selector):
    convert_with_service(here)
    here.server.add(thing("Service", "web", spec={"selector": selector}))
    assert without_uids(step(here, [WEB], GOAL)[0]) == here.offline([WEB], GOAL)


def test_a_workload_without_a_label_gets_none(here):
    here.run_converted(WEB, GOAL)
    here.server.reject(403, "GET", "services")
    assert without_uids(step(here, [WEB], GOAL)[0]) == here.offline([WEB], GOAL)


# ---- two workloads in one input ----

MAILER = json.loads(json.dumps(WEB).replace("web", "mailer"))
UNDONE = "Deployment web is converted in the cluster, but not in this output"


def test_converting_a_second_workload_names_the_first(here):
    here.run_converted(WEB, GOAL)
    here.server.add(MAILER)
    found = warnings(step(here, [WEB, MAILER], "--workload=mailer")[1])
    assert [warning.startswith(UNDONE) and "in one pipe" in warning for warning in found] == [True], found
    said = check(here, [WEB, MAILER], "--workload=mailer", status=1)
    assert f"fail  conversion: {UNDONE}" in said
    assert "in one pipe" in said


def test_the_pipe_converts_both(here):
    here.run_converted(WEB, GOAL)
    here.server.add(MAILER)
    halfway = step(here, [WEB, MAILER], "--workload=web")[0]
    assert warnings(step(here, halfway, "--workload=mailer")[1]) == []
    check(here, halfway, "--workload=mailer")


def test_an_unconverted_neighbour_and_a_namesake_elsewhere_are_no_obstacle(here):
    here.run(WEB)
    here.server.add(MAILER)
    check(here, [WEB, MAILER], "--workload=mailer")
    here.run_converted(WEB, GOAL)
    check(here, [workload(metadata={"namespace": "staging"}), MAILER], "--workload=mailer")


# ---- leftover Pods ----


def in_minutes(minutes):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 60 * minutes))


def leftover(one, phase="Running", grace_minutes=None):
    pod = pod_of(one, "web-abc-left")
    if grace_minutes is not None:
        pod["metadata"]["deletionTimestamp"] = in_minutes(grace_minutes)
    return {**pod, "status": {"phase": phase}}


@pytest.mark.parametrize("phase", ["Failed", "Succeeded"])
def test_the_first_step_is_refused_beside_a_pod_that_has_ended(here, phase):
    here.run(WEB)
    here.server.add(leftover(WEB, phase))
    said = refusal(here, [WEB], GOAL)
    assert f"first run `kubectl {OPTIONS} delete pod web-abc-left`" in said
    assert "--force" not in said
    assert "fail  conversion: Pod web-abc-left has ended" in check(here, [WEB], GOAL, status=1)


def test_the_first_step_is_refused_beside_a_pod_on_a_lost_node(here):
    here.run(WEB)
    here.server.add(leftover(WEB, grace_minutes=-1))
    assert f"switch that node off, and only then run `kubectl {OPTIONS} delete pod web-abc-left --force`" in refusal(here, [WEB], GOAL)
    assert "fail  conversion: Pod web-abc-left has outlasted its grace period" in check(here, [WEB], GOAL, status=1)


@pytest.mark.parametrize("phase", ["Running", "Succeeded"])
def test_a_pod_within_its_grace_period_is_no_obstacle(here, phase):
    here.run(WEB)
    here.server.add(leftover(WEB, phase, grace_minutes=10))
    step(here, [WEB], GOAL)


@pytest.mark.parametrize(("running", "wanted"), [(workload("StatefulSet"),) * 2, (workload(replicas=0), WEB), (WEB, workload(replicas=0)), (None, WEB)])
def test_a_leftover_is_no_obstacle_unless_recreate_replaces_a_worker(here, running, wanted):
    if running:
        here.run(running)
    here.server.add(leftover(wanted, "Failed"))
    step(here, [wanted], "-n", "shop")


def test_a_leftover_is_no_obstacle_for_a_converted_workload_or_another_one(here):
    here.run(WEB)
    here.server.add(json.loads(json.dumps(leftover(WEB, "Failed")).replace("web", "web-ui")))
    step(here, [WEB], GOAL)
    here.run_converted(WEB)
    here.server.add(leftover(WEB, "Failed"))
    step(here, [WEB], GOAL)


# ---- a rollout that is under way ----


def replicas_after_first_step(here, status, wanted, generation=0):
    running = workload(metadata={"generation": generation}, replicas=3)
    here.run(running)
    here.server.add({**running, "status": status})
    one = workload(replicas=wanted)
    if wanted is None:
        del one["spec"]["replicas"]
    output, said = step(here, [one], GOAL)
    spec = of_kind("Deployment", output)["spec"]
    assert spec["strategy"] == {"type": "Recreate"}
    return spec["replicas"], warnings(said)


@pytest.mark.parametrize("wanted", [0, 1, None])
def test_during_a_rollout_the_first_step_keeps_the_replicas(here, wanted):
    assert replicas_after_first_step(here, {"replicas": 6, "updatedReplicas": 3}, wanted) == (
        3, ["web keeps its 3 replicas, since a lower number would freeze the rollout that is under way"])


def test_a_rollout_that_the_controller_has_not_seen_counts(here):
    assert replicas_after_first_step(here, {"replicas": 3, "updatedReplicas": 3, "observedGeneration": 1}, 1, generation=2)[0] == 3, "the rollout would freeze"


def test_after_a_rollout_the_first_step_lowers_the_replicas(here):
    assert replicas_after_first_step(here, {"replicas": 3, "updatedReplicas": 3}, 1) == (1, [])


# ---- the permission for the Role ----

NO_ROLE = "you may not read the Role web-leasehold"


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_the_first_step_is_refused_if_only_the_role_would_be_denied(here, kind):
    here.run(workload(kind))
    here.server.reject(403, "GET", "roles")
    assert NO_ROLE in refusal(here, [workload(kind)], GOAL)
    assert here.server.requests[-1].body["spec"] == {
        "resourceAttributes": {"verb": "patch", "group": "apps", "resource": f"{kind.lower()}s", "namespace": "shop", "name": "web"}}


@pytest.mark.parametrize("is_answered", [True, False])
def test_an_account_that_only_reads_gets_a_warning(here, is_answered):
    here.run(WEB)
    here.server.reject(403, "GET", "roles")
    here.server.review_allows = False
    if not is_answered:
        here.server.reject(403, "POST", "")
    output, said = step(here, [WEB], GOAL)
    assert without_uids(output) == here.offline([WEB])
    assert [warning.startswith(NO_ROLE) for warning in warnings(said)] == [True]


def test_a_failed_review_gives_no_step(here):
    here.run(WEB)
    here.server.reject(403, "GET", "roles")
    here.server.reject(500, "POST", "")
    assert NO_ROLE in refusal(here, [WEB], GOAL)


def test_a_new_or_converted_workload_needs_no_permission_for_the_role(here):
    here.server.reject(403, "GET", "roles")
    assert warnings(step(here, [WEB], GOAL, "-n", "shop")[1]) == []
    here.run_converted(WEB)
    assert warnings(step(here, [WEB], GOAL)[1]) == []


# ---- an account that may read the Role, but not create it ----

DENIED = 201, {"status": {"allowed": False}}
NO_RBAC = {"roles": DENIED, "rolebindings": DENIED}


def questions(here):
    return [one.body["spec"]["resourceAttributes"] for one in here.server.requests if one.is_review()]


def assert_quiet_first_step(here):
    output, said = step(here, [WEB], GOAL)
    assert (without_uids(output), warnings(said)) == (here.offline([WEB]), [])


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
@pytest.mark.parametrize("denied", ["Role", "RoleBinding"])
def test_the_first_step_is_refused_if_the_user_may_not_create(here, kind, denied):
    here.run(workload(kind))
    here.server.reviews = {f"{denied.lower()}s": DENIED}
    assert refusal(here, [workload(kind)], GOAL) == (
        f"leasehold inject: you may not create the {denied} web-leasehold, and without it no new Pod can lead: "
        "take this step with an account that may write Roles and RoleBindings (docs/inject.md#in-a-pipeline)\n")


def test_the_reviews_name_the_role_and_its_binding(here):
    here.run(WEB)
    assert_quiet_first_step(here)
    assert questions(here) == [{"verb": "create", "group": "rbac.authorization.k8s.io", "resource": resource, "namespace": "shop", "name": "web-leasehold"}
                               for resource in ("roles", "rolebindings")]


def test_an_account_that_reads_everything_gets_its_step_with_a_warning(here):
    here.run(WEB)
    here.server.review_allows = False
    output, said = step(here, [WEB], GOAL)
    assert without_uids(output) == here.offline([WEB])
    assert [warning.startswith("you may not create the Role web-leasehold") for warning in warnings(said)] == [True]


@pytest.mark.parametrize("answer", [*(failure(status, "no reviews here") for status in (401, 403, 404, 405, 500, 503)),
                                    (201, {}), (201, {"status": {}}), (201, {"status": {"allowed": None}}), (201, []), (200, "<html>")])
def test_a_review_without_a_verdict_is_no_obstacle(here, answer):
    here.run(WEB)
    here.server.reviews = {"roles": answer, "rolebindings": answer}
    assert_quiet_first_step(here)


def test_a_policy_that_denies_dry_runs_is_no_obstacle(here):
    here.run(WEB)
    for resource in NO_RBAC:
        here.server.reject(403, "POST", resource)
    assert_quiet_first_step(here)
    assert all(one.method == "GET" or one.is_review() or one.is_dry_run for one in here.server.requests)


@pytest.mark.parametrize("kinds", [("Role", "RoleBinding"), ("RoleBinding",)])
def test_objects_that_an_administrator_has_created_need_no_permission(here, kinds):
    here.run(WEB)
    here.server.add(*(one for one in here.offline([WEB]) if one["kind"] in kinds))
    here.server.reviews = {f"{kind.lower()}s": DENIED for kind in kinds}
    assert_quiet_first_step(here)


def test_a_new_or_converted_workload_needs_no_review(here):
    here.server.reviews = NO_RBAC
    assert warnings(step(here, [WEB], GOAL, "-n", "shop")[1]) == []
    here.run_converted(WEB)
    assert warnings(step(here, [WEB], GOAL)[1]) == []
    assert questions(here) == []


# ---- an account that may create Roles, but lacks a permission that ours grants; tests/interop/update_blocks.py has the real server ----

PIPELINE = "system:serviceaccount:shop:pipeline"
GROUPS = [*(f"department-with-a-long-name-{number}" for number in range(30)), 'a "b"] \\', "Prüfer"]
LACKS = "the Role web-leasehold grants permissions that RBAC does not give you (create, get, update on leases; patch on pods)"
ESCALATION = (f'roles.rbac.authorization.k8s.io "web-leasehold" is forbidden: user "{PIPELINE}" '
              f'(groups=["bell\\a" {" ".join(json.dumps(group, ensure_ascii=False) for group in GROUPS)}]) '
              "is attempting to grant RBAC permissions not currently held:\n"
              '{APIGroups:["coordination.k8s.io"], Resources:["leases"], Verbs:["create"]}\n'
              '{APIGroups:["coordination.k8s.io"], Resources:["leases"], ResourceNames:["web"], Verbs:["get" "update"]}\n'
              '{APIGroups:["coordination.k8s.io"], Resources:["leases"], ResourceNames:["web-1"], Verbs:["get" "update"]}\n'
              '{APIGroups:[""], Resources:["pods"], Verbs:["patch"]}')


@pytest.fixture
def escalating(here):
    here.run(WEB)
    here.server.reject(403, "POST", "roles", message=ESCALATION)
    return here


def binding_of(subject, kind="RoleBinding"):
    return {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "metadata": {"name": "deployers"},
            "roleRef": {"kind": "ClusterRole", "name": "admin"}, "subjects": [{"kind": "User", "name": "other"}, subject]}


def test_the_first_step_is_refused_if_the_user_may_not_grant(escalating):
    assert refusal(escalating, [WEB], GOAL) == (f"leasehold inject: {LACKS}, so you may not create it, and without it no new Pod can lead: "
                                                "take this step with an account that has these permissions (docs/inject.md#in-a-pipeline)\n")


def test_a_user_who_may_neither_grant_nor_patch_gets_a_warning(escalating):
    escalating.server.reviews = {"deployments": DENIED}
    output, said = step(escalating, [WEB], GOAL)
    assert without_uids(output) == escalating.offline([WEB])
    assert [warning.startswith(LACKS) for warning in warnings(said)] == [True]


@pytest.mark.parametrize("kind", ["RoleBinding", "ClusterRoleBinding"])
@pytest.mark.parametrize("subject", [{"kind": "User", "name": PIPELINE}, {"kind": "ServiceAccount", "name": "pipeline"},
                                     {"kind": "ServiceAccount", "name": "pipeline", "namespace": "shop"},
                                     *({"kind": "Group", "name": name} for name in GROUPS[-3:])])
def test_an_input_that_binds_the_user_gets_a_warning(escalating, subject, kind):
    (warning,) = warnings(step(escalating, [binding_of(subject, kind), WEB], GOAL)[1])
    assert warning.startswith(LACKS) and f"the {kind} deployers" in warning


@pytest.mark.parametrize("subject", [{"kind": "User", "name": GROUPS[0]}, {"kind": "Group", "name": PIPELINE}, {"kind": "Group", "name": "leases"},
                                     {"kind": "Group", "name": "department"}, {"kind": "ServiceAccount", "name": "pipeline", "namespace": "ci"}, {}])
def test_a_binding_of_others_is_no_excuse(escalating, subject):
    assert LACKS in refusal(escalating, [binding_of(subject), WEB], GOAL)


def test_our_own_binding_is_no_excuse(escalating):
    original = [workload(pod={"serviceAccountName": "pipeline"})]
    for objects in original, escalating.offline(original):
        assert LACKS in refusal(escalating, objects, GOAL)


@pytest.mark.parametrize(("status", "message"), [
    *(pytest.param(status, ESCALATION, id=str(status)) for status in (400, 405, 409, 422, 500)),
    pytest.param(403, f'admission webhook "policy" denied the request: {ESCALATION}', id="webhook"),
    *(pytest.param(403, ESCALATION.partition(end)[0], id=f"cut at {end}") for end in ("roles", "shop", "(groups", "-29", "attempting")),
])
def test_another_result_of_the_dry_run_is_no_obstacle(here, status, message):
    here.run(WEB)
    here.server.reject(status, "POST", "roles", message=message)
    assert_quiet_first_step(here)


def test_the_dry_run_has_the_role_of_the_first_step(here):
    """That of the second step may not create the Lease."""
    here.run(WEB)
    output, _ = step(here, [WEB], GOAL, "--outlive=1h")
    assert [one.body for one in here.server.requests if one.is_dry_run] == [one for one in output if one["kind"] == "Role"]


def test_a_role_that_exists_needs_no_dry_run(escalating):
    escalating.server.add(*(one for one in escalating.offline([WEB]) if one["kind"] == "Role"))
    assert_quiet_first_step(escalating)


# ---- a pipeline in a Pod ----

ADVICE = "in this Pod, kubectl and Helm use the namespace {}, so name the application's namespace with -n"


def enter_pod(here, context_namespace, *variables, pod_namespace="team"):
    account = here.folder / "run/secrets/kubernetes.io/serviceaccount"
    account.mkdir(parents=True)
    (account / "token").write_text("unused")
    (account / "namespace").write_text(f"{pod_namespace}\n")
    (here.folder / "config").write_text(kubeconfig_of(here.server.port, context_namespace))
    here.wrapper = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind run /var/run && exec "$@"', "sh",
                    "env", "KUBERNETES_SERVICE_HOST=127.0.0.1", f"KUBERNETES_SERVICE_PORT={here.server.port}", *variables]


@pytest.mark.parametrize(("variables", "wanted"), [((), "team"), (("POD_NAMESPACE=other",), "other")])
def test_in_a_pod_no_advice_names_default(here, variables, wanted):
    here.server.namespace = "default"
    enter_pod(here, "", *variables)
    assert refusal(here, [WEB], GOAL) == f"leasehold inject: namespace default has no Deployment web: {ADVICE.format(wanted)}\n"

    said = check(here, [workload(pod={"runtimeClassName": "gvisor"})], GOAL)
    assert ADVICE.format(wanted) in said
    assert "=default" not in said
    assert said.endswith("Next, check again with -n.\n")


def test_in_a_pod_a_denied_read_asks_for_the_namespace(here):
    here.server.namespace = "default"
    here.server.reject(403, "GET", "deployments")
    enter_pod(here, "")
    assert ADVICE.format("team") in refusal(here, [WEB], GOAL)
    assert ADVICE.format("team") in check(here, [WEB], GOAL, status=1)


def test_in_a_pod_a_workload_in_default_is_still_found(here):
    here.server.namespace = "default"
    here.run(WEB)
    enter_pod(here, "")
    assert "namespace default: first step" in step(here, [WEB], GOAL)[1][0]


@pytest.mark.parametrize(("context_namespace", "pod_namespace"), [("default", "team"), ("", "default")])
def test_default_is_advised_if_kubectl_uses_it(here, context_namespace, pod_namespace):
    here.server.namespace = "default"
    enter_pod(here, context_namespace, pod_namespace=pod_namespace)
    assert refusal(here, [WEB], GOAL).endswith("--namespace=default\n")


def test_in_a_pod_a_new_workload_can_be_put_into_default(here):
    here.server.namespace = "default"
    enter_pod(here, "")
    step(here, [WEB], GOAL, "-n", "default")


# ---- an account that is a hook ----

HOOK = "the service account app is a hook"
TOOLS = {"unknown": {},
         "helm": {"annotations": {"meta.helm.sh/release-name": "web"}},
         "argo": {"annotations": {"argocd.argoproj.io/tracking-id": "web", "meta.helm.sh/release-name": "web"}},
         "flux": {"labels": {"kustomize.toolkit.fluxcd.io/name": "web"}}}


def hook(of_helm="", of_argo=""):
    annotations = {"helm.sh/hook": of_helm, "argocd.argoproj.io/hook": of_argo}
    return thing("ServiceAccount", "app", metadata={"annotations": {key: value for key, value in annotations.items() if value}})


@pytest.mark.parametrize(("account", "tools"), [(hook("pre-install, pre-upgrade"), "unknown helm argo"), (hook("post-upgrade"), "unknown helm argo"),
                                                (hook("pre-install"), "argo"), (hook("test,pre-delete,pre-rollback"), ""),
                                                (hook(of_argo="PreSync"), "unknown argo"), (hook(of_argo="SyncFail,Sync"), "unknown argo"),
                                                (hook(of_argo="SyncFail,PostDelete"), ""), (hook("pre-upgrade", "Skip"), "unknown helm")])
def test_only_a_hook_that_an_update_runs_counts(here, account, tools):
    here.server.add(account)
    warned = []
    for tool, metadata in TOOLS.items():
        here.run(with_account("app", metadata))
        if any(HOOK in line for line in step(here, [with_account("app")], GOAL)[1]):
            warned.append(tool)
    assert warned == tools.split()


@pytest.mark.parametrize("is_converted", [False, True])
@pytest.mark.parametrize("is_in_input", [False, True])
def test_the_check_fails_for_a_hook(here, is_in_input, is_converted):
    one = with_account("app")
    (here.run_converted if is_converted else here.run)(one)
    here.server.add(hook() if is_in_input else hook("pre-upgrade"))
    said = check(here, [one, hook("pre-upgrade")] if is_in_input else [one], status=1)
    assert [line.split()[0] for line in said.splitlines() if HOOK in line] == ["fail"]
    assert f"`kubectl {OPTIONS} annotate serviceaccount app helm.sh/hook-`" in said


def test_under_argo_the_remedy_keeps_the_account_in_git(here):
    here.run(with_account("app", TOOLS["argo"]))
    assert "remove its hook annotations in Git" in check(here, [with_account("app"), hook("pre-install")], status=1)


def test_the_account_in_the_input_overrides_that_of_the_cluster(here):
    here.run(with_account("app"))
    here.server.add(hook("pre-upgrade"))
    check(here, [with_account("app"), hook()])


def test_a_hook_in_the_input_is_a_warning_without_the_cluster(here):
    done = here.call([with_account("app"), hook("pre-upgrade")], "inject", "app.yaml", IMAGE)
    assert done.returncode == 0
    assert f"warning: {HOOK}" in done.stderr


# ---- sync waves ----

WAVE = "argocd.argoproj.io/sync-wave"


def waves(objects):
    return {one["kind"]: one["metadata"].get("annotations", {}).get(WAVE) for one in objects}


@pytest.mark.parametrize("wave", ["-1", "5", None])
def test_the_added_objects_get_the_wave_of_the_workload(here, wave):
    one = workload(metadata=wave and {"annotations": {WAVE: wave}})
    assert waves(here.offline([one, SERVICE])) == {"Service": None, **dict.fromkeys(["ServiceAccount", "Role", "RoleBinding", "Deployment"], wave)}


def test_a_second_pass_moves_only_objects_that_would_come_too_late(here):
    earlier = here.offline([WEB])
    of_kind("Deployment", earlier)["metadata"]["annotations"][WAVE] = "-1"
    of_kind("Role", earlier)["metadata"]["annotations"][WAVE] = "-5"
    assert waves(here.offline(earlier)) == {"ServiceAccount": "-1", "Role": "-5", "RoleBinding": "-1", "Deployment": "-1"}
