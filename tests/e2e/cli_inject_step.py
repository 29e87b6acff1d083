"""What the first step of `leasehold inject` needs in order to leave a Pod and its traffic. tests/interop/first_step.py has a real server."""
import json
import re
import subprocess

import pytest
from support import BUILD

LABELS = {"app": "web"}
SERVICE = {"kind": "Service", "metadata": {"name": "web"}, "spec": {"selector": LABELS}}
SIZE = {"cpu": "250m", "memory": "256Mi"}
USUAL = "requests: cpu: 100m memory: 64Mi limits: cpu: 100m memory: 64Mi"


def template(pod=None, **container):
    return {"metadata": {"labels": LABELS}, "spec": {"containers": [{"name": "web", "image": "web", "command": ["web"], **container}], **(pod or {})}}


def workload(kind="Deployment", pod=None, **container):
    spec = {"selector": {"matchLabels": LABELS}, "template": template(pod, **container)}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "web", "namespace": "shop"}, "spec": spec}


def call(objects, *options):
    text = "\n---\n".join(one if isinstance(one, str) else json.dumps(one) for one in objects)
    return subprocess.run([BUILD / "leasehold", "inject", "--image=leasehold", *options], input=text, capture_output=True, text=True, check=False)


def inject(objects, *options):
    done = call(objects, *options)
    assert done.returncode == 0, done.stderr
    assert call([done.stdout]).stdout == done.stdout
    return done.stdout


def refusal(objects, *options):
    done = call(objects, *options)
    assert (done.returncode, done.stdout) == (1, "")
    return done.stderr


def flat(text):
    return " ".join(text.split())


# ---- resources ------------------------------------------------------------------------------------------------------


def added(output):
    """The resources of the added containers, which must be the same."""
    found = {flat(text) for text in re.findall(r"\n {8}resources:((?:\n {10}.*)*)", output.partition("leasehold-install")[2])}
    assert len(found) <= 1
    return "".join(found)


def limit_range(kind="Container", namespace="shop", **fields):
    return {"kind": "LimitRange", "metadata": {"namespace": namespace}, "spec": {"limits": [{"type": kind, **fields}]}}


def quota(hard, used=None, **spec):
    return {"kind": "ResourceQuota", "spec": {"hard": hard, **spec}, "status": {"used": used}}


def cpu(request, limit=None):
    return f"requests: cpu: {request}" + (f" limits: cpu: {limit}" if limit else "")


ONE_CPU = workload(resources={"requests": {"cpu": 1}})
FULL_POD = workload(pod={"resources": {"requests": SIZE}}, resources={"requests": SIZE})


@pytest.mark.parametrize(("objects", "expected"), [
    ([workload()], ""),
    ([workload(resources={"requests": SIZE})], USUAL),
    ([workload(resources={"limits": SIZE})], USUAL),
    ([workload(resources={"requests": {"cpu": "99m"}})], cpu("99m")),
    ([workload(resources={"requests": {"cpu": 0.1}})], cpu("100m", "100m")),
    ([workload(resources={"requests": {"cpu": "10m"}, "limits": {"cpu": 1}})], cpu("100m", "100m")),
    ([workload(resources={"limits": {"cpu": "10m"}})], cpu("100m", "100m")),
    ([ONE_CPU, limit_range(min={"cpu": "0.3"}), limit_range(min={"cpu": "200m"})], cpu('"0.3"', '"0.3"')),
    ([ONE_CPU, limit_range(min={"cpu": "200m"}, namespace="other")], cpu("100m", "100m")),
    ([ONE_CPU, limit_range("Pod", min={"cpu": "200m"})], cpu("100m")),
    ([workload(), limit_range(max={"cpu": "50m"}), limit_range(max={"cpu": "80m"})], cpu("50m", "50m")),
    ([workload(), limit_range(default=SIZE)], USUAL),
    ([workload(), limit_range(min={"memory": "0.1G"})], "requests: memory: 0.1G limits: memory: 0.1G"),
    ([FULL_POD], ""),
    ([workload(pod={"resources": {"limits": {}}}, resources={"limits": SIZE})], USUAL),
    ([workload(pod={"resources": {"requests": {"cpu": "350m"}}}, resources={"requests": SIZE}), limit_range(min={"cpu": "10m"})], cpu("100m", "100m")),
])
def test_resources_of_the_added_containers(objects, expected):
    assert added(inject(objects)) == expected


