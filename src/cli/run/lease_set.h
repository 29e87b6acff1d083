/* The leases that the work of `leasehold run` needs, as a pure state machine.
 *
 * Work needs the lease of its group. Slot 0 also needs that of the base group (cli/client/slots.h). The work may run only while each of its
 * leases is valid. So it starts when all are led, its deadlines are the earliest ones, and the loss of one ends it.
 *
 *   NONE --- led ---> WAITING --- the base group is led ----> WORKING <---> FROZEN
 *    ^                   |                                       |            |
 *    +-------------------+------- all work has ended ------------+------------+
 *
 * With one lease, NONE is followed by WORKING.
 *
 * Here: what an event of an election means for the work. Not here: orders to the keeper, and calls of the elections (elector.c). */
#ifndef LEASEHOLD_CLI_RUN_LEASE_SET_H
#define LEASEHOLD_CLI_RUN_LEASE_SET_H

#include <stddef.h>
#include <stdint.h>

enum { LEASE_SET_LEASES = 2 };

enum lease_set_state { LEASE_SET_NONE = 0, LEASE_SET_WAITING, LEASE_SET_WORKING, LEASE_SET_FROZEN };

/* The names are those of the public events. */
enum lease_set_event_kind { LEASE_SET_STARTED_LEADING = 0, LEASE_SET_EXTENDED, LEASE_SET_STOP_WORK, LEASE_SET_RESUMED };

/* How urgently the work must stop. */
enum lease_set_urgency {
    LEASE_SET_NOT_AT_ALL = 0,
    LEASE_SET_ON_REQUEST, /* the lease is renewed until the work has stopped */
    LEASE_SET_AFTER_LOSS, /* the lease could not be renewed */
    LEASE_SET_MUST_KILL   /* another candidate may already lead */
};

struct lease_set_event {
    enum lease_set_event_kind kind;
    int lease;                      /* 0: that of the group; 1: that of the base group */
    uint64_t term;                  /* number of the term in its election */
    int64_t stop_at_ns, kill_at_ns; /* CLOCK_BOOTTIME; stop_at_ns is not used for STOP_WORK */
    bool needs_base_group;          /* STARTED_LEADING of lease 0 */
    enum lease_set_urgency urgency; /* STOP_WORK */
};

enum lease_set_order {
    LEASE_SET_NOTHING = 0,
    LEASE_SET_REFUSE,   /* no work runs in this term: report its end */
    LEASE_SET_CAMPAIGN, /* campaign for the base group */
    LEASE_SET_START,    /* start the work, with the deadlines in struct lease_set */
    LEASE_SET_EXTEND,   /* the deadlines have moved */
    LEASE_SET_STOP,     /* stop the work, as urgently as struct lease_set says */
    LEASE_SET_RESUME,   /* let the frozen work continue */
    LEASE_SET_REPEAT,   /* the work is frozen already: report that for this lease again */
    LEASE_SET_END       /* no work has begun, and none may: report the end of all terms */
};

struct lease_set_lease {
    uint64_t term; /* 0: not led */
    int64_t stop_at_ns, kill_at_ns;
    bool resumed; /* in state FROZEN: it was renewed */
};

/* Start with all fields zero. */
struct lease_set {
    enum lease_set_state state;
    struct lease_set_lease leases[LEASE_SET_LEASES];
    size_t count;                   /* leases that the work needs */
    int64_t stop_at_ns, kill_at_ns; /* the earliest of all leases: the work is asked to stop, and is dead */
    enum lease_set_urgency urgency; /* the work was asked to stop */
};

/* Applies an event, and returns what to do now. */
enum lease_set_order lease_set_step(struct lease_set *set, const struct lease_set_event *e);

/* The base group is not needed any more. Returns true if the work must start now. Call it only while that group is not led. */
bool lease_set_waive(struct lease_set *set);

/* All work is frozen. Report that for each lease: leasehold_group_work_paused(). */
void lease_set_freeze(struct lease_set *set);

/* All work has ended, or none has begun. Returns the leases as they were: report the end of each term that is not 0. */
struct lease_set lease_set_end(struct lease_set *set);

#endif
