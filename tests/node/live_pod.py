"""The Pod of `leasehold preflight --live`, and that the check does no harm: `make node-test ONLY=live`."""
import contextlib
import signal
import socket
import subprocess
import threading
from collections.abc import Callable, Iterator

from images import STATIC
from node import AUDITED
from page import PATIENCE_S
from place import Object, Place, ensure
from support.process import Timeout, wait_for
from webhook import mutating

NAME, LABEL = "reports-leasehold-preflight", "leasehold.dev/preflight"
RBAC = "apis/rbac.authorization.k8s.io/v1"
RESOURCES = {"pods": "api/v1", "serviceaccounts": "api/v1", "roles": RBAC, "rolebindings": RBAC}
DEPLOYMENT = """apiVersion: apps/v1
kind: Deployment
metadata: {name: reports}
spec:
  replicas: 1
  selector: {matchLabels: {app: reports}}
  template:
    metadata: {labels: {app: reports}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: reports
        image: reports-worker:1.0
        resources: {requests: {cpu: 10m}}
        command: [sleep, "9999"]
"""
SECRET = "---\n{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {PASSWORD: a}}\n"
SCRIPTS = '---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: scripts}, data: {work: "#!/bin/sh"}}\n'
SERVICE = "---\n{apiVersion: v1, kind: Service, metadata: {name: reports}, spec: {selector: {app: reports}, ports: [{port: 80}]}}\n"
ACCOUNT = "---\n{apiVersion: v1, kind: ServiceAccount, metadata: {name: reports}}\n"
# Each of these continues DEPLOYMENT. The mode is octal: as a decimal number, the server would reject it.
USES_SECRET = "        envFrom: [{secretRef: {name: login}}]\n"
USES_SCRIPTS = """        volumeMounts: [{name: scripts, mountPath: /scripts}]
      volumes: [{name: scripts, configMap: {name: scripts, defaultMode: 0755}}]
"""
USES_ACCOUNT = "      serviceAccountName: reports\n"
AUTHORITY = threading.Lock()  # it has one file of serial numbers
GATE = [{"op": "add", "path": "/spec/schedulingGates", "value": [{"name": "example.com/test"}]}]


