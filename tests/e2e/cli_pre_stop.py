"""The preStop hook: how `inject` passes it on, and its real processes under `run`. tests/unit/run/test_pre_stop.c says when it runs."""
import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import threading
import time

import pytest
from e2e.cli_inject import IMAGE, call, inject
from e2e.cli_inject_behaviour import deployment
from e2e.cli_world import LEASEHOLD, LONG_FOR_RESIGN, Workers, strange_server
from support.candidate import run_command
from support.process import alone, is_alive, name_of, tree_of, wait_for, whole_lines

VARIABLE = "LEASEHOLD_PRE_STOP"
MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs" / "reference" / "supervisor.md"
WORKER = ("sh", "-c", """trap "echo QUIT >>log" QUIT; trap "echo INT >>log" INT; trap "echo TERM >>log; exit" TERM
env >variables; echo $$ >worker; echo started >>log; while :; do sleep 0.05; done""")
COUNTS_QUIT = (sys.executable, "-S", "-c", """import signal
numbers = [signal.SIGQUIT, signal.SIGTERM]
signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
name = "started"
while print(name, file=open("log", "a"), flush=True) or name != "TERM":
    name = signal.sigwait(numbers).name[3:]""")
# Its second process has left the process group, and ignores the stop signal.
HANGS = "setsid sh -c 'trap \"\" TERM; echo $$ >>hooks; exec sleep 1000' & echo $$ >>hooks; exec sleep 1000"

needs_namespaces = pytest.mark.skipif(os.getuid() != 0 or not alone(), reason="needs root, and namespaces")


def command(*words):
    return {"exec": {"command": words}}


def script(text):
    return command("sh", "-c", text)


# ---- inject ----

def with_hook(hook, **container):
    return deployment(lifecycle={"preStop": hook}, **container)


def passed(output):
    """The hook as `run` gets it from the kubelet, or None."""
    found = re.findall(rf"name: {VARIABLE}\s+value: (.*)", output)
    if not found:
        return None
    (text,) = found
    text = json.loads(text) if text[0] == '"' else text[1:-1].replace("''", "'")
    return json.loads(re.sub(r"\$\$|\$\(\w+\)", lambda one: "$" if one[0] == "$$" else f"<{one[0][2:-1]}>", text))


@pytest.mark.parametrize("hook", [
    {"sleep": {"seconds": 5}}, {"tcpSocket": {"port": 80}}, {}, command(), command("sleep", "5"), command("/bin/sleep", "5"),
    command("/bin/busybox", "sleep", "5"), script("sleep 5"), script(" /bin/sleep 0.5;\n"), script('exec sleep "${DELAY:-5}"'),
    command("/usr/bin/env", "bash", "-e", "-c", "sleep $DELAY"), command("/bin/zsh", "-c", "sleep 5"),
], ids=json.dumps)
def test_a_hook_without_effect_is_not_passed(hook):
    done = call(IMAGE, text=with_hook(hook))
    assert passed(done.stdout) is None, "handovers would wait for it"
    assert (done.returncode, done.stderr) == (0, call(IMAGE, text=deployment()).stderr)


@pytest.mark.parametrize("hook", [
    command("save"), command("go-to-sleep", "5"), command("app", "-c", "sleep 5"), command("sh", "sleep 5"), script("sleep 5 && save"),
    script("sleep 5; save"), script("sleep 5\nsave"), script("save;/bin/sleep 5"), script("sleep $(save)"), script("sleep `save`"),
    script("sleeper"), script("echo $$ $(OWN) $$(OWN) $OWN ${OWN} \"'\\"),
], ids=json.dumps)
def test_a_command_is_passed_literally(hook):
    done = call(IMAGE, text=with_hook(hook, env=[{"name": "OWN", "value": "x"}]))
    assert passed(done.stdout) == json.loads(json.dumps(hook))
    assert re.search(rf"- /.leasehold/bin/leasehold\s+- __pre-stop\s+- ['\"]?--['\"]?\s+- {hook['exec']['command'][0]}\n", done.stdout), "no stand-in"
    assert "--pre-stop" not in done.stdout, "an older image would reject an option"

    again = call(IMAGE, text=done.stdout)
    assert again.stdout == done.stdout


