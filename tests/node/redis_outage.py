"""Redis, converted with default settings, keeps each acknowledged write in an outage (`make node-test ONLY=redis`).

Other stories need the API server, so only the Pods of this one lose their route to it.
"""
from __future__ import annotations

import contextlib
import json
import pathlib
import re
import socket
import time
from collections.abc import Iterator

from application import NAME, injected
from applied import LABELS
from node import API, NODE, command
from place import PATIENCE_S, Place, ensure, now
from support.process import wait_for

PORT = 6379
OUTAGE_S = 20
SAVE_S = 8  # twice as long as a lease of 15 s allows
KEYS = 80  # Redis sleeps after it has saved each of them, as if it had much data
ANSWER_S = 1
BETWEEN_WRITES_S = 0.01
BEGINS, ENDS = "Redis is starting", "ready to exit"  # in its log


class Client:
    """It appends numbers to a list, through the Service. It sends from NODE, since answers to API are lost in the outage."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.sent = 0
        self.acknowledged: set[int] = set()

    def ask(self, request: str, patience_s: float = ANSWER_S) -> str:
        """The answer, empty if there is none."""
        with contextlib.suppress(OSError), socket.create_connection((self.address, PORT), patience_s, (NODE, 0)) as connection:
            connection.sendall(f"{request}\r\nQUIT\r\n".encode())
            with connection.makefile("rb") as answer:
                return answer.read().decode()
        return ""

    def write(self) -> bool:
        self.sent += 1
        if not self.ask(f"RPUSH numbers {self.sent}").startswith(":"):
            return False
        self.acknowledged.add(self.sent)
        return True

    def write_for(self, seconds: float) -> None:
        end = now() + seconds
        while now() < end:
            self.write()
            time.sleep(BETWEEN_WRITES_S)

    def stored(self) -> set[int]:
        answer = wait_for(lambda: self.ask("LRANGE numbers 0 -1", 10), "the list", PATIENCE_S, 0.5)
        return {int(line) for line in answer.split() if line.isdigit()}


def manifest(place: Place, folder: pathlib.Path) -> str:
    """All Pods share the folder with Redis's file and log. They get the Redis of build-node.sh and its libraries as volumes."""
    redis = place.node.tools / "redis"
    mounts = {f"host-{number}": str(path) for number, path in enumerate((folder, redis, "/usr/lib"))}
    container = {"name": NAME, "image": "redis:7", "resources": {"requests": {"cpu": "10m"}}, "ports": [{"containerPort": PORT}],
                 "args": ["--dir", str(folder), "--logfile", "log", "--protected-mode", "no", "--rdb-key-save-delay", str(SAVE_S * 10**6 // KEYS)],
                 "env": [{"name": "PATH", "value": f"/bin:{redis}/bin"}],
                 "volumeMounts": [{"name": name, "mountPath": path, "readOnly": path != str(folder)} for name, path in mounts.items()]}
    pod = {"containers": [container], "volumes": [{"name": name, "hostPath": {"path": path}} for name, path in mounts.items()]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": NAME}, "spec": {"selector": LABELS, "ports": [{"port": PORT}]}}
    workload = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME},
                "spec": {"selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}}
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [service, workload]})


@contextlib.contextmanager
def outage(place: Place) -> Iterator[None]:
    releasers = [place.processes(pod, "leasehold-release")[0] for pod in place.names()]  # they outlive a restart of the application's container

    def route(how: str) -> None:
        for process in releasers:
            command("nsenter", "-t", process, "-n", place.node.tools / "bin/busybox", "ip", "route", how, "blackhole", f"{API}/32")
    route("add")
    yield
    route("del")


def redis_in_an_outage(place: Place) -> None:
    """Redis has its data only in memory until it gets its stop signal."""
    folder = place.node.folder / place.name
    folder.mkdir()
    place.kubectl("apply", "-f", "-", stdin=injected(place, manifest(place, folder), "--replicas=2", program="redis-server"))
    place.rolled_out(NAME, 2 * PATIENCE_S)

    client = Client(place.field(f"service/{NAME}", "{.spec.clusterIP}"))
    fill = "MSET " + " ".join(f"key-{number} value" for number in range(KEYS))
    wait_for(lambda: client.ask(fill).startswith("+OK"), "Redis to answer", PATIENCE_S, 0.5)

    def events() -> list[str]:
        return re.findall(f"{BEGINS}|{ENDS}", (folder / "log").read_text())
    startups = events().count(BEGINS)
    with outage(place):
        client.write_for(OUTAGE_S)
    ensure(client.acknowledged, "Redis has acknowledged no write in the outage")
    wait_for(lambda: events().count(BEGINS) > startups, "the next Redis", PATIENCE_S, 0.2)
    wait_for(client.write, "the next Redis to answer", PATIENCE_S, 0.2)

    lost = client.acknowledged - client.stored()
    print(f"     {place.name}: {len(lost)} of {len(client.acknowledged)} acknowledged writes are lost", flush=True)
    log = (folder / "log").read_text()
    ensure(not lost, log)
    found = events()
    ensure(set(found[::2]) == {BEGINS} and set(found[1::2]) == {ENDS}, f"a Redis has started before the last one ended:\n{log}")
