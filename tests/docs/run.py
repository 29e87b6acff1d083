#!/usr/bin/env python3
"""Runs every shell line, compiles every C and C++ block, and runs every program in Python and Go, of README.md and docs/:
`run.py BUILD|--installed [FILE...]`.

A ```sh fence runs as one script of bash -eu in a folder of its document, with a server of `leasehold dev` behind KUBECONFIG and the
built programs on PATH. If a fence cannot run as it stands, the line before it has a mark: `<!-- test: NAME -->`. The page's file in
tests/docs/orders has a line [NAME], and under it one order a line. Several fences may have the same mark.

    continue                      the fence continues the one before: the lines of both run, in one script
    prepare: SHELL                run before the fence, in the same script
    until REGEX: LINE             the line of the fence that begins so does not end by itself: it has to print REGEX, then gets TERM
    check: SHELL                  run after the fence; for a program, while it runs; properties are in block.properties by then
    save as NAME                  the program is only built; later ```sh fences run it by this name
    skip because REASON           the fence is not run; LINE at its end in backticks: only the line that begins so

A ```text fence that shows output has one of the first two of these orders. tests/support/manual.py says how it is compared.

    output                        the ```sh fence before it prints this, on stdout or stderr
    output of FILE                the test in FILE checks it, with assert_shown(PAGE, "NAME", printed)
    varies: REGEX                 what matches may differ

The marks `continue` and `output` stand for the order of that name, and need no entry in the file.

Skipped lines are printed and counted. A mark without orders, orders without a mark, an order that names no line or is unknown, and shell
lines in a fence without a language are failures, so that no line is left out by mistake.
"""
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from links import broken_links
from support.manual import BadMarkError, blocks_of, not_printed, orders_file, orders_of
from support.process import wait_for
from support.server import DevServer, refusing_proxy
from support.skips import may_skip

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATIENCE = float(os.environ.get("DOCS_PATIENCE", 60))
LANGUAGES = {"sh", "c", "cpp", "properties", "yaml", "text", "cmake", "python", "go", "", "rust", "rust,no_run"}  # cargo test compiles Rust
LANGUAGES |= {"java", "kotlin", "js", "csharp", "rust,ignore"}  # programs.py says which test runs these
LANGUAGES |= {"dockerfile"}  # tests/packaging/go.py follows it
# What a block that is no whole program may take for granted.
PARTS = ["-include", "leasehold/leasehold.h", "-include", "poll.h", "-include", "stdio.h"]
WARNINGS = ["-Wall", "-Wextra", "-Werror", "-Wno-unused-function"]


class Wrong(Exception):
    pass


class Fence:
    def __init__(self, document, line, language, text, mark):
        self.where, self.language, self.text, self.mark = f"{document}:{line}", language, text, mark
        self.prepare, self.check, self.until, self.skip_lines, self.skip, self.continues = [], [], {}, {}, None, False
        self.is_output, self.checked_by, self.varies = False, None, []
        self.saved_as = None

    def take(self, order):
        if order == "continue":
            self.continues = True
        elif order == "output":
            self.is_output = True
        elif m := re.fullmatch(r"output of (\S+)", order):
            self.checked_by = m[1]
        elif m := re.fullmatch(r"save as (\S+)", order):
            self.saved_as = m[1]
        elif m := re.fullmatch(r"(prepare|check|varies): (.+)", order):
            getattr(self, m[1]).append(m[2])
        elif m := re.fullmatch(r"until (.+?): (.+)", order):
            self.until[self.named(m[2])] = m[1]
        elif m := re.fullmatch(r"skip because (.+?) `(.+)`", order):
            self.skip_lines[self.named(m[2])] = m[1]
        elif m := re.fullmatch(r"skip because (.+)", order):
            self.skip = m[1]
        else:
            raise Wrong(f"{self.where}: no such order: {order}; see tests/docs/run.py")

    def named(self, start):
        plain = lambda line: " ".join(line.split())
        found = [line for line in self.lines() if plain(line).startswith(plain(start))]
        if len(found) != 1:
            raise Wrong(f"{self.where}: `{start}` begins {len(found)} lines of the fence, not one")
        return found[0]

    def lines(self):
        """Continued lines are one; empty ones and comments are none."""
        joined = re.sub(r"\\\n\s*", " ", self.text)
        return [line for line in joined.split("\n") if line.strip() and not line.lstrip().startswith("#")]