@pytest.mark.parametrize(("objects", "options", "reason"), [
    ([ONE_CPU, quota({"cpu": "1099m"})], [], "requests.cpu of web exceeds the 1099m of its quota"),
    ([ONE_CPU, quota({"requests.cpu": 3.2})], ["--replicas=3"], "the 3.2 of its quota"),
    ([ONE_CPU, quota({"requests.cpu": "8"}, {"requests.cpu": "7901m"}, scopes=["NotTerminating"])], [], "its quota"),
    ([workload(resources={"limits": SIZE}), quota({"limits.memory": "319Mi"})], [], "like --helper-resources memory=0"),
    ([workload(resources={"limits": SIZE}), limit_range("Pod", max=SIZE)], [], "a LimitRange for Pods"),
    ([FULL_POD, limit_range(min={"cpu": "10m"})], [], "the 250m of the Pod's resources"),
    ([workload(pod={"resources": {"limits": SIZE}})], ["--helper-resources=cpu=1", "--no-sidecar", "--stop-signal=TERM"], "the Pod's resources"),
    ([ONE_CPU, limit_range(min={"cpu": "10m"})], ["--helper-resources=cpu=9m"], "a LimitRange rejects cpu=9m"),
    ([ONE_CPU, limit_range(max={"cpu": 1})], ["--helper-resources=cpu=2"], "a LimitRange rejects cpu=2"),
    ([ONE_CPU, limit_range(maxLimitRequestRatio={"cpu": 2})], ["--helper-resources=cpu=0"], "a LimitRange rejects cpu=0"),
])
def test_no_room(objects, options, reason):
    assert reason in refusal(objects, *options)


@pytest.mark.parametrize(("rule", "options"), [
    (quota({"cpu": "1100m"}), []),
    (quota({"cpu": 8}, {"cpu": "7900m"}), []),
    (quota({"cpu": 8}, {"cpu": 8}), ["--helper-resources=cpu=0"]),
    (quota({"cpu": 8}, {"cpu": 8}), ["--no-sidecar", "--stop-signal=TERM"]),
    (quota({"cpu": 1}, scopes=["Terminating"]), []),
    (quota({"cpu": 1}, scopeSelector={}), []),
])
def test_enough_room(rule, options):
    inject([ONE_CPU, rule], *options)


def test_a_second_pass_changes_resources_only_for_a_reason():
    first = inject([workload(resources={"limits": SIZE})], "--helper-resources=cpu=20m")
    assert added(first) == USUAL.replace("100m", "20m")
    assert added(inject([first], "--helper-resources=memory=1Gi")) == USUAL.replace("100m", "20m").replace("64Mi", "1Gi")
    assert added(inject([limit_range(min={"cpu": "20m"}), first])) == added(first)
    assert added(inject([limit_range(min={"cpu": "21m"}), first])) == USUAL

    earlier = inject([workload(resources={"requests": {"cpu": "5m"}})]).replace("5m", "250m", 1)
    assert added(inject([earlier])) == cpu("5m")
    assert added(inject([limit_range(default={"cpu": 1}, maxLimitRequestRatio={"cpu": 4}), earlier])) == cpu("100m", "100m")


@pytest.mark.parametrize("value", ["", "cpu", "cpu=", "cpu=-1", "cpu=0x1", "cpu=inf", "cpu=1e99", "memory=1MB", "gpu=1", "cpu=1,", "cpu=1 memory=1"])
def test_wrong_resources(value):
    assert "write it like cpu=100m,memory=64Mi" in refusal([workload()], f"--helper-resources={value}")


