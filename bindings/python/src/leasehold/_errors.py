"""Errors of the library."""
import ctypes
import os

from . import _native

ARGUMENT, STATE, SYSTEM = -2, -5, -8


class Error(Exception):
    """An error of the library. The text says what failed and what to do. Subclasses name what a program may want to handle; what remains is a lack
    of memory, descriptors or threads. `code` is the LEASEHOLD_ERR_* of leasehold/errors.h."""

    def __init__(self, code: int, sentence: str = "") -> None:
        if not sentence:
            sentence = _native.real.strerror(code).decode()
            if code == SYSTEM:
                sentence += ": " + os.strerror(ctypes.get_errno())
        super().__init__(sentence)
        self.code = code

    def __reduce__(self) -> tuple[type[Error], tuple[int, str]]:
        return type(self), (self.code, str(self))


class OptionError(Error, ValueError):
    """A name or an option is invalid, or options contradict each other."""


class StateError(Error, RuntimeError):
    """Not possible now: the service was closed, another of its groups uses the lock, this process was forked after the service was opened,
    or a daemon thread campaigns while the program exits."""


class ConfigError(Error):
    """The kubeconfig or the Pod's service account cannot be used."""


class UnsupportedError(Error):
    """This system does not support it."""


_CLASSES: dict[int, type[Error]] = {ARGUMENT: OptionError, -3: OptionError, -4: OptionError, STATE: StateError, -6: StateError, -7: ConfigError, -13: UnsupportedError}


def error_of(code: int, sentence: bytes | str | None = "") -> Error:
    if isinstance(sentence, bytes):
        sentence = sentence.decode(errors="replace")
    return _CLASSES.get(code, Error)(code, sentence or "")


def check(code: int) -> int:
    if code < 0:
        raise error_of(code)
    return code
