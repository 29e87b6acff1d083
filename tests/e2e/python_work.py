"""No work of the Python package beside the next leader. It needs the environment of python_package.py.

Each test has a rival, a candidate that takes over as soon as it can. Nothing may work after that."""
import asyncio
import concurrent.futures
import contextvars
import signal
import sys
import threading
import time
from collections.abc import Callable, Coroutine
from typing import Any

import leasehold
import pytest
from e2e.python_package import PATIENCE_S, Package
from support.process import wait_for

Batch = Callable[[], None]


async def in_thread(batch: Batch) -> None:
    await asyncio.to_thread(batch)


async def in_own_executor(batch: Batch) -> None:
    await asyncio.get_running_loop().run_in_executor(concurrent.futures.ThreadPoolExecutor(), batch)


async def gathered(batch: Batch) -> None:
    await asyncio.gather(asyncio.sleep(PATIENCE_S), asyncio.to_thread(batch))


async def left_behind(batch: Batch) -> None:
    await asyncio.wait([asyncio.ensure_future(asyncio.to_thread(batch))])  # which does not cancel it


async def shielded(batch: Batch) -> None:
    await asyncio.shield(asyncio.to_thread(batch))


async def submitted(batch: Batch) -> None:
    await asyncio.wrap_future(concurrent.futures.ThreadPoolExecutor().submit(batch))


async def submitted_by_thread(batch: Batch) -> None:
    await asyncio.to_thread(lambda: concurrent.futures.ThreadPoolExecutor().submit(batch))
    await asyncio.sleep(PATIENCE_S)


async def joined(batch: Batch) -> None:
    """As docs/python.md says for threads that the package does not know."""
    thread = threading.Thread(target=batch)
    thread.start()
    try:
        await asyncio.sleep(PATIENCE_S)
    finally:
        await asyncio.to_thread(thread.join)


THREADS = {work.__name__.replace("_", "-"): work
           for work in (in_thread, in_own_executor, gathered, left_behind, shielded, submitted, submitted_by_thread, joined)}

# Each group works in another way. A line for each step: the name of the group.
STEPS = """
import asyncio, os, signal, sys, time, leasehold

async def steps(name):
    while True:
        await asyncio.sleep(0.01)
        print(name, flush=True)

async def plain(name):
    await steps(name)

async def gathered(name):
    await asyncio.gather(asyncio.sleep(1000), steps(name))

async def left(name):
    await asyncio.wait([asyncio.ensure_future(steps(name))])

async def grouped(name):
    async with asyncio.TaskGroup() as outer:
        async def inner():
            async with asyncio.TaskGroup() as group:
                group.create_task(steps(name))
        outer.create_task(inner())

async def after_an_error(name):
    while True:
        try:
            await asyncio.wait_for(asyncio.Event().wait(), 0.01)
        except asyncio.TimeoutError:
            print(name, flush=True)

def freeze():
    time.sleep(0.02)  # the timers expire in the next turn of the loop, and their steps follow the stop in the turn after it
    loop = asyncio.get_running_loop()
    loop.call_soon(loop.call_soon, os.kill, os.getpid(), signal.SIGSTOP)

async def main():
    async with leasehold.AsyncService() as service:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, service.stop)
        asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, freeze)
        await service.lead(sys.argv[1:], lambda term: globals()[term.group.name.replace("-", "_")](term.group.name))

asyncio.run(main())
"""

# Work that does not end before the file `end` exists, however often it is interrupted.
LONG_WORK = """
import asyncio, pathlib, sys, time, leasehold

def batch(*_):
    print("works", flush=True)
    while not pathlib.Path(sys.argv[1]).exists():
        time.sleep(0.01)
    print("ended", flush=True)

"""
LONG_THREAD = LONG_WORK + """
with leasehold.Service() as service:
    service.lead("reports", batch)
"""
LONG_TASK = LONG_WORK + """
async def main():
    async with leasehold.AsyncService() as service:
        await service.lead("reports", lambda term: asyncio.to_thread(batch))

asyncio.run(main())
"""


class Rival(Package):
    def setUp(self) -> None:
        super().setUp()
        self.environment.update(self.times_as_variables())
        self.rival = leasehold.Service(**self.options(identity="rival"))
        self.addCleanup(self.rival.close)

    def run_program(self, program: str, *arguments: object) -> Any:
        self.out = self.folder / "out"
        return self.spawn(sys.executable, "-c", program, *arguments, stdout=open(self.out, "w"), stderr=open(self.folder / "err", "w"))


