"""Builds a program of programs.py, with the library of the build and with the caches that other tests fill. Its STEP runs the script ./step."""
import fcntl
import functools
import json
import os
import pathlib
import shutil
import subprocess
import sys

from cargo import CRATES, find_cargo
from e2e.bindings import LIBRARY, find_go
from e2e.cli_world import BUILD
from programs import Program
from run import ROOT

FRAMEWORKS = ("apscheduler<4", "asyncpg", "celery", "django", "eventlet", "fastapi", "flask-apscheduler", "gevent", "gunicorn", "pytest", "uvicorn")


class Missing(Exception):
    """This machine lacks a tool."""


def must(folder: pathlib.Path, *command: object, **variables: str) -> str:
    done = subprocess.run([str(word) for word in command], cwd=folder, env={**os.environ, **variables}, capture_output=True, text=True, check=False)
    if done.returncode:
        raise AssertionError(f"{command[0]} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def write(program: Program, path: pathlib.Path, step: str) -> pathlib.Path:
    path.write_text(program.source().replace("STEP", step) + "\n")
    return path


def c(program: Program, folder: pathlib.Path) -> list[object]:
    source = write(program, folder / f"main.{program.language}", 'system("exec ./step")')
    coroutines = "co_await" in program.source()
    if coroutines and not (BUILD / "examples/example_asio_loop").exists():
        raise Missing("the build found no Asio with coroutines")
    cpp = [os.environ.get("CXX", "c++"), "-std=c++23"]
    compiler = [os.environ.get("CC", "cc"), "-D_GNU_SOURCE="] if program.language == "c" else cpp
    flags = must(folder, "pkg-config", "--cflags", "--libs", program.needs).split() if program.needs else []
    must(folder, *compiler, "-include", "stdlib.h", "-I", ROOT / "include", "-iquote", (ROOT / program.file).parent, source, "-o", "program",
         "-L", LIBRARY, "-lleasehold", "-pthread", *flags)
    return [folder / "program"]


def go(program: Program, folder: pathlib.Path) -> list[object]:
    if not find_go():
        raise Missing("Go is not installed")
    write(program, folder / "main.go", "step()")
    (folder / "step.go").write_text(
        'package main\nimport "os/exec"\nfunc step() int { c := exec.Command("./step"); c.Run(); return c.ProcessState.ExitCode() }\n')
    (folder / "go.mod").write_text((ROOT / "examples/go/go.mod").read_text().replace("../..", str(ROOT)))
    must(folder, find_go(), "build", "-ldflags=-s -w", "-o", "program", ".", PKG_CONFIG="true", CGO_CFLAGS=f"-I{ROOT / 'include'}",
         CGO_LDFLAGS=f"-L{LIBRARY} -lleasehold", GOCACHE=str(BUILD / "go-cache"), GOTOOLCHAIN="local", GOFLAGS="", GOPROXY="off")
    return [folder / "program"]


def rust(program: Program, folder: pathlib.Path) -> list[object]:
    cargo = find_cargo()
    if not cargo:
        raise Missing("cargo is not installed")
    source = write(program, folder / "main.rs", 'std::process::Command::new("./step").status().unwrap()')
    built = must(CRATES, cargo, "build", "--example", "service", "--features", "tokio", "--locked", "--message-format=json",
                 CARGO_TARGET_DIR=str(BUILD / "cargo"))
    flags = []
    for message in map(json.loads, built.splitlines()):
        flags += [f"-L{path}" for path in message.get("linked_paths", [])]
        for file in message.get("filenames", []):
            flags.append(f"-Ldependency={os.path.dirname(file)}")
            if message["target"]["name"] in ("leasehold", "tokio"):
                flags.append(f"--extern={message['target']['name']}={file}")
    must(folder, pathlib.Path(cargo).with_name("rustc"), "--edition=2024", "-Cstrip=symbols", *dict.fromkeys(flags), source, "-o", "program")
    return [folder / "program"]


def python(program: Program, folder: pathlib.Path) -> list[object]:
    return [sys.executable, write(program, folder / "main.py", '__import__("os").system("exec ./step")')]


@functools.cache
def frameworks() -> pathlib.Path:
    """Returns a Python that has them. Several threads and processes may ask at once."""
    environment = BUILD / "frameworks"
    try:
        with open(BUILD / "frameworks.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not (environment / "bin/pip").exists():
                must(BUILD, sys.executable, "-m", "venv", environment)
            must(BUILD, environment / "bin/python", "-m", "pip", "install", *FRAMEWORKS)
    except AssertionError as error:
        raise Missing(f"pip cannot install {', '.join(FRAMEWORKS)}: {error}") from None
    return environment / "bin/python"


def framework(program: Program, folder: pathlib.Path) -> list[object]:
    return [frameworks(), *python(program, folder)[1:]]


def gunicorn(program: Program, folder: pathlib.Path) -> list[object]:
    return [framework(program, folder)[0], "-m", "gunicorn", "--bind", "127.0.0.1:0", "--graceful-timeout", "1", "--pythonpath", folder, "main:app"]


def sh(program: Program, folder: pathlib.Path) -> list[object]:
    return ["sh", write(program, folder / "main.sh", "./step")]


def js(program: Program, folder: pathlib.Path) -> list[object]:
    if not shutil.which("node"):
        raise Missing("Node.js is not installed")
    return ["node", write(program, folder / "main.mjs", '"./step"')]


def java(program: Program, folder: pathlib.Path) -> list[object]:
    if not shutil.which("javac"):
        raise Missing("no JDK is installed")
    must(folder, "javac", write(program, folder / "Main.java", '"./step"'))
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", folder, "Main"]


def build(program: Program, folder: pathlib.Path) -> list[object]:
    """Returns the command that starts the program."""
    folder.mkdir()
    compilers = {"c": c, "cpp": c, "go": go, "rust": rust, "python": python, "fastapi": framework, "apscheduler": framework,
                 "gunicorn": gunicorn, "sh": sh, "js": js, "java": java}
    return [*compilers[program.language](program, folder), *program.arguments.split()]
