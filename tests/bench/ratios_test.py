"""The programs of bench/ratios.py measure handovers between candidates that have never raced. The loser of a race waits at a free lock."""
import subprocess

import pytest
import ratios
from support import BUILD, LEASEHOLD
from support.process import PATIENCE_S
from support.server import DevServer


@pytest.mark.parametrize("program", [0, 1], ids=["c", "python"])
def test_only_one_candidate_creates_the_lease(program, tmp_path):
    command = ratios.prepare(BUILD, 0, tmp_path)[program]
    environment = ratios.environment_of(BUILD, tmp_path)
    with DevServer(LEASEHOLD, "--enable-faults", kubeconfig=tmp_path / "kubeconfig") as server:
        server.fault(action="delay", ms=500, verb="create")  # a candidate that has started too finds no Lease meanwhile
        subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True, timeout=PATIENCE_S)
        assert server.request("GET", "/leasehold/faults")["rules"][0]["hits"] == 1
