"""The processes that are left when CMD has ended: which signal each gets, and when. Unless a test moves the clock, no timeout helps."""
import contextlib
import os
import signal
import sys
import time

import pytest
from e2e.puppet_world import DRAIN_TIMEOUT, MS, STOP_TIMEOUT, Puppet, S, needs_root
from support.process import is_alive, tree_of

# It saves after its first signal, and needs the file `go` for that. Its argument changes how it behaves.
PROGRAM = """
import os, signal, subprocess, sys, time
def say(text):
    os.write(1, f"{text}\\n".encode())
def await_file(name):
    while not os.path.exists(name):
        time.sleep(0.01)
def on_signal(number, _):
    if kind.startswith("shields"):
        signal.signal(number, signal.SIG_IGN)
    say("got " + signal.Signals(number).name)
    open("got", "w").close()

kind = "".join(sys.argv[1:])
if kind == "bare-wrapper":
    sys.exit(subprocess.call([sys.executable, "-S", "program.py"]))
for number in (signal.SIGTERM,) if kind in ("helper", "wrapper") else (signal.SIGTERM, signal.SIGQUIT, signal.SIGWINCH):
    signal.signal(number, (lambda *_: None) if kind == "wrapper" else on_signal)
if kind == "wrapper":
    sys.exit(subprocess.call([sys.executable, "-S", "program.py"]))
if kind == "daemon":
    os.setsid()
if kind == "with-helper":
    subprocess.Popen(["sh", "-c", "until [ -e go ]; do sleep 0.01; done; sleep 600; :"])
if kind.endswith("pool"):
    task = subprocess.Popen(["sh", "-c", "until [ -e go ]; do sleep 0.01; done"])
open("ready", "w").close()
await_file("got")
if kind.endswith("pool") and task.wait() != 0:
    sys.exit("the task was cut")
if kind == "saver":
    subprocess.Popen(["sh", "-c", "until [ -e go ]; do sleep 0.01; done; echo saved"])
else:
    await_file("go")
    say("saved")
"""
RUN = f"{sys.executable} -S program.py"
AFTER_READY = "until [ -e ready ]; do sleep 0.01; done"
AFTER_SIGNAL = "until [ -e got ]; do sleep 0.01; done"
QUIT, WINCH = (f"stop-signal={int(number)}" for number in (signal.SIGQUIT, signal.SIGWINCH))
WORK = ": >ready; until [ -e go ]; do sleep 0.01; done"
SLOW = f"({WORK})"
DAILY = "once", f"interval={86400 * S}"
CUT = "stopping the job's background processes"


@contextlib.contextmanager
def script(text, *words, lease=None, prefix=()):
    """A worker whose program is ready."""
    with Puppet(*words, worker=("sh", "-c", f"echo $$ >cmd; {text}"), prefix=prefix) as run:
        (run.folder / "program.py").write_text(PROGRAM)
        (run.folder / "trap.sh").write_text(f"trap 'echo cleaning up' TERM\n{RUN}\necho ended\n")
        (run.folder / "ignore.sh").write_text(f"trap '' TERM QUIT\n{RUN}\necho ended\n")
        run.start(lease and run.now + lease)
        run.wait("the program", (run.folder / "ready").exists)
        yield run


def await_end_of_cmd(run):
    cmd = int((run.folder / "cmd").read_text())
    run.wait("the end of CMD", lambda: not is_alive(cmd))
    run.settle()


def signals(run):
    return [line.removeprefix("got SIG") for line in run.log().splitlines() if line.startswith("got SIG")]


def assert_saves(run, wanted, outcome):
    (run.folder / "go").touch()
    run.hears(outcome)
    assert signals(run) == [wanted] and "saved" in run.log(), f"the program must get {wanted} once, and save: {run.log()!r}"


def assert_exits(run, status):
    run.send("done")
    run.wait("the end of the run", lambda: run.process.poll() is not None)
    assert run.process.returncode == status, f"status {run.process.returncode}: {run.log()}"


def assert_run_ends(run, outcome, status):
    run.hears(outcome)
    assert_exits(run, status)
    assert run.log().count("a filter of the job was stopped") == (status == 75), f"only a cut is logged, once: {run.log()!r}"


def assert_signal_comes_at(run, at):
    run.move_to(at - 1)
    run.settle()
    time.sleep(0.1)  # time for the program to report one that has come too early
    assert not signals(run), "the signal has come too early"
    run.move_to(at)
    run.wait("the signal", lambda: signals(run))


