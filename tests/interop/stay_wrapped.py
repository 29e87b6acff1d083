"""deploy/stay-wrapped-policy.yaml on the real server, with kubectl and Helm, and what Helm keeps with --outlive. No controller runs here.

    tests/pytest tests/interop/stay_wrapped.py
"""
import contextlib
import itertools
import json
import os
import re
import shlex
import subprocess

import pytest
from interop.inject import LEADER_LABEL, Application, manifest
from interop.realserver import REPOSITORY, ApiError, RealServer
from support import BUILD
from support.process import wait_for

POLICY = REPOSITORY / "deploy/stay-wrapped-policy.yaml"
KINDS = "Deployment", "StatefulSet"
UNWRAPS, STANDBYS, SKIPS, NO_POD = "removes Leasehold", "reach the standbys", "work beside the leader", "reach no Pod"
OVERWRITES = "image to leasehold-install"
DIGEST = "@sha256:" + "0123456789abcdef" * 4
NUMBERS = itertools.count()


class App(Application):
    """applications/web.yaml as a workload of this kind."""

    def __init__(self, server, kind):
        super().__init__(server, f"app-{next(NUMBERS)}", f"{kind}/web", "--validate=false", "--openapi-patch=false")  # the schema takes long to read
        self.original = manifest("web").replace("Deployment", kind)
        self.path = f"/apis/apps/v1/namespaces/{self.namespace}/{kind.lower()}s/web"
        self.service = f"/api/v1/namespaces/{self.namespace}/services/web"

    def request(self, method, path, body=None):
        return self.server.request(method, path, body, timeout_s=60)

    def scaled(self, replicas):
        return self.original.replace("spec:\n  selector:\n    matchLabels", f"spec:\n  replicas: {replicas}\n  selector:\n    matchLabels")

    def report(self, **status):
        """As a controller would."""
        self.request("PATCH", f"{self.path}/status", {"status": {"observedGeneration": self.request("GET", self.path)["metadata"]["generation"], **status}})

    def selector(self):
        return self.request("GET", self.service)["spec"]["selector"]

    def state(self):
        roles = self.request("GET", f"/apis/rbac.authorization.k8s.io/v1/namespaces/{self.namespace}/roles")["items"]
        spec = self.request("GET", self.path)["spec"]
        return self.selector(), spec, LEADER_LABEL not in self.selector() or bool(roles)

    def rejects(self, change, *parts):
        """`change` fails with these messages, and leaves the Service, the workload and its Role as they were."""
        before = self.state()
        with pytest.raises(RuntimeError) as error:
            change()
        assert all(part in str(error.value) for part in parts), error.value
        assert self.state() == before

    def install(self, *options):
        self.apply(self.inject(self.original, "--replicas=3", *options))

    def convert(self):
        self.apply(self.inject(self.original))
        self.install()

    def output(self, image, installer):
        return self.inject(self.original.replace("web:1.0", image), "--replicas=3", f"--image={installer}")

    def pod(self):
        return self.request("GET", self.path)["spec"]["template"]["spec"]

    def images(self):
        """Of the installer, the releaser and the application."""
        pod = self.pod()
        return [one["image"] for one in pod["initContainers"] + pod["containers"]]

    def set_image(self, *words):
        self.kubectl("set", "image", self.workload, *words)

    def follow_advice(self, image):
        """Tries a star, and runs the command that the policy prints."""
        with pytest.raises(RuntimeError, match=OVERWRITES) as error:
            self.set_image(f"*={image}")
        self.server.kubectl(*shlex.split(re.search(r"`kubectl ([^`]*)`", str(error.value))[1]))

    def add_containers(self, images):
        """An init container and a container for each image."""
        pod = self.pod()
        lists = {key: pod[key] + [{"name": f"{key.lower()}-{at}", "image": image} for at, image in enumerate(images)] for key in ("initContainers", "containers")}
        self.request("PATCH", self.path, {"spec": {"template": {"spec": lists}}})

    def record_revision(self, template):
        """As a controller would, for `kubectl rollout undo --to-revision=1`."""
        metadata = self.request("GET", self.path)["metadata"]
        owner = {"apiVersion": "apps/v1", "kind": self.workload.split("/")[0], "name": "web", "uid": metadata["uid"], "controller": True}
        first = {"metadata": {"name": "first", "labels": {"app": "web"}, "annotations": {"deployment.kubernetes.io/revision": "1"}, "ownerReferences": [owner]}}
        if owner["kind"] == "Deployment":
            resource, first["spec"] = "replicasets", {"replicas": 0, "selector": {"matchLabels": {"app": "web"}}, "template": template}
        else:
            resource, first = "controllerrevisions", {**first, "revision": 1, "data": {"spec": {"template": {**template, "$patch": "replace"}}}}
        self.request("POST", f"/apis/apps/v1/namespaces/{self.namespace}/{resource}", first)

    def is_protected(self):
        for path, spec in (self.service, {"selector": {LEADER_LABEL: None}}), (self.path, {"template": {"spec": {"containers": [{"name": "a", "image": "a"}]}}}):
            try:
                self.request("PATCH", f"{path}?dryRun=All", {"spec": spec})
                return False
            except ApiError as error:
                if error.status != 403:
                    return False
        return True


