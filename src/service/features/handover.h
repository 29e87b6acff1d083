/* Carries out the requests of operators to hand over a lock (src/wire/handover.h). The leader resigns. When the lock is free, the
 * candidates that the request does not name hold back for a while.
 *
 * Before the request, an operator can offer the lock to one candidate. That candidate writes its answer into the lock object, while the
 * leader continues to work. The answer is written by compare and swap and changes no record, so it does not decide who leads. */
#ifndef LEASEHOLD_SERVICE_FEATURES_HANDOVER_H
#define LEASEHOLD_SERVICE_FEATURES_HANDOVER_H

#include <jansson.h>
#include <leasehold/leasehold.h>

#include "election/election.h"

/* True if this candidate would acquire the lock if it were free. */
bool handover_would_lead(const leasehold_group *g);

enum handover_next { HANDOVER_TO_ANY, HANDOVER_TO_US, HANDOVER_TO_OTHER };

/* Returns for which candidate the lock was released. `record` is that of `object`, which may be NULL if the record is held. */
enum handover_next handover_next(const leasehold_group *g, const json_t *object, const struct record *record);

/* Writes a request into the object: the leader of the term `token` should hand over to this candidate. Does nothing if the object has this
 * request already. `reason` is for the log. */
void handover_request(leasehold_group *g, json_t *object, uint64_t token, const char *reason);

#endif
