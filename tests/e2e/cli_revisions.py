"""`run --revision` on real processes. tests/unit/service/test_rollouts.c has the timing, and more kinds of rollouts."""
import contextlib
import http.client
import json
import re
import subprocess

import pytest
from e2e.cli_world import LONG_FOR_RESIGN, PATIENCE, Workers
from support.process import wait_for

NEVER_READY = ("--readiness-probe", json.dumps({"exec": {"command": ["false"]}, "periodSeconds": 1, "failureThreshold": 1}),
               "--startup-probe", json.dumps({"exec": {"command": ["true"]}, "periodSeconds": 1, "failureThreshold": 2}))


class Revisions(Workers):
    def setUp(self) -> None:
        super().setUp()
        if not self.is_timed:
            self.times = LONG_FOR_RESIGN

    def start(self, name: str, *flags: str, command: tuple[str, ...] = ()) -> subprocess.Popen[bytes]:
        with open(self.folder / f"{name}.log", "w") as log:
            return self.run_worker(name, *command, flags=("--http", "127.0.0.1:0", *flags), stderr=log)

    def start_proven(self, name: str, *flags: str) -> None:
        self.start(name, "--revision", name, "--healthy-after", "200ms", *flags)
        self.answers(name, "200 ok")

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text()

    def get(self, name: str, path: str) -> str:
        port = wait_for(lambda: re.search(r"serving on port (\d+)\D", self.log(name)), lambda: self.log(name))[1]
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(port), timeout=PATIENCE)) as connection:
            connection.request("GET", path)
            answer = connection.getresponse()
            return f"{answer.status} {answer.read().decode()}"

    def answers(self, name: str, pattern: str, path: str = "/readyz") -> None:
        wait_for(lambda: re.match(pattern, self.get(name, path)), lambda: f"{pattern}\n{self.log(name)}")

    def test_a_new_revision_takes_over_and_stores_no_stop_time(self) -> None:
        self.start_proven("old")
        self.start_proven("new", "--warm", "--check", "true", "--check-interval", "1s", "--check-failures", "60")
        note = json.loads(self.lease("g")["metadata"]["annotations"]["leasehold.dev/proofs"])
        self.assertNotIn("stopMs", next(entry for entry in note["proven"] if entry["revision"] == "old"))
        status = json.loads(self.leasehold("status", "-o", "json").stdout)
        self.assertCountEqual(status["proven_revisions"], ["new", "old"])
        self.answers("old", "200 ok")

    def test_the_proof_begins_when_the_program_has_read_its_turn(self) -> None:
        script = f"until [ -e {self.folder}/loaded ]; do sleep 0.1; done; read turn <&$LEASEHOLD_TURN_FD; exec sleep 1000"
        self.start("a", "--warm", "--revision", "a", "--healthy-after", "200ms", command=("sh", "-c", script))
        wait_for(lambda: "it is the worker's turn" in self.log("a"), "the turn")
        for _ in range(3):  # a proof comes with a renewal
            self.await_renewal()
        self.assertRegex(self.get("a", "/readyz"), "^503 .* is on trial")
        (self.folder / "loaded").touch()
        self.answers("a", "200 ok")

    def await_renewal(self) -> None:
        last = self.lease("g")["spec"]["renewTime"]
        wait_for(lambda: self.lease("g")["spec"]["renewTime"] != last, "a renewal")

    def test_a_restarted_container_knows_that_its_trial_has_failed(self) -> None:
        self.start_proven("old")
        flags = ("--revision", "bad", "--healthy-after", "1m")
        self.assertEqual(self.start("bad", *flags, command=("false",)).wait(PATIENCE), 1)
        self.works("old", self.events("bad")[-1]["boottime_ns"])
        self.start("again", *flags, command=("false",))
        self.answers("again", r"503 revision bad is not proven: its trial has failed; .* `leasehold transfer g --to again -n default`")
        wait_for(lambda: "its trial has failed" in self.log("again"), "the reason in the log")
        self.assertIn("Pods of revision bad are unready", self.leasehold("status", "g").stderr)

    def test_the_leader_is_ready_while_its_worker_is(self) -> None:
        ready = self.folder / "ready"
        probe = {"exec": {"command": ["test", "-e", str(ready)]}, "periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 60}
        ready.touch()
        self.start_proven("a", "--readiness-probe", json.dumps(probe))
        self.answers("a", '(?s)200 .*\nleasehold_worker_ready{name="g"} 1', "/metrics")
        ready.unlink()
        self.answers("a", "503 the worker does not pass", "/readyz?worker")
        self.answers("a", '(?s)200 .*\nleasehold_worker_ready{name="g"} 0', "/metrics")
        self.answers("a", "200 ok")

    def test_a_worker_on_trial_serves(self) -> None:
        self.start("a", "--revision", "a", "--healthy-after", "1h")
        self.answers("a", "200 ok", "/readyz?worker")
        self.answers("a", "503 revision a is not proven")

    def test_a_check_that_holds_a_candidate_back_is_named(self) -> None:
        self.start_proven("old")
        self.start("bad", "--revision", "bad", "--check", "false", "--check-interval", "200ms", "--check-failures", "1")
        self.answers("bad", "503 revision bad is not proven: --check fails")
        wait_for(lambda: "holds this candidate back" in self.log("bad"), "the reason in the log")

    @pytest.mark.timed
    def test_an_old_worker_replaces_one_that_is_never_ready(self) -> None:
        self.start_proven("old", "--slots", "1")
        self.start("bad", "--revision", "bad", "--healthy-after", "200ms", "--slots", "1", "--trial-timeout", "1s", *NEVER_READY)
        self.works("old", self.works("bad")[0])
        self.assertNotIn("is proven", self.log("bad"))
        self.assert_no_overlap("old", "bad")

    @pytest.mark.timed
    def test_the_log_and_status_explain_a_prolonged_trial(self) -> None:
        self.environment["LEASEHOLD_TRIAL_TIMEOUT"] = "20m"
        self.start("slow", "--revision", "slow", *NEVER_READY)
        line = "has not been ready yet, and may be migrating: its trial lasts up to 20m5s.*roll back"
        wait_for(lambda: re.search(line, self.log("slow")), lambda: self.log("slow"))
        wait_for(lambda: re.search(line, self.leasehold("status", "g").stderr), "the line of status")

    @pytest.mark.timed
    def test_a_stranded_leader_is_unready_until_the_server_accepts_it(self) -> None:
        self.environment["LEASEHOLD_UNREADY_IF_STRANDED"] = "yes"
        self.start_proven("a", "--user-agent=pod-a")
        self.start("b", "--user-agent=pod-b")
        self.answers("b", "200 ok")
        self.fault(action="refuse", code=401, user_agent="pod-")
        for path in "/readyz?worker", "/readyz":
            self.answers("a", "503 no worker runs here", path)
            self.assertEqual(self.get("b", path), "200 ok\n")
        self.assertEqual(self.get("a", "/livez"), "200 ok\n")

        self.request("DELETE", "/leasehold/faults")
        self.answers("a", "200 ok", "/readyz?worker")

    def test_a_trial_does_not_wait_for_the_delay_of_the_liveness_probe(self) -> None:
        probed = self.folder / "probed"
        probe = {"exec": {"command": ["touch", str(probed)]}, "initialDelaySeconds": 600, "timeoutSeconds": 60}
        self.start_proven("a", "--liveness-probe", json.dumps(probe))
        self.assertTrue(probed.exists())

    def test_a_key_of_the_application_is_no_revision(self) -> None:
        path = self.folder / "application.properties"
        path.write_text("revision=7\ncamel.cluster.kubernetes.enabled=true\n")
        self.start("a", "--config", str(path), "--lock", "lease", "--lock-name", "g")
        self.works("a")
        self.assertNotIn("leasehold.dev/proofs", self.lease("g")["metadata"]["annotations"])

    def test_bad_input(self) -> None:
        for flags in (["--revision="], ["--revision=a b"], ["--revision=$(HASH)"], ["--revision", "a" * 64], ["--revision=a", "--once-every=1m"]):
            result = self.leasehold("run", "g", *flags, "--", "true")
            self.assertEqual(result.returncode, 2, result.stderr)
            self.assertIn("--revision", result.stderr)
        self.assertEqual(self.leasehold("run", "g", "--revision", "a" * 63, "--", "true").returncode, 0)
