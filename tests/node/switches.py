"""From a running Deployment without an election to a manifest that was edited by hand (`make node-test ONLY=switch`).

The reader pastes the blocks of docs/spring.md and docs/reference/running-deployment.md into bash or zsh. A small worker stands for the JVM.
"""
import copy
import json
import os
import re
import subprocess

from application import Application, is_ready
from interop.realserver import ADMIN, REPOSITORY
from page import Page
from place import Object, Place, container_of, ensure, now, pod_of
from support.paste import paste
from support.process import wait_for

NAME, FILE = "shop", "deployment.yaml"
PATIENCE_S = 600
LINGERS_S = 15  # the old Pod works for so long after its deletion
OLD, NEW = "1", "2"  # versions of the image
# It serves the paths of all probes.
WORKER = ["sh", "-c", "cd /dev/shm && mkdir -p actuator/health && touch hello actuator/health/liveness && exec web-app"]


def deployment_of(name: str, container: Object) -> Object:
    labels = {"app.kubernetes.io/name": name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
            "spec": {"replicas": 1, "strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels}, "template": template}}


def with_replicas(deployment: Object, replicas: int) -> Object:
    return {**deployment, "spec": {**deployment["spec"], "replicas": replicas}}


class Reader(Application):
    """Its kubectl is an alias that names the namespace. Its container is not named after its Deployment."""

    def __init__(self, place: Place, shell: str) -> None:
        super().__init__(place)
        self.shell, self.user = shell, ADMIN
        self.spring = Page(place, "docs/spring.md")
        [self.switch] = self.spring.fences("5. Switch", "sh")
        self.setup = f"alias kubectl='kubectl -n {place.name}'"

        lingers = {"preStop": {"exec": {"command": ["sleep", str(LINGERS_S)]}}}
        self.old = self.with_stamps(deployment_of(NAME, {"name": "app", "image": f"web-app:{OLD}", "lifecycle": lingers}))

    def start(self, verb: str = "apply") -> None:
        self.place.kubectl(verb, "-f", "-", stdin=json.dumps(self.old))
        self.place.rolled_out(NAME, PATIENCE_S)
        self.await_work(OLD, 1)

    def become_admin_of_the_namespace(self) -> None:
        place, self.user = self.place, f"admin-of-{self.place.name}"
        place.kubectl("create", "serviceaccount", "reader")
        place.kubectl("create", "rolebinding", "reader", "--clusterrole=admin", f"--serviceaccount={place.name}:reader")
        place.node.write_kubeconfig(self.user, token=place.kubectl("create", "token", "reader", "--duration=24h").strip())
        wait_for(lambda: self.paste("kubectl auth can-i create roles && kubectl auth can-i create leases").returncode == 0, "the permissions", PATIENCE_S, 1)

    def select(self, namespace: str) -> None:
        """By the context, in a copy of the kubeconfig. Unlike `-n`, a context lets a file name another namespace."""
        self.setup = f'cp "$KUBECONFIG" kubeconfig && KUBECONFIG=$PWD/kubeconfig && kubectl config set-context --current --namespace={namespace}'

    # ---- files ----

    def with_stamps(self, deployment: Object) -> Object:
        pod_of(deployment).setdefault("volumes", []).append({"name": "data", "hostPath": {"path": str(self.place.data)}})
        container_of(deployment).setdefault("volumeMounts", []).append({"name": "data", "mountPath": "/data"})
        return deployment

    @staticmethod
    def with_small_worker(deployment: Object) -> Object:
        container = container_of(deployment)
        options = container["args"][:container["args"].index("--")]
        container.update(image=f"web-app:{NEW}", args=[*options, "--", *WORKER], resources={})
        return deployment

    def edited_for_spring(self) -> Object:
        """Also saves role.yaml."""
        lines, role = self.spring.fences("4. Edit your manifest", "yaml")
        (self.spring.folder / "role.yaml").write_text(role.replace("name: shop   #", "name: default   #"))
        lines = lines.replace("- name: shop", "- name: app")
        return self.with_small_worker(json.loads(self.place.kubectl("patch", "--local", "-f", "-", "-o", "json", "-p", lines, stdin=json.dumps(self.old))))

    def example_of_camel(self) -> list[Object]:
        *others, deployment = self.place.parsed((REPOSITORY / "examples/camel" / FILE).read_text())
        return [*others, self.with_stamps(self.with_small_worker(deployment))]

    def save(self, file: str, *objects: Object) -> None:
        (self.spring.folder / file).write_text("\n---\n".join(["# The reader's objects.", *map(json.dumps, objects)]))

    # ---- commands ----

    def paste(self, block: str) -> subprocess.CompletedProcess[str]:
        node, folder = self.place.node, self.spring.folder
        environment = {"PATH": f"{node.programs}:{os.environ['PATH']}", "HOME": str(folder), "KUBECONFIG": str(node.kubeconfig(self.user)),
                       "KUBECACHEDIR": f"{node.folder}/kube-cache"}
        return paste(self.shell, f"{self.setup}\n{block}", folder, environment, PATIENCE_S)

    def follow(self, block: str, replicas: int) -> None:
        """Afterwards a new Pod works, and nothing is left of the old version."""
        done = self.paste(block)
        ensure(done.returncode == 0, f"the block has failed: {done.stdout}{done.stderr}")
        left = self.pods_of(OLD)
        self.await_work(NEW, replicas)
        self.ensure_never_two()
        ensure(not left, f"the block has not waited for {left}")

        images = [container_of(one)["image"] for one in self.place.get("apis/apps/v1", "replicasets")["items"]]
        ensure(f"web-app:{OLD}" not in images, "`rollout undo` can return to a version without Leasehold")

    def ensure_stops(self, block: str, reason: str) -> None:
        """The block prints the reason, and does not touch the Deployment."""
        def state() -> list[object]:
            metadata = self.place.get("apis/apps/v1", f"deployments/{NAME}")["metadata"]
            return [metadata["uid"], metadata["generation"]]

        before, done = state(), self.paste(block)
        printed = done.stdout + done.stderr
        ensure(state() == before, f"the block has changed the Deployment: {printed}")
        ensure(done.returncode != 0 and reason in printed, f"the block does not stop with `{reason}`: {printed}")

    def await_work(self, version: str, replicas: int) -> None:
        def works() -> bool:
            ready = self.pods_of(version) & {pod["metadata"]["name"] for pod in self.place.pods() if is_ready(pod)}
            return len(ready) == replicas and any(work.last > since and work.pod in ready for work in self.workers())

        since = now()
        wait_for(works, f"work in one of {replicas} ready Pods of version {version}", PATIENCE_S, 0.5)


# ---- docs/spring.md -------------------------------------------------------------------------------------------------


def switch_with_an_alias(reader: Reader) -> None:
    """There are two old ReplicaSets, since zsh does not split a variable into words. A second run finds nothing to delete or to wait for."""
    place, earlier = reader.place, with_replicas(copy.deepcopy(reader.old), 0)
    container_of(earlier)["workingDir"] = "/"
    place.kubectl("apply", "-f", "-", stdin=json.dumps(earlier))
    wait_for(lambda: place.get("apis/apps/v1", "replicasets")["items"], "the first ReplicaSet", PATIENCE_S, 0.5)
    place.kubectl("apply", "-f", "-", stdin=json.dumps(with_replicas(reader.old, 0)))
    wait_for(lambda: len(place.get("apis/apps/v1", "replicasets")["items"]) == 2, "the second ReplicaSet", PATIENCE_S, 0.5)
    reader.start()

    reader.save(FILE, reader.edited_for_spring())
    reader.follow(reader.switch, 1)
    reader.follow(reader.switch, 1)


def switch_in_bash(place: Place) -> None:
    switch_with_an_alias(Reader(place, "bash"))


def switch_in_zsh(place: Place) -> None:
    switch_with_an_alias(Reader(place, "zsh"))


def switch_beside_a_database(place: Place) -> None:
    reader = Reader(place, "zsh")
    reader.start()
    database, new = deployment_of("database", {"name": "database", "image": "pause:1"}), reader.edited_for_spring()
    reader.save(FILE, database, new)
    reader.follow(reader.switch, 1)

    reader.save(FILE, database, with_replicas(new, 3))
    reader.ensure_stops(reader.switch, "needs replicas: 1")


def switch_in_the_wrong_namespace(place: Place) -> None:
    """The file names its namespace, and the context has another one: first an empty one, then one with a Deployment of the same name."""
    reader, other = Reader(place, "bash"), Place(place.node, f"{place.name}-other")
    reader.start()
    reader.save(FILE, {**reader.edited_for_spring(), "metadata": {"name": NAME, "namespace": place.name}})
    reader.select(other.name)
    reader.ensure_stops(reader.switch, '"shop" not found')

    other.kubectl("apply", "-f", "-", stdin=json.dumps(with_replicas(reader.old, 0)))
    reader.ensure_stops(reader.switch, f"and the namespace {other.name}")
    for one in place, other:
        ensure(not one.kubectl("get", "roles,rolebindings,leases", "-o", "name"), f"the block has created objects in {one.name}")


# ---- docs/reference/running-deployment.md ---------------------------------------------------------------------------


def replacement(place: Place) -> str:
    [block] = Page(place, "docs/reference/running-deployment.md").fences("Replace it", "sh")
    return block


def switch_camel_by_replacement(place: Place) -> None:
    reader = Reader(place, "zsh")
    reader.become_admin_of_the_namespace()
    reader.start()
    *others, new = reader.example_of_camel()
    reader.save("others.yaml", *others)
    reader.save(FILE, new)
    reader.follow(replacement(place), 3)


def switch_a_library_after_typos(place: Place) -> None:
    """As with Helm or Flux, kubectl has not applied the old Deployment. So a dry run of `apply` would keep the old volume, and miss its typo."""
    reader, block = Reader(place, "bash"), replacement(place)
    reader.become_admin_of_the_namespace()
    reader.select(place.name)
    reader.start("create")

    others, [new] = place.objects("rbac.yaml"), json.loads(json.dumps(place.objects("c-service.yaml")).replace("reports-service", NAME))
    # The example's program leaves no stamps.
    container_of(reader.with_stamps(new)).update(image=f"web-app:{NEW}", command=["leasehold", "run", "reports", "--http=:8080", "--", "reports-worker"],
                                                 name="app", resources={})

    def save() -> None:
        reader.save("others.yaml", *others)
        reader.save(FILE, new)

    for file, right, wrong, reason in (
        (FILE, "readinessProbe", "readynessProbe", "unknown field"),
        (FILE, '"data", "hostPath"', '"date", "hostPath"', 'Not found: "data"'),
        (FILE, '"name": "shop"', '"name": "shap"', '"shap" not found'),
        (FILE, '/name": "shop"', '/name": "shap"', "field is immutable"),
        (FILE, f'"{place.name}"', '"default"', "does not match the namespace"),
        ("others.yaml", f'"{place.name}"', '"default"', "does not match the namespace"),
        ("others.yaml", "resourceNames", "resourceName", "unknown field"),
    ):
        save()
        reader.spring.replace(file, right, wrong)
        reader.ensure_stops(block, reason)

    save()
    reader.follow(block, 2)


def switch_camel_as_spring(place: Place) -> None:
    reader = Reader(place, "bash")
    reader.become_admin_of_the_namespace()
    reader.start()
    *others, new = reader.example_of_camel()
    reader.save(FILE, *others, with_replicas(new, 1))
    reader.follow(re.sub(r".*role\.yaml.*\n", "", reader.switch), 1)

    reader.save(FILE, *others, new)
    reader.follow(f"kubectl apply -f {FILE}", 3)


TESTS = (switch_in_bash, switch_in_zsh, switch_beside_a_database, switch_in_the_wrong_namespace,
         switch_camel_by_replacement, switch_a_library_after_typos, switch_camel_as_spring)
