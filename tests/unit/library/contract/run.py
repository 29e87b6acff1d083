#!/usr/bin/env python3
"""Runs the table of the headers' contract in a temporary folder, and checks that each public function has a row. See row.h.

    programs=build/release/tests/unit/library/contract
    tests/python tests/unit/library/contract/run.py $programs/contract_real --server build/release/leasehold
    tests/python tests/unit/library/contract/run.py $programs/contract_double --only leasehold_group_open

tests/compat/programs.py starts this file of the last release with the same arguments.
"""
import argparse
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from support.server import DevServer

HERE = pathlib.Path(__file__).resolve().parent
HEADERS = HERE.parents[3] / "include/leasehold"


def public_functions(headers: pathlib.Path, is_double: bool) -> set[str]:
    text = "".join(header.read_text(encoding="utf-8") for header in headers.glob("*.h") if is_double or header.name != "testing.h")
    functions = set(re.findall(r"^LEASEHOLD_EXPORT\b[^;]*?\b(leasehold_\w+)\(", text, re.MULTILINE))
    if not functions:
        sys.exit(f"found no function with LEASEHOLD_EXPORT in {headers}")
    return functions


def make_pod(server: DevServer) -> None:
    """The Pod of server.h."""
    pods = "/api/v1/namespaces/default/pods"
    pod = server.request("POST", pods, {"metadata": {"name": "pod-a", "labels": {"app": "contract"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
    pod["status"] = {"phase": "Running", "podIP": "127.0.0.1", "conditions": [{"type": "Ready", "status": "True"}]}
    server.request("PUT", f"{pods}/pod-a/status", pod)


def run_table(program: pathlib.Path, leasehold: pathlib.Path | None, word: str) -> tuple[bool, set[str]]:
    """Returns whether all rows have passed, and the functions that they test."""
    with contextlib.ExitStack() as ends:
        folder = pathlib.Path(ends.enter_context(tempfile.TemporaryDirectory(prefix="leasehold-contract-")))
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("LEASEHOLD_", "KUBE", "POD_"))}
        environment["HOME"] = str(folder)
        if leasehold:
            make_pod(ends.enter_context(DevServer(leasehold, kubeconfig=folder / "kubeconfig", env=environment)))

        table = ends.enter_context(subprocess.Popen([program, folder, word], env=environment, stdout=subprocess.PIPE, text=True, errors="replace"))
        assert table.stdout
        tested: set[str] = set()
        for line in table.stdout:
            print(line, end="", flush=True)
            tested.update(re.findall(r"^(?:ok|FAILED) (\w+)", line))
        return table.wait() == 0, tested


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path, help="the table, linked with one of the libraries")
    parser.add_argument("--server", type=pathlib.Path, metavar="LEASEHOLD", help="start `LEASEHOLD dev`, which the real library needs")
    parser.add_argument("--only", metavar="WORD", help="run only the rows with WORD in their title")
    parser.add_argument("--headers", type=pathlib.Path, metavar="FOLDER",
                        help="require a row for each function of these headers (default: the public ones, or none with --only)")
    options = parser.parse_args()

    required: set[str] = set()
    if options.headers or options.only is None:
        required = public_functions(options.headers or HEADERS, is_double=not options.server)

    passed, tested = run_table(options.program.resolve(), options.server, options.only or "")
    for function in sorted(required - tested):
        print(f"{function}() has no row: add one for each of its documented cases, see {HERE / 'row.h'}")
    return 0 if passed and required <= tested else 1


if __name__ == "__main__":
    sys.exit(main())
