#!/usr/bin/env python3
"""Everything the benchmarks found as tables in Markdown, from which docs/benchmarks.md is written.

    tests/python bench/report.py JSON-FOLDER
"""
import json
import pathlib
import sys

import goals
import results
from pictures import TITLES

COSTS = {
    "faults": "faults: seconds without a worker, and with two",
    "planes": "faults of a control plane: seconds without a worker, and with two",
    "event_outage_worker": "API server away for 30 s: how often the worker from before continues",
    "requests": "requests and bytes between the candidates and the server",
    "resources": "what a leader and a standby take of their machine",
    "binary": "the program without symbols",
    "groups_lease": "many groups in one process, a Lease for each",
    "groups_configmap": "many groups in one process and one ConfigMap",
    "shards": "five members share 64 shards: seconds without a worker, and moves",
    "herd": "the leader hands over while many wait",
    "camel_no_takeover": "Camel's routes: handovers in which the standby did not acquire every Lease",
    "server_puts": "PUTs of a Lease by the server",
    "server_watchers": "from a change until the last watcher was told",
    "system_calls": "system calls a minute",
    "handover_calls": "system calls of a handover",
    "handover_steps": "the path of a planned handover",
    "handover_steps_idle": "the same after 125 s without one",
}


def number(value):
    if isinstance(value, dict):
        return ", ".join(f"{name} {number(each)}" for name, each in value.items())
    return value if isinstance(value, str) else f"{value:,.{0 if value == int(value) or value >= 100 else 1}f}"


def table(rows):
    """Of lists of text; the first is the head."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    lines = ["| " + " | ".join(text.ljust(width) for text, width in zip(row, widths)) + " |" for row in rows]
    return "\n".join([lines[0], "|" + "|".join("-" * (width + 2) for width in widths) + "|", *lines[1:]])


def distributions(kinds):
    rows = [["ms", "p50", "p90", "max", "n"]]
    for kind, values in kinds.items():
        rows.append([kind, *(number(round(value, 1)) for value in results.quantiles(values).values()), str(len(values))])
    return rows


def objects(kinds):
    names = list(dict.fromkeys(name for values in kinds.values() for value in values for name in value))
    rows = [["", *(name.replace("_", " ") for name in names)]]
    return rows + [[kind, *(number(value[name]) if name in value else "" for name in names)] for kind, values in kinds.items() for value in values]


def report(folder):
    values = results.read(folder)
    machines = {(found["date"], found["machine"]) for found in (json.loads(path.read_text()) for path in sorted(pathlib.Path(folder).glob("*.json")))}
    parts = ["\n".join(f"{date}: Linux {machine}" for date, machine in sorted(machines))]
    parts.append("### goals\n" + table(goals.rows_of(values)))
    for measure, kinds in values.items():
        kinds = {kind: found for kind, found in kinds.items() if found}
        rows = objects(kinds) if any(isinstance(found[0], dict) for found in kinds.values()) else distributions(kinds)
        parts.append(f"### {TITLES.get(measure) or COSTS.get(measure, measure)}\n{table(rows)}")
    return "\n\n".join(parts) + "\n"


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    print(report(sys.argv[1]), end="")
