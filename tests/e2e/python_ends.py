"""How the work of the Python package ends when its program ends, or in an outage. It needs the environment of python_package.py."""
import asyncio
import concurrent.futures
import contextlib
import logging
import pickle
import shlex
import signal
import sys
import threading
import time
import unittest

import leasehold
import pytest
from e2e.python_package import PATIENCE_S
from e2e.python_work import Rival
from leasehold.testing import Cluster
from support.manual import ROOT, blocks_of
from support.process import is_alive, signal_all, tree_of, wait_for

# Children for the clean-up of the manual. The pool's owner dies at TERM, or with an argument it first lets the pool save.
SAVES = "trap 'sleep 0.2; echo saved; exit' TERM; echo works; while :; do sleep 0.01; done"
DEAF = "trap '' TERM; echo works; exec sleep 600"
POOL = """
import concurrent.futures, signal, sys, time
with concurrent.futures.ProcessPoolExecutor(2) as pool:
    pool.submit(int).result()
    if sys.argv[1:]:
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(pool.submit(print, "saved", flush=True).result()))
    print("works", flush=True)
    while True:
        time.sleep(0.01)
"""
# The first argument names the work. main() returns on SIGTERM, while the election runs in a task beside it.
ENDS = """
import asyncio, pathlib, signal, sys, threading, time, leasehold
END = pathlib.Path(sys.argv[2])

def say(words):
    print(words, flush=True)

async def clean_up():
    say("cleans up")
    while not END.exists():
        await asyncio.sleep(0.01)
    say("ended")

async def saves(term):
    try:
        say("works")
        await asyncio.sleep(1000)
    finally:
        await clean_up()

async def gathers(term):
    await asyncio.gather(saves(term))

async def joins(term):
    thread = threading.Thread(target=asyncio.run, args=(clean_up(),))
    try:
        say("works")
        await asyncio.sleep(1000)
    finally:
        thread.start()
        await asyncio.to_thread(thread.join)

async def flushes(term):
    try:
        say("works")
        await asyncio.sleep(1000)
    finally:
        while True:
            say("writes")
            await asyncio.sleep(0.05)

async def exports_in_a_busy_loop(term):
    def keep_busy():  # from the child's start to the end of the term
        while term.group.is_leading():
            time.sleep(0.01)

    asyncio.get_running_loop().call_soon(keep_busy)
    await run_exporter(term)

async def election():
    async with leasehold.AsyncService() as service:
        await service.lead("reports", globals()[sys.argv[1]])

async def main():
    end = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, end.set)
    task = asyncio.create_task(election())
    await end.wait()
"""
RUN = ENDS + "asyncio.run(main())"
STOPS_FIRST = ENDS + """
async def main():
    async with leasehold.AsyncService() as service:
        service.stop_on_signals()
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, service.stop)  # as a framework does
        await service.lead("reports", saves)

asyncio.run(main())
"""
# It never reports the end of its work for `reports`. The argument says which code reads the events.
CAMPAIGNS = """
import asyncio, sys, threading, time, leasehold

reader = sys.argv[1]
service = leasehold.AsyncService() if reader == "async lead" else leasehold.Service()
group, reads = service.campaign("reports"), threading.Event()

def work(term):
    reads.set()
    term.wait(None)

async def async_work(term):
    reads.set()
    await asyncio.sleep(1000)

threading.Thread(daemon=True, target={
    "none": reads.set,
    "lead": lambda: service.lead("mails", work),
    "async lead": lambda: asyncio.run(service.lead("mails", async_work)),
    "program": lambda: (reads.set(), list(service)),
}[reader]).start()
while not (reads.is_set() and group.is_leading()):
    time.sleep(0.01)
print("works", flush=True)
time.sleep(1000)
"""
CLOSED_LOOP = """
import asyncio, gc, leasehold

def serve():
    async def election():
        async with leasehold.AsyncService() as service:
            roster, groups = service.roster(), []

            async def work(term):
                groups.append(term.group)  # the service forgets it if the work is collected first
                loop.stop()
                await asyncio.sleep(1000)

            try:
                await service.lead("reports", work)
            finally:
                print(roster.members(), groups[0].leader() == "", groups[0].is_leading())

    loop = asyncio.new_event_loop()
    loop.create_task(election())
    loop.run_forever()
    loop.close()

serve()
gc.collect()
print("collected")
"""


