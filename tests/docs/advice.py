"""The first programs of the guides, changed as a reader changes them: `tests/pytest tests/docs/advice.py`."""
import pathlib
import re
import subprocess
import tempfile
import time

import pytest
from compilers import Missing, build
from e2e.bindings import LIBRARY
from e2e.cli_world import PATIENCE, World
from programs import CRATE, PLAYED, Program, find
from run import ROOT
from support.process import wait_for

IDLE_WITH_PERIOD = r"leasehold_service_idle\((\w+), ([1-9]\w*)\)"
# The work fails once, when the test has created the file `fails`.
FAILING_WORK = """if std::fs::remove_file("fails").is_ok() { return Err(std::io::Error::other("a step has failed")); } \\g<0>"""
# The step blocks until the term has ended, and several ticks are missed.
BLOCKING_WORK = """println!("a step begins");
    if !term.is_valid() { std::process::exit(3) }
    while term.is_valid() { std::thread::sleep(Duration::from_millis(20)) }
    std::thread::sleep(Duration::from_millis(300))"""
# A queue without messages. Its last wait begins just when the term ends.
EMPTY_QUEUE = """
import contextlib, time, types, leasehold
def receive(timeout):
    while service.group("reports").is_leading(): time.sleep(0.01)
    time.sleep(timeout)
def open_queue(): return contextlib.nullcontext(types.SimpleNamespace(receive=receive))
BLOCK
with leasehold.Service() as service:
    service.lead("reports", lambda term: (print("reports: leading", flush=True), consume(term)))
"""


class Changed(World):
    def start(self, program: Program, times: dict[str, str] | None = None) -> subprocess.Popen[bytes]:
        try:
            command = build(program, pathlib.Path(tempfile.mkdtemp(dir=self.folder), "program"))
        except Missing as missing:
            pytest.skip(str(missing))

        with open(self.folder / "output", "w") as output:
            return self.spawn(*command, cwd=self.folder, stdout=output, stderr=output,
                              env={**self.environment, **(times or self.times_as_variables()), "LD_LIBRARY_PATH": str(LIBRARY),
                                   "PYTHONPATH": str(ROOT / "bindings/python/src"), "PYTHONDONTWRITEBYTECODE": "1"})

    def output(self) -> str:
        return (self.folder / "output").read_text()

    def test_c_with_a_period_of_some_seconds(self) -> None:
        """The product of two ints overflows from 3 s on. Each program prints the wait that it would pass."""
        self.start_dev()
        programs = [program for program in PLAYED if re.search(IDLE_WITH_PERIOD, find(program.file, program.words).text)]
        self.assertGreaterEqual(len(programs), 2)

        prints = r'({ int seconds = 3; uint64_t wait_ns = seconds * \2; printf("waits %llu ns.", (unsigned long long)wait_ns); exit(0); 0; })'
        for program in programs:
            with self.subTest(program=str(program)):
                edits = (*program.edits, (IDLE_WITH_PERIOD, prints))
                self.start(Program(program.file, program.words, "c", edits, "#include <stdio.h>\n" + program.frame)).wait(PATIENCE)
                self.assertIn("waits 3000000000 ns.", self.output())

    def test_c_for_members_without_a_role(self) -> None:
        self.start_dev()
        self.fault(action="refuse", code=403)
        self.start(Program("docs/members.md", "leasehold_roster_open", "c"))
        for resource in ("leases", "pods"):
            wait_for(lambda resource=resource: re.search(f"forbids .*{resource}", self.output()), lambda: f"a warning in {self.output()!r}")

    def survives_outages_with_a_short_lease(self, program: Program, outages: int) -> None:
        self.start_dev()
        process = self.start(program, {"LEASEHOLD_LEASE_DURATION": "2s"})
        for terms in range(1, outages + 1):
            wait_for(lambda terms=terms: self.output().count(": leading") >= terms, self.output)
            self.fault(action="refuse", code=503)
            time.sleep(2.3)
            self.assertIsNone(process.poll(), self.output())
            self.request("DELETE", "/leasehold/faults")

    @pytest.mark.timed
    def test_c_for_members_with_a_short_lease(self) -> None:
        self.survives_outages_with_a_short_lease(Program("docs/members.md", "leasehold_roster_open", "c"), outages=3)

    @pytest.mark.timed
    def test_consumer_with_a_short_lease(self) -> None:
        self.survives_outages_with_a_short_lease(Program("docs/consumers.md", "None:\n    with open_queue", "python", frame=EMPTY_QUEUE), outages=1)

    def test_rust_example_makes_up_for_no_tick_after_its_term(self) -> None:
        self.start_dev()
        process = self.start(Program(CRATE + "examples/service.rs", "", "rust", ((r'println!\("work.*\)', BLOCKING_WORK),)))
        wait_for(lambda: "a step begins" in self.output(), "the work")
        self.take_over("example")
        wait_for(lambda: "stop_work" in self.output() or process.poll(), "the end of the term")

        process.terminate()
        self.assertEqual((process.wait(PATIENCE), self.output().count("a step begins")), (0, 1), self.output())

    def test_rust_tries_again_after_an_error(self) -> None:
        """The lock cannot be released at the error, so the group could not close."""
        self.start_dev("--enable-faults")
        edits = (r"println!.*\)", FAILING_WORK), (r"service\.campaign.*", find("docs/rust.md", "if let Err").text)
        process = self.start(Program("docs/rust.md", "fn write_reports", "rust", edits))

        def terms() -> int:
            self.assertIsNone(process.poll(), self.output())
            return len(set(re.findall(r"with token (\d+)", self.output())))

        wait_for(lambda: terms() == 1, "the first term")
        self.request("POST", "/leasehold/faults", {"action": "refuse", "code": 503})
        (self.folder / "fails").touch()
        wait_for(lambda: terms() and "a step has failed" in self.output(), "the error")
        self.request("DELETE", "/leasehold/faults")
        wait_for(lambda: terms() == 2, "the second term")

        process.terminate()
        self.assertEqual(process.wait(PATIENCE), 0)
