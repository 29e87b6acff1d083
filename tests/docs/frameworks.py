"""Runs the recipes of docs/python.md, unchanged, in the real frameworks: `tests/pytest tests/docs/frameworks.py`. pip installs these into the build."""
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import textwrap
import time

import pytest
from compilers import frameworks
from e2e.bindings import LIBRARY
from e2e.cli_world import BUILD, PATIENCE, World
from interop.fencing import as_nobody
from run import ROOT, fences_of
from support.process import kill_at_one_blow, tree_of, wait_for

PAGE = ROOT / "docs/python.md"
OUTAGE_S = 60  # well beyond the default lease
SMALLEST, DAEMON = 'print("a report with', "lead\n\nThread("  # words of two recipes
CLOSED_AT_ONCE = """
import threading, time
working = threading.Event()
with leasehold.Service() as service:
    threading.Thread(target=service.lead, args=("reports", lambda term: (working.set(), term.wait(None), time.sleep(0.3)))).start()
    working.wait()
"""
# The child has copies of all green threads. Its exit status says whether the copy of the work has stopped.
FORKS = """
import leasehold, os, threading, time
working, cleaned = threading.Event(), threading.Event()
with leasehold.Service() as service:
    threading.Thread(target=service.lead, args=("reports", lambda term: (working.set(), term.wait(None), cleaned.set()))).start()
    working.wait()
    time.sleep(0.5)
    if not (child := os.fork()):
        os._exit(cleaned.wait(2))
    assert os.waitpid(child, 0)[1] == 0, "the child has run the clean-up"
assert cleaned.is_set()
"""
FLASK = """
import flask, flask_apscheduler
extension = flask_apscheduler.APScheduler(app=flask.Flask(__name__))

@extension.task("interval", seconds=1, args=["a task"], kwargs={"end": "!\\n"})
def task(name, end):
    print(name, "with token", token, end=end)
"""
# After a freeze, the scheduler's thread can run before that of the work. Here it always does.
LATE_SHUTDOWN = """
import queue
from apscheduler import events
from apscheduler.schedulers.background import BackgroundScheduler

def shutdown(scheduler, original=BackgroundScheduler.shutdown):
    ended = queue.Queue()
    scheduler.add_listener(ended.put, events.EVENT_JOB_EXECUTED | events.EVENT_JOB_ERROR)
    ended.get()  # this job may have begun in the term
    print(f"a late job has raised {ended.get().exception!r}")
    original(scheduler)

BackgroundScheduler.shutdown = shutdown
"""
IN_POOL = """
        with concurrent.futures.ProcessPoolExecutor(1) as pool:
            print("a report with token", pool.submit(int, term.token).result())
"""
# The work is cancelled during a query. The program prints how many rows the query has written when the server has ended it.
ASYNCPG = """
import asyncio, sys, asyncpg, leasehold
QUERY = "INSERT INTO reports SELECT 1 FROM pg_advisory_xact_lock(1)"
SERVER = {"host": sys.argv[1], "user": "leasehold", "database": "postgres"}

async def main():
    async def transaction(term):
        kept.append(connection := await asyncpg.connect(**SERVER))
        async with connection.transaction():
            await connection.execute(QUERY)

    async def plain(term):
        kept.append(connection := await asyncpg.connect(**SERVER))
        await connection.execute(QUERY)

    async def pooled(term):
        await pool.execute(QUERY)

    kept, pool, other = [], await asyncpg.create_pool(**SERVER, min_size=1), await asyncpg.connect(**SERVER)
    await other.execute("CREATE TABLE reports (id int)")
    for work in (transaction, pooled, plain):
        await other.execute("SELECT pg_advisory_lock(1)")
        async with leasehold.AsyncService() as service:
            leading = asyncio.create_task(service.lead("reports", work))
            while not await other.fetchval("SELECT count(*) FROM pg_locks WHERE NOT granted"):
                await asyncio.sleep(0.01)
            service.stop()
            await leading
        await other.execute("SELECT pg_advisory_unlock(1); SELECT pg_advisory_xact_lock(1)")
        print(work.__name__, await other.fetchval("SELECT count(*) FROM reports"))

asyncio.run(main())
"""
Process = subprocess.Popen[bytes]


