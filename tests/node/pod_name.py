"""The remedies of docs/reference/inject.md for a StatefulSet that depends on the name of its Pod (`make node-test ONLY=pod_name`).

The worker is a broker that keeps its messages in a folder with its own name, and serves them. The node has no DNS, so clients use the
address of a Service.
"""
import json
import re
import subprocess

import yaml
from applied import volume
from images import STATIC
from interop.realserver import REPOSITORY
from page import Page
from place import PATIENCE_S, Object, Place, accept, container_of, ensure, pod_of
from support.process import wait_for
from website import SerialClient

PAGE = "docs/reference/inject.md"
LABELS = {"app": "db"}
MESSAGES = "100 messages"
ANSWER_S = 5
CONVERT = f"leasehold inject --live db.json -n $LEASEHOLD_NAMESPACE --image {STATIC} --replicas 2 | kubectl apply -f - --server-side=false"
BROKER = """trap 'exit 0' TERM
mkdir -p "{folder}" && cd "{folder}" || exit
[ -e index.html ] || printf 'no messages' >index.html
httpd -p 8080 -h . || exit
{check}
stamper /data/stamps/$MY_POD_NAME &
wait $!
"""
REACH_ITSELF = "printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 5 $NODE 8080 | grep -q messages || exit"
OWN_NAME = {"fieldRef": {"fieldPath": "metadata.name"}}


def section() -> str:
    return (REPOSITORY / PAGE).read_text().split("\n## The name of the Pod\n")[1].split("\n## ")[0]


def remedy(dependence: str) -> Object:
    """Returns the field that the manual prints in the row which begins with these words."""
    (cell,) = re.findall(rf"(?m)^\| {re.escape(dependence)}.*? \| (.*) \|$", section())
    return dict(yaml.safe_load(re.findall(r"`(\w+: .*?)`", cell)[0]))


def service(name: str, selector: Object, **spec: object) -> Object:
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {"selector": selector, "ports": [{"port": 80, "targetPort": 8080}], **spec}}


