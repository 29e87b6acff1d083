"""Each means to kill or freeze the work, with all others taken away: docs/internals/supervisor.md.

supervisor_phases.py has the backstops that must work in each phase of a run.
"""
import contextlib
import errno
import os
import signal
import subprocess
import sys
import time

import pytest
from e2e.puppet_world import STAMPER, STOP_TIMEOUT, WAIT_S, WITH_CHILD, WITH_DAEMON, Puppet, S, needs_root, real_now
from support.process import alone, is_alive, name_of, signal_all, status_of, tree_of
from support.seccomp import ERRNO, forbid

NO_KERNEL = ("no-death-signal", "no-tether")
# Each way to kill: the words that leave only this one, and a worker that it must reach.
PATHS = {
    "child": (("no-group-kill", "no-lists", "no-scan"), STAMPER),
    "group": (("no-child-kill", "no-lists", "no-scan"), WITH_CHILD),
    "cgroup": (("no-child-kill", "no-group-kill", "no-lists", "no-scan", "cgroup"), WITH_DAEMON),
    "lists": (("no-child-kill", "no-group-kill", "no-scan"), WITH_DAEMON),
    "scan": (("no-child-kill", "no-group-kill", "no-lists"), WITH_DAEMON),
}


def refusing(call, error=errno.EPERM):
    return forbid(call, action=ERRNO | error)


# ---- the kernel, when the keeper dies ----

@pytest.mark.parametrize("words", [pytest.param((), id="own_user"), pytest.param(("run-as=65534:65534",), id="run_as", marks=needs_root)])
def test_the_death_signal_kills_cmd(words):
    with Puppet("no-watchdog", "no-tether", *words) as run:
        run.lead()
        run.hang("reaper")
        run.kill("keeper")
        run.await_death()


def test_cmd_of_a_dead_keeper_is_not_executed():
    with Puppet("orphan-at-birth", "no-watchdog", "no-tether") as run:
        run.hang("reaper")
        run.send("start", run.now + 15 * S, term=1)
        run.wait("the death of the keeper", lambda: not run.lives("keeper"))
        run.wait("the end of its child", lambda: run.stamps() or set(tree_of(run.family["reaper"])) <= set(run.family.values()))
        assert not run.stamps(), "the worker runs without a keeper"


def test_work_that_ptrace_has_frozen_dies_with_the_keeper():
    with Puppet("pause", "no-watchdog", *NO_KERNEL, worker=WITH_DAEMON) as run:
        run.lead()
        run.send("pause")
        run.hears("paused")
        run.hang("reaper")
        run.kill("keeper")
        run.await_death()


def test_cmd_gains_no_privileges():
    with Puppet() as run:
        run.lead()
        assert status_of(run.workers[0])["NoNewPrivs"] == "1", "a set-user-ID program would lose its parent-death signal"


# ---- the keeper ----

def test_without_lists_of_children_the_first_round_scans():
    with Puppet("lists-are-missing", "no-child-kill", "no-group-kill", worker=WITH_DAEMON) as run:
        run.lead()
        run.send("kill")
        run.await_death()


def test_the_end_is_reported_only_after_the_last_daemon():
    with Puppet(worker=WITH_DAEMON) as run:
        run.lead()
        os.kill(next(pid for pid in run.workers if os.getsid(pid) == os.getsid(0)), signal.SIGKILL)
        run.hears("exited")
        run.settle()
        assert "ended" not in run.heard(), "the lease is released while a daemon works"
        run.move_to(run.now + STOP_TIMEOUT)
        run.hears("ended")
        assert not any(map(is_alive, run.workers)), "the lease is released while a daemon works"


def test_the_keeper_stops_the_work_after_the_death_of_the_elector():
    with Puppet(*NO_KERNEL, worker=STAMPER[:-1]) as run:
        run.lead()
        run.hang("reaper")
        run.kill("elector")
        run.await_death()


def test_the_whole_supervisor_has_a_higher_priority_than_the_work():
    if subprocess.run(["nice", "-n", "-40", "nice"], capture_output=True, text=True, check=True).stdout != "-20\n":
        pytest.skip("this user may not raise a priority")
    with Puppet() as run:
        run.lead()
        nices = [os.getpriority(os.PRIO_PROCESS, pid) for pid in (run.family["reaper"], run.family["keeper"], run.workers[0], 0)]
        assert nices[:3] == [-20, -20, nices[3]], f"nice values of reaper, keeper, worker and test: {nices}"

        def nices_of_elector():
            with contextlib.suppress(ProcessLookupError):  # a thread has just ended
                return [os.getpriority(os.PRIO_PROCESS, int(thread)) for thread in os.listdir(f"/proc/{run.family['elector']}/task")]

        run.wait("the priority of elector and watchdog", lambda: nices_of_elector() == [-20, -20])


