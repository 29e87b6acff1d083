#!/usr/bin/env python3
"""The routes of examples/camel under Leasehold, beside the same routes under Camel's own elector: `make bench ONLY=camel`.

    tests/python bench/camel.py --build build/release [--rounds 3] [--json FOLDER]

Each side has two JVMs and its default times. Both sides play at once on one kube-apiserver. Times come from the stamps of the routes.
There is no kubelet, so this script deletes the Pod of a JVM that has ended, and marks that of a frozen one as not ready. It does both at once.

A freeze can end Camel's election in that JVM: see Camel.takes_over(). `camel_no_takeover` counts the handovers that fail for this reason.
"""
import argparse
import concurrent.futures
import functools
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import time

import results
from interop import camel_shop
from interop.camel_shop import JAVAC, PATIENCE_S, Shop
from interop.electors import PODS, class_path, create_pod
from interop.realserver import NAMESPACE, RealServer
from interop.stages_world import boot_ns
from support.process import Timeout, wait_for

ROUTES = ("master", "policy")
RETRY_S = 2.4  # a retry period with its jitter: a fault comes at any phase of it
WATCH_S = 4  # after a freeze, the old leader must be quiet for so long
ACQUIRES_WITHIN_S = 20  # Camel's standby polls its Leases every 2 s


class Side:
    """Two candidates. Subclasses start them, and play the kubelet."""
    kind = ""

    def __init__(self, server: RealServer, folder: pathlib.Path, build: pathlib.Path) -> None:
        self.server, self.folder, self.build = server, folder, build
        self.shops: list[Shop] = []
        self.values: dict[str, list[float]] = {}
        self.thawed: set[Shop] = set()
        self.takeovers: list[bool] = []

    def start(self, name: str) -> Shop:
        raise NotImplementedError

    def is_prepared(self, shop: Shop) -> bool:
        raise NotImplementedError

    def ended(self, shop: Shop) -> None:
        pass

    def set_ready(self, shop: Shop, ready: bool) -> None:
        pass

    def takes_over(self, standby: Shop) -> bool:
        return True

    def add(self) -> None:
        self.shops.append(self.start(f"{self.kind}-{len(self.shops)}"))

    def note(self, measure: str, duration_ns: int) -> None:
        self.values.setdefault(measure, []).append(round(duration_ns / 1e6, 1))
        print(f"{self.kind:10} {measure:22} {duration_ns / 1e6:8.0f} ms", flush=True)

    def await_work(self, shop: Shop, since_ns: int) -> None:
        def idle() -> list[str]:
            return sorted(set(ROUTES) - {stamp.route for stamp in shop.work(since_ns)})

        wait_for(lambda: not idle(), lambda: f"work of the routes {idle()} in {shop}", PATIENCE_S, 0.5)

    def end(self, shop: Shop) -> None:
        shop.terminate()
        shop.wait(PATIENCE_S)
        self.ended(shop)

    def settled(self) -> tuple[Shop, Shop]:
        """The leader and its prepared standby."""
        since_ns = boot_ns()
        leader = wait_for(lambda: next((shop for shop in self.shops if shop.work(since_ns)), None), "a leader", PATIENCE_S, 0.5)
        self.await_work(leader, since_ns)
        if sum(shop.alive() for shop in self.shops) < 2:  # only now, so that one JVM leads both of Camel's groups
            self.add()
        standby = next(shop for shop in self.shops if shop.alive() and shop is not leader)
        wait_for(lambda: self.is_prepared(standby), f"{standby} to load", PATIENCE_S, 0.5)
        time.sleep(1 + random.uniform(0, RETRY_S))
        return leader, standby

    def handover(self) -> None:
        leader, standby = self.settled()
        since_ns = boot_ns()
        self.end(leader)
        self.takeovers.append(self.takes_over(standby))
        if not self.takeovers[-1]:
            self.end(standby)
            self.add()
            return

        self.await_work(standby, since_ns)
        for route in ROUTES:
            last_ns = max(stamp.at_ns for stamp in leader.work() if stamp.route == route)
            first_ns = min(stamp.at_ns for stamp in standby.work(since_ns) if stamp.route == route)
            self.note(f"camel_handover_{route}", first_ns - last_ns)

    def freeze(self) -> None:
        leader, standby = self.settled()
        since_ns = boot_ns()
        leader.freeze()
        self.set_ready(leader, False)
        self.await_work(standby, since_ns)

        thawed_ns = boot_ns()
        leader.thaw()
        self.thawed.add(leader)
        self.set_ready(leader, True)
        time.sleep(WATCH_S)
        wait_for(lambda: not leader.work(boot_ns() - WATCH_S * 10**9), f"the old leader {leader} to stop", PATIENCE_S, 0.5)
        self.note("camel_freeze", max((stamp.at_ns - thawed_ns for stamp in leader.work(thawed_ns)), default=0))

    def holders(self) -> dict[str, str]:
        leases = self.server.request("GET", self.server.lease_path())["items"]
        return {lease["metadata"]["name"]: lease["spec"].get("holderIdentity", "") for lease in leases}

    def play(self, rounds: int) -> bool:
        """Returns whether all rounds ended. If not, it prints the reason at once."""
        try:
            self.add()
            for number in range(1, rounds + 1):
                for event in (self.handover, self.freeze):
                    try:
                        event()
                    except Timeout as error:
                        print(f"{self.kind}: the {event.__name__} of round {number} failed: {error}", f"Holders of the Leases: {self.holders()}",
                              *(shop.tell() for shop in self.shops if shop.alive()), sep="\n", file=sys.stderr, flush=True)
                        return False
            return True
        finally:
            for shop in self.shops:
                shop.close()


