"""Others write into the lock of a working leader on the real server: an operator with kubectl, a busy program, an elector of another kind.

Whatever they do, two never work at once, somebody leads afterwards, and what belongs to others stays.
"""
import json
import threading

import pytest
from interop import stages_world as world
from interop.packages import python_with
from interop.realserver import HERE, NAMESPACE, ApiError
from interop.stages_world import SECOND, WHOLE, Ours, Program, Stage, boot_ns
from support.process import wait_for

pytestmark = pytest.mark.usefixtures("audited_server")

DIALECTS = ("lease", "configmap")
FOREIGN = {"example.org/foreign": "kept"}
PATIENCE_S = 60


def path_of(lock):
    return world.server.lease_path(lock.name) if lock.dialect == "lease" else f"/api/v1/namespaces/{NAMESPACE}/configmaps/{lock.name}"


def read(lock):
    """None where there is none."""
    try:
        return world.server.request("GET", path_of(lock))
    except ApiError as error:
        if error.status == 404:
            return None
        raise


def patch(lock, change):
    world.server.kubectl("patch", lock.dialect, lock.name, "--type=merge", "-p", json.dumps(change))


def replaced(manifest):
    """False if a renewal came between kubectl's read of the version and its write."""
    try:
        world.server.kubectl("replace", "-f", "-", stdin=json.dumps(manifest))
        return True
    except RuntimeError as error:
        if "(Conflict)" in str(error):
            return False
        raise


def holder_of(lock, found):
    return found["spec"].get("holderIdentity") if lock.dialect == "lease" else found["data"].get(f"leader.pod.{lock.name}")


