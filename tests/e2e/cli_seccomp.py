"""Under a seccomp filter that kills a process for a forbidden system call, as SystemCallFilter= of systemd does, or that plays a platform without it."""
import errno
import os
import pty
import subprocess

import pytest
from e2e.cli_pause import NO_CGROUP
from e2e.cli_world import LEASEHOLD, PATIENCE, STAMPER, Workers
from support.process import wait_for
from support.seccomp import ERRNO, KILL_PROCESS, PRCTL, forbid

SIGNALS = "kill(signal) pidfd_send_signal(signal)"  # with any signal but 0
ELECTION = ("epoll_create1", "epoll_ctl", "epoll_wait epoll_pwait", "timerfd_create", "timerfd_settime", "eventfd2", "getrandom", "signalfd4")
RUN = ("timer_create", "timer_settime", "pidfd_open", "socketpair", "pipe2", "memfd_create", *PRCTL)
# From `systemd-analyze syscall-filter`.
RESOURCES = "ioprio_set mbind migrate_pages move_pages nice sched_setaffinity sched_setattr sched_setparam sched_setscheduler setpriority setrlimit"
MEMLOCK = "mlock mlock2 mlockall munlock munlockall"
DEBUG = "perf_event_open pidfd_getfd ptrace"
CHOWN = "chown fchown fchownat lchown"
SETUID = "capset setgid setgroups setregid setresgid setresuid setreuid setuid"


