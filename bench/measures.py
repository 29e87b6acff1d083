"""How long nobody works, and for how long two do: each function makes leaders suffer and gives {measure: {kind: [milliseconds]}}.

Ours and client-go suffer together or in turns, in an order and at moments that chance decides; the slower electors apart, in fewer rounds,
where their starting would be felt. All numbers come from the workers' stamps. What an election costs is in costs.py.
"""
import http.client
import json
import os
import random
import signal
import ssl
import time
from operator import methodcaller

from fleet import PATIENCE_S, SLOW, Camel, ClientGo, Fleet, Ours, OursCold, OursDefault, OursOld, OursStatic, OursWarm, Standing, strike
from interop.realserver import RESTRICTED
from interop.stages_world import SECOND, boot_ns
from support.process import wait_for
from support.proxy import LOSE_BOTH, LOSE_FROM_NEXT_REQUEST, PASS, Proxy

PAIR = (Ours, ClientGo)
SHORT = (5, 3, 1)
RETRY_S = 2.2  # a retry period and its jitter: no phase is left out
GOES_ON_S = 5  # work from before an outage that is still there so long after it
STOPS_WITHIN_S = 15  # what still works then, beside another, counts so much


def gather(pairs, kinds=(OursDefault, Ours, OursOld, OursStatic, ClientGo, *SLOW)):
    """[(kind, ns)] as {kind: [ms]}, always in the same order."""
    found = {kind: [round(ns / 1e6, 3) for one, ns in pairs if one is kind] for kind in kinds}
    return {kind.kind: values for kind, values in found.items() if values}


class Put:
    """A PUT of a Lease of the usual size, over one connection that is kept, as an elector has it."""

    def __init__(self, server, name):
        self.path = server.lease_path(name)
        context = ssl.create_default_context(cafile=server.folder / "ca.crt")
        self.connection = http.client.HTTPSConnection("127.0.0.1", server.port, timeout=10, context=context)
        self.headers = {"Authorization": f"Bearer {server.tokens[RESTRICTED]}", "Content-Type": "application/json"}
        self.lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": name},
                      "spec": {"holderIdentity": "put", "leaseDurationSeconds": 15, "leaseTransitions": 0}}
        self.lease = self.send("POST", server.lease_path())

    def send(self, method, path):
        self.connection.request(method, path, json.dumps(self.lease), self.headers)
        answer = self.connection.getresponse()
        text = answer.read()
        if answer.status >= 300:
            raise RuntimeError(text)
        return json.loads(text)

    def round_trip(self):
        self.lease["spec"]["leaseTransitions"] += 1
        began = boot_ns()
        self.lease = self.send("PUT", self.path)
        return round((boot_ns() - began) / 1e6, 3)


def handovers(bench, name, rounds):
    """From TERM at the leader to the next worker's first stamp, in turns, as [(kind, ns)]. Before each some PUTs: one over a connection that was
    idle, as the elector's is, the others back to back."""
    asked, put = [], Put(bench.server, f"put-{name}")
    idle, busy = [], []
    with Standing(bench, name, [*bench.defaults, *PAIR]) as fleets:
        for _ in range(rounds):
            for fleet in random.sample(fleets, len(fleets)):
                time.sleep(0.5)  # the one that was added last has started
                idle.append(put.round_trip())
                busy += [put.round_trip() for _ in range(3)]
                for blow in strike([fleet], methodcaller("terminate"), RETRY_S):
                    asked.append((fleet.kind, blow.next - blow.at))
                    fleet.replace(blow.leader)
    return asked, idle, busy


