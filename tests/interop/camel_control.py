"""Leasehold refuses to campaign for a lock that released Camel holds, explains why, and does not write to it.

Camel's holder leads as long as its Pod lives, with no time limit. In these tests Camel creates a lock of each kind, and `run`, `candidate`
and the library campaign for it. The lock stays unchanged even after Camel is killed, until the remedy in the message frees it.
The tests need the real server, which records the author of each field.
"""
import json
import pathlib
import subprocess
import time
import unittest

import pytest
from interop import stages_world
from interop.dev_clients import java
from interop.electors import create_pod
from interop.realserver import NAMESPACE, REPOSITORY, RESTRICTED, ApiError, RealServer
from support import BUILD, LEASEHOLD, STAMPER
from support.process import wait_for, whole_lines

POD, GROUP, RESOURCE = "control-0", "order_Import_", "locks"
PATIENCE_S = 60
# Of ours: short, so that a lock which went by time would be taken at once.
SETTINGS = {"lease-duration": "5s", "renew-deadline": "3s", "retry-period": "1s", "foreign-lease": "5s"}
OLD_S = 15

server = None


@pytest.fixture(scope="module", autouse=True)
def prepare(real_server):
    global server
    server = real_server
    create_pod(server, POD)


class Held:
    """What holds for both kinds of lock; `lock` is ours for it, `kind` Camel's, `name` that of the object."""

    def setUp(self):
        self.folder = pathlib.Path(subprocess.check_output(["mktemp", "-d", "-p", server.folder], text=True).strip())
        self.candidates = []
        self.grant()

    def tearDown(self):
        for program in self.candidates:
            if program.alive():
                program.crash()
        server.request("DELETE", self.path())

    def start(self, name, *command, **environment):
        variables = (f"{key}={value}" for key, value in environment.items())
        self.candidates.append(stages_world.Program(name, self.folder, ["env", *variables, *command]))
        return self.candidates[-1]

    def path(self):
        return f"{self.collection}/{self.name}"

    def object(self):
        return server.request("GET", self.path())

    def start_camel(self):
        camel = self.start("camel", *java("CamelControl", "", self.kind, NAMESPACE, RESOURCE, GROUP, POD), KUBECONFIG=server.kubeconfig())
        camel.says(f'"holder": "{POD}"')
        return camel

    def common(self, **other):
        """What all of ours are told, as flags and as variables."""
        all_of_it = {"lock": self.lock, "lock-name": self.name, "kubeconfig": server.kubeconfig(RESTRICTED), "namespace": NAMESPACE, **SETTINGS, **other}
        flags = [part for name, value in all_of_it.items() for part in (f"--{name}", value)]
        return flags, {"LEASEHOLD_" + name.upper().replace("-", "_"): value for name, value in all_of_it.items()}

    def start_run(self, *flags):
        return self.start("run", LEASEHOLD, "run", GROUP, *flags, "--identity", "run", "--", STAMPER, self.folder / "stamps")

    def start_ours(self):
        """The program, the events for scripts, a program of somebody who links the library, and the group in lower case."""
        flags, variables = self.common()
        run = self.start_run(*flags)
        candidate = self.start("candidate", LEASEHOLD, "candidate", GROUP, *flags, "--identity", "candidate", "-o", "json")
        library = self.start("library", "stdbuf", "-oL", BUILD / "examples" / "example_own_loop", GROUP, "1000000", **variables, LEASEHOLD_IDENTITY="library")
        lower = self.start("lower", LEASEHOLD, "candidate", GROUP.lower(), *flags, "--identity", "lower", "-o", "json")
        return run, candidate, library, lower

    def none_began(self):
        self.assertEqual([path.name for path in self.folder.glob("stamps*")], [], "the worker of `run` was started")
        for program in self.candidates:
            self.assertNotIn("started_leading", program.text(), f"{program}")
            self.assertNotIn("tick", program.text(), f"{program}")

    def test_it_is_recognised_and_left_alone(self):
        camel = self.start_camel()
        self.has_camels_mark(self.object())
        ours = self.start_ours()
        for program in ours:
            for words in ("Apache Camel", self.mark, self.name):
                program.says(words)
        camel.crash()
        left = self.object()
        since = time.monotonic()
        wait_for(lambda: time.monotonic() > since + OLD_S, "the lock to grow old", OLD_S + PATIENCE_S)
        self.assertEqual(self.object(), left, "somebody wrote into it, or Camel's clean-up did")
        self.assertEqual({field["manager"] for field in left["metadata"]["managedFields"]}, {"fabric8-kubernetes-client"})
        self.none_began()
        self.assertTrue(all(program.alive() for program in ours), "they look on until the lock is free")
        run, *others, lower = ours
        lower.crash()
        run.terminate()
        self.assertEqual(run.wait(), 0, "exit code on standby")
        # What the sentence says to do when no such Camel runs any more.
        self.remove_mark()
        wait_for(lambda: any("started_leading" in program.text() for program in others), "one of ours to lead the freed lock", PATIENCE_S)
        self.assertIn("leasehold", {field["manager"] for field in self.object()["metadata"]["managedFields"]})

    def test_it_takes_the_lock_of_ours(self):
        """It finds no Pod of our leader's name, so it takes the lock and begins a lease of its own (3 s) later. Ours could work on
        until its renew deadline of 10 s if it did not see that."""
        flags, _ = self.common(**{"lease-duration": "15s", "renew-deadline": "10s"})
        events = self.folder / "events"
        self.start_run(*flags, "--events", events, "-o", "json")
        wait_for(lambda: events.exists() and "started_leading" in events.read_text(), "ours to lead", PATIENCE_S)
        self.start_camel()
        seen = stages_world.boot_ns()
        stopped = next(e for e in map(json.loads, whole_lines(events)) if e["event"] == "stop_work")
        self.assertEqual(stopped["reason"], "lost")
        last = max(int(line.split()[0]) for line in whole_lines(self.folder / "stamps"))
        self.assertLess(last, seen, "ours worked when Camel began")
        taken = self.object()
        if self.mark in str(taken):  # it puts no label on a Lease that was there; then the lock goes by time, as any Lease
            since = time.monotonic()
            wait_for(lambda: time.monotonic() > since + OLD_S, "ours to be tempted", OLD_S + PATIENCE_S)
            self.assertEqual(self.object(), taken)

    def granted(self, role):
        binding = ("create", "rolebinding", f"{role}-{RESTRICTED}-control", f"--role={role}", f"--user={RESTRICTED}", f"--namespace={NAMESPACE}")
        server.kubectl("apply", "-f", "-", stdin=server.kubectl(*binding, "--dry-run=client", "-o", "json"))

        def readable():
            try:
                server.request("GET", self.path(), user=RESTRICTED)
            except ApiError as error:
                return error.status == 404
            return True

        wait_for(readable, "the Role in effect", PATIENCE_S)


