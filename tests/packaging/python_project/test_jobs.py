"""Tests of the program, by the fixture that comes with the package."""
import asyncio
import datetime
import pickle
import time

import leasehold
import pytest
from anyio.to_thread import run_sync
from leasehold.testing import Cluster

import jobs


def test_reports_of_three_hours(leasehold_cluster: Cluster) -> None:
    reports: list[int] = []

    def work(term: leasehold.ThreadTerm) -> None:
        begin = leasehold_cluster.time()
        while term.wait(datetime.timedelta(hours=1)):
            reports.append(term.check())
            if leasehold_cluster.time() - begin >= 3 * 3600:
                leasehold_cluster.stop()

    with leasehold.Service() as service:
        service.lead("reports", work)
    assert len(reports) == 3


def test_both_jobs(leasehold_cluster: Cluster, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level("INFO", "leasehold")
    jobs.main()
    leasehold_cluster.let_lead("mails", "another-pod")
    leasehold_cluster.wait_until(lambda: "another-pod leads mails" in caplog.text and "stands by" in caplog.text)
    events: list[leasehold.Event] = [getattr(record, "event") for record in caplog.records]
    assert leasehold.EventKind.STOP_WORK in [event.kind for event in events]


def test_lock_and_clock_wait_for_a_thread_of_anyio(leasehold_cluster: Cluster) -> None:
    ended: list[str] = []

    def batch(name: str) -> None:
        leasehold_cluster.stop()
        time.sleep(0.3)
        ended.append(name)

    async def work(term: leasehold.Term) -> None:
        await asyncio.wait_for(run_sync(time.sleep, 0.3), 5)
        await run_sync(batch, "batch")

    async def main() -> None:
        async with leasehold.AsyncService() as service:
            await service.lead("reports", work)
        assert ended == ["batch"]

    asyncio.run(main())


def test_errors() -> None:
    with pytest.raises(leasehold.OptionError, match="lease-duration") as caught:
        leasehold.Service(lease_duration="soon")
    assert str(pickle.loads(pickle.dumps(caught.value))) == str(caught.value)
    assert leasehold.__version__
