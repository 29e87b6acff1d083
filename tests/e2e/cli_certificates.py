"""Certificates that change under running candidates: as files, which are read again, and as data, which only a restart reads."""
import base64
import json
import pathlib
import shutil
import subprocess
import sys
import time
from typing import Any

import pytest
from e2e.cli_http import get
from e2e.cli_world import World
from support.process import wait_for
from support.server import free_port

FRONT = pathlib.Path(__file__).resolve().parents[1] / "tls_front.py"


class Certificates(World):
    def setUp(self) -> None:
        super().setUp()
        self.start_dev()
        subprocess.run([sys.executable, FRONT, "certificates", self.folder], check=True)
        self.port = free_port()
        self.front: subprocess.Popen[str] | None = None

    def put(self, **files: str) -> None:
        """NAME=FROM: FROM.pem and FROM.key become NAME.pem and NAME.key, each in one step."""
        for name, origin in files.items():
            for kind in ("pem", "key"):
                shutil.copy(self.folder / f"{origin}.{kind}", self.folder / "new")
                (self.folder / "new").rename(self.folder / f"{name}.{kind}")

    def serve(self, certificate: str, *more: Any) -> None:
        """The API server with this certificate, always on the same port; its connections are new."""
        self.stop_serving()
        self.front = self.spawn(sys.executable, FRONT, "serve", "--rewrite-host", "--backend", self.url.split("//")[1].strip("/"), "--port", self.port,
                                "--certificate", self.folder / f"{certificate}.pem", "--key", self.folder / f"{certificate}.key", *more,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.front is not None and self.front.stdout is not None
        self.port = int(self.front.stdout.readline())

    def stop_serving(self) -> None:
        if self.front is not None:
            self.end(self.front)
            self.front = None

    def write_kubeconfig(self, cluster: dict[str, str], user: dict[str, str]) -> None:
        new = self.folder / "kubeconfig.new"
        new.write_text(json.dumps({
            "current-context": "x", "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"https://127.0.0.1:{self.port}", **cluster}}], "users": [{"name": "u", "user": user}]}))
        new.rename(self.folder / "kubeconfig")

    def data(self, name: str) -> str:
        return base64.b64encode((self.folder / name).read_bytes()).decode()

    def renewed(self) -> None:
        before = self.lease("g")["spec"]["renewTime"]
        wait_for(lambda: self.lease("g")["spec"]["renewTime"] != before, "a renewal")

    def test_an_authority_and_client_certificates_are_replaced(self) -> None:
        self.put(authority="ca", me="client")
        self.serve("server", "--client-ca", self.folder / "authority.pem")
        self.write_kubeconfig({"certificate-authority": "authority.pem"}, {"client-certificate": "me.pem", "client-key": "me.key"})
        first, of_first = self.candidate("g", "a")
        wait_for(lambda: self.saw(of_first, "started_leading"), "a to lead")
        _, of_second = self.candidate("g", "b")
        wait_for(lambda: self.saw(of_second, "new_leader", holder="a"), "b to know a")
        for authority, server, client in (("stranger-ca", "stranger-server", "stranger-client"), ("ca", "server", "client")):
            self.put(authority=authority, me=client)
            self.serve(server, "--client-ca", self.folder / "authority.pem")
            self.renewed()
            self.renewed()
        self.assertEqual([e["event"] for e in of_first() if e["event"] in ("started_leading", "stopped_leading")], ["started_leading"])
        self.assertIsNone(self.saw(of_second, "started_leading"))
        first.terminate()
        wait_for(lambda: self.saw(of_second, "started_leading"), "b to lead")

    def test_variables_name_the_authority(self) -> None:
        self.serve("server")
        self.write_kubeconfig({}, {"token": "t"})
        (self.folder / "trusted").mkdir()
        shutil.copy(self.folder / "ca.pem", self.folder / "trusted" / "any-name")
        self.environment.update(SSL_CERT_FILE=f"{self.folder}/absent", SSL_CERT_DIR="")
        self.assertRegex(self.leasehold("doctor").stdout, "not trusted.*absent in SSL_CERT_FILE cannot be used")
        for variable in ({"SSL_CERT_FILE": f"{self.folder}/ca.pem"}, {"SSL_CERT_DIR": f"{self.folder}/absent:{self.folder}/trusted"}):
            self.assertIn("answers as", self.leasehold("doctor", env={**self.environment, **variable}).stdout)

    def test_a_token_is_rewritten_in_the_kubeconfig(self) -> None:
        self.serve("server")
        self.write_kubeconfig({"certificate-authority": "ca.pem"}, {"token": "first"})
        _, events = self.candidate("g", "a")
        wait_for(lambda: self.saw(events, "started_leading"), "a to lead")
        self.write_kubeconfig({"certificate-authority": "ca.pem"}, {"token": "second"})
        self.fault(action="refuse", code=401, token="first")
        self.renewed()
        self.renewed()
        self.assertIsNone(self.saw(events, "stopped_leading"))

    @pytest.mark.timed
    def test_liveness_fails_only_where_a_restart_helps(self) -> None:
        self.serve("server")
        self.write_kubeconfig({"certificate-authority-data": self.data("ca.pem")}, {"token": "t"})
        port = free_port()
        process, events = self.candidate("g", "a", "--http", f"127.0.0.1:{port}")
        wait_for(lambda: self.saw(events, "started_leading"), "a to lead")
        # An outage, though the kubeconfig has changed meanwhile.
        self.stop_serving()
        self.write_kubeconfig({"certificate-authority-data": self.data("stranger-ca.pem")}, {"token": "t"})
        end = time.monotonic() + 15
        while time.monotonic() < end:
            self.assertEqual(get(port, "/livez"), (200, "ok\n"))
            time.sleep(0.5)
        # The server is back with a certificate that only the new kubeconfig trusts.
        self.serve("stranger-server")
        status, text = wait_for(lambda: (lambda answer: answer if answer and answer[0] != 200 else None)(get(port, "/livez")), "/livez to fail")
        self.assertEqual(status, 503)
        self.assertIn("restart this process", text)
        # And it is well again when the old certificate is back.
        self.serve("server")
        wait_for(lambda: get(port, "/livez") == (200, "ok\n"), "/livez to recover")
        self.serve("stranger-server")
        self.end(process)
        _, events = self.candidate("g", "b")
        wait_for(lambda: self.saw(events, "started_leading"), "b to lead by the new kubeconfig")
