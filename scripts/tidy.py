#!/usr/bin/env python3
"""clang-tidy over the sources on all cores: `tidy.py BUILD STATES FILE...`, where BUILD has a compile_commands.json.

The analyzer searches the paths through a function until it has seen STATES states. That takes most of the time.
A file that was clean is looked at again only when it, something that it includes, its flags,
.clang-tidy or clang-tidy itself has changed. Prints findings only, one a line, and ends with 1 when there are any."""
import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys


def flags_of(build: pathlib.Path) -> dict[str, list[str]]:
    """The first command of each file: it is compiled for fuzzing as well, and clang-tidy by itself would look at both."""
    flags: dict[str, list[str]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        flags.setdefault(entry["file"], words[1:words.index("-o")])
    return flags


def flags_for(file: str, flags: dict[str, list[str]]) -> list[str]:
    """Those of a neighbour for a file that only another preset compiles."""
    return flags[file] if file in flags else next(words for other, words in flags.items() if os.path.dirname(other) == os.path.dirname(file))


def look(file: str, flags: list[str], clean: pathlib.Path, rules: bytes) -> list[str]:
    # With comments, as they may hold a NOLINT.
    seen = subprocess.run(["clang-22", "-E", "-C", *flags, file], capture_output=True)
    stamp = clean / hashlib.sha256(b"\0".join([rules, " ".join(flags).encode(), seen.stdout])).hexdigest()
    if seen.returncode == 0 and stamp.exists():
        return []
    done = subprocess.run(["clang-tidy-22", "--quiet", file, "--", *flags], capture_output=True, text=True)
    if done.returncode == 0:
        stamp.touch()
        return []
    findings = re.findall(r"^.*(?:error|warning):.*$", done.stdout, re.M)
    return findings or [f"{file}: clang-tidy ended with {done.returncode}: {done.stderr.strip()}"]


def main() -> int:
    build, files = pathlib.Path(sys.argv[1]), [os.path.abspath(file) for file in sys.argv[3:]]
    depth = ["-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={int(sys.argv[2])}"]
    clean = build / "tidy"
    clean.mkdir(exist_ok=True)
    rules = b"".join(pathlib.Path(name).read_bytes() for name in (".clang-tidy", "tests/.clang-tidy"))
    rules += subprocess.run(["clang-tidy-22", "--version"], capture_output=True, check=True).stdout
    flags = flags_of(build)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        found = pool.map(lambda file: look(file, flags_for(file, flags) + depth, clean, rules), files)
        lines = sorted({line for findings in found for line in findings})
    print(*lines, sep="\n", end="\n" if lines else "")
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())
