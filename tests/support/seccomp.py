"""Seccomp filters that refuse system calls, or kill a process for them."""
import ctypes
import resource
import struct
from collections.abc import Callable

ALLOW, KILL_PROCESS, ERRNO = 0x7FFF0000, 0x80000000, 0x50000
NOT_EQUAL, EQUAL = 1, 4  # SCMP_CMP_NE, SCMP_CMP_EQ
PRCTL = {"prctl(PR_SET_PDEATHSIG)": 1, "prctl(PR_SET_CHILD_SUBREAPER)": 36, "prctl(PR_SET_NO_NEW_PRIVS)": 38}


def forbid(*sets: str, action: int = KILL_PROCESS) -> Callable[[], None]:
    """Returns a function that installs the filter in the calling process."""
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(seccomp.seccomp_init(ALLOW))
    for name in " ".join(sets).split():
        number = seccomp.seccomp_syscall_resolve_name(name.partition("(")[0].encode())
        is_signal = name.endswith("(signal)")
        condition = struct.pack("IIQQ", 1, NOT_EQUAL, 0, 0) if is_signal else struct.pack("IIQQ", 0, EQUAL, PRCTL.get(name, 0), 0)
        assert seccomp.seccomp_rule_add_array(rules, action, number, int(is_signal or name in PRCTL), condition) == 0, name

    def install() -> None:
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        assert seccomp.seccomp_load(rules) == 0
    return install
