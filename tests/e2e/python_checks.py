"""Work whose term.check() fails. It needs the environment of python_package.py."""
import asyncio
import concurrent.futures
import contextlib
import gc
import multiprocessing.pool
import threading
import types
from unittest import mock

import leasehold
import pytest
from e2e.python_package import PATIENCE_S, Package
from support.process import wait_for


def end(term):
    term.group.resign()
    wait_for(lambda: not term.is_valid(), "the end of the term")


class Subclass(leasehold.Group):
    def __init__(self):
        """It belongs to no service."""


STAND_INS = {"plain": types.SimpleNamespace, "subclass": Subclass}
MOCKS = {
    "mock": mock.Mock,
    "magic": mock.MagicMock,
    "spec": lambda: mock.Mock(spec=leasehold.Group),
    "autospec": lambda: mock.create_autospec(leasehold.Group, instance=True),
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


def consume(term, acknowledged):
    """Ignores a failed message, as many consumers do."""
    for message in range(3):
        with contextlib.suppress(Exception):
            term.check()
        acknowledged.append(message)


class FailedChecks(Package):
    def check_no_message_is_lost(self, run):
        """`run` gets a consumer whose term has ended, and must raise its TermEnded."""
        def work(term):
            end(term)
            service.stop()
            with self.assertRaises(leasehold.TermEnded):
                run(lambda *_: consume(term, acknowledged))

        acknowledged = []
        with leasehold.Service(**self.options()) as service:
            service.lead("reports", work)
        self.assertEqual(acknowledged, [])

    def test_the_work_cannot_swallow_it(self):
        self.check_no_message_is_lost(lambda job: job())

    def test_an_executor_passes_it_on(self):
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            self.check_no_message_is_lost(lambda job: pool.submit(job).result(PATIENCE_S))

    def test_a_pool_of_multiprocessing_passes_it_on(self):
        with multiprocessing.pool.ThreadPool(1) as pool:
            self.check_no_message_is_lost(lambda job: pool.apply_async(job).get(PATIENCE_S))
            self.check_no_message_is_lost(lambda job: pool.imap(str, map(job, [1])).next(PATIENCE_S))  # another thread reads the arguments
            self.assertRaises(ValueError, pool.apply, int, ["no number"])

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

    def test_a_task_ends_quietly(self):
        async def work(term):
            end(term)
            consume(term, acknowledged)

        acknowledged = []
        with mock.patch("asyncio.BaseEventLoop.call_exception_handler") as complain:
            self.lead_one_term(work)
            gc.collect()  # asyncio reports an unread exception when its task is freed
        self.assertEqual((acknowledged, complain.mock_calls), ([], []))