class Leasehold(Side):
    kind = "leasehold"

    def start(self, name: str) -> Shop:
        flags = "--kubeconfig", self.server.kubeconfig(), "--namespace", NAMESPACE, "--identity", name, *camel_shop.shipped_options()
        return Shop(name, self.folder, [self.build / "leasehold", "run", "shop", *flags, "--stop-timeout=4s", "--"], camel_shop.plain())

    def is_prepared(self, shop: Shop) -> bool:
        return bool(shop.is_prepared())


class Camel(Side):
    kind = "camel"

    @functools.cached_property
    def classes(self) -> str:
        path = f"{self.folder}:{class_path()}:{camel_shop.built()}/shop.jar"  # the example has an older Jackson than fabric8 needs
        subprocess.run([*JAVAC, "-cp", path, "-d", self.folder, pathlib.Path(__file__).with_name("OwnElection.java")], check=True)
        return path

    def start(self, name: str) -> Shop:
        create_pod(self.server, name)
        return Shop(name, self.folder, ["env", f"KUBECONFIG={self.server.kubeconfig()}"], ["-cp", self.classes, "OwnElection", NAMESPACE, name])

    def is_prepared(self, shop: Shop) -> bool:
        return bool(shop.hello())

    def ended(self, shop: Shop) -> None:
        self.server.request("DELETE", f"{PODS}/{shop.name}")

    def set_ready(self, shop: Shop, ready: bool) -> None:
        pod = self.server.request("GET", f"{PODS}/{shop.name}")
        pod["status"]["conditions"][0]["status"] = str(ready)
        self.server.request("PUT", f"{PODS}/{shop.name}/status", pod)

    def takes_over(self, standby: Shop) -> bool:
        """Camel 4.18 does not catch a failed renewal in KubernetesLeadershipController.refreshStatusLeader(), and then schedules no further poll.

        A freeze between a poll and the answer to its renewal causes that. The JVM stays ready and logs no error, but never leads that group again.
        """
        if standby not in self.thawed:
            return True

        def missed() -> list[str]:
            return [name for name, holder in self.holders().items() if holder.startswith(self.kind) and holder != standby.name]

        try:
            wait_for(lambda: not missed(), lambda: f"{standby} to acquire {missed()}", ACQUIRES_WITHIN_S, 0.5)
        except Timeout as error:
            print(f"{self.kind:10} no takeover by a JVM that was frozen before: {error}. A new JVM replaces it.", flush=True)
            return False
        return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--build", required=True, type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--json", help="a folder for camel.json; see results.py")
    options = parser.parse_args()
    camel_shop.built()
    machine = results.machine()
    print(machine)

    with tempfile.TemporaryDirectory(prefix="leasehold-bench-") as folder, RealServer() as server:
        sides = [side(server, pathlib.Path(folder), options.build.resolve(strict=True)) for side in (Leasehold, Camel)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            completed = list(pool.map(lambda side: side.play(options.rounds), sides))

    values: dict[str, dict[str, object]] = {}
    print()
    for side in sides:
        for measure, found in side.values.items():
            values.setdefault(measure, {})[side.kind] = found
            print(f"{side.kind:10} {measure:22} p50 {statistics.median(found):8.0f} ms  max {max(found):8.0f} ms  n={len(found)}")
        failed, handovers = side.takeovers.count(False), len(side.takeovers)
        values.setdefault("camel_no_takeover", {})[side.kind] = [{"failed": failed, "handovers": handovers}]
        print(f"{side.kind:10} {'camel_no_takeover':22} {failed} of {handovers} handovers")

    if options.json:
        results.write(options.json, "camel", values, machine)
    if not all(completed):
        sys.exit("camel: a round did not end; see above")


if __name__ == "__main__":
    main()
