"""`run --slots N`: N candidates work at a time, each with a number that no other has."""
import json
import signal
import subprocess
import time
import urllib.request

import pytest
from e2e.cli_world import LEASEHOLD, LONG_FOR_CONFIGMAP, LONG_FOR_RESIGN, RARE_RENEWALS, Workers
from support.overlap import most_at_once
from support.process import kill_at_one_blow, wait_for


class Slots(Workers):
    def work(self, identity: str, slots: int, *flags: str) -> subprocess.Popen[bytes]:
        """A worker that holds a lock file for its slot, and complains if another one has it."""
        script = (f'exec 9>{self.folder}/slot-$LEASEHOLD_SLOT; flock -n 9 || touch {self.folder}/overlap; '
                  f'echo "$LEASEHOLD_GROUP $LEASEHOLD_SLOT" >>{self.folder}/{identity}.slots; exec sleep 1000')
        process: subprocess.Popen[bytes] = self.spawn(LEASEHOLD, "run", "web", "--slots", str(slots), "--identity", identity, *self.times, *flags, "--",
                                                      "sh", "-c", script, stderr=subprocess.DEVNULL)
        return process

    def slots_of(self, identity: str) -> list[str]:
        path = self.folder / f"{identity}.slots"
        return path.read_text().split("\n")[:-1] if path.exists() else []

    def owners(self, slots: int, lock: str = "lease") -> dict[str, str]:
        """The owner of each slot, "" for none."""
        result = self.leasehold("status", "web", "--slots", slots, "-o", "json", "--lock", lock)
        rows = [json.loads(line) for line in result.stdout.splitlines()]
        self.assertEqual([row["group"] for row in rows], [f"web-{i}" for i in range(slots)])
        owners = {row["group"]: row["leader"] or "" for row in rows}
        self.assertEqual(result.returncode, 0 if all(owners.values()) else 3, result.stderr)
        return owners

    def share(self, candidates: int, slots: int, *flags: str, lock: str = "lease") -> dict[str, subprocess.Popen[bytes]]:
        """Each candidate has at most one slot, and as many slots as possible have an owner."""
        processes = {f"c{i}": self.work(f"c{i}", slots, "--lock", lock, *flags) for i in range(candidates)}
        owned = min(candidates, slots)
        wait_for(lambda: len(set(self.owners(slots, lock).values()) - {""}) == owned, f"{owned} of {slots} slots with an owner")
        wait_for(lambda: sum(len(self.slots_of(name)) for name in processes) == owned, "their work")
        numbers = [line.split()[1] for name in processes for line in self.slots_of(name)]
        self.assertEqual(len(set(numbers)), owned)
        self.assertLessEqual(set(numbers), {str(i) for i in range(slots)})
        return processes

    def test_ten_candidates_three_slots(self) -> None:
        processes = self.share(10, 3)
        before = self.owners(3)
        processes[before["web-1"]].send_signal(signal.SIGKILL)
        wait_for(lambda: self.owners(3)["web-1"] not in ("", before["web-1"]), "the next owner")
        after = self.owners(3)
        self.assertEqual((after["web-0"], after["web-2"]), (before["web-0"], before["web-2"]))
        self.assertFalse((self.folder / "overlap").exists())

    def test_ten_candidates_ten_slots(self) -> None:
        self.share(10, 10)

    def test_ten_candidates_hundred_slots(self) -> None:
        self.share(10, 100, *RARE_RENEWALS, lock="configmap")

    def test_more_slots_move_no_worker(self) -> None:
        """As in a roll-out: candidates with the new number arrive while the old ones still work."""
        self.share(3, 3)
        before = self.owners(3)
        for name in ("d", "e", "f"):
            self.work(name, 5)
        wait_for(lambda: all(self.owners(5).values()), "owners of the new slots")
        self.assertEqual(self.owners(3), before)
        self.assertEqual([len(self.slots_of(f"c{i}")) for i in range(3)], [1, 1, 1])

    def test_a_metric_names_a_slot_without_an_owner(self) -> None:
        port = 0
        for port in range(20000 + int(time.time()) % 9000, 65000):
            process = self.work("a", 2, "--http", f"127.0.0.1:{port}")
            wait_for(lambda: process.poll() is not None or self.slots_of("a"), "the worker")
            if process.poll() is None:
                break
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as answer:
            text = answer.read().decode()
        owned = self.slots_of("a")[0].split()[0]
        other = "web-1" if owned == "web-0" else "web-0"
        self.assertIn(f'leasehold_leader_known{{name="{owned}"}} 1\n', text)
        self.assertIn(f'leasehold_leader_known{{name="{other}"}} 0\n', text)

    def test_as_many_slots_as_allowed_with_http(self) -> None:
        self.work("a", 1000, "--http", "127.0.0.1:0", "--lock", "configmap", *LONG_FOR_CONFIGMAP)
        wait_for(lambda: self.slots_of("a"), "the worker")

    def test_bad_input(self) -> None:
        for words, part in ((("web", "--slots", "0"), "from 1 to 1000"), (("--slots", "3"), "GROUP"), (("web", "--one-of", "a,b"), "one GROUP"),
                            (("--slots", "2", "--one-of", "a,b"), "--slots cannot be used with --one-of"),
                            (("web", "--slots", "2", "--lock-name", "x"), "--lock-name cannot be used with several Leases")):
            result = self.leasehold("run", *words, "--", "true")
            self.assertEqual(result.returncode, 2, result.stderr)
            self.assertIn(part, result.stderr)
        self.assertEqual(self.leasehold("status", "--slots", "2").returncode, 2)


