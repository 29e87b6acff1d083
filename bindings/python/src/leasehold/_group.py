"""Groups, their terms, and events."""
import contextlib
import contextvars
import ctypes
import dataclasses
import datetime
import enum
import sys
from collections.abc import Callable

from . import _errors, _host, _native
from ._members import Member, Roster
lazy from ._base import BaseService

# Term.is_valid() calls it before it returns False. The work of AsyncService.lead() sets it.
on_failed_check: contextvars.ContextVar[Callable[[Term], None]] = contextvars.ContextVar("leasehold check", default=lambda _term: None)


class EventKind(enum.IntEnum):
    """The kinds of events. Later releases add kinds: ignore those that you do not know."""
    STARTED_LEADING = 1
    STOP_WORK = 2
    STOPPED_LEADING = 3
    LEADER_CHANGED = 4
    WARNING = 5
    CLOSED = 6
    EXTENDED = 7
    MEMBERS_CHANGED = 8
    LEADER_ADDRESS = 9
    PAUSED = 10
    RESUMED = 11

    @classmethod
    def _missing_(cls, value: object) -> EventKind | None:
        if not isinstance(value, int):
            return None
        kind = int.__new__(cls, value)
        kind._name_, kind._value_ = f"KIND_{value}", value
        return kind


class TermEnded(BaseException):
    """The term is over: another process may lead now. Like asyncio.CancelledError, it passes `except Exception`, since the work must not continue."""

    _election: tuple[int, str] | None = None  # of the term whose check() has raised it; plain values, so that it can be pickled


def _let_pools_pass_it_on() -> None:
    """The pools of multiprocessing pass on only an Exception. Any other error ends their thread, and the caller of the job waits for ever.

    That module uses the name only in `except Exception`, so a global of that name makes it catch TermEnded, too. Raising a subclass of Exception
    instead would let the job itself swallow it."""
    if pools := sys.modules.get("multiprocessing.pool"):
        vars(pools).setdefault("Exception", (Exception, TermEnded))


class Group:
    """One election, in which this process is a candidate or an observer. Any thread may call its methods, also after the service was closed."""

    def __init__(self, service: BaseService, handle: int, name: str) -> None:
        self._service = service
        self._library = service._host._library
        # It outlives the service, since another thread may be in is_leading() while the service is closed. None: see _abandon().
        self._handle: _native.Handle | None = _native.Handle(handle, self._library.group_unref)
        self._kills_if_late = False
        self._ended_term = 0  # for which TermEnded was last raised, in any task or thread
        self.name = name
        self.identity: str = self._library.group_identity(handle).decode()

    def __repr__(self) -> str:
        return f"<leasehold.Group {self.name!r}>"

    def __reduce__(self) -> tuple[type[str], tuple[str]]:
        return str, (self.name,)  # so that a log record with its event can be sent to another process

    def is_leading(self) -> bool:
        """True while this process leads. It reads the clock itself, so it turns false in time even if this process was frozen."""
        return bool(self._library.group_is_leading(self._handle))

    def leader(self) -> str:
        """The identity of the leader; "": none is known."""
        identity = ctypes.create_string_buffer(256)
        if handle := self._handle:
            _errors.check(self._library.group_leader(handle, identity, len(identity)))
        return identity.value.decode()

    def term(self) -> Term | None:
        """The current term while this process leads, else None."""
        term = _native.TermStruct(size=ctypes.sizeof(_native.TermStruct))
        if self._library.group_term(self._handle, ctypes.byref(term)) <= 0:
            return None
        return Term(self, term.number, int(term.token), term.lock_uid.decode())

    def work_stopped(self, term: int) -> None:
        """Reports that all work of this term has ended. The library releases the lock only after that. Only for a program that reads the
        events itself; lead() reports it for you."""
        if handle := self._handle:
            _errors.check(self._library.group_work_stopped(handle, term))

    def resign(self, campaign_again_after: float | datetime.timedelta | None = 0) -> None:
        """Gives up leadership, and campaigns again after this time (in seconds, or a timedelta); 0: after the retry period, None: never."""
        if isinstance(campaign_again_after, datetime.timedelta):
            campaign_again_after = campaign_again_after.total_seconds()
        if campaign_again_after is not None and campaign_again_after < 0:
            raise _errors.error_of(_errors.ARGUMENT, f"cannot campaign again {campaign_again_after} s from now: give 0 or more")
        after_ns = _native.FOREVER if campaign_again_after is None else round(campaign_again_after * 1e9)
        _errors.check(self._library.group_resign(self._open_handle(), after_ns))

    def close(self) -> None:
        """Leaves the election, and returns at once. The lock is released when the work has ended."""
        if handle := self._handle:
            _errors.check(self._library.group_close(handle))

    def kill_if_late(self) -> None:
        """Lets the kernel kill this process (SIGKILL) if the work of a term has not ended in time, for example because the process hangs."""
        self._service.check(self._library.fence_guard(self._open_handle()))
        self._kills_if_late = True

    def _open_handle(self) -> _native.Handle:
        if handle := self._handle:
            return handle
        raise _errors.error_of(_errors.STATE, f"group {self.name} has closed")

    def _election(self) -> tuple[int, str]:
        """Equal for all groups that a service opens with this name."""
        return id(self._service), self.name

    def _renewed_s(self) -> float:
        """When the lease was last renewed, in seconds since 1970."""
        record = _native.RecordStruct(size=ctypes.sizeof(_native.RecordStruct))
        self._library.group_record(self._handle, ctypes.byref(record))
        return float(record.renewed_us / 1e6)

    def _abandon(self) -> None:
        """Leaves the election without a release, so that the lease expires. No event follows."""
        service = self._service
        with service._lock:
            for address in [address for address, group in service._groups.items() if group is self]:
                del service._groups[address], service._terms[address]
            self._handle = None  # the library ends a group when its last reference is dropped


