"""What `status` says about a leader that is stopping. The waits of `resign` and `transfer` are in tests/unit/run/test_stopping.c."""
import json
import subprocess

from e2e.cli_world import LEASEHOLD, LONG_FOR_CONFIGMAP, World, now_utc
from support.process import wait_for

LONG_AGO = "2020-01-02T03:04:05.000000Z"


class Stopping(World):
    def setUp(self):
        super().setUp()
        self.start_dev()

    def status(self, *words):
        return json.loads(self.leasehold("status", *words, "-o", "json").stdout or "{}")

    def put_record(self, name, note, renewed=None):
        mark = {"holder": "a", "nonce": "00000000000a0000", "transitions": 0, "leaseDurationMs": 600000, "released": False, "token": "7"}
        self.put_lease(name, {"holderIdentity": "a", "leaseDurationSeconds": 600, "renewTime": renewed or now_utc()},
                       {"leasehold.dev/term": json.dumps(mark), "leasehold.dev/stop": note})

    def test_status_shows_a_stop_until_the_worker_has_ended(self):
        for lock in ("lease", "configmap"):
            with self.subTest(lock):
                self.play_stop(lock)

    def play_stop(self, lock):
        began, may_end = self.folder / f"{lock}.began", self.folder / f"{lock}.may-end"
        worker = f"trap '' TERM; : >{began}; until [ -e {may_end} ]; do sleep 0.1; done"
        self.spawn(LEASEHOLD, "run", "g", "--lock", lock, "--identity", "a", *LONG_FOR_CONFIGMAP, "--drain-timeout", "10m", "--once", "--",
                   "sh", "-c", worker, stderr=subprocess.DEVNULL)
        self.addCleanup(may_end.touch)
        wait_for(began.exists, "the worker")
        before, begin = self.status("g", "--lock", lock), now_utc()
        self.assertNotIn("stopping_since", before)

        self.spawn(LEASEHOLD, "resign", "g", "--lock", lock, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        since = wait_for(lambda: self.status("g", "--lock", lock).get("stopping_since"), "the note")
        self.assertTrue(begin <= since and since[:19] <= now_utc(), since)
        self.assertEqual(set(self.status("--lock", lock)), {*before, "stopping_since"})

        may_end.touch()
        wait_for(lambda: self.status("g", "--lock", lock)["holder"] is None, "the release")
        self.assertNotIn("stopping_since", self.status("g", "--lock", lock))

    def test_a_sidecar_is_stopping_while_its_program_may_work(self):
        times = ("--lease-duration", "10m", "--renew-interval", "500ms", "--stop-timeout", "3m")
        sidecar = self.spawn(LEASEHOLD, "sidecar", "g", "--http", "127.0.0.1:0", "--status-file", self.folder / "status", *times,
                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(sidecar.kill)
        wait_for(lambda: self.status("g").get("fencing_token"), "a renewal")
        sidecar.terminate()
        wait_for(lambda: self.status("g").get("stopping_since"), "the note")

    def test_each_format_names_the_stop_and_keeps_its_columns(self):
        self.put_record("g-0", json.dumps({"token": "7", "since": LONG_AGO}))
        self.request("POST", "/api/v1/namespaces/default/pods", {"metadata": {"name": "a"}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
        calls = [(*groups, "-o", output) for groups in (("g-0",), (), ("-A",), ("g", "--slots", "1")) for output in ("text", "wide", "name", "json", "yaml")]
        for words in (*calls, ("g-0", "-o", "pod")):
            done = self.leasehold("status", *words)
            self.assertEqual(done.returncode, 0, (words, done.stderr))
            self.assertRegex(done.stderr, r"g-0: a has been stopping for \w+, since 03:04:05 UTC; it releases the lock when its work has ended\n")
            self.assertEqual("stop" in done.stdout.lower(), words[-1] in ("json", "yaml"), done.stdout)
            self.assertEqual(LONG_AGO in done.stdout, words[-1] in ("json", "yaml"), done.stdout)

    def test_a_clock_that_is_ahead_gives_no_negative_age(self):
        self.put_record("g", json.dumps({"token": "7", "since": "9999-12-31T23:59:59Z"}))
        self.assertIn("a has been stopping for 0s, since 23:59:59 UTC", self.leasehold("status", "g").stderr)

    def test_status_ignores_a_stale_or_malformed_note(self):
        notes = [{"token": "6", "since": LONG_AGO}, {"token": 7, "since": LONG_AGO}, {"since": LONG_AGO}, {"token": "7"}, {"token": "7", "since": "now"},
                 {"token": "7", "since": 1}, [], 1]
        for number, note in enumerate([*map(json.dumps, notes), "{", ""]):
            self.put_record(f"g{number}", note)
        done = self.leasehold("status", "-o", "json")
        self.assertEqual((done.returncode, done.stderr, done.stdout.count('"leader":"a"')), (0, "", len(notes) + 2))
        self.assertNotIn("stopping", done.stdout)

    def test_a_holder_whose_lease_has_expired_is_not_stopping(self):
        self.put_record("g", json.dumps({"token": "7", "since": LONG_AGO}), renewed=LONG_AGO)
        done = self.leasehold("status", "g", "-o", "json")
        self.assertEqual(done.returncode, 3)
        self.assertNotIn("stopping", done.stdout + done.stderr)