class ConfigMap(Held, unittest.TestCase):
    lock, kind, name, mark = "configmap", "ConfigMap", RESOURCE, f"leader.local.timestamp.{GROUP}"
    collection = f"/api/v1/namespaces/{NAMESPACE}/configmaps"

    def grant(self):
        manifest = (REPOSITORY / "deploy" / "rbac-configmap.yaml").read_text().replace('resourceNames: ["leaders"]', f'resourceNames: ["{self.name}"]')
        server.kubectl("apply", "-f", "-", stdin=manifest)
        self.granted("leaders")

    def has_camels_mark(self, found):
        self.assertIn(self.mark, found["data"])

    def remove_mark(self):
        server.kubectl("patch", "configmap", self.name, "--type=merge", "-p", f'{{"data": {{"{self.mark}": null}}}}')


class Lease(Held, unittest.TestCase):
    lock, kind, name, mark = "lease", "Lease", f"{RESOURCE}-order-import", "provider=camel"
    collection = RealServer.lease_path()

    def grant(self):
        manifest = (REPOSITORY / "deploy" / "rbac.yaml").read_text().replace('resourceNames: ["reports"]', f'resourceNames: ["{self.name}"]')
        server.kubectl("apply", "-f", "-", stdin=manifest)
        self.granted("reports")

    def has_camels_mark(self, found):
        self.assertEqual(found["metadata"]["labels"].get("provider"), "camel")

    def remove_mark(self):
        server.kubectl("label", "lease", self.name, "provider-")

    def start_with_camels_file(self, more=""):
        file = self.folder / "application.yaml"
        file.write_text(f"quarkus:\n  camel.cluster.kubernetes:\n    resource-name: {RESOURCE}\n    lease-duration-millis: 6000\n    {more}\n")
        return self.start_run("--config", file, "--kubeconfig", server.kubeconfig(), "--namespace", NAMESPACE)

    def test_its_file_leads_to_its_lease(self):
        camel = self.start_camel()
        run = self.start_with_camels_file()
        run.says(f"Apache Camel leads this group with Lease {NAMESPACE}/{self.name}")
        self.none_began()
        camel.crash()
        server.request("DELETE", self.path())
        self.addCleanup(server.request, "DELETE", f"{ConfigMap.collection}/{RESOURCE}")
        run.says("started the worker")
        self.start_camel()
        run.says("the lock was taken over")

    def test_with_its_file_it_is_recognised_without_a_label(self):
        run = self.start_with_camels_file("lease-resource-type: Lease")
        run.says("started the worker")
        self.start_camel()
        run.says("Apache Camel leads this group")
        self.assertNotIn("provider", self.object()["metadata"].get("labels", {}))
        self.assertEqual(self.object()["spec"]["holderIdentity"], POD)
