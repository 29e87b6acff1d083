#!/usr/bin/env python3
"""Says for all code of the manual how handover.py plays it, or why it does not. `programs.py` checks that no code is missing here."""
import dataclasses
import re
import sys

from blocks import Block, blocks

BLOCKS = list(blocks())
# Names of cases.py. The first program of each language goes through all of these.
LONG_STEP = ("resign in a long step", "TERM in a long step")
FIRST = (*LONG_STEP, "fails", "returns", "hangs", "handover", "TERM", "outage", "outage in a long step", "fails as PID 1", "hangs as PID 1",
         "TERM as PID 1", "outage in a long step as PID 1", "an outage of a minute, by default")


def find(file: str, words: str) -> Block:
    found = [block for block in BLOCKS if block.file == file and words in block.text]
    if len(found) != 1:
        sys.exit(f"{file}: {len(found)} blocks contain `{words}`, not one: correct tests/docs/programs.py")
    return found[0]


@dataclasses.dataclass(frozen=True)
class Program:
    file: str
    words: str  # which only this block of the file contains
    language: str
    edits: tuple[tuple[str, str], ...] = ()  # a regular expression, and its replacement. STEP stands for the long step
    frame: str = "BLOCK"  # what a reader has to write around the block
    group: str = "reports"
    arguments: str = ""
    needs: str = ""  # a package of pkg-config
    cases: tuple[str, ...] = LONG_STEP

    def __str__(self) -> str:
        return f"{self.file} `{self.words or self.group}`"

    def source(self) -> str:
        text = find(self.file, self.words).text
        for pattern, replacement in self.edits:
            text, count = re.subn(pattern, replacement, text)
            if count != 1:
                sys.exit(f"{self}: `{pattern}` matches {count} times, not once: correct tests/docs/programs.py")
        return self.frame.replace("BLOCK", text)


def step(pattern: str) -> tuple[tuple[str, str], ...]:
    return ((pattern, "STEP"),)


def step_after(pattern: str, statement: str) -> tuple[tuple[str, str], ...]:
    return ((pattern, rf"\g<0>{statement}"),)


C_MAIN = """
#include <err.h>
#include <leasehold/leasehold.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
BLOCK
static leasehold_service *s;
static leasehold_group *g;
static void on_signal(int number) { leasehold_service_stop(s); }
static void play(void);
int main(void)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_options_load_environment(o);
    OPTION
    leasehold_service_open(&s, o);
    signal(SIGTERM, on_signal);
    leasehold_group_open(&g, s, "reports", LEASEHOLD_CANDIDATE, NULL);
    THREAD
    play();
}
"""
C_LOOP = C_MAIN.replace("THREAD", "leasehold_service_start_thread(s);").replace("OPTION", "") + """
static void write_with(const char *token) { STEP; }
static void play(void) { for (;; usleep(100000)) step(s, g, write_with); }
"""
C_CHILD = C_MAIN.replace("THREAD", "").replace("OPTION", 'leasehold_options_set(o, "extended-events", "yes");') + """
static pid_t child;
void work_start(struct work *w, const char *token) { if ((child = fork()) == 0) execl("./step", "step", NULL); }
void work_stop(struct work *w) { warnx("the step must stop"); }
void work_kill(struct work *w) { kill(child, SIGKILL); }
bool work_runs(struct work *w) { return waitpid(child, NULL, WNOHANG) == 0; }
static void play(void) { lead(s, g, NULL); }
"""
CPP_SERVE = 'BLOCK\nint main() { serve("reports", [](const leasehold::Term &term) { while (term.wait_for(std::chrono::seconds(1))) STEP; }); }'
GO_MAIN = """package main
import ("context"; "os"; "os/signal"; "syscall"; "leasehold.dev/leasehold")
func writeReports(ctx context.Context, token any) error { for ctx.Err() == nil { STEP }; return nil }
func run() error { BLOCK }
func main() { run() }
"""
PYTHON_THREAD = "from leasehold import Service\ndef write_reports(term):\n    while term.wait(1): STEP\nBLOCK"
PYTHON_TASK = """
import asyncio
from leasehold import AsyncService
async def write_reports(term):
    while True: await asyncio.to_thread(lambda: STEP)
async def main():
  BLOCK
asyncio.run(main())
"""
PYTHON_SERVER = "BLOCK\nimport signal, sys, time\nsignal.signal(signal.SIGTERM, lambda *_: sys.exit())\ntime.sleep(3600)"  # as a worker of gunicorn
PYTHON_ASKS = """BLOCK
while not time.sleep(0.1):
    if may_work_until() > time.clock_gettime(time.CLOCK_BOOTTIME) + 3:
        os.system("timeout -s KILL 3 ./step")
"""
JS_STEP = """import { spawn } from "node:child_process";
import { once } from "node:events";
const step = signal => once(spawn(STEP, { signal, killSignal: "SIGKILL" }), "exit");
BLOCK
"""
JAVA_MAIN = """import java.io.IOException; import java.net.URI; import java.net.http.*; import java.time.Duration;
class Main {
    static void step(Duration limit) throws Exception { new ProcessBuilder("timeout", "-s", "KILL", "" + limit.toSeconds(), STEP).start().waitFor(); }
    public static void main(String[] words) throws Exception { BLOCK }
}
"""
SLOW_IMPORT = 'BLOCK\nimport os, time\nwhile not os.path.exists("first.began"): time.sleep(0.1)'  # so the work always begins before a fork
UVICORN = 'BLOCK\nimport uvicorn\nuvicorn.run(app, host="127.0.0.1", port=0)'
RUST_EXAMPLE = "BLOCK\n#[tokio::main] async fn main() { example().await.unwrap() }"
RUST_STEP = "STEP; tokio::task::yield_now().await;"


