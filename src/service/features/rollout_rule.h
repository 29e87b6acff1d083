/* How a new revision proves itself (`leasehold run --revision`, docs/reference/rollouts.md), as pure functions.
 *
 *   unproven --- acquires a lock ---> on trial --- its worker is healthy ---> proven
 *      ^                               |     |                                  ^
 *      +------- the term ends ---------+     +-- the deadline --> overdue ------+
 *      +------- the term ends, as a proven standby requests ---------+
 *
 * A trial is overdue before its deadline if too little time is left for the worker to become healthy.
 *
 * A worker that has not been ready yet may be migrating, and the kubelet would let it finish. So when the time of its probes is over, its
 * trial is prolonged until --trial-timeout. Only a repair or a rollback may take over meanwhile.
 *
 * For a Pod, only what has happened since its creation counts. A healthy worker of its revision makes it proven, for good. A trial of its
 * revision keeps it from requesting one. Only the holder writes the note (wire/revisions.h), together with its record. A candidate compares
 * the times in it with its Pod's, so a container that restarts needs no memory. What a candidate sees happen counts without any clock.
 *
 * Here: who requests a handover, who goes first at a free lock, and what the note says. Not here: who may lead (src/election). */
#ifndef LEASEHOLD_SERVICE_FEATURES_ROLLOUT_RULE_H
#define LEASEHOLD_SERVICE_FEATURES_ROLLOUT_RULE_H

#include "base/message.h"
#include "election/election.h"
#include "service/features/own_files.h"
#include "wire/own_pod.h"
#include "wire/revisions.h"

/* A StatefulSet replaces no Pod while one is unready. */
#define ROLLOUT_PROLONGED_ADVICE "if the version is broken, roll back or release a repair, and in a StatefulSet then delete that Pod"

struct rollout_settings {
    char revision[REVISIONS_NAME_MAX + 1];
    int64_t created_us;       /* of the Pod, as Unix time; 0: not known, so that no earlier proof counts, but each earlier trial */
    int64_t startup_ns;       /* how long the worker may take to pass its probes */
    int64_t after_startup_ns; /* how long at most once it has passed its startup probe */
    int64_t trial_timeout_ns; /* how long a trial waits for its first readiness; 0: it has no readiness probe */
    int64_t healthy_after_ns; /* how long it must pass them */
    int64_t lease_ns;         /* election_settings_usual_lease_ns() */
    int64_t renew_interval_ns;
    bool drops_old_files; /* it never leads on old files, but exits, and gets a new container */
};

/* Each of the first four implies those before it. */
struct rollout_worker {
    bool runs;
    bool has_started;  /* by its startup probe, if it has one */
    bool is_ready;     /* by its readiness probe */
    bool passes;       /* all probes, and --check */
    bool loads;        /* with --warm: it is not known to be prepared for its turn */
    bool is_held_back; /* --check has failed, and keeps the candidate from campaigning */
};

/* One candidate, for all its groups. It has one worker at a time. Times in nanoseconds are CLOCK_BOOTTIME. */
struct rollout {
    struct rollout_settings settings;
    int64_t requests_from_ns; /* it requests no trial before this time */

    struct rollout_worker worker;
    int64_t term_began_ns;    /* of the last term, with any lock */
    int64_t loading_ns;       /* how much of that term the worker has spent loading */
    int64_t started_since_ns; /* worker.has_started; 0: it is false */
    int64_t first_ready_ns;   /* when a worker was first ready in that term; 0: none was */
    int64_t passes_since_ns;  /* worker.passes; 0: it is false */
    int64_t unready_until_ns; /* on trial, after worker.passes has become false */
    bool was_ready;           /* the present worker */

    /* The other containers of its Pod. A Service reaches the worker only while they are ready. */
    bool awaits_pod;                 /* they matter, and are not known yet */
    bool has_read_failed;            /* the last one, in a way that may pass */
    int64_t others_fit_at_ns;        /* they will have been ready for long enough; 0: there are none; INT64_MAX: one is not ready */
    int64_t reads_pod_from_ns;       /* the next read; 0: there was none */
    int64_t other_restarts;          /* their sum */
    bool have_others_failed;         /* in the present term */
    int64_t awaits_kubelet_until_ns; /* 0: it has reported all containers as running, also ours */

    bool is_proven;        /* it is never reset */
    bool is_superseded;    /* since our proof, another revision was the last to pass a trial */
    int64_t healthy_at_ms; /* the last time of this revision's proof in a note */
    int start_ms;          /* the start of this revision in its last trial, or else that of the revision before */

    struct own_files files;
    bool follows_own_revision;  /* by the last record, another candidate of our revision leads, and its worker is healthy */
    bool would_lead;            /* with old files, it has left a request or an offer to its next container */
    struct revision_list known; /* the proven revisions that the process before this one knew; empty: there was none */
};

