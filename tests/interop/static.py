"""The tests of the static binary, which start themselves again in namespaces of their own."""
import subprocess

from interop.realserver import REPOSITORY


def test_in_a_root_of_its_own() -> None:
    subprocess.run(["tests/python", "tests/packaging/static.py", "build/static/leasehold"], cwd=REPOSITORY, check=True)
