#!/usr/bin/env python3
"""The Rust crate as a user gets it: from a git URL, from the packaged files, and with an installed library. Each time, a program outside the
checkout leads a group on `leasehold dev`.

    rust.py SOURCE BUILD

Without cargo it is skipped, see tests/cargo.py."""
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
from typing import Any

from cargo import cargo_or_skip
from support.manual import assert_shown

PATIENCE_S = 2000  # the C library is compiled several times, and OpenSSL once
PROGRAM = """
fn lead(settings: &leasehold::Settings) -> Result<u64, leasehold::Error> {
    let service = leasehold::Service::open(settings)?;
    service.stop_on_signals()?;
    let term = service.campaign("reports")?.next_term_blocking().expect("nobody closes the group");
    Ok(term.token())
}

fn main() -> Result<(), leasehold::Error> {
    println!("leads with the token {}", lead(&leasehold::Settings::new())?);
    Ok(())
}
"""
TESTS = """
#[test]
fn leads_without_a_server() {
    let server = leasehold::testing::Server::new();
    let settings = leasehold::Settings::new().test_server(&server);
    assert!(lead(&settings).unwrap() < lead(&settings).unwrap());
}
"""
# OpenSSL takes five minutes of processor time, so it is built only once on each machine.
VENDORED = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "leasehold" / "cargo"


def built_openssl() -> dict[str, str]:
    """In CI: variables that make cargo take the OpenSSL of `make static`, instead of compiling it a second time."""
    if not os.environ.get("CI"):
        return {}
    folder = subprocess.check_output([SOURCE / "packaging/static-libs.sh"], text=True).strip()
    return {"OPENSSL_NO_VENDOR": "1", "OPENSSL_STATIC": "1", "OPENSSL_DIR": folder}


