#!/usr/bin/env python3
"""What many groups cost in one process that leads them all: ours by both locks, and client-go, one after the other on one kube-apiserver.

    tests/python bench/groups.py --build build/release [--json FOLDER] [--groups 100,1000] [--seconds 20] [--slow]
    tests/python bench/groups.py --build build/release --loads OLD_BUILD... [--rounds 6]

Requests are those of the server's counters, six PUTs of a Lease a minute among them that the server makes for itself. CPU is that of all
threads by the scheduler's account. Memory a group is what N groups have more than one, by N - 1. `lost` are terms that had to begin anew: any
says that the machine was too busy, and that the other figures are of no use.

With --slow, a proxy delays each answer once all groups are led and have settled. A leader only writes, so this is a server with slow writes.
`connections` were opened meanwhile. `lost` is counted after the delay, once the server shows a leader of every Lease. Then the delay returns,
and `unreleased` Leases still had a holder after TERM.

With --loads, the library plays LOADS beside those of other builds, and fails if it loses more terms. Run it after each change of the rules for
connections in src/http: a cure for one of these loads can harm another.
"""
import argparse
import pathlib
import sys
import tempfile
import time
from datetime import UTC, datetime, timedelta

import loads
import results
from crowd import OURS, PEER, Counts, Crowd, World
from interop.realserver import ADMIN, RealServer
from support.process import wait_for
from support.proxy import Proxy

ALL_LEAD_WITHIN_S = 120
SETTLE_S = 8  # watches stand, and the first renewals have been
IDLE_CLOSED_S = 15  # the further connections that the acquisitions have opened are closed again
SLOW = ((256, 500), (500, 150), (1000, 150))  # Leases, and milliseconds for a write
LOADS = {
    "dear handshakes": loads.Load(leases=200, write_ms=10, millicores=40),
    "dear handshakes on a throttled host": loads.Load(leases=90, write_ms=10, millicores=100, busy_threads=2),
    "a throttled host": loads.Load(leases=100, write_ms=30, millicores=200, period_ms=250, busy_threads=2),
    "a throttled host without TLS": loads.Load(leases=200, write_ms=10, millicores=100, busy_threads=2, scheme="http"),
    "slow writes": loads.Load(leases=256, write_ms=500),
    "hanging connections": loads.Load(leases=256, write_ms=150, freezes=True),
}
MEASURES = {"groups_lease": ("lease", "leases", (OURS, PEER)), "groups_configmap": ("configmap", "configmaps", (OURS,))}


def boot_ns():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def cpu_ns(pid):
    return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat"))


def memory_kib(pid):
    lines = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()[1:]
    found = {line.split(":")[0]: int(line.split()[1]) for line in lines}
    return {"rss_kib": found["Rss"], "anonymous_kib": found["Anonymous"]}


def lead(world, kind, lock, resource, groups, seconds):
    """All groups are led by one process, alone, for so long."""
    watches = Counts(world.server).watches[resource]
    began = boot_ns()
    with Crowd(kind, world, f"{lock}-{groups}", lock, groups=groups) as crowd:
        wait_for(lambda: len({term.group for term in crowd.terms()}) == groups, f"a leader of each of {groups} groups", ALL_LEAD_WITHIN_S)
        first = {term.group: term.at_ns for term in reversed(crowd.terms())}
        found = {"groups": groups, "all_lead_ms": round((max(first.values()) - began) / 1e6, 1)}
        time.sleep(SETTLE_S)
        pids = {"cpu_percent": crowd.process.pid, "server_cpu_percent": world.server.apiserver.pid}
        before, at, cpu = Counts(world.server), boot_ns(), {name: cpu_ns(pid) for name, pid in pids.items()}
        time.sleep(seconds)
        took = boot_ns() - at
        found.update({name: round((cpu_ns(pid) - cpu[name]) / took * 100, 3) for name, pid in pids.items()})
        after = Counts(world.server)
        for verb in ("PUT", "GET"):
            found[f"{verb.lower()}s_a_minute"] = round(after.since(before, resource, verb) * 60e9 / took, 1)
        found["watches"] = int(after.watches[resource] - watches)
        found.update(memory_kib(crowd.process.pid))
        found["lost"] = len(crowd.terms()) - groups
    return found


