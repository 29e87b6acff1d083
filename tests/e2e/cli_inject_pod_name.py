"""What `inject` and `preflight` say about the name of a StatefulSet's first Pod. tests/node/pod_name.py plays the remedies."""
import pytest
from e2e.live_world import IMAGE, LABELS, SERVICE, check, open_namespace, pod_of, refusal, step, thing, workload

GOAL = "--replicas=3"
ACCEPTED = {"annotations": {"leasehold.dev/accept": "stateful-set,headless-service,missing-service"}}
NAME, INDEX = "statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"
DANGER = "with standbys, the worker leaves Pod web-0, and loses any data and clients that depend on that host name"
FROM_FIVE = {"ordinals": {"start": 5}}
CLAIMS = {"volumeClaimTemplates": [{"metadata": {"name": "data"}}]}


def stateful(**fields):
    return workload("StatefulSet", ACCEPTED, serviceName="peers", **fields)


def service(name, selector, **spec):
    return thing("Service", name, spec={"selector": selector, "ports": [{"port": 80}], **spec})


def field(name, path="metadata.name"):
    return {"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}}


def with_env(*variables, **container):
    return stateful(container={"env": list(variables), **container})


def settings(name, text):
    return thing("ConfigMap", name, data={"settings": text})


SET = stateful()
UNACCEPTED = workload("StatefulSet", serviceName="peers")
PINNED = service("front", {**LABELS, NAME: "web-0"})
HEADLESS = service("peers", LABELS, clusterIP="None")
POD_NAME = field("POD_NAME")
OWN_FILE = {"volumes": [{"name": "own", "configMap": {"name": "own"}}]}
ALIAS = {"hostAliases": [{"ip": "127.0.0.1", "hostnames": ["web-0.peers"]}]}


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace


def warnings(here, inputs, *options):
    done = here.call(inputs, "inject", "app.yaml", IMAGE, "--workload=web", "--shared-volumes", *options)
    assert done.returncode == 0, done.stderr
    return [line.partition("warning: ")[2] for line in done.stderr.splitlines() if "warning: " in line]


# ---- the risk of each StatefulSet ----


def test_the_first_step_begins_with_the_danger(here):
    warning, _ = warnings(here, [UNACCEPTED, PINNED])
    assert warning.startswith(DANGER) and "inject.md#the-name-of-the-pod" in warning and "starts its worker twice in a rollout" in warning


@pytest.mark.parametrize(("options", "status"), [((), 0), ((GOAL,), 1)])
def test_the_live_commands_name_it_once_before_the_first_step(here, options, status):
    here.run(UNACCEPTED)
    done = here.live("inject", [UNACCEPTED], *options)
    assert (done.returncode, done.stderr.count(DANGER)) == (status, 1)
    assert check(here, [UNACCEPTED], *options, status=status).count(DANGER) == 1


def test_no_warning_without_a_way_to_standbys(here):
    target = {"kind": "StatefulSet", "name": "web"}
    assert warnings(here, [workload(container={"env": [field("ID")]})], GOAL) == []
    assert warnings(here, [UNACCEPTED, thing("HorizontalPodAutoscaler", "one", spec={"scaleTargetRef": target, "maxReplicas": 1})]) == []
    assert warnings(here, here.offline([UNACCEPTED])) == []

    here.run(UNACCEPTED)
    assert DANGER not in str(step(here, [UNACCEPTED], "--replicas=1")[1])
    here.run_converted(UNACCEPTED)
    assert DANGER not in str(step(here, [UNACCEPTED])[1])


# ---- what the input shows ----


@pytest.mark.parametrize(("inputs", "words"), [
    ([SET, PINNED], "Service front selects only Pod web-0"),
    ([SET, PINNED, SERVICE], "Service front selects only Pod web-0"),
    ([SET, service("front", {**LABELS, INDEX: "0"})], "Service front selects only Pod web-0"),
    ([SET, service("front", {NAME: "web-0"}, clusterIP="None")], "give its clients an ordinary Service"),
    ([stateful(**FROM_FIVE), service("front", {**LABELS, INDEX: "5"})], "Service front selects only Pod web-5"),
    ([with_env(POD_NAME, {"name": "NODE", "value": "rabbit@$(POD_NAME)"})], "uses POD_NAME in NODE"),
    ([with_env(POD_NAME, args=["--id=$(POD_NAME)"])], "uses POD_NAME in the command"),
    ([with_env(POD_NAME, volumeMounts=[{"name": "data", "mountPath": "/data", "subPathExpr": "$(POD_NAME)"}])], "uses POD_NAME in subPathExpr"),
    ([with_env(field("NUMBER", f"metadata.labels['{INDEX}']"), args=["$(NUMBER)"])], "depend on it, write 0"),
    ([stateful(container={"env": [field("ID", f"metadata.labels['{NAME}']")]}, **FROM_FIVE)], "depend on it, write web-5"),
    ([with_env(field("RABBITMQ_NODENAME"))], "the variable RABBITMQ_NODENAME of container web changes"),
    ([with_env(command=["sh", "-c", "exec web --id ${HOSTNAME##*-}"])], "uses HOSTNAME in the command"),
    ([with_env(command=["sh", "-c", "exec web /data/$(hostname)"])], "uses hostname in the command"),
    ([stateful(pod={"initContainers": [{"name": "setup", "env": [POD_NAME], "args": ["echo $POD_NAME"]}]})], "container setup uses POD_NAME"),
    ([with_env({"name": "SEEDS", "value": "web-0.peers"})], "is named in StatefulSet web:"),
    ([stateful(pod=OWN_FILE), settings("own", "seed: web-0.peers:80")], "is named in ConfigMap own:"),
    ([SET, settings("client", "url: http://web-0.peers/")], "is named in ConfigMap client:"),
    ([SET, thing("CronJob", "backup", spec={"command": "kubectl exec web-0 -- dump"})], "is named in CronJob backup:"),
    ([SET, thing("Service", "alias", spec={"type": "ExternalName", "externalName": "web-0.peers"})], "is named in Service alias:"),
    ([SET, thing("PodDisruptionBudget", "first", spec={"selector": {"matchLabels": {INDEX: "0"}}})], "is named in PodDisruptionBudget first:"),
    ([SET, thing("List", "all", items=[settings("client", "web-0")])], "is named in ConfigMap client:"),
])
def test_the_first_step_names_a_dependence(here, inputs, words):
    (warning,) = warnings(here, inputs)
    assert words in warning


@pytest.mark.parametrize("inputs", [
    [with_env(POD_NAME, field("MY_POD_NAME"), field("POD_NAMESPACE", "metadata.namespace"), args=["$(POD_NAMESPACE)"])],
    [with_env(volumeMounts=[{"name": "data", "mountPath": "/data", "subPath": "web-0"}])],
    [with_env({"name": "HOSTNAME", "value": "fixed"}, args=["$(HOSTNAME)"])],
    [stateful(container={"env": [{"name": "NODE", "value": "rabbit@web-0.peers"}]}, pod=ALIAS)],
    [stateful(pod=OWN_FILE), settings("own", "name: web-0")],
    [SET, thing("PersistentVolumeClaim", "data-web-0")],
    [SET, settings("hosts", "other-web-0.peers web-01 myweb-0 web-0-old web-0.3.1")],
    [SET, thing("ConfigMap", "labelled", metadata={"labels": {"about": "web-0"}})],
    [SET, service("cache", {"app": "cache", INDEX: "0"})],
    [SET, pod_of(SET, "web-0") | {"spec": {"hostname": "web-0"}}],
    [stateful(**FROM_FIVE), PINNED, settings("client", "web-0")],
])
def test_a_remedy_or_a_look_alike_gets_no_further_warning(here, inputs):
    assert warnings(here, inputs, GOAL) == []


def with_setting(pod, data=None, **container):
    return [stateful(pod={**pod, **OWN_FILE}, container=container), thing("ConfigMap", "own", data=data or {})]


@pytest.mark.parametrize("pod", [{}, ALIAS])
@pytest.mark.parametrize("setting", [
    {"env": [{"name": "KAFKA_ADVERTISED_LISTENERS", "value": "PLAINTEXT://web-0.peers:9092"}]},
    {"args": ["--advertise-addr=web-0.peers:9092"]},
    {"args": ["--cluster-announce-hostname", "web-0.peers"]},
    {"data": {"settings": f"id=0\nadvertised.listeners={'A://other:1,' * 200}B://web-0.peers.shop.svc:9092\n"}},
    {"data": {"MONGODB_ADVERTISED_HOSTNAME": "web-0.peers"}},
])
def test_an_announced_address_needs_more_than_an_alias(here, pod, setting):
    (warning,) = warnings(here, with_setting(pod, **setting), GOAL)
    assert warning.endswith("hostAliases; these do not redirect clients, so let the worker announce that Service")


@pytest.mark.parametrize("setting", [
    {"env": [{"name": "ADVERTISED_LISTENERS", "value": "web:9092"}, {"name": "VOTERS", "value": "0@web-0.peers:9093"}]},
    {"args": ["--advertise=web", "web-0.peers"]},
    {"data": {"settings": "advertised.listeners=web:9092\nvoters=0@web-0.peers:9093"}},
])
def test_an_alias_is_enough_beside_an_announced_service(here, setting):
    assert warnings(here, with_setting(ALIAS, **setting), GOAL) == []


def test_our_own_output_is_no_dependence(here):
    probed = stateful(container={"livenessProbe": {"exec": {"command": ["sh", "-c", "ping $HOSTNAME"]}}})
    assert warnings(here, [probed], GOAL, "--slots=2") == []
    assert warnings(here, here.offline([probed], "--slots=2"), GOAL) == []


# ---- the refusal ----


@pytest.mark.parametrize("inputs", [[SET, PINNED], [SET]])
def test_an_only_service_for_the_first_pod_is_refused(here, inputs):
    here.run(SET)
    here.server.add(PINNED)
    assert "Service front selects only Pod web-0" in refusal(here, inputs, GOAL)
    assert "fail  conversion: Service front selects only Pod web-0" in check(here, inputs, GOAL, status=1)

    mended = [SET, service("front", LABELS)]
    assert "Service front" not in str(step(here, mended, GOAL)[1])
    check(here, mended, GOAL)
    step(here, inputs, GOAL, "--label-pod=")


@pytest.mark.parametrize("options", [(), ("--replicas=1",), (GOAL, "--slots=3"), (GOAL, "--one-of=a,b"), (GOAL, "--priority=1"), (GOAL, "--warm"),
                                     (GOAL, "--label-pod=role=leader")])
def test_no_refusal_if_the_first_pod_may_keep_its_clients(here, options):
    here.run(SET)
    step(here, [SET, PINNED], *options)


@pytest.mark.parametrize("other", [SERVICE, HEADLESS])
def test_no_refusal_beside_another_service(here, other):
    here.run(SET)
    assert "Service front selects only" in str(step(here, [SET, PINNED, other], GOAL)[1])
    here.server.add(other)
    assert "Service front selects only" in str(step(here, [SET, PINNED], GOAL)[1])


def test_no_refusal_if_other_services_are_unknown(here):
    here.run(SET)
    here.server.reject(403, "GET", "services")
    assert "Service front selects only" in str(step(here, [SET, PINNED], GOAL)[1])


def test_no_refusal_of_a_new_environment(here):
    step(here, [SET, PINNED], GOAL, "-n", "shop")
    check(here, [SET, PINNED], GOAL)


@pytest.mark.parametrize("replicas", [0, 1, 3])
def test_no_refusal_of_a_converted_workload(here, replicas):
    here.run_converted(stateful(replicas=replicas), *([GOAL] if replicas > 1 else []))
    step(here, [SET, PINNED], GOAL)
    check(here, [SET, PINNED], GOAL)


def test_no_refusal_while_a_converted_pod_is_left(here):
    here.run_converted(SET)
    here.server.add(SET)
    step(here, [SET, PINNED], GOAL)


# ---- volumeClaimTemplates ----


def test_both_remedies_for_claim_templates_name_the_trap(here):
    trap = "finds its data there under another host name (docs/reference/inject.md#the-name-of-the-pod)"
    said = here.call([stateful(**CLAIMS, **FROM_FIVE)], "inject", "app.yaml", IMAGE).stderr
    assert trap in said and "the first Pod's is data-web-5" in said

    here.run(stateful(**CLAIMS))
    assert trap in refusal(here, [SET], GOAL)
