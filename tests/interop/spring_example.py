"""examples/spring with both major versions of Spring Boot, and what docs/spring.md says about it.

A JVM is slow to start, so a test is often a story with several checks.
"""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import textwrap
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

import pytest
from interop import camel_shop, spring_projects, spring_shop
from interop.camel_example import ROUTES, alone, await_announcement, behind_a_leader, block_of_manual, flags
from interop.camel_shop import JAVAC, PATIENCE_S, QUICK_START, Shop, maven
from interop.spring_projects import MAIN_CLASS, PAGE, PODS, PROPERTIES, block
from interop.spring_shop import ADDITIONS, CLASS, EXAMPLE, NEWEST, SOURCES, VERSIONS, jobs, packaged
from interop.stages_world import boot_ns
from support import LEASEHOLD
from support.candidate import Candidate, run_command
from support.manual import ROOT, assert_shown
from support.process import wait_for, whole_lines
from support.server import DevServer, free_port

WAITS, LAPTOP = "These jobs wait for Leasehold's turn", "-Djobs.without-leasehold=true"
BEANS = ("Jobs$Boot", "Jobs$Kinds", "Jobs$Refreshed")
KINDS = {"rate", "daily", "delay", "cron", "once", "async", "reactive", "refreshed"}
RATE_NS, ONCE_AFTER_NS = 200_000_000, 1_000_000_000  # as in Jobs.java
IDLE_TICKS = 8  # of the main thread, in which each job is due

both_versions = pytest.mark.parametrize("version", VERSIONS)


class Run(NamedTuple):
    job: str
    at_ns: int
    token: str
    thread: str


def stamps(shop: Shop, since_ns: int = 0) -> list[Run]:
    lines = (line.split(maxsplit=4) for line in whole_lines(shop.out_path) if line.startswith("run: "))
    return [Run(job, int(at), token, thread) for _, job, at, token, thread in lines if int(at) > since_ns]


def runs(shop: Shop, since_ns: int = 0) -> list[Run]:
    return [run for run in stamps(shop, since_ns) if not run.job.startswith("main")]


def until(shop: Shop, condition: Callable[[], object]) -> None:
    wait_for(lambda: condition() or not shop.alive(), shop.tell, PATIENCE_S, 0.2)
    assert shop.alive(), shop.tell()


def has_run(shop: Shop, names: set[str], since_ns: int = 0) -> dict[str, Run]:
    """Waits for these jobs, and returns the first run of each."""
    until(shop, lambda: names <= {run.job for run in stamps(shop, since_ns)})
    return {run.job: run for run in reversed(stamps(shop, since_ns))}


def idle(shop: Shop) -> None:
    """Lets time pass in the started JVM."""
    since_ns = boot_ns()
    until(shop, lambda: sum(run.job == "main" for run in stamps(shop, since_ns)) >= IDLE_TICKS)


def order(shop: Shop, name: str) -> dict[str, Run]:
    since_ns = boot_ns()
    pathlib.Path(f"{shop.stamps_path}.{name}").touch()
    return has_run(shop, {f"main-{name}"}, since_ns)


def begins_afresh(shop: Shop, names: set[str], since_ns: int) -> dict[str, Run]:
    """The jobs run as in an application that has started after this time. Returns their first runs."""
    first = has_run(shop, names, since_ns)
    idle(shop)
    done = runs(shop, since_ns)
    assert {run.job for run in done} == names
    assert [run.job for run in done].count("daily") == [run.job for run in done].count("once") == 1
    assert first["once"].at_ns >= since_ns + ONCE_AFTER_NS
    for number, run in enumerate(run for run in done if run.job == "rate"):
        assert run.at_ns >= since_ns + number * RATE_NS, "a burst of missed runs"
    assert {run.token for run in done} == {[event for event in shop.events() if event["event"] == "started_leading"][-1]["fencing_token"]}
    return first


