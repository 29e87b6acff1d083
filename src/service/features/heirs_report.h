/* What a leader with `--outlive` says of its heirs: in the log, in the metrics and in the lock.
 *
 * Here: what it knows, and the words for it. Not here: messages, and who becomes an heir (heirs.h). */
#ifndef LEASEHOLD_SERVICE_FEATURES_HEIRS_REPORT_H
#define LEASEHOLD_SERVICE_FEATURES_HEIRS_REPORT_H

#include <jansson.h>
#include <leasehold/leasehold.h>

#include "service_state/timers.h"
#include "election/election.h"
#include "wire/heir.h"

enum { HEIRS_KNOWN_MAX = 8 };

/* A standby that sends messages to us while we lead. */
struct known {
    uint64_t nonce, place, zone;
    int64_t heard_ns;    /* when it was last able to take over, and owed us no promise */
    int64_t promised_ns; /* our time in its newest promise */
    bool awaits_answer;  /* we have not answered that promise yet, so it cannot send a newer one */
    char identity[LEASEHOLD_IDENTITY_MAX + 1];
};

struct heirs {
    leasehold_group *group;
    struct timer timer;            /* for the next message to the leader */
    uint64_t zone;                 /* see heir_message */
    struct heir_standbys standbys; /* where to send withdrawals */
    bool has_seen_lock;
    /* Of a standby. */
    bool has_promised;      /* ever */
    bool has_just_promised; /* in the last step, see election_update.promised */
    uint64_t leader;
    char address[HEIR_ADDRESS_MAX]; /* of the leader; "": not known */
    leasehold_time sent;            /* the time in our last message */
    leasehold_time promised;        /* the leader's time at its last request to which we have promised */
    /* Of a leader. */
    struct known known[HEIRS_KNOWN_MAX];
    int64_t outage_ns;                 /* when we sent the last renewal before an outage in which the work goes on; 0: there is none */
    uint64_t logged[RECORD_HEIRS_MAX]; /* the heirs that the log has named */
    int64_t alone_ns;                  /* since when we lead without an heir; 0: we do not; LEASEHOLD_NEVER: the log says so */
    int64_t one_machine_ns;            /* since when all heirs run on our machine; 0 and LEASEHOLD_NEVER as above */
};

/* The `is_used` of the features heirs and withdrawals. */
bool heirs_are_used(const leasehold_group *g, const leasehold_options *o);

/* Logs who our heirs are, or that an outage would end the work since there are none. */
void heirs_log(struct heirs *h);
/* Logs that the loss of this machine would cost the long lease, and when it no longer would. */
void heirs_log_spread(struct heirs *h);
/* Logs that the work outlives an outage, and when it no longer has to. */
void heirs_log_outage(struct heirs *h);

/* Adds the note about our address and our heirs to a write. Returns 0 or LEASEHOLD_ERR_MEMORY. */
int heirs_put(const leasehold_group *g, json_t *object, const struct election_write *write);

/* Returns true if this candidate has never seen its lock, and must not create it. A later deletion does not count: it would make all Pods
 * unready at once. Call it from any thread, without the mutex. */
bool heirs_lack_lock(const leasehold_group *g);

struct metrics_row;

/* Fills in the metrics about heirs. */
void heirs_count(const leasehold_group *g, struct metrics_row *row);

#endif
