"""Each backstop kills the work in each phase of a run, with the other backstops taken away: docs/internals/supervisor.md#backstops.

One test runs the whole table. Add a backstop to BACKSTOPS, or a phase to PHASES.
"""
import os
import signal
from collections.abc import Callable
from typing import NamedTuple

import pytest
from e2e.puppet_world import CLEANUP_TIMEOUT, MS, PAUSE_LIMIT, STAMPER, WITH_CHILD, WITH_DAEMON, Puppet, S
from e2e.supervisor_deadlines import KEEPER_LEAD, ONLY_THE_TIMER, ONLY_THE_WATCHDOG, TIMER_LEAD
from e2e.supervisor_kills import NO_KERNEL, PATHS
from support.process import is_alive, signal_all, stat_of

# ---- the rows: each function returns in its phase, with work whose lease ends at `kill_at` ----

# CMD starts the worker and a helper that obeys TERM, and ends when the test says so.
LEAVES = ("sh", "-c", 'sleep 600 & echo $! >helper; "$@" & until [ -e exit ]; do sleep 0.01; done', "sh")
# CMD leaves its arguments in a file, and ends. The next cleanup executes them, and so takes the place of the worker.
DEFERS = ("sh", "-c", """printf "'%s' " "$@" >deferred""", "sh")
RUNS_DEFERRED = 'cleanup=test -e deferred || exit 0; mv deferred taken; eval "exec $(cat taken)"'
LEASE = 3 * S


class Limits(NamedTuple):
    """When the keeper and the kernel's timer kill, counted from the start of the run."""
    keeper: int
    timer: int


OF_LEASE = Limits(LEASE - KEEPER_LEAD, LEASE - TIMER_LEAD)
OF_PAUSE = Limits(PAUSE_LIMIT, PAUSE_LIMIT + 5 * S)
OF_CLEANUP = Limits(CLEANUP_TIMEOUT, CLEANUP_TIMEOUT + KEEPER_LEAD - TIMER_LEAD)


class Phase(NamedTuple):
    reach: Callable
    words: tuple = ()
    wrapper: tuple = ()  # of the worker
    limits: Limits = OF_LEASE
    assert_lives: Callable = Puppet.assert_works


def first_term(run, kill_at):
    run.lead(kill_at)


def second_term(run, kill_at):
    run.lead()
    run.send("kill")
    run.settle()
    run.move_to(run.now + MS)  # a scan belongs to the second round
    run.hears("killed")
    run.lead(kill_at)


def term_after_a_cleanup(run, kill_at):
    second_term(run, kill_at)
    assert (run.folder / "cleaned").exists(), "no cleanup has followed the first term"


def draining_after_term(run, kill_at):
    run.lead(kill_at)
    run.signal_run(signal.SIGTERM)
    run.hears("asked")


def paused(run, _):
    run.lead(run.now + 15 * S)  # longer than the time to stop, or the keeper would first freeze the work for a trial
    run.send("pause")
    run.hears("paused")
    run.settle()


def slow_cleanup(run, kill_at):
    run.lead(kill_at)
    run.settle()


def after_cmd(run, kill_at):
    run.lead(kill_at)
    (run.folder / "exit").touch()
    run.hears("exited")
    run.settle()


def after_the_late_signal(run, kill_at):
    after_cmd(run, kill_at)
    helper = int((run.folder / "helper").read_text())
    run.send("deadline", kill_at, kill_at - 2 * S)
    run.settle()
    run.move_to(kill_at - 2 * S)
    run.settle()
    assert is_alive(helper), "the signal has come early"
    run.move_to(kill_at - S)
    run.wait("the late signal", lambda: not is_alive(helper))
    run.settle()


PHASES = {
    "first_term": Phase(first_term),
    "second_term": Phase(second_term),
    "after_cleanup": Phase(term_after_a_cleanup, ("cleanup=test ! -e stamps || touch cleaned",)),
    "after_cmd": Phase(after_cmd, (), LEAVES),
    "after_job": Phase(after_cmd, ("once",), LEAVES),  # its process group waits for the late signal
    "after_late_signal": Phase(after_the_late_signal, ("once",), LEAVES),
    "draining_after_term": Phase(draining_after_term),
    "paused_by_ptrace": Phase(paused, ("pause",), (), OF_PAUSE, Puppet.assert_frozen),
    "paused_by_cgroup": Phase(paused, ("pause", "cgroup"), (), OF_PAUSE, Puppet.assert_frozen),
    "slow_cleanup": Phase(slow_cleanup, (RUNS_DEFERRED,), DEFERS, OF_CLEANUP),
}


