/* A reading of this machine's clocks, and the comparisons on which the safety rules depend (docs/internals/design.md, rule "two clocks").
 *
 * Here: plain values. Not here: reading a clock (clock.h and the simulator do that). All arithmetic is on
 * int64_t nanoseconds and saturates. So a huge duration from outside cannot overflow and turn an end into a time in the
 * past. */
#ifndef LEASEHOLD_BASE_TIME_H
#define LEASEHOLD_BASE_TIME_H

#include <stdckdint.h>
#include <stdint.h>

/* One reading of the three clocks, in nanoseconds.
 * boot_ns: CLOCK_BOOTTIME, which also runs while the machine sleeps.
 * raw_ns: CLOCK_MONOTONIC_RAW, whose rate is never adjusted.
 * wall_ns: CLOCK_REALTIME since 1970. It is only written into records. */
typedef struct leasehold_time {
    int64_t boot_ns;
    int64_t raw_ns;
    int64_t wall_ns;
} leasehold_time;

#define LEASEHOLD_NEVER INT64_MAX

#define NS_PER_US INT64_C(1000)
#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)
#define US_PER_S INT64_C(1000000)
#define MS_PER_S INT64_C(1000)

static inline int64_t time_min(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t time_max(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline int64_t time_sum(int64_t a, int64_t b)
{
    int64_t sum;
    if (ckd_add(&sum, a, b))
        return b > 0 ? INT64_MAX : INT64_MIN;
    return sum;
}

/* Adds `ns` to `t` on the two clocks that measure time. LEASEHOLD_NEVER stays LEASEHOLD_NEVER. */
static inline leasehold_time time_after(leasehold_time t, int64_t ns)
{
    return (leasehold_time){ time_sum(t.boot_ns, ns), time_sum(t.raw_ns, ns), t.wall_ns };
}

/* For a leader: its time is over when *either* clock has reached the end. So the larger elapsed time counts. */
static inline bool time_reached_by_any(leasehold_time now, leasehold_time end)
{
    return now.boot_ns >= end.boot_ns || now.raw_ns >= end.raw_ns;
}

/* For a candidate: its wait is over only when *both* clocks have reached the end. So the smaller elapsed time counts. */
static inline bool time_reached_by_all(leasehold_time now, leasehold_time end)
{
    return now.boot_ns >= end.boot_ns && now.raw_ns >= end.raw_ns;
}

/* Returns the later one of the ends `a` and `b`, for each clock separately. An end that is only changed by this function never moves
 * earlier (rule "wait from the receipt"). */
static inline leasehold_time time_later(leasehold_time a, leasehold_time b)
{
    return (leasehold_time){ time_max(a.boot_ns, b.boot_ns), time_max(a.raw_ns, b.raw_ns), 0 };
}

/* Returns the earlier one of the ends `a` and `b`, for each clock separately. */
static inline leasehold_time time_earlier(leasehold_time a, leasehold_time b)
{
    return (leasehold_time){ time_min(a.boot_ns, b.boot_ns), time_min(a.raw_ns, b.raw_ns), 0 };
}

/* Converts milliseconds, which may come from outside, to nanoseconds. Too many give LEASEHOLD_NEVER. */
static inline int64_t time_from_ms(int64_t ms)
{
    int64_t ns;
    return ckd_mul(&ns, ms, NS_PER_MS) ? LEASEHOLD_NEVER : ns;
}

#endif