def rust_main(body: str) -> str:
    return """BLOCK
#[tokio::main] async fn main() {
    let service = leasehold::Service::open(&leasehold::Settings::new()).unwrap();
    service.stop_on_signals().unwrap();
    let group = service.campaign("reports").unwrap();
    BODY;
}""".replace("BODY", body)


def rust_step(function: str, body: str = "STEP;") -> tuple[tuple[str, str], ...]:
    return ((rf"(fn {function}\(.*?\{{)", rf"\1 {body}"),)


CRATE, PACKAGE, ENDLESS = "bindings/rust/leasehold/", "bindings/python/src/leasehold/", "reports 1000000"
COUT, PRINT, WRITE = step(r"std::cout .*std::endl"), step(r"print\(.*\)"), step(r"write_report\(.*\)")
GO_PRINT = ((r"fmt\.Println\(.*\)", r"STEP; \g<0>"),)
SOON = ((r"\(60\)", "(1)"),)

# Work that does what the exit status of its step says. The file `hangs` shows that system() has returned, which ignores SIGINT.
FAIL, RETURN, HANG, FAILURE = 1, 2, 3, "a step has failed"
C_ORDERS = f'int order = STEP >> 8; if (order == {RETURN}) break; if (order == {HANG}) for (fopen("hangs", "w");;) pause();'
C_RESIGNS = "{ leasehold_group_resign(group, 0); continue; }"  # work in steps has no function that could return
C_OBEYS = ((r'puts\("one step of the work"\)', f"({{ {C_ORDERS.replace('break', C_RESIGNS)} -order; }})"),)
CPP_OBEYS = ((r"std::cout .*std::endl;", f'{{ {C_ORDERS} if (order) throw std::runtime_error("{FAILURE}"); }}'),)
PYTHON_OBEYS = ((r"( +)print\(.*\)", rf"""\1order = STEP >> 8
\1if order == {FAIL}: raise OSError("{FAILURE}")
\1if order == {RETURN}: return
\1if order == {HANG}: open("hangs", "w"); __import__("time").sleep(3600)"""),)
GO_OBEYS = ((r"fmt\.Println\(.*\)", f"""switch STEP {{
    case {FAIL}: return fmt.Errorf("{FAILURE}")
    case {RETURN}: return nil
    case {HANG}: os.Create("hangs"); time.Sleep(time.Hour) }}"""),)
