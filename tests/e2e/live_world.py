"""What the tests of `inject --live` and `preflight --live` share: an application, and a namespace in which to run the commands."""
import contextlib
import copy
import json
import subprocess

import yaml
from e2e.cli_world import clean_environment
from support import LEASEHOLD
from support.namespace_server import NamespaceServer, kubeconfig_of

IMAGE = "--image=leasehold:1"
OPTIONS = "--kubeconfig=config --context=dev --namespace=shop"  # of each printed command
LABELS = {"app": "web"}


def thing(kind, name, version="v1", metadata=None, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **fields}


def workload(kind="Deployment", metadata=None, pod=None, container=None, **spec):
    containers = [{"name": "web", "image": "web", "command": ["web"], **(container or {})}]
    template = {"metadata": {"labels": LABELS}, "spec": {"containers": containers, **(pod or {})}}
    return thing(kind, "web", "apps/v1", metadata, spec={"replicas": 1, "selector": {"matchLabels": LABELS}, "template": template, **spec})


def pod_of(one, name="web-abc-0"):
    owner = {"kind": "ReplicaSet", "name": "web-abc"} if one["kind"] == "Deployment" else {"kind": one["kind"], "name": "web"}
    metadata = {"labels": {**LABELS, "pod-template-hash": "abc"}, "ownerReferences": [owner]}
    return thing("Pod", name, metadata=metadata, spec=one["spec"]["template"]["spec"], status={"phase": "Running"})


def of_kind(kind, objects):
    return next(one for one in objects if one["kind"] == kind)


WEB = workload()
SERVICE = thing("Service", "web", spec={"selector": LABELS, "ports": [{"port": 80}]})
CLAIM = thing("PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce"]})
WITH_CLAIM = workload(pod={"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]})


class Namespace:
    """The server, and a folder with its kubeconfig."""

    def __init__(self, server, folder):
        self.server, self.folder = server, folder
        self.wrapper = []  # a command that runs Leasehold
        (folder / "config").write_text(kubeconfig_of(server.port))

    def call(self, inputs, *words):
        (self.folder / "app.yaml").write_text("\n---\n".join(map(json.dumps, inputs)))
        done = subprocess.run([*self.wrapper, LEASEHOLD, *words], cwd=self.folder, env=clean_environment(KUBECONFIG="config"), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        print(done.stdout, done.stderr)  # for the report of a failed test
        return done

    def live(self, command, inputs, *options):
        return self.call(inputs, command, "--live", "app.yaml", IMAGE, "--kubeconfig=config", *options)

    def offline(self, inputs, *options):
        """Returns the objects that `inject` prints without --live."""
        done = self.call(inputs, "inject", "app.yaml", IMAGE, *options)
        assert done.returncode == 0, done.stderr
        return list(yaml.safe_load_all(done.stdout))

    def run(self, one):
        """Puts the workload into the cluster, as after a complete rollout."""
        replicas = one["spec"]["replicas"]
        self.server.add({**one, "status": {"replicas": replicas, "updatedReplicas": replicas, "availableReplicas": replicas}})
        self.server.add(*(pod_of(one, f"web-abc-{i}") for i in range(replicas)))

    def run_converted(self, one, *options):
        self.run(of_kind(one["kind"], self.offline([one], *options)))


@contextlib.contextmanager
def open_namespace(folder):
    with NamespaceServer(yaml.safe_load) as server:
        yield Namespace(server, folder)


def step(here, inputs, *options):
    """Returns the printed objects, and the lines of stderr."""
    done = here.live("inject", inputs, *options)
    assert done.returncode == 0, done.stderr
    return list(yaml.safe_load_all(done.stdout)), done.stderr.splitlines()


def refusal(here, inputs, *options):
    done = here.live("inject", inputs, *options)
    assert (done.returncode, done.stdout) == (1, ""), "inject has not refused"
    return done.stderr


def without_uids(objects):
    return [{**one, "metadata": {key: value for key, value in one["metadata"].items() if key != "uid"}} for one in objects]


def command_of(objects):
    return of_kind("Deployment", objects)["spec"]["template"]["spec"]["containers"][0]["command"]


def check(here, inputs, *options, status=0):
    """Returns stdout. No check may leave the cluster changed."""
    before = copy.deepcopy(here.server.objects)
    done = here.live("preflight", inputs, *options)
    assert here.server.objects == before, "the check has changed the cluster"
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout
