"""`run --cleanup`: a command undoes what the worker has left, however it has ended, and before the lease is released."""
import os
import pathlib
import signal
import subprocess
import time

import pytest
from e2e.cli_world import LEASEHOLD, STAMPER, Workers
from support.process import is_alive, kill_at_one_blow, name_of, tree_of, wait_for

# What the worker leaves, and a command that writes down what it finds and undoes it.
WORKER = 'touch {folder}/{name}.address; exec {stamper} {folder}/{name}.stamps'
CLEANUP = 'echo "$(ls {folder} | grep -c {name}.address) $LEASEHOLD_IDENTITY $LEASEHOLD_SLOT" >>{folder}/{name}.cleaned; rm -f {folder}/{name}.address'


class Cleanup(Workers):
    def run_cleaned(self, name: str, *flags: str, command: str = CLEANUP, worker: str = WORKER, limit: str = "") -> subprocess.Popen[bytes]:
        fill = {"folder": self.folder, "name": name, "stamper": STAMPER, "leasehold": LEASEHOLD}
        lease = ("--lease-duration", "8s") if self.is_timed else ()  # with room for the clean-up
        limit = limit or ("4s" if self.is_timed else "1m")
        words = (*lease, "--cleanup", command.format(**fill), "--cleanup-timeout", limit, *flags)
        process: subprocess.Popen[bytes] = self.run_worker(name, "sh", "-c", worker.format(**fill), flags=words, stderr=open(self.folder / f"{name}.log", "a"))
        return process

    def cleaned(self, name: str) -> list[str]:
        """What each clean-up has found: the number of addresses, and what it knew."""
        return [line.strip() for line in self.lines(f"{name}.cleaned")]

    def lines(self, name: str) -> list[str]:
        path = pathlib.Path(self.folder) / name
        return path.read_text().split("\n")[:-1] if path.exists() else []

    def await_cleaned(self, name: str, *expected: str) -> None:
        wait_for(lambda: len(self.cleaned(name)) >= len(expected), f"{len(expected)} clean-ups of {name}")
        self.assertEqual(self.cleaned(name), list(expected))

    def log(self, name: str) -> str:
        return "\n".join(self.lines(f"{name}.log"))

    def holder(self) -> str:
        return str(self.lease("g")["spec"].get("holderIdentity") or "")

    def member(self, process: subprocess.Popen[bytes], name: str) -> int:
        return int(next(pid for pid in tree_of(process.pid) if name_of(pid) == name))

    def test_before_the_first_campaign_and_before_the_release(self) -> None:
        seen = f"{CLEANUP}; {{leasehold}} status g -o name >>{{folder}}/{{name}}.holder; sleep 0.3; {{leasehold}} status g -o name >>{{folder}}/{{name}}.holder"
        (self.folder / "a.address").touch()
        a = self.run_cleaned("a", command=seen)
        self.works("a")
        self.await_cleaned("a", "1")
        self.assertEqual(self.lines("a.holder"), [])  # there was no lock yet
        a.terminate()
        self.assertEqual(a.wait(60), 128 + signal.SIGTERM)
        self.await_cleaned("a", "1", "1 a")
        self.assertEqual(self.lines("a.holder"), ["a", "a"])
        self.assertEqual(self.holder(), "")
        self.assertFalse((self.folder / "a.address").exists())

    def test_after_a_worker_that_ended_by_itself(self) -> None:
        a = self.run_cleaned("a", worker="touch {folder}/{name}.address; exit 3")
        self.assertEqual(a.wait(60), 3)
        self.assertEqual(self.cleaned("a"), ["0", "1 a"])
        self.assertEqual(self.holder(), "")

    def test_also_if_another_holder_leads(self) -> None:
        """The worker is killed at once."""
        self.run_cleaned("a")
        self.works("a")
        self.take_over("g")
        self.await_cleaned("a", "0", "1 a")
        self.assertEqual(self.holder(), "thief")

    def test_a_worker_that_needs_a_kill(self) -> None:
        a = self.run_cleaned("a", "--drain-timeout", "300ms", worker="trap '' TERM; " + WORKER)
        self.works("a")
        a.terminate()
        self.assertEqual(a.wait(60), 128 + signal.SIGKILL)
        self.await_cleaned("a", "0", "1 a")

    @pytest.mark.timed
    def test_one_that_takes_too_long_is_killed_with_its_descendants(self) -> None:
        a = self.run_cleaned("a", command="test -e {folder}/a.address || exit 0; setsid sleep 1000 & echo $! >{folder}/pid; sleep 1000", limit="500ms")
        self.works("a")
        a.terminate()
        self.assertEqual(a.wait(60), 128 + signal.SIGTERM)
        self.assertEqual(self.holder(), "")
        self.assertFalse(is_alive(int((self.folder / "pid").read_text())))
        self.assertIn("killed the command of --cleanup: it had not ended within 500 ms", self.log("a"))

    @pytest.mark.timed
    def test_it_ends_before_another_candidate_leads(self) -> None:
        """A candidate that is cut off from the server, a worker that does not stop, and a clean-up that does not end."""
        self.run_cleaned("a", "--user-agent", "cut-off", limit="3s", worker=WORKER + " --ignore-term",
                         command="test ! -e {folder}/a.address || exec {stamper} {folder}/cleanup.stamps --ignore-term")
        self.works("a")
        self.run_worker("b", flags=("--lease-duration", "8s"), stderr=subprocess.DEVNULL)
        wait_for(lambda: any(event["event"] == "new_leader" for event in self.events("b")), "b")
        self.fault(action="refuse", code=503, user_agent="cut-off")
        self.works("b")
        cleanup = self.works("cleanup")[1]
        wait_for(lambda: not is_alive(cleanup), "its end")  # it may not have stamped since b has begun
        self.assert_no_overlap("a", "cleanup", "b")

    def test_one_that_fails_is_logged(self) -> None:
        a = self.run_cleaned("a", command="exit 7")
        self.works("a")
        a.terminate()
        a.wait(60)
        self.assertEqual(self.holder(), "")
        self.assertEqual(self.log("a").count("the command of --cleanup failed: exit status 7"), 2)

    def test_signals_do_not_shorten_it(self) -> None:
        a = self.run_cleaned("a", command="test -e {folder}/a.address || exit 0; touch {folder}/begun; sleep 0.5; " + CLEANUP)
        self.works("a")
        a.terminate()
        wait_for((self.folder / "begun").exists, "the clean-up")
        for number in (signal.SIGUSR1, signal.SIGTERM, signal.SIGHUP):
            a.send_signal(number)
        a.wait(60)
        self.await_cleaned("a", "1 a")

    @pytest.mark.timed
    def test_after_the_death_of_a_process_of_leasehold(self) -> None:
        for name in ("keeper", "elector"):
            a = self.run_cleaned(name)
            self.works(name)
            os.kill(self.member(a, name), signal.SIGKILL)
            self.await_cleaned(name, "0", f"1 {name}")
            a.terminate()
            a.wait(60)

    def test_after_the_death_of_the_first_process(self) -> None:
        a = self.run_cleaned("a")
        self.works("a")
        os.kill(a.pid, signal.SIGKILL)
        self.await_cleaned("a", "0", "1 a")
        wait_for(lambda: self.holder() == "", "the release")

    def test_the_next_run_cleans_up_after_the_death_of_all(self) -> None:
        a = self.run_cleaned("a")
        self.works("a")
        kill_at_one_blow(a.pid)
        self.assertEqual(self.cleaned("a"), ["0"])
        self.run_cleaned("a")
        self.await_cleaned("a", "0", "1")
        self.assertEqual(self.holder(), "a")  # the old lease

    def test_once(self) -> None:
        lost = self.run_cleaned("a", "--once")
        self.works("a")
        self.take_over("g")
        self.assertEqual(lost.wait(60), 75)
        self.assertEqual(self.cleaned("a"), ["0", "1 a"])
        self.request("DELETE", "/apis/coordination.k8s.io/v1/namespaces/default/leases/g")
        killed = self.run_cleaned("b", "--once")
        self.works("b")
        os.kill(self.member(killed, "keeper"), signal.SIGKILL)
        self.assertEqual(killed.wait(60), 75)
        self.assertEqual(self.cleaned("b"), ["0", "1 b"])

    def test_warm(self) -> None:
        """After each copy, also after one that has only prepared itself."""
        prepares = "touch {folder}/{name}.address; {leasehold} wait-turn || exit; unset LEASEHOLD_TURN_FD; exec {stamper} {folder}/{name}.stamps"
        a = self.run_cleaned("a", "--warm", worker=prepares)
        self.works("a")
        b = self.run_cleaned("b", "--warm", worker=prepares)
        wait_for((self.folder / "b.address").exists, "b to prepare itself")
        b.terminate()
        b.wait(60)
        self.assertEqual(self.cleaned("b"), ["0", "1 b"])
        self.leasehold("resign", "g")
        self.await_cleaned("a", "0", "1 a")
        wait_for((self.folder / "a.address").exists, "the next copy")
        a.terminate()
        a.wait(60)
        self.await_cleaned("a", "0", "1 a", "1 a")

    def test_slots(self) -> None:
        a = self.run_cleaned("a", "--slots", "1")
        self.works("a")
        a.terminate()
        a.wait(60)
        self.assertEqual(self.cleaned("a"), ["0", "1 a 0"])

    @pytest.mark.timed
    def test_pause(self) -> None:
        """Frozen work is not over. When it is killed, it is."""
        self.run_cleaned("a", "--on-outage=pause")
        self.works("a")
        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: any(event["event"] == "paused" for event in self.events("a")), "the pause")
        time.sleep(1)
        self.assertEqual(self.cleaned("a"), ["0"])
        self.request("DELETE", "/leasehold/faults")
        frozen_at = int(self.stamps("a")[-1][0])
        self.works("a", frozen_at)
        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: [event["event"] for event in self.events("a")].count("paused") == 2, "the next pause")
        self.request("DELETE", "/leasehold/faults")
        self.take_over("g")
        self.await_cleaned("a", "0", "1 a")

    def test_another_run_of_this_machine_keeps_what_it_needs(self) -> None:
        """Both would clean up the same address. The local lock shows that a worker may need it."""
        lock = ("--local-lock", str(self.folder / "lock"))
        a = self.run_cleaned("a", *lock)
        self.works("a")
        b = self.run_cleaned("b", *lock, command=CLEANUP.replace("{name}", "a"))
        wait_for(lambda: any(event["event"] == "new_leader" for event in self.events("b")), "b")
        self.assertTrue((self.folder / "a.address").exists())
        self.assertEqual(self.cleaned("a"), ["0"])
        for process in (b, a):
            process.terminate()
            process.wait(60)

    def test_settings_without_time_for_it(self) -> None:
        self.use_default_times()
        for words, part in ((("--cleanup-timeout", "99ms"), "at least 100 ms"), (("--cleanup-timeout", "soon"), "'soon'"),
                            (("--cleanup-timeout", "20s"), "--cleanup-timeout takes another 20s"),
                            (("--lease-duration", "4s", "--renew-deadline", "2s"), "--cleanup-timeout takes another 2s")):
            result = self.leasehold("run", "g", "--cleanup", "true", *words, "--", "true")
            self.assertEqual(result.returncode, 2, result.stderr)
            self.assertIn(part, result.stderr)
