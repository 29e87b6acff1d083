/* The term of a group as all threads can read it without a lock (safety rule "one snapshot"): validity, token, uid and end in one snapshot.
 *
 * Here: publishing and reading. Not here: who leads (src/election). Only the thread that runs the service writes. Any number of threads and
 * signal handlers read. The first reader that finds a term expired marks it as ended. A later extension then fails, so is_leading never
 * becomes true again within a term. */
#ifndef LEASEHOLD_SERVICE_STATE_TERMS_H
#define LEASEHOLD_SERVICE_STATE_TERMS_H

#include <stdatomic.h>
#include <stdint.h>

#include "election/record.h"
#include "base/time.h"

enum {
    /* A reader must start again only if at least TERMS_SLOTS - 1 publications happened while it was reading. */
    TERMS_SLOTS = 4,
    TERMS_UID_WORDS = (LEASEHOLD_UID_MAX + 1) / 8,
};

struct term_slot {
    _Atomic uint64_t number, token;
    _Atomic int64_t boot_ns, raw_ns; /* stop_at */
    _Atomic uint64_t uid[TERMS_UID_WORDS];
};

/* All zero: no term yet. */
struct terms {
    _Atomic uint64_t head; /* number of publications << 1 | ended; the newest one is in slot[number % TERMS_SLOTS] */
    struct term_slot slot[TERMS_SLOTS];
};

struct term_snapshot {
    uint64_t number;
    uint64_t token;
    leasehold_time stop_at; /* wall_ns is 0 */
    char uid[LEASEHOLD_UID_MAX + 1];
};

/* The clock that readers use. Its function is called from any thread and from signal handlers. */
struct terms_clock {
    leasehold_time (*now)(void *data);
    void *data;
};

/* Publishes a new term. Call it only on the thread that runs the service. */
void terms_begin(struct terms *t, const struct term_snapshot *term);

/* Moves the end of the present term. Returns false and changes nothing if a reader or terms_end() has marked the term as ended. Call it
 * only on the thread that runs the service. */
bool terms_extend(struct terms *t, leasehold_time stop_at);

/* Marks the present term as ended, for example when its work is asked to stop. Can be called from any thread. */
void terms_end(struct terms *t);

/* Returns true while a term is valid, and then fills *ret unless it is NULL. Can be called from any thread and from signal handlers. */
bool terms_read(struct terms *t, const struct terms_clock *clock, struct term_snapshot *ret);

#endif
