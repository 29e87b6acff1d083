"""Cgroups of the v2 hierarchy, and CPU limits in either one. A test asks here whether the machine allows one, and never the product."""
import contextlib
import functools
import os
import pathlib
import tempfile
from collections.abc import Iterable, Iterator
from unittest import SkipTest

from .process import wait_for

NO_CGROUPS = "this machine has no cgroup v2 to write"
CGROUPS = pathlib.Path("/sys/fs/cgroup")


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


@contextlib.contextmanager
def cpu_limit(pids: Iterable[int], millicores: int, period_ms: int = 100) -> Iterator[None]:
    """The highest weight lets the processes use their quota at the start of each period, also on a busy machine."""
    has_v1 = (CGROUPS / "cpu" / "cpu.shares").exists()
    parent, quota_us, period_us = CGROUPS / "cpu" if has_v1 else CGROUPS, millicores * period_ms, period_ms * 1000
    files: dict[str, object] = (
        {"cpu.cfs_period_us": period_us, "cpu.cfs_quota_us": quota_us, "cpu.shares": 262144} if has_v1 else
        {"cpu.max": f"{quota_us} {period_us}", "cpu.weight": 10000})
    controllers = CGROUPS / "cgroup.subtree_control"
    has_controller = has_v1 or (controllers.exists() and "cpu" in controllers.read_text().split())
    if not has_controller or not os.access(parent, os.W_OK):
        raise SkipTest("this user may not set a CPU limit")

    cgroup = pathlib.Path(tempfile.mkdtemp(prefix="leasehold-test-", dir=parent))
    try:
        for name, value in files.items():
            (cgroup / name).write_text(str(value))
        for pid in pids:
            (cgroup / "cgroup.procs").write_text(str(pid))
        yield
    finally:
        for member in (cgroup / "cgroup.procs").read_text().split():
            with contextlib.suppress(ProcessLookupError):
                (parent / "cgroup.procs").write_text(member)
        remove_cgroup(cgroup)
