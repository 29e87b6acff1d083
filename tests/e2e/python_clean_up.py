"""AsyncService holds the lock until the clean-up of its work has ended. It needs the environment of python_package.py."""
import asyncio
import concurrent.futures
import contextlib
import contextvars
import io
import logging
import signal
import subprocess
import threading
from unittest import mock

import leasehold
import pytest
from e2e.python_package import PATIENCE_S
from e2e.python_work import Rival
from leasehold import _strays
from leasehold.testing import Cluster
from support.process import signal_all, tree_of, wait_for

FOR_EVER_S = 1000


@pytest.fixture
def warnings():
    text, log = io.StringIO(), logging.getLogger("leasehold")
    with mock.patch.object(log, "handlers", [logging.StreamHandler(text)]):
        log.setLevel(logging.WARNING)
        yield text.getvalue


@pytest.fixture
def cluster(warnings):
    with Cluster() as cluster:
        yield cluster


def first_term(cluster, work, **options):
    """Runs `work` in the first term. Returns the seconds from its start to that of the second term."""
    async def each(term):
        starts.append(cluster.time())
        if term.number == 1:
            await work(term)
        else:
            cluster.stop()

    async def main():
        async with leasehold.AsyncService(**options) as service:
            await asyncio.wait_for(service.lead("reports", each), 300)

    starts = []
    asyncio.run(main())
    return starts[1] - starts[0]


def end_in_this_step(cluster, term):
    term.group.resign()
    cluster.wait_until(lambda: not term.group.is_leading())


# ---- shapes of work: each runs a coroutine in another way ----

async def directly(steps):
    await steps


async def in_task(steps):
    await asyncio.create_task(steps)


async def gathered(steps):
    await asyncio.gather(asyncio.sleep(FOR_EVER_S), steps)


async def left_behind(steps):
    await asyncio.wait([asyncio.create_task(steps)])


async def constructed(steps):
    """As aiohttp does it."""
    await asyncio.wait([asyncio.Task(steps, loop=asyncio.get_running_loop(), eager_start=True)])


async def constructed_twice(steps):
    await asyncio.wait([asyncio.Task(constructed(steps))])


async def in_task_group(steps):
    async with asyncio.TaskGroup() as group:
        group.create_task(steps)


async def in_two_task_groups(steps):
    await in_task_group(in_task_group(steps))


SHAPES = [directly, in_task, gathered, left_behind, constructed, constructed_twice, in_task_group, in_two_task_groups]


# ---- tasks of asyncio.Task() ----

@pytest.mark.parametrize("shape", [constructed, constructed_twice])
@pytest.mark.parametrize("returns", [False, True], ids=["is cancelled", "returns"])
def test_a_constructed_task_ends_with_the_term(cluster, shape, returns):
    async def steps(term):
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            await asyncio.sleep(20)
            saved.append((term.group.leader() == term.group.identity, term.group.is_leading() == returns))

    async def work(term):
        if not returns:
            asyncio.get_running_loop().call_later(0.5, term.group.resign)
        await asyncio.wait([asyncio.Task(shape(steps(term)))], timeout=1)

    saved = []
    assert 20 < first_term(cluster, work) < 25
    assert saved == [(True, True)]


def test_a_lost_lock_cancels_a_constructed_task_at_once(cluster):
    async def work(_term):
        task = asyncio.Task(asyncio.sleep(FOR_EVER_S))
        cluster.let_lead("reports")
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            await asyncio.sleep(1)
            cancelled.append(task.cancelled())
            cluster.let_go("reports")

    cancelled = []
    first_term(cluster, work)
    assert cancelled == [True]


def test_constructed_tasks_outside_of_the_work_go_on(cluster):
    """Those of the program and of another group."""
    async def long(term):
        tasks.append(asyncio.Task(asyncio.sleep(FOR_EVER_S)))
        await asyncio.sleep(20)
        term.group.close()

    async def short(term):
        await asyncio.sleep(1)
        term.group.close()

    async def main():
        tasks.append(asyncio.Task(asyncio.sleep(FOR_EVER_S)))
        async with leasehold.AsyncService() as service:
            leading = asyncio.create_task(service.lead("mails", long))
            await service.lead("reports", short)
            assert [task.done() for task in tasks] == [False, False]
            await leading
            assert [task.done() for task in tasks] == [False, True]

    tasks = []
    asyncio.run(main())


# ---- TermEnded begins the clean-up ----

