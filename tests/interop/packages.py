"""What tests need of packages, of pinned versions: made once for each list of them, outside the repository.

As a program, it prints the path of a Python that has the packages of a list: `packages.py REQUIREMENTS`."""
import contextlib
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys


def cache():
    of_user = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    return pathlib.Path(os.environ.get("LEASEHOLD_CACHE") or pathlib.Path(of_user) / "leasehold")


@contextlib.contextmanager
def made_of(*files, words=()):
    """A folder in the cache, named by these files of one folder, what is in them, and the words. Yields it, and whether it has to be
    filled; an error leaves it to the next one to do so."""
    content = hashlib.sha256(b"\0".join(file.read_bytes() for file in files) + "\0".join(words).encode()).hexdigest()[:16]
    place = cache() / f"{files[0].parent.name}-{content}"
    place.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{place}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        missing = not (place / "complete").exists()
        if missing:
            shutil.rmtree(place, ignore_errors=True)
            place.mkdir()
        yield place, missing
        (place / "complete").touch()


def python_with(requirements):
    """The interpreter that has what this file lists, which names everything in one version, dependencies too."""
    with made_of(requirements, words=(sys.version, sys.base_prefix)) as (place, missing):
        if missing:
            subprocess.run([sys.executable, "-m", "venv", place], check=True)
            subprocess.run([place / "bin/pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps", "-r", requirements], check=True)
    return place / "bin/python"


if __name__ == "__main__":
    if sys.version_info < (3, 15):  # noqa: UP036
        sys.exit(f"the tests need Python 3.15, but python3 is {sys.version.split()[0]}: run `make test`, which installs it")
    print(python_with(pathlib.Path(sys.argv[1])))
