/* What `leasehold run --revision` promises to the operator of a cluster (cluster.h), checked after each step. The bounds follow from the
 * settings of `run`. Only a limit that the manual names is excused, and each excuse is counted. */
#ifndef LEASEHOLD_TESTS_UNIT_RUN_PROMISES_H
#define LEASEHOLD_TESTS_UNIT_RUN_PROMISES_H

#include "cluster.h"
#include "counts.h"
#include "wire/revisions.h"

struct bounds {
    int64_t label_ms;      /* a Pod that reaches the server shows that its worker does not work */
    int64_t renew_ms;      /* a standby has received another record */
    int64_t reconnect_ms;  /* a candidate notices that an outage has ended */
    int64_t settle_ms;     /* a candidate has caught up after its start or an outage */
    int64_t long_lease_ms; /* with --outlive, since the leader was last heard */
    int64_t failover_ms;   /* a standby serves after the last event */
    int64_t flaky_ms;      /* any Pod leads on a flaky server */
    int64_t trial_ms;      /* a broken version has given way, and the next worker serves */
    int64_t rollout_ms;    /* a good rollout has made its next step */
};

struct pod_history {
    unsigned number; /* of the Pod */
    int group;       /* that it leads; -1: none */
    bool is_on_trial, was_available;
    bool was_available_early; /* on trial, with an excuse */
    int64_t passes_ms;        /* since when its worker passes the probes */
    int64_t misleads_ms;      /* since when it gets requests that it cannot serve */
    int64_t could_lead_ms;    /* since when it stands by on a flaky server, while no Pod leads */
    int worked_in, outdated;  /* the last container that has worked, and the last with old files, by main.starts */
};

struct version_history {
    int64_t healthy_ms, tried_ms; /* when a worker was last healthy, and when the last trial began */
    int64_t passed_ms;            /* when a trial last passed */
    int passed_trials;
    bool is_spoiled;    /* a fault or a deletion has struck during that trial */
    int64_t noted_ms;   /* when a lock last noted a trial, also one that ended before its worker started */
    int64_t deleted_ms; /* when a Pod was last being deleted */
    int64_t excused_ms; /* when the last trial began that was excused as spoiled */
};

struct group_history {
    const struct version *serving; /* of the last proven leader */
    int64_t proven_transitions;    /* of the lock, while that one had it */
    int64_t holder;                /* the last leader, see process_of() */
    int64_t heard_ms;              /* when a leader last reached the server */
    int64_t server_down_ms;        /* when the server was last down before that */
    struct revisions note;
};

struct promises {
    struct cluster *cluster;
    long *counts; /* COUNTS of them */
    struct bounds bounds;
    int skew_ms; /* between any two clocks, at most */
    bool is_broken;

    int64_t rollout_ms;    /* when the present one began */
    int64_t event_ms;      /* the last thing for which the candidates may need time */
    int64_t served_ms;     /* when all groups were last served, or could not be */
    int64_t disturbed_ms;  /* when a fault last lasted */
    int64_t flaky_ms;      /* when the server last failed a share of the requests */
    uint64_t read_version; /* of the store */
    bool is_complete, broken_leads;
    struct group_history groups[STAGE_GROUPS_MAX];
    struct pod_history pods[PODS_MAX];
    struct version_history versions[VERSIONS_MAX];
};

void promises_open(struct promises *p, struct cluster *k, long counts[COUNTS]);

/* Call it after each step. `has_fault`: one lasts, or has begun or ended in this step. Prints a broken promise, and sets p->is_broken. */
void promises_check(struct promises *p, bool has_fault);

/* The operator has changed the target of the Deployment. */
void promises_begin_rollout(struct promises *p);

/* A fault has begun or ended. */
void promises_note_event(struct promises *p);

/* True if each group is served by a working version. */
bool promises_is_served(struct promises *p);

/* True if a good rollout waits for the operator, as the manual allows. Counts the excuse. */
bool promises_excuse_wait(struct promises *p);

#endif