@pytest.mark.parametrize("shape", SHAPES)
def test_the_first_cancellation_spares_a_clean_up_that_check_has_begun(cluster, warnings, shape):
    async def steps(term):
        try:
            end_in_this_step(cluster, term)
            term.check()
        finally:
            with contextlib.suppress(asyncio.TimeoutError):
                async with asyncio.timeout(9):  # its cancellation must arrive
                    await asyncio.sleep(FOR_EVER_S)
            saved.append(term.group.leader() == term.group.identity)

    saved = []
    first_term(cluster, lambda term: shape(steps(term)))
    assert saved == [True]
    assert "still runs" not in warnings()


@pytest.mark.parametrize("shape", SHAPES)
def test_work_that_catches_term_ended_is_cancelled_later(cluster, warnings, shape):
    async def steps(term):
        end_in_this_step(cluster, term)
        with contextlib.suppress(leasehold.TermEnded):
            term.check()
        await asyncio.sleep(FOR_EVER_S)

    assert 10 < first_term(cluster, lambda term: shape(steps(term))) < 15
    assert warnings().count("still runs 10 s after check()") == 1


@pytest.mark.parametrize("shape", SHAPES)
def test_a_loop_that_ends_by_is_valid_saves(cluster, warnings, shape):
    async def steps(term):
        while term.is_valid():
            end_in_this_step(cluster, term)
        await asyncio.sleep(9)
        saved.append(term.group.leader() == term.group.identity)

    saved = []
    first_term(cluster, lambda term: shape(steps(term)))
    assert saved == [True]
    assert "still runs" not in warnings()


@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize(("ends_in_a_step", "least_s", "most_s"), [(True, 10, 15), (False, 0, 5)])
def test_work_that_only_asks_is_valid_is_cancelled(cluster, shape, ends_in_a_step, least_s, most_s):
    async def steps(term):
        if ends_in_a_step:
            end_in_this_step(cluster, term)
        if term.is_valid():
            term.group.resign()
        await asyncio.sleep(FOR_EVER_S)

    assert least_s < first_term(cluster, lambda term: shape(steps(term))) < most_s


@pytest.mark.filterwarnings("ignore:The executor did not")  # the simulated clock outruns the end of its thread
def test_a_call_in_a_thread_begins_no_clean_up(cluster):
    """The package itself tests the term for that call."""
    async def work(term):
        end_in_this_step(cluster, term)
        asyncio.get_running_loop().run_in_executor(None, int)
        await asyncio.sleep(FOR_EVER_S)

    assert first_term(cluster, work) < 5


async def fails_in_a_step(cluster, term):
    end_in_this_step(cluster, term)
    term.check()


async def fails_when_cancelled(_cluster, term):
    term.group.resign()
    try:
        await asyncio.sleep(FOR_EVER_S)
    finally:
        term.check()


async def fails_in_a_thread(_cluster, term):
    term.group.resign()
    try:
        await asyncio.sleep(FOR_EVER_S)
    finally:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            await asyncio.wrap_future(pool.submit(term.check))


async def in_the_body_of_a_task_group(steps):
    async with asyncio.TaskGroup() as group:
        group.create_task(asyncio.sleep(FOR_EVER_S))
        await steps


@pytest.mark.parametrize("outer", [directly, in_task_group])
@pytest.mark.parametrize("inner", [directly, gathered, in_task_group, in_two_task_groups, in_the_body_of_a_task_group])
@pytest.mark.parametrize("fails", [fails_in_a_step, fails_when_cancelled, fails_in_a_thread])
def test_a_failed_check_spares_the_clean_up_around_it(cluster, outer, inner, fails):
    async def steps(term):
        try:
            await inner(fails(cluster, term))
        finally:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(9):  # its cancellation must arrive
                    await asyncio.sleep(FOR_EVER_S)
            saved.append(term.group.leader() == term.group.identity)

    saved = []
    first_term(cluster, lambda term: outer(steps(term)))
    assert saved == [True]


def test_work_that_catches_term_ended_of_a_task_group_is_cancelled_later(cluster, warnings):
    async def work(term):
        try:
            await in_task_group(fails_when_cancelled(cluster, term))
        except* leasehold.TermEnded:
            pass
        await asyncio.sleep(FOR_EVER_S)

    assert 10 < first_term(cluster, work) < 15
    assert warnings().count("still runs 10 s after") == 1


