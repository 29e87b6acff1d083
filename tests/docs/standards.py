"""The manual's programs compile with other standards and libraries than the default: `tests/pytest tests/docs/standards.py`."""
import os
import pathlib
import subprocess

import pytest
from compilers import must
from programs import Program
from run import ROOT

STRICT = ("-fsyntax-only", "-Wall", "-Wextra", "-Werror", "-pedantic", f"-I{ROOT / 'include'}")
C_PROGRAMS = (Program("docs/c.md", '"smallest"', "c"), Program("docs/members.md", "leasehold_roster_open", "c"))


@pytest.mark.parametrize("standard", ["c99", "c11", "c17", "c23"])
@pytest.mark.parametrize("program", C_PROGRAMS, ids=lambda program: program.file)
def test_a_strict_standard_of_c(program: Program, standard: str, tmp_path: pathlib.Path) -> None:
    (tmp_path / "main.c").write_text(program.source() + "\n")
    must(tmp_path, os.environ.get("CC", "cc"), f"-std={standard}", *STRICT, "main.c")


@pytest.mark.parametrize("standard", ["c++20", "c++23"])
def test_libcxx(standard: str, tmp_path: pathlib.Path) -> None:
    compiler = ("clang++-22", "-stdlib=libc++", f"-std={standard}", *STRICT)
    if subprocess.run([*compiler, "-xc++", "-"], input=b"#include <version>\n", capture_output=True, check=False).returncode:
        pytest.skip("libc++ is not installed")
    (tmp_path / "main.cpp").write_text(Program("docs/cpp.md", "service.run();", "cpp").source() + "\n")
    must(tmp_path, *compiler, "main.cpp")
