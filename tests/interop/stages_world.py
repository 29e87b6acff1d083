"""What the tests on the real server share: candidates with workers that stamp, who worked when, and a fixture.

Every candidate's worker appends the boot time to a file every few milliseconds while it lives. From those files alone is
computed when two worked at once. The fixtures of conftest.py set `server`.
"""
import bisect
import collections
import datetime
import os
import pathlib
import tempfile
import time
import unittest

from interop.realserver import NAMESPACE, RESTRICTED
from support import LEASEHOLD, STAMPER
from support.candidate import Candidate
from support.overlap import overlapping
from support.process import die_with_parent, tree_of, wait_for

LOCK = "reports"
# What candidates stand for and as whom: a group of this name in a lock of this name, of the dialect `lease` or `configmap`.
Lock = collections.namedtuple("Lock", "name dialect user")
REPORTS = Lock(LOCK, "lease", RESTRICTED)
SECOND = 1_000_000_000
# Short, but with room for rule 'dead before expiry': kill_at is 3.42 s after the send, so work has 0.92 s to stop.
SHORT = {"lease": 4.0, "deadline": 2.5, "retry": 0.5}
# As short for both dialects: stamps in a ConfigMap are whole seconds.
WHOLE = {"lease": 5.0, "deadline": 3.0, "retry": 1.0}
# Room for a restart of the API server within the deadline.
LONG = {"lease": 20.0, "deadline": 17.0, "retry": 1.0}
RATE_ERROR, KILL_MARGIN_S = 0.01, 0.5
SLACK_NS = 20_000_000  # between a record's wall clock and the boot clock

server = None


def account(dialect, name, less=None):
    """A lock of that name, with an account that has what deploy/ grants for it, less one verb."""
    server.account(name, {"lease": "rbac.yaml", "configmap": "rbac-configmap.yaml"}[dialect], less=less)
    return Lock(name, dialect, name)


def boot_ns():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def kill_after_ns(settings):
    """From the send of the last acknowledged write until no work lives (rule 'dead before expiry')."""
    return int((settings["lease"] * (1 - RATE_ERROR) / (1 + RATE_ERROR) - KILL_MARGIN_S) * SECOND)


def note(what, ns):
    print(f"{what}: {ns / 1e6:.1f} ms")


# ---- processes ------------------------------------------------------------------------------------------------------


def connected_to(pids, port):
    """True when one of the processes has an established TCP connection to the port."""
    inodes = set()
    for table in ("/proc/net/tcp", "/proc/net/tcp6"):
        for line in pathlib.Path(table).read_text().splitlines()[1:]:
            fields = line.split()
            if fields[3] == "01" and int(fields[2].rsplit(":", 1)[1], 16) == port:
                inodes.add(f"socket:[{fields[9]}]")
    for pid in pids:
        folder = pathlib.Path("/proc", str(pid), "fd")
        try:
            for descriptor in os.listdir(folder):
                if os.readlink(folder / descriptor) in inodes:
                    return True
        except OSError:
            continue
    return False


class Program(Candidate):
    """A candidate in a session of its own, which does not outlive the tests."""

    lock = REPORTS

    def __init__(self, name, folder, command):
        super().__init__(name, folder, command, preexec_fn=die_with_parent, start_new_session=True)

    def connected(self):
        return connected_to(tree_of(self.process.pid), server.port)

    def wait(self, timeout_s=10):
        return super().wait(timeout_s)

    def stints(self):
        """What it worked: nothing, where there is no worker."""
        return []

    def tell(self):
        return f"{super().tell()}\n    stints {[(s.owner, s.first, s.last) for s in self.stints()]}"


def standing(command, name, settings, lock):
    """The words with which ours stand for a lock."""
    words = [LEASEHOLD, command, lock.name, "--kubeconfig", server.kubeconfig(lock.user), "-n", NAMESPACE]
    words += ["--lock", lock.dialect, "--lock-name", lock.name, "--identity", name]
    for option, key in (("--lease-duration", "lease"), ("--renew-deadline", "deadline"), ("--retry-period", "retry")):
        words += [option, f"{settings[key] * 1000:.0f}ms"]
    return words


class Ours(Program):
    kind = "ours"

    def __init__(self, name, folder, settings, lock=REPORTS, *more):
        self.lock = lock
        command = standing("run", name, settings, lock) + ["--events", folder / f"{name}.events", *more, "--", STAMPER, folder / f"{name}.stamps"]
        super().__init__(name, folder, command)

    def stints(self):
        """One for each process of the worker: whatever it did in between, it could work from its first stamp to its last."""
        times = {}
        for at, pid in self.stamps():
            times.setdefault(pid, []).append(at)
        return [Stint(self, f"{self.name}#{pid}", t) for pid, t in times.items()]


