"""Updates that must not take the worker away: a new account, a leftover Pod, and an account that is a hook (`make node-test ONLY=update`)."""
import contextlib
import datetime
import json
import os
import re
import shlex
import subprocess
from collections.abc import Iterator

from application import NAME, Application, Release, inject_arguments, injected
from applied import LABELS, SERVICE
from node import SECOND
from page import Page
from place import PATIENCE_S, Object, Place, ensure, now
from support.process import wait_for

REPLICAS = 2
OPTIONS = "--live", f"--replicas={REPLICAS}"
MISSING_IMAGE = "127.0.0.1:1/web-app:1"
STORAGE_LIMIT = 64 << 20  # it also has room for Leasehold's program
LOSS_S = 180  # Kubernetes notices a lost node after 50 s
HOOK = {"helm.sh/hook": "pre-install,pre-upgrade", "helm.sh/hook-delete-policy": "before-hook-creation"}
# The reason for which a chart makes its account a hook: this Job needs it before the other objects exist.
JOB = """apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-weight: "1", helm.sh/hook-delete-policy: hook-succeeded}
spec:
  template:
    spec:
      serviceAccountName: {{ include "app.serviceAccountName" . }}
      restartPolicy: Never
      containers: [{name: migrate, image: "web-app:1", command: ["true"]}]
"""


class User(Page):
    """Has the application's manifest in app.yaml."""

    def __init__(self, place: Place) -> None:
        super().__init__(place, "docs/inject.md")
        self.file = self.folder / "app.yaml"

    def describe_app(self, *others: Object, image: str = "web-app:1", **more: object) -> None:
        """`more` has fields of the Pod."""
        container = {"name": NAME, "image": image, "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                     "resources": {"limits": {"ephemeral-storage": STORAGE_LIMIT}}}
        pod = {"containers": [container], "volumes": [{"name": "data", "hostPath": {"path": str(self.place.data)}}], **more}
        deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME},
                      "spec": {"selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}}
        self.file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": [*others, SERVICE, deployment]}))

    def leasehold(self, command: str, then: str = "") -> subprocess.CompletedProcess[str]:
        return self.run(f"leasehold {command} app.yaml -n {self.place.name} {shlex.join(inject_arguments(*OPTIONS))} {then}")

    def try_update(self) -> subprocess.CompletedProcess[str]:
        return self.leasehold("inject", "| kubectl apply -f -")

    def update(self) -> str:
        """Returns the messages."""
        done = self.try_update()
        ensure(done.returncode == 0, done.stdout)
        return done.stdout

    def follow(self, message: str, verb: str, *more: str) -> None:
        """Runs the command with this verb that the message prints."""
        commands = re.findall(rf"kubectl [^`\n]*\b{verb} [^`\n]*", message)
        ensure(commands, f"no `kubectl {verb}` in: {message}")
        self.play_fence(" ".join([commands[0], *more]), None)


@contextlib.contextmanager
def same_worker(app: Application) -> Iterator[None]:
    """The worker neither ends nor restarts, and the Service reaches it afterwards."""
    pod, since = app.serving(), now()
    yield
    ensure(app.serving() == pod and not app.startups(since), f"the worker of {pod} has ended: {app.workers()}")


def await_renewals(place: Place) -> None:
    """For a whole short lease. The server goes on accepting a void token for 10 s."""
    def renewed_at() -> float:
        return datetime.datetime.fromisoformat(place.lease(NAME)["spec"]["renewTime"]).timestamp()

    end = renewed_at() + place.short_lease_s(NAME)
    wait_for(lambda: renewed_at() > end, "the leader to renew its lease", PATIENCE_S, 0.5)


# ---- a new account --------------------------------------------------------------------------------------------------


def may_renew(user: User, account: str) -> bool:
    return user.run(f"kubectl auth can-i update leases/{NAME} --as=system:serviceaccount:{user.place.name}:{account}").returncode == 0


def update_with_a_new_account(place: Place) -> None:
    """The old account keeps the Role while its Pods run, and loses it in the first run after their end."""
    app, user, old = Application(place), User(place), f"{NAME}-leasehold"
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "own"}}
    user.describe_app()
    place.kubectl("apply", "-f", "-", stdin=injected(place, user.file.read_text(), f"--replicas={REPLICAS}"))
    app.settled(REPLICAS)

    with same_worker(app):
        user.describe_app(account, image=MISSING_IMAGE, serviceAccountName="own")
        messages = user.update()
        await_renewals(place)
        wait_for(lambda: "ImagePull" in json.dumps(place.pods()), "a Pod that lacks its image", PATIENCE_S, 0.5)
        place.kubectl("rollout", "undo", f"deployment/{NAME}")
        place.rolled_out(NAME)
        app.settled(REPLICAS)
    ensure(re.search(rf"account {old} keeps the Role .*withdraws", messages), messages)

    user.describe_app(account, image="web-app:2", serviceAccountName="own")
    user.update()
    place.rolled_out(NAME)
    ensure(app.settled(REPLICAS) in app.pods_of("2") and may_renew(user, old), place.kubectl("get", "rolebindings", "-o", "wide"))

    with same_worker(app):
        user.update()
        wait_for(lambda: not may_renew(user, old), f"{old} to lose the Role", PATIENCE_S, 0.5)
        ensure(may_renew(user, "own"), place.kubectl("get", "rolebindings", "-o", "wide"))
    app.ensure_never_two()


