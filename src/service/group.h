/* One election in a service: its state machine, its timer, its published term, and calls from other threads that wait for the next turn.
 *
 * Here: stepping the machine, and storing what the step wants: events for the program, requests for the server (demand.h). Not here:
 * sending those requests (exchange.h). */
#ifndef LEASEHOLD_SERVICE_GROUP_H
#define LEASEHOLD_SERVICE_GROUP_H

#include <leasehold/leasehold.h>
#include <stdatomic.h>

#include "service_state/state.h"
#include "election/election.h"
#include "service/demand.h"
#include "service/feature.h"
#include "service/kill_timer.h"
#include "service/features/long_wait.h"
#include "service/features/preemption.h"
#include "service/features/reminder.h"
#include "service/features/restored.h"

struct handover_reply;
struct heirs;
struct ignored_lock;
struct leader_pod;
struct notice;
struct lock;
struct other_locks;
struct rollout_group;
struct withdrawal_news;

struct leasehold_group {
    /* Any thread reads the term without a lock. All other fields need the mutex, except the atomic ones and those that never change. */
    struct terms terms;
    struct terms_clock clock;
    struct mutex *mutex;
    _Atomic int references; /* held by the service and by users */
    _Atomic int user_references;
    _Atomic(void *) user;

    leasehold_service *service; /* NULL: the CLOSED event was read, the group was abandoned, or the service was freed */
    struct lock *lock;          /* NULL: the group has finished */
    leasehold_group *next_in_lock;
    bool pending[PENDING_COUNT];
    int64_t read_limit_ns;            /* the time limit of the read that it wanted last */
    leasehold_group *next, *previous; /* in service->groups */
    struct election election;
    const struct feature *const *features; /* ends with NULL */
    struct timer timer;
    struct group_events events;
    struct kill_timer kill_timer;            /* armed before a term is published, until its work has ended */
    struct leader_pod *leader_pod;           /* NULL: the program does not want the leader's address */
    struct notice *notice;                   /* NULL: neither the Pod label nor Kubernetes Events are wanted */
    struct leasehold_statistics *statistics; /* NULL: not wanted */
    bool confirm_stop, extended_events;
    bool reminds; /* warn if the end of work is not reported */
    struct reminder reminder;
    struct restored restored;
    /* See base_group.h. The election of the other lock that this group needs, or NULL. True for the group of that other lock. */
    const struct election *base_group;
    bool is_base_group;
    /* Opened without a handle: the group is not abandoned when the last user reference is dropped. */
    bool kept;

    /* Calls that wait for the next turn. They are run in this order. */
    leasehold_group *next_posted;
    bool posted, begin, resign, close, abandon;
    bool left;    /* its election has ended: finish the group */
    bool lingers; /* but not yet: it still writes its withdrawal */
    int64_t hold_off_ns;
    uint64_t stopped_term; /* the term whose work has stopped; 0: none */
    uint64_t paused_term;  /* the term whose work is frozen; 0: none */

    struct heirs *heirs;                 /* NULL: the option outlive is not set */
    struct withdrawal_news *withdrawals; /* the same */
    bool promised;                       /* by the last step, see election_update.promised */
    struct long_wait long_wait;
    struct preemption preemption;
    struct handover_reply *handover_reply; /* NULL: this candidate has not answered an offer yet */

    /* The token of the newest handover request that was carried out; 0: none. */
    uint64_t handover_token;
    /* This candidate holds back, because that request names another one. As soon as another candidate leads, it may campaign again. */
    bool makes_way;

    struct rollout_group *rollout; /* NULL: the candidate has no revision, or the group has finished */
    bool lacks_proof;              /* it has a revision that is not proven; this stays valid when the group has finished */
    bool awaits_program;           /* with --warm-announces: the program is not prepared yet */

    struct ignored_lock *ignored_lock; /* NULL: no kubeconfig of an application leads to another lock */
    struct other_locks *other_locks;   /* NULL: there are none */
    const char *refusal;               /* why the group must not campaign now, because of another lock; NULL: it may */
    bool keeps_former_lock;

    const char *identity;
    /* They change only if the group keeps its former lock. The strings live as long as the group. */
    _Atomic(const char *) namespace_, lock_kind, lock_name;
    char name[];
};

/* Steps the election with one event, at a fresh reading of the clocks. Events for the program are queued, and requests for the server are
 * added to the lock's demand. Nothing is sent. */
void group_step(leasehold_group *g, const struct election_event *event);

/* Queues the group for service_run(), which acts on its flags: begin, resign, close, abandon, left, stopped_term, paused_term. group_post()
 * also wakes the host. Call it from any thread, with the mutex held. */
void group_line_up(leasehold_group *g);
void group_post(leasehold_group *g);

/* Removes a finished group and its unread events from its service. Call it from any thread, with the mutex held. */
void group_forget(leasehold_group *g);

/* service_refuse() for a call on a group. `g` may be NULL. */
int group_refuse(leasehold_group *g, const char *argument);
/* Returns 0 if the group is a candidate that has not closed, else LEASEHOLD_ERR_STATE with a message. Call it with the mutex held. */
int group_check_candidate(leasehold_group *g);

/* Drops a reference that was not taken by a user. Returns NULL. */
leasehold_group *group_unref(leasehold_group *g);

#endif
