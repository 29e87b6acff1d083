"""Slots, priorities and warm workers under kills, freezes and handovers, on `leasehold dev` or on the real API server: each slot has one owner at
most, and always gets a new one.

    tests/pytest tests/e2e/copies.py [--real] [--rounds N] [--seed N]
"""
import random
import signal
import subprocess
import time
from typing import Any
from collections.abc import Callable

import pytest
from e2e.cli_world import LEASEHOLD, STAMPER, World
from support.overlap import overlapping, stretches_of
from support.process import signal_all, tree_of, wait_for

pytestmark = pytest.mark.timed

LEASE_S = 4
SETTINGS = ("--lease-duration", f"{LEASE_S}s", "--renew-deadline", "2500ms", "--retry-period", "500ms")


class Copies(World):
    @pytest.fixture(autouse=True)
    def read_options(self, pytestconfig: pytest.Config) -> None:
        self.options = pytestconfig.option

    def setUp(self) -> None:
        super().setUp()
        if self.options.real:
            from interop.realserver import ADMIN, RealServer
            server = RealServer()
            self.addCleanup(server.close)
            server.__enter__()
            self.environment["KUBECONFIG"] = str(server.kubeconfig(ADMIN))
        else:
            self.start_dev()
        self.random = random.Random(self.options.seed)
        self.commands: dict[str, tuple[str, ...]] = {}
        self.running: dict[str, subprocess.Popen[bytes]] = {}

    def begin(self, name: str, *words: str) -> None:
        self.commands[name] = words = words or self.commands[name]
        self.running[name] = self.spawn(LEASEHOLD, "run", *words[:1], "--identity", name, *SETTINGS, *words[1:], stderr=subprocess.DEVNULL)

    def stamps(self, slot: int) -> list[tuple[int, str]]:
        """(time, process) of each stamp that the workers of a slot have left in their common file."""
        path = self.folder / f"slot-{slot}"
        lines = path.read_text().split("\n")[:-1] if path.exists() else []
        return [(int(line.split()[0]), line.split()[1]) for line in lines]

    def works_since(self, slot: int, since_ns: int) -> bool:
        return any(at > since_ns for at, _ in self.stamps(slot)[-3:])

    # ---- faults ----

    def kill(self, name: str) -> None:
        signal_all(tree_of(self.running[name].pid), signal.SIGKILL)
        self.running[name].wait()
        self.begin(name)

    def freeze(self, name: str) -> None:
        """For longer than its lease."""
        pids = tree_of(self.running[name].pid)
        signal_all(pids, signal.SIGSTOP)
        time.sleep(LEASE_S + 1)
        signal_all(pids, signal.SIGCONT)

    def hand_over(self, groups: list[str]) -> None:
        self.leasehold("resign", self.random.choice(groups), "--timeout", "20s")

    def strike(self, groups: list[str], slots: int) -> None:
        faults: list[Callable[[], Any]] = [lambda: self.kill(self.random.choice(sorted(self.running))),
                                           lambda: self.freeze(self.random.choice(sorted(self.running))), lambda: self.hand_over(groups)]
        for number in range(self.options.rounds):
            time.sleep(self.random.uniform(0, 1.5))
            faults[number % len(faults)]()
            since = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
            for slot in range(slots):
                wait_for(lambda: self.works_since(slot, since), f"work in slot {slot} after fault {number}, with seed {self.options.seed}")
        for slot in range(slots):
            self.assertFalse(overlapping(stretches_of(self.stamps(slot))), f"two workers at once in slot {slot}, with seed {self.options.seed}")

    # ---- tests ----

    def test_slots(self) -> None:
        for number in range(5):
            self.begin(f"c{number}", "web", "--slots", "3", "--", "sh", "-c", f"exec {STAMPER} {self.folder}/slot-$LEASEHOLD_SLOT")
        self.strike([f"web-{slot}" for slot in range(3)], 3)

    def test_slots_beside_candidates_without(self) -> None:
        """As in a roll-out: a worker without --slots takes the place of slot 0."""
        for number in range(4):
            self.begin(f"c{number}", "web", "--slots", "2", "--", "sh", "-c", f"exec {STAMPER} {self.folder}/slot-$LEASEHOLD_SLOT")
        for number in range(2):
            self.begin(f"p{number}", "web", "--", STAMPER, f"{self.folder}/slot-0")
        self.strike(["web", "web-0", "web-1"], 2)

    def test_warm_workers_with_priorities(self) -> None:
        for number in range(3):
            self.begin(f"c{number}", "db", "--warm", "--priority", str(5 * number), "--", STAMPER, f"{self.folder}/slot-0")
        self.strike(["db"], 1)
