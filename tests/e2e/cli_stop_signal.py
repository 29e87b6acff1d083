"""The stop signal of the image: what `inject` writes, how the releaser learns it, and which worker gets it."""
import json
import pathlib
import signal
import sys

import pytest
import yaml
from e2e.cli_inject import IMAGE, call, inject, refusal
from e2e.cli_inject_behaviour import deployment, probe
from e2e.cli_world import LEASEHOLD, LONG_FOR_RESIGN, PATIENCE, Workers
from support.candidate import run_command
from support.process import wait_for, whole_lines

VARIABLE = "LEASEHOLD_STOP_SIGNAL"
HOOK = ["help", "--learn-stop-signal"]
PROBE = "--readiness-probe=" + json.dumps(probe("true"))  # a worker that is starting gets no signal that would kill it


# ---- inject ----

def lifecycle_of_releaser(output):
    (workload,) = (one for one in yaml.safe_load_all(output) if one["kind"] == "Deployment")
    return workload["spec"]["template"]["spec"]["initContainers"][1].get("lifecycle")


def with_pod(**fields):
    workload = json.loads(deployment())
    workload["spec"]["template"]["spec"].update(fields)
    return json.dumps(workload)


@pytest.mark.parametrize("variables", [[], [{"name": VARIABLE, "value": ""}],
                                       [{"name": VARIABLE, "valueFrom": {"secretKeyRef": {"name": "a", "key": "b", "optional": True}}}]])
def test_the_releaser_gets_the_hook(variables):
    output = inject(text=deployment(env=variables))
    assert lifecycle_of_releaser(output) == {"postStart": {"exec": {"command": ["/.leasehold/bin/leasehold", *HOOK, "/.leasehold/lock/lock"]}}}
    assert inject(text=output) == output


@pytest.mark.parametrize(("options", "container"), [(["--stop-signal=TERM"], {}), ([], {"env": [{"name": VARIABLE, "value": "INT"}]}),
                                                    ([], {"lifecycle": {"stopSignal": "SIGINT"}})])
def test_a_chosen_signal_needs_neither_hook_nor_releaser(options, container):
    output = inject(*options, text=deployment(**container))
    assert lifecycle_of_releaser(output) is None
    assert inject(text=output) == output
    inject("--no-sidecar", *options, text=deployment(**container))


def test_a_second_pass_removes_the_hook():
    assert lifecycle_of_releaser(inject("--stop-signal=QUIT", text=inject(text=deployment()))) is None


@pytest.mark.parametrize(("options", "pod"), [(["--no-sidecar"], {}), ([], {"shareProcessNamespace": True}), ([], {"hostPID": True})])
def test_without_a_releaser_inject_asks_for_the_option(options, pod):
    assert "give --stop-signal" in refusal(*options, text=with_pod(**pod))
    output = inject(*options, "--stop-signal=TERM", text=with_pod(**pod))
    assert inject(text=output) == output


def test_a_releaser_that_would_ignore_the_signal_gets_no_hook():
    done = call(IMAGE, text=deployment(env=[{"name": "LEASEHOLD_IN_APPLICATION", "value": "no"}]))
    assert lifecycle_of_releaser(done.stdout) is None
    assert "give --stop-signal" in done.stderr


# ---- the Pod ----

# The first argument says how it listens for the signals that the others name, or else for all. It notes the first one.
WORKER = """
import os, signal, sys, threading, time
how, numbers = sys.argv[1], [signal.Signals["SIG" + name] for name in sys.argv[2:]]
def note(number, frame=None):
    open("log", "a").write(signal.Signals(number).name[3:] + "\\n")
    os._exit(0)
signal.signal(signal.SIGINT, signal.SIG_DFL)
if how == "handles":
    for number in numbers:
        signal.signal(number, note)
else:
    signal.pthread_sigmask(signal.SIG_BLOCK, numbers or signal.valid_signals())
open("log", "a").write(f"{os.getpid()}\\n")
if how == "waits":
    note(signal.sigwait(numbers))
if how == "delegates":
    threading.Thread(target=lambda: note(signal.sigwait({signal.SIGQUIT, signal.SIGTERM}))).start()
    time.sleep(600)
while not signal.sigpending() - {signal.SIGCONT}:
    if how != "spins":
        time.sleep(0.02)
note(min(signal.sigpending() - {signal.SIGCONT}))
"""


