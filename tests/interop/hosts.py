"""The library as a plugin of real servers: examples/fencing/postgresql_worker.c in PostgreSQL, and hosts_redis.c in Redis."""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

import pytest
from interop.fencing import as_nobody
from interop.packages import made_of
from interop.realserver import REPOSITORY
from support import BUILD, LEASEHOLD
from support.overlap import Stamps, overlapping
from support.process import die_with_parent, end, kill_at_one_blow, tree_of, wait_for
from support.proxy import Proxy
from support.server import DevServer

WORKER = REPOSITORY / "examples/fencing/postgresql_worker.c"
LIBRARY = BUILD / "src/library/libleasehold.so.0"
SHORT = {"LEASEHOLD_LEASE_DURATION": "4s", "LEASEHOLD_RENEW_DEADLINE": "3s", "LEASEHOLD_RETRY_PERIOD": "500ms"}
LONG = {"LEASEHOLD_LEASE_DURATION": "10m"}  # only a release lets the next host lead
SYN_SENT = "02"


def output(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=300, **options).stdout.strip()


class Hosts:
    """Servers of one kind. Each has a name, a folder of that name, and its own proxy before the API server."""

    def __init__(self, stack):
        self.stack, self.processes, self.proxies = stack, {}, {}
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="leasehold-hosts-")))
        if os.getuid() == 0:
            shutil.chown(self.folder, "nobody")
        self.server = stack.enter_context(DevServer(LEASEHOLD, preexec_fn=die_with_parent))

    def compile(self, source, *flags):
        plugin = self.folder / f"{source.stem}.so"
        library = shutil.copy(LIBRARY, self.folder)  # where the server's user can read it
        output("cc", "-std=gnu23", "-shared", "-fPIC", "-Wall", "-Wextra", "-Werror", f"-I{REPOSITORY}/include", *flags, source, library,
               f"-Wl,-rpath,{self.folder}", "-o", plugin)
        return plugin

    def spawn(self, name, command, times, **options):
        proxy = self.proxies[name] = self.stack.enter_context(Proxy(self.server.port))
        environment = {"LEASEHOLD_SERVER": f"http://127.0.0.1:{proxy.port}", "LEASEHOLD_NAMESPACE": "default", "LEASEHOLD_IDENTITY": name,
                       "MALLOC_PERTURB_": "165", "MALLOC_CONF": "junk:true", **times}  # glibc and jemalloc overwrite freed memory
        with open(self.folder / f"{name}.log", "w") as log:
            self.processes[name] = subprocess.Popen(command, env=environment, cwd=self.folder / name, stdout=log, stderr=log, **options)
        self.stack.callback(lambda: print(f"---- {name} ----\n{self.log(name)}"))
        self.stack.callback(end, self.processes[name])

    def log(self, name):
        return (self.folder / f"{name}.log").read_text(errors="replace")

    def wait(self, condition, what):
        def holds():
            for name in self.processes:
                assert self.CRASH not in self.log(name), f"{name} has crashed"
            return condition()
        return wait_for(holds, what, every_s=0.1)

    def wait_for_work(self, name):
        before = self.last_work(name)
        self.wait(lambda: (now := self.last_work(name)) and now != before, f"work of {name}")

    def cut_off(self, name):
        self.proxies[name].drop_syns()
        self.proxies[name].reset()

    def reconnect(self, name):
        self.proxies[name].drop_syns(False)


class PostgreSQL(Hosts):
    """All workers write to the table of one more server, `store`."""
    CRASH = "was terminated by signal"

    def __init__(self, stack):
        super().__init__(stack)
        installed = max(pathlib.Path("/usr/lib/postgresql").iterdir(), key=lambda path: int(path.name))
        self.programs = installed / "bin"
        # Only unpacked, since the package depends on all of LLVM.
        with made_of(WORKER, words=[installed.name]) as (headers, missing):
            if missing:
                download = f"apt-get -q download postgresql-server-dev-{installed.name}"
                output("sh", "-ec", f"{download} || {{ apt-get -q update; {download}; }}; dpkg-deb -x ./*.deb .", cwd=headers)
        self.compile(WORKER, "-isystem", headers / "usr/include/postgresql" / installed.name / "server")

        self.run(self.programs / "initdb", "-U", "leasehold", "-A", "trust", "--no-sync", "--no-locale", "-D", "template")
        self.run("cp", "-a", "template", "store")
        self.run(self.programs / "postgres", "--single", "-F", "-D", "template", "postgres", input=f"""CREATE EXTENSION postgres_fdw
            CREATE SERVER store FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '{self.folder}/store', dbname 'postgres')
            CREATE USER MAPPING FOR leasehold SERVER store OPTIONS (user 'leasehold')
            CREATE FOREIGN TABLE reports (id text, body text, token numeric) SERVER store\n""")
        self.serve("store", {})
        self.wait(lambda: "ready to accept connections" in self.log("store"), "the store")
        self.sql("".join(line.lstrip(" *") for line in WORKER.read_text().splitlines() if "CREATE TABLE" in line or "INSERT INTO" in line))

    def run(self, *command, **options):
        output(*command, cwd=self.folder, preexec_fn=as_nobody, **options)

    def serve(self, name, times, *options):
        command = [self.programs / "postgres", "-F", "-D", ".", "-k", self.folder / name, "--listen_addresses=", "--shared_buffers=1MB",
                   "--dynamic_shared_memory_type=mmap", *options]
        self.spawn(name, command, times, preexec_fn=as_nobody)

    def start(self, name, times):
        self.run("cp", "-a", "template", name)
        self.serve(name, times, f"--dynamic_library_path={self.folder}:$libdir", "--shared_preload_libraries=postgresql_worker")

    def sql(self, text):
        return output(self.programs / "psql", "-qAtX", "-h", self.folder / "store", "-U", "leasehold", "-c", text, "postgres", env={})

    def last_work(self, name):
        return self.sql(f"SELECT xmin FROM reports WHERE body = '{name}'")

    def leave(self, name):
        end(self.processes[name])
        assert self.processes[name].returncode == 0

    def kill(self, name):
        segment = (self.folder / name / "postmaster.pid").read_text().splitlines()[6].split()[1]
        kill_at_one_blow(self.processes[name].pid)
        output("ipcrm", "-m", segment)  # its shared memory would stay

    def check_terms(self, leader):
        refused = "a newer leader was here"
        assert not [name for name in self.processes if refused in self.log(name)]

        self.sql("UPDATE reports SET body = 'newer', token = token + 1e30")
        self.wait(lambda: refused in self.log(leader), "a write that is refused")
        assert self.sql("SELECT body FROM reports") == "newer"