@pytest.fixture(scope="module")
def server():
    with RealServer() as real:
        real.kubectl("apply", "-f", POLICY)
        for kind in KINDS:
            app = App(real, kind)
            app.apply(app.inject(app.original))
            wait_for(app.is_protected, "the policy to take effect", 60)
        yield real


@pytest.fixture(params=KINDS)
def app(server, request):
    return App(server, request.param)


def without_installer_command(output):
    """The installer then runs the entrypoint of its image."""
    edited, count = re.subn(r" +command:\n +- leasehold\n +env:\n +- name: PATH\n +value: .*\n", "", output)
    assert count == 1, output
    return edited


def test_the_policies_for_services_agree():
    documents = [re.sub(r"(?m)^ *#.*\n|isFirstStep\n.*", "", text) for text in POLICY.read_text().split("---\n")]
    assert [text.replace("Deployment", "StatefulSet").replace("deployment", "statefulset") for text in documents[2:4]] == documents[4:6]


# ---- kubectl --------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("options", [(), ("--label-pod=role=leader",)])
def test_the_original_is_rejected(app, options):
    app.install(*options)
    app.rejects(lambda: app.apply(app.original), UNWRAPS, STANDBYS)


def test_the_probes_of_the_original_are_rejected(app):
    """Helm 3 sends only these in a second mistake in a row, if the chart has no command."""
    def probe(port):
        container = {"name": "web", "readinessProbe": {"httpGet": {"port": port}}}
        app.kubectl("patch", app.workload, "-p", json.dumps({"spec": {"template": {"spec": {"containers": [container]}}}}))

    app.install()
    app.rejects(lambda: probe("http"), UNWRAPS)
    app.rejects(lambda: probe(8080), UNWRAPS)
    probe(14040)


def test_an_undo_of_the_conversion_is_rejected(app):
    app.record_revision(app.apply(app.original)["template"])
    app.convert()
    app.rejects(lambda: app.kubectl("rollout", "undo", app.workload, "--to-revision=1"), UNWRAPS)


def test_a_skipped_first_step_is_rejected(app):
    app.apply(app.original)
    app.rejects(app.install, SKIPS, NO_POD)
    app.convert()


def test_a_rejected_first_step_leaves_the_selector(server):
    app = App(server, "Deployment")
    app.kubectl("apply", "--server-side", "-f", "-", stdin=app.original)
    first = app.inject(app.original, "--live", f"--kubeconfig={server.kubeconfig()}", f"--namespace={app.namespace}", "--replicas=3")
    app.rejects(lambda: app.kubectl("apply", "--server-side", "-f", "-", stdin=first), "rollingUpdate: Forbidden")


