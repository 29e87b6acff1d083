#!/usr/bin/env python3
"""Programs that use the Python package, the Go module or the Rust crate of the old version run with today's, and their names are still there.

Usage: packages.py BUILD OLD [Python|Go|Rust ...]
"""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Sequence

from cargo import find_cargo
from shapes import lost
from support import skips
from support.process import wait_for
from support.version import VERSION
from world import ROOT, Version, versions, world

SETTINGS = {"LEASEHOLD_LEASE_DURATION": "200s", "LEASEHOLD_RENEW_DEADLINE": "100s", "LEASEHOLD_RETRY_PERIOD": "1s"}
# Prints the public names of the package: classes with their members, and the parameters without a default.
NAMES = """if True:
    import inspect, json, leasehold
    def required(function):
        try:
            parameters = inspect.signature(function).parameters.values()
        except (TypeError, ValueError):
            return ""
        return ", ".join(p.name for p in parameters if p.default is p.empty and p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD))
    def members(thing):
        names = set(dir(thing)) | set(getattr(thing, "__dataclass_fields__", ()))
        return {name: required(getattr(thing, name, None)) for name in sorted(names) if not name.startswith("_")}
    print(json.dumps({name: members(getattr(leasehold, name)) for name in leasehold.__all__}))"""
CARGO = """[package]
name = "old-program"
version = "0.0.0"
edition = "2021"
[workspace]
[[bin]]
name = "service"
path = "{old}/examples/service.rs"
[[test]]
name = "election"
path = "{old}/tests/election.rs"
[[test]]
name = "tokio"
path = "{old}/tests/tokio.rs"
[features]
tokio = []
default = ["tokio"]
[dependencies]
libc = "0.2"
leasehold = {{ path = "{new}", features = ["tokio"] }}
{dependencies}
"""


def output_of(words: Sequence[object], folder: pathlib.Path, **environment: str) -> str:
    done = subprocess.run([str(word) for word in words], cwd=folder, env={**os.environ, **environment}, capture_output=True, text=True)
    if done.returncode:
        raise AssertionError(f"{' '.join(map(str, words))} ends with {done.returncode}: {done.stdout[-2000:]}{done.stderr[-3000:]}")
    return done.stdout


class Packages:
    """The programs of the old version are copied to a folder of their own, so that they find today's packages."""

    def __init__(self, old: Version, new: Version) -> None:
        self.old, self.new, self.folder = old, new, old.build.parents[1] / "packages"
        self.folder.mkdir(exist_ok=True)
        (self.folder / "leasehold.pc").write_text(
            f"Name: leasehold\nDescription: today's\nVersion: {VERSION}\nCflags: -I{ROOT}/include\nLibs: -L{new.libraries} -lleasehold\n")
        self.environment = {"PKG_CONFIG_PATH": str(self.folder), "LD_LIBRARY_PATH": str(new.libraries), "PYTHONDONTWRITEBYTECODE": "1"}

    def leads(self, *words: object) -> None:
        """Two of these programs: the second works as soon as the first one has ended, and not before."""
        with world(self.new) as w:
            outputs = {name: w.folder / f"{name}.out" for name in "ab"}

            def start(name: str) -> subprocess.Popen[bytes]:
                with open(outputs[name], "wb") as output:
                    return w.spawn(*words, "reports", stdout=output, environment={**SETTINGS, **self.environment, "POD_NAME": name})

            def works(name: str) -> list[int]:
                return [int(line.split()[1]) for line in outputs[name].read_text().split("\n")[:-1] if line.startswith("work ")]
            first = start("a")
            wait_for(lambda: works("a"), "the first to work")
            second = start("b")
            wait_for(lambda: "new_leader" in outputs["b"].read_text(), "the second to know the leader")
            first.send_signal(signal.SIGTERM)
            assert first.wait(60) == 0, "the first has failed"
            wait_for(lambda: works("b"), "the second to work")
            assert works("a")[-1] < works("b")[0], "two worked at once"
            second.send_signal(signal.SIGTERM)
            assert second.wait(60) == 0, "the second has failed"

    def python(self) -> None:
        before, now = (json.loads(output_of([sys.executable, "-c", NAMES], self.folder, **self.environment,
                                            PYTHONPATH=str(version.source / "bindings/python/src"))) for version in (self.old, self.new))
        missing = lost(before, now)
        assert not missing, "; ".join(missing)
        self.leads("env", f"PYTHONPATH={self.new.source}/bindings/python/src", sys.executable, self.old.source / "tests/e2e/packages/candidate.py")

    def go(self) -> None:
        environment = {**self.environment, "CGO_ENABLED": "1", "GOPROXY": "off", "GOTOOLCHAIN": "local", "GOWORK": "off", "GOFLAGS": "-mod=mod",
                       "GOCACHE": str(self.new.build / "go-cache")}
        before, now = (output_of(["go", "doc", "-all"], version.source / "bindings/go", **environment) for version in (self.old, self.new))
        missing = [line for line in re.findall(r"^(?:func|type|\t[A-Z]\w*) .*", before, re.M) if line not in now.split("\n")]
        assert not missing, f"gone: {'; '.join(missing)}"
        program = self.folder / "go"
        program.mkdir(exist_ok=True)
        (program / "main.go").write_text((self.old.source / "tests/e2e/packages/candidate/main.go").read_text())
        (program / "go.mod").write_text("module candidate\n\ngo 1.27\n\nrequire leasehold.dev/leasehold v0.0.0\n\n"
                                        f"replace leasehold.dev/leasehold => {ROOT}/bindings/go\n")
        output_of(["go", "build", "-buildvcs=false", "-o", "candidate", "."], program, **environment)
        self.leads(program / "candidate")

    def rust(self) -> None:
        """Old tests that compile show that the names are there."""
        program = self.folder / "rust"
        program.mkdir(exist_ok=True)
        old = self.old.source / "bindings/rust/leasehold"
        dependencies = (old / "Cargo.toml").read_text().split("[dev-dependencies]\n")[1].split("\n[")[0]
        (program / "Cargo.toml").write_text(CARGO.format(old=old, new=ROOT / "bindings/rust/leasehold", dependencies=dependencies))
        (program / "Cargo.lock").write_text((ROOT / "bindings/rust/Cargo.lock").read_text())
        output_of([find_cargo(), "build", "--quiet", "--bins", "--tests"], program, **self.environment, LEASEHOLD_NO_BUNDLED="1")
        self.leads(program / "target/debug/service")


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    begin, failed = time.monotonic(), 0
    p = Packages(old, new)
    go, cargo = shutil.which("go"), find_cargo()
    parts: dict[str, tuple[Callable[[], None], str | None]] = {"Python": (p.python, sys.executable), "Go": (p.go, go), "Rust": (p.rust, cargo)}
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        running = {name: pool.submit(check) for name, (check, tool) in parts.items() if tool and name in (sys.argv[3:] or parts)}
        for name, future in running.items():
            error = future.exception()
            failed += error is not None
            if error:
                print(f"packages: {name}: {error}")
    for name, (_, tool) in parts.items():
        if not tool:
            failed += not skips.may_skip(f"compat/packages.py: {name}", "its compiler is not installed")
    if not failed:
        print(f"packages: programs in {', '.join(running)} of the old version run with the new one ({time.monotonic() - begin:.0f} s)")
    return 1 if failed or not running else 0


if __name__ == "__main__":
    sys.exit(main())
