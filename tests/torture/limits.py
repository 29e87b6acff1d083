"""The only overlaps that the torture excuses: those in which the candidate that acquired the lock could not have known better. Each has the
name of a limit in docs/reference/exceptions.md.

Not here: how the facts are found (deploy.py).
"""
from __future__ import annotations

from typing import NamedTuple

NEWCOMER, UNINFORMED_HEIRS = LIMITS = ("newcomer", "uninformed-heirs")


class Overlap(NamedTuple):
    """A candidate has acquired the lock while the leader worked."""

    seconds: float
    lease_s: float  # in the leader's record
    could_see_leader: bool  # the lock had a record of the leader's term at some time in the life of the candidate
    found: str  # what the candidate has replaced: missing, empty, released or held
    outlives: bool  # it has --outlive
    has_waited: bool  # for its short lease
    heirs_are_cut_off: bool  # the leader has heirs, and neither they nor the leader heard from the API server


def limit_of(overlap: Overlap) -> str | None:
    """None: nothing excuses it."""
    if overlap.could_see_leader or overlap.found == "held" or overlap.seconds > overlap.lease_s:
        return None
    if not overlap.outlives or overlap.found == "released":
        return NEWCOMER
    # With --outlive no candidate creates the lock. While it waits on an empty one, an heir that sees this ends the work of the leader.
    is_careful = overlap.found == "empty" and overlap.has_waited
    return UNINFORMED_HEIRS if is_careful and overlap.heirs_are_cut_off else None
