#!/usr/bin/env python3
"""The Python package as a user gets it: from a git URL, and as an sdist and a wheel that were built before. A project outside of the checkout uses it.

    python.py SOURCE BUILD

wheel.py tests the wheel of `make wheel`."""
import pathlib
import shutil
import sys

from outside import LIMIT_S, Outside, needs_pip, run

PROGRAM = """
import leasehold

def work(term: leasehold.ThreadTerm) -> None:
    print("leads with the token", term.token)
    service.stop()

with leasehold.Service() as service:
    service.lead("reports", work)
"""
# A reload ends the old processes. If they did not release the lock, the new ones would wait for the end of its lease.
RELOAD = """
gunicorn=$1 out=$(mktemp -p .)
trap 'cat "$out"; exit 1' TERM
"$gunicorn" --workers 3 --timeout 0 --bind 127.0.0.1:0 web:app >"$out" 2>&1 & server=$!
terms() { grep -o 'mails with token.*' "$out" | sort -u | wc -l; }
until [ "$(terms)" -ge 1 ]; do sleep 0.1; done
kill -HUP $server
until [ "$(terms)" -ge 2 ]; do sleep 0.1; done
kill $server
wait $server
"""


class Project(Outside):
    def make_environment(self, name: str, *packages: object) -> pathlib.Path:
        """A virtual environment with these packages; returns its Python."""
        self.must(sys.executable, "-m", "venv", name)
        python = self.folder / name / "bin/python"
        self.must(python, "-m", "pip", "install", *packages)
        return python

    def check_project(self, python: pathlib.Path) -> None:
        """Types, tests without a server, and elections."""
        self.must(python, "-m", "pip", "install", "mypy", "pytest", "gunicorn", "anyio")
        project = self.folder / f"project of {python.parents[1].name}"
        shutil.copytree(self.source / "tests/packaging/python_project", project)
        for example in (self.source / "examples/python").glob("*.py"):
            shutil.copy(example, project)
        self.must(python, "-m", "mypy", "--strict", ".", folder=project)
        self.must(python, "-m", "pytest", "-q", folder=project)
        self.assert_leads(f"'{python}' '{project}/jobs.py'")
        self.must(self.build / "leasehold", "dev", "--", "timeout", LIMIT_S, "sh", "-ec", RELOAD, "sh", python.with_name("gunicorn"),
                  folder=project, env={"LEASEHOLD_LEASE_DURATION": "600s", "HOME": str(self.folder)})


class Python(Project):
    @property
    def url(self) -> str:
        return f"git+{self.repository.as_uri()}#subdirectory=bindings/python"

    def test_from_git(self) -> None:
        python = self.make_environment("venv", "mypy", self.url)
        program = self.folder / "program.py"
        program.write_text(PROGRAM)
        self.assert_leads(f"{python} {program}")
        self.must(python, "-m", "mypy", "--strict", program)
        for right, wrong in (("term.token", "term.no_such_name"), ("Service()", "Service(leese_duration=15)")):
            program.write_text(PROGRAM.replace(right, wrong))
            with self.assertRaisesRegex(AssertionError, "no_such_name|leese_duration"):
                self.must(python, "-m", "mypy", "--strict", program)
        self.check_project(python)

    def test_built(self) -> None:
        """An sdist, a wheel that is built from it alone, and a project that uses the wheel."""
        self.must(self.make_environment("venv-build", "build"), "-m", "build", "--outdir", "dist", self.repository / "bindings/python")
        (wheel,) = (self.folder / "dist").glob("*.whl")
        self.check_project(self.make_environment("venv-built", "--no-index", wheel))

    def test_missing_headers(self) -> None:
        """pip names what to install, on Debian and on Fedora."""
        with self.assertRaisesRegex(AssertionError, r"(?s)apt install libcurl4-openssl-dev libjansson-dev libyaml-dev.*dnf install libcurl-devel jansson-devel"):
            self.must(sys.executable, "-m", "pip", "wheel", "--no-deps", "--wheel-dir", "none", self.url, env={"PKG_CONFIG_LIBDIR": "/nowhere"})


if __name__ == "__main__":
    needs_pip("scikit-build-core")
    run(Python)
