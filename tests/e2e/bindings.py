"""The examples and packages in Python, Go and Rust take part in elections through the library.

Without a Go or a cargo that is new enough, their tests are skipped.
"""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import unittest

import pytest
from cargo import CRATES, NO_CARGO, find_cargo
from e2e.cli_world import BUILD, World
from support.candidate import Candidate
from support.process import wait_for, whole_lines

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples"
PACKAGES = pathlib.Path(__file__).resolve().parent / "packages"
LIBRARY = BUILD / "src" / "library"
GO_AT_LEAST = (1, 27)


class Example(Candidate):
    """A process of an example, and what it has printed."""

    def __init__(self, world, name, command):
        super().__init__(name, world.folder, [*command, "reports"], env={**world.environment, "POD_NAME": name})
        world.addCleanup(self.close)

    def lines(self, word):
        return [line for line in whole_lines(self.out_path) if line.startswith(word)]

    def works(self):
        """(wall clock, token) of each piece of work."""
        return [tuple(map(int, line.split()[1:])) for line in self.lines("work ")]

    def end(self):
        self.process.terminate()
        return self.process.wait(60)


class Bindings:
    def setUp(self):
        super().setUp()
        self.environment.update(self.times_as_variables(), LD_LIBRARY_PATH=str(LIBRARY), PYTHONDONTWRITEBYTECODE="1")

    def candidates(self, *names):
        return [Example(self, name, self.command()) for name in names]

    def leader_of(self, candidates):
        # What a candidate prints first also says that it can be stopped: a TERM that comes earlier ends it like any program.
        wait_for(lambda: all(" stands\n" in c.out_path.read_text() for c in candidates), "all to take part")
        leader = wait_for(lambda: next((c for c in candidates if len(c.works()) > 3), None), "one that works")
        return leader, *(c for c in candidates if c is not leader)

    def assert_works_after(self, later, earlier):
        """No piece of work of one while the other still worked, and a larger token."""
        wait_for(lambda: len(later.works()) > 3, "the next one to work")
        (last, old), (first, new) = earlier.works()[-1], later.works()[0]
        self.assertGreater(first, last)
        self.assertGreater(new, old)

    @pytest.mark.timed
    def test_killed(self):
        self.start_dev()
        a, b = self.leader_of(self.candidates("a", "b"))
        wait_for(lambda: b.lines("new_leader"), "the other to know the leader")
        self.assertEqual([], b.works())
        self.assertEqual([], b.lines("started_leading"))
        mark = lambda: json.loads(self.lease("reports")["metadata"]["annotations"]["leasehold.dev/term"])
        self.assertEqual(str(a.works()[0][1]), wait_for(lambda: mark().get("token"), "the first renewal"))
        a.process.kill()
        a.process.wait()
        self.assert_works_after(b, a)

    def test_stopped_in_peace(self):
        self.start_dev()
        a, b = self.leader_of(self.candidates("a", "b"))
        self.assertEqual(0, a.end())
        self.assertTrue(a.lines("stop_work"))
        self.assertTrue(a.lines("closed"))
        self.assert_works_after(b, a)
        self.assertEqual(0, b.end())
        # Released, not left to be waited out, by the last one too; on standby nothing needs to be released.
        self.assertFalse(self.lease("reports")["spec"].get("holderIdentity"))
        self.assertEqual("", a.log_path.read_text() + b.log_path.read_text())

    def test_standby_stopped(self):
        self.start_dev()
        a, b = self.leader_of(self.candidates("a", "b"))
        self.assertEqual(0, b.end())
        self.assertEqual([], b.works())
        self.assertTrue(b.lines("closed"))
        before = len(a.works())
        wait_for(lambda: len(a.works()) > before, "the leader to work on")

    @pytest.mark.timed
    def test_cut_off(self):
        self.start_dev()
        a, b = self.leader_of(self.candidates("a", "b"))
        rule = {"action": "hang", "resource": "leases"}
        identity = wait_for(lambda: a.lines("a") + a.lines("b"), "its name")[0].split()[0]
        self.assertIn(identity, self.lease("reports")["spec"]["holderIdentity"])
        self.fault(**rule)
        wait_for(lambda: a.lines("stop_work") and a.lines("stopped_leading"), "the work to stop")
        self.request("DELETE", "/leasehold/faults")
        wait_for(lambda: len(a.lines("started_leading") + b.lines("started_leading")) > 1, "somebody to lead again")
        works = sorted([(when, token, "a") for when, token in a.works()] + [(when, token, "b") for when, token in b.works()])
        tokens = [token for _, token, _ in works]
        self.assertEqual(sorted(tokens), tokens, "pieces of work of an earlier term after those of a later one")

    @pytest.mark.timed
    def test_frozen(self):
        """After a freeze that was longer than the lease, no piece of work begins."""
        self.start_dev()
        a, b = self.leader_of(self.candidates("a", "b"))
        a.process.send_signal(signal.SIGSTOP)
        wait_for(b.works, "the other to work")
        a.process.send_signal(signal.SIGCONT)
        wait_for(lambda: a.lines("stopped_leading"), "the end of the term")
        self.assert_works_after(b, a)

    def test_bad_settings(self):
        self.start_dev()
        self.environment["LEASEHOLD_LEASE_DURATION"] = "soon"
        (a,) = self.candidates("a")
        self.assertEqual(1, a.process.wait(60))
        self.assertRegex(a.log_path.read_text(), r"^(leasehold_)?example: .*soon.*\n$")

    def test_settings_that_contradict(self):
        self.start_dev()
        self.environment.update(LEASEHOLD_LEASE_DURATION="4s", LEASEHOLD_RENEW_DEADLINE="20s")
        (a,) = self.candidates("a")
        self.assertEqual(1, a.process.wait(60))
        self.assertRegex(a.log_path.read_text(), r"^(leasehold_)?example: .*20s.*\n$")


