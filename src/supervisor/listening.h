/* Whether a process listens for a signal: it would get the signal as PID 1, for which the kernel drops all others. Nothing is allocated.
 *
 * Not here: which signal the worker gets, and when (keeper_orders.c). */
#ifndef LEASEHOLD_SUPERVISOR_LISTENING_H
#define LEASEHOLD_SUPERVISOR_LISTENING_H

#include <sys/types.h>

/* True if the process has a handler for the signal, blocks it, or waits for it. A shell needs a trap. False if /proc does not show it, or
 * if the process has ended. `proc_fd` is the open /proc. */
bool listening_for(int proc_fd, pid_t pid, int signal);

/* True if the process has set the signal to be ignored. */
bool listening_ignores(int proc_fd, pid_t pid, int signal);

/* True if the signal was sent to the process or its first thread, and has not been handled. A fatal signal stays pending until the end. */
bool listening_is_pending(int proc_fd, pid_t pid, int signal);

/* True if the process runs a shell, by the name of its program. */
bool listening_is_shell(int proc_fd, pid_t pid);

#endif
