/* The members that a service follows. They are listed first, and then watched from the version of the list.
 *
 * Here: the requests for Pods, and passing the answers to src/membership. There is one roster for each combination of namespace, selector,
 * rule and refresh interval. Not here: which Pods are members (src/membership), JSON (src/wire/pod.h), the public functions
 * (public_roster.c). */
#ifndef LEASEHOLD_ROSTER_ROSTER_H
#define LEASEHOLD_ROSTER_ROSTER_H

#include <leasehold/leasehold.h>
#include <stdatomic.h>

#include "service_state/state.h"
#include "service_state/warned.h"
#include "service_state/watch.h"
#include "membership/membership.h"

enum { ROSTER_WARNED = 4 };

struct leasehold_roster {
    struct mutex *mutex;    /* protects all fields that are not atomic */
    _Atomic int references; /* held by the service, by its current event, by the balancer and by users */
    _Atomic int user_references;

    leasehold_service *service; /* NULL: the service was freed, or the last user has dropped the roster */
    leasehold_roster *next;     /* in service->rosters */
    bool begin, abandon;        /* calls that wait for the next turn of the service */
    bool ended;                 /* it sends no more requests */
    /* The timer of the service's balancer, which is set at each change. NULL: none. */
    struct timer *follower;

    struct membership membership;
    /* The set that the program knows from the last event that it read. NULL: it has read none. */
    struct member_set *reported;
    struct event_node changed;

    struct watch watch;          /* `version` is 0: the next request is a list */
    struct transport_call *list; /* requests a page of a list; NULL: none */
    uint64_t checked_version;    /* not 0: `list` only checks that the server has reached this version of a resumed watch */
    uint64_t watch_after_list;   /* `watch.opened` of the first watch after a list; later ones are resumed */
    char *next_page;             /* the server's token for the next page; NULL: request the first page */
    int64_t list_began_ns;       /* CLOCK_BOOTTIME */
    bool polls;                  /* the next request is a list, since no watch opens; if the list fails, the watch is tried again */
    uint32_t timeouts;           /* of the watch, since it was last up */
    int64_t refresh_ns;          /* time between two lists; LEASEHOLD_NEVER: no refresh */
    struct timer refresh;
    struct warned warned[ROSTER_WARNED];

    enum membership_rule rule;
    const char *selector; /* stored behind namespace_ */
    char namespace_[];
};

/* ---- roster.c: call these on the thread that runs the service ---- */

/* Lists the Pods and then watches them, until roster_end() is called. */
void roster_begin(leasehold_roster *r);
/* Cancels the requests. The known members stay as they are. */
void roster_end(leasehold_roster *r);

/* ---- public_roster.c: for service.c ---- */

/* Begins new rosters, and frees those that no user needs any more. */
void rosters_run_posted(leasehold_service *s);
/* Call this when the service closes: no roster sends requests any more. */
void rosters_end(leasehold_service *s);
/* Call this when the service is freed. Users can keep their rosters, but these no longer change. */
void rosters_forget(leasehold_service *s);

/* Returns the roster that the service's own options describe, for the balancer. Its timer `follower` is set at each change until
 * roster_unfollow(). Call this with the mutex held. Returns 0 and *ret, or an error. */
int roster_follow(leasehold_service *s, struct timer *follower, leasehold_roster **ret);
void roster_unfollow(leasehold_roster *r);

/* Completes an event MEMBERS_CHANGED when the program reads it. Returns false if the members are the same again as in the event before:
 * then skip the event. */
bool rosters_show(struct leasehold_event *e);
/* Drops the references that an event holds. */
void rosters_release(struct leasehold_event *e);

#endif