class PythonPackage(Bindings, World):
    def setUp(self):
        super().setUp()
        self.environment["PYTHONPATH"] = str(EXAMPLES.parent / "bindings/python/src")

    @staticmethod
    def command():
        return [sys.executable, PACKAGES / "candidate.py"]


def find_go():
    for go in (os.environ.get("GO"), shutil.which("go"), "/usr/local/go/bin/go"):
        if go and os.path.exists(go):
            found = re.match(r"go(\d+)\.(\d+)", subprocess.run([go, "env", "GOVERSION"], capture_output=True, text=True).stdout)
            if found and tuple(map(int, found.groups())) >= GO_AT_LEAST:
                return go
    return None


class Go(Bindings, World):
    program, sources = BUILD / "example_go", PACKAGES / "candidate"

    def command(self):
        return [self.program]

    @classmethod
    def setUpClass(cls):
        if not find_go():
            raise unittest.SkipTest(f"no Go {GO_AT_LEAST[0]}.{GO_AT_LEAST[1]} or newer on PATH or in /usr/local/go/bin; set GO to one")
        go = find_go()
        environment = {
            **os.environ, "CGO_ENABLED": "1", "GOPROXY": "off", "GOTOOLCHAIN": "local", "GOFLAGS": "-mod=readonly", "GOWORK": "off",
            "GOCACHE": str(BUILD / "go-cache"), "PKG_CONFIG": "true",  # it knows only installed libraries
            "CGO_CFLAGS": f"-I{EXAMPLES.parent / 'include'}", "CGO_LDFLAGS": f"-L{LIBRARY} -lleasehold",
            "LD_LIBRARY_PATH": str(LIBRARY)}
        build = ["build", "-buildvcs=false", "-o", str(cls.program), "."]
        for folder, step in ((EXAMPLES / "go", ["vet", "./..."]), (EXAMPLES / "go", ["test", "-count=1", "./..."]), (cls.sources, ["vet", "./..."]), (cls.sources, build)):
            done = subprocess.run([go, *step], cwd=folder, env=environment, capture_output=True, text=True)
            if done.returncode:
                raise AssertionError(f"go {' '.join(step)}:\n{done.stdout}{done.stderr}")


class Rust(Bindings, World):
    program = BUILD / "cargo" / "debug" / "examples" / "service"

    def command(self):
        return [self.program]

    @classmethod
    def setUpClass(cls):
        if not find_cargo():
            raise unittest.SkipTest(NO_CARGO)
        done = subprocess.run([find_cargo(), "build", "--example", "service", "--features", "tokio", "--locked"], cwd=CRATES,
                              env={**os.environ, "CARGO_TARGET_DIR": str(BUILD / "cargo")}, capture_output=True, text=True)
        if done.returncode:
            raise AssertionError(f"cargo build:\n{done.stdout}{done.stderr}")
