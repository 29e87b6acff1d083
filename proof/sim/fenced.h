/* A store that the work of a group writes to. It checks the fencing token of each write: it remembers the greatest token, and rejects
 * smaller ones (docs/safety.md, "The token").
 *
 * Here: that rule, and when a worker writes. Not here: which writes should have been rejected (check_fenced.c). */
#ifndef LEASEHOLD_SIM_FENCED_H
#define LEASEHOLD_SIM_FENCED_H

#include <stdint.h>

#include "sim/prng.h"

struct fenced {
    uint64_t newest;
    struct prng random; /* its own random numbers, so that a run is the same with and without this store */
};

void fenced_begin(struct fenced *s, uint64_t seed, int group);
/* Returns whether a write with this token is accepted. */
bool fenced_take(struct fenced *s, uint64_t token);
/* The pause between two writes of a worker, in ns. */
int64_t fenced_pause(struct fenced *s);
/* How long a write takes to the store, in ns. With `freezes`, the worker's machine may stop in between for longer than any lease. */
int64_t fenced_delay(struct fenced *s, bool freezes);

#endif
