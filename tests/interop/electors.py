"""The electors that people run today, each a function that gives the command line of one candidate.

For the mixed fleets and the benchmarks. Not here: what happens to the candidates, and who judges them.
"""
import collections
import functools
import shutil
import subprocess
import sys

from interop.packages import made_of, python_with
from interop.realserver import HERE, NAMESPACE, programs

PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
# Who stands for which lock, with what settings; the worker that runs while it believes that it leads, and the file that this one stamps.
# Ours and client-go's take None for it: then their worker only waits.
Stand = collections.namedtuple("Stand", "identity kubeconfig lock lease_s deadline_s retry_s stamper stamps")


@functools.cache
def cached(build, *arguments):
    """What a builder gives, asked once."""
    return build(*arguments)


@functools.cache
def class_path():
    """Of released Camel, with fabric8's client in it."""
    return subprocess.run([HERE / "build-camel.sh"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def old_class_path():
    """Of the same program with fabric8 7.4."""
    pom = HERE / "old-fabric8/pom.xml"
    with made_of(pom) as (place, missing):
        if missing:
            subprocess.run(["mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", "-DincludeScope=runtime", f"-DoutputDirectory={place}"], check=True)
    return f"{class_path().partition(':')[0]}:{place}/*"


def node_modules():
    """Of npm's elector."""
    with made_of(HERE / "npm-client/package.json") as (place, missing):
        if missing:
            shutil.copy(HERE / "npm-client/package.json", place)
            subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund", "--ignore-scripts"], cwd=place, check=True)
    return place / "node_modules"


def create_pod(server, name):
    """Camel's member: without a kubelet somebody else says that it runs and is ready."""
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": "control"}}, "spec": {"containers": [{"name": "c", "image": "c"}]}}
    made = server.request("POST", PODS, pod)
    ready = {"type": "Ready", "status": "True", "lastTransitionTime": made["metadata"]["creationTimestamp"]}
    made["status"] = {"phase": "Running", "podIP": "10.1.2.3", "podIPs": [{"ip": "10.1.2.3"}], "conditions": [ready]}
    server.request("PUT", f"{PODS}/{name}/status", made)


def milliseconds(seconds):
    return str(int(seconds * 1000))


def client_go(program, *more):
    """Its worker is a goroutine of its own."""

    def command(stand):
        return [cached(programs, program) / program, "-kubeconfig", stand.kubeconfig, "-namespace", NAMESPACE, "-lease", stand.lock,
                "-identity", stand.identity, "-lease-duration", f"{stand.lease_s}s", "-renew-deadline", f"{stand.deadline_s}s",
                "-retry-period", f"{stand.retry_s}s", *more, *(("-stamps", stand.stamps) if stand.stamps else ())]

    return command


def java(stand, *words, classes=class_path):
    times = map(milliseconds, (stand.lease_s, stand.deadline_s, stand.retry_s))
    return ["env", f"KUBECONFIG={stand.kubeconfig}", "java", "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-cp", cached(classes), *words, *times,
            stand.stamper, stand.stamps]


def fabric8(stand):
    return java(stand, "Fabric8Elector", "lease", stand.identity, stand.lock)


def old_fabric8(stand):
    return java(stand, "Fabric8Elector", "lease", stand.identity, stand.lock, classes=old_class_path)


def camel(stand):
    """Released Camel; its Lease is called LOCK-g, and a Pod of the candidate's name must stand for it (see create_pod)."""
    return java(stand, "CamelControl", "", "Lease", NAMESPACE, stand.lock, "g", stand.identity)


def camel_first_lock(stand):
    """In a ConfigMap. Its worker is a thread of its own, which stamps IDENTITY.g.stamps beside the stamps that were asked for."""
    return [sys.executable, HERE / "camel_lock_peer.py", "--kubeconfig", stand.kubeconfig, "-n", NAMESPACE, "--configmap", stand.lock, "--group", "g",
            "--pod-name", stand.identity, "--lease-duration", stand.lease_s, "--renew-deadline", stand.deadline_s, "--retry-period", stand.retry_s,
            "--stamps-dir", stand.stamps.parent]


def npm(stand):
    return ["env", f"KUBECONFIG={stand.kubeconfig}", "KUBERNETES_SERVICE_HOST=127.0.0.1", f"NODE_PATH={cached(node_modules)}",
            f"LEASE_NAME={stand.lock}", f"LEASE_SECONDS={stand.lease_s}", f"STAMPER={stand.stamper}", f"STAMPS={stand.stamps}",
            "node", HERE / "npm-client" / "elect.js", stand.identity]


def python(stand):
    """Its settings are its own: 6, 4 and 1 s."""
    return [cached(python_with, HERE / "python-client" / "requirements.txt"), HERE / "python-client" / "elect.py", stand.kubeconfig, "lease", stand.lock,
            stand.identity, stand.stamper, stand.stamps]
