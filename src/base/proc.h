/* Reads small files of /proc and of cgroups. Nothing is allocated, so the keeper can do it when memory is short. */
#ifndef LEASEHOLD_BASE_PROC_H
#define LEASEHOLD_BASE_PROC_H

#include <stdint.h>
#include <sys/types.h>

/* Reads the file `name` of a folder as a string, which is cut off to fit. Returns its length, or -1 with errno; the string is then empty.
 */
ssize_t proc_read(int folder_fd, const char *name, char *ret, size_t size);

/* Reads the first number after `label`, such as "\nUid:", in /proc/PID/status. Returns false if the process has ended. */
bool proc_read_status(int proc_fd, pid_t pid, const char *label, int base, uint64_t *ret);

#endif
