"""A Lease whose times are an hour ahead: the real client-go sees that our leader lives, and the manual's commands reset the times."""
import os
import subprocess
import time

import pytest
from interop import stages_world as world
from interop.realserver import ADMIN, NAMESPACE, REPOSITORY, programs
from interop.stages_world import LOCK, SECOND, ClientGo, Ours, Stage, boot_ns
from support.manual import blocks_of

PAGE = "docs/reference/restore.md"


@pytest.fixture(scope="module", autouse=True)
def peers(real_server):
    programs("elector", "kubectl")


class FutureStamps(Stage):
    settings = world.WHOLE

    def put_lease(self, holder):
        ahead = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() + 3600))
        duration = int(self.settings["lease"]) if holder else 1
        spec = {"holderIdentity": holder, "leaseDurationSeconds": duration, "acquireTime": ahead, "renewTime": ahead, "leaseTransitions": 1}
        world.server.delete_lease(LOCK)
        world.server.request("POST", world.server.lease_path(), {"metadata": {"name": LOCK}, "spec": spec})

    def assert_keeps_the_lease(self, leader, seconds):
        self.wait_time(boot_ns() + int(seconds * SECOND))
        self.assertIs(self.leader(), leader)
        self.assertEqual(len(self.stints()), 1)

    def test_client_go_sees_the_renewals(self):
        self.put_lease("")
        (a,), _ = self.lead(Ours, "a")
        self.wait_connected(self.start(ClientGo, "go"))
        self.assert_keeps_the_lease(a, self.settings["lease"] + 3)

    def test_client_go_sees_a_restart(self):
        """client-go begins to wait 3 s after our candidate, so its wait for the old record ends before our first renewal."""
        self.settings = {"lease": 10.0, "deadline": 8.0, "retry": 0.2}
        self.put_lease("a")
        began = boot_ns()
        (a,) = self.start(Ours, "a", more=(world.REPORTS, "--renew-interval", "6s"))
        self.wait_connected([a])
        self.wait_time(boot_ns() + 3 * SECOND)
        self.wait_connected(self.start(ClientGo, "go"))
        self.wait_stint(began, [a])
        self.assert_keeps_the_lease(a, 5)

    def test_the_manual_resets_the_times(self):
        self.put_lease("")
        (a,), _ = self.lead(Ours, "a")
        a.terminate()
        a.wait()
        world.server.kubectl("-n", NAMESPACE, "annotate", "lease", LOCK, "leasehold.dev/proofs={}")
        self.assertGreater(self.renewed_at(world.server.lease(LOCK)), boot_ns() + 3000 * SECOND)

        (block,) = (block for block in blocks_of(PAGE, (REPOSITORY / PAGE).read_text()) if block.mark == "reset-times")
        kubectl = f'kubectl() {{ {programs("kubectl")}/kubectl --kubeconfig {world.server.kubeconfig(ADMIN)} -n {NAMESPACE} "$@"; }}\n'
        subprocess.run(["bash", "-euc", kubectl + block.text], env={"PATH": os.environ["PATH"], "HOME": str(self.folder)}, check=True)
        self.assertNotIn("leasehold.dev/proofs", world.server.lease(LOCK)["metadata"]["annotations"])

        self.lead(Ours, "b")
        self.assertLess(self.renewed_at(world.server.lease(LOCK)), boot_ns() + world.SLACK_NS)
