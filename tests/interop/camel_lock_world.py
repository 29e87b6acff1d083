"""What the tests beside Camel's lock share: candidates of both kinds, who worked when, what the lock said.

Two groups live in one ConfigMap. A peer is one process for both; ours is a `leasehold run` for each. Who worked when is computed
from the workers' stamps alone; what the lock said comes from a watch of its own, the witness.
"""
import bisect
import pathlib
import sys
import tempfile
import time
import unittest

from interop.camel_lock_peer import record_of
from interop.camel_lock_servers import OURS, PEER
from interop.realserver import HERE
from interop.stages_world import SECOND, Overlap, Program, Stint, boot_ns, overlaps  # noqa: F401
from interop.witness import Witness
from support import LEASEHOLD, STAMPER
from support.process import wait_for

LOCK, BLUE, GREEN = "leaders", "blue", "green"
GROUPS = (BLUE, GREEN)
LOCKS = "/api/v1/namespaces/default/configmaps"
# Camel's own tests use these.
SETTINGS = {"lease": 5.0, "deadline": 3.0, "retry": 1.0}
LEASE_NS = int(SETTINGS["lease"] * SECOND)
DEADLINE_NS = int(SETTINGS["deadline"] * SECOND)
# A takeover costs at most a lease and a jittered retry; the rest is for a machine that is busy.
TAKEOVER_S = 30.0
FOREIGN = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": LOCK, "labels": {"app": "shop"}, "annotations": {"note": "keep me"}},
    "data": {"leader.pod.red": "r", "leader.timestamp.red": "2017-08-08T14:43:24Z", "colours": "many"},
    "binaryData": {"blob": "AAECAw=="},
}

server = None  # a fixture of each file sets it


def read_lock():
    return server.request("GET", f"{LOCKS}/{LOCK}")


