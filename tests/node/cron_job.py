"""The CronJob of docs/jobs.md under Kubernetes' controllers (`make node-test ONLY=cron_job`).

No story waits for the schedule. It moves the schedule into the past, and the controller catches up at once.
"""
import datetime
import json
import time

from page import Page
from place import PATIENCE_S, Object, Place, ensure, now
from support.process import wait_for

INTERVAL_S = 18  # Kubernetes would first retry after 10 s, which is more than half of this
DAY_S = 86400
INTERRUPTED = 75
SLOW_STOP_S = 300
SLOW_TO_STOP = """trap 'touch /opt/stopping' TERM
until test -e /opt/gate; do sleep 0.2; done
exit 1"""


class CronJob:
    """The manual's, by default with a short interval. Its job is `script`, and each run leaves a line."""

    def __init__(self, place: Place, script: str, interval_s: int = INTERVAL_S) -> None:
        self.place, self.began = place, datetime.datetime.now(datetime.UTC)
        page = Page(place, "docs/jobs.md")
        self.folder = page.folder
        (self.folder / "report").write_text(f"#!/bin/sh\nhostname >>/opt/runs\n{script}\n")
        (self.folder / "report").chmod(0o755)
        (self.folder / "runs").touch()

        (manifest,) = page.fences("A Kubernetes CronJob", "yaml")
        (self.object,) = place.parsed(manifest.replace("--once-every=5m", f"--once-every={interval_s}s"))
        self.object["spec"].update(schedule=self.hourly(minutes_ago=30), startingDeadlineSeconds=900)
        self.pod = self.object["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        self.pod["volumes"] = [{"name": "job", "hostPath": {"path": str(self.folder)}}]
        (self.container,) = self.pod["containers"]
        self.container["volumeMounts"] = [{"name": "job", "mountPath": "/opt"}]

    def hourly(self, minutes_ago: int) -> str:
        return f"{time.localtime(self.began.timestamp() - 60 * minutes_ago).tm_min} * * * *"

    def start(self) -> None:
        """Returns when the first run has begun."""
        self.place.apply("rbac.yaml")
        self.place.kubectl("create", "-f", "-", stdin=json.dumps(self.object))
        last = f"{self.began - datetime.timedelta(minutes=10):%Y-%m-%dT%H:%M:%SZ}"
        self.place.kubectl("patch", "cronjob/reports", "--subresource=status", "--type=merge", "-p", json.dumps({"status": {"lastScheduleTime": last}}))
        self.make_due(minutes_ago=2)
        wait_for(self.runs, "the first run", PATIENCE_S, 0.2)

    def make_due(self, minutes_ago: int) -> None:
        self.place.kubectl("patch", "cronjob/reports", "-p", json.dumps({"spec": {"schedule": self.hourly(minutes_ago)}}))
        # After a change of the schedule, the controller sleeps until the next scheduled time. Any other change wakes it.
        self.place.kubectl("annotate", "cronjob/reports", "--overwrite", f"due={minutes_ago}")

    def runs(self) -> list[str]:
        """Their Pods."""
        return (self.folder / "runs").read_text().split()

    def await_job(self, condition: str) -> None:
        """Until a Job has ended so. The job must have run only once."""
        def has_condition(job: Object) -> bool:
            return any(one["type"] == condition for one in job["status"].get("conditions", ()))

        def is_decided() -> bool:
            return len(self.runs()) > 1 or any(map(has_condition, self.place.get("apis/batch/v1", "jobs")["items"]))
        wait_for(is_decided, f"a Job that is {condition}", PATIENCE_S, 0.5)
        ensure(len(self.runs()) == 1, f"the job has run in {self.runs()}")

    def stop_slowly(self) -> None:
        self.pod["terminationGracePeriodSeconds"] = 2 * SLOW_STOP_S
        self.container["command"].insert(3, f"--drain-timeout={SLOW_STOP_S}s")

    def await_result(self, result: str) -> None:
        def noted() -> str:
            return str(self.place.lease()["metadata"]["annotations"]["leasehold.dev/tick"])
        wait_for(lambda: result in noted(), noted, PATIENCE_S, 0.5)


def cron_job_fails(place: Place) -> None:
    cron_job = CronJob(place, "exit 3")
    cron_job.start()
    cron_job.await_job("Failed")
    cron_job.await_result("failed")


def cron_job_is_interrupted(place: Place) -> None:
    """No Pod waits, so --rerun repeats nothing."""
    cron_job = CronJob(place, "exec sleep 1000")
    cron_job.container["command"].insert(3, "--rerun")
    cron_job.start()
    place.kubectl("delete", "pod", *cron_job.runs())
    cron_job.await_job("Failed")
    cron_job.await_result("interrupted")


def cron_job_is_replaced(place: Place) -> None:
    """The old job is slow to stop, so neither run completes."""
    cron_job = CronJob(place, SLOW_TO_STOP)
    cron_job.object["spec"]["concurrencyPolicy"] = "Replace"
    cron_job.stop_slowly()
    cron_job.start()
    next_run = now() + INTERVAL_S / 2
    wait_for(lambda: now() > next_run, "half the interval", PATIENCE_S, 0.2)

    cron_job.make_due(minutes_ago=1)
    wait_for((cron_job.folder / "stopping").exists, "TERM for the old job", PATIENCE_S, 0.2)
    cron_job.await_job("Failed")
    (new,) = place.names() - set(cron_job.runs())
    log = place.kubectl("logs", new)
    ensure("still goes on" in log, log)

    (cron_job.folder / "gate").touch()
    cron_job.await_result("interrupted")


# ---- without `backoffLimit: 0` ----


class Retried(CronJob):
    """A daily job that has begun. Kubernetes retries its Pod once."""

    def __init__(self, place: Place, script: str, hook: str = "") -> None:
        super().__init__(place, script, DAY_S)
        if hook:
            self.container["lifecycle"] = {"preStop": {"exec": {"command": ["sh", "-c", hook]}}}
        self.object["spec"]["jobTemplate"]["spec"]["backoffLimit"] = 1
        self.stop_slowly()
        self.start()
        (self.first,) = self.runs()

    def await_retry(self, *states: str) -> Object:
        """Until its container is in one of these states. Returns that state."""
        def state() -> Object | None:
            retries = (pod for pod in self.place.pods() if pod["metadata"]["name"] != self.first)
            found = (one["state"].get(name) for pod in retries for one in pod["status"].get("containerStatuses", ()) for name in states)
            return next(filter(None, found), None)
        return wait_for(state, f"a retry that is {' or '.join(states)}", 2 * PATIENCE_S, 0.5)

    def fails_with(self, status: int) -> None:
        ended = self.await_retry("terminated")
        ensure(ended["exitCode"] == status, f"the retry has ended so: {ended}")
        self.await_job("Failed")

    def fails_after_deletion(self) -> None:
        """The deleted Pod renews its lease beside the retry, until the file `gate` exists."""
        self.place.kubectl("delete", "pod", self.first, "--wait=false")
        self.await_retry("running", "terminated")

        renewals: set[str] = set()

        def has_renewed() -> bool:
            renewals.add(self.place.lease()["spec"]["renewTime"])
            return len(renewals) > 3
        wait_for(has_renewed, "renewals", PATIENCE_S, 0.5)

        (self.folder / "gate").touch()
        self.fails_with(INTERRUPTED)


def cron_job_retry_after_a_failure(place: Place) -> None:
    Retried(place, "exit 3").fails_with(3)


def cron_job_retry_after_a_kill(place: Place) -> None:
    cron_job = Retried(place, "exec sleep 1000")
    place.kill(cron_job.first)
    cron_job.fails_with(INTERRUPTED)


def cron_job_retry_after_an_eviction(place: Place) -> None:
    """The retry begins while the evicted Pod still renews its lease."""
    Retried(place, SLOW_TO_STOP).fails_after_deletion()


def cron_job_retry_during_a_hook(place: Place) -> None:
    """The retry begins before the deleted Pod gets TERM."""
    Retried(place, "exec sleep 1000", hook="until test -e /opt/gate; do sleep 0.2; done").fails_after_deletion()


TESTS = (cron_job_retry_after_a_kill, cron_job_retry_during_a_hook, cron_job_retry_after_an_eviction, cron_job_retry_after_a_failure,
         cron_job_is_replaced, cron_job_fails, cron_job_is_interrupted)
