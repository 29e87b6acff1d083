"""What tests of packages share: a git repository with the present state of the sources, and programs outside of it that lead a group on `leasehold
dev`."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from typing import Any
from collections.abc import Mapping

from support.skips import skip

PATIENCE_S = 1000  # the library may be compiled
LIMIT_S = 300  # of a program that leads, beside compilers. Its lease is twice as long


def needs_pip(package: str) -> None:
    """Skips the test if pip cannot download this package, for example without a network."""
    with tempfile.TemporaryDirectory() as folder:
        if subprocess.run([sys.executable, "-m", "venv", folder], stdout=subprocess.DEVNULL).returncode != 0:
            skip("this Python cannot make virtual environments; install python3-venv")
        if subprocess.run([f"{folder}/bin/pip", "download", "--quiet", "--no-deps", "--dest", folder, package]).returncode != 0:
            skip(f"pip cannot download {package}")


class Outside(unittest.TestCase):
    source: pathlib.Path
    build: pathlib.Path
    folder: pathlib.Path
    repository: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="leasehold-test-")
        cls.addClassCleanup(scratch.cleanup)
        cls.folder = pathlib.Path(scratch.name)
        cls.repository = cls.folder / "git" / "leasehold"
        cls.repository.mkdir(parents=True)
        # Committed or not: files that git ignores are left out.
        listed = subprocess.run(["git", "-C", cls.source, "ls-files", "-co", "--exclude-standard", "-z"], check=True, capture_output=True).stdout
        present = b"\0".join(name for name in listed.split(b"\0") if name and os.path.lexists(os.path.join(os.fsencode(cls.source), name)))
        packed = subprocess.run(["tar", "-C", cls.source, "--null", "-T", "-", "-cf", "-"], input=present, check=True, capture_output=True).stdout
        subprocess.run(["tar", "-C", cls.repository, "-xf", "-"], input=packed, check=True)
        git = ["git", "-C", str(cls.repository), "-c", "user.name=test", "-c", "user.email=test@localhost"]
        for command in (["init", "-q", "-b", "main"], ["add", "-A"], ["commit", "-q", "-m", "State"]):
            subprocess.run([*git, *command], check=True)

    def must(self, *command: Any, folder: pathlib.Path | None = None, env: Mapping[str, str] = {}) -> str:
        """Runs a command, which must succeed, and returns what it prints. `env` is added to its environment."""
        keep = {k: v for k, v in os.environ.items() if not k.startswith(("LEASEHOLD_", "KUBE")) and k != "POD_NAME"}
        done = subprocess.run([str(c) for c in command], cwd=folder or self.folder, env={**keep, **env}, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S)
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout[-6000:]}")
        return done.stdout

    def assert_leads(self, program: str, env: Mapping[str, str] = {}) -> None:
        """Runs a shell command twice. If the first run did not release the lock, the second would wait for the end of its lease, which is longer
        than the patience."""
        said = self.must(self.build / "leasehold", "dev", "--", "sh", "-ec", f"timeout {LIMIT_S} {program}; timeout {LIMIT_S} {program}",
                         env={"LEASEHOLD_LEASE_DURATION": "600s", **env})
        self.assertEqual(said.count("leads with the token"), 2, said)

    def install_library(self) -> dict[str, str]:
        """Installs the library of the build. Returns the environment in which compilers and programs find it."""
        prefix = self.folder / "prefix"
        self.must("cmake", "--install", self.build, "--prefix", prefix)
        (found,) = prefix.rglob("leasehold.pc")
        return {"PKG_CONFIG_PATH": str(found.parent), "LD_LIBRARY_PATH": str(found.parents[1]), "CMAKE_PREFIX_PATH": str(prefix)}


def run(test: type[Outside]) -> None:
    """For a file that is called with SOURCE and BUILD, and perhaps with names of tests."""
    test.source, test.build = (pathlib.Path(name).resolve() for name in sys.argv[1:3])
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)
