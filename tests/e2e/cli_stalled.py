"""What `leasehold status` says about a rollout that waits."""
import json
import time

import pytest
from e2e.cli_world import LONG_FOR_RESIGN, PATIENCE, Workers
from support.process import wait_for

PODS = "/api/v1/namespaces/default/pods"
HASH, REVISION = "pod-template-hash", "controller-revision-hash"


class Stalled(Workers):
    def setUp(self) -> None:
        super().setUp()
        self.times = LONG_FOR_RESIGN

    def lead(self, pod: str, revision: str) -> None:
        self.run_worker(pod, flags=("--revision", revision, "--healthy-after", "200ms"))
        self.works(pod)
        wait_for(lambda: json.loads(self.leasehold("status", "g", "-o", "json").stdout).get("proven_revisions") == [revision], "the proof")

    def put_pod(self, name: str, labels: dict[str, str], phase: str = "Running", ready: bool = False) -> None:
        self.request("POST", PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": labels},
                                    "spec": {"containers": [{"name": "c", "image": "i"}]}})
        status = {"phase": phase, "conditions": [{"type": "Ready", "status": str(ready)}]}
        self.request("PATCH", f"{PODS}/{name}/status", {"status": status}, "application/merge-patch+json")

    def hints(self, *words: str) -> str:
        done = self.leasehold("status", *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stderr)

    def test_a_failed_trial_names_the_ways_on(self) -> None:
        self.lead("old", "one")
        self.assertEqual(self.run_worker("new", "false", flags=("--revision", "two")).wait(PATIENCE), 1)
        self.works("old", self.events("new")[-1]["boottime_ns"])
        self.assertIn("ignore this if these Pods are gone; otherwise roll back soon: each replaced Pod gets another trial. "
                      "To try again now, delete such a Pod or run `leasehold transfer g --to POD -n default`", self.hints("g"))

    @pytest.mark.timed(long_lease=True)  # PODS_WAIT_NS
    def test_a_failed_trial_is_shown_while_its_pods_remain(self) -> None:
        def says(words: str) -> str:
            return wait_for(lambda: words in (said := self.hints("g")) and said, words)

        self.lead("app-one-aaaaa", "one")
        self.put_pod("app-one-aaaaa", {HASH: "one"}, ready=True)
        self.assertEqual(self.run_worker("app-two-bbbbb", "false", flags=("--revision", "two")).wait(PATIENCE), 1)
        self.works("app-one-aaaaa", self.events("app-two-bbbbb")[-1]["boottime_ns"])
        pods = ("app-two-aaaaa", "app-two-bbbbb", "app-two-ccccc")
        for pod in pods:
            self.put_pod(pod, {HASH: "two"})
        says(f"`kubectl logs -l {HASH}=two --all-containers --prefix --tail=-1 -n default` says why")

        restarts = [{"name": "proxy", "restartCount": 0}, {"name": "c", "restartCount": 1}]
        self.request("PATCH", f"{PODS}/app-two-bbbbb/status", {"status": {"containerStatuses": restarts}}, "application/merge-patch+json")
        self.assertNotIn("app-two-aaaaa", says("`kubectl logs app-two-bbbbb -c c --previous -n default` says why\nleasehold status: roll back"))
        restarts[1]["name"] = "c; d"
        self.request("PATCH", f"{PODS}/app-two-bbbbb/status", {"status": {"containerStatuses": restarts}}, "application/merge-patch+json")
        says("`kubectl logs app-two-bbbbb -c 'c; d' --previous -n default`")

        for pod in pods:
            self.request("DELETE", f"{PODS}/{pod}")
        wait_for(lambda: self.hints("g") == self.hints() == "", "silence")
        self.fault(action="refuse", code=403, resource="pods")
        says("ignore this if these Pods are gone")

    def test_the_transfer_names_the_lock(self) -> None:
        for kind, named in (("lease", "--lock-name x"), ("configmap", "--lock configmap --lock-name x")):
            lock = ("--lock", kind, "--lock-name", "x")
            self.assertEqual(self.run_worker("new", "false", flags=("--revision", "two", *lock)).wait(PATIENCE), 1)
            self.assertIn(f"`leasehold transfer g --to POD -n default {named}`", self.leasehold("status", "g", *lock).stderr)

    def test_a_failed_trial_is_shown_for_a_day(self) -> None:
        self.lead("old", "one")
        lease = self.lease("g")
        annotations = lease["metadata"]["annotations"]
        tried = [{"revision": name, "trials": 1, "at": int(time.time() - hours * 3600) * 1000} for name, hours in (("three", 23), ("two", 25))]
        annotations["leasehold.dev/proofs"] = json.dumps({**json.loads(annotations["leasehold.dev/proofs"]), "tried": tried})
        self.put_lease("copy", lease["spec"], annotations)
        trials = json.loads(self.leasehold("status", "copy", "-o", "json").stdout)["trials"]
        self.assertEqual([trial["revision"] for trial in trials], ["three"])
        self.assertNotIn("revision two", self.hints("copy"))

    def test_a_running_trial_needs_no_command(self) -> None:
        self.run_worker("new", flags=("--revision", "two", "--healthy-after", "10m"))
        self.works("new")
        self.assertRegex(self.hints("g"), r"^.*\(trial 1: running\)\n$")

    @pytest.mark.timed(long_lease=True)  # PODS_WAIT_NS
    def test_a_pod_of_a_deployment_waits_before_its_trial(self) -> None:
        self.lead("my-app-5f6d8-aaaaa", "5f6d8")
        self.put_pod("my-app-5f6d8-bbbbb", {HASH: "5f6d8"})
        self.put_pod("my-app-7d4b9c-aaaaa", {HASH: "7d4b9c"}, ready=True)
        self.put_pod("my-app-db-7d4b9c-aaaaa", {HASH: "7d4b9c"})
        self.put_pod("my-web-7d4b9c-aaaaa", {HASH: "7d4b9c"})
        self.put_pod("my-app-db-0", {REVISION: "my-app-db-7d4b9c"})
        self.assertEqual(self.hints("g"), "")

        self.put_pod("my-app-7d4b9c-bbbbb", {HASH: "7d4b9c"})
        self.put_pod("my-app-7d4b9c-ccccc", {HASH: "7d4b9c"})
        hint = ("leasehold status: g: Pod my-app-7d4b9c-bbbbb of another revision is not ready; "
                "`kubectl logs --all-containers my-app-7d4b9c-bbbbb -n default` says why\n")
        self.assertEqual((self.hints("g"), self.hints(), self.hints("g", "-o", "json")), (hint, hint, ""))

        self.fault(action="refuse", code=403, resource="pods")
        self.assertEqual((self.hints("g"), self.hints()), ("", ""))

    @pytest.mark.timed(long_lease=True)  # PODS_WAIT_NS
    def test_a_pod_of_a_stateful_set_does_not_start(self) -> None:
        self.lead("app-0", "app-5f6d8")
        self.put_pod("app-db-0", {REVISION: "app-db-7d4b9c"})
        self.assertEqual(self.hints("g"), "")
        self.put_pod("app-10", {REVISION: "app-7d4b9c"}, "Pending")
        self.assertIn("`kubectl describe pod app-10 -n default` says why", self.hints("g"))