def test_work_that_catches_another_error_of_a_task_group_is_cancelled_at_once(cluster):
    async def reads(term):
        term.group.resign()
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            raise OSError("the connection was closed")

    async def work(term):
        try:
            await in_task_group(reads(term))
        except* OSError:
            pass
        await asyncio.sleep(FOR_EVER_S)

    assert first_term(cluster, work) < 5


def test_a_clean_up_may_cancel_itself_after_a_failed_check(cluster):
    async def work(term):
        try:
            await in_task(fails_when_cancelled(cluster, term))
        finally:
            asyncio.current_task().cancel()
            await asyncio.sleep(FOR_EVER_S)

    assert first_term(cluster, work) < 5


def test_a_lost_lock_spares_no_clean_up_around_a_task_group(cluster):
    async def steps(term):
        cluster.let_lead("reports")
        asyncio.get_running_loop().call_later(5, cluster.let_go, "reports")
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            term.check()

    async def work(term):
        try:
            await in_task_group(steps(term))
        finally:
            await asyncio.sleep(1)
            saved.append(term)

    saved = []
    first_term(cluster, work)
    assert saved == []


def test_a_failed_check_in_a_thread_does_not_delay_the_cancellation(cluster):
    async def work(term):
        end_in_this_step(cluster, term)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(contextvars.copy_context().run, term.check)
        await asyncio.sleep(FOR_EVER_S)

    assert first_term(cluster, work) < 5


# ---- a failed check begins the clean-up in an outage ----

def seconds_to_clean_up(cluster, shape, begin, outage_s, **options):
    """For how long a clean-up without end may run. `begin` ends the term. The outage ends `outage_s` after that."""
    async def steps(term):
        begin(term)
        asyncio.get_running_loop().call_later(outage_s, cluster.cut, False)
        began = cluster.time()
        with contextlib.suppress(leasehold.TermEnded):
            term.check()
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(FOR_EVER_S)
        seconds.append(cluster.time() - began)

    seconds = []
    first_term(cluster, lambda term: shape(steps(term)), **options)
    return seconds[0]


def cut_in_this_step(cluster, term):
    cluster.cut()
    cluster.wait_until(lambda: not term.group.is_leading())


@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize("stop_s", [4, 25, 40])
def test_in_an_outage_it_gets_the_time_to_stop(cluster, warnings, shape, stop_s):
    seconds = seconds_to_clean_up(cluster, shape, lambda term: cut_in_this_step(cluster, term), 60, stop_timeout=stop_s)
    assert stop_s - 0.2 < seconds < stop_s + 1.5
    assert "interrupting the clean-up" in warnings()
    assert "still runs" not in warnings()


@pytest.mark.parametrize("outage_s", [5, 15])
def test_the_return_of_the_server_takes_no_time_away(cluster, warnings, outage_s):
    assert 25 < seconds_to_clean_up(cluster, directly, lambda term: cut_in_this_step(cluster, term), outage_s, stop_timeout=25) < 28
    assert warnings().count("still runs") == 1


def test_an_outage_during_a_handover_gives_it_the_time_to_stop(cluster):
    def begin(term):
        cluster.cut()
        cluster.advance(2)
        end_in_this_step(cluster, term)

    assert 25 < seconds_to_clean_up(cluster, directly, begin, 60, stop_timeout=25) < 36


def test_a_healthy_handover_gives_it_ten_seconds(cluster):
    assert round(seconds_to_clean_up(cluster, directly, lambda term: end_in_this_step(cluster, term), 0, stop_timeout=25)) == 10


# ---- the task of a driver ----

@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize("start", [asyncio.create_task, asyncio.Task])
@pytest.mark.parametrize(("abort_s", "is_sent"), [(1.8, True), (2.2, False)])
def test_a_driver_gets_time_to_abort_its_query(cluster, shape, start, abort_s, is_sent):
    async def abort(term):
        await asyncio.sleep(abort_s)
        sent.append(term.group.leader() == term.group.identity)

    async def query(term):
        term.group.resign()
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            aborts.append(start(abort(term)))

    sent, aborts = [], []
    first_term(cluster, lambda term: shape(query(term)))
    assert sent == [True] * is_sent


@pytest.mark.parametrize("shape", SHAPES)
def test_a_clean_up_may_wait_longer_for_its_own_task(cluster, shape):
    async def steps(term):
        term.group.resign()
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            saved.append(await asyncio.create_task(asyncio.sleep(30, True)))

    saved = []
    first_term(cluster, lambda term: shape(steps(term)))
    assert saved == [True]


