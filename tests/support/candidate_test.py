"""The faults that tests inflict on a candidate reach all of its processes, and its files are read in whole lines."""
import pathlib
import subprocess
from collections.abc import Iterator

import pytest

from support.candidate import Candidate
from support.process import Timeout, is_alive, kill_at_one_blow, stat_of, tree_of, wait_for


def shell(tmp_path: pathlib.Path) -> Iterator[Candidate]:
    """A shell with one child, which ends with it on TERM."""
    started = Candidate("a", tmp_path, ["sh", "-c", "sleep 1000 & trap 'kill -9 $!; wait; exit 7' TERM; echo out; echo ready >&2; wait"])
    try:
        started.says("ready")
        yield started
    finally:
        started.close()


SHELL = pytest.fixture(shell, name="candidate")  # as a decorator it would lack types in scripts/types.sh


def stopped(candidate: Candidate) -> list[bool]:
    return [stat is not None and stat.state == "T" for stat in map(stat_of, tree_of(candidate.process.pid))]


def test_freeze_and_thaw(candidate: Candidate) -> None:
    candidate.freeze()
    wait_for(lambda: stopped(candidate) == [True, True], "both to stop")
    candidate.thaw()
    wait_for(lambda: stopped(candidate) == [False, False], "both to continue")


def test_a_crash_leaves_no_process(candidate: Candidate) -> None:
    tree = tree_of(candidate.process.pid)
    candidate.crash()
    assert candidate.wait() == -9
    wait_for(lambda: not any(map(is_alive, tree)), "all to end")


def test_one_blow_reaches_a_child_that_the_first_scan_misses(candidate: Candidate, monkeypatch: pytest.MonkeyPatch) -> None:
    tree = tree_of(candidate.process.pid)
    early_scans = [tree[:1]]
    monkeypatch.setattr("support.process.tree_of", lambda root: early_scans.pop() if early_scans else tree_of(root))
    kill_at_one_blow(candidate.process.pid)
    wait_for(lambda: not any(map(is_alive, tree)), "all to end", timeout_s=20)


def test_a_frozen_one_ends_in_order(candidate: Candidate) -> None:
    candidate.freeze()
    candidate.close()
    assert candidate.wait() == 7


def test_waiting_in_vain(candidate: Candidate) -> None:
    with pytest.raises(Timeout, match="for a to end"):
        candidate.wait(0.01)


def test_stamps_of_a_file_that_grows(candidate: Candidate) -> None:
    assert candidate.stamps() == []
    candidate.stamps_path.write_text("10 7 a\n30")
    assert candidate.stamps() == [(10, 7)]
    candidate.stamps_path.write_text("10 7 a\n300 8 a\n")
    assert candidate.stamps() == [(10, 7), (300, 8)]


def test_a_name_as_the_worker_in_another_file(candidate: Candidate, tmp_path: pathlib.Path) -> None:
    (tmp_path / "other").write_text("10 a\n")
    assert (candidate.stamps(tmp_path / "other"), candidate.stamps()) == ([(10, candidate.process.pid)], [])


def test_events(candidate: Candidate) -> None:
    assert candidate.events() == []
    candidate.events_path.write_text('{"event": "x", "n": 1}\n{"event": "x", "n": 2, "more": []}\n{"eve')
    assert candidate.sees("x", n=2) == {"event": "x", "n": 2, "more": []}


def test_the_report(candidate: Candidate) -> None:
    assert candidate.tell() == "--- a: exit None\n    ready\n    out"


def test_another_stdout(tmp_path: pathlib.Path) -> None:
    piped = Candidate("a", tmp_path, ["echo", 1], stdout=subprocess.PIPE)
    assert (piped.process.communicate()[0], piped.text()) == (b"1\n", "")
