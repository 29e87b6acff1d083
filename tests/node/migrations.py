"""A worker that migrates its database, by the blocks of "Migrations" in docs/reference/rollouts.md (`make node-test ONLY=migration`).

The database is a folder of the node. Version N of the application migrates it to schema N.
"""
import concurrent.futures
import json
from collections.abc import Callable

import yaml
from guides import await_only_ready_pods
from page import PATIENCE_S, Page
from place import ON_FIRST_NODE, Object, Place, StampFolder, container_of, ensure, now, pod_of
from preflight import AdminsPage
from support.overlap import PodStamps
from support.process import wait_for

PAGE = "docs/reference/rollouts.md"
GIVE_UP_S = 10  # the reader's wait for a broken version
FIRST, GOOD, BROKEN, REPAIRED = 1, 2, 3, 4
IMAGES = {FIRST: "reports-worker:1.0", GOOD: "reports-worker:1.1", BROKEN: "reports-worker:1.2", REPAIRED: "reports-worker:1.1"}
# Like golang-migrate, it refuses a schema that an interrupted migration has left dirty. It does not end while the file `slow` exists.
MIGRATE = """#!/bin/sh -e
echo $VERSION >versions/$(hostname)
[ $VERSION -gt $(cat schema) ] || exit 0
mkdir dirty
hostname >migrator
stamper migrations/$VERSION --exit-after 100
while [ -e slow ]; do sleep 0.1; done
echo $VERSION >schema
rmdir dirty
"""


def printed(place: Place, language: str) -> str:
    block, = Page(place, PAGE).fences("Migrations", language)
    return block


def edited(command: str, old: str, new: str) -> str:
    ensure(command.count(old) == 1, f"`{command}` has not exactly one `{old}`")
    return command.replace(old, new)


class Database:
    def __init__(self, place: Place) -> None:
        self.folder = place.node.folder / f"database-{place.name}"
        for name in "versions", "migrations":
            (self.folder / name).mkdir(parents=True)
        (self.folder / "schema").write_text("0")
        (self.folder / "migrate").write_text(MIGRATE)
        (self.folder / "migrate").chmod(0o755)
        self.stamps = StampFolder(self.folder / "migrations", PodStamps)

    def schema(self) -> int:
        ensure(not (self.folder / "dirty").exists(), "the schema is dirty")
        return int((self.folder / "schema").read_text())

    def migrations(self) -> list[tuple[int, float]]:
        """The new schema and the beginning of each, the earliest first."""
        return [(int(schema), began) for began, _, schema in self.stamps.read()]

    def began(self, schema: int) -> float | None:
        return dict(self.migrations()).get(schema)

    def version_of(self, pod: str) -> int:
        return int((self.folder / "versions" / pod).read_text())


class Reader:
    """Follows the page with kubectl. `command` takes both steps, and makes each release."""
    undo = "kubectl rollout undo deployment/reports && kubectl rollout status deployment/reports"
    delete_rest = "kubectl delete -f app.yaml --ignore-not-found --interactive=false"

    def __init__(self, place: Place) -> None:
        self.place, self.page = place, Page(place, PAGE)
        self.database = Database(place)
        self.command = printed(place, "sh")
        *shell, script = yaml.safe_load(printed(place, "yaml"))["command"]
        self.program = [*shell, edited(script, "trap exit TERM INT QUIT; ", "")]  # `inject` needs none

    def write(self, version: int, image: str = "") -> None:
        def change(deployment: Object) -> None:
            folders = {"data": self.place.data, "database": self.database.folder}
            deployment["spec"]["strategy"] = {"type": "Recreate"}
            pod_of(deployment).update(ON_FIRST_NODE, volumes=[{"name": name, "hostPath": {"path": str(path)}} for name, path in folders.items()])
            container_of(deployment).update(image=image or IMAGES[version], command=self.program, workingDir="/database",
                                            env=[{"name": "VERSION", "value": str(version)}],
                                            resources={"requests": {"cpu": "10m"}},
                                            volumeMounts=[{"name": name, "mountPath": f"/{name}"} for name in folders])
        self.page.write("app.yaml", Page(self.place, "docs/inject.md").fences("Check first", "yaml")[0], change)

    def install(self) -> None:
        self.page.play_fence("kubectl apply -f app.yaml", None)

    def apply(self) -> None:
        self.page.play_fence(self.command, None)

    def impatient_command(self) -> str:
        return f"{self.command.rstrip()} --timeout={GIVE_UP_S}s"


