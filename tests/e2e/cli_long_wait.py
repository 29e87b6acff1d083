"""`--outlive` with a key file: each wait for the long lease is reported with a command, and this command ends it. All ways into the wait run at once."""
import concurrent.futures
import contextlib
import datetime
import http.client
import json
import re
import shlex
import time

import pytest
from e2e import cli_proxy
from e2e.cli_world import PATIENCE, Workers, now_utc
from support.process import wait_for

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
COMMAND = r"run `(leasehold release .*)`"
EDITS = ("cleared", "renamed", "stripped", "restored", "restored-release", "wiped", "recreated")
TWO_EDITS = ("renamed-then-cleared", "stripped-then-cleared")


def record(holder="dead's name", second=30, **changes):
    """As a leader with two heirs has written it long ago."""
    mark = {"holder": holder, "nonce": "00000000000a0000", "transitions": 0, "leaseDurationMs": 3600000, "released": False, "token": "1",
            "heirLeaseMs": 3000, "heirs": ["00000000000b0000", "00000000000c0000"], **changes}
    return {"metadata": {"annotations": {"leasehold.dev/term": json.dumps(mark), "leasehold.dev/address": "{}"}},
            "spec": {"holderIdentity": holder, "leaseDurationSeconds": 3600 if holder else 1, "leaseTransitions": 0,
                     "renewTime": f"2020-01-01T00:00:{second}.000000Z"}}


RELEASE = record("", 10, released=True, leaseDurationMs=4000, heirLeaseMs=0)


def at_once(play, ways):
    with concurrent.futures.ThreadPoolExecutor(len(ways)) as pool:
        list(pool.map(play, ways))


