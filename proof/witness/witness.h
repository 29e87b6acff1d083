/* What a candidate could know: a witness gets all that one candidate receives, and says until when this candidate has a reason to wait.
 *
 * The simulator and the model check ask it when a candidate has acquired the lock too early. It uses no code and no state of the election.
 * Not here: what has really happened to the lock (limit.h). */
#ifndef LEASEHOLD_WITNESS_WITNESS_H
#define LEASEHOLD_WITNESS_WITNESS_H

#include "election/record.h"

/* Set the first six fields. All others begin as zero. Times are true times in nanoseconds. */
struct witness {
    uint64_t nonce;         /* of the candidate */
    int64_t lease_ns;       /* its own lease duration */
    int32_t rate_error_ppm; /* how much too fast its clock may run */
    bool outlives;          /* it has the option outlive */
    bool without_key_file;  /* then it takes a lock that it has never seen for a first installation */
    bool shared;            /* other groups write into the object, so that a new version says nothing */

    bool knows;           /* it has received the lock, or that there is none */
    bool knew_a_holder;   /* one of the records has named a holder */
    bool had_conflict;    /* the server has rejected a write since the last receipt, so the lock has changed */
    struct record record; /* the newest one */
    struct record_version version;
    uint64_t newest; /* resourceVersion, also of an object that is gone */
    int64_t received_at, changed_at;
    int64_t wrote_at;       /* when it last decided to write */
    int64_t promised_until; /* with the option outlive: its work may run so long */
    uint64_t leader;        /* nonce and timestamp of the last record of a Leasehold that holds the lock */
    int64_t leader_stamp_us;
    int64_t held_until;   /* the lease of the last holder lasts so long */
    int64_t edited_until; /* the lease of a leader whose record an operator has replaced can last so long */
};

/* What a candidate knew when it decided to write. */
struct testimony {
    int64_t decided_at;
    int64_t changed_at; /* when it last received a change of the lock */
    int64_t free_at;    /* until then it had a reason to wait */
    bool knew_a_holder;
    bool led_last; /* the last holder that it has received is itself */
};

/* The candidate has received the record at `now`. `asked_at`: when it sent the request, or `now` for an event of a watch. */
void witness_receive(struct witness *w, int64_t asked_at, int64_t now, const struct record *r, const struct record_version *version);
/* The leader or an heir in the newest record has withdrawn, and the candidate may know it. Then the long lease is no reason to wait. */
void witness_withdrawn(struct witness *w);
/* The candidate has a reason to think that the newest record is `age_ns` old. Returns from when that age is no reason to wait any more, or
 * 0 if it says nothing about the wait. */
int64_t witness_aged(struct witness *w, int64_t now, int64_t age_ns);
struct testimony witness_testify(const struct witness *w, int64_t now);
/* The true time in which a clock that is fast by the rate error advances by `span_ns`. */
int64_t witness_shortest(int64_t span_ns, int32_t rate_error_ppm);
/* Returns true when the mark names one of the seats of this candidate. */
bool witness_is_heir(const struct witness *w, const struct record_mark *mark);
/* Returns true when the record has a form in which some elector releases the lock. */
bool witness_looks_released(const struct record *r);

#endif
