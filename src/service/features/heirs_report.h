/* What a leader with `--outlive` says of its heirs: in the log, in the metrics and in the lock.
 *
 * Here: the words. Not here: messages (heirs.h), and the choice of heirs (heirs_choice.h). */
#ifndef LEASEHOLD_SERVICE_FEATURES_HEIRS_REPORT_H
#define LEASEHOLD_SERVICE_FEATURES_HEIRS_REPORT_H

#include <jansson.h>
#include <leasehold/leasehold.h>

#include "service/features/heirs_state.h"

/* Logs who our heirs are, or that an outage would end the work since there are none. */
void heirs_log(struct heirs *h);
/* Logs that the loss of this machine would cost the long lease, and when it no longer would. */
void heirs_log_spread(struct heirs *h);
/* Logs that the work outlives an outage, and when it no longer has to. */
void heirs_log_outage(struct heirs *h);

/* Adds the note about our address and our heirs to a write. Returns 0 or LEASEHOLD_ERR_MEMORY. */
int heirs_put(const leasehold_group *g, json_t *object, const struct election_write *write);

/* Returns true if this candidate has never seen its lock, and must not create it. A later deletion does not count: it would make all Pods
 * unready at once. Call it from any thread, without the mutex. */
bool heirs_lack_lock(const leasehold_group *g);

struct metrics_row;

/* Fills in the metrics about heirs. */
void heirs_count(const leasehold_group *g, struct metrics_row *row);

#endif
