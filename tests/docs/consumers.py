#!/usr/bin/env python3
"""Plays the blocks of docs/consumers.md with a stream of a real Redis: `consumers.py [WORD...]`. TEST_BUILD names the build.

The WORDs choose the cases whose name contains all of them. The programs of consumer_frames/ surround the blocks. The process `first` leads, and
`second` stands by. Both append what they do to one journal, so the judge needs no clock. The text of a message says what happens to it:

    poison    its step always fails
    blocks    in `first`, its step blocks until the term has ended, and a little longer, so that a cancellation can arrive
    waits     the same, but the step can be cancelled
    fails     as `blocks`, and then the step fails
    hangs     in `first`, only a cancellation ends its step
    late      in `first`, it arrives just after the term has ended
    timeout   as `late`, but the client reports an error instead, as it can after a freeze

Any other step succeeds. The steps of `second` wait for the file `gate`, so that `first` still finds a backlog after a freeze.

The fault `restart` stops Redis while both processes are web servers. Its cases need no lease to expire, so they get the long lease of untimed tests.
"""
import concurrent.futures
import dataclasses
import http.client
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from cases import CORES
from compilers import Missing, build
from e2e.bindings import LIBRARY
from e2e.cli_world import LEASEHOLD, PATIENCE, World
from programs import Program
from run import ROOT
from support.process import kill_at_one_blow, wait_for, whole_lines
from support.skips import SKIPPED, may_skip, skip

REDIS = shutil.which("redis-check-rdb")  # Debian's redis-server is a link to this program, in a package that would start a server
AT_ONCE = 32  # the cases mostly wait for a lease
STARTING = threading.Semaphore(2 * CORES)  # more starts at once would delay the renewals of the others
OUTAGE_S = 60  # well beyond the default lease. No process may exit in it
PLANNED = ("TERM", "resign")
# The standby leads only after a release. A leader that has resigned campaigns again after the retry period. Other faults get the default lease.
PLANNED_TIMES = {"LEASEHOLD_LEASE_DURATION": "10m", "LEASEHOLD_RENEW_INTERVAL": "2s", "LEASEHOLD_RETRY_PERIOD": "10s"}
USUAL = ["good", "poison", "", "good"]
BACKLOG = 10 * USUAL
BLOCKS = {"threads": ("None:\n    with open_queue", "python", "py"), "asyncio": ("read_queue", "python", "py"),
          "rust": ("async fn", "rust", "rs"), "go": ("func consume", "go", "go")}
# A language of compilers.py, and its arguments. gunicorn must not replace a worker that a busy machine has delayed.
WEB_SERVERS = {"threads": ("gunicorn", "--timeout 0 --graceful-timeout 60"), "asyncio": ("fastapi", "")}

LOST = "a message is lost"
SET_ASIDE = "a good message is set aside"
BESIDE = "a step begins beside the next leader"
LATE = "a step begins after the term"
REPEATED = "a planned handover repeats a finished message"
INTERRUPTED = "a planned handover interrupts a step or the clean-up"
STILL_OPEN = "the next leader begins before the consumer is closed"


def frame(*parts: str) -> str:
    return "\n\n".join((ROOT / f"tests/docs/consumer_frames/{part}.in").read_text() for part in parts)


@dataclasses.dataclass(frozen=True)
class Case:
    block: str
    fault: str
    message: str  # that the fault meets; "idle": none
    edits: tuple[tuple[str, str], ...] = ()  # make the block wrong,
    finding: str = ""  # and the judge must say this

    def __str__(self) -> str:
        return f"{self.block}, {self.fault}, {self.message}" + (f", wrong ({self.finding})" if self.edits else "")

    def program(self) -> Program:
        words, language, suffix = BLOCKS[self.block]
        ending = ["plain.py"] if language == "python" else []
        return Program("docs/consumers.md", words, language, self.edits, frame(f"main.{suffix}", *ending))

    def play(self, command: list[object]) -> Play:
        return Play(self, command)


