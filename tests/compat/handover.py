#!/usr/bin/env python3
"""The old version and today's campaign for one lock, as during an upgrade: each takes over from the other, in both dialects, whatever
ends the term, and two workers never live at once.

Usage: handover.py BUILD OLD [WORD...]    the cases whose names hold one of the words; BUILD has today's version, OLD is build_old.sh's folder
"""
import concurrent.futures
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Callable

from support.overlap import Stamps, boottime, overlap
from support.process import kill_at_one_blow, name_of, signal_all, tree_of, wait_for
from world import ROOT, Started, Version, World, versions, world

LOCKS = ("lease", "configmap")
# A lease that nobody here waits out: whoever leads within PATIENCE_S has understood the other version's record.
LONG = ("--lease-duration", "10m", "--renew-deadline", "5m", "--renew-interval", "1s", "--retry-period", "1s")
SHORT = ("--lease-duration", "5s", "--renew-deadline", "3s", "--renew-interval", "1s", "--retry-period", "1s")
# Most of the time is spent waiting.
AT_ONCE = 8


class Candidate(Started):
    """`leasehold run` of one version, with a worker that stamps a file while it lives."""

    def __init__(self, w: World, version: Version, stamper: pathlib.Path, lock: str, settings: tuple[str, ...], *more: str, script: str = "") -> None:
        self.version, self.identity = version, version.name
        self.stretches = Stamps(w.folder / f"{self.identity}.stamps")
        worker = ("sh", "-c", f"{script} exec {stamper} {self.stretches.path}") if script else (stamper, self.stretches.path)
        command = (version.leasehold, "run", "g", "--identity", self.identity, "--lock", lock, *settings, *more, "--", *worker)
        super().__init__(w, self.identity, command, stderr=w.log)

    def workers(self) -> int:
        return len(self.stretches.read())

    def works(self, count: int = 1) -> None:
        wait_for(lambda: self.workers() >= count, f"worker {count} of the {self.version.name} version")


class Case:
    """A leader of one version, and a standby of the other."""

    def __init__(self, w: World, stamper: pathlib.Path, lock: str, first: Version, second: Version) -> None:
        self.w, self.stamper, self.lock, self.first, self.second = w, stamper, lock, first, second
        self.stood: list[Candidate] = []
        self.todays: tuple[str, ...] = ()  # more flags for today's version

    def stands(self, version: Version, settings: tuple[str, ...], *more: str, script: str = "") -> Candidate:
        todays = self.todays if version.source == ROOT else ()
        candidate = Candidate(self.w, version, self.stamper, self.lock, settings, *todays, *more, script=script)
        self.stood.append(candidate)
        return candidate

    def pair(self, settings: tuple[str, ...], *more: str, script: str = "", of_standby: tuple[str, ...] = ()) -> tuple[Candidate, Candidate]:
        """`more` and `script` are for both."""
        leader = self.stands(self.first, settings, *more, script=script.format(self.first.leasehold))
        leader.works()
        events = self.w.folder / f"{self.second.name}.events"
        standby = self.stands(self.second, settings, *more, *of_standby, "--events", str(events), "-o", "json", script=script.format(self.second.leasehold))
        standby.sees("new_leader")
        return leader, standby

    def never_two(self) -> None:
        stretches = [(first, last) for candidate in self.stood for _, first, last, _ in candidate.stretches.read()]
        assert len(stretches) >= 2, "one worker proves nothing"
        assert overlap(stretches) == 0.0, f"two workers lived at once for {overlap(stretches):.3f} s"


def stopped(case: Case) -> None:
    """TERM ends the leader; its release counts at once."""
    leader, standby = case.pair(LONG)
    leader.process.send_signal(signal.SIGTERM)
    standby.works()
    assert leader.process.wait(30) in (0, 128 + signal.SIGTERM)


def resigned(case: Case) -> None:
    """The other version's command asks the leader, and the leader that follows is asked by the first one's."""
    # After a resignation, a candidate stays away for its retry period. The first leader must be back long before the second.
    leader, standby = case.pair(LONG, of_standby=("--retry-period", "30s"))
    for asks, old_leader, new_leader in ((case.second, leader, standby), (case.first, standby, leader)):
        workers = new_leader.workers()
        answer = case.w.run(asks.leasehold, "resign", "g", "--lock", case.lock)
        assert (answer.returncode, answer.stdout) == (0, new_leader.identity + "\n"), f"resign by the {asks.name} version: {answer}"
        new_leader.works(workers + 1)


def transferred(case: Case) -> None:
    """As resigned, by name; each identity is a Pod that runs."""
    for name in (case.first.name, case.second.name):
        case.w.put_pod(name)
    leader, standby = case.pair(LONG)
    for asks, new_leader in ((case.second, standby), (case.first, leader)):
        workers = new_leader.workers()
        answer = case.w.run(asks.leasehold, "transfer", "g", "--lock", case.lock, "--to", new_leader.identity)
        assert (answer.returncode, answer.stdout) == (0, new_leader.identity + "\n"), f"transfer by the {asks.name} version: {answer}"
        new_leader.works(workers + 1)


