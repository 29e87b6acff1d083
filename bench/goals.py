#!/usr/bin/env python3
"""What the benchmarks found beside the goals: ours, the peer's, their ratio, and whether the goal is met or by how much it is missed.

    tests/python bench/goals.py JSON-FOLDER

The folder is as results.py describes it. A goal whose measures are not there was not measured; nothing fails here.
"""
import collections
import statistics
import sys

import results

OURS, STATIC, PEER = "leasehold", "leasehold-static", "client-go"
PAUSING, RELEASED, LIBRARY = "leasehold-pausing", "leasehold-released", "library-released"
FAST = "leasehold-fast"
NOT_MEASURED = "not measured"

# ours, peer: functions of all values; most: the most that ours may be, a function of all values and the peer's.
Goal = collections.namedtuple("Goal", "sentence unit ours peer most")


def median(measure, kind):
    return lambda values: statistics.median(values[measure][kind])


def worst(measure, kind):
    return lambda values: max(values[measure][kind])


def field(measure, kind, name, **which):
    """Of the object that has these fields."""
    return lambda values: next(one[name] for one in values[measure][kind] if which.items() <= one.items())


def over_rounds(summary, measure, kind, name):
    """The median or the maximum of a field."""
    return lambda values: summary(one[name] for one in values[measure][kind])


def share(part):
    return lambda values, peer: peer / part


def at_most(limit):
    return lambda values, peer: limit


def puts(count, more_ms, measure):
    """The time of so many PUTs, and a little."""
    return lambda values, peer: count * statistics.median(values[measure]["kube-apiserver"]) + more_ms


def fault(kind, name, most_s):
    """A row of faults.py."""
    return Goal(f"{name}: {kind}, p50", "s", *(field("faults", one, "median_s", fault=name) for one in (kind, PEER)), at_most(most_s))


NO_GAP_S = 0.1  # a worker's stamps are always some milliseconds apart
FAULTS = [
    fault(FAST, "the leader dies", 5),
    fault(FAST, "the leader dies while answers take 2.5 s", 15),
    fault(FAST, "API server or etcd hangs for 12 s", NO_GAP_S),
    fault(FAST, "the leader's packets are dropped for 30 s", NO_GAP_S),
    fault(FAST, "answers to the leader vanish for 30 s", NO_GAP_S),
    fault(FAST, "etcd away for 12 s", NO_GAP_S),
    fault(FAST, "API server away for 30 s: after its return", NO_GAP_S),
    fault(OURS, "API server away for 30 s: after its return", 0.2),
]
PLANE_FAULTS = ("an etcd member and its API server are isolated for 30 s", "etcd's leader dies, and returns after 30 s",
                "a rolling restart of all members and API servers", "one API server answers 500 for 30 s")
