"""What a user copies works as it is: the options for programs that load on standby, and the scraping of the manifests in deploy/."""
import contextlib
import pathlib
import re

import pytest
import yaml
from e2e.cli_world import clean_environment
from interop.camel_shop import answer_of, shipped_options
from support import LEASEHOLD
from support.candidate import Candidate
from support.manual import ROOT
from support.process import wait_for
from support.server import DevServer, free_port

# It loads until the file $1 exists, and then announces that, as the Java class and waitTurn() do.
LOADS = 'until [ -e "$1" ]; do sleep 0.1; done; "$0" wait-turn && exec sleep 600'


def options_of_commands(path: str) -> list[list[str]]:
    """Of each `leasehold run` with --warm in the file. In a program's error message, that command has no group."""
    text = re.sub(r'", "', " ", (ROOT / path).read_text())
    return [options.split() for options in re.findall(r"leasehold run \w+ (--warm\S*?(?: --[\w-]+)*)(?: -- |`)", text)]


OPTIONS = {"examples/camel/deployment.yaml": [shipped_options()],
           **{path: options_of_commands(path) for path in ("examples/camel/Dockerfile", "docs/camel.md", "docs/java-node.md", "docs/spring.md", "docs/warm.md")}}


@pytest.mark.parametrize("path", OPTIONS)
def test_a_standby_that_still_loads_is_not_ready(tmp_path: pathlib.Path, path: str) -> None:
    assert OPTIONS[path]
    with DevServer(LEASEHOLD, kubeconfig=tmp_path / "kubeconfig") as server, contextlib.ExitStack() as ends:
        def start(name: str, *words: object) -> Candidate:
            command = (LEASEHOLD, "run", "shop", "--kubeconfig", server.kubeconfig, "--lease-duration=10m", *words)
            return ends.enter_context(contextlib.closing(Candidate(name, tmp_path, command, env=clean_environment())))

        start("leader", "--", "sleep", "600").says("leading;")
        for number, options in enumerate(OPTIONS[path]):
            address, loaded = f"127.0.0.1:{free_port()}", tmp_path / f"loaded-{number}"
            start(f"standby-{number}", *options, f"--http={address}", "--", "sh", "-c", LOADS, LEASEHOLD, loaded).says("standing by")
            wait_for(lambda address=address: re.search(r'"name": ?"\w', answer_of(f"http://{address}/")), "the standby to name its leader")
            assert not answer_of(f"http://{address}/readyz"), options

            loaded.touch()
            wait_for(lambda address=address: answer_of(f"http://{address}/readyz"), "the standby to become ready")


def objects(name: str) -> list[dict]:
    return list(yaml.safe_load_all((ROOT / "deploy" / name).read_text()))


def containers(pod: dict) -> list[dict]:
    return pod["spec"].get("initContainers", []) + pod["spec"]["containers"]


def campaigns_for_reports(pod: dict) -> bool:
    commands = (" ".join(container.get("command", []) + container.get("args", [])) for container in containers(pod))
    return any(re.search(r"\b(run|sidecar) reports ", command) for command in commands)


def selects(selector: dict, labels: dict[str, str]) -> bool:
    terms = selector.get("matchExpressions", [])
    assert all(term["operator"] == "In" for term in terms)
    return selector.get("matchLabels", {}).items() <= labels.items() and all(labels.get(term["key"]) in term["values"] for term in terms)


# app.yaml has no Leasehold, and `inject` leaves the scraping of its output to the user.
PODS = {path.name: one["spec"]["template"] for path in sorted((ROOT / "deploy").glob("*.yaml")) if not path.name.startswith("app")
        for one in objects(path.name) if one["kind"] == "Deployment"}


@pytest.mark.parametrize("name", PODS)
def test_the_annotations_name_the_port_of_the_metrics(name: str) -> None:
    port, = (port["containerPort"] for container in containers(PODS[name]) for port in container.get("ports", []) if port["name"] == "http")
    assert PODS[name]["metadata"].get("annotations", {}).items() >= {"prometheus.io/scrape": "true", "prometheus.io/port": str(port)}.items()


@pytest.mark.parametrize("name", [name for name, pod in PODS.items() if campaigns_for_reports(pod)])
def test_the_pod_monitor_finds_each_candidate_of_its_group(name: str) -> None:
    """If it finds the standbys but not the leader, LeaseholdNobodyLeads fires while all is well."""
    monitor = objects("pod-monitor.yaml")[0]["spec"]
    assert selects(monitor["selector"], PODS[name]["metadata"]["labels"])
    assert monitor["podMetricsEndpoints"][0]["port"] in [port["name"] for container in containers(PODS[name]) for port in container.get("ports", [])]