def recipe(words: str) -> str:
    [text] = [fence.text for fence in fences_of(PAGE.name, PAGE.read_text()) if words in fence.text]
    return text + "\n"


class Application(World):
    """A lease outlasts the test, so a standby works only after a release."""

    group = "mails"

    def setUp(self) -> None:
        super().setUp()
        self.python = frameworks()
        self.start_dev()
        self.environment.update(self.times_as_variables(), PATH=f"{self.python.parent}:{BUILD}:{os.environ['PATH']}", LD_LIBRARY_PATH=str(LIBRARY),
                                PYTHONPATH=str(ROOT / "bindings/python/src"), PYTHONDONTWRITEBYTECODE="1", PYTHONUNBUFFERED="1")
        self.write("election.py", recipe("def lead("))

    def write(self, name: str, text: str) -> pathlib.Path:
        path = self.folder / name
        path.write_text(text)
        return path

    def start(self, name: str, *arguments: str) -> Process:
        with open(self.folder / f"{name}.log", "w") as log:
            process = self.spawn(self.python, *arguments, cwd=self.folder, stdout=log, stderr=log, env={**self.environment, "LEASEHOLD_TOKEN": name})
        self.addCleanup(lambda: process.poll() is None and kill_at_one_blow(process.pid))
        return process

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text()

    def works(self, name: str, terms: int = 1) -> None:
        wait_for(lambda: len(set(re.findall(r"with token (\d+)", self.log(name)))) >= terms, lambda: f"work in {terms} terms:\n{self.log(name)}")

    def holder(self) -> str:
        return self.lease(self.group)["spec"].get("holderIdentity") or ""

    def ends(self, name: str, process: Process) -> None:
        process.terminate()
        self.assertEqual(process.wait(PATIENCE), 0, self.log(name))
        self.assertNotIn("Traceback", self.log(name))

    def whole_life(self, *arguments: str) -> None:
        """Two terms of one process, a handover at SIGTERM, and a release at SIGTERM."""
        first = self.start("first", *arguments)
        self.works("first")
        self.leasehold("resign", self.group, "--timeout", "1s")  # it finds no successor
        self.works("first", terms=2)

        self.fault(action="delay", ms=1, token="second")  # only to count its requests
        second = self.start("second", *arguments)
        wait_for(lambda: self.request("GET", "/leasehold/faults")["rules"][0]["hits"], lambda: f"the standby:\n{self.log('second')}")
        self.assertNotIn("with token", self.log("second"))
        self.ends("first", first)
        self.works("second")

        self.ends("second", second)
        self.assertEqual(self.holder(), "", self.log("second"))

    def survives_an_outage(self, *arguments: str) -> None:
        """With the default times, the work stops before the library would end the process."""
        self.environment = {name: value for name, value in self.environment.items() if name not in self.times_as_variables()}
        process = self.start("first", *arguments)
        self.works("first")
        self.fault(action="hang")
        time.sleep(OUTAGE_S)
        self.assertIsNone(process.poll(), self.log("first"))

        self.request("DELETE", "/leasehold/faults")
        self.works("first", terms=2)
        self.ends("first", process)
        self.assertNotIn("exit-if-late", self.log("first"))


class APScheduler(Application):
    group = "reports"

    def log(self, name: str) -> str:
        """Without the traceback of a job that is due just when the term ends."""
        return re.sub(r"Traceback.*\n( .*\n)+\S*TermEnded: .*\n", "", super().log(name))

    def test_whole_life(self) -> None:
        self.write("main.py", recipe("BackgroundScheduler"))
        self.whole_life("main.py")

    def test_no_job_works_after_the_term(self) -> None:
        self.write("main.py", LATE_SHUTDOWN + recipe("BackgroundScheduler"))
        process = self.start("main", "main.py")
        self.works("main")
        self.take_over(self.group)
        wait_for(lambda: "a late job" in self.log("main"), lambda: f"a late job:\n{self.log('main')}")
        self.assertIn("a late job has raised TermEnded", self.log("main"))
        self.ends("main", process)

    def write_flask(self) -> None:
        copy = textwrap.indent("globals().update(token=term.token)  # tells the terms apart\n" + recipe("get_jobs"), "    ")
        self.write("main.py", FLASK + re.sub(r".*add_job.*\n", copy, recipe("BackgroundScheduler")))

    @pytest.mark.timed
    def test_flask_in_an_outage(self) -> None:
        self.write_flask()
        self.survives_an_outage("main.py")

    def test_tasks_of_flask(self) -> None:
        self.write_flask()
        self.whole_life("main.py")
        self.assertRegex(self.log("second"), r"a task with token \d+!")


