/* What differs between the C libraries glibc and musl. All #if about such differences are here and in system.c. */
#ifndef LEASEHOLD_BASE_SYSTEM_H
#define LEASEHOLD_BASE_SYSTEM_H

#include <spawn.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/message.h"

/* Returns the text of an errno value. It is either in `buffer` or a constant. */
const char *system_error_text(int error, char *buffer, size_t size);

/* True if this errno value of a system call with valid arguments means that the platform lacks or forbids the call. */
bool system_call_is_missing(int error);

/* Writes why such a call has failed, and what to do. Returns `ret`, and keeps errno. */
const char *system_call_explain(const char *call, int error, char ret[MESSAGE_MAX]);

/* Returns unused memory of the heap to the kernel, where the C library can do that. */
void system_trim_heap(void);

/* Like write(2), but fails with EAGAIN where that would block. Fails with another error where the kernel cannot do it. */
ssize_t system_write_nowait(int fd, const void *data, size_t size);

/* Lets posix_spawn() close all descriptors from `from` on, as its last action. Returns 0 or an errno value. */
int system_spawn_closefrom(posix_spawn_file_actions_t *actions, int from);

/* The same for C libraries that have no such action: closes the descriptors that are open now. A descriptor that another
 * thread opens before posix_spawn() is closed only if it is close-on-exec. So are those without /proc. */
int system_spawn_close_each(posix_spawn_file_actions_t *actions, int from);

#endif
