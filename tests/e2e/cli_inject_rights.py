"""What `inject` grants, and when `--live` changes a selector. tests/interop/own_patches.py and stay_wrapped.py have the real server."""
import pytest
import yaml
from e2e.live_world import IMAGE, LABELS, SERVICE, WEB, check, command_of, of_kind, open_namespace, step, thing, workload

GOAL, WORKER = "--replicas=3", "--container=web"
SELECTS_LEADER = {**LABELS, "leasehold.dev/leader": "true"}
AUTOMOUNT = "automountServiceAccountToken"


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace


# ---- the token ----


def with_token(objects, account_mounts):
    """The containers that get the token. The field of the Pod overrides that of the account."""
    pod = of_kind("Deployment", objects)["spec"]["template"]["spec"]
    return {one["name"] for one in pod["containers"] + pod["initContainers"]
            if pod.get(AUTOMOUNT, account_mounts) or any(mount["mountPath"].endswith("/serviceaccount") for mount in one.get("volumeMounts", []))}


def test_an_account_outside_of_the_input_decides_for_the_other_containers(here):
    output = here.offline([workload(pod={"serviceAccountName": "theirs", "initContainers": [{"name": "setup", "image": "setup"}]})])
    assert with_token(output, account_mounts=False) == {"web", "leasehold-release"}
    assert "setup" in with_token(output, account_mounts=True)


LEASEHOLD_ONLY, ALL = {"web", "leasehold-release"}, {"web", "leasehold-release", "leasehold-install", "setup", "logs"}


def pod_in(objects):
    return of_kind("Deployment", objects)["spec"]["template"]["spec"]


def with_neighbours(**pod):
    web = workload(pod={**pod, "initContainers": [{"name": "setup", "image": "setup"}]})
    pod_in([web])["containers"].append({"name": "logs", "image": "shipper"})
    return web


def test_the_token_of_a_new_account_reaches_only_the_worker_and_the_releaser(here):
    web = with_neighbours()
    here.run(web)
    for output in (here.offline([web], WORKER), here.offline([web], WORKER, GOAL), step(here, [web], WORKER)[0]):
        assert with_token(output, account_mounts=True) == LEASEHOLD_ONLY, "the wrong containers have the token"
        assert AUTOMOUNT not in of_kind("ServiceAccount", output), "the Pods of an older template would lose their token"


@pytest.mark.parametrize("inputs", [[with_neighbours(**{AUTOMOUNT: True})], [with_neighbours(serviceAccountName="theirs")],
                                    [thing("ServiceAccount", "web-leasehold", **{AUTOMOUNT: True}), with_neighbours()]])
def test_all_containers_keep_a_token_that_the_input_asks_for(here, inputs):
    output = here.offline(inputs, WORKER)
    assert with_token(output, account_mounts=True) == ALL
    assert here.offline(output) == output


