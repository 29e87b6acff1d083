/* System calls that the supervisor can do without. A seccomp filter may kill a process for them instead of returning an error, as
 * SystemCallFilter= of systemd does. A process cannot read its filter, so a child tries the call. */
#ifndef LEASEHOLD_SUPERVISOR_FILTER_H
#define LEASEHOLD_SUPERVISOR_FILTER_H

#include <sys/syscall.h>

#ifdef SYS_setresuid32 /* where it exists, the older call takes only 16 bits */
#define FILTER_SYS_SETRESUID SYS_setresuid32
#else
#define FILTER_SYS_SETRESUID SYS_setresuid
#endif

enum filter_call { FILTER_SCHED_GETATTR, FILTER_SCHED_SETATTR, FILTER_MLOCK, FILTER_PTRACE, FILTER_FCHOWN, FILTER_SETRESUID, FILTER_CALLS };

/* Returns true if this process survives the call, which may still fail. Otherwise sets errno to EPERM.
 *
 * Under a filter, the first question about a call forks a child and waits for it, and is not thread-safe. Later children inherit the
 * answer. */
bool filter_allows(enum filter_call call);

#endif
