#!/usr/bin/env python3
"""The README's table: the seconds of failed requests, and with two copies, of two plain Deployments and two of Leasehold (`make node-table`).

    tests/python tests/node/table.py BUILD LEASEHOLD --json FOLDER [--only lost,cut] [--rounds 1] [--toleration 5]

The upgrades share one cluster. Then each other event gets a cluster of its own, and these run side by side.
The table at the end also has the events that earlier runs have left in the folder.
"""
import pathlib
import signal
import statistics
import subprocess
import sys

import conversion
import loss
from meter import SIDES, measure_of, parser_of, results

HERE = pathlib.Path(__file__).parent
EVENTS = {
    "lost": "the node is lost",
    "cut": "the node is cut off until its Pod is replaced",
    "outage": "the API server hangs for 60 s",
    "kubelet": "the kubelet stops",
    "unheard": "only the kubelet is cut off",
    "rollout": "a good rollout",
    "exits": "a new version exits",
    "unready": "a new version never gets ready",
    "overload": "a good rollout on an overloaded node",
    "returns": "a node returns before its Pod is replaced",
    conversion.FIRST: "the first step of a conversion, beside a plain rollout",
    conversion.SECOND: "the second step",
}
CHOICES = (*(event for event in EVENTS if event not in conversion.EVENTS), "conversion")
USUAL = "lost,cut,outage,rollout,exits,unready,overload"


def run_together(commands: list[list[object]]) -> bool:
    """Returns whether all have succeeded."""
    runs = [subprocess.Popen([sys.executable, HERE / "run.py", sys.executable, *map(str, command)]) for command in commands]
    try:
        codes = [run.wait() for run in runs]
    finally:
        for run in runs:
            run.terminate()
            run.wait()
    return not any(codes)


def cell(rounds: list[dict[str, float]], name: str) -> str:
    values = [one[name] for one in rounds]
    if len(values) < 2:
        return f"{values[0]:.2f}" if values else "-"
    return f"{statistics.median(values):.2f} ({max(values):.2f})"


def print_table(folder: pathlib.Path) -> None:
    values = results.read(folder)
    print("\nSeconds of failed requests / with two copies: the median, and the maximum in brackets.\n")
    print(f"| event | {' | '.join(SIDES)} | rounds | idle, % | load |\n{'|---' * (len(SIDES) + 4)}|")
    for event, title in EVENTS.items():
        if found := values.get(measure_of(event)):
            sides = [found.get(kind, []) for kind in SIDES]
            figures = [f"{cell(rounds, 'failed_s')} / {cell(rounds, 'two_copies_s')}" for rounds in sides]
            idle, load = ([one[name] for rounds in sides for one in rounds] for name in ("idle_percent", "load"))
            print(f"| {title} | {' | '.join(figures)} | {min(map(len, found.values()))} | {min(idle)} to {max(idle)} | {min(load)} to {max(load)} |")


def main() -> int:
    parser = parser_of(__doc__)
    parser.add_argument("--only", default=USUAL, metavar="EVENT,...", help=f"of {', '.join(CHOICES)} (%(default)s)")
    parser.add_argument("--rounds", type=int, default=5, help="of each upgrade (%(default)s), and at most 3 on the overloaded node")
    parser.add_argument("--toleration", type=int, metavar="SECONDS", help="how long Pods stay on an unreachable node, instead of 300 s")
    options = parser.parse_args()
    events = options.only.split(",")
    if unknown := set(events) - set(CHOICES):
        parser.error(f"--only knows {', '.join(CHOICES)}; found {', '.join(sorted(unknown))}")
    signal.signal(signal.SIGTERM, lambda *unused: sys.exit(1))
    converts = "conversion" in events
    events = [event for event in events if event in EVENTS]
    for event in (*events, *(conversion.EVENTS if converts else ())):
        (options.json / f"{measure_of(event)}.json").unlink(missing_ok=True)

    common = [options.build, options.leasehold, f"--json={options.json}"]
    toleration = [] if options.toleration is None else [f"--toleration={options.toleration}"]
    upgrades = [event for event in events if event not in loss.EVENTS]
    upgraded = not upgrades or run_together([[HERE / "upgrades.py", *common, *upgrades, f"--rounds={options.rounds}"]])
    survived = run_together([[HERE / "loss.py", *common, event, *toleration] for event in events if event in loss.EVENTS])
    converted = not converts or run_together([[HERE / "conversion.py", *common, f"--rounds={options.rounds}"]])
    print_table(options.json)
    return 0 if upgraded and survived and converted else 1


if __name__ == "__main__":
    sys.exit(main())
