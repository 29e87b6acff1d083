"""The functions of libleasehold, declared for ctypes. leasehold/leasehold.h has the contract of each function.

ctypes releases the lock of the Python interpreter (GIL) during each call, so no call delays other threads. The library's thread, which renews
the lease, never runs Python code, so a long garbage collection cannot cost the lease. This is why no log function is set: the library would
call it while it holds the service's mutex, and the function would wait for the GIL.
"""
import ctypes
import pathlib
import weakref
from collections.abc import Callable
from ctypes import POINTER, c_bool, c_char, c_char_p, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any


class TermStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("number", c_uint64), ("leading_until_ns", c_uint64), ("token", c_char * 64), ("lock_uid", c_char * 64)]


class RecordStruct(ctypes.Structure):
    """The first fields of struct leasehold_record."""
    _fields_ = [("size", c_size_t), ("state", c_int), ("transitions", c_uint32), ("lease_duration_ns", c_uint64), ("acquired_us", c_int64),
                ("renewed_us", c_int64)]


class Handle:
    """A C reference, which is dropped when no object and no running call has it any more. At the exit of the process nothing is dropped, since
    another thread may still be in a call.

    It is NULL after that: the garbage collector drops it before it runs the `finally` of a coroutine in the same garbage, which may still use it."""

    def __init__(self, address: int | None, unref: Callable[[int | None], object]) -> None:
        self._as_parameter_ = pointer = c_void_p(address)

        def drop() -> None:
            pointer.value = None
            unref(address)

        weakref.finalize(self, drop).atexit = False

    def __bool__(self) -> bool:
        return bool(self._as_parameter_)


# The types of the result and of the parameters. Without them ctypes would pass a pointer as an int of 32 bits.
FUNCTIONS: dict[str, tuple[Any, ...]] = {
    "version": (c_uint32,),
    "strerror": (c_char_p, c_int),
    "reason_name": (c_char_p, c_int),

    "options_new": (c_void_p,),
    "options_unref": (c_void_p, c_void_p),
    "options_set": (c_int, c_void_p, c_char_p, c_char_p),
    "options_load_environment": (c_int, c_void_p),
    "options_error": (c_char_p, c_void_p),

    "service_open": (c_int, POINTER(c_void_p), c_void_p),
    "service_unref": (c_void_p, c_void_p),
    "service_start_thread": (c_int, c_void_p),
    "service_stop": (c_int, c_void_p),
    "service_fd": (c_int, c_void_p),
    "service_error": (c_int, c_void_p, c_char_p, c_size_t),
    "service_now_ns": (c_uint64, c_void_p),
    "service_metrics": (c_size_t, c_void_p, c_char_p, c_size_t),
    "service_next_event": (c_int, c_void_p, POINTER(c_void_p)),

    "group_open": (c_int, POINTER(c_void_p), c_void_p, c_char_p, c_int, c_void_p),
    "group_unref": (c_void_p, c_void_p),
    "group_close": (c_int, c_void_p),
    "group_identity": (c_char_p, c_void_p),
    "group_is_leading": (c_bool, c_void_p),
    "group_leader": (c_int, c_void_p, c_char_p, c_size_t),
    "group_term": (c_int, c_void_p, POINTER(TermStruct)),
    "group_record": (c_int, c_void_p, POINTER(RecordStruct)),
    "group_work_stopped": (c_int, c_void_p, c_uint64),
    "group_work_unknown": (c_int, c_void_p, c_uint64),
    "group_resign": (c_int, c_void_p, c_uint64),
    "fence_guard": (c_int, c_void_p),

    "roster_open": (c_int, POINTER(c_void_p), c_void_p, c_void_p),
    "roster_unref": (c_void_p, c_void_p),
    "roster_members": (c_int, c_void_p, POINTER(c_void_p)),
    "members_unref": (c_void_p, c_void_p),
    "members_count": (c_size_t, c_void_p),
    "members_name": (c_char_p, c_void_p, c_size_t),
    "members_uid": (c_char_p, c_void_p, c_size_t),
    "members_address": (c_char_p, c_void_p, c_size_t),
    "members_node": (c_char_p, c_void_p, c_size_t),
    "members_phase": (c_int, c_void_p, c_size_t),
    "members_ready": (c_bool, c_void_p, c_size_t),
    "members_terminating": (c_bool, c_void_p, c_size_t),
    "pod_phase_name": (c_char_p, c_int),

    "event_kind": (c_int, c_void_p),
    "event_name": (c_char_p, c_void_p),
    "event_group": (c_void_p, c_void_p),
    "event_term": (c_uint64, c_void_p),
    "event_stop_by_ns": (c_uint64, c_void_p),
    "event_must_kill": (c_bool, c_void_p),
    "event_reason": (c_int, c_void_p),
    "event_holder": (c_char_p, c_void_p),
    "event_address": (c_char_p, c_void_p),
    "event_token": (c_char_p, c_void_p),
    "event_lock_uid": (c_char_p, c_void_p),
    "event_roster": (c_void_p, c_void_p),
    "event_members": (c_void_p, c_void_p),
    "event_text": (c_char_p, c_void_p),
}


class Library:
    """libleasehold, or libleasehold-testing, which has the same functions and more."""

    def __init__(self, name: str, functions: dict[str, tuple[Any, ...]] = FUNCTIONS) -> None:
        # A wheel has the libraries beside this file. The package of a Linux distribution uses those of the system.
        bundled = pathlib.Path(__file__).with_name(f"{name}.so")
        loaded = ctypes.CDLL(str(bundled) if bundled.exists() else f"{name}.so.0", use_errno=True)
        for function, (result, *parameters) in functions.items():
            found = getattr(loaded, f"leasehold_{function}")
            found.restype, found.argtypes = result, parameters
            setattr(self, function, found)

    def __getattr__(self, name: str) -> Any:
        raise AttributeError(f"no function leasehold_{name} was declared")


real = Library("libleasehold")

CANDIDATE, OBSERVER = 0, 1
FOREVER = 2**64 - 1