@pytest.fixture
def start(tmp_path: pathlib.Path) -> Iterator[Callable[..., Shop]]:
    """Starts a candidate, and waits for its announcement."""
    with DevServer(LEASEHOLD, kubeconfig=tmp_path / "kubeconfig") as server, contextlib.ExitStack() as ends:
        def start_one(name: str, application: Iterable[object], *variables: str) -> Shop:
            port = free_port()
            run = run_command(LEASEHOLD, "shop", name, tmp_path, *flags(server, port), "--lease-duration=10m", worker=())
            shop = ends.enter_context(contextlib.closing(Shop(name, tmp_path, ("env", *variables, *run), application)))
            until(shop, lambda: "Started " in shop.text())
            await_announcement(port)
            return shop

        yield start_one


@both_versions
def test_the_jobs_begin_at_each_turn_and_survive_restarts(start, version: str) -> None:
    first = start("first", jobs(version, *BEANS, "Jobs$Configurer"))
    assert "configured" in begins_afresh(first, KINDS | {"configured"}, 0)["rate"].thread
    begins_afresh(first, KINDS | {"configured"}, order(first, "restart")["main-closed"].at_ns)

    second = start("second", [LAPTOP, "-Dspring.main.lazy-initialization=true", *jobs(version, *BEANS, "Jobs$OwnSchedulers")])
    order(second, "restart")
    order(second, "refresh")
    idle(second)
    assert not runs(second)
    listed = re.findall(f"{WAITS}: (.*)", second.text())[-1]
    assert all(f".{job}" in listed for job in KINDS | {"qualified"}), listed

    since_ns = boot_ns()
    first.terminate()
    began = begins_afresh(second, KINDS | {"qualified"}, since_ns)
    assert "otherScheduler" in began["qualified"].thread
    assert "taskScheduler" in began["rate"].thread
    assert runs(first)[-1].at_ns < runs(second)[0].at_ns


@both_versions
def test_a_configurer_waits_on_a_standby(tmp_path: pathlib.Path, version: str) -> None:
    with behind_a_leader(tmp_path, jobs(version, "Jobs$Configurer")) as (leader, shop):
        idle(shop)
        assert not runs(shop)
        assert f"{WAITS}: [any tasks of jobs.Configurer]" in shop.text()

        leader.terminate()
        has_run(shop, {"configured"})


@both_versions
def test_virtual_threads_and_the_remedies(tmp_path: pathlib.Path, version: str) -> None:
    application = ["-Dspring.threads.virtual.enabled=true", "-Dspring.quartz.auto-startup=false", f"-Dbroker=127.0.0.1:{free_port()}",
                   "-Dlogging.level.org.apache.kafka=error", *jobs(version, *BEANS, "Remedies")]
    with behind_a_leader(tmp_path, application) as (leader, shop):
        has_run(shop, {"cache"})
        idle(shop)
        assert {(run.job, run.token) for run in runs(shop)} == {("cache", "null")}

        leader.terminate()
        began = has_run(shop, KINDS | {"quartz", "listener", "poller", "own"})
        assert all(began[job].thread.startswith("VirtualThread") for job in ("rate", "cron", "async"))


@pytest.mark.parametrize("words", ["refreshInEachPod", "startOnTheLeader"])
def test_the_manual_shows_the_remedies_that_run(words: str) -> None:
    assert textwrap.indent(block("java", words), 4 * " ") in (ADDITIONS / "Remedies.java").read_text()


@both_versions
def test_the_usual_test_passes_without_jobs(version: str) -> None:
    reports = packaged(version) / "surefire-reports"
    assert "Tests run: 1, Failures: 0, Errors: 0, Skipped: 0" in (reports / "example.ShopTest.txt").read_text()
    log = (reports / "example.ShopTest-output.txt").read_text()
    assert "No job runs in this test" in log
    assert "Writing a report" not in log


