"""Faults of deployment tools: they delete, empty or restore the Lease of a working leader. Each can meet a leader that is cut off, silent
watches, and a new Pod.

They begin when all candidates receive the renewals of the leader, and no other fault is on. So only the new Pod can have an excuse.

Not here: which overlap is excused (limits.py).
"""
import contextlib
import functools
import random
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

import torture.net
from support.overlap import boottime, overlap
from support.process import wait_for
from torture.faults import fault
from torture.lease import Lease, Object, holder, note, state
from torture.limits import Overlap, limit_of
from torture.world import ENVIRONMENT, GROUP, MARK, NAMES, NEW_POD, PATIENCE_S, SLOWER, STEADY_S, Failure

LONGEST_LEASE_S = 5.0  # of SLOWER
RENEWALS = 3  # in a row, which all candidates must receive
RECORD_BYTES = 200  # at least


def manifest(spec: Object, **metadata: object) -> Object:
    return {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": GROUP, **metadata}, "spec": spec}


def has_shorter_lease(backup: Object, record: Object) -> bool:
    """With --outlive, the short lease counts, too: a new Pod waits only for that one if the backup's leader or an heir has withdrawn."""
    def leases_s(version: Object) -> tuple[float, float]:
        long_s = version["spec"]["leaseDurationSeconds"]
        return long_s, note(version, "term").get("heirLeaseMs", 1000 * long_s) / 1000

    (old_long_s, old_short_s), (long_s, short_s) = leases_s(backup), leases_s(record)
    return old_long_s < long_s or old_short_s < short_s


class Scene:
    def __init__(self, world: Any, draw: random.Random, lease: Lease) -> None:
        self.world, self.draw, self.lease = world, draw, lease
        self.said: list[str] = []
        self.record: Object = {}  # of the leader, before the fault
        self.deaf: set[str] = set()  # candidates that hear nothing from the server
        self.silent: set[str] = set()  # those of them that can open new connections
        self.edited = 0.0  # when the tool had ended
        self.has_new_pod = draw.random() < 0.5
        self.pod: subprocess.Popen[bytes] | None = None
        self.pod_began, self.pod_version = 0.0, 0

    # ---- before ----

    def settle(self) -> None:
        """Waits until one leader works, and all candidates receive its renewals."""
        links, versions = self.world.net.down, self.lease.versions
        patience_s = PATIENCE_S + 1.1 * self.world.options.outlive
        end, in_a_row = boottime() + patience_s, 0
        while in_a_row < RENEWALS:
            self.world.revive()
            before, count = {name: links[name].bytes_from_server for name in NAMES}, len(versions)
            wait_for(lambda count=count: len(versions) > count, "a renewal", patience_s)
            time.sleep(0.1)  # for the same event of the candidates
            received = {name: links[name].bytes_from_server - before[name] for name in NAMES}
            previous, self.record = self.record, versions[-1]
            is_steady = self.workers() == {holder(self.record)} == {holder(previous)}
            in_a_row = in_a_row + 1 if is_steady and min(received.values()) > RECORD_BYTES else 0
            if boottime() > end:
                raise Failure(f"no leader works whose renewals all candidates receive: workers {self.workers()}, bytes received {received}")

    def workers(self) -> set[str]:
        return {name for _, last, name, _ in self.world.stretches() if boottime() - last < STEADY_S}

    def heirs(self) -> set[str]:
        return set(note(self.record, "address").get("heirs", ()))

    @contextlib.contextmanager
    def disturbed(self) -> Iterator[None]:
        """Some candidates hear nothing from the server: while the tool acts, and until every short lease is over."""
        self.settle()
        leader, net = holder(self.record), self.world.net
        cut: set[str] = self.draw.choice([set(), {leader}, {leader}, {leader, *self.heirs()}])
        silent = {name for name in NAMES if self.draw.random() < 0.25} - cut
        self.deaf, self.silent = cut | silent, silent
        self.said += [f"{leader} leads", *(f"{'+'.join(sorted(names))} {what}" for names, what in ((cut, "cut off"), (silent, "with a silent watch")) if names)]
        with contextlib.ExitStack() as stack:
            for name in self.deaf:
                stack.enter_context(net.without_server(name, only_open_connections=name in silent))
            yield
            self.edited = boottime()
            self.start_pod()
            time.sleep((2 if self.world.outlive else 1) * LONGEST_LEASE_S + 1)

    # ---- the tool ----

    def empty(self) -> Object:
        """Without a label, a new Lease gets no author."""
        has_label = self.draw.random() < 0.7
        self.said.append(f"an empty Lease {'with' if has_label else 'without'} a label")
        return manifest({}, labels={"app": GROUP} if has_label else {})

    def backup(self) -> Object:
        """An earlier version. A new Pod can only wait for the lease in it, so it gets no held one with a shorter lease than the leader's."""
        held = [one for one in self.lease.versions if state(one) == "held" and not (self.has_new_pod and has_shorter_lease(one, self.record))]
        released = [one for one in self.lease.versions if state(one) == "released"]
        versions = self.draw.choice((held, released or held))
        old = versions[int(self.draw.random() * len(versions))]
        keys = ("labels", "annotations", *self.draw.choice(((), ("managedFields",))))
        metadata = {key: old["metadata"][key] for key in keys if key in old["metadata"]}
        self.said.append(f"a backup {state(old)} by {note(old, 'term').get('holder')} {'with' if 'managedFields' in metadata else 'without'} managedFields")
        return manifest(old["spec"], **metadata)

    def put(self, lease: Object) -> None:
        self.said.append("by replace")
        self.lease.replace(lease)

    def delete_and_create(self, lease: Object) -> None:
        """As Velero does, it patches the managedFields afterwards."""
        self.said.append("by delete and create")
        managers = lease["metadata"].pop("managedFields", None)
        self.lease.request("DELETE")
        if self.draw.random() < 0.3:
            self.start_pod()
        time.sleep(self.draw.uniform(0, 0.3))
        if self.lease.request("POST", lease) and managers:
            self.lease.request("PATCH", {"metadata": {"managedFields": managers}})

    # ---- the new Pod ----

    def start_pod(self) -> None:
        if self.pod or not self.has_new_pod:
            return
        world = self.world
        self.said.append("a new Pod")
        self.pod_version, self.pod_began = self.lease.present(), boottime()
        world.played[NEW_POD].append((self.pod_began, "run"))
        command = [*world.net.enter(NEW_POD), world.options.leasehold, "run", GROUP, "--identity", NEW_POD, "--kubeconfig", world.server.path,
                   *SLOWER["lease"], *world.outlive, "--", world.options.worker, world.stamps[NEW_POD].path]
        with open(world.folder / f"{NEW_POD}.log", "a") as log:
            self.pod = subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                        env={**ENVIRONMENT, MARK: f"{world.token}-{NEW_POD}"})

    def end_pod(self) -> None:
        """Only when the old leader has stopped: a release would let a third candidate work beside it."""
        if not self.pod:
            return
        try:
            wait_for(lambda: len(self.workers()) < 2, "one of two workers to stop", PATIENCE_S)
        finally:
            self.pod.terminate()
            self.pod.wait(PATIENCE_S)
        self.excuse()

    def excuse(self) -> None:
        """At most the overlap of two workers: the first one of the new Pod, and the one that ran when the Pod started."""
        leader, stretches = holder(self.record), self.world.stretches()
        old = [(first, last) for first, last, name, _ in stretches if name == leader and first < self.pod_began][-1:]
        new = [(first, last) for first, last, name, _ in stretches if name == NEW_POD and first > self.pod_began][:1]
        seconds, versions = overlap(old + new), self.lease.versions[self.pod_version:]
        holders = [holder(one) for one in versions]
        if not seconds or NEW_POD not in holders:
            return
        acquired, short_lease_s = holders.index(NEW_POD), note(self.record, "term").get("heirLeaseMs", 0) / 1000
        facts = Overlap(seconds, after_edit_s=old[0][1] - self.edited, lease_s=self.record["spec"]["leaseDurationSeconds"],
                        short_lease_s=short_lease_s, has_shorter_lease=short_lease_s > LONGEST_LEASE_S, leader_hears=leader not in self.deaf,
                        heir_reaches_server=bool(self.heirs() & self.silent), could_see_leader=leader in holders[:acquired],
                        found=state(versions[acquired - 1]), has_key_file="--outlive-key-file" in self.world.outlive,
                        has_waited=new[0][0] - self.pod_began >= LONGEST_LEASE_S,
                        heirs_are_cut_off=bool(self.heirs()) and {leader, *self.heirs()} <= self.deaf)
        if limit := limit_of(facts):
            self.world.excused.append((limit, seconds))
        self.said.append(f"two workers for {seconds:.1f} s by the limit {limit}" if limit else f"no limit excuses {facts}")


