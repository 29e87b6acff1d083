#!/usr/bin/env python3
"""make compat: builds each old version, and compares it with the one in BUILD.

Usage: all.py BUILD FOLDER [--only PART,...] [--with VERSION,...]    FOLDER is for the old versions
"""
from __future__ import annotations

import argparse
import concurrent.futures
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable

from world import VERSIONS

HERE = pathlib.Path(__file__).resolve().parent
PARTS = ("judges", "abi", "surface", "programs", "packages", "handover", "files", "jobs", "manifests", "live_check", "rollouts", "shards")
WAIT = ("handover", "files", "jobs", "manifests", "rollouts", "shards")


def output_of(*words: object) -> tuple[bool, str]:
    done = subprocess.run([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.returncode == 0, done.stdout


def build(folder: pathlib.Path) -> str:
    """Why the old version could not be built; "" if it was."""
    good, said = output_of(HERE / "build_old.sh", folder, VERSIONS[folder.name])
    return "" if good else said


def compare(part: str, new: str, old: pathlib.Path, built: concurrent.futures.Future[str]) -> bool:
    good, said = (False, built.result()) if built.result() else output_of(sys.executable, HERE / f"{part}.py", new, old)
    print("".join(f"{old.name}: {line}\n" for line in said.splitlines()), end="", flush=True)
    return good


def names(known: tuple[str, ...]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        chosen = text.split(",")
        if set(chosen) <= set(known):
            return chosen
        raise argparse.ArgumentTypeError(f"{text!r} is not made of {', '.join(known)}")
    return parse


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("build")
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--only", type=names(PARTS), default=list(PARTS))
    parser.add_argument("--with", type=names(tuple(VERSIONS)), default=list(VERSIONS), dest="versions")
    options = parser.parse_args()
    begin, failed = time.monotonic(), []
    # These need no old version.
    alone = {"judges": (HERE.parent / "pytest", "-q", HERE / "judges.py"), "surface": (sys.executable, HERE / "surface.py", options.build)}
    for part, command in alone.items():
        if part in options.only:
            good, said = output_of(*command)
            print(said, end="", flush=True)
            failed += [] if good else [part]
    # Some compile and compute, one after the other; some wait for leases meanwhile.
    with concurrent.futures.ThreadPoolExecutor(1) as working, concurrent.futures.ThreadPoolExecutor(len(VERSIONS)) as waiting:
        olds = [options.folder / name for name in options.versions]
        parts = [part for part in options.only if part not in alone]
        built = {old: working.submit(build, old) for old in olds if parts}
        running = {f"{part} with {old.name}": (waiting if part in WAIT else working).submit(compare, part, options.build, old, built[old])
                   for old in olds for part in parts}
    failed += [name for name, future in running.items() if not future.result()]
    print(f"compat: {', '.join(failed)} failed" if failed else f"compat: good ({time.monotonic() - begin:.0f} s)")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
