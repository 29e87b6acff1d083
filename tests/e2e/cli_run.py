"""`leasehold run` end to end: a worker runs only where its candidate leads, and two never at once."""
import json
import os
import pathlib
import signal
import subprocess
import unittest

import pytest
from e2e.cli_world import KEYS, LEASEHOLD, RARE_RENEWALS, STAMPER, Workers
from support.process import name_of, signal_all, tree_of, wait_for, whole_lines


class Run(Workers):
    def test_worker_finds_its_term_in_the_environment(self):
        result = self.leasehold("run", "g", "--identity", "a", "--", "sh", "-c",
                                'echo "$LEASEHOLD_GROUP $LEASEHOLD_IDENTITY $LEASEHOLD_NAMESPACE $LEASEHOLD_FENCING_TOKEN $LEASEHOLD_LOCK_UID"')
        self.assertEqual(result.returncode, 0, result.stderr)
        group, identity, namespace, token, uid = result.stdout.split()
        self.assertEqual((group, identity, namespace), ("g", "a", "default"))
        self.assertGreater(int(token), 0)
        self.assertEqual(uid, self.lease("g")["metadata"]["uid"])
        self.assertEqual(self.lease("g")["spec"]["holderIdentity"], "", "released after the worker's end")

    def assert_each_term_has_its_own_token(self, *wrapper, flags=()):
        """The same keeper starts both terms. A cleanup gets the token of the term that has ended."""
        self.times = RARE_RENEWALS
        says = "echo $LEASEHOLD_FENCING_TOKEN >>"
        process = self.run_worker("a", *wrapper, "sh", "-c", f"{says}worker; exec sleep 600", cwd=self.folder,
                                  flags=[f"--cleanup={says}cleanup", "--cleanup-timeout=1m", *flags])
        wait_for(lambda: whole_lines(self.folder / "worker"), "the first term")
        self.spawn(LEASEHOLD, "resign", "g")
        wait_for(lambda: len(whole_lines(self.folder / "worker")) == 2, "the second term")

        def tokens():
            return [e["fencing_token"] for e in self.events("a") if e["event"] == "started_leading"]

        wait_for(lambda: len(tokens()) == 2, "its event")  # the worker can be faster
        first, second = tokens()
        self.assertLess(int(first), int(second))
        self.assertEqual(whole_lines(self.folder / "worker"), [first, second])

        self.end(process)
        self.assertEqual(whole_lines(self.folder / "cleanup"), ["", first, second])

    def test_a_later_term_has_its_own_token(self):
        self.assert_each_term_has_its_own_token()

    def test_a_later_turn_has_its_own_token(self):
        self.assert_each_term_has_its_own_token(LEASEHOLD, "wait-turn", "--", flags=["--warm"])

    def test_a_crash_leaves_no_core_file(self):
        """It would contain the token. The worker keeps the limit with which `run` was started."""
        crashes_on_purpose = "ASAN_OPTIONS=handle_segv=0:disable_coredump=0"
        for words in (("run", "g", "--", "sh", "-c", "ulimit -c; exec sleep 600"), ("candidate", "h")):
            process = self.spawn("sh", "-c", 'ulimit -c unlimited; exec "$@"', "sh", "env", crashes_on_purpose, LEASEHOLD, *words,
                                 stdout=subprocess.PIPE, text=True, cwd=self.folder)
            line = process.stdout.readline()
            self.assertEqual(line == "unlimited\n", words[0] == "run")
            wait_for(lambda: "sh" not in map(name_of, tree_of(process.pid)), "the shell to become sleep")
            ours = [pid for pid in tree_of(process.pid) if name_of(pid) != "sleep"]
            self.assertEqual(len(ours), 3 if words[0] == "run" else 1)
            for pid in ours:
                limits = pathlib.Path(f"/proc/{pid}/limits").read_text()
                self.assertRegex(limits, r"Max core file size +1 +unlimited")
            signal_all(ours, signal.SIGSEGV)
            process.wait(30)
        self.assertEqual(list(self.folder.glob("*core*")), [])

    def test_exit_codes(self):
        for script, code in (("exit 0", 0), ("exit 7", 7), ("kill -9 $$", 128 + 9)):
            self.assertEqual(self.leasehold("run", "g", "--", "sh", "-c", script).returncode, code, script)
        self.assertEqual(self.leasehold("run", "g", "--", "/no/such/command").returncode, 127)
        self.assertEqual(self.leasehold("run", "g", "--", "/etc/passwd").returncode, 126)
        self.assertEqual(self.leasehold("run", "g").returncode, 2)

    def test_a_daemon_that_goes_into_the_background(self):
        result = self.leasehold("run", "g", "--", "sh", "-c", "sleep 600 >/dev/null 2>&1 &")
        self.assertEqual(result.returncode, 0)
        self.assertIn("a daemon must stay in the foreground", result.stderr)
        result = self.leasehold("run", "g", "--", "sh", "-c", "true")
        self.assertEqual(result.returncode, 0)
        self.assertNotIn("a daemon", result.stderr)

    def test_stdin_and_stdout_are_the_workers(self):
        process = self.spawn(LEASEHOLD, "run", "g", "--", "cat", stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        output, _ = process.communicate("hello\n", timeout=60)
        self.assertEqual((process.returncode, output), (0, "hello\n"))

    def test_a_standby_says_whom_it_waits_for_if_asked(self):
        self.run_worker("a")
        self.works("a")
        standby = self.spawn(LEASEHOLD, "run", "g", "-v", "--identity", "b", *self.times, "--", "true", stderr=subprocess.PIPE, text=True)
        wait_for(lambda: "a leads" in standby.stderr.readline(), "a line about a")

    def test_standby_told_to_stop_ends_with_0(self):
        self.run_worker("a")
        self.works("a")
        standby = self.run_worker("b")
        wait_for(lambda: any(e["event"] == "new_leader" and e["holder"] == "a" for e in self.events("b")), "b to know a")
        standby.terminate()
        self.assertEqual(standby.wait(30), 0)
        self.assertEqual(self.stamps("b"), [])

    def test_quit_ends_leader_and_standby(self):
        """As the container runtime stops an image of nginx."""
        leader = self.run_worker("a")
        self.works("a")
        standby = self.run_worker("b")
        wait_for(lambda: self.events("b"), "b to stand")
        standby.send_signal(signal.SIGQUIT)
        self.assertEqual(standby.wait(30), 0)
        leader.send_signal(signal.SIGQUIT)
        self.assertEqual(leader.wait(30), 128 + signal.SIGQUIT)
        self.assertEqual(self.lease("g")["spec"]["holderIdentity"], "", "released")

    def test_handover_drains_while_the_lease_is_kept(self):
        drains = "trap 'sleep 1; echo drained >>$1; exit 0' TERM; echo up >>$1; while :; do sleep 0.05; done"
        first = self.run_worker("a", "sh", "-c", drains, "sh", self.folder / "a.said")
        wait_for(lambda: (self.folder / "a.said").exists(), "a's worker")
        self.run_worker("b")
        wait_for(lambda: self.events("b"), "b to stand")
        first.terminate()
        self.assertEqual(first.wait(30), 0)
        self.assertEqual((self.folder / "a.said").read_text(), "up\ndrained\n")
        self.works("b")
        stopped = next(e for e in self.events("a") if e["event"] == "stopped_leading")
        started = wait_for(lambda: self.saw(lambda: self.events("b"), "started_leading"), "b's event")  # the worker can be faster
        self.assertGreater(started["boottime_ns"], stopped["boottime_ns"])
        for event in self.events("a") + self.events("b"):
            self.assertEqual(set(event), KEYS)

    def test_the_environment_cannot_release_under_a_draining_worker(self):
        self.environment["LEASEHOLD_CONFIRM_STOP"] = "no"
        drains = "trap 'sleep 1; date +%s%N >>$1; exit 0' TERM; echo up >>$1; while :; do sleep 0.05; done"
        first = self.run_worker("a", "sh", "-c", drains, "sh", self.folder / "a.said")
        wait_for(lambda: (self.folder / "a.said").exists(), "a's worker")
        self.run_worker("b", "sh", "-c", "date +%s%N >$0; exec sleep 60", self.folder / "b.said")
        wait_for(lambda: self.events("b"), "b to stand")
        first.terminate()
        self.assertEqual(first.wait(30), 0)
        wait_for(lambda: (self.folder / "b.said").exists() and (self.folder / "b.said").read_text(), "b's worker")
        drained = int((self.folder / "a.said").read_text().split()[1])
        self.assertGreater(int((self.folder / "b.said").read_text()), drained, "two workers at once")

    @pytest.mark.timed
    def test_keeper_stopped_on_standby(self):
        """It cannot start the work it is asked for: it and the election are started anew, and the lock does not stay without work."""
        first = self.run_worker("a")
        self.works("a")
        standby = self.run_worker("b")
        wait_for(lambda: self.events("b"), "b to stand")
        keeper = next(p for p in tree_of(standby.pid) if name_of(p) == "keeper")
        os.kill(keeper, signal.SIGSTOP)
        first.terminate()
        first.wait(30)
        self.works("b")
        self.assertIsNone(name_of(keeper))
        self.assert_no_overlap("a", "b")

    def test_worker_that_ignores_term_is_killed_after_the_drain_timeout(self):
        process = self.run_worker("a", STAMPER, self.folder / "a.stamps", "--ignore-term", flags=["--drain-timeout", "500ms"])
        self.works("a")
        process.terminate()
        self.assertEqual(process.wait(30), 128 + 9)

    @pytest.mark.timed
    def test_kill_of_the_whole_tree_costs_a_lease(self):
        first = self.run_worker("a")
        self.works("a")
        self.run_worker("b")
        wait_for(lambda: self.events("b"), "b to stand")
        signal_all(tree_of(first.pid), signal.SIGKILL)
        self.works("b")
        self.assert_no_overlap("a", "b")

    @pytest.mark.timed
    def test_freeze_of_the_whole_tree(self):
        first = self.run_worker("a")
        self.works("a")
        self.run_worker("b")
        wait_for(lambda: self.events("b"), "b to stand")
        pids = tree_of(first.pid)
        self.addCleanup(signal_all, pids, signal.SIGCONT)
        signal_all(pids, signal.SIGSTOP)
        at, _ = self.works("b")
        signal_all(pids, signal.SIGCONT)
        # a stands again after the thaw; while b works, its old worker must not have come back.
        self.works("b", at + 2_000_000_000)
        self.assert_no_overlap("b")
        self.assertLess(max(s[0] for s in self.stamps("a")), at)

    @pytest.mark.timed
    def test_api_that_answers_no_more(self):
        self.run_worker("a")
        self.works("a")
        os.kill(self.dev.pid, signal.SIGSTOP)
        self.addCleanup(os.kill, self.dev.pid, signal.SIGCONT)
        wait_for(lambda: any(e["event"] == "stopped_leading" and e["reason"] == "renew_deadline" for e in self.events("a")), "a to stop")
        last = self.stamps("a")[-1][0]
        os.kill(self.dev.pid, signal.SIGCONT)
        self.works("a", last)
        wait_for(lambda: [e["event"] for e in self.events("a")].count("started_leading") > 1, "the event")  # the worker can be faster
        tokens = [int(e["fencing_token"]) for e in self.events("a") if e["event"] == "started_leading"]
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual(len(tokens), 2)

    @pytest.mark.timed
    def test_refused_renewals_stop_the_worker(self):
        self.run_worker("a", flags=["--user-agent", "candidate-a"])
        self.works("a")
        self.run_worker("b")
        wait_for(lambda: self.events("b"), "b to stand")
        self.fault(action="refuse", code=403, user_agent="candidate-a", verb="update")
        self.works("b")
        self.assert_no_overlap("a", "b")

    def test_answers_lost_after_the_write_was_applied(self):
        self.run_worker("a", flags=["--user-agent", "candidate-a"])
        self.works("a")
        before = self.lease("g")["spec"]["renewTime"]
        self.fault(action="drop_answer", user_agent="candidate-a", verb="update", count=3)
        wait_for(lambda: self.lease("g")["spec"]["renewTime"] > before and self.request("GET", "/leasehold/faults")["rules"][0]["hits"] >= 3, "three lost answers")
        self.works("a", self.stamps("a")[-1][0])
        self.assertFalse([e for e in self.events("a") if e["event"] == "stop_work"], "a read-back proves the renewal")

    def test_lock_deleted_under_a_working_leader(self):
        """It writes its record again, and the same worker continues."""
        self.run_worker("a", flags=["--renew-interval=2m"])  # a renewal that notices the loss before the watch kills the worker
        self.works("a")
        self.run_worker("b")
        wait_for(lambda: self.events("b"), "b to campaign")
        uid = self.lease("g")["metadata"]["uid"]
        self.request("DELETE", "/apis/coordination.k8s.io/v1/namespaces/default/leases/g")
        leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
        wait_for(lambda: [o for o in self.request("GET", leases)["items"] if o["metadata"]["name"] == "g" and o["metadata"]["uid"] != uid],
                 "the lock to be restored")
        self.assertEqual(self.lease("g")["spec"]["holderIdentity"], "a")
        self.works("a", self.stamps("a")[-1][0])
        self.assertFalse([e for e in self.events("a") if e["event"] == "stop_work"])
        self.assert_no_overlap("a", "b")

    @pytest.mark.timed
    def test_lock_that_may_not_be_created_again(self):
        """Many Roles do not allow it. Then the worker is killed, and another candidate leads after a lease."""
        self.run_worker("a", flags=["--user-agent", "candidate-a"])
        self.works("a")
        self.run_worker("b")
        wait_for(lambda: self.events("b"), "b to campaign")
        self.fault(action="refuse", code=403, user_agent="candidate-a", verb="create")
        self.request("DELETE", "/apis/coordination.k8s.io/v1/namespaces/default/leases/g")
        wait_for(lambda: any(e["event"] == "stopped_leading" and e["reason"] == "lost" for e in self.events("a")), "a to lose")
        self.works("b")
        self.assert_no_overlap("a", "b")

    @pytest.mark.timed
    def test_once_ends_with_75_after_a_loss(self):
        process = self.run_worker("a", flags=["--once", "--user-agent", "candidate-a"])
        self.works("a")
        self.fault(action="refuse", code=500, user_agent="candidate-a", verb="update")
        self.assertEqual(process.wait(60), 75)

    def test_events_to_a_descriptor(self):
        read_end, write_end = os.pipe()
        process = self.spawn(LEASEHOLD, "run", "g", "--events", f"fd:{write_end}", "-o", "json", "--", "sh", "-c", f"ls /proc/self/fd >{self.folder}/fds",
                             pass_fds=[write_end])
        os.close(write_end)
        with os.fdopen(read_end) as events:
            names = [json.loads(line)["event"] for line in events]
        self.assertEqual(process.wait(30), 0)
        self.assertIn("started_leading", names)
        self.assertIn("stopped_leading", names)
        self.assertNotIn(str(write_end), (self.folder / "fds").read_text().split(), "our descriptors are not the worker's")

    @unittest.skipIf(b"__sanitizer" in pathlib.Path(LEASEHOLD).read_bytes(), "with a sanitizer's code the program is larger than that")
    def test_the_keeper_is_locked_within_the_usual_limit(self):
        """8 MiB, and without the right to lock more."""
        limited = ["prlimit", "--memlock=8388608", *(["setpriv", "--bounding-set=-ipc_lock"] if os.getuid() == 0 else [])]
        process = self.spawn(*limited, LEASEHOLD, "run", "g", "--", STAMPER, self.folder / "a.stamps")
        self.works("a")
        keeper = next(pid for pid in tree_of(process.pid) if name_of(pid) == "keeper")
        locked = int(pathlib.Path(f"/proc/{keeper}/status").read_text().split("VmLck:")[1].split()[0])
        self.assertGreater(locked, 1024, "locked memory in KiB")

    def test_a_full_disk_for_events_does_not_stop_the_worker(self):
        result = self.leasehold("run", "g", "--events", "/dev/full", "--", "true")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("cannot write events", result.stderr)