# ---- a leftover Pod -------------------------------------------------------------------------------------------------


def install_unconverted(user: User, app: Application, **more: object) -> str:
    """Returns the Pod."""
    user.describe_app(**more)
    user.place.kubectl("apply", "-f", user.file)
    return app.settled(1)


def refusal(user: User, leftover: str) -> str:
    """The check fails, and the first step changes nothing. Returns the message of `inject`."""
    place, objects = user.place, ("get", f"deployment/{NAME}", f"service/{NAME}", "-o", "jsonpath={.items[*].spec}")
    before = place.kubectl(*objects)
    update = user.try_update()
    ensure(update.returncode != 0 and f"Pod {leftover}" in update.stdout, f"the first step was not refused for {leftover}: {update.stdout}")
    check = user.leasehold("preflight")
    ensure(check.returncode != 0 and re.search(rf"(?m)^fail .*{leftover}", check.stdout), check.stdout)
    ensure(place.kubectl(*objects) == before, place.kubectl(*objects))
    return update.stdout


def convert(user: User, app: Application) -> None:
    for replicas in 1, REPLICAS:
        user.update()
        user.place.rolled_out(NAME)
        ensure(app.settled(replicas) == user.place.holder(NAME), "the worker's Pod does not hold the lock")


def update_beside_an_evicted_pod(place: Place) -> None:
    """The kubelet evicts a Pod that exceeds its storage. Since the worker exits with 0, the Pod can end as Succeeded, without a reason."""
    app, user = Application(place), User(place)
    evicted, since = install_unconverted(user, app), now()
    with open(f"/proc/{place.processes(evicted, NAME)[0]}/root/large", "wb") as file:
        os.posix_fallocate(file.fileno(), 0, 2 * STORAGE_LIMIT)
    wait_for(lambda: place.get("api/v1", f"pods/{evicted}")["status"]["phase"] in ("Failed", "Succeeded"), "the eviction", 2 * PATIENCE_S, 1)
    app.await_startup(since)

    with same_worker(app):
        user.follow(refusal(user, evicted), "delete")
    convert(user, app)
    app.ensure_never_two()


