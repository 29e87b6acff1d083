#!/usr/bin/env python3
"""The C++ project in tests/consumer/cpp, built outside of the checkout: with the library from a git URL (FetchContent), from an installed copy
(find_package), and with pkg-config. Each program then runs in a terminal. Usage: outside.py BUILD"""
import os
import pathlib
import shutil
import signal
import subprocess
import time
import unittest

from signals import BUILD, PATIENCE_S, Terminal

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PROJECT = SOURCE / "tests/consumer/cpp"
STRICT = ("-std=c++23", "-Wall", "-Wextra", "-Wpedantic", "-Wshadow", "-Werror")


class Outside(Terminal):
    def must(self, *command: str | os.PathLike[str]) -> str:
        result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=self.environment, cwd=self.folder)
        self.assertEqual(result.returncode, 0, result.stdout)
        return result.stdout

    def build(self, *options: str) -> pathlib.Path:
        began = time.monotonic()
        self.must("cmake", "-S", PROJECT, "-B", "build", *options)
        self.must("cmake", "--build", "build", "-j2")
        print(f"configured and built in {time.monotonic() - began:.0f} s ", end="", flush=True)
        self.must("ctest", "--test-dir", "build", "--output-on-failure")
        return self.folder / "build/reports"

    def install(self) -> pathlib.Path:
        self.must("cmake", "--install", BUILD, "--prefix", self.folder / "prefix")
        return next((self.folder / "prefix").rglob("leasehold.pc")).parent

    def try_program(self, program: pathlib.Path) -> None:
        self.serve()
        processes = {}
        for name, words in (("a", "reports: leading"), ("b", "reports: standing by: a leads")):
            processes[name] = self.spawn(name, program, LEASEHOLD_IDENTITY=name)
            self.says(name, words)
        processes["a"].send_signal(signal.SIGINT)
        self.assertEqual(processes["a"].wait(PATIENCE_S), 0)
        self.says("b", "a report with token")  # long before the lease expires
        processes["b"].send_signal(signal.SIGTERM)
        self.assertEqual(processes["b"].wait(PATIENCE_S), 0)

    def test_fetch_content(self) -> None:
        repository = self.folder / "repository"
        shutil.copytree(SOURCE, repository, ignore=shutil.ignore_patterns("build", ".git"), symlinks=True)
        git = ("git", "-C", repository, "-c", "user.name=test", "-c", "user.email=test@localhost")
        for words in (("init", "-q", "-b", "main"), ("add", "-A"), ("commit", "-q", "-m", "all")):
            self.must(*git, *words)
        program = self.build(f"-DREPOSITORY=file://{repository}")
        built = {path.name for path in (self.folder / "build/_deps/leasehold-build").rglob("*") if path.is_file() and os.access(path, os.X_OK)}
        self.assertFalse([name for name in built if not name.startswith("libleasehold")], "only the library is built")
        self.try_program(program)

    def test_find_package(self) -> None:
        self.install()
        self.try_program(self.build(f"-DCMAKE_PREFIX_PATH={self.folder / 'prefix'}"))

    def test_pkg_config(self) -> None:
        self.environment["PKG_CONFIG_PATH"] = str(self.install())
        flags = self.must("pkg-config", "--cflags", "--libs", "leasehold").split()
        folder = self.must("pkg-config", "--variable=libdir", "leasehold").strip()
        self.must(os.environ.get("CXX", "c++"), *STRICT, PROJECT / "reports.cpp", "-o", "program", "-pthread", *flags, f"-Wl,-rpath,{folder}")
        self.try_program(self.folder / "program")


if __name__ == "__main__":
    unittest.main(argv=["outside.py"], verbosity=2)