class Handover(Rival):
    def test_threads_of_tasks(self) -> None:
        """The lock is held until each thread has returned, however the work has started it."""
        working, may_end, ended = threading.Semaphore(0), threading.Event(), set()
        terms: list[leasehold.Term] = []

        def work(term: leasehold.Term) -> Coroutine[object, object, None]:
            def batch() -> None:
                working.release()
                may_end.wait(PATIENCE_S)
                ended.add(term.group.name)

            terms.append(term)
            return THREADS[term.group.name](batch)

        async def program() -> None:
            async with leasehold.AsyncService(**self.options()) as service:
                await service.lead(THREADS, work)

        process = threading.Thread(target=asyncio.run, args=(program(),))
        process.start()
        self.addCleanup(process.join)
        self.addCleanup(lambda: terms[0].group._service.stop())
        self.addCleanup(may_end.set)
        for _ in THREADS:
            self.assertTrue(working.acquire(timeout=PATIENCE_S))
        groups = [self.rival.campaign(name) for name in THREADS]
        for term in terms:
            term.group.resign(None)
        end = time.monotonic() + 1  # the rival leads within milliseconds of a release
        while time.monotonic() < end:
            self.assertEqual([group.name for group in groups if group.is_leading()], [], "the rival leads while the thread works")
            time.sleep(0.01)
        may_end.set()
        for group in groups:
            wait_for(group.is_leading, f"the rival to lead {group.name}")
        self.assertEqual(ended, set(THREADS))

    def test_queued_calls(self) -> None:
        """Calls that wait for a thread when the term ends never begin."""
        begun: list[str] = []
        may_end = threading.Event()

        def batch(name: str) -> None:
            begun.append(name)
            may_end.wait(PATIENCE_S)

        async def program() -> None:
            loop, own = asyncio.get_running_loop(), concurrent.futures.ThreadPoolExecutor(1)
            loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(1))

            async def work(term: leasehold.Term) -> None:
                for executor in (None, own):
                    for name in ("first", "second"):
                        loop.run_in_executor(executor, batch, name)
                while len(begun) < 2:
                    await asyncio.sleep(0.01)
                service.stop()
                try:
                    await asyncio.sleep(PATIENCE_S)
                finally:  # the term ends some time after stop()
                    loop.call_later(0.2, may_end.set)

            async with leasehold.AsyncService(**self.options()) as service:
                await service.lead("reports", work)

        asyncio.run(program())
        self.assertEqual(begun, ["first", "first"])

    def test_closed_under_the_work(self) -> None:
        """The end of a block is no reason to free the service under running work."""
        working, may_end = threading.Event(), threading.Event()

        def batch() -> None:
            working.set()
            may_end.wait(PATIENCE_S)

        async def program() -> None:
            with self.assertRaisesRegex(RuntimeError, "another task reads"):
                async with leasehold.AsyncService(**self.options()) as service:
                    leading = asyncio.create_task(service.lead("reports", lambda term: asyncio.to_thread(batch)))
                    await asyncio.to_thread(working.wait, PATIENCE_S)
                    group = self.rival.campaign("reports")
            before = await asyncio.to_thread(self.lease, "reports")
            await asyncio.to_thread(wait_for, lambda: self.lease("reports") != before, "a renewal")
            self.assertFalse(group.is_leading(), "the rival leads while the thread works")
            may_end.set()
            await leading
            await service.close()
            await asyncio.to_thread(wait_for, group.is_leading, "the rival to lead")

        asyncio.run(program())


