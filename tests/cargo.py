#!/usr/bin/env python3
"""Runs cargo for the crates in bindings/rust: `cargo.py test --workspace`. Without a cargo that is new enough, it is skipped;
see support/skips.py."""
import os
import pathlib
import re
import shutil
import subprocess
import sys

from support.skips import skip

AT_LEAST = (1, 100)
NO_CARGO = f"no cargo {AT_LEAST[0]}.{AT_LEAST[1]} or newer on PATH or in ~/.cargo/bin; set CARGO to one"
CRATES = pathlib.Path(__file__).resolve().parents[1] / "bindings" / "rust"


def find_cargo() -> str | None:
    for cargo in (os.environ.get("CARGO"), shutil.which("cargo"), os.path.expanduser("~/.cargo/bin/cargo")):
        if cargo and os.path.exists(cargo):
            found = re.match(r"cargo (\d+)\.(\d+)", subprocess.run([cargo, "--version"], capture_output=True, text=True).stdout)
            if found and (int(found[1]), int(found[2])) >= AT_LEAST:
                return cargo
    return None


def cargo_or_skip() -> str:
    cargo = find_cargo()
    if not cargo:
        skip(NO_CARGO)
    return cargo


if __name__ == "__main__":
    sys.exit(subprocess.run([cargo_or_skip(), *sys.argv[1:]], cwd=CRATES).returncode)