class User:
    """The admin of one namespace, whose requests are in the audit log."""

    def __init__(self, place: Place, manifests: str = DEPLOYMENT) -> None:
        node = place.node
        self.place, self.name, self.file = place, f"admin-of-{place.name}", node.folder / f"{place.name}.yaml"
        self.file.write_text(manifests)
        with AUTHORITY:
            node.certificate(self.name, f"/CN={self.name}/O={AUDITED}", "extendedKeyUsage=clientAuth\n")
        node.write_kubeconfig(self.name, **{"client-certificate": f"{node.folder}/{self.name}.crt", "client-key": f"{node.folder}/{self.name}.key"})
        place.kubectl("create", "rolebinding", "user", "--clusterrole=admin", f"--user={self.name}")
        review = {"spec": {"user": self.name, "resourceAttributes": {"namespace": place.name, "verb": "create", "resource": "pods"}}}
        wait_for(lambda: node.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review, timeout_s=PATIENCE_S)["status"]["allowed"],
                 "the rights of an admin", PATIENCE_S, 0.5)

    def start(self, *options: str, image: str = STATIC) -> subprocess.Popen[str]:
        node = self.place.node
        command = [node.leasehold, "preflight", "--live", self.file, f"--kubeconfig={node.kubeconfig(self.name)}", "-n", self.place.name, f"--image={image}"]
        # A shell lets its background jobs ignore signals.
        return subprocess.Popen(["env", "--default-signal", *command, *options], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True)

    def check(self, status: int, *texts: str, options: tuple[str, ...] = (), image: str = STATIC) -> str:
        output = finish(self.start(*options, image=image), status, *texts)
        ensure(not self.objects(), f"the check has left {self.objects()}")
        return output

    def objects(self) -> dict[str, str]:
        """The uids of the objects of any check."""
        return {resource: one["metadata"]["uid"] for resource, api in RESOURCES.items()
                for one in self.place.get(api, f"{resource}?labelSelector={LABEL}")["items"]}

    def start_until_pod(self) -> subprocess.Popen[str]:
        before, process = self.objects().get("pods"), self.start()
        wait_for(lambda: self.objects().get("pods") not in (None, before), "the Pod of the check", PATIENCE_S, 0.3)
        return process

    def requests(self) -> list[Object]:
        return [one for one in self.place.node.asked(self.name) if one["user"]["username"] == self.name]

    def assert_harmless(self) -> None:
        """By the audit log: it has read no Secret, stored only its own objects, and deleted only such objects, by their uid."""
        def writes() -> list[Object]:
            return [one for one in self.requests() if one["verb"] not in ("get", "list") and "dryRun=All" not in one["requestURI"]
                    and not one["objectRef"]["resource"].startswith("selfsubject")]
        wait_for(lambda: any(one["verb"] == "delete" for one in writes()), "a deletion in the audit log", PATIENCE_S, 0.5)
        ensure(not [one["requestURI"] for one in self.requests() if "/secrets" in one["requestURI"]], "the check has asked for a Secret")

        own = {one["responseObject"]["metadata"].get("uid") for one in writes() if one["verb"] == "create"} - {None}
        for one in writes():
            target = one["objectRef"]
            ensure(target["resource"] in RESOURCES and (target["namespace"], target["name"]) == (self.place.name, NAME), one)
            if one["verb"] == "create":
                ensure(LABEL in one["requestObject"]["metadata"]["labels"], one)
            else:
                ensure(one["verb"] == "delete" and one["requestObject"].get("preconditions", {}).get("uid") in own, one)


def finish(process: subprocess.Popen[str], status: int, *texts: str) -> str:
    """The limit is shorter than that of the check, so a check that waits in vain fails here."""
    output, _ = process.communicate(timeout=PATIENCE_S)
    ensure(process.returncode == status and all(text in output for text in texts), f"expected {status} and {texts}, not {process.returncode} and\n{output}")
    return output


def await_line(process: subprocess.Popen[str], text: str) -> None:
    lines = []
    for line in process.stdout or ():
        if text in line:
            return
        lines.append(line)
    raise AssertionError(f"the check has ended without {text!r}:\n{''.join(lines)}")


@contextlib.contextmanager
def webhook(user: User, patch_of: Callable[[Object], list[Object]]) -> Iterator[None]:
    """Changes each new Pod of a check in this namespace."""
    def marking_patch_of(pod: Object) -> list[Object]:
        return [*patch_of(pod), {"op": "add", "path": "/metadata/labels/changed", "value": "yes"}]

    with mutating(user.place, "CREATE", {LABEL: "yes"}, marking_patch_of):
        wait_for(lambda: "changed" in create_pod(user.place, "?dryRun=All")["metadata"]["labels"], "the webhook", PATIENCE_S, 0.5)
        yield


def create_pod(place: Place, query: str = "") -> Object:
    """One that looks like that of a check."""
    wait_for(lambda: place.get("api/v1", "serviceaccounts?fieldSelector=metadata.name=default")["items"], "the account default", PATIENCE_S, 0.5)
    pod = {"metadata": {"name": NAME, "labels": {LABEL: "yes"}}, "spec": {"containers": [{"name": "a", "image": "pause:1", "command": ["true"]}]}}
    return dict(place.node.request("POST", f"/api/v1/namespaces/{place.name}/pods{query}", pod, timeout_s=PATIENCE_S))


# ---- the tests ------------------------------------------------------------------------------------------------------


