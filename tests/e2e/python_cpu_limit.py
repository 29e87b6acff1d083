"""exit-if-late in a container whose CPU limit other processes use up. It needs the environment of python_package.py."""
import subprocess
import sys

import pytest
from e2e.python_package import Package
from support import STAMPER
from support.cgroups import cpu_limit
from support.process import wait_for

pytestmark = pytest.mark.timed

BUSY_PROCESSES, MILLICORES = 32, 10
PATIENCE_S = 180
ENDLESS_WORK = """
import time, leasehold
def work(term):
    print("works", flush=True)
    time.sleep(3600)
with leasehold.Service(lease_duration=10, stop_timeout=4) as service:
    service.lead("reports", work)
"""


class CpuLimit(Package):
    def test_late_work_is_ended(self) -> None:
        out = self.folder / "out"
        with open(out, "w") as log:
            leader = self.spawn(sys.executable, "-c", ENDLESS_WORK, stdout=log, stderr=subprocess.STDOUT)
        wait_for(lambda: "works" in out.read_text(), "the work")
        busy = [self.spawn(STAMPER, "/dev/null", "--busy") for _ in range(BUSY_PROCESSES)]
        with cpu_limit([process.pid for process in (leader, *busy)], MILLICORES):
            self.fault(action="hang")
            wait_for(lambda: "ending this process" in out.read_text(), "the exit", PATIENCE_S)
        self.assertEqual(leader.wait(PATIENCE_S), 75)
