#include "base/system.h"

#include <dirent.h>
#include <errno.h>
#include <linux/fs.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

const char *system_error_text(int error, char *buffer, size_t size)
{
#ifdef __GLIBC__
    return strerror_r(error, buffer, size);
#else
    if (strerror_r(error, buffer, size) != 0)
        snprintf(buffer, size, "error %d", error);
    return buffer;
#endif
}

bool system_call_is_missing(int error)
{
    static const int errors[] = { ENOSYS, EPERM, EACCES, EINVAL, EOPNOTSUPP, EAFNOSUPPORT };
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++)
        if (error == errors[i])
            return true;
    return false;
}

const char *system_call_explain(const char *call, int error, char ret[MESSAGE_MAX])
{
    char buffer[64];
    int saved = errno;
    const char *text = system_error_text(error, buffer, sizeof buffer);
    if (system_call_is_missing(error))
        snprintf(ret, MESSAGE_MAX,
                 "this platform lacks or forbids the system call %s (%s); allow it in the seccomp profile, or use Linux 5.3 or newer "
                 "without gVisor or qemu-user",
                 call, text);
    else
        snprintf(ret, MESSAGE_MAX, "the system call %s failed (%s)%s", call, text,
                 error == EMFILE ? ": raise the limit of open files (ulimit -n)" : "");
    errno = saved;
    return ret;
}

void system_trim_heap(void)
{
#ifdef __GLIBC__
    malloc_trim(0);
#endif
}

ssize_t system_write_nowait(int fd, const void *data, size_t size)
{
    struct iovec part = { .iov_base = (void *)(uintptr_t)data, .iov_len = size };
    return syscall(SYS_pwritev2, fd, &part, 1L, -1L, -1L, RWF_NOWAIT); /* musl has no function for it before 1.2.5 */
}

int system_spawn_close_each(posix_spawn_file_actions_t *actions, int from)
{
    DIR *folder = opendir("/proc/self/fd");
    if (!folder)
        return errno == ENOMEM ? ENOMEM : 0;
    int error = 0;
    for (const struct dirent *entry; error == 0 && (entry = readdir(folder));) {
        int fd = (int)strtol(entry->d_name, NULL, 10); /* 0 for "." and ".." */
        if (fd >= from && fd != dirfd(folder))
            error = posix_spawn_file_actions_addclose(actions, fd);
        if (error == EBADF) /* it was opened before the limit of descriptors was lowered */
            error = 0;
    }
    closedir(folder);
    return error;
}

int system_spawn_closefrom(posix_spawn_file_actions_t *actions, int from)
{
#ifdef __GLIBC__
    return posix_spawn_file_actions_addclosefrom_np(actions, from);
#else
    return system_spawn_close_each(actions, from);
#endif
}
