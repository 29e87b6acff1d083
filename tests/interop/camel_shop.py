#!/usr/bin/env python3
"""Builds examples/camel with the routes of camel-shop/, plain, under Spring Boot and under Quarkus, and starts it.

The tests, the node and the benchmark use it. As a program, it only builds. That needs JDK 25 and Maven 3.10, and the network for the first time.
"""
import functools
import http.client
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterable
from typing import NamedTuple

from interop.packages import made_of
from interop.realserver import HERE, REPOSITORY
from support.candidate import Candidate
from support.process import wait_for, whole_lines
from support.server import free_port

EXAMPLE, ADDITIONS, QUARKUS = REPOSITORY / "examples/camel", HERE / "camel-shop", HERE / "camel-quarkus"
POLICIES = HERE / "camel-policies"
SOURCES = EXAMPLE / "src/main/java/example"
QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto")
# The warnings that are off concern the jars of others.
JAVAC = ("javac", *(f"-J{flag}" for flag in QUICK_START), "-Xlint:all,-classfile,-path", "-Werror", "-proc:none")
OLDER_CAMEL = "4.4.0"
PATIENCE_S = 240  # on a busy machine, a JVM can load for a minute


@functools.cache
def require_java() -> None:
    """Exits with one sentence if the JDK or Maven is missing or too old."""
    check = subprocess.run([HERE / "check-java.sh"], stderr=subprocess.PIPE, text=True, check=False)
    if check.returncode:
        sys.exit(check.stderr.strip())


def maven(folder: pathlib.Path, *words: str) -> None:
    require_java()
    options = " ".join([*QUICK_START, os.environ.get("MAVEN_OPTS", "")])
    subprocess.run(["mvn", "-q", "-B", *words], cwd=folder, env={**os.environ, "MAVEN_OPTS": options}, check=True)


def libraries(pom: pathlib.Path, *properties: str) -> str:
    """The class path with the dependencies of this file."""
    with made_of(pom, words=properties) as (place, missing):
        if missing:
            shutil.copy(pom, place)
            maven(place, "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies", "-DoutputDirectory=lib", *properties)
    return f"{place}/lib/*"


def compiled(class_path: str, *sources: pathlib.Path) -> str:
    """The class path, with the classes of these sources before it."""
    require_java()
    with made_of(*sources, words=(class_path,)) as (place, missing):
        if missing:
            subprocess.run([*JAVAC, "-cp", class_path, "-d", place, *sources], check=True)
    return f"{place}:{class_path}"


@functools.cache
def built() -> pathlib.Path:
    """The folder with shop.jar and lib/. Spring Boot's jars are in spring/."""
    require_java()
    sources = sorted(path for path in (EXAMPLE / "src").rglob("*") if path.is_file())
    with made_of(*sorted(ADDITIONS.iterdir()), EXAMPLE / "pom.xml", *sources) as (place, missing):
        target = place / "target"
        if missing:
            shutil.copytree(EXAMPLE / "src", place / "src")
            shutil.copy(EXAMPLE / "pom.xml", place)
            maven(place, "package")
            maven(ADDITIONS, "dependency:copy-dependencies", "-DincludeScope=runtime", f"-DoutputDirectory={target}/spring")
            subprocess.run([*JAVAC, "-cp", f"{target}/classes:{target}/spring/*", "-d", target / "classes", *ADDITIONS.glob("*.java")], check=True)
            subprocess.run(["jar", "--update", "--file", target / "shop.jar", "-C", target / "classes", "example/Stamping.class"], check=True)
    return target


def shipped_options() -> list[str]:
    """What deployment.yaml passes to `leasehold run`, without the options that name a port of the Pod."""
    arguments = (EXAMPLE / "deployment.yaml").read_text().partition("args:\n")[2].partition("- --\n")[0]
    return [option for option in re.findall(r"(?m)^ *- '?(--.*?)'?$", arguments) if not re.match(r'--http=|.*"port"', option)]


def plain() -> list[object]:
    return ["-jar", built() / "shop.jar"]


