"""Counts the terms that one process with many Leases loses under a load. groups.py has the table of loads.

Each process has a development server of its own, behind a proxy. A CPU limit needs root.
"""
import concurrent.futures
import contextlib
import dataclasses
import logging
import multiprocessing
import pathlib
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime

from support.cgroups import cpu_limit
from support.process import wait_for
from support.proxy import Proxy
from support.server import DevServer

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
PATIENCE_S = 60
RECOVERY_S = 12  # longer than a term without a renewal
WINDOW_CLOSED_S = 12  # the connections that the acquisitions have opened are closed again
LOAD_S, FAULT_AFTER_S = 30, 8
FRONT = pathlib.Path(__file__).resolve().parents[1] / "tests" / "tls_front.py"


@dataclasses.dataclass(frozen=True)
class Load:
    leases: int
    write_ms: int
    millicores: int = 0  # the CPU limit; 0: none
    period_ms: int = 100  # of that limit. A longer period with fewer Leases imitates a faster processor
    busy_threads: int = 0  # of the application, within that limit
    freezes: bool = False  # all open connections hang for good
    scheme: str = "https"


@contextlib.contextmanager
def running(command: list[str], environment: Mapping[str, str], out: int) -> Iterator[int]:
    command = ["setpriv", "--pdeathsig=KILL", *command]
    with subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.DEVNULL) as process:
        try:
            yield process.pid
        finally:
            process.kill()


def apply(load: Load, pid: int, server: DevServer, proxy: Proxy) -> None:
    with contextlib.ExitStack() as stack:
        spinners = [stack.enter_context(running(["/bin/sh", "-c", "while :; do :; done"], {}, subprocess.DEVNULL)) for _ in range(load.busy_threads)]
        if load.millicores:
            stack.enter_context(cpu_limit([pid, *spinners], load.millicores, load.period_ms))
        server.fault(action="delay", verb="update", ms=load.write_ms)
        time.sleep(FAULT_AFTER_S)

        if load.freezes:
            proxy.freeze_connections()
        time.sleep(LOAD_S - FAULT_AFTER_S)
    server.request("DELETE", "/leasehold/faults")


def count_without_leader(server: DevServer) -> int:
    """Waits for a renewal of each Lease, and returns how many get none. The others have a new term if they have lost theirs."""
    healed, end = datetime.now(UTC), time.monotonic() + RECOVERY_S

    def is_renewed(spec: Mapping[str, str]) -> bool:
        return bool(spec.get("holderIdentity")) and datetime.fromisoformat(spec["renewTime"]) > max(healed, datetime.fromisoformat(spec["acquireTime"]))

    while (count := sum(not is_renewed(lease["spec"]) for lease in server.request("GET", LEASES)["items"])) and time.monotonic() < end:
        time.sleep(1)
    return count


def lost_terms(load: Load, build: pathlib.Path, library: pathlib.Path, certificates: pathlib.Path) -> int:
    """`library` is a folder with the libleasehold.so that is measured."""
    logging.disable()  # asyncio complains of each connection that ends within its handshake
    sys.unraisablehook = lambda _: None
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificates / "server.pem", certificates / "server.key")
    with DevServer(build / "leasehold", "--enable-faults") as server, Proxy(server.port) as proxy, tempfile.NamedTemporaryFile() as out:
        proxy.tls = (tls, None) if load.scheme == "https" else None
        environment = {"LD_LIBRARY_PATH": str(library), "KUBECONFIG": "/dev/null", "LEASEHOLD_SERVER": f"{load.scheme}://127.0.0.1:{proxy.port}",
                       "LEASEHOLD_CERTIFICATE_AUTHORITY": str(certificates / "ca.pem")}

        def terms() -> int:
            return pathlib.Path(out.name).read_text().count("\n")

        with running([str(build / "tests" / "bench_many_groups"), "lease", "1", str(load.leases), "g"], environment, out.fileno()) as pid:
            wait_for(lambda: terms() >= load.leases, "a leader of each Lease", PATIENCE_S, 0.2)
            time.sleep(WINDOW_CLOSED_S)
            before = terms()
            apply(load, pid, server, proxy)
            return count_without_leader(server) + terms() - before


def compare(loads: Mapping[str, Load], build: pathlib.Path, others: list[pathlib.Path], rounds: int) -> bool:
    """Plays each load with all libraries at the same time. Returns false if our median loses more than the worst round of another one."""
    libraries = [(folder / "src" / "library" / "libleasehold.so").resolve(strict=True) for folder in (build, *others)]
    is_good = True
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ProcessPoolExecutor(len(libraries), multiprocessing.get_context("spawn")) as pool:
        subprocess.run([sys.executable, FRONT, "certificates", folder], check=True)
        for name, load in loads.items():
            lost: list[list[int]] = [[] for _ in libraries]
            for _ in range(rounds):
                runs = [pool.submit(lost_terms, load, build, library.parent, pathlib.Path(folder)) for library in libraries]
                for counts, run in zip(lost, runs, strict=True):
                    counts.append(run.result())

            is_worse = any(statistics.median(lost[0]) > max(counts) for counts in lost[1:])
            is_good = is_good and not is_worse
            print(f"{name}{': WORSE' if is_worse else ''}")
            for library, counts in zip(libraries, lost, strict=True):
                print(f"  {library.name} loses {counts} terms of {load.leases} Leases", flush=True)
    return is_good
