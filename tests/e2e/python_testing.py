"""leasehold.testing: programs without a server. It needs the environment of python_package.py."""
import asyncio
import datetime
import logging
import time
import unittest
from collections.abc import Awaitable

import leasehold
from leasehold.testing import Cluster


class Double(unittest.TestCase):
    def setUp(self) -> None:
        logging.getLogger("leasehold").setLevel(logging.CRITICAL)
        self.cluster = Cluster()
        self.cluster.__enter__()
        self.addCleanup(self.cluster.__exit__, None, None, None)
        self.begin = self.cluster.time()
        self.times: list[int] = []

    def note(self, token: int) -> None:
        self.times.append(round(self.cluster.time() - self.begin))
        if len(self.times) == 4:
            self.cluster.stop()

    def threads(self) -> None:
        def work(term: leasehold.ThreadTerm) -> None:
            while term.wait(datetime.timedelta(minutes=1)):
                self.note(term.token)

        with leasehold.Service() as service:
            service.stop_on_signals()  # leaves the handlers of the test as they are
            service.lead("reports", work)

    async def tasks(self) -> None:
        async def work(term: leasehold.Term) -> None:
            while True:
                await asyncio.sleep(60)
                self.note(term.token)

        async with leasehold.AsyncService() as service:
            await service.lead("reports", work)

    def test_time(self) -> None:
        self.threads()
        self.assertEqual(self.times, [60, 120, 180, 240])

    def test_time_of_tasks(self) -> None:
        asyncio.run(self.tasks())
        self.assertEqual(self.times, [60, 120, 180, 240])

    def test_time_of_a_thread(self) -> None:
        """The clock stands still while a task waits for a thread."""
        async def work(term: leasehold.Term) -> None:
            await asyncio.wait_for(asyncio.to_thread(time.sleep, 0.2), 60)
            self.note(term.token)
            self.cluster.stop()

        async def program() -> None:
            async with leasehold.AsyncService() as service:
                await asyncio.sleep(30)
                await service.lead("reports", work)

        asyncio.run(program())
        self.assertEqual(self.times, [30])

    def test_two_works(self) -> None:
        """The clock stops at each time at which one of them wants to go on."""
        def work(term: leasehold.ThreadTerm) -> None:
            while term.wait(60 if term.group.name == "minutes" else 90):
                self.note(term.token)

        with leasehold.Service() as service:
            service.lead(["minutes", "longer"], work)
        self.assertEqual(self.times[:4], [60, 90, 120, 180])

    def test_a_sleep_does_not_jump_over_events(self) -> None:
        async def work(term: leasehold.Term) -> None:
            started.set()
            self.times.append(round(self.cluster.time()))
            try:
                await asyncio.sleep(3600)
            finally:
                self.times.append(round(self.cluster.time()))

        async def assert_one_change(wait: Awaitable[object]) -> None:
            self.times, begin = [], self.cluster.time()
            await wait
            self.assertEqual([at - begin < 40 for at in self.times], [True])

        async def program() -> None:
            nonlocal started
            started = asyncio.Event()
            async with leasehold.AsyncService() as service:
                leading = asyncio.create_task(service.lead("reports", work))
                await started.wait()
                self.cluster.cut()
                await assert_one_change(asyncio.sleep(100))
                self.cluster.cut(False)
                await assert_one_change(asyncio.sleep(100))
                self.cluster.let_lead("reports")
                await asyncio.sleep(1)
                started.clear()
                self.cluster.let_go("reports", released=False)
                await assert_one_change(asyncio.wait_for(started.wait(), 100))
                service.stop()
                await leading

        started: asyncio.Event
        asyncio.run(program())

    def test_a_wait_of_a_thread_ends_with_its_term(self) -> None:
        def work(term: leasehold.ThreadTerm) -> None:
            self.cluster.cut()
            term.wait(3600)
            self.note(term.token)
            self.cluster.cut(False)
            self.cluster.stop()

        with leasehold.Service(lease_duration=15, renew_deadline=10) as service:
            service.lead("reports", work)
        self.assertEqual(self.times, [10])

    def test_faults(self) -> None:
        for program in (self.threads, self.tasks):
            with self.subTest(program.__name__), self.cluster.running(program):
                self.times = [0] * 5  # never ends by itself
                self.cluster.wait_until(lambda: len(self.times) > 5)
                self.cluster.let_lead("reports", "rival")
                self.assertEqual(self.cluster.leader("reports"), "rival")
                self.cluster.let_go("reports", released=False)
                self.cluster.wait_until(lambda: self.cluster.leader("reports") not in ("", "rival"))
                self.cluster.hang()
                group = self.cluster._find("reports")
                self.cluster.wait_until(lambda: not group.is_leading())
                self.cluster.hang(False)
                self.cluster.wait_until(group.is_leading)

    def test_errors(self) -> None:
        def fails(term: leasehold.ThreadTerm) -> None:
            raise KeyError("broken")

        def program() -> None:
            with leasehold.Service(namespace="elsewhere") as service:
                service.lead("reports", fails)

        with self.assertRaisesRegex(leasehold.StateError, "reports"):
            self.cluster.let_lead("reports")
        with self.assertRaisesRegex(KeyError, "broken"), self.cluster.running(program):
            self.cluster.wait_until(lambda: self.cluster._services and self.cluster._services[0]._stopping)

    def test_members(self) -> None:
        self.cluster.put_pod("a", "app=reports")
        self.cluster.put_pod("b", "app=other")
        with leasehold.Service() as service:
            roster = service.roster(selector="app=reports")
            self.cluster.wait_until(roster.members)
            self.assertEqual([member.name for member in roster.members() or ()], ["a"])
