"""The ConfigMap lock on the real server, over TLS, with the rights of deploy/rbac-configmap.yaml and no others: three candidates for
each of two groups in one object, through a handover, a kill, a freeze and an operator's hand.
"""
import contextlib
import json
import signal
import subprocess
import time

from interop.realserver import NAMESPACE, REPOSITORY, RESTRICTED, ApiError
from support import LEASEHOLD, STAMPER
from support.candidate import Candidate
from support.overlap import overlapping, stretches_of
from support.process import signal_all, tree_of, wait_for

PATH = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
SETTINGS = ["--lock", "configmap", "--lease-duration", "5s", "--renew-deadline", "3s", "--retry-period", "1s"]
PATIENCE = 60


class Fleet:
    """Three runs of one group."""

    def __init__(self, server, folder, group):
        self.server, self.folder, self.group = server, folder, group
        self.runs = {}
        for name in "abc":
            self.start(name)

    def start(self, name):
        command = [LEASEHOLD, "run", self.group, "--kubeconfig", self.server.kubeconfig(RESTRICTED), "-n", NAMESPACE, "--identity", name, *SETTINGS, "--",
                   STAMPER, self.folder / f"{self.group}-{name}.stamps"]
        self.runs[name] = Candidate(f"{self.group}-{name}", self.folder, command)

    def working(self):
        """Who stamps now, or None."""
        now = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        return next((n for n in self.runs if (self.runs[n].stamps() or [(0, 0)])[-1][0] > now - 100_000_000), None)

    def await_worker(self, but=None):
        return wait_for(lambda: (n := self.working()) and n != but and n, f"a worker of {self.group}", PATIENCE)

    def overlaps(self):
        stretches = stretches_of((at, (name, pid)) for name, run in self.runs.items() for at, pid in run.stamps())
        return len(stretches), len(overlapping(stretches))

    def close(self):
        for run in self.runs.values():
            run.thaw()
            run.terminate()
        for run in self.runs.values():
            with contextlib.suppress(TimeoutError):
                run.wait(20)
            run.close()


def grant(server):
    server.kubectl("apply", "-f", REPOSITORY / "deploy" / "rbac-configmap.yaml")
    server.kubectl("create", "rolebinding", f"leaders-{RESTRICTED}", "--role=leaders", f"--user={RESTRICTED}", f"--namespace={NAMESPACE}")

    def granted():
        try:
            server.request("GET", f"{PATH}/leaders", user=RESTRICTED)
        except ApiError as error:
            return error.status == 404
        return True
    wait_for(granted, "the Role in effect", 10)


def data(server):
    return server.request("GET", f"{PATH}/leaders")["data"]


def stages(server, fleets):
    for fleet in fleets:
        fleet.await_worker()
    yield "election"
    server.kubectl("patch", "configmap", "leaders", "--type=merge", "-p", '{"data":{"foreign":"kept"}}')
    first = fleets[0]
    leader = first.await_worker()
    first.runs[leader].terminate()
    first.runs[leader].wait(30)
    first.await_worker(but=leader)
    first.start(leader)
    yield "planned handover"
    leader = first.await_worker()
    signal_all(tree_of(first.runs[leader].process.pid), signal.SIGKILL)
    first.runs[leader].wait()
    first.await_worker(but=leader)
    first.start(leader)
    yield "kill -9 of the leader's tree"
    second = fleets[1]
    leader = second.await_worker()
    second.runs[leader].freeze()
    second.await_worker(but=leader)
    second.runs[leader].thaw()
    time.sleep(2)
    yield "freeze of the leader's tree"
    assert data(server)["foreign"] == "kept", data(server)
    yield "the key of somebody else is still there"
    leaders = {fleet: fleet.await_worker() for fleet in fleets}
    server.kubectl("delete", "configmap", "leaders")
    time.sleep(2)  # in which a standby could wrongly take over
    wait_for(lambda: all(f"leader.pod.{fleet.group}" in str(server.request("GET", PATH)) for fleet in fleets), "both records to be restored", PATIENCE)
    assert {fleet: fleet.await_worker() for fleet in fleets} == leaders
    yield "lock deleted by kubectl"
    found = subprocess.run([LEASEHOLD, "status", "--lock", "configmap", "--kubeconfig", str(server.kubeconfig(RESTRICTED)), "-o", "json"], capture_output=True, text=True)
    rows = {row["group"]: row for row in map(json.loads, found.stdout.splitlines())}
    assert set(rows) == {"g1", "g2"} and all(row["leasehold"] for row in rows.values()), (rows, found.stderr)
    yield "status of the whole object"
    for fleet in fleets:
        fleet.close()
    left = data(server)
    assert left["leader.pod.g1"] == left["leader.pod.g2"] == "" and "leader.timestamp.g1" not in left, left
    yield "release of both groups"


def test_two_groups_in_one_object(real_server, tmp_path):
    grant(real_server)
    fleets = [Fleet(real_server, tmp_path, group) for group in ("g1", "g2")]
    try:
        for stage in stages(real_server, fleets):
            print(f"  ok  {stage}")
        for fleet in fleets:
            workers, overlaps = fleet.overlaps()
            assert workers >= 2 and not overlaps, f"{fleet.group}: {workers} workers, {overlaps} overlaps"
    except Exception:
        print(*(run.tell() for fleet in fleets for run in fleet.runs.values()), sep="\n")
        raise
    finally:
        for fleet in fleets:
            fleet.close()