def storage(size):
    return {"ephemeral-storage": size}


def both(size):
    return f"requests: ephemeral-storage: {size} limits: ephemeral-storage: {size}"


HARDENED = workload(resources={"limits": storage("1Gi")})
LIMITED_NEIGHBOUR = workload()
LIMITED_NEIGHBOUR["spec"]["template"]["spec"]["containers"].append({"name": "logs", "image": "logs", "resources": {"limits": storage("1Gi")}})


@pytest.mark.parametrize(("objects", "options", "expected", "warns"), [
    ([HARDENED], [], both("64Mi"), False),
    ([HARDENED, limit_range(min=storage("100Mi"))], [], both("100Mi"), False),
    ([HARDENED, limit_range(max=storage("16Mi"))], [], both("16Mi"), False),
    ([HARDENED, limit_range(max=storage("15Mi"))], [], both("15Mi"), True),
    ([HARDENED], ["--no-sidecar", "--stop-signal=TERM"], both("64Mi"), True),
    ([HARDENED, quota({"limits.ephemeral-storage": "1Gi"})], ["--helper-resources=ephemeral-storage=0"], both('"0"'), True),
    # The kubelet would take a limit of ours for that of the whole Pod.
    ([workload()], ["--no-sidecar", "--stop-signal=TERM"], "", False),
    ([workload(resources={"requests": storage("1Gi")})], [], "", False),
    ([workload()], ["--helper-resources=ephemeral-storage=1Mi"], "requests: ephemeral-storage: 1Mi", False),
    ([workload(), limit_range(default=storage("1Gi"))], [], "", False),
    ([LIMITED_NEIGHBOUR], ["--container=web"], "", True),
])
def test_storage_of_the_added_containers(objects, options, expected, warns):
    assert added(inject(objects, *options)) == expected
    assert ("limit of ephemeral-storage" in call(objects, *options).stderr) == warns


@pytest.mark.parametrize("key", ["ephemeral-storage", "requests.ephemeral-storage", "limits.ephemeral-storage"])
def test_storage_must_fit_the_quota(key):
    inject([HARDENED, quota({key: "1088Mi"})])
    assert "like --helper-resources ephemeral-storage=0" in refusal([HARDENED, quota({key: "1087Mi"})])


def test_a_second_pass_follows_the_applications_limit_of_storage():
    limited = inject([HARDENED], "--helper-resources=ephemeral-storage=100Mi")
    assert added(limited) == both("100Mi")
    assert added(inject([limited.replace("ephemeral-storage: 1Gi", "example.com/other: 1")])) == "requests: ephemeral-storage: 100Mi limits: {}"

    unlimited = inject([workload(resources={"limits": {"example.com/other": 1}})])
    assert added(inject([unlimited.replace("example.com/other: 1", "ephemeral-storage: 1Gi")])) == both("64Mi")


def test_a_new_request_of_storage_in_a_second_pass_is_named():
    def warnings(objects, *options):
        done = call(objects, *options)
        assert done.returncode == 0, done.stderr
        return done.stderr.count("now request 64Mi of ephemeral-storage")

    unlimited = inject([workload(resources={"limits": {"example.com/other": 1}})])
    earlier = unlimited.replace("example.com/other: 1", "ephemeral-storage: 1Gi")  # the user adds a limit
    assert warnings([earlier]) == 1
    assert warnings([earlier, limit_range(namespace="other", min=storage("100Mi"))]) == 1
    assert warnings([earlier], "--helper-resources=cpu=10m") == 1

    assert warnings([earlier], "--helper-resources=ephemeral-storage=100Mi") == 0
    for quiet in ([earlier, limit_range(min={"cpu": "1m"})], [inject([earlier])], [unlimited], [HARDENED]):
        assert warnings(quiet) == 0
    for text in (earlier, inject([earlier])):
        assert added(inject([text, limit_range(min=storage("100Mi"))])) == both("100Mi")


