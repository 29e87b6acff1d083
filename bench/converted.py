#!/usr/bin/env python3
"""What three converted Pods cost while nothing happens, and how long a planned handover takes, as a ratio to another build.

    tests/python bench/converted.py --build build/release --old ../last-release/build/release [--seconds 120] [--rounds 30]

Each Pod is played by the two commands of deploy/app-injected.yaml, without a kubelet's probes. Both builds share one kube-apiserver. They
idle at the same time, and take turns in handovers. It needs root, since iptables counts the UDP packets, in a network namespace of its own.
"""
import argparse
import contextlib
import operator
import os
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

import costs
import peers
import results
from fleet import PATIENCE_S, Fleet, OursInjected, Standing, strike
from interop.realserver import RealServer
from measures import RETRY_S
from support.process import name_of, tree_of, wait_for
from support.proxy import Proxy

REPLICAS = 3
SETTLE_S = 15
PROOF_S = 6  # a new Pod may lead only after the worker has been healthy for 5 s
PORTS = 1000  # for each build
INSIDE = "BENCH_NETWORK"
UDP_HEADERS = 28  # the proxy counts no headers either
Figures = dict[str, float]


class Pod(OursInjected):
    program: Any
    first_port: int

    def http_port(self) -> int:
        return self.first_port + int(self.fleet.number)


class Old(Pod):
    kind, first_port = "old", 14000


class New(Pod):
    kind, first_port = "new", 14000 + PORTS


KINDS = Old, New


def run(*words: str) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


class Bench(peers.Bench):
    """Without the other electors."""

    def __init__(self, build: pathlib.Path, server: RealServer, folder: str) -> None:
        self.server, self.folder, self.stamper = server, pathlib.Path(folder), build / "stamper"
        self.grant()


def enter_own_network() -> None:
    """By a new start of this program, since the proxy's thread would stay behind."""
    if os.environ.get(INSIDE) != os.readlink("/proc/self/ns/net"):
        os.unshare(os.CLONE_NEWNET)
        os.execve(sys.executable, sys.orig_argv, {**os.environ, INSIDE: os.readlink("/proc/self/ns/net")})
    run("ip", "link", "set", "lo", "up")
    for kind in KINDS:
        run("iptables", "-A", "OUTPUT", "-p", "udp", "--sport", f"{kind.first_port}:{kind.first_port + PORTS - 1}")


def totals(fleet: Fleet) -> Figures:
    """Until now. The CPU time is that of all processes but the worker."""
    packets, size = map(int, run("iptables", "-nvxL", "OUTPUT", str(KINDS.index(fleet.kind) + 1)).split()[:2])
    roots = [process.pid for pod in fleet.candidates for process in (pod.process, pod.helper)]
    used = costs.usage([pid for root in roots for pid in tree_of(root) if name_of(pid) != "sleep"])
    requests = sum(lock == fleet.lock for lock, _ in costs.asked(fleet.server))
    return {"seconds": time.monotonic(), "requests": requests, "kB with the API server": fleet.proxy.passed / 1000,
            "UDP packets": packets, "kB of UDP": (size - packets * UDP_HEADERS) / 1000, "ms of CPU": used["cpu_ms"]}


def in_a_minute(before: Figures, after: Figures) -> Figures:
    minutes = (after["seconds"] - before["seconds"]) / 60
    return {f"{name} a minute": (after[name] - before[name]) / minutes for name in before if name != "seconds"}


def idle(bench: Bench, seconds: float) -> list[Figures]:
    """For each build, in a minute."""
    with costs.audited(bench.server), contextlib.ExitStack() as ends:
        fleets = []
        for kind in KINDS:
            fleets.append(costs.led_fleet(kind, bench, f"requests-{REPLICAS}", REPLICAS, proxy=ends.enter_context(Proxy(bench.server.port))))
            ends.callback(fleets[-1].close)
        time.sleep(SETTLE_S)
        before = list(map(totals, fleets))
        time.sleep(seconds)
        after = list(map(totals, fleets))
    return list(map(in_a_minute, before, after))


def handovers(bench: Bench, rounds: int) -> list[Figures]:
    """For each build, from TERM at the leader to the first stamp of the next worker."""
    times: dict[type, list[float]] = {kind: [] for kind in KINDS}
    with Standing(bench, "handover", KINDS, REPLICAS) as fleets:
        time.sleep(PROOF_S)
        for _ in range(rounds):
            for fleet in random.sample(fleets, len(fleets)):
                blow, = strike([fleet], operator.methodcaller("terminate"), RETRY_S)
                times[fleet.kind].append((blow.next - blow.at) / 1e6)
                fleet.replace(blow.leader)
                wait_for(fleet.candidates[-1].connected, "the new Pod", PATIENCE_S, 0.1)
            time.sleep(PROOF_S)
    return [{"handover in ms, median": statistics.median(each), "handover in ms, 9 of 10": results.quantiles(each)["p90"]} for each in times.values()]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True, type=pathlib.Path)
    parser.add_argument("--old", required=True, type=pathlib.Path, help="the build to compare with")
    parser.add_argument("--seconds", type=float, default=120, help="for which the costs are counted")
    parser.add_argument("--rounds", type=int, default=30, help="of a handover")
    options = parser.parse_args()
    Old.program, New.program = (build.resolve(strict=True) / "leasehold" for build in (options.old, options.build))
    peers.forget_settings()
    enter_own_network()
    print(results.machine(), flush=True)

    server = RealServer()
    server.flags = ["--advertise-address=127.0.0.1"]  # otherwise it needs a default route
    with tempfile.TemporaryDirectory(prefix="leasehold-bench-") as folder, server:
        bench = Bench(options.build.resolve(), server, folder)
        measured = idle(bench, options.seconds), handovers(bench, options.rounds)

    print(f"{'':34}{'old':>8}{'new':>8}  new / old")
    for old, new in measured:
        for name, before in old.items():
            print(f"{name:34}{before:8.1f}{new[name]:8.1f}  {f'{new[name] / before:.2f}' if before else ''}")
    print(results.machine())


if __name__ == "__main__":
    main()
