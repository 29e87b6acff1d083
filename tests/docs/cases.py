"""What happens to a program of the manual, and what it must do then. programs.py says which cases each program goes through."""
import dataclasses
import fcntl
import os
import pathlib
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable

from e2e.bindings import LIBRARY
from e2e.cli_world import BUILD, LEASEHOLD, PATIENCE, World
from programs import FAIL, FAILURE, HANG, RETURN, Program
from run import ROOT
from support.process import wait_for
from support.server import refusing_proxy

LEASE_S = 8
STEP_S = LEASE_S + 1  # so the test also finds a program that does not renew during a step
DEFAULT_LEASE = 0
OUTAGE_S, STEP_IN_OUTAGE_S = 60, 25  # that step outlasts a lease of 15 s, and ends within the time to stop of the default lease
LONG_LEASE_S = 600  # outlasts the test: the standby leads only after a release
AS_PID_1 = ("unshare", *(["--map-root-user"] if os.getuid() else []), "--pid", "--fork", "--kill-child")
CORES = len(os.sched_getaffinity(0))
STARTING = threading.Semaphore(8 * CORES)  # more starts at once would delay the renewals of the others
# A step holds a lock on a file while it lives, and ends when the test opens the gate. It dies with its program, as a step in the program would.
# After an order of the test, the next step only ends with that status.
STEP = """#!/usr/bin/env -S setpriv --pdeathsig KILL /bin/sh
[ ! -e "$SELF.order" ] || { mv "$SELF.order" obeyed; exit "$(cat obeyed)"; }
exec 8<gate 9>>"$SELF.works"
flock -s 9
flock -n "$OTHER.works" true || touch overlap
touch "$SELF.began"
sleep 0.1
exec flock -s 8
"""