# ---- probes ---------------------------------------------------------------------------------------------------------

PROBES = {"startupProbe": {"exec": {"command": ["started"]}}, "readinessProbe": {"tcpSocket": {"port": 80}, "initialDelaySeconds": 5},
          "livenessProbe": {"httpGet": {"port": 80, "scheme": "HTTPS"}, "periodSeconds": 3}}
RECREATE = {"strategy": {"type": "Recreate", "rollingUpdate": None}}


def patch_of(objects, *options):
    found = re.search(r"`kubectl patch \w+ web -n shop -p '(.*?)'`", call(objects, *options).stderr)
    return found and json.loads(found[1])["spec"]


def trial_timeouts(objects, *options):
    output = inject(objects, *options)
    assert "--trial-timeout" not in output, "an older image would reject it"
    assert inject([output]) == output
    return re.findall(r"name: LEASEHOLD_TRIAL_TIMEOUT value: \W?(\w+)", flat(output))


@pytest.mark.parametrize(("deadline_s", "timeouts"), [(60, []), (600, []), (601, ["601s"]), (2**31 - 1, ["2147483647s"])])
def test_a_trial_waits_for_the_progress_deadline_and_at_least_ten_minutes(deadline_s, timeouts):
    one = workload(**PROBES)
    one["spec"]["progressDeadlineSeconds"] = deadline_s
    assert trial_timeouts([one]) == timeouts


def test_a_chosen_trial_timeout_wins():
    one = workload(**PROBES, env=[{"name": "LEASEHOLD_TRIAL_TIMEOUT", "value": "2m"}])
    one["spec"]["progressDeadlineSeconds"] = 3600
    assert trial_timeouts([one]) == ["2m"]
    assert trial_timeouts([one], "--trial-timeout=30s") == ["30s"]
    assert call([one], "--trial-timeout=soon").returncode == 2


def test_each_field_of_the_old_probes_is_replaced_or_null():
    output = flat(inject([workload(**PROBES)]))
    assert "startupProbe: httpGet: path: /livez port: leasehold periodSeconds: 1 timeoutSeconds: 7 failureThreshold: 60 exec: null" in output
    assert "livenessProbe: httpGet: path: /livez port: leasehold scheme: null periodSeconds: 10 timeoutSeconds: 7" in output
    assert "path: /readyz?worker port: leasehold periodSeconds: 1 timeoutSeconds: 7 tcpSocket: null initialDelaySeconds: null" in output
    assert not re.search("null|startupProbe", inject([workload()]))


def test_the_patch_removes_only_probes_that_would_leave_something():
    removal = {"template": {"spec": {"containers": [{"name": "web", **dict.fromkeys(PROBES)}]}}}
    assert patch_of([workload(**PROBES)]) == {**RECREATE, **removal}
    assert patch_of([workload("StatefulSet", **PROBES)]) == removal
    assert patch_of([SERVICE, workload(livenessProbe={"httpGet": {"path": "/", "port": 80}})]) == RECREATE
    assert patch_of([SERVICE, workload("StatefulSet")]) is None
    assert patch_of([workload(**PROBES)], "--replicas=3") is None


def test_no_warning_if_a_step_without_the_patch_is_only_rejected():
    for done in call([workload()]), call([SERVICE, workload()], "--label-pod="):
        assert "warning" not in done.stderr
        assert "ServerSideApply=false" in done.stdout


@pytest.mark.parametrize(("written", "kept"), [("${A}", "${A}"), ("$${A}", "$${A}"), ("$$${A}", "$$${A}"), ("$(A) $A", "$$(A) $$A")])
def test_variables_of_flux_stay_as_written(written, kept):
    output = inject([workload(livenessProbe={"exec": {"command": [written]}}, readinessProbe={"httpGet": {"port": 80, "path": f"/{written}"}})])
    assert f'["{kept}"]' in output and f'"/{kept}"' in output


