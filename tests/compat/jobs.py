#!/usr/bin/env python3
"""Both versions share a job of `run --once-every`: none runs it twice, and no result is taken for that of a later run.

Usage: jobs.py BUILD OLD
"""
import concurrent.futures
import json
import subprocess
import sys
import time
from collections.abc import Callable

from world import PATIENCE_S, Version, World, versions, world

# isort: split
from support.process import kill_at_one_blow, wait_for

OUTAGE_S = 18  # longer than the lease of the start that waits in long_lease()


class Job:
    def __init__(self, w: World, group: str, flags: tuple[str, ...] = ("--rerun", "--lease-duration", "8s")) -> None:
        self.w, self.group, self.path, self.flags = w, group, w.folder / group, flags
        self.path.touch()

    def words(self, version: Version, script: str, *flags: str) -> tuple[object, ...]:
        return (version.leasehold, "run", self.group, "--once-every", "1h", *self.flags, *flags,
                "--", "sh", "-c", f"echo run >>{self.path}; {script}")

    def runs(self) -> int:
        return len(self.path.read_text().split())

    def does(self, version: Version, script: str, *flags: str) -> None:
        before = self.runs()
        done = self.w.run(*self.words(version, script, *flags))
        assert self.runs() == before + 1, f"{self.group}: {version.name} has not run the job: {done.stderr}"

    def begins(self, version: Version, script: str = "sleep 1000 & wait", *flags: str) -> subprocess.Popen[bytes]:
        """Returns while the job runs. It exits with 0 at TERM."""
        began = self.w.folder / f"{self.group}.began"
        process = self.w.spawn(*self.words(version, f"trap 'exit 0' TERM; touch {began}; {script}", *flags))
        wait_for(began.exists, "the job")
        return process

    def skips(self, version: Version) -> None:
        before = self.runs()
        done = self.w.run(*self.words(version, "true"))
        assert (self.runs(), done.returncode, "skipped" in done.stderr) == (before, 0, False), f"{self.group}: {version.name}: {done}"

    def shows(self, version: Version, result: str) -> None:
        found = json.loads(self.w.run(version.leasehold, "status", self.group, "-o", "json").stdout)
        assert found.get("last_run_result") == result, f"{self.group}: not {result}: {found}"

    def next_tick(self) -> None:
        """Moves the last scheduled run an hour into the past."""
        path = f"/apis/coordination.k8s.io/v1/namespaces/default/leases/{self.group}"
        lease = self.w.request("GET", path)
        notes = lease["metadata"]["annotations"]
        start = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() - 3600))
        notes["leasehold.dev/tick"] = json.dumps({**json.loads(notes["leasehold.dev/tick"]), "start": start})
        self.w.request("PUT", path, lease)


def shared_results(w: World, first: Version, second: Version) -> None:
    """A version reads the results of the other, and repeats only a run that was interrupted."""
    for result, script in (("succeeded", "true"), ("failed", "false"), ("interrupted", "kill $$")):
        job = Job(w, result)
        job.does(first, script)
        job.shows(second, result)
        done = w.run(*job.words(second, "true"))
        status = 1 if result == "failed" else 0
        assert (done.returncode, job.runs()) == (status, 2 if result == "interrupted" else 1), f"{job.group}: {done}"


def forced(w: World, first: Version, second: Version) -> None:
    job = Job(w, "forced")
    for _ in range(2):
        job.does(first, "true", "--force")
        job.does(second, "true")
        job.shows(first, "succeeded")
        job.does(first, "true", "--force")
        job.skips(second)
        job.skips(first)
        job.next_tick()


def crash(w: World, first: Version, second: Version) -> None:
    """After a success, the run of the next tick dies. The other version repeats it."""
    job = Job(w, "crash")
    job.does(second, "true")
    job.next_tick()
    process = job.begins(first)
    job.shows(second, "running")
    kill_at_one_blow(process.pid)

    job.does(second, "true")
    job.skips(first)
    job.skips(second)


def skipped_starts(w: World, first: Version, second: Version) -> None:
    """A skipped start says nothing beside a running job of the other version, and reports the failure of its run."""
    job = Job(w, "beside", ())
    job.begins(first)
    done = w.run(*job.words(second, "true"))
    said = [line for line in done.stderr.splitlines() if "reachable" not in line]  # on a busy machine, the server may answer late
    assert (done.returncode, said, job.runs()) == (0, [], 1), f"{job.group}: {done}"

    for result, script, status in (("failed", "exit 3", 3), ("interrupted", "kill $$", 75), ("killed", "", 75)):
        job = Job(w, f"retry-{result}", ())
        if script:
            job.does(first, script)
        else:
            kill_at_one_blow(job.begins(first).pid)
        done = w.run(*job.words(second, "true"))
        assert (done.returncode, job.runs()) == (status, 1), f"{job.group}: {done}"


def stopped_by_an_outage(w: World, first: Version, second: Version) -> None:
    """The job exits with 0, and the other version repeats it."""
    job = Job(w, "stopped")
    process = job.begins(first)
    w.request("POST", "/leasehold/faults", {"action": "refuse", "code": 503})
    assert process.wait(PATIENCE_S) == 75, f"{job.group}: {process}"
    w.request("DELETE", "/leasehold/faults")
    job.does(second, "true")


def long_lease(w: World, first: Version, second: Version) -> None:
    """A job is cut off for longer than the other version's lease. That version waits for it all the same."""
    job, gate = Job(w, "long-lease", ()), w.folder / "gate"
    process = job.begins(first, f"until test -e {gate}; do sleep 0.2; done", "--user-agent=cut-off")
    w.request("POST", "/leasehold/faults", {"action": "refuse", "code": 503, "user_agent": "cut-off"})
    following = w.spawn(*job.words(second, "true", "--force", "--lease-duration=15s"))
    time.sleep(OUTAGE_S)
    assert (process.poll(), following.poll(), job.runs()) == (None, None, 1), f"{job.group}: the job was stopped, or runs twice"

    w.request("DELETE", "/leasehold/faults")
    gate.touch()
    assert process.wait(PATIENCE_S) == 0, f"{job.group}: {process}"


def main() -> None:
    old, new = versions(sys.argv[1], sys.argv[2])

    def play(part: Callable[[World, Version, Version], None], first: Version, second: Version) -> None:
        with world(new) as w:
            try:
                part(w, first, second)
            except AssertionError as error:
                raise AssertionError(f"{first.name}, then {second.name}: {error}") from error

    parts = long_lease, skipped_starts, stopped_by_an_outage, crash, shared_results, forced
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        plays = [pool.submit(play, part, *order) for part in parts for order in ((old, new), (new, old))]
    for one in plays:
        one.result()
    print("jobs: good")


if __name__ == "__main__":
    main()
