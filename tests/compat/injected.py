"""An application, and the objects that `inject` makes of it.

Not here: what is checked of them (features.py, manifests.py).
"""
import json
import pathlib
import subprocess
import textwrap
import urllib.request
from typing import Any

from world import PATIENCE_S, World


def application(w: World, kind: str, *command: object, has_volume: bool = False) -> str:
    """A workload with each kind of probe, and its Service. The server of `w` answers the probes."""
    labels = {"app": "x"}
    container = {"name": "app", "image": "app", "command": [str(word) for word in command], "ports": [{"name": "http", "containerPort": w.server.port}],
                 "startupProbe": {"httpGet": {"path": "/livez", "port": "http"}, "periodSeconds": 1, "timeoutSeconds": 60},
                 "livenessProbe": {"tcpSocket": {"port": "http"}, "timeoutSeconds": 60},
                 "readinessProbe": {"exec": {"command": ["true"]}, "periodSeconds": 1, "timeoutSeconds": 60}}
    pod: dict[str, Any] = {"containers": [container]}
    if has_volume:
        container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
        pod["volumes"] = [{"name": "data", "nfs": {"server": "files", "path": "/"}}]
    template = {"metadata": {"labels": labels}, "spec": pod}
    objects = ({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "app"}, "spec": {"selector": {"matchLabels": labels}, "template": template}},
               {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "app"}, "spec": {"selector": labels, "ports": [{"port": 80}]}})
    return "\n---\n".join(map(json.dumps, objects))


def parse(w: World, document: str) -> Any:
    """Python has no parser for YAML, but the server has one, and it keeps unknown fields of a Pod."""
    pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: yaml}\nspec:\n containers: [{name: c, image: i}]\n document:\n" + textwrap.indent(document, "  ")
    request = urllib.request.Request(f"{w.url}/api/v1/namespaces/default/pods?dryRun=All", pod.encode(), {"Content-Type": "application/yaml"})
    with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
        return json.load(answer)["spec"]["document"]


def inject(w: World, binary: pathlib.Path, text: str, *options: str, command: str = "inject") -> tuple[str, dict[str, Any]]:
    """Returns the output, and its objects by KIND/NAME."""
    done = subprocess.run([binary, command, "--image=leasehold", *options], input=text, env=w.environment, capture_output=True, text=True,
                          timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, done.stderr
    objects = [parse(w, document) for document in done.stdout.split("\n---\n")]
    return done.stdout, {f"{one['kind']}/{one['metadata']['name']}": one for one in objects}


def pod_of(workload: Any) -> Any:
    return workload["spec"]["template"]["spec"]
