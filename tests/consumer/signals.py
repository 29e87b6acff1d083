#!/usr/bin/env python3
"""What each example does for a person who starts it in a terminal: Ctrl-C and TERM release the lock, a standby says that it stands by, and a
server that cannot be reached is reported. Usage: signals.py BUILD"""
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

from support.process import status_of, wait_for
from support.server import DevServer, free_port

BUILD = pathlib.Path(sys.argv[1]).resolve()
PATIENCE_S = 30.0
CANDIDATES = [name for name in ("only_one_works", "own_loop", "cluster", "pausing", "scoped", "asio_loop")
              if name != "asio_loop" or (BUILD / "examples/example_asio_loop").exists()]  # not every compiler can build it


def await_handler(process: subprocess.Popen[bytes], number: int) -> None:
    """An example may start the thread of the library, which logs, before it installs its handlers."""
    wait_for(lambda: int(status_of(process.pid)["SigCgt"], 16) >> (number - 1) & 1, f"a handler of signal {number}")


class Terminal(unittest.TestCase):
    """Starts programs as a person would, with a server of their own."""

    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="leasehold-signals-")
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("LEASEHOLD_", "KUBE", "POD_"))}
        self.environment |= {"HOME": str(self.folder), "KUBECONFIG": str(self.folder / "kubeconfig"), "LEASEHOLD_LEASE_DURATION": "60s"}

    def spawn(self, log: str, *command: str | pathlib.Path, **environment: str) -> subprocess.Popen[bytes]:
        with open(self.folder / log, "wb") as file:
            process = subprocess.Popen(command, env={**self.environment, **environment}, stdout=file, stderr=subprocess.STDOUT)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def says(self, name: str, *words: str) -> None:
        wait_for(lambda: any(word in (self.folder / name).read_text() for word in words), f"{name} to say {words[0]!r}")

    def serve(self) -> None:
        self.addCleanup(DevServer(BUILD / "leasehold", kubeconfig=self.folder / "kubeconfig", env=self.environment).close)


class Examples(Terminal):
    def example(self, name: str, identity: str) -> subprocess.Popen[bytes]:
        return self.spawn(f"{name}.{identity}", BUILD / "examples" / f"example_{name}", name.replace("_", "-"), "1000000", LEASEHOLD_IDENTITY=identity)

    def test_signals_release_the_lock(self) -> None:
        self.serve()
        first = {name: self.example(name, "a") for name in CANDIDATES}
        for name in CANDIDATES:
            self.says(f"{name}.a", "fencing token", "tick")
        second = {name: self.example(name, "b") for name in CANDIDATES}
        for name in CANDIDATES:
            self.says(f"{name}.b", "standing by: a leads", "a leads")
        for processes, number, log in ((first, signal.SIGINT, "b"), (second, signal.SIGTERM, "")):
            for name, process in processes.items():
                await_handler(process, number)
                process.send_signal(number)
                self.assertEqual(process.wait(PATIENCE_S), 0, name)
                if log:  # the lease lasts longer than this test waits
                    self.says(f"{name}.{log}", "fencing token", "tick")

    def test_an_observer_ends(self) -> None:
        self.serve()
        observer = self.spawn("observer", BUILD / "examples/example_observer", "g")
        self.says("observer", "(nobody)")
        observer.send_signal(signal.SIGINT)
        self.assertEqual(observer.wait(PATIENCE_S), 0)

    def test_a_server_that_cannot_be_reached_is_reported(self) -> None:
        self.environment["LEASEHOLD_SERVER"] = f"http://127.0.0.1:{free_port()}"
        processes = {name: self.example(name, "a") for name in (*CANDIDATES, "observer")}
        for name, process in processes.items():
            self.says(f"{name}.a", "connect")
            await_handler(process, signal.SIGTERM)
            process.send_signal(signal.SIGTERM)
            self.assertEqual(process.wait(PATIENCE_S), 0, name)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