class HelmReader(Reader):
    undo = "helm rollback -n shop reports --wait && kubectl rollout status -n shop deployment/reports"
    delete_rest = "helm uninstall -n shop reports"

    def __init__(self, place: Place) -> None:
        super().__init__(place)
        self.page = AdminsPage(place, "docs/helm.md", helm_version=3)
        with_helm3, _, _ = self.page.fences("Convert the release", "sh")
        self.command = edited(with_helm3, "--post-renderer-args=-- --post-renderer-args=reports-worker", "")  # the chart has a command

    def write(self, version: int, image: str = "") -> None:
        super().write(version, image)
        deployment, = json.loads((self.page.folder / "app.yaml").read_text())["items"]
        deployment["metadata"]["labels"] = {"app.kubernetes.io/managed-by": "Helm"}

        chart = self.page.folder / "chart"
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: reports, version: 1.0.0}")
        (chart / "templates/deployment.yaml").write_text(yaml.safe_dump(deployment))

    def install(self) -> None:
        self.page.play_fence("helm install -n shop reports ./chart", None)

    def impatient_command(self) -> str:
        return edited(self.command.partition("&&")[0], "--wait", f"--wait --timeout={GIVE_UP_S}s")


class ServerSideWarmReader(Reader):
    """The program runs on all standbys, and migrates after `wait-turn`. Outside of Leasehold, it has no turn to wait for."""

    def __init__(self, place: Place) -> None:
        super().__init__(place)
        self.command = edited(self.command, "--server-side=false", "--server-side --force-conflicts")
        self.command = edited(self.command, " | ", " --warm --warm-announces | ")
        self.program = ["sh", "-c", '[ -z "$LEASEHOLD_TURN_FD" ] || exec leasehold wait-turn -- "$@"; exec "$@"', "sh", *self.program]

    def install(self) -> None:
        self.page.play_fence("kubectl apply --server-side -f app.yaml", None)


# ---- the judge ------------------------------------------------------------------------------------------------------


def ensure_no_old_worker(reader: Reader) -> None:
    """No version has worked after the migration of a later one had begun."""
    for worker in reader.place.work():
        version = reader.database.version_of(worker.pod)
        for schema, began in reader.database.migrations():
            ensure(version >= schema or worker.last < began, f"version {version} has worked on schema {schema}: {worker}")


def await_version(reader: Reader, version: int, replicas: int) -> str:
    """Returns the Pod that works."""
    await_only_ready_pods(reader.place, replicas)
    leader = reader.place.worker()
    found = reader.database.version_of(leader), reader.database.schema()
    ensure(found == (version, version), f"the version and the schema are {found}, not {version}")
    ensure(reader.place.get("apis/apps/v1", "deployments/reports")["spec"]["strategy"] == {"type": "Recreate"}, "the input's strategy is lost")
    ensure_no_old_worker(reader)
    return leader


# ---- the events -----------------------------------------------------------------------------------------------------


def convert(reader: Reader) -> None:
    reader.write(FIRST)
    reader.install()
    await_version(reader, FIRST, 1)

    reader.apply()
    leader = await_version(reader, FIRST, 1)
    ensure(leader == reader.place.holder(), f"{leader} works without the lock")

    reader.apply()
    await_version(reader, FIRST, 3)
    ensure(leader in reader.place.names(), "the second step has replaced the leader's Pod")
    reader.place.ensure_safe_history()


def delete_until_stopping(place: Place, pod: str) -> None:
    """The worker can run before the Pod's status says so. Until then, the kubelet refuses to show the log."""
    wait_for(lambda: place.field(f"pod/{pod}", "{.status.containerStatuses[0].state.running}"), f"the status of {pod}", PATIENCE_S, 0.5)
    place.kubectl("delete", "pod", pod, "--wait=false")
    wait_for(lambda: "may still be starting" in place.kubectl("logs", pod, "-c", "reports"), f"{pod} to withhold the signal", PATIENCE_S, 0.5)


