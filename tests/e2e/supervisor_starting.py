"""When a CMD that is starting gets its stop signal, and when it is killed. Unless a test moves the clock, no timeout helps."""
import contextlib
import signal
import time

import pytest
from e2e.puppet_world import DRAIN_TIMEOUT, MS, STAMPER, STOP_TIMEOUT, Puppet, S
from e2e.supervisor_deadlines import assert_dies_at
from support.process import is_alive

LIMIT, PROBE_GRACE = 600 * S, 7 * S  # the second is in supervisor_puppet.c
# The shell dies of the stop signal, but the stamper lives until the kill.
SCRIPT = "echo $$ >cmd; env -u LEASEHOLD_TURN_FD $0 stamps --ignore-term & until [ -e go ]; do sleep 0.01; done; "
HANDLES = "trap 'echo got TERM' TERM; while :; do sleep 0.01; done"


@contextlib.contextmanager
def starting(*words, before="", then=HANDLES, lease=None, stop_at=None):
    with Puppet(*words, f"start-limit={LIMIT}", worker=("sh", "-c", before + SCRIPT + then, STAMPER[0])) as run:
        run.start(lease and run.now + lease, run.now + stop_at if stop_at else 0)
        run.find_workers()
        run.cmd = int((run.folder / "cmd").read_text())
        yield run


def hand_over(run, order="handover"):
    run.send(order)
    run.hears("withheld")


def await_signal(run):
    run.wait("the death of CMD", lambda: not is_alive(run.cmd))
    run.settle()


def assert_signal_comes_at(run, at):
    run.move_to(at - 1)
    run.settle()
    time.sleep(0.1)
    assert is_alive(run.cmd), "the signal has come too early"
    run.move_to(at)
    await_signal(run)


# ---- a planned stop ----

@pytest.mark.parametrize(("order", "grace"), [("handover", DRAIN_TIMEOUT), ("probe-failed", PROBE_GRACE)], ids=["handover", "probe"])
def test_one_grace_period_before_the_signal_and_one_after_it(order, grace):
    with starting() as run:
        hand_over(run, order)
        assert_signal_comes_at(run, run.now + grace)
        assert_dies_at(run, run.now + grace)


def test_term_during_a_handover_begins_no_further_period():
    with starting() as run:
        hand_over(run)
        end = run.now + DRAIN_TIMEOUT
        run.move_to(run.now + S)
        run.signal_run(signal.SIGTERM)
        assert_signal_comes_at(run, end)


def test_the_signal_comes_with_the_handler():
    with starting() as run:
        run.signal_run(signal.SIGTERM)
        run.hears("withheld")
        run.move_to(run.now + S)
        (run.folder / "go").touch()
        run.wait("the signal", lambda: "got TERM" in run.log())
        assert_dies_at(run, run.now + DRAIN_TIMEOUT)
        assert run.log().count("got TERM") == 1


def test_the_signal_comes_with_a_passed_probe():
    with starting() as run:
        hand_over(run)
        run.send("has-started")
        await_signal(run)


def test_the_signal_comes_with_the_limit():
    with starting() as run:
        end = run.now + LIMIT
        run.move_to(end - S)
        hand_over(run)
        assert_signal_comes_at(run, end)


def test_what_cmd_leaves_behind_has_its_own_grace_period():
    with starting(then="exit") as run:
        hand_over(run)
        run.move_to(run.now + S)
        (run.folder / "go").touch()
        await_signal(run)
        assert_dies_at(run, run.now + DRAIN_TIMEOUT)


def test_kill_also_reaches_pid_1():
    with starting("stop-signal=9") as run:
        run.send("handover")
        run.hears("stopped")


@pytest.mark.parametrize("action", [":", "''"], ids=["trap", "ignored"])
def test_a_signal_that_does_not_kill_comes_at_once(action):
    with starting(before=f"trap {action} TERM; ") as run:
        run.send("handover")
        run.settle()
        assert_dies_at(run, run.now + DRAIN_TIMEOUT)


def test_the_probe_of_an_earlier_term_does_not_count():
    with starting() as run:
        run.send("has-started", term=run.term - 1)
        hand_over(run)


@pytest.mark.parametrize("has_turn", [False, True], ids=["standby", "unread_turn"])
def test_a_warm_program_has_not_begun_before_it_reads_its_turn(has_turn):
    with starting("warm", before="echo >/dev/fd/$LEASEHOLD_PREPARED_FD; ") as run:
        if has_turn:
            run.send("turn", run.now + 3600 * S, 0, run.now + S)
            run.hears("started")
        run.send("handover")
        await_signal(run)


def test_the_limit_of_a_warm_program_begins_with_its_turn():
    before = "echo >/dev/fd/$LEASEHOLD_PREPARED_FD; head -n1 /dev/fd/$LEASEHOLD_TURN_FD & "
    with starting("warm", before=before) as run:
        run.move_to(run.now + LIMIT)
        run.send("turn", run.now + 3600 * S, 0, run.now + S)
        run.hears("turn-read")
        hand_over(run)