def test_the_first_step_of_a_deployment_recreates_and_adds_no_replicas(server):
    app = App(server, "Deployment")
    app.apply(app.scaled(2))
    app.rejects(lambda: app.apply(app.inject(app.original, "--replicas=1")), SKIPS, NO_POD)
    app.rejects(lambda: app.apply(app.inject(app.scaled(3))), SKIPS, NO_POD)
    app.apply(app.inject(app.scaled(2)))


def test_the_first_step_of_a_stateful_set_begins_with_one_replica(server):
    app = App(server, "StatefulSet")
    app.apply(app.scaled(2))
    app.rejects(lambda: app.apply(app.inject(app.scaled(1))), SKIPS, NO_POD)


def test_the_second_step_waits_for_the_first(app):
    second = app.inject(app.original, "--replicas=3")
    app.apply(app.original)
    app.report(replicas=1, updatedReplicas=1)
    app.apply(app.inject(app.original))
    app.rejects(lambda: app.apply(second), "wait for `kubectl rollout status`")
    app.report(replicas=1, updatedReplicas=0)
    app.rejects(lambda: app.apply(second), "wait for `kubectl rollout status`")
    app.report(replicas=1, updatedReplicas=1)
    app.apply(second)


def test_ordinary_changes_pass(app):
    app.install()
    app.report(replicas=3, updatedReplicas=0)
    app.apply(app.inject(app.original.replace("web:1.0", "web:2.0"), "--replicas=5", "--label-pod=role=leader"))
    assert app.selector() == {"app": "web", "role": "leader"}
    app.kubectl("scale", app.workload, "--replicas=2")
    app.kubectl("rollout", "restart", app.workload)
    app.request("PATCH", app.service, {"spec": {"selector": {"app": "another", "role": None}}})
    app.kubectl("delete", "-f", "-", stdin=app.inject(app.original))


@pytest.mark.parametrize("way", ["apply twice", "delete the Service"])
def test_the_switch_to_no_label(app, way):
    def is_applied():
        with contextlib.suppress(RuntimeError):  # the policy's copy of the workload lags
            return app.apply(output)

    app.install()
    output = app.inject(app.original, "--replicas=3", "--label-pod=")
    wait_for(app.is_protected, "the policy to see the workload", 60)
    if way == "apply twice":
        with pytest.raises(RuntimeError, match=STANDBYS):
            app.apply(output)
        wait_for(is_applied, "the second try", 60)
    else:
        app.kubectl("delete", "service/web")
        app.apply(output)
    assert app.selector() == {"app": "web"}
    assert "pods" not in app.kubectl("get", "role/web-leasehold", "-o", "jsonpath={.rules}")


def test_services_without_the_annotation_pass_and_keep_their_label(app):
    """As in a Service that was converted by hand."""
    app.apply(app.original)
    for options in (), ("--replicas=3",):
        app.apply(re.sub(r"  annotations:\n    leasehold.dev/rollout: .*\n", "", app.inject(app.original, *options)))
    assert "leasehold.dev/rollout" not in app.request("GET", app.service)["metadata"]["annotations"]
    app.rejects(lambda: app.apply(app.original), UNWRAPS, STANDBYS)


def test_leasehold_is_removed_as_the_manual_says(app):
    app.install()
    app.kubectl("delete", app.workload, "--cascade=foreground", "--wait=false")
    app.request("PATCH", app.path, {"metadata": {"finalizers": None}})  # as the garbage collector
    app.unwrap(app.original)
    assert app.selector() == {"app": "web"}


def test_a_workload_without_pods_may_change(app):
    app.apply(app.scaled(0))
    app.install()
    app.kubectl("scale", app.workload, "--replicas=0")
    app.report(replicas=1)
    app.rejects(lambda: app.apply(app.scaled(1)), UNWRAPS, STANDBYS)
    app.report(replicas=0)
    app.apply(app.scaled(1))


def test_neighbours_are_not_affected(app):
    """One has no command, and labels its leader as a manifest by hand does."""
    app.install()
    other = app.scaled(3).replace("web", "other").replace("        command: [other]\n", "")
    for text in other, other.replace("selector: {app: other}", f"selector: {{app: other, {LEADER_LABEL}: 'true'}}"), other.replace("1.0", "2.0"):
        app.apply(text)


