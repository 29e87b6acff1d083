"""Options and fixtures of the tests beside real peers. Each file has a server of its own."""
import contextlib
import pathlib
import tempfile
import unittest
from collections.abc import Generator, Iterator
from typing import Any

import pytest
from interop import stages_world
from interop.realserver import RealServer, programs

collect_ignore = ["conftest.py", "fencing", "python-client"]  # no tests


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--no-peers", action="store_true", help="use `leasehold dev` and recorded answers in place of kube-apiserver and kubectl")
    parser.addoption("--record", action="store_true", help="write the recorded answers of kube-apiserver and kubectl anew")
    parser.addoption("--keep", action="store_true", help="keep the server's folder, with logs and stamps")
    parser.addoption("--random-seed", type=int, help="stages.py, same_writes.py, inject_saved.py, orders.py: seed of the faults, writes, files or orders")
    parser.addoption("--orders", type=int, default=6, help="orders.py: number of random orders")
    parser.addoption("--faults", type=int, default=8, help="stages.py: number of random faults")
    parser.addoption("--objects", type=int, default=500, help="same_writes.py: number of objects")
    parser.addoption("--all-rounds", action="store_true", help="mixed_fleets.py: four outages in place of one")


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("--record") and config.getoption("--no-peers"):
        raise pytest.UsageError("--record needs the peers; remove --no-peers")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Function) -> Generator[None, Any]:
    """Adds the logs of a test's `candidates` to the report of its failure."""
    report = (yield).get_result()
    if report.failed and report.when == "call":
        report.sections += [(f"candidate {candidate}", candidate.tell()) for candidate in getattr(item.instance, "candidates", ())]


@pytest.fixture(autouse=True)
def named_subtests(monkeypatch: pytest.MonkeyPatch) -> None:
    """pytest ends a test at its first failed subtest, and would not name that one."""
    @contextlib.contextmanager
    def sub_test(self: unittest.TestCase, *name: object, **parameters: object) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            raise AssertionError(f"in the subtest {[*name, *parameters.values()]}") from error

    monkeypatch.setattr(unittest.TestCase, "subTest", sub_test)


@pytest.fixture(scope="module")
def real_server(pytestconfig: pytest.Config) -> Iterator[RealServer]:
    with RealServer(keep=pytestconfig.option.keep) as stages_world.server:
        yield stages_world.server


@pytest.fixture(scope="module")
def audited_server(pytestconfig: pytest.Config) -> Iterator[RealServer]:
    """A real server that records each request."""
    with RealServer(keep=pytestconfig.option.keep, audit=True) as stages_world.server:
        yield stages_world.server


@pytest.fixture(scope="module")
def module_folder() -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="leasehold-interop-") as folder:
        yield pathlib.Path(folder)


@pytest.fixture
def kubectl(pytestconfig: pytest.Config) -> pathlib.Path | None:
    return None if pytestconfig.option.no_peers else programs("kubectl") / "kubectl"
