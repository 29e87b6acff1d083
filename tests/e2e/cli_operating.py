"""Produces the faults and the output that docs/troubleshooting.md and docs/operating.md show. Candidates have the default times, as there."""
import json
import re
import subprocess
import urllib.request
from collections.abc import Callable, Sequence

import pytest
from e2e.cli_world import LEASEHOLD, PATIENCE, World, now_utc
from support.candidate import Candidate
from support.manual import assert_shown
from support.process import Timeout, wait_for

pytestmark = pytest.mark.timed

FIRST, SECOND, NEW = "reports-5f6d8-k8s2p", "reports-5f6d8-w9tzq", "reports-7d4b9-x2kfm"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/shop/leases"
BROKEN = ("sh", "-c", "echo reports-worker: DATABASE_URL is not set; exit 1")
LABEL = "--label-pod=leasehold.dev/leader=true"
# How a kube-apiserver begins a rejection.
FORBIDDEN = 'leases.coordination.k8s.io "reports" is forbidden: '

class Shop(World):
    page: str

    def setUp(self) -> None:
        super().setUp()
        self.start_dev()
        self.request("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
        self.environment["LEASEHOLD_NAMESPACE"] = "shop"

    def start(self, name: str, *words: object) -> Candidate:
        candidate = Candidate(name, self.folder, (LEASEHOLD, *words), env={**self.environment, "POD_NAME": name}, cwd=self.folder)
        self.addCleanup(candidate.close)
        return candidate

    def pod(self, name: str, *flags: object, worker: Sequence[str] = ("sleep", "600")) -> Candidate:
        self.request("POST", "/api/v1/namespaces/shop/pods", {"metadata": {"name": name}})
        return self.start(name, "run", "reports", *flags, "--", *worker)

    def leader(self, *flags: object) -> Candidate:
        pod = self.pod(FIRST, *flags)
        pod.says("leading;")
        return pod

    def standby(self, *flags: object) -> Candidate:
        pod = self.pod(SECOND, *flags)
        pod.says("standing by")
        return pod

    def create_lease(self, labels: dict[str, str], **spec: object) -> None:
        self.request("POST", LEASES, {"metadata": {"name": "reports", "labels": labels}, "spec": spec})

    def failing_probe(self) -> str:
        return json.dumps({"httpGet": {"path": "/ready", "port": self.dev_server.port}, "periodSeconds": 1, "timeoutSeconds": 30})

    def output_of(self, *words: object) -> str:
        done = self.leasehold(*words)
        return str(done.stdout + done.stderr)

    def shows(self, name: str, printed: Callable[[], str]) -> None:
        def is_shown() -> bool:
            try:
                assert_shown(self.page, name, printed())
            except AssertionError:
                return False
            return True

        try:
            wait_for(is_shown, name, every_s=0.2)
        except Timeout:
            assert_shown(self.page, name, printed())

class Troubleshooting(Shop):
    page = "docs/troubleshooting.md"

    def test_a_healthy_group(self) -> None:
        leader, standby = self.leader(), self.standby()
        self.shows("healthy", lambda: leader.text() + standby.text())
        self.shows("no-lock", lambda: self.output_of("status", "reports", "-n", "default"))

    def test_a_missing_role(self) -> None:
        reason = 'User "system:serviceaccount:shop:default" cannot get resource "leases" in API group "coordination.k8s.io"'
        self.fault(action="refuse", code=403, resource="leases", message=FORBIDDEN + reason)
        pod = self.pod(FIRST)
        self.shows("forbidden", pod.text)
        self.request("DELETE", "/leasehold/faults")
        pod.says("leading;")

    def test_a_quota(self) -> None:
        self.fault(action="refuse", code=403, verb="create", resource="leases", message=FORBIDDEN + "exceeded quota: objects")
        pod = self.start(FIRST, "run", "reports", "--", "true")
        pod.says("refuses to create leases in namespace shop")
        pod.says("exceeded quota")

    def test_a_blocked_server(self) -> None:
        self.fault(action="hang", resource="leases")
        self.shows("unreachable", self.pod(FIRST).text)

    def test_rejected_credentials(self) -> None:
        self.fault(action="refuse", code=401, resource="leases")
        self.shows("unauthorized", self.pod(FIRST).text)

    def test_a_foreign_holder(self) -> None:
        self.create_lease({}, holderIdentity="report-operator-0", leaseDurationSeconds=3600, renewTime=now_utc())
        pod = self.pod(FIRST)
        self.shows("foreign", pod.text)
        self.assertIn(" other", self.output_of("status", "reports"))

        self.request("DELETE", f"{LEASES}/reports")
        pod.close()
        self.pod(SECOND).says("leading;")

    def test_the_label_of_camel(self) -> None:
        self.create_lease({"provider": "camel"})
        self.pod(FIRST).says("is labelled provider=camel: all candidates wait")

    def test_the_lease_of_outlive_is_missing_and_then_long(self) -> None:
        subprocess.run("umask 077; head -c 32 /dev/urandom | base64 >key", shell=True, cwd=self.folder, check=True)
        flags = ("--outlive=1h", "--outlive-key-file=key", "--outlive-address=127.0.0.1:0", "--lease-duration=5s")
        leader = self.pod(FIRST, *flags)
        leader.says("with outlive-key-file no candidate creates it")

        self.create_lease({"app": "reports"})
        leader.says("leading;")
        heir = self.standby(*flags)
        wait_for(lambda: self.lease("reports", "shop")["spec"]["leaseDurationSeconds"] > 3600, "the long lease", every_s=0.2)
        leader.freeze()
        heir.crash()
        leader.crash()
        self.shows("long-lease", self.pod(NEW, *flags).text)

    def test_a_worker_that_exits_in_its_trial(self) -> None:
        self.leader("--revision=5f6d8", "--healthy-after=200ms").says("is proven")
        tried = self.pod(NEW, "--revision=7d4b9", worker=BROKEN)
        tried.says("asking the leader to hand over")
        self.shows("exit", tried.text)
        self.assertEqual(tried.wait(), 1)
        self.start(NEW, "run", "reports", "--revision=7d4b9", "--", *BROKEN).says("its trial has failed; roll back")

    def test_a_worker_that_is_not_ready(self) -> None:
        pod = self.pod(NEW, "--revision=7d4b9", LABEL, "--readiness-probe", self.failing_probe())
        pod.says("is on trial: within")
        self.shows("unready", pod.text)
        self.assertNotIn("leasehold.dev/leader", self.request("GET", f"/api/v1/namespaces/shop/pods/{NEW}")["metadata"].get("labels", {}))

    def test_a_failing_liveness_probe(self) -> None:
        self.shows("liveness", self.pod(FIRST, "--liveness-probe", self.failing_probe()).text)

    def test_a_failing_check(self) -> None:
        self.shows("check", self.pod(FIRST, "--check=false", "--check-interval=1s").text)

    def test_lost_renewals(self) -> None:
        leader = self.leader("--user-agent=cut-off")
        self.fault(action="hang", user_agent="cut-off")
        leader.says("could not be renewed in time")
        self.shows("no-leader", lambda: self.output_of("status", "reports"))
        self.request("DELETE", "/leasehold/faults")
        self.shows("late", leader.text)

    def test_only_writes_hang(self) -> None:
        leader = self.leader()
        self.fault(action="delay", ms=10000, verb=["create", "update"])  # the default timeout of a webhook
        self.shows("hung-writes", leader.text)

    def test_another_client_takes_the_lease(self) -> None:
        leader = self.leader()
        self.request("PATCH", f"{LEASES}/reports", {"spec": {"holderIdentity": "report-operator-0"}}, "application/merge-patch+json")
        self.shows("taken", leader.text)

    def test_an_ignored_stop_signal(self) -> None:
        pod = self.pod(FIRST, "--drain-timeout=1s", worker=("sh", "-c", "trap '' TERM; echo deaf; exec sleep 600"))
        pod.says("deaf")
        pod.terminate()
        self.shows("drain", pod.text)

    def test_the_sidecar_releases(self) -> None:
        lock = f"--local-lock={self.folder}/lock"
        leader = self.leader(lock)
        leader.crash()
        self.shows("released", self.start("sidecar", "release", "reports", lock, "--keep-running", "--children-hold-lock").text)

    def test_a_failed_release(self) -> None:
        leader = self.leader()
        self.fault(action="reset")
        leader.terminate()
        self.shows("unreleased", leader.text)

    def test_a_slow_label(self) -> None:
        self.fault(action="delay", ms=10000, verb="patch", resource="pods")
        self.pod(FIRST, LABEL).says("the API server is slow to label this Pod")
        wait_for(lambda: self.request("GET", f"/api/v1/namespaces/shop/pods/{FIRST}")["metadata"].get("labels"), "the label", every_s=0.2)

    def test_a_forbidden_label(self) -> None:
        self.fault(action="refuse", code=403, verb="patch", resource="pods")
        self.pod(FIRST, LABEL).says("forbids to patch pods in namespace shop: add a rule to the Role")
        self.request("DELETE", "/leasehold/faults")
        wait_for(lambda: self.request("GET", f"/api/v1/namespaces/shop/pods/{FIRST}")["metadata"].get("labels"), "the label", every_s=0.2)

class Operating(Shop):
    page = "docs/operating.md"

    def test_a_tour(self) -> None:
        leader, standby = self.leader("--http=127.0.0.1:0"), self.standby()
        port = re.findall(r"serving on port (\d+)", leader.text())[0]

        def metrics() -> str:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=PATIENCE) as answer:
                return str(answer.read().decode())

        self.shows("metrics", metrics)
        self.shows("status", lambda: self.output_of("status", "reports"))
        self.shows("doctor", lambda: self.output_of("doctor", "--pid", leader.process.pid))
        assert_shown(self.page, "transfer", self.output_of("transfer", "reports", "--to", SECOND))

        standby.says("leading;")
        standby.terminate()
        self.shows("log", standby.text)
