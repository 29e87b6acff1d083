"""The four sides of table.py, and the figures of one event on one side."""
import argparse
import collections
import concurrent.futures
import contextlib
import os
import pathlib
import sys
import threading
import time
import traceback
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from copies import Copies
from interop.realserver import REPOSITORY
from node import Node
from place import Place, now
from website import Website

sys.path.append(str(REPOSITORY / "bench"))
import results

ROLLING, RECREATE, DEFAULTS, LEASEHOLD = SIDES = "rolling-update", "recreate", "leasehold-default", "leasehold"  # the last has a lease of 15 s
INSTALL_EVERY_S = 2
QUIET_PERCENT = 70
QUIET_PATIENCE_S = 15


class Side(Website):
    def __init__(self, node: Node, event: str, kind: str) -> None:
        super().__init__(Place(node, f"{event}-{kind}"), wrapped=kind in (DEFAULTS, LEASEHOLD))
        self.event, self.kind = event, kind
        if kind == RECREATE:
            self.values["strategy"] = {"type": "Recreate"}
        if kind == DEFAULTS:
            self.options = ()


class Moment(NamedTuple):
    at: float
    idle_ticks: int
    all_ticks: int

    def idle_percent(self) -> int:
        """Of all processors, since this moment."""
        later = moment()
        return round(100 * (later.idle_ticks - self.idle_ticks) / max(1, later.all_ticks - self.all_ticks))


def moment() -> Moment:
    ticks = [int(word) for word in pathlib.Path("/proc/stat").read_text().split()[1:9]]
    return Moment(now(), ticks[3] + ticks[4], sum(ticks))


def sleep_until(at: float) -> None:
    time.sleep(max(0.0, at - now()))


def await_quiet() -> None:
    """Gives up on a busy machine: the figures say how idle it was."""
    for _ in range(QUIET_PATIENCE_S):
        began = moment()
        time.sleep(1)
        if began.idle_percent() >= QUIET_PERCENT:
            return


def install(sides: Sequence[Website]) -> None:
    """Leasehold begins, since its Pods take the longest."""
    with concurrent.futures.ThreadPoolExecutor(len(sides)) as pool:
        installs = []
        for side in sorted(sides, key=lambda side: not side.wrapped):
            installs.append(pool.submit(side.install))
            time.sleep(INSTALL_EVERY_S)
    for one in installs:
        one.result()


def measure_of(event: str) -> str:
    """Its name in the results, and that of its file."""
    return f"service_{event}"


def parser_of(description: str | None) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=(description or "").split("\n")[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("leasehold", type=pathlib.Path, help="a static one")
    parser.add_argument("--json", type=pathlib.Path, required=True, metavar="FOLDER", help="for the results")
    return parser


class Meter:
    """Prints and saves each figure at once. A failure is counted, and does not stop the other measurements."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.machine = folder, results.machine()
        self.copies = Copies()
        self.values: dict[str, dict[str, list[dict[str, float]]]] = collections.defaultdict(dict)
        self.failures = 0
        self.lock = threading.Lock()

    def say(self, side: Side, text: str) -> None:
        print(f"{time.strftime('%T')} {side.event}, {side.kind}: {text}\n", end="", flush=True)

    def check(self, side: Side, condition: object, complaint: str) -> None:
        if not condition:
            self.failures += 1
            self.say(side, f"FAIL {complaint}")

    @contextlib.contextmanager
    def guarding(self, side: Side) -> Iterator[None]:
        try:
            yield
        except Exception:  # noqa: BLE001 - the other sides go on
            self.check(side, False, traceback.format_exc())
            with contextlib.suppress(Exception):
                self.say(side, side.place.kubectl("get", "pods,leases", "-o", "wide"))

    def record(self, side: Side, began: Moment, copies: int, overlaps: bool = False, **more: float) -> None:
        """Checks the count, too: it must have seen so many copies, and two at once if Kubernetes `overlaps` them."""
        count = self.copies.count(side.place.name, began.at)
        figures = {"failed_s": round(side.client.failed_s(began.at), 2), "two_copies_s": round(count.two_s, 3),
                   "last_failure_s": round(side.client.last_failure_s(began.at), 1), "watched_s": round(now() - began.at), **more,
                   "longest_sample_gap_ms": round(1000 * count.longest_gap_s), "load": round(os.getloadavg()[0], 2), "idle_percent": began.idle_percent()}
        self.say(side, ", ".join(f"{name} {value}" for name, value in figures.items()))
        measure = measure_of(side.event)
        with self.lock:
            self.values[measure].setdefault(side.kind, []).append(figures)
            results.write(self.folder, measure, {measure: self.values[measure]}, self.machine)

        self.check(side, count.seen >= copies, f"the count has seen {count.seen} copies, not {copies}")
        self.check(side, count.two_s or not overlaps, "the count has missed the overlap")
        self.check(side, not (count.two_s and side.wrapped), "two copies have run at once")