# ---- each process gets the stop signal once, without a delay ----

SHAPES = {
    "a_second_script_with_a_trap": ("sh trap.sh; :", (), "TERM"),
    "a_second_script_that_ignores_term": ("sh ignore.sh; :", (), "TERM"),
    "a_second_script_that_ignores_quit": ("trap 'exit 131' QUIT; sh ignore.sh & wait", (QUIT,), "QUIT"),
    "a_wrapper_without_a_handler": (f"{RUN} bare-wrapper; :", (), "TERM"),
    "a_program_that_reads_a_pipe": (f"sleep 600 | {RUN}", (), "TERM"),
    "a_task_below_a_loop": (f"seq 9 | while read name; do {RUN}; done; :", (), "TERM"),
    "a_task_below_xargs": (f"seq 9 | xargs -I NAME {RUN}; :", (), "TERM"),
    "a_login_shell_with_a_trap": ("bash -c 'exec -a -sh sh trap.sh'; :", (), "TERM"),
    "a_script_that_exits_with_0_on_quit": (f"trap 'exit 0' QUIT; {RUN} & wait", (QUIT,), "QUIT"),
    "a_program_that_handles_winch": (f"trap 'exit 0' WINCH; {RUN} & wait", (WINCH,), "WINCH"),
    "a_save_in_a_process_that_outlives_the_program": (f"{RUN} saver; :", (), "TERM"),
    "a_helper_that_starts_a_process_while_the_program_saves": (f"{RUN} with-helper; :", (), "TERM"),
    "more_orphans_than_are_remembered": (f"for i in $(seq 1100); do sleep 600 & done; {RUN}; :", (), "TERM"),
    "signal_group_and_a_program_behind_a_script": (f"trap '{AFTER_SIGNAL}; exit' TERM; {RUN} & wait", ("signal-group",), "TERM"),
    "signal_group_and_a_daemon": (f"{RUN} daemon & wait", ("signal-group",), "TERM"),
}


@pytest.mark.parametrize(("text", "words", "wanted"), [pytest.param(*shape, id=name) for name, shape in SHAPES.items()])
def test_it_saves(text, words, wanted):
    with script(text, *words) as run:
        run.send("handover")
        await_end_of_cmd(run)
        assert_saves(run, wanted, "stopped")


def test_a_forwarded_stop_signal_counts():
    with script(f"trap '{AFTER_SIGNAL}; exit' QUIT; {RUN} & wait", "signal-group", QUIT) as run:
        run.process.send_signal(signal.SIGQUIT)
        run.hears("exited")
        assert_saves(run, "QUIT", "ended")


@pytest.mark.parametrize("words", [(), ("signal-group",)], ids=["cmd", "signal_group"])
def test_a_program_that_shields_its_save_gets_no_term(words):
    """It ignores the stop signal only because it has got it."""
    with script(f"trap '{AFTER_SIGNAL if words else ':'}; exit' QUIT; {RUN} shields & wait", QUIT, *words) as run:
        run.send("handover")
        await_end_of_cmd(run)
        run.wait("the signal", lambda: signals(run))
        run.move_to(run.now + DRAIN_TIMEOUT - 1)
        run.settle()
        assert_saves(run, "QUIT", "stopped")


# ---- a program stops its own children ----

def pass_real_time(run):
    """The keeper looks at the processes that wait whenever it has been idle for 50 ms, and surveys them if one that matters has ended."""
    run.settle()
    time.sleep(0.2)


@pytest.mark.parametrize("kind", ["pool", "shields-pool"])
def test_a_task_of_the_program_finishes(kind):
    with script(f"{RUN} {kind}; :") as run:
        run.send("handover")
        await_end_of_cmd(run)
        run.wait("the signal", lambda: signals(run))
        run.move_to(run.now + DRAIN_TIMEOUT - STOP_TIMEOUT - 1)
        pass_real_time(run)
        assert_saves(run, "TERM", "stopped")


