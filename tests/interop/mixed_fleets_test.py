"""Whom the judge of mixed_fleets.py charges, by records and stamps made up here: on the real server these happen by chance."""
import datetime
import json
import time
import types
import unittest

from interop.mixed_fleets import OURS, SECOND, THEIRS, Fleet, Leases
from interop.stages_world import Stint, boot_ns


class Judge(unittest.TestCase):
    """Time is in seconds from now."""

    def setUp(self):
        self.wall, self.boot = time.time(), boot_ns()
        self.leases = Leases.__new__(Leases)  # which follows no server
        self.leases.seen, self.leases.lease_s = {}, {}
        self.fleet = Fleet("f", None)

    def write(self, at, holder, mark=None):
        stamp = datetime.datetime.fromtimestamp(self.wall + at, datetime.UTC).isoformat()
        self.leases.take({"metadata": {"name": self.fleet.lease, "annotations": {"leasehold.dev/term": json.dumps(mark or {})}},
                          "spec": {"holderIdentity": holder, "leaseDurationSeconds": 5 if holder else 1, "renewTime": stamp}})

    def work(self, side, begin, end):
        member = types.SimpleNamespace(side=side, identity=side, lock=None)
        member.stints = lambda: [Stint(member, side, [self.boot + int(at * SECOND) for at in (begin, end)])]
        self.fleet.members.append(member)

    def charged(self):
        return len(self.fleet.judge(self.leases)[0])

    def test_ours_begins_before_the_lease_has_passed(self):
        self.write(0, THEIRS)
        self.write(4, OURS)
        self.work(THEIRS, 0, 6)
        self.work(OURS, 4, 7)
        self.assertEqual(self.charged(), 1)

    def test_ours_begins_after_it_beside_one_who_holds_on(self):
        self.write(0, THEIRS)
        self.write(5.1, OURS)
        self.work(THEIRS, 0, 6)
        self.work(OURS, 5.1, 7)
        self.assertEqual(self.charged(), 0)

    def test_ours_begins_after_a_release_beside_one_who_works_on(self):
        self.write(0, THEIRS)
        self.write(1, "")
        self.write(1.1, OURS)
        self.work(THEIRS, 0, 2)
        self.work(OURS, 1.1, 3)
        self.assertEqual(self.charged(), 0)

    def test_a_late_release_wipes_the_record_of_ours(self):
        self.write(0, OURS)
        self.write(1, None)
        self.write(1.1, THEIRS)
        self.work(OURS, 0, 1.2)
        self.work(THEIRS, 1.1, 3)
        self.assertEqual(self.charged(), 0)

    def test_ours_works_on_after_its_release(self):
        self.write(0, OURS)
        self.write(1, "", {"holder": OURS, "released": True})
        self.work(OURS, 0, 1.2)
        self.assertEqual(self.charged(), 1)

    def test_ours_works_beyond_its_lease(self):
        self.write(0, OURS)
        self.work(OURS, 0, 5.1)
        self.assertEqual(self.charged(), 1)
