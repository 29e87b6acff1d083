"""Electors of several projects under one roof: started, ended, frozen and cut off alike, and judged by their workers' stamps alone.

For the benchmarks. What one is called and how it is started: the classes in the middle. Not here: what is measured.
"""
import bisect
import json
import random
import signal
import subprocess
import time
import urllib.request
from typing import Any

from interop import electors, stages_world
from interop.electors import PODS, Stand, create_pod
from interop.realserver import NAMESPACE, RESTRICTED
from interop.stages_world import SECOND, Stint, boot_ns
from support.process import die_with_parent, tree_of, wait_for
from support.server import free_port

PATIENCE_S = 90
DEFAULTS = (15, 10, 2)  # lease duration, renew deadline and retry period, in seconds
WORKS_NS = SECOND // 5  # a worker that stamped within this time works


class Candidate(stages_world.Program):
    """One program that stands for a lock, with all that it has started."""

    kind: str = ""  # its name in tables
    command: object = None  # a function of electors
    by_time = True  # a lease that is not renewed passes on, whatever became of the holder

    def __init__(self, fleet, name):
        self.fleet = fleet
        self.proxy = fleet.proxy or (fleet.own_proxies(fleet.server.port) if fleet.own_proxies else None)
        self.port = self.proxy.port if self.proxy else fleet.server.port
        self.pieces, self.told = {}, 0  # [first, last] of each stint, from so many stamps
        self.kubeconfig = self.write_kubeconfig(name)
        stand = Stand(name, self.kubeconfig, fleet.lock, *fleet.settings, fleet.stamper, fleet.folder / f"{name}.stamps" if fleet.has_stamps else None)
        command = self.command(stand)
        self.begun_ns = boot_ns()
        super().__init__(name, fleet.folder, command)

    def write_kubeconfig(self, name):
        direct = self.fleet.server.kubeconfig(RESTRICTED)
        if not self.proxy:
            return direct
        path = self.fleet.folder / f"{name}.kubeconfig"
        path.touch(mode=0o600)
        path.write_text(direct.read_text().replace(f":{self.fleet.server.port}\n", f":{self.port}\n"))
        return path

    def connected(self):
        if self.fleet.own_proxies:  # cheaper than a search in /proc
            return bool(self.proxy.connections)
        return stages_world.connected_to(tree_of(self.process.pid), self.port)

    def is_ready(self):
        """Returns whether a rollout may now remove the old candidates."""
        return self.connected()

    def starts(self):
        """When it said that its work begins, where the worker is no process of its own."""
        return []

    def stints(self):
        """Its uninterrupted pieces of work; cheap to ask for while others are being measured."""
        stamps = self.stamps()
        starts = self.starts() if len(stamps) > self.told else []
        for at, worker in stamps[self.told :]:
            piece = self.pieces.setdefault((worker, bisect.bisect_right(starts, at)), [at, at])
            piece[1] = at
        self.told = len(stamps)
        return [Stint(self, f"{self.name}#{worker}.{start}", piece) for (worker, start), piece in self.pieces.items()]

    def works(self):
        stamps = self.stamps()
        return bool(stamps) and stamps[-1][0] > boot_ns() - WORKS_NS

    def worker(self):
        """The process that stamped last."""
        return self.stamps()[-1][1]

    def leave(self):
        """Asked to end, and waited for."""
        if self.alive():
            self.terminate()
            try:
                self.wait(PATIENCE_S)
            except TimeoutError:
                self.crash()
        self.forget()

    def forget(self):
        """What is left of one that has ended."""
        if self.proxy and self.fleet.own_proxies:
            self.proxy.close()
            self.proxy = None


# ---- the electors ---------------------------------------------------------------------------------------------------


def times_of(stand):
    """Returns no options for the default times, since a user does not give them either."""
    if stand[3:6] == DEFAULTS:
        return []
    times = zip(("--lease-duration", "--renew-deadline", "--retry-period"), map(electors.milliseconds, stand[3:6]))
    return [word for name, time_ms in times for word in (name, f"{time_ms}ms")]


def by_default(program, *more):
    def command(stand):
        return [program, "run", stand.lock, "--kubeconfig", stand.kubeconfig, "-n", NAMESPACE, "--lock", "lease", "--identity", stand.identity,
                *times_of(stand), *more, "--", *((stand.stamper, stand.stamps) if stand.stamps else ("sleep", "infinity"))]
    return command


def ours(program, *more):
    """With the lease of the peers. The default lease would grow beyond their 15 s."""
    def command(stand):
        return by_default(program, *(() if times_of(stand) else ("--stop-timeout=4s",)), *more)(stand)
    return command


def with_options(words, *options):
    end = words.index("--")
    return [*words[:end], *options, *words[end:]]


class Ours(Candidate):
    kind = "leasehold"


class OursDefault(Candidate):
    kind = "leasehold-default"


class OursOld(Candidate):
    """Another build, with its defaults."""

    kind = "leasehold-old"


class OursStatic(Candidate):
    kind = "leasehold-static"


