#!/usr/bin/env python3
"""Measures which share of random mutants the gate's tests of a module catch. Run it as root with tests/python, in a build that has all tests.

A mutant lacks one statement, or one clause of a condition. The same seed and the same sources give the same sample.
A survivor is a question, not a fault: a test of another module may catch it, or the change may have no effect.
"""
import argparse
import collections
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import random
import re
import shlex
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from support.cgroups import can_cgroup, inside, private_cgroup

ROOT = pathlib.Path(__file__).resolve().parent.parent
WALL_LIMIT_S = 400  # only a test that hangs reaches it
CPU_LIMIT_S = 60  # for each process of a test
WORKERS = ("stamper", "observer")  # tests look for them beside the mutant, and a missing one would count as a catch

LOOPBACK_UP = "import fcntl, socket, struct; fcntl.ioctl(socket.socket(), 0x8914, struct.pack('16sH22x', b'lo', 1))"  # SIOCSIFFLAGS, IFF_UP
OWN_CGROUP_ONLY = "umount -Rl /sys/fs/cgroup; mount -t cgroup2 cgroup2 /sys/fs/cgroup"
# A mutant may signal any process and write to any cgroup that it sees, or spin with a raised priority.
ISOLATED = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "--net", "--cgroup",
            "sh", "-ec", f'{OWN_CGROUP_ONLY}; {shlex.join([sys.executable, "-Sc", LOOPBACK_UP])}; "$@"; exit', "sh",
            "env", "--default-signal", "setpriv", "--bounding-set=-sys_nice",
            "prlimit", f"--cpu={CPU_LIMIT_S}:{CPU_LIMIT_S + 1}", "--core=0:", "--"]


@dataclasses.dataclass(frozen=True)
class Test:
    program: str  # its path in the build
    arguments: str = ""
    pytest: str = ""  # the file, if its untimed tests run the program
    only_for: str = ""  # an expensive test runs only for the mutants of these files, without their .c

    def __str__(self) -> str:
        return self.pytest or f"{pathlib.Path(self.program).name} {self.arguments}".strip()


def units(folder: str, *, last: tuple[str, ...] = (), without: tuple[str, ...] = ()) -> list[Test]:
    names = sorted(path.stem.removeprefix("test_") for path in (ROOT / "tests/unit" / folder).glob("test_*.c"))
    ordered = [name for name in names if name not in last + without] + list(last)
    return [Test(f"tests/unit/{folder}/test_{folder}_{name}") for name in ordered]


def cli(**only_for: str) -> list[Test]:
    return [Test("leasehold", pytest=f"tests/e2e/cli_{name}.py", only_for=files) for name, files in only_for.items()]


KEEPER = "keeper keeper_orders"
# The tests of the gate that cover each module, the cheapest first.
TESTS = {
    "election": [*units("election", last=("rules", "outage", "writers")),
                 *(Test("proof/sim/leasehold-sim", arguments) for arguments in (
                     "--seed 1 --runs 60", "--seed 50000 --runs 600 --depth core --authors", "--seed 20000 --runs 600 --depth core --shared",
                     "--seed 70000 --runs 60 --depth core --outlive", "--seed 90000 --runs 60 --depth core --rollouts"))],
    "supervisor": [*units("supervisor", last=("tree",), without=("freeze", "machine")), Test("tests/test_supervisor_machine"),
                   Test("tests/unit/cli/test_cli_log_event", only_for="log_event signals"),
                   Test("tests/unit/supervisor/test_supervisor_freeze", only_for="freeze cgroup tree"),
                   *(Test("supervisor_puppet", pytest=f"tests/e2e/supervisor_{name}.py") for name in ("deadlines", "events", "kills", "leftovers", "phases")),
                   *cli(run="", cleanup=f"{KEEPER} reaper watchdog", warm=f"{KEEPER} spawn", run_as="user spawn reaper tether",
                        inherited="spawn priority reaper", reach="keeper_orders reach sweep tree", seccomp="filter platform reaper user")],
    "cli/run": [*(Test(f"tests/unit/cli/test_cli_{name}") for name in ("hung_writes", "lease_set", "log_event", "run_config", "vitals")),
                *units("run", last=("stories", "warm", "seeds", "lives")),
                *cli(run="", options="config flags run", once_every="once_every once_every_log config", log="log outage outputs run",
                     check="check loop", vitals="vitals_runner loop outputs", status_file="outputs run", standstill="standstill loop")],
}


# -- the places

