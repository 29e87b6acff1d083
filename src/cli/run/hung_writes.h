/* Decides when to warn that the API server answers reads of a lock, but no writes, as behind a dead admission webhook. outage.h misses
 * that, since each answered read ends an outage.
 *
 * Here: a pure function. Not here: the words, and how often they are repeated (log.c). */
#ifndef LEASEHOLD_CLI_RUN_HUNG_WRITES_H
#define LEASEHOLD_CLI_RUN_HUNG_WRITES_H

#include <stdint.h>

/* In a *round*, a write gets no answer, and then a read shows that the record is unchanged. A whole outage is only one round. A leader
 * gives each try less time as its term runs out, so a server that is only slow can cause three rounds before a write succeeds. */
enum { HUNG_WRITES_ROUNDS = 4 };

/* What is known about one lock. The counts never decrease. */
struct hung_writes_sample {
    uint64_t answered_reads, answered_writes, unanswered_writes;
    int64_t renewed_us; /* as in the record. It changes with the write of any candidate, even if the answer is late */
};

/* Start with all fields zero. */
struct hung_writes {
    struct hung_writes_sample counted; /* at the last answered read, or the last write that got through */
    uint64_t rounds;                   /* since a write got through */
};

/* Returns true if a round has ended since the last call, and there have been at least HUNG_WRITES_ROUNDS in a row. */
bool hung_writes_step(struct hung_writes *h, struct hung_writes_sample now);

#endif
