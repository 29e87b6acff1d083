"""The stages of an election against a real kube-apiserver, alone and beside client-go.

Every candidate's worker appends the boot time to a file every few milliseconds while it lives. From those files alone is
computed when two worked at once: it must be never. What a candidate says of itself proves nothing here, and neither does a
sleep: conditions are polled with generous bounds.
"""
import random
import signal
import unittest

import pytest
from interop import stages_world as world
from interop.realserver import NAMESPACE, RESTRICTED, ApiError, programs
from interop.stages_world import LOCK, SECOND, SLACK_NS, ClientGo, Ours, Stage, boot_ns, note, overlaps
from support.process import wait_for


@pytest.fixture(scope="module", autouse=True)
def client_go(real_server):
    programs("elector")


# ---- the server itself ----------------------------------------------------------------------------------------------


class Server(unittest.TestCase):
    """What deploy/ says is what this server takes."""

    def forbidden(self, method, path, body=None):
        with self.assertRaises(ApiError) as caught:
            world.server.request(method, path, body, user=RESTRICTED)
        self.assertEqual(caught.exception.status, 403)

    def test_role_gives_what_a_candidate_needs_and_no_more(self):
        def lease(name):
            return {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": name}}

        everything = world.server.lease_path()
        try:
            world.server.request("POST", everything, lease(LOCK), user=RESTRICTED)
            world.server.request("POST", everything, lease("stranger"), user=RESTRICTED)
            mine, stranger = world.server.lease_path(LOCK), world.server.lease_path("stranger")
            found = world.server.request("GET", mine, user=RESTRICTED)
            found["spec"] = {"holderIdentity": "a"}
            world.server.request("PUT", mine, found, user=RESTRICTED)
            watch = f"{everything}?watch=true&timeoutSeconds=1&fieldSelector=metadata.name%3D"
            self.assertIn("ADDED", str(world.server.request("GET", watch + LOCK, user=RESTRICTED, timeout_s=10)))
            self.forbidden("GET", watch + "stranger")
            self.forbidden("GET", f"{everything}?watch=true&timeoutSeconds=1")
            self.forbidden("GET", everything)
            self.forbidden("GET", stranger)
            self.forbidden("PUT", stranger, lease("stranger"))
            self.forbidden("DELETE", mine)
            self.forbidden("PATCH", mine, {})
            self.forbidden("GET", f"/api/v1/namespaces/{NAMESPACE}/pods")
            self.forbidden("GET", f"/api/v1/namespaces/{NAMESPACE}/configmaps/leaders")
        finally:
            world.server.delete_lease(LOCK)
            world.server.delete_lease("stranger")


class Measuring(Stage):
    """client-go against itself: what the stages below measure can be measured, and can fail."""

    def test_handover_by_release(self):
        (one, two), _ = self.lead(ClientGo, "go-1", "go-2")
        one.terminate()
        stint = self.wait_stint(0, [two])
        note("client-go to client-go, release", stint.first - one.stints()[-1].last)

    def test_a_thawed_leader_is_seen_working_beside_its_successor(self):
        (one, two), _ = self.lead(ClientGo, "go-1", "go-2")
        one.freeze()
        stint = self.wait_stint(0, [two])
        one.thaw()
        wait_for(lambda: overlaps(self.stints()), "the overlap that client-go is known for", 10)
        wait_for(lambda: any(e["event"] == "stopped" for e in one.events()), "go-1 noticed its loss", 15)
        found = overlaps(self.stints())
        self.assertEqual([(o.older.candidate, o.newer.candidate) for o in found], [(one, two)])
        note("client-go to client-go, freeze: both worked", one.stints()[-1].last - max(stint.first, self.thawed_at(one)))

    def thawed_at(self, candidate):
        """First stamp after the longest gap."""
        times = candidate.stints()[-1].times
        return max(zip(times, times[1:]), key=lambda pair: pair[1] - pair[0])[1]

    def excused(self, overlap):
        return self._testMethodName == "test_a_thawed_leader_is_seen_working_beside_its_successor"


# ---- three of ours --------------------------------------------------------------------------------------------------


class Alone(Stage):
    """`leasehold run` three times against the real server, over TLS, with a token that may do only what rbac.yaml says."""

    def test_election(self):
        started = boot_ns()
        self.start(Ours, "a", "b", "c")
        stint = self.wait_stint(started)
        note("election, from the start of three processes", stint.first - started)
        self.wait_connected(self.candidates)
        self.wait_renewed(stint.candidate.name, boot_ns())
        self.assertEqual(world.server.lease(LOCK)["spec"]["leaseDurationSeconds"], self.settings["lease"])
        self.assertEqual([s.owner for s in self.stints()], [stint.owner], "one work was started, once")
        self.assertTrue(all(candidate.alive() for candidate in self.candidates))
        standbys = [candidate for candidate in self.candidates if candidate is not stint.candidate]
        for standby in standbys:
            standby.terminate()
        self.assertEqual([standby.wait() for standby in standbys], [0, 0], "exit codes on standby")

    def test_planned_handover(self):
        self.lead(Ours, "a", "b", "c")
        for turn in range(4):
            before = world.server.lease(LOCK)["spec"]
            leader = self.leader()
            asked = boot_ns()
            leader.terminate()
            stint = self.wait_stint(asked)
            last = leader.stints()[-1].last
            note("planned handover, from the last work to the next", stint.first - last)
            self.assertLess(stint.first - last, self.settings["lease"] * SECOND / 2, "a release must spare the wait")
            self.assertEqual(leader.wait(), 128 + signal.SIGTERM, "exit code is that of the work, ended by TERM")
            self.wait_renewed(stint.candidate.name, 0)
            self.assertEqual(world.server.lease(LOCK)["spec"]["leaseTransitions"], before["leaseTransitions"] + 1)
            self.wait_connected(self.start(Ours, f"d{turn}"))

    def test_crash_of_the_leaders_tree(self):
        _, first = self.lead(Ours, "a", "b", "c")
        crashed = boot_ns()
        first.candidate.crash()
        lease = world.server.lease(LOCK)
        stint = self.wait_stint(crashed)
        note("failover after kill -9, from the kill", stint.first - crashed)
        self.assert_waited(lease, stint)

    def test_freeze_of_the_leaders_tree(self):
        (a, b, c), first = self.lead(Ours, "a", "b", "c")
        frozen = boot_ns()
        a.freeze()
        lease = world.server.lease(LOCK)
        stint = self.wait_stint(frozen, [b, c])
        note("failover after SIGSTOP, from the stop", stint.first - frozen)
        self.assert_waited(lease, stint)
        self.wait_time(frozen + int((self.settings["lease"] + 1) * SECOND))
        thawed = boot_ns()
        a.thaw()
        # It must neither have died nor be stuck: it stands again.
        self.wait_connected([a])
        for other in (b, c):
            other.terminate()
        again = self.wait_stint(thawed, [a])
        self.assertNotEqual(again.owner, first.owner)

    def test_deleted_lock(self):
        """The leader writes its record again, and the same worker continues."""
        _, first = self.lead(Ours, "a", "b", "c")
        self.wait_renewed("a", boot_ns())  # a standby that has not yet read the lock may take an absent one at once
        deleted = boot_ns()
        world.server.delete_lease(LOCK)
        self.wait_renewed("a", deleted)
        wait_for(lambda: first.candidate.stints()[0].last > deleted + SECOND, "the worker to continue", 30)
        self.assertEqual([stint.owner for stint in self.stints()], [first.owner])


# ---- beside client-go -----------------------------------------------------------------------------------------------


class Mixed(Stage):
    """One Lease for three of ours and client-go: both hand over to each other, and none of ours works beside anybody."""

    @pytest.fixture(autouse=True)
    def read_options(self, pytestconfig):
        self.seed, self.faults = pytestconfig.option.random_seed, pytestconfig.option.faults
        if self.seed is None:
            self.seed = random.randrange(1 << 32)

    def setUp(self):
        super().setUp()
        self.freezes = []  # of client-go, as (candidate, begin, end of its lease, end)

    def excused(self, overlap):
        # client-go works on for its renew deadline when it wakes up in somebody else's lease. That is its own doing if it had
        # begun first, and the other waited its lease out.
        older, newer = overlap.older, overlap.newer
        allowed_ns = int((self.settings["deadline"] + 1) * SECOND)
        return any(
            older.candidate is candidate and begin < newer.first and lease_end <= newer.first + SLACK_NS and newer.first + overlap.ns < end + allowed_ns
            for candidate, begin, lease_end, end in self.freezes
        )

    def freeze_client_go(self, candidate, until, successors=()):
        """Freezes it until that time, and until one of the successors works."""
        begin = boot_ns()
        candidate.freeze()
        lease_end = self.lease_end(world.server.lease(LOCK))
        self.wait_time(until)
        if successors:
            self.wait_stint(begin, successors)
        candidate.thaw()
        self.freezes.append((candidate, begin, lease_end, boot_ns()))

    def end_all(self, candidates):
        """The standbys first, so that none of them takes over."""
        leader = self.leader()
        for candidate in sorted(candidates, key=lambda c: c is leader):
            candidate.terminate()
            candidate.wait()

    def test_releases(self):
        go, _ = self.lead(ClientGo, "go-1")
        ours = self.start(Ours, "a", "b", "c")
        self.wait_connected(ours)
        for turn in range(2):
            asked = boot_ns()
            go[0].terminate()
            stint = self.wait_stint(asked, ours)
            note("client-go releases, ours works", stint.first - go[0].stints()[-1].last)
            self.assertLess(stint.first - go[0].stints()[-1].last, self.settings["lease"] * SECOND / 2, "a release must spare the wait")
            go = self.start(ClientGo, f"go-{turn + 2}")
            self.wait_connected(go)
            asked = boot_ns()
            self.end_all(ours)
            stint_go = self.wait_stint(asked, go)
            note("ours releases, client-go works", stint_go.first - max(s.last for o in ours for s in o.stints()))
            ours = self.start(Ours, *(f"{name}{turn}" for name in "abc"))
            self.wait_connected(ours)

    def test_kills(self):
        (go,), _ = self.lead(ClientGo, "go-1")
        ours = self.start(Ours, "a", "b", "c")
        self.wait_connected(ours)
        killed = boot_ns()
        go.crash()
        lease = world.server.lease(LOCK)
        stint = self.wait_stint(killed, ours)
        note("client-go killed, ours works", stint.first - killed)
        self.assert_waited(lease, stint)
        (go,) = self.start(ClientGo, "go-2")
        self.wait_connected([go])
        killed = boot_ns()
        for one in sorted(ours, key=lambda c: c is stint.candidate):
            one.crash()
        stint = self.wait_stint(killed, [go])
        note("ours killed, client-go works", stint.first - killed)

    def test_freeze_of_ours(self):
        (a,), first = self.lead(Ours, "a")
        (go,) = self.start(ClientGo, "go-1")
        self.wait_connected([go])
        frozen = boot_ns()
        a.freeze()
        self.wait_stint(frozen, [go])
        others = self.start(Ours, "b", "c")
        self.wait_connected(others)
        thawed = boot_ns()
        a.thaw()
        self.wait_connected([a])
        go.terminate()
        stint = self.wait_stint(thawed, [a, *others])
        self.assertNotEqual(stint.owner, first.owner)

    def test_freeze_of_client_go(self):
        (go,), _ = self.lead(ClientGo, "go-1")
        ours = self.start(Ours, "a", "b", "c")
        self.wait_connected(ours)
        frozen = boot_ns()
        self.freeze_client_go(go, frozen + int((self.settings["lease"] + 1) * SECOND), ours)
        thawed = boot_ns()
        stint = self.wait_stint(frozen, ours)
        wait_for(lambda: any(e["event"] == "stopped" for e in go.events()), "client-go noticed its loss", 15)
        note("client-go thawed: it worked beside ours (its known fault)", max(0, go.stints()[-1].last - thawed))
        self.wait_renewed(stint.candidate.name, boot_ns())
        self.assertEqual([s.owner for o in ours for s in o.stints()], [stint.owner], "ours is not disturbed by it")

    def test_many_faults(self):
        """Whoever leads is released, killed or frozen, again and again; the seed is printed, so that a run can be repeated."""
        print(f"--random-seed={self.seed}")
        chance = random.Random(self.seed)
        self.lead(Ours, "a", "b", "c")
        self.wait_connected(self.start(ClientGo, "go"))
        done = []
        for turn in range(self.faults):
            leader = wait_for(self.leader, f"a leader after {done}, seed {self.seed}", 3 * self.settings["lease"])
            # Ours take over faster, so that client-go leads only where all of ours leave.
            fault = chance.choice(("release", "kill", "freeze", "freeze") + ("leave",) * isinstance(leader, Ours))
            pause_s = chance.uniform(0.2, 1.8 * self.settings["lease"])
            done.append(f"{fault} {leader}" + (f" {pause_s:.1f} s" if fault == "freeze" else ""))
            began = boot_ns()
            if fault == "freeze":
                if isinstance(leader, ClientGo):
                    self.freeze_client_go(leader, began + int(pause_s * SECOND))
                else:
                    leader.freeze()
                    self.wait_time(began + int(pause_s * SECOND))
                    leader.thaw()
            else:
                gone = [leader]
                if fault == "kill":
                    leader.crash()
                else:
                    if fault == "leave":
                        gone = [c for c in self.candidates if isinstance(c, Ours) and c.alive()]
                    self.end_all(gone)
                    wait_for(self.leader, "client-go leads", 3 * self.settings["lease"])
                for one in gone:
                    self.wait_connected(self.start(type(one), f"{one.name.rstrip('0123456789')}{turn}"))
            after = boot_ns()
            at_work = lambda: any(s.last > after for s in self.stints())  # noqa: E731
            wait_for(at_work, f"work after {done}, seed {self.seed}", 3 * self.settings["lease"])
        print(", ".join(done))
