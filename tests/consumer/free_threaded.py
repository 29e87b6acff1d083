"""A pool whose thread was started by the work also serves the rest of the program. The end of the term cancels only the tasks of the work."""
import asyncio
import concurrent.futures
import sys

import leasehold


async def check(pool):
    loop = asyncio.get_running_loop()
    loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
    tasks = asyncio.Queue()

    async def idle():
        tasks.put_nowait(asyncio.current_task())
        await asyncio.Future()

    def spawn():
        asyncio.run_coroutine_threadsafe(idle(), loop)

    async def work(_term):
        await loop.run_in_executor(pool, int)
        await asyncio.to_thread(spawn)
        await asyncio.Future()

    async with leasehold.AsyncService(lease_duration=600) as service:
        lead = asyncio.create_task(service.lead("reports", work))
        inside = await tasks.get()
        await loop.run_in_executor(pool, spawn)
        outside = await tasks.get()
        service.stop()
        await lead
    assert inside.cancelled()
    assert not outside.done()


assert sys.flags.thread_inherit_context
asyncio.run(check(None))
asyncio.run(check(concurrent.futures.ThreadPoolExecutor(1)))
