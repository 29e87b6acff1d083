"""`leasehold run` without the capability KILL, and a worker that changes its user, also by a set-user-ID program."""
import errno
import os
import shutil
import signal
import subprocess
import unittest

import pytest
from e2e.cli_pause import NO_CGROUP
from e2e.cli_world import LEASEHOLD, PATIENCE, STAMPER, Workers
from support.cgroups import NO_CGROUPS, can_cgroup
from support.process import alone, is_alive, kill_at_one_blow, name_of, signal_all, status_of, tree_of, wait_for
from support.seccomp import ERRNO, forbid

NO_KILL = ("setpriv", "--bounding-set=-kill")
USER = "43210"
AS_USER = ("setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups")
# Ignores the stop signal. Its second process has its own session, where the kernel's backstop for the process group does not reach it.
STUBBORN = ("--ignore-term", "--children", "1", "--daemonize")
REFUSAL = "may not signal process"


@unittest.skipUnless(os.getuid() == 0 and NO_CGROUP and alone(), "needs root, and namespaces")
class Reach(Workers):
    def start(self, *behaviour: str, flags: tuple[str, ...] = (), prefix: tuple[str, ...] = NO_CGROUP, may_change_user: bool = True) -> subprocess.Popen[bytes]:
        """Starts the candidate a, and waits until all processes of its worker work. Without `may_change_user` only the worker can do that."""
        self.folder.chmod(0o777)
        with open(self.folder / "log", "w") as log:
            process = self.spawn(*prefix, *NO_KILL, LEASEHOLD, "run", "g", "--identity=a", "--user-agent=cut-off", *self.times, "--drain-timeout=1s", *flags,
                                 "--", STAMPER, self.folder / "a.stamps", "--setuid", USER, *behaviour, stderr=log,
                                 preexec_fn=None if may_change_user else forbid("setresuid", action=ERRNO | errno.EPERM))
        self.workers = []
        self.addCleanup(self.kill_all, process)
        wait_for(lambda: len({pid for _, pid in self.stamps("a")}) >= 1 + ("--children" in behaviour), "the worker")
        self.workers = [pid for pid in tree_of(process.pid) if name_of(pid) == "stamper"]
        return process

    def kill_all(self, process: subprocess.Popen[bytes]) -> None:
        """The candidate first: after the end of its worker it would start another one, which it cannot kill either."""
        if process.poll() is None:
            kill_at_one_blow(process.pid)
        signal_all([pid for pid in self.workers if name_of(pid) == "stamper"], signal.SIGKILL)

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def await_log(self, words: str) -> None:
        wait_for(lambda: words in self.log(), lambda: f"'{words}' in {self.log()}")

    def await_death(self) -> None:
        wait_for(lambda: not any(map(is_alive, self.workers)), lambda: f"the end of the worker: {self.log()}", timeout_s=20)

    def cut_off(self) -> None:
        self.fault(action="refuse", code=503, user_agent="cut-off")

    def assert_fails_over_safely(self) -> None:
        self.run_worker("b")
        self.cut_off()
        began, _ = self.works("b")
        wait_for(lambda: not any(map(is_alive, self.workers)) or max(self.stamps("a"))[0] >= began, "the end of the old worker")
        self.assertLess(max(self.stamps("a"))[0], began, "two workers at once")

    def await_renewals(self, count: int) -> None:
        """By a. Its lease is 4 s, and it renews twice a second."""
        seen = set()

        def has_renewed() -> bool:
            record = self.lease("g")["spec"]
            self.assertEqual(record["holderIdentity"], "a")
            seen.add(record["renewTime"])
            return len(seen) > count
        wait_for(has_renewed, lambda: f"{count} renewals: {self.log()}", timeout_s=count + 10)

    # ---- with SETUID ----

    @pytest.mark.timed
    def test_the_worker_is_dead_before_the_next_one_starts(self) -> None:
        process = self.start(*STUBBORN)
        self.assert_fails_over_safely()
        self.assertIn("killed the worker", self.log())
        self.assertNotIn(REFUSAL, self.log())
        self.assertEqual({status_of(pid)["Uid"].split()[0] for pid in tree_of(process.pid)}, {"0"}, "leasehold is root again")

    def test_the_worker_gets_the_stop_signal(self) -> None:
        process = self.start(flags=("--drain-timeout=30s",))
        process.terminate()
        wait_for(lambda: process.poll() is not None, "the end of the run", timeout_s=20)
        self.assertEqual(process.returncode, 128 + signal.SIGTERM, self.log())

    def test_each_process_of_the_group_gets_a_signal(self) -> None:
        """The first process ignores it. Otherwise its end would send the stop signal to the others."""
        process = self.start("--ignore-term", "--children", "1", flags=("--signal-group",))
        process.send_signal(signal.SIGUSR1)
        wait_for(lambda: process.poll() is not None, "the end of the run", timeout_s=20)
        self.assertEqual(process.returncode, 128 + signal.SIGUSR1)
        self.assertNotIn("killed the worker", self.log())

    def test_the_worker_is_killed_after_the_keeper(self) -> None:
        process = self.start(*STUBBORN)
        signal_all([pid for pid in tree_of(process.pid) if name_of(pid) == "keeper"], signal.SIGKILL)
        self.await_death()

    def test_doctor_warns_of_the_missing_capability(self) -> None:
        def report(process: subprocess.Popen[bytes]) -> str:
            return self.leasehold("doctor", "--pid", process.pid).stdout

        self.assertRegex(report(self.start()), "warn +signals: `run` lacks the capability KILL: .*add KILL")
        for identity, dropped, flags, warns in (("b", "-all", ("--allow-new-privs",), True), ("c", "-all", (), False), ("d", "-setuid", (), False)):
            process = self.spawn("setpriv", f"--bounding-set={dropped}", LEASEHOLD, "run", identity, *flags, "--", STAMPER, self.folder / f"{identity}.stamps")
            self.works(identity)
            text = report(process)
            self.assertIn("timer:", text)
            self.assertEqual("signals:" in text, warns, text)

    # ---- without it ----

    @unittest.skipUnless(can_cgroup(), NO_CGROUPS)
    def test_the_cgroup_kills_the_worker_and_the_container_ends_in_order(self) -> None:
        process = self.start(*STUBBORN, prefix=alone(), may_change_user=False)
        self.await_log("is killed by its cgroup")
        signal_all(tree_of(process.pid)[1:2], signal.SIGTERM)  # PID 1
        self.assertEqual(process.wait(PATIENCE), 128 + signal.SIGKILL, self.log())
        self.assertIn("killed the worker", self.log())
        self.assertEqual(self.lease("g")["spec"]["holderIdentity"], "", "released")

    @pytest.mark.timed
    def test_the_container_ends_before_the_next_worker_starts(self) -> None:
        process = self.start(*STUBBORN, prefix=(*alone(), *NO_CGROUP), may_change_user=False)
        self.await_log("exits to kill it with the container")
        self.assert_fails_over_safely()
        self.assertEqual(process.wait(30), 125)
        self.assertNotIn("killed the worker", self.log())

    @pytest.mark.timed
    def test_a_survivor_keeps_the_lease_until_it_ends(self) -> None:
        process = self.start(*STUBBORN, may_change_user=False)
        self.await_log("renews the lease while it lives")
        self.run_worker("b")
        process.terminate()
        self.await_renewals(36)  # longer than the keeper waits for processes that it has killed
        self.assertEqual(self.stamps("b"), [])
        self.assertNotIn("killed the worker", self.log())

        signal_all(self.workers, signal.SIGKILL)
        self.works("b")
        process.wait(30)
        self.assertEqual(self.log().count(REFUSAL), 1)
        self.assertIn("give leasehold the capability KILL", self.log())

    @pytest.mark.timed
    def test_the_lease_of_a_survivor_is_renewed_after_each_outage(self) -> None:
        self.start(*STUBBORN, flags=("--events", str(self.folder / "a.events"), "-o", "json"), may_change_user=False)
        for outage in (1, 2):
            self.cut_off()
            wait_for(lambda count=outage: [event["event"] for event in self.events("a")].count("stop_work") >= count, "the end of the term")
            self.request("DELETE", "/leasehold/faults")
            self.await_renewals(10)
        self.assertTrue(any(map(is_alive, self.workers)))
        self.assertLessEqual(len({pid for _, pid in self.stamps("a")}), 2, "no second worker has started")

    def test_the_log_reports_a_survivor_of_the_keeper(self) -> None:
        process = self.start(*STUBBORN, may_change_user=False)
        signal_all([pid for pid in tree_of(process.pid) if name_of(pid) == "keeper"], signal.SIGKILL)
        self.await_log("no longer renews the lease")
        self.assertNotIn("killed the worker", self.log())

    # ---- set-user-ID and set-group-ID programs ----

    def privileged_copy(self, program: str, mode: int) -> str:
        """It belongs to root. Only the group of USER can reach it."""
        if status_of(os.getpid())["NoNewPrivs"] == "1" or os.statvfs(self.folder).f_flag & os.ST_NOSUID:
            self.skipTest("this user may not run set-user-ID programs")
        os.chown(self.folder, 0, int(USER))
        self.folder.chmod(0o770)
        path = shutil.copy(str(shutil.which(program)), self.folder)
        os.chmod(path, mode)
        return path

    def run_words(self, *flags: str) -> tuple[str, ...]:
        """Other users may be unable to reach the build."""
        self.kubeconfig.chmod(0o644)
        return (shutil.copy(LEASEHOLD, self.folder), "run", "g", "--identity=a", "--user-agent=cut-off", *self.times, *flags, "--")

    def test_only_the_worker_of_pid_1_gains_privileges(self) -> None:
        program = self.privileged_copy("id", 0o2755)
        for prefix, flags, group in (((*alone(), *AS_USER), (), "0"), ((*alone(), *AS_USER), ("--once-every=1h",), "0"),
                                     (AS_USER, (), USER), (AS_USER, ("--once-every=1h", "--force"), USER),
                                     (alone(), (f"--run-as={USER}:{USER}",), USER)):
            done = subprocess.run([*prefix, *self.run_words(*flags), program, "-g"], env=self.environment, cwd="/", capture_output=True, text=True, check=True)
            self.assertEqual(done.stdout.strip(), group, (prefix, flags))

    @pytest.mark.timed
    def test_a_worker_that_has_become_root_dies_with_its_container(self) -> None:
        sudo = self.privileged_copy("setpriv", 0o4755)
        process = self.spawn(*alone(), *AS_USER, *self.run_words(), sudo, "--reuid=0", STAMPER, self.folder / "a.stamps", *STUBBORN, cwd="/")
        wait_for(lambda: len({pid for _, pid in self.stamps("a")}) >= 2, "the worker")
        self.workers = [pid for pid in tree_of(process.pid) if name_of(pid) == "stamper"]
        self.assertEqual({status_of(pid)["Uid"].split()[0] for pid in self.workers}, {"0"})
        self.assert_fails_over_safely()
        self.assertEqual(process.wait(30), 125)
