"""Every test of safety relies on these checks."""
import itertools
import pathlib

from support.overlap import PodStamps, Stamps, most_at_once, overlap, overlapping, stretches_of


def judged(*stretches: tuple[int, int]) -> tuple[float, int, int]:
    """(time, pairs, most workers), which must not depend on the order."""
    (result,) = {(overlap(order), len(overlapping(order)), most_at_once(order)) for order in itertools.permutations(stretches)}
    return result


def test_no_workers() -> None:
    assert judged() == (0, 0, 0)


def test_one_after_the_other() -> None:
    assert judged((1, 2), (3, 4), (5, 6)) == (0, 0, 1)


def test_a_late_end() -> None:
    assert judged((1, 5), (3, 8)) == (2, 1, 2)


def test_two_within_a_long_one() -> None:
    assert judged((1, 9), (2, 3), (5, 7)) == (3, 2, 2)


def test_three_at_once() -> None:
    assert judged((1, 9), (2, 8), (3, 4))[1:] == (3, 3)


def test_a_common_instant_makes_a_pair() -> None:
    assert judged((1, 2), (2, 3)) == (0, 1, 1)
    assert judged((1, 3), (2, 2)) == (0, 1, 2)


def test_a_pair_has_the_older_worker_first() -> None:
    assert overlapping("ab", {"a": (2, 3), "b": (1, 4)}.__getitem__) == [("b", "a")]


def test_a_worker_lives_during_its_pause() -> None:
    assert stretches_of([(9, "a"), (4, "b"), (5, "b"), (1, "a")]) == [(1, 9), (4, 5)]


def test_a_file_that_grows(tmp_path: pathlib.Path) -> None:
    stamps = Stamps(tmp_path / "stamps")
    stamps.path.write_text("1000000000 7 a\n30000")
    assert stamps.read() == [[7, 1, 1, 0]]
    stamps.path.write_text("1000000000 7 a\n3000000000 7 a\n")
    assert stamps.read() == [[7, 1, 3, 2]]


def test_a_new_identity_is_another_worker_but_a_further_word_is_not(tmp_path: pathlib.Path) -> None:
    stamps = PodStamps(tmp_path / "stamps")
    stamps.path.write_text("1000000000 7 a one\n2000000000 7 a two\n5000000000 7 b one\n")
    assert stamps.read() == [[7, 1, 2, 1], [7, 5, 5, 0]]
