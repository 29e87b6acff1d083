/* Connects the decisions of `leasehold run --revision` (rollout_rule.h) to the elections of a service. */
#ifndef LEASEHOLD_SERVICE_FEATURES_ROLLOUT_H
#define LEASEHOLD_SERVICE_FEATURES_ROLLOUT_H

#include <leasehold/leasehold.h>

#include "base/message.h"
#include "service/features/run.h"

/* True if the candidate has a revision that is not proven. This stays valid when the group has finished. */
bool rollout_lacks_proof(const leasehold_group *g);

/* False if a takeover by priority would be a trial out of turn, or would take the lock from another revision. */
bool rollout_allows_preemption(const leasehold_group *g);

/* Both leave `yields` and `yields_to` to preemption.h. The candidate must have a revision. */
void rollout_remember(const leasehold_group *g, struct run_memory *memory);
void rollout_recall(leasehold_group *g, const struct run_memory *memory);

/* Returns true if the candidate has no revision, or a proven one. With `by_worker`, a leader with a revision is ready if its worker is.
 * A program of --warm-announces must also be prepared, and a stranded leader can be unready. Otherwise writes the reason. Any thread may
 * call it, with any group. */
bool rollout_is_ready(leasehold_group *g, bool by_worker, char message[MESSAGE_MAX]);

#endif
