"""Under `run`, an application is stopped and probed as the kubelet did it."""
import json
import signal
import ssl
import subprocess
import sys

from e2e.cli_world import LEASEHOLD, PATIENCE, Workers, strange_server
from support.process import wait_for

# Notes each signal that it handles, and ends when the file `end` exists.
WORKER = """
import os, signal, sys, time
log = os.open("signals", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
for name in sys.argv[1:]:
    signal.signal(signal.Signals["SIG" + name], lambda *_, name=name: os.write(log, name.encode() + b" "))
os.write(log, b"started ")
while not os.path.exists("end"):
    time.sleep(0.02)
"""


class Signals(Workers):
    def setUp(self):
        super().setUp()
        self.environment["LEASEHOLD_IN_APPLICATION"] = "yes"

    def start(self, name, *flags, handles=()):
        """As in a container, no shell shares its session."""
        return self.run_worker(name, sys.executable, "-c", WORKER, *handles, flags=("--drain-timeout=10m", *flags), cwd=self.folder,
                               start_new_session=True)

    def noted(self):
        path = self.folder / "signals"
        return path.read_text().split() if path.exists() else []

    def await_noted(self, name, count=1):
        wait_for(lambda: self.noted().count(name) >= count, lambda: f"{name} in {self.noted()}")

    def finish(self, run):
        (self.folder / "end").touch()
        self.assertEqual(run.wait(PATIENCE), 0)
        self.assertEqual(self.lease("g")["spec"]["holderIdentity"], "")

    def test_repeated_signals_do_not_shorten_the_drain(self):
        run = self.start("a", handles=("TERM", "WINCH"))
        self.await_noted("started")
        run.terminate()
        self.await_noted("TERM")
        for count, again in enumerate((signal.SIGTERM, signal.SIGINT), 1):
            for _ in range(2):  # two signals within 100 ms would count as one anyway
                before = self.lease("g")["spec"]["renewTime"]
                wait_for(lambda before=before: self.lease("g")["spec"]["renewTime"] != before, "a renewal")
            run.send_signal(again)
            run.send_signal(signal.SIGWINCH)  # is handled after it
            self.await_noted("WINCH", count)
        self.finish(run)
        self.assertEqual(self.noted().count("TERM"), 1)

    def test_tstp_reaches_the_worker(self):
        run = self.start("a", handles=("TSTP",))
        self.await_noted("started")
        run.send_signal(signal.SIGTSTP)
        self.await_noted("TSTP")
        self.finish(run)

    def test_tstp_does_not_suspend_a_worker_without_a_handler(self):
        run = self.start("a", handles=("CONT",))
        self.await_noted("started")
        run.send_signal(signal.SIGTSTP)
        self.await_noted("CONT")
        self.finish(run)

    def test_without_the_setting_tstp_stays_with_run(self):
        del self.environment["LEASEHOLD_IN_APPLICATION"]
        run = self.start("a", handles=("TSTP", "WINCH"))
        self.await_noted("started")
        run.send_signal(signal.SIGTSTP)
        run.send_signal(signal.SIGWINCH)
        self.await_noted("WINCH")
        self.finish(run)
        self.assertNotIn("TSTP", self.noted())

    def test_the_stop_signal_of_the_image_ends_a_standby_and_a_leader(self):
        leader = self.start("a", "--stop-signal=WINCH", handles=("WINCH",))
        self.await_noted("started")
        standby = self.start("b", "--stop-signal=WINCH")
        wait_for(lambda: self.events("b"), "the standby")
        standby.send_signal(signal.SIGWINCH)
        self.assertEqual(standby.wait(PATIENCE), 0)

        leader.send_signal(signal.SIGWINCH)
        self.await_noted("WINCH")
        self.finish(leader)

    def test_the_stop_signal_of_the_image_ends_the_sidecar(self):
        for stop in (signal.SIGWINCH, signal.SIGUSR1, signal.SIGUSR2):
            sidecar = self.spawn(LEASEHOLD, "release", "g", "--keep-running", f"--local-lock={self.folder}/lock")

            def has_second_thread(pid=sidecar.pid):
                with open(f"/proc/{pid}/status") as status:
                    fields = dict(line.split(":", 1) for line in status)
                return int(fields["Threads"]) > 1 and int(fields["SigBlk"], 16) >> (signal.SIGTERM - 1) & 1
            wait_for(has_second_thread, "the sidecar")
            sidecar.send_signal(stop)
            self.assertEqual(sidecar.wait(PATIENCE), 0, stop)


class Probes(Workers):
    def serve(self, answer):
        server = strange_server(answer)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def attempt(self, server, **fields):
        """One attempt, as the elector starts it. Returns the reason of its failure, or ""."""
        text = json.dumps({"timeoutSeconds": 60, "httpGet": {"port": server.server_port, **fields}})
        result = self.leasehold("__probe", "liveness", env={**self.environment, "_LEASEHOLD_PROBE": text})
        self.assertEqual(result.returncode, 1 if result.stderr else 0)
        return result.stderr

    def test_the_path_is_a_url(self):
        """The expected targets are those of the kubelet's formatURL()."""
        asked = []

        def answer(handler):
            asked.append(handler.requestline.split()[1])
            handler.say(200, "text/plain", b"")
        server = self.serve(answer)
        targets = {"//health": "/", "//a/b": "/b", "//a?b": "/?b", "///a": "///a", "/a//b": "/a//b", "http://x:1/a?b": "/a?b", "http:/a": "/a",
                   "a": "/a", "?a": "/?a", "/a#b": "/a", "/a/../b": "/a/../b", "/a[0]": "/a[0]", "/100%": "/100%25",
                   "/a?u=http://x/y": "/a?u=http://x/y", "/a|{b}?c=|{d}": "/a%7C%7Bb%7D?c=|{d}"}
        for path in targets:
            self.assertEqual(self.attempt(server, path=path), "")
        self.assertEqual(dict(zip(targets, asked)), targets)

    def serve_tls(self, answer):
        """Python closes the connection without close_notify."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=other", "-keyout", "key", "-out", "pem"],
                       cwd=self.folder, check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "pem", self.folder / "key")
        server = self.serve(answer)
        server.get_request = lambda: (context.wrap_socket(server.socket.accept()[0], server_side=True), None)
        return server

    def test_https_may_end_without_close_notify_but_not_early(self):
        answers = {"/whole": b"\r\nok", "/cut": b"Content-Length: 3\r\n\r\nok", "/chunk": b"Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n"}

        def answer(handler):
            handler.wfile.write(b"HTTP/1.1 200 OK\r\n" + answers[handler.path])
        server = self.serve_tls(answer)
        self.assertEqual([path for path in answers if not self.attempt(server, scheme="HTTPS", path=path)], ["/whole"])

    def test_https_ignores_the_configuration_of_openssl(self):
        path = self.folder / "openssl.cnf"
        path.write_text("openssl_conf = init\n[init]\nalg_section = algorithms\n[algorithms]\ndefault_properties = fips=yes\n")
        self.environment["OPENSSL_CONF"] = str(path)
        server = self.serve_tls(lambda handler: handler.say(200, "text/plain", b""))
        self.assertEqual(self.attempt(server, scheme="HTTPS"), "")
