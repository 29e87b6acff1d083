"""Each way in which work begins or continues sets all of its deadlines: docs/internals/supervisor.md#backstops.

The elector never renews afterwards, since a renewal would hide a deadline that is missing.
"""
import resource

import pytest
from e2e.puppet_world import CLEANUP_TIMEOUT, DRAIN_TIMEOUT, MS, PAUSE_LIMIT, STAMPER, STOP_TIMEOUT, WITH_DAEMON, Puppet, S
from support.process import stat_of

KEEPER_LEAD, TIMER_LEAD, FREEZE_ADVANCE = 150 * MS, 75 * MS, 75 * MS
NO_DEADLINE = 2**61 - 1
ONLY_THE_TIMER = ("no-watchdog",)
ONLY_THE_WATCHDOG = ("no-timer", "no-death-signal", "no-tether")
OBEYS = STAMPER[:-1]


def by_start(run, kill_at, stop_at):
    run.lead(kill_at, stop_at)


def by_second_term(run, kill_at, stop_at):
    run.lead()
    run.send("kill")
    run.hears("killed")
    run.lead(kill_at, stop_at)


def by_next_keeper(run, kill_at, stop_at):
    """The first keeper ends in order, after the death of its elector."""
    run.hears("ready")
    run.kill("elector")
    run.hears("ready")
    run.find_family()
    run.lead(kill_at, stop_at)


def by_turn(run, kill_at, stop_at):
    run.start(NO_DEADLINE)
    run.send("turn", kill_at, stop_at, run.now)
    run.hears("started")
    run.find_workers()


