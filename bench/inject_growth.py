#!/usr/bin/env python3
"""How time and memory of `leasehold inject` grow with its input: tests/python bench/inject_growth.py BUILD"""
import argparse
import json
import os
import pathlib
import subprocess
import tempfile
from typing import NamedTuple

APP = (pathlib.Path(__file__).resolve().parents[1] / "deploy/app.yaml").read_text()
MIB = 2**20


class Cost(NamedTuple):
    cpu_s: float
    memory_mib: float


def cost_of(build: pathlib.Path, text: str) -> Cost:
    with tempfile.TemporaryFile("w+") as file:
        file.write(text)
        file.seek(0)
        process = subprocess.Popen([build / "leasehold", "inject", "--image=leasehold"], stdin=file, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        usage = os.wait4(process.pid, 0)[2]
    return Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024)


def with_services(count: int) -> str:
    services = ({"kind": "Service", "metadata": {"name": f"s{i}"}, "spec": {"selector": {"app": "reports"}}} for i in range(count))
    return "\n---\n".join([APP, *map(json.dumps, services)])


def compare(title: str, cost: Cost, other: Cost) -> None:
    print(f"{title}: {cost.cpu_s:.2f} s and {cost.memory_mib:.0f} MiB, "
          f"which is {cost.cpu_s / other.cpu_s:.1f} times the time, and {cost.memory_mib / other.memory_mib:.1f} times the memory")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    build = parser.parse_args().build
    compare("3,000 Services against 300", cost_of(build, with_services(3000)), cost_of(build, with_services(300)))
    compare("31 MiB with too many values, as JSON against YAML", cost_of(build, "[" + "{}," * (31 * MIB // 3) + "{}]"),
            cost_of(build, "- {}\n" * (31 * MIB // 5)))


if __name__ == "__main__":
    main()
