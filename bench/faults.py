#!/usr/bin/env python3
"""Faults of the API server and of the network, beside client-go: how long no worker works, and how long two do.

    tests/python bench/faults.py --build build/release [--only late_answers,busy_server] [--rounds N] [--copies N] [--jobs N] [--seed N] [--json FOLDER]

Each function of FAULTS is a row of the table. It lets all candidates suffer at once, and returns the time from which the seconds count. They come
from the workers' stamps. Each row has a server of its own, so several can be played at a time.
"""
import argparse
import concurrent.futures
import contextlib
import copy
import http.client
import itertools
import multiprocessing
import os
import pathlib
import random
import shutil
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Collection, Iterator, Mapping
from operator import methodcaller
from typing import Any
from collections.abc import Callable

import peers
import results
from fleet import PATIENCE_S, ClientGo, Fleet, Ours, OursDefault, OursFast, OursInjected, OursOutliving, OursPausing, Standing
from interop.electors import client_go
from interop.realserver import RESTRICTED, ApiError, RealServer
from interop.stages_world import SECOND, boot_ns
from measures import RETRY_S
from support.overlap import overlap
from support.process import wait_for
from support.proxy import LOSE_ANSWERS, Proxy
from support.server import free_port


class LimitedClientGo(ClientGo):
    """With the time limit for requests that resourcelock.NewFromKubeconfig sets: half of the renew deadline."""

    command = staticmethod(client_go("elector", "-release-on-cancel", "-request-timeout", "5s"))


class UnreleasingClientGo(ClientGo):
    """The same without ReleaseOnCancel, whose last request keeps the worker alive for 5 s more."""

    kind = "client-go-unreleasing"
    command = staticmethod(client_go("elector", "-request-timeout", "5s"))


class RestartingClientGo(ClientGo):
    """Takes a new identity after each loss, as a controller that exits and is restarted at once."""

    kind = "client-go-restarting"
    command = staticmethod(client_go("elector", "-release-on-cancel", "-request-timeout", "5s", "-new-identity"))


COLUMNS = {kind.kind: kind for kind in (OursDefault, Ours, OursInjected, OursPausing, OursOutliving, OursFast, LimitedClientGo, UnreleasingClientGo)}
KINDS = COLUMNS | {RestartingClientGo.kind: RestartingClientGo}
STEADY_S = 4  # so long each group has had one worker when a fault begins
PAUSE_S = 0.3  # a worker without a stamp for longer does not work
Found = dict[str, list[tuple[float, float]]]  # by kind: what judge() returns, for each group and round


class Stage:
    """Groups of all kinds. Each candidate has a line of its own to the API server."""

    def __init__(self, server: Any, fleets: list[Fleet]) -> None:
        self.server, self.fleets = server, fleets
        self.round = 0

    def lines(self) -> list[Proxy]:
        return [candidate.proxy for fleet in self.fleets for candidate in fleet.candidates]

    def leaders(self) -> list[Any]:
        return [fleet.leader() for fleet in self.fleets]

    def in_turns(self) -> Iterator[Fleet]:
        """Spread over a retry period, so that the groups renew at different moments."""
        for fleet in random.sample(self.fleets, len(self.fleets)):
            time.sleep(RETRY_S / len(self.fleets))
            yield fleet

    def roll_out(self) -> None:
        """Replaces all candidates, as a Deployment does. So each leader is a new process in its first term."""
        old = {fleet: list(fleet.candidates) for fleet in self.fleets}
        for fleet in self.in_turns():
            fleet.revision += 1
            fleet.add(len(old[fleet]))
        new = [candidate for fleet in self.fleets for candidate in fleet.candidates if candidate not in old[fleet]]
        for candidate in new:
            wait_for(candidate.is_ready, lambda: candidate.fleet.tell("the new candidates"), PATIENCE_S, 0.5)
        for fleet in self.in_turns():
            for candidate in sorted(old[fleet], key=methodcaller("works")):
                fleet.remove(candidate)

    def settle(self) -> None:
        before: list[Any] = []
        while before != (leaders := self.leaders()):
            before = leaders
            time.sleep(STEADY_S)

    def answered_ns(self) -> int:
        """When the API server has accepted a write; 0 while it does not. A list would wait for the server's cache, and so hide a part of the gap."""
        try:
            self.server.request("POST", self.server.lease_path(), {"metadata": {"generateName": "probe-"}}, user=RESTRICTED)
            return boot_ns()
        except (OSError, http.client.HTTPException, ApiError):
            return 0

    def kill_leaders(self) -> int:
        leaders, since = self.leaders(), boot_ns()
        for leader in leaders:
            leader.crash()
        return since

    def heal(self) -> None:
        for line in self.lines():
            line.heal()

    def judge_since(self, since: int, found: Found) -> None:
        """Waits until each group has a steady worker, and adds its seconds to `found`."""
        self.settle()
        until = boot_ns()
        for fleet in self.fleets:
            workers = [[at / SECOND for at, _ in candidate.stamps()] for candidate in fleet.candidates]
            found[fleet.kind.kind].append(judge(workers, since / SECOND, until / SECOND))


