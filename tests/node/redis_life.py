"""Redis, converted as docs/inject.md says, keeps each acknowledged write (`make node-test ONLY=redis`).

Its Deployment has `Recreate`. It has its data only in memory until it gets its image's STOPSIGNAL, and then saves slowly. At TERM, it saves nothing.
Other stories need the API server, so in the outage only the Pods of this one lose their route to it.
"""
import contextlib
import json
import pathlib
import re
import socket
import threading
import time
from collections.abc import Callable, Iterator

from guides import await_only_ready_pods
from node import NODE
from outlive import await_heirs
from page import Page
from place import ON_FIRST_NODE, PATIENCE_S, Place, ensure
from support.process import wait_for

NAME, REPLICAS = "reports", 3  # as in the guide
LABELS = {"app": NAME}
PORT = 6379
OUTLIVES_S = 120
SAVE_S = 8  # twice as long as a lease of 15 s allows
KEYS = 80  # Redis sleeps after it has saved each of them, as if it had much data
ANSWER_S = 1
BETWEEN_WRITES_S = 0.05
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

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        ended = threading.Event()

        def keep_writing() -> None:
            while not ended.wait(BETWEEN_WRITES_S):
                self.write()
        thread = threading.Thread(target=keep_writing)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def stored(self) -> set[int]:
        answer = wait_for(lambda: self.ask("LRANGE numbers 0 -1", 10), "the list", PATIENCE_S, 0.5)
        return {int(line) for line in answer.split() if line.isdigit()}


def manifest(place: Place, folder: pathlib.Path) -> str:
    """All Pods share the folder with Redis's file and log. They get the Redis of build-node.sh and its libraries as volumes."""
    redis = place.node.tools / "redis"
    mounts = {f"host-{number}": str(path) for number, path in enumerate((folder, redis, "/usr/lib"))}
    container = {"name": NAME, "image": "stops:int", "resources": {"requests": {"cpu": "10m"}}, "ports": [{"containerPort": PORT}],
                 "command": ["redis-server"],
                 "args": ["--dir", str(folder), "--logfile", "log", "--protected-mode", "no", "--rdb-key-save-delay", str(SAVE_S * 10**6 // KEYS),
                          "--save", "", "--shutdown-on-sigint", "save", "--shutdown-on-sigterm", "nosave"],
                 "env": [{"name": "PATH", "value": f"/bin:{redis}/bin"}],
                 "volumeMounts": [{"name": name, "mountPath": path, "readOnly": path != str(folder)} for name, path in mounts.items()]}
    pod = {**ON_FIRST_NODE, "containers": [container], "volumes": [{"name": name, "hostPath": {"path": path}} for name, path in mounts.items()]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": NAME}, "spec": {"selector": LABELS, "ports": [{"port": PORT}]}}
    workload = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME},
                "spec": {"strategy": {"type": "Recreate"}, "selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}}
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [service, workload]})


class User:
    """Has a plain Redis, and types the commands of the guide."""

    def __init__(self, place: Place) -> None:
        self.place, self.guide = place, Page(place, "docs/inject.md")
        self.folder = place.node.folder / place.name
        self.folder.mkdir()
        (self.guide.folder / "app.yaml").write_text(manifest(place, self.folder))
        place.kubectl("apply", "-f", self.guide.folder / "app.yaml")
        place.rolled_out(NAME, 2 * PATIENCE_S)
        self.client = Client(place.field(f"service/{NAME}", "{.spec.clusterIP}"))
        fill = "MSET " + " ".join(f"key-{number} value" for number in range(KEYS))
        wait_for(lambda: self.client.ask(fill).startswith("+OK"), "Redis to answer", PATIENCE_S, 0.5)
        _, self.update = self.guide.fences("Convert your Deployment", "sh")

    def convert(self) -> None:
        self.guide.play("Check first", None)
        for pods in 1, REPLICAS:
            self.guide.play_fence(self.update, None)
            await_only_ready_pods(self.place, pods)

    def hand_over(self) -> None:
        transfer, _ = self.guide.fences("End with a drill", "sh")
        self.guide.play_fence(transfer.replace("POD", min(self.place.names() - {self.place.holder()})), None)

    def release_a_broken_version(self) -> None:
        """Its Redis rejects the value of an option, and exits. The user does not wait for the rollout, and repairs the manifest."""
        self.guide.replace("app.yaml", '"--protected-mode", "no"', '"--protected-mode", "maybe"')
        self.guide.play_fence(self.update.split("&&")[0], None)
        wait_for(lambda: "protected-mode" in self.guide.run(f"kubectl logs -c {NAME} -l app={NAME} --tail=-1").stdout, "Redis to fail", 2 * PATIENCE_S, 2)
        self.guide.replace("app.yaml", '"maybe"', '"no"')
        self.guide.play_fence(self.update, None)
        await_only_ready_pods(self.place, REPLICAS)

    def suffer_an_outage(self) -> None:
        """It lasts until Leasehold has stopped Redis."""
        await_heirs(self.place, NAME, REPLICAS)
        ends = self.log().count(ENDS)
        with self.place.outage():
            time.sleep(OUTLIVES_S)
            ensure(self.log().count(ENDS) == ends, f"Redis has not outlived the outage:\n{self.log()}")
            wait_for(lambda: self.log().count(ENDS) > ends, "Redis to end", PATIENCE_S, 0.5)

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def ensure_nothing_is_lost(self, event: Callable[[], None]) -> None:
        """The client writes during the event, which must restart Redis."""
        startups, before = self.log().count(BEGINS), len(self.client.acknowledged)
        with self.client.writing():
            wait_for(lambda: len(self.client.acknowledged) > before, "a write", PATIENCE_S, 0.1)
            event()
            wait_for(lambda: self.log().count(BEGINS) > startups, "the next Redis", PATIENCE_S, 0.2)
        wait_for(self.client.write, "the next Redis to answer", PATIENCE_S, 0.2)
        lost = self.client.acknowledged - self.client.stored()
        print(f"     {self.place.name}, {event.__name__}: {len(lost)} of {len(self.client.acknowledged)} acknowledged writes are lost", flush=True)
        ensure(not lost, self.log())


def redis_life(place: Place) -> None:
    user = User(place)
    for event in user.convert, user.hand_over, user.release_a_broken_version, user.suffer_an_outage:
        user.ensure_nothing_is_lost(event)
    found = re.findall(f"{BEGINS}|{ENDS}", user.log())
    ensure(set(found[::2]) == {BEGINS} and set(found[1::2]) == {ENDS}, f"a Redis has started before the last one ended:\n{user.log()}")
