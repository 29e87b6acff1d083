/* Decides what the results of --check mean: when a worker hangs, and when a candidate whose worker has hung may campaign again.
 *
 * Here: a pure function of results and times. Not here: how a check is run, and what follows (src/cli/daemon/check.h). */
#ifndef LEASEHOLD_CLI_DAEMON_HEALTH_H
#define LEASEHOLD_CLI_DAEMON_HEALTH_H

#include <stdint.h>

enum health_state {
    HEALTH_IDLE = 0, /* no worker runs, and none has hung: no checks */
    HEALTH_WATCHING, /* the worker runs */
    HEALTH_UNFIT,    /* the worker hung: this candidate does not campaign */
};

enum health_verdict {
    HEALTH_SAME = 0,
    HEALTH_HANGS,     /* stop the worker, release the lock, and do not campaign */
    HEALTH_RECOVERED, /* the check succeeds again: campaign */
    HEALTH_ALONE,     /* the check still fails, but no other candidate leads: campaign; the next worker may fail twice as many checks */
};

/* All times are nanoseconds of the same clock. Start with the first three fields, and the rest zero. */
struct health {
    int64_t interval_ns; /* from one check to the next */
    int64_t alone_ns;    /* how long the group has no leader before a candidate campaigns although its check fails */
    int failures_max;    /* the worker hangs after so many failures in a row, or after more, see HEALTH_ALONE */
    enum health_state state;
    int failures;
    int doublings;           /* of failures_max */
    int64_t unled_ns;        /* since when no other candidate has led, in HEALTH_UNFIT */
    bool has_passed;         /* a check has succeeded */
    bool worker_passes;      /* the last check of the present worker has succeeded */
    int64_t defers_until_ns; /* see health_defer(); 0: it was not called yet */
};

/* The worker runs, or continues after a pause. */
void health_started(struct health *h);

/* The worker was asked to stop, has ended, or is paused. */
void health_ended(struct health *h);

/* A check has ended, with success if `good`. `led`: another candidate leads now. */
enum health_verdict health_result(struct health *h, int64_t now_ns, bool good, bool led);

/* For a program that is also checked on standby. Until its check has passed once, the candidate campaigns only after no other one has led
 * for alone_ns. Call this whenever `led` may have changed. Returns the time before which it must not campaign; INT64_MAX: not known yet. */
int64_t health_defer(struct health *h, int64_t now_ns, bool led);

#endif
