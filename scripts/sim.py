#!/usr/bin/env python3
"""The swarm: runs of the simulator with fresh seeds, on every core for a while.

It plays each combination of switches and menu that `leasehold-sim --combinations` lists, in random order, for the same time and with seeds of its
own. It prints each failure with the command that repeats it, and writes a short scenario beside the simulator. Exits with 1 after a
failure."""
import argparse
import collections
import concurrent.futures
import dataclasses
import math
import os
import pathlib
import random
import re
import subprocess
import sys
import time

SLICE_S = 10  # the longest time for one combination; then the next one has its turn
SEEDS = 1_000_000  # more than a slice can play
COUNTS = {"runs": r"^(\d+) runs", "simulated": r"; (\d+) s simulated", "elections": r"(\d+) elections",
          "faults": r"elections, (\d+) faults", "events": r"; (\d+) events"}


@dataclasses.dataclass
class Slice:
    switches: list[str]
    seed: int
    seconds: float


@dataclasses.dataclass
class Result:
    depth: str
    counts: dict[str, int]
    failures: int


def plan(combinations: list[str], seed: int, seconds: float) -> list[Slice]:
    """Divides the seconds among the combinations."""
    rounds = math.ceil(seconds / SLICE_S / len(combinations))
    order = random.Random(seed).sample(combinations, len(combinations)) * rounds
    return [Slice(line.split(), seed + turn * SEEDS, seconds / len(order)) for turn, line in enumerate(order)]


def play(sim: pathlib.Path, part: Slice) -> Result:
    command = [os.path.relpath(sim), *part.switches, "--seed"]
    shrunk = sim.parent / f"failed-{part.seed}.seed"
    done = subprocess.run([sim, *command[1:], str(part.seed), "--time", str(part.seconds), "--keep-going", "--shrink", shrunk],
                          capture_output=True, text=True)
    counts = {name: int(m[1]) if (m := re.search(pattern, done.stdout, re.M)) else 0 for name, pattern in COUNTS.items()}

    failures = [f"FAILED: {m[0]}\n  {' '.join(command)} {m[1]} --trace" for m in re.finditer(r"^seed (\d+) fails: .*$", done.stdout, re.M)]
    if done.returncode not in (0, 1) or not counts["runs"]:
        failures.append(f"FAILED: exit status {done.returncode}: {done.stderr.strip()}\n  {' '.join(command)} {part.seed} --runs {SEEDS} --hash")
    if failures:
        print("\n".join(failures + re.findall(r"^.*\.seed: .*$", done.stdout, re.M)), flush=True)
    return Result(part.switches[1], counts, len(failures))


def report(results: list[Result]) -> None:
    totals: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for result in results:
        totals[result.depth].update(result.counts)
        totals["all"].update(result.counts)
    for depth, t in sorted(totals.items()):
        print(f"{depth:6} {t['runs']:9} runs  {t['elections']:10} elections  {t['faults']:10} faults  {t['events']:12} events  "
              f"{t['simulated'] / 86400:8.1f} days simulated")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sim", type=lambda p: pathlib.Path(p).resolve(), help="the program leasehold-sim")
    parser.add_argument("--time", type=float, default=60, help="seconds (60)")
    parser.add_argument("--seed", type=int, default=int(time.time()) * 1000, help="first seed (by the clock, and printed)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="processes at once (all cores)")
    parser.add_argument("--only", default="", metavar="REGEX", help="only the combinations that match, for example 'core.*outlive'")
    arguments = parser.parse_args()
    if arguments.time <= 0 or arguments.jobs <= 0:
        parser.error("--time and --jobs must be positive")

    allowed = subprocess.run([arguments.sim, "--combinations"], stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()
    combinations = [line for line in allowed if re.search(arguments.only, line)]
    if not combinations:
        parser.error(f"--only {arguments.only} matches no line of leasehold-sim --combinations")

    print(f"sim: {len(combinations)} combinations from seed {arguments.seed}, {arguments.jobs} at once, for {arguments.time:.0f} s", flush=True)
    slices = plan(combinations, arguments.seed, arguments.time * arguments.jobs)
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        results = list(pool.map(lambda part: play(arguments.sim, part), slices))
    report(results)
    failures = sum(result.failures for result in results)
    print(f"sim: {failures} failed")
    sys.exit(1 if failures else 0)


if __name__ == "__main__":
    main()