@dataclasses.dataclass(frozen=True)
class WebCase(Case):
    fault: str = "restart"
    message: str = "idle"
    advised: bool = True  # the work catches its error, and returns

    def __str__(self) -> str:
        return f"{self.block}, {self.fault}, web server, {'with' if self.advised else 'without'} the advice"

    def program(self) -> Program:
        language, arguments = WEB_SERVERS[self.block]
        return Program("docs/consumers.md", BLOCKS[self.block][0], language, frame=frame("main.py", "web.py"), arguments=arguments)

    def play(self, command: list[object]) -> Play:
        return WebPlay(self, command)


NO_SECOND_CHECK = ((r"term.check\(\)\n +", ""),)
NO_TASK = ((r"(?s)task = .*", "await read_queue(term)"),)
NO_CHECK_AFTER_THE_WAIT = ((r"if !term.is_valid\(\) \{", "if false {"),)
CASES = [
    *(Case(block, "outage", "hangs") for block in ("asyncio", "rust", "go")),
    *(Case(block, fault, "timeout") for fault in ("freeze", "TERM") for block in BLOCKS),
    *(Case(block, fault, message) for fault in ("freeze", "outage", "resign", "TERM") for message in ("blocks", "waits", "fails", "late", "idle")
      for block in BLOCKS if (block, message) != ("threads", "waits")),
    *(WebCase(block, advised=advised) for block in WEB_SERVERS for advised in (True, False)),

    Case("rust", "freeze", "late", NO_CHECK_AFTER_THE_WAIT, BESIDE),
    Case("rust", "TERM", "late", NO_CHECK_AFTER_THE_WAIT, LATE),
    Case("threads", "TERM", "fails", NO_SECOND_CHECK, SET_ASIDE),
    Case("threads", "TERM", "fails", ((r"term.check\(\)\n +", "if term.is_valid(): "),), LOST),
    Case("threads", "TERM", "idle", ((r"with open_queue\(\) as queue", "if queue := open_queue().__enter__()"),), STILL_OPEN),
    Case("asyncio", "TERM", "fails", NO_SECOND_CHECK, SET_ASIDE),
    Case("asyncio", "TERM", "waits", NO_TASK, INTERRUPTED),
    Case("go", "TERM", "blocks", ((r"untilExpiry\(ctx, term\)", "ctx"),), REPEATED),
]


class Finding(AssertionError):
    """The journal shows a fault of the block."""


def findings(case: Case, messages: dict[str, str], journal: list[str]) -> Iterator[str]:
    """`messages`: the text for each ID."""
    planned = case.fault in PLANNED
    closes_in_time = case.fault != "freeze" and case.message != "hangs"
    finished, set_aside, consumers = set(), set(), set()
    leader = held = None
    for who, what, message in map(str.split, journal):
        if what == "opens":
            if consumers and closes_in_time:
                yield STILL_OPEN
            consumers.add(who)
            leader, held = who, None
        elif what == "holds":
            held = message
        elif what == "begins" and who != leader:
            yield BESIDE
        elif what == "begins" and held:
            yield LATE
        elif what == "finishes":
            if planned and message in finished:
                yield REPEATED
            finished.add(message)
        elif what == "sets_aside":
            if messages[message] != "poison":
                yield SET_ASIDE
            set_aside.add(message)
        elif what == "acknowledges" and message not in finished | set_aside:
            yield LOST
        elif what == "is_interrupted" and planned:
            yield INTERRUPTED
        elif what == "closes":
            must_finish = planned and messages.get(held) in ("blocks", "waits")
            if must_finish and held not in finished:
                yield INTERRUPTED
            consumers.remove(who)


