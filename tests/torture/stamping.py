"""How the workers of the torture in Python work: they stamp a file for a while, in the format of tests/e2e/stamp.h."""
import os
import time

PAUSE_S = 0.005


def boottime_ns() -> int:
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def work(path: str, worker: int, until_ns: int) -> None:
    """Stamps as `worker` until that time. Each stamp has the time that was compared, so that none is too late."""
    name = os.environ.get("LEASEHOLD_IDENTITY", "-")
    with open(path, "ab", buffering=0) as file:
        while (now := boottime_ns()) < until_ns:
            file.write(f"{now} {worker} {name}\n".encode())
            time.sleep(PAUSE_S)