@both_versions
def test_a_former_leader_stands_by_and_ends_after_term(start, tmp_path: pathlib.Path, version: str) -> None:
    """No web server keeps the standby alive. The second JVM must not mistake the first one's turn for a turn that other code has taken."""
    application = ["-Dspring.main.web-application-type=none", "-jar", packaged(version) / "shop.jar"]
    first = start("first", application)
    second = start("second", application)
    until(first, lambda: re.search(r"Writing a report with token \d+\n", first.text()))
    assert_shown(PAGE, "started", first.text())
    assert "Writing a report" not in second.text()

    subprocess.run([LEASEHOLD, "resign", "shop", "--kubeconfig", tmp_path / "kubeconfig"], check=True)
    until(first, lambda: first.text().count(WAITS) == 2)
    reports = second.text().count("Writing a report")
    until(second, lambda: second.text().count("Writing a report") > reports + 7)  # longer than TAKEN_AFTER_S
    assert first.alive(), first.tell()

    first.terminate()
    assert first.wait(PATIENCE_S) == 0
    assert not re.search("Writing a report|cannot lead|killed the worker", first.text().split(WAITS, 2)[2])


@both_versions
def test_without_leasehold_it_needs_the_property(tmp_path: pathlib.Path, version: str) -> None:
    """spring-test is on the class path, which must not count as a test."""
    with contextlib.closing(Shop("refused", tmp_path, (), jobs(version, "Jobs$Kinds"))) as shop:
        assert shop.wait(PATIENCE_S) != 0
        assert f"On a laptop, set {LAPTOP.removeprefix('-D')}" in shop.text()
        assert not runs(shop)
    with contextlib.closing(Shop("laptop", tmp_path, (), [LAPTOP, *jobs(version, "Jobs$Kinds")])) as shop:
        assert has_run(shop, {"daily"})["daily"].token == "null"


@pytest.mark.parametrize(("bean", "message"), [("MissingScheduler", "this JVM cannot lead"), ("OwnProcessor", "would run jobs on standbys")])
def test_it_exits_if_it_cannot_start_or_hold_the_jobs(tmp_path: pathlib.Path, bean: str, message: str) -> None:
    with alone(tmp_path, jobs(NEWEST, f"Jobs${bean}")) as shop:
        assert shop.wait(PATIENCE_S) == 1
        assert message in shop.text()


@both_versions
def test_the_limits_of_the_reference_and_their_remedies(tmp_path: pathlib.Path, version: str) -> None:
    assert textwrap.indent(block("java", "watchOnStandbys", "docs/reference/spring.md"), 4 * " ") in (ADDITIONS / "Limits.java").read_text()
    on_a_standby = {"no-registrar", "xml", "child", "library"}
    with behind_a_leader(tmp_path, [f"-Dxml={ADDITIONS}/tasks.xml", *jobs(version, "Jobs$Boot", "Limits")]) as (leader, shop):
        has_run(shop, on_a_standby)
        idle(shop)
        assert {run.job for run in runs(shop)} == on_a_standby

        leader.terminate()
        has_run(shop, {"added", "held-child"})


@both_versions
def test_a_training_run_needs_the_property_and_runs_no_job(tmp_path: pathlib.Path, version: str) -> None:
    for name, options, status in ("refused", [], 1), ("allowed", [LAPTOP], 0):
        with contextlib.closing(Shop(name, tmp_path, (), ["-Dspring.context.exit=onRefresh", *options, *jobs(version, "Jobs$Kinds")])) as shop:
            assert shop.wait(PATIENCE_S) == status
            assert not runs(shop)


# ---- the first steps of the page ----

@pytest.mark.parametrize(("language", "words", "file"), [
    ("java", "@SpringBootApplication", SOURCES / "Shop.java"), ("java", "permitAll", PODS / "Login.java"), ("text", "spring.lifecycle", EXAMPLE / PROPERTIES),
    ("yaml", "kind: Role", EXAMPLE / "role.yaml"), ("dockerfile", "COPY", EXAMPLE / "Dockerfile"),
], ids=["main", "security", "properties", "role", "dockerfile"])
def test_the_page_shows_the_files_of_the_example(language: str, words: str, file: pathlib.Path) -> None:
    assert re.sub(r"REGISTRY/leasehold:\S+", "leasehold", block(language, words)) in file.read_text()