@pytest.mark.parametrize("hook", [{"httpGet": {"port": 81}}, script('[ -z "$LEASEHOLD_FENCING_TOKEN" ] || exit 0; leave')], ids=["request", "guarded"])
def test_the_kubelet_keeps_some_hooks(hook):
    output = inject(text=with_hook(hook))
    assert passed(output) and "__pre-stop" not in output


def test_the_pod_has_time_for_hook_and_worker():
    assert "terminationGracePeriodSeconds: 70\n" in inject("--signal-group", text=with_hook(command("save")))


def test_a_request_gets_the_address_of_the_pod_and_the_number_of_its_port():
    output = inject(text=with_hook({"httpGet": {"port": "admin", "path": "/$(A)"}}, ports=[{"name": "admin", "containerPort": 81}],
                                   env=[{"name": VARIABLE, "value": "{}"}]))
    assert passed(output) == {"httpGet": {"host": "<LEASEHOLD_POD_IP>", "port": 81, "path": "/$(A)"}}
    assert output.index("name: LEASEHOLD_POD_IP") < output.index(f"name: {VARIABLE}")


@pytest.mark.parametrize("hook", [{"httpGet": {"port": "missing"}}, script("x" * 32768)], ids=["port", "size"])
def test_a_hook_that_cannot_be_passed_is_only_warned_of(hook):
    done = call(IMAGE, text=with_hook(hook))
    assert (done.returncode, passed(done.stdout)) == (0, None)
    assert "handovers and outages skip the preStop hook" in done.stderr


def test_a_second_pass_follows_the_hook():
    output = inject(text=with_hook(command("save")))
    assert passed(inject(text=output.replace("- save\n", "- flush\n"))) == {"exec": {"command": ["flush"]}}
    assert passed(inject(text=output.replace("- save\n", "- sleep\n"))) is None, "the old hook stays"
    assert passed(inject(text=output.replace("preStop:", "other:"))) is None, "the removed hook stays"


def test_a_second_pass_adds_the_variable():
    done = call(IMAGE, text=inject(text=with_hook(command("sleep"))).replace("- sleep\n", "- save\n"))
    assert passed(done.stdout) == {"exec": {"command": ["save"]}}
    assert "__pre-stop" in done.stdout, "no stand-in"


@pytest.mark.parametrize(("grace_s", "words"), [(30, "takes 1m13s, since the worker gets 30s to stop in an API outage, after 30s for its preStop hook"),
                                                (200, "takes 4m57s, since the worker gets 3m20s to stop in an API outage, after 1m20s for")])
def test_the_failover_has_time_for_the_hook(grace_s, words):
    done = call(IMAGE, "--replicas=3", text=beside_hook(command("save"), terminationGracePeriodSeconds=grace_s)[0])
    assert done.returncode == 0 and words in done.stderr, done.stderr


def beside_hook(hook, container=None, **pod):
    one = json.loads(with_hook(hook, **(container or {})))
    spec = one["spec"]["template"]["spec"]
    spec.update(pod, containers=spec["containers"] + pod.get("containers", []))
    return json.dumps(one), f"--container={spec['containers'][0]['name']}"


def with_volume(source, hook=None, **mount):
    return beside_hook(hook or command("drain"), {"volumeMounts": [{"name": "v", "mountPath": "/tmp", **mount}]}, volumes=[{"name": "v", **source}])


OTHER = {"name": "proxy", "image": "proxy"}


@pytest.mark.parametrize("case", [
    pytest.param(with_volume({"emptyDir": {}}), id="empty_dir"),
    pytest.param(with_volume({"ephemeral": {}}), id="ephemeral"),
    pytest.param(beside_hook({"httpGet": {"port": 81}}, containers=[OTHER]), id="container"),
    pytest.param(beside_hook(command("drain"), initContainers=[OTHER | {"restartPolicy": "Always"}]), id="sidecar"),
])
def test_a_hook_that_can_leave_a_mark_is_refused(case):
    text, worker = case
    done = call(IMAGE, worker, "--replicas=1", text=text)
    assert (done.returncode, done.stdout) == (1, ""), "even a single Pod leads again"
    assert "--accept=pre-stop" in done.stderr
    for remedy in "--accept=pre-stop", "--cleanup=undo":
        assert call(IMAGE, text=inject(worker, remedy, text=text)).returncode == 0


