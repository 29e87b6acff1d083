#!/usr/bin/env python3
"""Leasehold beside the electors of today on one kube-apiserver with etcd, in one run: tables on stdout, all values as JSON.

    tests/python bench/peers.py --build build/release [--static build/static/leasehold] [--old BUILD] [--only handover,crash] [--rounds N]
                                [--seconds N] [--seed N] [--json FOLDER]

Every figure comes from the workers' stamps (CLOCK_BOOTTIME), the server's own audit log, a proxy's count of bytes, or /proc; nothing from what
an elector says of itself. Lease, renew deadline and retry are 15, 10 and 2 s for all of them, where a leader freezes or hangs 5, 3 and 1 s.
Only `leasehold-default` and `leasehold-old` have their own defaults.
"""
import argparse
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time

import costs
import measures
import results
from fleet import ClientGo, LibraryReleased, Ours, OursCold, OursDefault, OursOld, OursPausing, OursStatic, OursWarm, Released, by_default, loading, ours
from interop.electors import cached
from interop.realserver import RESTRICTED, ApiError, RealServer, programs
from pictures import TITLES
from support.process import wait_for

# By rounds, then by seconds.
TIMES = {function.__name__: function for function in (measures.handover, measures.crash, measures.freeze, measures.hang, measures.outage, measures.warm,
                                                   measures.start)}
COSTS = {function.__name__: function for function in (costs.requests, costs.resources, costs.binary)}


class Bench:
    """What the measures need: the server, a folder, the worker, and the programs that are compared as such."""

    def __init__(self, options, server, folder, old=None):
        self.server, self.folder = server, pathlib.Path(folder)
        build = pathlib.Path(options.build).resolve(strict=True)
        self.stamper = build / "stamper"
        stripped = self.strip(build, OursDefault)
        self.programs = {OursDefault: stripped, Ours: stripped, ClientGo: cached(programs, "elector") / "elector"}
        if old:
            self.programs[OursOld] = self.strip(old, OursOld)
        self.defaults = [kind for kind in (OursDefault, OursOld) if kind in self.programs]
        for kind in self.defaults:
            kind.command = staticmethod(by_default(self.programs[kind]))
        if options.static:
            self.programs[OursStatic] = pathlib.Path(options.static).resolve(strict=True)
        for kind in {Ours, OursStatic} & set(self.programs):
            kind.command = staticmethod(ours(self.programs[kind]))
        OursPausing.command = staticmethod(ours(stripped, "--on-outage=pause"))
        OursCold.command, OursWarm.command = staticmethod(loading(stripped)), staticmethod(loading(stripped, "--warm"))
        Released.program, LibraryReleased.worker_program = stripped, build / "library_stamper"
        self.grant()

    def strip(self, build, kind):
        """Returns a copy of its program without symbols."""
        path = self.folder / "programs" / kind.kind / "leasehold"
        path.parent.mkdir(parents=True)
        subprocess.run(["strip", "-o", path, build / "leasehold"], check=True)
        return path

    def grant(self):
        """The candidates are a user of their own, whom the audit log knows; each lock has a name of its own, so they may do all."""
        self.server.kubectl("create", "clusterrolebinding", "bench", "--clusterrole=cluster-admin", f"--user={RESTRICTED}")

        def granted():
            try:
                return self.server.request("GET", "/api/v1/configmaps", user=RESTRICTED)
            except ApiError:
                return None

        wait_for(granted, "the rights of the candidates", 10)


def forget_settings():
    """Those of the environment, which the candidates would take."""
    for name in [name for name in os.environ if name.startswith(("LEASEHOLD_", "KUBE", "POD_")) and name != "LEASEHOLD_CACHE"]:
        del os.environ[name]


def distribution(values):
    return "  ".join(f"{name} {value:10.2f}" for name, value in results.quantiles(values).items()) + f"  n={len(values)}"


def tell(measure, kinds):
    print(f"\n{TITLES.get(measure, measure)}")
    for kind, values in kinds.items():
        rows = [distribution(values)] if not isinstance(values[0], dict) else ["  ".join(f"{name} {number}" for name, number in value.items()) for value in values]
        for row in rows:
            print(f"  {kind:18} {row}")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--static", help="a second program of ours")
    parser.add_argument("--old", type=pathlib.Path, metavar="BUILD", help="an earlier release, for the handover, the start and the costs")
    parser.add_argument("--only", default=",".join([*TIMES, *COSTS]))
    parser.add_argument("--rounds", type=int, default=20, help="of a handover; what takes longer has fewer")
    parser.add_argument("--seconds", type=float, default=60, help="for which costs are counted")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--json", help="a folder for peers.json; see results.py")
    options = parser.parse_args()
    random.seed(options.seed)
    wanted = options.only.split(",")
    unknown = set(wanted) - set(TIMES) - set(COSTS)
    if unknown:
        parser.error(f"--only knows {', '.join([*TIMES, *COSTS])}; found {', '.join(sorted(unknown))}")
    forget_settings()
    machine, values, failed = results.machine(), {}, []
    print(f"{machine}; seed {options.seed}; {time.strftime('%Y-%m-%d')}")
    with tempfile.TemporaryDirectory(prefix="leasehold-bench-") as folder, RealServer() as server:
        bench = Bench(options, server, folder, options.old)
        for name in wanted:
            began = time.monotonic()
            try:
                found = TIMES[name](bench, options.rounds) if name in TIMES else COSTS[name](bench, options.seconds)
            except (TimeoutError, ApiError) as error:  # the others are worth their time all the same
                print(f"\n{name} failed: {error}", flush=True)
                failed.append(name)
                continue
            for measure, kinds in found.items():
                tell(measure, kinds)
            print(f"  ({name}: {time.monotonic() - began:.0f} s)", flush=True)
            values.update(found)
            if options.json:
                results.write(options.json, "peers", values, machine)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