# ---- the faults -----------------------------------------------------------------------------------------------------


def dead_leader(stage: Stage) -> int:
    """the leader dies"""
    return stage.kill_leaders()


def late_answers(stage: Stage) -> int:
    """the leader dies while answers take 2.5 s"""
    return death_with_late_answers(stage, 2.5)


def later_answers(stage: Stage) -> int:
    """the leader dies while answers take 4 s"""
    return death_with_late_answers(stage, 4)


def death_with_late_answers(stage: Stage, late_s: float) -> int:
    for line in stage.lines():
        line.late_s = {stage.server.port: late_s}
    time.sleep(5 + random.uniform(0, RETRY_S))
    since = stage.kill_leaders()
    time.sleep(60)
    return since


def hanging_server(stage: Stage) -> int:
    """API server or etcd hangs for 12 s"""
    process = (stage.server.apiserver, stage.server.etcd)[stage.round % 2]
    since = boot_ns()
    process.send_signal(signal.SIGSTOP)
    time.sleep(12)
    process.send_signal(signal.SIGCONT)
    return since


def busy_server(stage: Stage) -> int:
    """70 % of all requests get 429 or 503 for 30 s"""
    for line in stage.lines():
        line.read_requests(stage.server.folder)
        line.reset()
    stage.settle()
    since = boot_ns()
    for line in stage.lines():
        line.rejects = 0.7
    time.sleep(30)
    return since


def lost_packets(stage: Stage) -> int:
    """the leader's packets are dropped for 30 s"""
    since = boot_ns()
    for leader in stage.leaders():
        leader.proxy.hang()
    time.sleep(30)
    return since


def lost_answers(stage: Stage) -> int:
    """answers to the leader vanish for 30 s"""
    since = boot_ns()
    for leader in stage.leaders():
        leader.proxy.mode = LOSE_ANSWERS
    time.sleep(30)
    return since


def no_etcd(stage: Stage) -> int:
    """etcd away for 12 s"""
    since = boot_ns()
    stage.server.etcd.kill()
    stage.server.etcd.wait()
    time.sleep(12)
    stage.server.start_etcd()
    return since


def slow_line(stage: Stage) -> int:
    """300 bytes a second for 30 s"""
    since = boot_ns()
    for line in stage.lines():
        line.bytes_per_s = 300
    time.sleep(30)
    return since


def half_open(stage: Stage) -> int:
    """all connections half-open"""
    since = boot_ns()
    for line in stage.lines():
        line.freeze_connections()
    time.sleep(30)
    return since


def one_frozen(stage: Stage) -> int:
    """1 of 2 API servers frozen for 22 s"""
    return one_of_two(stage, lambda second: second.freeze())


def one_slow(stage: Stage) -> int:
    """1 of 2 API servers answers 6 s late for 22 s"""
    def slow(second: Any) -> None:
        for line in stage.lines():
            line.late_s = {second.port: 6}
    return one_of_two(stage, slow)


def one_of_two(stage: Stage, fault: Callable[[Any], None]) -> int:
    """All connections lead to the second server when its fault begins. After 8 s new connections avoid it."""
    second = copy.copy(stage.server)
    second.port = free_port()
    second.start()
    try:
        for line in stage.lines():
            line.servers = [second.port]
            line.reset()
        stage.settle()
        for line in stage.lines():
            line.servers = [stage.server.port, second.port]
        since = boot_ns()
        fault(second)
        time.sleep(8)
        for line in stage.lines():
            line.servers = [stage.server.port]
        time.sleep(14)
    finally:
        second.kill()
    return since


def no_server(stage: Stage) -> int:
    """API server away for 30 s: after its return"""
    stage.server.kill()
    time.sleep(30)
    stage.server.launch()
    return wait_for(stage.answered_ns, "an answer of the API server", PATIENCE_S)


FAULTS = {fault.__name__: fault for fault in (dead_leader, late_answers, hanging_server, lost_packets, lost_answers, no_etcd, no_server, slow_line,
                                              later_answers, busy_server, half_open, one_frozen, one_slow)}


# ---- what the workers did -------------------------------------------------------------------------------------------


def judge(workers: list[list[float]], since: float, until: float) -> tuple[float, float]:
    """The longest time without a stamp, and the time in which two workers worked. `workers`: for each its stamps, in seconds."""
    workers = [[at for at in stamps if since < at < until] for stamps in workers]
    every = sorted(itertools.chain(*workers))
    longest = max(later - earlier for earlier, later in zip([since, *every], [*every, until]))
    stretches: list[list[float]] = []
    for stamps in workers:
        last = 0.0
        for at in stamps:
            if at - last > PAUSE_S:
                stretches.append([at, at])
            stretches[-1][1] = last = at
    return longest, overlap(stretches)


