"""The real scheduler spreads the Pods of `leasehold inject` and of our manifests over nodes and zones.

The nodes are only objects. In place of their kubelets, the tests mark Pods as ready, and remove those that are terminating.

    tests/pytest tests/interop/zones.py
"""
import contextlib
import subprocess

import pytest
from interop.first_step import (  # noqa: F401
    CLIENT,
    CREATE,
    LABELS,
    PATIENCE_S,
    SERVER,
    App,
    named,
    text_of,
    tools,
    workload,
)
from interop.realserver import REPOSITORY, RealServer
from support.process import die_with_parent, wait_for

HOST, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
SELECTOR = {"matchLabels": LABELS}
# Each pool has a node for each letter, which names its zone. A node with "-" has no zone. The node of zone a in the pool "wide" is "wide.a.0".
POOLS = {"wide": "aaabbbccc", "narrow": "abc", "bare": "---", "mixed": "a--", "busy": "aaa"}
PROGRAMS = {"kube-controller-manager": ("--controllers=deployment,replicaset,statefulset", "--kube-api-qps=200"), "kube-scheduler": ()}
COPIES = 4  # of a workload: by chance, one in three reaches three zones
READY = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}


def add_nodes(server):
    for pool, zones in POOLS.items():
        for number, zone in enumerate(zones):
            name = f"{pool}.{zone.replace('-', 'none')}.{number}"
            labels = {HOST: name, "pool": pool} | ({} if zone == "-" else {ZONE: zone})
            node = {"metadata": {"name": name, "labels": labels}, "status": {"capacity": {"cpu": "1000", "memory": "1000Gi", "pods": "1000"}}}
            server.request("POST", "/api/v1/nodes", node, timeout_s=60)
            server.request("PATCH", f"/api/v1/nodes/{name}", {"spec": {"taints": None}}, timeout_s=60)
    for name in "busy.a.1", "busy.a.2":
        container = {"name": "load", "image": "load", "resources": {"requests": {"cpu": "900", "memory": "900Gi"}}}
        server.request("POST", "/api/v1/namespaces/default/pods", named("Pod", {"nodeName": name, "containers": [container]}, name), timeout_s=60)


@pytest.fixture(scope="module")
def server(tools):  # noqa: F811
    with RealServer() as real, open(real.folder / "controllers.log", "w") as log, contextlib.ExitStack() as ends:
        add_nodes(real)
        for program, words in PROGRAMS.items():
            command = f"{tools}/bin/{program}", f"--kubeconfig={real.kubeconfig()}", "--leader-elect=false", "--secure-port=0", *words
            ends.callback(ends.enter_context(subprocess.Popen(command, stdout=log, stderr=log, preexec_fn=die_with_parent)).kill)  # noqa: PLW1509
        yield real


class Copy(App):
    def __init__(self, server, manifest):
        super().__init__(server, manifest["kind"])
        self.path = f"/apis/apps/v1/namespaces/{self.namespace}/{manifest['kind'].lower()}s"
        server.request("POST", self.path, manifest, timeout_s=60)
        self.path += f"/{manifest['metadata']['name']}"
        self.version = None

    def roll_out(self, version):
        self.version = version
        self.server.request("PATCH", self.path, {"spec": {"template": {"metadata": {"labels": {"version": version}}}}}, timeout_s=60)

    def play_kubelet(self):
        """Returns the nodes of the three Pods, once no others are left. Scheduling is faster than the start of a Pod."""
        pods = self.items("pods")
        if not all("nodeName" in pod["spec"] for pod in pods):
            return None
        new = [pod for pod in pods if pod["metadata"]["labels"].get("version") == self.version]
        for pod in pods:
            path = f"/api/v1/namespaces/{self.namespace}/pods/{pod['metadata']['name']}"
            if "deletionTimestamp" in pod["metadata"]:
                self.server.request("DELETE", f"{path}?gracePeriodSeconds=0", timeout_s=60)
            elif pod["status"]["phase"] == "Pending" and (len(new) == 3 or "statefulset" in self.path):
                self.server.request("PATCH", f"{path}/status", READY, timeout_s=60)
        return len(new) == len(pods) == 3 and [pod["spec"]["nodeName"] for pod in pods]

    def nodes(self):
        return wait_for(self.play_kubelet, lambda: f"three Pods: {[event['message'] for event in self.items('events')]}", PATIENCE_S, 0.1)

    def spread(self):
        """Returns the number of nodes and of zones."""
        nodes = self.nodes()
        return len(set(nodes)), len({node.split(".")[1] for node in nodes})


