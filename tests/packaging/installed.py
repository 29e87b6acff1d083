#!/usr/bin/env python3
"""`make install` from the tree, as root and into /usr/local: the command is there, and a program that was linked with the library runs.

    installed.py SOURCE BUILD

/usr/local is empty and /etc a copy, in a mount namespace: this machine keeps its own."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from docs.links import broken_links

PROGRAM = """#include <leasehold/leasehold.h>
#include <stdio.h>
int main(void) { return puts(leasehold_strerror(0)) < 0; }
"""
PATIENCE_S = 300


class Installed(unittest.TestCase):
    def must(self, *command):
        result = subprocess.run([str(c) for c in command], cwd=FOLDER, env={"PATH": "/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin", "HOME": str(FOLDER)},
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S)
        self.assertEqual(result.returncode, 0, result.stdout)
        return result.stdout

    def test_what_a_new_user_does_next(self):
        self.must("make", "-C", SOURCE, "-o", "build", "install", f"BUILD={BUILD}")
        self.assertIn("leads", self.must("leasehold", "dev", "--", "leasehold", "run", "group", "--", "echo", "leads"))
        (FOLDER / "program.c").write_text(PROGRAM)
        self.must("sh", "-c", "cc -o program program.c $(pkg-config --cflags --libs leasehold)")
        self.must("./program")

    def test_zsh_finds_the_completion(self):
        self.must("make", "-C", SOURCE, "-o", "build", "install", f"BUILD={BUILD}")
        # -u: in a user namespace, the files of zsh itself seem to have an unknown owner.
        script = "autoload -U compinit; compinit -D -u; autoload +X _leasehold; print $_comps[leasehold] $functions_source[_leasehold]"
        self.assertEqual(self.must("zsh", "-fc", script), "_leasehold /usr/local/share/zsh/site-functions/_leasehold\n")

    def test_the_completion_stays_where_users_have_pointed_their_fpath(self):
        self.must("make", "-C", SOURCE, "-o", "build", "install", f"BUILD={BUILD}")
        self.assertEqual(self.must("cat", "/usr/local/share/zsh/vendor-completions/_leasehold"), self.must("leasehold", "completion", "zsh"))

    def test_the_manual_has_no_dead_links(self):
        self.must("make", "-C", SOURCE, "-o", "build", "install", f"BUILD={BUILD}")
        manual = pathlib.Path("/usr/local/share/doc/leasehold")
        self.assertTrue((manual / "docs/inject.md").is_file() and (manual / "deploy/rbac.yaml").is_file())
        self.assertEqual([(page.name, link) for page in manual.rglob("*.md") for link in broken_links(page)], [])


if __name__ == "__main__":
    SOURCE, BUILD = (pathlib.Path(name).resolve() for name in sys.argv[1:3])
    if sys.argv[3:] != ["inside"]:
        unshare = ["unshare", "--mount", *(["--map-root-user"] if os.getuid() else [])]
        if subprocess.run([*unshare, "true"]).returncode != 0:
            sys.exit("installed: a mount namespace is needed and cannot be made here; run as root, or where user namespaces are allowed")
        os.execvp(unshare[0], [*unshare, sys.executable, __file__, SOURCE, BUILD, "inside"])
    with tempfile.TemporaryDirectory(prefix="leasehold-test-") as name:
        FOLDER = pathlib.Path(name)
        shutil.copytree("/etc", FOLDER / "etc", symlinks=True, ignore=lambda folder, names: [n for n in names if not os.access(f"{folder}/{n}", os.R_OK)])
        subprocess.run(["mount", "--bind", FOLDER / "etc", "/etc"], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/usr/local"], check=True)
        program = unittest.main(argv=sys.argv[:1], verbosity=2, exit=False)
        subprocess.run(["umount", "/etc"], check=True)
    sys.exit(not program.result.wasSuccessful())
