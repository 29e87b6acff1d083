"""A plugin of pytest: development servers with --enable-faults answer Leasehold 2.5 s late. Untimed tests must pass all the same.

    tests/pytest -p support.late_answers -n32 -m 'not timed' tests/e2e/cli_*.py
"""
from typing import Any

import pytest

from .server import DevServer

FAULTS = "/leasehold/faults"
# The first rule that matches applies, so the requests of the test itself are not late.
RULES = [{"action": "delay_answer", "ms": 1, "user_agent": "Python-urllib"}, {"action": "delay_answer", "ms": 2500}]


def late_answers(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keeps RULES behind the rules of the test, and hides them from it."""
    start, request = DevServer.__init__, DevServer.request
    added: dict[DevServer, list[int]] = {}

    def put_last(server: DevServer) -> None:
        rules = request(server, "POST", FAULTS, RULES)["rules"]
        for rule in rules:
            if rule["id"] in added.get(server, ()):
                request(server, "DELETE", f"{FAULTS}/{rule['id']}")
        added[server] = [rule["id"] for rule in rules[-len(RULES):]]

    def start_late(server: DevServer, program: object, *options: object, **more: Any) -> None:
        start(server, program, *options, **more)
        if "--enable-faults" in options:
            put_last(server)

    def request_beside(server: DevServer, method: str, path: str, body: object = None, kind: str = "application/json") -> Any:
        answer = request(server, method, path, body, kind)
        if server in added and path.startswith(FAULTS):
            answer["rules"] = [rule for rule in answer.get("rules", ()) if rule["id"] not in added[server]]
            stops_server = isinstance(body, dict) and body.get("action") in ("freeze", "restart")
            if method != "GET" and not stops_server:
                put_last(server)
        return answer

    monkeypatch.setattr(DevServer, "__init__", start_late)
    monkeypatch.setattr(DevServer, "request", request_beside)


LATE_ANSWERS = pytest.fixture(late_answers, autouse=True)  # as a decorator it would lack types in scripts/types.sh
