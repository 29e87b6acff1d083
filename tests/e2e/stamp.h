/* The line that a worker of the tests leaves behind, in one write(2): when it lived, who it is, for whom it works. tests/support/overlap.py
 * reads such files and tells whether two workers ever lived at once. */
#ifndef LEASEHOLD_TESTS_STAMP_H
#define LEASEHOLD_TESTS_STAMP_H

#include <stdint.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

enum { STAMP_PERIOD_NS = 3000000, STAMP_ALIGN = 64, STAMP_LINE_MAX = 8 * STAMP_ALIGN };

static inline int64_t stamp_clock(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

/* `worker`: a number that no other worker of this file has. Returns false, with errno, when the file does not take it. */
static inline bool stamp_write(int fd, int64_t boot_ns, long long worker, const char *identity)
{
    char line[STAMP_LINE_MAX];
    int length = snprintf(line, sizeof line, "%lld %lld %s", (long long)boot_ns, worker, identity && *identity ? identity : "-");

    /* SIGKILL can end a write between two pages. With blanks up to a multiple of STAMP_ALIGN, a line of usual length is within one page. */
    while ((length + 1) % STAMP_ALIGN != 0)
        line[length++] = ' ';
    line[length++] = '\n';
    return write(fd, line, (size_t)length) == length;
}

static inline void stamp_pause(void)
{
    nanosleep(&(struct timespec){ .tv_nsec = STAMP_PERIOD_NS }, NULL);
}

#endif
