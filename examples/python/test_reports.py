"""Tests without a server, and without waiting: pytest test_reports.py"""
import pytest
from leasehold.testing import Cluster

import reports


def test_a_report_each_second(leasehold_cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    tokens: list[int] = []

    def write_report(token: int) -> None:
        tokens.append(token)
        if len(tokens) == 3:
            leasehold_cluster.stop()

    monkeypatch.setattr(reports, "write_report", write_report)
    begin = leasehold_cluster.time()
    reports.main()
    assert len(tokens) == 3
    assert leasehold_cluster.time() - begin == pytest.approx(3, abs=0.5)


def test_another_process_takes_over(leasehold_cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    tokens: list[int] = []
    monkeypatch.setattr(reports, "write_report", tokens.append)
    with leasehold_cluster.running(reports.main):
        leasehold_cluster.wait_until(lambda: tokens)
        leasehold_cluster.let_lead("reports", "another-pod")
        leasehold_cluster.wait_until(lambda: leasehold_cluster.leader("reports") == "another-pod")
        first = tokens[0]
        leasehold_cluster.let_go("reports")
        leasehold_cluster.wait_until(lambda: tokens[-1] > first)  # a new term has a larger token
