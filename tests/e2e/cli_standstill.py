"""A paused virtual machine, as `run` sees it afterwards: only the hardware clock has gone on. A file stands in for that clock."""
import subprocess
import time

import pytest
from e2e.cli_world import LEASEHOLD, STAMPER, Workers
from support.process import is_alive, wait_for

WITH_CLOCK = ("unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" /sys/class && exec "$@"')


class Standstill(Workers):
    def setUp(self) -> None:
        super().setUp()
        if subprocess.run([*WITH_CLOCK, self.folder, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("this user may not mount")
        self.clock, self.log = self.folder / "rtc/rtc0/since_epoch", self.folder / "log"
        self.clock.parent.mkdir(parents=True)
        self.clock.touch()
        self.set_clock(0)

    def set_clock(self, seconds: int) -> None:
        with self.clock.open("r+") as file:
            file.write(f"{1_800_000_000 + seconds}\n")

    def lead(self, *flags: str) -> int:
        """Returns the PID of the worker."""
        with self.log.open("w") as stderr:
            self.spawn(*WITH_CLOCK, self.folder, LEASEHOLD, "run", "g", *flags, "--", STAMPER, self.folder / "a.stamps", stderr=stderr)
        worker = self.works("a")[1]
        self.await_renewal()
        return worker

    def await_renewal(self) -> None:
        before = self.lease("g")["spec"]["renewTime"]
        wait_for(lambda: self.lease("g")["spec"]["renewTime"] != before, "a renewal")

    def outage(self) -> None:
        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: "answers 503" in self.log.read_text(), "the outage")

    def test_an_expired_lease_ends_the_work(self) -> None:
        worker = self.lead(*self.times)
        self.outage()
        self.set_clock(601)
        wait_for(lambda: "the worker was ended" in self.log.read_text(), "the end of the worker")
        self.assertIn("killed the worker", self.log.read_text())
        wait_for(lambda: "probably paused" in self.log.read_text(), "the cause")  # the elector logs it after it has ordered the kill
        self.request("DELETE", "/leasehold/faults")
        self.assertNotEqual(self.works("a", self.stamps("a")[-1][0])[1], worker)

    @pytest.mark.timed
    def test_a_clock_that_is_set_or_a_short_pause_costs_nothing(self) -> None:
        worker = self.lead("--lease-duration", "60s", "--renew-deadline", "40s", "--renew-interval", "2s")
        self.set_clock(3600)
        self.await_renewal()
        self.outage()
        for seconds in (3650, -3600):
            self.set_clock(seconds)
            time.sleep(1)  # two looks
        self.assertTrue(is_alive(worker), self.log.read_text())
        self.request("DELETE", "/leasehold/faults")  # or the run waits to release its lease
