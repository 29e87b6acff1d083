"""Locks that a tool has created empty, or has copied from another cluster: what `run` and `doctor` do and say."""
import json
import pathlib
import re
import time

from e2e.cli_world import World

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
MERGE = "application/merge-patch+json"
HIGH = str(2**63 + 1)


class Restored(World):
    def setUp(self) -> None:
        super().setUp()
        self.start_dev()

    def says(self, *arguments: str) -> str:
        result = self.leasehold(*arguments)
        self.assertEqual(result.returncode, 0, result)
        return result.stdout + result.stderr

    def test_an_empty_lease_gets_an_author(self) -> None:
        self.put_lease("g", {})
        self.assertIn("does not say who wrote Lease g", self.says("doctor", "g"))
        self.assertNotIn("who wrote", self.says("run", "g", *self.times, "--", "true"))
        self.assertEqual([entry["manager"] for entry in self.lease("g")["metadata"]["managedFields"]], ["leasehold"])
        self.assertNotIn("who wrote", self.says("doctor", "g"))

    def test_a_renew_time_more_than_a_lease_ahead_gets_a_warning_and_the_same_exit_status(self) -> None:
        for group, holder, hours, warns in (("near", "a", 1, False), ("far", "a", 3, True), ("free", "", 3, True)):
            stamp = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() + hours * 3600))
            self.put_lease(group, {"holderIdentity": holder, "leaseDurationSeconds": 7200 if holder else 1, "renewTime": stamp})
            status = self.leasehold("status", group, "-o", "name")
            self.assertEqual((status.returncode, status.stdout), (0 if holder else 3, holder + "\n"))
            for said in (status.stderr, self.says("doctor", group)):
                self.assertEqual(bool(re.search(r"(?s)ahead: a clock is or was wrong.*--observe", said)), warns, said)
        self.assertEqual(re.findall(r"(\w+): the renew time", self.says("status")), ["far", "free"])

    def test_each_lease_of_the_manifests_has_a_label(self) -> None:
        text = "---\n".join(path.read_text() for path in DEPLOY.glob("*.yaml"))
        leases = re.findall(r'"kind":"Lease".*|\nkind: Lease\n(?:[^-].*\n)*', text)
        self.assertTrue(leases)
        for lease in leases:
            self.assertRegex(lease, r'labels"?:')

    def moved(self, path: str, *lock: str) -> None:
        run, doctor = ("run", "g", *lock, "--", "true"), ("doctor", "g", *lock)
        self.assertNotIn("backwards", self.says(*run) + self.says(*doctor))
        copy = re.sub(r'(token\\":\\")\d+', rf"\g<1>{HIGH}", json.dumps(self.request("GET", path)))
        self.request("PUT", path, json.loads(copy))
        for command in (doctor, run, run, doctor):  # the first term replaces the mark
            self.assertEqual(self.says(*command).count(f"a term had the token {HIGH}"), 1, command)
        self.request("PATCH", path, {"metadata": {"annotations": {"leasehold.dev/highest-token": None}}}, MERGE)
        self.assertNotIn("backwards", self.says(*run) + self.says(*doctor))

    def test_a_lease_from_another_cluster(self) -> None:
        self.moved(f"{LEASES}/g")

    def test_a_configmap_from_another_cluster(self) -> None:
        self.moved("/api/v1/namespaces/default/configmaps/leaders", "--lock", "configmap")