def program(how, *names):
    return sys.executable, "-c", WORKER, how, *names


def behind(shell, script):
    return shell, "-c", f'{script} "$@"; :', shell, *program("handles", "INT", "QUIT", "TERM")


class Pod(Workers):
    """Plays the kubelet."""

    def setUp(self):
        super().setUp()
        self.environment["LEASEHOLD_IN_APPLICATION"] = "yes"
        self.lock = self.folder / "lock"

    def start_releaser(self):
        """Returns the releaser, and the status of its hook."""
        hook = self.spawn(LEASEHOLD, *HOOK, self.lock)
        with open(self.folder / "releaser", "w") as log:
            releaser = self.spawn(LEASEHOLD, "release", "g", "--keep-running", f"--local-lock={self.lock}", stderr=log)
        return releaser, hook.wait(PATIENCE)

    def learn(self, number):
        """Returns the log of the restarted releaser."""
        releaser, status = self.start_releaser()
        self.assertEqual(status, 1)
        releaser.send_signal(number)
        releaser.wait(PATIENCE)

        self.releaser, status = self.start_releaser()
        self.assertEqual(status, 0, "the hook must fail only once")
        return wait_for(lambda: whole_lines(self.folder / "releaser"), "the releaser's explanation")[0]

    def start(self, worker, *flags):
        words = run_command(LEASEHOLD, "g", "a", self.folder, *LONG_FOR_RESIGN, f"--local-lock={self.lock}", "--drain-timeout=10m", PROBE,
                            *flags, worker=worker)
        return self.start_candidate("a", ["env", "--default-signal", *words], cwd=self.folder, start_new_session=True).process

    def await_line(self, index):
        return wait_for(lambda: whole_lines(self.folder / "log")[index:], f"line {index} of the worker")[0]

    def signal_in_handover(self, image_signal, worker, *flags):
        self.learn(image_signal)
        self.start(worker, *flags)
        pid = self.await_line(0)
        if "waits" in worker:
            wait_for(lambda: "sigtimedwait" in pathlib.Path(f"/proc/{pid}/wchan").read_text(), "the worker to wait")
        if "delegates" in worker:
            wait_for(lambda: "nanosleep" in pathlib.Path(f"/proc/{pid}/wchan").read_text(), "the worker to sleep")
        self.spawn(LEASEHOLD, "resign", "g")
        return self.await_line(1)

    def finding(self, *flags):
        done = self.leasehold("__preflight", "g", f"--local-lock={self.lock}", *flags, "--", "true")
        return "".join(line for line in done.stdout.splitlines() if " stop: " in line)


class Releaser(Pod):
    def test_it_names_the_option(self):
        said = self.learn(signal.SIGWINCH)
        self.assertRegex(said, "hook fails once .*: WINCH. To avoid this restart, give `inject` --stop-signal=WINCH")
        self.assertRegex(self.finding(), "^ok .*--stop-signal=WINCH")
        self.assertEqual(self.finding("--stop-signal=TERM"), "")

    def test_it_names_no_option_that_inject_refuses(self):
        self.assertRegex(self.learn(37), "signal: 37$")

    def test_kill_means_term_for_ever(self):
        self.assertRegex(self.learn(signal.SIGKILL), "--stop-signal=TERM$")
        self.releaser.send_signal(signal.SIGUSR1)
        self.releaser.wait(PATIENCE)
        self.assertRegex(self.finding(), "^ok .*--stop-signal=TERM$")

    def test_without_the_hook_it_learns_nothing(self):
        releaser = self.spawn(LEASEHOLD, "release", "g", "--keep-running", f"--local-lock={self.lock}")
        wait_for((self.folder / "lock.stop-signal").exists, "the releaser")
        releaser.send_signal(signal.SIGUSR1)
        self.assertEqual(releaser.wait(PATIENCE), 0)
        self.assertRegex(self.finding(), "^warn .*give --stop-signal")


