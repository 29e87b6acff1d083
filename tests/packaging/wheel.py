#!/usr/bin/env python3
"""The wheel of `make wheel` on a machine without libcurl, jansson and libyaml: it leads a group on `leasehold dev`.

    wheel.py SOURCE BUILD

The libraries are only hidden, in a mount namespace: this machine keeps them."""
from __future__ import annotations

import os
import pathlib
import re
import socket
import subprocess
import sys

from fips import CAUSE, CONFIGURATIONS
from outside import LIMIT_S, run
from support.process import wait_for
from support.skips import skip
from python import PROGRAM, Project

# Each file is covered by one that is no library. Then the command runs that follows.
HIDE = """for library in /usr/lib/*/libcurl.so.4 /usr/lib/*/libjansson.so.4 /usr/lib/*/libyaml-0.so.2; do mount --bind /dev/null "$library"; done
exec "$@"
"""
UNSHARE = ["unshare", "--mount", *(["--map-root-user"] if os.getuid() else [])]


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