@pytest.mark.parametrize("case", [
    pytest.param(with_volume({"emptyDir": {}}, readOnly=True), id="read_only"),
    pytest.param(with_volume({"emptyDir": {}}, command("sleep", "5")), id="sleep"),
    pytest.param(with_volume({"nfs": {"path": "/"}}), id="persistent"),
    pytest.param(beside_hook(command("drain"), initContainers=[OTHER]), id="init"),
])
def test_other_hooks_are_no_risk(case):
    text, worker = case
    done = call(IMAGE, worker, text=text)
    assert done.returncode == 0 and "--accept=pre-stop" not in done.stderr + call(IMAGE, text=done.stdout).stderr


def restart_rule(operator, *values):
    return {"restartPolicy": "Never", "restartPolicyRules": [{"action": "Restart", "exitCodes": {"operator": operator, "values": values}}]}


@pytest.mark.parametrize(("container", "is_refused"), [
    ({"restartPolicy": "OnFailure"}, True), (restart_rule("In", 1), True), (restart_rule("NotIn", 0), True),
    ({"restartPolicy": "Always"}, False), (restart_rule("In", 1, 0), False), (restart_rule("NotIn", 1), False),
    ({"restartPolicy": "Never", "securityContext": {"readOnlyRootFilesystem": True}}, False),
])
def test_a_container_must_restart_after_a_handover(container, is_refused):
    done = call(IMAGE, text=deployment(**container))
    assert (done.returncode, "would leave it dead" in done.stderr) == (is_refused, is_refused), done.stderr


# ---- run ----

