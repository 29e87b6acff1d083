"""deploy/argocd-plugin with the Application of docs/gitops.md. Helm and kustomize are real. Argo CD is imitated: it sets variables, and runs the command.

    tests/pytest tests/interop/argocd_plugin.py
"""
import functools
import http.server
import json
import re
import shutil
import subprocess
import sys
import threading

import pytest
from interop import first_step
from interop.realserver import REPOSITORY, RealServer
from support import LEASEHOLD
from support.manual import blocks_of

tools = first_step.tools
PLUGIN = REPOSITORY / "deploy/argocd-plugin"
PAGE = list(blocks_of("docs/gitops.md", (REPOSITORY / "docs/gitops.md").read_text()))
INJECT = {"inject": ["--image=leasehold:test", "--", "work"]}
FACTS = """{apiVersion: v1, kind: ConfigMap, metadata: {name: facts}, data: {
  facts: "{{ .Release.Namespace }} {{ .Capabilities.KubeVersion.Minor }} {{ .Capabilities.APIVersions.Has "b.example/v2" }}"}}"""
# What the patch uses of Argo CD's own Deployment.
REPO_SERVER = first_step.workload(pod={"volumes": [{"name": name, "emptyDir": {}} for name in ("var-files", "plugins")]})


@pytest.fixture(scope="module")
def server():
    with RealServer() as real:
        yield real


def parsed(server, text):
    """kubectl reads the YAML. A part of a manifest gets a kind for that."""
    whole = text if "kind:" in text else f"apiVersion: v1\nkind: Part\n{text}"
    output = server.kubectl("patch", "--local", "--type=merge", "-p", "{}", "-o", "json", "-f", "-", stdin=whole)
    return json.loads("[" + re.sub(r"(?m)^}\s*^{", "},{", output) + "]")


class Source:
    """The folder apps/reports of a repository, as the sidecar has unpacked it."""

    def __init__(self, server, tools, home, helm):
        self.server, self.home, self.folder = server, home, home / "repository/apps/reports"
        self.plugin = PLUGIN
        self.drops_empty_variables = False  # Argo CD 2 does
        self.sorts_keys = True
        self.folder.mkdir(parents=True)
        (home / "bin").mkdir()
        for name, target in {"helm": f"{tools}/bin/{helm}", "kustomize": f"{tools}/bin/kustomize", "leasehold": LEASEHOLD}.items():
            (home / "bin" / name).symlink_to(target)
        self.environment = {"PATH": f"{home}/bin:/usr/bin:/bin", "HOME": str(home), "KUBECONFIG": str(server.kubeconfig())}

    def helm(self, *words):
        subprocess.run(["helm", *words], cwd=self.folder, env=self.environment, check=True)

    def generate(self, parameters, **more):
        variables = {"ARGOCD_APP_NAME": "team_shop", "ARGOCD_APP_NAMESPACE": "prod", "ARGOCD_APP_SOURCE_PATH": "./apps/reports/", "KUBE_VERSION": "1.31.2",
                     "KUBE_API_VERSIONS": "a.example/v1,b.example/v2"}
        for name, value in parameters.items():
            variable = "PARAM_" + re.sub(r"\W", "_", name.upper())
            variables |= {variable: value} if isinstance(value, str) else {f"{variable}_{i}": item for i, item in enumerate(value)}
        listed = [{"name": name, "string" if isinstance(value, str) else "array": value} for name, value in parameters.items()]
        variables["ARGOCD_APP_PARAMETERS"] = json.dumps(listed, separators=(",", ":"), sort_keys=self.sorts_keys, ensure_ascii=False)
        variables = {name: value for name, value in variables.items() if value or not self.drops_empty_variables}
        return subprocess.run(plugin_command(self.server, self.plugin), cwd=self.folder, env=self.environment | variables | more, capture_output=True,
                              text=True, check=False)

    def objects(self, parameters):
        done = self.generate(parameters)
        assert done.returncode == 0, done.stderr
        return {f"{one['kind']}/{one['metadata']['name']}": one for one in parsed(self.server, done.stdout)}

    def refusal(self, parameters, **more):
        """An empty output with status 0 would let Argo CD prune the application."""
        done = self.generate(parameters, **more)
        assert done.returncode != 0 and done.stdout == ""
        return done.stderr


@functools.cache
def plugin_command(server, folder):
    """With this folder in place of the ConfigMap that the patch mounts."""
    (plugin,), (patch,) = (parsed(server, (PLUGIN / name).read_text()) for name in ("plugin.yaml", "repo-server-patch.yaml"))
    (mount,) = (one["mountPath"] for one in first_container(patch)["volumeMounts"] if one["name"] == "leasehold-plugin")
    return [word.replace(mount, str(folder)) for word in plugin["spec"]["generate"]["command"]]