class Play(World):
    is_timed = True

    def __init__(self, case: Case, command: list[object]) -> None:
        super().__init__()
        self.case, self.command = case, command
        self.messages: dict[str, str] = {}

    def start(self, name: str, *command: object, **options: object) -> subprocess.Popen[bytes]:
        with open(self.folder / f"{name}.log", "w") as log:
            process = self.spawn(*command, **{"cwd": self.folder, "stdout": log, "stderr": log, **options})
        self.addCleanup(process.kill)
        return process

    def start_consumer(self, name: str) -> subprocess.Popen[bytes]:
        variables = {**self.environment, **(PLANNED_TIMES if self.case.fault in PLANNED else {}), "LEASEHOLD_IDENTITY": name, "LEASEHOLD_TOKEN": name,
                     "LD_LIBRARY_PATH": str(LIBRARY), "PYTHONPATH": str(ROOT / "bindings/python/src"), "PYTHONDONTWRITEBYTECODE": "1"}
        with open(self.folder / "journal.log", "a") as journal:
            return self.start(name, *self.command, stdout=journal, env=variables)

    def redis(self, *commands: str) -> list[str]:
        return subprocess.run(["redis-cli", "-s", "redis"], cwd=self.folder, input="\n".join(commands), capture_output=True, text=True,
                              timeout=PATIENCE, check=False).stdout.split()

    def start_redis(self) -> subprocess.Popen[bytes]:
        return self.start("redis", "redis-server", "--port", "0", "--unixsocket", "redis", "--save", "", executable=REDIS)

    def send(self, texts: list[str]) -> None:
        self.messages.update(zip(self.redis(*(f'xadd queue * text "{text}"' for text in texts)), texts, strict=True))

    def judge_until(self, condition: Callable[[list[str]], bool], what: str) -> None:
        def holds() -> bool:
            journal = whole_lines(self.folder / "journal.log")
            for finding in findings(self.case, self.messages, journal):
                raise Finding(finding)
            return condition(journal)

        wait_for(holds, what, every_s=0.2)

    def sees(self, words: str) -> None:
        self.judge_until(lambda journal: any(line.startswith(words) for line in journal), f"`{words}`")

    def drains(self) -> None:
        self.judge_until(lambda journal: {line.split()[2] for line in journal if "acknowledges" in line} == set(self.messages), "all acknowledgements")
        self.assertEqual(self.redis("xpending queue all"), ["0"])

    def start_all(self) -> None:
        """Returns when the leader is ready for the fault."""
        self.start_dev()
        self.broker = self.start_redis()
        wait_for(lambda: self.redis("xgroup create queue all 0 mkstream") == ["OK"], "Redis", every_s=0.2)
        idle = self.case.message == "idle"
        self.send(USUAL if idle else [*USUAL, self.case.message, *BACKLOG])

        self.first = self.start_consumer("first")
        if idle:
            self.drains()
        else:
            self.sees("first holds")

        self.fault(action="delay", ms=1, token="second")  # only to count its requests
        self.second = self.start_consumer("second")
        wait_for(lambda: self.request("GET", "/leasehold/faults")["rules"][0]["hits"], "the standby", every_s=0.2)

    def play(self) -> None:
        with STARTING:
            self.start_all()
        faults = {"TERM": self.first.terminate,
                  "resign": lambda: self.start("resign", LEASEHOLD, "resign", "reports"),
                  "outage": lambda: self.fault(action="refuse", code=503, token="first"),
                  "freeze": lambda: self.first.send_signal(signal.SIGSTOP)}
        faults[self.case.fault]()
        outage_ends_at = time.monotonic() + (OUTAGE_S if self.case.fault == "outage" else 0)
        self.sees("second opens")
        self.send(USUAL)
        self.sees("second begins")

        self.first.send_signal(signal.SIGCONT)
        self.sees("first closes")
        time.sleep(max(0, outage_ends_at - time.monotonic()))
        self.request("DELETE", "/leasehold/faults")
        (self.folder / "gate").touch()
        self.drains()
        self.second.terminate()
        self.assertEqual(self.second.wait(PATIENCE), 0)

        if self.case.fault != "TERM":  # the first process must still be a candidate
            self.send(USUAL)
            self.drains()
            self.first.terminate()
        self.assertEqual(self.first.wait(PATIENCE), 0)
        self.drains()

    def failure(self) -> str:
        self.setUp()
        try:
            self.play()
            self.assertFalse(self.case.finding, "the judge has found nothing")
            return ""
        except (AssertionError, OSError, subprocess.TimeoutExpired) as error:
            if isinstance(error, Finding) and str(error) == self.case.finding:
                return ""
            return "\n".join([f"{self.case}: {error}", *(f"-- {log.name}\n{log.read_text()}" for log in self.folder.glob("*.log"))])
        finally:
            self.doCleanups()