@dataclasses.dataclass(frozen=True)
class Mutant:
    module: str
    source: pathlib.Path
    begin: int
    end: int
    value: str  # of the clause; empty for a statement

    def text(self) -> str:
        text = self.source.read_text()
        new = f"(({text[self.begin:self.end]}), {self.value})" if self.value else "(void)0"  # a clause keeps its side effects
        return text[:self.begin] + new + text[self.end:]

    def __str__(self) -> str:
        text = self.source.read_text()
        line = text.count("\n", 0, self.begin) + 1
        change = {"": "deleted", "0": "false", "1": "true"}[self.value]
        return f"{self.source.relative_to(ROOT)}:{line}: {change}: {' '.join(text[self.begin:self.end].split())[:100]}"


NO_CODE = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|^#(?:\\\n|[^\n])*""", re.DOTALL | re.MULTILINE)
# These two rely on clang-format. A statement is a call or an assignment at the beginning of a line, and no assertion.
STATEMENT = re.compile(r"(?:[;{}):]|\belse)\s*\n +(?!BUG|static_assert)(?=[*(]*\w+(?:[(\[.]|->|\+\+|--| [-+*|&]?= ))")
CONDITION = re.compile(r"\bif \(|\breturn |\bbool \w+ = ")


def top_level(code: str, begin: int) -> Iterator[int]:
    """Yields the positions outside of brackets in the expression at `begin`. The last one is its end."""
    depth = 0
    for at in range(begin, len(code)):
        if depth == 0:
            yield at
            if code[at] in ";,)}":
                return
        depth += (code[at] in "([{") - (code[at] in ")]}")


def clauses(code: str, begin: int, is_if: bool) -> Iterator[tuple[int, int, str]]:
    """Yields each clause, with the value that takes away its effect."""
    positions = list(top_level(code, begin))
    if not any(code[at] == "?" for at in positions):
        for operator, neutral in (("||", "0"), ("&&", "1")):
            cuts = [at for at in positions if code.startswith(operator, at)]
            if cuts:
                yield from ((first, last, neutral) for first, last in zip([begin, *(cut + 2 for cut in cuts)], [*cuts, positions[-1]]))
                return
    if is_if:
        yield begin, positions[-1], "0"


def mutants_of(module: str, source: pathlib.Path) -> Iterator[Mutant]:
    code = NO_CODE.sub(lambda match: re.sub(r".", " ", match[0]), source.read_text())
    for match in STATEMENT.finditer(code):
        *outside, end = top_level(code, match.end())
        is_loop_macro = any(code[at] == "{" or code[at - 1:at + 1] == ")\n" for at in outside)
        if code[end] == ";" and not is_loop_macro:
            yield Mutant(module, source, match.end(), end, "")
    for match in CONDITION.finditer(code):
        for begin, end, value in clauses(code, match.end(), match[0].startswith("if")):
            yield Mutant(module, source, begin, end, value)


# -- building and testing

class Build:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        programs = [test.program for tests in TESTS.values() for test in tests]
        subprocess.run(["ninja", "-C", folder, *WORKERS, *programs], check=True, stdout=sys.stderr)
        self.compiles = {entry["file"]: shlex.split(entry["command"]) for entry in json.loads((folder / "compile_commands.json").read_text())}
        self.links = {program: self.link_command(program) for program in programs}

    def link_command(self, program: str) -> list[str]:
        last = subprocess.check_output(["ninja", "-C", self.folder, "-t", "commands", "-s", program], text=True)
        return shlex.split(last.split("&&")[1])

    def tests_of(self, mutant: Mutant) -> list[Test]:
        """Returns the module's tests whose program contains the mutated file, as its debug information shows."""
        name = bytes(mutant.source.relative_to(ROOT))
        return [test for test in TESTS[mutant.module]
                if (not test.only_for or mutant.source.stem in test.only_for.split()) and name in (self.folder / test.program).read_bytes()]

    def compile(self, mutant: Mutant, out: pathlib.Path) -> None:
        (out / "mutant.c").write_text(mutant.text())
        command = self.compiles[str(mutant.source)]
        subprocess.run([*command[:command.index("-o")], "-O0", "-g0", "-w", "-c", out / "mutant.c", "-o", out / "mutant.o"], cwd=self.folder, check=True)

    def link(self, test: Test, out: pathlib.Path) -> None:
        """The mutant comes before the archives, and so takes the place of the sound object."""
        compiler, *arguments = self.links[test.program]
        arguments[arguments.index("-o") + 1] = str(out / pathlib.Path(test.program).name)
        subprocess.run([compiler, "-s", out / "mutant.o", *arguments], cwd=self.folder, check=True)


