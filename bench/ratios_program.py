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

    async def work(term: leasehold.Term) -> None:
        if resigned_at:
            print("asyncio_handover", (time.monotonic() - resigned_at[-1]) * 1e6)
        else:
            for seconds in timeit.repeat(term.check, number=CALLS, repeat=BATCHES):
                print("python_check", seconds * 1e6 / CALLS)

        await asyncio.sleep(TERM_S)
        if len(resigned_at) == handovers:
            second.stop()
            first.stop()
        else:
            resigned_at.append(time.monotonic())
            term.group.resign(HOLD_OFF_S)
        await asyncio.Event().wait()

    async with leasehold.AsyncService() as first, leasehold.AsyncService() as second:
        await asyncio.gather(first.lead("python", work), second.lead("python", work))


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1])))