class Contender(Program):
    """One process of either kind; `agent` is what faults know it by."""

    clock_offset = 0.0

    def __init__(self, name, folder, command, groups):
        self.groups = groups
        self.killed = False
        super().__init__(name, folder, command)

    def crash(self):
        self.killed = True
        super().crash()

    def stints(self, group=None):
        groups = [group] if group else self.groups
        return [stint for one in groups if one in self.groups for stint in self.stints_in(one)]

    def works(self, group):
        """It stamped in the last moments."""
        return any(stint.last > boot_ns() - SECOND // 2 for stint in self.stints(group))

    def events(self, group):
        return [event for event in super().events() if event.get("group") == group]


class Peer(Contender):
    """The independent implementation of the original."""

    kind = PEER

    def __init__(self, name, folder, *more, groups=GROUPS, identity=None, clock_offset=0.0):
        self.identity = identity or name
        self.agent = f"peer ({name})"
        self.clock_offset = clock_offset
        stamps = folder / name
        stamps.mkdir(exist_ok=True)
        self.stamps_of = {group: stamps / f"{self.identity}.{group}.stamps" for group in groups}
        command = [sys.executable, HERE / "camel_lock_peer.py", "--kubeconfig", server.kubeconfig(self.kind), "--pod-name", self.identity]
        command += ["--configmap", LOCK, "--user-agent", self.agent, "--stamps-dir", stamps, "--clock-offset", clock_offset]
        command += ["--lease-duration", SETTINGS["lease"], "--renew-deadline", SETTINGS["deadline"], "--retry-period", SETTINGS["retry"]]
        command += ["--retry-on-error-interval", 1, *more]
        super().__init__(name, folder, command + [part for group in groups for part in ("--group", group)], groups)
        self.events_path = self.out_path

    def stints_in(self, group):
        """One for each time it said it started."""
        starts = [e["boottime_ns"] for e in self.events(group) if e["event"] == "started_leading"]
        times = {}
        for at, _ in self.stamps(self.stamps_of[group]):
            times.setdefault(bisect.bisect_right(starts, at), []).append(at)
        return [Stint(self, f"{self.name}/{group}#{term}", t) for term, t in times.items()]

    def told(self, group):
        """Who leads, as it was told last."""
        return next((e["holder"] for e in reversed(self.events(group)) if e["event"] == "new_leader"), None)


class Ours(Contender):
    """One group of ours, with a worker."""

    kind = OURS
    settings = {"lease-duration": "5s", "renew-deadline": "3s", "retry-period": "1s", "peer-lease": "5s", "foreign-lease": "5s"}

    def __init__(self, identity, folder, group, **other):
        name = f"{identity}.{group}"
        self.identity = identity
        self.agent = f"ours ({name})"
        command = [LEASEHOLD, "run", group, "--lock", "configmap", "--lock-name", LOCK, "--kubeconfig", server.kubeconfig(self.kind)]
        command += ["--identity", identity, "--user-agent", self.agent]
        for option, value in {**self.settings, **other}.items():
            command += [f"--{option.replace('_', '-')}", value]
        command += ["-o", "json", "--events", folder / f"{name}.events", "--", STAMPER, folder / f"{name}.stamps"]
        super().__init__(name, folder, command, (group,))

    def stints_in(self, group):
        """One for each process of the worker."""
        times = {}
        for at, pid in self.stamps():
            times.setdefault(pid, []).append(at)
        return [Stint(self, f"{self.name}#{pid}", t) for pid, t in times.items()]

    def told(self, group):
        return next((e["holder"] for e in reversed(self.events(group)) if e["event"] in ("new_leader", "started_leading")), None)


class Versions(Witness):
    """Of the lock, from before the first candidate: each with the time at which it was seen."""

    def __init__(self):
        self.seen = []  # (boot_ns, wall seconds, object)
        super().__init__(server, LOCKS)

    def take(self, lock):
        if lock["metadata"]["name"] == LOCK:
            self.seen.append((boot_ns(), time.time(), lock))

    def takeovers(self, group):
        """Each change of the holder: (record before, holder after, wall seconds, boot_ns); a released record has no holder.

        Two writes of ours within a second put the timestamp ahead of the clock. That lease counts from when the record was first seen."""
        found, before, first_seen = [], None, {}
        for at, wall, lock in list(self.seen):
            record = record_of(lock, group)
            if record.renewed is not None:
                record = record._replace(renewed=min(record.renewed, first_seen.setdefault(record, wall)))
            if before and before.holder and record.holder and record.holder != before.holder:
                found.append((before, record.holder, wall, at))
            before = record
        return found

    def renewed(self, group, holder, until):
        """The last stamp of that holder which was seen before that boot time; None: there was none."""
        records = (record_of(lock, group) for at, _, lock in list(self.seen) if at <= until)
        return max((record.renewed for record in records if record.holder == holder), default=None)


class Stage(unittest.TestCase):
    """A lock with other people's content, and candidates for two groups in it."""

    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{self._testMethodName}-", dir=server.folder))
        self.candidates = []
        server.request("POST", LOCKS, FOREIGN)
        self.witness = Versions()

    def tearDown(self):
        server.heal()
        late = []
        for candidate in self.candidates:
            candidate.thaw()
            if candidate.alive():
                candidate.terminate()
        for candidate in self.candidates:
            try:
                candidate.wait(30)
            except TimeoutError as error:
                late.append(str(error))
                candidate.crash()
        lock = read_lock()
        self.witness.ended = True
        server.request("DELETE", f"{LOCKS}/{LOCK}")
        self.assertEqual(late, [])
        self.judge(lock)

    def judge(self, lock):
        """After everybody has ended."""
        self.assertEqual({k: lock["data"][k] for k in FOREIGN["data"]}, FOREIGN["data"], "other keys must survive")
        self.assertEqual(lock.get("binaryData"), FOREIGN["binaryData"])
        self.assertEqual(lock["metadata"]["annotations"]["note"], "keep me")
        self.assertEqual(lock["metadata"]["labels"], FOREIGN["metadata"]["labels"], "labels are set on creation only")

    def start(self, *candidates):
        self.candidates += candidates
        return candidates if len(candidates) > 1 else candidates[0]

    def peer(self, name, *more, **how):
        return self.start(Peer(name, self.folder, *more, **how))

    def stints(self, group):
        return [stint for candidate in self.candidates for stint in candidate.stints(group)]

    def overlaps(self, group):
        return overlaps(self.stints(group))

    def wait_stint(self, group, after, among=None):
        """The first stint in the group that begins after that time, of one of those."""

        def begun():
            stints = [s for c in among or self.candidates for s in c.stints(group) if s.first > after]
            return min(stints, key=lambda s: s.first, default=None)

        return wait_for(begun, f"one of {among or self.candidates} at work for {group}", TAKEOVER_S)

    def wait_told(self, group, candidates):
        """All of them agree on one holder; gives its name."""

        def agreed():
            told = {candidate.told(group) for candidate in candidates}
            return told.pop() if len(told) == 1 else None

        return wait_for(agreed, lambda: f"agreement on {group}: {[(c.name, c.told(group)) for c in candidates]}", TAKEOVER_S)

    def record(self, group):
        return record_of(read_lock(), group)

    def boot_of(self, wall):
        """Boot time of a wall time."""
        return int(wall * SECOND) - (time.time_ns() - boot_ns())
