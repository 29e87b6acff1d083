#!/usr/bin/env python3
"""make torture: real faults on real processes, drawn by a seed, round after round.

Four candidates for one lock, on `leasehold dev`, or on a real kube-apiserver (--server real). One is `leasehold run`, one leads through the
library, and the seed chooses at each start of the others which kind of kinds.py they are. A round draws one or two faults, ends them, and waits. It has passed when no two workers ever lived at
once, by the stamps of the workers; when a leader works again after the faults; and when nobody is left of a run that has ended. Ends with
1 otherwise. What this machine does not allow is said, and counts as neither. An overlap by a limit of limits.py is counted apart.

--soak: also, memory, descriptors and threads of every long-lived process stay flat (soak.py says what that is).
"""
import argparse
import collections
import contextlib
import pathlib
import random
import sys
import tempfile
import time

import torture.deploy
import torture.faults
import torture.kinds
import torture.limits
import torture.net
import torture.outlive
import torture.resources
import torture.slots  # noqa: F401 (registers its fault)
import torture.soak
from torture.world import NAMES, Failure, World

GROUPS_OF_TWO = 0.35  # share of rounds with two faults, one begun while the other is on
FAILURES_MAX = 5  # then there is enough to look at


class Row:
    """One fault in the table."""

    def __init__(self):
        self.injected, self.rounds, self.overlap_s, self.failed, self.slowest_s = 0, 0, 0.0, 0, 0.0


class Torture:
    def __init__(self, options, world):
        self.options, self.world = options, world
        self.draw = random.Random(options.seed)
        self.failures, self.rounds = [], 0
        self.impossible = {f.name: why for f in torture.faults.FAULTS.values() if f.name in options.only and (why := f.possible(world))}
        self.rows = {name: Row() for name in options.only if name not in self.impossible}
        self.bag = []
        self.soak = torture.soak.Soak() if options.soak else None

    def next_fault(self):
        """Each as often as it is in --only, in any order."""
        if not self.bag:
            self.bag = [name for name in self.options.only if name in self.rows]
            self.draw.shuffle(self.bag)
        return self.bag.pop()

    def inject(self, names):
        said = []
        with contextlib.ExitStack() as stack:
            for name in names:
                self.rows[name].injected += 1
                self.world.is_calm = not said
                said.append(stack.enter_context(torture.faults.FAULTS[name].begin(self.world, self.draw)))
        return " + ".join(said)

    def round(self):
        self.rounds += 1
        count = 2 if len(self.rows) > 1 and self.draw.random() < GROUPS_OF_TWO else 1
        names = list(dict.fromkeys(self.next_fault() for _ in range(count)))
        names = [name for name in names if name in torture.deploy.STORIES][:1] or names  # these bring their own second faults
        before, failed, waited = self.world.overlap(), None, 0.0
        said = "+".join(names)
        try:
            said = self.inject(names)
            waited, leader = self.world.recover()
            outcome = f"{leader} ({self.world.kinds[leader]}) works after {waited:.2f} s"
        except (Failure, OSError) as error:
            failed = outcome = f"FAILED: {error}"
        both = self.world.overlap() - before
        if both > 0:
            failed = outcome = f"FAILED: two workers at once for {both * 1000:.3f} ms, {self.world.who_overlapped()} ({outcome})"
        print(f"  {self.rounds:4d}  {said}: {outcome}", flush=True)
        for name in names:
            row = self.rows[name]
            row.rounds += 1
            row.overlap_s += both
            row.slowest_s = max(row.slowest_s, waited)
            row.failed += failed is not None
        if self.soak:
            self.soak.sample(self.world.long_lived())
        if failed:
            self.failures.append(f"round {self.rounds}, {said}: {failed}")

    def run(self):
        try:
            for name in NAMES:
                self.world.start(name)
            self.world.recover()
            end = time.monotonic() + self.options.time
            while self.rows and time.monotonic() < end and len(self.failures) < FAILURES_MAX:
                self.round()
            self.world.stop()
        except (Failure, TimeoutError) as error:
            self.failures.append(str(error))

    def table(self):
        print(f"\n  {'fault':<12} {'injected':>8} {'rounds':>7} {'overlap':>12} {'failed':>7} {'slowest recovery':>17}")
        for name, row in self.rows.items():
            print(f"  {name:<12} {row.injected:>8} {row.rounds:>7} {row.overlap_s * 1000:>9.3f} ms {row.failed:>7} {row.slowest_s:>15.2f} s")
        for name, why in self.impossible.items():
            print(f"  {name:<12} not possible here: {why}")
        for kind, why in self.world.kinds_why.items():
            print(f"  {kind:<12} not possible here: {why}")
        starts = collections.Counter(kind for played in self.world.played.values() for _, kind in played)
        print(f"\n  starts: {', '.join(f'{kind} {count}' for kind, count in sorted(starts.items()))}")
        print(f"  {self.rounds} rounds, {len(self.world.stretches())} workers, overlap {self.world.overlap() * 1000:.3f} ms")
        for limit in torture.limits.LIMITS:
            excused = [seconds for name, seconds in self.world.excused if name == limit]
            print(f"  excused by the limit {limit}: {len(excused)} overlaps, {sum(excused):.1f} s")
        if self.options.outlive:
            line, wrong = torture.outlive.judge(self.world.outages, self.options.outlive)
            self.failures += wrong
            print(f"  {line}")
        if self.soak:
            lines, wrong = self.soak.judge()
            self.failures += wrong
            print("\n" + "\n".join(lines))
        for failure in self.failures:
            print(f"  failed: {failure}")