def frozen(case: Case, with_worker: bool) -> None:
    """All of the leader's own processes stand still for longer than the lease, and then go on."""
    leader, standby = case.pair(SHORT)
    tree = tree_of(leader.process.pid)
    assert len(tree) >= 3, f"a leader with its worker has more processes than {tree}"
    still = tree if with_worker else [pid for pid in tree if name_of(pid) != case.stamper.name[:15]]
    signal_all(still, signal.SIGSTOP)
    standby.works()
    time.sleep(1)  # for a worker that is not dead to show itself
    signal_all(still, signal.SIGCONT)
    time.sleep(1)  # the same once its keeper runs again
    assert standby.process.poll() is None


def frozen_beside_its_worker(case: Case) -> None:
    frozen(case, with_worker=False)


def frozen_with_its_worker(case: Case) -> None:
    frozen(case, with_worker=True)


def replaced(case: Case) -> None:
    """One version is killed, and the other starts in its place: the local lock says that the first one's lease need not be waited for."""
    lock = ("--local-lock", str(case.w.folder / "local.lock"))
    leader = case.stands(case.first, LONG, *lock)
    leader.works()
    wait_for(lambda: "token" in str(case.w.request("GET", path_of(case.lock))), "the first renewal")
    kill_at_one_blow(leader.process.pid)
    leader.process.wait()
    case.stands(case.second, LONG, *lock).works()


def with_a_slot(case: Case) -> None:
    """Today's candidate has --slots 1. The old one runs without slots, and takes the place of slot 0."""
    case.todays = ("--slots", "1")
    leader, standby = case.pair(LONG)
    time.sleep(1)  # for a second worker to show itself
    leader.process.send_signal(signal.SIGTERM)
    standby.works()


def warm(case: Case) -> None:
    """The standby has prepared itself; its program is the same process before and after its turn."""
    leader, standby = case.pair(LONG, "--warm", script="{} wait-turn >/dev/null || exit 9; unset LEASEHOLD_TURN_FD;")
    leader.process.send_signal(signal.SIGTERM)
    standby.works()


def checked(case: Case) -> None:
    """The leader's check begins to fail."""
    sick = case.w.folder / "sick"
    leader, standby = case.pair(LONG, "--check", f"test ! -e {sick}-$LEASEHOLD_WORKER", "--check-interval", "200ms")
    (case.w.folder / "sick-running").touch()
    standby.works()


def paused(case: Case) -> None:
    """An outage that is longer than the lease; then one of the two works."""
    leader, standby = case.pair(SHORT, "--on-outage=pause")
    case.w.request("POST", "/leasehold/faults", {"action": "refuse", "code": 503})
    time.sleep(7)
    frozen = leader.stretches.read()[-1][2]
    case.w.request("DELETE", "/leasehold/faults")
    wait_for(lambda: standby.workers() or leader.stretches.read()[-1][2] > frozen, "work after the outage")
    leader.process.send_signal(signal.SIGTERM)
    standby.works()


def released(case: Case) -> None:
    """The leader is killed, and the other version's `release` ends its lease."""
    local = ("--local-lock", str(case.w.folder / "local.lock"))
    leader = case.stands(case.first, LONG, *local)
    leader.works()
    standby = case.stands(case.second, LONG)
    wait_for(lambda: "token" in str(case.w.request("GET", path_of(case.lock))), "the first renewal")
    kill_at_one_blow(leader.process.pid)
    leader.process.wait()
    answer = case.w.run(case.second.leasehold, "release", "g", "--lock", case.lock, *local, "--children-hold-lock")
    assert answer.returncode == 0, f"release: {answer}"
    standby.works()


def slots(case: Case) -> None:
    """Two slots and a candidate more: each slot has one worker at a time, also when an owner leaves."""
    def candidate(version: Version, name: str) -> subprocess.Popen[bytes]:
        return case.w.spawn(version.leasehold, "run", "g", "--slots", "2", "--identity", name, "--lock", case.lock, *LONG, "--",
                            "sh", "-c", f"exec {case.stamper} {case.w.folder}/$LEASEHOLD_SLOT.slot")
    stamps = [Stamps(case.w.folder / f"{slot}.slot") for slot in range(2)]
    first = candidate(case.first, "a")
    wait_for(lambda: any(s.read() for s in stamps), "the first worker")
    candidate(case.second, "b")
    wait_for(lambda: all(s.read() for s in stamps), "one worker in each slot")
    candidate(case.second, "c")
    first.send_signal(signal.SIGTERM)
    wait_for(lambda: sum(len(s.read()) for s in stamps) == 3, "the next owner")
    time.sleep(1)  # for a worker too many to show itself
    both = sum(overlap([(begin, end) for _, begin, end, _ in s.read()]) for s in stamps)
    assert both == 0.0 and sum(len(s.read()) for s in stamps) == 3, f"two workers had one slot for {both:.3f} s"