def test_other_dollars_are_protected_and_a_host_can_be_a_variable():
    output = inject([workload(livenessProbe={"exec": {"command": ["$$$$"]}}, readinessProbe={"httpGet": {"port": 80, "path": "/$$", "host": "${A}"}})])
    assert '["$$$$"]' in output and '"host":"${A}","path":"/$$$$"' in output


def test_only_the_default_protocol_is_accepted():
    probe = {"httpGet": {"port": 80, "protocol": "HTTP1"}}
    assert "HTTP1" in inject([workload(livenessProbe=probe)])
    assert "protocol 'HTTP2' is not supported" in call([workload(livenessProbe={"httpGet": {"port": 80, "protocol": "HTTP2"}})]).stderr


# ---- rollouts -------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("own", "first"), [
    (None, "ServerSideApply=false"),
    ("Prune=false,ServerSideApply=true", "Prune=false,ServerSideApply=true,ServerSideApply=false"),
    ("ServerSideApply=false", "ServerSideApply=false"),
])
def test_only_the_first_step_has_our_sync_option(own, first):
    application = workload()
    application["metadata"].update({"annotations": {"argocd.argoproj.io/sync-options": own}} if own else {})
    output = inject([application])
    assert f"argocd.argoproj.io/sync-options: {first}\n" in output.partition("kind: Deployment")[2]
    for second in inject([output], "--replicas=3"), inject([application], "--replicas=3"):
        assert re.findall(r"sync-options?: (.*)", second.partition("kind: Deployment")[2]) == ([own] if own else [])


@pytest.mark.parametrize(("strategy", "result"), [
    ({"type": "Recreate"}, "type: RollingUpdate"),
    *(({"rollingUpdate": {"maxUnavailable": limit}}, f"rollingUpdate: maxUnavailable: {kept}")
      for limit, kept in (("100%", 1), ("67%", 1), (3, 1), ("66%", "66%"), (2, 2))),
])
def test_a_stateful_set_keeps_an_old_pod_for_the_trial(strategy, result):
    application = workload("StatefulSet")
    application["spec"]["updateStrategy"] = strategy
    assert f"updateStrategy: {result} " in flat(inject([application], "--replicas=3", "--accept=stateful-set")) + " "


# ---- printed commands -----------------------------------------------------------------------------------------------

ODD = "a'; echo b $(echo c) \"d"


def pasted(stderr):
    """The arguments that kubectl gets from each printed command."""
    lines = re.findall(r"`(kubectl [^`]*)`", stderr)
    shown = (subprocess.run(["sh", "-c", f"kubectl() {{ printf '%s\\n' \"$@\"; }}; {line}"], capture_output=True, text=True, check=True) for line in lines)
    return [one.stdout.splitlines() for one in shown]


def test_names_stay_text():
    application = workload(name=ODD, **PROBES)
    application["metadata"]["namespace"] = ODD
    patch, status = pasted(call([application]).stderr)
    assert patch[:-1] == ["patch", "deployment", "web", "-n", ODD, "-p"]
    assert json.loads(patch[-1])["spec"]["template"]["spec"]["containers"][0]["name"] == ODD
    assert status == ["rollout", "status", "deployment", "web", "-n", ODD]

    application = workload("StatefulSet")
    application["metadata"]["name"], application["spec"]["volumeClaimTemplates"] = ODD, [{}]
    assert pasted(call([application]).stderr) == [["delete", "statefulset", ODD, "-n", "shop", "--cascade=orphan", "--interactive=false"]]


def test_a_name_that_is_cut_leaves_no_quote_open():
    application = workload(name=ODD, **PROBES)
    application["metadata"]["namespace"] = "a " * 600
    assert [words[0] for words in pasted(call([application]).stderr)] == ["patch", "rollout"]


# ---- other workloads ------------------------------------------------------------------------------------------------


def other(kind, spec, **metadata):
    return {"apiVersion": "example.com/v1", "kind": kind, "metadata": {"name": "old", **metadata}, "spec": spec}