def update_beside_a_lost_pod(place: Place) -> None:
    """The Pod works on a node that is cut off. A taint keeps the Pods of other stories away from that node."""
    app, user, node = Application(place), User(place), place.node
    taint = {"key": place.name, "effect": "NoSchedule"}
    node.request("POST", "/api/v1/nodes", {"metadata": {"name": SECOND}, "spec": {"taints": [taint]}})
    node.start_second()
    node.await_second()
    wait_for(lambda: node.ask(f"node/{SECOND}", "{.spec.taints[*].key}") == place.name, f"{SECOND} to accept Pods", PATIENCE_S, 0.5)
    preference = {"weight": 100, "preference": {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [SECOND]}]}}
    lost = install_unconverted(
        user, app, terminationGracePeriodSeconds=1, affinity={"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [preference]}},
        tolerations=[taint, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "tolerationSeconds": 0}])
    ensure(place.field(f"pod/{lost}", "{.spec.nodeName}") == SECOND, place.kubectl("get", "pods", "-o", "wide"))

    node.second_cable("-A")
    wait_for(lambda: len(place.names()) == 2, "Kubernetes to replace the Pod", LOSS_S, 1)
    place.await_copies(2)  # nothing but the end of the node stops an unconverted Pod
    wait_for(lambda: user.leasehold("inject").returncode != 0, "`inject` to refuse after the Pod's grace period", PATIENCE_S, 1)
    message = refusal(user, lost)
    ensure("--force" in message and "off" in message, message)

    node.kill_component(SECOND)
    wait_for(lambda: lost not in place.workers(), f"{lost} to stop", PATIENCE_S, 0.2)
    ensure(len(app.workers()) == 2, f"the worker has restarted: {app.workers()}")
    with same_worker(app):
        user.follow(message, "delete", "--force")
    convert(user, app)
    node.kubectl("delete", "node", SECOND)
    node.second_cable("-D")


# ---- an account that is a hook --------------------------------------------------------------------------------------


def hooked_release(place: Place) -> Release:
    release = Release(place, 3, True)
    release.replicas = REPLICAS
    release.values["serviceAccount"] = {"annotations": HOOK}
    (release.home / NAME / "templates/job.yaml").write_text(JOB)
    return release


def check(user: User, release: Release, flag: str) -> subprocess.CompletedProcess[str]:
    user.file.write_text(release.helm("template", NAME, f"./{NAME}", flag, "--values=-", "--set-string=image.tag=1", stdin=json.dumps(release.values)))
    return user.leasehold("preflight")


def upgrade(release: Release) -> None:
    place = release.place
    release.upgrade("1", *release.post_renderer(*OPTIONS, f"--namespace={place.name}", f"--kubeconfig={place.node.kubeconfig()}"))


def assert_check_fails(user: User, release: Release, flag: str) -> str:
    """Returns the findings."""
    done = check(user, release, flag)
    ensure(done.returncode != 0 and re.search(rf"(?m)^fail .*account {NAME} .*hook", done.stdout), f"with {flag}, the hook is no failure: {done.stdout}")
    return done.stdout


def end_the_hook(user: User, release: Release) -> None:
    """With --no-hooks, only the cluster shows the hook. Helm never deletes a hook that the chart no longer has, so the account stays."""
    assert_check_fails(user, release, "--skip-tests")
    assert_check_fails(user, release, "--no-hooks")
    release.values["serviceAccount"].update(create=False, name=NAME)
    user.follow(assert_check_fails(user, release, "--skip-tests"), "annotate")
    done = check(user, release, "--no-hooks")
    ensure(done.returncode == 0, done.stdout)


def assert_survives_an_upgrade(release: Release) -> None:
    with same_worker(release):
        upgrade(release)
        await_renewals(release.place)
    release.ensure_never_two()


def update_with_a_hook_before_the_conversion(place: Place) -> None:
    release = hooked_release(place)
    release.upgrade("1")
    with same_worker(release):
        end_the_hook(User(place), release)
    for replicas in 1, REPLICAS:
        upgrade(release)
        place.rolled_out(NAME)
        release.settled(replicas)
    assert_survives_an_upgrade(release)


def update_with_a_hook_after_the_conversion(place: Place) -> None:
    release = hooked_release(place)
    release.roll_out("1")
    with same_worker(release):
        end_the_hook(User(place), release)
    assert_survives_an_upgrade(release)


TESTS = (update_beside_a_lost_pod, update_beside_an_evicted_pod, update_with_a_new_account, update_with_a_hook_before_the_conversion,
         update_with_a_hook_after_the_conversion)
