"""Which worker counts as starting, and the grace period that `inject` gives its Pod. supervisor_starting.py has the times."""
import re

import pytest
from e2e.cli_inject import IMAGE, call, inject
from e2e.cli_inject_behaviour import deployment
from e2e.cli_vitals import probe
from e2e.cli_world import LEASEHOLD, Workers
from support.process import wait_for

WITHHELD = "may still be starting"
APP = "trap 'echo saved; exit' TERM; echo works; while :; do sleep 0.05; done"
MIGRATE = "echo migrating; until [ -e go ]; do sleep 0.05; done; echo migrated"


def grace_of(output):
    (seconds,) = re.findall(r"terminationGracePeriodSeconds: (\d+)", output)
    return int(seconds)


@pytest.mark.parametrize(("options", "seconds"), [
    ((), 70), (("--signal-group",), 40), (("--drain-timeout=1h",), 4210),
    (("--drain-timeout=1h", probe("startup", "true", timeoutSeconds=1, periodSeconds=9, failureThreshold=10)), 4311),
])
def test_the_pod_has_time_for_both_periods(options, seconds):
    output = call(IMAGE, *options, text=deployment()).stdout
    assert grace_of(output) == seconds
    assert inject(text=output) == output


def test_a_pod_with_one_period_gets_the_second_once():
    output = inject(text=deployment())
    assert "--drain-timeout=30s" in output
    assert inject(text=output.replace("terminationGracePeriodSeconds: 70", "terminationGracePeriodSeconds: 40")) == output


class Starting(Workers):
    def lead(self, script, *flags):
        with open(self.folder / "log", "w") as log:
            self.process = self.spawn(LEASEHOLD, "run", "g", *self.times, "--drain-timeout=10m", *flags, "--", "sh", "-c", script, APP,
                                      cwd=self.folder, stdout=log, stderr=log)

    def log(self):
        return (self.folder / "log").read_text()

    def says(self, words):
        wait_for(lambda: words in self.log(), lambda: f"'{words}' in {self.log()}")

    def await_end(self):
        wait_for(lambda: self.process.poll() is not None, self.log)

    def test_a_migration_finishes(self):
        self.lead(f'{MIGRATE} && exec sh -c "$0"', "--in-application")
        self.says("migrating")
        self.process.terminate()
        self.says(WITHHELD)
        (self.folder / "go").touch()
        self.await_end()
        self.assertRegex(self.log(), "(?s)migrated.*saved")

    def test_only_under_inject_and_for_cmd_alone(self):
        for flags in (), ("--in-application", "--signal-group"):
            self.lead(MIGRATE, *flags)
            self.says("migrating")
            self.process.terminate()
            self.await_end()
            self.assertNotIn(WITHHELD, self.log())

    def test_the_first_kind_of_probe_decides_even_after_the_request(self):
        kinds = "startup", "readiness", "liveness"
        for first, kind in enumerate(kinds):
            deciding = probe(kind, "sh", "-c", "echo >>tries; test -e go", failureThreshold=600)
            self.lead('sh -c "$0"; :', "--in-application", deciding, *(probe(later, "true") for later in kinds[first + 1:]))
            self.says("works")
            wait_for(lambda: (self.folder / "tries").exists() and len((self.folder / "tries").read_text()) > 2, "some attempts")
            self.process.terminate()
            self.says(WITHHELD)
            (self.folder / "go").touch()
            self.await_end()
            self.assertIn("saved", self.log())
            for name in "go", "tries":
                (self.folder / name).unlink()

    def test_the_next_worker_starts_anew(self):
        self.lead('sh -c "$0"; :', "--in-application", probe("readiness", "test", "!", "-e", "second"))
        self.says("passes its readiness probe")
        (self.folder / "second").touch()
        self.spawn(LEASEHOLD, "resign", "g")
        wait_for(lambda: self.log().count("works\n") == 2, self.log)
        self.process.terminate()
        self.says(WITHHELD)
        (self.folder / "second").unlink()
        self.await_end()