def run(test: Test, folder: pathlib.Path, case: str = "") -> tuple[str, str]:
    """Runs the test, or one case of it, with the program in `folder`. Returns the verdict, and the case of pytest that failed."""
    command = [str(folder / pathlib.Path(test.program).name), *test.arguments.split()]
    if test.pytest:
        command = ["tests/pytest", "-x", "-rf", "-m", "not timed", case or test.pytest]
    with private_cgroup() as cgroup, tempfile.TemporaryDirectory() as scratch, tempfile.TemporaryFile("w+", errors="replace") as output:
        os.chmod(scratch, 0o755)
        environment = {**os.environ, "TEST_BUILD": str(folder), "TMPDIR": scratch, "PUPPET_PATIENCE_S": "10", "CI": ""}  # tests of priorities skip
        with subprocess.Popen([*inside(cgroup), *ISOLATED, *command], cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                              start_new_session=True) as process:
            try:
                status = process.wait(WALL_LIMIT_S)
            except subprocess.TimeoutExpired:
                return "timed out", ""
            finally:
                process.kill()
        output.seek(0)
        failed = re.search(r"^FAILED \S*?(::\S+)", output.read(), re.MULTILINE)
    if status == 128 + signal.SIGXCPU:
        return "timed out", ""
    return "caught" if status else "survived", test.pytest + failed[1] if failed and test.pytest else ""


def judge(build: Build, mutant: Mutant) -> tuple[str, str]:
    """Returns the verdict, and the test that has led to it."""
    with tempfile.TemporaryDirectory(prefix="mutant-") as name:
        out = pathlib.Path(name)
        out.chmod(0o755)
        for worker in WORKERS:
            (out / worker).symlink_to(build.folder / worker)
        build.compile(mutant, out)
        for test in build.tests_of(mutant):
            build.link(test, out)
            verdict, case = run(test, out)
            # A busy machine can fail a test of real processes. So the case must pass without the mutant, and fail with it again.
            if case and (run(test, build.folder, case)[0], run(test, out, case)[0]) != ("survived", "caught"):
                return "unclear", case
            if verdict != "survived":
                return verdict, case or str(test)
    return "survived", ""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--size", type=int, default=100, help="the number of places in the sample")
    parser.add_argument("--only", type=lambda text: [int(number) for number in text.split(",")], help="numbers of mutants, such as 3,17")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--list", action="store_true", help="print the sample, and run nothing")
    options = parser.parse_args()

    places = [mutant for module in TESTS for source in sorted((ROOT / "src" / module).glob("*.c")) for mutant in mutants_of(module, source)]
    if not 0 < options.size <= len(places) or not all(0 < number <= options.size for number in options.only or ()):
        parser.error(f"--size must be between 1 and {len(places)}, and each number of --only between 1 and --size")
    sample = dict(enumerate(random.Random(options.seed).sample(places, options.size), 1))
    sample = {number: sample[number] for number in options.only or sample}
    print(f"{len(sample)} of {len(places)} places, seed {options.seed}", flush=True)
    if options.list:
        print(*(f"{number:3} {mutant}" for number, mutant in sample.items()), sep="\n")
        return

    if not can_cgroup() or subprocess.run([*ISOLATED, "true"], check=False).returncode:
        sys.exit("mutation_sample.py: cannot create a cgroup and namespaces for the mutants; run it as root")
    build = Build(options.build.resolve())
    counts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        sound = list({test for mutant in sample.values() for test in build.tests_of(mutant) if not test.pytest})  # judge() checks the others
        for test, (verdict, _) in zip(sound, pool.map(lambda test: run(test, (build.folder / test.program).parent), sound)):
            if verdict != "survived":
                sys.exit(f"mutation_sample.py: {test} fails without a mutant; mend that first")
        numbers = {pool.submit(judge, build, mutant): number for number, mutant in sample.items()}
        for future in concurrent.futures.as_completed(numbers):
            mutant, (verdict, by) = sample[numbers[future]], future.result()
            counts[mutant.module][verdict] += 1
            print(f"{numbers[future]:3} {verdict:9} {mutant}" + (f"  <- {by}" if by else ""), flush=True)
    for module, count in (*sorted(counts.items()), ("all", sum(counts.values(), collections.Counter[str]()))):
        print(f"{module}: of {sum(count.values())} mutants " + ", ".join(f"{number} {verdict}" for verdict, number in sorted(count.items())))


if __name__ == "__main__":
    main()
