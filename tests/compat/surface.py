#!/usr/bin/env python3
"""What scripts, probes and dashboards rely on is still there. surface.json has what the last release offers, and each newer option: commands,
their options and defaults, exit codes, the fields of JSON, the paths of HTTP with their answers, the metrics, and what CMD finds in its
environment. Each difference from it must be one of its "intended breaks" (breaks.py), and each option of --help must be in it.

Usage: surface.py BUILD              compare the version in BUILD with surface.json
       surface.py BUILD --record     add what the version in BUILD offers to surface.json, after a new option and at a release
       surface.py BUILD --settle     after a release: apply the intended breaks to the record, and empty their list
"""
import argparse
import concurrent.futures
import json
import pathlib
import re
import signal
import subprocess
import sys
import time
from typing import Any

import breaks
import features
from routes import GET, get, metrics
from shapes import Tree, extend, lost, merge, settled, shape, unrecorded
from support.process import wait_for
from support.server import free_ports
from support.version import VERSION
from world import RECORD, ROOT, Version, World, world

# No lease expires here. After `resign`, the old leader stays away for the retry period.
SETTINGS = ("--lease-duration", "10m", "--renew-deadline", "5m", "--renew-interval", "1s", "--retry-period", "30s")
# A value that an option takes and that is not its default, by the word that --help has for it; the others take any text.
SAMPLES = {"DURATION": "17s", "FACTOR": "1.3", "PERCENT": "2%", "KEY=VALUE,...": "a=b", "KEY=VALUE": "a=b", "ADDRESS:PORT": "127.0.0.1:0",
           "FILE|fd:N": "events", "SIGNAL": "TERM", "KIND": "configmap", "all|ready": "ready", "FORMAT": "json", "URL": "https://127.0.0.1:1",
           "CONDITION": "leader", "N": "7", "MIB": "7", "N|PLACE=N,...": "7", "stop|pause": "pause"}
ODD_ONE = "--no-such-option"
# Forms that no --help shows. The first abbreviation is unique, the second fits --warm and --warm-announces.
SPELLINGS = ("run --lease-dur=17s", "run --war", "inject --live={}", "run -lock-name=x")
OPTIONS, DEFAULTS, BREAKS = "commands and options", "defaults", "intended breaks"


# ---- the command line ----

def help_of(binary: pathlib.Path) -> dict[str, str]:
    """{command: its --help; "" where it has no options}"""
    def text(*words: str) -> str:
        return subprocess.run([binary, *words], capture_output=True, text=True, check=True).stdout
    commands = re.findall(r"^  ([\w-]+) ", text("help"), re.M)
    return {command: "" if command in ("version", "help", "completion") else text(command, "--help") for command in commands}


def defaults_in(text: str) -> dict[str, Tree]:
    """{option: its default} of one --help. Only a default of one word counts, alone or before a semicolon: the wording of the others may change."""
    result: dict[str, Tree] = {}
    for option, description in re.findall(r"^ {2,6}(?:-\w, )?(--[a-z][a-z-]+)(.*(?:\n {7,}.*)*)", text, re.M):
        default = re.search(r"\s\[([^\s;\]]+)(?:;[^\]]*)?\]$", description)
        if default:
            result[option] = default[1]
    return result


def commands_of(binary: pathlib.Path) -> dict[str, Tree]:
    """{command: {option: a value that it takes; "" where it takes none}}, as --help has them."""
    result: dict[str, Tree] = {}
    for command, text in help_of(binary).items():
        options: dict[str, Tree] = {}
        for short, long, value in re.findall(r"^ {2,6}(?:(-\w), )?(--[a-z][a-z-]+)(?:\[=\S+\]| (\S+))?\s", text, re.M):
            takes = bool(value) and (value.isupper() or value in SAMPLES or bool(re.search("[|:,=]", value)))
            sample = SAMPLES.get(value, "leader" if long == "--for" else "x") if takes else ""
            options |= {name: sample for name in (short, long) if name and name not in ("-h", "--help")}
        result[command] = options
    return result


