#!/usr/bin/env python3
"""Both versions share a job of `run --once-every`: none runs it twice, and no result is taken for that of a later run.

Usage: jobs.py BUILD OLD
"""
from __future__ import annotations

import json
import sys
import time

from world import PATIENCE_S, Version, World, versions, world

# isort: split
from support.process import kill_at_one_blow, wait_for


class Job:
    def __init__(self, w: World, group: str) -> None:
        self.w, self.group, self.path = w, group, w.folder / group
        self.path.touch()

    def words(self, version: Version, script: str, *flags: str) -> tuple[object, ...]:
        return (version.leasehold, "run", self.group, "--once-every", "1h", "--rerun", "--lease-duration", "8s", *flags,
                "--", "sh", "-c", f"echo run >>{self.path}; {script}")

    def runs(self) -> int:
        return len(self.path.read_text().split())

    def does(self, version: Version, script: str, *flags: str) -> None:
        before = self.runs()
        done = self.w.run(*self.words(version, script, *flags))
        assert self.runs() == before + 1, f"{self.group}: {version.name} has not run the job: {done.stderr}"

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


def shared_results(w: World, old: Version, new: Version) -> None:
    """Each version reads the results of the other, and repeats only a run that was interrupted."""
    for first, second in ((old, new), (new, old)):
        for result, script in (("succeeded", "true"), ("failed", "false"), ("interrupted", "kill $$")):
            job = Job(w, f"{result}-{first.name}")
            job.does(first, script)
            job.shows(second, result)
            done = w.run(*job.words(second, "true"))
            assert (done.returncode, job.runs()) == (0, 2 if result == "interrupted" else 1), f"{job.group}: {done}"


def forced(w: World, old: Version, new: Version) -> None:
    job = Job(w, "forced")
    for _ in range(2):
        job.does(new, "true", "--force")
        job.does(old, "true")
        job.shows(new, "succeeded")
        job.does(new, "true", "--force")
        job.skips(old)
        job.skips(new)
        job.next_tick()


def crash(w: World, old: Version, new: Version) -> None:
    """After a success, the run of the next tick dies. The other version repeats it."""
    waiting = []
    for dies, repeats in ((old, new), (new, old)):
        job = Job(w, f"crash-{dies.name}")
        job.does(new, "true")
        job.next_tick()
        began = w.folder / f"{job.group}.began"
        process = w.spawn(*job.words(dies, f"touch {began}; sleep 1000"))
        wait_for(began.exists, "the job")
        job.shows(new, "running")
        kill_at_one_blow(process.pid)
        waiting.append((job, w.spawn(*job.words(repeats, "true"))))
    for job, process in waiting:
        assert (process.wait(PATIENCE_S), job.runs()) == (0, 3), f"{job.group}: the run was not repeated once"
        job.skips(old)
        job.skips(new)


def main() -> None:
    old, new = versions(sys.argv[1], sys.argv[2])
    with world(new) as w:
        for part in (shared_results, forced, crash):
            part(w, old, new)
    print("jobs: good")


if __name__ == "__main__":
    main()
