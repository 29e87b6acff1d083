/* What an observer knows about a lock. */
#ifndef LEASEHOLD_CLI_CLIENT_LOCK_VIEW_H
#define LEASEHOLD_CLI_CLIENT_LOCK_VIEW_H

#include <leasehold/leasehold.h>

/* Begin with all fields zero. */
struct lock_view {
    struct leasehold_record record, first; /* `first`: the first record with a leader */
    char leader[256];                      /* "": nobody leads */
    /* The leader's lease has expired according to its stamp, and no renewal has been seen yet. An observer only knows that a lease has
     * expired after waiting a whole lease duration. Until then it would report even a holder that ended a year ago as the leader. So the
     * lease must be valid according to its stamp and this machine's wall clock, or the record must have changed since `first`. A record
     * without a stamp or a duration is never doubted. */
    bool doubted;
    bool is_silent;         /* the same by the short lease: a leader with heirs may still work, but has missed several renewals */
    int64_t short_lease_ns; /* without heirs, the duration in the record */
};

/* Reads the record and the leader. Returns false if the lock is not known yet. */
bool lock_view_read(const leasehold_group *g, struct lock_view *v);

#endif
