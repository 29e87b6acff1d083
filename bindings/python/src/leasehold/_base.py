"""What Service and AsyncService share: everything that does not wait."""
import ctypes
import logging
import os
import select
import signal
import threading
import warnings
import weakref
from collections.abc import Mapping
from typing import Any, Unpack

from . import _errors, _exit, _host, _native, _signals
from ._group import Event, EventKind, Group, Term
from ._members import Roster, read_members
from ._options import encode, native_options
from ._settings import GroupOptions, Options, RosterOptions
lazy from ._leading import Leading

log = logging.getLogger("leasehold")
CLOSE_S = 10.0  # in which close() expects the end of work that runs elsewhere
STILL_WAITING = "still waiting for the work to end; SIGQUIT (Ctrl-\\) ends the process at once, unless it is PID 1"
TOO_LATE = "the program exits, and would not release the lock of a daemon thread: campaign earlier, or in a thread that is no daemon"
LEVELS = {EventKind.WARNING: logging.WARNING, EventKind.EXTENDED: logging.DEBUG}


def _abandon(library: _native.Library, handle: int) -> None:
    warnings.warn("a leasehold service was not closed: other candidates must wait until its leases expire", ResourceWarning, stacklevel=2)
    library.service_unref(handle)


def _readable(fd: int, seconds: float | None) -> bool:
    if not hasattr(select, "poll"):  # eventlet removes it. Unlike the system's select(), eventlet's accepts descriptors above 1023.
        return bool(select.select([fd], [], [], seconds)[0])
    waiting = select.poll()
    waiting.register(fd, select.POLLIN)
    return bool(waiting.poll(seconds and seconds * 1000))


