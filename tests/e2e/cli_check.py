"""`run --check`: a worker that hangs is stopped, and another candidate leads until the check succeeds again."""
import pathlib
import re
import subprocess
import time

import pytest
from e2e.cli_world import LEASEHOLD, STAMPER, Workers
from support.process import wait_for

WITHOUT_SHELL = ("unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind /dev/null /bin/sh && exec "$@"', "sh")


class WithoutShell(Workers):
    WARNING = "cannot run: there is no /bin/sh; use an image with a shell"

    def log_of_leader(self, *command: object) -> str:
        log = self.folder / "shell.log"
        with open(log, "w") as file:
            process = self.spawn(*command, stdout=file, stderr=file)
        wait_for(lambda: re.search(r" leads g|g: leading", log.read_text()), log.read_text)
        self.end(process)
        return log.read_text()

    def test_a_shell_command_gets_a_warning_and_no_refusal(self) -> None:
        for command, rest in ("sidecar", ["--http=127.0.0.1:0"]), ("candidate", []), ("run", ["--", "sleep", "1000"]):
            log = self.log_of_leader(*WITHOUT_SHELL, LEASEHOLD, command, "g", *self.times, "--check=test -d /", *rest)
            self.assertEqual(log.count(f"--check {self.WARNING}"), 1, log)

    def test_no_warning_for_a_check_that_can_run(self) -> None:
        for before, check in (WITHOUT_SHELL, "/bin/true"), (WITHOUT_SHELL, "true"), ((), "test -d /"):
            self.assertNotIn(self.WARNING, self.log_of_leader(*before, LEASEHOLD, "candidate", "g", *self.times, "--check", check))

    def test_the_refusal_of_a_cleanup_names_the_shell(self) -> None:
        process = self.spawn(*WITHOUT_SHELL, LEASEHOLD, "run", "g", "--cleanup=test -d /", "--", "true", stderr=subprocess.PIPE, text=True)
        self.assertIn(f"--cleanup {self.WARNING}", process.communicate()[1])
        self.assertEqual(process.returncode, 127)


class Check(Workers):
    def check(self, identity: str, command: str, *flags: str) -> subprocess.Popen[bytes]:
        """A worker with a check that runs often."""
        words = ("--check", command, "--check-interval", "200ms", *flags)
        process: subprocess.Popen[bytes] = self.run_worker(identity, flags=words, cwd=self.folder, stderr=open(self.log(identity), "w"))
        return process

    def log(self, identity: str) -> pathlib.Path:
        return pathlib.Path(self.folder) / f"{identity}.log"

    def says(self, identity: str, sentence: str) -> None:
        wait_for(lambda: sentence in self.log(identity).read_text(), f"'{sentence}' in the log of {identity}")

    @pytest.mark.timed
    def test_another_candidate_leads_until_the_check_succeeds(self) -> None:
        """A check of the machine, which does not need a worker."""
        self.check("a", "echo looking; test ! -e sick || { echo no disk; exit 7; }")
        worker = self.works("a")[1]
        self.run_worker("b", stderr=subprocess.DEVNULL)
        wait_for(lambda: any(event["event"] == "new_leader" for event in self.events("b")), "b")
        time.sleep(1)  # several checks that succeed
        self.assertEqual(self.stamps("a")[-1][1], worker)
        (self.folder / "sick").touch()
        self.works("b")
        self.says("a", "failed 3 times in a row: exit status 7, no disk")
        self.says("a", "stopping the worker: its check keeps failing")
        before = len(self.stamps("a"))
        self.assertEqual(self.leasehold("transfer", "g", "--to", "a", "--timeout", "5s").returncode, 1)  # it would not lead
        (self.folder / "sick").unlink()
        self.says("a", "the check succeeds again: this candidate campaigns")
        self.leasehold("resign", "g")
        wait_for(lambda: len(self.stamps("a")) > before, "the next worker of a")

    @pytest.mark.timed
    def test_a_check_that_needs_the_worker_does_not_end_all_work(self) -> None:
        """The only candidate: its worker is restarted although the check fails while there is none."""
        command = f"tail -n 1 a.stamps >last; ! cmp -s last before; new=$?; cp last before; exit $new"
        self.check("a", command, "--check-interval", "500ms")
        worker = self.works("a")[1]
        subprocess.run(["kill", "-STOP", str(worker)], check=True)
        self.says("a", "stopping the worker: its check keeps failing")
        self.says("a", "no other candidate leads: this candidate campaigns")
        wait_for(lambda: self.stamps("a")[-1][1] != worker, "the next worker")

    @pytest.mark.timed
    def test_the_check_knows_the_group_and_whether_a_worker_runs(self) -> None:
        self.check("a", "echo $LEASEHOLD_GROUP $LEASEHOLD_WORKER >>seen; test $LEASEHOLD_WORKER = stopped")
        self.says("a", "the check succeeds again")
        self.assertEqual((self.folder / "seen").read_text().split("\n")[:4], ["g running"] * 3 + ["g stopped"])

    def test_a_check_that_takes_too_long_has_failed(self) -> None:
        self.check("a", "sleep 60", "--check-failures", "1")
        self.says("a", "failed 1 times in a row: no result within --check-interval")

    def test_once_ends_with_status_75(self) -> None:
        process = self.check("a", "false", "--once")
        self.assertEqual(process.wait(60), 75)
        self.assertEqual(self.lease("g")["spec"].get("holderIdentity"), "")  # released, not left to expire

    @pytest.mark.timed
    def test_a_paused_worker_is_not_checked(self) -> None:
        self.check("a", "test ! -e frozen", "--on-outage=pause")
        worker = self.works("a")[1]
        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: any(event["event"] == "paused" for event in self.events("a")), "the pause")
        (self.folder / "frozen").touch()
        time.sleep(1.5)
        (self.folder / "frozen").unlink()
        frozen_at = int(self.stamps("a")[-1][0])
        self.request("DELETE", "/leasehold/faults")
        self.assertEqual(self.works("a", frozen_at)[1], worker)

    @pytest.mark.timed
    def test_with_one_of_the_other_group_is_not_taken_either(self) -> None:
        flags = ("--one-of", "g,h", "--check", "test ! -e sick", "--check-interval", "200ms")
        times = ("--lease-duration=60s", "--renew-deadline=40s", "--retry-period=5s")  # alone, it campaigns again after two retry periods
        self.spawn(LEASEHOLD, "run", "--identity", "a", *times, *flags, "--", STAMPER, self.folder / "a.stamps", cwd=self.folder,
                   stderr=open(self.log("a"), "w"))
        self.works("a")
        (self.folder / "sick").touch()
        self.says("a", "this candidate does not campaign")
        path = "/apis/coordination.k8s.io/v1/leases"
        wait_for(lambda: not any(lease["spec"].get("holderIdentity") for lease in self.request("GET", path)["items"]), "the release")
        before = len(self.stamps("a"))
        time.sleep(1)
        self.assertEqual(len(self.stamps("a")), before)
        (self.folder / "sick").unlink()
        wait_for(lambda: len(self.stamps("a")) > before, "the next worker")

    def sidecar(self, identity: str, command: str, *flags: str) -> None:
        """It has no HTTP, so a test needs no port. The program beside it is whatever the check says."""
        words = ("--check", command, "--check-interval", "200ms", *flags)
        self.spawn(LEASEHOLD, "candidate", "g", "--identity", identity, *self.times, *words, cwd=self.folder, stdout=subprocess.DEVNULL,
                   stderr=open(self.log(identity), "w"))

    def await_leader(self, identity: str) -> None:
        wait_for(lambda: self.leasehold("status", "g", "-o", "name").stdout.strip() == identity, f"{identity} to lead")

    @pytest.mark.timed
    def test_a_program_that_leasehold_did_not_start(self) -> None:
        """The check also runs on standby, since the program does."""
        self.sidecar("a", "test ! -e ill-a && test $LEASEHOLD_WORKER = running")
        self.await_leader("a")
        (self.folder / "ill-b").touch()
        self.sidecar("b", "test ! -e ill-b")
        self.says("b", "the check of the program failed 3 times in a row: exit status 1")
        self.sidecar("c", "true")
        time.sleep(1)
        (self.folder / "ill-a").touch()
        self.await_leader("c")
        (self.folder / "ill-a").unlink()
        self.says("a", "the check succeeds again: this candidate campaigns")
        self.leasehold("resign", "g")
        self.await_leader("a")

    def test_a_program_whose_check_has_never_passed_lets_others_go_first(self) -> None:
        slow = ("--lease-duration=10m", "--renew-deadline=5m", "--retry-period=1m", "--check-interval=10m", "--check-failures=1")
        self.sidecar("a", "test ! -e first || touch second; touch first; false", *slow, "--priority=5")
        wait_for((self.folder / "second").exists, "two checks")
        self.sidecar("b", "true", "--check-interval=10m")
        self.await_leader("b")
        self.assertNotIn("in a row", self.log("a").read_text())  # extra checks do not count

    def test_a_first_check_that_hangs_does_not_leave_the_lock_free(self) -> None:
        self.sidecar("a", "sleep 600", "--check-interval=10m")
        self.await_leader("a")

    def test_a_program_whose_check_always_fails(self) -> None:
        self.sidecar("a", "false")
        self.says("a", "no other candidate leads: this candidate campaigns")
        self.await_leader("a")
        self.says("a", "failed 6 times in a row")

    def test_bad_input(self) -> None:
        self.assertIn("at least 100 ms", self.leasehold("sidecar", "g", "--check", "true", "--check-interval", "1ms").stderr)
        for words, part in ((("--check-interval", "1ms"), "at least 100 ms"), (("--check-failures", "0"), "from 1 to 1000"),
                            (("--check-failures", "3x"), "'3x'"), (("--check-interval", "soon"), "--check-interval 'soon'")):
            result = self.leasehold("run", "g", "--check", "true", *words, "--", "true")
            self.assertEqual(result.returncode, 2, result.stderr)
            self.assertIn(part, result.stderr)
