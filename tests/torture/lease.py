"""The Lease of the torture as deployment tools see it: their requests, and each version that it has meanwhile.

Not here: which requests make a fault (deploy.py).
"""
import contextlib
import http.client
import json
import socket
import threading
from typing import Any

from support.process import wait_for
from torture.world import GROUP, LEASES, PATIENCE_S, Failure

Object = dict[str, Any]  # {}: the Lease is missing
NOT_FOUND, CONFLICT = 404, 409


def holder(version: Object) -> str:
    return str(version.get("spec", {}).get("holderIdentity", ""))


def note(version: Object, name: str) -> Object:
    return dict(json.loads(version.get("metadata", {}).get("annotations", {}).get(f"leasehold.dev/{name}", "{}")))


def state(version: Object) -> str:
    if not version:
        return "missing"
    if holder(version):
        return "held"
    return "released" if note(version, "term").get("released") else "empty"


class Lease:
    """A request that comes too late is not repeated: a candidate may have created the Lease again."""

    def __init__(self, server: Any) -> None:
        self.server = server
        self.versions: list[Object] = [{}]
        self.watch = self.send("GET", f"?watch=true&fieldSelector=metadata.name%3D{GROUP}")
        self.socket = self.watch.sock
        self.socket.settimeout(None)
        self.reader = threading.Thread(target=self.read, args=(self.watch.getresponse(),))
        self.reader.start()

    def read(self, answer: http.client.HTTPResponse) -> None:
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):  # after close()
            for event in map(json.loads, answer):
                self.versions.append({} if event["type"] == "DELETED" else event["object"])

    def close(self) -> None:
        self.socket.shutdown(socket.SHUT_RDWR)
        self.reader.join()
        self.watch.close()

    def send(self, method: str, path: str, body: Object | None = None) -> http.client.HTTPConnection:
        connection, headers = self.server.connect()
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        connection.request(method, LEASES + path, json.dumps(body) if body else None, {**headers, "Content-Type": kind, "User-Agent": "deployment-tool"})
        return connection

    def request(self, method: str, body: Object | None = None) -> Object:
        with contextlib.closing(self.send(method, "" if method == "POST" else f"/{GROUP}", body)) as connection:
            answer = connection.getresponse()
            text = answer.read()
        if answer.status in (NOT_FOUND, CONFLICT):
            return {}
        if answer.status >= 400:
            raise Failure(f"{method} of the Lease was answered with {answer.status}: {text!r}")
        return dict(json.loads(text))

    def replace(self, lease: Object) -> None:
        def replaced() -> Object:
            present = self.request("GET")
            return present and self.request("PUT", {**lease, "metadata": {**lease["metadata"], "resourceVersion": present["metadata"]["resourceVersion"]}})
        wait_for(replaced, "the Lease to be replaced", PATIENCE_S)

    def present(self) -> int:
        """The place in `versions` of the one that the server has now."""
        since = len(self.versions) - 1
        number = self.request("GET").get("metadata", {}).get("resourceVersion")

        def places() -> list[int]:
            return [at for at in range(since, len(self.versions)) if self.versions[at].get("metadata", {}).get("resourceVersion") == number]
        return int(wait_for(places, "the watch of the torture", PATIENCE_S)[0])
