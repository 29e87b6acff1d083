"""Options of pytest for the end-to-end tests, and the effect of the marker `timed`."""
import re

import pytest
from support import BUILD

collect_ignore = ["conftest.py", "packages"]  # no tests
# Python cannot load a library that was built with a sanitizer.
CACHE = BUILD / "CMakeCache.txt"
if CACHE.exists() and re.search(r"^LEASEHOLD_SANITIZE:\w+=[a-z]", CACHE.read_text(), re.MULTILINE):
    collect_ignore_glob = ["python_*.py", "bindings.py"]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--real", action="store_true", help="copies.py: use kube-apiserver and etcd of tests/interop")
    parser.addoption("--rounds", type=int, default=6, help="copies.py: faults in each test; busy_host.py: seeds")
    parser.addoption("--seed", type=int, default=1, help="copies.py: seed of the faults; busy_host.py: the first seed")


@pytest.fixture(autouse=True)
def choose_times(request: pytest.FixtureRequest) -> None:
    """Runs before World.setUp()."""
    if request.instance is not None:
        timed = request.node.get_closest_marker("timed")
        request.instance.is_timed = timed is not None and not timed.kwargs.get("long_lease")