class Broker:
    """The user's manifests, and the commands that apply them."""

    def __init__(self, place: Place, folder: str, check: str = "") -> None:
        self.place, self.page = place, Page(place, PAGE)
        place.stamps.path = place.data / "stamps"  # apart from the broker's folders
        place.stamps.path.mkdir()
        container = {"name": "db", "image": "any-image:1.0", "command": ["sh", "-c", BROKER.format(folder=folder, check=check)],
                     "env": [{"name": "MY_POD_NAME", "valueFrom": OWN_NAME}], "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                     "resources": {"requests": {"cpu": "10m"}}}
        pod = {"containers": [container], "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
        self.workload: Object = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"},
                                 "spec": {"serviceName": "peers", "selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}}
        self.services = [service("db", LABELS)]

    def call(self, command: str) -> subprocess.CompletedProcess[str]:
        objects = [*volume(self.place), *self.services, self.workload]
        (self.page.folder / "db.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        return self.page.run(command)

    def run(self, command: str) -> str:
        done = self.call(command)
        ensure(done.returncode == 0, f"{command}: {done.stdout}")
        return done.stdout

    def roll_out(self, command: str) -> str:
        printed = self.run(command)
        self.place.kubectl("rollout", "status", f"{self.workload['kind']}/db", f"--timeout={2 * PATIENCE_S}s")
        return printed

    def ensure_refused(self, *reasons: str) -> None:
        before = self.place.get("apis/apps/v1", "statefulsets/db")["spec"]
        refused = self.call(CONVERT)
        ensure(refused.returncode and all(reason in refused.stdout for reason in reasons), refused.stdout)
        ensure(self.place.get("apis/apps/v1", "statefulsets/db")["spec"] == before, "the refused step has changed the StatefulSet")

    def install(self) -> None:
        """Starts the unconverted broker, and gives it messages."""
        self.roll_out("kubectl apply -f db.json")
        self.place.worker()
        (self.place.data / "db-0/index.html").write_text(MESSAGES)

    def expect(self, answer: str) -> None:
        client = SerialClient(self.place.get("api/v1", "services/db")["spec"]["clusterIP"], ANSWER_S)
        try:
            client.await_only(answer)
        finally:
            client.finish()

    def hand_over(self, to: str) -> None:
        self.run(f"leasehold transfer db --to {to}")
        wait_for(lambda: self.place.workers() == {to}, f"the worker in {to}", PATIENCE_S, 0.5)

    def convert(self) -> None:
        """The client gets the messages after each step, and from each Pod."""
        if self.workload["kind"] == "StatefulSet":
            accept(self.workload, "stateful-set")
        for step in "first", "second":
            printed = self.roll_out(CONVERT)
            ensure(f"{step} step" in printed, printed)
            self.expect(MESSAGES)
        wait_for(lambda: len(self.place.pods()) == 2, "the end of the old Pods", PATIENCE_S, 0.5)
        (standby,) = self.place.names() - {self.place.holder("db")}
        self.hand_over(standby)
        self.expect(MESSAGES)


def pod_name_without_remedy(place: Place) -> None:
    """`inject` refuses before the first step. If the user accepts the danger, the worker in the second Pod lacks its data."""
    broker = Broker(place, "/data/$(hostname)")
    broker.install()
    broker.ensure_refused("Pod db-0", "--accept=stateful-set")

    broker.roll_out(CONVERT.replace(" | ", " --accept=stateful-set | "))
    broker.roll_out(CONVERT)
    if place.holder("db") != "db-1":
        broker.hand_over("db-1")
    broker.expect("no messages")


def pod_name_as_host(place: Place) -> None:
    """The program has no setting for its name, so it moves to a Deployment."""
    broker = Broker(place, "/data/$(hostname)")
    broker.install()

    broker.run(*re.findall(r"`(kubectl delete statefulset .*?)`", section()))
    broker.workload["kind"] = "Deployment"
    del broker.workload["spec"]["serviceName"]
    pod_of(broker.workload).update(remedy("the program reads its host name"))
    broker.convert()


def pod_name_in_a_setting(place: Place) -> None:
    """Like RabbitMQ, the broker has its name in a variable, and connects to it. Its clients have used db-0.peers."""
    broker = Broker(place, "/data/$NODE", REACH_ITSELF)
    variables = container_of(broker.workload)["env"]
    variables.append({"name": "NODE", "valueFrom": OWN_NAME})
    broker.services = [service("peers", LABELS, clusterIP="None")]
    broker.install()

    variables[-1] = {"name": "NODE", **remedy("a variable or an argument")}
    pod_of(broker.workload).update(remedy("the worker connects to its own name"))
    broker.services.append(service("db", broker.workload["spec"]["selector"]["matchLabels"]))
    broker.convert()


def pod_name_in_leaseholds_variable(place: Place) -> None:
    """The broker reads POD_NAME, and a setting that the kubelet has made from it. It exits if the two differ."""
    broker = Broker(place, "/data/$POD_NAME", '[ "$NODE" = "broker@$POD_NAME" ] || exit')
    container = container_of(broker.workload)
    setting = {"name": "NODE", "value": "broker@$(POD_NAME)"}
    container["env"] += [{"name": "POD_NAME", "valueFrom": OWN_NAME}, setting]
    broker.install()

    for old, new in re.findall(r"replace each `(.*?)` by `(.*?)`", section()):
        setting["value"] = setting["value"].replace(old, new)
    (prefix,) = re.findall(r"`(env .*?) CMD`", section())
    container["command"][:0] = prefix.split()
    broker.convert()


def pod_name_in_a_mount_and_a_selector(place: Place) -> None:
    """The only Service selects the first Pod, so the first step is refused until the user follows the remedy."""
    broker = Broker(place, "/store")
    mounts = container_of(broker.workload)["volumeMounts"]
    store = {"name": "data", "mountPath": "/store"}
    mounts.append({**store, "subPathExpr": "$(MY_POD_NAME)"})
    broker.services = [service("db", {**LABELS, "statefulset.kubernetes.io/pod-name": "db-0"})]
    broker.install()
    broker.expect(MESSAGES)

    accept(broker.workload, "stateful-set")
    broker.ensure_refused("Service db selects only Pod db-0")

    mounts[-1] = {**store, **remedy("a `subPathExpr`")}
    broker.services = [service("db", broker.workload["spec"]["selector"]["matchLabels"])]
    broker.convert()


TESTS = (pod_name_without_remedy, pod_name_as_host, pod_name_in_a_setting, pod_name_in_leaseholds_variable, pod_name_in_a_mount_and_a_selector)