class Redis(Hosts):
    CRASH = "REDIS BUG REPORT"

    def __init__(self, stack):
        super().__init__(stack)
        self.module = self.compile(REPOSITORY / "tests/interop/hosts_redis.c")

    def start(self, name, times):
        (self.folder / name).mkdir()
        command = ["redis-server", "--port", "0", "--unixsocket", "socket", "--save", "", "--enable-module-command", "yes", "--loadmodule", self.module]
        # Debian's redis-server is a link to this program, in a package that would start a server.
        self.spawn(name, command, times, executable="/usr/bin/redis-check-rdb", preexec_fn=die_with_parent)
        self.wait((self.folder / name / "socket").exists, "Redis")

    def call(self, name, *words):
        return output("redis-cli", "-e", "-s", self.folder / name / "socket", *words)

    def terms(self, name):
        return [(first, last, token) for token, first, last, _ in Stamps(self.folder / name / "stamps").read()]

    def last_work(self, name):
        return self.terms(name)[-1:]

    def leave(self, name):
        assert self.call(name, "reports.stop") == "OK"
        self.call(name, "module", "unload", "reports")
        assert self.call(name, "ping") == "PONG"
        assert str(self.module) not in pathlib.Path(f"/proc/{self.processes[name].pid}/maps").read_text()

    def kill(self, name):
        kill_at_one_blow(self.processes[name].pid)

    def check_terms(self, leader):
        terms = sorted(term for name in self.processes for term in self.terms(name))
        tokens = [token for _, _, token in terms]
        assert not overlapping(terms)
        assert tokens == sorted(set(tokens))


@pytest.fixture
def stack():
    with contextlib.ExitStack() as ends:
        yield ends


@pytest.mark.parametrize("kind", [PostgreSQL, Redis])
def test_handover_outage_and_kill(stack, kind):
    hosts = kind(stack)
    hosts.start("a", LONG)
    hosts.wait_for_work("a")
    hosts.start("b", SHORT)
    hosts.wait(lambda: hosts.proxies["b"].passed, "b to campaign")
    hosts.leave("a")
    hosts.wait_for_work("b")

    hosts.start("c", SHORT)
    hosts.cut_off("b")
    hosts.wait_for_work("c")
    hosts.reconnect("b")

    hosts.kill("c")
    hosts.wait_for_work("b")
    hosts.check_terms("b")


def connecting(pid):
    """The sockets of a process that wait for an answer to their SYN."""
    files = set()
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            files.add(os.readlink(descriptor))
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines())
    return files & {f"socket:[{row[9]}]" for row in rows if row[3] == SYN_SENT}


def test_redis_saves_in_an_outage(stack):
    """The child of BGSAVE keeps a socket that the parent has closed, and then that socket connects."""
    redis = Redis(stack)
    redis.start("a", SHORT)
    redis.wait_for_work("a")
    redis.call("a", "set", "key", "value")
    redis.call("a", "config", "set", "rdb-key-save-delay", "100000000")  # microseconds
    parent = redis.processes["a"].pid

    redis.cut_off("a")
    redis.wait(lambda: "the term has ended" in redis.log("a"), "the end of the term")
    redis.wait(lambda: connecting(parent), "a new connection")
    redis.call("a", "bgsave")
    child = tree_of(parent)[1]
    stack.callback(os.kill, child, signal.SIGKILL)
    redis.wait(lambda: not connecting(child) & connecting(parent), "the parent to close its sockets")
    redis.reconnect("a")
    redis.wait(lambda: not connecting(child), "the child's sockets to connect")
    redis.wait_for_work("a")


def test_redis_loads_the_module_again_after_an_unload_in_an_outage(stack):
    redis = Redis(stack)
    redis.start("a", SHORT)
    redis.wait_for_work("a")
    redis.cut_off("a")
    redis.leave("a")

    redis.reconnect("a")
    redis.call("a", "module", "load", redis.module)
    redis.wait_for_work("a")
    redis.check_terms("a")