class Ends(Rival):
    def start(self, program, work):
        process = self.run_program(program, work, self.folder / "end")
        self.addCleanup((self.folder / "end").touch)
        self.says("works")
        return process, self.rival.campaign("reports")

    def says(self, words):
        wait_for(lambda: words in self.out.read_text(), lambda: f"`{words}`:\n{self.errors()}")

    def errors(self):
        return (self.folder / "err").read_text()

    def check_clean_up(self, program, work):
        process, rival = self.start(program, work)
        process.terminate()
        self.says("cleans up")
        for _ in range(2):
            before = self.lease("reports")
            wait_for(lambda before=before: self.lease("reports") != before, "a renewal")
        self.assertFalse(rival.is_leading(), "the rival leads during the clean-up")

        (self.folder / "end").touch()
        self.assertEqual(process.wait(PATIENCE_S), 0, self.errors())
        self.assertEqual(self.out.read_text(), "works\ncleans up\nended\n")
        wait_for(rival.is_leading, "the rival to lead")

    @pytest.mark.timed(long_lease=True)
    def test_main_returns(self):
        self.check_clean_up(RUN, "saves")

    @pytest.mark.timed(long_lease=True)
    def test_main_returns_under_a_task_of_the_work(self):
        self.check_clean_up(RUN, "gathers")

    @pytest.mark.timed(long_lease=True)
    def test_main_returns_and_the_work_joins_a_thread(self):
        """The call waits in the queue of the executor until the term is over."""
        slow_pool = """
import concurrent.futures
class Pool(concurrent.futures.ThreadPoolExecutor):
    def __init__(self):
        super().__init__(initializer=time.sleep, initargs=(0.5,))

async def slow_main():
    asyncio.get_running_loop().set_default_executor(Pool())
    await main()

asyncio.run(slow_main())
"""
        self.check_clean_up(ENDS + slow_pool, "joins")

    def test_another_signal_handler_calls_stop(self):
        self.check_clean_up(STOPS_FIRST, "saves")

    @pytest.mark.timed
    def test_a_clean_up_without_end(self):
        process, rival = self.start(RUN, "flushes")
        begin = time.monotonic()
        process.terminate()
        wait_for(rival.is_leading, "the rival to lead")
        written = self.out.read_text()
        self.assertGreater(time.monotonic() - begin, 12, "the lease has not expired")
        self.assertEqual(process.wait(PATIENCE_S), 0, self.errors())
        self.assertEqual(self.out.read_text(), written, "writes beside the next leader")
        self.assertIn("still cleans up 10 s after", self.errors())
        self.assertNotIn("Traceback", self.errors())

    @pytest.mark.timed
    def test_a_clean_up_in_an_outage(self):
        self.environment["LEASEHOLD_USER_AGENT"] = "cut-off"
        _, rival = self.start(RUN, "flushes")
        self.fault(action="hang", user_agent="cut-off")
        wait_for(rival.is_leading, "the rival to lead")
        written = self.out.read_text()
        before = self.lease("reports")
        wait_for(lambda: self.lease("reports") != before, "a renewal")
        self.assertIn("writes", written)
        self.assertEqual(self.out.read_text(), written, "writes beside the next leader")

    def start_exporter(self, script, caller="run_exporter"):
        """The work of docs/python.md, with this script as its child."""
        (work,) = (block.text for block in blocks_of("python.md", (ROOT / "docs/python.md").read_text()) if block.mark == "child-clean-up")
        (self.folder / "exporter").write_text(f"#!/bin/sh\n{script}\n")
        (self.folder / "exporter").chmod(0o755)
        self.environment["PATH"] = f"{self.folder}:{self.environment['PATH']}"
        return self.start(f"{ENDS}\n{work}\nasyncio.run(main())", caller)

    @pytest.mark.timed
    def test_the_clean_up_of_the_manual_kills_its_child_in_an_outage(self):
        self.environment["LEASEHOLD_USER_AGENT"] = "cut-off"
        process, rival = self.start_exporter("trap '' TERM; echo works; exec sleep 60")
        _, child = tree_of(process.pid)
        self.fault(action="hang", user_agent="cut-off")
        wait_for(rival.is_leading, "the rival to lead")
        self.assertFalse(is_alive(child), "the child works beside the next leader")
        self.assertIn("interrupting the clean-up of the work of reports", self.errors())
        self.assertIsNone(process.poll(), self.errors())

    @pytest.mark.timed(long_lease=True)
    def test_the_clean_up_of_the_manual_lets_its_child_save_in_a_handover(self):
        process, rival = self.start_exporter(SAVES)
        process.terminate()
        wait_for(rival.is_leading, "the rival to lead")
        self.assertEqual(self.out.read_text(), "works\nsaved\n")
        self.assertEqual(process.wait(PATIENCE_S), 0, self.errors())

    @pytest.mark.timed(long_lease=True)
    def test_the_clean_up_of_the_manual_waits_for_a_long_save(self):
        self.check_descendants_end(["sh", "-c", SAVES.replace("sleep 0.2", "sleep 12")], "works\nsaved\n")

    def check_descendants_end(self, command, output, in_outage=False, caller="run_exporter"):
        self.environment["LEASEHOLD_USER_AGENT"] = "cut-off"
        process, rival = self.start_exporter(f"{shlex.join(command)}; exit", caller)
        descendants = tree_of(process.pid)[1:]
        self.addCleanup(lambda: signal_all(filter(is_alive, descendants), signal.SIGKILL))
        self.assertGreater(len(descendants), 1)

        if in_outage:
            self.fault(action="hang", user_agent="cut-off")
        else:
            self.assertEqual(self.leasehold("resign", "reports").returncode, 0)
        wait_for(rival.is_leading, "the rival to lead")
        self.assertEqual(list(filter(is_alive, descendants)), [], "they work beside the next leader")
        self.assertEqual(self.out.read_text(), output)
        self.assertNotIn("Traceback", self.errors())

    @pytest.mark.timed(long_lease=True)
    def test_the_clean_up_of_the_manual_lets_the_program_of_a_script_save(self):
        self.check_descendants_end(["sh", "-c", SAVES], "works\nsaved\n")

    @pytest.mark.timed(long_lease=True)
    def test_the_clean_up_of_the_manual_runs_if_the_term_ends_as_the_child_starts(self):
        self.check_descendants_end(["sh", "-c", SAVES], "works\nsaved\n", caller="exports_in_a_busy_loop")

    @pytest.mark.timed(long_lease=True)
    def test_the_clean_up_of_the_manual_kills_the_program_of_a_script(self):
        self.check_descendants_end(["sh", "-c", DEAF], "works\n")

    @pytest.mark.timed
    def test_the_clean_up_of_the_manual_kills_the_program_of_a_script_in_an_outage(self):
        self.check_descendants_end(["sh", "-c", DEAF], "works\n", in_outage=True)

    @pytest.mark.timed(long_lease=True)
    def test_the_clean_up_of_the_manual_ends_a_pool(self):
        self.check_descendants_end(["exec", sys.executable, "-c", POOL], "works\n")

    @pytest.mark.timed(long_lease=True)
    def test_the_clean_up_of_the_manual_lets_a_pool_save(self):
        self.check_descendants_end(["exec", sys.executable, "-c", POOL, "saves"], "works\nsaved\n")

    def test_a_second_interrupt(self):
        process, _ = self.start(ENDS + "asyncio.run(election())", "saves")
        process.send_signal(signal.SIGINT)
        self.says("cleans up")
        process.send_signal(signal.SIGINT)
        self.assertNotEqual(process.wait(PATIENCE_S), 0)
        self.assertNotIn("ended", self.out.read_text())
        self.assertNotIn(self.lease("reports")["spec"].get("holderIdentity"), (None, "", "rival"), "the lock was released")

    def test_a_closed_event_loop(self):
        self.environment["MALLOC_PERTURB_"] = "165"
        self.assertEqual(self.run_program(CLOSED_LOOP).wait(PATIENCE_S), 0, self.errors())
        self.assertEqual(self.out.read_text(), "None True False\ncollected\n")
        self.assertNotIn("Exception ignored", self.errors())

    def test_closing_releases_the_lock_of_a_campaign(self):
        """So the program's own work must end within the block."""
        with leasehold.Service(**self.options()) as service:
            wait_for(service.campaign("reports").is_leading, "a term")
            rival = self.rival.campaign("reports")
            self.assertFalse(rival.is_leading())
        wait_for(rival.is_leading, "the rival to lead")

    def cut_off_a_campaign(self, reader):
        self.environment["LEASEHOLD_USER_AGENT"] = "cut-off"
        process, rival = self.start(CAMPAIGNS, reader)
        self.fault(action="hang", user_agent="cut-off")
        wait_for(rival.is_leading, "the rival to lead")
        return process

    def check_a_campaign_survives(self, reader):
        process = self.cut_off_a_campaign(reader)
        for _ in range(3):
            before = self.lease("reports")
            wait_for(lambda before=before: self.lease("reports") != before, "a renewal")
        self.assertIsNone(process.poll(), self.errors())

    @pytest.mark.timed
    def test_a_campaign_without_a_reader_survives_an_outage(self):
        self.check_a_campaign_survives("none")

    @pytest.mark.timed
    def test_a_campaign_beside_lead_survives_an_outage(self):
        self.check_a_campaign_survives("lead")

    @pytest.mark.timed
    def test_a_campaign_beside_async_lead_survives_an_outage(self):
        self.check_a_campaign_survives("async lead")

    @pytest.mark.timed
    def test_a_campaign_whose_program_reads_the_events_must_report_its_end(self):
        self.assertEqual(self.cut_off_a_campaign("program").wait(PATIENCE_S), 75, self.errors())


