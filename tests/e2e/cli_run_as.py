"""`leasehold run --run-as`: the worker is another user's, cannot become root again, and dies with all of Leasehold's processes."""
import contextlib
import grp
import json
import os
import pathlib
import pwd
import select
import shutil
import signal
import subprocess
import unittest

import pytest
from e2e.cli_world import LEASEHOLD, PATIENCE, RARE_RENEWALS, STAMPER, Workers
from support.process import is_alive, name_of, signal_all, status_of, tree_of, wait_for
from support.user_namespace import user_namespace

ROOT = os.getuid() == 0
NOBODY = pwd.getpwnam("nobody")
DAEMON = pwd.getpwnam("daemon")

# A plain root has nothing to lose: it may have no supplementary group, and the kernel clears its capabilities when the user changes.
RICH_ROOT = ("setpriv", "--groups=0,43219", "--inh-caps=+setuid,+setgid,+kill", "--ambient-caps=+setuid,+setgid,+kill") if ROOT else ()
KEEPS_CAPABILITIES = "--securebits=+no_setuid_fixup"  # as in some containers
# Writes its identity to the file $1, which appears when it is complete.
REPORT = """{
    cat /proc/self/status
    printf '%s\\n' "HOME: $HOME" "USER: $USER" "LOGNAME: $LOGNAME" "secret: $LEASEHOLD_TOKEN"
} >"$1.$$" && mv -f "$1.$$" "$1"
"""
PROBES = ("startup", "liveness", "readiness")


def identity_of(user: pwd.struct_passwd) -> dict[str, list[str]]:
    return {"Uid": [str(user.pw_uid)] * 4, "Gid": [str(user.pw_gid)] * 4,
            "Groups": [str(group) for group in sorted(os.getgrouplist(user.pw_name, user.pw_gid))],
            **{f"Cap{name}": ["0" * 16] for name in ("Inh", "Prm", "Eff", "Amb")},
            "HOME": [user.pw_dir], "USER": [user.pw_name], "LOGNAME": [user.pw_name], "secret": []}


