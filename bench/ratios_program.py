"""The program in Python of ratios.py: `ratios_program.py HANDOVERS`. It prints lines with the name of a measure and one value in microseconds."""
import asyncio
import sys
import time
import timeit

import leasehold

BATCHES, CALLS = 20, 2000
HOLD_OFF_S, TERM_S = 0.05, 0.1  # so the former leader stands by again before the next handover


async def main(handovers: int) -> None:
    resigned_at: list[float] = []
    leaders: list[leasehold.Group] = []
    first_leads = asyncio.Event()

    async def work(term: leasehold.Term) -> None:
        if not leaders:
            for seconds in timeit.repeat(term.check, number=CALLS, repeat=BATCHES):
                print("python_check", seconds * 1e6 / CALLS)
        elif term.group is not leaders[-1]:  # on a busy machine, the standby can be too slow
            print("asyncio_handover", (time.monotonic() - resigned_at[-1]) * 1e6)
        leaders.append(term.group)
        first_leads.set()

        await asyncio.sleep(TERM_S)
        if len(resigned_at) == handovers:
            second.stop()
            first.stop()
        else:
            resigned_at.append(time.monotonic())
            term.group.resign(HOLD_OFF_S)
        await asyncio.Event().wait()

    async def join() -> None:
        """The loser of a race for the new Lease would wait for up to 80 ms at the next free lock, and so for longer than the hold-off."""
        await first_leads.wait()
        await second.lead("python", work)

    async with leasehold.AsyncService() as first, leasehold.AsyncService() as second:
        await asyncio.gather(first.lead("python", work), join())


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1])))