def fences_of(name, text):
    try:
        return [Fence(name, *block) for block in blocks_of(name, text)]
    except BadMarkError as error:
        raise Wrong(str(error)) from error


def give_orders(page, fences):
    written = orders_of(page)
    if unused := written.keys() - {fence.mark for fence in fences}:
        raise Wrong(f"{orders_file(page)}: no fence has the mark {', '.join(sorted(unused))}")

    orders = {None: [], "continue": ["continue"], "output": ["output"], **written}
    for fence in fences:
        if fence.mark not in orders:
            raise Wrong(f"{fence.where}: {orders_file(page)} has no orders for the mark {fence.mark}")
        for order in orders[fence.mark]:
            fence.take(order)


def end(process):
    if process.poll() is None:
        process.terminate()
        try:
            process.wait(30)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            raise Wrong("did not end within 30 s of TERM")


def until(pattern, line):
    """Runs in the fence's script in place of a line that does not end by itself."""
    with tempfile.NamedTemporaryFile() as out:
        # Read by its name: reading through `out` would move the place at which the process writes.
        text = lambda: pathlib.Path(out.name).read_text(errors="replace")
        process = subprocess.Popen(["bash", "-c", "exec " + line], stdout=out, stderr=subprocess.STDOUT)
        try:
            wait_for(lambda: process.poll() is not None or re.search(pattern, text()), f"it printed {pattern}", PATIENCE)
            if not re.search(pattern, text()):
                raise Wrong(f"ended with {process.returncode} before it printed {pattern}")
        finally:
            end(process)
            print(text())


