/* Reports that a candidate waits for the long lease of `--outlive`: why, and until when. A candidate without the option waits for it,
 * too, if the leader has it.
 *
 * Only with a key file, the report names the command that ends the wait. Otherwise the leader can be its own heir. If it is cut off and
 * only looks dead, the command cannot stop it.
 *
 * Here: the log, the metric, and the text of the command. Not here: how long to wait (src/election). */
#ifndef LEASEHOLD_SERVICE_FEATURES_LONG_WAIT_H
#define LEASEHOLD_SERVICE_FEATURES_LONG_WAIT_H

#include <leasehold/leasehold.h>

#include "base/message.h"
#include "election/record.h"

#define LONG_WAIT_PATIENCE "let the lease expire: deleting or releasing it could start a second worker"

/* What `release --holder-is-dead` needs to know. */
struct long_wait_lock {
    const char *group, *namespace_, *name;
    const struct record *record;
    int64_t lease_ns;                /* the short lease, for a record without a mark; 0: not known */
    const leasehold_options *server; /* the command gets their kubeconfig, context and server; NULL: none */
};

/* Writes the command that ends the wait, quoted for a shell. */
void long_wait_command(const struct long_wait_lock *lock, char ret[MESSAGE_MAX]);

#endif
