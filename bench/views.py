#!/usr/bin/env python3
"""The time until the last of many views is asked to stop its work.

    tests/python bench/views.py --build build/release [--json FOLDER] [--views 100,1000] [--rounds 3]

One process (many_views.c) leads all views, each with a Lease on a development server. A listener sleeps for 10 ms to stop its work. In a
planned stop, the time counts from leasehold_cluster_stop(). In an outage, the server hangs, and the time counts from the end of each term.
"""
import argparse
import itertools
import pathlib
import statistics
import subprocess
import tempfile

import results
from support.server import DevServer

STOP_MS = 10
ROUND_S = 120


def last_stop_call_ms(build: pathlib.Path, event: str, views: str) -> float:
    with tempfile.TemporaryDirectory(prefix="leasehold-bench-") as folder:
        kubeconfig = pathlib.Path(folder) / "kubeconfig"
        command = ["timeout", str(ROUND_S), str(build / "tests" / "bench_many_views"), event, views, str(STOP_MS)]
        with (DevServer(build / "leasehold", "--enable-faults", kubeconfig=kubeconfig, stderr=subprocess.DEVNULL) as server,
              subprocess.Popen(command, env={"KUBECONFIG": str(kubeconfig)}, stdout=subprocess.PIPE, text=True) as leader):
            assert leader.stdout
            if leader.stdout.readline() and event == "outage":
                server.fault(action="hang")
            figure = leader.stdout.read()
    if leader.returncode != 0:
        raise SystemExit(f"{' '.join(command)} ended with {leader.returncode}")
    return float(figure)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True, type=pathlib.Path)
    parser.add_argument("--json", help="a folder for views.json; see results.py")
    parser.add_argument("--views", default="100,1000")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    machine = results.machine()
    print(f"{machine}; milliseconds until the last stop call: median (longest)", flush=True)

    values: dict[str, dict[str, list[float]]] = {}
    for event, views in itertools.product(("planned", "outage"), options.views.split(",")):
        times = [last_stop_call_ms(options.build.resolve(strict=True), event, views) for _ in range(options.rounds)]
        values[f"views_{event}_{views}"] = {"leasehold": times}
        print(f"{event:8}{views:>6} views  {statistics.median(times):9.1f} ({max(times):.1f})", flush=True)
    if options.json:
        results.write(options.json, "views", values, machine)


if __name__ == "__main__":
    main()
