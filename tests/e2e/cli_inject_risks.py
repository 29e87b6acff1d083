"""`inject` refuses standbys where its input shows a risk, until --accept names that risk."""
import copy
import re

import pytest
from e2e.live_world import IMAGE, LABELS, SERVICE, WEB, check, of_kind, open_namespace, refusal, step, thing, workload

MARK = "leasehold.dev/accept"
WORKER, STANDBYS = "--container=web", "--replicas=3"
RECREATE = {"type": "Recreate"}
HEADLESS = thing("Service", "peers", spec={"selector": LABELS, "clusterIP": "None"})
FILES = {"name": "files", "nfs": {"server": "files", "path": "/"}}


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace


def mounts(path="/state", **more):
    return {"volumeMounts": [{"name": "files", "mountPath": path, **more}]}


def with_volume(source, container=None, **pod):
    return workload(pod={"volumes": [{"name": "files", **source}], **pod}, container=mounts() | (container or {}))


def host_path(path="/srv/web", **pod):
    return with_volume({"hostPath": {"path": path}}, **pod)


def on_nodes(*terms):
    terms = [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": nodes}]} for nodes in terms]
    return host_path(affinity={"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}})


def beside(one=WEB, **container):
    one = copy.deepcopy(one)
    pod = one["spec"]["template"]["spec"]
    pod["containers"].append({"name": "other", "image": "tool", **container})
    pod.setdefault("volumes", [FILES])
    return one


def with_init(volume=FILES, strategy=RECREATE, **container):
    return workload(pod={"initContainers": [{"name": "prepare", "image": "tool", **container}], "volumes": [volume]}, strategy=strategy)


def grace(seconds, **container):
    return workload(pod={"terminationGracePeriodSeconds": seconds}, container=container)


def names_in(text, prefix=""):
    return sorted(re.findall(rf"{prefix}.*give --accept=([a-z-]+)$", text, re.MULTILINE))


def said(here, inputs, *options, command="inject"):
    """Returns the exit status, and the risks that the command names without the cluster."""
    done = here.call(inputs, command, "app.yaml", IMAGE, WORKER, *options)
    return done.returncode, names_in(done.stderr)


def converted(here, inputs, *options):
    """Returns the output without its annotation, as if it were older than the refusals."""
    output = here.offline(inputs, WORKER, *options)
    for one in output:
        one["metadata"].get("annotations", {}).pop(MARK, None)
    return output


def workload_in(objects):
    return next(one for one in objects if one["kind"] in ("Deployment", "StatefulSet"))


# ---- each rule ----

EMPTY_DIR = with_volume({"emptyDir": {}})
DEFAULT_ACCOUNT = workload(pod={"serviceAccountName": "default"})
RISKS = {
    "stateful-set": [workload("StatefulSet")],
    "empty-dir": [EMPTY_DIR],
    "init-containers": [with_init(image="web")],
    "other-containers": [beside(image="web")],
    "host-path": [host_path()],
    "headless-service": [HEADLESS, WEB],
    "long-stop": [grace(281)],
}


@pytest.mark.parametrize("name", RISKS)
def test_a_risk_refuses_only_standbys(here, name):
    inputs = RISKS[name]
    assert said(here, inputs, STANDBYS) == (1, [name]), "inject has not refused"
    assert said(here, inputs, STANDBYS, command="preflight") == (1, [name])
    assert said(here, inputs) == (0, [name])
    assert said(here, inputs, "--replicas=1") == (0, [])
    assert said(here, inputs, STANDBYS, f"--accept={name}") == (0, [])


@pytest.mark.parametrize(("name", "one"), [
    ("empty-dir", with_volume({})),
    ("empty-dir", with_volume({"emptyDir": {}}, mounts("/config"))),
    ("empty-dir", with_volume({"emptyDir": {}}, mounts("/tmpl"))),
    ("empty-dir", {**EMPTY_DIR, "spec": {**EMPTY_DIR["spec"], "replicas": 0}}),
    ("init-containers", with_init(env=[{"name": "DATABASE", "value": "db"}])),
    ("init-containers", with_init(envFrom=[{"secretRef": {"name": "db"}}])),
    ("init-containers", with_init(**mounts())),
    ("init-containers", with_init({"name": "files", "secret": {"secretName": "db"}}, **mounts())),
    ("other-containers", beside(**mounts())),
    ("other-containers", beside(image="web", ports=[{"containerPort": 81}])),
    ("other-containers", with_init(strategy={}, image="web", restartPolicy="Always")),
    ("host-path", on_nodes(["a", "b"])),
    ("host-path", on_nodes(["a"], ["b"])),
])
def test_further_forms(here, name, one):
    assert said(here, [SERVICE, one], STANDBYS) == (1, [name])


@pytest.mark.parametrize("inputs", [
    [with_volume({"emptyDir": {}}, mounts("/tmp"))],
    [with_volume({"emptyDir": {}}, mounts("/var/cache/web"))],
    [with_volume({"emptyDir": {}}, mounts(readOnly=True))],
    [with_volume({"emptyDir": {"medium": "Memory"}})],
    [beside(EMPTY_DIR, **mounts())],
    [with_volume({"emptyDir": {}}, initContainers=[{"name": "logs", "image": "tool", "restartPolicy": "Always", **mounts()}])],
    [with_init()],
    [with_init(strategy={}, image="web")],
    [beside(**mounts(readOnly=True))],
    [SERVICE, beside(image="web", ports=[{"containerPort": 80}])],
    [thing("Service", "web", spec={"selector": LABELS, "ports": [{"port": 80, "targetPort": "hook"}]}),
     beside(image="web", ports=[{"name": "hook", "containerPort": 81}])],
    [host_path("/srv/docker.sock")],
    [host_path("/var/log/pods")],
    [host_path(container=mounts(readOnly=True))],
    [host_path(nodeName="a")],
    [host_path(nodeSelector={"kubernetes.io/hostname": "a"})],
    [on_nodes(["a"])],
    [HEADLESS, SERVICE, WEB],
    [grace(280)],
    [grace(600, env=[{"name": "LEASEHOLD_STOP_TIMEOUT", "value": "10m"}])],
])
def test_a_look_alike_is_no_risk(here, inputs):
    assert said(here, inputs, STANDBYS) == (0, [])


def with_folders(form, paths, name="files", **mount):
    """A volume that can have another reason than state."""
    uses = {"volumeMounts": [{"name": name, "mountPath": path, **mount} for path in paths]}
    pod = {"volumes": [{"name": name, **({"ephemeral": {"volumeClaimTemplate": {}}} if form == "ephemeral" else {"emptyDir": {}})}],
           "initContainers": [{"name": "prepare", "image": "tool", **uses}] if form == "init_container" else []}
    return [workload(pod=pod, container={**uses, "securityContext": {"readOnlyRootFilesystem": form == "read_only_root"}})]


FORMS = ["read_only_root", "init_container", "ephemeral"]


@pytest.mark.parametrize("form", FORMS)
def test_state_is_found_on_a_volume_that_could_be_for_scratch_files(here, form):
    paths = ["/data", "/var/lib/web", "/etc/web/data", "/opt/catalog", "/home/web/.web", "/logs-db", "/configurations" + "s" * 100]
    done = here.call(with_folders(form, paths), "inject", "app.yaml", IMAGE, STANDBYS)
    assert (done.returncode, re.findall(r"if (\S+) holds no state, give --accept=empty-dir", done.stderr)) == (1, paths), done.stderr
    assert ("volume files is an ephemeral claim" in done.stderr) == (form == "ephemeral")
    assert said(here, with_folders(form, ["/data"], name="tmp"), STANDBYS) == (1, ["empty-dir"])


@pytest.mark.parametrize("form", FORMS)
def test_folders_for_scratch_files_pass(here, form):
    paths = ["/tmp/data", "/data/tmp", "/opt/web/logs/", "/etc/web", "/web-conf", "/sockets", "/home/web/.cache", "/app/Plugins", "/app/web.yaml"]
    assert said(here, with_folders(form, paths), STANDBYS) == (0, [])
    assert said(here, with_folders(form, ["/home/web"], name="scratch"), STANDBYS) == (0, [])
    assert said(here, with_folders(form, ["/opt/web/var"], subPath="app-tmp-dir"), STANDBYS) == (0, [])


@pytest.mark.parametrize("form", FORMS)
def test_such_state_blocks_no_update_of_a_workload_with_standbys(here, form):
    inputs = with_folders(form, ["/data"])
    output = converted(here, inputs, STANDBYS, "--accept=empty-dir")
    assert said(here, output, STANDBYS) == (0, ["empty-dir"])
    here.run(workload_in(output))
    step(here, inputs, STANDBYS)


@pytest.mark.parametrize("option", ["--stop-timeout=10m", "--lease-duration=1m", "--drain-timeout=1m"])
def test_a_chosen_time_to_stop_is_no_risk(here, option):
    assert said(here, [grace(600)], STANDBYS, option) == (0, [])


@pytest.mark.parametrize(("options", "count"), [((), 1), (("--replicas=1",), 1), (("--accept=long-stop",), 0)])
def test_a_long_stop_gets_one_warning(here, options, count):
    assert here.call([grace(600)], "inject", "app.yaml", IMAGE, *options).stderr.count("warning: in an API outage") == count


def test_the_longer_grace_period_of_the_output_is_no_risk(here):
    assert said(here, here.offline([grace(280)]), STANDBYS) == (0, [])


def test_the_default_account_refuses_the_first_step(here):
    assert said(here, [DEFAULT_ACCOUNT]) == (1, ["default-account"]), "inject has not refused"
    assert said(here, [thing("ServiceAccount", "default"), WEB]) == (1, ["default-account"])

    first = converted(here, [DEFAULT_ACCOUNT], "--accept=default-account")
    assert said(here, first) == (0, ["default-account"])  # the Role is bound already


@pytest.mark.parametrize(("service", "name"), [(SERVICE, "missing-service"), (HEADLESS, "headless-service")])
def test_a_service_that_is_only_in_the_cluster(here, service, name):
    here.run(WEB)
    here.server.add(service)
    assert names_in(refusal(here, [WEB], STANDBYS)) == [name]
    assert name in check(here, [WEB], STANDBYS, status=1)
    step(here, [WEB])
    step(here, [WEB], STANDBYS, f"--accept={name}")
    step(here, [SERVICE, WEB], STANDBYS)

    here.run_converted(WEB, STANDBYS)
    assert names_in("\n".join(step(here, [WEB], STANDBYS)[1]), "warning: ") == [name]


# ---- before the first step ----

MANY = beside(with_volume({"emptyDir": {}}, serviceAccountName="default", terminationGracePeriodSeconds=600), image="web")
MANY_NAMES = ["default-account", "empty-dir", "long-stop", "missing-service", "other-containers"]


def test_all_reasons_come_before_the_first_step(here):
    here.run(MANY)
    here.server.add(SERVICE)
    text = refusal(here, [MANY], WORKER, STANDBYS)
    assert names_in(text) == MANY_NAMES
    assert "omit --live" not in text and "join their names by commas" in text
    assert sorted(re.findall(r"give --accept=([a-z-]+)", check(here, [MANY], WORKER, STANDBYS, status=1))) == MANY_NAMES


def test_many_findings_of_one_risk_hide_no_other(here):
    one = grace(600)
    one["spec"]["template"]["spec"]["containers"] += [{"name": f"copy-{i}", "image": "web"} for i in range(200)]
    assert said(here, [one], STANDBYS) == (1, ["long-stop", *["other-containers"] * 10])


def test_replicas_of_the_input_are_standbys(here):
    assert said(here, [{**EMPTY_DIR, "spec": {**EMPTY_DIR["spec"], "replicas": 2}}]) == (1, ["empty-dir"])


# ---- --accept ----


def test_an_annotation_remembers_the_names(here):
    here.run(MANY)
    first, _ = step(here, [MANY], WORKER, STANDBYS, "--accept=" + ",".join(MANY_NAMES))
    assert sorted(of_kind("Deployment", first)["metadata"]["annotations"][MARK].split(",")) == MANY_NAMES

    here.run(of_kind("Deployment", first))
    second = of_kind("Deployment", step(here, [MANY], WORKER, STANDBYS)[0])
    assert second["spec"]["replicas"] == 3 and "empty-dir" in second["metadata"]["annotations"][MARK]
    assert said(here, here.offline([EMPTY_DIR], "--accept=empty-dir"), STANDBYS) == (0, [])


def test_a_name_lifts_only_its_refusal(here):
    assert said(here, [MANY], STANDBYS, "--accept=long-stop,default-account") == (1, ["empty-dir", "other-containers"])


def test_an_unknown_name_is_refused_only_in_the_option(here):
    done = here.call([WEB], "inject", "app.yaml", IMAGE, "--accept=empty")
    assert done.returncode == 1 and "choose from stateful-set, empty-dir" in done.stderr
    here.offline([workload(metadata={"annotations": {MARK: "of-a-later-version"}})])


def annotated(one, names):
    return {**one, "metadata": {**one["metadata"], "annotations": {MARK: names}}}


@pytest.mark.parametrize("separator", [", ", "\n", ",\r\n", "\t"])
def test_white_space_separates_the_names_of_the_annotation(here, separator):
    output = here.offline([annotated(MANY, separator.join(MANY_NAMES) + "\n")], WORKER, STANDBYS)
    assert sorted(workload_in(output)["metadata"]["annotations"][MARK].split(",")) == MANY_NAMES


@pytest.mark.parametrize(("names", "fault"), [("long-stop, emptyDir,x", "has the unknown name 'emptyDir': choose from stateful-set, empty-dir"),
                                              ("x" * 5000, f"has the unknown name '{'x' * 63}'"), (["empty-dir"], "is not a string")],
                         ids=["misspelled", "long", "list"])
def test_a_refusal_names_a_faulty_annotation(here, names, fault):
    inputs = [annotated(EMPTY_DIR, names)]
    here.run(EMPTY_DIR)
    assert f"the annotation {MARK} {fault}" in here.call(inputs, "inject", "app.yaml", IMAGE, STANDBYS).stderr
    assert f"the annotation {MARK} {fault}" in refusal(here, inputs, STANDBYS)
    assert MARK not in refusal(here, [annotated(EMPTY_DIR, "long-stop")], STANDBYS)


def test_a_line_break_hides_no_hook(here):
    account = thing("ServiceAccount", "own", metadata={"annotations": {"helm.sh/hook": "pre-install,\npre-upgrade\n"}})
    assert "own is a hook" in here.call([account, workload(pod={"serviceAccountName": "own"})], "inject", "app.yaml", IMAGE).stderr


# ---- updates ----


@pytest.mark.parametrize("replicas", [3, 0])
@pytest.mark.parametrize("name", RISKS)
def test_a_risk_that_has_begun_blocks_no_update(here, name, replicas):
    output = converted(here, RISKS[name], STANDBYS, f"--accept={name}")
    workload_in(output)["spec"]["replicas"] = replicas
    assert said(here, output, STANDBYS) == (0, [name])

    here.run(workload_in(output))
    here.server.add(*(one for one in output if one["kind"] == "Service"))
    step(here, RISKS[name], WORKER, STANDBYS)


@pytest.mark.parametrize("name", [*(name for name in RISKS if name != "stateful-set"), "default-account"])
def test_a_risk_that_an_update_adds_is_refused(here, name):
    inputs = RISKS.get(name, [DEFAULT_ACCOUNT])
    here.run_converted(WEB, STANDBYS)
    text = refusal(here, inputs, WORKER)
    assert names_in(text) == [name] and "omit --live" not in text
    step(here, inputs, WORKER, f"--accept={name}")


def test_a_workload_without_pods_gets_no_new_risk(here):
    def idle(one):
        return {**one, "spec": {**one["spec"], "replicas": 0}}

    here.run_converted(idle(WEB), STANDBYS)
    assert names_in(refusal(here, [idle(EMPTY_DIR)])) == ["empty-dir"]


def test_a_further_volume_is_a_new_risk(here):
    here.run(workload_in(converted(here, [EMPTY_DIR], STANDBYS, "--accept=empty-dir")))
    assert names_in(refusal(here, [with_volume({"emptyDir": {}}, mounts("/queue"))])) == ["empty-dir"]


def test_an_option_of_a_second_pass_can_add_a_risk(here):
    output = here.offline([with_init(strategy={}, image="web")], STANDBYS)
    assert said(here, output, "--drain-timeout=10m") == (1, ["long-stop"])
    assert said(here, output, "--recreate") == (1, ["init-containers"])


def test_recreate_is_a_new_risk_only_if_the_input_had_rolling_updates(here):
    rolling, recreating = with_init(strategy={}, image="web"), with_init(image="web")
    here.run_converted(rolling, STANDBYS)
    assert names_in(refusal(here, [recreating])) == ["init-containers"]

    here.run_converted(recreating, STANDBYS, "--recreate=no")
    step(here, [recreating])

    output = here.offline([recreating], STANDBYS, "--recreate=no")
    assert here.offline(output) == output


def test_the_second_step_is_refused_after_a_first_one(here):
    here.run_converted(EMPTY_DIR)
    assert names_in(refusal(here, [EMPTY_DIR], STANDBYS)) == ["empty-dir"]
    assert said(here, here.offline([EMPTY_DIR]), STANDBYS) == (1, ["empty-dir"])
