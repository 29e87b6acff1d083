#!/usr/bin/env python3
"""Builds the projects of two readers of docs/spring.md: Java with Maven and Spring Security, and Kotlin with Gradle.

Both have the job and the page of spring-pods/. As a program, it builds those that the node needs. That needs JDK 25, Maven 3.10 and
micromamba, and the network for the first time.
"""
import os
import pathlib
import re
import subprocess

from interop.camel_shop import QUICK_START, maven, require_java
from interop.packages import made_of
from interop.realserver import HERE, REPOSITORY
from interop.spring_shop import CLASS, EXAMPLE, SOURCES
from support.manual import blocks_of

PAGE = "docs/spring.md"
PODS, KOTLIN = HERE / "spring-pods", HERE / "spring-kotlin"
GRADLE = "gradle=9.3.1"
MAIN_CLASS = re.compile(r"(?s)@SpringBootApplication\n.*?class Shop( \{)?")
PROPERTIES = "src/main/resources/application.properties"
Files = dict[str, str]


def block(language: str, words: str = "", page: str = PAGE) -> str:
    return next(one.text for one in blocks_of(page, (REPOSITORY / page).read_text()) if one.language == language and words in one.text)


def folder_for(project: str) -> str:
    """Where the page's table puts the class."""
    [folder] = re.findall(rf"(?m)^\| {project} \| `(.*?)`", (REPOSITORY / PAGE).read_text())
    return str(folder)


def write(folder: pathlib.Path, files: Files) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def gradle(folder: pathlib.Path, *words: str) -> None:
    require_java()
    with made_of(KOTLIN / "settings.gradle", words=(GRADLE,)) as (tools, missing):
        if missing:
            subprocess.run(["micromamba", "create", "-y", "-q", "--no-deps", "-p", tools / "conda", "-c", "conda-forge", GRADLE], check=True)
    options = ["-q", "--no-daemon", f"-Dorg.gradle.jvmargs=-Xmx1g {' '.join(QUICK_START)}", "-Pkotlin.compiler.execution.strategy=in-process"]
    subprocess.run([tools / "conda/bin/gradle", *options, *words], cwd=folder, env={"GRADLE_USER_HOME": str(tools / "home"), **os.environ},
                   stdin=subprocess.DEVNULL, check=True)


def jar_of(files: Files) -> pathlib.Path:
    has_pom = "pom.xml" in files
    with made_of(PODS / "Stamping.java", words=(*files, *files.values())) as (place, missing):
        if missing:
            write(place, {**files, "src/main/java/example/Stamping.java": (PODS / "Stamping.java").read_text()})
            if has_pom:
                maven(place, "package")
            else:
                gradle(place, "bootJar")
    return place / ("target/shop.jar" if has_pom else "build/libs/shop.jar")


def with_the_class(files: Files, main: str, language: str, folder: str) -> Files:
    """Step 1 of the page."""
    return {**files, main: MAIN_CLASS.sub(block(language, "@SpringBootApplication"), files[main]), f"{folder}/example/LeaderJobs.java": CLASS.read_text(),
            PROPERTIES: block("text", "spring.lifecycle")}


def plain_files() -> Files:
    security = "<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-security</artifactId></dependency>"
    return {"pom.xml": (EXAMPLE / "pom.xml").read_text().replace("<dependencies>", f"<dependencies>{security}"),
            "src/main/java/example/Shop.java": re.sub(r"@Import.*\n", "", (SOURCES / "Shop.java").read_text()),
            "src/main/java/example/Login.java": (PODS / "Login.java").read_text()}


def plain() -> pathlib.Path:
    """The Java project before the page."""
    return jar_of(plain_files())


def java() -> pathlib.Path:
    return jar_of(with_the_class(plain_files(), "src/main/java/example/Shop.java", "java", folder_for("Java")))


def kotlin(folder: str = "") -> pathlib.Path:
    """`folder` is for a reader who puts the class elsewhere."""
    main = "src/main/kotlin/example/Shop.kt"
    files = {main: (KOTLIN / "Shop.kt").read_text(), **{name: (KOTLIN / name).read_text() for name in ("build.gradle", "settings.gradle")}}
    return jar_of(with_the_class(files, main, "kotlin", folder or folder_for("Kotlin with Gradle")))


if __name__ == "__main__":
    plain()
    java()
    kotlin()
