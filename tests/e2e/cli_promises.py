"""Programs that Leasehold did not start, and that ask or listen whether they may work: two of them never work at once."""
import json
import pathlib
import re
import signal
import subprocess
import threading
import time
import typing
import urllib.error
import urllib.request

import pytest
from e2e.cli_world import LEASEHOLD, World
from support.overlap import overlap
from support.process import wait_for
from support.server import free_port

# A step may last for the stop timeout of 2 s. These take a little less, and count from the question.
# After `resign`, the standby has one retry period before the old leader campaigns again.
TIMES = ["--lease-duration", "6s", "--renew-deadline", "3s", "--retry-period", "2s", "--stop-timeout", "2s"]
STEP_S = 1.8
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def ask(port: int, path: str = "/leader") -> tuple[int, dict[str, typing.Any]]:
    """The status and the JSON; status 0 while there is no server."""
    try:
        with OPENER.open(f"http://127.0.0.1:{port}{path}", timeout=20) as answer:
            return answer.status, json.loads(answer.read())
    except urllib.error.HTTPError as error:
        return error.code, json.loads(error.read())
    except OSError:
        return 0, {}


class Program(threading.Thread):
    """Works in steps, each after `may_work` has allowed it. `steps` has the begin and the end of each."""

    def __init__(self, may_work: typing.Callable[[], bool]) -> None:
        super().__init__(daemon=True)
        self.may_work = may_work
        self.steps: list[tuple[float, float]] = []
        self.ends = threading.Event()
        self.start()

    def run(self) -> None:
        while not self.ends.is_set():
            end = time.monotonic() + STEP_S  # not measured afterwards: a delay of this thread is no broken promise
            if not self.may_work():
                time.sleep(0.01)
                continue
            begin = time.monotonic()
            time.sleep(max(0.0, end - begin))
            self.steps.append((begin, end))