class Rust(unittest.TestCase):
    scratch: tempfile.TemporaryDirectory[str]
    folder: pathlib.Path
    checkout: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        """A repository with the present state of SOURCE, committed or not."""
        cls.scratch = tempfile.TemporaryDirectory(prefix="leasehold-test-")
        cls.addClassCleanup(cls.scratch.cleanup)
        cls.folder = pathlib.Path(cls.scratch.name)
        cls.checkout = cls.folder / "checkout"
        cls.checkout.mkdir()
        listed = subprocess.run(["git", "-C", SOURCE, "ls-files", "-co", "--exclude-standard", "-z"], check=True, capture_output=True).stdout
        present = b"\0".join(name for name in listed.split(b"\0") if name and os.path.lexists(os.path.join(os.fsencode(SOURCE), name)))
        packed = subprocess.run(["tar", "-C", SOURCE, "--null", "-T", "-", "-cf", "-"], input=present, check=True, capture_output=True).stdout
        subprocess.run(["tar", "-C", cls.checkout, "-xf", "-"], input=packed, check=True)
        git = ["git", "-C", str(cls.checkout), "-c", "user.name=test", "-c", "user.email=test@localhost"]
        for command in (["init", "-q"], ["add", "-A"], ["commit", "-q", "-m", "State"]):
            subprocess.run([*git, *command], check=True)

    def must(self, *command: Any, folder: pathlib.Path, **more: str) -> str:
        keep = {k: v for k, v in os.environ.items() if not k.startswith(("LEASEHOLD_", "KUBE")) and k != "POD_NAME"}
        environment = {**keep, "CARGO_TARGET_DIR": str(self.folder / "target"), **more}
        done = subprocess.run([str(c) for c in command], cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S)
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout[-6000:]}")
        return done.stdout

    def program(self, name: str) -> pathlib.Path:
        folder = self.folder / name
        self.must(CARGO, "new", "--vcs", "none", folder, folder=self.folder)
        (folder / "src/main.rs").write_text(PROGRAM)
        return folder

    def assert_leads(self, folder: pathlib.Path, **more: str) -> None:
        """Two runs: if the first did not release the lock, the second would wait for the end of its lease, which is longer than the patience."""
        self.must(CARGO, "build", folder=folder, **more)
        run = f"{self.folder}/target/debug/{folder.name} && timeout 60 {self.folder}/target/debug/{folder.name}"
        said = self.must(BUILD / "leasehold", "dev", "--", "sh", "-c", run, folder=folder, LEASEHOLD_LEASE_DURATION="600s", **more)
        self.assertEqual(said.count("leads with the token"), 2, said)

    def linked(self, name: str) -> str:
        return subprocess.run(["ldd", self.folder / "target/debug" / name], capture_output=True, text=True, check=True).stdout

    def test_from_git(self) -> None:
        """The commands and the first program of docs/rust.md. Only OpenSSL is not compiled here."""
        page = (self.checkout / "docs/rust.md").read_text()
        commands, program = re.findall(r"^```(?:sh|rust,no_run)\n(.*?)^```", page, re.S | re.M)[:2]
        folder = self.program("from-git")
        (folder / "src/main.rs").write_text(program)
        for command in commands.replace("https://git.example.com/leasehold.git", self.checkout.as_uri()).replace("vendored", "bundled").splitlines():
            self.must(CARGO, *shlex.split(command)[1:], folder=folder)
        self.must(CARGO, "build", folder=folder)
        run = f"{self.folder}/target/debug/from-git >$i & until grep token $i; do sleep 0.1; done; kill $!; wait $!"
        said = self.must("timeout", "60", BUILD / "leasehold", "dev", "--", "sh", "-ec", f"for i in 1 2; do {run}; done", folder=folder,
                         LEASEHOLD_LEASE_DURATION="600s")
        assert_shown("docs/rust.md", "reports", said)
        self.assertNotIn("libleasehold", self.linked("from-git"))

    def test_from_the_packages(self) -> None:
        """cargo need not verify the packages, since the program compiles them."""
        self.must(CARGO, "package", "--workspace", "--locked", "--no-verify", folder=self.checkout / "bindings/rust")
        crates = sorted((self.folder / "target/package").glob("*.crate"))
        self.assertEqual(len(crates), 2, crates)
        folder = self.program("from-package")
        patches = "\n[patch.crates-io]\n"
        for crate in crates:
            with tarfile.open(crate) as tar:
                tar.extractall(self.folder / "unpacked")
            patches += f'{crate.stem.rsplit("-", 1)[0]} = {{ path = "{self.folder}/unpacked/{crate.stem}" }}\n'
        # With its source gone, the packages have all that they need.
        shutil.move(self.checkout, self.folder / "moved")
        self.addCleanup(shutil.move, self.folder / "moved", self.checkout)
        manifest = folder / "Cargo.toml"
        manifest.write_text(manifest.read_text() + 'leasehold = { version = "0.1", features = ["bundled"] }\n' + patches)
        self.assert_leads(folder)

    def test_tests_of_a_program(self) -> None:
        """`cargo test` needs no server, and the program itself is built without the test double."""
        folder = self.program("tested")
        (folder / "src/main.rs").write_text(PROGRAM + TESTS)
        self.must(CARGO, "add", "--git", self.checkout.as_uri(), "leasehold", folder=folder)
        self.must(CARGO, "add", "--git", self.checkout.as_uri(), "leasehold", "--dev", "--features", "testing", folder=folder)
        self.assertIn("1 passed", self.must(CARGO, "test", folder=folder, KUBECONFIG="/no/such/file"))
        self.assert_leads(folder)
        self.assertNotIn(b"leasehold_testing_advance", (self.folder / "target/debug/tested").read_bytes())

    def test_without_c_libraries(self) -> None:
        folder = self.program("vendored")
        self.must(CARGO, "add", "--path", self.checkout / "bindings/rust/leasehold", "--features", "vendored", folder=folder)
        VENDORED.mkdir(parents=True, exist_ok=True)
        self.assertIn("openssl-src", self.must(CARGO, "tree", folder=folder))
        self.must(CARGO, "build", folder=folder, PKG_CONFIG="false", CARGO_TARGET_DIR=str(VENDORED), **built_openssl())
        program = VENDORED / "debug/vendored"
        linked = subprocess.run(["ldd", program], capture_output=True, text=True, check=True).stdout
        self.assertNotRegex(linked, "curl|jansson|yaml|ssl|libz")
        said = self.must(BUILD / "leasehold", "dev", "--", "timeout", "60", program, folder=folder)
        self.assertIn("leads with the token", said)

    def test_with_an_installed_library(self) -> None:
        prefix = self.folder / "prefix"
        self.must("cmake", "--install", BUILD, "--prefix", prefix, folder=self.folder)
        (found,) = prefix.rglob("leasehold.pc")
        folder = self.program("installed")
        self.must(CARGO, "add", "--path", self.checkout / "bindings/rust/leasehold", folder=folder)
        self.assert_leads(folder, PKG_CONFIG_PATH=str(found.parent), LD_LIBRARY_PATH=str(found.parents[1]), LEASEHOLD_NO_BUNDLED="1")
        self.assertIn("libleasehold.so.0", self.linked("installed"))


if __name__ == "__main__":
    SOURCE, BUILD = (pathlib.Path(name).resolve() for name in sys.argv[1:3])
    CARGO = cargo_or_skip()
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)
