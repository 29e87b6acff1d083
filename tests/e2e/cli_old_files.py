"""A converted container exits when another Pod's worker has followed its own. The test plays the kubelet. tests/unit/run/test_files.c has
the decisions."""
import json
import os
import re
import subprocess
import time
import urllib.request

import pytest
from e2e.cli_world import LEASEHOLD, PATIENCE, STAMPER, Workers
from support.process import wait_for
from support.server import free_port

READ_ONLY = ["unshare", "--mount", *(["--map-root-user"] if os.getuid() else []), "sh", "-c",
             'mount --bind "$0" "$0" && mount -o remount,bind,ro / && exec "$@"']

pytestmark = pytest.mark.timed(long_lease=True)  # a worker on trial must become healthy in time


class OldFiles(Workers):
    def container(self, name, *options, before=()):
        """Returns the process, once it knows that its revision is proven."""
        self.port, log = free_port(), self.folder / f"{name}.log"
        words = [*before, LEASEHOLD, "run", "g", "--identity", name, *self.times, "--kubeconfig", self.dev_server.kubeconfig, "--in-application",
                 "--revision=one", "--healthy-after=200ms", f"--local-lock={self.folder}/{name}.lock", f"--http=127.0.0.1:{self.port}", *options,
                 "--", STAMPER, self.folder / f"{name}.stamps"]
        with open(log, "w", encoding="utf-8") as file:
            process = self.spawn(*words, stderr=file)
        wait_for(lambda: "is proven" in log.read_text(), log.read_text)
        return process

    def start_time(self):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{self.port}/metrics") as answer:
            return re.search(r"^leasehold_start_time_seconds\S* (\d+)", answer.read().decode(), re.MULTILINE)[1]

    def transfer(self, name):
        subprocess.run([LEASEHOLD, "transfer", "g", "--to", name, "--kubeconfig", self.dev_server.kubeconfig], check=True, timeout=PATIENCE)

    def test_the_restart_is_logged_and_only_a_crash_counts_for_the_alert(self):
        first = self.container("a")
        started = self.start_time()
        self.container("b")
        wait_for(lambda: time.time() > int(started) + 1, "another second")
        self.transfer("b")
        self.assertEqual(first.wait(PATIENCE), 0)
        self.assertIn("the files of this container are out of date", (self.folder / "a.log").read_text())

        second = self.container("a")
        self.assertEqual(self.start_time(), started)
        second.terminate()
        second.wait(PATIENCE)
        self.container("a")
        self.assertNotEqual(self.start_time(), started)

    def test_the_file_names_the_handover_and_the_revision(self):
        first = self.container("a", "--priority=1")
        self.container("b")
        self.transfer("b")
        first.wait(PATIENCE)
        note = json.loads((self.folder / "a.lock.restart").read_text())
        self.assertEqual(int(note["yieldsTo"], 16), int(json.loads(self.lease("g")["metadata"]["annotations"]["leasehold.dev/term"])["token"]))
        self.assertEqual((note["yields"], note["proven"], [one["revision"] for one in note["known"]]), (True, True, ["one"]))

    def test_a_damaged_file_is_ignored(self):
        (self.folder / "a.lock.restart").write_text('{"started": 1, "known": [{')
        self.container("a")
        self.assertNotEqual(self.start_time(), "1")

    def test_a_read_only_root_leads_again_without_a_restart(self):
        first = self.container("a", before=[*READ_ONLY, self.folder])
        second = self.container("b")
        self.transfer("b")
        wait_for(lambda: '"at"' not in self.lease("g")["metadata"]["annotations"]["leasehold.dev/proofs"], "a healthy worker in b")
        self.transfer("a")
        self.assertEqual(second.wait(PATIENCE), 0)
        self.assertIsNone(first.poll())
