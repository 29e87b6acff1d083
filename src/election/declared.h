/* An operator declares that the holder is dead: `release --holder-is-dead` (docs/reference/outlive.md, "Declare the leader dead").
 *
 * Here: to which records this applies, how long to wait, and what is written. Not here: requests (src/cli/release/declared.c). */
#ifndef LEASEHOLD_ELECTION_DECLARED_H
#define LEASEHOLD_ELECTION_DECLARED_H

#include "election/record.h"

/* In place of a name: the last leader, whatever the record says. An edit can have removed every trace of it. */
#define DECLARED_UNKNOWN "unknown"

/* Returns true for a Lease as a manifest creates it. */
bool declared_is_blank(const struct record *r);

/* Returns the name to declare dead so that a wait for the long lease ends: r->holder, or DECLARED_UNKNOWN. */
const char *declared_name(const struct record *r);

/* Returns true if the leader `name` may have heirs. A record that was edited or restored need not name them. */
bool declared_may_have_heirs(const struct record *r, const char *name);

/* Returns `r` with a valid mark that is not released. Its lease is `lease_ms` if `r` has no mark. */
struct record declared_record(const struct record *r, int64_t lease_ms);

#endif
