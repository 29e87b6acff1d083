#!/usr/bin/env python3
"""Faults of a control plane with three etcd members and three API servers behind haproxy, beside client-go.

    tests/python bench/planes.py --build build/release [--only isolated,restore] [--rounds N] [--copies N] [--jobs N] [--seed N] [--json FOLDER]

The rows are judged as those of faults.py. When a fault begins, all candidates are connected to the first node, which is the one that suffers.
"""
import argparse
import contextlib
import random
import sys
import time

import faults
from faults import Found, Stage
from fleet import PATIENCE_S, Standing
from interop.plane import BUMP, NO_ANSWER, ControlPlane, etcdutl
from interop.stages_world import boot_ns
from measures import RETRY_S
from support.process import wait_for

KINDS = ["leasehold-fast", "leasehold-default", "leasehold", "client-go", "client-go-restarting"]
FAULT_S = 30


def isolated(stage: Stage) -> int:
    """an etcd member and its API server are isolated for 30 s"""
    plane = stage.server
    plane.make_etcd_leader(plane.nodes[1])
    since, end = boot_ns(), time.monotonic() + FAULT_S
    plane.isolate(plane.first)
    time.sleep(max(0, end - time.monotonic()))
    plane.rejoin(plane.first)
    return since


def dead_etcd_leader(stage: Stage) -> int:
    """etcd's leader dies, and returns after 30 s"""
    plane = stage.server
    plane.make_etcd_leader(plane.first)
    since = boot_ns()
    plane.first.kill_etcd()
    time.sleep(FAULT_S)
    plane.first.start_etcd()
    return since


def rolling_restart(stage: Stage) -> int:
    """a rolling restart of all members and API servers"""
    since = boot_ns()
    for node in stage.server.nodes:
        node.stop()
        node.etcd.terminate()
        node.etcd.wait()
        node.start_etcd()
        node.launch()
        stage.server.wait_ready()
    return since


def errors(stage: Stage) -> int:
    """one API server answers 500 for 30 s"""
    since = boot_ns()
    stage.server.encrypt([fleet.lock for fleet in stage.fleets])
    time.sleep(FAULT_S)
    stage.server.first.kill()
    return since


def restore(stage: Stage) -> int:
    """a restore with --bump-revision: after the servers' return"""
    plane = stage.server
    snapshot = plane.snapshot()
    time.sleep(5)  # so that each leader has renewed since
    plane.restore(snapshot)
    time.sleep(15)  # so that each lease has expired
    plane.launch()
    since = wait_for(stage.answered_ns, "an answer of an API server", PATIENCE_S)
    if (revision := int(plane.first.etcd_status()["header"]["revision"])) < BUMP:
        raise RuntimeError(f"the restore did not raise etcd's revision: it is {revision}")

    def all_renewed() -> bool:
        """Until then, a worker that has outlived the outage may still be stopped."""
        with contextlib.suppress(*NO_ANSWER):
            return all(fleet.renewed_ns() > since for fleet in stage.fleets)
        return False

    wait_for(all_renewed, "a renewal of each restored Lease", 2 * PATIENCE_S, 1)
    return since


FAULTS = {fault.__name__: fault for fault in (isolated, dead_etcd_leader, rolling_restart, errors, restore)}


def play(name: str, options: argparse.Namespace) -> Found:
    """One row. Each round has a new control plane, since encryption and a restore leave their traces."""
    found: Found = {kind: [] for kind in options.kinds}
    for _ in range(options.rounds):
        with (faults.bench_on(ControlPlane(encrypts=FAULTS[name] is errors), name, options) as bench,
              Standing(bench, name.replace("_", "-"), [faults.KINDS[kind] for kind in options.kinds] * options.copies) as fleets):
            stage = Stage(bench.server, fleets)
            stage.roll_out()
            stage.settle()
            bench.server.open_all(sum(len(fleet.candidates) for fleet in fleets))
            time.sleep(random.uniform(0, RETRY_S))
            stage.judge_since(FAULTS[name](stage), found)
    return found


def main() -> int:
    options = faults.read_options(__doc__, FAULTS, KINDS)
    if "restore" in options.only:
        etcdutl()  # not while others are measured
    return faults.table("planes", FAULTS, play, options)


if __name__ == "__main__":
    sys.exit(main())