def live_healthy(place: Place) -> None:
    """A workload that runs, before and after its conversion."""
    user = User(place, DEPLOYMENT.replace("cpu: 10m", "cpu: 30m") + USES_SECRET + SECRET)
    place.kubectl("apply", "-f", user.file)
    place.rolled_out()
    pods = place.names()
    output = user.check(0)
    ensure(len(output.splitlines()) <= 6 and "warn  tls" not in output and "checked without" not in output, output)
    ensure(place.names() == pods and not place.get("apis/coordination.k8s.io/v1", "leases")["items"], "the check has changed the Pods, or taken a lock")

    converted = subprocess.run([place.node.leasehold, "inject", user.file, f"--image={STATIC}"], capture_output=True, text=True, check=True).stdout
    place.kubectl("apply", "-f", "-", stdin=converted)
    wait_for(place.holder, "a leader", PATIENCE_S, 1)
    term = place.lease()["spec"]["acquireTime"]
    user.check(0, "ok    command: /bin/sleep can be executed", "warn  tls", options=("-v",))  # this server's certificate is for two days
    ensure(place.lease()["spec"]["acquireTime"] == term, f"the term has ended: {place.lease()}")
    user.assert_harmless()


def live_new_release(place: Place) -> None:
    """The Pod does without objects of the input that are missing, and uses those that exist."""
    user = User(place, DEPLOYMENT.replace('sleep, "9999"', "/scripts/work") + USES_SECRET + USES_SCRIPTS + USES_ACCOUNT + ACCOUNT + SCRIPTS + SECRET)
    user.check(0, "create: ServiceAccount reports, ConfigMap scripts, Secret login", "warn  command: /scripts/work is not checked")
    place.kubectl("create", "-f", "-", stdin=ACCOUNT + SCRIPTS)
    user.check(0, "create: Secret login", "ok    command: /scripts/work can be executed", options=("-v",))
    user.assert_harmless()


def check_with_silent_registry(user: User) -> bool:
    """Returns whether the kubelet has reported the pull, which the check must then show. A busy kubelet loses some Events."""
    with socket.create_server(("127.0.0.1", 0)) as registry:
        image = f"127.0.0.1:{registry.getsockname()[1]}/leasehold:1"
        process = user.start(image=image)
        try:
            wait_for(lambda: image in user.place.kubectl("get", "events", "--field-selector=reason=Pulling"), "the Event", PATIENCE_S / 2, 2)
        except Timeout:
            is_reported = False
        else:
            is_reported = True
            await_line(process, "waiting for the node: Pulling image")
    finish(process, 1, "container leasehold-install cannot start", "failed to pull")
    return is_reported


def live_failures(place: Place) -> None:
    """Each ends the check with its reason."""
    user = User(place)
    ensure(any(check_with_silent_registry(user) for _ in range(3)), "the kubelet has reported none of three pulls")

    user.check(1, "fail  command: wroker is in no directory of PATH", options=("--", "wroker"))
    user.check(1, "container leasehold-install has ended with status", "executable file not found", "needs leasehold in /, /usr/local/bin", image="own:opt")
    for lines, reason in (USES_SECRET, 'secret "login" not found'), (USES_SCRIPTS, 'configmap "scripts" not found'), (USES_ACCOUNT, '"reports" not found'):
        user.file.write_text(DEPLOYMENT + lines)
        user.check(1, "fail  pod: ", reason)
    user.assert_harmless()


def live_without_node(place: Place) -> None:
    User(place, DEPLOYMENT + "      nodeSelector: {disk: none}\n").check(1, "waiting for a node", "no node takes the Pod", "didn't match Pod's node affinity")


def live_webhooks(place: Place) -> None:
    """Neither a sidecar nor a wrapper that never ends keeps the check waiting. A wrapper that does not run the check does not let it pass."""
    def patch_of(pod: Object) -> list[Object]:
        return [{"op": "replace", "path": "/spec/containers/0/command", "value": ["sh", "-c", wrapper, "sh", *pod["spec"]["containers"][0]["command"]]},
                {"op": "add", "path": "/spec/containers/0", "value": {"name": "proxy", "image": "pause:1"}}]

    user, wrapper = User(place), 'echo "fail to see a vault"; "$@"; exec sleep 9999'
    with webhook(user, patch_of):
        ensure("vault" not in user.check(0), "a line of the wrapper counts as a finding")
        wrapper = "echo no login"
        user.check(1, "container reports has ended with status 0", "its log ends with: no login")


