"""docs/spring.md with real JVMs, from one plain Pod to three with Leasehold, and back (`make node-test ONLY=spring`).

A client of the Service and the stamps of a job judge each event. The Pods get this machine's Java and the jars as volumes.
"""
import concurrent.futures
import contextlib
import json
import pathlib
import shutil
from collections.abc import Iterator

from application import Application, is_ready
from interop import spring_projects
from interop.camel_shop import QUICK_START, boot_offset_ns
from interop.spring_shop import EXAMPLE
from page import Page
from place import Object, Place, container_of, ensure, now, pod_of
from support.manual import assert_shown
from support.process import wait_for
from website import EVERY_S, Client

NAME, FILE = "shop", "deployment.yaml"
PATIENCE_S = 600  # the JVMs load beside all other stories
ANSWER_S = 60
LINGERS_S = 15  # the plain Pod runs its job for so long after its deletion
LATE_PROXY = round(3 / EVERY_S)  # requests that may fail when a serving Pod ends: on a busy node, kube-proxy can lag more than the preStop pause


class PatientClient(Client):
    """A busy JVM answers late, which is no failure."""

    def __init__(self, address: str) -> None:
        self.unanswered: set[float] = set()
        super().__init__(address, ANSWER_S)

    def ask(self, sent: float) -> None:
        self.unanswered.add(sent)
        super().ask(sent)
        self.unanswered.discard(sent)

    def answers(self, since: float) -> list[str]:
        """Waits for those that are still missing."""
        until = now()
        wait_for(lambda: not any(since <= sent < until for sent in self.unanswered.copy()), "the last answers", PATIENCE_S, 0.2)
        return [request.version for request in self.done if since <= request.sent < until]