enum rollout_holder {
    ROLLOUT_FOREIGN = 0, /* another elector, or there is no record */
    ROLLOUT_WITHOUT_REVISION,
    ROLLOUT_PROVEN,
    ROLLOUT_ON_TRIAL,
    ROLLOUT_OVERDUE,
};

/* What a candidate knows about one lock. */
struct rollout_lock {
    struct record record;
    struct revisions note;         /* the last one that could be read, so it outlasts a deletion of the lock; each entry has its time */
    bool was_tried;                /* a trial of our revision has begun since the creation of our Pod */
    bool follows_without_revision; /* the last other holder had no revision, and we have not returned the lock to it yet */
    bool follows_proven;           /* another revision has held the lock with a proof */
    int overdue_records;           /* how many renewals in a row have shown an overdue trial */
};

/* Why an unproven candidate requests no trial. With several locks, the highest value counts. */
enum rollout_obstacle {
    ROLLOUT_NO_OBSTACLE = 0,
    ROLLOUT_POD_IS_UNKNOWN,
    ROLLOUT_LOCK_IS_FREE,
    ROLLOUT_REQUEST_IS_UNHEARD, /* for a lease duration; the candidate repeats it */
    ROLLOUT_LEADER_IS_FOREIGN,
    ROLLOUT_KUBELET_IS_LATE,
    ROLLOUT_POD_IS_UNREADABLE,
    ROLLOUT_POD_IS_UNFIT,
    ROLLOUT_HAS_FAILED,
    ROLLOUT_IS_HELD_BACK,
    ROLLOUT_OTHER_TRIAL,
    ROLLOUT_OWN_REVISION_LEADS,
    ROLLOUT_OWN_TRIAL_IS_OVERDUE,
    ROLLOUT_OWN_TRIAL_IS_PROLONGED,
    ROLLOUT_OWN_TRIAL,
};

/* When a standby campaigns for a lock that is free, or becomes free. */
enum rollout_turn { ROLLOUT_AS_USUAL = 0, ROLLOUT_FIRST, ROLLOUT_LAST };

/* Describes the holder of a record, or the one that has released it. */
enum rollout_holder rollout_holder(const struct revisions *note, const struct record *record);

/* True if that holder has our revision. */
bool rollout_is_own_revision(const struct rollout *r, const struct rollout_lock *lock);

/* Learns from a record and its note, which were just received. `nonce` is that of our election. */
void rollout_see(struct rollout *r, struct rollout_lock *lock, const struct record *record, const struct revisions *note, uint64_t nonce);

void rollout_see_worker(struct rollout *r, struct rollout_worker worker, int64_t now_ns);
void rollout_see_others(struct rollout *r, struct pod_others others, int64_t now_ns);
void rollout_begin_term(struct rollout *r, int64_t now_ns);

enum rollout_obstacle rollout_obstacle(const struct rollout *r, const struct rollout_lock *lock, int64_t now_ns);

/* True if this lock shows that our revision has failed, or is being replaced. */
bool rollout_steps_back(const struct rollout *r, const struct rollout_lock *lock);

/* `steps_back`: by any lock. */
enum rollout_turn rollout_turn(const struct rollout *r, const struct rollout_lock *lock, bool steps_back);

/* True if the container must end before this candidate leads again. */
bool rollout_needs_restart(const struct rollout *r);

/* Call it before the candidate asks for the lock, or accepts an offer. Returns true if it must leave that to its next container. Accepts
 * NULL. */
bool rollout_restarts_first(struct rollout *r);

/* Returns for how many halves of a retry period the candidate leaves a free lock to those that may have newer files. */
int rollout_files_rank(const struct rollout *r, const struct rollout_lock *lock);

/* True if the holder's trial is overdue, and the candidates with newer files have had their chance to request the lock. */
bool rollout_may_end_trial(const struct rollout *r, const struct rollout_lock *lock);

/* Returns how long after the beginning of its term our worker must be healthy. */
int64_t rollout_deadline_ns(const struct rollout *r);

/* The answer of /readyz?worker. */
bool rollout_serves(const struct rollout *r, int64_t now_ns);

/* Changes `note` for a write of the election with this nonce. */
void rollout_write(const struct rollout *r, const struct rollout_lock *lock, uint64_t nonce, const struct election_write *write,
                   int64_t now_ns, struct revisions *note);

/* Appends the words after `leasehold` of the command that begins a trial on the candidate `to`, quoted for a shell. */
void rollout_add_transfer(char command[MESSAGE_MAX], const char *group, const char *to, const char *namespace_, const struct dialect *d,
                          const char *lock_name);

#endif
