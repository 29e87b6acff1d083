/* Closes descriptors, tells if one is left, and wakes a thread through an eventfd that does not block. */
#ifndef LEASEHOLD_BASE_FD_H
#define LEASEHOLD_BASE_FD_H

#include <errno.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Closes a descriptor, and keeps errno. Takes -1, returns -1. */
static inline int fd_close(int fd)
{
    int saved = errno;
    if (fd >= 0)
        close(fd);
    errno = saved;
    return -1;
}

/* True if the process cannot open another descriptor. */
static inline bool fd_none_is_left(void)
{
    int fd = eventfd(0, EFD_CLOEXEC);
    fd_close(fd);
    return fd < 0 && (errno == EMFILE || errno == ENFILE);
}

/* Makes an eventfd readable, and keeps errno. Async-signal-safe. */
static inline void fd_wake(int fd)
{
    int saved = errno;
    eventfd_write(fd, 1); /* fails only if the counter is full; the descriptor is readable then, too */
    errno = saved;
}

/* Makes an eventfd unreadable. */
static inline void fd_drain(int fd)
{
    eventfd_t count;
    eventfd_read(fd, &count); /* fails only if the counter is 0 already */
}

#endif