# ---- with a hook ----

def test_the_hook_counts_against_the_first_period():
    with starting("hook=echo hooking; exec sleep 600") as run:
        run.send("handover")
        run.wait("the hook", lambda: "hooking" in run.log())
        run.hears("withheld")
        assert_signal_comes_at(run, run.now + DRAIN_TIMEOUT)
        assert_dies_at(run, run.now + DRAIN_TIMEOUT)


HANGING_HOOK = "hook=trap '' TERM; echo $$ >hook; echo hooking; exec sleep 600"


@pytest.mark.parametrize("cause", ["loss", "end_of_term", "dead_elector"])
def test_the_hook_precedes_an_unplanned_signal(cause):
    with starting(HANGING_HOOK, stop_at=cause == "end_of_term" and S) as run:
        if cause == "loss":
            run.send("loss")
        elif cause == "end_of_term":
            run.move_to(run.now + S)
        else:
            run.kill("elector")
        run.wait("the hook", lambda: "hooking" in run.log())
        assert is_alive(run.cmd), "the signal has come before the hook"
        run.move_to(run.now + STOP_TIMEOUT)
        run.wait("the death of CMD", lambda: not is_alive(run.cmd))


@pytest.mark.parametrize("count", [8, 9], ids=["at_the_limit", "above_the_limit"])
def test_the_keeper_holds_only_some_signals_of_the_hook(count):
    read = "until grep -q 'ShdPnd:.0*$' /proc/$(cat run)/status; do sleep 0.01; done"
    hook = f"hook=for i in $(seq {count}); do kill -USR1 $(cat run); {read}; done; echo sent; exec sleep 600"
    with starting(hook, before="trap 'echo got USR1' USR1; trap : TERM; ") as run:
        (run.folder / "run").write_text(str(run.family["reaper"]))
        run.send("handover")
        run.wait("the hook", lambda: "sent" in run.log())
        if count == 8:
            time.sleep(0.1)
            assert "got USR1" not in run.log(), "the signal was not held"
            run.signal_run(signal.SIGWINCH)
            run.move_to(run.now + 100 * MS)
        run.wait("the signal", lambda: "got USR1" in run.log())


def test_term_ends_the_wait_for_the_hook():
    with starting(HANGING_HOOK, before="trap 'echo got TERM' TERM; ") as run:
        run.send("handover")
        run.wait("the hook", lambda: "hooking" in run.log())
        run.signal_run(signal.SIGTERM)
        run.wait("the signal", lambda: "got TERM" in run.log())


def test_worker_and_hook_end_with_the_lease():
    with starting(HANGING_HOOK, before="trap 'echo got TERM' TERM; ", lease=10 * S) as run:
        kill_at = run.now + 10 * S
        run.send("handover")
        run.wait("the hook", lambda: "hooking" in run.log())
        run.move_to(kill_at - STOP_TIMEOUT)
        run.wait("the signal", lambda: "got TERM" in run.log())
        assert_dies_at(run, kill_at - 150 * MS)
        run.wait("the death of the hook", lambda: not is_alive(int((run.folder / "hook").read_text())))


def test_the_signal_of_a_hook_does_not_cut_the_start():
    with starting("hook=kill $(cat run); echo sent; exec sleep 600") as run:
        (run.folder / "run").write_text(str(run.family["reaper"]))
        run.send("handover")
        run.wait("the hook", lambda: "sent" in run.log())
        run.signal_run(signal.SIGWINCH)
        run.move_to(run.now + S)  # the keeper holds the signal for a moment
        run.settle()
        time.sleep(0.1)
        assert is_alive(run.cmd), "the hook's signal has killed the worker"


# ---- an outage ----

@pytest.mark.parametrize("is_withheld", [False, True], ids=["running", "withheld"])
def test_a_loss_sends_the_signal_at_once(is_withheld):
    with starting() as run:
        if is_withheld:
            hand_over(run)
        run.send("loss")
        await_signal(run)
        assert_dies_at(run, run.now + STOP_TIMEOUT)


def test_the_end_of_the_term_sends_the_signal_without_the_elector():
    with starting(lease=8 * S, stop_at=5 * S) as run:
        began = run.now
        hand_over(run)
        assert_signal_comes_at(run, began + 5 * S)
        assert_dies_at(run, began + 8 * S - 150 * MS)


def test_the_death_of_the_elector_sends_the_signal():
    with starting() as run:
        hand_over(run)
        run.kill("elector")
        run.wait("the death of CMD", lambda: not is_alive(run.cmd))


@pytest.mark.parametrize("lease", [DRAIN_TIMEOUT - S, DRAIN_TIMEOUT + S], ids=["first", "second"])
def test_no_period_outlasts_the_lease(lease):
    with starting(lease=lease) as run:
        end = run.now + lease - 150 * MS
        hand_over(run)
        assert_dies_at(run, end)
