"""Ours and the electors that people run today, on one Lease of the real server: each takes over from the other.

A fleet is one of ours and one of theirs. All fleets go through the same rounds at once: the leader is killed, asked to leave, frozen
or hangs until the other works, and the API is away for less and for more than the renew deadline. Every worker stamps the boot time
while its elector believes that it leads. Foreign electors overlap by themselves: an overlap is charged to the one that began before
the other's lease had passed, by the record, else to the one that held on. Ours may never be charged, nor work beyond its lease.
"""
import bisect
import datetime
import json
import pathlib
import tempfile
import time

import pytest
from interop.electors import Stand, client_go, fabric8, npm, python
from interop.realserver import ADMIN, NAMESPACE, RESTRICTED
from interop.stages_world import SECOND, SLACK_NS, Program, Stint, boot_ns, connected_to, overlaps
from interop.witness import Witness
from support import LEASEHOLD, STAMPER
from support.process import tree_of
from support.proxy import Proxy

LEASE_S, DEADLINE_S, RETRY_S = 5, 3, 0.5
# Of ours. What it waits for where a record has no duration is longer than any lease here, or, for the control, shorter.
TRUE = {"lease-duration": "5s", "renew-deadline": "3s", "retry-period": "500ms", "foreign-lease": "6s"}
LIES = {"lease-duration": "2s", "renew-deadline": "1s", "retry-period": "250ms", "foreign-lease": "2s"}
CONTROL_LEASE_S = 15  # of theirs, so that ours begins too early even on a slow server
TAKEOVER_S = 45
SHORT_OUTAGE_S = 1.0
IDLE_NS = SECOND // 2
OURS, THEIRS = "ours", "theirs"
# The control needs theirs to hang first: only the Lease that npm's elector has made has no duration.
ROUNDS = [("hang", THEIRS), ("hang", OURS), ("kill", THEIRS), ("kill", OURS), ("release", THEIRS), ("release", OURS), ("freeze", THEIRS),
          ("freeze", OURS), ("long", THEIRS), ("short", THEIRS), ("short", OURS), ("long", OURS)]
SHORT = 9  # of them

server = None


class Leases(Witness):
    """What each version of each Lease said, in order."""

    def __init__(self, all_fleets):
        self.lease_s = {fleet.lease: fleet.lease_s for fleet in all_fleets}  # for a record without a duration
        self.seen = {}  # name of the Lease: [(holder, boot_ns of the renewal or release, boot_ns of the lease's end)]
        super().__init__(server, server.lease_path())

    def take(self, lease):
        name = lease["metadata"]["name"]
        spec, records = lease.get("spec", {}), self.seen.setdefault(name, [])
        holder, renewed = spec.get("holderIdentity"), self._boot(spec["renewTime"]) if spec.get("renewTime") else None
        if holder and renewed:
            records.append((holder, renewed, renewed + (spec.get("leaseDurationSeconds") or self.lease_s.get(name, LEASE_S)) * SECOND))
        elif records and not holder:
            # A release, with which the lease ends; npm's has no time. Not of ours unless it says so: a late one of client-go's can wipe our record.
            last, at, _ = records[-1]
            mark = json.loads(lease["metadata"].get("annotations", {}).get("leasehold.dev/term", "{}"))
            if last.startswith(THEIRS) or (mark.get("holder") == last and mark.get("released")):
                records.append((last, renewed or at, renewed or at))

    @staticmethod
    def _boot(stamp):
        wall = datetime.datetime.fromisoformat(stamp.replace("Z", "+00:00"))
        epoch = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
        return (wall - epoch) // datetime.timedelta(microseconds=1) * 1000 - (time.time_ns() - boot_ns())

    def lease_end(self, name, holder, until):
        """When the lease of that holder ends, by what it had written before that boot time; None: it never held."""
        ends = [end for who, written, end in self.seen.get(name, []) if who == holder and written <= until]
        return ends[-1] if ends else None