def recreate(scene: Scene) -> None:
    """As a GitOps tool does."""
    with scene.disturbed():
        scene.delete_and_create(scene.empty())


def replace(scene: Scene) -> None:
    """As `helm upgrade --force` does."""
    with scene.disturbed():
        scene.put(scene.empty())


def restore(scene: Scene) -> None:
    """A handover comes first, so that there are backups of two terms, and of a release."""
    scene.world.restart(scene.world.recover()[1])
    with scene.disturbed():
        scene.draw.choice((scene.put, scene.delete_and_create))(scene.backup())


def no_author(scene: Scene) -> None:
    """The group is installed anew with a Lease that has no field, for which the server begins no managedFields. Another fault follows."""
    for name in NAMES:
        scene.world.end(name)
    scene.lease.request("DELETE")
    scene.lease.request("POST", manifest({}))
    del scene.lease.versions[:scene.lease.present()]
    scene.said.append("installed without an author")
    scene.draw.choice((restore, restore, replace))(scene)


def play(story: Callable[[Scene], None], world: Any, draw: random.Random) -> Iterator[str]:
    with contextlib.closing(Lease(world.server)) as lease:
        scene = Scene(world, draw, lease)
        try:
            story(scene)
        finally:
            scene.end_pod()
    yield ", ".join(scene.said)


def why_not(world: Any) -> str | None:
    return "needs a Lease as lock" if world.options.lock != "lease" else torture.net.why_not(world)


STORIES = {"recreate": recreate, "replace": replace, "restore": restore, "no-author": no_author}
for name, story in STORIES.items():
    fault(name, why_not)(functools.partial(play, story))
