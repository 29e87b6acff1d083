/* A kernel timer that kills this process when a term of a group has outlived its lease. SIGKILL comes at kill_at, even if the process is
 * frozen, starved, or its loop hangs. For programs that lead through the library; `leasehold run` has its own (src/supervisor).
 *
 * Here: the timer. Not here: when work has to be dead (src/election). */
#ifndef LEASEHOLD_SERVICE_KILL_TIMER_H
#define LEASEHOLD_SERVICE_KILL_TIMER_H

#include <stdint.h>
#include <time.h>

#include "settings/options.h"

/* All zero: not armed. */
struct kill_timer {
    bool guards;     /* kill_timer_begin() was called */
    bool kernel;     /* false: a test moves the time by hand, so there is no kernel timer and no kill */
    int64_t kill_ns; /* the CLOCK_BOOTTIME that kill_timer_set() got last; 0: it was not called yet */
    timer_t timer;
};

/* Creates the timer and arms it for the time that was last set. Does nothing if it exists already. Returns 0, or LEASEHOLD_ERR_UNSUPPORTED
 * or LEASEHOLD_ERR_SYSTEM with a message. */
int kill_timer_begin(struct kill_timer *f, bool kernel, char message[MESSAGE_MAX]);

/* Sets the CLOCK_BOOTTIME at which SIGKILL comes, in place of the time set before. LEASEHOLD_NEVER: no kill. Before kill_timer_begin() the
 * time is only stored. */
void kill_timer_set(struct kill_timer *f, int64_t boot_ns);

void kill_timer_end(struct kill_timer *f);

#endif