class WebPlay(Play):
    is_timed = False

    def start_consumer(self, name: str) -> subprocess.Popen[bytes]:
        process = super().start_consumer(name)
        self.addCleanup(lambda: process.poll() is None and kill_at_one_blow(process.pid))  # gunicorn has a child
        return process

    def assert_serves(self, name: str) -> None:
        port = wait_for(lambda: re.search(r"http://127\.0\.0\.1:(\d+) ", (self.folder / f"{name}.log").read_text()), f"the port of {name}")[1]
        connection = http.client.HTTPConnection("127.0.0.1", int(port), timeout=PATIENCE)
        self.addCleanup(connection.close)
        connection.request("GET", "/")
        self.assertEqual(connection.getresponse().status, 200)

    def play(self) -> None:
        self.environment.update(self.times_as_variables())
        (self.folder / "gate").touch()
        if not self.case.advised:
            (self.folder / "unadvised").touch()
        with STARTING:
            self.start_all()

        self.redis("shutdown save")
        self.broker.wait(PATIENCE)
        for name in ("first", "second"):  # Redis stays away until each replica has led, and has met the error
            self.sees(f"{name} {'catches' if self.case.advised else 'leaves'}")
        self.start_redis()
        wait_for(lambda: self.redis("xpending queue all") == ["0"], "Redis with its stream", every_s=0.2)

        self.send(USUAL)
        for name in ("first", "second"):  # so Kubernetes has no reason to restart them
            self.assert_serves(name)
        if self.case.advised:
            self.both_consume()
        else:
            self.none_consumes()

    def both_consume(self) -> None:
        """Stops the replica that has resumed the work, so that the other one must be a candidate, too."""
        self.drains()
        journal = whole_lines(self.folder / "journal.log")
        self.assertEqual([line for line in journal if "leaves" in line], [])
        name = [line.split()[0] for line in journal if "acknowledges" in line][-1]
        leader = {"first": self.first, "second": self.second}[name]
        leader.terminate()
        leader.wait(PATIENCE)

        self.send(USUAL)
        self.drains()

    def none_consumes(self) -> None:
        """lead() has ended in both replicas, so no later term can begin."""
        wait_for(lambda: not self.lease("reports")["spec"].get("holderIdentity"), "a free lock")
        journal = whole_lines(self.folder / "journal.log")
        self.assertEqual([line.split()[0] for line in journal if "opens" in line], ["first", "second"])
        self.assertEqual(sum("acknowledges" in line for line in journal), len(self.messages) - len(USUAL))


def main(folder: pathlib.Path) -> int:
    chosen = [case for case in CASES if all(word in str(case) for word in sys.argv[1:])]
    if not chosen:
        sys.exit(f"no case has all of {sys.argv[1:]} in its name")
    if not REDIS:
        skip("Redis is not installed; install Debian's package redis-tools")
    with concurrent.futures.ThreadPoolExecutor(CORES) as pool:
        builds = {program: pool.submit(build, program, folder / str(number)) for number, program in enumerate({case.program() for case in chosen})}

    plays, failed = [], []
    for case in chosen:
        try:
            plays.append(case.play(builds[case.program()].result()))
        except Missing as missing:
            if not may_skip(f"docs/consumers.py: {case}", str(missing)):
                failed.append(f"{case}: not played")
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        failed += filter(None, pool.map(Play.failure, plays))
    print(*(f"FAILED: {line}" for line in failed), f"{len(plays)} cases, {len(chosen) - len(plays)} skipped, {len(failed)} failures", sep="\n")
    if failed:
        return 1
    return 0 if plays else SKIPPED


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="leasehold-consumers-") as scratch:
        sys.exit(main(pathlib.Path(scratch)))
