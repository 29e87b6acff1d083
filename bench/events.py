#!/usr/bin/env python3
"""Three events that stop the work of a leader, each with what Leasehold has against it, beside client-go on one kube-apiserver with etcd.

    tests/python bench/events.py --build build/release [--only outages,crashes] [--rounds N] [--seed N] [--json FOLDER]

- The API server is away for 30 s: `run --on-outage=pause`. In turns the server is killed and started again, frozen, and without its etcd. Of
  interest is the first stamp after the server's return, and whether the worker is still the same.
- The leader dies without a word, killed as for want of memory, or by a segmentation fault: `leasehold release` runs beside it.
- The leader is asked to hand over.

The figures come from the workers' stamps. goals.py has what is wanted.
"""
import argparse
import concurrent.futures
import http.client
import pathlib
import random
import signal
import sys
import tempfile
import time
from operator import methodcaller
from typing import Any
from collections.abc import Callable

import goals
import measures
import peers
import results
from fleet import PATIENCE_S, ClientGo, Fleet, LibraryReleased, OursPausing, OursReleased, Standing, strike
from interop.realserver import RESTRICTED, ApiError, RealServer
from interop.stages_world import boot_ns
from support.process import wait_for

AWAY_S = 30
FLEETS = 4  # of each kind, which suffer at once
Values = dict[str, dict[str, list[Any]]]


class Outages:
    """Of the API server, for all fleets at once."""

    def __init__(self, server: Any, fleets: list[Fleet]) -> None:
        self.server, self.fleets = server, fleets
        self.took: list[tuple[type, int]] = []  # from the server's return to the first stamp
        self.same: list[tuple[type, bool]] = []  # the worker is the one from before

    def ask(self, connection: Any = None) -> bool:
        try:
            return bool(self.server.request("GET", self.server.lease_path(self.fleets[0].lock), user=RESTRICTED, timeout_s=1, connection=connection))
        except (OSError, http.client.HTTPException, ApiError):
            return False

    def answered_ns(self, kept: Any) -> int:
        """When the server has answered a request over a connection that stood before, as those of electors do, or over a new one."""
        if not self.ask(kept):
            wait_for(self.ask, "an answer of the server", PATIENCE_S)
        return boot_ns()

    def ways(self) -> list[tuple[Callable[[], None], Callable[[], None]]]:
        """To be away, and to be back."""
        etcd = self.server.etcd
        return [(self.server.kill, self.server.start), (self.server.freeze, self.server.thaw),
                (lambda: etcd.send_signal(signal.SIGSTOP), lambda: etcd.send_signal(signal.SIGCONT))]

    def one(self, number: int) -> None:
        go, come = self.ways()[number % 3]
        before = {fleet: self.work_of(fleet) for fleet in self.fleets}
        time.sleep(random.uniform(0, measures.RETRY_S))
        kept = self.server.connect(PATIENCE_S)
        self.ask(kept)
        go()
        time.sleep(AWAY_S)
        with concurrent.futures.ThreadPoolExecutor(1) as asks:
            answered = asks.submit(self.answered_ns, kept)
            returns = boot_ns()
            come()
            back = answered.result()
        kept.close()
        for fleet in self.fleets:
            # All work has stopped by now, although client-go's can go on for 21 s if the server hangs.
            stamp: tuple[int, object] = wait_for(lambda: fleet.stamp_after(returns), lambda: fleet.tell("work after the outage"), PATIENCE_S)
            self.took.append((fleet.kind, max(0, stamp[0] - back)))
            self.same.append((fleet.kind, before[fleet] == self.work_of(fleet)))

    @staticmethod
    def work_of(fleet: Fleet) -> str:
        """A name of the work that is under way."""
        return str(max(fleet.leader().stints(), key=lambda stint: stint.last).owner)


def outages(bench: peers.Bench, rounds: int) -> Values:
    with Standing(bench, "event-outage", (OursPausing, ClientGo) * FLEETS) as fleets:
        seen = Outages(bench.server, fleets)
        for number in range(rounds):
            seen.one(number)
    same = {kind.kind: [one for whose, one in seen.same if whose is kind] for kind in (OursPausing, ClientGo)}
    return {"event_outage": measures.gather(seen.took, (OursPausing, ClientGo)),
            "event_outage_worker": {kind: [{"outages": len(all_), "same_worker": sum(all_), "another_percent": 100 * (1 - sum(all_) / len(all_))}]
                                    for kind, all_ in same.items()}}


def crashes(bench: peers.Bench, rounds: int) -> Values:
    """From the last stamp of a leader that dies to the next one's first."""
    kinds, found = (OursReleased, LibraryReleased, ClientGo), []
    with Standing(bench, "event-crash", kinds * FLEETS) as fleets:
        for _ in range(rounds):
            for blow in strike(fleets, methodcaller("crash"), measures.RETRY_S):
                found.append((blow.fleet.kind, blow.next - blow.last()))
                blow.fleet.replace(blow.leader)
    return {"event_crash": measures.gather(found, kinds)}


def handovers(bench: peers.Bench, rounds: int) -> Values:
    asked, idle, busy = measures.handovers(bench, "event-handover", rounds)
    return {"event_handover": measures.gather(asked), "event_put": {"kube-apiserver": busy}, "event_put_idle": {"kube-apiserver": idle}}


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--only", default="outages,crashes,handovers", help="%(default)s")
    parser.add_argument("--rounds", type=int, default=20, help="of a handover; a third of them with outages, a fifth with crashes")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--json", help="a folder for events.json; see results.py")
    parser.set_defaults(static=None)
    options = parser.parse_args()
    wanted = options.only.split(",")
    if unknown := set(wanted) - {"outages", "crashes", "handovers"}:
        parser.error(f"--only knows outages, crashes and handovers; found {', '.join(sorted(unknown))}")
    random.seed(options.seed)
    peers.forget_settings()
    machine, values = results.machine(), {}
    print(f"{machine}; seed {options.seed}; {time.strftime('%Y-%m-%d')}")
    with tempfile.TemporaryDirectory(prefix="leasehold-events-") as folder, RealServer() as server:
        bench = peers.Bench(options, server, pathlib.Path(folder))
        for measure, times in ((outages, options.rounds // 3), (crashes, options.rounds // 5), (handovers, options.rounds)):
            if measure.__name__ in wanted:
                began = time.monotonic()
                values.update(measure(bench, max(1, times)))
                print(f"  ({measure.__name__}: {time.monotonic() - began:.0f} s)", flush=True)
    for name, kinds in values.items():
        peers.tell(name, kinds)
    print()
    goals.show(goals.EVENTS, values)
    if options.json:
        results.write(options.json, "events", values, machine)
    return 0


if __name__ == "__main__":
    sys.exit(main())