class Simulated(unittest.TestCase):
    """In virtual time, with the default lease of 15 s."""

    def setUp(self):
        logging.getLogger("leasehold").setLevel(logging.CRITICAL)
        self.cluster = Cluster().__enter__()
        self.addCleanup(self.cluster.__exit__, None, None, None)

    def lead(self, work, groups="reports"):
        async def main():
            async with leasehold.AsyncService() as service:
                await asyncio.wait_for(service.lead(groups, work), 300)

        asyncio.run(main())

    def return_from_main(self, clean_up, groups=("reports",), **options):
        """Returns for each group how long its clean-up ran, and whether its lock was released."""
        begun, seconds = [], {}

        async def work(term):
            try:
                begun.append(term)
                await asyncio.sleep(1000)
            finally:
                begin = self.cluster.time()
                with contextlib.suppress(asyncio.CancelledError):
                    await clean_up(term)
                seconds[term.group.name] = self.cluster.time() - begin

        async def election():
            async with leasehold.AsyncService() as service:
                await service.lead(groups, work, **options)

        async def main():
            self.election = asyncio.create_task(election())
            while len(begun) < len(groups):
                await asyncio.sleep(0.1)

        with leasehold.Service() as observer:
            observed = {name: observer.observe(name) for name in groups}
            asyncio.run(main())
            self.cluster.advance(0.1)
            return [(seconds[name], not observed[name].leader()) for name in groups]

    def test_each_group_has_its_own_limit(self):
        lengths = {"short": 9, "long": 15, "endless": 1000}
        short, long, endless = self.return_from_main(lambda term: asyncio.sleep(lengths[term.group.name]), list(lengths))
        self.assertEqual((round(short[0]), short[1]), (9, True))
        self.assertEqual(round(long[0]), 15)
        self.assertTrue(20 < endless[0] < 25, endless)
        self.assertFalse(endless[1])

    def test_a_thread_keeps_the_lease(self):
        async def clean_up(term):
            with concurrent.futures.ThreadPoolExecutor() as pool:  # its end blocks, so the virtual clock cannot outrun the thread
                pool.submit(may_end.wait, PATIENCE_S)
                await asyncio.sleep(15)
                may_end.set()

        may_end = threading.Event()
        [(_, released)] = self.return_from_main(clean_up)
        self.assertTrue(released)

    def test_kill_if_late_keeps_the_lease(self):
        self.assertTrue(self.return_from_main(lambda term: asyncio.sleep(15), kill_if_late=True)[0][1])

    def test_an_interrupted_clean_up_is_no_reason_to_release(self):
        [(seconds, released)] = self.return_from_main(lambda term: asyncio.sleep(1000), kill_if_late=True)
        self.assertLess(seconds, 25)
        self.assertFalse(released)

    def test_the_work_cancels_itself_as_lead_is_cancelled(self):
        """As asyncio.timeout(), TaskGroup and anyio do. The work continues after that, so it needs another cancellation."""
        async def work(term):
            leading.cancel()
            asyncio.current_task().cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(1000)
            await asyncio.sleep(1000)

        async def main():
            nonlocal leading
            async with leasehold.AsyncService() as service:
                leading = asyncio.create_task(service.lead("reports", work))
                self.assertTrue((await asyncio.wait([leading], timeout=5))[0])

        leading = None
        asyncio.run(main())

    def test_the_deadline_does_not_reach_the_next_term(self):
        async def work(term):
            if term.number == 1:
                self.cluster.cut()
                try:
                    await asyncio.sleep(1000)
                finally:
                    self.cluster.cut(False)
            await asyncio.sleep(30)
            finished.append(term.number)
            self.cluster.stop()

        finished = []
        self.lead(work)
        self.assertEqual(finished, [2])

    def interruptions_in_an_outage(self, clean_up_s):
        """Returns the warnings about a clean-up of this length, and whether it has finished."""
        async def work(term):
            if term.number > 1:
                await asyncio.sleep(30)
                self.cluster.stop()
                return
            self.cluster.cut()
            asyncio.get_running_loop().call_later(30, self.cluster.cut, False)
            try:
                await asyncio.sleep(1000)
            finally:
                await asyncio.sleep(clean_up_s)
                finished.append(term)

        finished = []
        with self.assertLogs("leasehold") as logs:
            self.lead(work)
        return sum(line.startswith("WARNING:leasehold:interrupting the clean-up") for line in logs.output), bool(finished)

    def test_a_warning_of_an_interrupted_clean_up(self):
        self.assertEqual(self.interruptions_in_an_outage(5), (1, False))

    def test_no_warning_of_a_clean_up_that_ends_in_time(self):
        self.assertEqual(self.interruptions_in_an_outage(3), (0, True))

    def test_no_warning_of_tasks_that_have_ended(self):
        async def work(term):
            tasks.extend(asyncio.create_task(asyncio.sleep(1)) for _ in range(3))
            await asyncio.gather(*tasks)
            self.cluster.stop()
            await asyncio.sleep(len(tasks))

        tasks = []
        with self.assertLogs("leasehold") as logs:
            self.lead(work)
        self.assertNotIn("left behind", str(logs.output))

    def check_first_term(self, wrap, groups="reports"):
        """The second term of `reports` checks the first term of the last group. The third one stops the service."""
        def step(term):
            first.setdefault(term.group.name, term)
            if (term.group.name, term.number) == ("reports", 2):
                try:
                    first[groups.split()[-1]].check()
                except leasehold.TermEnded as error:
                    wrap(pickle.loads(pickle.dumps(error)))
            if (term.group.name, term.number) == ("reports", 3):
                self.cluster.stop()

        async def work(term):
            step(term)

        first = {}
        self.lead(work, groups.split())

    @staticmethod
    def cause(error):
        raise RuntimeError("cannot save") from error

    def test_a_wrapped_end_of_an_earlier_term(self):
        def group(error):
            raise BaseExceptionGroup("cannot save", [error])

        for wrap in (self.cause, group):
            with self.subTest(wrap.__name__), self.assertRaisesRegex(BaseException, "cannot save"):
                self.check_first_term(wrap)

    def test_a_wrapped_end_of_another_group(self):
        with self.assertLogs("leasehold") as logs:
            self.check_first_term(self.cause, "reports mails")
        self.assertIn("leads reports: term 3", str(logs.output))

    def test_a_bare_end_of_an_earlier_term(self):
        def bare(error):
            raise error

        with self.assertLogs("leasehold", "WARNING") as logs:
            self.check_first_term(bare)
        self.assertIn("checked an earlier term", logs.output[0])

    def test_a_thread_checks_an_earlier_term(self):
        def work(term):
            terms.append(term)
            if len(terms) == 3:
                service.stop()
            try:
                terms[0].check()
            except leasehold.TermEnded as error:
                self.cause(error)

        terms = []
        with self.assertRaisesRegex(RuntimeError, "cannot save"), leasehold.Service() as service, self.cluster.running(lambda: service.lead("reports", work)):
            self.cluster.wait_until(lambda: len(terms) > 1 and not service.group("reports"))
