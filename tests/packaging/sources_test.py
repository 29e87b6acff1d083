#!/usr/bin/env python3
"""The pins of OpenSSL and libcurl, with package lists that this test makes up: what is behind, what is pinned instead, and what
`make static` builds when Debian has no longer what is pinned.

    sources_test.py SOURCES"""
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

# What `apt-cache showsrc` prints: the stable suite has two versions, the security suite a third one.
OPENSSL = """Package: openssl
Version: 3.5.9-1~deb13u1
Checksums-Sha256:
 09 2717 openssl_3.5.9-1~deb13u1.dsc
 19 5330 openssl_3.5.9.orig.tar.gz

Package: openssl
Version: 3.5.10-1~deb13u1
Checksums-Sha256:
 0a 2717 openssl_3.5.10-1~deb13u1.dsc
 1a 5330 openssl_3.5.10.orig.tar.gz
 2a 931 openssl_3.5.10.orig.tar.gz.asc
Homepage: https://www.openssl.org/

Package: openssl
Version: 3.5.10~rc1-1
Checksums-Sha256:
 0b 2717 openssl_3.5.10~rc1-1.dsc
"""
CURL = "Package: curl\nVersion: 8.14.1-2\nChecksums-Sha256:\n 0c 3263 curl_8.14.1-2.dsc\n"
PINS = """# a comment
suite trixie
package openssl {}
{}
package curl 8.14.1-2
0c curl_8.14.1-2.dsc
"""
OLD = PINS.format("3.5.9-1~deb13u1", "09 openssl_3.5.9-1~deb13u1.dsc\n19 openssl_3.5.9.orig.tar.gz")
NEW = PINS.format("3.5.10-1~deb13u1", "0a openssl_3.5.10-1~deb13u1.dsc\n1a openssl_3.5.10.orig.tar.gz")