ONCE = {"restartPolicy": "Never"}
PORTS = [{"containerPort": 80}]


@pytest.mark.parametrize("neighbour", [
    other("Rollout", {"template": template()}),
    other("Rollout", {"selector": {"matchLabels": LABELS}, "workloadRef": {"kind": "Deployment", "name": "elsewhere"}}),
    other("DeploymentConfig", {"template": template()}),
    other("DaemonSet", {"template": template()}, ownerReferences=[{"kind": "Operator", "name": "web"}]),
    other("ReplicaSet", {"template": template()}, ownerReferences=[{"kind": "Rollout", "name": "web"}]),
    other("Pod", template()["spec"], labels=LABELS),
    other("Job", {"template": template(ONCE, ports=PORTS)}),
    other("CronJob", {"jobTemplate": {"spec": {"template": template(ONCE, ports=PORTS)}}}),
])
def test_a_service_must_not_lose_other_pods(neighbour):
    assert "Service web also selects the Pods of old" in refusal([SERVICE, workload(), neighbour])


@pytest.mark.parametrize("neighbour", [
    other("Rollout", {"template": template()}, namespace="other"),
    other("Rollout", {"template": {"metadata": {"labels": {"app": "other"}}}}),
    other("Rollout", {"workloadRef": {"kind": "Deployment", "name": "elsewhere"}}),
    other("ReplicaSet", {"template": template()}, ownerReferences=[{"kind": "Deployment", "name": "web"}]),
    other("Pod", template()["spec"], labels=LABELS, ownerReferences=[{"kind": "ReplicaSet", "name": "web-1"}]),
    other("Pod", template()["spec"], labels=LABELS, annotations={"helm.sh/hook": "test"}),
    other("Job", {"template": template(ONCE)}),
    other("Job", {"template": template(ONCE, ports=[])}),
    other("SealedSecret", {"template": {"metadata": {"labels": LABELS}, "type": "Opaque"}}),
    other("PodDisruptionBudget", {"selector": {"matchLabels": LABELS}}, labels=LABELS),
])
def test_objects_without_traffic_are_no_reason(neighbour):
    assert "leasehold.dev/leader" in inject([SERVICE, workload(), neighbour])


def test_the_template_of_a_rollout_is_refused():
    rollout = other("Rollout", {"workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}})
    assert "Rollout old takes its Pods from web by workloadRef" in refusal([workload(), rollout])


# ---- no label -------------------------------------------------------------------------------------------------------


def service(**selector):
    return {**SERVICE, "spec": {"selector": selector}}


def test_an_empty_label_leaves_the_services_alone_also_in_later_passes():
    first = inject([SERVICE, workload()], "--label-pod=")
    for output in first, inject([first], "--replicas=3"), inject([first], "--label-pod="):
        assert "- --label-pod=\n" in output
        assert not re.search("leasehold.dev/(leader|rollout)|- pods", output)
    assert "- pods" in inject([first], "--label-pod=role=leader")


@pytest.mark.parametrize("others", [LABELS, {}])
def test_an_empty_label_is_refused_while_a_service_selects_the_leader(others):
    selecting = service(**others, **{"leasehold.dev/leader": "true"})
    reason = "Service web would reach no Pod: remove leasehold.dev/leader from its selector"
    assert reason in refusal([selecting, workload()], "--label-pod=")
    assert reason in refusal([selecting, inject([workload()], "--label-pod=")])
    inject([service(app="other", **{"leasehold.dev/leader": "true"}), workload()], "--label-pod=")


def test_a_second_pass_drops_the_label_only_with_services_that_lack_it():
    labelled = inject([workload()], "--label-pod=role=leader")
    assert "remove role from its selector" in refusal([service(**LABELS, role="leader"), labelled], "--label-pod=")
    assert "add the Services to the input" in refusal([labelled], "--label-pod=")
    assert inject([SERVICE, labelled], "--label-pod=") == inject([SERVICE, workload()], "--label-pod=")