def first_container(deployment):
    return deployment["spec"]["template"]["spec"]["containers"][0]


@pytest.fixture(params=["helm3", "helm4"])
def chart(request, server, tools, tmp_path):
    source = Source(server, tools, tmp_path, request.param)
    source.helm("create", str(source.folder))
    return source


@pytest.fixture
def kustomization(server, tools, tmp_path):
    source = Source(server, tools, tmp_path, "helm4")
    shutil.copy(REPOSITORY / "deploy/app.yaml", source.folder)
    (source.folder / "kustomization.yaml").write_text("{resources: [app.yaml], namePrefix: eu-}")
    return source


def test_the_application_of_the_manual(server, chart):
    (application,) = parsed(server, next(block.text for block in PAGE if "plugin:" in block.text))
    parameters = {one["name"]: one.get("array") or one["string"] for one in application["spec"]["source"]["plugin"]["parameters"]}
    (chart.folder / "production.yaml").write_text("image: {repository: reports-worker, tag: overridden}")
    container = first_container(chart.objects(parameters)["Deployment/reports"])
    assert container["image"] == "reports-worker:1.1"
    assert container["command"][:3] == ["/.leasehold/bin/leasehold", "run", "reports"] and container["command"][-1] == "reports-worker"

    parameters["inject"].insert(0, "--replicas=3")
    assert chart.objects(parameters)["Deployment/reports"]["spec"]["replicas"] == 3


def test_a_chart_is_rendered_as_argo_cd_would(chart):
    (chart.folder / "templates/facts.yaml").write_text(FACTS)
    (chart.folder / "crds").mkdir()
    (chart.folder / "crds/own.yaml").write_text("{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: own}}")
    (chart.folder / "../../common values.yaml").write_text("image: {repository: common, tag: first}")
    (chart.folder / "last.yaml").write_text("image: {tag: last}")
    objects = chart.objects(INJECT | {"values-files": ["../../common values.yaml", "last.yaml"]})
    assert first_container(objects["Deployment/shop-reports"])["image"] == "common:last"
    assert objects["ConfigMap/facts"]["data"]["facts"] == "prod 31 true"
    assert "CustomResourceDefinition/own" in objects and not any(name.startswith("Pod/") for name in objects)