class Document:
    """The server and the folder that the fences of one document share."""

    def __init__(self, build, path, folder):
        self.name, self.build, self.folder = os.path.relpath(path, ROOT), build, folder
        self.path = path
        self.failed, self.skipped, self.ran, self.compiled, self.before = [], [], 0, 0, []
        self.printed = None  # by the last ```sh fence; None if it was skipped
        self.lacks_program = False  # the last program to save could not be built here, so the fences that run it are skipped
        for part in ("deploy", "examples", "bench"):
            (folder / part).symlink_to(ROOT / part)
        keep = {k: v for k, v in os.environ.items() if not k.startswith(("LEASEHOLD_", "KUBE")) and k != "POD_NAME"}
        self.environment = {**keep, "HOME": str(folder), "KUBECONFIG": str(folder / "kubeconfig"), "PATH": f"{build}:{keep['PATH']}" if build else keep["PATH"],
                            **({"LD_LIBRARY_PATH": str(build / "src/library")} if build else {})}
        self.environment |= {"PYTHONUNBUFFERED": "1", "PYTHONDONTWRITEBYTECODE": "1", "PYTHONPATH": f"{ROOT / 'bindings/python/src'}:{ROOT / 'tests'}"}
        server = DevServer(build / "leasehold" if build else "leasehold", "--enable-faults", kubeconfig=folder / "kubeconfig", env=self.environment)
        self.server, self.environment["URL"] = server.process, server.url

    def run(self):
        try:
            self.check_links()
            fences = fences_of(self.name, self.path.read_text())
            give_orders(self.path, fences)
        except Wrong as wrong:
            self.failed.append(str(wrong))
            return
        for fence in fences:
            try:
                self.run_fence(fence)
            except Wrong as wrong:
                self.failed.append(f"{fence.where}: {wrong}")

    def check_links(self):
        for link in broken_links(ROOT / self.name):
            raise Wrong(f"{self.name}: links to {link}, which is not there")

    def run_fence(self, fence):
        if fence.language not in LANGUAGES:
            raise Wrong(f"nobody knows how to test {fence.language}; teach tests/docs/run.py")
        if fence.language not in ("sh", "c", "cpp", "python", "go"):
            if any(line.startswith("$ ") for line in fence.text.split("\n")):
                raise Wrong("shell lines in a fence that is not marked sh would not be run")
            if fence.language == "properties":
                self.check_file(fence)
            self.check_output(fence)
            return
        self.check_paths(fence)
        self.printed = None
        if fence.saved_as:
            self.lacks_program = False
        if fence.skip:
            self.skipped += [f"{fence.where}: {line}: {fence.skip}" for line in fence.lines()]
        elif fence.language == "sh" and self.lacks_program:
            self.skipped += [f"{fence.where}: {line}: its program was skipped" for line in fence.lines()]
        elif fence.language == "sh":
            self.run_shell(fence)
        elif fence.language in ("python", "go"):
            self.run_package(fence)
        else:
            self.compile(fence)

    def check_output(self, fence):
        if fence.checked_by:
            name, test = fence.mark, fence.checked_by
            if not (ROOT / test).is_file() or f'"{name}"' not in (ROOT / test).read_text():
                raise Wrong(f"{test} does not check the output {name}")
        if not fence.is_output or self.lacks_program:
            return
        if self.printed is None:
            raise Wrong("shows the output of a fence that did not run")
        if missing := not_printed(fence.text, self.printed, fence.varies):
            raise Wrong("\n".join(["shows lines that were not printed", *missing, "-- printed --", self.printed]))

    def check_file(self, fence):
        if not fence.check:
            raise Wrong(f"a file that nobody reads: give it a `check` that takes block.{fence.language}")
        (self.folder / f"block.{fence.language}").write_text(fence.text + "\n")
        self.script("\n".join(fence.prepare + fence.check))

    @staticmethod
    def check_paths(fence):
        """Also of lines that are skipped."""
        for path in re.findall(r"(?<![\w/.-])(?:deploy|examples|bench|docs)/[\w./-]+", fence.text):
            if not (ROOT / path).exists():
                raise Wrong(f"names {path}, which is not there")

    def run_shell(self, fence):
        script = (self.before if fence.continues else []) + fence.prepare
        for line in fence.lines():
            if line in fence.skip_lines:
                self.skipped.append(f"{fence.where}: {line}: {fence.skip_lines[line]}")
                continue
            self.ran += 1
            script.append(shlex.join([sys.executable, __file__, "--until", fence.until[line], line]) if line in fence.until else line)
        self.before = script
        self.printed = self.script("\n".join(script + fence.check))

    def script(self, text):
        """Returns the output. What the script leaves running ends with it: all of it is in one process group, that of the script."""
        with tempfile.TemporaryFile("a+") as out:
            environment = self.environment | refusing_proxy()  # many readers have a proxy
            process = subprocess.Popen(["bash", "-eu", "-c", text], cwd=self.folder, env=environment, stdin=subprocess.DEVNULL,
                                       stdout=out, stderr=subprocess.STDOUT, start_new_session=True)
            try:
                code = process.wait(2 * PATIENCE)
            except subprocess.TimeoutExpired:
                code = "a line that does not end: give it an `until`"
            finally:
                if not self.gone(process, signal.SIGTERM):
                    self.gone(process, signal.SIGKILL)
                    code = "processes that did not end within 20 s of TERM"
            out.seek(0)
            if code != 0:
                raise Wrong(f"the script ended with {code}\n{text}\n-- printed --\n{out.read()}")
            return out.read()

    @staticmethod
    def gone(process, number):
        limit = time.monotonic() + 20
        try:
            os.killpg(process.pid, number)
            while time.monotonic() < limit:
                process.poll()
                os.killpg(process.pid, 0)
                time.sleep(0.02)
        except ProcessLookupError:
            return True
        return False

    def compile(self, fence):
        self.compiled += 1
        source = self.folder / f"block{self.compiled}.{fence.language}"
        source.write_text(f'#line {int(fence.where.split(":")[1]) + 1} "{self.name}"\n{fence.text}\n')
        compiler = [os.environ.get("CC", "cc"), "-std=c11", "-D_GNU_SOURCE"] if fence.language == "c" else [os.environ.get("CXX", "c++"), "-std=c++23"]
        program = "int main(" in fence.text
        library = "leasehold-testing" if "testing.h" in fence.text else "leasehold"
        out = source.with_suffix(".out" if program else ".o")
        command = [*compiler, *WARNINGS, str(source), "-o", str(out), *self.flags("--cflags", library)]
        command += [*self.flags("--libs", library), "-pthread"] if program else ["-c", *PARTS]
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode:
            raise Wrong(f"does not compile\n{done.stderr}")
        if program:
            self.run_program(fence, out)

    def run_package(self, fence):
        """A program that uses a package of bindings/, with the library of the build."""
        go = shutil.which("go", path=os.environ["PATH"] + ":/usr/local/go/bin")
        if not self.build or fence.language == "go" and not go:
            if self.build and not may_skip(f"docs/run.py: {fence.where}", "Go is not installed"):
                raise Wrong("needs Go")
            self.skipped.append(f"{fence.where}: {'Go is not installed' if self.build else 'the installed packages do not contain it'}")
            self.lacks_program = bool(fence.saved_as)
            return
        self.compiled += 1
        folder = self.folder / f"block{self.compiled}"
        folder.mkdir()
        source = folder / f"main.{'py' if fence.language == 'python' else 'go'}"
        source.write_text(fence.text + "\n")
        if fence.language == "python":
            self.run_program(fence, sys.executable, source)
            return
        (folder / "go.mod").write_text(f"module program\n\ngo 1.27\n\nrequire leasehold.dev/leasehold v0.0.0\n\n"
                                       f"replace leasehold.dev/leasehold => {ROOT}/bindings/go\n")
        environment = {**self.environment, "PKG_CONFIG": "true", "CGO_CFLAGS": " ".join(self.flags("--cflags", "leasehold")),
                       "CGO_LDFLAGS": " ".join(self.flags("--libs", "leasehold")), "GOCACHE": str(self.build / "go-cache"), "GOTOOLCHAIN": "local",
                       "GOFLAGS": "", "GOPROXY": "off"}
        done = subprocess.run([go, "build", "-o", "program", "."], cwd=folder, env=environment, capture_output=True, text=True)
        if done.returncode:
            raise Wrong(f"does not compile\n{done.stderr}")
        self.run_program(fence, folder / "program")

    def flags(self, kind, library):
        if not self.build:
            return subprocess.run(["pkg-config", kind, library], check=True, capture_output=True, text=True).stdout.split()
        return [f"-I{ROOT / 'include'}"] if kind == "--cflags" else [f"-L{self.build / 'src/library'}", f"-l{library}"]

    def save_program(self, fence, program):
        """A compiled program writes each line at once, as it does at a terminal."""
        saved = self.folder / fence.saved_as
        saved.write_text(fence.text if fence.language == "python" else f"#!/bin/sh\nexec stdbuf -oL {shlex.quote(str(program))}")
        saved.chmod(0o755)

    def run_program(self, fence, *command):
        """To its end, or with a check as long as that takes."""
        if fence.saved_as:
            self.save_program(fence, command[-1])
            return
        process = subprocess.Popen(command, cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL)
        try:
            if fence.check:
                self.script("\n".join(fence.check))
            elif process.wait(PATIENCE):
                raise Wrong(f"the program ended with {process.returncode}")
        finally:
            end(process)


def main():
    build = pathlib.Path(sys.argv[1]).resolve() if sys.argv[1] != "--installed" else None
    paths = [pathlib.Path(name).resolve() for name in sys.argv[2:]] or [ROOT / "README.md", *sorted(ROOT.glob("docs/**/*.md"))]
    failed, ran, compiled, skipped = [], 0, 0, []
    for path in paths:
        with tempfile.TemporaryDirectory(prefix="leasehold-docs-") as folder:
            document = Document(build, path, pathlib.Path(folder))
            try:
                document.run()
            finally:
                end(document.server)
        failed, skipped = failed + document.failed, skipped + document.skipped
        ran, compiled = ran + document.ran, compiled + document.compiled
    for line in skipped:
        print(f"skipped: {line}")
    for line in failed:
        print(f"FAILED: {line}")
    print(f"docs: {ran} shell lines run, {compiled} blocks compiled, {len(skipped)} lines skipped, {len(failed)} failures")
    sys.exit(1 if failed or not ran else 0)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--until"]:
        try:
            until(*sys.argv[2:4])
        except (Wrong, TimeoutError) as wrong:
            sys.exit(f"{sys.argv[3]}: {wrong}")
    else:
        main()
