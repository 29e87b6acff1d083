#!/usr/bin/env python3
"""The tests beside real peers, several files at a time, since most of them wait for leases. `make interop` runs it.

    tests/python tests/interop/all.py BUILD [--only NAME,...] [--jobs N] [OPTION OF PYTEST...]
"""
import argparse
import os
import pathlib

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
# In the order in which they begin: the longest first.
NAMES = ("mixed_fleets", "camel_example", "spring_example", "camel_control", "camel_lock", "outages", "pauses", "copies", "dev_clients",
         "strange_hands", "stages", "shorter_leases", "kubectl",
         "controller_runtime", "orders", "pasted_blocks", "removals", "update_blocks", "inject_live", "stay_wrapped", "headless", "live", "first_step", "gitops",
         "inject_recreate", "own_patches", "inject_ended_pod",
         "argocd_plugin", "zones", "credentials", "rights", "releases", "configmap", "members", "hosts", "bindings", "same_answers", "same_writes",
         "same_authors", "future_stamps", "fencing", "doctor", "prometheus", "inject", "manifests", "kubeconfig_written", "alerts", "inject_saved",
         "broken_server", "go_sql", "camel_drain", "kubeconfig_flags", "kubeconfig", "static", "versions", "postfix", "webhooks")
# The arguments of pytest for those that are not tests/interop/NAME.py.
ELSEWHERE = {"copies": ["tests/e2e/copies.py", "--real"],
             "bindings": ["tests/e2e/bindings.py::Go"]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], allow_abbrev=False)
    parser.add_argument("build", type=pathlib.Path, help="folder of leasehold, stamper and examples/")
    parser.add_argument("--only", metavar="NAME,...", default="", help="of the files")
    parser.add_argument("--jobs", type=int, default=4, metavar="N", help="how many at a time (%(default)s)")
    options, more = parser.parse_known_args()
    chosen = [name for name in options.only.split(",") if name] or NAMES
    for name in chosen:
        if name not in NAMES:
            parser.error(f"--only names '{name}', which is no file; there are {', '.join(NAMES)}")

    words = [word for name in chosen for word in ELSEWHERE.get(name, [f"tests/interop/{name}.py"])]
    files, flags = ([word for word in words if word.startswith("-") == is_flag] for is_flag in (False, True))
    os.environ["TEST_BUILD"] = str(options.build.resolve())
    os.chdir(REPOSITORY)
    os.execv("tests/pytest", ["tests/pytest", "-v", "-raP", f"-n{options.jobs}", "--dist=loadfile", *files, *flags, *more])


if __name__ == "__main__":
    main()
