/* Counts what the election of a group has done: see leasehold_group_statistics().
 *
 * Here: what each step of the machine adds to which number. Not here: how the numbers are shown (metrics.h). */
#ifndef LEASEHOLD_SERVICE_STATISTICS_H
#define LEASEHOLD_SERVICE_STATISTICS_H

#include <leasehold/leasehold.h>

#include "election/election.h"

/* The state before a step that is needed to judge the step. */
struct statistics_before {
    enum election_state state;
    leasehold_time renewed_at, stop_at;
    bool wrote; /* a write was under way */
};

struct statistics_before statistics_look(const struct election *e);

/* Counts one step: *e was stepped with `event` at `now`, and the step returned `update`. */
void statistics_step(struct leasehold_statistics *s, const struct statistics_before *before, const struct election *e, leasehold_time now,
                     const struct election_event *event, const struct election_update *update);

#endif
