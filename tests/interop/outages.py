"""The real API server is away, frozen, restarted, has forgotten its history, or rejects what ours ask."""
import json

import pytest
from interop import stages_world as world
from interop.realserver import NAMESPACE, RESTRICTED, ApiError
from interop.stages_world import LOCK, LONG, REPORTS, SECOND, Ours, Stage, boot_ns, kill_after_ns, note
from support.process import wait_for

pytestmark = pytest.mark.usefixtures("audited_server")

NO_SEATS = "no-seats"
FLOW_SCHEMAS = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas"
PRIORITY_LEVEL = {
    "apiVersion": "flowcontrol.apiserver.k8s.io/v1",
    "kind": "PriorityLevelConfiguration",
    "metadata": {"name": NO_SEATS},
    "spec": {"type": "Limited", "limited": {"nominalConcurrencyShares": 0, "borrowingLimitPercent": 0, "limitResponse": {"type": "Reject"}}},
}
FLOW_SCHEMA = {
    "metadata": {"name": NO_SEATS},
    "spec": {
        "priorityLevelConfiguration": {"name": NO_SEATS},
        "matchingPrecedence": 2,
        "rules": [
            {
                "subjects": [{"kind": "User", "user": {"name": RESTRICTED}}],
                "resourceRules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"], "namespaces": ["*"]}],
            }
        ],
    },
}


class Rejections:
    """Priority and fairness answer 429 to ours; watches that stand go on. A level without seats still takes one request at a time: here
    one whose body never comes."""

    def __init__(self):
        self.unfinished = []

    def begin(self):
        world.server.kubectl("apply", "-f", "-", stdin=json.dumps(PRIORITY_LEVEL))
        world.server.request("POST", FLOW_SCHEMAS, FLOW_SCHEMA)
        wait_for(self._holds, "the server to reject", 30)

    def end(self):
        world.server.request("DELETE", f"{FLOW_SCHEMAS}/{NO_SEATS}")
        for connection in self.unfinished:
            connection.close()

    def seen(self):
        """By ours, so far."""
        return sum(e.get("userAgent", "").startswith("leasehold") for e in world.server.asked(RESTRICTED, code=429))

    def _holds(self):
        # One that comes while another is under way is rejected itself. The server asks for the body only of one that it has taken.
        connection = world.server.connect()
        self.unfinished.append(connection)
        connection.request("POST", world.server.lease_path(), headers={**world.server.headers(RESTRICTED), "Content-Length": "1000", "Expect": "100-continue"})
        if not connection.sock.recv(1024).startswith(b"HTTP/1.1 100"):
            return False
        try:
            world.server.request("GET", world.server.lease_path(LOCK), user=RESTRICTED)
        except ApiError as error:
            return error.status == 429
        return False


class Short(Stage):
    def test_short_outage_is_survived(self):
        _, stint = self.lead(Ours, "a", "b", "c")
        for _ in range(3):
            world.server.freeze()
            self.wait_time(boot_ns() + SECOND)
            world.server.thaw()
            self.wait_renewed("a", boot_ns())
        self.assertEqual([s.owner for s in self.stints()], [stint.owner], "the same work, never stopped")

    def test_outage_between_deadline_and_lease(self):
        self.lead(Ours, "a", "b", "c")
        world.server.freeze()
        down = boot_ns()
        self.wait_time(down + int(3.2 * SECOND))
        world.server.thaw()
        stint = self.wait_stint(down + int(self.settings["deadline"] * SECOND))
        self.wait_renewed(stint.candidate.name, boot_ns())
        note("outage of 3.2 s: work again, from its end", stint.first - down - int(3.2 * SECOND))

    def outage(self, begin, end):
        _, first = self.lead(Ours, "a", "b", "c")
        begin()
        down = boot_ns()
        self.wait_time(down + int((self.settings["lease"] + 2) * SECOND))
        last = max(s.last for s in self.stints())
        note("long outage: last work after the server was gone", last - down)
        self.assertLess(last, down + kill_after_ns(self.settings), "work outlived kill_at")
        self.assertEqual([s.owner for s in self.stints()], [first.owner], "nobody may begin without the server")
        end()
        back = boot_ns()
        stint = self.wait_stint(last)
        note("long outage: work again, from the readiness of the server", stint.first - back)
        self.wait_renewed(stint.candidate.name, boot_ns())
        self.assertTrue(all(candidate.alive() for candidate in self.candidates), "an outage ends no candidate")

    def test_long_outage(self):
        self.outage(world.server.kill, world.server.start)

    def test_orderly_stop_that_waits_for_watches(self):
        """The server takes no connection any more and waits for watches to end: ours, when they have been silent for too long."""
        self.outage(world.server.stop, world.server.start)

    def test_server_accepts_and_never_answers(self):
        self.outage(world.server.freeze, world.server.thaw)

    def test_rejections_for_longer_than_the_deadline(self):
        rejections = Rejections()
        before = rejections.seen()
        self.outage(rejections.begin, rejections.end)
        self.assertGreater(rejections.seen(), before, "the server rejected nothing")


class Long(Stage):
    """With room for a restart within the deadline."""

    settings = LONG

    def survive(self, event):
        _, stint = self.lead(Ours, "a", "b", "c")
        event()
        self.wait_renewed("a", boot_ns())
        self.assertEqual([s.owner for s in self.stints()], [stint.owner], "the same work, never stopped")

    def test_restart_of_the_server_is_survived(self):
        self.survive(world.server.restart)

    def test_orderly_restart_is_survived(self):
        """Where the server ends the watches itself. Else it waits for them for longer than most leaders may be without it."""
        world.server.flags.append("--shutdown-watch-termination-grace-period=1s")
        self.addCleanup(world.server.flags.clear)
        world.server.restart()

        def restart():
            world.server.stop()
            world.server.start()

        self.survive(restart)

    def test_rejections_for_less_than_the_deadline(self):
        def some():
            rejections = Rejections()
            before = rejections.seen()
            rejections.begin()
            wait_for(lambda: rejections.seen() > before + 1, "two rejections", 20)
            rejections.end()

        self.survive(some)

    def test_compaction_under_a_watch(self):
        """The server hides it behind a history of its own, until it is restarted. Then a watch that goes on from before gets 410."""
        (a,) = self.start(Ours, "a")
        self.wait_stint(0, [a])
        (b,) = self.start(Ours, "b", more=[REPORTS, "--user-agent", "b"])

        def watches():
            """Paths of those that b was given."""
            return [e["requestURI"] for e in world.server.asked("/leases?", code=200) if e["userAgent"] == "b" and e["stage"] == "ResponseStarted"]

        wait_for(watches, "b to watch", 30)
        self.wait_renewed("a", boot_ns())
        world.server.request("POST", f"/api/v1/namespaces/{NAMESPACE}/configmaps", {"metadata": {"name": "other"}})  # which no watch of b tells
        world.server.compact()
        world.server.restart()
        wait_for(lambda: len(watches()) > 2 and "resourceVersion" not in watches()[-1], lambda: f"b to begin anew: {watches()}", 30)
        self.assertIn("resourceVersion", watches()[-2], "b did not go on from before")
        self.assertIn("'code': 410", str(world.server.request("GET", watches()[-2])), "what the server says to this very request")
        asked = boot_ns()
        a.terminate()
        stint = self.wait_stint(asked, [b])
        self.assertLess(stint.first - a.stints()[-1].last, self.settings["lease"] * SECOND / 2, "a release must spare the wait")
