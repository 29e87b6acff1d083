"""The probes of the worker on real processes, and the label that follows them. tests/unit/cli/test_vitals.c has their timing."""
import json
import os
import pwd
import shutil
import signal
import socket
import ssl
import subprocess
import time
import unittest

import pytest
from e2e.cli_world import LEASEHOLD, Workers, strange_server
from support.process import is_alive, processes, wait_for

PODS = "/api/v1/namespaces/default/pods"
LABEL = "--label-pod=role=leader"
DEAF = ("sh", "-c", "trap '' TERM; echo >>deaf; while test ! -e end; do sleep 0.1; done")


def probe(kind, *command, **fields):
    action = {"exec": {"command": command}} if command else {}
    return f"--{kind}-probe=" + json.dumps({"periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 600, **action, **fields})


def answer(handler):
    """/N answers with status N, /hops/N redirects N times, and /to/URL once."""
    handler.server.seen.append((handler.path, handler.headers))
    first, _, rest = handler.path[1:].partition("/")
    if first == "hops":
        rest = f"/hops/{int(rest) - 1}" if int(rest) > 1 else "/200"
    handler.send_response(int(first) if first.isdigit() else 302)
    handler.send_header("Location", rest)
    size = int(rest[4:]) if rest.startswith("cut/") else 0
    handler.send_header("Content-Length", str(2 * size))
    handler.end_headers()
    handler.wfile.write(b"x" * size)


class Vitals(Workers):
    def start(self, name, *flags, command=("sleep", "1000"), times=()):
        """The Pod has the label of an earlier container."""
        self.request("POST", PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": "x", "role": "leader"}},
                                    "spec": {"containers": [{"name": "c", "image": "i"}]}})
        with open(self.folder / f"{name}.log", "w") as log:
            return self.spawn(LEASEHOLD, "run", "g", "--identity", name, *times, *flags, "--", *command, cwd=self.folder, stderr=log)

    def text(self, name):
        path = self.folder / name
        return path.read_text() if path.exists() else ""

    def says(self, name, sentence):
        wait_for(lambda: sentence in self.text(f"{name}.log"), lambda: f"'{sentence}' in {self.text(f'{name}.log')}")

    def metadata(self, name):
        return self.request("GET", f"{PODS}/{name}")["metadata"]

    def await_label(self, name, is_there):
        wait_for(lambda: ("role" in self.metadata(name)["labels"]) == is_there, f"the label of {name}: {is_there}")

    def serve(self, handle=answer):
        server = strange_server(handle)
        server.seen = []
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def attempt(self, **fields):
        """One attempt, as the elector starts it. Returns the reason of its failure, or ""."""
        text = json.dumps({"timeoutSeconds": 60, **fields})
        result = self.leasehold("__probe", "liveness", env={**self.environment, "_LEASEHOLD_PROBE": text})
        self.assertEqual((result.returncode, result.stdout), (1 if result.stderr else 0, ""))
        return result.stderr.strip()

    def start_limited(self, *flags):
        """Starts "a" as a user of its own, since the limit of processes does not hold for root."""
        if os.geteuid() != 0:
            self.skipTest("needs root")
        self.folder.chmod(0o777)
        self.user = {"user": 1_000_000 + os.getpid(), "group": 1_000_000 + os.getpid(), "extra_groups": []}
        environment = {**self.environment, "KUBECONFIG": "/dev/null"}
        environment["ASAN_OPTIONS"] = environment.get("ASAN_OPTIONS", "") + ":detect_leaks=0"  # the search for leaks needs a thread
        command = (shutil.copy(LEASEHOLD, self.folder), "run", "g", "--identity=a", f"--server={self.url}", "--namespace=default")
        with open(self.folder / "a.log", "w") as log:
            return self.spawn(*command, *self.times, *flags, "--", "sleep", "1000", cwd=self.folder, stderr=log, env=environment, **self.user)

    def use_up_processes(self, leader):
        """Lowers the limit of the leader's own processes, as if its worker had reached it. Another user would need a capability."""
        for pid in (leader.pid, *(pid for pid, stat in processes() if stat.parent == leader.pid)):
            subprocess.run(["prlimit", f"--pid={pid}", "--nproc=1"], check=True, **self.user)

    def await_requests(self, server, count):
        goal = server.requests + count
        wait_for(lambda: server.requests >= goal, lambda: f"{count} more requests; the log: {self.text('a.log')}")

    def test_without_processes_a_healthy_worker_stays_and_a_dead_one_is_replaced(self):
        server = self.serve(lambda handler: answer(handler) if handler.server.is_healthy else handler.say(500, "text/plain", b""))
        server.is_healthy = True
        a = self.start_limited(probe("liveness", httpGet={"port": server.server_port, "path": "/hops/1"}))
        self.await_requests(server, 2)
        self.use_up_processes(a)
        self.await_requests(server, 6)
        self.assertNotIn("probe", self.text("a.log"))

        self.run_worker("b")
        server.is_healthy = False
        self.says("a", f"has failed (failureThreshold 1): 127.0.0.1 port {server.server_port}, path /hops/1: HTTP status 500")
        self.assertEqual(a.wait(60), 1)
        self.works("b")

    def test_without_processes_a_host_that_needs_a_lookup_fails_only_the_liveness_probe(self):
        action = {"host": "127.1", "port": self.serve().server_port, "path": "/200"}  # only a lookup expands this form
        a = self.start_limited(probe("liveness", httpGet=action, failureThreshold=4), probe("readiness", httpGet=action))
        self.says("a", "the worker passes its readiness probe")
        self.use_up_processes(a)
        self.says("a", "the liveness probe of the worker has failed (failureThreshold 4): cannot start a process")
        self.assertEqual(a.wait(60), 1)
        self.says("a", "the readiness probe cannot be started, so it neither passes nor fails")

    def test_without_processes_tcp_socket_connects_and_exec_has_no_result(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(60)
            a = self.start_limited(probe("liveness", tcpSocket={"port": server.getsockname()[1]}), probe("readiness", "true"))
            self.says("a", "the worker passes its readiness probe")
            self.use_up_processes(a)
            self.says("a", "the readiness probe cannot be started, so it neither passes nor fails")
            for _ in range(4):
                server.accept()[0].close()
            self.assertNotIn("has failed", self.text("a.log"))
        self.says("a", "the liveness probe of the worker has failed")
        self.assertEqual(a.wait(60), 1)

    def test_without_processes_a_hanging_request_delays_no_renewal_and_ends_with_its_worker(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(60)
            a = self.start_limited(probe("readiness", httpGet={"port": server.getsockname()[1]}))
            with server.accept()[0]:
                self.use_up_processes(a)

            with server.accept()[0] as connection:
                for _ in range(2):
                    before = self.lease("g")["spec"]["renewTime"]
                    wait_for(lambda before=before: self.lease("g")["spec"]["renewTime"] != before, "a renewal")
                self.take_over("g")
                connection.settimeout(60)
                self.assertRegex(connection.makefile().read(), "^GET / ")

    def test_the_label_follows_the_readiness_of_the_worker(self):
        a = self.start("a", LABEL, "--drain-timeout=10m", probe("readiness", "test", "-e", "ready"), command=DEAF)
        wait_for(lambda: self.text("deaf") and self.metadata("a").get("annotations"), "the worker, and the deletion cost of a leader")
        self.assertNotIn("role", self.metadata("a")["labels"])
        self.start("b", LABEL, probe("startup", "touch", "probed"))
        self.await_label("b", False)

        (self.folder / "ready").touch()
        self.await_label("a", True)
        (self.folder / "ready").unlink()
        self.await_label("a", False)
        (self.folder / "ready").touch()
        self.await_label("a", True)
        self.assertNotIn("stopping", self.text("a.log"))

        a.terminate()
        self.await_label("a", False)
        self.assertFalse((self.folder / "probed").exists())
        (self.folder / "end").touch()
        self.await_label("b", True)

    def test_the_label_goes_before_the_children_of_a_crashed_worker(self):
        script = "trap '' TERM; (while test ! -e end; do sleep 0.1; done) & echo $$ >pid; wait"
        a = self.start("a", LABEL, command=("sh", "-c", script), times=("--lease-duration=10m", "--renew-deadline=5m", "--stop-timeout=2m"))
        wait_for(lambda: self.text("pid") and self.metadata("a").get("annotations"), "the worker and its label")
        os.kill(int(self.text("pid")), signal.SIGKILL)
        self.await_label("a", False)
        (self.folder / "end").touch()
        self.assertEqual(a.wait(60), 137)

    def test_a_failed_liveness_probe_ends_the_run(self):
        flag = probe("liveness", "sh", "-c", "seq 50000; echo $LEASEHOLD_GROUP $LEASEHOLD_SLOT; test ! -e deaf", terminationGracePeriodSeconds=1)
        a = self.start("a", flag, "--slots=1", "--drain-timeout=10m", command=DEAF)
        self.assertEqual(a.wait(60), 1)
        self.says("a", "the liveness probe of the worker has failed (failureThreshold 1): exit status 1, g-0 0")
        self.says("a", "stopping the worker: its startup or liveness probe has failed")
        self.assertEqual([self.lease(name)["spec"]["holderIdentity"] for name in ("g", "g-0")], ["", ""])

    def test_a_probe_can_give_more_time_than_the_drain_timeout(self):
        saves = ("sh", "-c", "trap 'sleep 2; echo yes >saved; exit' TERM; echo >>deaf; while sleep 0.1; do :; done")
        flag = probe("liveness", "test", "!", "-e", "deaf", terminationGracePeriodSeconds=600)
        self.assertEqual(self.start("a", flag, "--drain-timeout=100ms", command=saves).wait(60), 1)
        self.assertTrue((self.folder / "saved").exists())

    def test_a_failed_startup_probe_ends_a_warm_run(self):
        flag = probe("startup", httpGet={"port": self.serve().server_port, "path": "/503"})
        self.assertEqual(self.start("a", flag, "--warm").wait(60), 1)
        self.says("a", "HTTP status 503")
        self.assertLessEqual(self.text("a.log").count("waits for its turn"), 1)

    def test_a_probe_without_a_result_ends_a_job(self):
        self.assertEqual(self.start("a", probe("liveness", "sleep", "1000", timeoutSeconds=1), "--once-every=1h").wait(60), 1)
        self.says("a", "no result within timeoutSeconds")

    def test_a_hanging_probe_delays_no_renewal_and_ends_with_its_worker(self):
        self.start("a", "--renew-interval=500ms", probe("readiness", "sh", "-c", "echo $$ >>pid; exec sleep 1000"),
                   probe("liveness", "no-such-program"))
        self.says("a", "neither passes nor fails: cannot run no-such-program")
        pid = int(wait_for(lambda: self.text("pid"), "the probe"))
        for _ in range(2):
            before = self.lease("g")["spec"]["renewTime"]
            wait_for(lambda before=before: self.lease("g")["spec"]["renewTime"] != before, "a renewal")
        self.take_over("g")
        wait_for(lambda: not is_alive(pid), "the end of the probe")

    @pytest.mark.timed
    def test_a_paused_worker_loses_its_label_until_it_continues(self):
        times = ("--lease-duration=4s", "--renew-deadline=2s", "--retry-period=500ms")
        self.start("a", LABEL, "--on-outage=pause", probe("readiness", "true"), times=times)
        self.says("a", "the worker passes its readiness probe")
        self.await_label("a", True)
        self.fault(action="refuse", code=503, resource="leases")
        self.await_label("a", False)
        self.request("DELETE", "/leasehold/faults")
        self.await_label("a", True)

    def test_a_late_removal_for_another_slot_leaves_the_label(self):
        self.fault(action="refuse", code=503, resource="pods", verb="patch", count=2)  # each slot removes the stale label at its start
        self.start("a", LABEL, "--slots=2", "--retry-period=1s", probe("readiness", "sh", "-c", "echo >>probed"))
        wait_for(lambda: len(self.text("probed")) > 2, "the time of the retry")
        self.await_label("a", True)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_exec_runs_as_the_user_of_the_worker(self):
        self.start("a", "--run-as=nobody", probe("readiness", "sh", "-c", "echo user $(id -u); false"))
        self.says("a", f"user {pwd.getpwnam('nobody').pw_uid}")

    def test_statuses_and_redirects(self):
        port = self.serve().server_port
        for path, reason in (("200", ""), ("/399", ""), ("/400", "HTTP status 400"), ("/to//500", "HTTP status 500"), ("/hops/9", ""),
                             ("/hops/10", "stopped after 10 redirects"), (f"/to/http://localhost:{port}/500", ""), ("/200/cut/10240", "")):
            self.assertEqual(self.attempt(httpGet={"port": port, "path": path}), reason, path)
        self.assertTrue(self.attempt(httpGet={"port": port, "path": "/200/cut/10239"}))

    def test_the_body_of_a_redirect_does_not_count_for_the_next_answer(self):
        """An answer may break off only after 10,240 bytes of its own."""
        def redirect_with_body(handler):
            if handler.path == "/":
                handler.wfile.write(b"HTTP/1.1 302 Found\r\nLocation: /200/cut/10239\r\nContent-Length: 1\r\n\r\nx")
            else:
                answer(handler)
        server = self.serve(redirect_with_body)
        self.assertTrue(self.attempt(httpGet={"port": server.server_port}), "the incomplete answer has passed")
        self.assertEqual([path for path, _ in server.seen], ["/200/cut/10239"])

    def test_a_slow_answer_passes_within_timeout_seconds(self):
        def answer_late(handler):
            time.sleep(2)  # twice the default of timeoutSeconds
            answer(handler)
        self.assertEqual(self.attempt(httpGet={"port": self.serve(answer_late).server_port, "path": "/200"}, timeoutSeconds=60), "")

    def test_each_redirect_has_a_connection_of_its_own(self):
        """The probe asks the server to close the connection. A busy server does that only after the next request has arrived."""
        def close_late(handler):
            answer(handler)
            handler.rfile.read(1)
        self.assertEqual(self.attempt(httpGet={"port": self.serve(close_late).server_port, "path": "/hops/9"}), "")

    def test_headers_without_proxy_and_credentials(self):
        server, proxy = self.serve(), self.serve()
        self.environment.update(http_proxy=f"http://127.0.0.1:{proxy.server_port}", no_proxy="", NO_PROXY="", LEASEHOLD_TOKEN="secret")
        headers = [{"name": name, "value": value} for name, value in (("host", "app"), ("Accept", ""), ("X-A", "1"), ("X-A", ""))]
        self.assertEqual(self.attempt(httpGet={"port": server.server_port, "path": "/200/a b%2F?c=d", "httpHeaders": headers}), "")
        (path, seen), = server.seen
        self.assertEqual((path, seen["Host"], seen.get_all("X-A")), ("/200/a%20b%2F?c=d", "app", ["1", ""]))
        self.assertEqual({name.lower() for name in seen}, {"host", "user-agent", "connection", "x-a"})
        self.assertRegex(seen["User-Agent"], "^kube-probe/")

    def test_https_verifies_no_certificate(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=other", "-keyout", "key", "-out", "pem"],
                       cwd=self.folder, check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "pem", self.folder / "key")
        server = self.serve()
        server.get_request = lambda: (context.wrap_socket(server.socket.accept()[0], server_side=True), None)
        self.assertEqual(self.attempt(httpGet={"port": server.server_port, "path": "/200", "scheme": "HTTPS", "protocol": "HTTP1"}), "")

    def test_a_port_that_is_closed_and_then_silent(self):
        with socket.socket() as server:
            server.bind(("127.0.0.1", 0))
            address = {"port": server.getsockname()[1]}
            self.assertIn("connect", self.attempt(tcpSocket=address))
            server.listen()
            self.assertEqual(self.attempt(tcpSocket=address), "")
            self.assertIn("Timeout", self.attempt(httpGet=address, timeoutSeconds=1))

    def test_an_applications_key_sets_no_probe(self):
        (self.folder / "app.properties").write_text("liveness-probe=/healthz\ncamel.cluster.kubernetes.lease-duration-millis=15000\n")
        result = self.leasehold("run", "g", "--config=app.properties", "--", "true", cwd=self.folder)
        self.assertEqual(result.returncode, 0, result.stderr)
