/* The last run of a job that runs once for each tick of cron or another scheduler (service/features/once_every_rule.h). The candidate that
 * runs it writes this note together with its record:
 *
 *   {"start": "2026-12-24T03:00:01.130311Z", "nonce": "6b80427ea3c80000", "by": "a", "result": "failed", "status": 3}
 *
 * A run in a Pod also has the member "job". A forced run leaves these members as they are, and has the same ones in the member "forced".
 *
 * A stored note can have only "start" and "nonce". */
#ifndef LEASEHOLD_WIRE_ONCE_EVERY_H
#define LEASEHOLD_WIRE_ONCE_EVERY_H

#include <jansson.h>

#include "wire/dialect.h"

#define ONCE_EVERY_NOTE "tick"

enum { ONCE_EVERY_JOB_MAX = 63 }; /* the longest name that Kubernetes generates for a Pod */

enum once_every_result {
    ONCE_EVERY_UNKNOWN = 0, /* the run is of a version that records no result */
    ONCE_EVERY_RUNNING,
    ONCE_EVERY_SUCCEEDED,
    ONCE_EVERY_FAILED,
    ONCE_EVERY_INTERRUPTED, /* the job was stopped before its end, or before it could begin */
    ONCE_EVERY_LOST,        /* never written: the run no longer holds the lock, and has not recorded its end */
    ONCE_EVERY_RESULTS
};

struct once_every_run {
    int64_t start_us; /* when the first process of this run was started, by its wall clock; 0: there is no such run */
    uint64_t nonce;   /* of the process that runs the job */
    enum once_every_result result;
    int status;                          /* with ONCE_EVERY_FAILED: the exit status, or 128 + the signal */
    char by[LEASEHOLD_IDENTITY_MAX + 1]; /* "": not known */
    char job[ONCE_EVERY_JOB_MAX + 1];    /* equal for all Pods of one Kubernetes Job; "": the run is in no such Pod */
};

struct once_every_note {
    struct once_every_run scheduled;
    struct once_every_run forced; /* one that began after `scheduled` */
};

/* Returns a static word, such as "failed". */
const char *once_every_result_name(enum once_every_result result);

/* Fills *ret with zeros if there is nothing readable. */
void once_every_note_read(const struct dialect *d, const json_t *object, const char *group, struct once_every_note *ret);

/* Returns 0 or LEASEHOLD_ERR_MEMORY. After an error the object must not be used. */
int once_every_note_put(const struct dialect *d, json_t *object, const char *group, const struct once_every_note *note);

#endif