PLANES = [
    *(Goal(f"{name}: {kind}, at worst", "s", *(field("planes", one, "longest_s", fault=name) for one in (kind, PEER)), at_most(NO_GAP_S))
      for name in PLANE_FAULTS for kind in (OURS, FAST)),
    *(Goal(f"faults of a control plane: two workers, {kind}", "s", *(over_rounds(max, "planes", one, "two_workers_s") for one in (kind, PEER)), at_most(0))
      for kind in (OURS, FAST)),
]
# Of events.py.
EVENTS = [
    Goal("API server away for 30 s: until work after its return, at worst", "ms", worst("event_outage", PAUSING), worst("event_outage", PEER), at_most(1000)),
    Goal("... by another worker than before", "%", *(field("event_outage_worker", kind, "another_percent") for kind in (PAUSING, PEER)), at_most(5)),
    Goal("out of memory: without work, at worst", "ms", worst("event_crash", RELEASED), worst("event_crash", PEER), at_most(1000)),
    Goal("segfault of a program with the library: without work, at worst", "ms", worst("event_crash", LIBRARY), worst("event_crash", PEER), at_most(1000)),
    Goal("handover, p50: 2 PUTs and 3 ms", "ms", median("event_handover", OURS), median("event_handover", PEER), puts(2, 3, "event_put_idle")),
]
# Of tests/node/table.py. The Service reaches a new leader after one period of its readiness probe, and kube-proxy changes its rules once a second.
# Recreate is the plain Deployment's way to a rollout without two copies.
ROLLOUT, RECREATED = (over_rounds(statistics.median, "service_rollout", kind, "failed_s") for kind in (OURS, "recreate"))
SERVICE = [
    Goal("rollout behind a Service: failed requests for 2 s, p50", "s", ROLLOUT, None, at_most(2)),
    Goal("... and no longer than with Recreate", "s", ROLLOUT, None, lambda values, peer: RECREATED(values)),
    Goal("... with two copies, at worst", "s", over_rounds(max, "service_rollout", OURS, "two_copies_s"), None, at_most(0)),
]
GOALS = [
    *SERVICE,
    *EVENTS,
    *FAULTS,
    *PLANES,
    Goal("planned handover, p50: 100 times faster", "ms", median("handover", OURS), median("handover", PEER), share(100)),
    Goal("planned handover, p50: 3 PUTs and 5 ms", "ms", median("handover", OURS), None, puts(3, 5, "put_idle")),
    Goal("... with PUTs back to back, which no elector sends", "ms", median("handover", OURS), None, puts(3, 5, "put")),
    Goal("crash: 50 ms after the end of the lease, at worst", "ms", worst("crash_late", OURS), worst("crash_late", PEER), at_most(50)),
    Goal("leader frozen beyond its lease: two at work, at worst", "ms", worst("freeze", OURS), worst("freeze", PEER), at_most(0)),
    Goal("connection hangs at a random moment: two at work", "ms", worst("hang", OURS), worst("hang", PEER), at_most(0)),
    Goal("connection hangs with the next request: two at work", "ms", worst("hang_request", OURS), worst("hang_request", PEER), at_most(0)),
    Goal("API server away for 12 s: work after its return, at worst", "ms", worst("outage", OURS), worst("outage", PEER), at_most(1000)),
    Goal("three replicas: half of the requests", "", *(field("requests", kind, "requests_a_minute", replicas=3) for kind in (OURS, PEER)), share(2)),
    Goal("anonymous memory of the leader: a third", "KiB", *(field("resources", kind, "anonymous_kib", role="leader") for kind in (OURS, PEER)), share(3)),
    Goal("resident memory of the leader: half", "KiB", *(field("resources", kind, "resident_kib", role="leader") for kind in (OURS, PEER)), share(2)),
    Goal("start to work, p50: faster", "ms", median("start", OURS), median("start", PEER), share(1)),
    Goal("start to work, p50, static build: a third", "ms", median("start", STATIC), median("start", PEER), share(3)),
    Goal("1,000 groups, configmap: PUTs a minute", "", field("groups_configmap", OURS, "puts_a_minute", groups=1000), None, at_most(30)),
    Goal("1,000 groups, configmap: 1 % of a core", "%", field("groups_configmap", OURS, "cpu_percent", groups=1000), None, at_most(1)),
    Goal("1,000 groups, configmap: 2 KiB a group", "KiB", field("groups_configmap", OURS, "rss_kib_a_group", groups=1000), None, at_most(2)),
    Goal("1,000 groups, lease: one watch", "", field("groups_lease", OURS, "watches", groups=1000), None, at_most(1)),
    Goal("1,000 groups, lease: a third of the CPU", "%", *(field("groups_lease", kind, "cpu_percent", groups=1000) for kind in (OURS, PEER)), share(3)),
]


def judge(goal, values):
    """(ours, peer, ratio, verdict) as text."""
    try:
        ours, peer = goal.ours(values), goal.peer and goal.peer(values)
        most = goal.most(values, peer)
    except (KeyError, StopIteration):
        return "-", "-", "-", NOT_MEASURED
    told = lambda value: "-" if value is None else f"{value:,.{0 if value >= 100 else 1}f} {goal.unit}".strip()
    ratio = f"{ours / peer:.3g}" if peer else "-"
    return told(ours), told(peer), ratio, "met" if ours <= most else f"MISSED by {told(ours - most)}, {told(most)} at most"


def rows_of(values, wanted=GOALS):
    """The table of goals, its head first. Goals that were not measured are only counted, in the last row."""
    judged = [(goal.sentence, *judge(goal, values)) for goal in wanted]
    rows = [row for row in judged if row[-1] != NOT_MEASURED]
    if len(rows) < len(judged):
        rows.append((f"{len(judged) - len(rows)} of {len(judged)} goals", "-", "-", "-", NOT_MEASURED))
    return [("goal", "ours", PEER, "ratio", ""), *rows]


def show(wanted, values):
    rows = rows_of(values, wanted)
    widths = [max(map(len, column)) for column in zip(*rows)]
    for row in rows:
        print("  ".join(text.ljust(width) for text, width in zip(row, widths)).rstrip())


def main(folder):
    show(GOALS, results.read(folder))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
