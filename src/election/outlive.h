/* A leader whose work outlives an outage of the API server (docs/outlive.md). Only with settings.outlive_ns.
 *
 * The record has two lease durations. Every candidate waits for the long one, except the *heirs* that the record names: they wait for the
 * short one, as without this option. For that, a heir promises the leader: "from now on I wait for another short lease". So a leader that
 * cannot renew the lease may go on as long as all heirs promise, and until the long lease ends. A leader that
 * names itself as its only heir needs no other candidate, since all of them wait for the long lease.
 *
 * Here: which records and promises let a candidate acquire the lock, and a leader go on. Not here: messages between candidates, and who
 * becomes an heir (src/service). */
#ifndef LEASEHOLD_ELECTION_OUTLIVE_H
#define LEASEHOLD_ELECTION_OUTLIVE_H

#include "base/time.h"
#include "election/record.h"

/* The heirs that our record names, and those that our unanswered writes name. */
enum { OUTLIVE_PROMISES_MAX = 2 * RECORD_HEIRS_MAX };

struct outlive_promise {
    uint64_t nonce;      /* of the heir; 0: none */
    leasehold_time sent; /* when we sent the newest request to which it has promised */
};

struct outlive {
    uint64_t wanted[RECORD_HEIRS_MAX]; /* the heirs that the next renewal names, if no earlier write can still be applied */
    uint64_t named[RECORD_HEIRS_MAX];  /* those of the newest write; all unanswered writes name the same */
    struct outlive_promise promises[OUTLIVE_PROMISES_MAX];
};

/* Returns true when the holder of this mark has named itself as its heir, in any of its seats. */
bool outlive_is_own_heir(const struct record_mark *mark);

/* Returns true when the nonce is one of the heirs. */
bool outlive_names(const uint64_t heirs[RECORD_HEIRS_MAX], uint64_t nonce);

#endif