RUST_OBEYS = ((r"println!.*\)", f"""match STEP.code() {{
    Some({FAIL}) => return Err(std::io::Error::other("{FAILURE}")),
    Some({RETURN}) => return Ok(()),
    Some({HANG}) => loop {{ std::fs::write("hangs", "")?; std::thread::park() }},
    _ => () }}"""),)
OTHER_OPERATION = ((r"io\.run\(\);", r"auto pending = asio::make_work_guard(io); \g<0>"),)

PLAYED = [
    Program("docs/c.md", '"smallest"', "c", C_OBEYS, group="smallest", cases=FIRST),
    Program("docs/c.md", "void step(", "c", frame=C_LOOP),
    Program("docs/c.md", "work_start", "c", frame=C_CHILD, cases=(*LONG_STEP, "outage kills a long step", "the server returns in a long step")),
    Program("docs/members.md", "leasehold_roster_open", "c", step_after(r"leasehold_members \*members;", " STEP;"), group="checks"),
    Program("include/leasehold/leasehold.h", "", "c", WRITE + (("leasehold_options [*]o", r"int main(void) { \g<0>"),),
            "#include <leasehold/leasehold.h>\n#define die(why) abort()\nBLOCK }"),
    Program("examples/only_one_works.c", "", "c", step(r'printf\("work.*\)'), arguments=ENDLESS),
    Program("examples/own_loop.c", "", "c", step(r'printf\("tick.*\)'), arguments=ENDLESS),
    Program("examples/pausing.c", "", "c", step(r'printf\("piece.*\)'), arguments=ENDLESS),
    Program("examples/shards.c", "", "c", step(r'printf\("work.*\)') + (('.*"balance".*', ""),), arguments="reports"),
    Program("examples/cluster.c", "", "c", step(r'printf\("work.*\)'), arguments=ENDLESS),
    Program("examples/service-c/main.c", "", "c", step(r'printf\("report.*\)'), 'BLOCK\n#include "reports.c"', needs="libmicrohttpd"),

    Program("docs/cpp.md", "service.run();", "cpp", CPP_OBEYS, cases=FIRST),
    Program("docs/cpp.md", "AsioLoop", "cpp", COUT + OTHER_OPERATION, cases=(*LONG_STEP, "TERM")),
    Program("include/leasehold/leasehold.hpp", "serve(", "cpp", frame=CPP_SERVE),
    Program("include/leasehold/leasehold.hpp", "write_report", "cpp", WRITE, "#include <leasehold/leasehold.hpp>\nint main() { BLOCK }"),
    Program("include/leasehold/asio.hpp", "", "cpp", WRITE + (("asio::io_context", r"int main() { \g<0>"),),
            "#include <asio.hpp>\n#include <leasehold/asio.hpp>\nBLOCK }"),
    Program("examples/scoped.cpp", "", "cpp", COUT, arguments=ENDLESS),
    Program("examples/asio_loop.cpp", "", "cpp", COUT, arguments=ENDLESS),
    Program("examples/service-cpp/main.cpp", "", "cpp", COUT, needs="cpp-httplib"),

    Program("docs/library.md", "getpid", "python", PRINT),
    Program("docs/members.md", "roster.members()", "python", step_after(r"while .*:", r"\n        STEP"), group="checks"),
    Program("docs/python.md", "a report with", "python", PYTHON_OBEYS, cases=FIRST),
    Program("docs/python.md", "basicConfig", "python", PRINT, group="mails"),
    Program("docs/python.md", "BackgroundScheduler", "apscheduler", PRINT),
    Program("docs/python.md", "lifespan", "fastapi", PYTHON_OBEYS + SOON, UVICORN, group="mails", cases=(*LONG_STEP, "fails in a server")),
    Program("bindings/python/README.md", "", "python", WRITE + SOON),
    Program(PACKAGE + "__init__.py", "", "python", WRITE + SOON),
    Program(PACKAGE + "_threads.py", "", "python", frame=PYTHON_THREAD),
    Program(PACKAGE + "_tasks.py", "", "python", frame=PYTHON_TASK),
    Program("examples/python/reports.py", "", "python", PRINT),
    Program("examples/python/tasks.py", "", "python", step(r'print\("a report.*\)')),
    Program("examples/python/tasks.py", "", "python", step(r'print\("mails.*\)'), group="mails"),
    Program("examples/python/web.py", "", "python", PYTHON_OBEYS, PYTHON_SERVER, group="mails", cases=(*LONG_STEP, "fails in a server")),
    Program("examples/python/web.py", "", "gunicorn", PRINT, SLOW_IMPORT, group="mails", cases=("gunicorn", "gunicorn --preload")),

    Program("docs/go.md", "go-reports", "go", GO_OBEYS, group="go-reports", cases=FIRST),
    Program("docs/members.md", "service.Roster(", "go", step_after(r"for term.*\{", " STEP"), group="checks"),
    Program("bindings/go/doc.go", "", "go", frame=GO_MAIN),
    Program("bindings/go/example_test.go", "", "go", ((r'fmt.Println\("report.*', "STEP"), ("leasehold_test", "main"), (".*leaseholdtest.*", "")),
            "BLOCK\nfunc main() { Example() }"),
    Program("examples/go/main.go", "", "go", GO_PRINT, arguments="reports"),
    Program("examples/go-without-cgo/main.go", "", "go", GO_PRINT, group="go-mails"),

    Program("docs/rust.md", "fn write_reports", "rust", RUST_OBEYS, cases=FIRST),
    Program("docs/members.md", "service.members(", "rust", step_after(r"while .*\{", " STEP;"), group="checks"),
    Program(CRATE + "examples/service.rs", "", "rust", step(r'println!\("work.*\)'), arguments="reports"),
    Program(CRATE + "src/lib.rs", "", "rust", rust_step("write_reports"), RUST_EXAMPLE),
    Program(CRATE + "src/lead.rs", ".lead(", "rust", rust_step("report", RUST_STEP), RUST_EXAMPLE),
    Program(CRATE + "src/lead.rs", "lead_gracefully", "rust", rust_step("next_report", RUST_STEP), rust_main("example(group).await")),
    Program(CRATE + "src/lead.rs", "lead_each_term", "rust", rust_step("next_report", RUST_STEP), rust_main("example(group).await")),
    Program(CRATE + "src/group.rs", "", "rust", rust_step("step"), rust_main("work(group)")),
    Program(CRATE + "src/term.rs", "spawn_blocking", "rust", rust_step("write_reports"), rust_main("group.lead(work).await")),
    Program(CRATE + "src/term.rs", "stopping_within", "rust", rust_step("step"), rust_main("work(group.next_term_blocking().unwrap())")),

    Program("docs/sidecar.md", "./step", "sh", (("4040", "'$SIDECAR_PORT'"),)),
    Program("docs/sidecar.md", "may_work_until", "python", (("4040", '" + os.environ["SIDECAR_PORT"] + "'),), "import os\n" + PYTHON_ASKS),
    Program("docs/sidecar.md", "AbortSignal", "js", (("4040", '" + process.env.SIDECAR_PORT + "'),), JS_STEP),
    Program("docs/sidecar.md", "NO_PROXY", "java", (("4040", '" + System.getenv("SIDECAR_PORT") + "'),), JAVA_MAIN),
]

