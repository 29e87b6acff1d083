"""The table fails when it must: for a wrong row, a crash, and a function without a row."""
import os
import pathlib
import subprocess
import sys

RUN = pathlib.Path(__file__).resolve().parents[1] / "run.py"
FAULTY = pathlib.Path(os.environ.get("TEST_BUILD", "build/release"), "tests/unit/library/contract/contract_faulty")
GOOD_ROW = "leasehold_options_unref(leasehold_options_new()) returns NULL"


def run(*words):
    done = subprocess.run([sys.executable, RUN, FAULTY, *words], stdout=subprocess.PIPE, text=True, check=False)
    return done.returncode, done.stdout.splitlines()


def run_good_row(folder, header):
    (folder / "new.h").write_text(header)
    return run("--only", GOOD_ROW, "--headers", folder)


def test_each_fault_fails_one_row():
    status, lines = run("--only", "")
    assert status == 1
    assert [line for line in lines if line.startswith("ok ")] == [f"ok {GOOD_ROW}"], lines
    assert lines[-1] == "8 of 9 rows failed", lines


def test_a_function_without_a_row_fails(tmp_path):
    header = "LEASEHOLD_EXPORT leasehold_options *leasehold_options_unref(leasehold_options *o);\n"
    assert run_good_row(tmp_path, header)[0] == 0

    # The row calls this function, but only to get an argument.
    status, lines = run_good_row(tmp_path, header + "LEASEHOLD_EXPORT leasehold_options *\nleasehold_options_new(void);\n")
    assert status == 1
    assert lines[-1].startswith("leasehold_options_new() has no row"), lines


def test_the_public_headers_are_the_default():
    _, lines = run()
    without_row = {line.partition("(")[0] for line in lines if " has no row" in line}
    assert {"leasehold_version", "leasehold_cluster_new", "leasehold_testing_lock"} <= without_row, lines


def test_headers_without_functions_fail(tmp_path):
    assert run_good_row(tmp_path, "")[0] == 1
