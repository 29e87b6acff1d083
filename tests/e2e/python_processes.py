"""Processes and pools of asyncio work, with each start method of multiprocessing. It needs the environment of python_package.py.

Each case has an interpreter of its own, since the fork server starts only once in a process."""
import multiprocessing
import signal
import subprocess
import sys

import pytest
from e2e.python_package import PATIENCE_S
from e2e.python_work import Rival
from support.process import signal_all, tree_of, wait_for

METHODS = multiprocessing.get_all_start_methods()

# Arguments: the start method, and the scene that the work plays before an outage interrupts its clean-up.
SCENES = """
import asyncio, concurrent.futures, contextlib, contextvars, multiprocessing, sys, time, leasehold, leasehold.testing

def process_has_ended():
    process = multiprocessing.Process(target=int)
    process.start()
    process.join()

def process_runs():
    process = multiprocessing.Process(target=time.sleep, args=(600,))
    process.start()
    at_end.callback(process.kill)

def executor_was_shut_down():
    with concurrent.futures.ProcessPoolExecutor(1) as pool:
        pool.submit(int).result()

def executor_is_idle():
    at_end.enter_context(concurrent.futures.ProcessPoolExecutor(1)).submit(int).result()

def executor_has_an_unknown_call():
    pool = concurrent.futures.ProcessPoolExecutor(1)
    contextvars.Context().run(pool.submit, time.sleep, 600)
    at_end.callback(pool.kill_workers)

def pool_was_joined():
    with multiprocessing.Pool(1) as pool:
        pool.apply(int)
    pool.join()

def pool_runs():
    at_end.enter_context(multiprocessing.Pool(1)).apply_async(time.sleep, (600,))

def older_process_runs():
    pass

async def work(term):
    globals()[sys.argv[2]]()
    try:
        print("works", flush=True)
        await asyncio.sleep(600)
    finally:
        await asyncio.sleep(600)

async def lead(work, **options):
    async with leasehold.AsyncService(**options) as service:
        await service.lead("reports", work)

def play(main):
    global at_end
    multiprocessing.set_start_method(sys.argv[1])
    with contextlib.ExitStack() as at_end:
        if sys.argv[2] == "process_runs":
            process_has_ended()  # so the fork server is older than the term
        if sys.argv[2] == "older_process_runs":
            process_runs()
        main()
"""
REAL = SCENES + """
if __name__ == "__main__":
    play(lambda: asyncio.run(lead(work)))
"""
# The test double ends no process. So late work shows as a late second term.
SIMULATED = SCENES + """
def main():
    async def each(term):
        starts.append(cluster.time())
        if term.number > 1:
            return cluster.stop()
        cluster.cut()
        asyncio.get_running_loop().call_later(20, cluster.cut, False)
        await work(term)

    starts, leasehold._work.STRAYS_POLL_S = [], 1
    with leasehold.testing.Cluster() as cluster:
        asyncio.run(asyncio.wait_for(lead(each, stop_timeout=4), 300))
    print("late work" if starts[1] - starts[0] > 60 else "no late work")

if __name__ == "__main__":
    play(main)
"""
HANDOVER = """
import asyncio, concurrent.futures, multiprocessing, pathlib, sys, time, leasehold

def batch(end):
    print("works", flush=True)
    while not end.exists():
        time.sleep(0.01)

async def main():
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context(sys.argv[1])) as pool:
        async with leasehold.AsyncService() as service:
            service.stop_on_signals()
            await service.lead("reports", lambda term: asyncio.wrap_future(pool.submit(batch, pathlib.Path(sys.argv[2]))))

if __name__ == "__main__":
    asyncio.run(main())
"""
IS_LATE = {"process_has_ended": False, "process_runs": True, "older_process_runs": False, "executor_was_shut_down": False, "executor_is_idle": False,
           "executor_has_an_unknown_call": True, "pool_was_joined": False, "pool_runs": True}


@pytest.mark.parametrize("method", METHODS)
@pytest.mark.parametrize("scene", IS_LATE)
def test_late_work(tmp_path, method, scene):
    (tmp_path / "program.py").write_text(SIMULATED)
    run = subprocess.run([sys.executable, tmp_path / "program.py", method, scene], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert run.stdout == f"works\n{'late work' if IS_LATE[scene] else 'no late work'}\n", run.stderr


class Processes(Rival):
    def start(self, program, *arguments):
        """A child that is not forked imports the program, so that must be a file."""
        (self.folder / "program.py").write_text(program)
        out, err = self.folder / "out", self.folder / "err"
        with out.open("w") as stdout, err.open("w") as stderr:
            process = self.spawn(sys.executable, self.folder / "program.py", *arguments, stdout=stdout, stderr=stderr)
        wait_for(out.read_text, lambda: f"the work:\n{err.read_text()}")
        return process

    def check_handover(self, method):
        """The lock is held until the call in the pool has ended."""
        self.addCleanup((self.folder / "end").touch)
        process = self.start(HANDOVER, method, self.folder / "end")
        group = self.rival.campaign("reports")
        process.terminate()
        for _ in range(3):
            before = self.lease("reports")
            wait_for(lambda before=before: self.lease("reports") != before, "a renewal")
        self.assertFalse(group.is_leading(), "the rival leads while the process works")

        (self.folder / "end").touch()
        wait_for(group.is_leading, "the rival to lead")
        self.assertEqual(process.wait(PATIENCE_S), 0)  # a kill would leave the child of the pool behind

    def test_a_handover_with_fork(self):
        self.check_handover("fork")

    def test_a_handover_with_forkserver(self):
        self.check_handover("forkserver")

    def test_a_handover_with_spawn(self):
        self.check_handover("spawn")

    @pytest.mark.timed
    def test_a_child_of_the_fork_server_ends_the_process(self):
        self.environment["LEASEHOLD_USER_AGENT"] = "cut-off"
        process = self.start(REAL, "forkserver", "process_runs")
        self.addCleanup(signal_all, tree_of(process.pid)[1:], signal.SIGKILL)
        self.fault(action="hang", user_agent="cut-off")
        self.assertEqual(process.wait(PATIENCE_S), 75, (self.folder / "err").read_text())