class ProcessPool(Application):
    group = "reports"

    def test_whole_life(self) -> None:
        self.write("main.py", "import concurrent.futures\n" + re.sub(r"\n +print.*\n", IN_POOL, recipe(SMALLEST)))
        self.whole_life("main.py")


class Asyncpg(Application):
    def test_no_query_outlives_the_work(self) -> None:
        programs = max(pathlib.Path("/usr/lib/postgresql").iterdir(), key=lambda path: int(path.name)) / "bin"
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        os.chmod(scratch.name, 0o777)
        subprocess.run([programs / "initdb", "-U", "leasehold", "-A", "trust", "--no-sync", "--no-locale", "-D", "data"], cwd=scratch.name,
                       preexec_fn=as_nobody, check=True, stdout=subprocess.DEVNULL)
        with open(self.folder / "postgres.log", "w") as log:
            server = self.spawn(programs / "postgres", "-F", "-D", "data", "-k", scratch.name, "--listen_addresses=", cwd=scratch.name,
                                preexec_fn=as_nobody, stderr=log)
        self.addCleanup(server.wait, PATIENCE)
        self.addCleanup(server.send_signal, signal.SIGINT)
        wait_for(lambda: "ready to accept connections" in self.log("postgres"), lambda: self.log("postgres"))

        self.write("main.py", ASYNCPG)
        self.assertEqual(self.start("main", "main.py", scratch.name).wait(PATIENCE), 0, self.log("main"))
        self.assertEqual(re.findall(r"(?m)^\w+ \d+$", self.log("main")), ["transaction 0", "pooled 0", "plain 0"], self.log("main"))


class Django(Application):
    GUNICORN = ("-m", "gunicorn", "--bind", "127.0.0.1:0", "shop.wsgi")

    def setUp(self) -> None:
        super().setUp()
        subprocess.run([self.python, "-m", "django", "startproject", "shop", self.folder], check=True, env=self.environment)
        self.write("shop/wsgi.py", (self.folder / "shop/wsgi.py").read_text() + recipe(DAEMON))

    def test_edit_under_runserver(self) -> None:
        self.start("server", "manage.py", "runserver", "127.0.0.1:0")
        self.works("server")
        edited = self.write("election.py", recipe("def lead(").replace("mails with", "letters with"))
        wait_for(lambda: os.utime(edited) or "reloading" in self.log("server"), "the reloader", every_s=0.5)  # it misses edits before its first look
        wait_for(lambda: "letters with token" in self.log("server"), lambda: f"the edited work:\n{self.log('server')}")
        self.assertNotIn("mails with token", self.log("server").partition("letters with token")[2])

    def test_gunicorn(self) -> None:
        self.whole_life(*self.GUNICORN)

    def test_gunicorn_with_gevent(self) -> None:
        self.whole_life(*self.GUNICORN, "--worker-class", "gevent")