class Play(World):
    """One program in one case. The process `first` leads, and `second` stands by."""

    is_timed = True

    def __init__(self, program: Program, command: list[object], name: str) -> None:
        super().__init__()
        self.program, self.command, self.name, self.case = program, command, name, CASES[name]

    def start(self, name: str, other: str) -> subprocess.Popen[bytes]:
        """Returns the process that campaigns."""
        variables = {**self.environment, "LEASEHOLD_IDENTITY": name, "LEASEHOLD_TOKEN": name, "SELF": name, "OTHER": other}
        path = self.folder / f"{name}.log"
        with open(path, "w") as log:
            options = {"cwd": self.folder, "stdout": log, "stderr": log, "env": variables}
            if "SIDECAR_PORT" not in self.program.source():
                if self.case.lease_s != DEFAULT_LEASE:
                    variables.update(LEASEHOLD_LEASE_DURATION=f"{self.case.lease_s}s", LEASEHOLD_RENEW_INTERVAL="1s")
                return self.spawn(*self.case.prefix, *self.command, *self.case.arguments, **options)
            sidecar = self.spawn(LEASEHOLD, "sidecar", self.program.group, "--http", "127.0.0.1:0", **options)
            variables["SIDECAR_PORT"] = wait_for(lambda: re.search(r"serving on port (\d+)", path.read_text()), "the port of the sidecar")[1]
            variables.update(refusing_proxy())
            self.spawn(*self.command, **options)
            return sidecar

    def start_all(self) -> None:
        """Returns when the leader has begun a step."""
        self.start_dev()
        self.environment.update(PATH=f"{BUILD}:{os.environ['PATH']}", LD_LIBRARY_PATH=str(LIBRARY), PYTHONPATH=str(ROOT / "bindings/python/src"),
                                PYTHONDONTWRITEBYTECODE="1", HOST="127.0.0.1", PORT="0")
        self.first = self.start("first", "second")
        self.addCleanup(self.first.kill)
        self.works("first")
        if self.case.standby:
            self.fault(action="delay", ms=1, token="second")  # only to count its requests
            self.second = self.start("second", "first")
            self.addCleanup(self.second.kill)
            wait_for(lambda: self.request("GET", "/leasehold/faults")["rules"][0]["hits"], "the standby")

    def failure(self, step: pathlib.Path) -> str:
        self.setUp()
        try:
            (self.folder / "step").symlink_to(step)
            with open(self.folder / "gate", "w") as self.gate:
                fcntl.flock(self.gate, fcntl.LOCK_EX)
                with STARTING:
                    self.start_all()
                self.case.play(self)
            self.assertFalse((self.folder / "overlap").exists(), "two workers at once")
            return ""
        except (AssertionError, OSError, subprocess.TimeoutExpired) as error:
            return "\n".join([f"{self.program}, {self.name}: {error}", *(f"-- {log.name}\n{log.read_text()}" for log in self.folder.glob("*.log"))])
        finally:
            self.doCleanups()

    # ---- parts of the cases ----

    def works(self, name: str) -> None:
        wait_for((self.folder / f"{name}.began").exists, f"a step of the {name} process")

    def works_again(self) -> None:
        (self.folder / "first.began").unlink()
        self.works("first")

    def takes_over_again(self) -> None:
        self.second.terminate()
        self.works_again()

    def log(self) -> str:
        return (self.folder / "first.log").read_text()

    def logs(self, words: str) -> None:
        wait_for(lambda: words in self.log(), f"`{words}` in the log")

    def record(self, field: str) -> str:
        return self.lease(self.program.group)["spec"].get(field) or ""

    def order(self, status: int) -> None:
        (self.folder / "first.order").write_text(str(status))
        self.gate.close()
        wait_for((self.folder / "obeyed").exists, "the next step")

    def send(self, number: int) -> None:
        pid = self.first.pid
        if self.case.prefix:
            pid = int(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text())
        os.kill(pid, number)

    def end_long_step(self) -> None:
        time.sleep(STEP_S)
        self.gate.close()
        self.works("second")

    # ---- the cases ----

    def resign_in_step(self) -> None:
        self.spawn(LEASEHOLD, "resign", self.program.group, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.end_long_step()

    def term_in_step(self) -> None:
        self.first.terminate()
        self.end_long_step()

    def fails(self) -> None:
        self.order(FAIL)
        self.assertEqual(self.first.wait(PATIENCE), 1)
        self.assertIn(FAILURE, self.log())
        self.works("second")

    def returns(self, status: int = RETURN) -> None:
        acquired = self.record("acquireTime")
        self.order(status)
        self.works_again()
        self.assertNotEqual(self.record("acquireTime"), acquired, "the same term goes on")

    def fails_in_server(self) -> None:
        self.returns(FAIL)
        self.assertIn(FAILURE, self.log())

    def hangs(self) -> None:
        self.order(HANG)
        wait_for((self.folder / "hangs").exists, "the work to hang")
        self.send(signal.SIGINT)
        self.logs("was asked to stop")
        self.assertNotIn("leasehold_group_", self.log())
        self.assertEqual(self.record("holderIdentity"), "first")
        self.assertIsNone(self.first.poll())
        if self.program.language not in ("python", "go"):  # these keep waiting at a second Ctrl-C
            self.send(signal.SIGINT)
            self.assertNotEqual(self.first.wait(PATIENCE), 0)

    def handover(self) -> None:
        def handed_over() -> bool:  # the leader comes back if the standby is slow
            self.leasehold("resign", self.program.group, "--timeout", "20s")
            return wait_for(lambda: self.record("holderIdentity"), "a leader") == "second"

        self.gate.close()
        wait_for(handed_over, "the handover")
        self.works("second")
        self.takes_over_again()

    def term(self) -> None:
        self.gate.close()
        self.send(signal.SIGTERM)
        self.assertEqual(self.first.wait(PATIENCE), 0)
        self.works("second")

    def outage(self) -> None:
        self.gate.close()
        self.fault(action="refuse", message="under repair", token="first")
        self.works("second")
        self.logs("under repair")
        self.request("DELETE", "/leasehold/faults")
        self.takes_over_again()

    def outage_in_step(self) -> None:
        self.fault(action="refuse", token="first")
        self.assertEqual(self.first.wait(PATIENCE), 75)
        self.assertEqual(self.log().count("ending this process"), 1)
        self.works("second")

    def long_outage(self) -> None:
        self.fault(action="refuse")
        time.sleep(STEP_IN_OUTAGE_S)
        self.gate.close()
        time.sleep(OUTAGE_S - STEP_IN_OUTAGE_S)
        self.assertIsNone(self.first.poll(), "the process has exited")
        self.request("DELETE", "/leasehold/faults")
        self.works_again()

    def server_returns_in_step(self) -> None:
        """The step outlasts the time to stop that was known at the renew deadline."""
        acquired = self.record("acquireTime")
        self.fault(action="refuse", token="first")
        self.logs("the step must stop")
        self.request("DELETE", "/leasehold/faults")
        time.sleep(self.case.lease_s / 2)
        self.assertEqual(self.record("acquireTime"), acquired, "the step was killed, or the lease has expired")
        with open(self.folder / "first.works") as works, self.assertRaises(BlockingIOError, msg="the step was killed"):
            fcntl.flock(works, fcntl.LOCK_EX | fcntl.LOCK_NB)
        self.gate.close()
        wait_for(lambda: self.record("acquireTime") != acquired, "the next term")

    def outage_kills_step(self) -> None:
        self.fault(action="refuse", token="first")
        self.works("second")
        self.assertIsNone(self.first.poll())

    def gunicorn(self) -> None:
        self.addCleanup(self.end, self.first)  # SIGKILL would leave its workers behind
        self.assertEqual("master process" in self.log(), "--preload" in self.case.arguments)


@dataclasses.dataclass(frozen=True)
class Case:
    play: Callable[[Play], None]
    lease_s: int = LONG_LEASE_S
    standby: bool = True
    prefix: tuple[str, ...] = ()
    arguments: tuple[str, ...] = ()


CASES = {
    "resign in a long step": Case(Play.resign_in_step, LEASE_S),
    "TERM in a long step": Case(Play.term_in_step, LEASE_S),
    "fails": Case(Play.fails),
    "returns": Case(Play.returns, standby=False),
    "hangs": Case(Play.hangs, LEASE_S, standby=False),
    "handover": Case(Play.handover),
    "TERM": Case(Play.term),
    "outage": Case(Play.outage, LEASE_S),
    "outage in a long step": Case(Play.outage_in_step, LEASE_S),
    "outage in a long step as PID 1": Case(Play.outage_in_step, LEASE_S, prefix=AS_PID_1),
    "an outage of a minute, by default": Case(Play.long_outage, DEFAULT_LEASE, standby=False),
    "outage kills a long step": Case(Play.outage_kills_step, LEASE_S),
    "the server returns in a long step": Case(Play.server_returns_in_step, 15, standby=False),
    "fails as PID 1": Case(Play.fails, prefix=AS_PID_1),
    "hangs as PID 1": Case(Play.hangs, LEASE_S, standby=False, prefix=AS_PID_1),
    "TERM as PID 1": Case(Play.term, prefix=AS_PID_1),
    "fails in a server": Case(Play.fails_in_server, standby=False),
    "gunicorn": Case(Play.gunicorn, standby=False),
    "gunicorn --preload": Case(Play.gunicorn, standby=False, arguments=("--preload",)),
}
