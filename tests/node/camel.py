"""examples/camel in Pods: the move from Camel's own election as docs/camel.md describes it, and a rollout (`make node-test ONLY=camel`).

The Pods get this machine's Java and the built application as volumes.
"""
import json
import os
import pathlib
import re
import shutil

from application import Application, is_ready
from interop.camel_shop import EXAMPLE, QUICK_START, answer_of, boot_offset_ns, built
from interop.realserver import REPOSITORY
from place import Object, Place, container_of, ensure, now, pod_of
from support.process import wait_for

NAME, REPLICAS = "shop", 2
PATIENCE_S = 300  # the JVMs load beside all other stories


def deploy(place: Place, version: str) -> None:
    java = pathlib.Path(shutil.which("java") or "java").resolve()
    settings = (java.parents[1] / "conf/security/java.security").resolve().parents[1]
    mounts = {"/app": built(), "/data": place.data, **{str(path): path for path in (pathlib.Path("/usr/lib"), java.parents[1], settings)}}

    def change(deployment: Object) -> None:
        deployment["spec"]["replicas"] = REPLICAS
        container = container_of(deployment)
        container["image"] = "any-image:1.0"
        variables = {"PATH": f"/usr/local/bin:/bin:{java.parent}", "JAVA_TOOL_OPTIONS": " ".join(QUICK_START), "VERSION": version,
                     "STAMPS": "/data/$(POD_NAME)", "BOOT_OFFSET_NS": str(boot_offset_ns())}
        container["env"] += [{"name": name, "value": value} for name, value in variables.items()]
        for number, (inside, outside) in enumerate(mounts.items()):
            pod_of(deployment)["volumes"].append({"name": f"host-{number}", "hostPath": {"path": str(outside)}})
            container["volumeMounts"].append({"name": f"host-{number}", "mountPath": inside, "readOnly": inside != "/data"})

    objects = place.objects(os.path.relpath(EXAMPLE / "deployment.yaml", REPOSITORY / "deploy"))
    change(next(one for one in objects if one["kind"] == "Deployment"))
    place.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    place.rolled_out(NAME, PATIENCE_S)
    wait_for(lambda: [is_ready(pod) for pod in place.pods()] == [True] * REPLICAS, "only the new Pods", PATIENCE_S, 0.5)


def await_answers_of_all_pods(place: Place) -> None:
    url, answered = f"http://{place.field(f'service/{NAME}', '{.spec.clusterIP}')}/hello", set()

    def all_have_answered() -> bool:
        answered.add(answer_of(url).removeprefix("Hello from ").split("_")[0])
        return answered >= place.names()

    wait_for(all_have_answered, lambda: f"the Service to reach {place.names()}, not only {answered}", PATIENCE_S, 0.2)


def command_of_manual(words: str) -> str:
    blocks = re.findall(r"(?ms)^ *```text\n(.*?)^ *```", (REPOSITORY / "docs/camel.md").read_text())
    return next(block for block in blocks if words in block)


def await_work(place: Place, app: Application) -> None:
    since = now()
    wait_for(lambda: any(work.last > since and work.pod in place.names() for work in app.workers()), "work in one of these Pods", PATIENCE_S, 0.5)


def camel_rollout(place: Place) -> None:
    app = Application(place)
    place.shell(command_of_manual("kubectl create -f").replace("deployment.yaml", str(EXAMPLE / "deployment.yaml")))
    deploy(place, "1")
    await_answers_of_all_pods(place)
    for pod in place.names():
        wait_for(lambda pod=pod: "provider=camel" in place.kubectl("logs", pod), f"{pod} to see the label", PATIENCE_S, 1)
    ensure(not app.workers() and not place.holder(NAME), "a Pod leads while Camel's own election may still run")

    place.shell(f"lease={NAME}\n" + command_of_manual("provider-"))
    await_work(place, app)

    deploy(place, "2")
    await_work(place, app)
    await_answers_of_all_pods(place)
    ensure(not any(map(place.restarts, place.names())), "a container has restarted")
    app.ensure_never_two()
