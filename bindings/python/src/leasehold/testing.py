"""A Kubernetes cluster in memory, for tests of your program: no server, and no waiting.

    def test_three_reports(leasehold_cluster, monkeypatch):  # a fixture of pytest; elsewhere: with leasehold.testing.Cluster() as cluster
        tokens = []

        def write_report(token):
            tokens.append(token)
            if len(tokens) == 3:
                leasehold_cluster.stop()

        monkeypatch.setattr(program, "write_report", write_report)
        program.main()

Services that are opened meanwhile use this cluster and its clock. The clock stands still while your program works. It jumps when the work waits in
term.wait(), or when the event loop of an AsyncService has nothing to do before its next timer. A jump ends at the next event of an election, so work
starts and stops on time, within 0.1 s or 1 % of the jump. Leases are renewed on the way, so an hour takes about 0.3 s.

The clock does not wait for a real socket or child process, so asyncio.wait_for() around one times out at once. Test such work with `leasehold dev`.
"""
import asyncio
import contextlib
import ctypes
import datetime
import functools
import inspect
import threading
import time
from collections.abc import Callable, Iterator
from ctypes import c_bool, c_char_p, c_int, c_uint64, c_void_p
from types import TracebackType
from typing import Any, Self

from . import _errors, _host, _native
from ._base import BaseService
from ._group import Group
from ._options import encode
from ._tasks import AsyncService
from ._threads import Service

__all__ = ["Cluster"]

PAUSE_S = 0.001  # in which other threads can go on before the clock jumps
STEP_NS = 100_000_000  # a jump looks for events this often at first
WORK_S = 1.0  # for which the clock stands still while other work goes on; if that takes longer, it waits for something else than the clock
PATIENCE_S = 10.0  # of wait_until()


_FUNCTIONS: dict[str, tuple[Any, ...]] = {
    "testing_share": (c_int, c_void_p, c_void_p), "testing_advance": (c_int, c_void_p, c_uint64), "testing_let_lead": (c_int, c_void_p, c_char_p),
    "testing_let_go": (c_int, c_void_p, c_bool), "testing_hang": (c_int, c_void_p, c_bool), "testing_cut": (c_int, c_void_p, c_bool),
    "testing_refuse": (c_int, c_void_p, c_int), "testing_put_pod": (c_int, c_void_p, c_char_p, c_char_p, c_bool),
    "testing_delete_pod": (c_int, c_void_p, c_char_p)}


@functools.cache
def _load() -> _native.Library:
    return _native.Library("libleasehold-testing", {**_native.FUNCTIONS, **_FUNCTIONS})


