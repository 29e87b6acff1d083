"""`run --on-outage=pause` on the real API server: frozen work continues if no other candidate has led, and only then."""
import json
import pathlib
import signal
from typing import Any
from collections.abc import Callable

import pytest
from interop import stages_world as world
from interop.realserver import RESTRICTED
from interop.stages_world import LOCK, LONG, REPORTS, SECOND, ClientGo, Ours, Stage, boot_ns, kill_after_ns, note
from support.process import is_alive, wait_for
from support.proxy import LOSE_BOTH, PASS, Proxy

pytestmark = pytest.mark.usefixtures("real_server")


class Pausing(Ours):
    def __init__(self, name: str, folder: pathlib.Path, settings: dict[str, float], user: str = RESTRICTED) -> None:
        super().__init__(name, folder, settings, REPORTS._replace(user=user), "--on-outage=pause", "-o", "json")
        self.lock = REPORTS  # the same one, whoever asks for it

    def saw(self, event: str) -> list[Any]:
        """The events of that name, so far."""
        return [found for found in self.events() if found["event"] == event]


class Pauses(Stage):
    def pause(self, begin: Callable[[], None], candidates: list[Pausing]) -> int:
        """An outage that is longer than the lease. Returns when it began."""
        begin()
        down = boot_ns()
        self.wait_time(down + int((self.settings["lease"] + 2) * SECOND))
        self.assertEqual(len(candidates[0].saw("paused")), 1)
        self.assertLess(max(c.stamps()[-1][0] for c in candidates if c.stamps()), down + kill_after_ns(self.settings), "work that was not frozen in time")
        return down

    def term_mark(self) -> Any:
        return json.loads(world.server.lease(LOCK)["metadata"]["annotations"]["leasehold.dev/term"])

    def continues(self, begin: Callable[[], None], end: Callable[[], None]) -> None:
        """The same process with the same token, and no other in the meantime."""
        candidates, stint = self.lead(Pausing, "a", "b", "c")
        self.wait_renewed("a", boot_ns())  # the token comes into the record with the first renewal
        token = self.term_mark()["token"]
        for _ in range(2):
            self.pause(begin, candidates)
            candidates[0].events_path.write_text("")
            end()
            back = boot_ns()
            wait_for(lambda: candidates[0].stamps()[-1][0] > back, "the frozen worker", 3 * self.settings["lease"])
            self.wait_renewed("a", boot_ns())
            self.assertEqual([s.owner for s in self.stints()], [stint.owner], "the same work, and no other")
            self.assertEqual((self.term_mark()["token"], self.term_mark()["holder"]), (token, "a"))
            self.assertEqual(candidates[0].saw("stopped_leading"), [])

    def test_the_same_process_continues_after_a_restart_of_the_server(self) -> None:
        self.continues(world.server.kill, world.server.start)

    def test_the_same_process_continues_after_a_server_that_never_answered(self) -> None:
        self.continues(world.server.freeze, world.server.thaw)

    def test_the_same_process_continues_after_an_outage_of_etcd(self) -> None:
        """The API server answers with errors, and may apply a write later."""
        etcd = world.server.etcd
        self.addCleanup(etcd.send_signal, signal.SIGCONT)
        self.continues(lambda: etcd.send_signal(signal.SIGSTOP), lambda: etcd.send_signal(signal.SIGCONT))

    def test_no_second_lease_passes_if_the_frozen_leader_has_died(self) -> None:
        """The lease expires during the outage, so the standbys need not wait after it."""
        self.settings = LONG
        with Proxy(world.server.port) as proxy:
            def begin() -> None:
                # The server would apply a waiting renewal when it continues, and the standbys would wait for another lease.
                proxy.mode = LOSE_BOTH
                world.server.freeze()

            world.server.write_kubeconfig("far", port=proxy.port, token=world.server.tokens[RESTRICTED])
            candidates = self.start(Pausing, "a", more=("far",))
            self.wait_stint(0, candidates)
            candidates += self.start(Pausing, "b", "c")
            wait_for(lambda: all(c.saw("new_leader") for c in candidates[1:]), "the standbys to know the leader", 15)
            down = self.pause(begin, candidates)
            candidates[0].crash()
        back = boot_ns()
        world.server.thaw()
        took = self.wait_stint(down, candidates[1:]).first - back
        note("frozen leader has died: another works, from the return of the server", took)
        self.assertLess(took, self.settings["lease"] * SECOND / 2, "the standbys have waited for another lease")

    def loses(self, other: type) -> None:
        """The pausing candidates do not reach the server; another one does, and leads."""
        with Proxy(world.server.port) as proxy:
            world.server.write_kubeconfig("far", port=proxy.port, token=world.server.tokens[RESTRICTED])
            frozen = self.start(Pausing, "a", more=("far",))
            worker = int(self.wait_stint(0, frozen).owner.split("#")[1])
            standbys = self.start(Pausing, "b", "c", more=("far",))
            wait_for(lambda: all(c.saw("new_leader") for c in standbys), "the standbys to know the leader", 15)
            self.wait_connected(self.start(other, "d"))
            proxy.mode = LOSE_BOTH
            down = boot_ns()
            leads = self.wait_stint(down, self.candidates[3:])
            self.assertEqual(len(frozen[0].saw("paused")), 1)
            self.assertTrue(is_alive(worker), "frozen, and not dead")
            proxy.reset()
            proxy.mode = PASS
            wait_for(lambda: not is_alive(worker), "the end of the frozen worker", 2 * self.settings["lease"])
            self.wait_renewed("d", boot_ns())
            self.assertEqual(frozen[0].saw("resumed"), [])
            self.assertEqual([s.owner for s in self.stints() if s.first > down], [leads.owner])
            for candidate in self.candidates:
                candidate.terminate()
                candidate.wait()

    def test_frozen_work_is_killed_if_ours_without_a_pause_has_led(self) -> None:
        self.loses(Ours)

    def test_frozen_work_is_killed_if_client_go_has_led(self) -> None:
        self.loses(ClientGo)
