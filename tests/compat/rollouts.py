#!/usr/bin/env python3
"""Candidates of two versions are in one group with --revision, as in a rollout that also upgrades Leasehold, or rolls it back.

Usage: rollouts.py BUILD OLD
"""
import concurrent.futures
import sys
import time

from routes import get
from support.overlap import Stamps, overlap
from support.process import wait_for
from support.server import free_port
from world import Version, World, versions, world

# No lease expires here, so each change of the leader is a handover or a release.
OPTIONS = ("--lease-duration=10m", "--renew-interval=1s", "--healthy-after=200ms")
FAILS = ("sh", "-c", "exit 7")


class Pod:
    """Its worker stamps a file, unless another one is given."""

    def __init__(self, w: World, new: Version, version: Version, name: str, revision: str, *worker: str, options: tuple[str, ...] = ()) -> None:
        self.name, self.port, self.stamps = name, free_port(), Stamps(w.folder / f"{name}.stamps")
        self.process = w.spawn(version.leasehold, "run", "app", f"--identity={name}", f"--revision={revision}", f"--http=127.0.0.1:{self.port}", *OPTIONS,
                               *options, "--", *(worker or (new.build / "stamper", w.folder / f"{name}.stamps")))

    def readiness(self, query: str = "") -> tuple[int, str]:
        status, _, text = get(f"http://127.0.0.1:{self.port}/readyz{query}")
        return status, text

    def await_ready(self) -> None:
        wait_for(lambda: self.readiness()[0] == self.readiness("?worker")[0] == 200, lambda: f"{self.name} to be ready: {self.readiness()}")

    def await_failed(self) -> None:
        wait_for(lambda: "has failed" in self.readiness()[1], lambda: f"{self.name} to know of the failed trial: {self.readiness()}")
        assert self.readiness()[0] == self.readiness("?worker")[0] == 503, f"{self.name} is ready"


def starts(*pods: Pod) -> int:
    return sum(len(pod.stamps.read()) for pod in pods)


def play(new: Version, before: Version, after: Version) -> None:
    """A broken revision interrupts the old one once, and its fix replaces it."""
    with world(new) as w:
        olds = [Pod(w, new, before, f"old-{i}", "one") for i in range(2)]
        for pod in olds:
            pod.await_ready()

        assert Pod(w, new, after, "broken", "two", *FAILS).process.wait(60) == 7, "the broken revision has had no trial"
        wait_for(lambda: starts(*olds) == 2, "the old revision to work again")
        assert before is not new or sorted(map(starts, olds)) == [0, 2], "the previous leader has not gone first"
        restarted = Pod(w, new, after, "broken", "two", *FAILS)
        restarted.await_failed()
        for pod in olds:
            pod.await_ready()
        assert restarted.process.poll() is None and starts(*olds) == 2, "the failed trial was repeated"
        w.end(restarted.process)

        fixes = [Pod(w, new, after, f"fix-{i}", "three") for i in range(2)]
        for pod in fixes + olds:
            pod.await_ready()
        for pod in olds:
            w.end(pod.process)
        assert (starts(*olds), starts(*fixes)) == (2, 1), "the rollout has started more than one worker"

        leader, standby = sorted(fixes, key=starts, reverse=True)
        w.end(leader.process)
        wait_for(lambda: starts(standby), "a failover within the new revision")
        assert overlap([(first, last) for pod in olds + fixes for _, first, last, _ in pod.stamps.read()]) == 0.0, "two workers lived at once"


def follow(new: Version, old: Version) -> None:
    """The note of the last release shows that its worker is healthy, so a converted container drops its files behind it."""
    with world(new) as w:
        first = Pod(w, new, new, "first", "one", options=("--in-application",))
        first.await_ready()
        second = Pod(w, new, old, "second", "one", options=("--in-application",))
        second.await_ready()
        w.run(new.leasehold, "transfer", "app", "--to", second.name)
        assert first.process.wait(60) == 0 and starts(first) == starts(second) == 1, "the former leader has not restarted"


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    begin = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        plays = {f"from {before.name} to {after.name}": pool.submit(play, new, before, after) for before, after in ((old, new), (new, old))}
        plays[f"behind {old.name}"] = pool.submit(follow, new, old)
    failures = [f"{name}: {future.exception()}" for name, future in plays.items() if future.exception()]
    for failure in failures:
        print(f"rollouts: {failure}")
    print(f"rollouts: {len(plays) - len(failures)} of {len(plays)} cases work ({time.monotonic() - begin:.0f} s)")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