def older() -> list[object]:
    """With OLDER_CAMEL, and the change that the manual asks for."""
    [(line, replacement)] = re.findall(r"Before Camel 4\.7.*?`(.*?)` with `(.*?)`", (REPOSITORY / "docs/camel.md").read_text())
    sources = sorted(path for path in (EXAMPLE / "src").rglob("*") if path.is_file())
    with made_of(EXAMPLE / "pom.xml", ADDITIONS / "Stamping.java", *sources, words=(OLDER_CAMEL, line, replacement)) as (place, missing):
        if missing:
            shutil.copytree(EXAMPLE / "src", place / "src")
            shutil.copy(EXAMPLE / "pom.xml", place)
            shutil.copy(ADDITIONS / "Stamping.java", place / "src/main/java/example")
            service = place / "src/main/java/example/LeaseholdClusterService.java"
            service.write_text(service.read_text().replace(line, replacement))
            maven(place, "package", f"-Dcamel.version={OLDER_CAMEL}")
    return ["-jar", place / "target/shop.jar"]


def spring_boot(beans: Iterable[str] = ("LeaseholdConfiguration", "RouteBeans", "Injecting")) -> list[object]:
    return ["-cp", f"{built()}/classes:{built()}/spring/*", "example.SpringShop", *beans]


def quarkus() -> list[object]:
    sources = [QUARKUS / "LeaseholdProducer.java", SOURCES / "LeaseholdClusterService.java", SOURCES / "Routes.java", ADDITIONS / "Stamping.java"]
    with made_of(QUARKUS / "pom.xml", *sources) as (place, missing):
        if missing:
            package = place / "src/main/java/example"
            package.mkdir(parents=True)
            for source in sources:
                shutil.copy(source, package)
            shutil.copy(QUARKUS / "pom.xml", place)
            maven(place, "package", "-Dquarkus.analytics.disabled=true")
    return ["-jar", place / "target/quarkus-app/quarkus-run.jar"]


def policies() -> list[object]:
    sources = POLICIES / "Policies.java", SOURCES / "LeaseholdClusterService.java", ADDITIONS / "Stamping.java"
    return ["-cp", compiled(libraries(POLICIES / "pom.xml"), *sources), "example.Policies"]


def boot_offset_ns() -> int:
    """Of the pairs of readings, the best is the one without a pause in between."""
    return max(time.clock_gettime_ns(time.CLOCK_BOOTTIME) - time.monotonic_ns() for _ in range(5))


def answer_of(url: str) -> str:
    """The body of a successful answer, or nothing."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=10) as answer:
            return str(answer.read().decode())
    except (OSError, http.client.HTTPException):
        return ""


class Stamp(NamedTuple):
    at_ns: int
    pid: int
    token: str
    route: str


class Shop(Candidate):
    """`before java application`, with a port of its own on loopback."""

    def __init__(self, name: str, folder: pathlib.Path, before: Iterable[object], application: Iterable[object]) -> None:
        self.port = free_port()
        listens = [f"-D{key}=127.0.0.1" for key in ("camel.server.host", "server.address", "quarkus.http.host")]
        listens += [f"-D{key}={self.port}" for key in ("camel.server.port", "server.port", "quarkus.http.port")]
        variables = {"STAMPS": str(folder / f"{name}.stamps"), "BOOT_OFFSET_NS": str(boot_offset_ns())}
        command = [*before, "java", *QUICK_START, f"-Djava.io.tmpdir={folder}", *listens, *application]
        super().__init__(name, folder, command, env={**os.environ, **variables}, stderr=subprocess.STDOUT)

    def work(self, since_ns: int = 0) -> list[Stamp]:
        stamps = (Stamp(int(at), int(pid), token, route) for at, pid, token, route in map(str.split, whole_lines(self.stamps_path)))
        return [stamp for stamp in stamps if stamp.at_ns > since_ns]

    def is_prepared(self) -> bool:
        """Its newest JVM waits for its turn."""
        newest = self.text().rpartition("started the worker")[2]
        return "Prepared to lead" in newest and "Leading with" not in newest

    def hello(self) -> str:
        """The answer of the ordinary route, or nothing."""
        return answer_of(f"http://127.0.0.1:{self.port}/hello")

    def serves(self) -> str:
        return wait_for(self.hello, lambda: f"an answer of\n{self.tell()}", PATIENCE_S, 0.3)


if __name__ == "__main__":
    built()
    older()
    quarkus()
    policies()
