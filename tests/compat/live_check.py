#!/usr/bin/env python3
"""A script around `preflight --live` keeps working: both versions exit alike, and name the same step in the same words.

Usage: live_check.py BUILD OLD
"""
import functools
import re
import sys
from typing import NamedTuple

from injected import application, inject, parse, pod_of
from support.namespace_server import NamespaceServer, kubeconfig_of
from world import Version, World, versions, world

FIRST_STEP, SECOND_STEP = "Next is the first step, without --replicas:", "Next is the second step, with --replicas 3:"


class Case(NamedTuple):
    options: tuple[str, ...] | None  # of the inject that has converted the cluster's workload; None: unconverted
    line: str | None  # None: any step
    has_workload: bool = True
    may_list_pods: bool = True


# No case names a namespace.
CASES = {"an unconverted workload": Case(None, FIRST_STEP),
         "after the first step": Case((), SECOND_STEP),
         "after the second step": Case(("--replicas=3",), SECOND_STEP),
         "a user who may not list Pods": Case(None, FIRST_STEP, may_list_pods=False),
         "such a user after the first step": Case((), SECOND_STEP, may_list_pods=False),
         "no workload": Case(None, None, has_workload=False)}


def play(w: World, old: Version, version: Version, case: Case) -> str:
    """Returns what the script would not expect, or ""."""
    text = application(w, "Deployment", "true")
    (w.folder / "app.yaml").write_text(text)
    workload = parse(w, text.split("\n---\n")[0]) if case.options is None else inject(w, old.leasehold, text, *case.options)[1]["Deployment/app"]
    metadata = {"name": "app-abc-1", "labels": {"app": "x", "pod-template-hash": "abc"}, "ownerReferences": [{"kind": "ReplicaSet", "name": "app-abc"}]}

    with NamespaceServer(functools.partial(parse_body, w)) as server:
        if case.has_workload:
            server.add({**workload, "status": {"replicas": 1, "updatedReplicas": 1, "availableReplicas": 1}},
                       {"kind": "Pod", "metadata": metadata, "spec": pod_of(workload), "status": {"phase": "Running"}})
        if not case.may_list_pods:
            forbid_listing_pods(server)
        (w.folder / "config").write_text(kubeconfig_of(server.port))
        done = w.run(version.leasehold, "preflight", "--live", w.folder / "app.yaml", "--image=leasehold", "--replicas=3", f"--kubeconfig={w.folder}/config")

    lines = re.findall(r"(?m)^Next is the (?:first|second) step, [^:]*:", done.stdout)
    is_expected = done.returncode == 0 and len(lines) == 1 and case.line in (None, lines[0])
    return "" if is_expected else f"status {done.returncode}\n{done.stdout}{done.stderr}"


def parse_body(w: World, body: bytes) -> object:
    return parse(w, body.decode())


def forbid_listing_pods(server: NamespaceServer) -> None:
    """The check may still read its own Pod."""
    answer = server.answer

    def refuse(method: str, target: str, body: bytes) -> tuple[int, object]:
        is_list = method == "GET" and target.partition("?")[0].endswith("/pods")
        return (403, {"kind": "Status", "code": 403, "message": "pods is forbidden"}) if is_list else answer(method, target, body)
    server.answer = refuse  # type: ignore[method-assign]


def main() -> int:
    old, new = versions(*sys.argv[1:3])
    with world(new) as w:
        results = {f"{name}, with {version.name}": play(w, old, version, case) for name, case in CASES.items() for version in (old, new)}
    failures = {name: result for name, result in results.items() if result}
    for name, result in failures.items():
        print(f"live_check: {name}: {result}")
    print(f"live_check: {len(results) - len(failures)} of {len(results)} end as a script expects")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
