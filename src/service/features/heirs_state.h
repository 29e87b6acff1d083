/* What a group with `--outlive` knows of its leader, or of its standbys. The files heirs*.c and withdrawals.c share it. */
#ifndef LEASEHOLD_SERVICE_FEATURES_HEIRS_STATE_H
#define LEASEHOLD_SERVICE_FEATURES_HEIRS_STATE_H

#include <leasehold/leasehold.h>

#include "election/election.h"
#include "service_state/timers.h"
#include "wire/heir.h"

enum { HEIRS_KNOWN_MAX = 8 };

/* A standby that sends messages to us while we lead. */
struct known {
    uint64_t nonce, place, zone;
    int32_t priority;
    int64_t sent_ns;     /* when its last message came */
    int64_t willing_ns;  /* when it last owed us no promise */
    int64_t able_ns;     /* when it could also take over */
    int64_t promised_ns; /* our time in its newest promise */
    bool awaits_answer;  /* we have not answered that promise yet, so it cannot send a newer one */
    char identity[LEASEHOLD_IDENTITY_MAX + 1];
};

struct heirs {
    leasehold_group *group;
    struct timer timer;            /* for a standby's next message, or a leader's promise to itself */
    uint64_t zone;                 /* see heir_message */
    bool is_chosen;                /* the user has set the option outlive, and so wants to know how well it protects the work */
    struct heir_standbys standbys; /* where to send withdrawals */
    struct heir_leader own;        /* what our note says; heirs_put() adds what can change */
    struct heir_leader last;       /* the note of the last leader that we have seen, which can be this process */
    int64_t stamp_us, renewed_ns;  /* the timestamp of the known record, and when we first saw it */
    bool has_seen_lock;
    bool is_asked_to_leave; /* the leader of the known record, by a request to hand over */

    /* Of a standby. */
    bool has_promised;      /* ever */
    bool has_just_promised; /* in the last step, see election_update.promised */
    uint64_t leader;
    char address[HEIR_ADDRESS_MAX]; /* of the leader; "": not known */
    int quick_tries;                /* how many more messages may follow each other quickly, until the leader answers */
    leasehold_time sent;            /* the time in our last message */
    leasehold_time promised;        /* the leader's time at its last request to which we have promised */
    int64_t answered_ns;            /* when the leader last answered, or was not its own heir */
    int64_t reached_ns;             /* since when the server answers us, although the leader does not renew */

    /* Of a leader. */
    struct known known[HEIRS_KNOWN_MAX];
    int64_t settled_ns;                 /* by then the standbys have had time to notice our term */
    uint64_t hurried[RECORD_HEIRS_MAX]; /* the heirs for which we have last renewed early */
    int64_t outage_ns;                  /* when we sent the last renewal before an outage in which the work goes on; 0: there is none */
    uint64_t logged[RECORD_HEIRS_MAX];  /* the heirs that the log has named */
    int64_t heirless_ns;                /* since when we lead without an heir; 0: we do not; LEASEHOLD_NEVER: the log says so */
    int64_t one_machine_ns;             /* since when all heirs run on our machine; 0 and LEASEHOLD_NEVER as above */
};

/* The `is_used` of the features heirs and withdrawals. */
bool heirs_are_used(const leasehold_group *g, const leasehold_options *o);

/* Returns true while the group has a term that promises can extend. */
bool heirs_we_lead(const struct heirs *h);

/* Returns for how long an heir may send no new promise, or a leader no renewal, before it counts as silent. */
int64_t heirs_silence_ns(const leasehold_group *g);

/* Returns slot 0 if `g` is its second lock (service/base_group.h), else NULL. */
const leasehold_group *heirs_slot_of(const leasehold_group *g);

#endif
