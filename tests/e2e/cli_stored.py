"""Today's version takes over what releases have stored. tests/stored/ has their data, which scripts/record_stored.py has saved.

Four things in that data belong to the time or the machine of the recording, and a test replaces them where it needs to: the last renewal,
the start of a job's run, the lines that identify a local lock file, and the term that a request names.

No test has an upper limit of time. A stored lease of 5 s is awaited. One of 10 minutes outlasts the test, so only a proof can end it.
"""
import contextlib
import datetime
import http.client
import json
import os
import pathlib
import re
import subprocess
import time

import pytest
from e2e.cli_world import LEASEHOLD, LONG_FOR_CONFIGMAP, LONG_FOR_RESIGN, PATIENCE, clean_environment
from support.candidate import Candidate, run_command
from support.process import wait_for
from support.server import DevServer

RELEASES = {path.stem: json.loads(path.read_text()) for path in sorted((pathlib.Path(__file__).parents[1] / "stored").glob("*.json"))}
COLLECTIONS = {"lease": "/apis/coordination.k8s.io/v1/namespaces/default/leases", "configmap": "/api/v1/namespaces/default/configmaps"}
SKIPPED = 42  # the exit status of a job that does not run
# The mount of a service account, whose time is the start of the Pod.
IN_POD = 'mount -t tmpfs tmpfs /run && mkdir -p /run/secrets/kubernetes.io && ln -s "$0" /run/secrets/kubernetes.io/serviceaccount && exec "$@"'


def stored(*scenes, parts=tuple(COLLECTIONS)):
    """Runs a test for each release that has these scenes, with each kind of lock. No scenes: all of them."""
    entries = {f"{release}-{part}-{scene if scenes else number}": {**entry, "scene": scene}
               for release, saved in RELEASES.items() for part in parts for number, (scene, entry) in enumerate(saved[part].items())
               if scene in scenes or not scenes}
    assert entries and {entry["scene"] for entry in entries.values()} >= set(scenes), f"tests/stored/ lacks one of {scenes}"
    return pytest.mark.parametrize("w", entries.values(), ids=[re.sub(",? ", "_", name) for name in entries], indirect=True)


def place_of_note(lock, name):
    """The map that has a note of the group g, and its key."""
    if lock["kind"] == "Lease":
        return lock["metadata"]["annotations"], f"leasehold.dev/{name}"
    return lock["data"], f"leasehold.{'ask' if name == 'handover' else name}.g"


def note_of(lock, name):
    notes, key = place_of_note(lock, name)
    return json.loads(notes.get(key, "null"))


def seconds_of(text):
    return datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%S.%f%z").timestamp()