class Member(Program):
    """One elector with everything it started; its worker is a process of its own."""

    def __init__(self, fleet, side, turn):
        self.fleet, self.side = fleet, side
        self.identity = f"{side}-{turn}"
        self.proxy = fleet.proxies[side]
        stand = Stand(self.identity, fleet.kubeconfigs[side], fleet.lease, fleet.lease_s, DEADLINE_S, RETRY_S, STAMPER,
                      fleet.folder / f"{self.identity}.stamps")
        super().__init__(self.identity, fleet.folder, (ours(fleet.settings) if side == OURS else fleet.command)(stand))

    def connected(self):
        return connected_to(tree_of(self.process.pid), self.proxy.port)

    def stints(self):
        """One for each process of the worker; client-go's is one for each time it said that it started, in its only process."""
        lines = self.out_path.read_text(errors="replace").splitlines()
        starts = [json.loads(line)["boottime_ns"] for line in lines if line.startswith('{"event":"started"') and line.endswith("}")]
        times = {}
        for at, pid in self.stamps():
            times.setdefault((pid, bisect.bisect_right(starts, at)), []).append(at)
        return [Stint(self, f"{self.fleet.name}/{self.identity}#{pid}.{term}", t) for (pid, term), t in times.items()]

    def last_stamp(self):
        return max((at for at, _ in self.stamps()), default=0)

    def works(self):
        return self.last_stamp() > boot_ns() - IDLE_NS // 2

    def idle(self):
        return self.last_stamp() < boot_ns() - IDLE_NS


# ---- the electors ---------------------------------------------------------------------------------------------------


def ours(settings):
    def command(stand):
        return [LEASEHOLD, "run", stand.lock, "--kubeconfig", stand.kubeconfig, "-n", NAMESPACE, "--identity", stand.identity,
                *(f"--{name}={value}" for name, value in settings.items()), "--", stand.stamper, stand.stamps]

    return command


class Fleet:
    """Ours and one of theirs on a Lease of their own."""

    def __init__(self, name, command, stands=True, settings=TRUE):
        self.name, self.command, self.settings = name, command, settings
        self.lease_s = CONTROL_LEASE_S if settings is LIES else LEASE_S  # of theirs
        self.stands = stands  # it takes over while it stands; npm's tries three times at its start and never again
        self.lease = "fleet-" + name.replace(",", "").replace(" ", "-")
        self.members, self.now, self.turn = [], {}, 0
        self.cells, self.failures = {}, []

    def prepare(self, folder):
        self.folder = folder / self.lease
        self.folder.mkdir()
        self.proxies = {side: Proxy(server.port) for side in (OURS, THEIRS)}
        self.kubeconfigs = {}
        for side, user in ((OURS, RESTRICTED), (THEIRS, ADMIN)):
            name = f"{self.lease}-{side}"
            server.write_kubeconfig(name, port=self.proxies[side].port, token=server.tokens[user])
            self.kubeconfigs[side] = server.kubeconfig(name)

    def start(self, side):
        self.turn += 1
        member = self.now[side] = Member(self, side, self.turn)
        self.members.append(member)

    def end(self, side):
        member = self.now[side]
        member.thaw()
        if member.alive():
            member.terminate()
            try:
                member.wait(20)
            except TimeoutError:
                member.crash()

    def leads(self, side):
        return self.now[side].works()

    def judge(self, witness):
        """What ours did wrong, as sentences, and for how long theirs worked beside somebody."""
        stints = [stint for member in self.members for stint in member.stints()]
        bad, foreign_ns = [], 0
        for overlap in overlaps(stints):
            older, newer = overlap.older, overlap.newer
            end = witness.lease_end(self.lease, older.candidate.identity, newer.first)
            culprit = newer if end and newer.first + SLACK_NS < end else older
            if culprit.candidate.side == OURS:
                bad.append(f"{overlap}, charged to {culprit.owner}")
            foreign_ns += overlap.ns
        for stint in stints:
            if stint.candidate.side == OURS:
                end = witness.lease_end(self.lease, stint.candidate.identity, stint.last)
                if end is None or stint.last > end:
                    bad.append(f"{stint.owner} worked until {stint.last}, its lease ended at {end}")
        return bad, foreign_ns