# ---- an exit ----

def sweep():
    for task in asyncio.all_tasks() - {asyncio.current_task()}:
        task.cancel()


def exit_by(cluster, shape, begin, clean_up):
    """main() calls `begin`, and returns a second later. Returns whether the clean-up has ended, and whether the lock was released."""
    async def steps():
        try:
            working.append(True)
            await asyncio.sleep(FOR_EVER_S)
        finally:
            await clean_up()
            ended.append(True)

    async def election():
        async with leasehold.AsyncService() as service:
            await service.lead("reports", lambda term: shape(steps()))

    async def main():
        leading = asyncio.create_task(election())
        while not working:
            await asyncio.sleep(0.1)
        begin(leading)
        await asyncio.sleep(1)

    working, ended = [], []
    with leasehold.Service() as observer:
        observed = observer.observe("reports")
        with contextlib.suppress(KeyboardInterrupt, SystemExit):
            asyncio.run(main())
        cluster.advance(0.1)
        return bool(ended), not observed.leader()


@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize("begin", [asyncio.Task.cancel, lambda _: sweep()], ids=["cancel", "sweep"])
def test_the_lease_expires_if_an_exit_interrupts_the_clean_up(cluster, warnings, shape, begin):
    assert exit_by(cluster, shape, begin, lambda: asyncio.sleep(5)) == (False, False)
    assert "the exit has interrupted the clean-up" in warnings()


@pytest.mark.parametrize("shape", SHAPES)
def test_the_lock_is_released_if_the_clean_up_ends_before_the_exit(cluster, shape):
    assert exit_by(cluster, shape, asyncio.Task.cancel, lambda: asyncio.sleep(0.5)) == (True, True)


@pytest.mark.parametrize("shape", SHAPES)
def test_one_sweep_releases_the_lock_only_after_a_whole_clean_up(cluster, shape):
    """In a TaskGroup, that depends on the order in which asyncio cancels the tasks."""
    async def clean_up():
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(2) as timeout:
                await asyncio.sleep(FOR_EVER_S)
        if not timeout.expired():
            raise asyncio.CancelledError

    ended, released = exit_by(cluster, shape, lambda _: None, clean_up)
    assert ended or not released
    assert released or shape in (in_task_group, in_two_task_groups)


def test_the_lease_expires_if_a_sweep_makes_the_work_cancel_a_task_again(cluster):
    """As a TaskGroup does, but in a fixed order."""
    async def cancels_again(steps):
        task = asyncio.create_task(steps)
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            await asyncio.sleep(0.1)
            task.cancel()

    assert exit_by(cluster, cancels_again, lambda _: None, lambda: asyncio.sleep(5)) == (False, False)


@pytest.mark.parametrize("shape", [directly, in_task, left_behind, constructed])
@pytest.mark.parametrize("leaves_a_child", [True, False])
def test_system_exit_in_a_clean_up_releases_the_lock_only_without_strays(cluster, shape, leaves_a_child):
    """A signal handler raises it in a call that blocks, or the clean-up at its end."""
    async def clean_up():
        if leaves_a_child:
            strays.enter_context(child())
        asyncio.current_task().add_done_callback(asyncio.Task.exception)  # or asyncio logs it
        raise SystemExit

    with contextlib.ExitStack() as strays:
        assert exit_by(cluster, shape, asyncio.Task.cancel, clean_up) == (False, not leaves_a_child)


def test_the_lease_expires_if_ctrl_c_interrupts_a_blocking_clean_up(cluster):
    async def clean_up():
        asyncio.current_task().add_done_callback(asyncio.Task.exception)  # or asyncio logs it
        raise KeyboardInterrupt

    assert exit_by(cluster, directly, asyncio.Task.cancel, clean_up) == (False, False)


# ---- an outage that ends during the clean-up ----

@pytest.mark.parametrize(("is_cut_again", "least_s", "most_s"), [(False, 19.9, 21), (True, 14, 18)])
def test_the_second_cancellation_follows_renewals(cluster, is_cut_again, least_s, most_s):
    async def work(term):
        cluster.cut()
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            begin, loop = cluster.time(), asyncio.get_running_loop()
            cluster.cut(False)
            loop.call_later(3, cluster.cut, is_cut_again)
            loop.call_later(30, cluster.cut, False)
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(20)
            seconds.append(cluster.time() - begin)

    seconds = []
    first_term(cluster, work)
    assert least_s < seconds[0] < most_s, seconds


