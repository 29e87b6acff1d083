/* The rules by which electors of other projects use a Lease, written down from their behaviour. Each function takes what the elector
 * knows and a reading of its clock, and returns what it does next.
 *
 * client-go:
 * - A standby waits for the recorded duration. The wait starts when it receives a changed record, and pauses while its machine sleeps.
 * - It compares the times of two records in whole seconds.
 * - A leader's time counts from the answer to its last write, not from the send.
 * - When it stops leading, it reads the lock once more, and empties any record that it finds there, also another's (the late release).
 *
 * fabric8:
 * - It reads before each write.
 * - A record has expired when its stamp is older than the recorded duration, by the elector's wall clock.
 * - A leader's time counts from the answer to its last write, by its wall clock, too.
 * - It continues under a record that has its name.
 * - It releases only its own record: it leaves its name there, with a duration of one second.
 *
 * Neither of them knows the term mark, or counts a transition when it creates the lock or finds its own name.
 *
 * Not here: how an elector sends requests and receives answers (foreign.c). */
#ifndef LEASEHOLD_SIM_FOREIGN_RULE_H
#define LEASEHOLD_SIM_FOREIGN_RULE_H

#include "election/election.h"

enum foreign_rule { FOREIGN_CLIENT_GO = 0, FOREIGN_FABRIC8, FOREIGN_RULES };

#define FOREIGN_LEASE_NS INT64_C(15000000000)
#define FOREIGN_RETRY_NS INT64_C(2000000000)
#define FOREIGN_LIMIT_NS INT64_C(5000000000) /* time limit of each request */

struct foreign_state {
    enum foreign_rule rule;
    const char *name;
    int64_t *stamp_us;             /* the newest stamp of the electors on its machine */
    enum election_purpose purpose; /* of its last write */
    bool leads, observes, releasing, busy, writing;
    struct record observed;
    struct record_version version;
    leasehold_time observed_at;
    leasehold_time renewed_at;
    uint64_t term;
    uint32_t generation; /* of its timer */
};

enum foreign_ask { FOREIGN_ASKS_NOTHING = 0, FOREIGN_READS, FOREIGN_WRITES };

/* What the elector does next. Its work stops before it sends a request. */
struct foreign_update {
    bool starts, stops; /* the work of term `term` */
    enum foreign_ask ask;
    struct election_write write;
};

/* The retry period is over. */
void foreign_look(struct foreign_state *f, leasehold_time now, struct foreign_update *ret);
/* Its request has ended. `event`: the result, ELECTION_READ and so on. */
void foreign_hear(struct foreign_state *f, leasehold_time now, const struct election_event *event, struct foreign_update *ret);
/* Its user asks it to stop leading: it releases the lock if it holds it. */
void foreign_leave(struct foreign_state *f, struct foreign_update *ret);

/* Returns true when client-go sees no difference between two records. */
bool foreign_looks_same(const struct record *a, const struct record *b);

#endif
