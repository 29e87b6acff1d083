"""A control plane on loopback, laid out as kubeadm does it: each node has an etcd member, and an API server that uses only this member.

haproxy balances TCP connections over the API servers, and checks their /readyz. It also carries the traffic between the members, so that
this can be cut. Not here: the candidates, and what is measured.
"""
import base64
import contextlib
import csv
import http.client
import json
import os
import pathlib
import secrets
import shutil
import socket
import subprocess
from collections.abc import Iterable
from typing import Any, Self

from interop.packages import made_of
from interop.realserver import HERE, READY_WITHIN_S, REPOSITORY, ApiError, RealServer
from support.process import die_with_parent, wait_for
from support.server import free_ports

MEMBERS = 3
BUMP = 1_000_000_000
NO_ANSWER = (OSError, http.client.HTTPException, ApiError)
SERVER_FLAGS = (
    "--anonymous-auth=true",  # for haproxy's check
    "--shutdown-send-retry-after",  # or open watches delay a shutdown for a minute
    "--feature-gates=APIServerIdentity=false",  # its Leases would be encrypted from the start
)
BALANCER = """global
  stats socket unix@haproxy.sock level admin
  maxconn 1000
defaults
  timeout connect 5s
  timeout client 1h
  timeout server 1h
listen api
  bind 127.0.0.1:{port}
  balance roundrobin
  option redispatch
  option httpchk GET /readyz
  default-server check check-ssl verify none inter 2s fall 3 rise 2
"""


def haproxy() -> str:
    found = shutil.which("haproxy") or shutil.which("haproxy", path=REPOSITORY / "build/tools")
    if not found:
        raise RuntimeError("haproxy is neither on PATH nor in build/tools; run scripts/deps.sh interop")
    return found


def etcdutl() -> pathlib.Path:
    """Builds it in the cache. The flags are those of etcd in build-server.sh, so that Go compiles their common packages once."""
    module = HERE / "etcdutl"
    with made_of(*sorted(module.iterdir())) as (place, missing):
        if missing:
            flags = ("-buildvcs=false", "-trimpath", "-gcflags=all=-dwarf=false", "-ldflags=-s -w")
            subprocess.run([shutil.which("go") or "/usr/local/go/bin/go", "build", *flags, "-o", place / "etcdutl", "go.etcd.io/etcd/etcdutl/v3"],
                           cwd=module, env={**os.environ, "CGO_ENABLED": "0", "GOWORK": "off"}, check=True)
    return place / "etcdutl"


def launch(words: Iterable[object], log_path: pathlib.Path) -> subprocess.Popen[bytes]:
    """In a session of its own, since Linux shares the cores by session: a member must not miss its heartbeats while API servers start."""
    with open(log_path, "a") as log:
        return subprocess.Popen(list(map(str, words)), cwd=log_path.parent, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                                preexec_fn=die_with_parent)  # noqa: PLW1509


class Node(RealServer):
    """Its requests go to its own API server, past the balancer."""

    def __init__(self, plane: ControlPlane, name: str, ports: list[int]) -> None:
        self.plane, self.name, self.folder = plane, name, plane.folder / name
        self.programs, self.tokens, self.address, self.keep, self.audit = plane.programs, plane.tokens, plane.address, plane.keep, False
        self.port, self.etcd_port, self.etcd_peer_port, self.advertised_port = ports
        self.peer_url = f"http://127.0.0.1:{self.advertised_port}"
        self.flags = list(SERVER_FLAGS)
        self.etcd = self.apiserver = None
        self.folder.mkdir()
        for file in "ca.crt", "server.crt", "server.key", "accounts.key", "tokens.csv":
            (self.folder / file).symlink_to(plane.folder / file)

    def member_flags(self) -> list[str]:
        cluster = ",".join(f"{node.name}={node.peer_url}" for node in self.plane.nodes)
        return [f"--name={self.name}", f"--data-dir={self.folder / 'etcd'}", f"--initial-advertise-peer-urls={self.peer_url}", f"--initial-cluster={cluster}"]

    def launch_etcd(self) -> None:
        url = f"http://127.0.0.1:{self.etcd_port}"
        self.etcd = launch([self.programs / "etcd", *self.member_flags(), f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
                            f"--listen-peer-urls=http://127.0.0.1:{self.etcd_peer_port}", "--unsafe-no-fsync"], self.folder / "etcd.log")

    def start_etcd(self) -> None:
        self.launch_etcd()
        self.wait_for_quorum()

    def kill_etcd(self) -> None:
        self.etcd.kill()
        self.etcd.wait()

    def wait_for_quorum(self) -> None:
        wait_for(self.etcd_leader, lambda: f"a leader of etcd:\n{self._tail('etcd.log')}", READY_WITHIN_S, 0.1)

    def etcd_status(self) -> dict[str, Any]:
        return self._etcd("/v3/maintenance/status", {})

    def etcd_leader(self) -> str | None:
        """The ID of the member that this one follows."""
        with contextlib.suppress(*NO_ANSWER):
            return self.etcd_status().get("leader")
        return None

    def member_id(self) -> str:
        return self.etcd_status()["header"]["member_id"]

    def status_of(self, path: str) -> int | None:
        """Of the answer to a GET."""
        try:
            self.request("GET", path)
            return 200
        except NO_ANSWER as error:
            return getattr(error, "status", None)


