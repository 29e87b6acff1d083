#!/usr/bin/env python3
"""The cost of a step's check and of a handover in the library, as a ratio to another build.

    tests/python bench/ratios.py --build build/release --old ../last-release/build/release [--rounds 10] [--handovers 10]

Both builds run the same programs (ratios.c, ratios_program.py), each with its own library and Python package. They take turns, so that a change
of the machine's speed meets both. A handover lasts from the resignation to the next leader's work, on a development server. To see the noise,
name one build twice.
"""
import argparse
import collections
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Sequence

import results
from support.server import DevServer

HERE = pathlib.Path(__file__).resolve().parent
ROUND_S = 300


def cached(build: pathlib.Path, name: str) -> str:
    found = re.search(rf"(?m)^{name}:\w+=(.*)", (build / "CMakeCache.txt").read_text())
    if not found:
        raise SystemExit(f"{build}/CMakeCache.txt has no {name}")
    return found[1]


def prepare(build: pathlib.Path, handovers: int, folder: pathlib.Path) -> list[list[str]]:
    """Compiles the program in C, and returns the commands of both programs."""
    subprocess.run([os.environ.get("CC", "cc"), "-O2", f"-I{HERE.parent}/include", str(HERE / "ratios.c"), "-o", str(folder / "ratios"),
                    f"-L{build}/src/library", "-lleasehold"], check=True)
    return [[str(folder / "ratios"), str(handovers)], [sys.executable, str(HERE / "ratios_program.py"), str(handovers)]]


def environment_of(build: pathlib.Path, folder: pathlib.Path) -> dict[str, str]:
    return {"KUBECONFIG": str(folder / "kubeconfig"), "LD_LIBRARY_PATH": str(build / "src/library"), "PYTHONDONTWRITEBYTECODE": "1",
            "PYTHONPATH": cached(build, "CMAKE_HOME_DIRECTORY") + "/bindings/python/src"}


def medians(build: pathlib.Path, server: pathlib.Path, commands: Sequence[Sequence[str]], folder: pathlib.Path) -> dict[str, float]:
    """One round: the microseconds of each measure."""
    values = collections.defaultdict(list)
    with DevServer(server, kubeconfig=folder / "kubeconfig", stderr=subprocess.DEVNULL):
        for command in commands:
            printed = subprocess.check_output(command, env=environment_of(build, folder), text=True, timeout=ROUND_S)
            for name, value in map(str.split, printed.splitlines()):
                values[name].append(float(value))
    return {name: statistics.median(each) for name, each in values.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True, type=pathlib.Path)
    parser.add_argument("--old", required=True, type=pathlib.Path, help="the build to compare with")
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--handovers", type=int, default=10, help="in each round")
    options = parser.parse_args()
    builds = {"old": options.old.resolve(strict=True), "new": options.build.resolve(strict=True)}
    print(results.machine(), *(f"{age}: {build}, {cached(build, 'CMAKE_BUILD_TYPE')}" for age, build in builds.items()), sep="\n", flush=True)

    rounds: dict[str, list[dict[str, float]]] = {age: [] for age in builds}
    with tempfile.TemporaryDirectory(prefix="leasehold-bench-") as scratch:
        folder = pathlib.Path(scratch)
        commands = prepare(builds["old"], options.handovers, folder)
        for number in range(options.rounds):
            for age in sorted(builds, reverse=number % 2 == 0):
                rounds[age].append(medians(builds[age], builds["new"] / "leasehold", commands, folder))

    print(f"{'median in µs':20}{'old':>10}{'new':>10}  new / old (range of the rounds)")
    for name in rounds["old"][0]:
        old, new = ([each[name] for each in rounds[age]] for age in ("old", "new"))
        ratios = [after / before for before, after in zip(old, new)]
        print(f"{name:20}{statistics.median(old):10.3f}{statistics.median(new):10.3f}  {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")


if __name__ == "__main__":
    main()
