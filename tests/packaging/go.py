#!/usr/bin/env python3
"""The Go module as a user gets it: from a git URL, and from a folder with packed modules. Each time, a program outside of the checkout leads a group
on `leasehold dev`. The tests of the module itself run, too.

    go.py SOURCE BUILD"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

from outside import LIMIT_S, Outside, run
from support.manual import ROOT, blocks_of
from support.server import DevServer
from support.skips import may_skip, skip

TESTS = ROOT / "tests"
AT_LEAST = (1, 27)
MODULE, ADDRESS = "leasehold.dev/leasehold", "git.example.com/leasehold.git/bindings/go"
PROGRAM = """package main

import (
	"context"
	"fmt"
	"log"

	"leasehold.dev/leasehold"
)

func main() {
	service, err := leasehold.Open(leasehold.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer service.Close()
	err = service.Lead(context.Background(), "reports", func(_ context.Context, term leasehold.Term) error {
		fmt.Println("leads with the token", term.Token)
		return service.Stop()
	})
	if err != nil {
		log.Fatal(err)
	}
}
"""


def from_manual(words: str) -> str:
    """The block of docs/go.md that contains these words."""
    blocks = blocks_of("docs/go.md", (ROOT / "docs/go.md").read_text())
    (found,) = (block.text for block in blocks if words in block.text)
    return f"{found}\n"


def find_go() -> str | None:
    for go in (os.environ.get("GO"), shutil.which("go"), "/usr/local/go/bin/go"):
        if go and os.path.exists(go):
            found = re.match(r"go(\d+)\.(\d+)", subprocess.run([go, "env", "GOVERSION"], capture_output=True, text=True).stdout)
            if found and (int(found[1]), int(found[2])) >= AT_LEAST:
                return go
    return None


class Go(Outside):
    go: str
    environment: dict[str, str]

    def setUp(self) -> None:
        self.environment = {**self.install_library(), "CGO_ENABLED": "1", "GOTOOLCHAIN": "local", "GOWORK": "off", "GOFLAGS": "-modcacherw",
                            "GOCACHE": str(self.build / "go-cache"), "GOMODCACHE": str(self.folder / "modules"), "GOPRIVATE": "git.example.com"}

    def program(self, name: str) -> pathlib.Path:
        folder = self.folder / name
        folder.mkdir()
        (folder / "main.go").write_text(PROGRAM)
        (folder / "go.mod").write_text("module program\n\ngo 1.27\n")
        return folder

    def test_from_git_and_from_a_folder_of_modules(self) -> None:
        """git serves an address that does not exist from the repository of this test."""
        folder = self.program("from-git")
        git = {"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": f"url.{self.repository.parent.as_uri()}/.insteadOf",
               "GIT_CONFIG_VALUE_0": "https://git.example.com/", "GOPROXY": "off"}
        self.must(self.go, "mod", "edit", "-replace", f"{MODULE}={ADDRESS}@main", folder=folder, env=self.environment)
        self.must(self.go, "mod", "tidy", folder=folder, env={**self.environment, **git})
        self.must(self.go, "build", "-o", "program", folder=folder, env={**self.environment, **git})
        self.assert_leads(str(folder / "program"), self.environment)

        # Its tests need no server, and what they link is not in the program.
        (folder / "main_test.go").write_text(from_manual('"testing"'))
        self.must(self.go, "test", "-count=1", ".", folder=folder, env={**self.environment, **git, "KUBECONFIG": "/no/such/file"})
        self.assertNotIn(b"leasehold_testing_advance", (folder / "program").read_bytes())

        # The folder to which Go downloads modules can serve them to others, without git.
        offline = {**self.environment, "GOPROXY": (self.folder / "modules/cache/download").as_uri(), "GOMODCACHE": str(self.folder / "other"),
                   "GOPRIVATE": "", "GONOSUMDB": "*"}
        (copy := self.program("from-folder")).joinpath("go.mod").write_text((folder / "go.mod").read_text())
        shutil.copy(folder / "go.sum", copy)
        self.must(self.go, "build", "-o", "program", folder=copy, env=offline)
        self.assert_leads(str(copy / "program"), offline)

    def program_beside_a_clone(self, name: str) -> pathlib.Path:
        folder = self.program(name)
        self.must(self.go, "mod", "edit", "-require", f"{MODULE}@v0.0.0", "-replace", f"{MODULE}={self.repository}/bindings/go", folder=folder,
                  env=self.environment)
        return folder

    def test_the_last_save_of_the_manual(self) -> None:
        folder = self.program_beside_a_clone("last-save")
        (folder / "main_test.go").write_text((TESTS / "packaging/last_save.go.in").read_text() + from_manual("saveLast"))
        self.assertIn("--- PASS: TestLastSave", self.must(self.go, "test", "-count=1", "-v", ".", folder=folder, env=self.environment))

    def test_the_image_of_the_manual(self) -> None:
        """The program leads with a service account and TLS, in a root without glibc. As in Alpine, libraries with the same names do not fit."""
        chroot = ["chroot", "--userspec=65532:65532"] if os.getuid() == 0 else ["unshare", "--map-root-user", "--root"]
        if subprocess.run([*chroot, "/", "true"], check=False).returncode:
            self.assertTrue(may_skip("packaging/go.py: the image", "this user may not change the root"))
            return

        folder, root = self.program_beside_a_clone("image"), self.folder / "root"
        self.must("sh", "-ec", from_manual("ldd"), folder=folder, env={**self.environment, "PATH": f"{os.path.dirname(self.go)}:{os.environ['PATH']}"})
        dockerfile = dict(line.split(" ", 1) for line in from_manual("ENTRYPOINT").splitlines())
        source, target = dockerfile["COPY"].split()
        shutil.copytree(folder / source, root / target.lstrip("/"))
        (root / "usr/lib").mkdir(parents=True)
        for library in (folder / source).glob("lib*"):
            (root / "usr/lib" / library.name).write_text("for another C library")

        pod = self.serve_a_pod(root / "var/run/secrets/kubernetes.io/serviceaccount")
        said = self.must("timeout", LIMIT_S, "env", "-i", f"PATH={os.environ['PATH']}", *pod, *chroot, root, *json.loads(dockerfile["ENTRYPOINT"]))
        self.assertIn("leads with the token", said)

    def serve_a_pod(self, account: pathlib.Path) -> list[str]:
        """Starts an API server with TLS, and writes the files of a service account. Returns the variables of the Pod."""
        front = [sys.executable, str(TESTS / "tls_front.py")]
        self.must(*front, "certificates", self.folder)
        account.mkdir(parents=True)
        shutil.copy(self.folder / "ca.pem", account / "ca.crt")
        (account / "token").write_text("of-the-pod")
        (account / "namespace").write_text("default")

        dev = DevServer(self.build / "leasehold")
        self.addCleanup(dev.close)
        serve = ["serve", "--rewrite-host", f"--backend=127.0.0.1:{dev.port}", "--certificate=server.pem", "--key=server.key", f"--tokens={account}/token"]
        process = subprocess.Popen([*front, *serve], cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)  # it ends with its input
        assert process.stdout
        return ["KUBERNETES_SERVICE_HOST=127.0.0.1", f"KUBERNETES_SERVICE_PORT={process.stdout.readline().strip()}"]

    def test_without_cgo_there_is_one_error(self) -> None:
        done = subprocess.run([self.go, "build", "."], cwd=self.repository / "bindings/go", capture_output=True, text=True,
                              env={**os.environ, **self.environment, "CGO_ENABLED": "0"})
        self.assertRegex(done.stderr, r"^# leasehold.dev/leasehold\n[^\n]*needs a C compiler, libleasehold and CGO_ENABLED=1[^\n]*\n$")

    def test_tests_of_the_module(self) -> None:
        folder = self.repository / "bindings/go"
        self.assertEqual(self.must(pathlib.Path(self.go).parent / "gofmt", "-l", folder), "")
        for step in (["vet", "./..."], ["test", "-count=1", "./..."]):
            self.must(self.go, *step, folder=folder, env={**self.environment, "LEASEHOLD_COMMAND": str(self.build / "leasehold")})


if __name__ == "__main__":
    if not (found := find_go()):
        skip(f"no Go {AT_LEAST[0]}.{AT_LEAST[1]} or newer on PATH or in /usr/local/go/bin; set GO to one")
    Go.go = found
    run(Go)
