"""`run --once-every`: the same cron line on several machines runs its job on one of them, once for each tick."""
import datetime
import json
import os
import signal
import subprocess

import pytest
from e2e.cli_world import LEASEHOLD, LONG_FOR_CONFIGMAP, Workers
from support.process import alone, kill_at_one_blow, wait_for


class OnceEvery(Workers):
    def machine(self, identity: str, *flags: str, job: str = "sleep 0.3", every: str = "1h") -> subprocess.Popen[str]:
        """One start by cron. Each run of the job leaves a line."""
        script = f"echo {identity} >>{self.folder}/runs; {job}"
        # A repeated option gets a warning.
        times = [f"{name}={value}" for name, value in zip(self.times[::2], self.times[1::2]) if name not in flags]
        process: subprocess.Popen[str] = self.spawn(LEASEHOLD, "run", "nightly", "--once-every", every, "--identity", identity, *times, *flags,
                                                    "--", "sh", "-c", script, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return process

    def runs(self) -> list[str]:
        path = self.folder / "runs"
        return path.read_text().split() if path.exists() else []

    def note(self, hours: float) -> None:
        """Moves the last run into the past or the future."""
        key = "leasehold.dev/tick"
        start = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=hours)
        text = json.dumps({"start": start.strftime("%Y-%m-%dT%H:%M:%S.%fZ"), "nonce": "5f"})
        self.request("PATCH", "/apis/coordination.k8s.io/v1/namespaces/default/leases/nightly", {"metadata": {"annotations": {key: text}}},
                     "application/merge-patch+json")

    def ends(self, process: subprocess.Popen[str], status: int, says: str = "") -> None:
        lines = process.communicate(timeout=60)[0].splitlines()
        said = "\n".join(line for line in lines if "reachable" not in line)  # on a busy machine, the server may answer late
        self.assertTrue(says in said if says else not said, said)
        self.assertEqual(process.returncode, status, said)

    def gated(self, identity: str, *flags: str, before: str = "") -> subprocess.Popen[str]:
        """A job that has begun, and succeeds when the file `gate` exists."""
        process = self.machine(identity, *flags, job=f"{before} until test -e {self.folder}/gate; do sleep 0.05; done")
        wait_for(lambda: identity in self.runs(), "the job")
        return process

    def standby(self, identity: str, *flags: str) -> subprocess.Popen[str]:
        """A start that has seen the holder."""
        process = self.machine(identity, *flags, "--events", f"{self.folder}/{identity}.events", "-o", "json")
        wait_for(lambda: self.events(identity), "the standby")
        return process

    def renewals(self, count: int) -> None:
        seen: set[str] = set()

        def enough() -> bool:
            seen.add(self.lease("nightly")["spec"]["renewTime"])
            return len(seen) > count
        wait_for(enough, "renewals")

    def last_run(self, *flags: str) -> list[object]:
        row = json.loads(self.leasehold("status", "nightly", "-o", "json", *flags).stdout)
        return [row[f"last_run_{name}"] for name in ("by", "result", "status", "forced")]

    @pytest.mark.timed
    def test_a_shortened_outlive_gets_a_warning(self) -> None:
        key, options = self.folder / "key", self.folder / "options"
        key.write_text("0123456789abcdef0123\n")
        options.write_text("outlive = 1h\n")
        self.put_lease("nightly", {})
        job = "--outlive-key-file", str(key), "--rerun", "--force"

        shortened = "--outlive 1h is shortened to 54s, so that the long lease fits into half of --once-every; set --outlive 54s"
        self.ends(self.machine("a", *job, "--outlive=1h", every="2m"), 0, shortened)
        self.ends(self.machine("a", *job, "--config", str(options), every="2m"), 0, shortened)
        self.environment["LEASEHOLD_OUTLIVE"] = "1h"
        self.ends(self.machine("a", *job, every="2m"), 0, shortened)
        output = self.machine("a", *job, every="2s", job="sleep 6").communicate(timeout=60)[0]  # longer than a leader waits for heirs
        self.assertIn("--outlive 1h has no effect: the long lease would not fit", output)
        self.assertNotIn("no other candidate promises", output)
        self.ends(self.machine("a", *job, "--outlive=54s", every="2m"), 0)
        self.ends(self.machine("a", *job, every="1d"), 0)
        self.assertEqual(len(self.runs()), 6)

    @pytest.mark.timed
    def test_the_log_has_the_shortened_outlive(self) -> None:
        key, log = self.folder / "key", self.folder / "log"
        key.write_text("0123456789abcdef0123\n")
        self.put_lease("nightly", {})
        with open(log, "w") as stderr:
            for identity in "ab":
                self.spawn(LEASEHOLD, "run", "nightly", "-v", *self.times, "--identity", identity, "--once-every=2m", "--rerun", "--outlive=1h",
                           "--outlive-key-file", key, "--", "sleep", "600", stderr=stderr)
        wait_for(lambda: "the work can go on for 54s" in log.read_text(), log.read_text)
        self.assertEqual(self.lease("nightly")["spec"]["leaseDurationSeconds"], 60)
        self.assertIn("if its heirs die with it, nobody leads for 1m", log.read_text())

    def test_one_of_three_runs_the_job_and_nobody_gets_mail(self) -> None:
        for tick in (1, 2):
            machines = [self.machine(f"m{i}", job="true") for i in range(3)]
            late = self.machine("late")
            for process in (*machines, late):
                self.ends(process, 0)
            self.assertEqual(len(self.runs()), tick)
            self.note(hours=-1)

    def finishing(self, *flags: str) -> subprocess.Popen[str]:
        """A job that has exited. Its filter ends when the file `gate` exists."""
        job = "bash -c 'seq 3 > >(until test -e gate; do sleep 0.05; done; cat >filtered)'"
        process = self.machine("a", "-v", *flags, job=f"cd {self.folder}; {job}")
        assert process.stdout
        next(line for line in process.stdout if "exited with status 0" in line)
        return process

    def test_a_job_has_succeeded_only_when_its_filter_has_finished(self) -> None:
        process = self.finishing()
        self.renewals(2)
        self.assertEqual(self.last_run()[:2], ["a", "running"])
        self.ends(self.machine("b"), 0)
        (self.folder / "gate").touch()
        process.communicate(timeout=60)
        self.assertEqual((process.returncode, (self.folder / "filtered").read_text(), self.runs()), (0, "1\n2\n3\n", ["a"]))
        self.assertEqual(self.last_run(), ["a", "succeeded", 0, False])

    def test_a_check_does_not_cut_the_filter(self) -> None:
        """The check fails as soon as the job has exited. On a busy machine, single checks also fail before that, by their time limit."""
        job = f"cd {self.folder}; touch works; (until test -e gate; do sleep 0.05; done; touch filtered) & until test -e exit; do sleep 0.05; done"
        check = f"cd {self.folder}; test ! -e gone"
        process = self.machine("a", "-v", "--check", check, "--check-interval=100ms", "--check-failures=20", "--drain-timeout=100ms",
                               "--stop-timeout=100ms", job=job)
        wait_for((self.folder / "works").exists, "the job")
        (self.folder / "exit").touch()
        assert process.stdout
        next(line for line in process.stdout if "exited with status 0" in line)
        self.renewals(1)
        (self.folder / "gone").touch()
        self.renewals(10)
        (self.folder / "gate").touch()
        process.communicate(timeout=60)
        self.assertTrue((self.folder / "filtered").exists(), "the filter was cut")

    def is_stopped_as_unhealthy(self, status: int, *flags: str) -> None:
        """The job exits with 0 at the stop signal."""
        process = self.machine("a", *flags, job=f"trap 'exit 0' TERM; touch {self.folder}/hangs; sleep 600 & wait")
        self.ends(process, status, "counts as interrupted despite its status 0")
        self.ends(self.machine("b"), 75, "by a was interrupted")

    def test_a_job_that_its_check_stops_has_not_succeeded(self) -> None:
        self.is_stopped_as_unhealthy(75, "--check", f"test ! -e {self.folder}/hangs", "--check-interval=1s", "--check-failures=2")

    def test_a_job_that_its_probe_stops_has_not_succeeded(self) -> None:
        probe = {"exec": {"command": ["test", "!", "-e", f"{self.folder}/hangs"]}, "periodSeconds": 1, "timeoutSeconds": 60, "failureThreshold": 1}
        self.is_stopped_as_unhealthy(1, "--liveness-probe", json.dumps(probe))

    @pytest.mark.timed(long_lease=True)
    def test_a_forced_run_leaves_its_background_processes_a_quarter_of_the_interval(self) -> None:
        """Half the interval would be 6 s."""
        process = self.machine("a", "--force", "--stop-timeout=100ms", job="sleep 600 &", every="12s")
        said = process.communicate(timeout=60)[0]
        self.assertRegex(said, "background processes [0-3] s after its exit")
        self.assertEqual(process.returncode, 0, said)

    def is_cut_off(self, process: subprocess.Popen[str]) -> None:
        """An outage stops it, and --rerun repeats it."""
        self.fault(action="refuse", code=503)
        self.ends(process, 75, "counts as interrupted despite its status 0")
        self.request("DELETE", "/leasehold/faults")
        self.assertEqual((self.machine("b", "--rerun").wait(60), self.runs()), (0, ["a", "b"]))

    @pytest.mark.timed
    def test_a_job_that_exits_with_0_when_an_outage_stops_it_is_repeated(self) -> None:
        process = self.machine("a", "--rerun", job=f"trap 'exit 0' TERM; touch {self.folder}/trap; sleep 600 & wait")
        wait_for((self.folder / "trap").exists, "the trap")
        self.is_cut_off(process)

    @pytest.mark.timed
    def test_a_job_whose_filter_an_outage_cuts_is_repeated(self) -> None:
        self.is_cut_off(self.finishing("--rerun"))

    def test_the_advice_for_a_hanging_job_needs_no_permission(self) -> None:
        """The Role in docs/jobs.md forbids `resign`."""
        hanging = self.gated("a")
        self.ends(self.machine("b", "--force"), 75, "still goes on; if it hangs, send TERM to `leasehold run` on its machine")
        hanging.terminate()
        hanging.communicate(timeout=60)
        self.assertEqual(self.last_run()[:2], ["a", "interrupted"])

    def test_a_machine_that_catches_up_repeats_a_run_and_displaces_the_next(self) -> None:
        """docs/jobs.md warns of anacron and Persistent=true for this reason."""
        self.ends(self.machine("a"), 0)
        self.note(hours=-0.7)
        self.ends(self.machine("late"), 0)
        self.note(hours=-0.3)
        self.ends(self.machine("a"), 0, "out of step")
        self.assertEqual(self.runs(), ["a", "late"])

    @pytest.mark.timed
    def test_a_job_that_takes_longer_than_the_interval_is_not_started_again(self) -> None:
        first = self.machine("a", job="sleep 1000")
        wait_for(self.runs, "the job")
        self.renewals(7)  # more than half of the next start's interval
        self.ends(self.machine("b", every="6s"), 75, "by a still goes on")
        self.ends(self.machine("c", "--force"), 75, "by a still goes on")
        self.assertEqual(self.runs(), ["a"])
        first.send_signal(signal.SIGTERM)

    @pytest.mark.timed
    def test_a_machine_dies_in_the_middle(self) -> None:
        repeats = self.machine("a", "--rerun", job="sleep 1000")
        wait_for(self.runs, "the job")
        skips, reruns = self.machine("b"), self.machine("c", "--rerun")
        self.assertEqual((skips.communicate(timeout=60)[0], skips.returncode), ("", 0))
        self.assertIsNone(reruns.poll())
        kill_at_one_blow(repeats.pid)
        self.assertIn(self.machine("d").wait(60), (0, 75), "it sees the repetition, or the end of the lease")
        self.assertIn("by a has not recorded its end", reruns.communicate(timeout=60)[0])
        self.assertEqual((reruns.returncode, self.runs()), (0, ["a", "c"]))
        self.assertEqual((self.machine("e", "--rerun").wait(60), self.runs()), (0, ["a", "c"]))
        self.note(hours=-1)
        self.assertEqual((self.machine("f").wait(60), self.runs()), (0, ["a", "c", "f"]))

    @pytest.mark.timed
    def test_the_retry_of_a_killed_job_fails(self) -> None:
        kill_at_one_blow(self.gated("a").pid)
        self.ends(self.machine("b"), 75, "by a has not recorded its end")
        self.assertEqual(self.runs(), ["a"])

    def test_term_does_not_turn_that_retry_into_a_success(self) -> None:
        kill_at_one_blow(self.gated("a").pid)
        retry = self.standby("b")
        retry.terminate()
        self.ends(retry, 75, "asked to exit")

    def test_a_run_that_term_interrupts_is_repeated(self) -> None:
        first = self.gated("a")
        first.terminate()
        self.ends(first, 143, "asked to exit")
        self.ends(self.machine("b"), 75, "by a was interrupted")
        self.ends(self.machine("c", "--rerun"), 0)
        self.assertEqual(self.runs(), ["a", "c"])

    def test_a_job_that_gives_up_at_term_is_repeated(self) -> None:
        first = self.machine("a", "--rerun", job=f"trap 'exit 0' TERM; touch {self.folder}/trap; sleep 600 & wait")
        wait_for((self.folder / "trap").exists, "the trap")
        second = self.standby("b", "--rerun")
        first.terminate()
        self.ends(first, 75, "has to ignore the stop signal")
        self.assertEqual((second.wait(60), self.runs()), (0, ["a", "b"]))

    def test_the_replacement_of_a_pod_waits_for_the_result(self) -> None:
        self.environment["POD_NAME"] = "nightly-29000000-x7k2p"
        deleted = self.gated("a")
        self.environment["POD_NAME"] = "nightly-29000000-m4q9z"
        replacement = self.standby("b")
        self.environment["POD_NAME"] = "other-29000000-m4q9z"
        self.ends(self.machine("c"), 0)
        self.renewals(2)
        deleted.terminate()
        self.ends(replacement, 75, "by a was interrupted")

    @pytest.mark.skipif(os.getuid() != 0 or not alone(), reason="needs root, and namespaces")
    def test_a_host_name_shows_a_job_only_in_a_pod(self) -> None:
        for variables, job in (({}, None), ({"KUBERNETES_SERVICE_HOST": "127.0.0.1"}, "web-")):
            subprocess.run(["unshare", "--uts", "sh", "-c", 'echo web-node1 >/proc/sys/kernel/hostname; exec "$@"', "-", LEASEHOLD, "run", "nightly",
                            *self.times, "--once-every=1h", "--force", "--", "true"], env=self.environment | variables, check=True)
            note = json.loads(self.lease("nightly")["metadata"]["annotations"]["leasehold.dev/tick"])
            self.assertEqual(note["forced"].get("job"), job)

    def test_the_success_is_recorded_while_a_stray_process_lives(self) -> None:
        process = self.machine("a", job="sleep 600 &")
        wait_for(self.runs, "the job")
        wait_for(lambda: self.last_run()[1] == "succeeded", "the result")
        self.assertIsNone(process.poll())

    @pytest.mark.timed
    def test_a_job_whose_stray_process_an_outage_ends_is_not_repeated(self) -> None:
        process = self.succeeds_in_an_outage("--rerun", before="sleep 600 &")
        assert process.stdout
        next(line for line in process.stdout if "stopping the job's background processes" in line)
        self.request("DELETE", "/leasehold/faults")
        self.assertEqual((process.wait(60), self.machine("b", "--rerun").wait(60), self.runs()), (0, 0, ["a"]))

    def succeeds_in_an_outage(self, *flags: str, before: str = "") -> subprocess.Popen[str]:
        process = self.gated("a", *flags, before=before)
        self.fault(action="refuse", code=503)
        (self.folder / "gate").touch()
        return process

    @pytest.mark.timed
    def test_a_success_is_recorded_after_an_outage(self) -> None:
        first = self.succeeds_in_an_outage("--rerun")
        self.assertRaises(subprocess.TimeoutExpired, first.wait, 5)
        self.request("DELETE", "/leasehold/faults")
        self.assertEqual(first.wait(60), 0)
        self.ends(self.machine("b", "--rerun"), 0)
        self.assertEqual(self.runs(), ["a"])

    @pytest.mark.timed
    def test_a_success_that_cannot_be_recorded_is_reported(self) -> None:
        self.ends(self.succeeds_in_an_outage(), 0, "has succeeded, but this could not be recorded")

    def test_term_ends_the_wait_for_the_server(self) -> None:
        first = self.succeeds_in_an_outage("--rerun", "-v")
        assert first.stdout
        next(line for line in first.stdout if "exited with status 0" in line)
        first.terminate()
        self.assertEqual(first.wait(60), 0)

    def test_only_the_start_that_runs_the_job_cleans_up(self) -> None:
        flags = ("--cleanup-timeout", "1m", "--cleanup", f"echo cleanup >>{self.folder}/runs")
        first = self.gated("a", *flags)
        self.ends(self.machine("b", *flags), 0)
        (self.folder / "gate").touch()
        self.assertEqual((first.wait(60), self.runs()), (0, ["cleanup", "a", "cleanup"]))

    def test_a_failure_is_shown_and_a_forced_run_mends_it(self) -> None:
        for lock in ("--lock=lease", "--lock=configmap"):
            flags = (lock, *LONG_FOR_CONFIGMAP)
            self.ends(self.machine("a", *flags, job="exit 7"), 7)
            self.ends(self.machine("b", *flags, "--rerun", every="7d"), 7, "by a has failed with status 7")
            self.ends(self.machine("b", *flags, "--skipped-status", "9"), 9, "has failed")
            self.assertEqual(self.last_run(lock), ["a", "failed", 7, False])
            self.assertRegex(self.leasehold("status", lock, "-A", "-o", "wide").stdout, r"LAST-RUN +RESULT\n.* failed\(7\)\n")
            self.ends(self.machine("c", *flags, "--force"), 0)
            self.assertEqual(self.last_run(lock), ["c", "succeeded", 0, True])
        self.assertEqual(self.runs(), ["a", "c"] * 2)

    def test_a_forced_run_does_not_swallow_the_scheduled_one(self) -> None:
        forced, scheduled = self.gated("a", "--force"), self.standby("b")
        self.renewals(2)
        (self.folder / "gate").touch()
        self.assertEqual((forced.wait(60), scheduled.wait(60), self.runs()), (0, 0, ["a", "b"]))
        self.ends(self.machine("c", "--skipped-status", "255"), 255)
        self.ends(self.machine("c", "--skipped-status", "0"), 0)
        self.ends(self.machine("c", "--skipped-status", "256"), 2, "must be a number")

    def test_starts_that_are_out_of_step_are_reported(self) -> None:
        self.assertEqual(self.machine("a").wait(60), 0)
        self.note(hours=-10 / 60)
        self.ends(self.machine("b", every="25m"), 0, "out of step")

    def test_a_job_that_a_signal_kills_is_logged(self) -> None:
        self.ends(self.machine("a", job="kill -KILL $$"), 137, "ended by signal 9")
        self.assertEqual(self.last_run(), ["a", "failed", 137, False])

    def test_a_clock_is_wrong(self) -> None:
        self.assertEqual(self.machine("a").wait(60), 0)
        self.note(hours=9)
        second = self.machine("b")
        self.assertIn("a clock is wrong", second.communicate(timeout=60)[0])
        self.assertEqual((second.returncode, self.runs()), (75, ["a"]))

    @pytest.mark.timed
    def test_nobody_could_run_it(self) -> None:
        self.fault(action="refuse", code=500)
        machine = self.machine("a", every="4s")
        self.assertIn("could not lead within half of --once-every", machine.communicate(timeout=60)[0])
        self.assertEqual((machine.returncode, self.runs()), (75, []))
