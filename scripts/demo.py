#!/usr/bin/env python3
"""make demo: three candidates on the embedded API server; see leadership pass, and never two workers.

Each candidate is `leasehold run reports -- WORKER FILE`; the worker appends a stamp (CLOCK_BOOTTIME, its pid) every few
milliseconds. Everything shown is computed from these stamps. Ends with 1 on any overlap or a stage that did not happen.
"""
import argparse
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

from demo_picture import Picture, Row, Span
from support.overlap import Stamps, boottime, overlap
from support.process import kill_at_one_blow, signal_all, tree_of, wait_for
from support.server import DevServer

NAMES = ("a", "b", "c")
LEASE, DEADLINE, RETRY = 5.0, 3.0, 0.5
# Stamps in a ConfigMap are whole seconds, so its periods are at least one.
SETTINGS = {lock: ["--lease-duration", "5s", "--renew-deadline", "3s", "--retry-period", retry] for lock, retry in (("lease", "500ms"), ("configmap", "1s"))}
PATIENCE = 30.0  # seconds until a stage counts as failed; far above what any should take
TRIES = 5
COLUMNS = 96
CALM = 1.5  # seconds of undisturbed work between two stages
# The stages that the picture shows: the event, and what follows from it.
PICTURED = {
    "planned handover": ("The leader is asked to exit", "It releases the lease."),
    "leader killed": ("All its processes are killed", "The standbys wait until the lease expires."),
    "leader frozen": ("All its processes are frozen", "The kernel kills the worker in time."),
    "short outage": ("The API server is down for 1 s", "The leader retries, and works on."),
    "long outage": ("The API server is down for 6 s", "The worker stops before the lease expires."),
    "server hangs": ("The API server hangs for 6 s", "The worker stops before the lease expires."),
}


