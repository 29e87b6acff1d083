#!/usr/bin/env python3
"""Saves what a release writes into its locks and its local lock file. tests/e2e/cli_stored.py lets today's version take that over.

Usage: tests/python scripts/record_stored.py OLD tests/stored/VERSION.json    OLD is a folder of tests/compat/build_old.sh

It needs root and faketime. Each entry of the file has the lock `object` as the server returned it. A scene is left out if the release
lacks its option.
"""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from typing import Any

from support.candidate import Candidate, run_command
from support.process import alone, wait_for
from support.server import DevServer

Entries = dict[str, dict[str, Any]]

COLLECTIONS = {"lease": "/apis/coordination.k8s.io/v1/namespaces/default/leases", "configmap": "/api/v1/namespaces/default/configmaps"}
# A test that takes such a lock has not waited for the lease.
LONG = ("--lease-duration", "10m", "--renew-interval", "1s", "--retry-period", "1s")
# A test waits for this one.
SHORT = ("--lease-duration", "5s", "--renew-deadline", "3s", "--renew-interval", "1s", "--retry-period", "1s")
WORKER = ("sleep", "1000")
KEY = "quarkus.camel.cluster.kubernetes"
SETTINGS_FILES = (
    "# a comment\n\nlock = configmap\nlock-name = x\n",
    "lock-name = x\ngroup = yes",
    'lock-name = "x"',
    "lock-name = x # a comment",
    f"{KEY}.resource-name=x\n{KEY}.resource-type=Lease",
    f"%prod.{KEY}.resource-name=x",
    f"{KEY}.resource-name=x\n%prod.{KEY}.resource-type=Lease",
    f"{KEY}:\n  resource-name: x",
    "customizer.master.configMapName=x",
    "configMapName=x\n#---\nspring.config.activate.on-profile=dev\nconfigMapName=y",
    "a.note\na.lock=x\nconfigMapName=${a.lock:y}",
    "lock=configmap\nlock.name=x",
)


def clock_in_the_past() -> dict[str, str]:
    """The server's versions begin at its clock. Those of a test must be higher than the saved tokens, whatever its machine's date is."""
    library = subprocess.check_output(["faketime", "now", "printenv", "LD_PRELOAD"], text=True).strip()
    return {"LD_PRELOAD": library, "FAKETIME": "@2020-01-01 00:00:00", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


class Stage(contextlib.ExitStack):
    """An empty server, and processes of the release for the group g."""

    def __init__(self, program: pathlib.Path, *lock_flags: str) -> None:
        super().__init__()
        self.program, self.lock_flags = program, lock_flags
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.local_lock = self.folder / "local.lock"
        kubeconfig = self.folder / "kubeconfig"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "KUBECONFIG": str(kubeconfig)}
        self.server = DevServer(program, kubeconfig=kubeconfig, env={**self.environment, **clock_in_the_past()})
        self.callback(self.server.close)

    def has(self, option: str) -> bool:
        pages = (subprocess.run([self.program, "run", word], capture_output=True, text=True, check=False) for word in ("--help=all", "--help"))
        return any(f"{option} " in page.stdout for page in pages)

    def spawn(self, name: str, *command: object) -> Candidate:
        process = Candidate(name, self.folder, command, env=self.environment)
        self.callback(process.close)
        return process

    def run(self, name: str, *flags: object, worker: Sequence[str] = WORKER, before: Sequence[str] = ()) -> Candidate:
        return self.spawn(name, *before, *run_command(self.program, "g", name, self.folder, *self.lock_flags, *flags, worker=worker))

    def command(self, word: str, *flags: object) -> Candidate:
        return self.spawn(word, self.program, word, "g", *self.lock_flags, *flags)

    def locks(self) -> list[Any]:
        lists = [self.server.request("GET", path) for path in COLLECTIONS.values()]
        return [self.server.request("GET", f"{path}/{one['metadata']['name']}")
                for path, found in zip(COLLECTIONS.values(), lists) for one in found["items"]]

    def note(self, name: str) -> Any:
        for lock in self.locks():
            key = f"leasehold.{'ask' if name == 'handover' else name}.g"
            if text := lock["metadata"].get("annotations", {}).get(f"leasehold.dev/{name}") or lock.get("data", {}).get(key):
                return json.loads(text)
        return {}

    def await_renewal(self, holder: str, after: str = "") -> str:
        """Returns the fencing token, which the record has from the first renewal on. `after` is the token of an earlier term."""
        def token() -> str:
            mark = self.note("term")
            return str(mark.get("token", "")) if mark.get("holder") == holder and mark.get("token") != after else ""
        return wait_for(token, lambda: f"a renewal by {holder}: {(self.folder / f'{holder}.log').read_text()}", every_s=0.1)

    def save(self, **more: object) -> dict[str, Any]:
        (lock,) = self.locks()
        return {"object": lock, **more}


def records(s: Stage) -> Entries:
    s.run("first", *LONG, worker=("true",)).wait()
    a = s.run("a", *LONG)
    s.await_renewal("a")
    a.close()
    released = s.save()

    b = s.run("b", *SHORT)
    s.await_renewal("b")
    b.crash()
    return {"released": released, "held": s.save()}


