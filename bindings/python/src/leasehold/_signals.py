"""The handlers of stop_on_signals(), which a forked child must not inherit.

Python runs a handler some time after its signal, and forgets the signals that a child gets right after fork(). multiprocessing.Pool would wait for ever
for such a child. So the signals are blocked during fork(), until the child has the earlier handlers again.
"""
import asyncio
import contextlib
import os
import signal
import threading
from collections.abc import Callable

_numbers: frozenset[int] = frozenset()  # that have had a Handler
_forking = threading.local()  # .blocked: the signals that this thread has blocked for its fork()


class Handler:
    """Calls a function on a signal from now on, but only in this process."""

    def __init__(self, number: int, function: Callable[[int], None]) -> None:
        global _numbers
        _numbers |= {number}
        self._function, self._process = function, os.getpid()
        self.before = signal.getsignal(number) or signal.SIG_DFL  # None: a handler in C
        signal.signal(number, self)
        _wake_event_loop()

    def __call__(self, number: int, _frame: object) -> None:
        if os.getpid() == self._process:
            self._function(number)
        else:  # C code has forked, or a handler of the program calls this one
            signal.signal(number, self.before)
            os.kill(os.getpid(), number)


def longest_wait_s() -> float | None:
    """Only the main thread runs handlers, and a signal that another thread receives does not wake it. So it must not wait without a limit."""
    return 0.25 if threading.current_thread() is threading.main_thread() else None


def _wake_event_loop() -> None:
    """For the same reason. Any signal wakes a loop that has a handler of its own; SIGURG is ignored by default."""
    if signal.getsignal(signal.SIGURG) == signal.SIG_DFL:
        with contextlib.suppress(RuntimeError):  # no loop runs
            asyncio.get_running_loop().add_signal_handler(signal.SIGURG, lambda: None)


def _block() -> None:
    handled = {number for number in _numbers if isinstance(signal.getsignal(number), Handler)}
    _forking.blocked = handled - signal.pthread_sigmask(signal.SIG_BLOCK, handled)


def _unblock() -> None:
    signal.pthread_sigmask(signal.SIG_UNBLOCK, vars(_forking).pop("blocked", ()))


def _restore() -> None:
    for number in _numbers:
        while isinstance(handler := signal.getsignal(number), Handler):
            signal.signal(number, handler.before)
    _unblock()


os.register_at_fork(before=_block, after_in_parent=_unblock, after_in_child=_restore)