class Operator(Stage):
    """kubectl, while three stand for a lock of each kind."""

    settings = WHOLE

    def leads(self, lock, version):
        """The holder works, and has written since that version."""
        found = read(lock)
        if not found or found["metadata"]["resourceVersion"] == version or not found.get("spec" if lock.dialect == "lease" else "data"):
            return False
        return any(c.name == holder_of(lock, found) and any(s.last > boot_ns() - SECOND // 10 for s in c.stints()) for c in self.candidates)

    def strike(self, hand):
        """hand(lock, what it says now) is the operator's."""
        name = self._testMethodName[5:].replace("_", "-")
        locks = [world.account(dialect, f"{dialect}-{name}") for dialect in DIALECTS]
        for each in "abc":
            began = boot_ns()
            started = [self.start(Ours, f"{lock.name}-{each}", more=[lock, "--foreign-lease", "5s"])[0] for lock in locks]
            for candidate in started if each == "a" else ():
                self.wait_stint(began, [candidate])
        self.wait_connected(self.candidates)
        for lock in locks:
            patch(lock, {"metadata": {"labels": FOREIGN, "annotations": FOREIGN}, **({"data": {"foreign": "kept"}} if lock.dialect == "configmap" else {})})
            wait_for(lambda lock=lock: self.leads(lock, None), f"a leader of {lock.name} before", PATIENCE_S)
        self.assertEqual(len(self.stints()), len(locks), "labels of others end no term")
        versions, struck = {}, {}
        for lock in locks:
            struck[lock] = boot_ns()
            hand(lock, read(lock))
            versions[lock] = (read(lock) or {"metadata": {"resourceVersion": None}})["metadata"]["resourceVersion"]
        for lock in locks:
            wait_for(lambda lock=lock: self.leads(lock, versions[lock]), lambda lock=lock: f"a leader of {lock.name} after: {read(lock)}", PATIENCE_S)
            self.waited(lock, struck[lock])
        return locks

    def waited(self, lock, struck):
        """Whoever took over did it as if the leader had not heard of the hand: a lease after its last renewal."""
        renewed = struck - int(self.settings["deadline"] / 3 * SECOND)
        for stint in self.stints():
            if stint.candidate.lock == lock and stint.first > struck and not stint.candidate.name.endswith("-a"):
                self.assertGreater(stint.first, renewed + int(self.settings["lease"] * SECOND), f"{stint.owner} did not wait")

    def keeps(self, locks):
        """What others had written."""
        for lock in locks:
            found = read(lock)
            self.assertLessEqual(FOREIGN.items(), found["metadata"]["labels"].items())
            self.assertLessEqual(FOREIGN.items(), found["metadata"]["annotations"].items())
            self.assertEqual(found.get("data", {"foreign": "kept"}).get("foreign"), "kept")

    def test_deleted(self):
        self.strike(lambda lock, found: world.server.kubectl("delete", lock.dialect, lock.name))

    def test_emptied(self):
        def empty(lock, found):
            bare = {"apiVersion": found["apiVersion"], "kind": found["kind"], "metadata": {"name": lock.name}}
            wait_for(lambda: replaced(bare), f"kubectl to replace {lock.name}", PATIENCE_S)

        self.strike(empty)

    def test_another_duration(self):
        """Shorter, as if the lease could pass on at once."""

        def edit(lock, found):
            if lock.dialect == "lease":
                patch(lock, {"spec": {"leaseDurationSeconds": 1}})
                return
            key = f"leasehold.term.{lock.name}"
            patch(lock, {"data": {key: json.dumps({**json.loads(found["data"][key]), "leaseDurationMs": 1000})}})

        self.keeps(self.strike(edit))

    def test_another_holder(self):
        def edit(lock, found):
            patch(lock, {"spec": {"holderIdentity": "nobody"}} if lock.dialect == "lease" else {"data": {f"leader.pod.{lock.name}": "nobody"}})

        self.keeps(self.strike(edit))

    def test_garbled(self):
        def garble(lock, found):
            if lock.dialect == "lease":
                spec = {"renewTime": "0001-01-01T00:00:00.000000Z", "acquireTime": None, "leaseTransitions": 2147483647}
                patch(lock, {"metadata": {"annotations": {"leasehold.dev/term": '{"holder": 7'}}, "spec": spec})
            else:
                patch(lock, {"data": {f"leader.timestamp.{lock.name}": "yesterday", f"leasehold.term.{lock.name}": '{"holder": 7'}})

        self.keeps(self.strike(garble))


class Writer(threading.Thread):
    """Writes keys of its own into a ConfigMap, one at a time, as fast as the server takes it."""

    def __init__(self, lock, method):
        super().__init__(daemon=True)
        self.path, self.method, self.ends = path_of(lock), method, False
        self.count, self.last = 0, {}
        self.connection = world.server.connect()
        self.start()

    def run(self):
        while not self.ends:
            new = {f"{self.method}-{self.count % 10}": str(self.count)}
            body = {"data": new}
            try:
                if self.method == "PUT":
                    body = world.server.request("GET", self.path, connection=self.connection)
                    body["data"].update(new)
                world.server.request(self.method, self.path, body, connection=self.connection)
                self.count += 1
                self.last.update(new)
            except ApiError as error:
                if error.status != 409:
                    raise


class Others(Stage):
    settings = WHOLE

    def test_a_busy_writer(self):
        lock = world.account("configmap", "busy")
        (a,) = self.start(Ours, "a", more=[lock])
        first = self.wait_stint(0, [a])
        (b,) = self.start(Ours, "b", more=[lock])
        self.wait_connected([b])
        writers = [Writer(lock, method) for method in ("PUT", "PATCH")]
        try:
            self.wait_time(boot_ns() + int(3 * self.settings["deadline"] * SECOND))
        finally:
            for writer in writers:
                writer.ends = True
                writer.join()
        data = read(lock)["data"]
        conflicts = len(world.server.asked(f":{lock.user}", code=409))
        self.assertGreater(conflicts, 0, "nobody was in the way of ours")
        self.assertEqual([s.owner for s in self.stints()], [first.owner], "the same work, never stopped")
        self.assertEqual(data["leader.pod.busy"], "a")
        for writer in writers:
            self.assertGreater(writer.count, 0, writer.method)
            self.assertLessEqual(writer.last.items(), data.items(), "what it wrote last")
        print(f"a busy writer: {writers[0].count} PUT, {writers[1].count} PATCH, {conflicts} conflicts of ours")

    def test_applied(self):
        """kubectl moves the fields of a client-side apply to the server-side one. What it takes for its own, the next apply removes."""
        lock = world.account("lease", "applied")
        (a,) = self.start(Ours, "a", more=[lock])
        first = self.wait_stint(0, [a])

        def owned():
            return [entry["fieldsV1"] for entry in read(lock)["metadata"]["managedFields"]]

        wait_for(lambda: owned() == [{"f:spec": {"f:renewTime": {}}}], lambda: f"a short list of what ours owns: {owned()}", PATIENCE_S)
        for team, more in (("x", ()), ("x", ("--server-side",)), ("y", ("--server-side",))):
            manifest = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": lock.name, "labels": {"team": team}}}
            world.server.kubectl("apply", *more, "-f", "-", stdin=json.dumps(manifest))
            found = read(lock)
            self.assertEqual((found["spec"].get("holderIdentity"), found["metadata"]["labels"]), ("a", {"team": team}))
        version = found["metadata"]["resourceVersion"]
        wait_for(lambda: read(lock)["metadata"]["resourceVersion"] != version, "a renewal after that", PATIENCE_S)
        self.assertEqual([s.owner for s in self.stints()], [first.owner], "the same work, never stopped")

    def test_created_empty(self):
        """The server begins the managedFields of such a Lease only if a write brings some."""
        lock = world.account("lease", "empty")
        empty = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": lock.name}}
        self.assertNotIn("managedFields", world.server.request("POST", world.server.lease_path(), empty)["metadata"])
        self.wait_stint(0, self.start(Ours, "a", more=[lock]))
        owners = [entry["manager"] for entry in read(lock)["metadata"].get("managedFields", []) if "f:renewTime" in entry["fieldsV1"]["f:spec"]]
        self.assertEqual(owners, ["leasehold"])

    def test_the_lock_of_the_python_client(self):
        """Its record is an annotation, and it looks at nothing else: ours leave such a ConfigMap alone."""
        lock = world.account("configmap", "python")
        python = python_with(HERE / "python-client" / "requirements.txt")
        command = [python, HERE / "python-client" / "elect.py", world.server.kubeconfig(), "configmap", lock.name, "theirs"]
        theirs = Program("theirs", self.folder, command)
        self.candidates.append(theirs)
        theirs.says("leads")
        (ours,) = self.start(Ours, "ours", more=[lock])
        ours.says("control-plane.alpha.kubernetes.io/leader")
        version = read(lock)["metadata"]["resourceVersion"]
        wait_for(lambda: read(lock)["metadata"]["resourceVersion"] != version, "a renewal of theirs", PATIENCE_S)
        found = read(lock)
        self.assertEqual((ours.stints(), found.get("data")), ([], None))
        self.assertNotIn("leasehold", {field["manager"] for field in found["metadata"]["managedFields"]})