@pytest.mark.parametrize(("order", "lease", "delay"), [
    pytest.param("handover", None, DRAIN_TIMEOUT - STOP_TIMEOUT, id="handover"),
    pytest.param("loss", None, STOP_TIMEOUT // 2, id="loss"),
    pytest.param("handover", 2 * S + 150 * MS, S, id="lease"),
])
def test_the_child_of_a_wrapper_that_only_waits_gets_its_signal_before_the_kill(order, lease, delay):
    with script(f"{RUN} wrapper; :", lease=lease) as run:
        run.send(order)
        await_end_of_cmd(run)
        assert_signal_comes_at(run, run.now + delay)
        assert_saves(run, "TERM", "stopped")


def test_no_child_waits_after_a_crash():
    with script(f"{RUN} wrapper & {AFTER_READY}; exit 1") as run:
        run.hears("exited")
        run.wait("the signal", lambda: signals(run))


# ---- a filter ends with its input ----

@pytest.mark.parametrize("filter_", ["tee file", "cat | cat", "while read line; do sleep 0.1; echo $line; done"])
def test_a_filter_passes_the_last_words_on(filter_):
    with script(f"{RUN} | {filter_}") as run:
        run.send("handover")
        await_end_of_cmd(run)
        run.move_to(run.now + DRAIN_TIMEOUT - 1)
        pass_real_time(run)
        assert_saves(run, "TERM", "stopped")


def test_a_loop_whose_task_begins_later_gets_its_signal():
    with script(f"seq 9 | while read name; do : >ready; {AFTER_NEXT}; {RUN}; done; :") as run:
        run.send("handover")
        await_end_of_cmd(run)
        pass_real_time(run)  # otherwise the first look can find the task
        begin_next_step(run)
        run.wait("the signal", lambda: signals(run))
        assert_saves(run, "TERM", "stopped")


def test_the_keeper_seldom_scans_while_a_filter_waits():
    """The processes of both sides come and go."""
    with script(f"sh -c \"trap '{AFTER_GO}; exit' TERM; {IDLE}\" | {{ {AFTER_GO}; cat; }}") as run:
        run.send("handover")
        await_end_of_cmd(run)
        began, before = time.monotonic(), run.board.visits
        time.sleep(1)
        assert run.board.visits - before <= 4 * (time.monotonic() - began) + 4, "the keeper scans too often"
        (run.folder / "go").touch()
        run.hears("stopped")


@pytest.mark.parametrize(("ending", "delay", "outcome"), [("wait", 4 * S, "stopped"), (f"{AFTER_READY}; exit 1", 100 * MS, "ended")], ids=["stop", "crash"])
def test_a_program_that_only_looks_like_a_filter_gets_its_signal(ending, delay, outcome):
    with script(f"echo | (: >ready; exec sleep 600) & {ending}") as run:
        if outcome == "stopped":
            run.send("handover")
        await_end_of_cmd(run)

        def has_ended():
            run.move_to(run.now + delay // 2)
            pass_real_time(run)
            return outcome in run.heard()
        began = run.now
        run.wait("the end", has_ended)
        assert run.now - began >= delay
        assert "killed" not in run.heard()


# ---- new members of a group that has got the signal by --signal-group ----

IDLE = ": >ready; while :; do sleep 0.01; done"
AFTER_GO = "until [ -e go ]; do sleep 0.01; done"
AFTER_NEXT = "until [ -e next ]; do sleep 0.01; done"


def with_new_member(command=RUN, name="TERM"):
    """After the signal, CMD starts the command, and exits when that is ready."""
    return f"trap 'rm ready; {command} & {AFTER_READY}; exit' {name}; {IDLE}"


def begin_next_step(run):
    (run.folder / "ready").unlink()
    (run.folder / "next").touch()
    run.wait("the next step", (run.folder / "ready").exists)


def test_the_command_that_saves_finishes():
    with script(with_new_member(f"(: >ready; {AFTER_GO}; echo saved)"), "signal-group") as run:
        run.send("handover")
        await_end_of_cmd(run)
        run.move_to(run.now + STOP_TIMEOUT - 1)
        run.settle()
        (run.folder / "go").touch()
        run.hears("stopped")
        assert "saved" in run.log(), "the command that saves was stopped"


@pytest.mark.parametrize(("order", "lease", "delay"), [
    pytest.param("handover", None, STOP_TIMEOUT, id="handover"),
    pytest.param("loss", None, STOP_TIMEOUT // 2, id="loss"),
    pytest.param("handover", 2 * S + 150 * MS, S, id="lease"),
])
def test_a_process_that_began_after_the_signal_to_the_group_gets_its_own(order, lease, delay):
    with script(with_new_member(), "signal-group", lease=lease) as run:
        run.send(order)
        await_end_of_cmd(run)
        assert_signal_comes_at(run, run.now + delay)
        assert_saves(run, "TERM", "stopped")


@pytest.mark.parametrize("kind", ["member", "daemon"])
def test_the_next_step_of_a_new_member_gets_the_late_signal(kind):
    with script(with_new_member(f"(: >ready; {AFTER_NEXT}; {RUN} {kind}; :)"), "signal-group") as run:
        run.send("handover")
        await_end_of_cmd(run)
        begin_next_step(run)
        assert_signal_comes_at(run, run.now + STOP_TIMEOUT)
        assert_saves(run, "TERM", "stopped")


def test_an_old_member_gets_no_late_signal():
    with script(f"{RUN} & wait", "signal-group") as run:
        run.send("handover")
        await_end_of_cmd(run)
        run.wait("the signal", lambda: signals(run))
        run.move_to(run.now + DRAIN_TIMEOUT - 1)
        run.settle()
        assert_saves(run, "TERM", "stopped")


def test_the_command_by_which_a_daemon_saves_gets_no_late_signal():
    daemon = f"setsid sh -c \"trap '{AFTER_NEXT}; (: >ready; {AFTER_GO}; echo saved); exit' TERM; {IDLE}\""
    with script(f"(trap : TERM; {daemon} & {AFTER_GO}) & wait", "signal-group") as run:
        run.send("handover")
        await_end_of_cmd(run)
        begin_next_step(run)
        run.move_to(run.now + DRAIN_TIMEOUT - 1)
        run.settle()
        (run.folder / "go").touch()
        run.hears("stopped")
        assert "saved" in run.log(), "the command that saves was stopped"


def test_a_new_member_does_not_delay_the_kill_after_a_loss():
    with script(with_new_member(), "signal-group") as run:
        run.send("handover")
        await_end_of_cmd(run)
        run.send("loss")
        run.settle()
        run.move_to(run.now + STOP_TIMEOUT // 2)
        run.wait("the signal", lambda: signals(run))
        run.move_to(run.now + STOP_TIMEOUT // 2)
        run.hears("killed")


def test_a_new_member_does_not_delay_the_kill_after_a_forwarded_signal():
    with script(with_new_member(name="QUIT"), "signal-group", QUIT) as run:
        run.process.send_signal(signal.SIGQUIT)
        run.hears("exited")
        run.move_to(run.now + STOP_TIMEOUT // 2)
        run.wait("the signal", lambda: signals(run))
        run.move_to(run.now + STOP_TIMEOUT // 2)
        run.hears("ended")


# ---- helpers that ignore the stop signal ----

def with_helper(name):
    """The shell makes the helper ignore QUIT."""
    return f"trap 'exit 0' {name}; {RUN} helper & wait"


@pytest.mark.parametrize(("name", "words"), [("QUIT", (QUIT,)), ("WINCH", (WINCH,)), ("QUIT", (QUIT, "signal-group"))], ids=["quit", "winch", "signal_group"])
def test_a_helper_gets_term_after_the_stop_timeout(name, words):
    with script(with_helper(name), *words) as run:
        run.send("handover")
        await_end_of_cmd(run)
        assert_signal_comes_at(run, run.now + STOP_TIMEOUT)
        assert_saves(run, "TERM", "stopped")


@pytest.mark.parametrize(("order", "lease"), [("loss", None), ("handover", STOP_TIMEOUT + 150 * MS)], ids=["stop_timeout", "lease"])
def test_a_helper_gets_term_halfway_to_the_kill(order, lease):
    with script(with_helper("QUIT"), QUIT, lease=lease) as run:
        run.send(order)
        await_end_of_cmd(run)
        assert_signal_comes_at(run, run.now + STOP_TIMEOUT // 2)
        assert_saves(run, "TERM", "stopped")


def test_a_helper_that_ignores_term_too_keeps_the_drain_timeout():
    with script("trap 'exit 0' QUIT; (trap '' TERM; : >ready; exec sleep 600) & wait", QUIT) as run:
        run.send("handover")
        await_end_of_cmd(run)
        end = run.now + DRAIN_TIMEOUT
        run.move_to(end - 1)
        run.settle()
        assert len(tree_of(run.family["keeper"])) == 2, "the helper was killed early"
        run.move_to(end)
        run.hears("killed")


def test_a_renewal_does_not_delay_the_kill_after_a_crash():
    with script("(trap '' TERM; : >ready; exec sleep 600) & " + AFTER_READY) as run:
        run.hears("exited")
        run.send("deadline", run.now + 10 * 3600 * S)
        run.settle()
        run.move_to(run.now + STOP_TIMEOUT)
        run.hears("ended")


def test_a_long_stop_timeout_does_not_delay_the_kill_after_a_crash():
    with script(f"(trap '' TERM; : >ready; exec sleep 600) & {AFTER_READY}; exit 1", f"stop-timeout={600 * S}") as run:
        run.hears("exited")
        run.move_to(run.now + 4 * S)
        run.hears("ended")


# ---- jobs ----

@pytest.mark.parametrize("status", [0, 3])
def test_the_filter_of_a_job_finishes(status):
    with script(f"(: >ready; until [ -e go ]; do sleep 0.01; done; echo saved) & exit {status}", "once") as run:
        run.hears("exited")
        run.send("handover")
        run.move_to(run.now + DRAIN_TIMEOUT - 1)
        run.settle()
        (run.folder / "go").touch()
        run.hears("ended")
        assert_exits(run, status)
        assert run.log() == "saved\n", f"the filter was cut, or cron sends a mail: {run.log()!r}"


@pytest.mark.parametrize("status", [0, 3])
def test_the_cut_of_a_filter_is_logged_and_the_status_stays(status):
    with script(f": | (: >ready; exec sleep 600) & {AFTER_READY}; exit {status}", "once") as run:
        run.hears("exited")
        run.move_to(run.now + DRAIN_TIMEOUT)
        run.settle()
        run.move_to(run.now + STOP_TIMEOUT)
        run.hears("ended")
        assert_exits(run, status)
        assert run.log().count(f"{CUT} 25 s after its exit") == 1, f"the cut must be logged once: {run.log()!r}"


def assert_stop_begins_at(run, at):
    assert_signal_comes_at(run, at)
    run.wait("the warning", lambda: CUT in run.log())
    run.move_to(at + STOP_TIMEOUT - 1)
    run.settle()
    assert "ended" not in run.heard(), "the background process was killed early"
    run.move_to(at + STOP_TIMEOUT)
    run.hears("ended")


@pytest.mark.parametrize(("interval_s", "job_s", "wanted_s"), [
    pytest.param(0, 100, DRAIN_TIMEOUT // S, id="once"),
    pytest.param(300, 100, 100, id="half_the_rest"),
    pytest.param(300, 340, 130, id="after_a_skipped_run"),
    pytest.param(300, 298, STOP_TIMEOUT // S, id="at_least_the_stop_timeout"),
    pytest.param(1200, 0, 600, id="at_the_limit"),
    pytest.param(1202, 0, 600, id="above_the_limit"),
])
def test_the_time_to_finish(interval_s, job_s, wanted_s):
    with script(f"{RUN} & until [ -e exit ]; do sleep 0.01; done", "once", f"interval={interval_s * S}") as run:
        run.move_to(run.now + job_s * S)
        (run.folder / "exit").touch()
        run.hears("exited")
        assert_stop_begins_at(run, run.now + wanted_s * S)


@contextlib.contextmanager
def finishing(text=f"{RUN} & {AFTER_READY}"):
    """A daily job that has just exited."""
    with script(text, *DAILY) as run:
        run.hears("exited")
        yield run


def test_a_process_in_another_group_finishes_too():
    with finishing(f"timeout 600 sh -c '{RUN} & {AFTER_READY}'; :") as run:
        assert_stop_begins_at(run, run.now + 600 * S)


def test_a_handover_leaves_the_drain_timeout_to_finish():
    with finishing() as run:
        run.move_to(run.now + 60 * S)
        run.send("handover")
        run.settle()
        assert_stop_begins_at(run, run.now + DRAIN_TIMEOUT)


def test_term_leaves_the_stop_timeout_to_finish():
    with finishing() as run:
        run.signal_run(signal.SIGTERM)
        assert_stop_begins_at(run, run.now + STOP_TIMEOUT)


def test_term_ends_a_long_wait_at_once():
    with finishing() as run:
        run.move_to(run.now + 60 * S)
        run.signal_run(signal.SIGTERM)
        run.wait("the signal", lambda: signals(run))
        run.move_to(run.now + STOP_TIMEOUT - 1)
        run.settle()
        assert_saves(run, "TERM", "ended")


def test_a_background_process_does_not_outlast_the_lease():
    with finishing() as run:
        stop_at = run.now + 60 * S
        end = stop_at + 4 * S - 150 * MS
        run.send("deadline", stop_at + 4 * S, stop_at)
        run.settle()
        run.move_to(stop_at)
        run.settle()
        assert_signal_comes_at(run, (stop_at + end) // 2)
        run.move_to(end)
        run.hears("ended")


@pytest.mark.parametrize(("pipe", "steps", "status"), [
    pytest.param(": |", "loss cut", 75, id="cut"),
    pytest.param(": |", "kill", 75, id="killed"),
    pytest.param(": |", "loss", 0, id="ends_by_itself"),
    pytest.param(": |", "cut kill", 0, id="had_its_time"),
    pytest.param("", "loss cut", 0, id="stray"),
    pytest.param("", "kill", 0, id="killed_stray"),
])
def test_a_cut_after_a_loss_changes_the_status(pipe, steps, status):
    with finishing(f"{pipe} (trap '' TERM; {WORK}) & {AFTER_READY}") as run:
        for step in steps.split():
            if step != "cut":
                run.send(step, run.now + 4 * S)
            else:
                run.move_to(run.now + (2 if "loss" in steps else 600) * S)
                run.wait("the cut", lambda: CUT in run.log())
            run.settle()
        (run.folder / "go").touch()
        run.hears("ended")
        assert_exits(run, status)


@needs_root
def test_a_process_that_hides_its_input_may_be_a_filter():
    """As in a container, root lacks the capability to look into processes of other users."""
    job = f": | setpriv --reuid=43210 sh -c '{WORK}' & {AFTER_READY}"
    with script(job, *DAILY, prefix=("setpriv", "--bounding-set=-sys_ptrace")) as run:
        run.hears("exited")
        run.send("kill")
        run.hears("ended")
        assert_exits(run, 75)


def test_the_success_is_reported_when_only_stray_processes_are_left():
    with finishing(f"sleep 600 & : | {SLOW} & {AFTER_READY}") as run:
        run.move_to(run.now + 60 * S)
        run.settle()
        assert "filters-ended" not in run.heard(), "the filter still works"
        (run.folder / "go").touch()
        run.hears("filters-ended")
        run.settle()
        assert "filters-ended" not in run.heard(), "it is reported once"


def test_a_process_has_a_second_to_become_a_filter():
    with finishing() as run:
        run.move_to(run.now + S - 1)
        run.settle()
        assert "filters-ended" not in run.heard()
        run.move_to(run.now + 1)
        run.settle()
        run.hears("filters-ended")


def test_no_success_is_reported_for_a_job_that_has_failed():
    with finishing(f"{RUN} & {AFTER_READY}; exit 3") as run:
        run.move_to(run.now + 60 * S)
        run.settle()
        assert "filters-ended" not in run.heard()


@pytest.mark.parametrize("stop", ["term", "handover"])
@pytest.mark.parametrize(("text", "is_cut", "status"), [
    pytest.param(f": | {SLOW}", True, 75, id="filter"),
    pytest.param(f": | (trap '' TERM; {SLOW})", True, 75, id="killed_filter"),
    pytest.param(f": | {SLOW}", False, 0, id="finished_filter"),
    pytest.param(SLOW, True, 0, id="stray"),
])
def test_a_planned_stop_costs_the_success_only_if_it_cuts_a_filter(stop, text, is_cut, status):
    with finishing(f"{text} & {AFTER_READY}") as run:
        if stop == "term":
            run.signal_run(signal.SIGTERM)
        else:
            run.send(stop)
            run.settle()
        if is_cut:
            run.move_to(run.now + (STOP_TIMEOUT if stop == "term" else DRAIN_TIMEOUT))
            run.wait("the warning", lambda: CUT in run.log())
        else:
            (run.folder / "go").touch()
        if status:
            run.move_to(run.now + STOP_TIMEOUT)
        assert_run_ends(run, "ended", status)


def test_a_filter_that_ends_with_a_stray_process_is_not_cut():
    with finishing(f"sleep 600 | (: >ready; exec cat) & {AFTER_READY}") as run:
        run.move_to(run.now + 60 * S)
        run.signal_run(signal.SIGTERM)
        assert_run_ends(run, "ended", 0)


@pytest.mark.parametrize(("trap", "number", "is_asked", "status"), [
    pytest.param("", signal.SIGTERM, False, 75, id="term"),
    pytest.param("", signal.SIGKILL, False, 75, id="kill"),
    pytest.param("trap 'exit 1' TERM;", signal.SIGTERM, True, 75, id="handler"),
    pytest.param("trap 'exit 1' TERM;", signal.SIGTERM, False, 0, id="own_failure"),
])
def test_a_filter_that_another_process_stops_is_cut(trap, number, is_asked, status):
    with finishing(f": | ({trap} {WORK}) & echo $! >filter; {AFTER_READY}") as run:
        run.settle()
        if is_asked:
            run.signal_run(signal.SIGTERM)
        os.kill(int((run.folder / "filter").read_text()), number)
        assert_run_ends(run, "ended", status)


@pytest.mark.parametrize(("delay", "is_shutdown", "status"), [
    pytest.param(STOP_TIMEOUT - 1, False, 0, id="own"),
    pytest.param(STOP_TIMEOUT, False, 75, id="too_late"),
    pytest.param(0, True, 75, id="shutdown"),
])
def test_a_filter_that_cleans_up_after_the_term_of_its_job(delay, is_shutdown, status):
    """It then raises the signal again, as `timeout` does."""
    filter_ = f'sh -c "trap \': >got; {AFTER_GO}; trap - TERM; kill \\$\\$\' TERM; {IDLE}"'
    with finishing(f": | {filter_} & {AFTER_READY}; kill $!; {AFTER_SIGNAL}") as run:
        run.move_to(run.now + delay)
        if is_shutdown:
            os.kill(run.family["keeper"], signal.SIGTERM)
        (run.folder / "go").touch()
        assert_run_ends(run, "ended", status)


def test_a_pipeline_that_the_job_has_stopped_is_no_filter():
    """STOP keeps the signal pending until the job has exited."""
    stopped = "until grep -q stopped /proc/$!/status; do sleep 0.01; done"
    with finishing(f": | (: >ready; exec sleep 600) & echo $! >filter; {AFTER_READY}; kill -STOP $!; {stopped}; kill $!") as run:
        run.settle()
        with contextlib.suppress(ProcessLookupError):  # the kernel continues an orphaned process group
            os.kill(int((run.folder / "filter").read_text()), signal.SIGCONT)
        assert_run_ends(run, "ended", 0)


@pytest.mark.parametrize("trap", ["", "trap 'exit 0' TERM;"], ids=["plain", "handler"])
@pytest.mark.parametrize("is_cut", [False, True], ids=["finishes", "cut"])
def test_the_filter_of_an_evicted_job_has_the_rest_of_the_drain_timeout(trap, is_cut):
    with script(f"trap 'exit 0' TERM; : | ({trap} {WORK}; echo saved) & wait", "once") as run:
        cut_at = run.now + DRAIN_TIMEOUT - STOP_TIMEOUT
        run.signal_run(signal.SIGTERM)
        await_end_of_cmd(run)
        for now in (run.now, cut_at - 1):
            run.move_to(now)
            time.sleep(0.2)  # the keeper looks at the filter only when it is idle
        if is_cut:
            run.move_to(cut_at)
        else:
            (run.folder / "go").touch()
        assert_run_ends(run, "stopped", 75 if is_cut else 0)
        assert ("saved" in run.log()) != is_cut, f"the filter was cut early: {run.log()!r}"


def test_a_filter_in_another_session_finishes():
    """It closes its input before it has finished."""
    work = f": >ready; until [ -e close ]; do sleep 0.01; done; exec <&-; : >closed; {WORK}; echo saved"
    with finishing(f": | setsid sh -c '{work}' & {AFTER_READY}") as run:
        run.settle()
        (run.folder / "close").touch()
        run.wait("the closed input", (run.folder / "closed").exists)
        for now in (run.now, run.now + 599 * S):
            run.move_to(now)
            time.sleep(0.2)
        (run.folder / "go").touch()
        assert_run_ends(run, "ended", 0)
        assert run.log() == "saved\n", f"the filter was cut: {run.log()!r}"


def test_a_renewal_after_an_outage_leaves_the_drain_timeout_until_the_kill():
    with finishing() as run:
        run.send("loss", run.now + 4 * S)
        run.send("deadline", run.now + 60 * S)
        run.settle()
        assert_stop_begins_at(run, run.now + DRAIN_TIMEOUT - STOP_TIMEOUT)


def test_a_daemon_gets_none_of_the_time_to_finish():
    with finishing(f"{RUN} daemon & {AFTER_READY}; until [ -e finish ]; do sleep 0.01; done &") as run:
        (run.folder / "finish").touch()
        run.wait("the daemon alone", lambda: len(tree_of(run.family["keeper"])) == 2)
        run.settle()
        run.move_to(run.now + 2 * STOP_TIMEOUT)
        run.hears("ended")
        assert CUT not in run.log(), "no background process was cut"


def test_the_daemon_of_a_job_gets_one_signal_while_the_group_finishes():
    with script(f"{RUN} daemon & {AFTER_READY}; sleep 600 &", "once") as run:
        run.hears("exited")
        run.wait("the signal", lambda: signals(run))
        run.move_to(run.now + DRAIN_TIMEOUT)
        run.settle()
        assert_saves(run, "TERM", "ended")


@pytest.mark.parametrize(("text", "words"), [
    pytest.param(f"{RUN} daemon & {AFTER_READY}", ("once",), id="the_daemon_of_a_job"),
    pytest.param(f"{RUN} & {AFTER_READY}; kill -9 $$", ("once",), id="the_child_of_a_killed_job"),
    pytest.param(f"{RUN} & {AFTER_READY}", (), id="the_child_of_a_service"),
    pytest.param(f"{RUN} & {AFTER_READY}", ("signal-group",), id="a_group_that_has_got_no_signal"),
])
def test_no_time_to_finish_for(text, words):
    with script(text, *words) as run:
        run.hears("exited")
        run.wait("the signal", lambda: signals(run))
        run.send("handover")
        run.move_to(run.now + STOP_TIMEOUT)
        run.hears("ended")
        run.send("start", run.now + 15 * S, term=2)
        run.hears("stale")


def test_a_job_that_was_stopped_has_no_time_to_finish():
    with script(f"trap 'exit 0' TERM; {RUN} & wait", "once") as run:
        run.send("handover")
        await_end_of_cmd(run)
        assert_saves(run, "TERM", "stopped")


# ---- a job that exits with 0 after its stop signal ----

GIVES_UP = f"trap 'exit 0' TERM; {IDLE}"


@pytest.mark.parametrize(("text", "words", "status"), [
    pytest.param(GIVES_UP, DAILY, 75, id="gives_up"),
    pytest.param(f"trap : TERM; {WORK}", DAILY, 75, id="catches"),
    pytest.param(f"trap '' TERM; {WORK}", DAILY, 0, id="ignores"),
    pytest.param(f"trap '' TERM; {WORK}", (*DAILY, "signal-group"), 0, id="group_ignores"),
    pytest.param(f"trap '' TERM; {RUN}; :", (*DAILY, "signal-group"), 75, id="member_catches"),
    pytest.param(GIVES_UP, ("once",), 0, id="daemon"),
])
def test_only_a_job_that_ignores_its_stop_signal_succeeds(text, words, status):
    with script(text, *words) as run:
        run.signal_run(signal.SIGTERM)
        (run.folder / "go").touch()
        run.hears("stopped")
        assert_exits(run, status)


@pytest.mark.parametrize(("number", "status"), [pytest.param(signal.SIGQUIT, 75, id="stop_signal"), pytest.param(signal.SIGUSR1, 0, id="other")])
def test_a_job_that_exits_at_a_forwarded_signal(number, status):
    with script(f"trap 'exit 0' QUIT USR1; {IDLE}", *DAILY, QUIT) as run:
        run.process.send_signal(number)
        run.hears("ended")
        assert_exits(run, status)


def test_a_job_that_gives_up_at_a_shutdown_before_the_reaper_acts():
    with script(GIVES_UP, *DAILY) as run:
        for pid in (run.family["keeper"], int((run.folder / "cmd").read_text())):
            os.kill(pid, signal.SIGTERM)
        run.hears("ended")
        assert_exits(run, 75)


def test_a_job_that_is_asked_to_exit_before_it_begins_has_not_succeeded():
    """TERM comes in the first cleanup."""
    with Puppet(*DAILY, "cleans-as-leader", f"cleanup={WORK}") as run:
        run.send("start", run.now + 3600 * S, term=1)
        run.wait("the cleanup", (run.folder / "ready").exists)
        run.signal_run(signal.SIGTERM)
        (run.folder / "go").touch()
        run.hears("cleaned")
        assert_exits(run, 75)
