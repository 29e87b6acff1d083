#!/usr/bin/env python3
"""The wheel of `make wheel` on a machine without libcurl, jansson and libyaml: it leads a group on `leasehold dev`.

    wheel.py SOURCE BUILD

The libraries are only hidden, in a mount namespace: this machine keeps them."""
import contextlib
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
from collections.abc import Iterator

from fips import CAUSE, CONFIGURATIONS
from outside import LIMIT_S, run
from support.process import wait_for
from support.skips import skip
from python import PROGRAM, Project

# Each file is covered by one that is no library. Then the command runs that follows.
HIDE = """for library in /usr/lib/*/libcurl.so.4 /usr/lib/*/libjansson.so.4 /usr/lib/*/libyaml-0.so.2; do mount --bind /dev/null "$library"; done
exec "$@"
"""
# Each parent is a new process, because OpenSSL takes most of its locks while it sets itself up for the first connection.
FORKING = """
import multiprocessing, sys, time
import leasehold

def lead(name):
    with leasehold.Service() as service:
        service.lead(name, lambda term: service.stop())

with leasehold.Service() as service:
    service.observe("reports")
    children = [multiprocessing.get_context("fork").Process(target=lead, args=[f"{sys.argv[1]}-{n}"], daemon=True) for n in range(4)]
    for child in children:
        child.start()
        time.sleep(0.002)
    end = time.monotonic() + float(sys.argv[2])
    for child in children:
        child.join(end - time.monotonic())
    print("children that have led:", sum(child.exitcode == 0 for child in children))
    for child in children:
        child.kill()
"""
UNSHARE = ["unshare", "--mount", *(["--map-root-user"] if os.getuid() else [])]
TLS_FRONT = pathlib.Path(__file__).resolve().parents[1] / "tls_front.py"


@contextlib.contextmanager
def first_line_of(*command: object) -> Iterator[str]:
    """Runs a server for the time of the block."""
    with subprocess.Popen([str(word) for word in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            yield server.stdout.readline().strip()
        finally:
            server.kill()


class Wheel(Project):
    def test_without_the_libraries(self) -> None:
        (wheel,) = (self.source / "build/wheel").glob("*.whl")
        python = self.make_environment("venv", "--no-index", wheel)
        program, hide = self.folder / "program.py", self.folder / "hide.sh"
        program.write_text(PROGRAM)
        hide.write_text(HIDE)
        hidden = [*UNSHARE, "sh", "-e", str(hide)]
        for library in ("libcurl.so.4", "libjansson.so.4", "libyaml-0.so.2"):
            with self.assertRaisesRegex(AssertionError, library):
                self.must(*hidden, python, "-c", f"import ctypes; ctypes.CDLL('{library}')")
        self.assert_leads(f"{' '.join(hidden)} {python} {program}")
        self.check_project(python)
        self.check_fips(python, program)

    def test_children_that_are_forked_while_the_parent_connects(self) -> None:
        """The wheel has an OpenSSL of its own. A child would hang if it inherited one of its locks."""
        (wheel,) = (self.source / "build/wheel").glob("*.whl")
        python = self.make_environment("venv-forking", "--no-index", wheel)
        with self.server_behind_tls() as kubeconfig:
            for number in range(10):
                said = self.must(python, "-c", FORKING, f"parent-{number}", LIMIT_S, env={"KUBECONFIG": str(kubeconfig), "NO_PROXY": "*"})
                self.assertIn("children that have led: 4", said)

    @contextlib.contextmanager
    def server_behind_tls(self) -> Iterator[pathlib.Path]:
        """Gives its kubeconfig."""
        folder = self.folder / "tls"
        self.must(sys.executable, TLS_FRONT, "certificates", folder)
        with first_line_of(self.build / "leasehold", "dev", "--listen", "127.0.0.1:0", "--write-kubeconfig", folder / "plain") as url:
            options = "--backend", url.removeprefix("http://"), "--certificate", folder / "server.pem", "--key", folder / "server.key", "--rewrite-host"
            with first_line_of(sys.executable, TLS_FRONT, "serve", *options) as port:
                cluster = {"server": f"https://127.0.0.1:{port}", "certificate-authority": "ca.pem"}
                (folder / "kubeconfig").write_text(json.dumps({
                    "clusters": [{"name": "tls", "cluster": cluster}],
                    "contexts": [{"name": "tls", "context": {"cluster": "tls"}}],
                    "current-context": "tls"}))
                yield folder / "kubeconfig"

    def check_fips(self, python: pathlib.Path, program: pathlib.Path) -> None:
        """OpenSSL fails before it sends anything, so an open port will do as the server."""
        configuration, log = self.folder / "fips.cnf", self.folder / "fips.log"
        configuration.write_text(CONFIGURATIONS["property"])
        with socket.create_server(("127.0.0.1", 0)) as server, log.open("w") as file:
            environment = {"OPENSSL_CONF": str(configuration), "LEASEHOLD_SERVER": f"https://127.0.0.1:{server.getsockname()[1]}", "HOME": str(self.folder)}
            with subprocess.Popen([python, program], env=environment, stderr=file) as process:
                try:
                    wait_for(lambda: re.search(CAUSE, log.read_text()), "the cause in the log", LIMIT_S)
                finally:
                    process.kill()


if __name__ == "__main__":
    if subprocess.run([*UNSHARE, "true"]).returncode != 0:
        skip("a mount namespace cannot be made here; run as root, or where user namespaces are allowed")
    run(Wheel)