class Terms(Rival):
    """Each term ends, and the next one begins, whatever the program does with asyncio."""

    def run_to_the_end(self, work: Callable[[leasehold.Term], Coroutine[object, object, None]], factory: Any = None, hangs: bool = False, error: str = "") -> None:
        """Leads until the service is stopped, or until lead() raises `error`. `hangs`: the event loop hangs until then, so that the end is known before
        the work has begun."""
        async def program() -> None:
            asyncio.get_running_loop().set_task_factory(factory)
            async with leasehold.AsyncService(**self.options()) as service:
                def hang() -> None:
                    group, = service._groups.values()
                    wait_for(group.is_leading, "a term")
                    service.stop()
                    wait_for(lambda: not group.is_leading(), "its end")

                if hangs:
                    asyncio.get_running_loop().call_soon(hang)
                await service.lead("reports", work)

        ended: list[str] = []

        def run() -> None:
            try:
                asyncio.run(program())
                ended.append("")
            except Exception as failure:
                ended.append(str(failure))

        threading.Thread(target=run, daemon=True).start()
        self.assertEqual(wait_for(lambda: ended, "the lock to be released"), [error])
        self.assert_released()

    @staticmethod
    def wrap(loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
        """A task factory, as tools for tracing install it."""
        async def wrapped() -> Any:
            return await coroutine

        return asyncio.Task(wrapped(), loop=loop, **options)

    def test_a_task_factory(self) -> None:
        ended: list[str] = []

        async def work(term: leasehold.Term) -> None:
            if ended == ["returned"]:
                term.group._service.stop()
            try:
                await asyncio.sleep(PATIENCE_S if ended else 0)
                ended.append("returned")
            except asyncio.CancelledError:
                ended.append("cancelled")
                raise

        self.run_to_the_end(work, self.wrap)
        self.assertEqual(ended, ["returned", "cancelled"])

    def test_the_end_comes_before_the_first_step(self) -> None:
        begun: list[leasehold.Term] = []

        async def work(term: leasehold.Term) -> None:
            begun.append(term)

        for factory in (None, self.wrap):
            self.run_to_the_end(work, factory, hangs=True)
        self.assertEqual(begun, [])

    def test_a_task_left_behind(self) -> None:
        """It is cancelled, and the log names it: it may belong to a connection that later terms use."""
        left: list[asyncio.Task[None]] = []

        async def work(term: leasehold.Term) -> None:
            left.append(asyncio.create_task(asyncio.sleep(PATIENCE_S), name="reader"))
            term.group._service.stop()

        with self.assertLogs("leasehold", "WARNING") as logs:
            self.run_to_the_end(work)
        self.assertTrue(left[0].cancelled())
        self.assertRegex(logs.output[0], "the work of reports has ended: cancelling a task .*'reader'")

    def test_a_callback_of_an_earlier_term(self) -> None:
        """A handler of a signal or of a connection, which the first term has set up, can still use threads."""
        contexts: list[contextvars.Context] = []
        runs: list[int] = []

        async def work(term: leasehold.Term) -> None:
            contexts.append(contextvars.copy_context())
            if len(contexts) == 2:
                loop = asyncio.get_running_loop()
                await contexts[0].run(lambda: loop.run_in_executor(None, runs.append, 1))
                term.group._service.stop()

        self.run_to_the_end(work)
        self.assertEqual(runs, [1])

    def test_no_task(self) -> None:
        """A task factory that fails is an error of the work, not a term without end."""
        def fails(loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
            if "_run_work" in coroutine.__qualname__:
                raise ValueError("no task")
            return asyncio.Task(coroutine, loop=loop, **options)

        async def work(_: leasehold.Term) -> None:
            pass

        self.run_to_the_end(work, fails, error="no task")

    def test_keywords(self) -> None:
        async def work(term: leasehold.Term) -> None:
            loop = asyncio.get_running_loop()
            await loop.create_task(coro=asyncio.sleep(0))
            await loop.run_in_executor(executor=None, func=term.group._service.stop)

        self.run_to_the_end(work)


class Freeze(Rival):
    @pytest.mark.timed
    def test_no_step_after_the_term(self) -> None:
        """After a freeze of the process, no task runs another step, however the work has started it."""
        names = ["plain", "gathered", "left", "after-an-error", "grouped"]
        process = self.run_program(STEPS, *names)
        wait_for(lambda: set(self.out.read_text().split()) == set(names), "work in all groups")
        process.send_signal(signal.SIGUSR1)  # it stops itself between two steps: a step that has begun continues after the freeze
        groups = [self.rival.campaign(name) for name in names]
        for group in groups:
            wait_for(group.is_leading, f"the rival to lead {group.name}")
        before = self.out.read_text()
        process.send_signal(signal.SIGCONT)
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(PATIENCE_S), 0, (self.folder / "err").read_text())
        self.assertEqual(self.out.read_text()[len(before):].split(), [], "steps beside the next leader")


class Interrupts(Rival):
    def check(self, program: str, interrupts: int) -> None:
        """The lease is renewed until the thread has returned, however often Ctrl-C is pressed."""
        process = self.run_program(program, self.folder / "end")
        wait_for(lambda: self.out.read_text(), "the work")
        group = self.rival.campaign("reports")
        for _ in range(interrupts):
            process.send_signal(signal.SIGINT)
            time.sleep(0.2)  # two that are pending count as one
        for _ in range(3):
            before = self.lease("reports")["spec"]["renewTime"]
            wait_for(lambda: self.lease("reports")["spec"]["renewTime"] != before, "a renewal")
        self.assertFalse(group.is_leading(), "the rival leads while the thread works")
        (self.folder / "end").touch()
        self.assertNotEqual(process.wait(PATIENCE_S), 0)
        self.assertEqual(self.out.read_text(), "works\nended\n")
        self.assertIn("KeyboardInterrupt", (self.folder / "err").read_text())
        wait_for(group.is_leading, "the rival to lead")

    def test_thread(self) -> None:
        self.check(LONG_THREAD, 5)

    def test_task(self) -> None:
        # One more ends the process, and its threads with it.
        self.check(LONG_TASK, 3)