def local_lock(s: Stage) -> Entries:
    """The second crash leaves two nonces in the file."""
    token = ""
    for _ in range(2):
        a = s.run("a", *LONG, "--local-lock", s.local_lock)
        token = s.await_renewal("a", after=token)
        a.crash()
    return {"killed": s.save(local_lock=s.local_lock.read_text())}


def local_lock_of_init(s: Stage) -> Entries:
    assert alone(), "recording needs root"
    a = s.run("a", *LONG, "--local-lock", s.local_lock, before=alone())
    s.await_renewal("a")
    a.crash()
    return {"killed as init": s.save(local_lock=s.local_lock.read_text())}


def local_lock_of_sidecar(s: Stage) -> Entries:
    a = s.command("candidate", "--identity", "a", *LONG, "--local-lock", s.local_lock)
    wait_for(lambda: not a.alive() or s.note("term").get("token"), a.tell)
    if not a.alive():
        assert a.wait() == 2, a.tell()
        return {}
    a.crash()
    return {"killed sidecar": s.save(local_lock=s.local_lock.read_text())}


def handover(s: Stage) -> Entries:
    """The leader is frozen while it is asked. The next leader is gone when the leader releases the lock."""
    a = s.run("a", *LONG, "--local-lock", s.local_lock)
    s.await_renewal("a")
    b = s.run("b", *LONG)
    b.sees("new_leader")
    a.freeze()

    transfer = s.command("transfer", "--to", "b")
    wait_for(lambda: s.note("handover").get("token"), transfer.tell)
    transfer.crash()
    b.crash()
    asked = s.save(local_lock=s.local_lock.read_text())

    a.thaw()
    wait_for(lambda: s.note("term")["released"], a.tell)
    return {"asked to hand over": asked, "handed over": s.save()}


def stop(s: Stage) -> Entries:
    """The worker ignores its stop signal, and the leader is killed while it waits."""
    ready = s.folder / "ready"
    worker = ("sh", "-c", f"trap '' TERM; touch {ready}; exec sleep 1000")
    a = s.run("a", *LONG, "--local-lock", s.local_lock, "--drain-timeout", "5m", worker=worker)
    s.await_renewal("a")
    wait_for(ready.exists, a.tell)

    a.process.terminate()
    wait_for(lambda: s.note("stop").get("token"), a.tell)
    a.crash()
    return {"killed while stopping": s.save(local_lock=s.local_lock.read_text())}


def jobs(s: Stage) -> Entries:
    """The forced run follows the one that has succeeded. Each other run begins without a lock, so that it is due."""
    if not s.has("--once-every"):
        return {}
    entries = {}
    for name, script, flags in (("succeeded", "true", ()), ("forced", "true", ("--force",)), ("failed", "exit 3", ()), ("killed", "", ())):
        if not all(map(s.has, flags)):
            continue
        if not flags:
            delete_locks(s)
        job = s.run(name, "--once-every", "1h", *flags, *(LONG if script else SHORT), worker=("sh", "-c", script) if script else WORKER)
        if script:
            job.wait()
        else:
            s.await_renewal(name)
            job.crash()
        entries[f"job {name}"] = s.save()
    return entries


def delete_locks(s: Stage) -> None:
    for lock in s.locks():
        s.server.request("DELETE", f"{COLLECTIONS[lock['kind'].lower()]}/{lock['metadata']['name']}")


def proofs(s: Stage) -> Entries:
    """The revisions `one` and `two` pass their trials, and `bad` fails."""
    if not s.has("--revision"):
        return {}

    def prove(name: str) -> Candidate:
        candidate = s.run(name, *LONG, "--revision", name, "--healthy-after", "200ms")
        wait_for(lambda: name in [one["revision"] for one in s.note("proofs").get("proven", [])], candidate.tell)
        return candidate

    one, two = prove("one"), prove("two")
    one.close()
    token = s.await_renewal("two")
    s.run("bad", *LONG, "--revision", "bad", "--healthy-after", "1m", worker=("false",)).wait()
    s.await_renewal("two", after=token)
    held = s.save()
    two.close()
    return {"proofs, held": held, "proofs, released": s.save()}


def play(program: pathlib.Path, kind: str, scene: Callable[[Stage], Entries]) -> Entries:
    with contextlib.closing(Stage(program, "--lock", kind)) as s:
        return scene(s)


def use_settings(program: pathlib.Path, text: str) -> Entries:
    """The lock that the release takes with this file. Nothing, if it rejects the file."""
    with contextlib.closing(Stage(program)) as s:
        file = s.folder / "settings"
        file.write_text(text)
        a = s.run("a", "--config", file, *LONG, worker=("true",))
        status = a.wait()
        assert status in (0, 2), a.tell()
        return {text: s.save()} if status == 0 else {}


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    old, output = map(pathlib.Path, sys.argv[1:])
    program = old.resolve() / "build/leasehold"
    scenes = (records, local_lock, local_lock_of_init, local_lock_of_sidecar, handover, stop, jobs, proofs)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        parts = {kind: [pool.submit(play, program, kind, scene) for scene in scenes] for kind in COLLECTIONS}
        parts["settings files"] = [pool.submit(use_settings, program, text) for text in SETTINGS_FILES]
    saved = {part: {name: entry for job in done for name, entry in job.result().items()} for part, done in parts.items()}
    output.write_text(json.dumps({"commit": (old / "version").read_text().strip(), **saved}, indent=1) + "\n")


if __name__ == "__main__":
    main()
