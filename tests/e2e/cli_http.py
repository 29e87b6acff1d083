"""`--http` and `sidecar` from outside: probes, who leads, events, metrics, and what is refused."""
import collections
import contextlib
import errno
import json
import os
import pathlib
import re
import select
import signal
import socket
import subprocess
import urllib.error
import urllib.request

from e2e.cli_world import LEASEHOLD, World
from support.process import processes, stat_of, wait_for
from support.server import free_port

CONNECTIONS = 512
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def can_connect(address, port):
    try:
        socket.create_connection((address, port)).close()
        return True
    except OSError:
        return False


def get(port, path):
    """(status, text), or None while nobody listens."""
    try:
        with OPENER.open(f"http://127.0.0.1:{port}{path}", timeout=20) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError:
        return None


class Http(World):
    def setUp(self):
        super().setUp()
        self.start_dev()

    def served(self, *words, rest=()):
        port = free_port()
        process = self.spawn(LEASEHOLD, *words, *self.times, "--http", f"127.0.0.1:{port}", *rest, stdout=subprocess.DEVNULL)
        wait_for(lambda: get(port, "/livez") == (200, "ok\n"), "the probe to answer")
        return process, port

    def leads(self, port):
        answer = get(port, "/leader")
        return answer is not None and answer[0] == 200

    def test_other_clients_do_not_postpone_the_heartbeat(self):
        _, port = self.served("sidecar", "g")
        request, stream = b"GET /events?for=0 HTTP/1.0\r\n\r\n", bytearray()

        def has_two_heartbeats():
            get(port, "/livez")
            with socket.create_connection(("127.0.0.1", port)) as other:
                other.sendall(request)
                other.recv(1)
            if select.select([reader], [], [], 0)[0]:
                stream.extend(reader.recv(65536))
            return stream.split(b"\n\n").count(b":") >= 2

        with socket.create_connection(("127.0.0.1", port)) as reader:
            reader.sendall(request)
            wait_for(has_two_heartbeats, lambda: f"two heartbeats in {stream}", timeout_s=90, every_s=0.3)

    def test_leader_moves_and_probes_tell(self):
        one, first = self.served("run", "g", "--identity", "a", rest=("--", "sleep", "1000"))
        wait_for(lambda: self.leads(first), "a to lead")
        _, second = self.served("candidate", "g", "--identity", "b")
        wait_for(lambda: get(second, "/readyz")[0] == 200, "the standby to be ready")
        status, text = get(second, "/leader")
        told = json.loads(text)
        self.assertEqual((status, told["leading"], told["holder"], told["identity"]), (503, False, "a", "b"))
        self.assertEqual(json.loads(get(second, "/")[1]), {"name": "a"})
        events = OPENER.open(f"http://127.0.0.1:{second}/events", timeout=60)
        self.assertEqual(events.headers["Content-Type"], "text/event-stream")
        self.assertEqual(events.readline(), b"event: present\n")
        one.send_signal(signal.SIGTERM)
        wait_for(lambda: self.leads(second), "b to lead")
        seen = b""
        while b"event: started_leading\n" not in seen:
            seen += events.readline()
        line = events.readline()
        self.assertEqual(json.loads(line.removeprefix(b"data: "))["identity"], "b")
        self.assertGreater(int(json.loads(get(second, "/leader")[1])["fencing_token"]), int(told["fencing_token"] or 0))

    def test_of_several_groups_the_one_that_is_led_counts(self):
        _, first = self.served("candidate", "x", "--identity", "a")
        wait_for(lambda: self.leads(first), "a to lead x")
        _, port = self.served("run", "--one-of", "x,y", "--identity", "b", rest=("--", "sleep", "1000"))
        wait_for(lambda: self.leads(port), "b to lead y")
        told = json.loads(get(port, "/leader")[1])
        self.assertEqual((told["group"], told["holder"], get(port, "/")[1]), ("y", "b", '{"name":"b"}'))
        code, text = get(port, "/leader?group=x")
        self.assertEqual((code, json.loads(text)["holder"]), (503, "a"))

    def test_metrics_are_what_a_scraper_reads(self):
        _, port = self.served("candidate", "g", "--identity", "a")
        count = lambda name: next(float(line.split()[-1]) for line in get(port, "/metrics")[1].splitlines() if line.startswith(f'{name}{{name="g"}}'))
        wait_for(lambda: count("leasehold_renewals_total") >= 2, "renewals")
        self.assertEqual((count("leader_election_master_status"), count("leasehold_terms_total")), (1, 1))
        self.assertGreater(count("leasehold_renew_slack_seconds"), 0)
        family, kinds = None, {}
        for line in get(port, "/metrics")[1].splitlines():
            if line.startswith("# TYPE "):
                _, _, family, kinds[family] = line.split()
            elif not line.startswith("# HELP "):
                name = re.fullmatch(r'([a-z_]+)(\{[a-z]+="[^"]*"(,[a-z]+="[^"]*")*\})? [0-9.e+-]+', line)[1]
                self.assertTrue(name == family or kinds[family] == "histogram" and name.startswith(family + "_"), line)

    def test_dashboard_and_alerts_speak_of_what_is_served(self):
        deploy = pathlib.Path(__file__).resolve().parents[2] / "deploy"
        key = self.folder / "key"
        key.write_text("0123456789abcdef")
        _, port = self.served("run", "g", "--identity", "a", "--outlive", "1h", "--outlive-key-file", key, "--revision", "1",
                              rest=("--", "sleep", "1000"))
        served = set(re.findall(r"^# TYPE (\S+)", get(port, "/metrics")[1], re.M))
        dashboard = json.loads((deploy / "grafana-dashboard.json").read_text())
        asked = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
        alerts = re.findall(r"^    expr: (.*(?:\n      .*)*)", (deploy / "prometheus-rules.yml").read_text(), re.M)
        self.assertGreater(len(alerts), 3)
        for expression in asked + alerts:
            names = re.findall(r"\b(?:leasehold|leader_election)_[a-z_]+", expression)
            self.assertTrue(names or "leasehold:" in expression, expression)  # or it uses a recorded series
            for name in names:
                self.assertIn(re.sub(r"_(bucket|sum|count)$", "", name), served)
            self.assertEqual(expression.count("("), expression.count(")"), expression)

    def test_a_port_alone_means_all_addresses(self):
        port = free_port()
        self.spawn(LEASEHOLD, "candidate", "g", *self.times, "--http", f":{port}", stdout=subprocess.DEVNULL)
        addresses = ["127.0.0.1", "127.0.0.2"]
        with socket.socket(socket.AF_INET6) as s:
            if s.connect_ex(("::1", port)) != errno.EADDRNOTAVAIL:  # this machine speaks IPv6
                addresses.append("::1")
        for address in addresses:
            wait_for(lambda: can_connect(address, port), f"an answer on {address}")

    def test_any_free_port_is_told(self):
        process = self.spawn(LEASEHOLD, "sidecar", "g", "--http", "127.0.0.1:0", stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        port = re.search(r"port (\d+)\n", process.stderr.readline())[1]
        wait_for(lambda: get(port, "/livez") == (200, "ok\n"), "the probe to answer")

    def test_sidecar_listens_where_its_like_did(self):
        port = free_port()
        self.spawn(LEASEHOLD, "sidecar", "g", "--identity", "s", *self.times, "--http", f"127.0.0.1:{port}", stdout=subprocess.DEVNULL)
        wait_for(lambda: get(port, "/") == (200, '{"name":"s"}'), "the sidecar to lead")
        self.assertIn("127.0.0.1:4040", self.leasehold("sidecar", "--help").stdout)

    def test_bad_input(self):
        port = free_port()
        with socket.create_server(("127.0.0.1", port)):
            for words, part in (
                    (["run", "g", "--http", "nowhere", "--", "true"], "ADDRESS:PORT"),
                    (["candidate", "g", "--http", "127.0.0.1"], "ADDRESS:PORT"),
                    (["candidate", "g", "--http", "127.0.0.1:99999"], "ADDRESS:PORT"),
                    (["candidate", "g", "--http", "example.org:80"], "ADDRESS:PORT"),
                    (["candidate", "g", "--http", ":"], "or :8080 for all addresses"),
                    (["candidate", "g", "--http", ":99999"], "ADDRESS:PORT"),
                    (["sidecar"], "needs one GROUP"),
                    (["run", "g", "--http", f"127.0.0.1:{port}", "--", "true"], "in use"),
                    (["candidate", "g", "--http", f"127.0.0.1:{port}"], "in use")):
                result = self.leasehold(*words)
                self.assertEqual((result.returncode, len(result.stderr.splitlines())), (2, 1), (words, result.stderr))
                self.assertIn(part, result.stderr)
        # Nothing stood for election meanwhile.
        self.assertEqual(self.leasehold("status", "g").returncode, 4)

    def test_strange_requests(self):
        _, port = self.served("candidate", "g", "--identity", "a")
        wait_for(lambda: self.leads(port), "a to lead")
        for request in (b"\0" * 100 + b"\r\n\r\n", b"GET\r\n\r\n", b"GET /leader HTTP/1.1\r\n" + b"A: b\r\n" * 200 + b"\r\n", b"GET /" + b"x" * 70000 + b" HTTP/1.1\r\n\r\n",
                        b"GET /metrics HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", b"GET /leader?group=" + b"%" * 50 + b" HTTP/1.1\r\nHost: h\r\n\r\n"):
            with socket.create_connection(("127.0.0.1", port), timeout=40) as s:
                s.sendall(request)
                self.assertRegex(s.recv(64), rb"^HTTP/1\.1 4\d\d ")
        wait_for(lambda: self.leads(port), "a to lead on")


class ManyClients(World):
    def serve(self, descriptors=1024):
        self.start_dev()
        self.port, self.log = free_port(), self.folder / "sidecar.log"
        # A child's table of descriptors is as large as its parent needs. So the sidecar gets a parent with few descriptors.
        before = ("timeout", "--foreground", "1h", "prlimit", f"--nofile={descriptors}")
        with open(self.log, "w") as log:
            parent = self.spawn(*before, LEASEHOLD, "sidecar", "g", *self.times, f"--http=127.0.0.1:{self.port}", stdout=log, stderr=log)
        wait_for(lambda: (get(self.port, "/leader?for=0") or [0])[0] == 200, "the term")
        self.pid, = (pid for pid, stat in processes() if stat.parent == parent.pid)

    def connect(self, count):
        clients = [socket.create_connection(("127.0.0.1", self.port), timeout=60) for _ in range(count)]
        for client in clients:
            self.addCleanup(client.close)
        return clients

    @contextlib.contextmanager
    def at_once(self):
        """The sidecar finds all that happens in this block at the same moment."""
        os.kill(self.pid, signal.SIGSTOP)
        try:
            threads = os.listdir(f"/proc/{self.pid}/task")
            wait_for(lambda: all(stat_of(int(thread)).state == "T" for thread in threads), "the sidecar to stop")
            yield
        finally:
            os.kill(self.pid, signal.SIGCONT)

    def ask(self, clients, path="/leader?for=0"):
        for client in clients:
            client.sendall(f"GET {path} HTTP/1.1\r\nHost: h\r\n\r\n".encode())

    def statuses(self, clients):
        """Counts the answers by their status. None: there was no answer."""
        def status(client):
            with contextlib.suppress(ConnectionError):
                return int(client.recv(4096)[9:12] or 0) or None
        return collections.Counter(map(status, clients))

    def test_at_the_limit_all_connections_stay(self):
        self.serve()
        clients = self.connect(CONNECTIONS)
        for _ in range(2):
            with self.at_once():
                self.ask(clients)
            self.assertEqual(self.statuses(clients), {200: CONNECTIONS})

    def test_a_probe_replaces_the_oldest_idle_client(self):
        self.serve()
        oldest, *others = self.connect(CONNECTIONS)
        self.assertEqual(get(self.port, "/livez"), (200, "ok\n"))
        self.assertEqual(oldest.recv(1), b"")
        self.ask(others)
        self.assertEqual(self.statuses(others), {200: CONNECTIONS - 1})

    def test_above_the_limit_each_request_is_answered(self):
        self.serve()
        clients = self.connect(CONNECTIONS)
        with self.at_once():
            clients += self.connect(100)
            self.ask(clients)
        self.assertEqual(self.statuses(clients), {200: CONNECTIONS + 100})

    def test_requests_that_wait_get_a_503_above_the_limit(self):
        self.serve()
        with self.at_once():
            clients = self.connect(CONNECTIONS + 1)
            self.ask(clients, "/livez")
        self.assertEqual(self.statuses(clients), {200: CONNECTIONS, 503: 1})

    def expect_500_answers(self):
        with self.at_once():
            clients = self.connect(500)
            self.ask(clients)
        self.assertEqual(self.statuses(clients), {200: 500})
        self.assertEqual(get(self.port, "/livez"), (200, "ok\n"))

    def test_few_descriptors_answer_500_requests(self):
        self.serve(descriptors=128)
        self.expect_500_answers()

    def table_size(self):
        """The kernel enlarges the table when a process takes a descriptor beyond its end. It never shrinks the table."""
        return int(re.search(r"FDSize:\s+(\d+)", pathlib.Path(f"/proc/{self.pid}/status").read_text())[1])

    def test_a_burst_leaves_the_descriptors_of_the_election_free(self):
        self.serve(descriptors=560)  # 176 connections
        self.expect_500_answers()
        self.assertLessEqual(self.table_size(), 256)

    def test_with_few_descriptors_readers_leave_room_for_a_probe(self):
        self.serve(descriptors=64)
        readers = self.connect(16)
        self.ask(readers, "/events?for=0")
        self.assertEqual(self.statuses(readers), {200: 8, 503: 8})
        self.connect(100)
        self.assertEqual(get(self.port, "/livez"), (200, "ok\n"))
        self.assertLess(len(os.listdir(f"/proc/{self.pid}/fd")), 48)

    def test_http_1_0_with_keep_alive_ends_after_the_answer(self):
        self.serve()
        client, = self.connect(1)
        client.sendall(b"GET /leader?for=0 HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n")
        answer = client.recv(4096)
        self.assertRegex(answer, rb"(?s)^HTTP/1.1 200 .*\r\nConnection: close\r\n")
        self.assertEqual(client.recv(1), b"")
