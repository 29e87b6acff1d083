"""What services run on: the real API server and the machine's clock. leasehold.testing has another host."""
import asyncio
import threading
import time

from . import _native
lazy from ._base import BaseService


class Host:
    """Its names begin with `_`, since programs see the host of tests."""

    _library: _native.Library = _native.real
    _handles_signals = True

    def _prepare(self, options: int) -> None:
        """Called before a service is opened with these options."""

    def _opened(self, service: BaseService) -> None:
        """Called when a service is open."""

    def _adopt(self, loop: asyncio.AbstractEventLoop) -> None:
        """Called when a service is used in an event loop."""

    def _now_ns(self) -> int:
        """The clock of Event.stop_by_ns."""
        return time.clock_gettime_ns(time.CLOCK_BOOTTIME)

    def _wait(self, event: threading.Event, seconds: float | None) -> bool:
        """As event.wait(), on the clock of this host."""
        return event.wait(seconds)


current = Host()  # of services that are opened from now on