@dataclasses.dataclass(frozen=True)
class Term:
    """One uninterrupted leadership of this process. Call check() before each step of the work, and send the token with each write."""
    group: Group
    number: int
    token: int  # fencing token: larger in each later term, also in other processes
    lock_uid: str  # differs after the lock was deleted and created again

    def is_valid(self) -> bool:
        """True until the work must stop. It reads the clock itself, so it turns false in time even if the event loop hangs.

        In the work of AsyncService.lead(), False begins the clean-up of the calling task, as the TermEnded of check() does."""
        if self._lasts():
            return True
        on_failed_check.get()(self)
        return False

    def _lasts(self) -> bool:
        """As is_valid(), for the package itself: the work does not learn the answer, so it begins no clean-up."""
        current = self.group.term()
        return current is not None and current.number == self.number

    def check(self) -> int:
        """Returns the fencing token, or raises TermEnded if the work must stop."""
        if not self.is_valid():
            raise self._end()
        return self.token

    def _end(self) -> TermEnded:
        _let_pools_pass_it_on()
        error = TermEnded(f"this process does not lead {self.group.name} any more")
        with contextlib.suppress(AttributeError):  # a test's stand-in for the group may have only the public names
            error._election = self.group._election()
            self.group._ended_term = self.number
        return error


@dataclasses.dataclass(frozen=True)
class Event:
    """What has happened in the elections and rosters of a service. Iterate over the service to read its events."""

    kind: EventKind
    name: str  # as in the JSON output of the command line
    text: str  # a sentence for a log
    group: Group | None  # None: the event concerns the whole service
    term: int  # number of the term
    token: int | None  # fencing token of the term
    lock_uid: str
    stop_by_ns: int  # CLOCK_BOOTTIME: the work must have ended by then
    must_kill: bool  # another candidate may lead already
    reason: str  # why the term ends
    holder: str
    address: str  # IP address of the leader's Pod, with the option leader_address
    roster: Roster | None  # whose members have changed
    members: tuple[Member, ...]  # its members now

    def time_left(self) -> float:
        """Seconds until the work must have ended; 0 if that time is over."""
        return max(0.0, (self.stop_by_ns - (self.group._service._host if self.group else _host.current)._now_ns()) / 1e9)