class Shop(Application):
    program = NAME

    def __init__(self, place: Place, jar: pathlib.Path, **spec: object) -> None:
        """Runs original.yaml with these further fields. The images after 1.0 have this jar."""
        super().__init__(place)
        self.guide = Page(place, spring_projects.PAGE)

        objects = place.parsed((EXAMPLE / "original.yaml").read_text())
        self.others, self.deployment = objects[:-1], objects[-1]
        self.deployment["spec"].update(spec)
        self.as_in_image(jar)
        self.save("original.yaml")
        place.kubectl("apply", "-f", self.guide.folder / "original.yaml")
        self.client = PatientClient(place.field(f"service/{NAME}", "{.spec.clusterIP}"))

    def close(self) -> None:
        self.client.ended.set()

    # ---- the reader's files ----

    def as_in_image(self, jar: pathlib.Path) -> None:
        java = pathlib.Path(shutil.which("java") or "java").resolve()
        settings = (java.parents[1] / "conf/security/java.security").resolve().parents[1]
        mounts = {"/app": jar.parent, "/plain": spring_projects.plain().parent, "/data": self.place.data,
                  **{str(path): path for path in (pathlib.Path("/usr/lib"), java.parents[1], settings)}}
        variables = {"PATH": f"/usr/local/bin:/bin:{java.parent}", "JAVA_TOOL_OPTIONS": " ".join([*QUICK_START, "-Xmx128m"]), "STAMPS": "/data/$(POD)",
                     "BOOT_OFFSET_NS": str(boot_offset_ns())}

        pod, container = pod_of(self.deployment), container_of(self.deployment)
        pod["volumes"] = [{"name": "tmp", "emptyDir": {}}]
        container.update(env=[{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}], resources={"requests": {"cpu": "50m"}},
                         volumeMounts=[{"name": "tmp", "mountPath": "/tmp"}], lifecycle={"preStop": {"exec": {"command": ["sleep", str(LINGERS_S)]}}})
        container["env"] += [{"name": name, "value": value} for name, value in variables.items()]
        for number, (inside, outside) in enumerate(mounts.items()):
            pod["volumes"].append({"name": f"host-{number}", "hostPath": {"path": str(outside)}})
            container["volumeMounts"].append({"name": f"host-{number}", "mountPath": inside, "readOnly": inside != "/data"})

    def save(self, file: str) -> None:
        (self.guide.folder / file).write_text("\n---\n".join(["# The reader's objects.", *map(json.dumps, [*self.others, self.deployment])]))

    def edit_manifest(self) -> None:
        lines, role = self.guide.fences("4. Edit your manifest", "yaml")

        def edited(deployment: Object) -> Object:
            return dict(json.loads(self.place.kubectl("patch", "--local", "-f", "-", "-o", "json", "-p", lines, stdin=json.dumps(deployment))))

        before, after = (self.place.parsed((EXAMPLE / file).read_text()) for file in ("original.yaml", FILE))
        ensure([*before[:-1], edited(before[-1])] == after, "examples/spring/deployment.yaml is not the result of the page")
        self.deployment = edited(self.deployment)
        self.save(FILE)
        (self.guide.folder / "role.yaml").write_text(role)

    def choose(self, version: str, replicas: int) -> None:
        container_of(self.deployment)["image"] = f"{NAME}:{version}"
        self.deployment["spec"]["replicas"] = replicas
        self.save(FILE)

    # ---- commands ----

    def run(self, block: str) -> str:
        done = self.guide.run(block)
        ensure(done.returncode == 0, f"{block}{done.stdout}")
        return done.stdout

    @contextlib.contextmanager
    def failing(self, block: str) -> Iterator[None]:
        """Runs a block whose rollout hangs. Afterwards, a short deadline ends its wait, as Kubernetes does after ten minutes."""
        def set_deadline(seconds: int) -> None:
            self.place.kubectl("patch", f"deployment/{NAME}", "-p", json.dumps({"spec": {"progressDeadlineSeconds": seconds}}))

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            running = pool.submit(self.guide.run, block)
            try:
                yield
            finally:
                set_deadline(1)
        set_deadline(600)
        done = running.result()
        ensure(done.returncode != 0 and "exceeded its progress deadline" in done.stdout, done.stdout)

    # ---- judges ----

    def await_version(self, version: str, replicas: int) -> None:
        """Only its Pods are left, one of them runs the job, and the Service answers."""
        def is_settled() -> bool:
            ready = [is_ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in self.place.pods()]
            return ready == [True] * replicas and len(self.pods_of(version)) == replicas

        wait_for(is_settled, f"only {replicas} ready Pods of version {version}", PATIENCE_S, 1)
        self.await_service(version)

    def await_service(self, version: str) -> None:
        since = now()
        wait_for(lambda: {work.pod for work in self.workers() if work.last > since} & self.pods_of(version), f"the job of {version}", PATIENCE_S, 0.5)
        self.client.await_only(version, patience_s=PATIENCE_S)

    @contextlib.contextmanager
    def event(self, name: str, may_fail: float = 0) -> Iterator[None]:
        since = now()
        yield
        answers = self.client.answers(since)
        print(f"     {self.place.name}, {name}: {answers.count('')} of {len(answers)} requests failed", flush=True)
        self.ensure_never_two()
        ensure(answers.count("") <= may_fail, f"{name}: {answers.count('')} requests failed")
        ensure(not {"login", "broken"} & set(answers), f"{name}: a bad version got requests")


def refuse_three_replicas(shop: Shop) -> None:
    shop.choose("1.1", 3)
    done = shop.guide.run(*shop.guide.fences("5. Switch", "sh"))
    shop.ensure_never_two()
    ensure(done.returncode != 0 and "needs replicas: 1" in done.stdout, f"the switch accepts three replicas: {done.stdout}")


