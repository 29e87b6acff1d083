"""Cgroups of the v2 hierarchy. A test asks here whether the machine allows one, and never the product."""
import contextlib
import functools
import os
import pathlib
import tempfile
from collections.abc import Iterator
from unittest import SkipTest

from .process import wait_for

NO_CGROUPS = "this machine has no cgroup v2 to write"


def new_cgroup(name: str = "") -> pathlib.Path | None:
    """An empty cgroup below our own one, if this user may make one."""
    mounts = [line.split() for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines() if " - cgroup2 " in line]
    own = [line[3:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines() if line.startswith("0::")]
    for mount in mounts:
        parent = pathlib.Path(mount[4], os.path.relpath(own[0], mount[3]))
        with contextlib.suppress(OSError):
            if not name:
                return pathlib.Path(tempfile.mkdtemp(prefix="leasehold-test-", dir=parent))
            (parent / name).mkdir()
            return parent / name
    return None


def remove_cgroup(cgroup: pathlib.Path) -> None:
    """With the cgroups below it. Killed processes leave it a moment later."""
    def is_gone() -> bool:
        with contextlib.suppress(OSError):
            for folder, _, _ in os.walk(cgroup, topdown=False):
                os.rmdir(folder)
        return not cgroup.exists()
    wait_for(is_gone, "the cgroup to be empty", every_s=0.005)


@functools.cache
def can_cgroup() -> bool:
    """Whether we can make a cgroup that has cgroup.kill."""
    cgroup = new_cgroup()
    if not cgroup:
        return False
    can_kill = (cgroup / "cgroup.kill").exists()
    cgroup.rmdir()
    return can_kill


@contextlib.contextmanager
def private_cgroup() -> Iterator[pathlib.Path]:
    """Kills all that is inside at the end."""
    cgroup = new_cgroup() if can_cgroup() else None
    if not cgroup:
        raise SkipTest(NO_CGROUPS)
    try:
        yield cgroup
    finally:
        (cgroup / "cgroup.kill").write_text("1")
        remove_cgroup(cgroup)


def inside(cgroup: pathlib.Path) -> tuple[str, ...]:
    """Words before a command that execute it in the cgroup."""
    return "sh", "-c", 'echo $$ >"$0"/cgroup.procs && exec "$@"', str(cgroup)
