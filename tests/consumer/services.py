#!/usr/bin/env python3
"""The services to copy (examples/service-c, examples/service-cpp): each is built outside of the checkout with an installed library, and then two
copies run on `leasehold dev`. Usage: services.py SOURCE BUILD"""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import typing
import unittest
import urllib.error
import urllib.request

from support.process import wait_for
from support.server import DevServer, free_port

SOURCE, BUILD = (pathlib.Path(argument).resolve() for argument in sys.argv[1:3])
PATIENCE = 60.0
LEASE_S = 30  # longer than a takeover may take: so it shows that the lease was released


class Services(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="leasehold-service-")
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        self.must("cmake", "--install", BUILD, "--prefix", self.folder / "prefix")
        libraries = next((self.folder / "prefix").rglob("libleasehold.so")).parent
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("LEASEHOLD_", "KUBE", "POD_"))}
        self.environment |= {"LD_LIBRARY_PATH": str(libraries), "HOME": str(self.folder), "KUBECONFIG": str(self.folder / "kubeconfig"),
                             "LEASEHOLD_LEASE_DURATION": f"{LEASE_S}s", "HOST": "127.0.0.1"}

    def must(self, *command: str | os.PathLike[str], **options: typing.Any) -> None:
        result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
        self.assertEqual(result.returncode, 0, result.stdout)

    def spawn(self, *command: str | os.PathLike[str], output: str, **environment: str) -> subprocess.Popen[bytes]:
        with open(self.folder / output, "wb") as file:
            process = subprocess.Popen(command, env={**self.environment, **environment}, stdout=file, stderr=subprocess.STDOUT)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def wrote(self, name: str) -> int:
        return (self.folder / name).read_text().count("report, with fencing token")

    def get(self, port: int, path: str) -> tuple[int, str]:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=10) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, ""

    def build(self, example: str, change: tuple[str, str] = ("", "")) -> pathlib.Path:
        copy, build = self.folder / example, self.folder / "build"
        shutil.copytree(SOURCE / "examples" / example, copy)
        if change[0]:
            main = next(copy.glob("main.*"))
            self.assertIn(change[0], main.read_text())
            main.write_text(main.read_text().replace(*change))
        self.must("cmake", "-S", copy, "-B", build, f"-DCMAKE_PREFIX_PATH={self.folder / 'prefix'}", "-DCMAKE_COMPILE_WARNING_AS_ERROR=ON")
        self.must("cmake", "--build", build)
        return build

    def serve(self) -> None:
        self.addCleanup(DevServer(BUILD / "leasehold", kubeconfig=self.folder / "kubeconfig", env=self.environment).close)

    def try_service(self, example: str) -> None:
        build = self.build(example)
        self.must("ctest", "--test-dir", build, "--output-on-failure", env=self.environment)
        self.serve()
        ports = {name: free_port() for name in "ab"}
        first = self.spawn(build / "reports-service", output="a", LEASEHOLD_IDENTITY="a", PORT=str(ports["a"]))
        wait_for(lambda: self.wrote("a") > 1, "reports of a")
        self.spawn(build / "reports-service", output="b", LEASEHOLD_IDENTITY="b", PORT=str(ports["b"]))
        wait_for(lambda: "a leads" in (self.folder / "b").read_text(), "b")
        for port in ports.values():  # a standby is ready, too
            self.assertEqual([self.get(port, path)[0] for path in ("/livez", "/readyz", "/other")], [200, 200, 404])
        metrics = self.get(ports["a"], "/metrics")[1]
        self.assertIn("\nreports_written_total ", metrics)
        self.assertIn('\nleader_election_master_status{name="reports"} 1\n', metrics)

        self.assertEqual(self.wrote("b"), 0)
        first.send_signal(signal.SIGTERM)
        self.assertEqual(first.wait(PATIENCE), 0)
        ended = time.monotonic()
        wait_for(lambda: self.wrote("b") > 0, "reports of b")
        self.assertLess(time.monotonic() - ended, LEASE_S / 2)

    def test_c(self) -> None:
        self.try_service("service-c")

    def test_cpp(self) -> None:
        self.try_service("service-cpp")

    def test_cpp_exception(self) -> None:
        report = 'std::cout << "report, with fencing token " << token << std::endl;'
        build = self.build("service-cpp", (report, 'throw std::runtime_error("no paper " + token);'))
        self.serve()
        process = self.spawn(build / "reports-service", output="a", PORT=str(free_port()))
        self.assertEqual(process.wait(PATIENCE), 1)
        self.assertIn("no paper", (self.folder / "a").read_text().splitlines()[-1])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
