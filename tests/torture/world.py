"""The world that the torture happens in: an API server, candidates whose workers stamp, and what can be seen of them.

Each candidate is of a kind of kinds.py.

Not here: faults (faults.py), rounds and the table (run.py).
"""
import collections
import http.client
import os
import pathlib
import random
import secrets
import signal
import subprocess
import time

import torture.kinds
from support.overlap import Stamps, boottime, overlap, overlapping
from support.process import processes, signal_all, stat_of, wait_for
from support.server import DevServer

REPOSITORY = torture.kinds.REPOSITORY
NAMES = ("a", "b", "c", "d")
NEW_POD = "new"  # a fifth candidate, during a fault of deploy.py
PARTS = ("P", "keeper", "elector", "worker")
GROUP = "reports"  # the group that deploy/rbac.yaml grants
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
PATIENCE_S = 90.0  # for the next leader, after the faults: the longest pause before a restart is 16 s
LEFTOVER_S = 20.0  # for the last processes of a run that has ended
LOOKS = 20  # in a row that find nobody
STEADY_S = 1.0  # so long must one worker have stamped to count as a leader at work
MARK = "TORTURE_RUN"
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("LEASEHOLD_", "KUBE", "POD_"))}
# Stamps in a ConfigMap are whole seconds, so its periods are at least one.
LEASE_S = {"lease": 3.0, "configmap": 5.0}
SETTINGS = {"lease": ("--lease-duration", "3s", "--renew-deadline", "1500ms", "--retry-period", "500ms"),
            "configmap": ("--lease-duration", "5s", "--renew-deadline", "3s", "--retry-period", "1s")}

# What the candidates that change their kind may have instead.
SLOWER = {"lease": ("--lease-duration", "5s", "--renew-deadline", "3s", "--retry-period", "1s"),
          "configmap": ("--lease-duration", "8s", "--renew-deadline", "5s", "--retry-period", "1s")}

# Beside these runs `leasehold release`, which outlives them. The lease of the others must expire.
RELEASED = ("b", "d")

# How a candidate is started, when not plainly: words before the command, resource limits, descriptors closed, files for the output.
Start = collections.namedtuple("Start", "before limits closed events status output environment", defaults=((), (), (), None, None, None, {}))


class Failure(Exception):
    """What must not happen; one sentence."""


def mark_of(pid):
    """The mark in the environment that a process was started with, or None."""
    try:
        data = pathlib.Path("/proc", str(pid), "environ").read_bytes()
    except OSError:
        return None
    return next((e.split(b"=", 1)[1].decode() for e in data.split(b"\0") if e.startswith(MARK.encode() + b"=")), None)


class Dev(DevServer):
    """`leasehold dev --enable-faults`."""
    rules = True

    def __init__(self, leasehold, folder, net=None):
        """`net`: the network of net.py that it shall live in; without, on loopback."""
        self.path, self.ask = folder / "kubeconfig", net.ask if net else lambda function: function()
        before, arguments = (net.enter("server"), ("--listen", net.listen())) if net else ((), ())
        with open(folder / "dev.log", "w") as log:
            super().__init__(leasehold, "--enable-faults", *arguments, kubeconfig=self.path, before=before, stderr=log)

    def rule(self, **rule):
        self.ask(lambda: self.fault(**rule))

    def create_lease(self, lease):
        self.ask(lambda: self.request("POST", LEASES, lease))

    def lease(self, name):
        return self.ask(lambda: self.request("GET", f"{LEASES}/{name}"))

    def connect(self):
        """An open connection, and the headers that a request needs."""
        connection = http.client.HTTPConnection(self.url.removeprefix("http://"), timeout=PATIENCE_S)
        self.ask(connection.connect)
        return connection, {}

    def no_rules(self):
        self.ask(lambda: self.request("DELETE", "/leasehold/faults"))

    def answers(self):
        try:
            self.ask(lambda: self.request("GET", "/leasehold/faults"))
            return True
        except OSError:
            return False

    def outage(self, seconds):
        """Returns when the server is back, since the next fault may need it."""
        self.rule(action="restart", ms=int(seconds * 1000))
        time.sleep(seconds)
        wait_for(self.answers, "leasehold dev to return", PATIENCE_S)

    def hang(self, seconds):
        self.process.send_signal(signal.SIGSTOP)
        try:
            time.sleep(seconds)
        finally:
            self.process.send_signal(signal.SIGCONT)


