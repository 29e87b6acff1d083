"""What scripts see of slots, warm standbys, checks, pauses, releases, revisions, probes, jobs, stops, heirs and `inject`: surface.py
records and compares it.

Not here: comparing, and what every candidate offers (surface.py).
"""
import concurrent.futures
import json
import pathlib
import re
from typing import Any

from injected import application, inject, pod_of
from routes import get, metrics
from shapes import Tree, merge, shape
from support.candidate import json_lines, run_command
from support.process import PATIENCE_S, kill_at_one_blow, wait_for, whole_lines
from support.server import free_port, free_ports
from world import Started, World

LONG = ("--lease-duration", "10m", "--renew-deadline", "5m", "--renew-interval", "1s", "--retry-period", "1s")
# A leader that has handed over campaigns again after some retry periods. With these times, the standby cannot be too slow.
HANDS_OVER = (*LONG[:-1], "30s")
PAUSES_SOON = ("--lease-duration", "10m", "--renew-deadline", "2s", "--renew-interval", "500ms", "--retry-period", "500ms")
BY_CHANCE = ("log", "warning", "server_unreachable", "server_reachable")
PREPARES = 'env >{0}.prepares; token=$({1} wait-turn) || exit 9; echo "$token" >{0}.token; exec sleep 1000'


class Run(Started):
    """`run` with its events and its log in JSON."""

    def __init__(self, w: World, binary: pathlib.Path, group: str, name: str, *words: object) -> None:
        end = words.index("--")
        super().__init__(w, name, run_command(binary, group, name, w.folder, *words[:end], worker=words[end + 1 :]))

    def log(self) -> list[Any]:
        return json_lines(self.log_path)

    def reports(self, event: str) -> None:
        """Waits for it among the events or in the log."""
        wait_for(lambda: any(line.get("event") == event for line in self.events() + self.log()), lambda: f"{event} of\n{self.tell()}")

    def kinds(self) -> dict[str, Tree]:
        """The fields of each kind of event and of line, but for those that come by chance."""
        result: dict[str, dict[str, Tree]] = {}
        for source, lines in (("event", self.events()), ("log", self.log())):
            for line in [line for line in lines if line["event"] not in BY_CHANCE]:
                merge(result.setdefault(f"{source}: {line['event']}", {}), shape(line))
        return dict(result)


def names_in(path: pathlib.Path) -> dict[str, Tree]:
    return {name: "" for name in sorted(re.findall(r"^(LEASEHOLD_\w+)=", path.read_text(), re.M))}


def slots(w: World, binary: pathlib.Path) -> Tree:
    """Two candidates work, each with a slot, in both kinds of lock."""
    result: dict[str, Tree] = {}
    for lock in ("lease", "configmap"):
        group = f"slots-{lock}"
        found = [w.folder / f"{group}-{name}" for name in "ab"]
        for path in found:
            script = f"env >{path}.part; mv {path}.part {path}; exec sleep 1000"
            w.spawn(binary, "run", group, "--slots", "2", "--lock", lock, "--identity", path.name, *LONG, "--", "sh", "-c", script)
        wait_for(lambda: all(path.exists() for path in found), f"two workers of {group}")
        text = "".join(path.read_text() for path in found)
        answer = w.run(binary, "status", group, "--slots", "2", "--lock", lock, "-o", "json")
        rows = [json.loads(line) for line in answer.stdout.splitlines()]
        result[lock] = {"environment of CMD": names_in(found[0]), "LEASEHOLD_SLOT": " ".join(sorted(re.findall(r"^LEASEHOLD_SLOT=(.*)$", text, re.M))),
                        "LEASEHOLD_GROUP": " ".join(sorted(re.findall(r"^LEASEHOLD_GROUP=(.*)$", text, re.M))),
                        "status": {"exit code": answer.returncode, "groups": " ".join(row["group"] for row in rows), "fields": dict(shape(rows[0]))}}
    return result


def warm(w: World, binary: pathlib.Path) -> Tree:
    """A leader, and a standby that has prepared itself and then gets its turn."""
    words = {name: ("--warm", *LONG, "--", "sh", "-c", PREPARES.format(w.folder / f"warm-{name}", binary)) for name in "ab"}
    a = Run(w, binary, "warm", "warm-a", *words["a"])
    wait_for((w.folder / "warm-a.token").exists, "the turn of a")
    b = Run(w, binary, "warm", "warm-b", *words["b"])
    b.reports("worker_prepared")
    b.reports("standing_by")
    a.process.terminate()
    code = a.process.wait(60)
    wait_for(lambda: whole_lines(w.folder / "warm-b.token"), "the turn of b")
    b.reports("started_leading")
    b.reports("worker_started")
    token = (w.folder / "warm-b.token").read_text()
    return {"exit code after TERM": code, "environment of CMD": names_in(w.folder / "warm-a.prepares"), "lines": b.kinds(),
            "wait-turn prints": "the token" if re.fullmatch(r"\d+\n", token) else token,
            "wait-turn outside of run --warm": w.run(binary, "wait-turn").returncode}


