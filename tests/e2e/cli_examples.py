"""Runs the example in the help of each command, in a shell."""
import os
import re
import shutil
import subprocess

import yaml
from e2e.cli_world import LEASEHOLD, PATIENCE, World
from e2e.live_world import open_namespace
from support import BUILD
from support.manual import ROOT
from support.process import alone, wait_for
from support.server import free_port


class Examples(World):
    def setUp(self):
        super().setUp()
        self.start_dev()
        self.environment["PATH"] = f"{BUILD}:{os.environ['PATH']}"
        shutil.copy(ROOT / "deploy/app.yaml", self.folder)
        (self.folder / "reports.sh").write_text("#!/bin/sh\necho worked\n")
        (self.folder / "reports.sh").chmod(0o755)

    def example(self, command):
        line, = re.findall(rf"\nExample:\n  (leasehold {command}\b.*)\n", self.leasehold(command, "--help").stdout)
        return line

    def play(self, command, *before):
        """Returns what the example prints, or writes into its file."""
        line = self.example(command)
        result = subprocess.run([*before, "sh", "-c", line], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                                capture_output=True, text=True, timeout=PATIENCE, check=False)
        self.assertEqual(result.returncode, 0, result)
        return (self.folder / line.partition(">")[2]).read_text() if ">" in line else result.stdout

    def start(self, command, **variables):
        with open(self.folder / command, "w") as output:
            self.spawn("sh", "-c", "exec " + self.example(command), cwd=self.folder, stdout=output, env={**self.environment, **variables})
        return (self.folder / command).read_text

    def holder(self):
        return self.lease("reports")["spec"].get("holderIdentity")

    def await_leader(self, name):
        self.assertEqual(self.leasehold("wait", "reports", f"--for=holder={name}", "--timeout=1m").returncode, 0)

    def test_each_command_has_one(self):
        commands = re.findall(r"^  ([\w-]+) ", self.leasehold("help").stdout, re.MULTILINE)
        self.assertEqual(len([self.example(command) for command in commands]), 19, "play the example of a new command here")

    def test_commands_that_end(self):
        for command, part in (("run", "worked"), ("dev", "worked"),
                              ("completion", "complete "), ("version", "leasehold "), ("help", "Usage: leasehold run")):
            self.assertIn(part, self.play(command))
        self.assertIn("worked", self.play("wait-turn", LEASEHOLD, "run", "reports", "--warm", "--"))
        self.assertIn("reports", self.play("doctor", *alone()))
        self.play("install")
        self.assertTrue(os.access(self.folder / "leasehold", os.X_OK))

    def test_a_conversion(self):
        guide = (ROOT / "docs/inject.md").read_text().replace("REGISTRY", "registry.example.com")
        with open_namespace(self.folder) as namespace:
            namespace.server.add(yaml.safe_load((self.folder / "app.yaml").read_text()))
            self.environment["KUBECONFIG"] = str(self.folder / "config")
            for command, part in ("preflight", "Checking Deployment reports in namespace shop"), ("inject", "uid: uid-1"):
                self.assertIn(part, self.play(command))
                self.assertIn(self.example(command), guide)

    def test_a_candidate_and_its_observers(self):
        self.request("POST", "/api/v1/namespaces/default/pods", {"metadata": {"name": "reports-0", "labels": {"app": "reports"}}})
        events, changes = self.start("candidate", LEASEHOLD_IDENTITY="reports-0"), self.start("watch")
        for command in ("wait", "status", "members"):
            self.assertIn("reports-0", self.play(command))
        wait_for(lambda: '"reports-0"' in events() and "reports-0" in changes(), "both to print the leader")

    def test_sidecar(self):
        self.start("sidecar", LEASEHOLD_IDENTITY="reports-0", LEASEHOLD_HTTP=f"127.0.0.1:{free_port()}")
        self.await_leader("reports-0")

    def test_handovers(self):
        self.times = ["--lease-duration=10m", "--renew-interval=2m", "--retry-period=2m"]
        for command in ("transfer", "resign"):
            leader, _ = self.candidate("reports", "reports-0")
            self.await_leader("reports-0")
            standby, events = self.candidate("reports", "reports-1")
            wait_for(events, "the standby to see the leader")
            self.play(command)
            self.await_leader("reports-1")
            for process in (leader, standby):
                process.terminate()
                process.wait(PATIENCE)

    def test_release(self):
        leader, _ = self.candidate("reports", "reports-0")
        self.await_leader("reports-0")
        leader.kill()
        leader.wait()
        self.play("release")
        self.assertFalse(self.holder())