class KubeApiserver:
    """A real kube-apiserver with etcd, as tests/interop/realserver.py starts it."""
    rules = False

    def __init__(self, net=None):
        """`net`: as for Dev."""
        from interop import realserver
        self.server = realserver.RealServer(address=net.address if net else "127.0.0.1")
        self.server.flags = [f"--advertise-address={self.server.address}"]  # otherwise it needs a default route
        self.at_home = net.resident() if net else None
        self.do(self.server.__enter__)
        self.path = self.server.kubeconfig()

    def do(self, function):
        """Where the server lives."""
        return self.at_home.submit(function).result() if self.at_home else function()

    def create_lease(self, lease):
        self.do(lambda: self.server.request("POST", LEASES, lease))

    def lease(self, name):
        return self.do(lambda: self.server.request("GET", f"{LEASES}/{name}"))

    def connect(self):
        connection = self.server.connect(PATIENCE_S)
        self.do(connection.connect)
        return connection, self.server.headers()

    def outage(self, seconds):
        self.server.kill()
        time.sleep(seconds)
        self.do(self.server.start)

    def hang(self, seconds):
        self.server.freeze()
        try:
            time.sleep(seconds)
        finally:
            self.server.thaw()

    def close(self):
        self.server.close()
        if self.at_home:
            self.at_home.shutdown()


