"""A real registry for images on loopback, which needs TLS and a password."""
import os
import pathlib
import subprocess
from typing import Self

from support.manual import ROOT
from support.process import end, wait_for
from support.server import free_port

USER, PASSWORD, PASSWORD_HASH = "maintainer", "secret", "$2b$04$zq/mIGCiH9P0wwPA35jhpOWc.M.ZS.5.QYPD.t9PS25FtjJk/VojO"


class Registry:
    """Serves within a `with` block. Its files are in `folder`."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.host, self.certificate = folder, f"127.0.0.1:{free_port()}", folder / "certificate"

    def __enter__(self) -> Self:
        key, users, config, log = (self.folder / name for name in ("key", "users", "registry.yml", "registry.log"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", key, "-out", self.certificate,
                        "-subj", "/CN=registry", "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
        users.write_text(f"{USER}:{PASSWORD_HASH}\n")
        config.write_text(f"version: 0.1\nstorage: {{inmemory: {{}}}}\nauth: {{htpasswd: {{realm: test, path: {users}}}}}\n"
                          f"http: {{addr: '{self.host}', tls: {{certificate: {self.certificate}, key: {key}}}}}\n")

        environment = {"PATH": f"{os.environ['PATH']}:{ROOT}/build/tools"}  # it takes each REGISTRY_* for a setting
        with log.open("w") as output:
            self.process = subprocess.Popen(["docker-registry", "serve", config], env=environment, stdout=output, stderr=output)
        try:
            wait_for(lambda: "listening on" in log.read_text(), lambda: f"the registry: {log.read_text()}")
        except AssertionError:
            end(self.process)
            raise
        return self

    def __exit__(self, *_: object) -> None:
        end(self.process)
