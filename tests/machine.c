#include "machine.h"

#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "base/bug.h"

enum { TIMERS_MAX = 32, ID_SIZE = 36 };

/* The linker gives these names to the C library's functions, and sends callers to those with __wrap_ (ld(1), --wrap). */
int __real_clock_gettime(clockid_t clock, struct timespec *ret);
int __real_timer_create(clockid_t clock, struct sigevent *event, timer_t *ret);
int __real_timer_settime(timer_t timer, int flags, const struct itimerspec *spec, struct itimerspec *old);
int __real_timerfd_create(int clock, int flags);
int __real_timerfd_settime(int fd, int flags, const struct itimerspec *spec, struct itimerspec *old);
int __real_open(const char *path, int flags, ...);

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret);
int __wrap_timer_create(clockid_t clock, struct sigevent *event, timer_t *ret);
int __wrap_timer_settime(timer_t timer, int flags, const struct itimerspec *spec, struct itimerspec *old);
int __wrap_timerfd_create(int clock, int flags);
int __wrap_timerfd_settime(int fd, int flags, const struct itimerspec *spec, struct itimerspec *old);
int __wrap_open(const char *path, int flags, ...);

static const int64_t second_ns = 1000000000;
static int64_t slept_ns;
static unsigned starts;

/* Those of CLOCK_BOOTTIME; the others do not know of a sleep. */
static timer_t timers[TIMERS_MAX];
static int descriptors[TIMERS_MAX];
static size_t timer_count, descriptor_count;

static struct timespec moved(struct timespec t, int64_t by_ns)
{
    int64_t ns = t.tv_sec * second_ns + t.tv_nsec + by_ns;
    if (ns < 1)
        ns = 1; /* 0 would disarm a timer */
    return (struct timespec){ .tv_sec = ns / second_ns, .tv_nsec = ns % second_ns };
}

static bool is_armed(const struct itimerspec *spec)
{
    return spec->it_value.tv_sec != 0 || spec->it_value.tv_nsec != 0;
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret)
{
    int result = __real_clock_gettime(clock, ret);
    if (result == 0 && clock == CLOCK_BOOTTIME)
        *ret = moved(*ret, slept_ns);
    return result;
}

int __wrap_timer_create(clockid_t clock, struct sigevent *event, timer_t *ret)
{
    int result = __real_timer_create(clock, event, ret);
    if (result == 0 && clock == CLOCK_BOOTTIME) {
        BUG_UNLESS(timer_count < TIMERS_MAX);
        timers[timer_count++] = *ret;
    }
    return result;
}

int __wrap_timerfd_create(int clock, int flags)
{
    int fd = __real_timerfd_create(clock, flags);
    if (fd >= 0 && clock == CLOCK_BOOTTIME) {
        BUG_UNLESS(descriptor_count < TIMERS_MAX);
        descriptors[descriptor_count++] = fd;
    }
    return fd;
}

/* What the kernel has to be told, whose clock has not slept. */
static struct itimerspec for_kernel(const struct itimerspec *spec, bool by_boottime)
{
    struct itimerspec result = *spec;
    if (by_boottime && is_armed(spec))
        result.it_value = moved(spec->it_value, -slept_ns);
    return result;
}

int __wrap_timer_settime(timer_t timer, int flags, const struct itimerspec *spec, struct itimerspec *old)
{
    bool found = false;
    for (size_t i = 0; i < timer_count; i++)
        found |= timers[i] == timer;
    struct itimerspec at = for_kernel(spec, found && flags == TIMER_ABSTIME);
    return __real_timer_settime(timer, flags, &at, old);
}

int __wrap_timerfd_settime(int fd, int flags, const struct itimerspec *spec, struct itimerspec *old)
{
    bool found = false;
    for (size_t i = 0; i < descriptor_count; i++)
        found |= descriptors[i] == fd;
    struct itimerspec at = for_kernel(spec, found && (flags & TFD_TIMER_ABSTIME));
    return __real_timerfd_settime(fd, flags, &at, old);
}

void machine_sleeps(int64_t ns)
{
    struct itimerspec left;
    slept_ns += ns;
    for (size_t i = 0; i < timer_count; i++)
        if (timer_gettime(timers[i], &left) == 0 && is_armed(&left)) {
            left.it_value = moved(left.it_value, -ns);
            BUG_UNLESS(__real_timer_settime(timers[i], 0, &left, NULL) == 0);
        }
    for (size_t i = 0; i < descriptor_count; i++)
        if (timerfd_gettime(descriptors[i], &left) == 0 && is_armed(&left)) {
            left.it_value = moved(left.it_value, -ns);
            BUG_UNLESS(__real_timerfd_settime(descriptors[i], 0, &left, NULL) == 0);
        }
}

void machine_starts_anew(void)
{
    starts++;
}

/* As the kernel has ids: 36 characters and a newline. */
static int open_id(const char *id)
{
    char text[ID_SIZE + 2];
    int ends[2];
    snprintf(text, sizeof text, "%s\n", id);
    if (pipe2(ends, O_CLOEXEC) != 0)
        return -1;
    BUG_UNLESS(write(ends[1], text, strlen(text)) == (ssize_t)strlen(text));
    close(ends[1]);
    return ends[0];
}

int __wrap_open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = flags & (O_CREAT | O_TMPFILE) ? (mode_t)va_arg(arguments, int) : 0;
    va_end(arguments);
    if (starts > 0 && strcmp(path, "/proc/sys/kernel/random/boot_id") == 0) {
        char boot_id[ID_SIZE + 1];
        snprintf(boot_id, sizeof boot_id, "%08x-0000-4000-8000-000000000000", starts);
        return open_id(boot_id);
    }
    if (strcmp(path, "/sys/class/dmi/id/product_uuid") == 0)
        return open_id("03000200-0400-0500-0006-000700080009"); /* many boards have this one */
    return __real_open(path, flags, mode);
}
