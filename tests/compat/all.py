#!/usr/bin/env python3
"""make compat: builds the last release, and compares it with the version in BUILD.

Usage: all.py BUILD FOLDER [--only PART,...]    FOLDER is for the last release and its programs
"""
import argparse
import concurrent.futures
import pathlib
import subprocess
import sys
import time

from world import LAST_RELEASE

HERE = pathlib.Path(__file__).resolve().parent
PARTS = ("judges", "abi", "surface", "programs", "packages", "manual", "handover", "files", "jobs", "manifests", "live_check", "rollouts", "shards")
WAIT = ("handover", "files", "jobs", "manifests", "rollouts", "shards")


def passes(*words: object) -> bool:
    """Prints the output in one piece, since several parts run at once."""
    done = subprocess.run([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    print(done.stdout, end="", flush=True)
    return done.returncode == 0


def compare(parts: list[str], build: str, old: pathlib.Path) -> list[str]:
    """Returns what has failed. Some parts compile and compute, one after the other. The others wait for leases meanwhile."""
    if not passes(HERE / "build_old.sh", old, LAST_RELEASE):
        return ["the build of the last release"]

    with concurrent.futures.ThreadPoolExecutor(1) as working, concurrent.futures.ThreadPoolExecutor(len(WAIT)) as waiting:
        running = {part: (waiting if part in WAIT else working).submit(passes, sys.executable, HERE / f"{part}.py", build, old) for part in parts}
    return [part for part, future in running.items() if not future.result()]


def parse_parts(text: str) -> list[str]:
    chosen = text.split(",")
    if set(chosen) <= set(PARTS):
        return chosen
    raise argparse.ArgumentTypeError(f"{text!r} is not made of {', '.join(PARTS)}")


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("build")
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--only", type=parse_parts, default=list(PARTS))
    options = parser.parse_args()
    begin = time.monotonic()

    # These do not need the last release.
    alone = {"judges": (HERE.parent / "pytest", "-q", HERE / "judges.py"), "surface": (sys.executable, HERE / "surface.py", options.build)}
    failed = [part for part, command in alone.items() if part in options.only and not passes(*command)]

    parts = [part for part in options.only if part not in alone]
    if parts:
        failed += compare(parts, options.build, options.folder / "old")
    print(f"compat: {', '.join(failed)} failed" if failed else f"compat: good ({time.monotonic() - begin:.0f} s)")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