def test_a_missing_dependency_is_fetched_in_its_locked_version(chart):
    library, served = chart.home / "library", chart.home / "served"
    (library / "templates").mkdir(parents=True)
    (library / "templates/version.yaml").write_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: 'v{{ .Chart.Version }}'}}")

    def publish(version):
        (library / "Chart.yaml").write_text(f"{{apiVersion: v2, name: library, version: {version}}}")
        chart.helm("package", str(library), f"--destination={served}")
        chart.helm("repo", "index", str(served))

    with http.server.HTTPServer(("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=served)) as web:
        threading.Thread(target=web.serve_forever, daemon=True).start()
        publish("1.0.0")
        with open(chart.folder / "Chart.yaml", "a") as file:
            file.write(f"dependencies: [{{name: library, version: '>= 1.0.0', repository: 'http://127.0.0.1:{web.server_port}'}}]\n")
        chart.helm("dependency", "update")
        shutil.rmtree(chart.folder / "charts")
        publish("1.1.0")
        assert "ConfigMap/v1.0.0" in chart.objects(INJECT)
        web.shutdown()
    assert "ConfigMap/v1.0.0" in chart.objects(INJECT)  # it is in charts/ now


def test_a_kustomization_gets_the_lock_of_its_final_name(kustomization):
    objects = kustomization.objects(INJECT)
    assert first_container(objects["Deployment/eu-reports"])["command"][1:3] == ["run", "eu-reports"]
    assert objects["Role/eu-reports-leasehold"]["rules"][0]["resourceNames"] == ["eu-reports"]


def test_arguments_are_text(kustomization):
    words = ["two words", "*", "", "`echo a`", "$HOME", "a; echo 'b", "two\nlines", "~", *"0123456789"]
    command = first_container(kustomization.objects({"inject": INJECT["inject"] + words})["Deployment/eu-reports"])["command"]
    assert command[-len(words):] == words


@pytest.mark.parametrize("sorts_keys", [True, False])
def test_argo_cd_2_keeps_empty_arguments(kustomization, sorts_keys):
    kustomization.drops_empty_variables, kustomization.sorts_keys = True, sorts_keys
    for words in (["--save", "", "--appendonly", "yes"], ["--save", ""], ["", '["a",""]', "b\\", ",", "ü\n", *"0123456789", "", ""]):
        command = first_container(kustomization.objects({"inject": INJECT["inject"] + words})["Deployment/eu-reports"])["command"]
        assert command[command.index("work") + 1:] == words


def test_argo_cd_2_loses_no_item_in_silence(chart):
    chart.drops_empty_variables = True
    assert "values-files has ''" in chart.refusal(INJECT | {"values-files": ["", "values.yaml"]})
    assert "cannot read item 3 of inject" in chart.refusal({"inject": INJECT["inject"] + ["", "last"]}, ARGOCD_APP_PARAMETERS="")


def test_mistakes_in_a_chart_stop_the_sync(chart):
    (chart.home / "outside.yaml").write_text("{}")
    (chart.folder / "link.yaml").symlink_to(chart.home / "outside.yaml")
    (chart.folder / "a,b.yaml").write_text("{}")
    for file in ("missing.yaml", "*.yaml", "../../../outside.yaml", str(chart.home / "outside.yaml"), "link.yaml", "a,b.yaml"):
        assert f"values-files has '{file}'" in chart.refusal(INJECT | {"values-files": [file]})
    assert "cannot use PARAM_VALUEFILES_0" in chart.refusal(INJECT | {"valueFiles": ["values.yaml"]})
    assert "cannot use PARAM_VALUES_FILES:" in chart.refusal(INJECT | {"values-files": "values.yaml"})
    assert "cannot use ARGOCD_ENV_OPTIONS" in chart.refusal(INJECT, ARGOCD_ENV_OPTIONS="--replicas=3")
    assert "release name" in chart.refusal(INJECT | {"release-name": "--help"})
    assert "YAML" in chart.refusal(INJECT | {"values": "{"})


def test_mistakes_in_a_kustomization_stop_the_sync(kustomization):
    assert "takes only the array inject" in kustomization.refusal(INJECT | {"values": "{}"})
    assert "takes one FILE" in kustomization.refusal({"inject": ["app.yaml", "--image=leasehold:test"]})
    assert "needs --image" in kustomization.refusal({})
    (kustomization.folder / "app.yaml").unlink()
    assert "app.yaml" in kustomization.refusal(INJECT)


def mutate(source, name):
    mutation = REPOSITORY / f"tests/interop/mutations/{name}.mutation"
    subprocess.run([sys.executable, REPOSITORY / "tests/sim/mutate.py", mutation, REPOSITORY / "src", source.home / "src"], check=True)
    source.plugin = source.home / "deploy/argocd-plugin"
    assert source.objects(INJECT)  # only the one rule is broken


@pytest.mark.parametrize("name", ["plugin_ignores_unknown_parameters", "plugin_reads_other_repositories"])
def test_a_broken_guard_is_noticed(chart, name):
    mutate(chart, name)
    with pytest.raises(AssertionError):
        test_mistakes_in_a_chart_stop_the_sync(chart)


def test_lost_items_are_noticed(chart):
    mutate(chart, "plugin_drops_later_items")
    with pytest.raises(AssertionError):
        test_argo_cd_2_loses_no_item_in_silence(chart)


def test_split_arguments_are_noticed(kustomization):
    mutate(kustomization, "plugin_splits_arguments")
    with pytest.raises(AssertionError):
        test_arguments_are_text(kustomization)


def test_the_server_accepts_the_installation(server):
    server.kubectl("create", "namespace", "argocd")
    server.kubectl("-n", "argocd", "create", "-f", "-", stdin=json.dumps(REPO_SERVER | {"metadata": {"name": "argocd-repo-server"}}))
    for line in next(block.text for block in PAGE if block.mark == "install-plugin").splitlines():
        server.kubectl(*line.removesuffix("&&").replace("=deploy/", f"={REPOSITORY}/deploy/").split()[1:])

    pod = json.loads(server.kubectl("-n", "argocd", "get", "deployment/argocd-repo-server", "-o", "json"))["spec"]["template"]["spec"]
    assert {one["name"] for one in pod["containers"]} == {"web", "leasehold-plugin"}
    (name,) = (one["configMap"]["name"] for one in pod["volumes"] if "configMap" in one)
    assert {"plugin.yaml", "generate.sh"} <= json.loads(server.kubectl("-n", "argocd", "get", "configmap", name, "-o", "json"))["data"].keys()
