"""`leasehold release` on the real API server: the lease of a leader that was killed ends with it, and a late write of the dead does no harm."""
import pathlib
import subprocess
from typing import Any

import pytest
from interop import stages_world as world
from interop.realserver import NAMESPACE, RESTRICTED
from interop.stages_world import LOCK, LONG, REPORTS, Ours, Stage, boot_ns
from support import LEASEHOLD
from support.process import die_with_parent, wait_for
from support.proxy import HOLD_REQUESTS, Proxy

pytestmark = pytest.mark.usefixtures("audited_server")


class Sheltered(Ours):
    """With a local lock, and a releaser that lives on when all processes of the candidate are killed."""

    def __init__(self, name: str, folder: pathlib.Path, settings: dict[str, float], user: str = RESTRICTED) -> None:
        file = folder / f"{name}.lock"
        super().__init__(name, folder, settings, REPORTS._replace(user=user), "--local-lock", file, "--renew-interval", "1s",
                         "--user-agent", f"candidate-{name}")
        self.lock = REPORTS
        command = [LEASEHOLD, "release", LOCK, "--kubeconfig", world.server.kubeconfig(RESTRICTED), "-n", NAMESPACE, "--keep-running",
                   "--children-hold-lock", "--local-lock", file]
        with open(folder / f"{name}.release", "ab") as log:
            self.releaser = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=die_with_parent)

    def wait(self, timeout_s: float = 10) -> int:
        code = int(super().wait(timeout_s))
        self.releaser.terminate()
        self.releaser.wait()
        return code


class Releases(Stage):
    settings = LONG  # so that no lease expires in these tests

    def test_the_lease_is_released_before_the_next_term(self) -> None:
        (a, b), _ = self.lead(Sheltered, "a", "b")
        lease, struck = world.server.lease(LOCK), boot_ns()
        a.crash()
        world.server.assert_released(lease)
        self.assertLess(self.wait_stint(struck, [b]).first, self.lease_end(lease), "a release must spare the wait")

    def refused(self) -> list[Any]:
        """Writes of the first candidate that were based on an old version."""
        return [e for e in world.server.asked(f"/leases/{LOCK}", code=409) if e["userAgent"] == "candidate-a"]

    def test_a_late_write_of_the_dead_changes_nothing(self) -> None:
        with Proxy(world.server.port) as proxy:
            world.server.write_kubeconfig("held", port=proxy.port, token=world.server.tokens[RESTRICTED])
            (a,) = self.start(Sheltered, "a", more=("held",))
            self.wait_stint(0, [a])
            (b,) = self.start(Sheltered, "b")
            self.wait_connected([b])
            self.wait_renewed("a", boot_ns())
            proxy.mode = HOLD_REQUESTS
            wait_for(lambda: proxy.held, "a renewal that does not arrive", self.settings["deadline"])
            struck = boot_ns()
            a.crash()
            self.wait_stint(struck, [b])
            self.wait_renewed("b", boot_ns())
            self.assertEqual(self.refused(), [])
            proxy.deliver()
            wait_for(self.refused, "the late write to be refused", 15)
            self.wait_renewed("b", boot_ns())
            self.assertEqual(len(b.stints()), 1, "the work of the new leader was not disturbed")