class RunAs(Workers):
    def setUp(self) -> None:
        super().setUp()
        self.folder.chmod(0o777)
        self.root = RICH_ROOT

    def spawn(self, *arguments, **options):
        has_own_prefix = arguments[0] != LEASEHOLD
        return super().spawn(*(() if has_own_prefix else self.root), *arguments, **options)

    def start_candidate(self, name, command, **options):
        return super().start_candidate(name, (*self.root, *command), **options)

    def leasehold(self, *arguments):
        process = self.spawn(LEASEHOLD, *arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        stdout, stderr = process.communicate(timeout=PATIENCE)
        return subprocess.CompletedProcess(arguments, process.returncode, stdout, stderr)

    def says(self, user: str, script: str, *flags: str) -> list[str]:
        result = self.leasehold("run", "g", "--run-as", user, *flags, "--", "sh", "-c", script)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout.split()

    def refused(self, user: str, words: str, code: int = 2, command: str = "true", prefix: tuple[str, ...] = ()) -> None:
        process = self.spawn(*prefix, LEASEHOLD, "run", "g", "--run-as", user, "--", command, stderr=open(self.folder / "stderr", "w"))
        self.assertEqual(process.wait(30), code, user)
        self.assertIn(words, (self.folder / "stderr").read_text())

    def assert_reports(self, command: str, expected: dict[str, list[str]], when: str = "") -> None:
        """Removes the report, so that the next call waits for a new one."""
        path = self.folder / command
        wait_for(path.exists, f"the report of the {command} {when}")
        found = {name: value.split() for name, _, value in (line.partition(":") for line in path.read_text().splitlines())}
        path.unlink()
        self.assertEqual({name: found[name] for name in expected}, expected, f"the {command} {when}")

    def assert_identity_of_each_command(self, *flags: str, wrapper: tuple[str, ...] = (), checker: pwd.struct_passwd = NOBODY) -> None:
        (self.folder / "report").write_text(REPORT)
        (self.folder / "report").chmod(0o644)
        self.environment.update(LEASEHOLD_TOKEN="secret", USER="root", LOGNAME="root")
        self.times = RARE_RENEWALS
        # Without -p, the shell itself would drop an effective user that is not the real one.
        probes = [f"--{kind}-probe=" + json.dumps({"exec": {"command": ["sh", "-p", "report", kind]}, "periodSeconds": 1, "timeoutSeconds": 600})
                  for kind in PROBES]
        check = ("--check=sh report check", "--check-interval=1s", "--check-failures=1000")  # a check that times out is only repeated
        process = self.run_worker("a", *wrapper, "sh", "-pc", "sh -p report worker; exec sleep 600", cwd=self.folder,
                                  flags=["--run-as=nobody", "--cleanup=sh report cleanup", "--cleanup-timeout=1m", *check, *probes, *flags])
        no_new_privs = status_of(os.getpid())["NoNewPrivs"] if "--allow-new-privs" in flags else "1"
        supervised = {**identity_of(NOBODY), "NoNewPrivs": [no_new_privs]}

        self.assert_reports("cleanup", supervised, "before the first term")
        self.assert_reports("worker", supervised, "of the first term")
        self.assert_reports("check", identity_of(checker))
        for kind in PROBES:
            self.assert_reports(kind, identity_of(NOBODY), "probe")

        self.spawn(LEASEHOLD, "resign", "g")
        self.assert_reports("cleanup", supervised, "after a term")
        self.assert_reports("worker", supervised, "of a later term")

        os.kill(next(pid for pid in tree_of(process.pid) if name_of(pid) == "keeper"), signal.SIGKILL)
        self.assert_reports("cleanup", supervised, "after a dead keeper")

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_each_command_has_the_whole_identity(self) -> None:
        self.assert_identity_of_each_command()

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_each_command_loses_capabilities_that_the_kernel_would_keep(self) -> None:
        self.root = (*RICH_ROOT, KEEPS_CAPABILITIES)
        self.assert_identity_of_each_command("--allow-new-privs")

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_each_command_has_its_identity_with_warm_and_check_as(self) -> None:
        awaits_turn = ("sh", "-pc", 'read -r turn <&"$LEASEHOLD_TURN_FD" && exec "$@"', "sh")
        self.assert_identity_of_each_command("--warm", "--check-as=daemon", wrapper=awaits_turn, checker=DAEMON)

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_user_groups_and_home(self) -> None:
        script = "id -u; id -g; echo $HOME $USER $LOGNAME"
        home = [NOBODY.pw_dir, "nobody", "nobody"]
        self.assertEqual(self.says("nobody", script), [str(NOBODY.pw_uid), str(NOBODY.pw_gid), *home])
        self.assertEqual(self.says(str(NOBODY.pw_uid), script), [str(NOBODY.pw_uid), str(NOBODY.pw_gid), *home])
        self.assertEqual(self.says("nobody:daemon", script), [str(NOBODY.pw_uid), str(DAEMON.pw_gid), *home])
        self.assertEqual(self.says("43210:43211", "id -u; id -G"), ["43210", "43211"])

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_supplementary_groups_are_those_of_the_login(self) -> None:
        members = {name for group in grp.getgrall() for name in group.gr_mem if name != "root"}
        users = [user for user in pwd.getpwall() if user.pw_name in members] or [DAEMON]
        for user in users[:3]:
            expected = {str(group) for group in os.getgrouplist(user.pw_name, user.pw_gid)}
            self.assertEqual(set(self.says(user.pw_name, "id -G")), expected, user.pw_name)

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_a_warm_program_may_open_its_pipes_again(self) -> None:
        """As Java must."""
        script = "echo >/proc/self/fd/$LEASEHOLD_PREPARED_FD && head -n 1 /proc/self/fd/$LEASEHOLD_TURN_FD"
        self.assertEqual(self.says("nobody", script, "--warm")[2], "g")

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_the_worker_may_open_its_output_again(self) -> None:
        """As images do whose log files are links to /dev/stdout. What others write there, it may not read."""
        script = "echo one >>/dev/stdout; echo two >/dev/stderr; cat </dev/stdout"
        result = self.leasehold("run", "g", "--run-as", "nobody", "--", "sh", "-c", script)
        self.assertEqual(result.stdout, "one\n")
        self.assertIn("two\n", result.stderr)
        self.assertIn("cannot open /dev/stdout: Permission denied", result.stderr)
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        process = self.spawn(LEASEHOLD, "run", "g", "--run-as", "nobody", "--", "sh", "-c", "echo three >/dev/stdout", stdout=theirs, stderr=theirs)
        self.assertEqual(process.wait(30), 0)
        shown = b""
        while b"three\r\n" not in shown and select.select([ours], [], [], PATIENCE)[0]:  # a terminal passes on its bytes later, and in parts
            shown += os.read(ours, 4096)
        self.assertIn(b"three\r\n", shown)
        self.assertEqual(os.fstat(theirs).st_uid, 0, "the terminal is root's again")
        os.close(theirs)

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_there_is_no_way_back(self) -> None:
        for flags in ((), ("--allow-new-privs",)):
            words = self.says("nobody", "grep -E '^(Uid|Gid|CapInh|CapPrm|CapEff|CapAmb)' /proc/self/status", *flags)
            uid, gid = str(NOBODY.pw_uid), str(NOBODY.pw_gid)
            self.assertEqual(words, ["Uid:", uid, uid, uid, uid, "Gid:", gid, gid, gid, gid,
                                     *(word for name in ("Inh", "Prm", "Eff", "Amb") for word in (f"Cap{name}:", "0" * 16))])

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_the_worker_gets_no_secret(self) -> None:
        """Neither in its environment nor on the command line of `run`, which every user can read."""
        self.environment.update(LEASEHOLD_TOKEN="secret1", LEASEHOLD_CLIENT_KEY_PASSPHRASE="secret2", SECOND="kept")
        script = 'env | grep -c "secret[123]"; echo $SECOND; cat /proc/*/cmdline | tr "\\0" "\\n" | grep -c "^--token=sec[r]et3"; :'
        self.assertEqual(self.says("nobody", script, "--token=secret3"), ["0", "kept", "0"])
        own = self.leasehold("run", "g", "--", "sh", "-c", "echo $LEASEHOLD_TOKEN")
        self.assertEqual(own.stdout, "secret1\n")  # a worker of our own user may call `leasehold status`

    @unittest.skipUnless(ROOT, "only root may change the user")
    @pytest.mark.timed
    def test_the_check_runs_as_the_worker_does(self) -> None:
        """So a script that the worker can change gets no more rights. --check-as names another user."""
        for identity, flags, expected in (("a", (), "nobody"), ("b", ("--check-as", "daemon"), "daemon"), ("c", ("--check-as", "root"), "root")):
            seen = self.folder / f"{identity}.seen"
            check = f"echo $(id -un) $USER $LEASEHOLD_GROUP $LEASEHOLD_WORKER >>{seen}"
            self.run_worker(identity, STAMPER, self.folder / f"{identity}.stamps", group=identity,
                            flags=["--run-as", "nobody", "--check", check, "--check-interval", "2s", *flags])
            wait_for(lambda: seen.exists() and "\n" in seen.read_text(), "a check")
            self.assertEqual(seen.read_text().split("\n")[0], f"{expected} {expected} {identity} running")
        secret = self.folder / "secret"  # a check that needs root says which user it has
        secret.write_text("")
        secret.chmod(0o600)
        self.run_worker("d", group="d", flags=["--run-as", "nobody", "--check", f"cat {secret}", "--check-interval", "2s"],
                        stderr=open(self.folder / "d.log", "w"))
        wait_for(lambda: "as user nobody failed 3 times in a row: exit status 1, cat:" in (self.folder / "d.log").read_text(), "the reason")
        result = self.leasehold("run", "g", "--check", "true", "--check-as", "no-such-user", "--", "true")
        self.assertEqual(result.returncode, 2)
        self.assertIn("--check-as: there is no user", result.stderr)

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_events_do_not_follow_a_link_of_another_user(self) -> None:
        self.folder.chmod(0o1777)
        target, link = self.folder / "target", self.folder / "events"
        link.symlink_to(target)
        os.chown(link, NOBODY.pw_uid, NOBODY.pw_gid, follow_symlinks=False)
        result = self.leasehold("run", "g", "--events", link, "--", "true")
        self.assertEqual(result.returncode, 2)
        self.assertIn("another user has put this link", result.stderr)
        self.assertFalse(target.exists())

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_the_worker_cannot_change_the_local_lock(self) -> None:
        """It inherits the locked file, whose nonces say which candidate has ended."""
        lock = self.folder / "lock"
        script = f"""ls -l /proc/self/fd | grep -c {lock}
            for n in 3 4 5 6 7 8 9; do (echo broken >&$n || echo broken >/proc/self/fd/$n) 2>/dev/null && echo written; done; :"""
        self.assertEqual(self.says("nobody", script, "--local-lock", str(lock)), ["1"])
        self.assertTrue(lock.read_text().startswith("leasehold local lock 2\n"))

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_the_worker_dies_with_all_of_ours(self) -> None:
        process = self.run_worker("a", STAMPER, self.folder / "a.stamps", flags=["--run-as", "nobody"])
        _, worker = self.works("a")
        self.addCleanup(signal_all, [worker], signal.SIGKILL)
        self.assertEqual(pathlib.Path(f"/proc/{worker}").stat().st_uid, NOBODY.pw_uid)
        ours = [pid for pid in tree_of(process.pid) if pid != worker]
        self.assertEqual({name_of(pid) for pid in ours}, {"leasehold", "keeper", "elector"})
        signal_all(ours, signal.SIGSTOP)  # none of them can act any more
        signal_all(ours, signal.SIGKILL)
        wait_for(lambda: not is_alive(worker), "the worker to die")

    def assert_the_kernel_kills_the_group(self, reaper: int) -> None:
        """The work is a stamper with one child."""
        wait_for(lambda: len({pid for _, pid in self.stamps("a")}) == 2, "the stamper and its child")
        work = {pid for _, pid in self.stamps("a")}
        self.addCleanup(signal_all, work, signal.SIGKILL)
        ours = [pid for pid in tree_of(reaper) if name_of(pid) in ("leasehold", "keeper", "elector")]
        signal_all(ours, signal.SIGSTOP)
        signal_all(reversed(ours), signal.SIGKILL)  # the reaper last: its death would continue the keeper
        wait_for(lambda: not any(map(is_alive, work)), "the group to die", 20)

    def run_in_user_namespace(self, *flags: str) -> int:
        ends = contextlib.ExitStack()
        self.addCleanup(ends.close)
        self.kubeconfig.chmod(0o644)
        run = (LEASEHOLD, "run", "g", *self.times, "--run-as=nobody", *flags, "--", STAMPER, self.folder / "a.stamps", "--children", "1")
        return int(self.spawn(*ends.enter_context(user_namespace()), *run, stderr=open(self.folder / "a.log", "w")).pid)

    def test_children_of_the_worker_die_in_a_user_namespace(self) -> None:
        self.assert_the_kernel_kills_the_group(self.run_in_user_namespace())

    def test_children_of_a_warm_worker_die_in_a_user_namespace(self) -> None:
        self.assert_the_kernel_kills_the_group(self.run_in_user_namespace("--warm"))

    @pytest.mark.timed
    def test_children_of_a_paused_worker_die_in_a_user_namespace(self) -> None:
        reaper = self.run_in_user_namespace("--on-outage=pause")
        self.works("a")
        self.fault(action="refuse", code=503, resource="leases")
        log = self.folder / "a.log"
        wait_for(lambda: "paused the worker" in log.read_text(), log.read_text)
        self.assert_the_kernel_kills_the_group(reaper)

    def test_children_of_the_cleanup_die_in_a_user_namespace(self) -> None:
        cleanup = f"--cleanup={STAMPER} {self.folder}/a.stamps --children 1"
        self.assert_the_kernel_kills_the_group(self.run_in_user_namespace(cleanup, "--cleanup-timeout=1m"))

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_the_root_of_the_host_reaches_a_third_user(self) -> None:
        is_the_host = pathlib.Path("/proc/self/uid_map").read_text().split()[:2] == ["0", "0"]
        has_no_new_privs = "NoNewPrivs:\t1" in pathlib.Path("/proc/self/status").read_text()
        if not is_the_host or has_no_new_privs or os.statvfs(self.folder).f_flag & os.ST_NOSUID:
            self.skipTest("this user may not run set-user-ID programs as the host's root")

        setpriv = shutil.copy(str(shutil.which("setpriv")), self.folder)
        os.chown(setpriv, 43211, 43210)
        os.chmod(setpriv, 0o4550)
        process = self.run_worker("a", setpriv, "--reuid=43211", STAMPER, self.folder / "a.stamps", "--children", "1",
                                  flags=["--run-as=43210:43210", "--allow-new-privs"])
        self.assert_the_kernel_kills_the_group(process.pid)

    @unittest.skipUnless(ROOT, "only root may change the user")
    def test_a_handover_ends_the_worker(self) -> None:
        process = self.run_worker("a", STAMPER, self.folder / "a.stamps", "--ignore-term", flags=["--run-as", "nobody", "--drain-timeout", "500ms"])
        self.works("a")
        process.terminate()
        self.assertEqual(process.wait(30), 128 + 9)
        self.assertEqual(self.lease("g")["spec"]["holderIdentity"], "", "released")

    def test_what_cannot_be_is_said_before_the_election(self) -> None:
        self.refused("no-such-user", "there is no user 'no-such-user'")
        self.refused("nobody:no-such-group", "there is no group 'no-such-group'")
        self.refused("43210", "43210:43210")
        self.refused("4294967295:0", "there is no user")
        for user in ("", ":", "nobody:", ":0"):
            self.refused(user, "USER:GROUP")
        if ROOT:
            secret = self.folder / "secret"
            secret.write_text("#!/bin/sh\n")
            secret.chmod(0o700)
            self.refused("nobody", "cannot execute", code=126, command=str(secret))
            self.refused("daemon", "cannot change to user", prefix=("setpriv", "--reuid=nobody", "--clear-groups"))
            self.refused("nobody", "the capability KILL", prefix=("setpriv", "--bounding-set=-kill"))
        else:
            self.refused("nobody", "cannot change to user")

    def test_our_own_user_needs_no_rights(self) -> None:
        prefix = ("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups") if ROOT else ()
        user = f"{NOBODY.pw_uid}:{NOBODY.pw_gid}" if ROOT else f"{os.getuid()}:{os.getgid()}"
        self.kubeconfig.chmod(0o644)
        process = self.spawn(*prefix, LEASEHOLD, "run", "g", *self.times, "--run-as", user, "--", "sh", "-c", "exit 5")
        self.assertEqual(process.wait(30), 5)
