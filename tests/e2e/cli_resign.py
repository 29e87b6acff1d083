"""`resign` and `transfer`: the leader hands over when an operator asks, to whom it was asked to, and to nobody else."""
import json
import subprocess
import time

import pytest
from e2e.cli_world import LEASEHOLD, LONG_FOR_CONFIGMAP, LONG_FOR_RESIGN, RARE_RENEWALS, World
from support.candidate import json_lines
from support.process import wait_for

# What both kinds of lock take.
SETTINGS = ("--lease-duration", "5s", "--renew-deadline", "3s", "--renew-interval", "1s", "--retry-period", "1s")


class Resign(World):
    def setUp(self):
        super().setUp()
        self.start_dev()
        self.times = SETTINGS if self.is_timed else LONG_FOR_CONFIGMAP

    def stand(self, lock, group, identity, settings=()):
        path = self.folder / f"{lock}-{group}-{identity}.events"
        process = self.spawn(LEASEHOLD, "run", group, "--lock", lock, "--identity", identity, *(settings or self.times), "--events", path, "-o", "json", "--",
                             "sleep", "1000", stderr=subprocess.DEVNULL)
        return process, lambda: [e["event"] for e in json_lines(path)]

    KEYS = {"lease": "leasehold.dev/handover", "configmap": "leasehold.ask.g"}
    PATHS = {"lease": "/apis/coordination.k8s.io/v1/namespaces/default/leases/g", "configmap": "/api/v1/namespaces/default/configmaps/leaders"}

    def beside(self, lock):
        """What stands in the lock object and is no record."""
        lock_object = self.request("GET", self.PATHS[lock])
        fields = lock_object["data"] if lock == "configmap" else lock_object["metadata"]["annotations"]
        return {key: value for key, value in fields.items() if not key.startswith(("leader.", "leasehold.term.", "leasehold.dev/term"))}

    def patch_lock(self, lock, patch):
        self.request("PATCH", self.PATHS[lock], patch, kind="application/merge-patch+json")

    def ask_by_hand(self, lock, text):
        fields = {self.KEYS[lock]: json.dumps(text)}
        self.patch_lock(lock, {"data": fields} if lock == "configmap" else {"metadata": {"annotations": fields}})

    def token(self, lock):
        return json.loads(self.leasehold("status", "g", "--lock", lock, "-o", "json").stdout)["fencing_token"]

    def leader(self, lock, group):
        result = self.leasehold("status", group, "--lock", lock, "-o", "json")
        return json.loads(result.stdout)["leader"] if result.stdout else None

    def three(self, lock, group):
        events = {identity: self.stand(lock, group, identity)[1] for identity in "abc"}
        wait_for(lambda: self.leader(lock, group), "a leader")
        wait_for(lambda: all(len(e()) > 0 for e in events.values()), "all three")
        return events

    @pytest.mark.timed
    def test_resign(self):
        for lock in ("lease", "configmap"):
            events = self.three(lock, "g")
            before = self.leader(lock, "g")
            result = self.leasehold("resign", "g", "--lock", lock)
            self.assertEqual((result.returncode, result.stderr), (0, ""))
            after = result.stdout.strip()
            self.assertNotEqual(after, before)
            self.assertEqual(self.leader(lock, "g"), after)
            wait_for(lambda: "stopped_leading" in events[before](), "the end of the term")  # the next leader can be faster
            told = [word for word in events[before]() if word in ("started_leading", "stop_work", "stopped_leading")]
            self.assertEqual(told, ["started_leading", "stop_work", "stopped_leading"])

    @pytest.mark.timed
    def test_transfer(self):
        for lock in ("lease", "configmap"):
            self.three(lock, "g")
            for wanted in ("c", "a", "b", "b"):
                result = self.leasehold("transfer", "g", "--lock", lock, "--to", wanted)
                self.assertEqual((result.returncode, result.stdout, result.stderr), (0, wanted + "\n", ""))

    @pytest.mark.timed
    def test_a_young_term_need_not_be_renewed_first(self):
        """Its token is not in the record yet. In the ConfigMap, another group writes the object meanwhile."""
        self.stand("configmap", "h", "x")
        for lock in ("lease", "configmap"):
            for identity in "ab":
                self.stand(lock, "g", identity, RARE_RENEWALS)
            wait_for(lambda: self.leader(lock, "g"), "a leader")
            for number in range(4):
                before = self.leader(lock, "g")
                after = "b" if before == "a" else "a"
                command = ("transfer", "g", "--to", after) if number % 2 else ("resign", "g")
                if lock == "configmap":
                    self.patch_lock(lock, {"data": {"other": str(number)}})
                result = self.leasehold(*command, "--lock", lock, "--timeout", "20s")
                self.assertEqual((result.returncode, result.stdout, result.stderr), (0, after + "\n", ""))
                self.assertIsNone(self.token(lock))

    def test_a_leader_without_any_other_candidate(self):
        """The lock is free for a retry period. The command must see that, also on a busy machine."""
        self.stand("lease", "g", "only", (*LONG_FOR_RESIGN[:-1], "8s"))
        wait_for(lambda: self.leader("lease", "g") == "only", "a leader")
        result = self.leasehold("resign", "g")
        self.assertEqual((result.returncode, result.stdout), (0, "only\n"))
        self.assertIn("waiting for the next leader, which is only again if there is no other candidate", result.stderr)

    @pytest.mark.timed(long_lease=True)
    def test_a_long_lease_does_not_prolong_a_transfer_to_nobody(self):
        self.candidate("g", "a")
        wait_for(lambda: self.leader("lease", "g"), "a leader")
        began = time.monotonic()
        self.assertIn("has answered to the name nobody", self.leasehold("transfer", "g", "--to", "nobody").stderr)
        self.assertLess(time.monotonic() - began, 25)

    @pytest.mark.timed
    def test_a_transfer_to_nobody_leaves_the_leader_alone(self):
        for lock in ("lease", "configmap"):
            events = self.three(lock, "g")
            if lock == "configmap":
                self.patch_lock(lock, {"data": {"leasehold.ask.other": "kept", "mine": "kept"}})
            leader, before = self.leader(lock, "g"), self.beside(lock)
            result = self.leasehold("transfer", "g", "--lock", lock, "--to", "nobody", "--timeout", "2s")
            self.assertEqual((result.returncode, result.stdout, len(result.stderr.splitlines())), (1, "", 1))
            self.assertIn("no candidate of g has answered to the name nobody", result.stderr)
            self.assertIn(f"{leader} was not asked to hand over", result.stderr)
            self.assertEqual(self.beside(lock), before, "the offer is taken back, and nothing else")
            self.assertEqual([e().count("started_leading") + e().count("stop_work") for e in events.values() if "started_leading" in e()], [1])

    def test_a_running_pod_that_is_no_candidate_stops_no_worker(self):
        events = self.stand("lease", "g", "a")[1]
        wait_for(lambda: self.leader("lease", "g"), "a leader")
        pods = "/api/v1/namespaces/default/pods"
        pod = self.request("POST", pods, {"metadata": {"name": "other"}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
        self.request("PUT", f"{pods}/other/status", {**pod, "status": {"phase": "Running"}})

        def gives_up():
            result = self.leasehold("transfer", "g", "--to", "other", "--timeout", "8s")
            self.assertEqual((result.returncode, result.stdout), (1, ""))
            return "a was not asked to hand over; if the name is right" in result.stderr

        wait_for(gives_up, "the end of the offer")  # on a busy machine, the time can be over earlier
        self.assertNotIn("stop_work", events())

    @pytest.mark.timed(long_lease=True)
    def test_a_candidate_without_a_watch_gets_a_retry_period_to_answer(self):
        self.fault(action="refuse", code=403, verb="watch")
        self.stand("lease", "g", "a", LONG_FOR_RESIGN)
        wait_for(lambda: self.leader("lease", "g"), "a leader")
        events = self.stand("lease", "g", "b", ("--lease-duration", "10m", "--retry-period", "8s"))[1]
        wait_for(lambda: "new_leader" in events(), "the first read of b")
        result = self.leasehold("transfer", "g", "--to", "b")
        self.assertEqual((result.returncode, result.stdout), (0, "b\n"), result.stderr)

    @pytest.mark.timed
    def test_a_name_in_kubectls_form_gets_a_hint(self):
        self.three("lease", "g")
        result = self.leasehold("transfer", "g", "--to", "pod/b", "--timeout", "2s")
        self.assertEqual(result.returncode, 1)
        self.assertIn("without 'pod/'", result.stderr)

    @pytest.mark.timed(long_lease=True)  # `transfer` waits only briefly for the candidate
    def test_who_leads_another_of_its_groups_declines(self):
        """--one-of: it would not take this one, so its leader is left alone."""
        for identity in "ab":
            self.spawn(LEASEHOLD, "run", "--one-of", "g,h", "--identity", identity, *self.times, "--", "sleep", "1000", stderr=subprocess.DEVNULL)
        wait_for(lambda: self.leader("lease", "g") and self.leader("lease", "h"), "two leaders")
        leaders = self.leader("lease", "g"), self.leader("lease", "h")
        wait_for(lambda: self.token("lease"), "a renewal")
        result = self.leasehold("transfer", "g", "--to", leaders[1])
        self.assertEqual((result.returncode, result.stdout), (1, ""))
        self.assertIn(f"{leaders[1]} does not campaign for g at present", result.stderr)
        self.assertEqual((self.leader("lease", "g"), self.leader("lease", "h")), leaders)

    @pytest.mark.timed
    def test_an_unanswered_offer_does_not_mislead_the_next_one(self):
        """As a `transfer` leaves it that was killed: to b, who answers it, while c is meant."""
        for lock in ("lease", "configmap"):
            self.three(lock, "g")
            self.assertEqual(self.leasehold("transfer", "g", "--lock", lock, "--to", "a").stdout, "a\n")
            token = wait_for(lambda: self.token(lock), "a renewal of a, which writes its term down")
            self.ask_by_hand(lock, {"offer": {"token": token, "id": "old", "to": "b"}})
            wait_for(lambda: json.loads(self.beside(lock)[self.KEYS[lock]])["offer"].get("accepted") == "b", "b's answer")
            self.assertEqual(self.leader(lock, "g"), "a", "an offer alone changes nothing")
            result = self.leasehold("transfer", "g", "--lock", lock, "--to", "d", "--timeout", "1s")
            self.assertEqual((result.returncode, self.leader(lock, "g")), (1, "a"), result.stderr)
            self.assertEqual(self.leasehold("transfer", "g", "--lock", lock, "--to", "c").stdout, "c\n")

    @pytest.mark.timed(long_lease=True)  # `transfer` waits only briefly for the candidate
    def test_resign_right_after_a_transfer(self):
        """Who made way for the one that was named has done so once it leads."""
        self.times = LONG_FOR_RESIGN
        for lock in ("lease", "configmap"):
            self.three(lock, "g")
            wanted = next(identity for identity in "abc" if identity != self.leader(lock, "g"))
            self.assertEqual(self.leasehold("transfer", "g", "--lock", lock, "--to", wanted).stdout, wanted + "\n")
            self.assertNotEqual(self.leasehold("resign", "g", "--lock", lock).stdout, wanted + "\n")

    def test_a_request_strikes_one_term_only(self):
        _, events = self.stand("lease", "g", "only")
        wait_for(lambda: self.leader("lease", "g") == "only", "a leader")
        earlier = wait_for(lambda: self.token("lease"), "a renewal")
        self.assertEqual(self.leasehold("resign", "g").returncode, 0, "it leads again, in another term")
        wait_for(lambda: not self.beside("lease"), "a renewal without the request")
        self.ask_by_hand("lease", {"token": earlier})
        wait_for(lambda: not self.beside("lease"), "a renewal without the late request")
        self.assertEqual(events().count("started_leading"), 2)

    def test_other_groups_of_the_configmap_go_on(self):
        self.times = RARE_RENEWALS
        self.stand("configmap", "g", "a")
        _, events = self.stand("configmap", "h", "b")
        wait_for(lambda: self.leader("configmap", "g") == "a" and self.leader("configmap", "h") == "b", "two leaders")
        self.assertEqual(self.leasehold("resign", "g", "--lock", "configmap").returncode, 0)
        self.assertNotIn("stop_work", events())

    def test_who_cannot_be_asked(self):
        self.assertEqual(self.leasehold("resign", "none").returncode, 4)
        self.put_lease("free", {"holderIdentity": ""})
        self.assertEqual(self.leasehold("resign", "free").returncode, 3)
        foreign = {"holderIdentity": "client-go", "leaseDurationSeconds": 600, "renewTime": "2100-01-01T00:00:00.000000Z"}
        self.put_lease("foreign", foreign)
        result = self.leasehold("resign", "foreign")
        self.assertEqual(result.returncode, 1)
        self.assertIn("not a Leasehold", result.stderr)
        self.assertNotIn("annotations", self.lease("foreign")["metadata"])

    @pytest.mark.timed
    def test_who_died_long_ago_leads_no_more(self):
        self.put_lease("g", {"holderIdentity": "x", "leaseDurationSeconds": 5, "renewTime": "2020-01-01T00:00:00.000000Z"})
        patient = self.spawn(LEASEHOLD, "resign", "g", stderr=subprocess.DEVNULL)
        result = self.leasehold("resign", "g", "--timeout", "2500ms")
        self.assertEqual((result.returncode, result.stdout), (1, ""))
        self.assertIn("nobody seems to lead g", result.stderr)
        self.assertEqual(patient.wait(60), 3)  # once its lease was waited out

    def test_who_may_not_ask_is_told_the_rule(self):
        self.stand("lease", "g", "a")
        wait_for(lambda: self.leader("lease", "g") == "a", "a leader")
        self.fault(action="refuse", code=403, message="no", verb="patch")
        result = self.leasehold("resign", "g")
        self.assertEqual(result.returncode, 1)
        self.assertIn('resources: ["leases"], verbs: ["patch"]', result.stderr)
        self.assertEqual(self.leader("lease", "g"), "a")

    def test_bad_input(self):
        for words, part in ((["resign"], "one GROUP"), (["resign", "a", "b"], "one GROUP"), (["transfer", "g"], "--to"), (["transfer", "g", "--to", ""], "--to"),
                            (["transfer", "g", "--to", "x" * 300], "--to"), (["transfer", "g", "--to", "a\nb"], "--to"), (["transfer", "g", "--to", "\udcff"], "UTF-8"), (["resign", "g", "--timeout", "5"], "unit"), (["resign", "G"], "group")):
            result = self.leasehold(*words)
            self.assertEqual((result.returncode, len(result.stderr.splitlines())), (2, 1), (words, result.stderr))
            self.assertIn(part, result.stderr)
