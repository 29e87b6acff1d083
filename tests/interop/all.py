#!/usr/bin/env python3
"""The tests beside real peers, several files at a time, since most of them wait for leases. `make interop` runs it.

    tests/python tests/interop/all.py BUILD [--only NAME,...] [--jobs N]

What a file says is printed whole when it ends. Then a table, and `N passed, N failed`, summed over all.
"""
import argparse
import collections
import os
import re
import resource
import shlex
import signal
import subprocess
import sys
import tempfile
import time

from interop.realserver import REPOSITORY, programs
from support.process import die_with_parent

File = collections.namedtuple("File", "name command")


def files(build, peers):
    """In the order in which they begin: the longest first."""
    ours = f"--leasehold {build}/leasehold"
    work = f"{ours} --stamper {build}/stamper"
    return [File(*line) for line in (
        ("mixed_fleets", f"python3 tests/interop/mixed_fleets.py --short {work}"),
        ("camel_control", f"python3 tests/interop/camel_control.py --build {build}"),
        ("camel_lock", f"python3 tests/interop/camel_lock.py {build} --real"),
        ("outages", f"python3 tests/interop/outages.py {work}"),
        ("pauses", f"python3 tests/interop/pauses.py {work}"),
        ("copies", f"env TEST_BUILD={build} tests/pytest tests/e2e/copies.py --real"),
        ("dev_clients", f"python3 tests/interop/dev_clients.py {ours}"),
        ("strange_hands", f"python3 tests/interop/strange_hands.py {work}"),
        ("stages", f"python3 tests/interop/stages.py {work}"),
        ("kubectl", f"python3 tests/interop/kubectl.py {ours}"),
        ("stay_wrapped", f"env TEST_BUILD={build} tests/pytest tests/interop/stay_wrapped.py"),
        ("credentials", f"python3 tests/interop/credentials.py {work}"),
        ("rights", f"python3 tests/interop/rights.py {work}"),
        ("releases", f"python3 tests/interop/releases.py {work}"),
        ("configmap", f"python3 tests/interop/configmap.py {work}"),
        ("members", f"python3 tests/interop/members.py {ours}"),
        ("bindings", f"env TEST_BUILD={build} tests/pytest tests/e2e/bindings.py::Go tests/e2e/bindings.py::GoCopied --skip-status=77"),
        ("same_answers", f"python3 tests/interop/same_answers.py {ours}"),
        ("same_writes", f"python3 tests/interop/same_writes.py {ours}"),
        ("same_authors", f"python3 tests/interop/same_authors.py {ours}"),
        ("fencing", f"python3 tests/interop/fencing.py {ours}"),
        ("doctor", f"python3 tests/interop/doctor.py {ours}"),
        ("prometheus", f"python3 tests/interop/prometheus.py {ours}"),
        ("inject", f"env TEST_BUILD={build} tests/pytest tests/interop/inject.py"),
        ("manifests", "python3 tests/interop/manifests.py"),
        ("kubeconfig_written", f"python3 tests/interop/kubeconfig_written.py {ours} --kubectl {peers}/kubectl"),
        ("kubeconfig_flags", f"python3 tests/interop/kubeconfig_flags.py {ours} --kubectl {peers}/kubectl"),
        ("kubeconfig", f"python3 tests/interop/kubeconfig.py --view {build}/kubeconfig_view --kubectl {peers}/kubectl"),
        ("static", "python3 tests/packaging/static.py build/static/leasehold"),
    )]


def counted(text):
    """How many tests passed and failed, by the last line that says so, ours, pytest's or unittest's; (0, 0) where none does."""
    ours = re.findall(r"^(\d+) passed, (\d+) failed$", text, re.M)
    if ours:
        return tuple(map(int, ours[-1]))
    summary = re.findall(r"^=+ (\d+ .*) in [\d.]+s.* =+$", text, re.M)
    if summary:
        number = {word: int(count) for count, word in re.findall(r"(\d+) (passed|failed|error)", summary[-1])}
        return number.get("passed", 0), number.get("failed", 0) + number.get("error", 0)
    ran = re.findall(r"^Ran (\d+) tests? in .*\n\n(.*)", text, re.M)
    if not ran:
        return 0, 0
    number = {word: int(count) for word, count in re.findall(r"(\w+)=(\d+)", ran[-1][1])}
    failed = number.get("failures", 0) + number.get("errors", 0)
    return max(0, int(ran[-1][0]) - failed - number.get("skipped", 0)), failed


def cpu_of_ended():
    """Seconds, of all children that were waited for, with theirs."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Run:
    """A file under way."""

    def __init__(self, file):
        self.name, self.began = file.name, time.monotonic()
        self.output = tempfile.TemporaryFile()
        self.process = subprocess.Popen(shlex.split(file.command), cwd=REPOSITORY, stdin=subprocess.DEVNULL, stdout=self.output, stderr=subprocess.STDOUT,
                                        env={**os.environ, "PYTHONUNBUFFERED": "1"}, preexec_fn=die_with_parent)

    def ended(self):
        before = cpu_of_ended()
        if self.process.poll() is None:
            return False
        self.cpu = cpu_of_ended() - before
        return True

    def finish(self):
        """Says what it said."""
        self.seconds = time.monotonic() - self.began
        self.output.seek(0)
        text = self.output.read().decode(errors="replace")
        self.output.close()
        self.passed, self.failed = counted(text)
        # An end that is not good counts, whatever was said before it.
        self.failed = max(self.failed, int(self.process.returncode != 0))
        print(f"\n==== {self.name} ====\n{text.rstrip()}", flush=True)


def run(chosen, jobs):
    """Gives them in the order in which they ended."""
    waiting, running, done = list(chosen), [], []
    try:
        while waiting or running:
            while waiting and len(running) < jobs:
                running.append(Run(waiting.pop(0)))
            time.sleep(0.1)
            for one in filter(Run.ended, list(running)):
                running.remove(one)
                one.finish()
                done.append(one)
    finally:
        for one in running:
            one.process.terminate()
        for one in running:
            one.process.wait()
    return done


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", help="folder of leasehold, stamper and examples/")
    parser.add_argument("--only", metavar="NAME,...", default="", help="of the files")
    parser.add_argument("--jobs", type=int, default=3, metavar="N", help="how many at a time (%(default)s)")
    options = parser.parse_args()
    known = {file.name: file for file in files(options.build, programs())}
    chosen = [name for name in options.only.split(",") if name] or list(known)
    for name in chosen:
        if name not in known:
            parser.error(f"--only names '{name}', which is no file; there are {', '.join(known)}")
    signal.signal(signal.SIGTERM, lambda *unused: sys.exit(1))
    began = time.monotonic()
    done = run([known[name] for name in chosen], options.jobs)
    print(f"\n{'':16} {'seconds':>7} {'of CPU':>7} {'passed':>6} {'failed':>6}")
    for one in done:
        print(f"{one.name:16} {one.seconds:7.0f} {one.cpu:7.0f} {one.passed:6} {one.failed:6}")
    failed = sum(one.failed for one in done)
    print(f"{time.monotonic() - began:.0f} s, {options.jobs} at a time\n{sum(one.passed for one in done)} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