class Seccomp(Workers):
    def test_run_does_without_optional_calls(self) -> None:
        for calls in (RESOURCES, MEMLOCK, DEBUG, CHOWN, SETUID, "sched_getattr"):
            result = self.leasehold("run", "g", "--on-outage=pause", "--cleanup", "true", "--local-lock", self.folder / "lock",
                                    "--status-file", self.folder / "status", "--", "echo", "works", preexec_fn=forbid(calls))
            self.assertEqual((result.returncode, result.stdout), (0, "works\n"), calls)

    def test_doctor_survives(self) -> None:
        result = self.leasehold("doctor", "g", preexec_fn=forbid(RESOURCES, MEMLOCK, DEBUG, CHOWN, SETUID))
        self.assertEqual(result.returncode, 0, result.stdout)

    def test_doctor_tries_a_signal(self) -> None:
        """AppArmor and SELinux deny a signal with EACCES."""
        for error, advice in (errno.EACCES, "AppArmor or SELinux"), (errno.EPERM, "seccomp"):
            result = self.leasehold("doctor", "g", preexec_fn=forbid(SIGNALS, action=ERRNO | error))
            self.assertRegex(result.stdout, f"warn  signals: .* the worker would get no stop signal; .*{advice}")
        self.assertNotIn("no stop signal", self.leasehold("doctor", "g").stdout)

    def test_the_log_names_the_security_module_that_denies_a_signal(self) -> None:
        for group, flags in ("single", ()), ("all", ("--signal-group",)):
            log = self.folder / f"{group}.log"
            with log.open("w") as file:
                process = self.spawn(LEASEHOLD, "run", group, *self.times, *flags, "--", "cat", stdin=subprocess.PIPE, stderr=file,
                                     preexec_fn=forbid(SIGNALS, action=ERRNO | errno.EACCES))
            with process.stdin:  # its end ends the worker
                wait_for(lambda log=log: "started the worker" in log.read_text(), "the worker")
                process.terminate()
                wait_for(lambda log=log: "may not signal process" in log.read_text(), "the refusal")
            process.wait(PATIENCE)
            self.assertIn("security module (AppArmor or SELinux)", log.read_text())
            self.assertNotIn("capability", log.read_text())

    @pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
    def test_run_as_names_the_security_module_that_denies_a_signal(self) -> None:
        result = self.leasehold("run", "g", "--run-as=65534:65534", "--", "true", preexec_fn=forbid(SIGNALS, action=ERRNO | errno.EACCES))
        self.assertRegex(result.stderr, "could not kill a worker of user 65534 .*: allow signals .* security module")

    def test_run_names_a_missing_call(self) -> None:
        for calls in ELECTION + RUN:
            result = self.leasehold("run", "g", "--warm", "--", "echo", "works", preexec_fn=forbid(calls, action=ERRNO | errno.ENOSYS))
            self.assertEqual((result.returncode, result.stdout), (125, ""), calls)
            self.assertIn(f"the system call {calls.split()[0]}", result.stderr)
            self.assertNotIn("ulimit", result.stderr)

    def test_the_library_names_a_missing_call(self) -> None:
        for calls in ELECTION:
            result = self.leasehold("candidate", "g", preexec_fn=forbid(calls, action=ERRNO | errno.EPERM))
            self.assertEqual(result.returncode, 1, calls)
            self.assertIn(f"the system call {calls.split()[0]}", result.stderr)

    def test_a_profile_that_forbids_threads(self) -> None:
        """Older profiles answer EPERM for clone3, which newer versions of glibc take for final."""
        result = self.leasehold("run", "g", "--", "true", preexec_fn=forbid("clone3", action=ERRNO | errno.EPERM))
        self.assertTrue(result.returncode == 0 or "the system call clone3" in result.stderr, result)

    def test_doctor_names_all_missing_calls(self) -> None:
        calls = ("timerfd_create", "timer_create", "pidfd_open", "prctl(PR_SET_CHILD_SUBREAPER)")
        for action in (ERRNO | errno.ENOSYS, ERRNO | errno.EINVAL, KILL_PROCESS):
            result = self.leasehold("doctor", "g", preexec_fn=forbid(*calls, action=action))
            self.assertEqual((result.returncode, result.stdout.count("the system call")), (1, len(calls)), result)
            for call in calls:
                self.assertIn(f"the system call {call}", result.stdout)

    def test_run_needs_only_the_calls_of_its_options(self) -> None:
        missing = forbid("memfd_create prctl(PR_SET_NO_NEW_PRIVS) clone3 close_range pwritev2", action=ERRNO | errno.ENOSYS)
        result = self.leasehold("run", "g", "--allow-new-privs", "--", "true", preexec_fn=missing)
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_without_pidfd_send_signal_descendants_are_still_stopped(self) -> None:
        script = "setsid sh -c 'touch ready; exec sleep 90' & until [ -e ready ]; do sleep 0.1; done"
        log = self.folder / "log"
        with log.open("w") as stderr:
            run = self.spawn(*NO_CGROUP, LEASEHOLD, "run", "g", "--", "sh", "-c", script,
                             cwd=self.folder, stderr=stderr, preexec_fn=forbid("pidfd_send_signal", action=ERRNO | errno.EPERM))
        self.assertEqual(run.wait(60), 0)
        self.assertIn("the system call pidfd_send_signal", log.read_text())

    def outage_logs(self, calls: str, words: str) -> None:
        log = self.folder / "log"
        with log.open("w") as stderr:
            self.spawn(*NO_CGROUP, LEASEHOLD, "run", "g", *self.times, "--on-outage=pause", "--", STAMPER, self.folder / "a.stamps", stderr=stderr,
                       preexec_fn=forbid(calls))
        self.works("a")
        self.fault(action="refuse", code=503, resource="leases")
        wait_for(lambda: "paused" in log.read_text() or "keeper" in log.read_text(), "the end of the term")
        self.assertIn(words, log.read_text())

    @pytest.mark.timed
    def test_without_ptrace_the_worker_is_stopped(self) -> None:
        self.outage_logs(DEBUG, "cannot be paused (Operation not permitted)")

    @pytest.mark.timed
    def test_an_allowed_call_is_still_used(self) -> None:
        self.outage_logs(CHOWN, "paused the worker")

    def test_run_as_names_the_calls_that_it_needs(self) -> None:
        result = self.leasehold("run", "g", "--run-as", "4711:4711", "--", "true", preexec_fn=forbid(SETUID))
        self.assertEqual(result.returncode, 2)
        self.assertIn("a seccomp filter forbids", result.stderr)

    def test_run_as_on_a_terminal_does_without_chown(self) -> None:
        if os.getuid() != 0:
            self.skipTest("needs root")
        ends = pty.openpty()
        for end in ends:
            self.addCleanup(os.close, end)
        self.assertEqual(self.run_worker("a", "true", flags=("--run-as", "4711:4711"), stdout=ends[1], preexec_fn=forbid(CHOWN)).wait(60), 0)
