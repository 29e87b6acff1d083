"""The only overlaps that the torture excuses: those in which the candidate that acquired the lock could not have known better. Each has the
name of a limit in docs/reference/exceptions.md.

Not here: how the facts are found (deploy.py).
"""
from typing import NamedTuple

NEWCOMER, LONGER_LEASE, UNINFORMED_HEIRS = LIMITS = ("newcomer", "longer-lease", "uninformed-heirs")
NOTICE_S = 1.0  # the manual says milliseconds; the rest is for a busy machine
SILENCE = 2 / 3  # of a short lease: then a watch without an event counts as broken


class Overlap(NamedTuple):
    """A candidate has acquired the lock while the leader worked."""

    seconds: float
    after_edit_s: float  # so long after the change of the lock, the leader still worked
    lease_s: float  # in the leader's record
    short_lease_s: float  # the same for its heirs; 0 if the record has only one lease
    leader_hears: bool  # its watch works
    could_see_leader: bool  # the lock had a record of the leader's term at some time in the life of the candidate
    found: str  # what the candidate has replaced: missing, empty, released or held
    has_key_file: bool  # for --outlive
    has_waited: bool  # for its short lease
    has_shorter_lease: bool  # a slow server has made the short lease of the leader longer than that
    heirs_are_cut_off: bool  # the leader has heirs, and neither they nor the leader heard from the API server
    heir_reaches_server: bool  # only the watch of that heir was silent


def is_too_long(overlap: Overlap) -> bool:
    """Whether the leader has worked for longer than the manual says."""
    if overlap.leader_hears:
        return overlap.seconds > NOTICE_S
    return max(overlap.seconds, overlap.after_edit_s) > overlap.lease_s


def outlasts_promises(overlap: Overlap) -> bool:
    """Whether the leader has worked for more than a short lease after an heir had to learn of the change, and to stop promising."""
    if not overlap.short_lease_s:
        return False
    worked_s = max(overlap.seconds, overlap.after_edit_s)
    if not overlap.heirs_are_cut_off:
        return worked_s > overlap.short_lease_s
    return overlap.heir_reaches_server and worked_s > overlap.short_lease_s * (SILENCE + 1)


def limit_of(overlap: Overlap) -> str | None:
    """None: nothing excuses it."""
    if overlap.could_see_leader or overlap.found == "held" or is_too_long(overlap):
        return None
    if not overlap.has_key_file or overlap.found == "released":
        return None if outlasts_promises(overlap) else NEWCOMER
    # With a key file no candidate creates the lock. While it waits on an empty one, an heir that sees this ends the work of the leader.
    is_careful = overlap.found == "empty" and overlap.has_waited
    if is_careful and overlap.has_shorter_lease and overlap.after_edit_s <= overlap.short_lease_s:
        return LONGER_LEASE

    is_brief = not overlap.heir_reaches_server or overlap.seconds <= overlap.short_lease_s * SILENCE
    return UNINFORMED_HEIRS if is_careful and overlap.heirs_are_cut_off and is_brief else None