class World:
    def __init__(self, options, folder, net=None, net_why=None):
        self.net, self.net_why = net, net_why
        self.options, self.folder, self.token = options, folder, secrets.token_hex(8)
        self.lease_s = LEASE_S[options.lock]
        self.stamps = {name: Stamps(folder / f"{name}.stamps") for name in (*NAMES, NEW_POD)}
        self.excused = []  # [(a name of limits.py, seconds with two workers)]
        self.runs, self.marks, self.starts, self.releasers = {}, {}, 0, {}
        self.tools = torture.kinds.Tools(pathlib.Path(options.leasehold).resolve(), pathlib.Path(options.worker).resolve(), pathlib.Path(options.source).resolve())
        self.draw, self.bag, self.kinds, self.played = random.Random(options.seed), [], {}, collections.defaultdict(list)  # name -> [(when, kind)]
        self.kinds_why = {kind: why for kind in options.kinds if (why := self.why_not(torture.kinds.KINDS[kind]))}
        self.plain = {name: Start(before=net.enter(name) if net else ()) for name in NAMES}  # how each is started when no fault says otherwise
        # What resources.py has made of this machine, and why not.
        self.out = self.disk_why = self.memory = self.memory_why = self.wall = None
        self.server = KubeApiserver(net) if options.server == "real" else Dev(options.leasehold, folder, net)
        self.outlive, self.outages = (), []  # [(seconds, whether only that happened to a leader with heirs, for how long one worker lived)]
        self.is_calm = True  # no other fault is on when one begins
        if options.outlive:
            self.prepare_outlive()

    def prepare_outlive(self):
        """With a key file nobody creates the lock."""
        self.outlive = ("--outlive", f"{self.options.outlive}s")
        if self.options.key_file == "no":
            return
        key = self.folder / "key"
        key.write_text(self.token)
        self.outlive += ("--outlive-key-file", key)
        self.server.create_lease({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": GROUP}, "spec": {}})

    # ---- candidates ----

    def why_not(self, kind):
        return "needs a Lease as lock" if kind.only_lease and self.options.lock != "lease" else kind.why_not(self.tools)

    def next_kind(self, name, how):
        """Each as often as the others, in any order. One that starts in a strange way is a `leasehold run`."""
        if name in torture.kinds.ALWAYS or how:
            return torture.kinds.ALWAYS.get(name, "run")
        if not self.bag:
            self.bag = [kind for kind in self.options.kinds if kind not in self.kinds_why]
            self.draw.shuffle(self.bag)
        return self.bag.pop() if self.bag else "run"

    def stand(self, name, how):
        durations = SETTINGS if name in torture.kinds.ALWAYS else self.draw.choice((SETTINGS, SLOWER))
        # As in a roll-out that turns it on or off.
        outlive = self.outlive if self.outlive and (name in torture.kinds.ALWAYS or self.draw.random() < 0.8) else ()
        settings = ("--identity", name, "--kubeconfig", self.server.path, "--lock", self.options.lock, *durations[self.options.lock], *outlive,
                    *(("--local-lock", self.folder / f"{name}.lock") if name in RELEASED else ()))
        outputs = ("--events", how.events or self.folder / f"{name}.events", "--status-file", how.status or self.folder / f"{name}.status", "-o", "json")
        return torture.kinds.Stand(self.stamps[name].path, GROUP, tuple(map(str, settings)), tuple(map(str, outputs)))

    def start_releaser(self, name):
        """In another container of the same Pod, so to say."""
        command = (*self.plain[name].before, self.options.leasehold, "release", GROUP, "--keep-running", "--kubeconfig", self.server.path, "--lock",
                   self.options.lock, "--local-lock", self.folder / f"{name}.lock", "--children-hold-lock")
        with open(self.folder / f"{name}.release", "a") as log:
            self.releasers[name] = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                    env={**ENVIRONMENT, **self.plain[name].environment, MARK: f"{self.token}-release-{name}"})

    def start(self, name, how=None):
        if name in RELEASED and name not in self.releasers:
            self.start_releaser(name)
        kind = self.kinds[name] = self.next_kind(name, how)
        self.played[name].append((boottime(), kind))
        how = how or self.plain[name]
        if how.events is None and self.out:
            how = how._replace(events=self.out / f"{name}.events")
        if how.status is None and self.out:
            how = how._replace(status=self.out / f"{name}.status")
        self.starts += 1
        self.marks[name] = f"{self.token}-{name}-{self.starts}"
        stand = self.stand(name, how)
        command = [*how.before, *torture.kinds.KINDS[kind].command(self.tools, stand)]
        settings = {} if "--kubeconfig" in command else torture.kinds.environment_of(self.tools, stand)

        def prepare():  # in the child, before exec
            import resource
            for limit, value in how.limits:
                resource.setrlimit(limit, (value, value))
            for fd in how.closed:
                os.close(fd)

        with open(how.output or self.folder / f"{name}.log", "a") as log:
            self.runs[name] = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=prepare,
                                               env={**ENVIRONMENT, **settings, **how.environment, MARK: self.marks[name]})

    def end(self, name):
        """Asks it to go and waits; a candidate that does not go is a failure."""
        signal_all(self.marked(self.marks[name]), signal.SIGCONT)  # another fault may have stopped it
        self.runs[name].terminate()
        try:
            self.runs[name].wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            raise Failure(f"{name} did not end {PATIENCE_S:.0f} s after TERM") from None

    def restart(self, name, how=None):
        if self.runs[name].poll() is None:
            self.end(name)
        self.await_nobody(name)
        self.start(name, how)

    def resign(self, target=None):
        """Asks the leader to hand over, to anybody or to the target. It may fail, as the server may be away."""
        command = (*(self.net.enter("server") if self.net else ()), self.options.leasehold, *(("transfer", "--to", target) if target else ("resign",)), GROUP, "--kubeconfig", self.server.path, "--lock",
                   self.options.lock, "--timeout", "5s")
        subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, capture_output=True, env={**ENVIRONMENT, MARK: f"{self.token}-resign"})

    def kill_container(self, name):
        """All processes of a candidate at once, so that none of them can act on the death of another."""
        killed = []
        while left := [pid for pid in self.marked(self.marks[name]) if pid not in killed]:
            signal_all(left, signal.SIGSTOP)
            killed += left
        signal_all(reversed(killed), signal.SIGKILL)
        self.runs[name].wait()

    def tree(self, name):
        """The living processes of a candidate by their part: P, keeper, elector, worker. Beside a sidecar, P is the Pod."""
        if torture.kinds.KINDS[self.kinds[name]].is_one_process:
            return dict.fromkeys(PARTS, self.runs[name].pid) if self.runs[name].poll() is None else {}
        parts = {"keeper": "keeper", "elector": "elector", "leasehold": "elector", "python3": "worker", pathlib.Path(self.options.worker).name[:15]: "worker"}
        found = {}
        for pid in self.marked(self.marks[name]):
            stat = stat_of(pid)
            if stat:
                found["P" if pid == self.runs[name].pid else parts.get(stat.name, stat.name)] = pid
        return found

    def long_lived(self):
        """(part, name, pid) of what is to live for months: the server and our own, not the workers."""
        one = {name: torture.kinds.KINDS[self.kinds[name]].is_one_process for name in NAMES}
        ours = [(self.kinds[name] if one[name] else part, name, pid) for name in NAMES for part, pid in self.tree(name).items()
                if part == "P" or (part in ("keeper", "elector") and not one[name])]
        ours += [("releaser", name, releaser.pid) for name, releaser in self.releasers.items()]
        return ours + ([("server", "dev", self.server.process.pid)] if self.server.rules else [])

    def marked(self, mark):
        """Living processes whose mark begins so."""
        return [pid for pid, stat in processes() if stat.state not in "ZX" and (mark_of(pid) or "").startswith(mark)]

    def await_nobody(self, name):
        """After its end, nothing of a run is left."""
        mark = self.marks[name]
        try:
            wait_for(lambda: not self.marked(mark), "nobody", LEFTOVER_S)
        except TimeoutError:
            left = ", ".join(f"{pid} ({stat_of(pid).name if stat_of(pid) else 'gone'})" for pid in self.marked(mark))
            signal_all(self.marked(mark), signal.SIGKILL)
            raise Failure(f"{name} has ended, but {LEFTOVER_S:.0f} s later some of its processes live: {left}") from None

    # ---- what the stamps say ----

    def stretches(self):
        for stamps in self.stamps.values():
            stamps.read()
        return sorted((s[1], s[2], name, s[0]) for name, stamps in self.stamps.items() for s in stamps.stretches)

    def overlap(self):
        """Seconds with two workers that no limit excuses, exact to the nanosecond as the stamps are."""
        return round(overlap(self.stretches()) - sum(seconds for _, seconds in self.excused), 9)

    def who_overlapped(self):
        """The last two workers that lived at once, with the kinds that their candidates had."""
        both = overlapping(self.stretches())
        return " and ".join(f"{name} ({self.kind_at(name, first)})" for first, _, name, _ in both[-1]) if both else "nobody"

    def kind_at(self, name, moment):
        return [kind for begin, kind in self.played[name] if begin <= moment][-1]

    def leader(self):
        """Who stamped last; before anybody did, the first."""
        stretches = [s for s in self.stretches() if s[2] in NAMES]
        return max(stretches, key=lambda s: s[1])[2] if stretches else NAMES[0]

    def recover(self):
        """After the faults: candidates that have ended are started again; waits for a worker that goes on working. Seconds and name."""
        healed = boottime()
        for name, releaser in self.releasers.items():
            if releaser.poll() is not None:
                raise Failure(f"the releaser of {name} has ended with {releaser.returncode}")
        self.revive()

        def working():
            for first, last, name, _ in reversed(self.stretches()):
                begun = max(first, healed)
                if last - begun >= STEADY_S and boottime() - last < STEADY_S:
                    return begun - healed, name
            return None
        # If the leader and its heirs have ended, the others wait for the long lease.
        return wait_for(working, "a leader at work after the faults had ended", PATIENCE_S + 1.1 * self.options.outlive)

    def revive(self):
        """Starts candidates that have ended."""
        # A tree that was stopped while a part of it was killed ends only when it goes on.
        signal_all(self.marked(self.token), signal.SIGCONT)
        for name in NAMES:
            if self.runs[name].poll() is not None:
                self.await_nobody(name)
                self.start(name)

    # ---- end ----

    def stop(self):
        """Orderly; then nobody may be left. What is left is killed, and is a failure."""
        for run in self.runs.values():
            if run.poll() is None:
                run.terminate()
        for name, run in self.runs.items():
            try:
                run.wait(PATIENCE_S)
            except subprocess.TimeoutExpired:
                raise Failure(f"{name} did not end {PATIENCE_S:.0f} s after TERM") from None
        for name in self.runs:
            self.await_nobody(name)
        for name, releaser in self.releasers.items():
            releaser.terminate()
            if releaser.wait(PATIENCE_S):
                raise Failure(f"the releaser of {name} has ended with {releaser.returncode}")

    def close(self):
        """Whatever happened: nobody of ours outlives the torture."""
        looks = 0
        while looks < LOOKS:  # work that passes from process to process can escape one look, but not many
            left = self.marked(self.token)
            signal_all(left, signal.SIGKILL)
            looks = 0 if left else looks + 1
        for run in (*self.runs.values(), *self.releasers.values()):
            run.wait()
        self.server.close()
        if self.memory:
            wait_for(lambda: not (self.memory[0] / "cgroup.procs").read_text(), "an empty cgroup", LEFTOVER_S)
            self.memory[0].rmdir()
        if self.out:
            subprocess.run(["umount", self.out], check=True)