class Celery(Application):
    WORKER = ("-m", "celery", "--app", "tasks", "worker", "--concurrency", "1", "--pool")

    def setUp(self) -> None:
        super().setUp()
        self.environment = {name: value for name, value in self.environment.items() if not name.startswith("CELERY_")}
        self.write("tasks.py", 'import celery\napp = celery.Celery(broker="memory://")\n' + recipe("worker_ready"))

    def test_prefork(self) -> None:
        self.whole_life(*self.WORKER, "prefork")

    def test_eventlet(self) -> None:
        self.whole_life(*self.WORKER, "eventlet")

    def test_gevent(self) -> None:
        self.whole_life(*self.WORKER, "gevent")

    @pytest.mark.timed
    def test_prefork_in_an_outage(self) -> None:
        self.survives_an_outage(*self.WORKER, "prefork")

    @pytest.mark.timed
    def test_gevent_in_an_outage(self) -> None:
        self.survives_an_outage(*self.WORKER, "gevent")

    def test_fork_during_a_term(self) -> None:
        worker = self.start("worker", *self.WORKER, "prefork")
        self.works("worker")
        children = set(tree_of(worker.pid)[1:])
        os.kill(max(children), signal.SIGTERM)
        wait_for(lambda: set(tree_of(worker.pid)[1:]) - children, "a new process of the pool")
        self.ends("worker", worker)
        self.assertEqual(self.holder(), "", self.log("worker"))


class Eventlet(Application):
    PATCH = "import eventlet; eventlet.monkey_patch()\n"
    group = "reports"

    def test_whole_life(self) -> None:
        self.write("main.py", self.PATCH + recipe(SMALLEST))
        self.whole_life("main.py")

    def test_asyncio(self) -> None:
        self.group = "mails"
        self.write("main.py", self.PATCH + recipe("basicConfig"))
        self.whole_life("main.py")

    def test_patch_after_the_import(self) -> None:
        self.write("main.py", "import leasehold\n" + self.PATCH + recipe(SMALLEST))
        self.whole_life("main.py")

    def check_exit(self, beginning: str) -> None:
        self.group = "mails"
        self.write("main.py", beginning + recipe(DAEMON) + "import os, time\nwhile not os.path.exists('end'): time.sleep(0.05)")
        process = self.start("main", "main.py")
        self.works("main")
        self.write("end", "")
        self.assertEqual(process.wait(PATIENCE), 0, self.log("main"))
        self.assertEqual(self.holder(), "", self.log("main"))
        self.assertNotIn("Traceback", self.log("main"))

    def test_exit(self) -> None:
        self.check_exit(self.PATCH)

    def test_exit_with_a_patch_after_the_import(self) -> None:
        self.check_exit("import leasehold\n" + self.PATCH)

    def test_keyboard_interrupt(self) -> None:
        self.write("main.py", self.PATCH + recipe(SMALLEST).replace("service.stop_on_signals()", ""))
        process = self.start("main", "main.py")
        self.works("main")
        process.send_signal(signal.SIGINT)
        process.wait(PATIENCE)
        self.assertIn("KeyboardInterrupt", self.log("main"))
        self.assertEqual(self.holder(), "", self.log("main"))

    def test_close_waits_for_the_work(self) -> None:
        self.write("main.py", "import leasehold\n" + self.PATCH + CLOSED_AT_ONCE)
        self.assertEqual(self.start("main", "main.py").wait(PATIENCE), 0, self.log("main"))
        self.assertEqual(self.holder(), "")

    def test_double(self) -> None:
        self.write("main.py", self.PATCH + recipe("def test_three_reports") + "with Cluster() as cluster: test_three_reports(cluster)")
        self.assertEqual(self.start("main", "main.py").wait(PATIENCE), 0, self.log("main"))


class Gevent(Eventlet):
    PATCH = "import gevent.monkey; gevent.monkey.patch_all()\n"

    def test_a_forked_child_runs_no_clean_up(self) -> None:
        self.write("main.py", self.PATCH + FORKS)
        self.assertEqual(self.start("main", "main.py").wait(PATIENCE), 0, self.log("main"))


class RealChild(Application):
    def run_test(self, source: str) -> subprocess.CompletedProcess[str]:
        self.write("test_child.py", source)
        del self.environment["KUBECONFIG"]  # the command starts its own server
        return subprocess.run(["sh", "-c", recipe("-- pytest")], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=2 * PATIENCE, check=False)

    def test_passes_with_dev(self) -> None:
        done = self.run_test(recipe("def test_child"))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("1 passed", done.stdout)

    def test_fails_if_the_child_fails(self) -> None:
        done = self.run_test(recipe("def test_child").replace('"sleep", "1"', '"false"'))
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("1 failed", done.stdout)
