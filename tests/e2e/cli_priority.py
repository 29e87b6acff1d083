"""`run --priority`: the candidate that should lead takes over by a planned handover, and never back and forth."""
import subprocess
import time

import pytest
from e2e.cli_world import Workers
from support.process import wait_for

LEASE = ("--lease-duration", "3s", "--renew-deadline", "2s", "--retry-period", "500ms")


class Priority(Workers):
    def work(self, identity: str, *flags: str) -> subprocess.Popen[bytes]:
        process: subprocess.Popen[bytes] = self.run_worker(identity, flags=(*LEASE, *flags), stderr=subprocess.DEVNULL)
        return process

    def terms(self, identity: str) -> int:
        return len([event for event in self.events(identity) if event["event"] == "started_leading"])

    @pytest.mark.timed
    def test_the_preferred_candidate_leads_when_it_is_there(self) -> None:
        self.work("low")
        self.works("low")
        high = self.work("high", "--priority", "zone-a=10,zone-b=5", "--place", "zone-a")
        self.works("high")
        self.work("middle", "--priority", "5")  # not earlier: if it took over first, the next takeover would come only after 16 leases
        time.sleep(8)  # longer than a candidate must be ready: nobody else wants to lead
        self.assertEqual([self.terms(name) for name in ("low", "middle", "high")], [1, 0, 1])
        killed_at = self.stamps("high")[-1][0]
        high.kill()
        self.works("middle", killed_at)  # the next in order, although both waited for the lease
        self.assertEqual(self.terms("low"), 1)
        self.assert_no_overlap("low", "middle", "high")

    @pytest.mark.timed
    def test_an_operator_can_send_the_leader_away(self) -> None:
        self.work("high", "--priority", "10", "--retry-period=1500ms", "--renew-interval=500ms")  # low has one retry period to take over
        self.works("high")
        self.work("low")
        wait_for(lambda: any(event["event"] == "new_leader" for event in self.events("low")), "low")
        self.assertEqual(self.leasehold("resign", "g").returncode, 0)
        self.works("low")
        time.sleep(8)
        self.assertEqual([self.terms("high"), self.terms("low")], [1, 1])

    def test_bad_input(self) -> None:
        for value in ("-1", "many", "a=1,2"):
            result = self.leasehold("run", "g", f"--priority={value}", "--", "true")
            self.assertEqual(result.returncode, 2, result.stderr)
            self.assertIn("from 0 to 1000", result.stderr)
