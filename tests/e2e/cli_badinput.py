"""Bad input: a clear sentence and an exit code, no crash, no busy loop, nobody's data lost."""
import json
import os
import subprocess
import time

import pytest
from e2e.cli_world import CPU_SHARE, LEASEHOLD, World, cpu_seconds, kubeconfig_for, strange_server
from support.process import wait_for

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"


class CommandLine(World):
    """What is refused before any server is asked."""

    def refused(self, *words, code=2, says=()):
        result = self.leasehold(*words)
        self.assertEqual(result.returncode, code, (words, result.stderr))
        self.assertEqual(result.stdout, "")
        sentences = result.stderr.strip().split("\n")
        self.assertEqual(len(sentences), 1, result.stderr)
        for part in says:
            self.assertIn(part, sentences[0])

    def test_words_that_are_none(self):
        self.refused("candidate", says=["needs one GROUP"])
        self.refused("candidate", "g", "h", says=["takes one GROUP"])
        self.refused("candidate", "g", "--no-such", says=["--no-such"])
        self.refused("candidate", "g", "--port", "1", says=["--port"])
        self.refused("candidate", "g", "--identity", says=["--identity", "needs a value"])
        self.refused("candidate", "g", "-o", "yaml", says=["yaml", "text, json"])
        self.refused("status", "g", "-o", "xml", says=["xml", "wide", "yaml"])
        self.refused("run", "g", "true", says=["after --"])
        self.refused("run", "g", "--port", "80", says=["--port", "goes after --"])
        self.refused("run", "--group=reports", "--", "true", says=["`leasehold run reports`"])
        self.refused("status", "--group", "reports", says=["write the name alone"])
        self.refused("run", "g", "--lease-duraton=5s", "--", "true", says=["did you mean --lease-duration?"])
        self.refused("run", "g", "--check", "--", "true", says=["--check needs a value, COMMAND"])
        self.refused("run", "--help=some", says=["--help=all"])
        self.refused("status", "-w", "-A", says=["--watch"])
        self.refused("release", "g", says=["--local-lock", "resign"])
        self.refused("wait", "g", says=["--for"])
        self.refused("wait", "g", "--for", "rain", says=["rain", "holder=NAME"])
        self.refused("wait", "g", "--for", "leader", "--timeout", "5", says=["timeout", "unit"])
        self.refused("watch", "g", "--", "true", says=["does not run a command"])
        self.refused("candidate", "g", "--", "true", says=["does not run a command", "use `leasehold run`"])
        self.refused("--kubeconfig", "x", "status", says=["put options after the command", "leasehold status --kubeconfig"])
        self.refused("--context=a b", "status", says=["`leasehold status '--context=a b'`"])
        self.refused("status", "-é", says=[r"there is no option -\xc3;"])
        self.refused("dev", "--port", "8080", says=["leasehold dev: there is no option --port", "--help"])
        self.refused("status", "-A", "-:x", says=["there is no option -:;"])
        self.refused("dev", "-xy", says=["there is no option -xy;"])
        self.refused("dev", "--enable-faults", "-listen", says=["there is no option -listen; did you mean --listen"])
        self.refused("dev", "--lsten", "x", says=["did you mean --listen"])
        self.refused("dev", "--listen", says=["leasehold dev: --listen needs a value", "--help"])

    def test_settings(self):
        self.use_default_times()
        run = lambda *flags: ("run", "g", *flags, "--", "true")
        self.refused(*run("--lease-duration", "15"), says=["lease-duration", "15", "unit"])
        self.refused(*run("--lease-duration", "15.5s"), says=["lease-duration", "15.5s"])
        self.refused(*run("--lease-duration", "1s"), says=["lease-duration", "1s", "2s"])
        self.refused(*run("--lease-duration", "10s", "--renew-deadline", "10s"), says=["lease-duration", "10s", "renew-deadline"])
        self.refused(*run("--lease-duration", "25h"), says=["lease-duration", "25h", "2s", "24h"])
        self.refused(*run("--renew-deadline", "-1s"), says=["renew-deadline"])
        self.refused(*run("--retry-period", "9s"), says=["retry-period", "9s"])
        self.refused(*run("--jitter", "0.5"), says=["jitter", "0.5"])
        self.refused(*run("--jitter", "x"), says=["jitter", "x"])
        self.refused(*run("--lease-duration", "15s", "--renew-deadline", "14s", "--stop-timeout", "1s"), says=["14s", "0.2s", "1s", "15s", "13.2s"])
        self.refused(*run("--lock", "stone"), says=["lock", "stone", "lease"])
        self.refused(*run("--clock-rate-error", "80%"), says=["clock-rate-error", "80%"])
        self.refused(*run("--identity", "x" * 254), says=["identity"])
        self.refused(*run("--stop-signal", "NOISE"), says=["stop-signal", "NOISE"])
        self.refused(*run("--drain-timeout", "soon"), says=["drain-timeout", "soon"])
        self.refused(*run("--events", "/no/such/folder/events"), says=["/no/such/folder/events"])
        self.refused(*run("--events", "fd:999"), says=["fd:999"])

    def test_names_of_groups(self):
        for name in ("", "A", "a_b", ".a", "a-", "a..b", "a/b", "a b", "ä", "x" * 254, "../etc", "a\nb"):
            self.refused("run", name, "--", "true", says=["group"])
            self.refused("candidate", name, "--kubeconfig", kubeconfig_for(self.folder, 1), says=["group"])

    def test_settings_in_environment_and_file(self):
        self.environment["LEASEHOLD_LEASE_DURATION"] = "15"
        self.refused("candidate", "g", says=["LEASEHOLD_LEASE_DURATION", "15"])
        del self.environment["LEASEHOLD_LEASE_DURATION"]
        for name, meant in (("LEASEHOLD_LEASE_DURATON", "LEASEHOLD_LEASE_DURATION"), ("LEASEHOLD_DRAIN_TIMEOT", "LEASEHOLD_DRAIN_TIMEOUT")):
            result = self.leasehold("run", "g", "--kubeconfig", "/none", "--", "true", env={**self.environment, name: "9s"})
            self.assertIn(f"{name} is no setting, and is ignored; did you mean {meant}?", result.stderr)
        others = ("GROUP", "FENCING_TOKEN", "LOCK_UID", "SLOT", "TURN_FD", "WORKER", "DEV_URL", "PORT", "PORT_80_TCP", "SERVICE_HOST", "SERVICE_PORT", "CONFIG", "OUTPUT")
        result = self.leasehold("run", "g", "--kubeconfig", "/none", "--", "true", env={**self.environment, **{f"LEASEHOLD_{name}": "" for name in others}})
        self.assertNotIn("is no setting", result.stderr)
        config = self.folder / "settings"
        for text, says in (("lease-duration = 15\n", "lease-duration"), ("no-such = 1\n", "no-such"), ("lease-duration\n", "lease-duration"), ("\x00\xff", "zero byte")):
            config.write_bytes(text.encode("latin-1"))
            self.refused("candidate", "g", "--config", config, says=[str(config), says])
        self.refused("candidate", "g", "--config", self.folder, says=[str(self.folder)])
        self.refused("candidate", "g", "--config", "/no/such/file", says=["/no/such/file"])

    def test_kubeconfigs(self):
        self.refused("candidate", "g", code=1, says=["kubeconfig"])
        self.refused("candidate", "g", "--kubeconfig", "/no/such/file", code=1, says=["/no/such/file"])
        path = self.folder / "bad"
        for text in ("", "a: [", "- a", "apiVersion: v1\n", "current-context: x\n", "\x00", "&a [*a]", "a: &a [*a, *a]\n" * 3):
            path.write_text(text)
            self.refused("candidate", "g", "--kubeconfig", path, code=1, says=[str(path)])
        path.write_text(json.dumps({"current-context": "x", "contexts": [{"name": "x", "context": {"cluster": "c"}}],
                                    "clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:1", "certificate-authority": "/no/such/ca.crt"}}]}))
        self.refused("candidate", "g", "--kubeconfig", path, code=1, says=["/no/such/ca.crt"])
        self.refused("candidate", "g", "--kubeconfig", path, "--context", "nowhere", code=1, says=["nowhere"])

    def test_run_says_125_for_a_failure_of_its_own(self):
        result = self.leasehold("run", "g", "--kubeconfig", "/no/such/file", "--", "true")
        self.assertEqual(result.returncode, 125, result.stderr)
        self.assertIn("/no/such/file", result.stderr)