class ClientGo(Program):
    kind = "client-go"

    def __init__(self, name, folder, settings):
        command = [server.programs / "elector", "-kubeconfig", server.kubeconfig(RESTRICTED), "-namespace", NAMESPACE, "-lease", LOCK, "-identity", name]
        for option, key in (("-lease-duration", "lease"), ("-renew-deadline", "deadline"), ("-retry-period", "retry")):
            command += [option, f"{settings[key] * 1000:.0f}ms"]
        command += ["-release-on-cancel", "-stamps", folder / f"{name}.stamps"]
        super().__init__(name, folder, command)
        self.events_path = self.out_path

    def stints(self):
        """One for each time it said it started, in its only process."""
        starts = [e["boottime_ns"] for e in self.events() if e["event"] == "started"]
        times = {}
        for at, _ in self.stamps():
            times.setdefault(bisect.bisect_right(starts, at), []).append(at)
        return [Stint(self, f"{self.name}#{term}", t) for term, t in times.items()]


class Stint:
    """One uninterrupted piece of somebody's work, by its stamps."""

    def __init__(self, candidate, owner, times):
        self.candidate, self.owner, self.times = candidate, owner, times
        self.first, self.last = min(times), max(times)


class Overlap:
    """Two worked at once; `older` had begun first."""

    def __init__(self, older, newer):
        self.older, self.newer = older, newer
        self.ns = min(older.last, newer.last) - newer.first

    def __repr__(self):
        return f"{self.older.owner} still worked {self.ns / 1e6:.3f} ms after {self.newer.owner} had begun"


def overlaps(stints):
    """Of work for the same lock."""
    pairs = overlapping(stints, lambda stint: (stint.first, stint.last))
    return [Overlap(older, newer) for older, newer in pairs if newer.candidate.lock == older.candidate.lock]


# ---- the fixture ----------------------------------------------------------------------------------------------------


class Stage(unittest.TestCase):
    """A stage has candidates; when it is over, nobody may have worked beside another."""

    settings = SHORT

    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{self._testMethodName}-", dir=server.folder))
        self.candidates = []

    def tearDown(self):
        if server.frozen:
            server.thaw()
        for candidate in self.candidates:
            candidate.thaw()
            if candidate.alive():
                candidate.terminate()
        late = []
        for candidate in self.candidates:
            try:
                candidate.wait()
            except TimeoutError as error:
                late.append(str(error))
                candidate.crash()
        server.delete_lease(LOCK)
        bad = [o for o in overlaps(self.stints()) if not self.excused(o)]
        self.assertEqual(bad, [], "two worked at once")
        self.assertEqual(late, [])

    def excused(self, overlap):
        """Overlaps that are not Leasehold's doing; a stage that provokes one says which."""
        return False

    def start(self, kind, *names, more=()):
        started = [kind(name, self.folder, self.settings, *more) for name in names]
        self.candidates += started
        return started

    def stints(self):
        return [stint for candidate in self.candidates for stint in candidate.stints()]

    def wait_stint(self, after, among=None, timeout_s=None):
        """The first stint that begins after that time, of one of those."""

        def begun():
            stints = [s for c in among or self.candidates for s in c.stints() if s.first > after]
            return min(stints, key=lambda s: s.first, default=None)

        names = among or self.candidates
        return wait_for(begun, f"one of {names} at work", timeout_s or 3 * self.settings["lease"])

    def wait_connected(self, candidates):
        for candidate in candidates:
            wait_for(candidate.connected, f"{candidate} connected", 15)

    def wait_time(self, until):
        wait_for(lambda: boot_ns() > until, "the clock", 60)

    def wait_renewed(self, name, after, timeout_s=None):
        """The record's holder renewed after that boot time."""

        def renewed():
            lease = server.lease(LOCK)
            return lease and lease["spec"].get("holderIdentity") == name and self.renewed_at(lease) > after

        wait_for(renewed, f"a renewal by {name}", timeout_s or 2 * self.settings["lease"])

    def leader(self):
        """Who holds the Lease, among the candidates."""
        holder = server.lease(LOCK)["spec"].get("holderIdentity")
        return next((candidate for candidate in self.candidates if candidate.name == holder), None)

    @staticmethod
    def renewed_at(lease):
        """Boot time of the record's renewal; holder and test read the same clocks."""
        wall = datetime.datetime.strptime(lease["spec"]["renewTime"], "%Y-%m-%dT%H:%M:%S.%f%z")
        epoch = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
        return (wall - epoch) // datetime.timedelta(microseconds=1) * 1000 - (time.time_ns() - boot_ns())

    def lease_end(self, lease):
        return self.renewed_at(lease) + lease["spec"]["leaseDurationSeconds"] * SECOND

    def assert_waited(self, lease, stint):
        """Nobody takes over from a holder that is gone before its lease has run out, counted from its last renewal."""
        end = self.lease_end(lease)
        self.assertGreaterEqual(stint.first + SLACK_NS, end, f"{stint.owner} took over {(end - stint.first) / 1e6:.1f} ms early")

    def lead(self, kind, *names):
        """Starts candidates, the first of which leads; returns them with the leader's stint."""
        now = boot_ns()
        first = self.start(kind, names[0])
        stint = self.wait_stint(now, first)
        rest = self.start(kind, *names[1:])
        self.wait_connected(rest)
        return first + rest, stint
