/* Decides which groups of a shared object take part in its next write.
 *
 * As long as the server accepts the writes, all groups do. The server may refuse a write because of its contents: the object would be too
 * large, or a policy forbids a part of it. No leader may lose its term because of that. So for a while each rank of groups is written
 * separately, leaders first. If a whole rank is refused, half of it is tried, and so on until the server accepts a part. */
#ifndef LEASEHOLD_SERVICE_WRITE_BATCH_H
#define LEASEHOLD_SERVICE_WRITE_BATCH_H

#include "service_state/timers.h"
#include "service_state/transport.h"
#include "service/demand.h"

struct verdict;

/* The limits for the groups of one rank (enum rank in demand.h), as found out from refused writes. All zero: no limit. */
struct rank_limit {
    unsigned most;         /* records in one write; 0: any number */
    int64_t not_before_ns; /* CLOCK_BOOTTIME before which this rank is not written */
};

struct write_batch {
    unsigned sent[RANKS];   /* number of records of each rank in the write under way */
    int64_t apart_until_ns; /* CLOCK_BOOTTIME; until then a write contains records of one rank only */
    struct rank_limit limits[RANKS];
    struct timer timer; /* fires when the pause of a rank ends */
};

/* Steps the groups that may write now with ELECTION_WRITE_ALLOWED. */
void write_batch_give_turn(struct lock *lock);

/* Call this with the answer to the write under way. If the server refused the contents, this may change *verdict, so that the groups try
 * again at once in smaller parts. */
void write_batch_learn(struct lock *lock, const struct transport_answer *answer, struct verdict *verdict);

#endif