def check(w: World, binary: pathlib.Path) -> Tree:
    """A check that fails for as long as a worker runs."""
    seen = w.folder / "check.env"
    command = f"env >{seen}.part; mv {seen}.part {seen}; test $LEASEHOLD_WORKER = stopped"
    run = Run(w, binary, "check", "check-a", "--check", command, "--check-interval", "200ms", *LONG, "--", "sleep", "1000")
    run.reports("stopped_leading")
    run.reports("worker_ended")
    wait_for(seen.exists, "a check that has not timed out")
    reasons: dict[str, Tree] = {str(line["reason"]): "" for line in run.log() if line["event"] == "worker_stopping"}
    once = w.run(binary, "run", "check-once", "--once", "--check", "false", "--check-interval", "100ms", *LONG, "--", "sleep", "1000")
    return {"lines": run.kinds(), "reasons": reasons, "environment of the check": names_in(seen), "exit code with --once": once.returncode}


def pause(w: World, binary: pathlib.Path) -> Tree:
    """The server rejects renewals for a while."""
    status = w.folder / "pause.status"
    run = Run(w, binary, "pause", "pause-a", "--on-outage=pause", "--status-file", status, *PAUSES_SOON, "--", "sleep", "1000")

    def count(event: str) -> int:
        return sum(line.get("event") == event for line in run.events() + run.log())

    def paused_status() -> Any:
        if not status.exists():  # a thread writes it, which can lag behind the log
            return None
        found = json.loads(status.read_text())
        return found if found["state"] == "paused" else None

    def try_to_pause() -> Any:
        """On a machine that stalls, a worker may not halt in time. It is then stopped, and the next one is tried."""
        w.request("DELETE", "/leasehold/faults")
        ends = count("worker_ended")
        wait_for(lambda: count("worker_started") > ends, run.tell)
        w.request("POST", "/leasehold/faults", {"action": "refuse", "code": 503, "resource": "leases", "name": "pause"})
        wait_for(lambda: paused_status() or count("worker_ended") > ends, run.tell)
        return paused_status()

    fields = shape(wait_for(try_to_pause, run.tell, timeout_s=3 * PATIENCE_S))
    w.request("DELETE", "/leasehold/faults")
    run.reports("resumed")
    run.reports("worker_resumed")
    return {"lines": run.kinds(), "status file": dict(fields)}


def release(w: World, binary: pathlib.Path) -> Tree:
    """A candidate is killed with its worker; then its lease is released, once."""
    lock = w.folder / "release.lock"
    run = Run(w, binary, "release", "release-a", "--local-lock", lock, *LONG, "--", "sleep", "1000")
    run.reports("worker_started")
    words = (binary, "release", "release", "--local-lock", lock, "--children-hold-lock")
    alive = w.run(*words)
    wait_for(lambda: "token" in str(w.request("GET", "/apis/coordination.k8s.io/v1/namespaces/default/leases/release")), "the first renewal")
    kill_at_one_blow(run.process.pid)
    run.process.wait()
    dead, again = w.run(*words), w.run(*words)
    return {"exit codes": {"the candidate lives": alive.returncode, "it was killed": dead.returncode, "again": again.returncode}, "stdout": dead.stdout}


def status_of(w: World, binary: pathlib.Path, group: str) -> Any:
    return json.loads(w.run(binary, "status", group, "-o", "json").stdout)


def revision(w: World, binary: pathlib.Path) -> Tree:
    """One revision is proven, and the trial of the next one fails."""
    good, bad = free_ports(2)
    Run(w, binary, "revision", "revision-a", "--revision=good", "--healthy-after=200ms", f"--http=127.0.0.1:{good}", *HANDS_OVER, "--", "sleep", "1000")
    wait_for(lambda: get(f"http://127.0.0.1:{good}/readyz")[0] == 200, "the proof")
    words = ("--revision=bad", f"--http=127.0.0.1:{bad}", *HANDS_OVER, "--", "false")
    code = Run(w, binary, "revision", "revision-b", *words).process.wait(60)
    wait_for(lambda: status_of(w, binary, "revision").get("revision") == "good", "the proven revision to lead again")

    Run(w, binary, "revision", "revision-c", *words).reports("standing_by")
    status = status_of(w, binary, "revision")
    return {"exit code after a failed trial": code, "/readyz without a proof": wait_for(lambda: get(f"http://127.0.0.1:{bad}/readyz")[0], "an answer"),
            "status": dict(shape(status)), "state of the trial": status["trials"][0]["state"],
            "leasehold_rollout_stuck": metrics(get(f"http://127.0.0.1:{bad}/metrics")[2]).get("leasehold_rollout_stuck", {})}


