"""What the tests of the development server share: the server and raw watches."""
import http.client
import json
import os
import pathlib
import socket

from e2e.cli_world import LEASEHOLD, PATIENCE
from support.process import stat_of
from support.server import DevServer

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
WATCHES = 10000


class Server(DevServer):
    """One `leasehold dev` for one test."""

    def __init__(self, *options):
        super().__init__(LEASEHOLD, *options)

    def send(self, method, path, headers=None, body=None, timeout_s=PATIENCE):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout_s)
        try:
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            self.headers = answer.headers
            return answer.status, answer.read()
        finally:
            connection.close()

    def call(self, method, path, body=None, **headers):
        code, answer = self.send(method, path, {k.replace("_", "-"): v for k, v in headers.items()},
                                 None if body is None else json.dumps(body))
        return code, json.loads(answer) if answer[:1] in (b"{", b"[") else answer

    def fault(self, **rule):
        code, answer = self.call("POST", "/leasehold/faults", rule)
        check(code == 201, answer)

    def raw(self, data, timeout_s=PATIENCE):
        """Sends bytes on a new connection and reads until the server closes it."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=timeout_s) as s:
            s.sendall(data)
            answer = b""
            while part := s.recv(65536):
                answer += part
            return answer

    def watch(self, query=""):
        s = socket.create_connection(("127.0.0.1", self.port), timeout=PATIENCE)
        s.sendall(f"GET {LEASES}?watch=true{query} HTTP/1.1\r\nHost: 127.0.0.1:{self.port}\r\n\r\n".encode())
        return Watch(s)

    def state(self):
        return self.call("GET", "/leasehold/faults")[1]

    def cpu_s(self):
        return stat_of(self.process.pid).cpu_s

    def memory_kib(self):
        for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith("VmRSS"):
                return int(line.split()[1])

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))


class Watch:
    """A raw watch: its lines as events. end() is true once the terminating chunk was read."""

    def __init__(self, sock):
        self.socket = sock
        self.file = sock.makefile("rb")
        self.status = self.file.readline()
        while self.file.readline().strip():
            pass

    def event(self, timeout_s=PATIENCE):
        self.socket.settimeout(timeout_s)
        size = int(self.file.readline() or b"-1", 16)
        if size <= 0:
            return None
        data = self.file.read(size)
        self.file.read(2)
        return json.loads(data)

    def quiet(self, seconds):
        """True when nothing comes for so long. The watch cannot be read any more after that."""
        try:
            return self.event(seconds) is None
        except TimeoutError:
            return True

    def close(self):
        self.file.close()
        self.socket.close()


def check(condition, what="wrong"):
    if not condition:
        raise AssertionError(what)


def lease(name, holder="h", **meta):
    return {"metadata": {"name": name, **meta}, "spec": {"holderIdentity": holder}}


def summary(event):
    return f"{event['type']} {event['object']['metadata'].get('name', '')} {event['object'].get('spec', {}).get('holderIdentity', '')}"
