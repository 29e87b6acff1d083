#!/usr/bin/env python3
"""A Pod with a sidecar: `leasehold sidecar`, and beside it a program that asks it before each step. Each is started again when it ends, as by
the kubelet.

Usage: pod.py FILE LEASEHOLD GROUP [OPTIONS]     OPTIONS: of leasehold sidecar
       pod.py --program FILE URL [SECONDS]       the program alone; each step takes as long, or a random time
"""
import ctypes
import json
import random
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from types import FrameType

from stamping import boottime_ns, work

PR_SET_PDEATHSIG = 1
STEP_S = (0.1, 2.0)
RESTART_S = 0.3
GET = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def step(path: str, url: str, seconds: float) -> bool:
    """Asks, and works if the answer is 200. The answer says for how long it counts, since before the request."""
    before = boottime_ns()
    try:
        with GET.open(url, timeout=1) as response:
            answer = json.load(response)
    except (OSError, ValueError):  # 503, too
        return False
    seconds = min(seconds, answer.get("valid_for_ms", seconds * 1000) / 1000)
    work(path, int(answer["fencing_token"]), before + int(seconds * 1e9))
    return True


def program(path: str, url: str, seconds: float | None) -> None:
    while True:
        if not step(path, url, seconds or random.uniform(*STEP_S)):
            time.sleep(0.05)


def die_with_the_pod() -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def pod(path: str, leasehold: str, group: str, options: list[str]) -> None:
    holder = socket.socket()  # keeps the port while no sidecar listens
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    address = f"127.0.0.1:{holder.getsockname()[1]}"
    containers = {"program": [sys.executable, __file__, "--program", path, f"http://{address}/leader"],
                  "sidecar": [leasehold, "sidecar", group, "--http", address, *options]}
    running: dict[str, subprocess.Popen[bytes]] = {}
    asked: list[int] = []

    def stop(number: int, _frame: FrameType | None) -> None:
        asked.append(number)
    signal.signal(signal.SIGTERM, stop)
    while not asked:
        for name, command in containers.items():
            if name not in running or running[name].poll() is not None:
                running[name] = subprocess.Popen(command, preexec_fn=die_with_the_pod)
        time.sleep(RESTART_S)
    for container in running.values():  # the sidecar last, as Kubernetes does
        container.terminate()
        container.wait()


if __name__ == "__main__":
    if sys.argv[1] == "--program":
        program(sys.argv[2], sys.argv[3], float(sys.argv[4]) if sys.argv[4:] else None)
    else:
        pod(sys.argv[1], sys.argv[2], sys.argv[3], sys.argv[4:])
