"""What signals, orders and the death of a process must not change: a deadline, a pause, and the time of a cleanup."""
import signal
import time

import pytest
from e2e.puppet_world import CLEANUP_TIMEOUT, DRAIN_TIMEOUT, STOP_TIMEOUT, WITH_CHILD, Puppet, S
from e2e.supervisor_deadlines import CLEANUP, KEEPER_LEAD, ONLY_THE_TIMER, TIMER_LEAD, assert_dies_at, assert_dies_without_keeper_at, clean_up
from support.process import stat_of

DEAF = ("sh", "-c", """trap '' HUP QUIT USR1 USR2; exec "$@" """, "sh", *WITH_CHILD)


# ---- the events: each function returns when the keeper has handled its event ----

def signals(*numbers):
    def send(run):
        for number in numbers:
            run.signal_run(number)
    return send


def order(kind):
    def send(run):
        run.send(kind)
        run.settle()
    return send


def renewal(run):
    run.send("deadline", run.now + 60 * S, run.now + 56 * S)
    run.settle()


def second_sigterm(run):
    run.signal_run(signal.SIGTERM)
    run.move_to(run.now + S)  # or the reaper takes both for one
    run.signal_run(signal.SIGTERM)


def elector_dies(run):
    run.kill("elector")
    run.wait("the end of all its threads", lambda: stat_of(run.family["elector"]) is None)
    run.wait("the keeper to sleep", lambda: (stat := stat_of(run.family["keeper"])) is None or stat.state == "S")


def reaper_dies(run):
    run.kill("reaper")
    run.settle()
    time.sleep(1)  # time for a watchdog that kills: it first waits 200 ms of real time


EVENTS = {
    "other_signals": signals(signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2, signal.SIGWINCH, signal.SIGCONT),
    "sigquit": signals(signal.SIGQUIT),
    "sigint": signals(signal.SIGINT),
    "sigterm": signals(signal.SIGTERM),
    "second_sigterm": second_sigterm,
    "renewal": renewal,
    "pause": order("pause"),
    "handover": order("handover"),
    "loss": order("loss"),
    "takeover": order("kill"),
    "dead_elector": elector_dies,
    "dead_reaper": reaper_dies,
}
STOPS = ("sigquit", "sigint", "sigterm", "handover", "loss", "dead_elector")


def each(*names):
    return pytest.mark.parametrize("event", [pytest.param(EVENTS[name], id=name) for name in names or EVENTS])


def assert_works_until(run, end):
    """Unlike assert_dies_at(), this needs no elector."""
    run.move_to(end - 1)
    run.assert_works()
    run.move_to(end)
    run.await_death()


# ---- a worker that runs or drains ----

@each("other_signals", *STOPS)
def test_the_keeper_keeps_its_deadline_after(event):
    with Puppet(worker=DEAF) as run:
        kill_at = run.now + 3 * S
        run.lead(kill_at)
        event(run)
        assert_works_until(run, kill_at - KEEPER_LEAD)


@each("other_signals", *STOPS)
def test_the_timer_keeps_its_deadline_after(event):
    with Puppet(*ONLY_THE_TIMER, worker=DEAF) as run:
        kill_at = run.now + 3 * S
        run.lead(kill_at)
        event(run)
        assert_dies_without_keeper_at(run, kill_at - TIMER_LEAD)


@each("sigterm", "handover")
def test_a_renewal_gives_the_whole_time_to_drain_after(event):
    with Puppet() as run:
        run.lead(run.now + 15 * S, run.now + 11 * S)
        event(run)
        renewal(run)
        assert_dies_at(run, run.now + DRAIN_TIMEOUT)


@each("sigterm", "handover")
def test_the_renew_deadline_shortens_the_drain_after(event):
    with Puppet() as run:
        stop_at = run.now + S
        run.lead(stop_at=stop_at)
        event(run)
        run.move_to(stop_at)
        run.settle()
        assert_dies_at(run, stop_at + STOP_TIMEOUT)


# ---- a paused worker ----

@pytest.fixture(params=[(), ("cgroup",)], ids=["ptrace", "cgroup"])
def paused(request):
    """Its lease has expired, so another candidate may work."""
    with Puppet("pause", *request.param, worker=DEAF) as run:
        run.lead(run.now + 15 * S)
        run.send("pause")
        run.hears("paused")
        run.move_to(run.now + 60 * S)
        yield run


@each("other_signals", "renewal", "pause")
def test_paused_work_stays_frozen(paused, event):
    event(paused)
    assert "thawed" not in paused.heard(), "the keeper has thawed work that has no lease"
    paused.assert_frozen()

    paused.send("resume", paused.now + 15 * S, paused.now + 14 * S)
    paused.assert_works()


@each(*STOPS, "takeover")
def test_paused_work_dies_frozen(paused, event):
    before = paused.stamps()
    event(paused)
    paused.await_death()
    assert paused.stamps() == before, "the work has run without a lease"


# ---- a slow cleanup ----

def clean_up_between_terms(run):
    run.start()
    (run.folder / "ended").touch()
    run.send("handover")
    run.find_workers(2)


@each()
@pytest.mark.parametrize(("begin", "worker"), [(clean_up, ("touch", "ended")), (clean_up_between_terms, ("sleep", "600"))], ids=["last", "between_terms"])
def test_a_cleanup_keeps_its_time(begin, worker, event):
    with Puppet(CLEANUP, "no-release-timeout", worker=worker) as run:
        end = run.now + CLEANUP_TIMEOUT
        begin(run)
        event(run)
        assert_works_until(run, end)