@pytest.mark.parametrize(("page", "advice"), [(PAGE, "let it ask `{}`"), ("docs/camel.md", "`{}` in `readinessProbe`")], ids=["spring", "camel"])
def test_the_manual_advises_the_readiness_path_of_the_example(page: str, advice: str) -> None:
    """tests/node/spring.py shows that this path stops a version whose runner throws."""
    [path] = re.findall(r"readinessProbe:\s+httpGet: {path: (.*?),", (EXAMPLE / "deployment.yaml").read_text())
    assert advice.format(path) in (ROOT / page).read_text()


def await_probes(shop: Candidate, port: int) -> None:
    def ask() -> str:
        commands = block("sh", "curl").replace(":8080", f":{port}")
        return subprocess.run(["sh", "-c", commands], env={"PATH": os.environ["PATH"]}, capture_output=True, text=True, check=False).stdout

    wait_for(lambda: "readiness 200" in ask(), shop.tell, PATIENCE_S, 0.5)
    assert_shown(PAGE, "probes", ask())


def test_the_commands_that_try_the_jar(tmp_path: pathlib.Path) -> None:
    shutil.copytree(EXAMPLE / "src/main", tmp_path / "src/main")
    shutil.copy(EXAMPLE / "pom.xml", tmp_path)
    port = free_port()
    variables = {**os.environ, "PATH": f"{pathlib.Path(LEASEHOLD).resolve().parent}:{os.environ['PATH']}", "JDK_JAVA_OPTIONS": " ".join(QUICK_START),
                 "SERVER_ADDRESS": "127.0.0.1", "SERVER_PORT": str(port)}
    shell = Candidate("shell", tmp_path, ["bash", "-c", block("sh", "leasehold dev")], cwd=tmp_path, env=variables, start_new_session=True)
    try:
        shell.says("Writing a report", 2 * PATIENCE_S)
        assert_shown(PAGE, "started", shell.text())
        await_probes(shell, port)
    finally:
        os.killpg(shell.process.pid, signal.SIGTERM)
        shell.close()


@pytest.mark.parametrize("project", [spring_projects.java, spring_projects.kotlin], ids=lambda project: project.__name__)
def test_a_project_that_follows_the_page_works_only_on_the_leader(tmp_path: pathlib.Path, project: Callable[[], pathlib.Path]) -> None:
    with behind_a_leader(tmp_path, ["-jar", project()]) as (leader, shop):
        await_probes(shop, shop.port)
        assert not shop.stamps()
        assert shop.text().count(WAITS) == 1

        leader.terminate()
        until(shop, shop.stamps)


def test_the_start_fails_if_gradle_has_skipped_the_class(tmp_path: pathlib.Path) -> None:
    with behind_a_leader(tmp_path, ["-jar", spring_projects.kotlin("src/main/kotlin")]) as (_, shop):
        wait_for(lambda: shop.stamps() or not shop.alive(), shop.tell, PATIENCE_S, 0.2)
        assert not shop.stamps(), "a standby runs the job"
        assert "LeaderJobs" in shop.text()


@both_versions
@pytest.mark.parametrize(("package", "imported"), [("example", True), ("example", False), ("elsewhere", True)],
                         ids=["scanned_and_imported", "only_scanned", "only_imported"])
def test_the_class_exists_once(tmp_path: pathlib.Path, version: str, package: str, imported: bool) -> None:
    main = MAIN_CLASS.sub(block("java", "@SpringBootApplication"), (SOURCES / "Shop.java").read_text())
    users = {"Shop.java": main if imported else re.sub(r"@Import.*\n", "", main), "Reports.java": (SOURCES / "Reports.java").read_text()}
    files = {name: text.replace("package example;", f"package example;\nimport {package}.LeaderJobs;") for name, text in users.items()}
    files["LeaderJobs.java"] = CLASS.read_text().replace("package example;", f"package {package};")
    spring_projects.write(tmp_path, files)
    subprocess.run([*JAVAC, "-cp", spring_shop.jars(version), "-d", "classes", *files], cwd=tmp_path, check=True)

    with behind_a_leader(tmp_path, ["-cp", f"{tmp_path}/classes:{spring_shop.jars(version)}", "example.Shop"]) as (leader, shop):
        until(shop, lambda: re.search(f"{WAITS}|Writing a report", shop.text()))
        assert "Writing a report" not in shop.text()

        leader.terminate()
        until(shop, lambda: shop.text().count("Writing a report") > 1)
        assert shop.text().count(WAITS) == shop.text().count("Starting the jobs") == 1


