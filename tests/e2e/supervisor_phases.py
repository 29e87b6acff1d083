"""Each backstop kills the work in each phase of a run, with the other backstops taken away: docs/internals/supervisor.md#backstops.

One test runs the whole table. Add a backstop to BACKSTOPS, or a phase to PHASES.
"""
import os
import signal
from collections.abc import Callable
from typing import NamedTuple

import pytest
from e2e.puppet_world import MS, STAMPER, WITH_CHILD, WITH_DAEMON, Puppet, S
from e2e.supervisor_deadlines import KEEPER_LEAD, ONLY_THE_TIMER, ONLY_THE_WATCHDOG, TIMER_LEAD, assert_dies_at, assert_dies_without_keeper_at
from e2e.supervisor_kills import NO_KERNEL, PATHS
from support.process import is_alive, signal_all, stat_of

# ---- the rows: each function returns in its phase, with work whose lease ends at `kill_at` ----

# CMD starts the worker and a helper that obeys TERM, and ends when the test says so.
LEAVES = ("sh", "-c", 'sleep 600 & echo $! >helper; "$@" & until [ -e exit ]; do sleep 0.01; done', "sh")


class Phase(NamedTuple):
    reach: Callable
    words: tuple = ()
    wrapper: tuple = ()  # of the worker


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


def after_cmd(run, kill_at):
    run.lead(kill_at)
    (run.folder / "exit").touch()
    run.hears("exited")
    run.settle()


def after_the_late_signal(run, kill_at):
    after_cmd(run, kill_at)
    helper = int((run.folder / "helper").read_text())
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
}


# ---- the columns: each function causes an event that must kill the work ----

class Backstop(NamedTuple):
    cause: Callable
    words: tuple
    worker: tuple


def lease_ends(run, kill_at):
    assert_dies_at(run, kill_at - KEEPER_LEAD)


def lease_ends_while_keeper_hangs(run, kill_at):
    assert_dies_without_keeper_at(run, kill_at - TIMER_LEAD)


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
    "keeper": Backstop(lease_ends, (), WITH_DAEMON),
    "timer": Backstop(lease_ends_while_keeper_hangs, ONLY_THE_TIMER, STAMPER),
    "watchdog": Backstop(lease_ends_while_keeper_hangs, ONLY_THE_WATCHDOG, WITH_DAEMON),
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


@pytest.mark.parametrize(("phase", "backstop"), [
    pytest.param(phase, backstop, id=f"{row}-{column}")
    for row, phase in PHASES.items() for column, backstop in BACKSTOPS.items() if not (column in NEED_CMD and phase.wrapper == LEAVES)])
def test_the_work_dies(phase, backstop):
    with Puppet(*phase.words, *backstop.words, worker=(*phase.wrapper, *backstop.worker)) as run:
        kill_at = run.now + 3 * S
        phase.reach(run, kill_at)
        run.assert_works()
        backstop.cause(run, kill_at)
        run.await_death()
