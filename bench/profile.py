#!/usr/bin/env python3
"""What Leasehold does while nothing happens, and where the time of a planned handover goes: `make profile`.

    tests/python bench/profile.py --build build/release [--json FOLDER] [--seconds 60] [--rounds 5]

System calls are those that strace(1) counts of a leader and a standby, by process; a handover is followed call by call (critical_path.py),
which makes it slower than it is, and repeated for the median of each step. Then others are timed as a whole, without strace. perf(1), where this machine lets it, says where 1,000 led
Leases spend their CPU. Everything stands at a kube-apiserver with etcd.
"""
import argparse
import collections
import contextlib
import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import tempfile
import time

import critical_path
import results
from crowd import OURS, Crowd, World
from interop.realserver import RealServer
from support.candidate import Candidate
from support.process import die_with_parent, name_of, tree_of, wait_for

PATIENCE_S = 60
ATTACHED_S = 0.5  # strace has stopped all threads once, and lets them go on
HANDOVER_S = 1
WATCHES_S = 3  # a standby has read the lock and watches it by then
IDLE_S = 125  # libcurl uses no connection again that was idle for 118 s, and the server closes it after 90
WHOLE = 4  # handovers without strace for each one with it
GROUPS, PERF_S, PERF_LINES = 1000, 10, 25


class Profiled(Candidate):
    """`leasehold run` with a worker that stamps, under strace where `traced`."""

    def __init__(self, bench, name, lock, traced=False):
        self.trace = bench.folder / f"{name}.strace"
        tracer = [*critical_path.TRACE, "-o", self.trace] if traced else []
        command = [bench.build / "leasehold", "run", lock, "--identity", name, "--", bench.build / "stamper", bench.folder / f"{name}.stamps"]
        environment = {key: value for key, value in os.environ.items() if not key.startswith(("LEASEHOLD_", "KUBE", "POD_"))}
        super().__init__(name, bench.folder, tracer + command, env=dict(environment, KUBECONFIG=str(bench.server.kubeconfig())),
                         stderr=subprocess.DEVNULL, preexec_fn=die_with_parent)

    def pids(self):
        """By name: leasehold, keeper, elector, and the worker's."""
        return {name_of(pid): pid for pid in tree_of(self.process.pid) if name_of(pid) != "strace"}

    def works(self):
        return bool(self.stamps())

    def first_stamp(self):
        """As time.time()."""
        since_boot = self.stamps()[0][0] / 1e9
        return since_boot + time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)

    def leave(self):
        """Gives the time at which it was asked to."""
        pid, asked = self.pids()["leasehold"], time.time()
        os.kill(pid, signal.SIGTERM)
        return asked


@contextlib.contextmanager
def candidates(bench, lock, traced=False):
    """A function that starts one more; whoever is left leaves at the end."""
    started = []

    def add():
        started.append(Profiled(bench, f"{lock}-{len(started)}", lock, traced))
        return started[-1]

    try:
        yield add
    finally:
        for candidate in started:
            if candidate.alive():
                candidate.leave()
            candidate.process.wait(PATIENCE_S)


def count_calls(pids, seconds, folder, meanwhile=lambda: None):
    """{process: {system call: how many}} until so many seconds after `meanwhile` is done."""
    tracers = {}
    for name, pid in pids.items():
        path = folder / f"{pid}.count"
        tracers[name] = path, subprocess.Popen(["strace", "-c", "-f", "-o", path, "-p", str(pid)], stderr=subprocess.DEVNULL, preexec_fn=die_with_parent)
    time.sleep(ATTACHED_S)
    meanwhile()
    time.sleep(seconds)
    found = {}
    for name, (path, tracer) in tracers.items():
        tracer.send_signal(signal.SIGINT)
        tracer.wait()
        rows = re.findall(r"^ *[\d.]+ +[\d.]+ +\d+ +(\d+) +(?:\d+ +)?(\w+)$", path.read_text(), re.M)
        found[name] = {call: int(count) for count, call in rows if call not in ("total", "restart_syscall")}
    return found


def rows(counted, factor):
    """Of count_calls(): an object for each process, the most frequent call first."""
    found = []
    for (role, name), calls in counted.items():
        calls = {call: round(count * factor, 1) for call, count in sorted(calls.items(), key=lambda item: -item[1])}
        found.append({"role": role, "process": name, "all": round(sum(calls.values()), 1), **calls})
    return found


def steady(bench, seconds):
    """System calls of a leader and a standby: in a minute, and while the one hands over to the other."""
    with candidates(bench, "steady") as add:
        leader = add()
        wait_for(leader.works, "a leader", PATIENCE_S)
        standby = add()
        time.sleep(WATCHES_S)
        pids = {(role, name): pid for role, one in (("leader", leader), ("standby", standby)) for name, pid in one.pids().items() if name != "stamper"}
        idle = count_calls(pids, seconds, bench.folder)
        return rows(idle, 60 / (seconds + ATTACHED_S)), rows(count_calls(pids, HANDOVER_S, bench.folder, leader.leave), 1)