@pytest.mark.timed
class Servers(World):
    """Servers that are none. A candidate goes on trying, says why, and spends next to nothing on it."""

    def candidate_says(self, kubeconfig, *says, requests=None, seconds=2.0, most=40):
        process = self.spawn(LEASEHOLD, "candidate", "g", "--kubeconfig", kubeconfig, "-o", "json", stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        os.set_blocking(process.stdout.fileno(), False)
        seen = []

        def warned():
            seen.extend(process.stdout.readlines())
            return any(all(part in line for part in says) for line in seen if '"warning"' in line)
        wait_for(warned, f"a warning that says {says}, not {seen}")
        before, asked = cpu_seconds(process.pid), requests() if requests else 0
        time.sleep(seconds)
        self.assertIsNone(process.poll(), "it goes on trying")
        self.assertLess(cpu_seconds(process.pid) - before, CPU_SHARE * seconds, "no busy loop")
        if requests:
            self.assertLess(requests() - asked, most * seconds, "no storm of requests")
        self.assertFalse(any("started_leading" in line for line in seen))
        process.terminate()
        process.wait(20)

    def strange(self, answer, *says):
        server = strange_server(answer)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.candidate_says(kubeconfig_for(self.folder, server.server_port), *says, requests=lambda: server.requests)

    def test_nobody_listens(self):
        self.candidate_says(kubeconfig_for(self.folder, 1), "127.0.0.1:1")

    def test_a_web_server(self):
        self.strange(lambda h: h.say(200, "text/html", b"<html>hello</html>"), "lease")
        self.strange(lambda h: h.say(404, "text/html", b"<html>no such page</html>"), "404")

    def test_json_of_something_else(self):
        self.strange(lambda h: h.say(200, "application/json", b"[]"), "lease")
        self.strange(lambda h: h.say(200, "application/json", b'{"kind":"Pod"}'), "lease")
        self.strange(lambda h: h.say(200, "application/json", b'{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"uid":7}}'), "lease")

    def test_ten_megabytes(self):
        self.strange(lambda h: h.say(200, "application/json", b" " * 10_000_000), "lease")

    def test_drop_by_drop(self):
        def answer(h):
            h.send_response(200)
            h.send_header("Content-Length", "1000")
            h.end_headers()
            try:
                for _ in range(1000):
                    h.wfile.write(b" ")
                    time.sleep(0.02)
            except OSError:
                pass
        self.strange(answer, "GET")

    def test_unauthorized_and_internal_error(self):
        self.strange(lambda h: h.say(401, "application/json", b'{"kind":"Status","apiVersion":"v1","code":401,"reason":"Unauthorized","message":"Unauthorized"}'), "401")
        self.strange(lambda h: h.say(500, "text/plain", b"no"), "500")


class Rights(World):
    def setUp(self):
        super().setUp()
        self.start_dev()

    def test_forbidden_names_verb_resource_and_rule(self):
        for verb in ("get", "create"):
            self.fault(action="refuse", code=403, verb=verb, user_agent=f"tester-{verb}")
            _, events = self.candidate(f"forbidden-{verb}", f"a-{verb}", "--user-agent", f"tester-{verb}")
            self.await_warning(events, verb, "leases", "coordination.k8s.io", "Role")

    def test_status_that_is_forbidden(self):
        self.fault(action="refuse", code=403, user_agent="tester")
        for words, says in ((["status", "g"], ['"get"', "Role"]), (["status"], ['"list"', "Role", "namespace default"]),
                            (["status", "-A"], ['"list"', "ClusterRole", "all namespaces"])):
            result = self.leasehold(*words, "--user-agent", "tester")
            self.assertEqual((result.returncode, result.stdout), (1, ""), words)
            for part in (*says, "leases", "coordination.k8s.io"):
                self.assertIn(part, result.stderr, words)

    @pytest.mark.timed
    def test_garbage_in_every_field_of_the_lock(self):
        good = {"holderIdentity": "x", "leaseDurationSeconds": 2, "acquireTime": "2026-01-01T00:00:00.000000Z", "renewTime": "2026-01-01T00:00:00.000000Z"}
        marks = ["", "{", "[]", '{"holder":7}', "x" * 100_000]
        for number, mark in enumerate(marks):
            self.put_lease(f"garbage-{number}", good, {"leasehold.dev/term": mark, "note": "kept"})
            _, events = self.candidate(f"garbage-{number}", f"g{number}")
            wait_for(lambda: self.saw(events, "started_leading"), "the stranger's lease to run out")
            lease = self.lease(f"garbage-{number}")
            self.assertEqual(lease["metadata"]["annotations"]["note"], "kept")
            self.assertEqual(lease["spec"]["holderIdentity"], f"g{number}")

    @pytest.mark.timed
    def test_a_holder_of_an_older_time_is_waited_out(self):
        self.put_lease("old", {"holderIdentity": "x", "leaseDurationSeconds": 3, "renewTime": "1999-01-01T00:00:00.000000Z"})
        began = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        _, events = self.candidate("old", "a")
        event = wait_for(lambda: self.saw(events, "started_leading"), "a to lead")
        self.assertGreater(event["boottime_ns"] - began, 3_000_000_000, "by our receipt, not by its stamp")