class OursPausing(Candidate):
    """Its worker is frozen while the API server is away."""

    kind = "leasehold-pausing"


class OursOutliving(Ours):
    """Its work goes on without the API server."""

    kind = "leasehold-outliving"
    options = ("--outlive", "1h")

    def __init__(self, fleet, name):
        if not fleet.candidates:  # candidates do not create this lock
            fleet.server.request("POST", fleet.server.lease_path(), {"metadata": {"name": fleet.lock, "labels": {"app": "bench"}}})
            (fleet.folder / "key").write_text("of this benchmark")
        super().__init__(fleet, name)

    def command(self, stand):
        return with_options(Ours.command(stand), *self.options, "--outlive-key-file", self.fleet.folder / "key")


class OursFast(OursOutliving):
    """The setting of docs/failover.md."""

    kind = "leasehold-fast"
    options = ("--lease-duration", "5s", "--outlive", "1m")

    def command(self, stand):
        return [word for word in super().command(stand) if word != "--stop-timeout=4s"]


def loading(program, *more):
    """The worker needs a second before it can work."""
    def command(stand):
        words = ours(program, *more)(stand)
        start = words.index("--") + 1
        return [*words[:start], "sh", "-c", 'sleep 1; exec "$@"', "sh", *words[start:]]
    return command


class OursCold(Candidate):
    kind = "leasehold-cold"


class OursWarm(Candidate):
    """Its worker loads on standby."""

    kind = "leasehold-warm"


class Released(Candidate):
    """Beside it runs `leasehold release`, as in another container, and lives on when the candidate is killed."""

    program = None  # which has the command `release`

    def __init__(self, fleet, name):
        super().__init__(fleet, name)
        words = [self.program, "release", fleet.lock, "--kubeconfig", self.kubeconfig, "-n", NAMESPACE, "--local-lock", self.lock_of(name),
                 "--keep-running", "--children-hold-lock", "--lease-duration", f"{fleet.settings[0]}s"]
        self.helper = subprocess.Popen([str(word) for word in words], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                       preexec_fn=die_with_parent)

    def lock_of(self, name):
        return self.fleet.folder / f"{name}.lock"

    def forget(self):
        self.helper.terminate()
        self.helper.wait()
        super().forget()


class OursReleased(Released):
    """All its processes are killed at once, as when its container has no memory left."""

    kind = "leasehold-released"

    def command(self, stand):
        return ours(self.program, "--local-lock", self.lock_of(stand.identity))(stand)


class OursInjected(OursReleased):
    """With the options and the sidecar of deploy/app-injected.yaml."""

    kind = "leasehold-injected"

    def http_port(self) -> int:
        """Other candidates reach it by UDP, on the same port."""
        return free_port()

    def command(self, stand: Stand) -> list[Any]:
        self.probed_port = self.http_port()
        words = by_default(self.program, "--local-lock", self.lock_of(stand.identity), f"--http=127.0.0.1:{self.probed_port}", "--drain-timeout=30s",
                           f"--revision={self.fleet.revision}")(stand)
        return ["env", f"LEASEHOLD_UID_OF_POD=uid-of-{stand.identity}", *words]

    def is_ready(self) -> bool:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.probed_port}/readyz", timeout=1):
                return True
        except OSError:
            return False

    def crash(self) -> None:
        """The sidecar dies with the machine."""
        self.helper.kill()
        super().crash()


class LibraryReleased(Released):
    """A program that links the library, and works itself. It dies of a segmentation fault."""

    kind = "library-released"
    worker_program = None  # tests/e2e/library_stamper.c

    def command(self, stand):
        return [self.worker_program, stand.stamps, stand.lock, "--kubeconfig", stand.kubeconfig, "--namespace", NAMESPACE, "--identity", stand.identity,
                *times_of(stand), "--local-lock", self.lock_of(stand.identity)]

    def crash(self):
        self.process.send_signal(signal.SIGSEGV)
        self.process.wait()


class Telling(Candidate):
    """Its worker is a part of itself, which says when it begins."""

    def starts(self):
        lines = [line for line in self.out_path.read_text().splitlines() if '"started' in line and line.endswith("}")]
        return [json.loads(line)["boottime_ns"] for line in lines]


class ClientGo(Telling):
    kind = "client-go"
    command = staticmethod(electors.client_go("elector", "-release-on-cancel"))


class Fabric8(Candidate):
    kind = "fabric8"
    command = staticmethod(electors.fabric8)


class Camel(Candidate):
    """Its holder leads as long as its Pod lives. What a kubelet and a controller would do to the Pod happens here at once."""

    kind = "camel"
    command = staticmethod(electors.camel)
    by_time = False

    def __init__(self, fleet, name):
        create_pod(fleet.server, name)
        self.has_pod = True
        super().__init__(fleet, name)

    def remove_pod(self):
        if self.has_pod:
            self.fleet.server.request("DELETE", f"{PODS}/{self.name}")
        self.has_pod = False

    def crash(self):
        super().crash()
        self.remove_pod()

    def terminate(self):
        super().terminate()
        self.remove_pod()


