#!/usr/bin/env python3
"""Compares the libraries in the static binary, the wheel and the Rust crate with the newest versions in Debian, security updates included.

    sources.py check [SOURCE...]    prints a line for each source package that is behind, and then fails; without names, compares all
    sources.py update [FILE]        pins the newest OpenSSL and libcurl in FILE, which is packaging/sources.txt by default

packaging/sources.txt pins the versions of OpenSSL and libcurl, and names their Debian suite. vendor/jansson and vendor/libyaml are the files
in the Rust crate, and are compared with the same suite. The wheel's jansson and libyaml come from the machine that builds, and are
compared with the suite of that machine. The other libraries of the static binary need no check: static.sh takes the newest for each build."""
from __future__ import annotations

import functools
import pathlib
import platform
import re
import subprocess
import sys
from collections.abc import Iterable
from typing import Optional

HERE = pathlib.Path(__file__).resolve().parent
PINS = HERE / "sources.txt"
VENDOR = HERE.parent / "bindings/rust/leasehold-sys/vendor"
INSTALLED = {"jansson": "libjansson-dev", "libyaml": "libyaml-dev"}


def compare(one: str, other: str) -> int:
    """Compares as Debian does: 1.0~rc1 is older than 1.0."""
    older = subprocess.run(["dpkg", "--compare-versions", one, "lt", other]).returncode == 0
    return -1 if older else int(one != other)


def newest(records: str) -> Optional[tuple[str, list[str]]]:
    """Returns the newest version in the output of `apt-cache showsrc`, with a line of checksum and name for each file."""
    found: dict[str, list[str]] = {}
    for record in records.split("\n\n"):
        version = re.search(r"^Version: (\S+)$", record, re.M)
        files = re.search(r"^Checksums-Sha256:\n((?: .*\n?)+)", record, re.M)
        if version and files:
            lines = [line.split() for line in files[1].splitlines()]
            found[version[1]] = [f"{digest} {name}" for digest, _, name in lines if not name.endswith(".asc")]
    if not found:
        return None
    version_ = max(found, key=functools.cmp_to_key(compare))
    return version_, found[version_]


def pinned(text: str) -> dict[str, str]:
    return dict(re.findall(r"^package (\S+) (\S+)$", text, re.M))


def vendored() -> dict[str, str]:
    """Returns the versions in the table of VENDOR/README.md."""
    return {f"vendor/{name}": version for name, version in re.findall(r"^\| `(\w+)` \| (\S+) \|", (VENDOR / "README.md").read_text(), re.M)}


def repin(text: str, packages: Iterable[tuple[str, str, list[str]]]) -> str:
    """Returns sources.txt with other packages below its comments and its suite."""
    lines = [line for line in text.splitlines() if line.startswith(("#", "suite "))]
    for name, version, files in packages:
        lines += [f"package {name} {version}", *files]
    return "\n".join(lines) + "\n"


def complaint(name: str, used: str, latest: str) -> Optional[str]:
    """Says what to do if a library is behind."""
    if compare(used, latest) >= 0:
        return None
    todo = f"install the newest {INSTALLED[name]}" if name in INSTALLED else "run `make update-sources`"
    if name.startswith("vendor/"):
        todo = f"copy the new files to bindings/rust/leasehold-sys/{name}"
    return f"{name} {used} is behind Debian's {latest}: {todo}"


def ask(suite: str, name: str) -> tuple[str, list[str]]:
    shown = subprocess.run([str(HERE / "source-apt.sh"), suite, "apt-cache", "showsrc", "--only-source", name], stdout=subprocess.PIPE, text=True)
    found = newest(shown.stdout) if shown.returncode == 0 else None
    if not found:
        sys.exit(f"sources: cannot find out which version of {name} Debian {suite} has")
    return found


def installed(package: str) -> str:
    shown = subprocess.run(["dpkg-query", "-W", "-f", "${source:Version}", package], capture_output=True, text=True)
    return shown.stdout or sys.exit(f"sources: {package} is not installed, so it cannot be compared")


def check(names: list[str], pins: dict[str, str], suite: str) -> int:
    here = platform.freedesktop_os_release().get("VERSION_CODENAME", suite)
    behind = 0
    for name in names:
        used = pins[name] if name in pins else installed(INSTALLED[name])
        latest = ask(suite if name in pins else here, name.removeprefix("vendor/"))[0]
        line = complaint(name, used, latest)
        if line:
            print(f"sources: {line}", file=sys.stderr)
            behind = 1
    return behind


def main(words: list[str]) -> int:
    text = PINS.read_text()
    pins, suite = pinned(text), re.findall(r"^suite (\S+)$", text, re.M)[0]
    if words[:1] == ["update"] and len(words) <= 2:
        text = repin(text, [(name, *ask(suite, name)) for name in pins])
        (pathlib.Path(words[1]) if words[1:] else PINS).write_text(text)
        for name, version in pinned(text).items():
            print(f"sources: {name} {version}", file=sys.stderr)
        return 0
    pins |= vendored()
    if words[:1] == ["check"] and set(words[1:]) <= {*pins, *INSTALLED}:
        return check(words[1:] or [*pins, *INSTALLED], pins, suite)
    sys.exit(__doc__)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