def parse():
    known = list(torture.faults.FAULTS)
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--leasehold", required=True)
    parser.add_argument("--worker", required=True)
    parser.add_argument("--time", type=float, default=120.0, help="seconds")
    parser.add_argument("--seed", type=int, default=None)
    parser.add_argument("--soak", action="store_true", help="watch memory, descriptors and threads; the faults are those that let processes live")
    parser.add_argument("--only", help=f"of {','.join(known)}")
    parser.add_argument("--kinds", help=f"of the candidates that change: of {','.join(torture.kinds.KINDS)}")
    parser.add_argument("--source", default=torture.kinds.REPOSITORY, help="folder of the Python package and the Go module")
    parser.add_argument("--lock", choices=("lease", "configmap"), default="lease")
    parser.add_argument("--outlive", type=int, default=0, help="seconds: all candidates have this option, and the API server is away for so long and longer")
    parser.add_argument("--key-file", choices=("yes", "no"), help="for --outlive; by default, an even seed has one")
    parser.add_argument("--server", choices=("dev", "real"), default="dev")
    parser.add_argument("--keep", help="folder for logs, events and stamps, kept")
    options = parser.parse_args()
    if options.only is None:
        options.only = ",".join(torture.soak.FAULTS if options.soak else torture.outlive.WITH_OUTLIVE if options.outlive else [name for name in known if name != "outlive"])
    if options.kinds is None:
        options.kinds = "pause" if options.soak else ",".join(kind for kind in torture.kinds.KINDS if kind not in torture.kinds.ALWAYS.values())
    options.only, options.kinds = ([name for name in text.split(",") if name] for text in (options.only, options.kinds))
    for option, names, there in (("--only", options.only, known), ("--kinds", options.kinds, list(torture.kinds.KINDS))):
        for name in names:
            if name not in there:
                parser.error(f"{option} names '{name}', which is unknown; there are {', '.join(there)}")
    if not options.only:
        parser.error(f"--only names no fault; there are {', '.join(known)}")
    if options.outlive and options.lock != "lease":
        parser.error("--outlive needs a Lease as lock")
    if options.seed is None:
        options.seed = random.SystemRandom().randrange(1 << 32)
    if options.key_file is None:
        options.key_file = "no" if options.seed % 2 else "yes"
    return options


def main():
    options = parse()
    with tempfile.TemporaryDirectory(prefix="leasehold-torture-") as scratch:
        folder = pathlib.Path(options.keep or scratch)
        folder.mkdir(parents=True, exist_ok=True)
        wants_net = any(name.startswith("net-") or name in torture.deploy.STORIES for name in options.only)
        net, net_why = torture.net.network(options.seed) if wants_net else (None, None)
        world = World(options, folder, net, net_why)
        try:
            torture.resources.prepare(world, options.only)
            session = Torture(options, world)
            outlive = f"--outlive {options.outlive}s, --key-file {options.key_file}, " if options.outlive else ""
            print(f"Four candidates, {options.lock} lock, lease {world.lease_s:.0f} s, {outlive}{options.server} server, --seed {options.seed}\n", flush=True)
            session.run()
            session.table()
            for log in sorted(folder.glob("*.log")) if session.failures else ():
                print(f"  {log.name} ends with:", *log.read_text(errors="replace").splitlines()[-8:], sep="\n    ")
            both = world.overlap()
        finally:
            world.close()
    # Nothing tried is nothing shown.
    return 1 if session.failures or both > 0 or not session.rounds else 0


if __name__ == "__main__":
    sys.exit(main())
