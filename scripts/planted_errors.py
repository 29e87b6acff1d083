"""Errors that types.sh must find. Nothing runs this file.

mypy reports each `type: ignore` that hides no error, so the check fails if it misses one of them.
"""
import leasehold
import no_such_module  # type: ignore
import support.no_such_module  # type: ignore
from support.process import is_alive, no_such_function  # type: ignore

MISSING = no_such_module, support, no_such_function


def in_this_file() -> int:
    return "text"  # type: ignore[return-value]


def without_types(value):  # type: ignore[no-untyped-def]
    return value


def in_other_folders() -> str:
    is_alive("text")  # type: ignore[arg-type]
    is_alive()  # type: ignore[call-arg]
    leasehold.Service().no_such_method()  # type: ignore[attr-defined]
    return is_alive(1)  # type: ignore[return-value]
