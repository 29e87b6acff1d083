"""Leasehold elects one process of your program as the leader, and runs work only there. The lock is an object in the Kubernetes API.

    import leasehold

    def write_reports(term: leasehold.ThreadTerm) -> None:
        while term.wait(60):  # False as soon as this process must stop working
            write_report(term.token)

    if __name__ == "__main__":
        with leasehold.Service() as service:
            service.stop_on_signals()
            service.lead("reports", write_reports)
"""
import sys as _sys

from ._errors import ConfigError, Error, OptionError, StateError, UnsupportedError
from ._group import Event, EventKind, Group, Term, TermEnded
from ._members import Member, Roster
from ._native import real as _library
from ._settings import Duration, GroupOptions, Options, RosterOptions
from ._tasks import AsyncService
from ._threads import Service, ThreadTerm

__all__ = [
    "AsyncService", "ConfigError", "Duration", "Error", "Event", "EventKind", "Group", "GroupOptions", "Member", "OptionError", "Options", "Roster",
    "RosterOptions", "Service", "StateError", "Term", "TermEnded", "ThreadTerm", "UnsupportedError", "__version__"]

__version__: str = ".".join(str(_library.version() >> bits & 0xff) for bits in (16, 8, 0))

for _name in __all__:  # tracebacks and pickles name the classes as programs do
    _public = getattr(_sys.modules[__name__], _name)  # with -X lazy_imports=all, globals() has only placeholders
    if isinstance(_public, type):
        _public.__module__ = __name__
del _name, _public
