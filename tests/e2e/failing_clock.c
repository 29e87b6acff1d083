/* For LD_PRELOAD by cli_crash.py: breaks an invariant from outside, since a reading of CLOCK_BOOTTIME cannot fail. The file FAILING_CLOCK
 * holds the id of the process in which it fails. */
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile int32_t *victim;

static void __attribute__((constructor)) map_victim(void)
{
    const char *path = getenv("FAILING_CLOCK");
    int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return;

    void *mapped = mmap(NULL, sizeof *victim, PROT_READ, MAP_SHARED, fd, 0);
    if (mapped != MAP_FAILED)
        victim = mapped;
    close(fd);
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): those of the C library are reserved */
__attribute__((visibility("default"))) int clock_gettime(clockid_t clock, struct timespec *ret)
{
    if (clock == CLOCK_BOOTTIME && victim && *victim == getpid()) {
        errno = EINVAL;
        return -1;
    }
    return (int)syscall(SYS_clock_gettime, clock, ret);
}