class BaseService:
    def __init__(self, **options: Unpack[Options]) -> None:
        self._address: int | None = None
        self._host = _host.current
        self._library: _native.Library = self._host._library
        library = self._library
        self._lock = threading.RLock()  # of these dicts: a group must be in them when its first event is read
        self._groups: dict[int, Group] = {}
        self._rosters: dict[int, Roster] = {}
        self._terms: dict[int, int] = {}  # the newest term of each group
        self._led: dict[Group, int] = {}  # the newest term of each group whose work lead() runs, until that work has ended
        self._leading: dict[Group, Leading] = {}  # the call of lead() that each group belongs to
        self._calls: set[Leading] = set()  # calls of lead() that wait for the end of their elections
        self._stopping = False
        self._ended = False  # the last event was read
        self._handling = False  # an event was read, and the next one was not asked for
        self._signals: dict[signal.Signals, Any] = {}  # the handlers that stop_on_signals() has replaced
        handle = ctypes.c_void_p()
        with native_options(self._host, options, environment=True) as native:
            self._host._prepare(native)
            if (code := library.service_open(ctypes.byref(handle), native)) < 0:
                raise _errors.error_of(code, library.options_error(native))
        assert handle.value
        if (code := library.service_start_thread(handle)) < 0:
            error = _errors.error_of(code)
            library.service_unref(handle)
            raise error
        self._abandoned = weakref.finalize(self, _abandon, library, handle.value)
        self._abandoned.atexit = False
        self._address = handle.value
        self._host._opened(self)
        _exit.watch(self)

    @property
    def _handle(self) -> int | None:
        """None: the service was freed. The garbage collector does that before it runs the `finally` of a coroutine that still uses the service."""
        address = self._address
        return address if address and self._abandoned.alive else None

    def campaign(self, name: str, **options: Unpack[GroupOptions]) -> Group:
        """Makes this process a candidate in the election of a group. Options override those of the service.

        The option exit_if_late ends late work only if your program reads the events itself. That lead() reads them for other groups does not count.

        Raises a StateError after stop(), and in a daemon thread once the program exits. So does lead()."""
        if _exit.is_too_late():  # if the exit begins after this check, it stops this service
            raise _errors.error_of(_errors.STATE, TOO_LATE)
        return self._open_group(name, _native.CANDIDATE, options)

    def observe(self, name: str, **options: Unpack[GroupOptions]) -> Group:
        """Watches who leads a group, without taking part."""
        return self._open_group(name, _native.OBSERVER, options)

    def group(self, name: str) -> Group | None:
        """The group of this name while this service takes part in its election, for example by lead(). None: there is none."""
        with self._lock:
            return next((group for group in self._groups.values() if group.name == name), None)

    def roster(self, **options: Unpack[RosterOptions]) -> Roster:
        """Follows the Pods that match the options `selector` and `namespace`. The event MEMBERS_CHANGED reports each change."""
        service, handle = self._open_handle(), ctypes.c_void_p()
        with native_options(self._host, options, environment=False) as native, self._lock:
            self.check(self._library.roster_open(ctypes.byref(handle), service, native if options else None))
            assert handle.value
            if handle.value in self._rosters:  # the library gives each selector one roster, and counts its references
                self._library.roster_unref(handle)
            else:
                self._rosters[handle.value] = Roster(self._library, handle.value)
            return self._rosters[handle.value]

    def stop(self) -> None:
        """Asks all work to stop and all groups to close, and returns at once. Any thread and any signal handler may call it, also after the
        service was closed."""
        self._stopping = True
        with self._lock:  # another thread may free the service. A signal handler may hold the lock already: it is reentrant.
            if self._handle is not None:
                _errors.check(self._library.service_stop(self._handle))

    def stop_on_signals(self, *numbers: signal.Signals) -> None:
        """Calls stop() on these signals; without an argument, on SIGTERM and SIGINT (Ctrl-C). Only the main thread may call it. close() restores the
        handlers that were there before. A forked child that gets such a signal handles it as if this had not been called.

        A handler that is installed later replaces this one. If your framework does that, call stop() when it shuts down."""
        def stop(number: int) -> None:
            if self._stopping and number == signal.SIGINT:  # the user has pressed Ctrl-C again
                log.warning(STILL_WAITING)
            self.stop()

        for number in (numbers or (signal.SIGTERM, signal.SIGINT)) if self._host._handles_signals else ():
            self._signals.setdefault(number, _signals.Handler(number, stop).before)

    def metrics(self) -> str:
        """The metrics of all groups as text for Prometheus. Set the option `statistics` to True."""
        handle, size = self._open_handle(), 4096
        while True:
            text = ctypes.create_string_buffer(size)
            length = self._library.service_metrics(handle, text, size)
            if length < size:
                return text.value.decode()
            size = length + 256  # the text can grow between two calls

    def check(self, code: int) -> None:
        """For the package: raises an Error with the sentence of the service if `code` is one."""
        if code < 0:
            sentence = ctypes.create_string_buffer(512)
            if self._handle is not None:
                self._library.service_error(self._handle, sentence, len(sentence))
            raise _errors.error_of(code, sentence.value)

    def _open_handle(self) -> int:
        if self._handle is None:
            raise _errors.error_of(_errors.STATE, "the service was closed: open another one")
        return self._handle

    def _open_group(self, name: str, role: int, options: Mapping[str, object]) -> Group:
        service, handle = self._open_handle(), ctypes.c_void_p()
        with native_options(self._host, options, environment=False) as native, self._lock:
            self.check(self._library.group_open(ctypes.byref(handle), service, encode(name), role, native if options else None))
            assert handle.value
            group = self._groups[handle.value] = Group(self, handle.value, name)
            return group

    # ---- events ----

    def _next_event(self) -> Event | None:
        """The oldest unread event; None: there is none now."""
        library, raw = self._library, ctypes.c_void_p()
        with self._lock:
            self._handling = False
            if _errors.check(library.service_next_event(self._open_handle(), ctypes.byref(raw))) == 0:
                return None
            self._handling = True
            handle, kind, term = library.event_group(raw), EventKind(library.event_kind(raw)), library.event_term(raw)
            group, roster = self._groups.get(handle), self._rosters.get(library.event_roster(raw))
            if kind == EventKind.STARTED_LEADING:
                self._terms[handle] = term
                if self._calls and group not in self._leading:  # lead() reads this event of campaign(), so the program never sees it
                    _errors.check(library.group_work_unknown(handle, term))
            elif kind == EventKind.CLOSED and handle:
                self._groups.pop(handle, None)
                self._terms.pop(handle, None)
            elif kind == EventKind.CLOSED:
                self._ended = True
        token = library.event_token(raw)
        event = Event(
            kind=kind, name=library.event_name(raw).decode(), text=library.event_text(raw).decode(errors="replace"), group=group, term=term,
            token=int(token) if token else None, lock_uid=library.event_lock_uid(raw).decode(), stop_by_ns=library.event_stop_by_ns(raw),
            must_kill=library.event_must_kill(raw), reason=library.reason_name(library.event_reason(raw)).decode(),
            holder=library.event_holder(raw).decode(errors="replace"), address=library.event_address(raw).decode(), roster=roster,
            members=read_members(library, library.event_members(raw)))
        stands_by = group is not None and kind == EventKind.LEADER_CHANGED and event.holder and group.identity not in ("", event.holder)
        log.log(LEVELS.get(kind, logging.INFO), "%s%s", event.text, f"; {group.identity} stands by" if group and stands_by else "", extra={"event": event})
        return event

    def _lead(self, event: Event) -> None:
        """Passes an event to the call of lead() that it concerns."""
        leading = self._leading.get(event.group) if event.group else None
        if leading:
            try:
                leading.handle(event)
            except Exception as error:
                leading.failed(error)
        if self._ended:
            self._end_calls()

    def _end_calls(self, failure: BaseException | None = None) -> None:
        """No event will come any more, or none can be read."""
        for leading in list(self._calls):
            if failure:
                leading.failed(failure)
            leading.end()

    # ---- the end ----

    def _stop_and_confirm(self) -> None:
        """For close(): all work that the program runs itself has ended by then."""
        self.stop()
        with self._lock:
            ended = [(group, self._terms[handle]) for handle, group in self._groups.items() if handle in self._terms]
        for group, term in ended:
            self._confirm(group, term)

    def _confirm_event(self, event: Event) -> None:
        """The answer to an event that close() reads: this term has no work, or none any more."""
        if event.kind in (EventKind.STARTED_LEADING, EventKind.STOP_WORK) and event.group:
            self._confirm(event.group, event.term)

    def _confirm(self, group: Group, term: int) -> None:
        if self._led.get(group) != term:
            group.work_stopped(term)

    def _work_ended(self, term: Term) -> None:
        """The work of lead() has ended. Any thread may call it."""
        with self._lock:  # close() must not free the service during the call
            term.group.work_stopped(term.number)
            self._led.pop(term.group, None)

    def _descriptor(self) -> int:
        return _errors.check(self._library.service_fd(self._open_handle()))

    def _wait_readable(self, seconds: float | None = None) -> bool:
        """Waits until there is an event."""
        return _readable(self._descriptor(), seconds)

    def _is_busy(self) -> bool:
        """Whether lead() still has to handle events that are there."""
        with self._lock:
            if not self._calls or self._handle is None:
                return False
            copy = os.dup(self._descriptor())  # lead() waits for the original, and eventlet rejects a second reader
            try:
                return self._handling or _readable(copy, 0)
            finally:
                os.close(copy)

    def _free(self) -> None:
        """Call it only after the last event: work may run until then, and needs the lease. If an interrupt ends close() early, the service stays open."""
        with self._lock:
            # Clear the handle before freeing it: a signal handler may call stop() in between.
            handle, self._address = self._handle, None
            self._abandoned.detach()
            self._library.service_unref(handle)
        for number, before in self._signals.items():
            if threading.current_thread() is threading.main_thread():
                signal.signal(number, before)
        self._signals.clear()

    def _is_leading(self) -> bool:
        """Whether a call of lead() still ends its work."""
        return bool(self._calls)

    def _close_at_exit(self) -> None:
        """All threads of the program have ended."""
        if self._handle is None or self._led:
            return
        self._stop_and_confirm()
        while not self._ended:
            if event := self._next_event():
                self._confirm_event(event)
            else:
                self._wait_readable()
        self._free()