class Cluster(_host.Host):
    """Also simulates other processes and faults. Groups are named as in your program."""

    _handles_signals = False

    def __init__(self) -> None:
        self._library = _load()
        self._services: list[BaseService] = []
        self._work_is_waited_for = True
        self._waiting: dict[object, tuple[int, threading.Event]] = {}  # until which time of the cluster, or which event
        self._lock = threading.Lock()  # of _waiting
        self._loops = contextlib.ExitStack()  # gives event loops their own clocks back
        self._before = _host.current
        handle = ctypes.c_void_p()
        _errors.check(self._library.service_open(ctypes.byref(handle), None))
        self._own = _native.Handle(handle.value, self._library.service_unref)  # a service that takes part in nothing

    def __enter__(self) -> Self:
        self._before, _host.current = _host.current, self
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None) -> None:
        self.stop()
        _host.current = self._before
        self._loops.close()

    def stop(self) -> None:
        """Stops all services, as a signal would: lead() returns when its work has ended."""
        for service in list(self._services):
            service.stop()

    @contextlib.contextmanager
    def running(self, program: Callable[[], object]) -> Iterator[None]:
        """Runs a program in a thread during the block, and stops it at the end. An exception of the program is raised there. `program` can also be a
        coroutine function."""
        failures: list[BaseException] = []

        def run() -> None:
            try:
                result = program()
                if inspect.iscoroutine(result):
                    asyncio.run(result)
            except BaseException as error:
                failures.append(error)

        thread = threading.Thread(target=run, name="leasehold program", daemon=True)
        thread.start()
        try:
            yield
        finally:
            self.wait_until(lambda: self._services or not thread.is_alive())
            self.stop()
            thread.join(PATIENCE_S)
        if failures:
            raise failures[0]
        if thread.is_alive():
            raise TimeoutError(f"the program still runs {PATIENCE_S:.0f} s after it was asked to stop")

    # ---- time ----

    def time(self) -> float:
        """Seconds on the clock of the cluster."""
        return self._now_ns() / 1e9

    def _now_ns(self) -> int:
        return int(self._library.service_now_ns(self._own))

    def advance(self, duration: float | datetime.timedelta) -> None:
        """Moves the clock forward, by seconds or a timedelta. Leases are renewed or expire on the way."""
        if isinstance(duration, datetime.timedelta):
            duration = duration.total_seconds()
        _errors.check(self._library.testing_advance(self._own, round(duration * 1e9)))

    def wait_until(self, condition: Callable[[], object]) -> None:
        """Lets time pass until the condition is true, for example that another process leads."""
        end = time.monotonic() + PATIENCE_S
        while not condition():
            if time.monotonic() > end:
                raise TimeoutError(f"the condition is still false after {PATIENCE_S:.0f} s")
            time.sleep(PAUSE_S)
            self.advance(0.1)

    def _wait(self, event: threading.Event, seconds: float | None) -> bool:
        if seconds is None:
            return event.wait()
        begin_ns = self._now_ns()
        end_ns = begin_ns + round(seconds * 1e9)
        me = object()
        with self._lock:
            self._waiting[me] = end_ns, event
        try:
            is_next = False
            while not event.wait(0 if is_next else PAUSE_S):
                self._settle(event)  # a request to stop that came before must not wait until the clock has moved
                if event.is_set():
                    break
                with self._lock:
                    if self._now_ns() >= end_ns:
                        return False
                    is_next = all(end_ns <= other_ns for other_ns, _ in self._waiting.values())
                    if is_next:
                        self._step(begin_ns, end_ns)
            return True
        finally:
            with self._lock:
                del self._waiting[me]

    def _step(self, begin_ns: int, end_ns: int) -> None:
        """Makes one step of a jump. The steps grow, so that a jump of days needs few of them."""
        now_ns = self._now_ns()
        step_ns = max(STEP_NS, (now_ns - begin_ns) // 100)
        _errors.check(self._library.testing_advance(self._own, max(0, min(step_ns, end_ns - now_ns))))

    def _has_busy_work(self) -> bool:
        """Work that was asked to stop is busy, although its thread may not have woken up yet."""
        with self._lock:
            waiting = sum(not event.is_set() for _, event in self._waiting.values())
        return sum(len(s._led) for s in self._services if isinstance(s, Service)) > waiting

    def _settle(self, event: threading.Event) -> None:
        """Returns when the services have handled all that has happened until now, and all other work waits, too, or `event` is set."""
        self.advance(0)
        while any(service._is_busy() for service in self._services):
            time.sleep(PAUSE_S / 10)
        end = time.monotonic() + WORK_S
        while self._work_is_waited_for and self._has_busy_work() and not event.is_set():
            time.sleep(PAUSE_S / 10)
            self._work_is_waited_for = time.monotonic() < end

    # ---- other processes, and faults ----

    def leader(self, group: str) -> str:
        """The identity of the leader; "": there is none."""
        return self._find(group).leader()

    def let_lead(self, group: str, identity: str = "somebody-else") -> None:
        """Gives the lock to another process, which renews it until let_go(). If your program leads, its work must stop at once."""
        _errors.check(self._library.testing_let_lead(self._find(group)._handle, encode(identity)))

    def let_go(self, group: str, released: bool = True) -> None:
        """Ends the other process. If it has not released the lock, its lease must expire before your program can lead."""
        _errors.check(self._library.testing_let_go(self._find(group)._handle, released))

    def hang(self, hangs: bool = True) -> None:
        """The API server accepts requests, and does not answer. With False it works again."""
        _errors.check(self._library.testing_hang(self._own, hangs))

    def cut(self, cut: bool = True) -> None:
        """The API server cannot be reached. With False it can be reached again."""
        _errors.check(self._library.testing_cut(self._own, cut))

    def refuse(self, status: int) -> None:
        """The API server answers each request with this HTTP status, for example 403. With 0 it works again."""
        _errors.check(self._library.testing_refuse(self._own, status))

    def put_pod(self, name: str, labels: str = "", ready: bool = True) -> None:
        """Creates or changes a running Pod. Labels have the form "app=reports,tier=web"."""
        _errors.check(self._library.testing_put_pod(self._own, encode(name), encode(labels) if labels else None, ready))

    def delete_pod(self, name: str) -> None:
        """Deletes a Pod."""
        _errors.check(self._library.testing_delete_pod(self._own, encode(name)))

    def _find(self, name: str) -> Group:
        """The group as a service of the program has opened it, since that knows its lock."""
        for service in self._services:
            if group := service.group(name):
                return group
        raise _errors.error_of(_errors.STATE, f"no service takes part in the election of {name}, or observes it")

    # ---- services of the program ----

    def _prepare(self, options: int) -> None:
        _errors.check(self._library.testing_share(options, self._own))

    def _opened(self, service: BaseService) -> None:
        self._services.append(service)

    def _adopt(self, loop: Any) -> None:
        """Gives an event loop the clock of the cluster. Loops of other makers, such as uvloop, keep their own."""
        selector: Any = getattr(loop, "_selector", None)
        if selector is None or "time" in vars(loop):
            return
        select, difference = selector.select, loop.time() - self.time()

        def jump(timeout: float | None = None) -> Any:
            if timeout is None or timeout <= 0:
                return select(timeout)
            begin_ns = self._now_ns()
            end_ns = begin_ns + round(timeout * 1e9)
            self.advance(0)  # events that this brings are ready now
            ready = select(PAUSE_S)
            if any(s._has_threads() for s in self._services if isinstance(s, AsyncService)):
                return ready
            while not ready and self._now_ns() < end_ns:
                self._step(begin_ns, end_ns)
                ready = select(0)
            return ready

        def restore() -> None:
            del loop.time, selector.select

        selector.select, loop.time = jump, lambda: self.time() + difference
        self._loops.callback(restore)
