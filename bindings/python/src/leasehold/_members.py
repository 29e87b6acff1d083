"""The members of a cluster: Pods that the option `selector` chooses."""
import ctypes
import dataclasses

from . import _errors, _native


@dataclasses.dataclass(frozen=True)
class Member:
    """A Pod that belongs to the program."""

    name: str
    uid: str  # differs for a later Pod of the same name
    address: str  # IP address; "": none yet
    node: str  # "": not scheduled yet
    phase: str  # as in the Kubernetes API: "Pending", "Running", …
    ready: bool
    terminating: bool  # the Pod is being deleted


def read_members(library: _native.Library, handle: int | None) -> tuple[Member, ...]:
    """Copies the library's object. Sorted by name."""
    return tuple(
        Member(library.members_name(handle, i).decode(), library.members_uid(handle, i).decode(), library.members_address(handle, i).decode(),
               library.members_node(handle, i).decode(), library.pod_phase_name(library.members_phase(handle, i)).decode(),
               library.members_ready(handle, i), library.members_terminating(handle, i))
        for i in range(library.members_count(handle)))


class Roster:
    """The members that match one selector, which the service keeps up to date until it is closed."""

    def __init__(self, library: _native.Library, handle: int) -> None:
        self._library = library
        self._handle = _native.Handle(handle, library.roster_unref)

    def __reduce__(self) -> tuple[type[str], tuple[str]]:
        return str, (repr(self),)  # as for Group

    def members(self) -> tuple[Member, ...] | None:
        """The members that are known now, sorted by name; None: the server has not answered yet."""
        handle = ctypes.c_void_p()
        if not self._handle or _errors.check(self._library.roster_members(self._handle, ctypes.byref(handle))) == 0:
            return None
        try:
            return read_members(self._library, handle.value)
        finally:
            self._library.members_unref(handle)
