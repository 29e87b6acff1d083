"""Work that runs while this process leads: what threads and tasks have in common."""
import contextlib
import os
import sys
import threading
import traceback
from collections.abc import Iterable, Iterator

from ._base import BaseService, log
from ._group import Event, EventKind, Group, Term, TermEnded
from ._settings import GroupOptions

IN_MASTER = "lead() runs in the master process of gunicorn, and so will the work: with --preload, start it in the hook post_worker_init"


def _in_gunicorn_master() -> bool:
    """gunicorn has no function that says so. Its arbiter is on the stack of the main thread, in a worker with the pid of the master."""
    if "gunicorn.arbiter" not in sys.modules:
        return False
    for frame, _ in traceback.walk_stack(sys._current_frames().get(threading.main_thread().ident or 0)):
        module = frame.f_globals.get("__name__")
        if module == "gunicorn.arbiter" and "self" in frame.f_locals:
            return getattr(frame.f_locals["self"], "pid", None) in (None, os.getpid())  # it has none while it preloads
        if module == "gunicorn.app.base" and frame.f_code.co_name == "run":  # between two calls of the arbiter
            return True
    return False


def _is_stale(error: BaseException, term: Term | None) -> bool:
    """Whether the work of a valid term has checked an earlier term of its group. It would probably do so in each later term, too."""
    return isinstance(error, TermEnded) and term is not None and error._election == term.group._election() and term._lasts()


def _only_ends_the_term(error: BaseException, term: Term | None, outer: tuple[BaseException, ...] = ()) -> bool:
    """Whether this is the TermEnded of Term.check(), perhaps wrapped by `raise ... from` or by a TaskGroup. __context__ does not count: a last
    save that fails in a `finally` has it, too. `term`: that of the work."""
    if isinstance(error, TermEnded):
        return not (outer and _is_stale(error, term))
    if any(error is seen for seen in outer):  # causes can form a circle
        return False

    inner = error.exceptions if isinstance(error, BaseExceptionGroup) else [error.__cause__] if error.__cause__ else []
    return bool(inner) and all(_only_ends_the_term(each, term, (*outer, error)) for each in inner)


class Leading:
    """The groups of one call of lead(). Subclasses start and stop their work."""

    def __init__(self, service: BaseService, work: object) -> None:
        if not callable(work):  # a standby would notice it only when it leads
            raise TypeError(f"the work must be a function, not {work!r}")
        self._service = service
        self._failures: list[BaseException] = []
        self.open: set[Group] = set()  # groups that have not closed yet

    @contextlib.contextmanager
    def campaign(self, names: str | Iterable[str], kill_if_late: bool, options: GroupOptions) -> Iterator[None]:
        """Opens the groups, and runs the block before any of their events is read."""
        if _in_gunicorn_master():
            log.warning(IN_MASTER)
        # The lock must not be released before the work has ended, whatever the program or the environment says.
        options = options.copy()
        options["confirm_stop"] = True
        with self._service._lock:
            try:
                for name in [names] if isinstance(names, str) else names:
                    group = self._service.campaign(name, **options)
                    self.open.add(group)
                    self._service._leading[group] = self
                    if kill_if_late:
                        group.kill_if_late()
                yield
                self._service._calls.add(self)
            except BaseException as error:
                self.close()
                log.error("cannot campaign for %r: %r", names, error)
                raise
            if not self.open:
                self.end()

    def close(self) -> None:
        """Leaves the elections: a STOP_WORK follows if there is work, and then CLOSED."""
        for group in list(self.open):  # a copy, since another thread may read CLOSED meanwhile
            group.close()

    def raise_failure(self) -> None:
        """At the end of lead(): raises the first exception of the work."""
        if self._failures:
            raise self._failures[0]

    def handle(self, event: Event) -> None:
        assert event.group
        if event.kind == EventKind.STARTED_LEADING and self in self._service._calls:
            assert event.token is not None
            self._service._led[event.group] = event.term
            self.start(Term(event.group, event.term, event.token, event.lock_uid))
        elif event.kind == EventKind.STOP_WORK and self._service._led.get(event.group) == event.term:
            self.cancel(event)
        elif event.kind in (EventKind.STARTED_LEADING, EventKind.STOP_WORK):  # lead() has failed before this work could begin
            event.group.work_stopped(event.term)
        elif event.kind == EventKind.CLOSED:
            self.left(event.group)

    def left(self, group: Group) -> None:
        """The election of this group is over, and its work has ended."""
        self.open.remove(group)
        del self._service._leading[group]
        if not self.open:
            self.end()

    def failed(self, failure: BaseException, term: Term | None = None) -> None:
        """After an exception of the work, this process leaves all elections, and lead() raises it. It is also logged, since the program may
        never look at the result of the task or thread that runs lead()."""
        if not _only_ends_the_term(failure, term):
            self._failures.append(failure)
            names = ", ".join(sorted(group.name for group in list(self.open)))
            self.close()
            log.error("the work has raised %r, so this process leaves the election of %s", failure, names,
                      exc_info=None if isinstance(failure, (KeyboardInterrupt, SystemExit)) else failure)
        elif _is_stale(failure, term):
            log.warning("the work has ended, since it has checked an earlier term: use the Term that each call of the work gets", exc_info=failure)

    def ended(self, term: Term) -> None:
        """All work of a term has ended: the lock may be released. Any thread may call it."""
        self._service._work_ended(term)

    def end(self) -> None:
        """All groups have closed: lets lead() return."""
        self._service._calls.discard(self)

    def start(self, term: Term) -> None:
        raise NotImplementedError

    def cancel(self, event: Event) -> None:
        raise NotImplementedError
