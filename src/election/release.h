/* Releasing the lock for a process that has ended without doing so itself (docs/safety.md, "Release by proof of death").
 *
 * Here: which record may be released, and what is written. Not here: the proof that the process has ended (src/cli/release/,
 * src/io/local_lock.h), and requests. */
#ifndef LEASEHOLD_ELECTION_RELEASE_H
#define LEASEHOLD_ELECTION_RELEASE_H

#include <stddef.h>

#include "election/record.h"

/* Returns true when one of the processes with the nonces `ended` holds the lock by the record `r`. A nonce of 0 is ignored. All
 * of these processes must have ended, with their work. */
bool release_is_due(const struct record *r, const uint64_t *ended, size_t count);

/* Fills *ret with the record to write over `held`, for which release_is_due() was true: the release that its holder would have
 * written. Write it only over the very version from which `held` was read. `now_us` is the wall clock, and `unit` the smallest
 * difference of two stamps, both in microseconds. */
void release_make(const struct record *held, int64_t now_us, int64_t unit, struct record *ret);

#endif