def fail_to_switch(shop: Shop) -> None:
    """The liveness path of the new version needs a login."""
    place, old = shop.place, shop.place.names()
    shop.choose("login", 1)
    with shop.event("a failed switch"), shop.failing(*shop.guide.fences("5. Switch", "sh")):
        wait_for(lambda: "statuscode: 401" in json.dumps(place.get("api/v1", "events")), "a probe to get 401", PATIENCE_S, 2)
        [new] = shop.pods_of("login")
        wait_for(lambda: "These jobs wait" in place.kubectl("logs", new), "the new JVM to wait", PATIENCE_S, 2)
        assert_shown(shop.guide.name, "label", place.kubectl("logs", new))
        shop.await_service("1.0")
    ensure(shop.pods_of("1.0") == old, "the old Pod was replaced")


def switch(shop: Shop) -> None:
    shop.choose("1.1", 1)
    with shop.event("the switch", LATE_PROXY):
        printed = shop.run(*shop.guide.fences("5. Switch", "sh"))
        ensure(printed.endswith(" unlabeled\n"), printed)
        shop.await_version("1.1", 1)
    shop.guide.play_fence(shop.guide.fences("6. Add the standbys", "sh")[0], None)


def add_standbys(shop: Shop) -> None:
    shop.choose("1.1", 3)
    with shop.event("the standbys, and an undo of the switch"):
        printed = shop.run(shop.guide.fences("6. Add the standbys", "sh")[1])
        ensure(len({line.split()[0] for line in printed.splitlines() if "These jobs wait" in line}) == 3, printed)

        done = shop.guide.run(shop.guide.fences("Roll out a new version", "sh")[1])
        ensure(done.returncode != 0 and "no rollout history" in done.stdout, f"`rollout undo` has left the first version with Leasehold: {done.stdout}")
        shop.await_version("1.1", 3)


def roll_out(shop: Shop) -> None:
    place, (apply, undo) = shop.place, shop.guide.fences("Roll out a new version", "sh")
    shop.choose("1.2", 3)
    with shop.event("a good rollout", LATE_PROXY):
        shop.run(apply)
        shop.await_version("1.2", 3)

    good = place.names()
    shop.choose("broken", 3)
    with shop.event("a broken version"), shop.failing(apply):
        failed = wait_for(lambda: [pod for pod in shop.pods_of("broken") if place.restarts(pod)], "the broken version to fail", PATIENCE_S, 1)
        ensure("the runner fails" in place.kubectl("logs", "--previous", failed[0]), "the broken version has another fault")
        ensure(shop.pods_of("1.2") == good, "the broken version has replaced a Pod")
        shop.await_service("1.2")

    with shop.event("rollout undo"):
        shop.run(undo)
        shop.await_version("1.2", 3)
    ensure(place.names() == good, "the broken version has replaced a Pod")


def delete_leader(shop: Shop) -> None:
    leader, lease = shop.place.holder(NAME), shop.place.lease(NAME)
    ensure(leader in shop.run(f"leasehold status {NAME}"), "the status does not name the leader")
    with shop.event("a deleted leader", LATE_PROXY):
        shop.place.kubectl("delete", "pod", leader, "--wait=false")
        shop.await_version("1.2", 3)
    shop.place.node.assert_released(lease)


def remove(shop: Shop) -> None:
    with shop.event("the removal", float("inf")):
        shop.run(*shop.guide.fences("Remove Leasehold", "sh"))
        shop.await_version("1.0", 1)
    left = shop.place.kubectl("get", "roles,rolebindings,leases", "-o", "name")
    ensure(not left, left)


def spring_life(place: Place) -> None:
    with contextlib.closing(Shop(place, spring_projects.java())) as shop:
        shop.await_version("1.0", 1)
        shop.edit_manifest()
        for step in refuse_three_replicas, fail_to_switch, switch, add_standbys, roll_out, delete_leader, remove:
            step(shop)


def spring_kotlin_without_history(place: Place) -> None:
    """Kubernetes deletes the old ReplicaSet while its Pod still runs the job."""
    with contextlib.closing(Shop(place, spring_projects.kotlin(), revisionHistoryLimit=0)) as shop:
        shop.await_version("1.0", 1)
        shop.edit_manifest()
        switch(shop)
        add_standbys(shop)
