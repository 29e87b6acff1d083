"""Ours with its default lease, beside the electors that wait only for their own 15 s. All scenes play at once, each on a Lease of its own.

Ours leads while one of theirs stands by, and is then cut off. Its work never stops by itself, and must have ended when theirs begins.
"""
import concurrent.futures
import contextlib
import dataclasses
import sys
import time

import pytest
from interop.electors import Stand, old_fabric8, python
from interop.realserver import ADMIN, HERE, NAMESPACE
from interop.stages_world import Program, connected_to
from support import BUILD, LEASEHOLD, STAMPER
from support.process import tree_of, wait_for
from support.proxy import Proxy

LEASE_S, DEADLINE_S, RETRY_S = 15, 10, 2
PATIENCE_S = 240
HEIRS_S = 10  # by then, a leader that may be its own heir is that
ENDLESS_WORK = """
import os, sys, time, leasehold
def work(term):
    with open(sys.argv[2], "a", buffering=1) as stamps:
        while True:
            print(time.clock_gettime_ns(time.CLOCK_BOOTTIME), os.getpid(), file=stamps)
            time.sleep(0.05)
with leasehold.Service() as service:
    service.lead(sys.argv[1], work)
"""


def run(lease, stamps):
    return [LEASEHOLD, "run", lease, "--", STAMPER, stamps, "--ignore-term"]


def run_in_a_pod(lease, stamps):
    return ["LEASEHOLD_UID_OF_POD=0b7e5d0c-5a4e-4c0e-9d53-0f2f6f1d7a11", "LEASEHOLD_OUTLIVE_ADDRESS=127.0.0.1:0", *run(lease, stamps)]


def library(lease, stamps):
    return [f"PYTHONPATH={HERE.parents[1]}/bindings/python/src", f"LD_LIBRARY_PATH={BUILD}/src/library", sys.executable, "-B", "-c", ENDLESS_WORK,
            lease, stamps]


def library_with_peer_lease(lease, stamps):
    return [f"LEASEHOLD_PEER_LEASE={LEASE_S}s", *library(lease, stamps)]


def python_client(stand):
    return ["env", f"LEASE_SECONDS={stand.lease_s}", *python(stand)]


@dataclasses.dataclass(frozen=True)
class Scene:
    theirs: object
    ours: object
    has_seen_theirs: bool = True
    overlaps: bool = False

    def __str__(self):
        return f"{self.theirs.__name__}-{self.ours.__name__}-{'second' if self.has_seen_theirs else 'first'}".replace("_", "-")


SCENES = [scene for theirs in (python_client, old_fabric8) for scene in (
    Scene(theirs, run), Scene(theirs, run_in_a_pod), Scene(theirs, library), Scene(theirs, library_with_peer_lease, has_seen_theirs=False),
    Scene(theirs, library, has_seen_theirs=False, overlaps=True))]  # the control: theirs does not wait for the duration in the record


def play(server, folder, scene):
    """Returns the seconds for which ours has worked after theirs began, and the log of ours."""
    lease = str(scene)
    with contextlib.ExitStack() as stack:
        def start(name, command):
            program = Program(name, folder, command)
            stack.callback(program.close)
            return program

        def start_theirs(name):
            return start(name, scene.theirs(Stand(name, server.kubeconfig(ADMIN), lease, LEASE_S, DEADLINE_S, RETRY_S, STAMPER, folder / f"{name}.stamps")))

        def works(program):
            wait_for(program.stamps, lambda: f"the work of\n{program.tell()}", PATIENCE_S)

        proxy = stack.enter_context(Proxy(server.port))
        server.write_kubeconfig(lease, port=proxy.port, token=server.tokens[ADMIN])
        if scene.has_seen_theirs:
            former = start_theirs(f"{lease}-former")
            works(former)
        ours = start(lease, ["env", f"KUBECONFIG={server.kubeconfig(lease)}", f"LEASEHOLD_NAMESPACE={NAMESPACE}",
                             *scene.ours(lease, folder / f"{lease}.stamps")])
        if scene.has_seen_theirs:
            ours.says("another elector", PATIENCE_S)
            former.crash()
        works(ours)

        standby = start_theirs(f"{lease}-standby")
        wait_for(lambda: connected_to(tree_of(standby.process.pid), server.port), "the standby", PATIENCE_S)
        time.sleep(HEIRS_S)
        proxy.hang()
        works(standby)
        time.sleep(RETRY_S)
        return (ours.stamps()[-1][0] - standby.stamps()[0][0]) / 1e9, ours.tell()


@pytest.fixture(scope="module")
def plays(real_server, module_folder, request):
    chosen = [item.callspec.params["scene"] for item in request.session.items if item.module is request.module]
    with concurrent.futures.ThreadPoolExecutor(len(chosen)) as pool:
        yield {scene: pool.submit(play, real_server, module_folder, scene) for scene in chosen}


@pytest.mark.parametrize("scene", SCENES, ids=str)
def test_the_work_ends_before_theirs_begins(scene, plays):
    beside_s, log = plays[scene].result()
    print(f"{scene}: {beside_s:.2f} s")
    assert (beside_s > 0) == scene.overlaps, log
