"""A Prometheus that scrapes the Pods of a namespace as deploy/pod-monitor.yaml says, and evaluates deploy/prometheus-rules.yml."""
import json
import pathlib
import subprocess
import threading
import urllib.parse
import urllib.request
from typing import Any

from interop.realserver import HERE, REPOSITORY
from node import command
from place import Object, Place
from support.process import die_with_parent, wait_for
from support.server import free_ports

SCRAPE_S = 2
INSTALLING = threading.Lock()


class Prometheus:
    def __init__(self, place: Place) -> None:
        self.place, self.programs = place, pathlib.Path(command(HERE / "build-prometheus.sh").strip())
        with INSTALLING:
            place.node.kubectl("apply", "--server-side", "-f", self.programs / "kinds.yaml")
            wait_for(lambda: place.field("podmonitors", "{.kind}"), "the server to know PodMonitors", every_s=0.5)
            self.monitor: Object = place.objects("pod-monitor.yaml")[0]["spec"]
        self.folder = place.node.folder / f"prometheus-{place.name}"
        self.folder.mkdir()
        self.ended = threading.Event()
        self.finder = threading.Thread(target=self.find_targets)

    def __enter__(self) -> Prometheus:
        (self.folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": f"{SCRAPE_S}s", "evaluation_interval": f"{SCRAPE_S}s"},
            "rule_files": [str(REPOSITORY / "deploy" / "prometheus-rules.yml")],
            "scrape_configs": [{"job_name": "pods", "file_sd_configs": [{"files": [str(self.folder / "targets.json")]}]}]}))
        port, = free_ports(1)
        self.address = f"127.0.0.1:{port}"
        # By default, Debian's Prometheus stores in /var/lib, where it would find the series of other runs.
        options = "--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={self.address}"
        with open(self.folder / "log", "w") as log:
            self.process = subprocess.Popen([self.programs / "prometheus", *options], cwd=self.folder, stdout=log, stderr=log, preexec_fn=die_with_parent)
        self.finder.start()
        return self

    def __exit__(self, *unused: object) -> None:
        self.ended.set()
        self.finder.join()
        self.process.kill()
        self.process.wait()

    def find_targets(self) -> None:
        """As the Prometheus Operator lets Prometheus do. Debian's Prometheus cannot ask Kubernetes."""
        labels = ",".join(f"{term['key']} in ({','.join(term['values'])})" for term in self.monitor["selector"]["matchExpressions"])
        wanted = self.monitor["podMetricsEndpoints"][0]["port"]
        while not self.ended.wait(2):
            pods = self.place.get("api/v1", f"pods?labelSelector={urllib.parse.quote(labels)}")["items"]
            found = [{"targets": [f"{pod['status']['podIP']}:{port['containerPort']}"],
                      "labels": {"namespace": self.place.name, "pod": pod["metadata"]["name"]}}
                     for pod in pods if pod["status"].get("podIP")
                     for container in pod["spec"]["containers"] for port in container.get("ports", []) if port.get("name") == wanted]
            (self.folder / "new.json").write_text(json.dumps(found))
            (self.folder / "new.json").rename(self.folder / "targets.json")

    def ask(self, question: str) -> list[Any]:
        """The series that PromQL finds, none before the server is ready."""
        if self.process.poll() is not None:
            raise RuntimeError((self.folder / "log").read_text())
        try:
            with urllib.request.urlopen(f"http://{self.address}/api/v1/query?{urllib.parse.urlencode({'query': question})}", timeout=10) as answer:
                return list(json.load(answer)["data"]["result"])
        except OSError:
            return []

    def await_series(self, question: str, count: int) -> None:
        wait_for(lambda: len(self.ask(question)) == count, lambda: f"{count} series of {question}; alerts: {self.ask('ALERTS')}", 150, 1)