class RollOuts(Workers):
    """Pods of two kinds beside each other: without --slots, or with other slots. Never are there more workers than the larger setting."""

    def begin(self, identity: str, slots: int, *flags: str) -> subprocess.Popen[bytes]:
        """0 slots: a plain `run`."""
        numbers = ("--slots", str(slots)) if slots else ()
        process: subprocess.Popen[bytes] = self.run_worker(identity, flags=(*numbers, *flags), group="web", stderr=open(self.folder / f"{identity}.log", "w"))
        wait_for(lambda: self.events(identity), f"{identity} to know a leader")
        return process

    def is_working(self, identity: str) -> bool:
        return any(at > time.clock_gettime_ns(time.CLOCK_BOOTTIME) - 500_000_000 for at, _ in self.stamps(identity)[-1:])

    def await_workers(self, identities: list[str], slots: int) -> list[str]:
        count = min(max(slots, 1), len(identities))
        return wait_for(lambda: [w for w in [[i for i in identities if self.is_working(i)]] if len(w) == count], f"{count} of {identities} to work")[0]

    def most_at_once(self) -> int:
        return most_at_once(self.stretches(*(path.stem for path in self.folder.glob("*.stamps"))))

    def roll(self, before: int, after: int, *flags: str) -> None:
        """A Deployment of three: one new Pod starts, then an old one ends, those that work last."""
        old = {f"old{i}": self.begin(f"old{i}", before, *flags) for i in range(3)}
        working = self.await_workers(list(old), before)
        new = [f"new{i}" for i in range(3)]
        for identity, ending in zip(new, sorted(old, key=lambda i: i in working)):
            self.begin(identity, after, *flags)
            time.sleep(0.5)  # for a worker too many to show itself
            old[ending].terminate()
            self.assertIn(old[ending].wait(30), (0, 128 + signal.SIGTERM))
        self.await_workers(new, after)
        self.assertLessEqual(self.most_at_once(), max(before, after, 1))

    def test_from_plain_to_one_slot(self) -> None:
        self.roll(0, 1)

    def test_from_plain_to_two_slots(self) -> None:
        self.roll(0, 2)

    def test_from_one_slot_to_plain(self) -> None:
        self.roll(1, 0)

    def test_from_two_slots_to_plain(self) -> None:
        self.roll(2, 0)

    def test_from_plain_to_two_slots_in_a_configmap(self) -> None:
        self.roll(0, 2, "--lock", "configmap", *RARE_RENEWALS)

    def test_fewer_slots(self) -> None:
        self.roll(3, 1)

    # ---- slot 0 needs two locks ----

    def holders(self) -> list[str]:
        """Of the locks that slot 0 needs."""
        return [str(self.lease(name)["spec"]["holderIdentity"]) for name in ("web", "web-0")]

    def test_the_next_owner_of_slot_0_follows_at_once(self) -> None:
        """After each planned end, also of the lock without a number, and after a crash with `release` or with the local lock."""
        lock = self.folder / "local.lock"
        flags = (*LONG_FOR_RESIGN, "--local-lock", lock)
        process = self.begin("a", 1, *flags)
        self.works("a")
        self.begin("b", 1, *LONG_FOR_RESIGN)
        self.assertEqual(self.holders(), ["a", "a"])
        for group, following in (("web-0", "b"), ("web", "a")):
            self.assertEqual(self.leasehold("resign", group).stdout, f"{following}\n")
            self.works(following, time.clock_gettime_ns(time.CLOCK_BOOTTIME))
            self.assertEqual(self.holders(), [following] * 2)
        kill_at_one_blow(process.pid)
        process.wait()
        process = self.begin("c", 1, *flags)
        self.works("c")
        for name in ("web", "web-0"):
            wait_for(lambda name=name: "token" in json.loads(self.lease(name)["metadata"]["annotations"]["leasehold.dev/term"]), "the first renewal")
        kill_at_one_blow(process.pid)
        process.wait()
        done = self.leasehold("release", "web-0", "web-1", "--local-lock", lock, "--children-hold-lock")
        self.assertRegex(done.stderr, "c, which led web, has died|did not answer PUT")  # after a late answer, it finds the release done
        self.works("b", time.clock_gettime_ns(time.CLOCK_BOOTTIME))
        self.assertEqual(self.most_at_once(), 1)

    @pytest.mark.timed
    def test_the_loss_of_either_lock_ends_the_work(self) -> None:
        for name in ("web", "web-0"):
            process = self.begin(name, 1, "--once")
            self.works(name)
            self.take_over(name)
            self.assertEqual(process.wait(30), 75)

    def test_a_role_with_the_numbered_locks_only(self) -> None:
        for verb in ("get,list,watch,create,update", "create,update"):
            self.fault(action="refuse", code=403, resource="leases", name="web", verb=verb.split(","))
            names = [f"{name}{len(verb)}" for name in "ab"]
            processes = [self.begin(names[0], 1)]
            self.works(names[0])  # its first event can come before it leads
            processes.append(self.begin(names[1], 1))
            for name, process in zip(names, processes):
                self.works(name)
                log = (self.folder / f"{name}.log").read_text()
                self.assertEqual(log.count("resourceNames"), 1, log)
                self.assertNotIn("add a rule", log)
                process.terminate()
                process.wait()
            self.request("DELETE", "/leasehold/faults")

    def test_a_role_that_names_its_locks_draws_no_warning(self) -> None:
        """`inject` writes such a Role. It forbids only the first watch, which asks for all Leases."""
        self.fault(action="refuse", code=403, resource="leases", verb="watch", count=1)
        self.begin("a", 7)
        self.works("a")
        wait_for(lambda: self.request("GET", "/leasehold/faults")["watches"] > 1, "separate watches")
        self.assertNotIn("resourceNames", (self.folder / "a.log").read_text())

    @pytest.mark.timed
    def test_a_plain_candidate_takes_the_place_of_slot_0(self) -> None:
        plain = self.begin("plain", 0)
        self.works("plain")
        for identity in ("a", "b"):
            self.begin(identity, 2)
        self.await_workers(["plain", "a", "b"], 2)
        status = self.leasehold("status", "web", "--slots", 2)
        self.assertEqual(status.returncode, 3)
        self.assertIn("plain leads web without --slots, in place of web-0", status.stderr)
        log, why = self.folder / "b.log", "slot 0 waits: it also needs the lock web, which plain holds"
        wait_for(lambda: why in log.read_text(), "b to log why it waits")
        kill_at_one_blow(plain.pid)
        self.await_workers(["a", "b"], 2)
        self.assertEqual(log.read_text().count(why), 1)
        self.assertEqual(self.most_at_once(), 2)

    def test_plain_groups_are_independent(self) -> None:
        for group in ("web", "web-0"):
            self.run_worker(group, group=group, stderr=subprocess.DEVNULL)
        self.await_workers(["web", "web-0"], 2)
