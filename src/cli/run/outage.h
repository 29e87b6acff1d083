/* Decides when to report that the API server is unreachable, and when to report that it is reachable again.
 *
 * A single failed request is not reported. If the server comes and goes, the log must not fill with reports. So after a second outage the
 * server has to answer for some time before it is reported as reachable, and after each further outage for twice that time.
 *
 * Here: a pure function; the caller passes the time and the results of its requests. Not here: the requests (src/service), and the words
 * (supervisor/log_event.h). */
#ifndef LEASEHOLD_CLI_RUN_OUTAGE_H
#define LEASEHOLD_CLI_RUN_OUTAGE_H

#include <stdint.h>

#include "base/time.h"

/* After a second outage: how long the server must answer before the outage is over. */
constexpr int64_t OUTAGE_CALM_FIRST_NS = 15 * NS_PER_S;
/* The longest such time. An outage that begins later than this after the last one ended is a first one. */
constexpr int64_t OUTAGE_CALM_MAX_NS = 600 * NS_PER_S;

enum outage_word { OUTAGE_SAME = 0, OUTAGE_BEGAN, OUTAGE_ENDED };

/* All times are nanoseconds of the same clock, above 0. Start with { .patience_ns = n }. */
struct outage {
    int64_t patience_ns; /* an outage is reported after this time without an answer */
    int64_t failing_ns;  /* since when requests have failed; 0: the last one was answered */
    int64_t good_ns;     /* since when the server has answered again, while an outage is reported; 0: it has not */
    int64_t began_ns;    /* start of the outage reported last */
    int64_t ended_ns;    /* end of the last outage; 0: none has ended */
    int64_t calm_ns;
    bool reported; /* an outage was reported, but not its end */
};

/* `failed` and `answered`: whether any request failed or was answered since the last call. Returns what to report now. With OUTAGE_ENDED,
 * sets *ret_lasted_ns to the length of the outage. */
enum outage_word outage_step(struct outage *o, int64_t now_ns, bool failed, bool answered, int64_t *ret_lasted_ns);

/* When to call outage_step() next if no request ends before; INT64_MAX: not needed. */
int64_t outage_next(const struct outage *o);

#endif