class Hook(Workers):
    def lead(self, hook, *flags, prefix=(), worker=WORKER):
        text = hook if isinstance(hook, str) else json.dumps(hook)
        words = run_command(LEASEHOLD, "g", "a", self.folder, *LONG_FOR_RESIGN, "--drain-timeout=10m", *flags, worker=worker)
        with open(self.folder / "stderr", "w") as stderr, open(self.folder / "stdout", "w") as stdout:
            self.process = self.start_candidate("a", [*prefix, *words], env={**self.environment, VARIABLE: text}, cwd=self.folder,
                                                stdout=stdout, stderr=stderr).process
        if prefix:  # unshare ignores TERM
            self.addCleanup(self.process.kill)
        wait_for(lambda: self.lines("log"), lambda: f"the worker: {self.said()}")

    def lines(self, name):
        return whole_lines(self.folder / name)

    def said(self):
        return (self.folder / "stderr").read_text()

    def resign(self):
        self.spawn(LEASEHOLD, "resign", "g")

    def await_release(self):
        wait_for(lambda: not self.lease("g")["spec"].get("holderIdentity"), lambda: f"the release: {self.said()}")

    def hand_over(self):
        """Returns what worker and hook have noted."""
        self.resign()
        self.await_release()
        self.take_over("g")
        wait_for(lambda: "standing by" in self.said() or self.process.poll() is not None, self.said)
        self.assertIsNone(self.process.poll(), "the run has ended")
        return self.lines("log")[1:]

    def begin_hanging_hook(self, *flags):
        self.lead(script(HANGS), *flags)
        self.resign()
        wait_for(lambda: len(self.lines("hooks")) == 2, "the hook")
        return [int(pid) for pid in self.lines("hooks")]

    def test_the_manuals_line_leaves_it_to_the_kubelet(self):
        (line,) = re.findall(r"`(\[ -z [^`]*exit 0)`", MANUAL.read_text())
        self.lead(script(f"{line}; echo hook >>log"))
        self.assertEqual(self.hand_over(), ["TERM"])

    def test_it_runs_before_the_stop_signal(self):
        self.lead(script("sleep 0.5; env >its; echo output; echo hook >>log"))
        self.assertEqual(self.hand_over(), ["hook", "TERM"])
        self.assertEqual(self.lines("its").count("LEASEHOLD_GROUP=g"), 1)
        self.assertEqual([line for line in self.lines("variables") + self.lines("its") if VARIABLE in line], [])
        self.assertEqual(self.lines("stdout"), [])
        self.assertRegex(self.said(), "(?s)stopping the worker: leadership is handed over.*running the preStop hook")

    def test_term_runs_no_hook(self):
        self.lead(script("echo hook >>log"))
        self.process.terminate()
        wait_for(lambda: self.process.poll() is not None, "the end")
        self.assertEqual(self.lines("log"), ["started", "TERM"])

    def test_a_request_may_take_longer_than_that_of_a_probe(self):
        def answer(handler):
            time.sleep(1.5)  # a probe has 1 s
            with open(self.folder / "log", "a") as log:
                print(handler.path, handler.headers["User-Agent"].split("/")[0], handler.headers["Key"], file=log)
            handler.say(200, "text/plain", b"")

        server = strange_server(answer)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.lead({"httpGet": {"port": server.server_port, "path": "/drain", "httpHeaders": [{"name": "Key", "value": "k"}]}})
        self.assertEqual(self.hand_over(), ["/drain kube-lifecycle k", "TERM"])
        self.assertNotIn("failed", self.said())

    def test_a_request_is_repeated_without_tls_and_credentials(self):
        def serve():
            for _ in range(2):
                with server.accept()[0] as client:
                    requests.append(client.recv(65536))
                    client.sendall(b"HTTP/1.0 200 OK\r\n\r\n")

        requests, server = [], self.enterContext(socket.create_server(("127.0.0.1", 0)))
        threading.Thread(target=serve, daemon=True).start()
        headers = [{"name": "authorization", "value": "secret"}, {"name": "Key", "value": "k"}]
        self.lead({"httpGet": {"scheme": "HTTPS", "port": server.getsockname()[1], "path": "/drain", "httpHeaders": headers}})
        self.assertEqual(self.hand_over(), ["TERM"])
        self.assertRegex(requests[-1], b"(?s)^GET /drain .*Key: k")
        self.assertNotIn(b"secret", requests[-1])
        self.assertNotIn("failed", self.said())

    def test_a_failure_is_logged(self):
        self.lead(command("no-such-program"))
        self.assertEqual(self.hand_over(), ["TERM"])
        wait_for(lambda: re.search("(?s)cannot run no-such-program.*the preStop hook failed: exit status 1", self.said()), self.said)

    def test_a_bad_variable_does_not_keep_the_worker_from_starting(self):
        self.lead({"tcpSocket": {"port": 1}})
        self.assertEqual(self.hand_over(), ["TERM"])
        self.assertIn("handovers and outages skip the preStop hook", self.said())

    def test_an_empty_variable_is_no_hook(self):
        self.lead("")
        self.assertEqual(self.hand_over(), ["TERM"])
        self.assertNotIn("preStop", self.said())

    def test_doctor_warns(self):
        for text, words in (("{", "handovers and outages skip the preStop hook"), (json.dumps(command("no-such-program")), "the preStop hook would fail")):
            self.lead(text)
            self.assertRegex(self.leasehold("doctor", "--pid", self.process.pid).stdout, f"warn .*{words}")
            self.process.terminate()
            self.process.wait()
            (self.folder / "log").unlink()

    def test_it_ends_with_the_worker(self):
        self.lead(script("trap '' TERM; sleep 1000 & kill $(cat worker); wait"))
        self.assertEqual(self.hand_over(), ["TERM"])

    def test_its_own_signal_to_run_goes_to_the_worker(self):
        self.lead(script("kill -QUIT $(cat run); until grep -q QUIT log; do sleep 0.05; done; kill -TERM $(cat run); sleep 1000"))
        (self.folder / "run").write_text(str(self.process.pid))
        self.assertEqual(self.hand_over(), ["QUIT", "TERM"])

    @needs_namespaces
    def test_a_signal_to_pid_1_goes_to_the_worker(self):
        self.lead(script("sh -c 'kill -TERM 1'; sleep 1000"), prefix=alone())
        self.assertEqual(self.hand_over(), ["TERM"])

    @needs_namespaces
    def test_the_term_of_the_kubelet_still_ends_the_run(self):
        self.lead(script("echo $$ >>hooks; sleep 1000"), prefix=alone())
        self.resign()
        wait_for(lambda: self.lines("hooks"), "the hook")
        self.send_term()
        self.assertEqual(self.lines("log"), ["started", "TERM"])

    @needs_namespaces
    def test_it_has_the_user_of_the_worker(self):
        self.folder.chmod(0o777)
        self.lead(script("id -u >>log"), "--run-as=1234:1234")
        self.assertEqual(self.hand_over(), ["1234", "TERM"])

    @pytest.mark.timed(long_lease=True)
    def test_no_process_of_a_hanging_hook_outlives_the_release(self):
        hooks = self.begin_hanging_hook("--drain-timeout=2s")
        self.await_release()
        self.assertEqual((self.lines("log"), list(filter(is_alive, hooks))), (["started", "TERM"], []))
        self.assertIn("the preStop hook has not ended in time", self.said())

    # ---- the stand-in ----

    def first_process(self):
        return int(pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text())

    def start_stand_in(self, hook, *enter):
        words = [*enter, LEASEHOLD, "__pre-stop", "--", *hook["exec"]["command"]]
        process = subprocess.Popen(list(map(str, words)), env={**self.environment, VARIABLE: json.dumps(hook)}, cwd=self.folder)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def start_stand_in_in_container(self, hook):
        return self.start_stand_in(hook, "nsenter", f"--target={self.first_process()}", "--pid", "--mount", f"--wd={self.folder}")

    def send_term(self):
        with contextlib.suppress(ValueError, OSError):  # the run may have ended with its worker
            os.kill(self.first_process(), signal.SIGTERM)
        wait_for(lambda: self.process.poll() is not None, "the end")

    def delete(self, hook):
        """As the kubelet does. Returns the status of the stand-in."""
        stand_in = self.start_stand_in_in_container(hook)
        wait_for(lambda: stand_in.poll() is not None, "the end of the stand-in")
        self.send_term()
        return stand_in.returncode

    @needs_namespaces
    def test_the_stand_in_lets_run_run_it_once(self):
        hook = script("sleep 0.5; echo hook $LEASEHOLD_GROUP $LEASEHOLD_FENCING_TOKEN >>log")
        self.lead(hook, prefix=alone())
        self.delete(hook)
        self.assertEqual(self.lines("log"), ["started", "hook g", "TERM"])

    @needs_namespaces
    def test_a_standby_runs_no_hook(self):
        hook = script("echo hook >>log")
        self.lead(hook, prefix=alone())
        self.assertEqual(self.hand_over(), ["hook", "TERM"])
        self.assertEqual((self.delete(hook), self.lines("log")[3:]), (0, []))

    @needs_namespaces
    def test_the_int_of_a_deleted_pod_stays_int(self):
        hook = script("kill -INT 1; until grep -q INT log; do sleep 0.05; done")
        self.lead(hook, prefix=alone())
        self.delete(hook)
        self.assertEqual(self.lines("log"), ["started", "INT", "TERM"])

    @needs_namespaces
    def test_a_shortened_grace_period_leaves_the_worker_its_term(self):
        hook = script("echo $$ >>hooks; sleep 1000")
        self.lead(hook, prefix=alone())
        stand_in = self.start_stand_in_in_container(hook)
        wait_for(lambda: self.lines("hooks"), "the hook")
        self.assertIsNone(stand_in.poll(), "the stand-in does not wait")
        self.send_term()
        self.assertEqual(self.lines("log"), ["started", "TERM"])

    @needs_namespaces
    def test_a_hook_that_finds_the_worker_itself_signals_it_once(self):
        self.lead(script("trap '' QUIT; kill -QUIT -1 1; sleep 0.5"), prefix=alone(), worker=COUNTS_QUIT)
        self.assertEqual(self.hand_over(), ["QUIT", "TERM"])

    def test_beside_another_pid_1_the_stand_in_runs_it(self):
        stand_in = self.start_stand_in(script(f"echo hook ${VARIABLE} >>log; exit 3"))
        self.assertEqual((stand_in.wait(), self.lines("log")), (3, ["hook"]))

    def test_a_stand_in_in_the_variable_runs_it(self):
        """The `inject` of 0.1.15 writes that."""
        self.lead(command(str(LEASEHOLD), "__pre-stop", "--", "sh", "-c", "echo hook >>log"))
        self.assertEqual(self.hand_over(), ["hook", "TERM"])

    # ---- its end ----

    def test_a_takeover_kills_it(self):
        hooks = self.begin_hanging_hook()
        self.take_over("g")
        wait_for(lambda: not any(map(is_alive, hooks)), "the death of the hook")

    def test_it_dies_with_the_keeper(self):
        hooks = self.begin_hanging_hook()
        os.kill(next(pid for pid in tree_of(self.process.pid) if name_of(pid) == "keeper"), signal.SIGKILL)
        wait_for(lambda: not any(map(is_alive, hooks)), "the death of the hook")