class Promises(World):
    def setUp(self) -> None:
        super().setUp()
        self.start_dev()
        self.programs: list[Program] = []

    def served(self, identity: str, *more: object, command: str = "sidecar") -> tuple[subprocess.Popen[str], int]:
        port = free_port()
        process = self.spawn(LEASEHOLD, command, "g", "--identity", identity, *TIMES, "--http", f"127.0.0.1:{port}", *more,
                             stdout=subprocess.DEVNULL)
        return process, port

    def program(self, may_work: typing.Callable[[], bool]) -> Program:
        program = Program(may_work)
        self.addCleanup(program.ends.set)
        self.programs.append(program)
        wait_for(lambda: program.steps, "the first step")
        return program

    def next_works(self, may_work: typing.Callable[[], bool]) -> None:
        """Another program works, and the first one did not work beside it."""
        self.program(may_work)
        for program in self.programs:
            program.ends.set()
            program.join()
        self.assertEqual(overlap(step for program in self.programs for step in program.steps), 0, "two programs worked at once")

    def resign(self) -> None:
        result = self.leasehold("resign", "g")
        self.assertEqual(result.returncode, 0, result.stderr)

    def hand_over(self, path: str, is_yes: typing.Callable[[str, tuple[int, dict[str, typing.Any]]], bool], by_term: bool,
                  *more: object) -> None:
        sidecar, first = self.served("a", *more)
        self.program(lambda: is_yes("a", ask(first, path)))
        _, second = self.served("b")
        wait_for(lambda: ask(second)[0] == 503, "the standby")
        steps = len(self.programs[0].steps)
        wait_for(lambda: len(self.programs[0].steps) > steps, "the begin of a step")
        if by_term:
            sidecar.terminate()
        else:
            self.resign()
        self.next_works(lambda: is_yes("b", ask(second, path)))

    @pytest.mark.timed
    def test_leader_and_resign(self) -> None:
        self.hand_over("/leader", lambda name, answer: answer[0] == 200, False)

    @pytest.mark.timed
    def test_leader_and_term(self) -> None:
        self.hand_over("/leader", lambda name, answer: answer[0] == 200, True)

    @pytest.mark.timed
    def test_root_and_resign(self) -> None:
        self.hand_over("/", lambda name, answer: answer[1].get("name") == name, False)

    @pytest.mark.timed
    def test_status_file_and_resign(self) -> None:
        files = {name: self.folder / name for name in "ab"}

        def leads(name: str) -> bool:
            return files[name].exists() and json.loads(files[name].read_text())["leading"]

        for name, file in files.items():
            self.spawn(LEASEHOLD, "candidate", "g", "--identity", name, *TIMES, "--status-file", file, stdout=subprocess.DEVNULL)
            if name == "a":
                self.program(lambda: leads("a"))
        steps = len(self.programs[0].steps)
        wait_for(lambda: len(self.programs[0].steps) > steps, "the begin of a step")
        self.resign()
        self.next_works(lambda: leads("b"))

    def listener(self, events: typing.Iterable[bytes]) -> typing.Callable[[], bool]:
        """A program that works from one event to the other."""
        state = {"leads": False}

        def read() -> None:
            for line in events:
                if b'"started_leading"' in line or b'"leading":true' in line:
                    state["leads"] = True
                elif b'"stop_work"' in line:
                    state["leads"] = False

        threading.Thread(target=read, daemon=True).start()
        return lambda: state["leads"]

    def follow_stdout(self, *more: object) -> None:
        readers = {}
        for name in "ab":
            process = self.spawn(LEASEHOLD, "candidate", "g", "--identity", name, *TIMES, "-o", "json", *more, stdout=subprocess.PIPE)
            readers[name] = self.listener(process.stdout)
            if name == "a":
                self.program(readers["a"])
        steps = len(self.programs[0].steps)
        wait_for(lambda: len(self.programs[0].steps) > steps, "the begin of a step")
        self.resign()
        self.next_works(readers["b"])

    @pytest.mark.timed
    def test_events_on_stdout_and_resign(self) -> None:
        self.follow_stdout()

    @pytest.mark.timed
    def test_events_on_stdout_beside_probes_and_resign(self) -> None:
        """--http does not show whether a program uses it, or the events, or both."""
        self.follow_stdout("--http", "127.0.0.1:0")

    @pytest.mark.timed
    def test_events_over_http_and_resign(self) -> None:
        _, first = self.served("a")
        wait_for(lambda: ask(first, "/leader?for=0")[0] == 200, "a to lead")
        self.program(self.listener(OPENER.open(f"http://127.0.0.1:{first}/events", timeout=60)))
        _, second = self.served("b")
        wait_for(lambda: ask(second)[0] == 503, "the standby")
        steps = len(self.programs[0].steps)
        wait_for(lambda: len(self.programs[0].steps) > steps, "the begin of a step")
        self.resign()
        self.next_works(self.listener(OPENER.open(f"http://127.0.0.1:{second}/events", timeout=60)))

    # ---- what an answer promises ----

    @pytest.mark.timed
    def test_an_answer_says_until_when_it_counts(self) -> None:
        _, port = self.served("a")
        wait_for(lambda: ask(port)[0] == 200, "a to lead")
        for query, valid_ms in (("", 2000), ("?for=500ms", 500), ("?group=g&for=1s", 1000), ("?for=0", 0)):
            before = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
            status, answer = ask(port, "/leader" + query)
            after = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
            self.assertEqual((status, answer["leading"], answer["valid_for_ms"]), (200, True, valid_ms))
            self.assertLessEqual(before + valid_ms * 1_000_000, answer["valid_until_boottime_ns"])
            self.assertLessEqual(answer["valid_until_boottime_ns"], after + valid_ms * 1_000_000)
        # No renewal can promise as much as the lease duration.
        status, answer = ask(port, "/leader?for=6s")
        self.assertEqual((status, answer["leading"], answer["valid_for_ms"], answer["valid_until_boottime_ns"]), (503, False, 0, 0))
        for query in ("?for=", "?for=soon", "?for=5", "?for=-1s", "?what=g", "?for=1s&group=h"):
            with self.assertRaises(urllib.error.HTTPError) as refused:
                OPENER.open(f"http://127.0.0.1:{port}/leader{query}", timeout=20)
            self.assertEqual(refused.exception.code, 404, query)

    @pytest.mark.timed
    def test_a_renewed_stop_grants_nothing(self) -> None:
        """The server is back while the reader of the status file has its time to stop. Only a new term may grant work again."""
        status = self.folder / "status.json"
        _, port = self.served("a", "--status-file", status, "--lease-duration", "10s", "--stop-timeout", "6s")
        wait_for(lambda: ask(port)[0] == 200, "a term")
        token = ask(port)[1]["fencing_token"]
        self.fault(action="refuse", code=503)
        wait_for(lambda: json.loads(status.read_text())["state"] == "stopping", "the end of the term")
        self.request("DELETE", "/leasehold/faults")
        wait_for(lambda: "leasehold.dev/stop" in self.lease("g")["metadata"]["annotations"], "a renewal of the stop")

        def leads_again() -> bool:
            written, answer = json.loads(status.read_text()), ask(port)[1]
            for said in written, answer:
                self.assertFalse(said["leading"] and said["fencing_token"] == token, f"the old term is back: {said}")
            return bool(answer["leading"])

        wait_for(leads_again, "the next term")

    def test_who_keeps_asking_does_not_keep_the_lease(self) -> None:
        """The first answer after the request to resign is no, and the lease is released when the last promise is over."""
        _, first = self.served("a")
        wait_for(lambda: ask(first)[0] == 200, "a to lead")
        _, second = self.served("b")
        wait_for(lambda: ask(second)[0] == 503, "the standby")
        last = {"until_ns": 0}
        ends = threading.Event()
        self.addCleanup(ends.set)

        def monitor() -> None:
            while not ends.is_set():
                last["until_ns"] = max(last["until_ns"], ask(first)[1].get("valid_until_boottime_ns", 0))

        thread = threading.Thread(target=monitor, daemon=True)
        thread.start()
        time.sleep(0.5)
        self.resign()
        wait_for(lambda: ask(second, "/leader?for=0")[0] == 200, "b to lead")
        ends.set()
        thread.join()
        begin = self.lease("g")["spec"]["acquireTime"]
        self.assertIsNotNone(begin)
        self.assertGreater(time.clock_gettime_ns(time.CLOCK_BOOTTIME), last["until_ns"])

    @pytest.mark.timed
    def test_the_examples_of_the_manual(self) -> None:
        manual = (pathlib.Path(__file__).resolve().parents[2] / "docs/sidecar.md").read_text()
        section = manual.split("\n## Shell\n")[1]
        sidecar, port = self.served("a", "--lease-duration", "15s", "--renew-deadline", "10s", "--stop-timeout", "4s")
        shell, program = (code.replace("4040", str(port)) for code in re.findall(r"```(?:sh|python)\n(.*?)```", section, re.S))
        step = self.folder / "step"
        step.write_text("#!/bin/sh\necho one >>steps\n")
        step.chmod(0o755)
        loop = self.spawn("sh", "-c", shell, cwd=self.folder, stderr=subprocess.DEVNULL)
        wait_for(lambda: (self.folder / "steps").exists() and len((self.folder / "steps").read_text().splitlines()) > 2, "some steps")
        loop.kill()
        names: dict[str, typing.Any] = {}
        exec(program, names)
        now = time.clock_gettime(time.CLOCK_BOOTTIME)
        self.assertLess(now + 2, names["may_work_until"]())
        self.end(sidecar)
        self.assertEqual(names["may_work_until"](), 0)

    def test_who_only_watches_does_not_delay_a_handover(self) -> None:
        """A handover in time is a release without a delay, since a promise lasts for 90 s here."""
        slow = ("--lease-duration", "200s", "--renew-deadline", "100s", "--renew-interval", "1s", "--retry-period", "30s", "--stop-timeout", "90s")
        status = self.folder / "status"
        _, first = self.served("a", *slow)
        wait_for(lambda: ask(first, "/leader?for=0")[0] == 200, "a to lead")
        with OPENER.open(f"http://127.0.0.1:{first}/events?for=0", timeout=60) as events:
            self.assertEqual(events.readline(), b"event: present\n")
            process, second = self.served("b", *slow, "--status-file", status)
            wait_for(lambda: ask(second)[0] == 503, "the standby")
            self.resign()
            wait_for(lambda: ask(second, "/leader?for=0")[0] == 200, "b to lead")
        # The status file has readers that are not known. It says at once that they must begin no further step, whatever they look at.
        self.spawn(LEASEHOLD, "resign", "g", stderr=subprocess.DEVNULL)
        state = wait_for(lambda: (s := json.loads(status.read_text()))["state"] == "stopping" and s, "b to stop")
        self.assertEqual((state["leading"], state["holder"], state["fencing_token"], state["valid_until"]), (False, None, None, None))
        self.assertEqual(self.lease("g")["spec"]["holderIdentity"], "b")
        process.kill()

    def test_beside_a_worker_the_answer_promises_nothing(self) -> None:
        port = free_port()
        self.spawn(LEASEHOLD, "run", "g", *self.times, "--http", f"127.0.0.1:{port}", "--", "sleep", "1000")
        wait_for(lambda: ask(port)[0] == 200, "the leader")
        self.assertEqual(ask(port)[1]["valid_for_ms"], 0)
        self.assertEqual(ask(port, "/leader?for=100ms")[0], 503)

    @pytest.mark.timed
    def test_a_disk_that_cannot_be_written_delays_the_release(self) -> None:
        """The file goes on to say that this candidate leads, so the lease is held as long as a reader may believe it."""
        folder: pathlib.Path = self.folder / "status"
        folder.mkdir()
        process = self.spawn(LEASEHOLD, "candidate", "g", "--identity", "a", *TIMES, "--status-file", folder / "a", stdout=subprocess.DEVNULL)
        wait_for(lambda: (folder / "a").exists() and json.loads((folder / "a").read_text())["leading"], "a to lead")
        folder.rename(self.folder / "moved")
        begin = time.monotonic()
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(30), 0)
        self.assertGreater(time.monotonic() - begin, 2)

    # ---- settings and restarts ----

    @pytest.mark.timed
    def test_a_settings_file_cannot_break_the_promise(self) -> None:
        """confirm-stop=no is for programs that link the library, which may share this file."""
        (self.folder / "settings").write_text("confirm-stop: no\n")
        self.hand_over("/leader", lambda name, answer: answer[0] == 200, False, "--config", self.folder / "settings")

    @pytest.mark.timed
    def test_the_next_sidecar_keeps_the_promises_of_a_killed_one(self) -> None:
        """With a local lock it leads at once, while the program works on the word of the killed one."""
        lock = ("--local-lock", self.folder / "lock")
        killed, first = self.served("a", *lock)
        wait_for(lambda: ask(first)[0] == 200, "a to lead")
        _, second = self.served("b")
        wait_for(lambda: ask(second)[0] == 503, "the standby")
        until_ns = ask(first)[1]["valid_until_boottime_ns"]
        killed.kill()
        killed.wait()
        _, third = self.served("a", *lock)
        wait_for(lambda: ask(third, "/leader?for=0")[0] == 200, "a to lead again")
        self.resign()
        wait_for(lambda: ask(second, "/leader?for=0")[0] == 200, "b to lead")
        self.assertGreater(time.clock_gettime_ns(time.CLOCK_BOOTTIME), until_ns)

    def killed_after_a_promise(self, *more: object) -> int:
        """Returns the end of the promise."""
        process, port = self.served("a", *more, "--lease-duration", "10s", "--renew-deadline", "6s", "--renew-interval", "1s")
        until_ns = wait_for(lambda: ask(port, "/leader?for=7s")[1].get("valid_until_boottime_ns"), "a promise")
        process.kill()
        process.wait()
        return int(until_ns)

    def another_leads_after(self, until_ns: int) -> None:
        _, port = self.served("b")
        wait_for(lambda: ask(port, "/leader?for=0")[0] == 200, "b to lead")
        self.assertGreater(time.clock_gettime_ns(time.CLOCK_BOOTTIME), until_ns)

    @pytest.mark.timed
    def test_a_restart_that_ends_during_its_first_write_keeps_the_promises(self) -> None:
        lock = ("--local-lock", self.folder / "lock")
        until_ns = self.killed_after_a_promise(*lock)
        acquired = self.lease("g")["spec"]["acquireTime"]
        self.fault(action="delay_answer", verb="update", ms=1500, count=1)
        process, _ = self.served("a", *lock, "--lease-duration", "10s")
        wait_for(lambda: self.lease("g")["spec"]["acquireTime"] != acquired, "the first write")
        process.terminate()
        self.another_leads_after(until_ns)

    @pytest.mark.timed
    def test_restarts_with_a_shorter_lease_keep_the_promises(self) -> None:
        lock = ("--local-lock", self.folder / "lock")
        short = ("--lease-duration", "3s", "--renew-deadline", "1500ms", "--retry-period", "500ms", "--stop-timeout", "500ms")
        until_ns = self.killed_after_a_promise(*lock)
        for command in "sidecar", "candidate":
            process, port = self.served("a", *lock, *short, command=command)
            wait_for(lambda port=port: ask(port, "/leader?for=0")[0] == 200, "a to lead again")
            process.kill()
            process.wait()
        self.another_leads_after(until_ns)

    def test_a_restart_without_promises_delays_no_handover(self) -> None:
        """Here a promise of an earlier process could last for 200 s."""
        slow = ("--lease-duration", "200s", "--renew-deadline", "100s", "--renew-interval", "1s", "--local-lock", self.folder / "lock")
        for _ in range(2):
            process, port = self.served("a", *slow)
            wait_for(lambda: ask(port, "/leader?for=0")[0] == 200, "a to lead")
            process.terminate()
            self.assertEqual(process.wait(60), 0)
