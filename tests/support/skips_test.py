"""Each skip reaches the summary of .ci/run, and under CI only a forced one passes."""
import os
import pathlib
import re
import shutil
import subprocess

import pytest

TESTS = pathlib.Path(__file__).resolve().parents[1]
PYTEST = f"{TESTS}/pytest -c {TESTS}/pytest.ini --rootdir=. cases.py"
CASES = """
import unittest
class Cases(unittest.TestCase):
    def test_plain(self): pass
    def test_forced(self): self.skipTest("needs root")
    @unittest.skip("no such tool")
    def test_tool(self): pass
"""
UNIT = """
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "skip.h"
static void forced(void **state) { skip_forced("needs root"); }
int main(void) { const struct CMUnitTest tests[] = { cmocka_unit_test(forced) }; return cmocka_run_group_tests(tests, NULL, NULL); }
"""


def summary(folder: pathlib.Path, command: str, ci: str = "yes") -> tuple[int, list[str]]:
    """Runs the command as the only test of CTest, in the only step of a run. Returns the status, and the lines of the summary."""
    shutil.copy(TESTS.parent / ".ci/steps.sh", folder)
    (folder / "cases.py").write_text(CASES)
    (folder / "unit.c").write_text(UNIT)
    (folder / "CTestTestfile.cmake").write_text(f'add_test(one sh -c "{command}")\nset_tests_properties(one PROPERTIES SKIP_RETURN_CODE 77)\n')
    done = subprocess.run(["bash", "-c", ". ./steps.sh; step_only() { ctest --output-on-failure; }; main only"], cwd=folder,
                          env={**os.environ, "CI": ci}, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout.splitlines()


@pytest.mark.parametrize("command, passed, listed", [  # type: ignore[untyped-decorator]
    (f"{PYTEST} -k 'not tool'", 1, "cases.py::Cases::test_forced"),
    (f"{PYTEST} -k 'not tool' -n2", 1, "cases.py::Cases::test_forced"),
    (f"{PYTEST} -k test_forced", 0, "cases.py::Cases::test_forced"),
    (f"python3 {TESTS}/support/skips.py script 'needs root'", 0, "script"),
    (f"cc -I{TESTS} unit.c $(pkg-config --cflags --libs cmocka) && ./a.out", 1, "unit.c::forced"),
], ids=["pytest", "xdist", "nothing else", "script", "cmocka"])
def test_a_forced_skip_is_listed(tmp_path: pathlib.Path, command: str, passed: int, listed: str) -> None:
    status, lines = summary(tmp_path, command)
    assert (status, lines[-1]) == (0, f"tests: {passed} passed, 0 failed, 1 skipped"), lines
    assert f"only: {listed}: needs root" in lines, lines


@pytest.mark.parametrize("command", [  # type: ignore[untyped-decorator]
    PYTEST, f"python3 {TESTS}/support/skips.py script 'no such tool'", "exit 77",
], ids=["pytest", "script", "no reason"])
def test_another_skip_fails_under_ci(tmp_path: pathlib.Path, command: str) -> None:
    status, lines = summary(tmp_path, command)
    assert status == 1 and lines[-1].startswith("tests: 0 passed, 1 failed, "), lines


def test_without_ci_a_tool_may_be_missing(tmp_path: pathlib.Path) -> None:
    status, lines = summary(tmp_path, PYTEST, ci="")
    assert (status, lines[-1]) == (0, "tests: 1 passed, 0 failed, 2 skipped"), lines


def test_no_file_skips_in_silence() -> None:
    """Neither cmocka nor unittest.main() reports a skip. Use skip_forced(), or run the file with tests/pytest."""
    silent = [file for file in TESTS.rglob("*.c*") if file.suffix in (".c", ".cpp") and re.search(r"\bskip\(\);", file.read_text())]
    for file in TESTS.rglob("*.py"):
        text = file.read_text()
        if re.search(r"^ +(\w+ = )?unittest\.main\(", text, re.MULTILINE) and re.search(r"unittest\.skip|[sS]kipTest", text):
            silent.append(file)
    assert not silent, silent
