"""`run --on-outage=pause`: the worker is frozen while the lease cannot be renewed, and continues if nobody else has led."""
import ctypes
import datetime
import json
import os
import pty
import re
import resource
import signal
import subprocess
import time

import pytest
from e2e.cli_world import LEASEHOLD, STAMPER, Workers
from support.process import is_alive, name_of, signal_all, tree_of, wait_for, whole_lines

PTRACE_SEIZE, WALL = 0x4206, 0x40000000
PAUSE = ("--on-outage=pause", "--status-file", "status.json")


# A script that starts itself again and ends: no process of this work lives long, except for the first, which only waits.
PASSES_ON = """#!/bin/sh
read up rest </proc/uptime
echo "${up%.*}${up#*.}0000000 $$" >>"$1"
"$0" "$1" &
"""
# Where this user can make cgroups: without them, as in most containers. The work is then frozen by ptrace(2).
NO_CGROUP: tuple[str, ...] = ("unshare", "--mount", "sh", "-c", 'umount -a -t cgroup2 && exec "$@"', "sh")
if subprocess.run([*NO_CGROUP, "true"], capture_output=True, check=False).returncode != 0:
    NO_CGROUP = ()


class Pause(Workers):
    def outage(self) -> None:
        """Every request for Leases is rejected from now on, or nothing is answered."""
        self.fault(action="refuse", code=503, resource="leases")

    def recover(self) -> None:
        self.request("DELETE", "/leasehold/faults")

    def saw_event(self, identity: str, name: str) -> bool:
        return any(event["event"] == name for event in self.events(identity))

    def await_event(self, identity: str, name: str) -> None:
        wait_for(lambda: self.saw_event(identity, name), f"{name} of {identity}")

    def pause(self, identity: str, *flags: str) -> subprocess.Popen[bytes]:
        """A worker that was frozen by an outage."""
        process: subprocess.Popen[bytes] = self.run_worker(identity, flags=(*PAUSE, *flags), cwd=self.folder, stderr=open(self.folder / "log", "w"))
        self.pause_by_outage(identity, self.works(identity)[1])
        return process

    def pause_by_outage(self, identity: str, worker: int) -> None:
        def pauses() -> int:
            return [event["event"] for event in self.events(identity)].count("paused")
        before = pauses()
        self.outage()
        wait_for(lambda: pauses() > before or not is_alive(worker), "the pause")
        self.assertGreater(pauses(), before, (self.folder / "log").read_text())

    def last_stamp(self, identity: str) -> int:
        """The stamps of several processes need not be in order."""
        return int(max(self.stamps(identity))[0])

    @pytest.mark.timed
    def test_the_worker_continues_although_the_keeper_can_open_no_file(self) -> None:
        process = self.pause("a")
        frozen_at = self.last_stamp("a")
        keeper = next(pid for pid in tree_of(process.pid) if name_of(pid) == "keeper")
        limits = resource.prlimit(keeper, resource.RLIMIT_NOFILE)
        resource.prlimit(keeper, resource.RLIMIT_NOFILE, (6, limits[1]))  # the least for its poll(2)
        self.recover()
        self.works("a", frozen_at)
        resource.prlimit(keeper, resource.RLIMIT_NOFILE, limits)

    @pytest.mark.timed
    def test_the_same_process_continues_after_an_outage(self) -> None:
        process = self.pause("a")
        pid = self.stamps("a")[-1][1]
        token = next(event["fencing_token"] for event in self.events("a") if event["event"] == "started_leading")
        frozen_at = self.last_stamp("a")
        time.sleep(0.3)
        self.assertEqual(self.last_stamp("a"), frozen_at)
        wait_for(lambda: '"state":"paused"' in (self.folder / "status.json").read_text(), "the pause in the status file")
        self.recover()
        self.await_event("a", "resumed")
        self.assertEqual(self.works("a", frozen_at)[1], pid)
        mark = json.loads(self.lease("g")["metadata"]["annotations"]["leasehold.dev/term"])
        self.assertEqual(mark["token"], token)
        self.assertFalse(self.saw_event("a", "stopped_leading"))
        process.terminate()
        self.assertEqual(process.wait(30), 128 + signal.SIGTERM)
        self.assertIn("the worker continues after", (self.folder / "log").read_text())

    @pytest.mark.timed
    def test_the_worker_is_paused_as_late_as_is_safe(self) -> None:
        self.run_worker("a", flags=PAUSE, cwd=self.folder, stderr=subprocess.DEVNULL)
        self.works("a")
        self.fault(action="refuse", code=503, resource="leases", verb="update")
        self.await_event("a", "paused")
        renewed = datetime.datetime.fromisoformat(self.lease("g")["spec"]["renewTime"]).timestamp()
        since_boot = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
        worked = self.last_stamp("a") / 1e9 + since_boot - renewed
        # A renew deadline of 2 s after the first renewal that fails. The worker must be dead 3.4 s after the last one that succeeded.
        self.assertGreater(worked, 2.3)
        self.assertLess(worked, 3.4)

    @pytest.mark.timed
    def test_a_worker_that_cannot_be_frozen_has_its_whole_time_to_stop(self) -> None:
        log = self.folder / "log"
        self.spawn(*NO_CGROUP, LEASEHOLD, "run", "g", "--identity", "a", *self.times, PAUSE[0], "--", STAMPER, self.folder / "a.stamps", stderr=open(log, "w"))
        worker = self.works("a")[1]
        debugger = ctypes.CDLL(None)
        self.assertEqual(debugger.ptrace(PTRACE_SEIZE, worker, None, None), 0)  # from now on it does not act on signals
        self.outage()
        wait_for(lambda: "after the stop signal" in log.read_text(), "the kill")
        os.waitpid(worker, WALL)
        text = log.read_text()
        self.assertIn("cannot be paused (Operation not permitted)", text)
        self.assertGreater(float(re.findall(r"([0-9.]+)s after the stop signal", text)[0]), 0.9, text)

    @pytest.mark.timed
    def test_work_that_passes_from_process_to_process_is_frozen(self) -> None:
        script = self.folder / "passes-on"
        script.write_text(PASSES_ON)
        script.chmod(0o755)
        worker = ("sh", "-c", 'echo $$ >>workers; "$0" "$1" & "$0" "$1" & exec sleep 1000', script, self.folder / "a.stamps")
        self.spawn(*NO_CGROUP, LEASEHOLD, "run", "g", "--identity", "a", *self.times, "--events", self.folder / "a.events", "-o", "json", PAUSE[0], "--", *worker,
                   cwd=self.folder, stderr=open(self.folder / "log", "w"))
        self.works("a")
        pid = int(wait_for(lambda: whole_lines(self.folder / "workers"), "the worker")[0])

        for _ in range(5):  # each pause meets other processes
            self.works("a", self.last_stamp("a"))
            self.pause_by_outage("a", pid)
            stamps = len(self.stamps("a"))
            time.sleep(0.5)
            self.assertEqual(len(self.stamps("a")), stamps)
            self.recover()
        self.assertNotIn("runs although the worker is paused", (self.folder / "log").read_text())

    @pytest.mark.timed
    def test_the_frozen_leader_wins_after_a_renewal_that_was_applied_late(self) -> None:
        self.run_worker("a", flags=PAUSE, cwd=self.folder, stderr=subprocess.DEVNULL)
        self.works("a")
        self.run_worker("b", stderr=subprocess.DEVNULL)
        wait_for(lambda: self.saw_event("b", "new_leader"), "b")
        os.kill(self.dev.pid, signal.SIGSTOP)  # it handles what has arrived meanwhile when it continues
        self.await_event("a", "paused")
        time.sleep(5)  # longer than the lease
        frozen_at = self.last_stamp("a")
        os.kill(self.dev.pid, signal.SIGCONT)
        self.works("a", frozen_at)
        self.assertEqual(self.stamps("b"), [])

    @pytest.mark.timed
    def test_who_lost_the_lock_meanwhile_is_killed(self) -> None:
        self.pause("a")
        pid = self.stamps("a")[-1][1]
        lease = {"holderIdentity": "x", "leaseDurationSeconds": 600, "renewTime": "2026-01-01T00:00:00.000000Z"}
        path = "/apis/coordination.k8s.io/v1/namespaces/default/leases/g"
        # The outage ends only for this test. If one renewal came through before the other one has written, the worker would rightly continue.
        outage, _ = self.fault(action="refuse", code=503, resource="leases", user_agent="leasehold")["rules"]
        self.request("DELETE", f"/leasehold/faults/{outage['id']}")
        self.request("PATCH", path, {"spec": lease}, kind="application/merge-patch+json")
        self.recover()
        wait_for(lambda: not os.path.exists(f"/proc/{pid}"), "the worker's end")
        self.assertFalse(self.saw_event("a", "resumed"))

    @pytest.mark.timed
    def test_a_request_to_stop_kills_the_frozen_worker(self) -> None:
        process = self.pause("a")
        process.terminate()
        self.assertEqual(process.wait(30), 128 + signal.SIGKILL)

    @pytest.mark.timed
    def test_nothing_frozen_is_left_behind(self) -> None:
        process = self.pause("a")
        worker = self.stamps("a")[-1][1]
        signal_all([pid for pid in tree_of(process.pid) if pid != worker], signal.SIGKILL)
        wait_for(lambda: not is_alive(worker), "the worker's end")

    @pytest.mark.timed
    def test_a_pause_has_a_limit(self) -> None:
        self.pause("a", "--pause-limit", "500ms")
        wait_for(lambda: "did not answer within --pause-limit" in (self.folder / "log").read_text(), "the kill")

    @pytest.mark.timed
    def test_ctrl_c_ends_a_frozen_job(self) -> None:
        pid, terminal = pty.fork()
        if pid == 0:
            worker = f"trap 'exit 3' INT; {STAMPER} {self.folder}/a.stamps"  # a program with a handler cannot act on the signal now
            os.execve(LEASEHOLD, [LEASEHOLD, "run", "g", "--identity", "a", *self.times, "--events", f"{self.folder}/a.events", "-o", "json", *PAUSE[:1], "--",
                                  "sh", "-c", f"{worker}; true"], self.environment)
        try:
            self.works("a")
            self.outage()
            self.await_event("a", "paused")
            wait_for(lambda: os.tcgetpgrp(terminal) == pid, "the terminal")
            os.write(terminal, b"\x03")
            wait_for(lambda: not is_alive(pid), "the end of the run")
            status = os.waitpid(pid, 0)[1]
            pid = 0
            self.assertEqual(os.waitstatus_to_exitcode(status), 128 + signal.SIGKILL)
        finally:
            if pid:
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)
            os.close(terminal)

    def keeper_of(self, process: subprocess.Popen[bytes]) -> int:
        return next(pid for pid in tree_of(process.pid) if name_of(pid) == "keeper")

    @pytest.mark.timed
    def test_a_stopped_keeper_does_not_leave_frozen_work(self) -> None:
        process = self.pause("a", "--pause-limit", "1s")
        frozen_at, worker = self.stamps("a")[-1]
        os.kill(self.keeper_of(process), signal.SIGSTOP)
        self.recover()
        self.assertNotEqual(self.works("a", frozen_at)[1], worker)

    def test_bad_input(self) -> None:
        for words, part in ((("--on-outage=wait",), "must be stop or pause"), (("--on-outage=pause", "--lock", "configmap"), "needs a Lease"),
                            (("--pause-limit", "x"), "--pause-limit 'x'"), (("--on-outage=pause", "--stop-timeout", "50ms"), "at least 250 ms")):
            result = self.leasehold("run", "g", *words, "--", "true")
            self.assertEqual(result.returncode, 2, result.stderr)
            self.assertIn(part, result.stderr)
