/* `--outlive`: a candidate makes it known that a seat or a term is withdrawn (election/withdrawal.h), so that others need not wait for the
 * long lease.
 *
 * It writes the withdrawal into a note of the lock. Until it is there, it also sends it to the leader and the standbys, which then do the
 * same. A standby that closes delays its CLOSED event for this write.
 *
 * The same note has the objection of a standby whose messages do not reach a leader that is its own heir. */
#ifndef LEASEHOLD_SERVICE_FEATURES_WITHDRAWALS_H
#define LEASEHOLD_SERVICE_FEATURES_WITHDRAWALS_H

#include <leasehold/leasehold.h>

#include "election/withdrawal.h"

/* Another candidate has sent these. */
void withdrawals_receive(leasehold_group *g, const struct withdrawals *received);

/* Returns true if the group knows that this seat is withdrawn. */
bool withdrawals_know(const leasehold_group *g, uint64_t seat);

/* Returns true if the note has a withdrawal that the leader of the known record needs. */
bool withdrawals_show_record(const leasehold_group *g);

/* Returns true if the note has an objection against the leader of the known record. */
bool withdrawals_show_objection(const leasehold_group *g);

#endif