def live_signals(place: Place) -> None:
    user = User(place)
    with webhook(user, lambda unused: GATE):
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            process = user.start_until_pod()
            process.send_signal(number)
            finish(process, -number)
            ensure(not user.objects(), f"{number.name} has left {user.objects()}")

        process = user.start_until_pod()
        if process.stdout:
            process.stdout.close()
        ensure(process.wait(PATIENCE_S) != 0 and not user.objects(), f"a closed pipe has left {user.objects()}")
    user.assert_harmless()


def live_other_checks(place: Place) -> None:
    """A check replaces another only if that is past its time limit, or has ended."""
    user = User(place)
    with webhook(user, lambda unused: GATE):
        first = user.start_until_pod()
        objects = user.objects()
        finish(user.start(), 1, "another check of this workload has not ended")
        ensure(user.objects() == objects and first.poll() is None, "the second check has disturbed the first")

        first.kill()
        finish(first, -signal.SIGKILL)
        place.kubectl("patch", "pod", NAME, "-p", '{"spec": {"activeDeadlineSeconds": 1}}')
        wait_for(lambda: place.kubectl("get", "pod", NAME, "--no-headers").split()[-1] not in ("0s", "1s", "2s"), "the time limit", PATIENCE_S, 1)
        second = user.start_until_pod()

        second.kill()
        finish(second, -signal.SIGKILL)
        place.kubectl("patch", "pod", NAME, "-p", '{"spec": {"schedulingGates": null}}')
        wait_for(lambda: place.get("api/v1", f"pods/{NAME}")["status"]["phase"] == "Succeeded", "the Pod to end", PATIENCE_S, 0.5)
        third = user.start_until_pod()

        third.send_signal(signal.SIGSTOP)
        place.kubectl("delete", "pod", NAME)
        other = create_pod(place)["metadata"]["uid"]
        third.send_signal(signal.SIGCONT)
        finish(third, 1, "was deleted before it had a result")
        ensure(user.objects() == {"pods": other}, f"only the Pod of the other check should be left, not {user.objects()}")

    place.kubectl("delete", "pod", NAME)
    place.kubectl("create", "role", NAME, "--verb=get", "--resource=pods")  # it has our name, but is of no check
    user.check(1, "cannot create the Role of the check", "already exists")
    place.get(RBAC, f"roles/{NAME}")
    user.assert_harmless()


def live_many_workloads(place: Place) -> None:
    """A workload on the last page of the list still counts. They are paused, so that the controller creates nothing for them."""
    def create(name: str, labels: Object) -> None:
        template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "a", "image": "pause:1"}]}}
        place.node.request("POST", path, {"metadata": {"name": name}, "spec": {"paused": True, "selector": {"matchLabels": labels}, "template": template}},
                           connection=connection)

    user, path = User(place, DEPLOYMENT + SERVICE), f"/apis/apps/v1/namespaces/{place.name}/deployments"
    with contextlib.closing(place.node.connect(PATIENCE_S)) as connection:
        for number in range(1000):
            create(f"other-{number}", {"app": f"other-{number}"})
    user.check(0)
    with contextlib.closing(place.node.connect(PATIENCE_S)) as connection:
        create("zoo", {"app": "reports", "part": "zoo"})
    user.check(1, "zoo")
    while place.node.request("DELETE", f"{path}?limit=100", timeout_s=PATIENCE_S)["items"]:  # a busy server cannot delete all in one request
        pass


TESTS = (live_many_workloads, live_failures, live_other_checks, live_healthy, live_without_node, live_new_release, live_webhooks, live_signals)
