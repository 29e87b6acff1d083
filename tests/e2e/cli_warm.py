"""`run --warm`: the program starts on standby and prepares itself, and works only after it has read its line."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

import pytest
from e2e.cli_world import LEASEHOLD, LONG_FOR_RESIGN, PATIENCE, Workers
from support.process import name_of, tree_of, wait_for, whole_lines

# Prepares itself, waits for its turn, and then stamps. The last line of the file says what it knows.
PREPARES = '''echo prepared >>{folder}/{name}.said; token=$({leasehold} wait-turn) || exit 9
echo "token $token" >>{folder}/{name}.said; unset LEASEHOLD_TURN_FD; exec {stamper} {folder}/{name}.stamps'''
# After TERM, it works on until the file "finish" exists.
DRAINS = '''cd {folder}; trap 'echo draining >>{name}.said' TERM; echo prepared >>{name}.said
until [ -e finish ]; do sleep 0.1; done; echo finished >>{name}.said'''
GUIDE = pathlib.Path(__file__).parents[2] / "docs/warm.md"
# The ways to wait that the manual describes without code.
EXITS_ON_TERM = "import os, signal, subprocess, sys; signal.signal(signal.SIGTERM, lambda *_: sys.exit()); "
WAITS_IN_PYTHON = ("subprocess.run(['leasehold', 'wait-turn'], close_fds=False, check=True)",
                   "os.write(int(os.environ['LEASEHOLD_PREPARED_FD']), b'\\n'); open(int(os.environ['LEASEHOLD_TURN_FD'])).readline()")
SILENT_KEEPER_S = 5  # the reaper lets a keeper outlive its elector by this, and by the time to stop


def readiness(port: str) -> int:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(port), timeout=PATIENCE)) as connection:
        connection.request("GET", "/readyz")
        return connection.getresponse().status


class Warm(Workers):
    def warm(self, name: str, *flags: str, script: str = PREPARES) -> subprocess.Popen[bytes]:
        from e2e.cli_world import STAMPER
        text = script.format(folder=self.folder, name=name, leasehold=LEASEHOLD, stamper=STAMPER)
        process: subprocess.Popen[bytes] = self.run_worker(name, "sh", "-c", text, flags=("--warm", *flags), stderr=open(self.folder / f"{name}.log", "w"))
        return process

    def said(self, name: str) -> list[str]:
        path = self.folder / f"{name}.said"
        return path.read_text().split("\n")[:-1] if path.exists() else []

    def test_a_prepared_standby_takes_over(self) -> None:
        a = self.warm("a")
        first = self.works("a")
        b = self.warm("b")
        wait_for(lambda: self.said("b") == ["prepared"], "b to prepare itself")
        time.sleep(1)
        self.assertEqual(self.stamps("b"), [])
        a.terminate()
        self.assertEqual(a.wait(60), 128 + signal.SIGTERM)
        self.works("b")
        self.assertEqual(len(self.said("b")), 2)  # the same process, and not a second start
        self.assertGreater(int(self.said("b")[1].split()[1]), int(self.said("a")[1].split()[1]))
        self.assertIn("waits for its turn", (self.folder / "b.log").read_text())
        self.assertGreater(first[0], 0)
        self.assert_no_overlap("a", "b")
        b.terminate()
        b.wait(60)
        self.assertEqual(self.lease("g")["spec"].get("holderIdentity"), "")

    @pytest.mark.timed
    def test_a_stopped_keeper_gives_no_turn(self) -> None:
        """On standby it is stopped, and continued after the end of a term that began meanwhile."""
        other = self.run_worker("x", stderr=subprocess.DEVNULL)
        self.works("x")
        a = self.warm("a")
        wait_for(lambda: self.said("a") == ["prepared"], "a to prepare itself")
        keeper = self.part(a, "keeper")
        os.kill(keeper, signal.SIGSTOP)
        other.terminate()
        other.wait(60)
        wait_for(lambda: any(event["event"] == "started_leading" for event in self.events("a")), "a to lead")
        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: any(event["event"] == "stop_work" for event in self.events("a")), "the end of its term")
        os.kill(keeper, signal.SIGCONT)
        time.sleep(1)
        self.assertEqual(self.stamps("a"), [])
        self.request("DELETE", "/leasehold/faults")
        self.works("a")

    def standby(self, *flags: str, script: str = PREPARES) -> tuple[subprocess.Popen[bytes], subprocess.Popen[bytes], int]:
        """The leader, a prepared standby, and the standby's keeper."""
        leader = self.run_worker("x", flags=flags, stderr=subprocess.DEVNULL)
        self.works("x")
        a = self.warm("a", *flags, script=script)
        wait_for(lambda: self.said("a") == ["prepared"], "a to prepare itself")
        return leader, a, self.part(a, "keeper")

    @staticmethod
    def part(run: subprocess.Popen[bytes], name: str) -> int:
        pid: int = wait_for(lambda: next((pid for pid in tree_of(run.pid) if name_of(pid) == name), 0), name)
        return pid

    def terms(self, name: str) -> list[int]:
        """When they began."""
        return [int(event["boottime_ns"]) for event in self.events(name) if event["event"] == "started_leading"]

    @pytest.mark.timed
    def test_a_turn_that_comes_too_late_leaves_the_program_prepared(self) -> None:
        """Its keeper is stopped for more than half of the renew deadline, and then the lease cannot be renewed."""
        leader, _, keeper = self.standby("--lease-duration", "14s", "--renew-deadline", "10s")
        os.kill(keeper, signal.SIGSTOP)
        leader.terminate()
        leader.wait(60)
        began = wait_for(lambda: self.terms("a"), "a to lead")[0]
        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: time.clock_gettime_ns(time.CLOCK_BOOTTIME) > began + 6_000_000_000, "half of the deadline")
        os.kill(keeper, signal.SIGCONT)
        wait_for(lambda: any(event["event"] == "stop_work" for event in self.events("a")), "the end of the term")
        self.request("DELETE", "/leasehold/faults")
        self.works("a")
        self.assertEqual(self.said("a").count("prepared"), 1)

    def test_a_standby_has_not_worked(self) -> None:
        """So it ends with status 0, and --once does not end it."""
        _, a, _ = self.standby()
        for part in ("elector", "keeper"):
            b = self.warm(part, "--once")
            wait_for(lambda: self.said(part) == ["prepared"], f"{part} to prepare itself")
            os.kill(self.part(b, part), signal.SIGKILL)
            wait_for(lambda: self.said(part) == ["prepared"] * 2, "the next start")
            b.terminate()
            self.assertEqual(b.wait(60), 0)
        a.terminate()
        self.assertEqual(a.wait(60), 0)
        line = next(line for line in map(json.loads, whole_lines(self.folder / "a.log")) if line["event"] != "standing_by")
        self.assertEqual((line["event"], line["holder"]), ("worker_prepared", None))
        self.assertGreater(line["pid"], 0)

    def test_a_standby_has_the_drain_timeout(self) -> None:
        """Its election ends at once, and here its elector dies, too. Neither keeper nor reaper may shorten the time for that reason."""
        _, a, _ = self.standby("--stop-timeout=200ms", "--drain-timeout=10m", script=DRAINS)
        elector = self.part(a, "elector")
        a.terminate()
        wait_for(lambda: "draining" in self.said("a"), "a to drain")
        time.sleep(1)
        with contextlib.suppress(ProcessLookupError):
            os.kill(elector, signal.SIGKILL)
        time.sleep(SILENT_KEEPER_S + 1)
        (self.folder / "finish").touch()
        self.assertEqual((a.wait(60), self.said("a")), (0, ["prepared", "draining", "finished"]))

    def assert_ends_on_standby(self, name: str, *command: str) -> None:
        log = self.folder / f"{name}.log"
        flags = ("--warm", "--warm-announces", "--http=127.0.0.1:0", "--stop-timeout=2m", "--drain-timeout=10m")
        standby = self.run_worker(name, *command, flags=flags, stderr=open(log, "w"))
        port = wait_for(lambda: re.search(r"serving on port (\d+)\D", log.read_text()), "the port")[1]
        wait_for(lambda: readiness(port) == 200, "the announcement")
        standby.terminate()
        self.assertEqual(standby.wait(60), 0, command)

    def test_no_recipe_waits_out_the_drain_on_standby(self) -> None:
        blocks = re.findall(r"(?ms)^```text\n(.*?)^```", GUIDE.read_text())
        scripts = [block.replace("./serve", "sleep 1000") + "sleep 1000" for block in blocks if "wait-turn" in block]
        self.assertEqual(len(scripts), 2)
        commands = [(shell, "-c", script) for shell in ("sh", "bash") for script in scripts]
        commands += [(sys.executable, "-c", EXITS_ON_TERM + wait) for wait in WAITS_IN_PYTHON]

        self.run_worker("x", stderr=subprocess.DEVNULL)
        self.works("x")
        for number, command in enumerate(commands):
            self.assert_ends_on_standby(f"standby-{number}", *command)

    def test_a_leader_that_drains_does_not_outlive_its_elector(self) -> None:
        a = self.warm("a", "--stop-timeout=200ms", "--drain-timeout=10m", script="{leasehold} wait-turn >/dev/null; " + DRAINS)
        wait_for(lambda: self.said("a") == ["prepared"], "the turn of a")
        a.terminate()
        wait_for(lambda: "draining" in self.said("a"), "a to drain")
        os.kill(self.part(a, "elector"), signal.SIGKILL)
        wait_for(lambda: a.poll() is not None, "a to end", 20)
        self.assertEqual(a.returncode, 128 + signal.SIGKILL)

    def test_a_program_that_ends_on_standby_ends_the_run(self) -> None:
        self.assertEqual(self.warm("a", script="exit 7").wait(60), 7)

    def test_a_program_that_closes_the_descriptor_is_killed(self) -> None:
        leader, _, _ = self.standby(script='eval "exec $LEASEHOLD_TURN_FD<&-"; echo prepared >>{folder}/{name}.said; exec sleep 1000')
        leader.terminate()
        wait_for(lambda: "has closed the descriptor" in (self.folder / "a.log").read_text(), "the reason")

    def test_with_slots_the_line_names_the_group(self) -> None:
        script = 'read line <&$LEASEHOLD_TURN_FD; echo "$line" >>{folder}/{name}.said; exec sleep 1000'
        self.spawn(LEASEHOLD, "run", "web", "--slots", "2", "--warm", "--", "sh", "-c", script.format(folder=self.folder, name="a"),
                   stderr=subprocess.DEVNULL)
        wait_for(lambda: self.said("a"), "the line")
        token, until, group = self.said("a")[0].split()
        self.assertTrue(token.isdigit() and group.startswith("web-"))
        self.assertGreater(int(until), time.clock_gettime_ns(time.CLOCK_BOOTTIME) - 60_000_000_000)

    def test_wait_turn_executes_a_program_with_the_variables_of_its_term(self) -> None:
        """The same variables as without --warm, and no others."""
        def of_worker(group: str, *flags: str, script: str) -> dict[str, str]:
            done = self.leasehold("run", group, "--identity", "a", *flags, "--", "sh", "-c", script, env={**self.environment, "PATH": os.environ["PATH"]})
            self.assertEqual(done.returncode, 0, done.stderr)
            return dict(line.split("=", 1) for line in done.stdout.split("\n") if line.startswith("LEASEHOLD_"))

        for flags in ((), ("--slots", "2")):
            warm = of_worker("web", "--warm", *flags, script="exec leasehold wait-turn -- env")
            plain = of_worker("web", *flags, script="exec env")
            self.assertEqual(warm.keys(), plain.keys())
            self.assertGreater(int(plain["LEASEHOLD_FENCING_TOKEN"]), int(warm["LEASEHOLD_FENCING_TOKEN"]))
            self.assertEqual(warm["LEASEHOLD_GROUP"], f"web-{warm['LEASEHOLD_SLOT']}" if flags else "web")  # either slot may be free
            self.assertEqual(warm["LEASEHOLD_LOCK_UID"], self.lease(warm["LEASEHOLD_GROUP"])["metadata"]["uid"])

    def test_a_script_that_ignores_errors_does_not_work_on_standby(self) -> None:
        """It finds `leasehold` without a PATH to it. If it cannot wait, it is ended."""
        leader = self.run_worker("x", stderr=subprocess.DEVNULL)
        self.works("x")
        script = '%s token=$(leasehold wait-turn %s); echo "works with $token" >>{folder}/{name}.said; exec sleep 1000'
        good = self.warm("a", script=script % ("", ""))
        bad = {"closed": ('eval "exec $LEASEHOLD_TURN_FD<&-";', ""), "reused": ('eval "exec $LEASEHOLD_TURN_FD</etc/passwd";', ""),
               "mistyped": ("", "--quiet"), "missing": ("", "-- no-such-program")}
        for name, process in [(name, self.warm(name, script=script % words)) for name, words in bad.items()]:
            self.assertEqual(process.wait(30), 128 + signal.SIGKILL, name)
            self.assertIn("must not work without its turn", (self.folder / f"{name}.log").read_text())
            self.assertEqual(self.said(name), [])
        self.assertEqual(self.said("a"), [])
        leader.terminate()
        wait_for(lambda: self.said("a"), "the work of a")
        self.assertRegex(self.said("a")[0], r"^works with \d+$")
        self.assertIsNone(good.poll())

    def test_a_program_must_announce_itself_again_after_each_term(self) -> None:
        """The first program announces itself twice. That must not count for the second one."""
        script = ('while [ -e {folder}/loads ]; do echo loads >{folder}/{name}.said; sleep 0.1; done; touch {folder}/loads; '
                  'echo >/proc/self/fd/$LEASEHOLD_PREPARED_FD; exec {leasehold} wait-turn -- {stamper} {folder}/{name}.stamps')
        self.times = LONG_FOR_RESIGN  # or it would soon lead again
        self.warm("a", "--warm-announces", "--http", "127.0.0.1:0", script=script)
        self.works("a")
        port = wait_for(lambda: re.search(r"serving on port (\d+)\D", (self.folder / "a.log").read_text()), "the port")[1]
        wait_for(lambda: readiness(port) == 200, "a to be ready")
        self.spawn(LEASEHOLD, "resign", "g", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for(lambda: self.said("a") == ["loads"], "the second program")
        time.sleep(0.3)
        self.assertEqual(readiness(port), 503)
        (self.folder / "loads").unlink()
        wait_for(lambda: readiness(port) == 200, "the announcement")

    def test_wait_turn_alone(self) -> None:
        result = self.leasehold("wait-turn")
        self.assertEqual(result.returncode, 2)
        self.assertIn("LEASEHOLD_TURN_FD is not set", result.stderr)
