"""`leasehold release`: the lease of a candidate that was killed ends with it, and nobody else's does."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import time
import urllib.request
from typing import Any

import pytest
from e2e import cli_long_wait
from e2e.cli_world import BUILD, LEASEHOLD, STAMPER, Workers, cpu_seconds, kubeconfig_for, strange_server
from support.cgroups import new_cgroup, remove_cgroup
from support.process import is_alive, kill_at_one_blow, signal_all, tree_of, wait_for
from support.terms import assert_released, watch_after

# So long that whoever works within a test's patience has not waited for it.
LONG = ("--lease-duration", "200s", "--renew-deadline", "100s", "--renew-interval", "1s", "--retry-period", "1s")
DECLARED = "--children-hold-lock"
LOCKS = {"lease": "/apis/coordination.k8s.io/v1/namespaces/default/leases/{}", "configmap": "/api/v1/namespaces/default/configmaps/leaders"}
# On a busy machine, the releaser can miss its short limit for a request. It logs that, and tries again.
LATE = re.compile(r".*(did not answer \w+|could not be reached) within.*\n")
RELEASED = "its lease is released|nothing to release: (b|nobody) holds g"
# A worker that holds no local lock, as a child of a Python or Java program.
WITHOUT_DESCRIPTORS = ("python3", "-c", "import os, sys; os.closerange(3, 1024); os.execv(sys.argv[1], sys.argv[1:])")
IN_CONTAINER = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")
CAN_UNSHARE = subprocess.run([*IN_CONTAINER, "true"], capture_output=True).returncode == 0


def boot_ns() -> int:
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


class Release(Workers):
    def setUp(self) -> None:
        super().setUp()
        self.lock = self.folder / "g.lock"

    # ---- who is there ----

    def stand(self, identity: str, *flags: object, group: str = "g", command: tuple[object, ...] = (), prefix: tuple[object, ...] = ()) -> Any:
        """A `run` whose worker stamps IDENTITY.stamps. It knows the leader when this returns, or is one itself."""
        events = self.folder / f"{identity}.events"
        process = self.spawn(*prefix, LEASEHOLD, "run", group, "--identity", identity, "--user-agent", f"candidate-{identity}", *LONG, "--events",
                             events, "-o", "json", *flags, "--", *(command or (STAMPER, self.folder / f"{identity}.stamps")),
                             stderr=open(self.folder / f"{identity}.log", "w"))
        wait_for(lambda: events.exists() and '"new_leader"' in events.read_text(), f"{identity} to know a leader")
        return process

    def leads(self, identity: str, *flags: object, **options: Any) -> Any:
        process = self.stand(identity, "--local-lock", self.lock, *flags, **options)
        self.works(identity)
        return process

    def die(self, process: Any, but: tuple[int, ...] = ()) -> int:
        """So that nobody can release. Returns the time."""
        kill_at_one_blow(process.pid, but)
        process.wait()
        return boot_ns()

    def keep(self, *flags: object, group: str = "g") -> Any:
        """A releaser beside the candidate; what it says is in release.log."""
        process = self.spawn(LEASEHOLD, "release", group, "--keep-running", "--local-lock", self.lock, "--user-agent", "releaser", *flags,
                             stderr=open(self.folder / "release.log", "w"))
        wait_for(lambda: "SigBlk:\t0000000000000000" not in pathlib.Path(f"/proc/{process.pid}/status").read_text(), "the releaser to start")
        return process

    def is_lock_free(self) -> bool:
        return subprocess.run(["flock", "--shared", "--nonblock", self.lock, "true"], check=False).returncode == 0

    def said(self) -> str:
        return (self.folder / "release.log").read_text()

    def once(self, code: int, words: str, *flags: object, group: tuple[str, ...] = ("g",)) -> None:
        """A releaser after the candidate ends with this status and one sentence."""
        result = self.leasehold("release", *group, "--local-lock", self.lock, "--user-agent", "releaser", *flags)
        self.assertEqual((result.returncode, result.stdout, LATE.sub("", result.stderr).count("\n")), (code, "", len(group)), result.stderr)
        self.assert_says(words, result.stderr)

    def assert_says(self, words: str, log: str) -> None:
        """If the answer to the release was late, the next try finds it done."""
        if not (LATE.search(log) and "nothing to release" in log):
            self.assertIn(words, log)

    def forget(self, identity: str) -> None:
        """So that the next candidate of this name begins with new files."""
        for name in (f"{identity}.events", f"{identity}.stamps"):
            (self.folder / name).unlink()

    # ---- the record ----

    def object(self, lock: str = "lease", group: str = "g") -> Any:
        return self.request("GET", LOCKS[lock].format(group))

    def record(self, lock: str) -> Any:
        """What the lock says, without the times and numbers that are new each time."""
        fields = self.object(lock)
        fields = fields["data"] if lock == "configmap" else {**fields["spec"], **fields["metadata"]["annotations"]}
        key = "leasehold.term.g" if lock == "configmap" else "leasehold.dev/term"
        mark = json.loads(fields.pop(key))
        new = ("renewTime", "acquireTime", "leaseTransitions", "transitions", "nonce", "token", "acquired")
        return {k: k in new or v for k, v in fields.items()}, {k: k in new or v for k, v in mark.items()}

    def holder(self) -> str:
        return str(self.object()["spec"]["holderIdentity"])

    def take_by_hand(self, holder: str, lock: str) -> Any:
        """As an elector without marks does, which leaves ours where it is. Returns the object."""
        fields = self.object(lock)
        if lock == "lease":
            fields["spec"].update(holderIdentity=holder, leaseTransitions=fields["spec"]["leaseTransitions"] + 1)
        else:
            fields["data"]["leader.pod.g"] = holder
        return self.request("PUT", LOCKS[lock].format("g"), fields)

    def hits(self) -> int:
        return int(self.request("GET", "/leasehold/faults")["rules"][0]["hits"])

    # ---- beside the candidate ----

    def test_the_lease_is_released_before_the_next_term(self) -> None:
        for lock in LOCKS:
            self.lock = self.folder / f"{lock}.lock"
            releaser = self.keep(DECLARED, "--lock", lock)
            first = self.leads(f"{lock}-a", "--lock", lock)
            self.stand(f"{lock}-b", "--lock", lock)
            before = self.object(lock)
            self.die(first)
            self.works(f"{lock}-b")
            with urllib.request.urlopen(self.url + watch_after(before)) as watch:
                assert_released(before, "g", watch)
            self.assert_no_overlap(f"{lock}-a", f"{lock}-b")
            releaser.terminate()
            self.assertEqual(releaser.wait(20), 0)

    def test_pid_1_of_a_container_needs_no_declaration(self) -> None:
        if not CAN_UNSHARE:
            self.skipTest("this user may not make a PID namespace")
        self.keep()
        child = self.folder / "child.stamps"
        script = f'"$@" & exec {STAMPER} {self.folder}/a.stamps'
        container = self.leads("a", prefix=IN_CONTAINER, command=("sh", "-c", script, "sh", *WITHOUT_DESCRIPTORS, STAMPER, child))
        wait_for(child.exists, "the child without descriptors")
        self.stand("b")
        first = tree_of(container.pid)[1]
        os.kill(first, signal.SIGKILL)
        self.works("b")
        self.assert_no_overlap("a", "b")
        self.assert_no_overlap("child", "b")
        # The elector lives a moment longer than the first process, and can release the lease itself.
        wait_for(lambda: re.search(RELEASED, self.said()), "the line about the release")

    @pytest.mark.timed
    def test_it_follows_one_candidate_after_the_other_and_costs_nothing(self) -> None:
        releaser = self.keep(DECLARED)
        for identity in ("a", "b", "c"):
            candidate = self.leads(identity)
            before = cpu_seconds(releaser.pid)
            time.sleep(1)
            self.assertLess(cpu_seconds(releaser.pid) - before, 0.03)
            self.die(candidate)
            wait_for(lambda name=identity: f"{name}, which led g, has died" in self.said(), f"the lease of {identity} to end")
        releaser.terminate()
        self.assertEqual(releaser.wait(20), 0)

    def test_a_releaser_that_starts_late(self) -> None:
        """As after its own restart: the candidate runs already, or has died meanwhile."""
        first = self.leads("a")
        releaser = self.keep(DECLARED)
        self.die(first)
        wait_for(lambda: self.holder() == "", "the release")
        releaser.terminate()
        releaser.wait(20)
        self.die(self.leads("b"))
        self.assertEqual(self.holder(), "b")
        self.keep(DECLARED)
        wait_for(lambda: self.holder() == "", "the release")

    def test_a_program_that_links_the_library(self) -> None:
        self.keep(DECLARED)
        command = (BUILD / "library_stamper", self.folder / "a.stamps", "g", *LONG, "--local-lock", self.lock)
        program = self.spawn(*command, stderr=subprocess.DEVNULL)
        self.works("a")
        self.stand("b")
        program.kill()
        self.works("b")

    @pytest.mark.timed
    def test_term_comes_before_the_candidate_dies(self) -> None:
        """As when the grace period of a Pod runs out. Without that, TERM ends it soon."""
        releaser = self.keep(DECLARED)
        first = self.leads("a")
        releaser.terminate()
        time.sleep(0.5)
        self.assertIsNone(releaser.poll())
        self.die(first)
        self.assertEqual((releaser.wait(20), self.holder()), (0, ""))
        self.leads("b")
        releaser = self.keep(DECLARED)
        releaser.terminate()
        self.assertEqual((releaser.wait(20), self.holder()), (0, "b"))

    @pytest.mark.timed(long_lease=True)  # after TERM, a release has 5 s
    def test_term_and_the_death_of_the_candidate_coincide(self) -> None:
        """The releaser is stopped meanwhile, so its two threads race when it continues."""
        for identity in "abcde":
            releaser = self.keep(DECLARED)
            candidate = self.leads(identity)
            releaser.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, releaser.pid, os.WSTOPPED)
            releaser.terminate()
            self.die(candidate)
            wait_for(self.is_lock_free, "the local lock to be free")
            releaser.send_signal(signal.SIGCONT)
            self.assertEqual((releaser.wait(60), self.holder()), (0, ""))

    def test_it_outlives_an_outage_of_the_server(self) -> None:
        self.keep(DECLARED)
        first = self.leads("a")
        self.stand("b")
        self.fault(action="refuse", code=503, user_agent="releaser")
        self.die(first)
        wait_for(lambda: self.hits() > 3, "some tries")
        self.assertEqual(self.holder(), "a")
        self.request("DELETE", "/leasehold/faults")
        self.works("b")
        wait_for(lambda: re.search(RELEASED, self.said()), "the line about the release")
        self.assertEqual(len(self.said().splitlines()), 2, self.said())

    @pytest.mark.timed(long_lease=True)
    def test_it_outlives_an_outage_of_more_than_15_seconds(self) -> None:
        """It has not read the record, so it does not know how far the lease has grown."""
        self.use_default_times()
        self.keep(DECLARED)
        first = self.leads("a")
        self.stand("b")
        self.fault(action="refuse", code=503, user_agent="releaser")
        self.die(first)
        time.sleep(17)
        self.request("DELETE", "/leasehold/faults")
        self.works("b")

    def test_a_restarted_candidate_finds_the_local_lock_free(self) -> None:
        self.keep(DECLARED)
        first = self.leads("a")
        self.fault(action="hang", user_agent="releaser")
        self.die(first)
        wait_for(lambda: self.hits() > 0, "the releaser to ask the server")
        for i in range(3):
            program = self.spawn(BUILD / "library_stamper", self.folder / f"{i}.stamps", "g", *LONG, "--identity", "a", "--local-lock", self.lock,
                                 "--user-agent", "candidate-a", stderr=open(self.folder / f"{i}.log", "w"))
            self.works(str(i))
            self.assertNotIn("held", (self.folder / f"{i}.log").read_text())
            program.kill()
            program.wait()
        self.request("DELETE", "/leasehold/faults")
        wait_for(lambda: self.holder() == "", "the release for the last of them")

    # ---- after the candidate ----

    def test_the_release_is_that_of_the_candidate(self) -> None:
        for lock in LOCKS:
            first = self.leads("a", "--lock", lock)
            first.terminate()
            first.wait()
            released = self.record(lock)
            self.once(0, "nothing to release: nobody holds g", "--lock", lock, DECLARED)
            self.forget("a")
            second = self.leads("a", "--lock", lock)
            wait_for(lambda lock=lock: "token" in self.record(lock)[1], "a renewal, with which the token comes into the record")
            self.die(second)
            self.once(0, "a, which led g, has died", "--lock", lock, DECLARED)
            self.assertEqual(self.record(lock), released)
            self.once(0, "nothing to release", "--lock", lock, DECLARED)
            self.forget("a")

    def test_a_late_answer_is_tried_again(self) -> None:
        self.die(self.leads("a"))
        self.fault(action="hang", verb="get", user_agent="releaser", count=1)
        self.once(0, "a, which led g, has died", DECLARED)
        self.assertEqual(self.holder(), "")

    def test_one_of_several_groups(self) -> None:
        self.once(1, "no candidate has used it", DECLARED)
        process = self.spawn(LEASEHOLD, "run", "--one-of", "g,h", "--lock", "configmap", "--identity", "a", "--local-lock", self.lock, "--",
                             STAMPER, self.folder / "a.stamps", stderr=subprocess.DEVNULL)
        self.works("a")
        self.die(process)
        self.once(0, "a, which led", "--lock", "configmap", DECLARED, group=("g", "h"))
        data = self.object("configmap")["data"]
        self.assertEqual([data.get(f"leader.pod.{group}", "") for group in "gh"], ["", ""])

    # ---- a holder that is declared dead ----

    def declare(self, holder: str, code: int, *words: str, lock: str = "lease") -> None:
        result = self.leasehold("release", "g", "--holder-is-dead", holder, "--lock", lock, "--user-agent", "releaser")
        self.assertEqual((result.returncode, result.stdout), (code, ""), result.stderr)
        for line, part in zip(result.stderr.splitlines(), words, strict=True):
            self.assertIn(part, line)

    @pytest.mark.timed
    def test_a_holder_that_is_declared_dead(self) -> None:
        """No file of it is needed, as after the loss of its machine."""
        for lock in LOCKS:
            first = self.leads("a", "--lock", lock)
            self.stand("b", "--lock", lock)
            self.declare("b", 5, "a holds g, not b", lock=lock)
            self.declare("a", 5, "is declared dead", "a has just renewed the lease of g, so it lives", lock=lock)
            self.die(first)
            self.declare("a", 0, "if its work still runs, two workers run at once", "its lease is released", lock=lock)
            self.works("b")
            self.assert_no_overlap("a", "b")
            self.forget("a")
            self.forget("b")

    def seconds_to_release(self, *flags: object) -> float:
        began = time.monotonic()
        result = self.leasehold("release", "g", *flags)
        self.assertEqual((result.returncode, self.holder()), (0, ""), result.stderr)
        return time.monotonic() - began

    def test_a_declaration_waits_for_a_renewal(self) -> None:
        self.die(self.leads("a"))
        self.assertGreater(self.seconds_to_release("--holder-is-dead", "a"), 10, "a living holder had no time to renew")

    def test_a_declaration_on_an_empty_lease_allows_for_a_grown_lease(self) -> None:
        """Nothing in it says how long the heirs have promised. So `status` names no lease either."""
        self.use_default_times()
        self.put_lease("g", {}, {})
        with open(self.folder / "release.log", "w") as log:
            self.spawn(LEASEHOLD, "release", "g", "--holder-is-dead", "unknown", stderr=log)
        wait_for(lambda: "is released in 1m51s" in self.said(), self.said)
        with_key_file = {**self.environment, "LEASEHOLD_OUTLIVE_KEY_FILE": "key"}
        hint = wait_for(lambda: re.search("leasehold release .*", self.leasehold("status", "g", env=with_key_file).stderr), "the hint of status", every_s=1)
        self.assertNotIn("--lease-duration", hint[0])

    def test_a_declaration_waits_for_the_promises_of_the_heirs(self) -> None:
        """Their lease is 3 s. It follows a look of 1 s, a silent watch of 2 s, and 1 s until they learn of the request."""
        record = cli_long_wait.record("a")
        self.put_lease("g", record["spec"], record["metadata"]["annotations"])
        self.assertGreater(self.seconds_to_release("--holder-is-dead", "a"), 7, "the leader may still work by their promises")

    # ---- what is left alone ----

    def test_a_container_has_time_to_die(self) -> None:
        """A busy machine can make any try slow, so there are several."""
        if not CAN_UNSHARE:
            self.skipTest("this user may not make a PID namespace")
        for _ in range(3):
            self.die(self.leads("a", prefix=IN_CONTAINER))
            wait_for(self.is_lock_free, "the local lock to be free")
            self.assertGreater(self.seconds_to_release("--local-lock", self.lock), 0.5, "the kill margin was not awaited")
            self.forget("a")

    def test_nothing_while_a_daemon_of_the_worker_holds_the_local_lock(self) -> None:
        first = self.leads("a", command=("sh", "-c", 'setsid "$@" & wait', "sh", STAMPER, self.folder / "a.stamps"))
        _, daemon = self.works("a")
        self.addCleanup(signal_all, [daemon], signal.SIGKILL)
        self.die(first, but=(daemon,))
        self.once(5, "is held", DECLARED)

    def test_the_end_of_a_sidecar_proves_nothing(self) -> None:
        """The programs that rely on it are in other containers. Only the next sidecar, on which they rely then, need not wait."""
        command = (LEASEHOLD, "sidecar", "g", "--identity", "a", "--http", "127.0.0.1:0", "--local-lock", self.lock, *LONG)
        inside = IN_CONTAINER if CAN_UNSHARE else ()
        tokens = set()
        for _ in range(2):
            status = self.folder / "status"
            first = self.spawn(*inside, *command, "--status-file", status, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            state = wait_for(lambda: status.exists() and (s := json.loads(status.read_text()))["leading"] and s, "the sidecar to lead")
            tokens.add(state["fencing_token"])
            self.die(first)
            status.unlink()
            for flags in ((), (DECLARED,)):
                self.once(6, "programs that rely on the `sidecar`", *flags)
            self.assertEqual(self.holder(), "a")
        self.assertEqual(len(tokens), 2)
        self.stand("b", "--local-lock", self.lock)
        time.sleep(1)
        self.assertEqual(self.stamps("b"), [])

    def test_a_file_without_a_candidate_releases_nothing(self) -> None:
        """As after a restart of the machine: the nonces in the file do not count."""
        self.die(self.leads("a"))
        self.lock.write_text("")
        self.once(0, "nothing to release", DECLARED)
        self.assertEqual(self.holder(), "a")

    def test_nothing_while_the_local_lock_is_held(self) -> None:
        self.leads("a")
        self.once(5, "is held", DECLARED)
        self.assertEqual(self.holder(), "a")

    def test_nothing_without_a_proof_about_children(self) -> None:
        self.keep()
        first = self.leads("a")
        self.stand("b")
        self.die(first)
        wait_for(lambda: "the lease is left to expire" in self.said(), "the reason")
        self.once(6, "--children-hold-lock")
        self.assertEqual((self.holder(), self.stamps("b")), ("a", []))

    def test_nothing_while_the_cgroup_has_a_process(self) -> None:
        cgroup = new_cgroup(f"leasehold-test-{os.getpid()}")
        if not cgroup:
            self.skipTest("this user may not make a cgroup")
        self.addCleanup(remove_cgroup, cgroup)
        inside = ("sh", "-c", 'echo $$ >"$0"/cgroup.procs && exec "$@"', cgroup)
        child = self.folder / "child.stamps"
        first = self.stand("a", "--local-lock", self.lock, prefix=inside, command=("sh", "-c", 'setsid "$@" & wait', "sh", *WITHOUT_DESCRIPTORS, STAMPER, child))
        _, pid = self.works("child")
        self.addCleanup(subprocess.run, ["kill", "-9", str(pid)], stderr=subprocess.DEVNULL)
        self.die(first, but=(pid,))
        self.assertTrue(is_alive(pid))
        self.once(6, f"process {pid} still runs", "--cgroup", cgroup)
        self.once(6, "cannot be read", "--cgroup", self.folder)
        self.assertEqual(self.holder(), "a")
        os.kill(pid, signal.SIGKILL)
        # As ExecStopPost= of systemd: the command itself is in the cgroup.
        result = self.spawn(*inside, LEASEHOLD, "release", "g", "--local-lock", self.lock, "--cgroup", cgroup, stderr=subprocess.PIPE, text=True)
        self.assert_says("its lease is released", result.communicate(timeout=60)[1])
        self.assertEqual((result.returncode, self.holder()), (0, ""))

    def test_the_unit_of_systemd_finds_its_cgroup(self) -> None:
        name = f"leasehold@test-{os.getpid()}.service"
        cgroup = new_cgroup(name)
        if not cgroup:
            return self.skipTest("this user may not make a cgroup")
        self.addCleanup(remove_cgroup, cgroup)
        control = cgroup / ".control"  # where systemd puts the command if the unit has Delegate=yes
        control.mkdir()
        unit = (pathlib.Path(__file__).parents[2] / "deploy/leasehold@.service").read_text()
        line = re.search("^ExecStopPost=-(.*)", unit, re.M)
        assert line
        command = line[1].replace("%t/leasehold-%i/lock", str(self.lock)).replace("%i", "g").replace("%n", name).replace("$$", "$")
        environment = {**self.environment, "PATH": f"{BUILD}:{os.environ['PATH']}"}
        self.die(self.leads("a"))
        left = self.spawn("sleep", "1000")
        (cgroup / "cgroup.procs").write_text(str(left.pid))
        for folder, code, words, holder in ((control, 6, f"process {left.pid} still runs", "a"), (cgroup, 0, "its lease is released", "")):
            enter = ("sh", "-c", 'echo $$ >"$0"/cgroup.procs && exec "$@"', str(folder))
            result = subprocess.run([*enter, *shlex.split(command)], env=environment, capture_output=True, text=True, timeout=60)
            self.assert_says(words, result.stderr)
            self.assertEqual((result.returncode, self.holder()), (code, holder))
            self.end(left)

    def test_the_releaser_ends_while_its_file_changes(self) -> None:
        """Its second thread runs until the process exits, so it must not use what `main` frees. AddressSanitizer reports that."""
        self.lock.touch()
        for _ in range(10):
            releaser = self.keep()
            wait_for(lambda pid=releaser.pid: len(os.listdir(f"/proc/{pid}/task")) > 1, "the second thread")
            releaser.terminate()
            wait_for(lambda releaser=releaser: self.lock.touch() or releaser.poll() is not None or self.said(), "its end", every_s=0)
            self.assertEqual((self.said(), releaser.poll()), ("", 0))

    def test_nothing_when_another_process_leads_since(self) -> None:
        for lock in LOCKS:
            self.die(self.leads("a", "--lock", lock))
            before = self.take_by_hand("x", lock)
            self.once(0, "nothing to release: x holds g", "--lock", lock, DECLARED)
            self.assertEqual(self.object(lock), before)
            self.forget("a")

    def test_nothing_when_another_process_takes_the_lock_meanwhile(self) -> None:
        """Between the read and the write of the release. A proxy takes the lock before it passes the write on."""
        taken: dict[str, Any] = {}

        def pass_on(handler: Any) -> None:
            body = handler.rfile.read(int(handler.headers.get("Content-Length", 0)))
            if body and lock not in taken:
                taken[lock] = self.take_by_hand("x", lock)
            with contextlib.closing(http.client.HTTPConnection(self.url.removeprefix("http://"))) as server:
                server.request(handler.command, handler.path, body or None, {"Content-Type": "application/json"})
                answer = server.getresponse()
                handler.say(answer.status, "application/json", answer.read())
        proxy = strange_server(pass_on)
        self.addCleanup(proxy.shutdown)

        for lock in reversed(LOCKS):
            self.die(self.leads("a", "--lock", lock))
            kubeconfig = kubeconfig_for(self.folder, proxy.server_port)
            said = self.leasehold("release", "g", "--local-lock", self.lock, "--lock", lock, "--kubeconfig", kubeconfig, DECLARED).stderr
            self.assertEqual(self.object(lock), taken.get(lock), f"the release was written over the record of x: {said}")
            self.assertIn("nothing to release: x holds g", said)
            self.forget("a")

    def test_a_late_write_of_the_dead_does_no_harm(self) -> None:
        for lock in LOCKS:
            self.lock = self.folder / f"{lock}.lock"
            first = self.leads(f"{lock}-a", "--lock", lock)
            self.stand(f"{lock}-b", "--lock", lock, "--renew-interval", "20s")  # a late answer to a renewal also counts as held
            self.fault(action="apply_late", ms=2000, verb="update", user_agent=f"candidate-{lock}-a", count=1)
            wait_for(lambda: self.hits() == 1, "a renewal to be held back")
            self.die(first)
            self.once(0, "has died", "--lock", lock, DECLARED)
            self.works(f"{lock}-b")
            wait_for(lambda: self.request("GET", "/leasehold/faults")["held"] == 0, "the late write")
            self.works(f"{lock}-b", after_ns=boot_ns())
            self.assertIn(f"{lock}-b", json.dumps(self.record(lock)[1]))
            self.assert_no_overlap(f"{lock}-a", f"{lock}-b")
            self.request("DELETE", "/leasehold/faults")

    def test_bad_input(self) -> None:
        given = ("--local-lock", self.lock)
        for words, code, part in (
            ((*given, DECLARED), 2, "needs one GROUP"),
            (("g", DECLARED), 2, "--local-lock"),
            (("g", *given, DECLARED, "--cgroup", "/"), 2, "--cgroup cannot be used with"),
            (("g", "--holder-is-dead", "a", DECLARED), 2, "--holder-is-dead cannot be used with"),
            (("g", "--holder-is-dead", "a"), 4, "there is no lock"),
            (("G G", *given), 2, "group"),
            ((*(f"g-{slot}" for slot in range(1000)), *given, DECLARED), 1, "no candidate has used it"),
            (("g", "--local-lock", "fd:7"), 2, "name the file itself"),
            (("g", "--local-lock", self.folder / "no" / "lock", "--keep-running"), 1, "folder must exist"),
            (("g", "--local-lock", self.folder, "--keep-running"), 1, "not a regular file"),
        ):
            result = self.leasehold("release", *words)
            self.assertEqual((result.returncode, len(LATE.sub("", result.stderr).splitlines())), (code, 1), (words, result.stderr))
            self.assertIn(part, result.stderr)
