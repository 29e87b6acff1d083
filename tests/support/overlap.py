"""What workers leave behind (tests/e2e/stamp.h): lines of CLOCK_BOOTTIME in nanoseconds, a number, identity; and whether two lived at once.
The number is the worker's: a pid, or the token of its term where one process works in term after term.

A worker lives from its first stamp to its last, pauses included. This is its stretch.
"""
import itertools
import pathlib
import time
from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import Any

Stretch = Sequence[Any]  # begins with (first, last)

# The same number after a pause longer than this is another process; far above any freeze that a test makes.
SAME_PROCESS_S = 120.0


def boottime() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Stamps:
    """The worker's file of one candidate, read as it grows: one stretch a worker process, however the lines of several are mixed."""

    def __init__(self, path: str | pathlib.Path) -> None:
        self.path, self.offset, self.rest = pathlib.Path(path), 0, b""
        self.stretches: list[list[float]] = []  # [pid, first, last, widest pause]
        self.newest: dict[int, list[float]] = {}  # pid -> its stretch
        self.path.touch()

    def read(self) -> list[list[float]]:
        with open(self.path, "rb") as file:
            file.seek(self.offset)
            data = file.read()
        self.offset += len(data)
        lines = (self.rest + data).split(b"\n")
        self.rest = lines.pop()
        for line in lines:
            stamp, pid, *identity = line.split()[:3]
            self.see_identity(int(pid), identity)
            self.add(int(pid), int(stamp) / 1e9)
        return self.stretches

    def see_identity(self, pid: int, identity: list[bytes]) -> None:
        """Gets the third word of each line, if it has one. Here the number alone names the worker."""

    def add(self, pid: int, at: float) -> None:
        stretch = self.newest.get(pid)
        if stretch is None or at - stretch[2] > SAME_PROCESS_S:
            stretch = self.newest[pid] = [pid, at, at, 0.0]
            self.stretches.append(stretch)
        stretch[3] = max(stretch[3], at - stretch[2])
        stretch[2] = max(stretch[2], at)


class PodStamps(Stamps):
    """A restarted container gives its worker the same pid again, but another identity."""

    def __init__(self, path: str | pathlib.Path) -> None:
        super().__init__(path)
        self.identities: dict[int, list[bytes]] = {}

    def see_identity(self, pid: int, identity: list[bytes]) -> None:
        if self.identities.get(pid) != identity:
            self.newest.pop(pid, None)
        self.identities[pid] = identity


def stretches_of(stamps: Iterable[tuple[int, Hashable]]) -> list[tuple[int, int]]:
    """(first, last) of each worker. A stamp is (time, worker)."""
    times: dict[Hashable, list[int]] = {}
    for at, worker in stamps:
        times.setdefault(worker, []).append(at)
    return sorted((min(its), max(its)) for its in times.values())


def overlapping[Worker](workers: Iterable[Worker], stretch: Callable[[Any], Stretch] = tuple) -> list[tuple[Worker, Worker]]:
    """The pairs (older, newer) that lived at once, if only for an instant."""
    ordered = sorted(workers, key=lambda worker: stretch(worker)[0])
    return [(older, newer) for older, newer in itertools.combinations(ordered, 2) if stretch(newer)[0] <= stretch(older)[1]]


def most_at_once(stretches: Iterable[Stretch]) -> int:
    """How many workers lived at a time. A worker may begin in the instant in which another ends."""
    ordered = sorted(stretches, key=lambda stretch: (stretch[0], stretch[1]))
    return max((1 + sum(older[1] > newer[0] for older in ordered[:place]) for place, newer in enumerate(ordered)), default=0)


def overlap(stretches: Iterable[Stretch]) -> float:
    """How long workers lived beside an older one."""
    total, end = 0.0, 0.0
    for first, last, *_ in sorted(stretches, key=lambda stretch: (stretch[0], stretch[1])):
        total += max(0.0, min(end, last) - first)
        end = max(end, last)
    return total
