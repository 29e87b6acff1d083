/* Which heirs a leader with `--outlive` names. The choice decides how long a failover takes and which outages the work survives, but it is
 * always safe (election/outlive.h).
 *
 * The leader prefers standbys that can take over. Without a key file, it then takes standbys that only promise, and last of all itself. */
#ifndef LEASEHOLD_SERVICE_FEATURES_HEIRS_CHOICE_H
#define LEASEHOLD_SERVICE_FEATURES_HEIRS_CHOICE_H

#include "service/features/heirs_state.h"

/* Call it when a term begins. */
void heirs_choice_begin(struct heirs *h, int64_t now_ns);

/* A standby has sent this message. Returns what the leader knows of that standby. */
struct known *heirs_choice_note(struct heirs *h, const struct heir_message *m, int64_t now_ns);

/* Tells the election which heirs the next renewal should name. */
void heirs_choice_make(struct heirs *h);

/* Renews the lease at once if the chosen heirs are urgent. The election must have the newest version of the lock. */
void heirs_choice_hurry(struct heirs *h);

#endif