class CamelFirstLock(Telling):
    kind = "camel-first-lock"
    command = staticmethod(electors.camel_first_lock)

    def __init__(self, fleet, name):
        super().__init__(fleet, name)
        self.stamps_path = fleet.folder / f"{name}.g.stamps"


SLOW = (Fabric8, Camel, CamelFirstLock)


# ---- a fleet --------------------------------------------------------------------------------------------------------


class Fleet:
    """Candidates of one kind for one lock. With a proxy all go through it; with own_proxies, which opens one to a port, each has its own;
    `stamps` False: workers only wait."""

    def __init__(self, kind, bench, name, settings=DEFAULTS, proxy=None, own_proxies=None, stamps=True):
        self.kind, self.server, self.stamper = kind, bench.server, bench.stamper
        self.settings, self.proxy, self.own_proxies, self.has_stamps = settings, proxy, own_proxies, stamps
        self.lock = f"{name}-{kind.kind}"
        self.folder = bench.folder / self.lock
        self.folder.mkdir()
        self.candidates, self.number, self.revision = [], 0, 1

    def add(self, count=1):
        for _ in range(count):
            self.number += 1
            self.candidates.append(self.kind(self, f"{self.lock}-{self.number}"))
        return self.candidates[-1]

    def remove(self, candidate):
        candidate.leave()
        self.candidates.remove(candidate)

    def replace(self, candidate):
        self.remove(candidate)
        self.add()

    def works(self):
        return [c for c in self.candidates if c.works()]

    def leader(self):
        """The only one that works."""

        def alone():
            working = self.works()
            return working[0] if len(working) == 1 else None

        return wait_for(alone, lambda: self.tell("a leader"), PATIENCE_S)

    def first_after(self, at, but=None):
        """The first stamp of the first piece of work that began after `at`."""

        def begun():
            return min((s.first for c in self.candidates if c is not but for s in c.stints() if s.first > at), default=None)

        return wait_for(begun, lambda: self.tell("the next leader"), PATIENCE_S)

    def stamp_after(self, at):
        """The first (boot_ns, worker) after that time, of any work."""
        stamps = (c.stamps() for c in self.candidates)
        return min((found[i] for found in stamps if (i := bisect.bisect_left(found, (at + 1,))) < len(found)), default=None)

    def tell(self, missing):
        return "\n".join([f"{missing} of {self.lock}", *(candidate.tell() for candidate in self.candidates)])

    def holder(self):
        """The candidate that the Lease names."""
        lease = self.server.lease(self.lock)
        return next((c for c in self.candidates if lease and c.name == lease["spec"].get("holderIdentity")), None)

    def renewed_ns(self):
        """The last renewal as the Lease says it, on the boot clock; holder and we read the same clocks."""
        return stages_world.Stage.renewed_at(self.server.lease(self.lock))

    def close(self):
        for candidate in self.candidates:
            if candidate.alive():
                candidate.terminate()
        for candidate in self.candidates:
            candidate.leave()
        self.candidates = []


class Standing:
    """With statement: fleets of several kinds at the same server at the same time, so that a slow moment of the machine meets all of them.
    Each has a leader and standbys that are connected."""

    def __init__(self, bench, name, kinds, count=3, **how):
        self.fleets = [Fleet(kind, bench, f"{name}-{number}", **how) for number, kind in enumerate(kinds)]
        self.count = count

    def __enter__(self):
        try:
            for fleet in self.fleets:
                fleet.add()
            for fleet in self.fleets:
                fleet.leader()
                fleet.add(self.count - 1)
            for fleet in self.fleets:
                wait_for(lambda: all(c.connected() for c in fleet.candidates), f"all of {fleet.lock} connected", PATIENCE_S)
        except BaseException:
            self.__exit__()
            raise
        time.sleep(2)  # their first requests are answered
        return self.fleets

    def __exit__(self, *unused):
        for fleet in self.fleets:
            for candidate in fleet.candidates:
                candidate.thaw()
                if candidate.alive():
                    candidate.terminate()
        for fleet in self.fleets:
            fleet.close()


class Blow:
    """What one leader suffered: at what boot time, what the fault gave, and the first stamp of the next worker; since when both could work."""

    def __init__(self, fleet, fault):
        self.fleet, self.leader = fleet, fleet.leader()
        self.at = boot_ns()
        self.found = fault(self.leader)
        self.next = self.since = None

    def last(self):
        """The last stamp of the work that had begun before the next worker's."""
        return max(s.last for s in self.leader.stints() if s.first < self.next)


def strike(fleets, fault, within_s):
    """Each leader suffers the fault, at a random moment of its own; returns when others work everywhere."""
    began = time.monotonic()
    moments = sorted(random.uniform(0, within_s) for _ in fleets)
    blows = []
    for moment, fleet in zip(moments, random.sample(fleets, len(fleets))):
        time.sleep(max(0, began + moment - time.monotonic()))
        blows.append(Blow(fleet, fault))
    for blow in blows:
        blow.next = blow.since = blow.fleet.first_after(blow.at, but=blow.leader)
    return blows