# ---- the watchdog and the reaper, when the keeper is dead ----

def test_the_watchdog_replaces_the_reaper_and_then_the_keeper():
    """Only the last step kills by process group. It follows the time for a release, which passes in real time."""
    words, worker = PATHS["group"]
    with Puppet(*words, *NO_KERNEL, worker=worker) as run:
        run.lead()
        run.hang("keeper")
        run.kill("reaper")
        run.wait("the death of the keeper", lambda: not run.lives("keeper"), WAIT_S + 10)
        run.await_death()


def test_the_watchdog_stays_when_the_elector_is_done():
    with Puppet("no-timer", *NO_KERNEL) as run:
        run.lead(run.now + 3 * S)
        run.hang("reaper", "keeper")
        run.send("done")
        time.sleep(0.3)  # time for a watchdog that leaves
        run.move_to(run.now + 3 * S)
        run.await_death()


def test_no_work_is_left_when_the_next_keeper_starts():
    with Puppet("no-watchdog", *NO_KERNEL, worker=WITH_DAEMON) as run:
        run.hears("ready")
        run.lead()
        run.kill("keeper")
        run.hears("ready")
        assert not any(map(is_alive, run.workers)), "the work of the dead keeper lives"


@pytest.mark.parametrize("name", ["keeper", "elector"])
def test_a_job_does_not_begin_again_without(name):
    with Puppet("once", worker=STAMPER[:-1]) as run:
        run.hears("ready")
        run.lead()
        run.kill(name)
        run.wait("the end of the run, or a new elector", lambda: run.process.poll() is not None or "ready" in run.heard())
        assert "ready" not in run.heard(), "a new elector campaigns, and would start the job again"
        assert run.process.returncode == 75, run.log()


def test_the_reaper_replaces_a_keeper_that_hangs_on_standby():
    with Puppet() as run:
        run.hears("ready")
        run.hang("keeper")
        run.kill("elector")
        run.hears("ready", WAIT_S + 5)  # the reaper counts five seconds of real time


# ---- the cgroup ----

@pytest.mark.parametrize(("words", "before_exec"), [
    pytest.param((), None, id="usual"),
    pytest.param((), refusing("clone3", errno.ENOSYS), id="without_clone3"),
    pytest.param(("dead-in-cgroup",), None, id="after_a_death_at_birth"),
])
def test_the_work_is_in_its_cgroup(words, before_exec):
    with Puppet("cgroup", *words, worker=WITH_DAEMON, before_exec=before_exec) as run:
        run.lead()
        assert set(map(int, (run.cgroup() / "cgroup.procs").read_text().split())) == set(run.workers), "the work is outside"


# ---- freezing ----

def pause(run):
    run.lead()
    run.send("pause")
    run.hears("paused")
    run.assert_frozen()


@pytest.mark.parametrize(("words", "before_exec"), [pytest.param(("cgroup",), refusing("ptrace"), id="cgroup"), pytest.param((), None, id="ptrace")])
def test_a_pause_freezes_by(words, before_exec):
    with Puppet("pause", *words, worker=WITH_DAEMON, before_exec=before_exec) as run:
        pause(run)
        signal_all(run.workers, signal.SIGCONT)
        run.assert_frozen()
        run.send("resume", run.now + 15 * S, run.now + 14 * S)
        run.assert_works()

        run.send("pause")
        run.hears("paused")
        run.send("kill")
        run.hears("killed")
        run.lead()


def test_a_process_that_has_left_the_cgroup_is_frozen():
    with Puppet("pause", "cgroup", worker=WITH_DAEMON) as run:
        run.lead()
        (run.parent_cgroup / "cgroup.procs").write_text(str(run.workers[-1]))
        run.send("pause")
        run.hears("paused")
        run.assert_frozen()


def test_work_that_cannot_be_frozen_is_stopped():
    with Puppet("pause", worker=STAMPER[:-1], before_exec=refusing("ptrace")) as run:
        run.lead()
        run.send("pause")
        run.hears("stopped")
        assert "paused" not in run.heard(), "the elector takes the work for frozen"


def test_work_that_cannot_be_frozen_has_its_whole_time_to_stop():
    with Puppet("pause", worker=STAMPER[:-1], before_exec=refusing("ptrace")) as run:
        run.lead(run.now + 15 * S)
        run.move_to(run.now + 15 * S - STOP_TIMEOUT)
        run.hears("overdue")