class Upgrade(contextlib.ExitStack):
    """A server with one stored lock, and today's processes for the group g."""

    def __init__(self, folder, entry):
        super().__init__()
        self.folder, self.entry, self.old = folder, entry, entry["object"]
        self.kind = self.old["kind"].lower()
        self.path = f"{COLLECTIONS[self.kind]}/{self.old['metadata']['name']}"
        self.mark = note_of(self.old, "term")
        self.lock_flags = ("--lock", self.kind)
        self.environment = clean_environment(HOME=str(folder), KUBECONFIG=str(folder / "kubeconfig"))
        self.server = DevServer(LEASEHOLD, kubeconfig=folder / "kubeconfig", env=self.environment)
        self.callback(self.server.close)

        # A record of another author counts as restored from a backup, and no local lock can prove its end.
        metadata = {key: value for key, value in self.old["metadata"].items() if key not in ("uid", "resourceVersion")}
        created = self.server.request("POST", f"{COLLECTIONS[self.kind]}?fieldManager=leasehold", {**self.old, "metadata": metadata})
        self.version = created["metadata"]["resourceVersion"]

    def lock(self):
        return self.server.request("GET", self.path)

    def note(self, name):
        return note_of(self.lock(), name)

    def is_unchanged(self):
        return self.lock()["metadata"]["resourceVersion"] == self.version

    def put_note(self, name, change):
        """Writes the stored text of the note, after `change`."""
        notes, key = place_of_note(self.old, name)
        changed = {key: change(notes[key])}
        patch = {"metadata": {"annotations": changed}} if self.kind == "lease" else {"data": changed}
        self.version = self.server.request("PATCH", self.path, patch, "application/merge-patch+json")["metadata"]["resourceVersion"]

    def renew(self):
        now = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        patch = {"spec": {"renewTime": now}} if self.kind == "lease" else {"data": {"leader.timestamp.g": now}}
        self.version = self.server.request("PATCH", self.path, patch, "application/merge-patch+json")["metadata"]["resourceVersion"]

    def move_runs(self, seconds_ago):
        second = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - seconds_ago))
        self.put_note("tick", lambda text: re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", second, text))

    def local_lock(self, is_copy=False):
        """Returns the options for the stored file. Unless it is a copy, it names this boot and its own inode, as the original did."""
        path = self.folder / "local.lock"
        path.touch(0o600)
        text = self.entry["local_lock"]
        if not is_copy:
            boot, file = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text().strip(), path.stat()
            text = re.sub(r"(?m)^boot [-0-9a-f]{36}$", f"boot {boot}", text)
            text = re.sub(r"(?m)^file [0-9a-f]+:\d+$", f"file {file.st_dev:x}:{file.st_ino}", text)
        path.write_text(text)
        return "--local-lock", path

    def spawn(self, name, *command):
        process = Candidate(name, self.folder, command, env=self.environment)
        self.callback(process.close)
        return process

    def run(self, name, *flags, times=LONG_FOR_CONFIGMAP, worker=("sleep", "1000"), before=()):
        return self.spawn(name, *before, *run_command(LEASEHOLD, "g", name, self.folder, *self.lock_flags, *times, *flags, worker=worker))

    def command(self, word, *flags):
        return subprocess.run([LEASEHOLD, word, "g", *self.lock_flags, *map(str, flags)], env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=PATIENCE, check=False)

    def status(self):
        return json.loads(self.command("status", "-o", "json").stdout)

    def job(self, *flags):
        """Returns the exit status, and whether the job has run."""
        ran = self.folder / "ran"
        ran.unlink(missing_ok=True)
        status = self.run("job", "--once-every", "1h", "--skipped-status", SKIPPED, *flags, worker=("touch", ran)).wait()
        return status, ran.exists()

    def leads(self, candidate):
        """Returns its first event as the leader."""
        event = candidate.sees("started_leading")
        assert int(event["fencing_token"]) > int(self.mark["token"]), f"the token of {event} is not above that of {self.mark}"
        return event

    def waits(self, candidate):
        """It takes the holder for another process of its name, and ends without a write."""
        wait_for(lambda: "with our identity" in candidate.tell(), candidate.tell)
        candidate.close()
        assert self.is_unchanged(), candidate.tell()


@pytest.fixture
def w(request, tmp_path):
    with Upgrade(tmp_path, request.param) as upgrade:
        yield upgrade


def assert_has(found, **expected):
    assert {key: found.get(key) for key in expected} == expected, f"{found} does not have {expected}"


# ---- records ----

@stored("released")
def test_a_released_lock_is_free(w):
    assert_has(w.status(), holder=None, transitions=1)
    w.leads(w.run("new"))
    assert_has(w.note("term"), holder="new", transitions=2)


@stored("held")
def test_a_held_lock_is_free_after_its_lease(w):
    status = w.status()
    assert_has(status, holder="b", fencing_token=w.mark["token"], transitions=2, lease_duration_s=5, leasehold=True)
    assert seconds_of(status["since"]) == seconds_of(w.old["spec"]["acquireTime"] if w.kind == "lease" else w.mark["acquired"]), status

    began_ns = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    new = w.run("new")
    assert w.leads(new)["boottime_ns"] - began_ns >= 5e9, new.tell()
    assert_has(w.note("term"), holder="new", transitions=3)


# ---- local lock files ----

@stored("killed", "killed as init")
def test_the_local_lock_proves_the_end(w):
    flags = w.local_lock()
    w.leads(w.run("a", *flags))
    nonces = re.findall(r"nonce (\w+)", w.entry["local_lock"])
    assert re.findall(r"nonce (\w+)", flags[1].read_text()) == [w.note("term")["nonce"], *nonces], flags[1].read_text()


@stored("killed")
def test_a_copy_of_the_local_lock_proves_nothing(w):
    w.waits(w.run("a", *w.local_lock(is_copy=True)))


@stored("killed", "killed as init")
def test_release_needs_a_process_that_was_init(w):
    """0.1.0a does not note that."""
    result = w.command("release", *w.local_lock())
    assert w.note("term")["released"] == ("\ninit " in w.entry["local_lock"]), result


@stored("killed sidecar")
def test_only_a_sidecar_follows_a_sidecar(w):
    """0.1.0a writes the same file as for `run`, which proves nothing to a sidecar."""
    def start_sidecar():
        return w.spawn("sidecar", LEASEHOLD, "candidate", "g", "--identity", "a", *w.lock_flags, *LONG_FOR_CONFIGMAP, *w.local_lock())

    if "of a sidecar" not in w.entry["local_lock"]:
        w.waits(start_sidecar())
        return
    w.waits(w.run("a", *w.local_lock()))
    sidecar = start_sidecar()
    wait_for(lambda: int(w.note("term").get("token", 0)) > int(w.mark["token"]), sidecar.tell)
    sidecar.crash()  # after TERM, it would wait for the work of its predecessor


# ---- handovers ----

@stored("handed over")
def test_the_named_candidate_goes_first(w):
    other = w.run("other", times=LONG_FOR_RESIGN)
    other.sees("new_leader", holder=None)
    b = w.run("b")
    assert wait_for(lambda: w.status()["holder"], b.tell, every_s=0.1) == "b", other.tell()
    w.leads(b)


@stored("asked to hand over")
def test_a_request_ends_only_the_term_that_it_names(w):
    a = w.run("a", *w.local_lock(), times=LONG_FOR_RESIGN)
    token = w.leads(a)["fencing_token"]
    wait_for(lambda: w.note("handover") is None, "the removal of the request")
    assert_has(w.note("term"), token=token, released=False)

    w.put_note("handover", lambda text: text.replace(w.mark["token"], token))
    a.says("asked to hand over to b")
    wait_for(lambda: w.note("term")["released"], a.tell)


# ---- stops ----

@stored("killed while stopping")
def test_status_shows_a_stop_while_its_lease_lasts(w):
    w.renew()
    status = w.status()
    assert_has(status, holder="a", fencing_token=w.mark["token"])
    assert seconds_of(status["stopping_since"]) == seconds_of(note_of(w.old, "stop")["since"]), status


@stored("killed while stopping")
def test_the_next_term_removes_the_note_of_a_stop(w):
    assert w.note("stop")["token"] == w.mark["token"], w.lock()
    w.leads(w.run("a", *w.local_lock()))
    assert w.note("stop") is None and "stopping_since" not in w.status(), w.lock()


# ---- jobs ----

JOBS = ("job succeeded", "job forced", "job failed", "job killed")


@stored(*JOBS)
def test_a_job_runs_once_for_each_tick(w):
    tick = note_of(w.old, "tick")
    last = tick.get("forced", tick)
    status = w.status()
    assert_has(status, last_run=last["start"], last_run_by=last.get("by"), last_run_forced=w.entry["scene"] == "job forced")
    if w.entry["scene"] == "job killed":
        assert status["last_run_result"] in ("running", "lost"), status  # by the age of the record
    elif "result" in last:
        assert_has(status, last_run_result=last["result"], last_run_status=last.get("status", 0))
    else:
        assert_has(status, last_run_result="unknown")

    w.move_runs(seconds_ago=1)
    assert w.job() == (SKIPPED, False) and w.is_unchanged(), (w.folder / "job.log").read_text()

    w.move_runs(seconds_ago=3600)
    assert w.job() == (0, True), (w.folder / "job.log").read_text()
    assert int(w.note("term")["token"]) > int(w.mark.get("token", 0)), w.note("term")


@stored(*JOBS)
def test_rerun_repeats_only_a_job_that_was_killed(w):
    w.move_runs(seconds_ago=1)
    assert w.job("--rerun") == ((0, True) if w.entry["scene"] == "job killed" else (SKIPPED, False)), (w.folder / "job.log").read_text()


# ---- proofs ----

def start_revision(w, revision, *flags, **options):
    return w.run(revision, "--revision", revision, "--http", "127.0.0.1:0", *flags, **options)


def await_readiness(candidate, pattern):
    port = int(wait_for(lambda: re.search(r"serving on port (\d+)\D", candidate.text()), candidate.tell)[1])

    def answer():
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)) as connection:
            connection.request("GET", "/readyz")
            response = connection.getresponse()
            return f"{response.status} {response.read().decode()}"
    wait_for(lambda: re.match(pattern, answer()), lambda: f"{pattern}, not {answer()}")