class LongWait(Workers):
    def setUp(self):
        super().setUp()
        (self.folder / "key").write_text("0123456789abcdef")
        self.option = ("--outlive", "1h", "--outlive-key-file", self.folder / "key")

    def start(self, name, group, *flags, **options):
        with open(self.folder / f"{name}.log", "w") as log:
            self.run_worker(name, group=group, flags=("--http", "127.0.0.1:0", *flags), stderr=log, **options)

    def logs(self, name, pattern):
        log = self.folder / f"{name}.log"
        return wait_for(lambda: re.search(pattern, log.read_text()), lambda: f"{name}: {pattern}\n{log.read_text()}", every_s=0.1)

    def answers(self, name, path, pattern):
        port = int(self.logs(name, r"serving on port (\d+)\D")[1])

        def get():
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)) as connection:
                connection.request("GET", path)
                answer = connection.getresponse()
                return f"{answer.status} {answer.read().decode()}"
        return wait_for(lambda: re.search(pattern, get()), f"{name}: {pattern}", every_s=0.1)

    def create(self, name, content):
        body = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", **content}
        body["metadata"] = {"name": name, "labels": {"app": "test"}, **content.get("metadata", {})}
        self.request("POST", LEASES + "?fieldManager=leasehold", body)

    def edit(self, name, way):
        patches = {"cleared": {"spec": {"holderIdentity": None}}, "renamed": {"spec": {"holderIdentity": "x"}},
                   "stripped": {"metadata": {"annotations": {"leasehold.dev/term": None}}},
                   "restored": record("earlier", 20, heirs=[], leaseDurationMs=4000, heirLeaseMs=4000), "restored-release": RELEASE,
                   "wiped": {"metadata": {"annotations": None}, "spec": None}}
        if "-then-" in way:
            for step in way.split("-then-"):
                self.edit(name, step)
        elif way == "recreated":
            self.request("DELETE", f"{LEASES}/{name}")
            self.create(name, {})
        elif way in patches:
            self.request("PATCH", f"{LEASES}/{name}", patches[way], "application/merge-patch+json")

    def address(self, name):
        """The leader's note, once it has an heir."""
        def read():
            note = json.loads(self.lease(name)["metadata"]["annotations"]["leasehold.dev/address"])
            return note.get("heirs") and note
        return wait_for(read, f"an heir in {name}", every_s=0.1)

    def ends_the_wait(self, way):
        lock = ("--lock-name", f"{way}-lock")
        self.create(lock[1], record())
        self.start(way, way, *lock, *(() if way == "without-option" else self.option))
        self.answers(way, "/readyz", "^200")
        self.edit(lock[1], way)

        # On a slow machine, the candidate also reports the record before the edit.
        holder = "earlier" if way == "restored" else "unknown" if way in EDITS + TWO_EDITS else "'dead"
        sample = self.answers(way, "/metrics", rf'long_wait_end_time_seconds{{.*command=(".*-dead {holder}.*")}} (\d+)')
        command = json.loads(sample[1])
        until = self.logs(way, rf"long lease until (\S+) UTC.*`({re.escape(command)}|{re.escape(sample[1][1:-1])})`")[1]
        for end in (int(sample[2]), datetime.datetime.fromisoformat(until + "+00:00").timestamp()):
            self.assertAlmostEqual(end, time.time() + 3600, delta=300)

        settings = {**self.environment, "LEASEHOLD_LEASE_DURATION": "3s", "LEASEHOLD_OUTLIVE_KEY_FILE": "key"}
        status = wait_for(lambda: self.leasehold("status", way, *lock, env=settings).stderr, "the hint of status", every_s=0.5)
        doctor = self.leasehold("doctor", way, *lock, "--lease-duration", "3s", *self.option).stdout
        self.assertRegex(doctor, r"until \S+ UTC at the latest")
        self.assertEqual(re.findall(COMMAND, status + doctor), [command, command], status + doctor)

        self.assertEqual(self.stamps(way), [])
        done = self.leasehold(*shlex.split(command)[1:])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.works(way)
        self.answers(way, "/metrics", r"(?s)^(?!.*command=)")

    @pytest.mark.timed
    def test_the_named_command_ends_the_wait(self):
        at_once(self.ends_the_wait, ("started-late", "without-option", *EDITS, *TWO_EDITS))

    def outlasts_the_worker(self, way):
        self.create(way, RELEASE)
        self.start(f"{way}-a", way, *self.option, "--user-agent", f"cut-{way}-off")
        self.works(f"{way}-a")
        self.start(f"{way}-b", way, *self.option)
        self.address(way)
        for action in ("reset", "mute_watch"):
            self.fault(action=action, user_agent=f"cut-{way}-off")
        self.edit(way, way)

        # The command refuses if a renewal was still under way, or if the heir leads already.
        command = ("release", way, "--holder-is-dead", "unknown", "--lease-duration", "4s")
        wait_for(lambda: self.leasehold(*command).returncode == 0 or self.lease(way)["spec"].get("holderIdentity") == f"{way}-b", way)
        released = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        self.works(f"{way}-b", released + 10**9)
        self.assert_no_overlap(f"{way}-a", f"{way}-b")

        # A slow server makes the leader's lease longer. The heir has seen that lease. But most edits remove it from the record, and then the
        # command waits only 4 s. That is the limit `longer-lease` of docs/reference/exceptions.md.
        lease_was_longer = "the lease is 15s instead of 4s" in (self.folder / f"{way}-a.log").read_text()
        if not lease_was_longer or way in ("unchanged", "cleared", "renamed"):
            self.assertLess(self.stamps(f"{way}-a")[-1][0], released, way)

    @pytest.mark.timed
    def test_a_wrong_declaration_is_safe_while_an_heir_reaches_the_server(self):
        at_once(self.outlasts_the_worker, ("unchanged", *EDITS))

    def test_each_record_may_come_from_a_restore_of_etcd(self):
        withdrawn = record()
        withdrawn["metadata"]["annotations"]["leasehold.dev/withdrawn"] = json.dumps({"ids": ["00000000000b0000"]})
        backups = {"withdrawn": withdrawn, "heirs": record(), "alone": record(heirs=[], leaseDurationMs=3000), "released": RELEASE}
        for name, content in backups.items():
            self.create(name, content)
            for words in (("status",), ("status", name), ("doctor", name)):
                with self.subTest(name=name, words=words):
                    done = self.leasehold(*words)
                    self.assertRegex(done.stdout + done.stderr, rf"{name}: .*after a restore.* wait for the long lease.*\n?.*release {name} --holder-is-dead")
                    self.assertNotIn("short lease applies", done.stdout + done.stderr)

    def test_a_release_does_not_help_against_the_label_of_camel(self):
        def label(name, provider):
            self.request("PATCH", f"{LEASES}/{name}", {"metadata": {"labels": {"provider": provider}}}, "application/merge-patch+json")

        def said(*words):
            done = self.leasehold(*words, env={**self.environment, "LEASEHOLD_LEASE_DURATION": "4s", "LEASEHOLD_OUTLIVE_KEY_FILE": "key"})
            return done.stdout + done.stderr

        for name, content in {"empty": {"metadata": {}, "spec": {}}, "released": RELEASE, "held": record()}.items():
            self.create(name, content)
            for words in (("status",), ("status", name), ("doctor", name)):
                label(name, "other")
                wait_for(lambda words=words: "--holder-is-dead" in said(*words), "the advice to release", every_s=0.2)
                label(name, "camel")
                text = said(*words)
                self.assertNotIn("--holder-is-dead", text)
                if words[0] == "doctor":
                    self.assertIn("remove the label", text)
                else:
                    advice = f"{name}: the label provider=camel keeps all candidates waiting; remove it once all Pods without Leasehold are gone"
                    self.assertEqual(advice in text, name != "held", text)

    def test_status_names_a_silent_kubelet_only_for_the_term_of_the_note(self):
        for name, note in {"present": '{"token":"1"}', "earlier": '{"token":"2"}', "malformed": "1"}.items():
            content = record("a", heirs=[], heirLeaseMs=0)
            content["metadata"]["annotations"]["leasehold.dev/unready"] = note
            content["spec"]["renewTime"] = now_utc()
            self.create(name, content)
            done = self.leasehold("status", name)
            self.assertEqual((done.returncode, f"{name}: the kubelet of a is silent" in done.stderr), (0, name == "present"), done.stderr)

    def test_status_does_not_call_a_kubelet_that_probes_silent(self):
        content = record("a", heirs=[], heirLeaseMs=0)
        content["metadata"]["annotations"]["leasehold.dev/unready"] = '{"token":"1","probed":true}'
        content["spec"]["renewTime"] = now_utc()
        self.create("g", content)
        said = self.leasehold("status", "g").stderr
        self.assertIn("g: Kubernetes has marked the Pod of a unready, so its Service does not reach it", said)
        self.assertNotIn("silent", said)

    def test_the_label_of_camel_is_usual_on_a_configmap(self):
        self.assertEqual(self.leasehold("run", "g", "--lock=configmap", "--", "true").returncode, 0)
        done = self.leasehold("status", "g", "--lock=configmap")
        self.assertIn("<none>", done.stdout)
        self.assertNotIn("provider=camel", done.stderr)

    def test_a_lock_that_was_just_released_needs_no_remedy(self):
        self.create("g", {**RELEASE, "spec": {**RELEASE["spec"], "renewTime": "2999-01-01T00:00:00.000000Z"}})
        self.assertNotIn("long lease", self.leasehold("status", "g").stderr)

    def test_a_new_candidate_is_not_ready_without_a_lease(self):
        self.start("a", "g", *self.option)
        self.answers("a", "/readyz", "^503 Lease g does not exist")
        self.create("g", record())
        self.answers("a", "/readyz", "^200")
        self.request("DELETE", LEASES + "/g")
        self.answers("a", "/leader", '"lock_uid":null')
        self.answers("a", "/readyz", "^200")

    def test_the_server_has_a_name(self):
        """Only the proxy knows the name that the leader uses."""
        self.start_dev("--allow-host", "api.invalid:6443")
        proxy = cli_proxy.Proxy(self.dev_server.port)
        self.addCleanup(proxy.listening.close)
        self.create("g", RELEASE)
        direct = {name: value for name, value in self.environment.items() if not name.lower().endswith("_proxy")}
        self.start("a", "g", *self.option, "--outlive-address=0.0.0.0:0", "--server", "http://api.invalid:6443",
                   env={**direct, "HTTP_PROXY": f"socks5://{proxy.address}"})
        self.works("a")
        self.start("b", "g", *self.option, "--outlive-address=[::]:0", "--server", self.url.replace("127.0.0.1", "LOCALHOST"), env=direct)
        self.assertRegex(self.address("g")["address"], r"^127\.0\.0\.1:[1-9]")
