/* A warning for programs that do not report the end of their work. Without leasehold_group_work_stopped() the library waits forever: it
 * neither campaigns again nor closes the group. Another warning is for programs that lead, but read no events.
 *
 * Here: when to warn, and the message. Not here: what the election does meanwhile (src/election). */
#ifndef LEASEHOLD_SERVICE_FEATURES_REMINDER_H
#define LEASEHOLD_SERVICE_FEATURES_REMINDER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/time.h"
#include "service_state/timers.h"
#include "service/feature.h"

extern const struct feature reminder_feature;

struct election_update;
struct leasehold_group;

/* Even work that must end at once needs a moment to end and to be reported. */
#define REMINDER_LEAST_NS (1 * NS_PER_S)
/* A renewal warns if STARTED_LEADING has been unread for this time. */
#define REMINDER_UNREAD_NS (3 * NS_PER_S)

/* All zero: the work was not asked to stop. */
struct reminder {
    struct timer timer;
    int64_t asked_ns; /* when the work of `term` was first asked to stop */
    uint64_t term;    /* 0: none yet */
    bool given;       /* for this term */

    uint64_t unread_term; /* the last term with a warning about its unread event */
};

#endif