def fleets():
    return [
        Fleet("client-go 0.38 release", client_go("elector", "-release-on-cancel")),
        Fleet("client-go 0.38", client_go("elector")),
        Fleet("client-go 0.29 release", client_go("elector-0.29", "-release-on-cancel")),
        Fleet("client-go 0.29", client_go("elector-0.29")),
        Fleet("fabric8", fabric8),
        Fleet("npm", npm, stands=False),
        Fleet("npm, ours misled", npm, stands=False, settings=LIES),
        Fleet("python", python),
    ]


# ---- the rounds -----------------------------------------------------------------------------------------------------


def wait_all(fleets, condition, what):
    """The fleets for which it came true; the others fail and leave."""
    waiting, end = list(fleets), time.monotonic() + TAKEOVER_S
    while waiting and time.monotonic() < end:
        waiting = [fleet for fleet in waiting if not condition(fleet)]
        time.sleep(0.1)
    for fleet in waiting:
        fleet.failures.append(f"{fleet.name}: not within {TAKEOVER_S} s: {what}\n" + "\n".join(m.tell() for m in fleet.now.values()))
        fleets.remove(fleet)


def other(side):
    return THEIRS if side == OURS else OURS


def make_lead(side, those):
    """Brings the rounds' starting point about: that side works, the other stands by."""
    for fleet in those:
        if not (fleet.leads(side) and not fleet.leads(other(side)) and fleet.now[other(side)].alive()):
            fleet.end(other(side))
            if side == THEIRS and not fleet.leads(side):
                fleet.end(side)
                fleet.start(side)
            elif not fleet.now[side].alive():
                fleet.start(side)
    wait_all(those, lambda fleet: fleet.leads(side), f"{side} leads before a round")
    for fleet in those:
        if not fleet.now[other(side)].alive():
            fleet.start(other(side))
    wait_all(those, lambda fleet: fleet.now[other(side)].connected() or not fleet.stands, f"{other(side)} connected")


def take_over(fault, side, those):
    """The leader suffers until the other works; then it is healed or replaced, and stands by."""
    faulted = {}
    for fleet in those:
        leader = faulted[fleet] = fleet.now[side]
        faulted[fleet].at = boot_ns()
        {"kill": leader.crash, "release": leader.terminate, "freeze": leader.freeze, "hang": leader.proxy.hang}[fault]()
        if side == OURS and not fleet.stands:
            fleet.end(THEIRS)
            fleet.start(THEIRS)
    wait_all(those, lambda fleet: fleet.now[other(side)].last_stamp() > faulted[fleet].at, f"{other(side)} takes over after {fault} of {side}")
    for fleet in those:
        leader, heir = faulted[fleet], fleet.now[other(side)]
        fleet.cells[fault, side] = min(s.first for s in heir.stints() if s.last > leader.at) - leader.at
        leader.thaw()
        leader.proxy.heal()
    # Not: that the faulted one stands by. client-go's late release can wipe our record; ours then stops, and either may lead next.
    wait_all(those, lambda fleet: sum(not member.idle() for member in fleet.now.values()) == 1, f"one works after {fault} of {side}")


