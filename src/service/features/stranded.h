/* `leasehold run --unready-if-stranded` (docs/reference/rollouts.md, "A stranded leader"). */
#ifndef LEASEHOLD_SERVICE_FEATURES_STRANDED_H
#define LEASEHOLD_SERVICE_FEATURES_STRANDED_H

#include <leasehold/leasehold.h>

/* True if the candidate has that option, runs no work, and has not renewed for a lease, while a lock or the label of its Pod still names
 * it. Call it with the mutex held, with any of its groups. */
bool stranded_is_unready(const leasehold_group *any);

#endif