def refused_for(binary: pathlib.Path, command: str, options: list[tuple[str, Tree]]) -> str:
    words = [str(word) for option, value in options for word in ((option, value) if value else (option,))]
    result = subprocess.run([binary, command, *words, ODD_ONE], capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=60)
    return result.stderr


def commands_taken(binary: pathlib.Path, recorded: dict[str, Any]) -> dict[str, Tree]:
    """Which of the recorded options are still understood: the first word that is refused is the odd one behind them."""
    result: dict[str, Tree] = {}
    offered = re.findall(r"^  ([\w-]+) ", subprocess.run([binary, "help"], capture_output=True, text=True, check=True).stdout, re.M)
    for command, options in recorded.items():
        if command not in offered:
            continue
        items = list(options.items())
        if items and ODD_ONE not in refused_for(binary, command, items):
            items = [item for item in items if ODD_ONE in refused_for(binary, command, [item])]
        result[command] = dict(items)
    return result


def spellings(binary: pathlib.Path) -> dict[str, Tree]:
    return {words: "accepted" if ODD_ONE in refused_for(binary, words.split()[0], [(word, "") for word in words.split()[1:]]) else "rejected"
            for words in SPELLINGS}


# ---- what it does beside a server ----


def events_of(path: pathlib.Path) -> list[Any]:
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]] if path.exists() else []


class Scene:
    """A leads g, B waits for it; both serve HTTP and keep a status file."""

    def __init__(self, w: World, binary: pathlib.Path) -> None:
        self.w, self.binary = w, binary
        self.ports = dict(zip("ab", free_ports(2)))
        for name in "ab":
            w.put_pod(name)
        self.candidates = {"a": self.stands("a"), "b": None}
        wait_for(lambda: "\nleasehold_renew_slack_seconds{" in get(f"http://127.0.0.1:{self.ports['a']}/metrics")[2], "a to lead and to renew")
        self.candidates["b"] = self.stands("b")
        wait_for(lambda: get(f"http://127.0.0.1:{self.ports['b']}/")[2] == '{"name":"a"}', "b to know who leads")
        wait_for((w.folder / "a.env").exists, "the worker of a")

    def stands(self, name: str) -> subprocess.Popen[bytes]:
        f = self.w.folder
        return self.w.spawn(self.binary, "run", "g", "--identity", name, *SETTINGS, "--events", f / f"{name}.events", "-o", "json", "--http",
                            f"127.0.0.1:{self.ports[name]}", "--status-file", f / f"{name}.status", "--kubernetes-events", "--label-pod", "leads=yes",
                            "--", "sh", "-c", f"env >{f}/{name}.part; mv {f}/{name}.part {f}/{name}.env; exec sleep 1000")

    def http(self) -> dict[str, Tree]:
        result: dict[str, Tree] = {}
        for name, who in (("a", "the leader's"), ("b", "a standby's")):
            for path in ("/", "/livez", "/readyz", "/leader", "/leader?group=g", "/leader?group=none", "/metrics", "/none"):
                status, kind, text = get(f"http://127.0.0.1:{self.ports[name]}{path}")
                result[f"{who} {path}"] = {"status": status, "type": kind, **({"fields": shape(json.loads(text))} if kind == "application/json" else {})}
        with GET.open(f"http://127.0.0.1:{self.ports['a']}/events", timeout=20) as stream:
            result["/events"] = {"type": stream.headers.get_content_type(), "first": stream.readline().decode().strip()}
        for path in ("/api", "/apis", "/healthz", "/livez", "/openapi/v3", "/readyz", "/version", "/leasehold/faults"):
            status, kind, _ = get(self.w.url + path)
            result[f"dev {path}"] = {"status": status, "type": kind}
        return result

    def json(self) -> dict[str, Tree]:
        """One look by each command."""
        result: dict[str, Tree] = {}
        asked = {"status g": 1, "status": 1, "members": 1, "members g": 1, "doctor g": 1, "wait g --for leader": 1}
        for words in asked:
            answer = self.w.run(self.binary, *words.split(), "-o", "json")
            for line in answer.stdout.splitlines():
                known = result.setdefault(words, {})
                assert isinstance(known, dict)
                merge(known, shape(json.loads(line)))
        for words in ("watch g", "watch g --members"):
            process = self.w.spawn(self.binary, *words.split(), "-o", "json", stdout=subprocess.PIPE)
            assert process.stdout
            seen: dict[str, Tree] = {}
            wanted = {"members", "new_leader"} if "members" in words else {"new_leader"}
            while not wanted <= set(seen):
                event = json.loads(process.stdout.readline())
                seen[event["event"]] = shape(event)
            process.terminate()
            result |= {f"{words}: {event}": fields for event, fields in seen.items() if event in wanted}
        result["status file of a leader"] = shape(json.loads((self.w.folder / "a.status").read_text()))
        return result

    def events(self) -> dict[str, Tree]:
        """A is asked to hand over, so that each kind of event has come."""
        assert self.w.run(self.binary, "resign", "g").stdout == "b\n"
        result: dict[str, Tree] = {}
        told = self.w.folder / "a.events"
        wait_for(lambda: "stopped_leading" in told.read_text() and '"holder":"b"' in told.read_text().replace(" ", ""), "a to tell of b")
        for event in events_of(told):
            known = result.setdefault(f"run: {event['event']}", {})
            assert isinstance(known, dict)
            merge(known, shape(event))
        return result


