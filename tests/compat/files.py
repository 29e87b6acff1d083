#!/usr/bin/env python3
"""The old version and today's read the same lock from a settings file, in an upgrade and in its rollback.

Usage: files.py BUILD OLD    BUILD has today's version, OLD is build_old.sh's folder
"""
import concurrent.futures
import json
import sys

from world import Started, Version, World, versions, world

from support.candidate import run_command  # isort: skip
from support.overlap import Stamps, overlap
from support.process import wait_for

KEY = "quarkus.camel.cluster.kubernetes"
TIMES = ("--lease-duration", "45s", "--renew-deadline", "30s", "--renew-interval", "3s", "--retry-period", "10s")
# Each file, and the lock that it names.
FILES = {
    f"{KEY}.resource-name=x\n{KEY}.resource-type=Lease": ("lease", "x-g"),
    f"%prod.{KEY}.resource-name=x": ("configmap", "x"),
    f"{KEY}.resource-name=x\n%prod.{KEY}.resource-type=Lease": ("lease", "x-g"),
    f"{KEY}:\n  resource-name: x": ("configmap", "x"),
    "customizer.master.configMapName=x": ("configmap", "x"),
    "configMapName=x\n#---\nspring.config.activate.on-profile=dev\nconfigMapName=y": ("configmap", "x"),
    "a.note\na.lock=x\nconfigMapName=${a.lock:y}": ("configmap", "x"),
    "lock=configmap\nlock.name=x": ("configmap", "x"),
}


class Group:
    """The candidates of the group g, all with one file."""

    def __init__(self, w: World, new: Version, text: str) -> None:
        self.w, self.new, self.file, self.stamps = w, new, w.folder / "settings", Stamps(w.folder / "stamps")
        self.file.write_text(text)
        self.candidates: list[Started] = []

    def roll_out(self, version: Version) -> None:
        """Starts a candidate. When it knows the leader, ends the one before it."""
        number = len(self.candidates)
        command = run_command(version.leasehold, "g", f"c{number}", self.w.folder, "--config", self.file, *TIMES,
                              worker=(self.new.build / "stamper", self.stamps.path))
        self.candidates.append(Started(self.w, f"c{number}", command, stderr=self.w.log))
        self.candidates[-1].sees("new_leader")
        if number:
            self.candidates[-2].close()
        wait_for(lambda: len(self.stamps.read()) > number, "the next worker")

    def lock(self, version: Version, *group: str) -> tuple[str, str]:
        """The lock in which `status` finds the newest candidate."""
        answer = self.w.run(version.leasehold, "status", *group, "--config", self.file, "-o", "json")
        row = json.loads(answer.stdout)
        assert row["holder"] == f"c{len(self.candidates) - 1}", answer
        return row["lock"], row["name"]


def play(old: Version, new: Version, text: str) -> None:
    """Both versions read the file in the same way, so a new group uses the lock that it names."""
    with world(new) as w:
        group = Group(w, new, text)
        for version in (old, new, old):
            group.roll_out(version)
            assert group.lock(old, "g") == group.lock(new, "g") == FILES[text], text
        assert overlap([(first, last) for _, first, last, _ in group.stamps.read()]) == 0.0, text


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    with concurrent.futures.ThreadPoolExecutor(len(FILES)) as pool:
        list(pool.map(lambda text: play(old, new, text), FILES))
    print(f"files: all {len(FILES)} keep their lock")
    return 0


if __name__ == "__main__":
    sys.exit(main())