def records(server, name):
    leases = server.request("GET", server.lease_path(), timeout_s=30)["items"]
    return [lease["spec"] for lease in leases if lease["metadata"]["name"].startswith(f"{name}-")]


def wait_until_all_renew(server, name):
    """Only a leader renews, so each term that was lost has then begun anew."""
    settled = datetime.now(UTC) + timedelta(seconds=SETTLE_S)

    def is_renewed(record):
        return record.get("holderIdentity") and datetime.fromisoformat(record["renewTime"]) > settled

    wait_for(lambda: all(map(is_renewed, records(server, name))), "a renewal of each Lease", ALL_LEAD_WITHIN_S, 2)


def lead_slowly(world, kind, groups, late_ms, seconds):
    server, name = world.server, f"slow-{kind}-{groups}"
    with Proxy(server.port) as proxy:
        server.write_kubeconfig(ADMIN, port=proxy.port, token=server.tokens[ADMIN])
        with Crowd(kind, world, name, groups=groups) as crowd:
            wait_for(lambda: len({term.group for term in crowd.terms()}) == groups, f"a leader of each of {groups} groups", ALL_LEAD_WITHIN_S)
            time.sleep(IDLE_CLOSED_S)
            terms, connections = len(crowd.terms()), proxy.next_server
            proxy.late_s[server.port] = late_ms / 1000
            time.sleep(seconds)
            found = {"connections": proxy.next_server - connections}

            proxy.heal()
            wait_until_all_renew(server, name)
            found["lost"] = len(crowd.terms()) - terms

            proxy.late_s[server.port] = late_ms / 1000
            time.sleep(SETTLE_S)
    found["unreleased"] = sum(bool(record.get("holderIdentity")) for record in records(server, name))
    return found


def compare_slow_writes(world, seconds):
    for groups, late_ms in SLOW:
        for kind in (OURS, PEER):
            found = lead_slowly(world, kind, groups, late_ms, seconds)
            print(f"{kind}, {groups} Leases at {late_ms} ms: " + "  ".join(f"{name} {number}" for name, number in found.items()), flush=True)


def a_group(found, one):
    """Adds what each further group has."""
    for name in ("rss_kib", "anonymous_kib"):
        found[f"{name}_a_group"] = round((found[name] - one[name]) / (found["groups"] - 1), 2)
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--json", help="a folder for groups.json; see results.py")
    parser.add_argument("--groups", default="100,1000")
    parser.add_argument("--seconds", type=float, default=20, help="for which costs are counted")
    parser.add_argument("--slow", action="store_true", help="print the results of slow writes instead")
    parser.add_argument("--loads", nargs="+", type=pathlib.Path, metavar="OLD_BUILD", help="compare lost terms with these optimized builds instead")
    parser.add_argument("--rounds", type=int, default=6, help="of each load")
    options = parser.parse_args()
    if options.loads:
        sys.exit(not loads.compare(LOADS, pathlib.Path(options.build).resolve(), options.loads, options.rounds))
    machine, values = results.machine(), {}
    print(f"{machine}; one process leads N groups, a kube-apiserver with etcd beside it")
    with tempfile.TemporaryDirectory(prefix="leasehold-bench-") as folder, RealServer() as server:
        world = World(options.build, server, folder)
        if options.slow:
            compare_slow_writes(world, options.seconds)
            return
        for measure, (lock, resource, kinds) in MEASURES.items():
            values[measure] = {}
            for kind in kinds:
                one = lead(world, kind, lock, resource, 1, 1)
                values[measure][kind] = [a_group(lead(world, kind, lock, resource, int(count), options.seconds), one) for count in options.groups.split(",")]
                for found in values[measure][kind]:
                    print(f"\n{kind}, {lock}: " + "  ".join(f"{name} {number}" for name, number in found.items()), flush=True)
    if options.json:
        results.write(options.json, "groups", values, machine)


if __name__ == "__main__":
    main()