def exit_codes(w: World, binary: pathlib.Path) -> dict[str, Tree]:
    lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "free"}, "spec": {"holderIdentity": ""}}
    w.request("POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases", lease)
    (w.folder / "no-program").write_text("")
    cases = {
        "help": "help", "no command": "", "an unknown command": "nonsense", "an unknown option": "status g --nonsense", "version": "version",
        "status, led": "status g", "status, free": "status free", "status, no such lock": "status none", "status, no server": "status g --server http://127.0.0.1:1 --timeout 2s",
        "status, no kubeconfig": "status g --kubeconfig /none", "wait, in time": "wait g --for leader", "wait, too late": "wait free --for leader --timeout 200ms",
        "resign, free": "resign free", "resign, no such lock": "resign none", "members": "members", "completion": "completion bash", "install": f"install {w.folder}/copy",
        "run, CMD ends with 0": "run r0 -- true", "run, CMD ends with 7": "run r7 -- sh -c exit${IFS}7", "run, CMD is killed": "run r9 -- sh -c kill${IFS}-9${IFS}$$",
        "run, CMD is not found": "run r127 -- /none", "run, CMD is no program": f"run r126 -- {w.folder}/no-program", "run, no kubeconfig": "run r125 --kubeconfig /none -- true",
        "run, wrong settings": "run r2 --lease-duration 5s --renew-deadline 9s -- true", "dev, CMD ends with 7": "dev -- sh -c exit${IFS}7", "dev, CMD is not found": "dev -- /none",
    }

    def ended(process: subprocess.Popen[bytes]) -> int:
        return process.wait(60)

    def when_leading(group: str, *words: str) -> subprocess.Popen[bytes]:
        process = w.spawn(binary, *words)
        wait_for(lambda: w.run(binary, "status", group).returncode == 0, f"a leader of {group}")
        return process

    def when_working(group: str, *options: str) -> subprocess.Popen[bytes]:
        """The record names the leader before its worker runs."""
        began = w.folder / f"{group}.began"
        process = w.spawn(binary, "run", group, *options, "--", "sh", "-c", f": >{began}; exec sleep 1000")
        wait_for(began.exists, f"the worker of {group}")
        return process

    def once() -> int:
        process = when_working("lost", "--once")
        path = "/apis/coordination.k8s.io/v1/namespaces/default/leases/lost"
        w.server.request("PATCH", path, {"spec": {"holderIdentity": "thief"}}, "application/merge-patch+json")
        return ended(process)

    def told_to_stop(process: subprocess.Popen[bytes]) -> int:
        process.send_signal(signal.SIGTERM)
        return ended(process)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        codes = {name: pool.submit(lambda words: w.run(binary, *words.split()).returncode, words) for name, words in cases.items()}
        codes["run --once, the lease is lost"] = pool.submit(once)
        codes["run, TERM"] = pool.submit(lambda: told_to_stop(when_working("t1")))
        codes["candidate, TERM"] = pool.submit(lambda: told_to_stop(when_leading("t2", "candidate", "t2")))
        return {name: future.result() for name, future in codes.items()}