def injected(server, pool, kind="Deployment", **pod):
    app = App(server, kind)
    return app.read(app.inject(text_of(workload(kind, {"nodeSelector": {"pool": pool}, **pod})), "--replicas=3"))[f"{kind}/web"]


def check_spread(server, manifest, zones):
    copies = [Copy(server, manifest) for _ in range(COPIES)]
    assert [copy.spread() for copy in copies] == [(3, zones)] * COPIES
    for copy in copies:
        copy.roll_out("2")
    assert [copy.spread() for copy in copies] == [(3, zones)] * COPIES


@pytest.mark.parametrize(("pool", "kind", "zones"), [
    ("wide", "Deployment", 3), ("wide", "StatefulSet", 3), ("narrow", "Deployment", 3), ("bare", "Deployment", 1), ("mixed", "Deployment", 2),
    ("busy", "Deployment", 1),
])
def test_pods_spread_also_after_a_rollout(server, pool, kind, zones):
    check_spread(server, injected(server, pool, kind), zones)


@pytest.mark.parametrize("path", ["deploy/deployment.yaml", "deploy/outlive.yaml", "examples/camel/deployment.yaml"])
def test_our_manifests_spread(server, path):
    objects = App(server).read((REPOSITORY / path).read_text().replace("  namespace: default\n", ""))
    deployment, = (one for one in objects.values() if one["kind"] == "Deployment")
    deployment["spec"]["template"]["spec"]["nodeSelector"] = {"pool": "wide"}
    check_spread(server, deployment, 3)


# ---- the user's own wishes ------------------------------------------------------------------------------------------


def preference(key):
    return {PREFERRED: [{"weight": 10, "podAffinityTerm": {"topologyKey": key, "labelSelector": SELECTOR}}]}


def test_the_users_affinity_counts_more(server):
    assert Copy(server, injected(server, "bare", affinity={"podAffinity": preference(HOST)})).spread() == (1, 1)


GOOD = ["wide.a.0", "wide.b.3", "wide.c.6"]
GOOD_NODES = {PREFERRED: [{"weight": 100, "preference": {"matchExpressions": [{"key": HOST, "operator": "In", "values": GOOD}]}}]}


def with_our_term(server):
    """The user has added preferred nodes to the output."""
    deployment = injected(server, "wide")
    deployment["spec"]["template"]["spec"]["affinity"]["nodeAffinity"] = GOOD_NODES
    return text_of(deployment)


@pytest.mark.parametrize("source", ["original", "edited output"])
def test_rollouts_stay_on_the_preferred_nodes(server, source):
    app = App(server)
    if source == "original":
        copy = Copy(server, injected(server, "wide", affinity={"nodeAffinity": GOOD_NODES}))
    else:
        copy = Copy(server, app.read(app.inject(with_our_term(server)))[app.workload])
    nodes = copy.nodes()
    for version in "234":
        copy.roll_out(version)
        nodes += copy.nodes()
    assert set(nodes) <= set(GOOD), nodes


def test_the_users_zone_still_has_three_nodes(server):
    assert Copy(server, injected(server, "wide", affinity={"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
        {"topologyKey": ZONE, "labelSelector": SELECTOR}]}})).spread() == (3, 1)


def test_the_users_constraint_decides_alone(server):
    constraint = {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": SELECTOR}
    assert Copy(server, injected(server, "mixed", topologySpreadConstraints=[constraint])).spread() == (1, 1)


@pytest.mark.parametrize(("first", "then"), [(CLIENT, CLIENT), (CREATE, CLIENT), (SERVER, SERVER)], ids=lambda words: "".join(words[:2]))
def test_apply_removes_our_term_beside_preferred_nodes(server, first, then):
    app, text = App(server), with_our_term(server)
    app.send(text, *first)
    app.send(app.inject(text), *then)
    affinity = app.items("deployments", "apis/apps/v1")[0]["spec"]["template"]["spec"]["affinity"]
    assert affinity == {"nodeAffinity": GOOD_NODES, "podAntiAffinity": {}}