class ControlPlane(RealServer):
    """Its port and its kubeconfigs lead to the balancer. Until open_all(), that sends all connections to the first node.

    The first `servers` nodes have an API server. With `encrypts`, all of these but the first encrypt the Leases that they write.
    """

    def __init__(self, servers: int = MEMBERS, encrypts: bool = False, keep: bool = False) -> None:
        super().__init__(keep)
        self.server_count, self.encrypts = servers, encrypts
        self.nodes: list[Node] = []
        self.balancer: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> Self:
        try:
            self._make_certificates()
            self.port, *ports = free_ports(1 + 4 * MEMBERS)
            self.nodes = [Node(self, f"node{number}", ports[number::MEMBERS]) for number in range(MEMBERS)]
            self.first, self.servers = self.nodes[0], self.nodes[:self.server_count]
            for user, token in self.tokens.items():
                self.write_kubeconfig(user, token=token)
            if self.encrypts:
                self._give_key(self.servers[1:])

            self._start_balancer()
            self._start_members()
            self.first.start()  # alone, or all would race to create the same objects
            for node in self.servers[1:]:
                node.launch()
            self.wait_ready()
            for node in self.servers[1:]:
                self._order(f"set server api/{node.name} state drain")
        except BaseException:
            self.close()
            raise
        return self

    def close(self) -> None:
        for process in (self.balancer, *(process for node in self.nodes for process in (node.apiserver, node.etcd))):
            if process:
                process.kill()
                process.wait()
        super().close()

    def launch(self) -> None:
        self._start_members()
        for node in self.servers:
            node.launch()

    def wait_ready(self) -> None:
        """Until the balancer uses all API servers."""
        for node in self.servers:
            node.wait_ready()
        wait_for(lambda: all(row["status"] == "UP" and row["check_code"] == "200" for row in self._statistics()),
                 lambda: f"haproxy's checks:\n{self._tail('haproxy.log')}", READY_WITHIN_S, 0.1)

    def open_all(self, clients: int) -> None:
        """Makes sure that so many clients are connected to the first node, and none to another. From then on, new connections go to all in turn."""
        def connections() -> list[int]:
            return [int(row["scur"]) for row in self._statistics()]

        wait_for(lambda: (counts := connections())[0] >= clients and not any(counts[1:]),
                 lambda: f"{clients} connections, all to the first API server; found {connections()}", every_s=0.1)
        for node in self.servers[1:]:
            self._order(f"set server api/{node.name} state ready")
        self.wait_ready()

    # ---- faults -----------------------------------------------------------------------------------------------------

    def make_etcd_leader(self, node: Node) -> None:
        wanted = node.member_id()
        leader = next(one for one in self.nodes if one.member_id() == node.etcd_leader())
        leader._etcd("/v3/maintenance/transfer-leadership", {"targetID": wanted})
        wait_for(lambda: node.etcd_leader() == wanted, f"{node.name} as etcd's leader")

    def isolate(self, node: Node) -> None:
        """Cuts its member off from the others. Its API server stays within reach of the balancer."""
        for link in self._links(node):
            self._order(f"disable server {link}; shutdown sessions server {link}")
        wait_for(lambda: not node.etcd_leader(), f"{node.name} to lose etcd's leader", every_s=0.1)

    def rejoin(self, node: Node) -> None:
        for link in self._links(node):
            self._order(f"enable server {link}")

    def encrypt(self, leases: list[str]) -> None:
        """Rewrites them unchanged, as the last step of a key's rollout does. The first server lacks the key: it answers 500, and stays ready."""
        for name in leases:
            self.servers[1].request("PATCH", self.lease_path(name), {}, timeout_s=60)
        for path, status in (*((self.lease_path(name), 500) for name in leases), ("/readyz", 200)):
            wait_for(lambda path=path, status=status: self.first.status_of(path) == status, f"status {status} for {path} from the first API server")

    def snapshot(self) -> pathlib.Path:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.first.etcd_port, timeout=60)) as connection:
            connection.request("POST", "/v3/maintenance/snapshot", "{}")
            parts = [base64.b64decode(json.loads(line)["result"]["blob"]) for line in connection.getresponse()]
        path = self.folder / "snapshot.db"
        path.write_bytes(b"".join(parts))
        return path

    def restore(self, snapshot: pathlib.Path) -> None:
        """Kills all API servers and members, and replaces their data. launch() starts them again."""
        for node in self.servers:
            node.kill()
        for node in self.nodes:
            node.kill_etcd()
        for node in self.nodes:
            shutil.rmtree(node.folder / "etcd")
            words = [etcdutl(), "snapshot", "restore", snapshot, f"--bump-revision={BUMP}", "--mark-compacted", *node.member_flags()]
            if launch(words, self.folder / "etcdutl.log").wait():
                raise RuntimeError(f"etcdutl failed:\n{self._tail('etcdutl.log')}")

    # ---- inside -----------------------------------------------------------------------------------------------------

    def _start_members(self) -> None:
        for node in self.nodes:
            node.launch_etcd()
        for node in self.nodes:
            node.wait_for_quorum()

    def _give_key(self, nodes: list[Node]) -> None:
        key = {"name": "new", "secret": base64.b64encode(secrets.token_bytes(32)).decode()}
        leases = {"resources": ["leases.coordination.k8s.io"], "providers": [{"secretbox": {"keys": [key]}}, {"identity": {}}]}
        path = self.folder / "encryption.json"
        path.write_text(json.dumps({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": [leases]}))
        for node in nodes:
            node.flags.append(f"--encryption-provider-config={path}")

    def _links(self, node: Node) -> list[str]:
        """haproxy's names for the connections between its member and the others."""
        return [f"{one.name}-{other.name}/member" for one in self.nodes for other in self.nodes if one is not other and node in (one, other)]

    def _start_balancer(self) -> None:
        lines = [BALANCER.format(port=self.port), *(f"  server {node.name} 127.0.0.1:{node.port}" for node in self.servers)]
        lines += ["defaults", "  mode http", "  option http-no-delay", "  timeout connect 5s", "  timeout client 1h", "  timeout server 1h"]
        for node in self.nodes:
            # A member names itself in each request that carries Raft's messages.
            others, member = [other for other in self.nodes if other is not node], f"  server member 127.0.0.1:{node.etcd_peer_port}"
            lines += [f"listen {node.name}", f"  bind 127.0.0.1:{node.advertised_port}", member]
            lines += [f"  use_backend {other.name}-{node.name} if {{ req.hdr(X-PeerURLs) -m str {other.peer_url} }}" for other in others]
            lines += [f"backend {other.name}-{node.name}\n{member}" for other in others]
        (self.folder / "haproxy.cfg").write_text("\n".join(lines) + "\n")
        self.balancer = launch([haproxy(), "-db", "-f", "haproxy.cfg"], self.folder / "haproxy.log")
        wait_for((self.folder / "haproxy.sock").exists, lambda: f"haproxy:\n{self._tail('haproxy.log')}")

    def _ask(self, command: str) -> str:
        with socket.socket(socket.AF_UNIX) as line:
            line.connect(str(self.folder / "haproxy.sock"))
            line.sendall(f"{command}\n".encode())
            with line.makefile() as answer:
                return answer.read().strip()

    def _order(self, command: str) -> None:
        if complaint := self._ask(command):
            raise RuntimeError(f"haproxy rejects '{command}': {complaint}")

    def _statistics(self) -> list[dict[str, str]]:
        """A row for each API server."""
        return [row for row in csv.DictReader(self._ask("show stat").splitlines()) if row["# pxname"] == "api" and row["svname"].startswith("node")]
