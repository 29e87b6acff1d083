/* The clocks of one simulated machine: BOOTTIME and MONOTONIC_RAW, each with its own rate, and a wall clock that may show any time.
 * Between two changes each clock is a linear function of true time. */
#ifndef LEASEHOLD_SIM_CLOCKS_H
#define LEASEHOLD_SIM_CLOCKS_H

#include <stdint.h>

#include "base/time.h"

enum { SIM_PPM = 1000000 };

struct clocks {
    int64_t since;     /* true time of the last change */
    int64_t boot_base; /* the readings at that time */
    int64_t raw_base;
    int32_t boot_ppm; /* rate error: a second of true time is 1,000,000 + ppm microseconds */
    int32_t raw_ppm;
    bool suspended;  /* the machine sleeps: RAW stops, BOOTTIME continues */
    bool wall_stuck; /* the wall clock always shows wall_offset */
    int64_t wall_offset;
};

leasehold_time clocks_read(const struct clocks *c, int64_t true_ns);
/* The first true time, not before `from`, at which BOOTTIME shows at least boot_ns; LEASEHOLD_NEVER if it never does. */
int64_t clocks_when_boot(const struct clocks *c, int64_t from, int64_t boot_ns);
/* Sets the rates from `now` on, and whether the machine sleeps. */
void clocks_change(struct clocks *c, int64_t now, int32_t boot_ppm, int32_t raw_ppm, bool suspended);

#endif