# For each reason: files, with words of each of their blocks.
NOT_PLAYED = {
    "it has no work that needs the lock": {
        "docs/members.md": ["MEMBERS_CHANGED"], "docs/rust.md": ["let settings"], "include/leasehold/cluster.h": [""], "examples/observer.c": [""],
        "examples/fencing/service.py": [""], "docs/reference/kubernetes.md": ["kubectl delete pod"],
        CRATE + "src/service.rs": [""], CRATE + "src/settings.rs": [""], "man/leasehold.1": ["on-change", "leader=$("],
    },
    "it shows one answer of the sidecar, and does no work": {"docs/sidecar.md": ["for=2s"]},
    "it is a test, with an API server in memory": {
        "docs/cpp.md": ["testing.h"], "docs/go.md": ["leaseholdtest"], "docs/python.md": ["leasehold_cluster"],
        "docs/rust.md": ["test_server"], "include/leasehold/testing.h": [""], "bindings/go/leaseholdtest/server.go": [""], CRATE + "src/testing.rs": [""],
        PACKAGE + "testing.py": [""], "examples/test_my_program.c": [""], "examples/go/main_test.go": [""], "examples/python/test_reports.py": [""],
        "examples/service-c/test_reports.c": [""], "examples/service-cpp/test_reports.cpp": [""],
    },
    "its work is a worker of `leasehold run`, which ends any worker before the release": {
        "docs/getting-started.md": ["worker.sh"],
        "examples/fencing/postgresql.sh": [""], "examples/fencing/s3.py": [""],
    },
    "tests/interop/camel_example.py plays it under `leasehold run --warm`": {
        "docs/camel.md": ["platform-http", "main.bind", "@Bean", "@Produces", "timer:alive"],
        "docs/java-node.md": ["String waitTurn", "function waitTurn"],
        **{f"examples/camel/src/main/java/example/{name}.java": [""] for name in ("LeaseholdClusterService", "Routes", "Shop")},
    },
    "tests/interop/spring_example.py runs it with Spring Boot": {
        "docs/spring.md": ["LeaderJobs.class", "LeaderJobs::class", "permitAll", "refreshInEachPod", "startOnTheLeader"],
        "docs/reference/spring.md": ["watchOnStandbys"], "examples/spring/src/test/java/example/ShopTest.java": [""],
        **{f"examples/spring/src/main/java/example/{name}.java": [""] for name in ("LeaderJobs", "Reports", "Shop")},
    },
    "tests/docs/frameworks.py runs it with its framework": {
        "docs/python.md": ["def lead(", "lead\n\nThread(", "worker_ready", "test_child", "get_jobs"],
    },
    "tests/docs/consumers.py plays it with Redis": {"docs/consumers.md": ["None:\n    with open_queue", "read_queue", "async fn", "func consume"]},
    "tests/docs/advice.py runs it in the first program of its page": {"docs/rust.md": ["if let Err"]},
    "tests/e2e/python_ends.py runs it in a handover and an outage": {"docs/python.md": ["run_exporter"]},
    "tests/interop/go_sql.py runs it with handovers during transactions": {"docs/go.md": ["sendReports"]},
    "tests/packaging/go.py runs it in a handover, an outage and a lost term": {"docs/go.md": ["saveLast"]},
    "tests/interop/controller_runtime.py plays it with a real manager": {"docs/go.md": ["NewManager"]},
    "tests/interop/hosts.py plays it in PostgreSQL": {"examples/fencing/postgresql_worker.c": [""]},
    "it leads four groups, and its work is that of docs/library.md": {"docs/members.md": ["balance="]},
    "tests/node/celery_beat.py plays it under `leasehold run`": {"examples/celery/tasks.py": [""]},
    "it only names the label leasehold.dev/leader, and tests/interop/removals.py runs it": {"docs/helm.md": ["kubectl patch"]},
    "it is a part of a program that is played": {
        "examples/service-c/reports.c": [""], "examples/service-c/reports.h": [""], "examples/service-cpp/reports.hpp": [""],
    },
}


def main() -> None:
    for program in PLAYED:
        program.source()
    played = {find(program.file, program.words) for program in PLAYED}
    others = {find(file, words) for files in NOT_PLAYED.values() for file, each in files.items() for words in each}
    missing = [block for block in BLOCKS if block not in played | others]
    for block in missing:
        print(f"FAILED: {block.file}: no test plays this code through a handover: add it to tests/docs/programs.py\n{block.text}\n")
    print(f"{len(played)} blocks are played, {len(others)} need no handover, {len(missing)} are missing")
    sys.exit(bool(missing))


if __name__ == "__main__":
    main()
