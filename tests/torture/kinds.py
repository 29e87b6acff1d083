"""The kinds of candidates of the torture. Each hands the promise of the election to another kind of worker: a process, a shell script, a
program beside a sidecar, threads.

Not here: when a candidate starts, and faults (world.py, faults.py).
"""
import dataclasses
import os
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Callable

from support.version import VERSION

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
WORKERS = REPOSITORY / "tests" / "torture"


@dataclasses.dataclass(frozen=True)
class Tools:
    """What the candidates are made of."""

    leasehold: pathlib.Path
    stamper: pathlib.Path
    source: pathlib.Path  # of the Python package and the Go module

    @property
    def library(self) -> pathlib.Path:
        return self.leasehold.parent / "src" / "library"

    @property
    def go_program(self) -> pathlib.Path:
        return self.leasehold.parent / "torture_go" / "batches"


@dataclasses.dataclass(frozen=True)
class Stand:
    """One start of a candidate."""

    file: pathlib.Path  # for the stamps of its workers
    group: str
    settings: tuple[str, ...]  # --name value, as all candidates have them
    outputs: tuple[str, ...]  # --events and --status-file, for `leasehold run`


Command = tuple[object, ...]


def run(*flags: str) -> Callable[[Tools, Stand], Command]:
    return lambda tools, stand: (tools.leasehold, "run", stand.group, *stand.settings, *flags, *stand.outputs, "--", tools.stamper, stand.file)


def shell(*flags: str, before: str = "", outer: Callable[[], tuple[str, ...]] = tuple) -> Callable[[Tools, Stand], Command]:
    """A script whose work passes on from one short-lived process to the next."""
    script = f'{before}exec sh "{WORKERS / "relay.sh"}" "$0" "$1"'
    return lambda tools, stand: (*outer(), tools.leasehold, "run", stand.group, *stand.settings, *flags, *stand.outputs, "--", "sh", "-c", script, stand.file,
                                 tools.stamper, tools.leasehold)


def python(way: str) -> Callable[[Tools, Stand], Command]:
    return lambda tools, stand: (sys.executable, WORKERS / "package.py", stand.file, way, stand.group)


@dataclasses.dataclass(frozen=True)
class Kind:
    command: Callable[[Tools, Stand], Command]
    is_one_process: bool = False  # which is all parts of a candidate
    only_lease: bool = False
    why_not: Callable[[Tools], str | None] = lambda tools: None


def build_go(tools: Tools) -> str | None:
    """Returns why there is no such program."""
    go, folder = shutil.which("go"), tools.go_program.parent
    if not go:
        return "there is no Go"
    folder.mkdir(exist_ok=True)
    (folder / "leasehold.pc").write_text(
        f"Name: leasehold\nDescription: of this build\nVersion: {VERSION}\nCflags: -I{tools.source}/include\nLibs: -L{tools.library} -lleasehold\n")
    (folder / "main.go").write_text((WORKERS / "batches.go").read_text())
    (folder / "go.mod").write_text("module batches\n\ngo 1.27\n\nrequire leasehold.dev/leasehold v0.0.0\n\n"
                                   f"replace leasehold.dev/leasehold => {tools.source}/bindings/go\n")
    environment = {**os.environ, "PKG_CONFIG_PATH": str(folder), "CGO_ENABLED": "1", "GOPROXY": "off", "GOTOOLCHAIN": "local", "GOWORK": "off"}
    subprocess.run([go, "build", "-buildvcs=false", "-o", tools.go_program, "."], cwd=folder, env=environment, check=True)
    return None


# As in most containers: no cgroup can be made, and work is frozen by ptrace(2).
NO_CGROUP = ("unshare", "--mount", "sh", "-c", 'umount -a -t cgroup2 && exec "$@"', "sh")


def without_cgroup() -> tuple[str, ...]:
    """Words before a command, where this user may do that."""
    return NO_CGROUP if subprocess.run([*NO_CGROUP, "true"], capture_output=True).returncode == 0 else ()


KINDS = {
    "run": Kind(run()),
    "pause": Kind(run("--on-outage=pause"), only_lease=True),
    "library": Kind(lambda tools, stand: (tools.stamper.with_name("library_stamper"), stand.file, stand.group, *stand.settings), is_one_process=True),
    # The next settings in a roll-out: one slot is the plain lock.
    "slot": Kind(run("--slots", "1")),
    "shell": Kind(shell()),
    "shell-pause": Kind(shell("--on-outage=pause", outer=without_cgroup), only_lease=True),
    "shell-warm": Kind(shell("--warm", before='LEASEHOLD_FENCING_TOKEN=$("$2" wait-turn) || exit; export LEASEHOLD_FENCING_TOKEN; unset LEASEHOLD_TURN_FD; ')),
    "sidecar": Kind(lambda tools, stand: (sys.executable, WORKERS / "pod.py", stand.file, tools.leasehold, stand.group, *stand.settings)),
    "python-tasks": Kind(python("tasks"), is_one_process=True),
    "python-threads": Kind(python("threads"), is_one_process=True),
    "go": Kind(lambda tools, stand: (tools.go_program, stand.file, stand.group), is_one_process=True, why_not=build_go),
}
# These have one kind for ever; the seed chooses those of the others at each start.
ALWAYS = {"a": "run", "d": "library"}
# What these wait for is a signal or a request: under limits of memory and descriptors they end like any program.
WITHOUT_LIMITS = ("run", "pause", "library", "slot", "shell", "shell-pause", "shell-warm")


def environment_of(tools: Tools, stand: Stand) -> dict[str, str]:
    """The settings for programs that have no options of ours, and what the packages need."""
    names = stand.settings[::2]
    assert all(name.startswith("--") for name in names)
    settings = {"LEASEHOLD_" + name[2:].upper().replace("-", "_"): value for name, value in zip(names, stand.settings[1::2])}
    return {**settings, "LD_LIBRARY_PATH": str(tools.library), "PYTHONPATH": str(tools.source / "bindings/python/src"), "PYTHONDONTWRITEBYTECODE": "1"}