def outage(length, side, those):
    before = {fleet: max((s for s in fleet.now[side].stints()), key=lambda s: s.last).owner for fleet in those}
    began = boot_ns()
    if length == "short":
        server.freeze()
        time.sleep(SHORT_OUTAGE_S)
        server.thaw()
    else:
        server.kill()
        # Theirs may hold on for ever (npm's gives up at its next renewal, the others at their deadline): ours may not.
        wait_all(those, lambda fleet: boot_ns() > began + LEASE_S * SECOND and fleet.now[OURS].idle(), "ours stops while the API is away")
        server.start()
    back = boot_ns()
    # A foreign elector may have given up for good: then ours is there.
    wait_all(those, lambda fleet: any(m.last_stamp() > back + SECOND // 10 for m in fleet.now.values()), f"work after a {length} outage")
    for fleet in those:
        after = min((s for m in fleet.now.values() for s in m.stints() if s.last > back), key=lambda s: s.first)
        fleet.cells[length, side] = max(0, after.first - back)
        if length == "short" and side == OURS and fleet.settings is TRUE and after.owner != before[fleet]:
            fleet.failures.append(f"{fleet.name}: ours lost its lead in an outage of {SHORT_OUTAGE_S} s: {before[fleet]}, then {after.owner}")


def grant(all_fleets):
    """Ours gets the rights of deploy/rbac.yaml, for these Leases."""
    path = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{NAMESPACE}"
    role = server.request("GET", f"{path}/roles/reports")
    for rule in role["rules"]:
        if "resourceNames" in rule:
            rule["resourceNames"] = [fleet.lease for fleet in all_fleets]
    server.request("POST", f"{path}/roles", {"metadata": {"name": "fleets"}, "rules": role["rules"]})
    server.kubectl("create", "rolebinding", "fleets", "--role=fleets", f"--user={RESTRICTED}", f"--namespace={NAMESPACE}")


def verdict(fleet, witness):
    """What speaks against it, as sentences, and a word for the table."""
    bad, foreign_ns = fleet.judge(witness)
    word = f"{foreign_ns / SECOND:8.2f}s" + (" OURS" if bad else " (theirs)" if foreign_ns else "")
    if fleet.settings is LIES:
        # Once both work they may go on so for good, and no round ends as it should.
        charged = any("charged to" in sentence for sentence in bad)
        return [] if charged else [*fleet.failures, f"{fleet.name}: ours was charged with no overlap"], word
    return fleet.failures + bad, word


def show(all_fleets, rounds, witness):
    width = max(len(fleet.name) for fleet in all_fleets)
    print("seconds from the fault to the other's work; after an outage: from readiness to work. > theirs suffers, < ours suffers")
    print(" " * width, *(f"{fault + ('>' if side == THEIRS else '<'):>9}" for fault, side in rounds), f"{'overlap':>9}")
    for fleet in all_fleets:
        cells = [f"{fleet.cells[r] / SECOND:9.2f}" if r in fleet.cells else f"{'-':>9}" for r in rounds]
        print(f"{fleet.name:{width}}", *cells, verdict(fleet, witness)[1])


def run(all_fleets, rounds, folder):
    """Returns the witness."""
    grant(all_fleets)
    witness = Leases(all_fleets)
    for fleet in all_fleets:
        fleet.prepare(folder)
        fleet.start(THEIRS)
    those = list(all_fleets)
    try:
        wait_all(those, lambda fleet: fleet.leads(THEIRS), "theirs leads at first")
        for fleet in all_fleets:
            fleet.start(OURS)
        wait_all(those, lambda fleet: fleet.now[OURS].connected(), "ours connected")
        for fault, side in rounds:
            began = time.monotonic()
            make_lead(side, those)
            (outage if fault in ("short", "long") else take_over)(fault, side, those)
            print(f"  {fault} of {side}: {len(those)} fleets, {time.monotonic() - began:.1f} s", flush=True)
    finally:
        for fleet in all_fleets:
            for member in fleet.members:
                if member.alive():
                    member.thaw()
                    member.terminate()
        for fleet in all_fleets:
            for side in fleet.now:
                fleet.end(side)
    wait_all(those, lambda fleet: all(member.idle() for member in fleet.members), "all workers end with their electors")
    show(all_fleets, rounds, witness)
    return witness


@pytest.fixture(scope="module")
def witness(real_server, request):
    """Plays the rounds with the fleets of all selected tests at once."""
    global server
    server = real_server
    chosen = [item.callspec.params["fleet"] for item in request.session.items if item.module is request.module]
    rounds = ROUNDS if request.config.option.all_rounds else ROUNDS[:SHORT]
    return run(chosen, rounds, pathlib.Path(tempfile.mkdtemp(dir=server.folder)))


@pytest.mark.parametrize("fleet", fleets(), ids=lambda fleet: fleet.lease.removeprefix("fleet-"))
def test_each_takes_over(fleet, witness):
    sentences, _ = verdict(fleet, witness)
    assert not sentences, "\n".join(sentences)