# ---- the installer --------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("options", "images"), [((), ["web:2.0"] * 2), (("--no-sidecar", "--stop-signal=TERM"), ["web:2.0"])], ids=["releaser", "none"])
def test_a_star_is_rejected_with_a_command_that_works(app, options, images):
    app.install(*options)
    app.rejects(lambda: app.set_image("*=web:1.0"), OVERWRITES)
    app.follow_advice("web:2.0")
    assert app.images() == ["leasehold:test", *images]


@pytest.mark.parametrize(("repository", "version"), [("web", ""), ("web", ":1.0"), ("team/web", DIGEST), ("registry.test:5000/team/web", f":1.0{DIGEST}"),
                                                     ("registry.test:5000/web", "")])
def test_the_command_names_each_container_that_had_the_image(app, repository, version):
    """The installer has the same repository here, and the releaser another one."""
    own = [repository + other for other in ("", ":0.9", DIGEST, f":0.9{DIGEST}")]
    foreign = ["proxy:1.0", f"{repository}-proxy{version}", f"{repository}/proxy{version}", f"mirror.test/{repository.replace(':', '-')}{version}",
               "registry.test:5000/proxy", "registry.test:5001/web"]
    app.apply(app.output(repository + version, f"{repository}:leasehold"))
    app.set_image("leasehold-release=former:1")
    app.add_containers(own + foreign)

    new = "registry.test:5000/new:2.0"
    app.follow_advice(new)
    added = [new] * len(own) + foreign
    assert app.images() == [f"{repository}:leasehold", new, *added, new, *added]


def test_a_command_that_is_too_long_gives_way_to_a_sentence(app):
    app.install()
    app.add_containers(["web:1.0"] * 50)
    app.rejects(lambda: app.set_image(f"*=web{DIGEST}"), OVERWRITES, "name each container")
    app.follow_advice("web:2.0")
    assert set(app.images()[1:]) == {"web:2.0"}


def test_no_tool_gives_the_image_to_an_installer_without_a_command(app):
    app.apply(without_installer_command(app.output("web:1.0", "leasehold:test")))
    app.rejects(lambda: app.set_image("*=web:2.0"), OVERWRITES)
    app.rejects(lambda: app.apply(without_installer_command(app.output("web:2.0", "web:2.0"))), OVERWRITES)
    app.apply(app.output("web:2.0", "web:2.0"))


def test_one_image_for_both_can_be_updated_and_left(app):
    app.apply(app.original)
    app.apply(without_installer_command(app.inject(app.original, "--image=web:1.0")))
    app.apply(without_installer_command(app.output("web:2.0", "web:2.0")))
    app.set_image("*=web:3.0")
    app.set_image("leasehold-install=web:4.0")
    app.set_image("web=web:4.0", "leasehold-release=web:4.0")
    app.set_image("leasehold-install=leasehold:test")
    assert app.images() == ["leasehold:test", "web:4.0", "web:4.0"]


def test_a_manifest_or_a_rollback_may_choose_one_image(app):
    app.install()
    app.record_revision(app.apply(app.output("web:2.0", "web:2.0"))["template"])
    app.install()
    app.kubectl("rollout", "undo", app.workload, "--to-revision=1")
    assert app.images() == ["web:2.0"] * 3


def test_a_second_pass_updates_the_installer_of_a_running_workload(app):
    app.apply(without_installer_command(app.output("web:1.0", "leasehold:test")))
    app.apply(app.inject(app.kubectl("get", app.workload, "service/web", "-o", "yaml")))
    assert app.pod()["initContainers"][0]["command"] == ["leasehold"]


