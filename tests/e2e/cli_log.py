"""The log of `leasehold run`: one dated line for each thing that happens, one JSON object a line where that was asked for."""
import json
import os
import re
import signal
import socket
import subprocess
from typing import Any

import pytest
from e2e.cli_world import KEYS, LEASEHOLD, LONG_FOR_RESIGN, Workers, kubeconfig_for
from support.process import name_of, stat_of, status_of, tree_of, wait_for

DATED = re.compile(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z leasehold( run)?: (g: )?(.*)$")
WRITES, HUNG_WRITES = ["create", "update"], "the API server answers reads, but no writes in time"


def sentences(log: str) -> list[str]:
    """What the lines say; each of them has to be a dated one of ours."""
    found = []
    for line in log.splitlines():
        match = DATED.match(line)
        assert match, f"no dated line: {line!r}"
        found.append(match.group(3))
    return found


def about_worker(log: str) -> list[str]:
    """On a busy machine, there can be lines about the server, too."""
    return [sentence for sentence in sentences(log) if "worker" in sentence]


class Log(Workers):
    def run_to_end(self, *flags: str, script: str) -> tuple[int, str]:
        result = self.leasehold("run", "g", *self.times, *flags, "--", "sh", "-c", script)
        self.assertEqual(result.stdout, "", "only CMD uses stdout")
        return result.returncode, result.stderr

    def start(self, *flags: str, script: str = "exec sleep 60", identity: str = "a") -> tuple[subprocess.Popen[str], Any]:
        path = self.folder / f"{identity}.log"
        process = self.spawn(LEASEHOLD, "run", "g", "--identity", identity, *self.times, *flags, "--", "sh", "-c", script, stderr=open(path, "w"),
                             stdout=subprocess.DEVNULL)
        return process, lambda: sentences(path.read_text())

    def said(self, log: Any, text: str, times: int = 1) -> None:
        wait_for(lambda: sum(text in sentence for sentence in log()) >= times, f"{text!r} in the log")

    def test_the_worker_ends_by_itself(self) -> None:
        code, log = self.run_to_end(script="exit 3")
        started, ended = about_worker(log)
        self.assertRegex(started, r"^leading; started the worker \(PID \d+\)$")
        self.assertEqual((code, ended), (3, "the worker exited with status 3"))
        code, log = self.run_to_end(script="kill -SEGV $$")
        self.assertEqual((code, about_worker(log)[1]), (128 + 11, "the worker was ended by signal 11 (SEGV)"))

    def test_told_to_stop_and_killed(self) -> None:
        ready = self.folder / "ready"
        process, log = self.start("--drain-timeout", "500ms", script=f"trap '' TERM; : >{ready}; while :; do sleep 0.05; done")
        wait_for(ready.exists, "the worker to ignore TERM")
        process.terminate()
        self.assertEqual(process.wait(30), 128 + 9)
        lines = [line for line in log() if "worker" in line]  # on a busy machine there can be one about the server
        self.assertEqual(lines[1], "stopping the worker: leasehold was asked to exit")
        self.assertRegex(lines[2], r"^killed the worker: it had not ended in time, [0-9.]+m?s after the stop signal$")
        self.assertEqual(lines[3:], ["the worker was ended by signal 9 (KILL)"])

    def test_a_stop_that_comes_with_the_start_is_logged_after_it(self) -> None:
        """The keeper is stopped until it has both orders."""
        leader, log = self.start()
        self.said(log, "started the worker")
        standby, log = self.start(identity="b")
        self.said(log, "standing by: a leads")
        keeper = next(pid for pid in tree_of(standby.pid) if name_of(pid) == "keeper")
        os.kill(keeper, signal.SIGSTOP)
        leader.terminate()
        wait_for(lambda: (spec := self.lease("g")["spec"]).get("holderIdentity") == "b" and spec["renewTime"] != spec["acquireTime"], "a renewal of b")
        standby.terminate()
        wait_for(lambda: int(status_of(standby.pid)["ShdPnd"], 16) == 0 and stat_of(standby.pid).state == "S", "the signal to be passed on")
        os.kill(keeper, signal.SIGCONT)
        standby.wait(30)
        started, stopping, *_ = [line for line in log() if "worker" in line]
        self.assertRegex(started, "^leading; started the worker")
        self.assertEqual(stopping, "stopping the worker: leasehold was asked to exit")

    def test_a_handover(self) -> None:
        self.times = LONG_FOR_RESIGN
        _, log = self.start()
        self.said(log, "started the worker")
        _, other = self.start(identity="b")
        self.said(other, "standing by: a leads")
        self.assertEqual(self.leasehold("resign", "g").returncode, 0)
        self.said(log, "stopping the worker: leadership is handed over")
        self.said(other, "leading; started the worker")
        self.said(log, "standing by: b leads")
        self.assertEqual([line for line in log() + other() if "standing by" in line], ["standing by: b leads", "standing by: a leads"])

    def test_a_lock_that_is_deleted_or_taken_over(self) -> None:
        _, log = self.start()
        self.said(log, "started the worker")
        self.request("DELETE", "/apis/coordination.k8s.io/v1/namespaces/default/leases/g")
        self.said(log, "was emptied, removed or damaged while we led: writing it again")
        wait_for(lambda: self.request("GET", "/apis/coordination.k8s.io/v1/leases")["items"], "the write, which follows that line")
        self.take_over("g")
        self.said(log, "killed the worker: the lock was taken over, changed or deleted")

    @pytest.mark.timed
    def test_an_outage_is_one_line_and_so_is_its_end(self) -> None:
        _, log = self.start("--drain-timeout=1s")
        self.said(log, "started the worker")
        os.kill(self.dev.pid, signal.SIGSTOP)
        self.addCleanup(os.kill, self.dev.pid, signal.SIGCONT)
        self.said(log, "the API server is unreachable: http://127.0.0.1:")
        self.said(log, "stopping the worker: the lease could not be renewed in time")
        self.said(log, "the worker was ended by signal 15 (TERM)")
        os.kill(self.dev.pid, signal.SIGCONT)
        self.said(log, "the API server is reachable again after ")
        self.said(log, "started the worker", 2)
        self.assertEqual(len(log()), 6, log())

    def await_faults(self, count: int) -> None:
        """Waits until the first rule has acted on so many further requests."""
        def hits() -> int:
            return int(self.request("GET", "/leasehold/faults")["rules"][0]["hits"])

        wanted = hits() + count
        wait_for(lambda: hits() >= wanted, f"{count} faults", every_s=0.1)

    def assert_warns_once_of_hung_writes(self, *flags: str) -> None:
        self.fault(action="hang", verb=WRITES)
        _, log = self.start(*flags)
        self.said(log, HUNG_WRITES)
        self.await_faults(3)
        self.request("DELETE", "/leasehold/faults")
        self.said(log, "started the worker")
        self.assertEqual(sum(HUNG_WRITES in line for line in log()), 1, log())

    @pytest.mark.timed
    def test_hung_writes_are_one_line(self) -> None:
        self.assert_warns_once_of_hung_writes()

    @pytest.mark.timed
    def test_hung_writes_are_one_line_in_a_verbose_log(self) -> None:
        self.assert_warns_once_of_hung_writes("-v", "--events", os.devnull)

    @pytest.mark.timed
    def test_hung_writes_of_slots_are_one_line(self) -> None:
        self.assert_warns_once_of_hung_writes("--slots=3")

    @pytest.mark.timed
    def test_writes_that_hang_after_an_error(self) -> None:
        self.fault(action="refuse", code=500, verb=WRITES)
        _, log = self.start()
        self.await_faults(6)
        self.assertNotIn(HUNG_WRITES, str(log()))
        self.fault(action="hang", verb=WRITES)
        self.request("DELETE", f"/leasehold/faults/{self.request('GET', '/leasehold/faults')['rules'][0]['id']}")
        self.said(log, HUNG_WRITES)

    def assert_no_hung_writes(self, **fault: object) -> None:
        self.fault(verb=WRITES, **fault)
        _, log = self.start()
        self.said(log, "started the worker")
        self.await_faults(6)
        self.assertNotIn(HUNG_WRITES, str(log()))

    @pytest.mark.timed
    def test_slow_writes_do_not_hang(self) -> None:
        self.assert_no_hung_writes(action="delay", ms=700)

    @pytest.mark.timed
    def test_writes_that_succeed_without_an_answer_do_not_hang(self) -> None:
        self.assert_no_hung_writes(action="drop_answer")

    def assert_is_no_outage(self, cause: str, *flags: str) -> None:
        """TLS fails before it sends anything, so an open port will do as the server."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            _, log = self.start(f"--server=https://127.0.0.1:{server.getsockname()[1]}", "--insecure-skip-tls-verify", *flags)
            self.said(log, cause)
        self.assertEqual([line for line in log() if "unreachable" in line], [])

    def test_a_demand_for_fips_is_no_outage(self) -> None:
        """No OpenSSL has a provider with this property, so the test also works where FIPS is installed."""
        path = self.folder / "openssl.cnf"
        path.write_text("openssl_conf = init\n[init]\nalg_section = algorithms\n[algorithms]\ndefault_properties = fips=yes,provider=none\n")
        self.environment["OPENSSL_CONF"] = str(path)
        self.assert_is_no_outage("may demand FIPS")

    def test_a_bad_client_certificate_is_no_outage(self) -> None:
        path = self.folder / "damaged.pem"
        path.write_text("".join(f"-----BEGIN {kind}-----\nAAAA\n-----END {kind}-----\n" for kind in ("CERTIFICATE", "PRIVATE KEY")))
        user = {"client-certificate": str(path), "client-key": str(path)}
        self.assert_is_no_outage("client certificate", "--kubeconfig", str(kubeconfig_for(self.folder, 1, **user)))

    @pytest.mark.timed
    def test_what_the_settings_mean_is_logged_if_asked(self) -> None:
        code, log = self.run_to_end("-v", script="exit 0")
        first = sentences("\n".join(log.splitlines()[:3]))
        self.assertEqual(code, 0)
        self.assertRegex(first[0], r"^an API outage of up to 1\.2s does not stop the leader's work, whenever it begins; one of 2s always does$")
        self.assertRegex(first[1], r"usually within 4s \(.*\); after a planned stop, two requests after the end of the work$")
        self.assertRegex(first[2], r"^the API server gets 120 requests a minute with any number of replicas: ")
        self.assertNotIn("API outage", self.run_to_end("--drain-timeout=1s", script="exit 0")[1])

    def test_a_lease_that_cuts_the_time_to_stop_is_a_warning(self) -> None:
        self.times = ["--lease-duration=15s"]
        warning = "in an API outage the worker gets only 4s to stop, not its drain timeout of 25s; leave out --lease-duration"
        self.assertIn(warning, self.run_to_end(script="exit 0")[1])
        self.assertNotIn("API outage", self.run_to_end("--stop-timeout=4s", script="exit 0")[1])

    def test_every_line_is_an_object(self) -> None:
        code, log = self.run_to_end("-o", "json", "-vv", "--drain-timeout", "1s", script="exit 7")
        lines = [json.loads(line) for line in log.splitlines()]
        for line in lines:
            self.assertLessEqual(KEYS, set(line))
        named = {line["event"]: line for line in lines}
        self.assertEqual((code, named["worker_ended"]["exit_status"], named["worker_ended"]["group"]), (7, 7, "g"))
        self.assertEqual(named["worker_started"]["fencing_token"], named["started_leading"]["fencing_token"])
        for words in (["--no-such-option"], ["--drain-timeout", "5"], ["--server", "://"]):
            result = self.leasehold("run", "g", "--output=json", *words, "--", "true")
            self.assertNotEqual(result.returncode, 0)
            self.assertTrue(json.loads(result.stderr)["message"], words)

    def test_the_environment_asks_for_objects(self) -> None:
        self.environment["LEASEHOLD_OUTPUT"] = "json"
        for words in (["--no-such-option"], []):
            result = self.leasehold("run", "g", *words, "--", "true")
            for line in result.stderr.splitlines():
                self.assertLessEqual(KEYS, set(json.loads(line)))
            self.assertTrue(result.stderr)

    def test_a_complaint_about_the_command_line_is_for_people(self) -> None:
        result = self.leasehold("run", "g", "--no-such-option", "--", "true")
        self.assertEqual((result.returncode, result.stderr[:15]), (2, "leasehold run: "))