def handover(bench, rounds):
    """As above, and the slower electors."""
    asked, idle, busy = handovers(bench, "handover", rounds)
    with Standing(bench, "handover-slow", SLOW) as fleets:
        for _ in range(max(2, rounds // 6)):
            for blow in strike(fleets, methodcaller("terminate"), RETRY_S):
                asked.append((blow.fleet.kind, blow.next - blow.at))
                blow.fleet.replace(blow.leader)
    return {"handover": gather(asked), "put": {"kube-apiserver": busy}, "put_idle": {"kube-apiserver": idle}}


def crash(bench, rounds):
    """From the last stamp of a leader that is killed with all it started to the next worker's first; and how long that is after the end of its
    lease, by the last renewal. A worker that is killed alone takes client-go's elector with it; ours hands over at once."""
    crashes, late, workers = [], [], []

    def kill(leader):
        """Returns the end of its lease."""
        leader.crash()
        return leader.fleet.renewed_ns() + bench.server.lease(leader.fleet.lock)["spec"]["leaseDurationSeconds"] * SECOND

    def kill_worker(leader):
        os.kill(leader.worker(), signal.SIGKILL)

    with Standing(bench, "crash", (OursDefault, *PAIR) * 3) as fleets, Standing(bench, "worker", [Ours] * 3) as others:
        for _ in range(max(2, rounds // 4)):
            for blow in strike(fleets + others, lambda leader: (kill_worker if leader.fleet in others else kill)(leader), RETRY_S):
                gap = blow.fleet.kind, blow.next - blow.last()
                if blow.fleet in others:
                    workers.append(gap)
                else:
                    crashes.append(gap)
                    late.append((blow.fleet.kind, blow.next - blow.found))
                blow.fleet.replace(blow.leader)
    workers += [gap for gap in crashes if gap[0] is ClientGo]
    with Standing(bench, "crash-slow", SLOW) as fleets:
        for _ in range(max(2, rounds // 6)):
            for blow in strike(fleets, methodcaller("crash"), RETRY_S):
                crashes.append((blow.fleet.kind, blow.next - blow.last()))
                blow.fleet.replace(blow.leader)
    return {"crash": gather(crashes), "crash_late": gather(late), "worker_crash": gather(workers)}


def two_at_work(bench, rounds, name, fault, heal, **how):
    """The leader suffers until another works, and for some time beyond; gives for how long both worked."""
    found = []
    kinds = [*PAIR * 2, *(kind for kind in SLOW if kind is not Camel)]  # a Camel leads while its Pod is ready: nobody takes over
    with Standing(bench, name.replace("_", "-"), kinds, settings=SHORT, **how) as fleets:
        for _ in range(max(2, rounds // 4)):
            blows = strike(fleets, fault, SHORT[2] * 1.2)
            time.sleep(0.3)
            heal(blows)
            found += [(blow.fleet.kind, max(0, blow.last() - blow.since)) for blow in blows]
    return {name: gather(found)}


def stopped(blows):
    """Waits until none of the old leaders works, or too long."""
    end = time.monotonic() + STOPS_WITHIN_S
    while time.monotonic() < end and any(blow.last() > boot_ns() - SECOND // 2 for blow in blows):
        time.sleep(0.1)


def freeze(bench, rounds):
    """All processes of the leader stop for longer than its lease, and go on."""

    def thaw(blows):
        for blow in blows:
            blow.since = boot_ns()
            blow.leader.thaw()
        time.sleep(1)
        stopped(blows)

    return two_at_work(bench, rounds, "freeze", methodcaller("freeze"), thaw)


def hang(bench, rounds):
    """The leader's connections to the API server go silent without a reset: at a random moment, and from its next request on."""

    def flow(blows):
        stopped(blows)
        for blow in blows:
            blow.leader.proxy.reset()
            blow.leader.proxy.mode = PASS

    def lose(mode):
        return lambda leader: setattr(leader.proxy, "mode", mode)

    return {**two_at_work(bench, rounds, "hang", lose(LOSE_BOTH), flow, own_proxies=Proxy),
            **two_at_work(bench, rounds, "hang_request", lose(LOSE_FROM_NEXT_REQUEST), flow, own_proxies=Proxy)}


def resumed(fleet, back):
    """The first stamp of work that began since the API server is back; that moment itself where the old work goes on."""
    stints = [stint for candidate in fleet.candidates for stint in candidate.stints()]
    goes_on = any(stint.last > back + GOES_ON_S * SECOND for stint in stints)
    return min((stint.first for stint in stints if stint.first > back), default=back if goes_on else None)


def outage(bench, rounds, down_s=12):
    """The API server stops for longer than the renew deadline: from its return to the first stamp of a work that begins. Where the old one goes on
    as if nothing had been, there is no value. The server's own is that until it has answered a PUT."""
    found, put, answers = [], Put(bench.server, "put-outage"), []
    for name, kinds, times in (("outage", PAIR * 3, max(2, rounds // 5)), ("outage-slow", SLOW, max(2, rounds // 10))):
        with Standing(bench, name, kinds) as fleets:
            for _ in range(times):
                for fleet in fleets:
                    fleet.leader()
                time.sleep(random.uniform(2, 2 + RETRY_S))
                bench.server.freeze()
                time.sleep(down_s)
                bench.server.thaw()
                back = boot_ns()
                answers.append(put.round_trip())
                for fleet in fleets:
                    first = wait_for(lambda: resumed(fleet, back), lambda: fleet.tell("work after the outage"), PATIENCE_S)
                    found += [(fleet.kind, first - back)] if first > back else []
    return {"outage": {**gather(found), "kube-apiserver": answers}}


def warm(bench, rounds):
    """A planned handover to a worker that needs a second to load: when its turn comes, or before that on standby."""
    kinds, asked = (OursWarm, OursCold), []
    with Standing(bench, "warm", kinds) as fleets:
        for _ in range(max(3, rounds // 2)):
            time.sleep(2)  # the one that was added last has loaded
            for blow in strike(fleets, methodcaller("terminate"), RETRY_S):
                asked.append((blow.fleet.kind, blow.next - blow.at))
                blow.fleet.replace(blow.leader)
    return {"warm": gather(asked, kinds)}


def start(bench, rounds):
    """From the start of a process to its worker's first stamp, alone and with the lock free."""
    found = []
    for number in range(rounds):
        for kind in random.sample([*bench.programs], len(bench.programs)):
            fleet = Fleet(kind, bench, f"start-{number}")
            one = fleet.add()
            found.append((kind, fleet.first_after(0) - one.begun_ns))
            fleet.close()
    return {"start": gather(found)}
