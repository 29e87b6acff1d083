/* Signals for processes of another user (docs/internals/supervisor.md#a-worker-of-another-user).
 *
 * Without the capability KILL, even root may signal only processes of its own user, see kill(2). With the capability SETUID, a thread can
 * take the user of the process for the moment of the call.
 *
 * Not here: which processes get a signal (tree.h), and what follows if the kernel still refuses it (keeper_orders.c, reaper.c). */
#ifndef LEASEHOLD_SUPERVISOR_REACH_H
#define LEASEHOLD_SUPERVISOR_REACH_H

#include <sys/types.h>

/* The remedy if a signal fails with EACCES. Only a security module causes that error: a missing capability causes EPERM. */
#define REACH_MODULE_REMEDY "allow signals in the profile of the security module (AppArmor or SELinux)"

enum reach {
    REACH_ALL = 0,   /* it has the capability KILL */
    REACH_BY_SETUID, /* it lacks KILL, but can change its user. So can its children */
    REACH_OWN_USER,  /* it has neither. Its children can change their user only by a set-user-ID program */
};

/* Returns which processes the process `pid` may signal. REACH_ALL if that cannot be read. `proc_fd` is the open /proc. */
enum reach reach_of(int proc_fd, pid_t pid);

/* Sends a signal, if necessary as the user of the process. `pidfd` refers to the process; -1 is allowed for a child of the caller. Returns
 * false with errno: ESRCH if the process is gone. */
bool reach_signal(int proc_fd, int pidfd, pid_t pid, int signal);

#endif
