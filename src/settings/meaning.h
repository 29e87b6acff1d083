/* What the durations of an election mean for an operator: the outage that a leader survives, the time without a leader, and the requests.
 * Pure functions.
 *
 * Here: the figures, and a message for each. Not here: the rules of the election that they follow from (src/election/settings.h). */
#ifndef LEASEHOLD_SETTINGS_MEANING_H
#define LEASEHOLD_SETTINGS_MEANING_H

#include <stddef.h>
#include <stdint.h>

#include "election/settings.h"

/* Durations are rounded to the side on which the message about them is true. */
struct meaning {
    /* An outage of the API server of up to this length never ends a term, whenever it begins and however requests fail. 0: any can. */
    int64_t harmless_ns;
    int64_t fatal_ns; /* an outage of this length always ends the term, unless heirs promise to wait */
    /* With the option outlive: an outage of up to this length does not end the term while they do; else 0. */
    int64_t outlived_ns;
    int64_t long_lease_ns; /* for this time all others wait, if the heirs have died together with the leader */
    int64_t crash_ns;      /* from a crash of the leader or its node until a waiting standby sees the lease expire */
    /* After a planned stop: the longest time until a standby notices the release. 0 while it watches the lock. */
    int64_t notice_ns;
    int64_t answer_ns; /* the longest time that the server takes to answer; 0: not known */
    double renewals;   /* requests a minute of the leader */
    double reads;      /* requests a minute of each standby, at most; 0 while it watches the lock */
};

/* `answer_ns`: as above. `watches`: standbys have the right to watch the lock. Otherwise they read it every retry period. */
struct meaning meaning_of(const struct election_settings *s, int64_t answer_ns, bool watches);

enum meaning_topic { MEANING_OUTAGE = 0, MEANING_FAILOVER, MEANING_REQUESTS, MEANING_TOPICS };

enum { MEANING_TEXT_MAX = 480 };

/* Writes a message without its full stop. */
void meaning_text(const struct meaning *m, enum meaning_topic topic, char ret[MEANING_TEXT_MAX]);

#endif
