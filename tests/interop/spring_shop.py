#!/usr/bin/env python3
"""Builds examples/spring for both major versions of Spring Boot: as it is, with the jobs of spring-jobs/, and beside Camel.

As a program, it only builds. That needs JDK 25 and Maven 3.10, and the network for the first time.
"""
import pathlib
import shutil

from interop import camel_shop
from interop.camel_shop import QUICK_START, compiled, libraries, maven
from interop.packages import made_of
from interop.realserver import HERE, REPOSITORY

EXAMPLE, ADDITIONS = REPOSITORY / "examples/spring", HERE / "spring-jobs"
SOURCES = EXAMPLE / "src/main/java/example"
CLASS = SOURCES / "LeaderJobs.java"
NEWEST = "4.2.1"
VERSIONS = {NEWEST: "5.1.1", "3.5.16": "4.3.0"}  # of Spring Boot, and of its spring-cloud-context


def sources() -> list[pathlib.Path]:
    return [EXAMPLE / "pom.xml", *sorted(path for path in (EXAMPLE / "src").rglob("*") if path.is_file())]


def packaged(version: str) -> pathlib.Path:
    """The folder target/ after `mvn package`, which also runs the example's test."""
    pom = (EXAMPLE / "pom.xml").read_text()
    assert NEWEST in pom
    if version.startswith("3."):
        pom = pom.replace("starter-webmvc", "starter-web")
    with made_of(*sources(), words=(version,)) as (place, missing):
        if missing:
            shutil.copytree(EXAMPLE / "src", place / "src")
            (place / "pom.xml").write_text(pom.replace(NEWEST, version))
            maven(place, "package", f"-DargLine={' '.join(QUICK_START)}", "-Dmaven.test.redirectTestOutputToFile")
    return place / "target"


def jars(version: str) -> str:
    return libraries(ADDITIONS / "pom.xml", f"-Dboot.version={version}", f"-Dcloud.version={VERSIONS[version]}")


def jobs(version: str, *beans: str) -> list[object]:
    return ["-cp", compiled(jars(version), ADDITIONS / "Jobs.java", ADDITIONS / "Remedies.java", ADDITIONS / "Limits.java", CLASS), "example.Jobs", *beans]


def beside_camel() -> list[object]:
    option, class_path, *words = camel_shop.spring_boot()
    classes = compiled(str(class_path), ADDITIONS / "Scheduling.java", SOURCES / "Reports.java", CLASS)
    return [option, classes, *words, "Scheduling", "Reports", "LeaderJobs"]


if __name__ == "__main__":
    for each in VERSIONS:
        jobs(each)
        packaged(each)
    beside_camel()
