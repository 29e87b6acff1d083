/* Evidence that a leader cannot go on by promises, so that no candidate has to wait for the long lease (docs/internals/design.md,
 * "Withdrawals").
 *
 * A leader needs its term, and the promises of all heirs. A record names each heir by its *seat*, which at first is its nonce. A seat is
 * *withdrawn* when no promise is made for it any more, and a term when it is not extended any more. Both are for ever: an heir that lives
 * on takes a new seat. So a withdrawal stays true if it is repeated, arrives late, or is restored from a backup.
 *
 * Here: sets of withdrawals, and the records that they are about. Not here: how other candidates learn of them (src/service). */
#ifndef LEASEHOLD_ELECTION_WITHDRAWAL_H
#define LEASEHOLD_ELECTION_WITHDRAWAL_H

#include <stddef.h>

#include "election/record.h"

enum { WITHDRAWALS_MAX = 8 };

struct withdrawals {
    uint64_t ids[WITHDRAWALS_MAX]; /* of seats and terms, the newest first; 0: none */
};

/* Returns the id of the term with this leader and fencing token. */
uint64_t withdrawal_term(uint64_t nonce, uint64_t token);

/* Returns the id by which a standby objects that the leader with this nonce does not answer it, and so must not be its own heir. The id
 * withdraws nothing. */
uint64_t withdrawal_objection(uint64_t nonce);

bool withdrawals_have(const struct withdrawals *w, uint64_t id);

/* Returns true when `r` names heirs, and the set has its term or one of their seats. */
bool withdrawals_cover(const struct withdrawals *w, const struct record *r);

/* Adds `id`, unless it is 0. A full set drops the oldest id that the leader of `r` does not need. */
void withdrawals_add(struct withdrawals *w, const struct record *r, uint64_t id);

/* Adds those of `from` that the leader of `r` needs. */
void withdrawals_add_needed(struct withdrawals *w, const struct record *r, const struct withdrawals *from);

/* Adds the seats and the term that the processes with the nonces `ended` have in `r`. Their work may still run. 0 is ignored. */
void withdrawals_add_ended(struct withdrawals *w, const struct record *r, const uint64_t *ended, size_t count);

#endif
