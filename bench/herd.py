#!/usr/bin/env python3
"""Thundering herd: the leader hands over while 50 and 500 others wait. How long until one leads, and how many writes does it take?

    tests/python bench/herd.py --build build/release [--json FOLDER] [--rounds 8]

Each candidate has a service, a thread and connections of its own, 50 of them share a process, also with client-go. Time is
that from the signal to the leader until the next one says that it leads. Writes are the release, the write that takes the lock, and
those that the server refused, by its own counters.
"""
import argparse
import collections
import contextlib
import random
import signal
import tempfile
import time

import results
from crowd import OURS, PEER, Counts, Crowd, World
from groups import boot_ns
from interop.realserver import RealServer
from support.process import wait_for

HERDS = ((OURS, 50), (PEER, 50), (OURS, 500), (PEER, 500))
IN_ONE_PROCESS = 50
PATIENCE_S = 60
LOSERS_ANSWERED_S = 1
SETTLE_S = 10
STANDS_AGAIN_S = 2.5  # who hands over waits for its retry period


class Herd:
    """One leader and so many who wait, in several processes."""

    def __init__(self, ends, world, kind, standbys):
        self.world, self.standbys = world, standbys
        start = lambda number, count: ends.enter_context(Crowd(kind, world, f"herd-{kind}-{standbys}", identity=f"p{number}", candidates=count))
        self.crowds = [start(0, 1)]
        wait_for(self.terms, f"a first leader of {kind}", PATIENCE_S)
        # One process after the other, or they would have no CPU left to connect with: elsewhere each has a machine of its own.
        for number in range(standbys // IN_ONE_PROCESS):
            self.crowds.append(start(number + 1, IN_ONE_PROCESS))
            if kind == OURS:
                wait_for(lambda: Counts(world.server).watches["leases"] > IN_ONE_PROCESS * (number + 1), "all to watch", PATIENCE_S, every_s=0.5)

    def terms(self):
        """(term, crowd), the oldest first."""
        return sorted(((term, crowd) for crowd in self.crowds for term in crowd.terms()), key=lambda pair: pair[0])

    def hand_over(self):
        before, known = Counts(self.world.server), self.terms()
        time.sleep(random.uniform(0, 1))
        asked = boot_ns()
        known[-1][1].process.send_signal(signal.SIGUSR1)
        wait_for(lambda: len(self.terms()) > len(known), "the next leader", PATIENCE_S, every_s=0.01)
        time.sleep(LOSERS_ANSWERED_S)
        new = self.terms()[len(known) :]
        if len(new) != 1:
            raise RuntimeError(f"one handover, {len(new)} terms: {new}")
        refused = Counts(self.world.server).since(before, "leases", "PUT", "[45].*")
        return {"standbys": self.standbys, "to_leader_ms": round((new[0][0].at_ns - asked) / 1e6, 2), "writes": int(refused) + 2}


def elections(world, kind, standbys, rounds):
    """What each of these handovers took; fewer where the machine is too slow for so many candidates."""
    found = []
    with contextlib.ExitStack() as ends:
        try:
            herd = Herd(ends, world, kind, standbys)
            time.sleep(SETTLE_S)
            for _ in range(rounds):
                found.append(herd.hand_over())
                time.sleep(STANDS_AGAIN_S)
        except (OSError, TimeoutError) as error:
            print(f"{kind} with {standbys} standbys, after {len(found)} handovers: {error}")
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--json", help="a folder for herd.json; see results.py")
    parser.add_argument("--rounds", type=int, default=8)
    options = parser.parse_args()
    machine, values = results.machine(), collections.defaultdict(list)
    print(f"{machine}; the leader hands over while N wait, at a kube-apiserver with etcd")
    with tempfile.TemporaryDirectory(prefix="leasehold-bench-") as folder, RealServer() as server:
        world = World(options.build, server, folder)
        for kind, standbys in HERDS:
            found = elections(world, kind, standbys, options.rounds)
            values[kind] += found
            # In the order of the elections: the first races teach ours how many wait.
            for name in ("to_leader_ms", "writes") if found else ():
                print(f"{kind:10} {standbys:4} standbys  {name:12} {'  '.join(str(one[name]) for one in found)}", flush=True)
    if options.json:
        results.write(options.json, "herd", {"herd": values}, machine)


if __name__ == "__main__":
    main()