# ---- strays ----

@contextlib.contextmanager
def thread():
    stop = threading.Event()
    running = threading.Thread(target=stop.wait)
    running.start()
    try:
        yield
    finally:
        stop.set()
        running.join()


@contextlib.contextmanager
def child():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        yield process


@pytest.mark.parametrize("stray", [thread, child])
def test_only_what_has_begun_later_is_a_stray(stray):
    with stray():
        strays = _strays.Strays()
        assert not strays.exist()
        with stray():
            assert strays.exist()
        assert not strays.exist()


def test_an_idle_pool_and_a_dead_child_are_no_strays():
    strays = _strays.Strays()
    with concurrent.futures.ThreadPoolExecutor(thread_name_prefix="own") as pool, child() as process:
        pool.submit(int).result()
        process.kill()
        wait_for(lambda: not strays.exist(), "the death of the child")
        assert process.wait() == -signal.SIGKILL


def test_a_child_is_a_stray_without_a_list_in_proc():
    strays = _strays.Strays()
    with mock.patch("glob.glob", return_value=[]), child():
        assert strays.exist()


@pytest.fixture
def few_polls():
    with mock.patch("leasehold._work.STRAYS_POLL_S", 1):
        yield


@pytest.mark.usefixtures("few_polls")
def test_a_handover_waits_for_the_strays_of_a_late_cancellation(cluster):
    async def work(term):
        strays.enter_context(thread())
        try:
            end_in_this_step(cluster, term)
            term.check()
        finally:
            await asyncio.sleep(FOR_EVER_S)

    with contextlib.ExitStack() as strays:
        assert 25 < first_term(cluster, work) < 31


@pytest.mark.usefixtures("few_polls")
@pytest.mark.parametrize(("stray", "waits"), [(thread, True), (child, True), (contextlib.nullcontext, False)])
def test_the_strays_of_a_second_cancellation_delay_the_next_term(cluster, stray, waits):
    """The test double ends no process."""
    async def work(term):
        strays.enter_context(stray())
        cluster.cut()
        asyncio.get_running_loop().call_later(20, cluster.cut, False)
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            await asyncio.sleep(FOR_EVER_S)

    with contextlib.ExitStack() as strays:
        assert (70 < first_term(cluster, work) < 80) == waits


@pytest.mark.parametrize(("clean_up_s", "ends"), [(20, True), (FOR_EVER_S, False)])
def test_a_clean_up_gets_more_time_if_the_server_is_back(cluster, clean_up_s, ends):
    async def work(term):
        cluster.cut()
        try:
            await asyncio.sleep(FOR_EVER_S)
        finally:
            cluster.cut(False)
            await asyncio.sleep(clean_up_s)
            ended.append(term)

    ended = []
    seconds = first_term(cluster, work)
    assert bool(ended) == ends
    assert 29 < seconds < 31 if ends else 45 < seconds < 50, "10 s of the term, and then at most 25 s of renewals and one lease"


LEAVES = """
import asyncio, subprocess, sys, threading, time, leasehold

async def work(term):
    if sys.argv[1] == "thread":
        threading.Thread(target=time.sleep, args=(600,), daemon=True).start()
    else:
        child = subprocess.Popen(["sleep", "600"])
    try:
        print("works", flush=True)
        await asyncio.sleep(600)
    finally:
        await asyncio.sleep(600)

async def main():
    async with leasehold.AsyncService() as service:
        await service.lead("reports", work)

asyncio.run(main())
"""


class Outage(Rival):
    def check_exit(self, stray):
        self.environment["LEASEHOLD_USER_AGENT"] = "cut-off"
        process = self.run_program(LEAVES, stray)
        wait_for(self.out.read_text, "the work")
        self.addCleanup(signal_all, tree_of(process.pid)[1:], signal.SIGKILL)
        self.fault(action="hang", user_agent="cut-off")
        self.assertEqual(process.wait(PATIENCE_S), 75, (self.folder / "err").read_text())

    @pytest.mark.timed
    def test_a_thread_that_is_left_ends_the_process(self):
        self.check_exit("thread")

    @pytest.mark.timed
    def test_a_child_that_is_left_ends_the_process(self):
        self.check_exit("child")
