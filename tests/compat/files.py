#!/usr/bin/env python3
"""Settings files from which the old version reads another lock than today's: an upgrade, its rollback, and the move to the lock that the file names.
An old version that reads them as today's does must use the same lock.

Usage: files.py BUILD OLD    BUILD has today's version, OLD is build_old.sh's folder
"""
from __future__ import annotations

import concurrent.futures
import json
import sys

from world import Started, Version, World, versions, world

from support.candidate import run_command  # isort: skip
from support.overlap import Stamps, overlap
from support.process import wait_for

KEY = "quarkus.camel.cluster.kubernetes"
COLLECTIONS = {"lease": "/apis/coordination.k8s.io/v1/namespaces/default/leases", "configmap": "/api/v1/namespaces/default/configmaps"}
# After `resign`, the old leader stays away for the retry period. That must outlast a stall of the machine.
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

    def roll_out(self, version: Version, resigns: bool = False) -> None:
        """Starts a candidate. When it knows the leader, ends the one before it."""
        number = len(self.candidates)
        command = run_command(version.leasehold, "g", f"c{number}", self.w.folder, "--config", self.file, *TIMES,
                              worker=(self.new.build / "stamper", self.stamps.path))
        self.candidates.append(Started(self.w, f"c{number}", command, stderr=self.w.log))
        self.candidates[-1].sees("new_leader")
        if resigns:
            answer = self.w.run(self.new.leasehold, "resign", "g", "--config", self.file)
            assert answer.stdout == f"c{number}\n", answer
        if number:
            self.candidates[-2].close()
        wait_for(lambda: len(self.stamps.read()) > number, "the next worker")

    def lock(self, version: Version, *group: str) -> tuple[str, str]:
        """The lock in which `status` finds the newest candidate."""
        answer = self.w.run(version.leasehold, "status", *group, "--config", self.file, "-o", "json")
        row = json.loads(answer.stdout)
        assert row["holder"] == f"c{len(self.candidates) - 1}", answer
        return row["lock"], row["name"]


def play(old: Version, new: Version, text: str) -> bool:
    """Returns False if the old version rejects the file."""
    with world(new) as w:
        group = Group(w, new, text)
        if w.run(old.leasehold, "status", "g", "--config", group.file).returncode == 2:
            return False
        for version in (old, new, new, old, new):
            group.roll_out(version)
            kind, name = group.lock(old, "g")
            assert group.lock(new, "g") == group.lock(new) == (kind, name) != FILES[text], text
        group.roll_out(new, resigns=True)
        assert "to move, stop all candidates" in (w.folder / "log").read_text(), text

        group.candidates[-1].close()
        w.request("DELETE", f"{COLLECTIONS[kind]}/{name}")
        group.roll_out(new)
        assert group.lock(new, "g") == FILES[text], text
        assert overlap([(first, last) for _, first, last, _ in group.stamps.read()]) == 0.0, text
    return True


def play_named(old: Version, new: Version, text: str) -> bool:
    """Both versions read the file in the same way, so a new group uses the lock that it names."""
    with world(new) as w:
        group = Group(w, new, text)
        for version in (old, new, old):
            group.roll_out(version)
            assert group.lock(old, "g") == group.lock(new, "g") == FILES[text], text
        assert overlap([(first, last) for _, first, last, _ in group.stamps.read()]) == 0.0, text
    return True


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    scene = play if old.name in ("f2666d0", "b0145bc", "11f9713e") else play_named
    with concurrent.futures.ThreadPoolExecutor(len(FILES)) as pool:
        played = sum(pool.map(lambda text: scene(old, new, text), FILES))
    print(f"files: {played} of {len(FILES)} keep their lock; the old version rejects the others")
    return int(old.name == "11f9713e" and played < len(FILES))


if __name__ == "__main__":
    sys.exit(main())
