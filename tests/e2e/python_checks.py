"""Work whose term.check() fails. It needs the environment of python_package.py."""
from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import logging
import multiprocessing.pool
import threading
import types
from unittest import mock

import leasehold
import pytest
from e2e.python_package import Package
from support.process import wait_for


def swallow(term, times):
    for _ in range(times):
        with contextlib.suppress(Exception):
            term.check()


async def swallow_in_task(term, times):
    swallow(term, times)


def end(term):
    term.group.resign()
    wait_for(lambda: not term.is_valid(), "the end of the term")


class Subclass(leasehold.Group):
    def __init__(self):
        """It belongs to no service."""


class Proxy:
    def __init__(self, group):
        self.group = group

    def __getattr__(self, name):
        return getattr(self.group, name)


STAND_INS = {"plain": types.SimpleNamespace, "subclass": Subclass}
MOCKS = {
    "mock": mock.Mock,
    "magic": mock.MagicMock,
    "spec": lambda: mock.Mock(spec=leasehold.Group),
    "autospec": lambda: mock.create_autospec(leasehold.Group, instance=True),
    "autospec_of_object": lambda: mock.create_autospec(types.SimpleNamespace(_failed_checks={})),
    "async": lambda: mock.AsyncMock(_election=mock.Mock()),
    "async_spec": lambda: mock.AsyncMock(spec=leasehold.Group),
}


@pytest.mark.filterwarnings("error")  # such as a coroutine that is never awaited
@pytest.mark.parametrize(("kind", "sealed"), [*((kind, False) for kind in STAND_INS | MOCKS), *((kind, True) for kind in MOCKS)])
def test_the_group_may_be_a_stand_in(kind, sealed):
    group = (STAND_INS | MOCKS)[kind]()
    group.name, group.term = "reports", mock.Mock()
    terms = leasehold.Term(group, 1, 7, "uid"), leasehold.ThreadTerm(group, 1, 7, "uid", threading.Event())
    if sealed:
        mock.seal(group)

    for term in terms:
        group.term.return_value = term
        assert term.check() == 7
        group.term.return_value = None
        with pytest.raises(leasehold.TermEnded, match="reports"):
            term.check()


class FailedChecks(Package):
    def setUp(self):
        super().setUp()
        self.warnings = []
        handler, log = logging.Handler(logging.WARNING), logging.getLogger("leasehold")
        handler.addFilter(lambda record: "TermEnded" in record.getMessage())
        handler.emit = lambda record: self.warnings.append(record.getMessage())
        log.setLevel(logging.WARNING)
        log.addHandler(handler)
        self.addCleanup(log.removeHandler, handler)

    def with_threads(self, rest, terms=1):
        """The work calls `rest` after the end of each term. Returns the number of warnings so far."""
        def work(term):
            end(term)
            rest(term)
            if term.number == terms:
                service.stop()

        with leasehold.Service(**self.options()) as service:
            service.lead("reports", work)
        return len(self.warnings)

    def lead_one_term(self, work):
        async def once(term):
            try:
                await work(term)
            finally:
                term.group.close()

        async def main():
            async with leasehold.AsyncService(**self.options()) as service:
                await service.lead("reports", once)

        asyncio.run(main())

    def with_asyncio(self, rest):
        async def work(term):
            end(term)
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.Event().wait()
            await rest(term)

        self.lead_one_term(work)
        return len(self.warnings)

    def test_the_tenth_failure_warns_with_the_line(self):
        self.assertEqual(self.with_threads(lambda term: swallow(term, 10)), 1)
        self.assertIn("`except Exception`", self.warnings[0])
        self.assertIn(f"{__file__}:{swallow.__code__.co_firstlineno + 3}:", self.warnings[0])

    def test_a_subclass_of_group_warns(self):
        def rest(term):
            term.group.__class__ = Subclass
            swallow(term, 10)

        self.assertEqual(self.with_threads(rest), 1)

    def test_a_proxy_of_the_group_warns(self):
        self.assertEqual(self.with_threads(lambda term: swallow(leasehold.Term(Proxy(term.group), term.number, term.token, term.lock_uid), 10)), 1)

    def test_each_term_warns_once(self):
        self.assertEqual(self.with_threads(lambda term: swallow(term, 100), terms=2), 2)

    def test_threads_that_the_work_starts_warn_once(self):
        def rest(term):
            threads = [threading.Thread(target=swallow, args=(term, 10)) for _ in range(3)]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()

        self.assertEqual(self.with_threads(rest), 1)

    def test_the_first_task_warns(self):
        self.assertEqual(self.with_asyncio(lambda term: swallow_in_task(term, 10)), 1)

    def test_other_tasks_warn_once(self):
        self.assertEqual(self.with_asyncio(lambda term: asyncio.gather(*(swallow_in_task(term, 10) for _ in range(3)))), 1)

    def test_threads_of_asyncio_warn(self):
        self.assertEqual(self.with_asyncio(lambda term: asyncio.to_thread(swallow, term, 10)), 1)
        self.assertEqual(self.with_asyncio(lambda term: asyncio.get_running_loop().run_in_executor(None, swallow, term, 10)), 2)

    def test_nine_failures_in_each_term_are_silent(self):
        self.assertEqual(self.with_threads(lambda term: swallow(term, 9), terms=2), 0)

    def test_tasks_that_fail_once_are_silent(self):
        async def rest(term):
            swallow(term, 9)  # a task must not inherit this count
            await asyncio.gather(*(swallow_in_task(term, 1) for _ in range(20)))

        self.assertEqual(self.with_asyncio(rest), 0)
        self.assertEqual(self.with_threads(lambda term: asyncio.run(rest(term))), 0)

    def test_queued_jobs_that_fail_once_are_silent(self):
        def rest(term):
            for kind in (concurrent.futures.ThreadPoolExecutor, multiprocessing.pool.ThreadPool):
                with kind(1) as pool:
                    list(pool.map(lambda _: swallow(term, 1), range(20)))

        self.assertEqual(self.with_threads(rest), 0)

    def test_queued_jobs_of_asyncio_that_fail_once_are_silent(self):
        async def rest(term):
            asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
            await asyncio.gather(*(asyncio.to_thread(swallow, term, 1) for _ in range(20)))

        self.assertEqual(self.with_asyncio(rest), 0)

    def test_failures_after_the_work_are_silent(self):
        terms = []
        self.with_threads(terms.append)
        thread = threading.Thread(target=swallow, args=(terms[0], 20))
        thread.start()
        thread.join()
        self.assertEqual(self.warnings, [])

    def test_check_still_raises_each_time(self):
        def rest(term):
            for _ in range(20):
                self.assertRaises(leasehold.TermEnded, term.check)

        self.with_threads(rest)

    def test_sleep_0_after_a_blocking_call_saves_the_clean_up(self):
        async def work(term):
            try:
                end(term)
                await asyncio.sleep(0)
                term.check()
            finally:
                await asyncio.sleep(0.1)
                saved.append(term.number)

        saved = []
        self.lead_one_term(work)
        self.assertEqual(saved, [1])
