#!/usr/bin/env python3
"""Programs that were compiled and linked with the old version of the library run with today's: the old examples, the old tests of what
the library promises a program, the old table of the headers' contract, a worker that leads, and every setting.

Usage: programs.py BUILD OLD
"""
import concurrent.futures
import functools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

from breaks import judge, upgrade_steps
from support.overlap import Stamps, overlap
from support.process import wait_for
from support.version import VERSION
from world import PATIENCE_S, RECORD, Version, versions, world

HERE = pathlib.Path(__file__).resolve().parent
TEST_PATIENCE_S = 300.0  # for a whole program of tests
SHORT = {"LEASEHOLD_LEASE_DURATION": "4s", "LEASEHOLD_RENEW_DEADLINE": "2500ms", "LEASEHOLD_RETRY_PERIOD": "500ms"}
# The next two tables name files of the old version. Beside a server: GROUP and the seconds that they run for.
EXAMPLES = {"only_one_works.c": ("demo1", "3"), "own_loop.c": ("demo2", "3"), "cluster.c": ("demo3", "3"), "scoped.cpp": ("demo4", "3"), "observer.c": ("demo5", "1"),
            "pausing.c": ("demo6", "3")}
# With a server of their own, in memory.
DOUBLES = {"test_my_program": ("examples/test_my_program.c",), "test_testing": ("tests/unit/library/test_testing.c",),
           "test_cluster_double": ("tests/unit/library/test_cluster_double.c", "tests/unit/library/told.c"),
           "test_cpp": ("tests/unit/library/test_cpp.cpp", "tests/unit/library/test_cpp_part.cpp"),
           "test_signals": ("tests/unit/library/test_signals.c", "tests/unit/library/stage_double.c")}
CONTRACT = "tests/unit/library/contract"
# Rows of the old table that fail on purpose, with the words of their upgrade steps.
BROKEN_ROWS: dict[str, str] = {}
# Settings that no command offers.
FOR_PROGRAMS = {"confirm-stop": "no", "extended-events": "yes", "leader-address": "yes", "statistics": "yes", "balance": "even", "exec-plugins": "yes",
                "exit-if-late": "no"}