@stored("proofs, released")
def test_a_new_revision_keeps_the_proofs(w):
    """The times to start and to stop are only advice, which a version may drop."""
    def revisions():
        """The trials come from the note, since `status` hides them after a day."""
        return w.status().get("proven_revisions"), [(trial["revision"], trial["trials"]) for trial in w.note("proofs")["tried"]]

    assert revisions() == (["two", "one"], [("bad", 1)]), w.status()
    three = start_revision(w, "three", "--healthy-after", "200ms")
    w.leads(three)
    wait_for(lambda: revisions() == (["three", "two", "one"], [("bad", 1)]), lambda: f"three proofs in {w.status()}", every_s=0.3)

    before, now = note_of(w.old, "proofs"), w.note("proofs")
    times = {one["revision"]: one["at"] for one in before["proven"] + before["tried"] if "at" in one}
    assert_has({one["revision"]: one.get("at") for one in now["proven"] + now["tried"]}, **times)


@stored("proofs, held")
def test_a_failed_trial_is_not_repeated(w):
    bad = start_revision(w, "bad")
    await_readiness(bad, "503 revision bad is not proven: its trial has failed")
    assert w.is_unchanged(), bad.tell()


@stored("proofs, held")
@pytest.mark.parametrize(("pod_age_s", "answer"), [(3600, "200 ok"), (-3600, "503 revision two is not proven: waiting until the worker of two")], ids=["older", "newer"])
def test_a_proof_counts_for_a_pod_that_is_older(w, pod_age_s, answer):
    unshare = ["unshare", "--mount", *(["--map-root-user"] if os.getuid() else [])]
    if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
        pytest.skip("this user may not create a mount namespace")

    namespace = w.folder / "account/namespace"
    namespace.parent.mkdir()
    namespace.write_text("default")
    created_s = seconds_of(w.status()["since"]) - pod_age_s
    os.utime(namespace, (created_s, created_s))
    await_readiness(start_revision(w, "two", before=(*unshare, "sh", "-c", IN_POD, namespace.parent)), answer)


# ---- settings files ----

@stored(parts=["settings files"])
def test_a_settings_file_leads_to_no_second_lock(w):
    """Where today's version reads another lock from the file than the release did, it may refuse the group."""
    file = w.folder / "settings"
    file.write_text(w.entry["scene"])
    w.lock_flags = ("--config", file)
    new = w.run("new")

    def is_refused():
        return "this group has used another lock" in new.text()
    wait_for(lambda: is_refused() or any(event["event"] == "started_leading" for event in new.events()), new.tell)

    if is_refused():
        named = RELEASES["0.1.14"]["settings files"][w.entry["scene"]]["object"]
        assert (named["kind"], named["metadata"]["name"]) != (w.old["kind"], w.old["metadata"]["name"]), new.tell()
        new.says(f"lock={w.kind}, namespace=default and lock-name={w.old['metadata']['name']} ")
    else:
        assert_has(w.note("term"), holder="new", transitions=w.mark["transitions"] + 1)
    assert sum(len(w.server.request("GET", path)["items"]) for path in COLLECTIONS.values()) == 1, new.tell()