def probes(w: World, binary: pathlib.Path) -> Tree:
    result: dict[str, Tree] = {}
    probe = json.dumps({"exec": {"command": ["false"]}, "periodSeconds": 1, "failureThreshold": 1})
    for name in ("startup-probe", "liveness-probe"):
        run = Run(w, binary, name, name, f"--{name}={probe}", *LONG, "--", "sleep", "1000")
        code = run.process.wait(60)
        result[name] = {"exit code": code, "reasons": {line["reason"]: "" for line in run.log() if line["event"] == "worker_stopping"}}
    return result


def job(w: World, binary: pathlib.Path) -> Tree:
    def start(*words: str) -> int:
        return w.run(binary, "run", "job", "--once-every=1h", *words).returncode
    codes: dict[str, Tree] = {"first": start("--", "true"), "skipped": start("--", "false"), "--skipped-status=9": start("--skipped-status=9", "--", "true"),
                              "--force, CMD ends with 7": start("--force", "--", "sh", "-c", "exit 7")}
    status = status_of(w, binary, "job")
    return {"exit codes": codes, "status": dict(shape(status)), "last_run_result": status["last_run_result"]}


def stop(w: World, binary: pathlib.Path) -> Tree:
    """A leader whose worker is slow to stop."""
    began, may_end = w.folder / "stop.began", w.folder / "stop.may-end"
    worker = f"trap '' TERM; : >{began}; until [ -e {may_end} ]; do sleep 0.1; done"
    run = Run(w, binary, "stop", "stop-a", "--drain-timeout=5m", *LONG, "--", "sh", "-c", worker)
    wait_for(began.exists, "the worker")
    run.process.terminate()
    since = wait_for(lambda: status_of(w, binary, "stop").get("stopping_since"), "the note of the stop", every_s=0.5)
    may_end.touch()
    return {"status": dict(shape({"stopping_since": since}))}


def outlive(w: World, binary: pathlib.Path) -> Tree:
    """A leader with an heir."""
    key, port = w.folder / "outlive.key", free_port()
    key.write_text("0123456789abcdef")
    w.run(binary, "run", "outlive", "--", "true")  # creates the Lease
    words = ("--outlive=1h", f"--outlive-key-file={key}", "--outlive-address=127.0.0.1:0", "--lease-duration=10m", "--renew-deadline=15s")
    Run(w, binary, "outlive", "outlive-a", *words, f"--http=127.0.0.1:{port}", "--", "sleep", "1000").reports("worker_started")
    Run(w, binary, "outlive", "outlive-b", *words, "--", "sleep", "1000")
    wait_for(lambda: status_of(w, binary, "outlive").get("heirs"), "an heir", every_s=0.5)
    return {"status": dict(shape(status_of(w, binary, "outlive"))), "metrics": metrics(get(f"http://127.0.0.1:{port}/metrics")[2])}


def injection(w: World, binary: pathlib.Path) -> Tree:
    """The names to which other manifests and commands of a user can refer."""
    objects = inject(w, binary, application(w, "Deployment", "app", has_volume=True), "--outlive=1h")[1]
    pod = pod_of(objects["Deployment/app"])
    containers: dict[str, Tree] = {
        one["name"]: {"variables": {variable["name"]: "" for variable in one.get("env", [])},
                      "mounts": {mount["name"]: mount["mountPath"] for mount in one["volumeMounts"]},
                      "ports": {port["name"]: port["containerPort"] for port in one.get("ports", []) if port["name"] != "http"}}
        for one in pod["initContainers"] + pod["containers"]}
    return {"objects": dict.fromkeys(objects, ""), "containers": containers, "selector of the Service": objects["Service/app"]["spec"]["selector"],
            "Secrets": {volume["secret"]["secretName"]: "" for volume in pod["volumes"] if "secret" in volume},
            "exit codes": {"no workload": w.run(binary, "inject", "--image=i").returncode, "no image": w.run(binary, "inject").returncode}}


def observe(w: World, binary: pathlib.Path) -> dict[str, Tree]:
    parts = (slots, warm, check, pause, release, revision, probes, job, stop, outlive, injection)
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        running = {part.__name__: pool.submit(part, w, binary) for part in parts}
        return {name: future.result() for name, future in running.items()}