@pytest.mark.parametrize("example", [EXAMPLE, camel_shop.EXAMPLE], ids=["spring", "camel"])
def test_modernizer_accepts_the_class(tmp_path: pathlib.Path, example: pathlib.Path) -> None:
    """JHipster runs it in `mvn package`."""
    shutil.copytree(example / "src/main", tmp_path / "src/main")
    shutil.copy(example / "pom.xml", tmp_path)
    maven(tmp_path, "compile", "org.gaul:modernizer-maven-plugin:3.5.0:modernizer", "-Dmodernizer.javaVersion=25")


# ---- several readers of the turn ----

def test_both_classes_read_the_turn_with_the_same_code() -> None:
    """So the tests of that code need only one of them. camel_example.py has those with broken descriptors."""
    spring, camel = (path.read_text().split("class Turn {")[1] for path in (CLASS, camel_shop.SOURCES / "LeaseholdClusterService.java"))
    assert spring == camel


def test_beside_camel_the_routes_and_the_jobs_run(start) -> None:
    def works(shop: Shop) -> None:
        token = shop.sees("started_leading")["fencing_token"]
        until(shop, lambda: {(stamp.route, stamp.token) for stamp in shop.work()} == {(route, token) for route in ROUTES})
        until(shop, lambda: re.search(rf"example.Reports +: Writing a report with token {token}", shop.text()))

    leader = start("leader", spring_shop.beside_camel())
    works(leader)
    standby = start("standby", spring_shop.beside_camel())
    until(standby, lambda: standby.is_prepared() and WAITS in standby.text())
    assert standby.serves()
    assert not standby.work()
    assert "Writing a report" not in standby.text()

    leader.terminate()
    works(standby)


# Members of a bean. Spring calls its constructor before the class reads the turn.
READS_SILENTLY = """Other() throws IOException {
    System.out.println("the other reader waits");
    Files.newBufferedReader(pipeIn("LEASEHOLD_TURN_FD")).readLine();
}"""
READS_FIRST = "Other() throws IOException { waitTurn(); }"
READS_SECOND = "@org.springframework.scheduling.annotation.Scheduled(initialDelay = 0) void job() throws IOException { waitTurn(); }"
TAKEN = "Other code has taken Leasehold's turn"


def with_another_reader(folder: pathlib.Path, members: str) -> list[object]:
    option, class_path, *words = jobs(NEWEST, "Other")
    source = folder / "Other.java"
    source.write_text(f"package example;\nimport java.io.*;\nimport java.nio.file.*;\nclass Other {{\n{block_of_manual('java')}{members}\n}}\n")
    subprocess.run([*JAVAC, "-cp", class_path, "-d", folder, source], check=True)
    return [option, f"{folder}:{class_path}", *words]


@pytest.mark.parametrize(("members", "message"), [(READS_SILENTLY, TAKEN), (READS_FIRST, TAKEN), (READS_SECOND, "Leasehold gave no turn")],
                         ids=["after_any_reader", "after_the_function", "before_the_function"])
def test_the_second_reader_fails(tmp_path: pathlib.Path, members: str, message: str) -> None:
    with alone(tmp_path, with_another_reader(tmp_path, members)) as shop:
        shop.says(message, PATIENCE_S)
        if message == TAKEN:
            assert shop.wait(PATIENCE_S) == 1


def test_the_second_reader_fails_after_a_handover(tmp_path: pathlib.Path) -> None:
    with behind_a_leader(tmp_path, with_another_reader(tmp_path, READS_SILENTLY)) as (leader, shop):
        shop.says("the other reader waits", PATIENCE_S)
        leader.terminate()
        assert shop.wait(PATIENCE_S) == 1
        assert TAKEN in shop.text()