def outlived(case: Case) -> None:
    """The standby is the heir: by its promises the worker outlives an outage, and it follows a dead leader before the long lease is over."""
    key, path = case.w.folder / "key", path_of(case.lock)
    key.write_text("0123456789abcdef")
    case.w.request("POST", path.removesuffix("/g"), {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "g"}})
    leader, standby = case.pair(SHORT, "--outlive", "10m", "--outlive-key-file", str(key))
    wait_for(lambda: f'"{standby.identity}"' in case.w.request("GET", path)["metadata"]["annotations"].get("leasehold.dev/address", ""), "an heir")
    time.sleep(2)  # for its first promise
    case.w.request("POST", "/leasehold/faults", {"action": "refuse", "code": 503})
    lease_ends = boottime() + 5
    wait_for(lambda: leader.stretches.read()[-1][2] > lease_ends, "work beyond the short lease")
    case.w.request("DELETE", "/leasehold/faults")
    kill_at_one_blow(leader.process.pid)
    standby.works()


def withdrawn(case: Case) -> None:
    """Leader and heir are killed. Today's `release` withdraws the heir by its local lock, so a new candidate needs only the short lease."""
    key, path, local = case.w.folder / "key", path_of(case.lock), ("--local-lock", str(case.w.folder / "local.lock"))
    key.write_text("0123456789abcdef")
    outlive = (*SHORT, "--outlive", "10m", "--outlive-key-file", str(key))
    today = case.first if case.first.source == ROOT else case.second
    case.w.request("POST", path.removesuffix("/g"), {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "g", "labels": {"app": "g"}}})
    leader = case.stands(case.first, outlive)
    leader.works()
    heir = case.stands(case.second, outlive, *local)
    wait_for(lambda: case.w.request("GET", path)["spec"]["leaseDurationSeconds"] >= 600, "an heir")
    for candidate in (leader, heir):
        kill_at_one_blow(candidate.process.pid)
        candidate.process.wait()
    wait_for(lambda: case.w.run(today.leasehold, "release", "g", *local, "--children-hold-lock").returncode == 0, "the withdrawal")
    same = leader if today is case.first else heir  # the new candidate writes into the same file of stamps
    workers = same.workers()
    Candidate(case.w, today, case.stamper, case.lock, outlive).works(workers + 1)


def ahead(case: Case) -> None:
    """The times in the Lease are an hour ahead. A standby that took a renewal or the release for a restore would wait for the long lease."""
    path, stamp = path_of(case.lock), time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() + 3600))
    released = {"holderIdentity": "", "leaseDurationSeconds": 1, "acquireTime": stamp, "renewTime": stamp}
    case.w.request("POST", path.removesuffix("/g"), {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "g"}, "spec": released})
    times = [stamp]

    def has_new_time() -> bool:
        times.append(case.w.request("GET", path)["spec"]["renewTime"])
        return times[-1] != times[-2]

    leader, standby = case.pair(LONG)
    for _ in range(4):
        wait_for(has_new_time, "a renewal")
    leader.process.send_signal(signal.SIGTERM)
    standby.works()
    for _ in range(3):
        wait_for(has_new_time, "a renewal of the next leader")
    assert times == sorted(times), f"the times went back: {times}"
    assert (leader.workers(), standby.workers()) == (1, 1), "a worker was restarted"


def path_of(lock: str) -> str:
    return "/apis/coordination.k8s.io/v1/namespaces/default/leases/g" if lock == "lease" else "/api/v1/namespaces/default/configmaps/leaders"


CASES: tuple[Callable[[Case], None], ...] = (outlived, withdrawn, frozen_beside_its_worker, frozen_with_its_worker, stopped, resigned, transferred,
                                             replaced, with_a_slot, ahead, warm, checked, paused, released, slots)


def play(name: str, scene: Callable[[Case], None], stamper: pathlib.Path, lock: str, first: Version, second: Version) -> str | None:
    """Returns what went wrong."""
    try:
        with world(second) as w:
            case = Case(w, stamper, lock, first, second)
            scene(case)
            if case.stood:
                case.never_two()
    except Exception as error:  # each case tells its own
        return f"{name}: {error}"
    return None


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    begin = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        plays = []
        for scene in CASES:
            for lock in LOCKS if scene not in (paused, outlived, withdrawn, ahead) else ("lease",):  # a ConfigMap does not allow these
                for first, second in ((old, new), (new, old)):
                    name = f"{scene.__name__}, {lock}, from {first.name} to {second.name}"
                    if not sys.argv[3:] or any(word in name for word in sys.argv[3:]):
                        plays.append(pool.submit(play, name, scene, new.build / "stamper", lock, first, second))
        failures = [failure for failure in (future.result() for future in plays) if failure]
    for failure in failures:
        print(f"handover: {failure}")
    print(f"handover: {len(plays) - len(failures)} of {len(plays)} between the versions are good ({time.monotonic() - begin:.0f} s)")
    return 1 if failures or not plays else 0


if __name__ == "__main__":
    sys.exit(main())
