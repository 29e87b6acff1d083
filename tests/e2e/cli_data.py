"""A worker keeps its time to stop, and `pod-has-data` is read and ignored. tests/unit/run/test_data.c has the times."""
import json
import shutil
import subprocess

import pytest
from e2e.cli_world import LEASEHOLD, PATIENCE, Workers
from e2e.live_world import CLAIM, IMAGE, open_namespace, workload
from support.process import wait_for

VARIABLE = "LEASEHOLD_POD_HAS_DATA"
REDIS = shutil.which("redis-check-rdb")  # Debian's redis-server is a link to this program, in a package that would start a server
WITH_DATA = workload(pod={"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]},
                     container={"volumeMounts": [{"name": "data", "mountPath": "/data"}]})
WRITES = 1000


@pytest.fixture
def here(tmp_path):
    with open_namespace(tmp_path) as namespace:
        yield namespace


@pytest.mark.parametrize("option", ["--pod-has-data", "--pod-has-data=no"])
def test_inject_ignores_the_option(here, option):
    done, plain = (here.call([WITH_DATA], "inject", "app.yaml", IMAGE, *words) for words in ([option], []))
    assert (done.returncode, done.stdout) == (0, plain.stdout)


def test_the_pod_of_preflight_lacks_the_volume(here):
    done = here.call([WITH_DATA, CLAIM], "preflight", "app.yaml", IMAGE)
    assert done.returncode == 0, done.stderr
    assert "persistentVolumeClaim" not in done.stdout


class Variable(Workers):
    def test_run_and_doctor_accept_only_yes_or_no(self):
        for words in (("run", "g", "--", "true"), ("doctor", "g")):
            done = self.leasehold(*words, env={**self.environment, VARIABLE: "logs"})
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"{VARIABLE} is 'logs', but must be yes or no", done.stderr)

    def test_the_option_the_variable_and_the_key_are_ignored(self):
        (self.folder / "settings").write_text("pod-has-data = yes\n")
        for words, variables in ((["--pod-has-data"], {}), ([], {VARIABLE: "yes"}), (["--config", self.folder / "settings"], {})):
            done = self.leasehold("run", "g", *words, "--", "true", env=self.environment | variables)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotRegex(done.stderr, "(?i)has.data")

    def test_no_help_lists_the_option(self):
        for command in ("run", "doctor", "inject", "preflight"):
            self.assertNotIn("pod-has-data", self.leasehold(command, "--help=all").stdout)

    def test_commands_inside_the_worker_are_not_disturbed(self):
        script = '"$0" status g && "$0" run inner -- true'
        done = self.leasehold("run", "g", "--", "sh", "-c", script, LEASEHOLD, env={**self.environment, VARIABLE: "yes"})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertNotIn(VARIABLE, done.stderr)


class DefaultLease(Workers):
    def test_it_grows_with_the_time_to_stop(self):
        self.use_default_times()
        for group, (options, seconds) in enumerate((([], 37), (["--drain-timeout=30s"], 42), (["--stop-timeout=4s"], 15))):
            done = self.leasehold("run", f"g{group}", *options, "--", LEASEHOLD, "status", f"g{group}", "-o", "json")
            self.assertEqual(json.loads(done.stdout)["lease_duration_s"], seconds)

    @pytest.mark.timed
    def test_an_outage_gives_more_than_four_seconds(self):
        self.times = ("--renew-deadline=2s", "--retry-period=500ms")
        self.run_worker("a", "sh", "-c", "trap 'sleep 5; : >saved; exit' TERM; : >works; sleep 600 & wait", cwd=self.folder)
        wait_for((self.folder / "works").exists, "the worker")
        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: any(event["event"] == "stopped_leading" for event in self.events("a")), "the end of the term")
        self.assertTrue((self.folder / "saved").exists())


@pytest.mark.timed
@pytest.mark.skipif(not REDIS, reason="needs redis-tools")
class Redis(Workers):
    def ask(self, *words):
        done = subprocess.run(["redis-cli", "-s", "socket", *words], cwd=self.folder, capture_output=True, text=True, timeout=PATIENCE, check=False)
        return done.stdout.strip()

    def starts(self):
        return (self.folder / "redis.log").read_text().count("Redis is starting")

    def start_with_default_lease(self):
        self.times = ()

        (self.folder / "redis-server").symlink_to(REDIS)
        (self.folder / "redis.log").touch()
        self.run_worker("a", self.folder / "redis-server", "--port", "0", "--unixsocket", "socket", "--logfile", "redis.log", cwd=self.folder)

    def await_start(self, number):
        wait_for(lambda: self.starts() >= number and self.ask("PING") == "PONG", f"start {number} of Redis")

    def test_an_outage_loses_no_acknowledged_write(self):
        self.start_with_default_lease()
        self.await_start(1)
        self.assertEqual(self.leasehold("resign", "g").returncode, 0)  # Redis is empty, so it stops at once
        self.await_start(2)

        # With 100 ms for each key, a save takes 1.5 s.
        self.assertEqual(self.ask("MSET", *(f"key-{i // 2}" for i in range(28))), "OK")
        self.assertEqual(self.ask("CONFIG", "SET", "rdb-key-save-delay", "100000"), "OK")
        self.assertEqual(self.ask("-r", str(WRITES), "INCR", "acknowledged").split()[-1], str(WRITES))

        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: [event["event"] for event in self.events("a")].count("stopped_leading") == 2, "the end of the second term")
        self.request("DELETE", "/leasehold/faults")
        self.await_start(3)
        self.assertEqual(self.ask("GET", "acknowledged"), str(WRITES))