def observe(binary: pathlib.Path, recorded: Any) -> dict[str, Tree]:
    version = Version("observed", ROOT, binary.parent)
    with world(version) as w:
        scene = Scene(w, binary)
        found = {"run": (w.folder / "a.env").read_text(), "dev": w.run(binary, "dev", "--", "env").stdout}
        names: dict[str, Tree] = {command: {key: "" for key in sorted(re.findall(r"^(LEASEHOLD_\w+|KUBECONFIG)=", text, re.M))}
                                  for command, text in found.items()}
        file = w.folder / "settings"
        file.write_text("# The lock is g's.\n\nlock-name = g\nnamespace = default\n")
        answers = {"status g -o name": w.run(binary, "status", "g", "-o", "name"), "wait g --for leader": w.run(binary, "wait", "g", "--for", "leader"),
                   "settings of a file": w.run(binary, "status", "x", "-o", "name", "--config", file),
                   "settings of LEASEHOLD_CONFIG": w.run(binary, "status", "x", "-o", "name", environment={"LEASEHOLD_CONFIG": str(file)}),
                   "settings of the environment": w.run(binary, "status", "x", "-o", "name", environment={"LEASEHOLD_LOCK_NAME": "g"})}
        pod = w.request("GET", "/api/v1/namespaces/default/pods/a")
        result: dict[str, Tree] = {
            OPTIONS: commands_taken(binary, recorded[OPTIONS]) if recorded else commands_of(binary),
            DEFAULTS: {command: defaults for command, text in help_of(binary).items() if (defaults := defaults_in(text))},
            "spellings": spellings(binary),
            "exit codes": exit_codes(w, binary),
            "http": scene.http(),
            "metrics": metrics(get(f"http://127.0.0.1:{scene.ports['a']}/metrics")[2]),
            "environment of CMD": names,
            "stdout": {name: answer.stdout for name, answer in answers.items()},
            "label of a leader's Pod": str(pod["metadata"]["labels"].get("leads")),
            "json": {**scene.json(), **scene.events()},
        }
        reasons = {item["reason"]: "" for item in w.request("GET", "/api/v1/namespaces/default/events")["items"]}
        result["features"] = features.observe(w, binary)
        return {**result, "reasons of Events": dict(sorted(reasons.items()))}


def save(recorded: Any, intended: dict[str, str]) -> None:
    RECORD.write_text(json.dumps({BREAKS: intended, **recorded}, indent=1, ensure_ascii=False) + "\n")


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--record", action="store_true")
    parser.add_argument("--settle", action="store_true")
    options = parser.parse_args()
    binary = options.build.resolve() / "leasehold"
    begin, recorded = time.monotonic(), json.loads(RECORD.read_text())
    intended = recorded.pop(BREAKS)

    if options.record:
        extend(recorded, observe(binary, None))
        save(recorded, intended)

    now = observe(binary, recorded)
    lines = breaks.judge(lost(recorded, now), intended, breaks.upgrade_steps((ROOT / "CHANGELOG.md").read_text(), VERSION))
    lines += [f"{path}: is in --help, but not in {RECORD.name}: run `tests/python tests/compat/surface.py {options.build} --record`"
              for path in unrecorded(recorded, {OPTIONS: commands_of(binary), DEFAULTS: now[DEFAULTS]})]
    if options.settle and not lines:
        save(settled(recorded, now), {})

    for line in lines:
        print(f"surface: {line}")
    if not lines:
        print(f"surface: everything in {RECORD.name} is there, apart from {len(intended)} intended breaks ({time.monotonic() - begin:.0f} s)")
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())