def by_renewal(run, kill_at, stop_at):
    run.lead(run.now + S, run.now + S // 2)
    run.send("deadline", kill_at, stop_at)
    run.settle()


def by_resume(run, kill_at, stop_at):
    run.lead(run.now + 10 * S)
    run.send("pause")
    run.hears("paused")
    run.send("resume", kill_at + FREEZE_ADVANCE, stop_at or kill_at - KEEPER_LEAD)
    run.settle()


def by_handover(run, kill_at, _):
    run.lead()
    run.send("handover", kill_at)
    run.settle()


def by_late_renewal(run, kill_at, _):
    """The server is back while the worker stops."""
    run.lead(run.now + S)
    run.send("loss")
    run.send("deadline", kill_at, run.now)
    run.settle()


BEGINNINGS = {
    "start": (by_start, ()),
    "second_term": (by_second_term, ()),
    "next_keeper": (by_next_keeper, ()),
    "start_outside": (by_start, ("dead-in-cgroup",)),
    "turn": (by_turn, ("warm",)),
    "renewal": (by_renewal, ()),
    "resume": (by_resume, ("pause",)),
    "handover": (by_handover, ()),
    "late_renewal": (by_late_renewal, ()),
}


def each(*names):
    return pytest.mark.parametrize(("begin", "words"), [pytest.param(*BEGINNINGS[name], id=name) for name in names or BEGINNINGS])


def assert_dies_at(run, at):
    """By the keeper. Only its own alarm wakes it."""
    run.move_to(at - 1)
    run.settle()
    run.assert_works()
    run.move_to(at)
    run.await_death()


def assert_dies_without_keeper_at(run, at):
    run.hang("reaper", "keeper")
    run.move_to(at - 1)
    run.assert_works()
    run.move_to(at)
    run.await_death()


@each("start", "second_term", "next_keeper", "start_outside", "turn", "renewal")
def test_the_keeper_sends_the_stop_signal(begin, words):
    with Puppet(*words, worker=OBEYS) as run:
        stop_at = run.now + 11 * S
        begin(run, stop_at + STOP_TIMEOUT, stop_at)
        assert_dies_at(run, stop_at)
        run.hears("overdue")


@each("start", "renewal", "resume")
def test_the_keeper_pauses(begin, words):
    with Puppet("pause", *words) as run:
        stop_at = run.now + 14 * S
        begin(run, stop_at + S, stop_at)
        run.move_to(stop_at - 1)
        run.settle()
        run.assert_works()
        run.move_to(stop_at)
        run.hears("paused")
        run.assert_frozen()


@each()
def test_the_keeper_kills(begin, words):
    with Puppet(*words, worker=WITH_DAEMON) as run:
        kill_at = run.now + 3 * S
        begin(run, kill_at, 0)
        assert_dies_at(run, kill_at - KEEPER_LEAD)


@each()
def test_the_timer_kills(begin, words):
    with Puppet(*words, *ONLY_THE_TIMER) as run:
        kill_at = run.now + 3 * S
        begin(run, kill_at, 0)
        assert_dies_without_keeper_at(run, kill_at - TIMER_LEAD)


@each()
def test_the_watchdog_kills(begin, words):
    with Puppet(*words, *ONLY_THE_WATCHDOG, worker=WITH_DAEMON) as run:
        kill_at = run.now + 3 * S
        begin(run, kill_at, 0)
        assert_dies_without_keeper_at(run, kill_at - TIMER_LEAD)


def test_the_watchdog_kills_the_keeper_before_it_searches():
    """Or a keeper that wakes would take the end of CMD for the end of the run."""
    with Puppet(*ONLY_THE_WATCHDOG, "no-lists", "no-scan") as run:
        run.lead(run.now + 3 * S)
        run.hang("reaper", "keeper")
        run.move_to(run.now + 3 * S)
        run.wait("the death of the keeper", lambda: not run.lives("keeper"))


@pytest.mark.parametrize(("order", "time_to_stop"), [("loss", STOP_TIMEOUT), ("handover", DRAIN_TIMEOUT)], ids=["loss", "handover"])
def test_the_time_to_stop_ends(order, time_to_stop):
    with Puppet() as run:
        run.lead()
        run.send(order)
        run.settle()
        assert_dies_at(run, run.now + time_to_stop)
        run.hears("killed")


@pytest.mark.parametrize(("lease", "time_to_stop"), [(60 * S, 20 * S), (10 * S, 10 * S - KEEPER_LEAD)], ids=["long_lease", "short_lease"])
def test_without_its_elector_the_worker_has_the_time_of_an_outage(lease, time_to_stop):
    with Puppet(f"outage-timeout={20 * S}", worker=("sh", "-c", "trap 'echo got TERM' TERM; $0 stamps --ignore-term & wait; wait", STAMPER[0])) as run:
        run.lead(run.now + lease)
        end = run.now + time_to_stop
        run.kill("elector")
        run.wait("the signal", lambda: "got TERM" in run.log())
        run.move_to(end - 1)
        run.wait("the keeper to sleep", lambda: (stat := stat_of(run.family["keeper"])) is None or stat.state == "S")
        run.assert_works()
        run.move_to(end)
        run.await_death()


@pytest.mark.parametrize("handover_s", [0, 2], ids=["outage", "handover_and_outage"])
def test_renewals_give_a_stop_the_drain_timeout(handover_s):
    """It counts from the stop signal. Each renewal repeats the end of the term, which must not shorten the time again."""
    with Puppet() as run:
        signalled_at, stop_at = run.now, run.now + handover_s * S
        run.lead(stop_at + STOP_TIMEOUT)
        if handover_s:
            run.send("handover")
            run.settle()
            run.move_to(stop_at)
        run.send("loss")
        run.settle()
        for lease_s in (60, 61):
            run.move_to(run.now + S)
            run.send("deadline", run.now + lease_s * S, stop_at)
            run.settle()
        assert_dies_at(run, signalled_at + DRAIN_TIMEOUT)


def test_no_timer_outlasts_its_term():
    with Puppet() as run:
        run.lead(run.now + 15 * S)
        run.send("kill")
        run.hears("killed")
        run.move_to(run.now + 60 * S)
        run.lead()
        assert run.lives("keeper"), "the timer has killed a keeper without work"


# ---- work that must not begin ----

def test_a_late_turn_is_not_given():
    with Puppet("warm") as run:
        run.start(NO_DEADLINE)
        run.send("turn", run.now + 15 * S, run.now + 11 * S, run.now - 1)
        run.hears("late")
        run.move_to(run.now + 60 * S)
        run.settle()
        assert not run.stamps(), "the program works"
        run.send("turn", run.now + 15 * S, run.now + 11 * S, run.now)
        run.find_workers()


def test_a_late_resume_thaws_nothing():
    with Puppet("pause") as run:
        run.lead()
        run.send("pause")
        run.hears("paused")
        run.send("resume", run.now + S, run.now)
        run.settle()
        assert "paused" in run.heard() and "thawed" not in run.heard(), f"the keeper has not refused: {run.heard()}"
        run.assert_frozen()


@pytest.mark.parametrize("order", ["loss", "kill"])
def test_a_term_that_was_ended_does_not_start(order):
    with Puppet() as run:
        run.send(order, term=1)
        run.send("start", run.now + 15 * S, term=1)
        run.hears("stale")


def test_a_term_that_has_run_does_not_start_again():
    with Puppet(worker=OBEYS) as run:
        run.lead(run.now + 15 * S, run.now + S)
        run.move_to(run.now + S)
        run.hears("overdue")
        run.send("start", run.now + 15 * S)
        run.hears("stale")


def test_nothing_starts_if_the_timer_cannot_be_armed():
    with Puppet("timer-fails") as run:
        run.send("start", run.now + 15 * S, term=1)
        run.hears("error")
        assert not run.stamps(), "the worker has run"


def test_nothing_starts_if_the_timer_cannot_be_created():
    with Puppet(before_exec=lambda: resource.setrlimit(resource.RLIMIT_SIGPENDING, (0, 0))) as run:
        run.wait("the end of the run", lambda: run.process.poll() == 125)
        assert "ulimit -i" in run.log(), run.log()


# ---- the timer while the keeper kills or freezes ----

def test_the_timer_ends_a_keeper_that_hangs_after_its_first_search():
    with Puppet("no-lists", "hangs-in-scan", worker=WITH_DAEMON) as run:
        kill_at = run.now + 15 * S
        run.lead(kill_at)
        handled = run.board.signals_handled
        run.move_to(kill_at - KEEPER_LEAD)
        run.wait("the scan", lambda: run.board.signals_handled == handled + 2)
        run.move_to(kill_at - 1)
        assert run.lives("keeper"), "the keeper had no time to kill the rest"
        run.move_to(kill_at)
        run.await_death()


@pytest.mark.parametrize(("search_ms", "answer"), [(2000, "overdue"), (12000, "ready")], ids=["long", "endless"])
def test_the_timer_waits_for_a_search_up_to_ten_seconds(search_ms, answer):
    with Puppet(f"search-ms={search_ms}") as run:
        run.hears("ready")
        run.lead(run.now + 15 * S)
        run.move_to(run.now + 15 * S - KEEPER_LEAD)
        run.hears(answer)


def test_the_timer_stays_armed_until_the_work_is_frozen():
    with Puppet("pause", "hangs-in-freeze", *ONLY_THE_TIMER) as run:
        kill_at = run.now + 15 * S
        run.lead(kill_at)
        run.send("pause")
        run.wait("the freeze", lambda: run.board.signals_handled)
        assert_dies_without_keeper_at(run, kill_at - FREEZE_ADVANCE - TIMER_LEAD)


@pytest.mark.parametrize(("hanging", "delay"), [((), 0), (("reaper", "keeper"), 5 * S)], ids=["keeper", "timer"])
def test_a_pause_has_a_limit(hanging, delay):
    with Puppet("pause", *ONLY_THE_TIMER) as run:
        run.lead(run.now + 15 * S)
        run.send("pause")
        run.hears("paused")
        run.settle()
        run.hang(*hanging)
        end = run.now + PAUSE_LIMIT + delay
        run.move_to(end - 1)
        run.assert_frozen()
        run.move_to(end)
        run.await_death()


# ---- the command of --cleanup ----

# It runs before the first campaign, too.
CLEANUP = f"cleanup=test ! -e ended || exec {STAMPER[0]} stamps --ignore-term --children 1"


def clean_up(run):
    run.start()
    run.find_workers(2)
    run.settle()
    assert "ended" not in run.heard(), "the lease is released while the cleanup runs"


def test_the_keeper_ends_a_cleanup():
    with Puppet(CLEANUP, worker=("touch", "ended")) as run:
        clean_up(run)
        run.send("deadline", run.now + 60 * S)
        run.settle()
        assert_dies_at(run, run.now + CLEANUP_TIMEOUT)
        run.hears("ended")


def test_the_timer_ends_a_cleanup():
    with Puppet(CLEANUP, *ONLY_THE_TIMER, worker=("touch", "ended")) as run:
        clean_up(run)
        run.send("deadline", run.now + 60 * S)
        run.settle()
        assert_dies_without_keeper_at(run, run.now + CLEANUP_TIMEOUT + KEEPER_LEAD - TIMER_LEAD)


def test_a_cleanup_follows_a_dead_keeper():
    with Puppet("cleanup=test ! -e stamps || touch cleaned") as run:
        run.lead()
        run.kill("keeper")
        run.wait("the cleanup", (run.folder / "cleaned").exists)
