/* The events that the program has not read yet.
 *
 * Here: a queue. Its nodes are part of the groups, so no start or stop of a term can be lost because memory is short. Not here: when an
 * event happens (src/service/group.c), and what it says (src/service/event.c).
 *
 * Limits: for each group the newest change of leader, the newest extension and two terms. If a third term begins before the events of the
 * first were read, the events of the second are dropped. All groups together have at most EVENTS_WARNINGS_MAX warnings. */
#ifndef LEASEHOLD_SERVICE_STATE_EVENTS_H
#define LEASEHOLD_SERVICE_STATE_EVENTS_H

#include <leasehold/leasehold.h>
#include <stddef.h>
#include <stdint.h>

#include "election/record.h"
#include "base/time.h"
#include "settings/options.h"

enum {
    EVENTS_WARNINGS_MAX = 64,
    EVENT_ADDRESS_MAX = 45, /* characters of an IP address */
    EVENT_TEXT_MAX = MESSAGE_MAX + 384,
};

struct member_set;

struct event_node {
    struct event_node *next, *previous;
    bool queued;
    bool must_kill;
    bool timed_out; /* WARNING: about a request that the server did not answer in time */
    int kind, reason;
    struct leasehold_group *group;   /* NULL: the event is about the service */
    struct event_term *term;         /* NULL: none */
    struct leasehold_roster *roster; /* MEMBERS_CHANGED; else NULL */
    int64_t boot_ns, wall_us;
    int64_t stop_by_ns, leading_until_ns;
};

/* The events of one term of a group. */
struct event_term {
    uint64_t number, token; /* number 0: not used yet */
    char uid[LEASEHOLD_UID_MAX + 1];
    struct event_node started, stop_work, stopped, paused, resumed;
};

/* The nodes of a group. All zero: no events. */
struct group_events {
    struct event_term terms[2];
    struct event_term *term; /* the present or the last term; NULL: none yet */
    struct event_node leader_changed, extended, closed;
};

struct event_queue {
    struct event_node *first, *last;
    size_t warnings;
    struct event_node closed; /* reported when the service has closed */
};

/* The event that leasehold_service_next_event() returns. */
struct leasehold_event {
    int kind, reason;
    bool must_kill, timed_out;
    struct leasehold_group *group;
    struct leasehold_roster *roster;
    struct member_set *members, *before; /* released by rosters_release(), together with the roster */
    uint64_t term;
    int64_t boot_ns, wall_us;
    int64_t stop_by_ns, leading_until_ns;
    char token[24];
    char uid[LEASEHOLD_UID_MAX + 1];
    char holder[LEASEHOLD_IDENTITY_MAX + 1];
    char address[EVENT_ADDRESS_MAX + 1];
    char text[EVENT_TEXT_MAX];
};

/* Appends a node to the queue. A node that is already queued moves to the end, since it now has newer content. `now` is when the event
 * happened. */
void events_push(struct event_queue *q, struct event_node *node, leasehold_time now);

/* Removes a node from the queue, if it is queued. */
void events_drop(struct event_queue *q, struct event_node *node);

/* Returns the nodes for the events of a new term of `group`. Each group has nodes for two terms. If both terms still have unread events,
 * those of the later term are dropped, and the new term gets its nodes. */
struct event_term *events_term(struct event_queue *q, struct leasehold_group *group, struct group_events *events, uint64_t number);

/* Appends a warning with a copy of its text. If the queue has EVENTS_WARNINGS_MAX warnings, drops the oldest one. If there is no memory,
 * drops the new one. */
void events_warn(struct event_queue *q, struct leasehold_group *group, leasehold_time now, bool timed_out, const char *text);

/* Returns the text of a warning, which lives as long as the node. */
const char *events_warning(const struct event_node *node);

/* Removes the node of an event that was read. Frees it if it is a warning. */
void events_done(struct event_queue *q, struct event_node *node);

/* Drops all events of `group`. NULL: drops all events. */
void events_forget(struct event_queue *q, const struct leasehold_group *group);

#endif
