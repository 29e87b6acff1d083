"""`--outlive` with a key file: the work goes on while the API server is away, and there is still only one worker."""
import json
import subprocess
import time

import pytest
from e2e.cli_world import LEASEHOLD, Workers
from support.process import kill_at_one_blow, wait_for

LEASE = 5


class Outlive(Workers):
    def setUp(self) -> None:
        super().setUp()
        self.key = self.folder / "key"
        self.key.write_text("0123456789abcdef0123\n")

    def flags(self) -> tuple[str, ...]:
        return "--outlive", "1m", "--outlive-key-file", str(self.key), "--lease-duration", f"{LEASE}s", "--kubernetes-events"

    def work(self, *identities: str) -> list[subprocess.Popen[bytes]]:
        """The first one leads, and the others are its heirs."""
        self.put_lease("g", {})
        processes = []
        for identity in identities:
            processes.append(self.run_worker(identity, flags=(*self.flags(), "--user-agent", f"candidate-{identity}")))
            wait_for(lambda: self.lease("g")["spec"].get("holderIdentity"), "a holder")
        wait_for(lambda: self.heirs() == min(len(identities) - 1, 2), "the heirs")
        return processes

    def heirs(self) -> int:
        return len(json.loads(self.lease("g")["metadata"]["annotations"]["leasehold.dev/term"]).get("heirs", []))

    def work_without_the_server(self) -> None:
        """The leader a is cut off, and works by the promises of b. So far b could not read the lock either, or it would have given a up."""
        self.work("a", "b")
        self.works("a")
        self.fault(action="refuse", code=500, user_agent="candidate-a")
        rule = self.fault(action="refuse", code=500, user_agent="candidate-b", verb="get")["rules"][-1]["id"]
        time.sleep(LEASE + 1)
        self.works("a", time.clock_gettime_ns(time.CLOCK_BOOTTIME))
        self.request("DELETE", f"/leasehold/faults/{rule}")

    @pytest.mark.timed
    def test_the_worker_goes_on_without_the_server(self) -> None:
        self.work("a", "b", "c")
        self.works("a")
        rule = self.fault(action="refuse", code=500)["rules"][0]["id"]
        began = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        time.sleep(3 * LEASE)
        self.assertTrue(self.works("a", began + 2 * LEASE * 10**9))
        self.request("DELETE", f"/leasehold/faults/{rule}")
        wait_for(lambda: self.lease("g")["spec"]["holderIdentity"] == "a", "the holder")
        self.assertEqual(self.stamps("b") + self.stamps("c"), [])
        wait_for(lambda: any("a worked on for 1" in event["message"] for event in self.request("GET", "/api/v1/namespaces/default/events")["items"]),
                 "the Event about the outage")

    @pytest.mark.timed
    def test_an_heir_takes_over_after_the_short_lease(self) -> None:
        a, b = self.work("a", "b")
        self.works("a")
        kill_at_one_blow(a.pid)
        died = time.monotonic()
        self.works("b")
        self.assertLess(time.monotonic() - died, 4 * LEASE)
        self.assert_no_overlap("a", "b")

    @pytest.mark.timed
    def test_a_leader_that_is_cut_off_stops_if_it_is_asked_to_hand_over(self) -> None:
        self.work_without_the_server()
        self.spawn(LEASEHOLD, "resign", "g", stderr=subprocess.DEVNULL)
        wait_for(lambda: "leasehold.dev/handover" in self.lease("g")["metadata"]["annotations"], "the request")
        time.sleep(LEASE + 1)
        over = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        time.sleep(1)
        self.assertLess(self.stamps("a")[-1][0], over)

    @pytest.mark.timed
    def test_a_leader_without_its_heir_stops_in_time(self) -> None:
        a, b = self.work("a", "b")
        self.works("a")
        rule = self.fault(action="refuse", code=500)["rules"][0]["id"]
        time.sleep(LEASE)
        kill_at_one_blow(b.pid)
        time.sleep(LEASE)
        over = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        time.sleep(1)
        self.assertLess(self.stamps("a")[-1][0], over)
        self.request("DELETE", f"/leasehold/faults/{rule}")
        self.works("a", over)

    @pytest.mark.timed
    def test_an_operator_ends_the_long_lease_after_a_disaster(self) -> None:
        dead = self.work("a", "b", "c")
        self.works("a")
        self.assertEqual(self.leasehold("status", "g").stderr, "")
        warning = f"but the leader has lease-duration {LEASE}s and outlive"
        self.assertIn(warning, self.leasehold("doctor", "g").stdout)
        self.assertNotIn(warning, self.leasehold("doctor", "g", *self.flags()).stdout)
        for process in dead:
            kill_at_one_blow(process.pid)
        time.sleep(LEASE)
        for flags in ((), ("--observe",)):
            seen = self.leasehold("status", "g", "-o", "json", *flags)
            self.assertEqual((seen.returncode, json.loads(seen.stdout)["leader"]), (0, "a"))
            self.assertEqual(set(json.loads(seen.stdout)["heirs"]), {"b", "c"})
            self.assertRegex(seen.stderr, r"no renewal of g for \d+s; the work of a may go on until \d\d:\d\d:\d\d UTC by promises of its heirs [bc] and [bc]\n")
        self.assertEqual(self.leasehold("release", "g", "--holder-is-dead", "a").returncode, 0)
        self.run_worker("d", flags=self.flags())
        began = time.monotonic()
        self.works("d")
        self.assertLess(time.monotonic() - began, LEASE)

    @pytest.mark.timed
    def test_doctor_reports_heirs_on_the_machine_of_the_leader(self) -> None:
        def spread() -> list[dict[str, str]]:
            findings = map(json.loads, self.leasehold("doctor", "g", "-o", "json").stdout.splitlines())
            return [finding for finding in findings if finding["what"] == "spread"]

        _, b = self.work("a", "b")
        finding, = spread()
        self.assertRegex(finding["finding"], "^a and its heir b run on one machine: if it is lost, no worker runs for 1m7s$")
        self.assertIn("deleting the Pod of an heir", finding["advice"])
        b.terminate()
        wait_for(lambda: self.heirs() == 0, "a record without heirs")
        self.assertEqual(spread(), [])

    @pytest.mark.timed
    def test_a_leader_that_is_wrongly_declared_dead(self) -> None:
        """It is cut off from the server. Its heir is not, and promises nothing more before the lease is released."""
        self.work_without_the_server()
        self.assertEqual(self.leasehold("release", "g", "--holder-is-dead", "a").returncode, 0)
        self.works("b")
        self.assert_no_overlap("a", "b")

    @pytest.mark.timed
    def test_an_heir_with_a_silent_watch_learns_of_a_declared_death_in_time(self) -> None:
        self.work_without_the_server()
        self.fault(action="mute_watch", user_agent="candidate-b")
        self.assertEqual(self.leasehold("release", "g", "--holder-is-dead", "a").returncode, 0)
        released = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        self.works("b")
        self.assertLess(self.stamps("a")[-1][0], released)

    @pytest.mark.timed
    def test_both_locks_of_slot_0_have_the_same_heirs(self) -> None:
        def heirs_of(name: str) -> set[str]:
            notes = self.lease(name)["metadata"].get("annotations", {})
            return set(json.loads(notes.get("leasehold.dev/address", "{}")).get("heirs", []))

        self.put_lease("g", {})
        self.put_lease("g-0", {})
        for identity in "abcde":
            self.run_worker(identity, flags=(*self.flags(), "--slots=1"))
        wait_for(lambda: self.lease("g")["spec"].get("holderIdentity"), "a holder")
        wait_for(lambda: len(heirs_of("g") & heirs_of("g-0")) == 2, "the same two heirs")

    @pytest.mark.timed
    def test_a_slot_without_a_spare_candidate_warns_and_keeps_the_short_lease(self) -> None:
        self.put_lease("g", {})
        self.put_lease("g-0", {})
        log = self.folder / "a.log"
        with open(log, "w") as stderr:
            self.run_worker("a", flags=(*self.flags(), "--slots=1"), stderr=stderr)
        wait_for(lambda: "g-0: no other candidate promises to wait" in log.read_text(), log.read_text)
        self.assertEqual([self.lease(name)["spec"]["leaseDurationSeconds"] for name in ("g", "g-0")], [LEASE, LEASE])

    @pytest.mark.timed
    def test_the_warning_is_withdrawn_when_an_heir_arrives(self) -> None:
        self.put_lease("g", {})
        log = self.folder / "a.log"
        with open(log, "w") as stderr:
            self.run_worker("a", flags=self.flags(), stderr=stderr)
        wait_for(lambda: "no other candidate promises to wait" in log.read_text(), log.read_text)
        self.run_worker("b", flags=self.flags())
        wait_for(lambda: "the work can go on for" in log.read_text(), log.read_text)

    @pytest.mark.timed
    def test_a_new_key_counts_after_a_restart_of_each_candidate(self) -> None:
        def names() -> set[str]:
            return set(json.loads(self.leasehold("status", "g", "-o", "json").stdout).get("heirs", []))

        a, b = self.work("a", "b")
        self.works("a")
        self.key.write_text("another key of enough length\n")
        log = self.folder / "c.log"
        with open(log, "w") as stderr:
            self.run_worker("c", flags=self.flags(), stderr=stderr)
        time.sleep(LEASE + 1)
        self.assertEqual(names(), {"b"})
        self.assertNotRegex(log.read_text(), "key|heir|promise|long lease")

        b.terminate()
        wait_for(lambda: self.heirs() == 0, "a record without heirs")
        a.terminate()
        self.works("c")
        self.run_worker("d", flags=self.flags())
        wait_for(lambda: names() == {"d"}, "an heir with the new key")
        self.assert_no_overlap("a", "c")

    @pytest.mark.timed
    def test_a_job_keeps_the_short_lease(self) -> None:
        done = self.leasehold("run", "g", *self.flags(), "--once-every=1h", "--", "true")
        self.assertEqual(done.returncode, 0)
        self.assertIn("--outlive has no effect with a job without --rerun", done.stderr)

    @pytest.mark.timed
    def test_a_job_with_rerun_outlives(self) -> None:
        self.put_lease("g", {})
        for identity in "ab":
            self.run_worker(identity, flags=(*self.flags(), "--once-every=1h", "--rerun"))
            self.works("a")
        wait_for(lambda: self.heirs() == 1, "the heir")
        self.fault(action="refuse", code=500)
        self.works("a", time.clock_gettime_ns(time.CLOCK_BOOTTIME) + (LEASE + 1) * 10**9)

    def test_the_lock_is_not_created(self) -> None:
        self.use_default_times()
        run = self.spawn(LEASEHOLD, "run", "missing", "--outlive", "1m", "--outlive-key-file", self.key, "--", "true", stderr=subprocess.PIPE, text=True)
        self.assertIn("does not exist", run.stderr.readline())
