/* When work that was asked to stop counts as late, for the option exit-if-late. Two things must hold:
 *  - Its kill time has passed, so another candidate is about to lead.
 *  - It has had a chosen stop-timeout to stop, or else the usual 4 s. The time in which its process was frozen does not count, so a
 *    debugger ends no timely work. After a freeze or a loss, another candidate may lead meanwhile. So this time does not grow with the
 *    default lease.
 *
 * Here: the decision, as pure functions of CLOCK_BOOTTIME. Not here: which programs are spared, and the exit (late_work.c). */
#ifndef LEASEHOLD_SERVICE_FEATURES_LATE_WORK_RULE_H
#define LEASEHOLD_SERVICE_FEATURES_LATE_WORK_RULE_H

#include "election/election.h"

/* While the work has time left, it is checked this often. */
constexpr int64_t LATE_WORK_PERIOD_NS = 100 * NS_PER_MS;
/* On the service's thread, a longer time between two checks shows that the process was frozen, unless it has waited for a processor. */
constexpr int64_t LATE_WORK_FROZEN_NS = 300 * NS_PER_MS;
/* Without that thread, a slow event loop looks like a frozen process. So each time between two checks counts, but only up to this. */
#define LATE_WORK_TURN_NS NS_PER_S

/* The lowest CPU limit is a hundredth of the time. So a throttled process uses a processor for more than this part of the time. */
enum { LATE_WORK_BUSY_PART = 200 };

/* What the kernel has counted so far. Under a CPU limit, checks are as far apart as in a freeze. These times tell the two apart. */
struct late_work_usage {
    int64_t delayed_ns; /* the service's thread was ready to run, but had no processor; -1: the kernel does not say */
    int64_t cpu_ns;     /* the process has used processors */
};

/* Begins with zeros, except for chosen_ns. */
struct late_work {
    int64_t chosen_ns;            /* the option stop-timeout; 0: it is not set */
    uint64_t term;                /* its work was asked to stop, and has not ended; 0: none */
    int64_t limit_ns;             /* before this time, the work is not late */
    int64_t left_ns;              /* of its time to stop, at checked_ns */
    int64_t checked_ns;           /* of the last check, or of the request to stop */
    struct late_work_usage usage; /* at checked_ns */
};

/* Follows a step of the election. `usage` counts only if the step asks the work to stop. */
void late_work_update(struct late_work *w, const struct election_settings *s, const struct election_update *u, int64_t now_ns,
                      struct late_work_usage usage);

/* Returns when to call late_work_check(), or LEASEHOLD_NEVER. */
int64_t late_work_deadline(const struct late_work *w);

/* Counts the time since the last check. `has_thread`: the service has its own thread. Returns true if the work is late. */
bool late_work_check(struct late_work *w, int64_t now_ns, struct late_work_usage usage, bool has_thread);

#endif
