"""A user with one application in a new namespace, who types the commands of the guides for kubectl, Helm 3 or Helm 4."""
import contextlib
import itertools
import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

from interop.controllers import PATIENCE_S, Kubelet, await_queues, has_rolled_out, is_leftover, lock_of, node_programs
from interop.realserver import ADMIN, REPOSITORY, RESTRICTED
from support import BUILD
from support.manual import blocks_of
from support.paste import paste
from support.process import wait_for

TOOLS = "kubectl", "helm3", "helm4"
LABELS = {"app": "reports"}
SEPARATOR = "---\n"
APIS = {"Pod": "api/v1", "Service": "api/v1", "ServiceAccount": "api/v1",
        "Role": "apis/rbac.authorization.k8s.io/v1", "RoleBinding": "apis/rbac.authorization.k8s.io/v1"}
QUIET_S = 1  # after this time without a change, a rollout may be stuck
NUMBERS = itertools.count()
Done = subprocess.CompletedProcess[str]


def block_with(page: str, part: str) -> str:
    """The first block of commands that has this part, on one line."""
    blocks = blocks_of(page, (REPOSITORY / "docs" / page).read_text())
    return next(" ".join(block.text.replace("\\\n", " ").split()) for block in blocks if block.language == "sh" and part in block.text)


UPDATES = {tool: block_with(page, part).partition(" && kubectl rollout status")[0] for tool, page, part in (
    ("kubectl", "inject.md", "leasehold inject --live"),
    ("helm3", "helm.md", "--post-renderer-args=inject"),
    ("helm4", "helm.md", "--server-side=false"))}