# ---- the columns: each function causes an event that must kill the work ----

class Backstop(NamedTuple):
    cause: Callable
    words: tuple
    worker: tuple


def time_ends(run, phase):
    run.move_to(run.first_now + phase.limits.keeper - 1)
    run.settle()
    phase.assert_lives(run)
    run.move_to(run.now + 1)


def time_ends_while_keeper_hangs(run, phase):
    run.hang("reaper", "keeper")
    run.move_to(run.first_now + phase.limits.timer - 1)
    phase.assert_lives(run)
    run.move_to(run.now + 1)


def takeover(run, _):
    run.send("kill")
    run.settle()
    if "no-scan" not in run.words:
        run.move_to(run.now + MS)  # a scan belongs to the second round
    run.await_death()
    run.hears("ended" if (run.folder / "exit").exists() else "killed")


def keeper_dies(run, _):
    run.kill("keeper")


def keeper_dies_while_reaper_hangs(run, _):
    run.hang("reaper")
    run.kill("keeper")


def reaper_dies(run, _):
    run.kill("reaper")


def reaper_dies_while_keeper_hangs(run, _):
    run.hang("keeper")
    run.kill("reaper")


def both_die(run, _):
    run.hang("reaper")
    os.kill(run.family["elector"], signal.SIGSTOP)
    run.wait("the elector to stop", lambda: all(stat_of(int(thread)).state == "T" for thread in os.listdir(f"/proc/{run.family['elector']}/task")))
    run.kill("keeper", "reaper")
    signal_all([run.family["elector"]], signal.SIGCONT)


def by_each(name, cause, paths, *words):
    return {f"{name}_by_{path}": Backstop(cause, (*PATHS[path][0], *NO_KERNEL, *words), PATHS[path][1]) for path in paths}


BACKSTOPS = {
    "keeper": Backstop(time_ends, (), WITH_DAEMON),
    "timer": Backstop(time_ends_while_keeper_hangs, ONLY_THE_TIMER, STAMPER),
    "watchdog": Backstop(time_ends_while_keeper_hangs, ONLY_THE_WATCHDOG, WITH_DAEMON),
    "death_signal": Backstop(keeper_dies_while_reaper_hangs, ("no-watchdog", "no-tether"), STAMPER),
    "tether": Backstop(keeper_dies_while_reaper_hangs, ("no-watchdog", "no-death-signal"), WITH_CHILD),
    "keeper_without_reaper": Backstop(reaper_dies, ("no-watchdog", *NO_KERNEL), WITH_DAEMON),
    "watchdog_without_reaper": Backstop(reaper_dies_while_keeper_hangs, ("no-release-timeout", *NO_KERNEL), WITH_DAEMON),
    **by_each("takeover", takeover, PATHS),
    **by_each("reaper", keeper_dies, ("group", "cgroup", "lists", "scan"), "no-watchdog"),
    **by_each("watchdog", keeper_dies_while_reaper_hangs, ("group", "cgroup", "lists", "scan")),
    **by_each("lone_watchdog", both_die, ("group", "cgroup")),
}
# These end with CMD. Once the keeper has reaped CMD, it no longer kills the group, whose number could be reused.
NEED_CMD = ("death_signal", "takeover_by_child", "takeover_by_group")


def applies(row, column):
    spares_keeper = BACKSTOPS[column].cause in (takeover, reaper_dies, reaper_dies_while_keeper_hangs)
    if row == "paused_by_ptrace":  # traced work dies with the keeper, which would hide a broken backstop
        return column == "keeper" or (spares_keeper and not column.endswith("_by_cgroup"))
    if row == "paused_by_cgroup":  # cgroup.kill would hide the other ways to kill
        return "_by_" not in column or column.endswith("_by_cgroup")
    if row == "slow_cleanup":  # it must outlast these events, see supervisor_events.py
        return not spares_keeper
    return not (column in NEED_CMD and PHASES[row].wrapper == LEAVES)


@pytest.mark.parametrize(("phase", "backstop"), [
    pytest.param(phase, backstop, id=f"{row}-{column}")
    for row, phase in PHASES.items() for column, backstop in BACKSTOPS.items() if applies(row, column)])
def test_the_work_dies(phase, backstop):
    with Puppet(*phase.words, *backstop.words, worker=(*phase.wrapper, *backstop.worker)) as run:
        phase.reach(run, run.now + LEASE)
        phase.assert_lives(run)
        backstop.cause(run, phase)
        run.await_death()