class Demo:
    def __init__(self, options, folder):
        self.options, self.folder = options, folder
        self.stamps = {name: Stamps(folder / f"{name}.stamps") for name in NAMES}
        self.runs = {}
        self.stages = []  # (name, at, measured sentence)
        self.outages = []  # (from, until) of the API server
        self.failures = []
        self.dev = None

    # ---- processes ----

    def start_dev(self):
        self.kubeconfig = self.folder / "kubeconfig"
        log = open(self.folder / "dev.log", "w")
        self.server = DevServer(self.options.leasehold, "--enable-faults", kubeconfig=self.kubeconfig, stderr=log)
        self.dev = self.server.process

    def start(self, name):
        log = open(self.folder / f"{name}.log", "a")
        self.runs[name] = subprocess.Popen(
            [self.options.leasehold, "run", "reports", "--identity", name, "--kubeconfig", str(self.kubeconfig),
             "--lock", self.options.lock, *SETTINGS[self.options.lock], "--events", str(self.folder / f"{name}.events"), "-o", "json",
             "--", self.options.worker, str(self.stamps[name].path)],
            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def restart_server(self, down):
        now = boottime()
        self.server.fault(action="restart", ms=int(down * 1000))
        self.outages.append((now, now + down))

    def stop_everything(self):
        for process in [*self.runs.values(), self.dev]:
            if process and process.poll() is None:
                signal_all(tree_of(process.pid), signal.SIGCONT)
                process.terminate()
        for process in [*self.runs.values(), self.dev]:
            if process:
                try:
                    process.wait(15)
                except subprocess.TimeoutExpired:
                    signal_all(tree_of(process.pid), signal.SIGKILL)

    # ---- what the stamps say ----

    def read(self):
        for stamps in self.stamps.values():
            stamps.read()

    def stretches(self):
        return sorted((s[1], s[2], name, s[3]) for name, stamps in self.stamps.items() for s in stamps.stretches)

    def working(self, fresh=0.3):
        """The candidate whose worker has just stamped, or None."""
        self.read()
        now = boottime()
        for start, last, name, _ in reversed(self.stretches()):
            if now - last < fresh:
                return name
        return None

    def wait_worker(self, since, other_than=None):
        def found():
            self.read()
            for start, _, name, _ in self.stretches():
                if start > since and name != other_than:
                    return name, start
            return None
        return wait_for(found, "the next worker", PATIENCE)

    def last_stamp_before(self, at):
        return max((last for _, last, _, _ in self.stretches() if last < at), default=None)

    # ---- stages ----

    def stage(self, title, action):
        self.read()
        at = boottime()
        before = ""
        if sys.stdout.isatty():
            print(f"  {title} …", end="", flush=True)
            before = "\r"
        try:
            sentence = action(at)
            print(f"{before}  {title}: {sentence}", flush=True)
        except (TimeoutError, RuntimeError, OSError) as error:
            sentence = f"FAILED: {error}"
            self.failures.append(f"{title}: {error}")
            print(f"{before}  {title}: {sentence}", flush=True)
        self.stages.append((title, at, sentence))
        time.sleep(max(CALM, at + self.options.stage_seconds - boottime()))

    def handed_over(self, at, other_than=None):
        name, start = self.wait_worker(at, other_than)
        self.read()
        gap = start - self.last_stamp_before(start)
        return f"{name} works, {gap * 1000:.0f} ms after the previous worker"

    def election(self, at):
        for name in NAMES:
            self.start(name)
        name, start = self.wait_worker(0)
        return f"{name} works, {(start - at) * 1000:.0f} ms after three candidates were started"

    def leader(self):
        return wait_for(self.working, "a working leader", PATIENCE)

    def release(self, at):
        leader = self.leader()
        self.runs[leader].terminate()
        sentence = self.handed_over(at, leader)
        self.runs[leader].wait(PATIENCE)
        self.start(leader)
        return sentence

    def crash(self, at):
        leader = self.leader()
        # Killed one after the other, the ones left would clean up and release, as they should, but as no crash does.
        kill_at_one_blow(self.runs[leader].pid)
        sentence = self.handed_over(at, leader)
        self.runs[leader].wait(PATIENCE)
        self.start(leader)
        return sentence

    def freeze(self, at):
        leader = self.leader()
        pids = tree_of(self.runs[leader].pid)
        signal_all(pids, signal.SIGSTOP)
        sentence = self.handed_over(at, leader)
        left = at + LEASE + 2.0 - boottime()
        if left > 0:
            time.sleep(left)
        signal_all(pids, signal.SIGCONT)
        if self.runs[leader].poll() is not None:
            self.start(leader)
        return sentence + f"; {leader} was thawed after {boottime() - at:.1f} s and found its worker dead"

    def short_outage(self, at):
        """A stall of the machine adds to the outage, and both together can end the term. So there are several tries."""
        for lost in range(TRIES):
            leader = self.leader()
            workers = len(self.stretches())
            self.restart_server(1.0)
            time.sleep(1.0 + DEADLINE)
            self.read()
            if len(self.stretches()) == workers and self.leader() == leader:
                return f"the API server was away for 1 s, {leader} worked on" + (f" (in try {lost + 1}; is the machine busy?)" if lost else "")
        raise RuntimeError(f"the leader lost the lease in each of {TRIES} outages of 1 s")

    def long_outage(self, at):
        self.leader()
        down = LEASE + 1.0
        self.restart_server(down)
        name, start = self.wait_worker(at)
        return f"the API server was away for {down:.0f} s, work stopped in time; {name} works {(start - at - down) * 1000:.0f} ms after its return"

    def hang(self, at):
        self.leader()
        self.dev.send_signal(signal.SIGSTOP)
        down = LEASE + 1.0
        time.sleep(down)
        self.read()
        stopped = self.working() is None
        self.dev.send_signal(signal.SIGCONT)
        back = boottime()
        self.outages.append((at, back))
        if not stopped:
            raise RuntimeError("a worker was still at work after the lease")
        name, start = self.wait_worker(back - 0.05)
        return f"the API server did not answer for {down:.0f} s, work stopped in time; {name} works {(start - back) * 1000:.0f} ms after it answered again"

    def run(self):
        print(f"Three candidates, one job, lease {LEASE:.0f} s, renew deadline {DEADLINE:.0f} s ({self.options.lock} lock)\n")
        self.start_dev()
        self.began = boottime()
        for title, action in (("election", self.election), ("planned handover", self.release), ("leader killed", self.crash),
                              ("leader frozen", self.freeze), ("short outage", self.short_outage),
                              ("long outage", self.long_outage), ("server hangs", self.hang)):
            self.stage(title, action)
        self.ended = boottime()
        self.stop_everything()
        self.read()

    # ---- results ----

    def timeline(self):
        scale = COLUMNS / (self.ended - self.began)
        column = lambda at: min(COLUMNS - 1, max(0, int((at - self.began) * scale)))
        for name in NAMES:
            row = ["·"] * COLUMNS
            for start, last, owner, _ in self.stretches():
                if owner == name:
                    for i in range(column(start), column(last) + 1):
                        row[i] = "█"
            print(f"  {name} {''.join(row)}")
        marks = [" "] * COLUMNS
        for number, (_, at, _) in enumerate(self.stages, 1):
            marks[column(at)] = str(number)
        print(f"    {''.join(marks)}")
        print("    " + "  ".join(f"{number} {title}" for number, (title, _, _) in enumerate(self.stages, 1)))

    def row(self, title, at, until):
        """What happened around the event of one stage."""
        def shown(start, end, name=""):
            return [Span(max(start - at, -CALM), min(end, until) - at, name)] if end > at - CALM and start < until else []

        workers = [span for start, last, name, _ in self.stretches() for span in shown(start, last, name)]
        outages = [span for start, end in self.outages if start >= at for span in shown(start, end)]
        return Row(*PICTURED[title], until - at, workers, outages)

    def svg(self, path, both):
        ends = [at for _, at, _ in self.stages[1:]] + [self.ended]
        rows = [self.row(title, at, until) for (title, at, _), until in zip(self.stages, ends) if title in PICTURED]
        headline = f"What each event costs, with a lease of {LEASE:.0f} s. Time with two workers: {both * 1000:g} ms"
        if self.failures:
            headline += f". Failed stages: {len(self.failures)}"
        pathlib.Path(path).write_text(Picture(NAMES, CALM, rows).svg(headline))


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--leasehold", required=True)
    parser.add_argument("--worker", required=True)
    parser.add_argument("--lock", default="lease", choices=sorted(SETTINGS))
    parser.add_argument("--svg")
    parser.add_argument("--stage-seconds", type=float, default=0, help="least duration of a stage; docs/pictures/demo.svg was made with 15")
    parser.add_argument("--keep", help="folder for the logs and stamps, kept")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="leasehold-demo-") as scratch:
        folder = pathlib.Path(options.keep or scratch)
        folder.mkdir(parents=True, exist_ok=True)
        demo = Demo(options, folder)
        try:
            demo.run()
        finally:
            demo.stop_everything()
        print()
        demo.timeline()
        both = overlap(demo.stretches())
        print(f"\n  workers: {len(demo.stretches())}, overlap of workers: {both * 1000:.3f} ms")
        if options.svg:
            demo.svg(options.svg, both)
            print(f"  picture: {options.svg}")
        for failure in demo.failures:
            print(f"  failed: {failure}")
        return 1 if both > 0 or demo.failures else 0


if __name__ == "__main__":
    sys.exit(main())
