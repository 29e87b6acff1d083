"""`leasehold version`, the commit that a build finds, and the files that repeat the version."""
import re
import shutil
import subprocess

from e2e.cli_world import World
from support.manual import ROOT
from support.version import VERSION


class Version(World):
    def test_stdout_has_only_the_version(self):
        for word in ("version", "--version"):
            result = self.leasehold(word)
            self.assertEqual((result.returncode, result.stdout), (0, f"leasehold {VERSION}\n"))
            self.assertRegex(result.stderr, r"\A(commit [0-9a-f]{12}\n)?\Z")

    def test_all_files_name_this_version(self):
        for path, form in (("bindings/rust/Cargo.toml", 'version = "{}"'), ("bindings/rust/leasehold/Cargo.toml", 'version = "{}"'),
                           ("packaging/vcpkg/leasehold/vcpkg.json", '"version": "{}"'), ("deploy/helm-plugin/plugin.yaml", "version: {}")):
            self.assertIn(form.format(VERSION), (ROOT / path).read_text(), path)
        header = (ROOT / "include/leasehold/leasehold.h").read_text()
        self.assertEqual(".".join(re.findall(r"#define LEASEHOLD_VERSION_\w+ (\d+)", header)), VERSION)
        for path in (*ROOT.glob("deploy/*.yaml"), ROOT / "examples/camel/Dockerfile", ROOT / "examples/spring/Dockerfile"):
            self.assertLessEqual(set(re.findall(r"\bleasehold:(\d[\d.]*)", path.read_text())), {VERSION}, path)

    def test_a_build_finds_only_its_own_commit(self):
        source, output = self.folder / "source", self.folder / "commit.c"
        environment = {"PATH": self.environment["PATH"], "HOME": str(self.folder)}

        def run(*words, cwd=source):
            return subprocess.run(words, cwd=cwd, env=environment, capture_output=True, text=True, check=True).stdout

        def commit():
            run("git", "add", ".")
            run("git", "-c", "user.name=t", "-c", "user.email=t@example.com", "commit", "--allow-empty", "-m", "t")
            return run("git", "rev-parse", "HEAD")[:12]

        def found(folder):
            run("cmake", f"-DSOURCE={folder}", f"-DOUTPUT={output}", "-P", folder / "cmake/commit.cmake", cwd=folder)
            return output.read_text().split('"')[1]

        (source / "cmake").mkdir(parents=True)
        script = (ROOT / "cmake/commit.cmake").read_text()  # is already filled in if these sources are an archive
        (source / "cmake/commit.cmake").write_text(re.sub(r'set\(commit "[0-9a-f]+"\)', 'set(commit "$Format:%H$")', script))
        shutil.copy(ROOT / ".gitattributes", source)
        self.assertEqual(found(source), "")
        run("git", "init")
        self.assertEqual(found(source), "")
        first = commit()
        self.assertEqual(found(source), first)
        written = output.stat().st_mtime_ns
        self.assertEqual((found(source), output.stat().st_mtime_ns), (first, written))

        run("git", "worktree", "add", self.folder / "worktree")
        run("sh", "-c", "git archive --prefix=archive/ HEAD | tar -x")
        shutil.copytree(source / "cmake", source / "copy/cmake")
        second = commit()
        folders = (source, self.folder / "worktree", source / "archive", source / "copy")
        self.assertEqual([found(folder) for folder in folders], [second, first, first, ""])
