"""Counts the copies of nginx in each namespace from outside, by the processes of all nodes."""
import collections
import itertools
import os
import pathlib
import threading
from typing import NamedTuple

from place import ensure, now
from support.process import is_alive, name_of, stat_of

EVERY_S = 0.015
YOUNG_S = 10  # a process becomes nginx by exec(2), so each sample reads the name of a young one again
ALL_EVERY = 100  # samples, for a process that takes longer
STALE_S = 5


class Copy(NamedTuple):
    """It runs while its master or one of its workers does."""
    namespace: str
    master: int


class Sample(NamedTuple):
    at: float
    copies: frozenset[Copy]


class Count(NamedTuple):
    two_s: float  # with two copies or more
    seen: int  # different copies
    longest_gap_s: float  # between two samples


def copy_of(pid: int) -> Copy | None:
    stat = stat_of(pid)
    if not stat or stat.name != "nginx":
        return None
    try:
        namespace = pathlib.Path(f"/proc/{pid}/root/var/run/secrets/kubernetes.io/serviceaccount/namespace").read_text()
    except OSError:  # it has just ended
        return None
    return Copy(namespace, stat.parent if name_of(stat.parent) == "nginx" else pid)


class Copies:
    def __init__(self) -> None:
        self.samples: list[Sample] = []
        self.first_seen: dict[str, float] = {}
        self.running: dict[int, Copy] = {}
        self.ended = threading.Event()
        threading.Thread(target=self.keep_sampling, daemon=True).start()

    def keep_sampling(self) -> None:
        for number in itertools.count():
            began = now()
            self.find_new(since=0 if number % ALL_EVERY == 0 else began - YOUNG_S)
            # In this order, two copies in one sample have really run at once, even if this thread has paused in between.
            self.running = {pid: copy for pid, copy in self.running.items() if is_alive(pid)}
            self.samples.append(Sample(now(), frozenset(self.running.values())))
            if self.ended.wait(max(0.001, began + EVERY_S - now())):
                return

    def find_new(self, since: float) -> None:
        at = now()
        self.first_seen = {entry: self.first_seen.get(entry, at) for entry in os.listdir("/proc") if entry.isdigit()}
        for pid in [int(entry) for entry, seen in self.first_seen.items() if seen >= since]:
            if pid not in self.running and (copy := copy_of(pid)):
                self.running[pid] = copy

    def count(self, namespace: str, since: float) -> Count:
        """A sample counts until the next one."""
        samples = [sample for sample in self.samples if sample.at >= since]
        ensure(samples and now() - samples[-1].at < STALE_S, "the sampling of processes has stopped")
        seconds: dict[frozenset[Copy], float] = collections.defaultdict(float)
        for sample, after in itertools.pairwise(samples):
            seconds[sample.copies] += after.at - sample.at

        own = {copies: {copy for copy in copies if copy.namespace == namespace} for copies in seconds}
        return Count(two_s=sum(seconds[copies] for copies in seconds if len(own[copies]) > 1), seen=len(set().union(*own.values())),
                     longest_gap_s=max(after.at - sample.at for sample, after in itertools.pairwise(samples)))
