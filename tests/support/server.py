"""The development server as a child process, and ports on loopback."""
import atexit
import contextlib
import functools
import json
import pathlib
import socket
import subprocess
import urllib.request
from collections.abc import Sequence
from typing import Any

from .process import end


class DevServer(contextlib.AbstractContextManager["DevServer"]):
    """`leasehold dev OPTIONS`, ready for requests. Call close(), or use a with statement, which also checks the exit status.

    The server writes `kubeconfig`. `before` is a command that starts it, such as nsenter. `popen` goes to subprocess.Popen.
    """

    def __init__(self, program: object, *options: object, kubeconfig: pathlib.Path | None = None, before: Sequence[object] = (), **popen: Any) -> None:
        writes = ("--write-kubeconfig", kubeconfig) if kubeconfig else ()
        command = [str(word) for word in (*before, program, "dev", *writes, *options)]
        self.kubeconfig = kubeconfig
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, **popen)

        assert self.process.stdout
        self.url: str = self.process.stdout.readline().strip()  # the server prints it after it has written the kubeconfig
        if not self.url.startswith("http://"):
            self.close()
            raise RuntimeError(f"{' '.join(command)} did not start: it printed {self.url!r}, and ended with {self.process.returncode}")
        self.port = int(self.url.rsplit(":", 1)[1])

    def __exit__(self, *unused: object) -> None:
        self.close()
        assert self.process.returncode == 0, f"the server ended with {self.process.returncode}"

    def close(self) -> None:
        end(self.process)

    def request(self, method: str, path: str, body: object = None, kind: str = "application/json") -> Any:
        """Returns the JSON of the answer, or raises urllib.error.HTTPError."""
        data = None if body is None else json.dumps(body).encode()
        with urllib.request.urlopen(urllib.request.Request(self.url + path, data, {"Content-Type": kind}, method=method), timeout=10) as answer:
            return json.loads(answer.read() or b"{}")

    def fault(self, **rule: object) -> Any:
        """Adds a rule of docs/reference/dev-server.md. Needs --enable-faults."""
        return self.request("POST", "/leasehold/faults", rule)


def free_port() -> int:
    """A port that stays bound until this process ends, so that the kernel gives it to no other test. It refuses connections until a server
    listens on it. That server must set SO_REUSEADDR or SO_REUSEPORT, as nearly all do."""
    holder = socket.socket()
    atexit.register(holder.close)
    holder.bind(("127.0.0.1", 0))
    for option in (socket.SO_REUSEADDR, socket.SO_REUSEPORT):
        holder.setsockopt(socket.SOL_SOCKET, option, 1)
    port: int = holder.getsockname()[1]
    return port


def free_ports(count: int) -> list[int]:
    return [free_port() for _ in range(count)]


@functools.cache
def _port_of_refusing_proxy() -> int:
    return free_port()


def refusing_proxy() -> dict[str, str]:
    """Variables that name a proxy for all HTTP requests, also those to this machine. The proxy refuses all connections."""
    host, port = "127.0.0.1", _port_of_refusing_proxy()
    return {**dict.fromkeys(("http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"), f"http://{host}:{port}"), "no_proxy": "", "NO_PROXY": "",
            "NODE_USE_ENV_PROXY": "1", "JDK_JAVA_OPTIONS": f"-Dhttp.proxyHost={host} -Dhttp.proxyPort={port} -Dhttp.nonProxyHosts="}