def handovers(bench, lock, rounds, meanwhile=lambda: None):
    """{step: [milliseconds since TERM was sent]}; `meanwhile` is done while both stand."""
    found = collections.defaultdict(list)
    with candidates(bench, lock, traced=True) as add:
        leader = add()
        wait_for(leader.works, "a leader", PATIENCE_S)
        for _ in range(rounds):
            following = add()
            time.sleep(WATCHES_S)
            meanwhile()
            worker = leader.pids()["stamper"]
            asked = leader.leave()
            leader.process.wait(PATIENCE_S)
            wait_for(following.works, "the next leader", PATIENCE_S)
            steps = critical_path.leaving(leader.trace, asked, worker)
            steps += critical_path.coming(following.trace, dict(steps)["release sent"])
            for step, at in steps:
                found[step].append((at - asked) * 1e3)
            leader = following
    return found


def whole_handovers(bench, lock, rounds):
    """[milliseconds from TERM to the next worker's first stamp], without strace."""
    found = []
    with candidates(bench, lock) as add:
        leader = add()
        wait_for(leader.works, "a leader", PATIENCE_S)
        for _ in range(rounds):
            following = add()
            time.sleep(WATCHES_S)
            asked = leader.leave()
            leader.process.wait(PATIENCE_S)
            wait_for(following.works, "the next leader", PATIENCE_S)
            found.append((following.first_stamp() - asked) * 1e3)
            leader = following
    return found


def hot_spots(bench):
    """Lines of perf: functions by the share of CPU that they and what they call take."""
    data = bench.folder / "perf.data"
    with Crowd(OURS, bench.world, "perf", groups=GROUPS) as crowd:
        wait_for(lambda: len(crowd.terms()) >= GROUPS, "all to lead", PATIENCE_S)
        time.sleep(PERF_S)
        subprocess.run(["perf", "record", "-q", "-F", "499", "--call-graph", "dwarf,16384", "-p", str(crowd.process.pid), "-o", data, "--", "sleep", str(PERF_S)],
                       check=True, capture_output=True)
    done = subprocess.run(["perf", "report", "-i", data, "--children", "-g", "none", "--stdio", "--sort", "sym"], check=True, capture_output=True, text=True)
    return [line.rstrip() for line in done.stdout.splitlines() if "%" in line and "0x0" not in line and not line.startswith("#")]


class Bench:
    def __init__(self, options, server, folder):
        self.server, self.folder, self.build = server, pathlib.Path(folder), pathlib.Path(options.build).resolve(strict=True)
        self.world = World(self.build, server, folder)


def tell_steps(title, found):
    print(f"\n{title} (ms, median of {max(map(len, found.values()))})")
    before = 0.0
    for step, at in sorted(((step, statistics.median(times)) for step, times in found.items()), key=lambda item: item[1]):
        print(f"  {step:28} {at:8.2f}  {at - before:+8.2f}")
        before = at


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--json", help="a folder for profile.json; see results.py")
    parser.add_argument("--seconds", type=float, default=60, help="for which system calls are counted")
    parser.add_argument("--rounds", type=int, default=5, help="handovers")
    options = parser.parse_args()
    if not shutil.which("strace"):
        parser.error("strace is not installed")
    machine, values = results.machine(), {}
    print(machine)
    with tempfile.TemporaryDirectory(prefix="leasehold-bench-") as folder, RealServer() as server:
        bench = Bench(options, server, folder)

        def count_while_idle():
            until = time.monotonic() + IDLE_S
            values["system_calls"], values["handover_calls"] = ({OURS: found} for found in steady(bench, options.seconds))
            time.sleep(max(0, until - time.monotonic()))

        paths = {
            "handover_steps": ("a planned handover", handovers(bench, "busy", options.rounds)),
            "handover_steps_idle": (f"after {IDLE_S} s without one", handovers(bench, "idle", 1, count_while_idle)),
        }
        for measure, title in (("system_calls", "a minute"), ("handover_calls", "of a handover")):
            for row in values[measure][OURS]:
                calls = "  ".join(f"{name} {count:g}" for name, count in row.items() if name not in ("role", "process"))
                print(f"{row['role']:8} {row['process']:10} system calls {title}: {calls}")
        values["handover_whole"] = {OURS: [round(ms, 3) for ms in whole_handovers(bench, "whole", WHOLE * options.rounds)]}
        print(f"\na planned handover without strace: {statistics.median(values['handover_whole'][OURS]):.1f} ms, median of {WHOLE * options.rounds}")
        for measure, (title, found) in paths.items():
            tell_steps(title, found)
            values[measure] = {OURS: [{"step": step, "at_ms": round(statistics.median(times), 3)} for step, times in found.items()]}
        try:
            print(f"\nCPU of {GROUPS} led Leases in one process: functions with what they call\n" + "\n".join(hot_spots(bench)[:PERF_LINES]))
        except (OSError, subprocess.CalledProcessError) as error:
            print(f"\nno profile of the CPU: {error}")
    if options.json:
        results.write(options.json, "profile", values, machine)


if __name__ == "__main__":
    main()
