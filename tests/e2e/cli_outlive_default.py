"""The default of `--outlive` with real processes and sockets. tests/unit/service/test_default_outlive.c has its times."""
import json
import re
import socket
import time

import pytest
from e2e.cli_long_wait import record
from e2e.cli_world import LEASEHOLD, Workers
from support.process import kill_at_one_blow, wait_for
from support.server import free_port

LONG_TERM = ("--renew-deadline", "5m", "--renew-interval", "500ms")  # a chosen lease would switch the default off
KEY = "0123456789abcdef" * 2
UDP_ADVICE = "allow UDP between the candidates on port 14040"


class Pods(Workers):
    def setUp(self):
        super().setUp()
        self.use_default_times()
        self.times = ("--renew-deadline", "4s") if self.is_timed else LONG_TERM

    def start(self, name, *flags, command=()):
        with open(self.folder / f"{name}.log", "w") as log:
            return self.run_worker(name, *command, flags=flags, stderr=log, env={**self.environment, "LEASEHOLD_UID_OF_POD": f"uid-{name}"})

    def log(self, name):
        return (self.folder / f"{name}.log").read_text()

    def note(self):
        return json.loads(self.lease("g")["metadata"]["annotations"]["leasehold.dev/address"])

    def await_heirs(self, *names):
        wait_for(lambda: sorted(self.note()["heirs"]) == list(names), lambda: f"the heirs {names} in {self.note()}")

    def said(self, *words):
        done = self.leasehold(*words)
        return done.stdout + done.stderr

    def put_record(self, age_s, **changes):
        """Of a leader that has led for a minute, and has last renewed `age_s` ago."""
        def ago(seconds):
            return time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() - seconds))

        content = record("a", **{"leaseDurationMs": 168000, "heirLeaseMs": 42000, **changes})
        content["spec"].update(leaseDurationSeconds=168, renewTime=ago(age_s), acquireTime=ago(age_s + 60))
        note = {"nonce": "00000000000a0000", "address": "127.0.0.1:14040", "heirs": ["b", "c"], "key": KEY}
        content["metadata"]["annotations"]["leasehold.dev/address"] = json.dumps(note)
        content["metadata"].update(name="g", labels={"app": "test"})
        self.request("POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases?fieldManager=leasehold",
                     {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", **content})

    def test_heirs_need_no_preparation_and_each_leader_has_its_own_key(self):
        a = self.start("a")
        self.works("a")
        self.await_heirs("a")
        first_key = self.note()["key"]
        self.start("b")
        self.await_heirs("b")

        a.terminate()
        self.works("b")
        self.assertRegex(self.note()["key"], "^[0-9a-f]{32}$")
        self.assertNotEqual(self.note()["key"], first_key)
        self.assert_no_overlap("a", "b")

    def test_a_deleted_lease_is_restored(self):
        self.start("a")
        self.works("a")
        self.await_heirs("a")
        self.request("DELETE", "/apis/coordination.k8s.io/v1/namespaces/default/leases/g")
        wait_for(lambda: self.leasehold("status", "g").returncode == 0, "the Lease")
        self.await_heirs("a")

    def test_the_port_is_that_of_http_unless_it_is_taken(self):
        port = free_port()
        a = self.start("a", "--http", f"127.0.0.1:{port}")
        self.works("a")
        self.assertEqual(self.note()["address"], f"127.0.0.1:{port}")
        a.terminate()
        a.wait()

        with socket.socket(type=socket.SOCK_DGRAM) as taken:
            taken.bind(("127.0.0.1", port))
            self.start("b", "--http", f"127.0.0.1:{port}")
            self.works("b")
            self.start("c")
            self.await_heirs("c")

    def test_the_worker_does_not_inherit_the_default(self):
        seen = self.folder / "seen"
        self.start("a", command=("sh", "-c", f"env >{seen}.new; mv {seen}.new {seen}; exec sleep 600"))
        wait_for(seen.exists, "the worker")
        self.assertNotIn("LEASEHOLD_UID_OF_POD", seen.read_text())

    def test_status_and_doctor_are_quiet_about_a_healthy_or_idle_workload(self):
        def expect_quiet():
            self.assertNotRegex(self.leasehold("status", "g").stderr, "heir|long lease")
            findings = map(json.loads, self.leasehold("doctor", "g", "-o", "json").stdout.splitlines())
            self.assertEqual([one for one in findings if one["what"] in ("lock", "heirs", "spread", "settings") and one["result"] != "ok"], [])

        processes = []
        for name, heirs in ("a", "a"), ("b", "b"), ("c", "bc"):
            processes.append(self.start(name))
            self.works("a")
            self.await_heirs(*heirs)
            expect_quiet()
        for process in reversed(processes):
            process.terminate()
            process.wait()
        self.request("PATCH", "/apis/coordination.k8s.io/v1/namespaces/default/leases/g?fieldManager=leasehold",
                     {"spec": {"renewTime": "2020-01-01T00:00:00.000000Z"}}, "application/merge-patch+json")
        expect_quiet()

    @pytest.mark.timed
    def test_status_and_doctor_name_the_port_if_a_leader_has_no_heirs(self):
        self.put_record(0, heirs=[], leaseDurationMs=42000)
        for command in "status", "doctor":
            self.assertRegex(self.said(command, "g"), rf"a has no heirs, so an outage of the API server stops its work.*\s*.*{UDP_ADVICE}")

    @pytest.mark.timed
    def test_status_and_doctor_explain_the_wait_and_advise_no_release(self):
        self.put_record(20)
        for command in "status", "doctor":
            said = self.said(command, "g")
            self.assertRegex(said, r"a has not renewed for \d+s.* wait for the long lease until \S+ UTC \(2m\d+s\), except its heirs b and c")
            self.assertIn("let the lease expire", said)
            self.assertNotIn("holder-is-dead", said)

    def test_a_silent_leader_does_not_count_for_its_whole_long_lease(self):
        self.put_record(60)
        self.assertNotEqual(self.leasehold("wait", "g", "--for", "leader", "--timeout", "1s").returncode, 0)
        withdrawn = {"metadata": {"annotations": {"leasehold.dev/withdrawn": json.dumps({"ids": ["00000000000b0000"]})}}}
        self.request("PATCH", "/apis/coordination.k8s.io/v1/namespaces/default/leases/g", withdrawn, "application/merge-patch+json")
        self.assertNotEqual(self.leasehold("status", "g").returncode, 0)
        self.assertIn("nobody leads", self.said("doctor", "g"))

    def test_a_release_warns_that_it_cannot_stop_a_leader_that_is_its_own_heir(self):
        self.put_record(20, heirs=["00000000000a0000"])
        with open(self.folder / "release.log", "w") as log:
            self.spawn(LEASEHOLD, "release", "g", "--holder-is-dead", "a", stderr=log)
        wait_for(lambda: "nothing stops it if it is only cut off" in self.log("release"), lambda: self.log("release"))

    @pytest.mark.timed
    def test_a_new_pod_learns_the_age_of_the_record_from_the_server(self):
        a = self.start("a")
        self.works("a")
        self.await_heirs("a")
        long_s = self.lease("g")["spec"]["leaseDurationSeconds"]
        kill_at_one_blow(a.pid)
        time.sleep(8)

        self.start("b")
        minutes, seconds = wait_for(lambda: re.search(r"long lease until \S+ UTC \((\d+)m(?:(\d+)s)?\)", self.log("b")), lambda: self.log("b")).groups(0)
        self.assertLess(60 * int(minutes) + int(seconds), long_s - 5)

    def outlives_an_outage(self, names, heirs):
        for name in names:
            self.start(name)
            self.works("a")
        self.await_heirs(*heirs)
        self.fault(action="refuse", code=500)
        wait_for(lambda: "the work goes on for up to" in self.log("a"), lambda: self.log("a"))
        self.works("a", time.clock_gettime_ns(time.CLOCK_BOOTTIME) + 4 * 10**9)
        self.request("DELETE", "/leasehold/faults")
        wait_for(lambda: "the lease is renewed again" in self.log("a"), lambda: self.log("a"))
        self.assertNotIn("stopping the worker", self.log("a"))

    @pytest.mark.timed
    def test_one_pod_outlives_an_outage(self):
        self.outlives_an_outage("a", heirs="a")

    @pytest.mark.timed
    def test_three_pods_outlive_an_outage(self):
        self.outlives_an_outage("abc", heirs="bc")