def measure(bench: peers.Bench, fault: Callable[[Stage], int], options: argparse.Namespace) -> Found:
    found: Found = {kind: [] for kind in options.kinds}
    with Standing(bench, fault.__name__.replace("_", "-"), [KINDS[kind] for kind in options.kinds] * options.copies, own_proxies=Proxy) as fleets:
        stage = Stage(bench.server, fleets)
        for stage.round in range(options.rounds):
            stage.roll_out()
            stage.settle()
            time.sleep(random.uniform(0, RETRY_S))
            since = fault(stage)
            stage.heal()
            stage.judge_since(since, found)
    return found


def play(name: str, options: argparse.Namespace) -> Found:
    with bench_on(RealServer(), name, options) as bench:
        return measure(bench, FAULTS[name], options)


def seeded(row: Callable[[str, argparse.Namespace], Found], name: str, options: argparse.Namespace) -> Found:
    """One row, in a process of its own."""
    random.seed(f"{options.seed} {name}")
    return row(name, options)


@contextlib.contextmanager
def bench_on(server: RealServer, name: str, options: argparse.Namespace) -> Iterator[peers.Bench]:
    """Runs the server for one row."""
    with tempfile.TemporaryDirectory(prefix="leasehold-faults-") as folder, server:
        try:
            yield peers.Bench(options, server, pathlib.Path(folder))
        finally:
            if options.json:
                keep_logs(pathlib.Path(folder), pathlib.Path(options.json, "faults", name))


def keep_logs(folder: pathlib.Path, kept: pathlib.Path) -> None:
    shutil.rmtree(kept, ignore_errors=True)
    kept.mkdir(parents=True)
    for log in folder.glob("*/*.log"):
        shutil.copy(log, kept)


def summary(name: str, seconds: list[tuple[float, float]]) -> dict[str, Any]:
    without, two = zip(*seconds)
    return {"fault": name, "median_s": round(statistics.median(without), 2), "longest_s": round(max(without), 2), "two_workers_s": round(max(two), 2),
            "times": len(seconds)}


def cell(found: dict[str, Any]) -> str:
    two = f", two workers for {found['two_workers_s']:.1f}" if found["two_workers_s"] else ""
    return f"{found['median_s']:.1f} ({found['longest_s']:.1f}){two}"


def read_options(about: str | None, faults: Collection[str], kinds: Collection[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=(about or "").split("\n\n")[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--only", type=lambda text: text.split(","), default=list(faults), help=",".join(faults))
    parser.add_argument("--kinds", type=lambda text: text.split(","), default=list(kinds), help=",".join(KINDS))
    parser.add_argument("--rounds", type=int, default=3, help="how often each fault is played")
    parser.add_argument("--copies", type=int, default=3, help="groups of each kind, which suffer at once")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="rows that are played at a time; each needs up to a core")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--json", help="a folder for the candidates' logs, and for the values; see results.py")
    parser.set_defaults(static=None)
    options = parser.parse_args()
    if unknown := set(options.only) - set(faults):
        parser.error(f"--only knows {', '.join(faults)}; found {', '.join(sorted(unknown))}")
    return options


def table(script: str, faults: Mapping[str, Callable[[Stage], int]], row: Callable[[str, argparse.Namespace], Found], options: argparse.Namespace) -> int:
    """Plays and prints the rows. Returns the exit status."""
    peers.forget_settings()
    machine = results.machine()
    rows: dict[str, list[dict[str, Any]]] = {kind: [] for kind in options.kinds}
    failed: list[str] = []
    print(f"{machine}; seed {options.seed}; {time.strftime('%Y-%m-%d')}\nseconds without a worker: median (longest)\n")
    print(f"| fault | {' | '.join(rows)} |\n|{'---|' * (1 + len(rows))}", flush=True)
    # A forked process would lack the thread of the proxies.
    with concurrent.futures.ProcessPoolExecutor(options.jobs, multiprocessing.get_context("spawn")) as pool:
        for name, played in [(name, pool.submit(seeded, row, name, options)) for name in options.only]:
            try:
                found = played.result()
            except (OSError, RuntimeError) as error:  # the others are worth their time all the same
                print(f"{name} failed: {error}", flush=True)
                failed.append(name)
                continue
            for kind, seconds in found.items():
                rows[kind].append(summary(faults[name].__doc__ or name, seconds))
            print(f"| {' | '.join([faults[name].__doc__ or name, *(cell(column[-1]) for column in rows.values())])} |", flush=True)
            if options.json:
                results.write(options.json, script, {script: rows}, machine)
    ours = [kind for kind in rows if not issubclass(KINDS[kind], ClientGo)]
    failed += [f"{kind}, two workers: {one['fault']}" for kind in ours for one in rows[kind] if one["two_workers_s"]]
    if failed:
        print(f"failed: {'; '.join(failed)}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(table("faults", FAULTS, play, read_options(__doc__, FAULTS, COLUMNS)))
