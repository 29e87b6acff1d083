"""What an election costs while nothing happens: requests and bytes, memory, CPU and wake-ups. Each function gives {measure: {kind: [object]}}.

Workers only wait here, so that their work is nobody's cost. How long a change takes is in measures.py.
"""
import collections
import contextlib
import pathlib
import re
import time

from fleet import PATIENCE_S, ClientGo, Fleet, Ours, OursFast, OursInjected
from support.process import name_of, tree_of, wait_for
from support.proxy import Proxy

REPLICAS = (3, 11, 51)  # three as people run them; a leader with 10 and 50 standbys
SETTLE_S = 10


@contextlib.contextmanager
def audited(server):
    """The server writes every request down; it does not while times are measured."""
    server.audit = True
    server.restart()
    try:
        yield
    finally:
        server.audit = False
        server.restart()


def led_fleet(kind, bench, name, count, **how):
    """A leader, known by the record, and standbys."""
    fleet = Fleet(kind, bench, name, stamps=False, **how)
    fleet.add()
    wait_for(fleet.holder, f"a holder of {fleet.lock}", PATIENCE_S)
    fleet.add(count - 1)
    return fleet


def asked(server):
    """(lock, verb) of each request until now, the oldest first. The log has a watch when it begins and when it ends; the first counts."""
    events = [event for event in server.asked("requests-") if (event["verb"] == "watch") == (event["stage"] == "ResponseStarted")]
    return [(re.search(r"requests-\d+-[a-z-]+", event["requestURI"])[0], event["verb"]) for event in events]


def requests(bench, seconds):
    """What comes to the server in a minute from a leader and its standbys: requests by its audit log, bytes of TCP both ways by a proxy."""
    counted = [*bench.defaults, Ours, OursInjected, OursFast, ClientGo]
    found = {kind.kind: [] for kind in counted}
    with audited(bench.server), contextlib.ExitStack() as ends:
        fleets = []
        for count in REPLICAS:
            for kind in counted:
                proxy = ends.enter_context(Proxy(bench.server.port))
                fleets.append(led_fleet(kind, bench, f"requests-{count}", count, proxy=proxy))
                ends.callback(fleets[-1].close)
        time.sleep(SETTLE_S)
        before, passed = len(asked(bench.server)), [fleet.proxy.passed for fleet in fleets]
        time.sleep(seconds)
        passed = [fleet.proxy.passed - already for fleet, already in zip(fleets, passed)]
        verbs = collections.Counter(asked(bench.server)[before:])
        for fleet, count in zip(fleets, passed):
            mine = {verb: round(number * 60 / seconds, 1) for (lock, verb), number in sorted(verbs.items()) if lock == fleet.lock}
            found[fleet.kind.kind].append({"replicas": len(fleet.candidates), "requests_a_minute": round(sum(mine.values()), 1),
                                           "bytes_a_minute": round(count * 60 / seconds), "by_verb": mine})
    return {"requests": found}


def memory(pids):
    """KiB that a tree of processes keeps in memory, and the part that is no file's. What several of them share, as after a fork, counts once:
    of each piece of a file the most that one of them has, of other pages each one's share. PSS, the kernel's own account, shares files with
    whoever else has them open."""
    files, anonymous, pss = {}, 0, 0
    for pid in pids:
        piece = None
        for line in pathlib.Path(f"/proc/{pid}/smaps").read_text().splitlines():
            name, *values = line.split()
            if not name.endswith(":"):
                piece, rss = (values[3], values[1]), 0  # inode and offset
            elif name == "Rss:":
                rss = int(values[0])
            elif name == "Anonymous:":
                files[piece] = max(files.get(piece, 0), rss - int(values[0]))
        shares = dict(re.findall(r"^(Pss\w*): +(\d+)", pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text(), re.M))
        anonymous, pss = anonymous + int(shares["Pss_Anon"]), pss + int(shares["Pss"])
    return {"resident_kib": sum(files.values()) + anonymous, "anonymous_kib": anonymous, "pss_kib": pss}


def usage(pids):
    """Sums over processes: threads, and until now milliseconds of CPU and voluntary switches."""
    sums = collections.Counter(processes=len(pids))
    for place in [task for pid in pids for task in pathlib.Path(f"/proc/{pid}/task").iterdir()]:
        sums["threads"] += 1
        sums["cpu_ms"] += int((place / "schedstat").read_text().split()[0]) / 1e6
        sums["wakeups"] += int(re.search(r"^voluntary_ctxt_switches:\s*(\d+)", (place / "status").read_text(), re.M)[1])
    return sums


def resources(bench, seconds):
    """Of a leader and of a standby, each with all its processes but the worker."""
    found = {}
    with contextlib.ExitStack() as ends:
        trees = {}
        for kind in bench.programs:
            fleet = led_fleet(kind, bench, "resources", 2)
            ends.callback(fleet.close)
            for role, candidate in zip(("leader", "standby"), fleet.candidates):
                trees[kind.kind, role] = candidate
        time.sleep(SETTLE_S)
        trees = {key: [pid for pid in tree_of(c.process.pid) if name_of(pid) != "sleep"] for key, c in trees.items()}
        before = {key: usage(pids) for key, pids in trees.items()}
        time.sleep(seconds)
        for (kind, role), pids in trees.items():
            sums = usage(pids)
            for name, a_time, factor in (("cpu_ms", "cpu_ms_an_hour", 3600), ("wakeups", "wakeups_a_minute", 60)):
                sums[a_time] = round((sums.pop(name) - before[kind, role][name]) * factor / seconds, 1)
            found.setdefault(kind, []).append({"role": role, **sums, **memory(pids)})
    return {"resources": found}


def binary(bench, *unused):
    """Bytes of the programs without symbols; what they load from the system is not counted."""
    return {"binary": {kind.kind: [{"bytes": path.stat().st_size}] for kind, path in bench.programs.items()}}
