"""Members of the last release and of this version share groups evenly, in an upgrade and in a rollback.

Usage: shards.py BUILD OLD
"""
import subprocess
import sys
import time

from support.process import PATIENCE_S, wait_for, whole_lines
from world import ROOT, Version, World, versions, world

SHARDS = [f"s{i}" for i in range(9)]
TIMES = {"LEASEHOLD_LEASE_DURATION": "10m", "LEASEHOLD_RENEW_INTERVAL": "2s", "LEASEHOLD_RETRY_PERIOD": "200ms"}
REST_S = 4  # 20 retry periods: longer than the first doubt of a member


class Service:
    def __init__(self, w: World) -> None:
        self.w = w
        self.pods: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, name: str, version: Version) -> None:
        self.w.put_pod(name)
        with (self.w.folder / name).open("w") as out:
            self.pods[name] = self.w.spawn(self.w.folder / "pod", name, "app=x", *SHARDS, stdout=out,
                                           environment={**TIMES, "LD_LIBRARY_PATH": str(version.libraries)})
        wait_for(lambda: whole_lines(self.w.folder / name), f"{name} to start")

    def stop(self, name: str) -> None:
        self.w.request("DELETE", f"/api/v1/namespaces/default/pods/{name}")
        process = self.pods.pop(name)
        process.terminate()
        assert process.wait(PATIENCE_S) == 0

    def events(self) -> list[list[str]]:
        return [whole_lines(self.w.folder / name) for name in self.pods]

    def shares(self) -> list[list[str]]:
        return [[s for s in SHARDS if lines.count(f"started {s}") > lines.count(f"stopped {s}")] for lines in self.events()]

    def rests(self) -> None:
        events, since = self.events(), time.monotonic()

        def is_at_rest() -> bool:
            nonlocal events, since
            if events != self.events():
                events, since = self.events(), time.monotonic()
            return time.monotonic() - since > REST_S and sorted(s for share in self.shares() for s in share) == SHARDS

        wait_for(is_at_rest, lambda: f"one worker for each shard, and no move: {self.shares()}", every_s=0.1)

    def roll_out(self, prefix: str, version: Version) -> None:
        for i, name in enumerate(list(self.pods)):
            self.start(f"{prefix}-{i}", version)
            self.rests()
            self.stop(name)
            self.rests()
        wait_for(lambda: sorted(map(len, self.shares())) == [4, 5], lambda: f"even shares: {self.shares()}")


def main() -> None:
    old, new = versions(sys.argv[1], sys.argv[2])
    with world(new) as w:
        built = w.run("cc", "-I", old.source / "include", ROOT / "tests/e2e/balanced_pod.c", "-o", w.folder / "pod",
                      "-L", old.libraries, "-lleasehold")
        assert built.returncode == 0, built.stderr
        service = Service(w)
        service.start("first-0", old)
        service.start("first-1", old)
        service.rests()
        service.roll_out("upgraded", new)
        service.roll_out("rolled-back", old)
    print("shards: good")


if __name__ == "__main__":
    main()