class Worker(Pod):
    def test_a_handler_gets_the_signal_of_the_image(self):
        self.assertEqual(self.signal_in_handover(signal.SIGINT, program("handles", "INT", "TERM")), "INT")

    def test_a_chosen_signal_wins(self):
        self.assertEqual(self.signal_in_handover(signal.SIGINT, program("handles", "INT", "TERM"), "--stop-signal=TERM"), "TERM")

    def test_without_a_handler_it_gets_term(self):
        self.assertEqual(self.signal_in_handover(signal.SIGWINCH, program("handles", "TERM")), "TERM")

    def test_a_blocked_signal_counts(self):
        self.assertEqual(self.signal_in_handover(signal.SIGQUIT, program("blocks", "QUIT", "TERM")), "QUIT")

    def test_the_mask_of_a_fork_does_not_count(self):
        self.assertEqual(self.signal_in_handover(signal.SIGQUIT, program("spins")), "TERM")

    def test_a_program_that_leaves_all_signals_to_a_thread_listens(self):
        self.assertEqual(self.signal_in_handover(signal.SIGQUIT, program("delegates")), "QUIT")

    def test_an_awaited_signal_counts(self):
        self.assertEqual(self.signal_in_handover(signal.SIGQUIT, program("waits", "QUIT", "TERM")), "QUIT")

    def test_a_wait_for_another_signal_does_not_count(self):
        self.assertEqual(self.signal_in_handover(signal.SIGQUIT, program("waits", "TERM")), "TERM")

    def test_sh_without_a_trap_gets_term(self):
        self.assertEqual(self.signal_in_handover(signal.SIGINT, behind("sh", "")), "TERM")

    def test_bash_with_only_a_trap_for_exit_gets_term(self):
        self.assertEqual(self.signal_in_handover(signal.SIGINT, behind("bash", "trap : EXIT;")), "TERM")

    def test_a_shell_with_a_trap_gets_the_signal_of_the_image(self):
        script = "trap 'echo INT >>log; exit' INT; trap 'echo TERM >>log; exit' TERM; echo $$ >>log; while :; do sleep 0.05; done"
        self.assertEqual(self.signal_in_handover(signal.SIGINT, ("sh", "-c", script)), "INT")

    def test_what_the_worker_leaves_behind_gets_term(self):
        worker = "sh", "-c", 'trap exit WINCH; "$@" & wait', "sh", *program("handles", "WINCH", "TERM")
        self.assertEqual(self.signal_in_handover(signal.SIGWINCH, worker), "TERM")

    def test_a_group_that_ignores_the_signal_of_the_image_gets_term(self):
        worker = "sh", "-c", 'trap exit WINCH; "$@" & wait', "sh", *program("handles", "TERM")
        self.assertEqual(self.signal_in_handover(signal.SIGWINCH, worker, "--signal-group", "--stop-timeout=2s"), "TERM")

    def ends_a_standby(self, number):
        self.put_lease("g", {"holderIdentity": "other", "leaseDurationSeconds": 600})
        self.learn(number)
        standby = self.start(program("handles", "TERM"))
        wait_for(lambda: self.events("a"), "the standby")
        standby.send_signal(number)
        self.assertEqual(standby.wait(PATIENCE), 0)

    def test_the_signal_of_httpd_ends_a_standby(self):
        self.ends_a_standby(signal.SIGWINCH)

    def test_the_signal_of_systemd_ends_a_standby(self):
        self.ends_a_standby(37)

    def test_outside_of_an_application_no_file_chooses_the_signal(self):
        """The folder of the local lock can be public."""
        (self.folder / "lock.stop-signal").write_text("2\n")
        del self.environment["LEASEHOLD_IN_APPLICATION"]
        run = self.start(program("handles", "INT", "TERM"))
        self.await_line(0)
        run.terminate()
        self.assertEqual(self.await_line(1), "TERM")