def release_good_version(reader: Reader) -> None:
    """The Pod that migrates is deleted. Its shell gets no signal, so the migration finishes."""
    place, folder = reader.place, reader.database.folder
    reader.write(GOOD)
    (folder / "slow").touch()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        release = pool.submit(reader.apply)
        try:
            wait_for(lambda: reader.database.began(GOOD) or release.done(), "the migration to begin", PATIENCE_S, 0.2)
            if release.done():
                release.result()
            migrator = (folder / "migrator").read_text().strip()
            delete_until_stopping(place, migrator)
        finally:
            (folder / "slow").unlink()
        release.result()

    await_version(reader, GOOD, 3)


def release_broken_version(reader: Reader) -> None:
    """It migrates, and exits. With rolling updates, the next worker would be the old version."""
    old = reader.place.names()
    reader.write(BROKEN)
    done = reader.page.run(reader.impatient_command())
    ensure(done.returncode != 0 and ("timed out" in done.stdout or "deadline" in done.stdout), done.stdout)

    began = wait_for(lambda: reader.database.began(BROKEN), "the migration to begin", PATIENCE_S, 0.5)
    wait_for(lambda: len(reader.place.work(began)) >= 2, "the broken worker, and the next one", PATIENCE_S, 0.5)
    ensure_no_old_worker(reader)
    ensure(reader.database.schema() == BROKEN, "the broken version has not migrated")
    ensure(not old & reader.place.names(), "an old Pod remains")
    ensure(not reader.place.field("deployment/reports", "{.status.availableReplicas}"), "the broken version counts as available")


def repair_and_fail_over(reader: Reader) -> None:
    place = reader.place
    reader.write(REPAIRED)
    reader.apply()
    leader = await_version(reader, REPAIRED, 3)

    lease = place.lease()
    place.kubectl("delete", "pod", leader, "--wait=false")
    place.node.assert_released(lease)
    ensure(reader.database.version_of(place.next_worker(but=leader)) == REPAIRED, "another version has taken over")


def roll_back(reader: Reader) -> None:
    """This broken version has no migration, so the old one may return."""
    place, old, since = reader.place, reader.place.names(), now()
    reader.write(REPAIRED, IMAGES[BROKEN])
    reader.page.play_fence(reader.command.partition("&&")[0].replace(" --wait", ""), None)
    wait_for(lambda: {work.pod for work in place.work(since)} - old, "the broken worker", PATIENCE_S, 0.5)

    reader.page.play_fence(reader.undo, None)
    leader = await_version(reader, REPAIRED, 3)
    ensure(place.field(f"pod/{leader}", "{.spec.containers[0].image}") == IMAGES[REPAIRED], f"{leader} has another image")


def crash_and_uninstall(reader: Reader) -> None:
    place = reader.place
    leader, lease = place.worker(), place.lease()
    place.kill(leader)
    place.ensure_no_expiry(lease)
    since = now()
    wait_for(lambda: place.work(since), "the next worker", PATIENCE_S, 0.2)

    uninstall, = Page(place, "docs/reference/kubernetes.md").fences("Uninstall the application", "sh")
    Page(place, PAGE).play_fence(uninstall.partition("&&")[0], None)
    ensure(not place.pods() and not place.holder(), f"{place.holder()} has not released the lease")
    reader.page.play_fence(reader.delete_rest, None)
    Page(place, PAGE).play_fence(uninstall.split("&&", 2)[2].strip(), None)
    left = place.kubectl("get", "deployments,replicasets,serviceaccounts,roles,leases", "-o", "name")
    ensure(left.split() == ["serviceaccount/default"], left)


# ---- the stories ----------------------------------------------------------------------------------------------------


def life(reader: Reader, *more: Callable[[Reader], None]) -> None:
    convert(reader)
    release_good_version(reader)
    release_broken_version(reader)
    repair_and_fail_over(reader)
    for event in more:
        event(reader)

    schemas = [schema for schema, _ in reader.database.migrations()]
    ensure(schemas == [FIRST, GOOD, BROKEN, REPAIRED], f"the migrations were {schemas}")
    ensure_no_old_worker(reader)


def migration_with_kubectl(place: Place) -> None:
    life(Reader(place), roll_back, crash_and_uninstall)


def migration_with_helm(place: Place) -> None:
    life(HelmReader(place), roll_back, crash_and_uninstall)


def migration_server_side_and_warm(place: Place) -> None:
    life(ServerSideWarmReader(place))


TESTS = migration_with_kubectl, migration_with_helm, migration_server_side_and_warm