def test_work_that_runs_during_a_pause_is_killed():
    """Another program thaws the cgroup. The keeper notices an orphan that has started since the pause."""
    worker = ("sh", "-c", "mkfifo go; read line <go; (true &); exec sleep 600")
    with Puppet("pause", "cgroup", worker=worker, now=real_now()) as run:
        run.start()
        run.wait("the worker", (run.folder / "go").exists)
        run.move_to(real_now())
        run.send("pause")
        run.hears("paused")
        time.sleep(0.02)  # the kernel counts the start of a process in hundredths of a second
        (run.cgroup() / "cgroup.freeze").write_text("0")
        (run.folder / "go").write_text("\n")
        run.hears("overdue")


HIDEPID = (*alone(), "sh", "-c", 'mount -o remount,hidepid=2 /proc && exec "$@"', "sh")
UNPRIVILEGED = ("setpriv", "--regid=65534", "--clear-groups", "--bounding-set=-all", "--inh-caps=-all")


@needs_root
def test_work_that_proc_hides_is_stopped():
    not_dumpable = "import ctypes, time; ctypes.CDLL(None).prctl(4, 0, 0, 0, 0); open('hidden', 'w'); time.sleep(600)"
    with Puppet("pause", worker=(sys.executable, "-Sc", not_dumpable), prefix=(*HIDEPID, *UNPRIVILEGED)) as run:
        run.start()
        run.wait("the worker", (run.folder / "hidden").exists)
        run.send("pause")
        run.wait("an answer", lambda: {"paused", "stopped"} & set(run.heard()))
        assert "paused" not in run.heard(), "the keeper takes a hidden worker for frozen"
        run.wait("the reason", lambda: "hidepid" in run.log())


@needs_root
@pytest.mark.parametrize(("words", "user"), [pytest.param((), (), id="root_sees_all"), pytest.param(("cgroup",), UNPRIVILEGED, id="cgroup")])
def test_hidepid_allows_a_pause_if(words, user):
    with Puppet("pause", *words, prefix=(*HIDEPID, *user)) as run:
        pause(run)


@needs_root
def test_a_daemon_that_proc_hides_is_killed():
    daemon = "import ctypes, os, time; ctypes.CDLL(None).prctl(4, 0, 0, 0, 0); os.fork() or (os.setsid(), open('hidden', 'w')); time.sleep(600)"
    with Puppet(worker=(sys.executable, "-Sc", daemon), prefix=(*HIDEPID, *UNPRIVILEGED)) as run:
        run.start()
        run.wait("the daemon", (run.folder / "hidden").exists)
        run.workers = [pid for pid in tree_of(run.process.pid) if name_of(pid) == os.path.basename(sys.executable)]
        run.send("kill")
        run.await_death()
        run.hears("killed")


# ---- a worker that may not be signalled ----

def out_of_reach(*words, prefix=()):
    return Puppet(*words, worker=(*WITH_DAEMON, "--setuid", "43210"), prefix=(*prefix, "setpriv", "--bounding-set=-kill"), before_exec=refusing("setresuid"))


@needs_root
def test_a_survivor_keeps_its_keeper():
    """The elector renews the lease only while the keeper lives."""
    with out_of_reach() as run:
        run.lead(run.now + 15 * S)
        run.send("kill")
        run.hears("out-of-reach")
        run.settle()
        before = run.board.armings
        run.send("deadline", run.now + 10 * S)
        run.settle()
        assert run.board.armings == before, "the kernel's timer would kill the keeper, unless a sweep comes first"
        run.move_to(run.now + 60 * S)
        run.settle()
        assert run.lives("keeper") and "killed" not in run.heard(), "the lease is given up while the survivor works"
        signal_all(filter(is_alive, run.workers), signal.SIGKILL)
        run.hears("killed")


@needs_root
def test_a_renewal_finds_work_that_is_out_of_reach():
    with out_of_reach() as run:
        run.lead()
        run.send("deadline", run.now + 15 * S)
        run.hears("out-of-reach")


@needs_root
def test_work_is_out_of_reach_once_it_has_left_the_cgroup():
    with out_of_reach("cgroup") as run:
        run.lead()
        for pid in run.workers:
            (run.parent_cgroup / "cgroup.procs").write_text(str(pid))
        run.send("kill")
        run.settle()
        assert "out-of-reach" in run.heard(), "the keeper relies on a cgroup that does not hold the work"


@needs_root
def test_a_survivor_ends_the_container():
    with out_of_reach(prefix=alone()) as run:
        run.lead()
        run.send("kill")
        run.await_death()
        assert run.process.wait(WAIT_S) == 125, run.log()


@needs_root
def test_a_worker_of_another_user_is_killed_as_that_user():
    with Puppet(*NO_KERNEL, worker=(*WITH_DAEMON, "--setuid", "43210"), prefix=("setpriv", "--bounding-set=-kill")) as run:
        run.lead()
        run.send("kill")
        run.hears("killed")
        assert status_of(run.family["keeper"])["Uid"].split()[0] == "0", "it is not root again"