# ---- Helm -----------------------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def tools():
    return subprocess.run([REPOSITORY / "tests/node/build-node.sh"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


class Chart:
    def __init__(self, app, program, home):
        self.app, self.program, self.home, self.is_4 = app, program, home, program.endswith("4")
        (home / "web/templates").mkdir(parents=True)
        (home / "web/Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "web", "version": "1.0.0"}))
        self.write(app.original)
        if self.is_4:
            self.helm("plugin", "install", REPOSITORY / "deploy/helm-plugin")

    def write(self, text):
        (self.home / "web/templates/all.yaml").write_text(text)

    def helm(self, *words):
        done = subprocess.run([self.program, f"--kubeconfig={self.app.server.kubeconfig()}", f"--namespace={self.app.namespace}", *words], cwd=self.home,
                              env={"HOME": str(self.home), "PATH": f"{BUILD.resolve()}:{os.environ['PATH']}"}, capture_output=True, text=True, check=False)
        if done.returncode:
            raise RuntimeError(f"helm {words}: {done.stderr}")

    def upgrade(self, *flags):
        self.helm("upgrade", "--install", "web", "./web", *flags)

    def inject(self, *options):
        words = [*([] if self.is_4 else ["inject"]), "--image=leasehold:test", *self.app.accepted, *options]
        is_first_step = self.is_4 and "--replicas=3" not in options
        self.upgrade("--post-renderer=leasehold", *(f"--post-renderer-args={word}" for word in words), *["--server-side=false"] * is_first_step)


@pytest.fixture(params=[("helm3", "Deployment"), ("helm4", "Deployment"), ("helm3", "StatefulSet")], ids="-".join)
def chart(server, tools, tmp_path, request):
    return Chart(App(server, request.param[1]), f"{tools}/bin/{request.param[0]}", tmp_path)


def test_a_release_stays_usable(chart):
    app = chart.app
    chart.upgrade()
    app.rejects(lambda: chart.inject("--replicas=3"), SKIPS, NO_POD)
    chart.inject()
    chart.inject("--replicas=3")
    wrapped = app.state()

    for mistake in chart.upgrade, lambda: chart.helm("rollback", "web", "1"):
        app.rejects(mistake, UNWRAPS, STANDBYS)
        chart.inject("--replicas=3")
        assert app.state() == wrapped

    app.kubectl("delete", app.workload)
    chart.upgrade()
    assert "leasehold" not in app.kubectl("get", f"{app.workload}", "service/web", "-o", "yaml") + app.kubectl("get", "roles,rolebindings,serviceaccounts")
    chart.helm("uninstall", "web")


def test_a_rollback_to_the_first_step_passes(chart):
    """With --live, that step has the selector of the original."""
    app = chart.app
    live = "--live", f"--kubeconfig={app.server.kubeconfig()}", f"--namespace={app.namespace}"
    chart.upgrade()
    chart.inject(*live)
    assert app.selector() == {"app": "web"}
    chart.inject("--replicas=3")
    wait_for(app.is_protected, "the policy to see the workload", 60)

    chart.helm("rollback", "web", "2")
    selector, spec, _ = app.state()
    assert (selector, spec["replicas"]) == ({"app": "web"}, 1)

    chart.inject("--replicas=3")
    app.rejects(lambda: chart.helm("rollback", "web", "1"), UNWRAPS, STANDBYS)


@pytest.mark.parametrize(("helm", "account"), [("helm3", "web-leasehold"), ("helm4", "own")])
def test_outlive_keeps_the_permissions_for_a_new_installation(server, tools, tmp_path, helm, account):
    app = App(server, "Deployment")
    chart = Chart(app, f"{tools}/bin/{helm}", tmp_path)
    if account == "own":
        chart.write(app.original + "      serviceAccountName: own\n---\napiVersion: v1\nkind: ServiceAccount\nmetadata: {name: own}\n")

    def ids():
        return app.kubectl("get", "role/web-leasehold", "rolebinding/web-leasehold", f"serviceaccount/{account}", "-o", "jsonpath={..uid}")

    chart.inject("--replicas=3", "--outlive=1h")
    first = ids()
    chart.helm("uninstall", "web")
    assert app.kubectl("get", "deployments,services", "-o", "name") == ""
    chart.inject("--replicas=3", "--outlive=1h")
    assert ids() == first

    chart.inject("--replicas=3")
    chart.helm("uninstall", "web")
    assert app.kubectl("get", "roles,rolebindings,serviceaccounts", "-o", "name") == ""