def test_a_container_keeps_the_token_that_it_mounts(here):
    web = with_neighbours(volumes=[{"name": "own", "projected": {"sources": [{"serviceAccountToken": {"path": "token"}}]}}])
    pod_in([web])["containers"][1]["volumeMounts"] = [{"name": "own", "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}]
    assert with_token(here.offline([web], WORKER), account_mounts=True) == {*LEASEHOLD_ONLY, "logs"}


def test_a_second_pass_takes_the_token_from_the_other_containers(here):
    older = here.offline([with_neighbours(**{AUTOMOUNT: True})], WORKER, GOAL)
    del pod_in(older)[AUTOMOUNT]
    output = here.offline(older)
    assert with_token(output, account_mounts=True) == with_token(output, account_mounts=False) == LEASEHOLD_ONLY, "the wrong containers have the token"
    assert here.offline(output) == output


@pytest.mark.parametrize(("web", "is_named"), [(with_neighbours(), True), (with_neighbours(**{AUTOMOUNT: True}), False), (WEB, False)])
def test_preflight_tells_other_containers_how_to_keep_their_permissions(here, web, is_named):
    here.run(web)
    here.server.add(thing("RoleBinding", "reader", roleRef={"name": "reader"}, subjects=[{"kind": "ServiceAccount", "name": "default"}]))
    advice = f"set {AUTOMOUNT}: true if your other containers need its token"
    assert (advice in check(here, [web], WORKER)) == is_named
    assert (advice in here.call([web], "preflight", "app.yaml", IMAGE, WORKER).stderr) == is_named


# ---- the Role of a StatefulSet ----


def named_pods(objects):
    return next(rule for rule in of_kind("Role", objects)["rules"] if rule["verbs"] == ["patch"]).get("resourceNames")


def stateful_set(**spec):
    return workload("StatefulSet", {"annotations": {"leasehold.dev/accept": "stateful-set"}}, **spec)


@pytest.mark.parametrize(("start", "replicas", "numbers"), [(0, 3, range(13)), (5, 3, range(5, 18)), (0, 990, range(1000))])
def test_the_role_names_the_pods_and_ten_more(here, start, replicas, numbers):
    output = here.offline([SERVICE, stateful_set(ordinals={"start": start})], f"--replicas={replicas}")
    assert named_pods(output) == [f"web-{number}" for number in numbers]


def test_too_many_or_random_names_are_not_listed(here):
    assert named_pods(here.offline([SERVICE, stateful_set()], "--replicas=991")) is None
    assert named_pods(here.offline([SERVICE, WEB], GOAL)) is None


def test_the_role_names_the_pods_that_an_update_removes(here):
    here.run(of_kind("StatefulSet", here.offline([SERVICE, stateful_set()], "--replicas=20")))
    assert "web-19" in named_pods(step(here, [SERVICE, stateful_set()], GOAL)[0])


# ---- the selector ----


def selector(objects):
    return of_kind("Service", objects)["spec"]["selector"]


def apply(here, output):
    here.run(of_kind("Deployment", output))
    here.server.add(of_kind("Service", output))


def test_the_selector_changes_only_in_the_second_step(here):
    apply(here, [WEB, SERVICE])
    first = step(here, [WEB, SERVICE], GOAL)[0]
    assert selector(first) == LABELS
    assert "--label-pod=leasehold.dev/leader=true" in command_of(first), "the second step changes the Service before the Pods"
    assert selector(step(here, here.offline([WEB, SERVICE]))[0]) == LABELS

    apply(here, first)
    assert selector(step(here, [WEB, SERVICE])[0]) == LABELS
    second = step(here, [WEB, SERVICE], GOAL)[0]
    assert selector(second) == SELECTS_LEADER
    assert "one-pod" not in str(second)


def test_a_selector_keeps_the_label_that_it_has(here):
    apply(here, here.offline([WEB, SERVICE]))
    assert selector(step(here, [WEB, SERVICE])[0]) == SELECTS_LEADER


@pytest.mark.parametrize("names_replicas", [True, False])
def test_a_first_step_with_several_pods_selects_the_leader(here, names_replicas):
    web = workload(replicas=2)
    apply(here, [web, SERVICE])
    if not names_replicas:
        web = workload()
        del web["spec"]["replicas"]
    assert selector(step(here, [web, SERVICE])[0]) == SELECTS_LEADER


# ---- an application that patches Pods ----

RULE = {"apiGroups": [""], "resources": ["pods"], "verbs": ["patch"]}
ACCOUNT = {"kind": "ServiceAccount", "name": "own"}
CHART = {"labels": {"app.kubernetes.io/managed-by": "Helm"}}


def with_role(rule=None, subject=None, kind="Role", name="own", role=None, binding=None, web=None):
    """The last three are metadata."""
    return [SERVICE, thing(kind, name, metadata=role, rules=[RULE | (rule or {})]),
            thing("RoleBinding", "own", metadata=binding, roleRef={"kind": kind, "name": name}, subjects=[ACCOUNT | (subject or {})]),
            workload(metadata=web, pod={"serviceAccountName": "own"})]


def adds_patch(objects, name="web-leasehold"):
    (role,) = (one for one in objects if (one["kind"], one["metadata"]["name"]) == ("Role", name))
    return any("patch" in rule["verbs"] for rule in role["rules"])


@pytest.mark.parametrize("inputs", [with_role(), with_role({"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}), with_role(kind="ClusterRole"),
                                    with_role(subject={"namespace": "shop"}, web={"namespace": "shop"}),
                                    with_role(subject={"namespace": "shop"}, binding={"namespace": "shop"}, web=CHART)])
def test_the_role_omits_a_patch_that_the_account_has(here, inputs):
    output = here.offline(inputs, GOAL)
    assert not adds_patch(output), "two Roles allow the patch"
    assert "--label-pod=leasehold.dev/leader=true" in command_of(output)
    assert here.offline(output) == output
    assert adds_patch(here.offline([one for one in output if one["metadata"]["name"] != "own"]))


@pytest.mark.parametrize("inputs", [
    with_role({"verbs": ["get", "update"]}), with_role({"resources": ["pods/status"]}), with_role({"apiGroups": ["apps"]}),
    with_role({"resourceNames": ["db"]}), with_role(name="other-leasehold"), with_role()[:1] + with_role()[2:],
    with_role(subject={"name": "other"}), with_role(subject={"kind": "User"}), with_role(subject={"namespace": "shop"}),
    with_role(subject={"namespace": "other"}, web={"namespace": "shop"}), with_role(role={"namespace": "other"}),
    with_role(subject={"namespace": "shop"}, binding={"namespace": "kube-system"}, web=CHART),
    with_role(role={"annotations": {"helm.sh/hook": "pre-install"}}), with_role(binding={"annotations": {"argocd.argoproj.io/hook": "PreSync"}}),
    with_role(binding={"annotations": {"argocd.argoproj.io/sync-wave": "1"}})])
def test_the_role_keeps_its_patch_in_doubt(here, inputs):
    assert adds_patch(here.offline(inputs, GOAL))


def test_the_role_keeps_its_patch_for_pods_without_the_other_role(here):
    here.run_converted(WEB, GOAL)
    assert adds_patch(step(here, with_role(), GOAL)[0]), "the old Pods cannot set their label"
    assert adds_patch(yaml.safe_load_all(here.call(with_role(), "preflight", "app.yaml", IMAGE).stdout), "web-leasehold-preflight")