class Programs:
    def __init__(self, old: Version, new: Version, folder: pathlib.Path) -> None:
        self.old, self.new, self.folder = old, new, folder

    def compile(self, folder: pathlib.Path) -> list[pathlib.Path]:
        """Returns the object files of the C and C++ sources in a folder."""
        sources = [*folder.glob("*.c"), *folder.glob("*.cpp")]
        assert sources, f"{folder} has no sources"
        objects = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        subprocess.run(["cc", "-c", "-D_GNU_SOURCE", "-I", self.old.source / "include", *sources], cwd=objects, check=True)
        return sorted(objects.iterdir())

    def make(self, name: str, library: str, *sources: pathlib.Path) -> pathlib.Path:
        program = self.folder / name
        words = ["cc" if sources[0].suffix == ".c" else "c++", "-D_GNU_SOURCE", "-I", self.old.source / "include", "-o", program, *sources,
                 "-L", self.old.libraries, f"-l{library}", "-lcmocka", "-pthread"]
        subprocess.run([str(word) for word in words], check=True)
        return program

    def run(self, version: Version, program: pathlib.Path, *words: str, **environment: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([program, *words], env={**os.environ, "LD_LIBRARY_PATH": str(version.libraries), **environment}, text=True,
                              capture_output=True, timeout=TEST_PATIENCE_S)

    def is_linked_to_the_new_one(self) -> None:
        """Else all of this would prove nothing."""
        program = self.make("linked", "leasehold", self.old.source / "tests/consumer/consumer.c")
        libraries = subprocess.run(["ldd", program], env={**os.environ, "LD_LIBRARY_PATH": str(self.new.libraries)}, capture_output=True, text=True).stdout
        assert str(self.new.libraries) in libraries, libraries
        # Its exit status says whether header and library are of one release. It prints the version of the library, and an error.
        number, error = self.run(self.new, program).stdout.split(" ", 1)
        assert ".".join(map(str, int(number, 16).to_bytes(3, "big"))) == VERSION and "/nowhere/at/all" in error, (number, error)

    def test_double(self, name: str) -> None:
        program = self.make(name, "leasehold-testing", *(self.old.source / source for source in DOUBLES[name]))
        result = self.run(self.new, program)
        assert result.returncode == 0, result.stdout[-1000:] + result.stderr[-3000:]

    def contract(self) -> None:
        """Each row of the old table holds with both of today's libraries, apart from BROKEN_ROWS. The old run.py prepares what its rows need."""
        table = self.old.source / CONTRACT
        shared = self.compile(table)
        steps = upgrade_steps((HERE.parents[1] / "CHANGELOG.md").read_text(), VERSION)
        for kind, library, server in (("real", "leasehold", ("--server", str(self.new.leasehold))), ("double", "leasehold-testing", ())):
            program = self.make(f"contract_{kind}", library, *shared, *self.compile(table / kind))
            result = self.run(self.new, self.old.source / "tests/python", str(table / "run.py"), str(program), *server)
            failures = "\n".join(line for line in result.stdout.splitlines() if not line.startswith("ok "))
            failed = re.findall(r"(?m)^FAILED (.*?) \(\S+:\d+: ", failures)
            faults = judge(failed, BROKEN_ROWS, steps)
            is_complete = f"\n{len(failed)} of " in result.stdout and " has no row" not in failures
            assert is_complete and not faults, f"with lib{library}: {faults}\n{failures[-3000:]}\n{result.stderr[-1000:]}"

    def settings(self) -> None:
        """The old library says what the right answers are."""
        program = self.make("settings", "leasehold", HERE / "settings.c")
        commands = json.loads(RECORD.read_text())["commands and options"]
        samples = {option[2:]: value or "yes" for options in commands.values() for option, value in options.items() if option.startswith("--")}
        file = self.folder / "settings.conf"
        file.write_text("".join(f"{name} = {value}\n" for name, value in {**samples, **FOR_PROGRAMS}.items()))
        known = [line.partition(":")[0] for line in self.run(self.old, program, str(file)).stdout.splitlines()[2:] if ": 0 " in line]
        assert len(known) > 50, f"the old version has only {len(known)} settings"
        file.write_text("# all settings\n\n" + "".join(f"{name} = {value}\n" for name, value in {**samples, **FOR_PROGRAMS}.items() if name in known))
        before, now = (self.run(version, program, str(file)).stdout.splitlines() for version in (self.old, self.new))
        assert before[0].startswith("the file: 0") and before[1].startswith("the environment: 0"), before[:2]
        assert not any("proves nothing" in line for line in before), before
        changed = [f"was {line!r}, is {other!r} now" for line, other in zip(before, now) if line != other]
        assert not changed and len(before) == len(now), "; ".join(changed)

    def examples(self) -> None:
        made = {name: self.make(pathlib.Path(name).stem, "leasehold", self.old.source / "examples" / name) for name in EXAMPLES}
        with world(self.new) as w:
            linked = {"LD_LIBRARY_PATH": str(self.new.libraries), **SHORT}
            running = {name: w.spawn(program, *EXAMPLES[name], environment=linked) for name, program in made.items()}
            codes = {name: process.wait(PATIENCE_S) for name, process in running.items()}
            assert not any(codes.values()), f"exit codes {codes}"

    def stampers(self) -> None:
        """Two such programs lead one after the other."""
        program = self.make("library_stamper", "leasehold", self.old.source / "tests/e2e/library_stamper.c")
        with world(self.new) as w:
            stamps = [Stamps(w.folder / name) for name in "ab"]
            linked = {"LD_LIBRARY_PATH": str(self.new.libraries)}
            first = w.spawn(program, stamps[0].path, "g", "--identity", "a", environment=linked)
            wait_for(stamps[0].read, "the first to work")
            w.spawn(program, stamps[1].path, "g", "--identity", "b", environment=linked)
            first.send_signal(signal.SIGTERM)
            wait_for(stamps[1].read, "the second to work")
            assert first.wait(PATIENCE_S) == 0
            assert overlap([(begin, end) for s in stamps for _, begin, end, _ in s.read()]) == 0.0, "two worked at once"


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    begin, failed = time.monotonic(), 0
    with tempfile.TemporaryDirectory(prefix="leasehold-compat-") as name:
        p = Programs(old, new, pathlib.Path(name))
        parts: dict[str, Callable[[], None]] = {"linking": p.is_linked_to_the_new_one, "settings": p.settings, "examples": p.examples,
                                                "stampers": p.stampers, "contract": p.contract}
        parts.update({double: functools.partial(p.test_double, double) for double in DOUBLES})
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for part, future in {part: pool.submit(check) for part, check in parts.items()}.items():
                error = future.exception()
                if error:
                    failed += 1
                    print(f"programs: {part}: {error}")
    if not failed:
        print(f"programs: what was compiled against the old library runs with the new one ({time.monotonic() - begin:.0f} s)")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