class Sources(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="leasehold-test-")
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name) / "packaging"
        self.folder.mkdir()
        self.vendor = self.folder.parent / "bindings/rust/leasehold-sys/vendor/README.md"
        self.vendor.parent.mkdir(parents=True)
        shutil.copy(PACKAGING.parent / self.vendor.relative_to(self.folder.parent), self.vendor)
        for name in ("sources.py", "static-libs.sh"):
            shutil.copy(PACKAGING / name, self.folder)
        self.pins = self.folder / "sources.txt"
        self.debian_has(OPENSSL)

    def debian_has(self, openssl: str) -> None:
        (self.folder / "openssl").write_text(openssl)
        (self.folder / "curl").write_text(CURL)
        lists = self.folder / "source-apt.sh"  # SUITE apt-cache showsrc --only-source NAME
        lists.write_text('#!/bin/sh\n[ "$1 $2" = "trixie apt-cache" ] && cat "$(dirname "$0")/$5"\n')
        lists.chmod(0o755)

    def run_here(self, *command: str, flags: str = "") -> tuple[int, str, str]:
        done = subprocess.run([str(self.folder / command[0]), *command[1:]], capture_output=True, text=True,
                              env={**os.environ, "XDG_CACHE_HOME": str(self.folder), "CC": "gcc", "CFLAGS": "", "STATIC_CFLAGS": flags})
        return done.returncode, done.stdout, done.stderr

    def test_behind(self) -> None:
        self.pins.write_text(OLD)
        self.assertEqual(self.run_here("sources.py", "check", "openssl", "curl"),
                         (1, "", "sources: openssl 3.5.9-1~deb13u1 is behind Debian's 3.5.10-1~deb13u1: run `make update-sources`\n"))
        self.assertEqual(self.run_here("sources.py", "update"), (0, "", "sources: openssl 3.5.10-1~deb13u1\nsources: curl 8.14.1-2\n"))
        self.assertEqual(self.pins.read_text(), NEW)
        self.assertEqual(self.run_here("sources.py", "check", "openssl", "curl"), (0, "", ""))

    def test_files_in_the_rust_crate(self) -> None:
        self.pins.write_text(NEW)
        (self.folder / "jansson").write_text("Package: jansson\nVersion: 2.14-2\nChecksums-Sha256:\n 0d 2019 jansson_2.14-2.dsc\n")
        self.assertEqual(self.run_here("sources.py", "check", "vendor/jansson"), (0, "", ""))
        self.vendor.write_text("| `jansson` | 2.14-1 | `src/` |\n")
        self.assertEqual(self.run_here("sources.py", "check", "vendor/jansson"),
                         (1, "", "sources: vendor/jansson 2.14-1 is behind Debian's 2.14-2: copy the new files to bindings/rust/leasehold-sys/vendor/jansson\n"))

    def test_an_old_crate_stops_no_build(self) -> None:
        """The image does not contain the files of the crate, and `make update-sources` cannot renew them."""
        root = self.folder.parent
        shutil.copy(PACKAGING.parent / "Makefile", root)
        for script in ("scripts/deps.sh", "packaging/static.sh", "packaging/package.sh"):
            (root / script).parent.mkdir(exist_ok=True)
            (root / script).write_text('#!/bin/sh\necho "$0"\n')
            (root / script).chmod(0o755)
        self.vendor.write_text("| `jansson` | 2.14-1 | `src/` |\n| `libyaml` | 0.2.5-1 | `src/` |\n")
        for name in ("jansson", "libyaml"):
            (self.folder / name).write_text(f"Package: {name}\nVersion: 99-1\nChecksums-Sha256:\n 0d 2019 {name}_99-1.dsc\n")
        lists = self.folder / "source-apt.sh"  # the packages of this machine are behind, too
        lists.write_text('#!/bin/sh\ncat "$(dirname "$0")/$5"\n')

        def run(command: str) -> subprocess.CompletedProcess[str]:
            return subprocess.run(command, shell=True, cwd=root, env={"PATH": os.environ["PATH"]}, capture_output=True, text=True)

        in_dockerfile, = re.findall(r"^RUN (make .*)", (PACKAGING.parent / "Dockerfile").read_text(), re.M)
        for command, pins in ((in_dockerfile, OLD), ("make release", NEW), ("make release-native", NEW)):
            with self.subTest(command):
                self.pins.write_text(pins)
                done = run(command)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertIn("package.sh", done.stdout)

        self.pins.write_text(OLD)
        for command, behind in (("make release", "openssl"), ("make release-native", "openssl"), ("make check-sources", "vendor/jansson")):
            with self.subTest(command, behind=behind):
                done = run(command)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(f"sources: {behind} ", done.stderr)
                self.assertNotIn("package.sh", done.stdout)

    def test_no_lists(self) -> None:
        """What cannot be compared is not current."""
        self.pins.write_text(NEW)
        self.debian_has("")
        self.assertEqual(self.run_here("sources.py", "check", "openssl"), (1, "", "sources: cannot find out which version of openssl Debian trixie has\n"))

    def test_what_is_pinned_is_gone(self) -> None:
        """The build takes the newest version. Its libraries are in the cache here, so that nothing is compiled."""
        self.pins.write_text(OLD)
        self.debian_has(OPENSSL.partition("\n\n")[2])
        compiler = subprocess.check_output(["gcc", "--version"]).rstrip() + b" "
        key = hashlib.sha256(NEW.encode() + (self.folder / "static-libs.sh").read_bytes() + compiler).hexdigest()[:16]
        machine = subprocess.run(["dpkg", "--print-architecture"], check=True, capture_output=True, text=True).stdout.strip()
        built = self.folder / "leasehold/static" / f"{machine}-{key}"
        (built / "lib").mkdir(parents=True)
        (built / "lib/libcurl.a").touch()
        code, shown, said = self.run_here("static-libs.sh")
        self.assertEqual((code, shown), (0, f"{built}\n"), said)
        self.assertIn("Debian has replaced openssl 3.5.9-1~deb13u1; this build takes the newest versions", said)
        self.assertEqual(self.pins.read_text(), OLD)

        # Libraries that were compiled with other flags are not taken. Here nothing can be downloaded instead.
        code, shown, said = self.run_here("static-libs.sh", flags="-O0")
        self.assertEqual((code, shown), (1, ""), said)
        self.assertIn("building openssl", said)


if __name__ == "__main__":
    PACKAGING = pathlib.Path(sys.argv[1]) / "packaging"
    unittest.main(argv=sys.argv[:1], verbosity=2)
