/* `leasehold run --once-every`: a scheduler starts the same job on several machines at the same time, and one of them runs it.
 *
 * A *tick* is one such time. Each process has the time of its start, by the wall clock that its scheduler follows, too. Starts that are
 * less than half the interval apart belong to one tick. Clocks of different machines are compared only for this. The write that acquires
 * the lock records the start of the run, and the write that releases it records the result. Without --rerun, a job runs at most once for
 * each tick, even after a failure.
 *
 * A start that is skipped reports how the run of its tick has ended, since it may be the retry of that run. A run that was killed is still
 * noted as running, and so is one that is being stopped. So a start beside a running job *watches* it: it never campaigns, and waits for a
 * renewal by a leader that is not stopping, for a result, or for the end of the lease. In a Pod of the same Kubernetes Job, a
 * renewal is not enough: Kubernetes replaces a deleted Pod before that Pod gets TERM, and the first success completes the Job.
 *
 * Here: all decisions of one start, without I/O or clocks. Not here: the service (once_every.c), and the job (cli/run/once_every.h). */
#ifndef LEASEHOLD_SERVICE_FEATURES_ONCE_EVERY_RULE_H
#define LEASEHOLD_SERVICE_FEATURES_ONCE_EVERY_RULE_H

#include "election/election.h"
#include "wire/once_every.h"

/* Starts of one tick are in step if they are at most this far apart, and at most a quarter of the interval. By default, a timer of systemd
 * is up to a minute late. */
#define ONCE_EVERY_STEP_MAX_US INT64_C(90000000)

enum once_every_end {
    ONCE_EVERY_OPEN = 0,     /* this candidate may still run the job */
    ONCE_EVERY_TAKEN,        /* another candidate runs the job of this tick, or has run it; the only skip that is not reported */
    ONCE_EVERY_UNSUCCESSFUL, /* the run of this tick has failed, or was cut off */
    ONCE_EVERY_OUT_OF_STEP,  /* the last run began too near to be of another tick, and too far to be started by the same schedule */
    ONCE_EVERY_BUSY,         /* another run still holds the lock */
    ONCE_EVERY_OVERTAKEN,    /* the run of a later tick has begun */
    ONCE_EVERY_IN_FUTURE,    /* the last run began at a time that is yet to come: one of the clocks is wrong */
    ONCE_EVERY_TIMED_OUT,    /* the lock could not be acquired in time */
    ONCE_EVERY_ENDS
};

struct once_every {
    /* Set by the caller. */
    struct once_every_run own; /* this start; its result is ONCE_EVERY_RUNNING until the job has ended */
    int64_t interval_us;       /* the shortest time between two ticks */
    bool reruns;               /* --rerun: repeat a run of this tick that was cut off */
    bool forces;               /* --force: run beside the schedule */
    int64_t wake_ns;           /* when to call once_every_wake(); at first half the interval after the start */

    enum once_every_end end;
    struct once_every_run reason;   /* the run that `end` is about */
    struct once_every_run replaced; /* with `acquired`: the run before ours */
    bool acquired, recorded;        /* the lock has shown our run; and its end */
    bool watches;                   /* it will not run the job, but does not know yet what to report */
    bool shares_job;                /* the run of this tick goes on in another Pod of this start's Job */
    bool is_covered;                /* only --rerun keeps this start from being skipped beside a run that goes on */
    bool is_late;                   /* half the interval is over */
    int64_t renew_us;               /* of the holder, when we last saw the lock held; 0: not yet */
    struct once_every_note note;    /* what our writes contain */
};

/* Returns the run that began last. Its result takes into account who holds the lock. */
struct once_every_run once_every_last_run(const struct once_every_note *note, const struct record *record);

/* True if the job has come to its end, so that --rerun must not repeat it. */
bool once_every_is_complete(enum once_every_result result);

/* Call this with each version of the lock that is received while the job does not run here. `is_stopping`: the holder notes that its work
 * is stopping. `now_us` is the wall clock. May set t->end or t->watches. */
void once_every_see(struct once_every *t, const struct once_every_note *note, const struct record *record, bool is_stopping,
                    int64_t now_us);

/* Call this if t->watches, and the server shows that the lock has not changed for its whole lease. Sets t->end. */
void once_every_expire(struct once_every *t);

/* Call this at t->wake_ns. If its holder is dead, the lock will have been acquired by `acquired_by_ns`; 0: the lock is not known. May set
 * t->end. */
void once_every_wake(struct once_every *t, int64_t acquired_by_ns);

/* Returns the note for a write that replaces `note` and `record`, or NULL if the note stays. It is a part of *t. */
const struct once_every_note *once_every_write(struct once_every *t, enum election_purpose purpose, const struct once_every_note *note,
                                               const struct record *record);

/* Returns election_settings.long_lease_max_ns for this job. */
int64_t once_every_long_lease_max_ns(const struct once_every *t);

/* Returns how long to retry the release that records the end of a complete job. */
int64_t once_every_record_limit_ns(const struct once_every *t, int64_t lease_ns);

#endif
