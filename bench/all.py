#!/usr/bin/env python3
"""All benchmarks one after the other, then the pictures and the goals: `make bench`.

    tests/python bench/all.py --build build/release --static build/static/leasehold --out build/bench [--only handover,members] [--rounds N] [--faults NAME,...]

OUT gets the values (results.py says in what form), the pictures, and report.md with all tables. A part is a measure of peers.py or one of the other scripts.
"""
import argparse
import pathlib
import subprocess
import sys
import time

import goals
import peers
import pictures
import report

HERE = pathlib.Path(__file__).resolve().parent
MEASURES = [*peers.TIMES, *peers.COSTS]
SCRIPTS = ["faults", "planes", "events", "groups", "views", "shards", "herd", "servers", "camel", "profile"]  # others that take --build and --json
PARTS = ["members", *MEASURES, *SCRIPTS]


def commands(options, wanted):
    """What to run for these parts."""
    build, out = options.build, ["--json", options.out]
    measures = ",".join(name for name in MEASURES if name in wanted)
    rounds = ["--rounds", options.rounds] if options.rounds else []
    more = {"events": rounds, "camel": rounds, "planes": rounds, "faults": [*rounds, *(["--only", options.faults] if options.faults else [])]}
    if "members" in wanted:
        yield [build / "tests" / "bench_members"]
    if measures:
        yield [sys.executable, HERE / "peers.py", "--build", build, "--static", options.static, *rounds, "--only", measures, *out]
    for name in SCRIPTS:
        if name in wanted:
            yield [sys.executable, HERE / f"{name}.py", "--build", build, *more.get(name, []), *out]


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True, type=pathlib.Path)
    parser.add_argument("--static", required=True, type=pathlib.Path)
    parser.add_argument("--out", required=True, type=pathlib.Path)
    parser.add_argument("--rounds", type=int, help="of peers.py, events.py, faults.py, planes.py and camel.py")
    parser.add_argument("--faults", help="those of faults.py that are wanted")
    parser.add_argument("--only", default=",".join(PARTS), help="parts, with commas: %(default)s")
    options = parser.parse_args()
    wanted = options.only.split(",")
    unknown = set(wanted) - set(PARTS)
    if unknown:
        parser.error(f"--only knows {', '.join(PARTS)}; found {', '.join(sorted(unknown))}")
    options.out.mkdir(parents=True, exist_ok=True)
    began, failed = time.monotonic(), []
    for command in commands(options, wanted):
        name = pathlib.Path(command[1] if command[0] == sys.executable else command[0]).stem
        print(f"\n== {name} ({time.monotonic() - began:.0f} s) ==", flush=True)
        if subprocess.run([str(word) for word in command]).returncode:
            failed.append(name)
    pictures.main(options.out, options.out)
    (options.out / "report.md").write_text(report.report(options.out))
    if not {*wanted} <= {"faults", "events", "shards", "views"}:  # which have printed their own
        print(f"\n== goals ({time.monotonic() - began:.0f} s) ==")
        goals.main(options.out)
    if failed:
        sys.exit(f"bench: failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