class User:
    """As in the guides, the context has the application's namespace for kubectl. For Helm it has `default`, which stays empty."""

    def __init__(self, kubelet: Kubelet, tool: str, kind: str = "Deployment") -> None:
        self.kubelet, self.server, self.tool, self.kind = kubelet, kubelet.server, tool, kind
        self.namespace = f"shop-{next(NUMBERS)}"
        self.name, self.tag = "reports", "1"
        self.account: str | None = None
        self.more_objects: list[Any] = []
        self.edit: Callable[[str], str] = str  # changes the text of app.yaml
        # The schema of the server takes long to read.
        self.flags = ["--validate=false", "--openapi-patch=false"] if tool == "kubectl" else ["--disable-openapi-validation"]
        self.history: list[str] = []
        self.server.request("POST", "/api/v1/namespaces", {"metadata": {"name": self.namespace}}, timeout_s=PATIENCE_S)

        self.folder = self.server.folder / self.namespace
        (self.folder / "chart/templates").mkdir(parents=True)
        (self.folder / "chart/Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "reports", "version": "1.0.0"}))
        (self.folder / "app.yaml").symlink_to("chart/templates/app.yaml")
        context_namespace = self.namespace if tool == "kubectl" else "default"
        (self.folder / "kubeconfig").write_text(self.server.kubeconfig().read_text().replace("namespace: default", f"namespace: {context_namespace}"))
        if tool != "kubectl":
            (self.folder / "helm").symlink_to(f"{node_programs()}/{tool}")
        if tool == "helm4":
            self.must(self.type(f"helm plugin install {REPOSITORY}/deploy/helm-plugin"))

    # ---- commands ----

    def manifests(self) -> list[Any]:
        metadata = {"name": self.name, "labels": {} if self.tool == "kubectl" else {"app.kubernetes.io/managed-by": "Helm"}}
        container = {"name": "reports", "image": f"reports-worker:{self.tag}", "ports": [{"containerPort": 80}]}
        container |= {"command": ["reports-worker"]} if self.tool == "kubectl" else {}  # Helm's guide gives it after --
        pod = {"containers": [container]} | ({"serviceAccountName": self.account} if self.account else {})
        spec = {"replicas": 1, "selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}
        return [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "reports"}, "spec": {"selector": LABELS, "ports": [{"port": 80}]}},
                {"apiVersion": "apps/v1", "kind": self.kind, "metadata": metadata, "spec": spec}, *self.more_objects]

    def type(self, command: str, shell: str | None = None) -> Done:
        """With a shell, the command is pasted into it."""
        documents = ("".join(f"{key}: {json.dumps(value)}\n" for key, value in one.items()) for one in self.manifests())
        (self.folder / "app.yaml").write_text(self.edit(SEPARATOR.join(documents)))
        environment = {"HOME": str(self.folder), "KUBECONFIG": str(self.folder / "kubeconfig"), "KUBECACHEDIR": str(self.server.folder / "kube-cache"),
                       "PATH": f"{self.folder}:{BUILD.resolve()}:{self.server.programs}:{os.environ['PATH']}"}
        if shell:
            done = paste(shell, command, self.folder, environment)
        else:
            done = subprocess.run(["sh", "-c", command], cwd=self.folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  check=False, timeout=PATIENCE_S)
        self.history.append(f"$ {command}\n{done.stderr}status {done.returncode}")
        return done

    @contextlib.contextmanager
    def with_role(self, role: str) -> Iterator[None]:
        """Meanwhile the commands have only this ClusterRole, in the application's namespace."""
        def is_granted() -> bool:
            review = {"spec": {"user": RESTRICTED, "resourceAttributes": {"namespace": self.namespace, "verb": "list", "resource": "pods"}}}
            return bool(self.server.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review, timeout_s=PATIENCE_S)["status"]["allowed"])

        if not self.find("RoleBinding", role):
            self.must(self.kubectl(f"create rolebinding {role} --clusterrole={role} --user={RESTRICTED}"))
        wait_for(is_granted, f"the role {role}", PATIENCE_S, 0.1)

        kubeconfig = self.folder / "kubeconfig"
        usual = kubeconfig.read_text()
        kubeconfig.write_text(usual.replace(self.server.tokens[ADMIN], self.server.tokens[RESTRICTED]))
        try:
            yield
        finally:
            kubeconfig.write_text(usual)

    def story(self) -> str:
        return "\n".join(self.history)

    def must(self, done: Done) -> Done:
        assert done.returncode == 0, self.story()
        return done

    def kubectl(self, words: str) -> Done:
        return self.type(f"kubectl -n {self.namespace} {words}")

    def is_server_side(self) -> bool:
        return any(flag.startswith("--server-side") for flag in self.flags)

    def adapt(self, command: str) -> str:
        """Puts in this user's names and flags. Without --wait, the test decides when a rollout ends."""
        command = command.replace("shop", self.namespace).replace("deployment reports", f"{self.kind} {self.name}").replace(" --wait", "")
        command = command.replace("./chart", "./chart --install")
        if self.is_server_side():
            command = command.replace(" --server-side=false", "")
        return re.sub(r"(--install|apply -f \S+)(?!\S| --dry-run)", lambda found: " ".join([found[0], *self.flags]), command)

    def apply_original(self) -> Done:
        return self.type(self.adapt("kubectl apply -f app.yaml" if self.tool == "kubectl" else "helm upgrade -n shop reports ./chart"))

    def inject(self, *options: str) -> Done:
        """Types the guide's update, with these options in place of its --live, --namespace and --replicas."""
        command = self.adapt(re.sub(r" +(--post-renderer-args=)?--(live|namespace=shop|replicas.3)", "", UPDATES[self.tool]))
        prefix = "" if self.tool == "kubectl" else "--post-renderer-args="
        accepted = ["--accept=stateful-set"] if self.kind == "StatefulSet" else []
        words = [prefix + option for option in (*accepted, *options)]
        return self.type(command.replace(f"{prefix}--image", " ".join([*words, f"{prefix}--image"])).replace("REGISTRY/", ""))

    def inject_live(self, *options: str) -> Done:
        return self.inject("--live", f"--namespace={self.namespace}", *options)

    def remove_leasehold(self, namespace: str, joint: str = "&&") -> Done:
        """`namespace` is that of the workload's deletion."""
        command = self.adapt(block_with("operating.md" if self.tool == "kubectl" else "helm.md", "--cascade=foreground &&"))
        with self.kubelet.ending_pods(self.namespace):
            return self.type(command.replace("--cascade", f"-n {namespace} --cascade").replace("&&", joint))

    def follow_remedy(self, refusal: str) -> bool:
        """Runs the deletion or scaling that the message offers. Returns true after a deletion."""
        if not (found := re.search(r"`(kubectl [^`]* (delete|scale) [^`]*)`", refusal)):
            return False
        command = found[1]
        if pod := re.search(r"but Pod (\S+) matches", refusal):
            command = command.replace("KIND/NAME", self.top_owner("Pod", pod[1]))
        with self.kubelet.ending_pods(self.namespace):
            self.must(self.type(command))
        return found[2] == "delete"

    # ---- the namespace ----

    def items(self, kind: str) -> list[Any]:
        api = APIS.get(kind, "apis/apps/v1")
        return list(self.server.request("GET", f"/{api}/namespaces/{self.namespace}/{kind.lower()}s", timeout_s=PATIENCE_S)["items"])

    def find(self, kind: str, name: str) -> Any:
        return next((one for one in self.items(kind) if one["metadata"]["name"] == name), None)

    def workload(self) -> Any:
        return self.find(self.kind, self.name)

    def top_owner(self, kind: str, name: str) -> str:
        owners = self.find(kind, name)["metadata"].get("ownerReferences")
        return self.top_owner(owners[0]["kind"], owners[0]["name"]) if owners else f"{kind}/{name}"

    def is_converted(self) -> bool:
        workload = self.workload()
        return bool(workload and lock_of(workload["spec"]["template"]))

    def has_standbys(self) -> bool:
        return self.is_converted() and self.workload()["spec"]["replicas"] > 1

    def await_controllers(self) -> None:
        """Waits until they have seen the last command. The Pods that they delete linger."""
        def has_seen() -> bool:
            workloads = self.items(self.kind)
            is_observed = all(one["status"].get("observedGeneration") == one["metadata"]["generation"] for one in workloads)
            return is_observed and bool(not workloads or self.items("Pod"))
        wait_for(has_seen, lambda: f"the controllers:\n{self.story()}", PATIENCE_S, 0.05)

    def controlled(self) -> list[Any]:
        return self.items(self.kind) + self.items("ReplicaSet") + self.items("Pod")

    def is_at_rest(self) -> bool:
        """True if the controllers have nothing more to do, also in a rollout that is stuck."""
        before = self.controlled()
        await_queues(self.server, self.kind)
        return self.controlled() == before

    def await_rest(self) -> None:
        wait_for(self.is_at_rest, lambda: f"the controllers to rest:\n{self.story()}", PATIENCE_S, 0.05)

    def settle(self, may_get_stuck: bool = False) -> None:
        """Waits for the end of each rollout, and of each deleted Pod."""
        seen, seen_at = [], time.monotonic()

        def is_abandoned(one: Any, owners: set[str]) -> bool:
            return "deletionTimestamp" in one["metadata"] or any(owner["uid"] not in owners for owner in one["metadata"].get("ownerReferences", []))

        def has_settled() -> bool:
            nonlocal seen, seen_at
            is_complete = all(map(has_rolled_out, self.items(self.kind)))
            if not is_complete and not may_get_stuck:
                return False

            objects = self.controlled()
            if objects != seen:
                seen, seen_at = objects, time.monotonic()
            owners = {one["metadata"]["uid"] for one in objects}
            if any(is_abandoned(one, owners) and not is_leftover(one) for one in objects):
                return False
            return is_complete or (time.monotonic() > seen_at + QUIET_S and self.is_at_rest() and self.controlled() == seen)

        self.history.append("(the controllers settle)")
        with self.kubelet.ending_pods(self.namespace):
            wait_for(has_settled, lambda: f"the end of the rollout:\n{self.kubectl('get all').stdout}\n{self.story()}", PATIENCE_S, 0.1)

    def install(self) -> None:
        self.must(self.apply_original())
        self.settle()

    def convert(self, *options: str) -> None:
        if self.is_server_side() and self.workload():
            self.must(self.type(f"{block_with('reference/inject.md', 'kubectl patch deployment')} -n {self.namespace}"))
        for _ in "first step", "second step":
            self.must(self.inject_live("--replicas=3", *options))
            self.settle()
        assert self.has_standbys(), self.story()
