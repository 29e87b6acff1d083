"""Options: the names of the C library with `_` instead of `-`, and values of Python."""
import contextlib
import datetime
import math
import os
from collections.abc import Iterator, Mapping
from typing import Any

from . import _errors
from ._host import Host
from ._settings import DURATIONS


def milliseconds(duration: object) -> object:
    """A timedelta or a number of seconds as "15000ms". Anything else is left as it is: the library says what is wrong with it."""
    if isinstance(duration, datetime.timedelta):
        duration = duration.total_seconds()
    if isinstance(duration, (int, float)) and not isinstance(duration, bool) and math.isfinite(duration):
        return f"{round(duration * 1000)}ms"
    return duration


def text_of(name: str, value: Any) -> str:
    if name in DURATIONS or isinstance(value, datetime.timedelta):
        value = milliseconds(value)
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, os.PathLike):
        return os.fsdecode(value)
    return "\n".join(value) if isinstance(value, (list, tuple)) else str(value)


def encode(text: str) -> bytes:
    if "\0" in text:  # a C string would end there
        raise _errors.error_of(_errors.ARGUMENT, f"{text!r} contains a NUL character: remove it")
    return text.encode()


@contextlib.contextmanager
def native_options(host: Host, values: Mapping[str, object], environment: bool) -> Iterator[int]:
    """The handle of a set of options, freed at the end of the block."""
    library = host._library
    options = library.options_new()
    if not options:
        raise MemoryError("leasehold: out of memory")

    def check(code: int) -> None:
        if code < 0:
            raise _errors.error_of(code, library.options_error(options))

    try:
        if environment:
            check(library.options_load_environment(options))
        for name, value in values.items():
            # `as` is a word of Python, so its keyword is `as_`.
            check(library.options_set(options, encode(name.rstrip("_").replace("_", "-")), encode(text_of(name, value))))
        yield options
    finally:
        library.options_unref(options)
