"""One of two API servers behind haproxy lacks an encryption key. It answers 500 and passes its health check, and the candidates leave it.

    tests/pytest tests/interop/broken_server.py
"""
import contextlib
import pathlib
from collections.abc import Iterator

import pytest
from interop import stages_world
from interop.plane import NO_ANSWER, ControlPlane
from interop.realserver import ADMIN
from interop.stages_world import Lock, Ours
from support.overlap import overlapping, stretches_of
from support.process import wait_for

GROUPS = ("first", "second", "third")
# No lease expires during the test, however busy the machine is.
TIMES = {"lease": 600.0, "deadline": 500.0, "retry": 1.0}


@pytest.fixture
def plane(pytestconfig: pytest.Config) -> Iterator[ControlPlane]:
    with ControlPlane(servers=2, encrypts=True, keep=pytestconfig.option.keep) as stages_world.server:
        yield stages_world.server


def renewal(plane: ControlPlane, group: str) -> str:
    """The time of the last one, from the healthy server."""
    def read() -> str | None:
        with contextlib.suppress(*NO_ANSWER):
            return plane.servers[1].lease(group)["spec"]["renewTime"]
        return None

    return wait_for(read, f"the Lease {group}")


def test_leaders_and_standbys_leave_the_server(plane: ControlPlane, tmp_path: pathlib.Path) -> None:
    with contextlib.ExitStack() as ends:
        def start(role: str, group: str) -> Ours:
            return ends.enter_context(contextlib.closing(Ours(f"{group}-{role}", tmp_path, TIMES, Lock(group, "lease", ADMIN))))

        leaders = [start("leader", group) for group in GROUPS]
        for leader in leaders:
            wait_for(leader.stamps, leader.tell)
        standbys = [start("standby", group) for group in GROUPS]
        for standby, leader in zip(standbys, leaders):
            standby.says(leader.name)
        plane.open_all(len(leaders + standbys))

        plane.encrypt(list(GROUPS))
        for group, leader in zip(GROUPS, leaders):
            before = renewal(plane, group)
            wait_for(lambda group=group, before=before: renewal(plane, group) != before, lambda one=leader: f"a renewal of\n{one.tell()}", every_s=0.2)

        # A standby learns of the release only from the healthy server.
        for leader in leaders:
            leader.terminate()
        for standby, leader in zip(standbys, leaders):
            wait_for(standby.stamps, lambda one=standby, other=leader: f"the worker of\n{one.tell()}\n{other.tell()}")
            workers = stretches_of(leader.stamps() + standby.stamps())
            assert len(workers) == 2, f"a worker was restarted: {workers}"
            assert not overlapping(workers), workers
