/* The only excuses for a candidate that acquires the lock while another one may work. Each is one section of
 * docs/reference/exceptions.md, under the same name. */
#ifndef LEASEHOLD_WITNESS_LIMIT_H
#define LEASEHOLD_WITNESS_LIMIT_H

#include "witness/witness.h"

enum limit {
    LIMIT_NONE = 0, /* no excuse */
    LIMIT_NEWCOMER,
    LIMIT_SECOND_EDIT,
    LIMIT_FALSE_RELEASE,
    LIMIT_SAME_RECORD,
    LIMIT_LONGER_LEASE,
    LIMIT_UNINFORMED_HEIRS,
    /* These need no operator, and limit_of() does not return them. */
    LIMIT_OTHER_ELECTOR,
    LIMIT_WRONG_CLOCK,
    LIMIT_WRONG_TIME,
    LIMIT_CLONED_NODE,
    LIMITS
};

/* A write that was applied while the lease of another candidate, the holder, was valid. An operator has changed the lock since the holder's
 * last write. */
struct early_write {
    struct testimony knew; /* of the writer */
    const struct record *replaced, *written;
    int64_t renewed_at; /* when the holder's last write was applied */
    bool by_promises;   /* the holder's short lease is over, and only its heirs let it work */
};

/* Returns why the writer could not have known better, or LIMIT_NONE if it could. */
enum limit limit_of(const struct early_write *write);
const char *limit_name(enum limit limit);

#endif
