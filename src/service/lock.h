/* One lock object at the API server, as a service knows it: its groups, its newest version, and the requests under way.
 *
 * Here: data, and small functions on it. Not here: what a record says (dialects in src/wire), when a request leaves (exchange.h). A Lease
 * has one group. A ConfigMap can have many. */
#ifndef LEASEHOLD_SERVICE_LOCK_H
#define LEASEHOLD_SERVICE_LOCK_H

#include <jansson.h>
#include <leasehold/leasehold.h>

#include "service_state/state.h"
#include "service_state/warned.h"
#include "service/answer.h"
#include "service/demand.h"
#include "service/write_batch.h"
#include "wire/dialect.h"

enum {
    LOCK_TIMEOUTS_MAX = 8,
    LOCK_WARNED = 4, /* number of remembered warnings about the lock */
    /* Number of warnings about single groups of a shared object within a minute. Further ones are dropped. */
    LOCK_WARNED_GROUPS = 64,
};

struct lock_watch;

struct lock {
    leasehold_service *service;
    const struct dialect *dialect;
    struct lock *next; /* in its hash bucket */
    leasehold_group *groups;

    /* The newest object that an election has accepted, without managedFields. The next write is made from it. The object of a Lease stays
     * parsed, since it is written every few seconds. A shared object is kept as compact JSON, which needs a third of the memory. */
    json_t *object;
    char *text;
    size_t text_size;
    struct record_version version;
    /* Set while the groups are stepped with an object that was received. */
    json_t *received;
    bool may_refuse;
    struct record_version received_version;
    struct answer_times received_times;
    uint64_t watched_version; /* of the last event of the watch; 0: none yet */

    struct demand demand;
    struct lock *next_asking, **link_asking; /* in service->asking; link NULL: not there */
    struct transport_call *read, *write;     /* under way; NULL: none */
    unsigned timeouts;                       /* in a row, up to LOCK_TIMEOUTS_MAX: the server accepts connections, but answers late */
    bool write_creates;                      /* the write under way is a POST */
    unsigned write_parts;                    /* how often its answer has made progress */
    bool has_slow_line;                      /* we hold the lock, and the answer to the last write arrived piece by piece */
    bool logged_no_author;                   /* this is logged only once */
    int64_t forbidden_ns;                    /* see group_forbidden_ns() */
    struct write_batch write_batch;

    struct lock_watch *watch; /* NULL: none yet */
    struct lock *next_in_watch, **link_in_watch;
    /* LOCK_WARNED_GROUPS entries; NULL: none yet. */
    struct warned warned[LOCK_WARNED], *warned_groups;
    const char *name; /* stored behind namespace_ */
    char namespace_[];
};

/* Returns a lock without groups and without a watch, or NULL when out of memory. */
struct lock *lock_new(leasehold_service *s, const struct dialect *dialect, const char *namespace_, const char *name);
void lock_join(struct lock *lock, leasehold_group *g);

/* Removes a group. Returns true if it was the last one: then end the lock's requests and its watch, and call lock_free(). */
bool lock_leave(struct lock *lock, leasehold_group *g);
void lock_free(struct lock *lock);

/* Returns the lock of this name, or NULL. */
struct lock *lock_find(const leasehold_service *s, const struct dialect *dialect, const char *namespace_, const char *name);

/* True when the service has at least `count` other locks of this kind in this namespace. */
bool lock_has_neighbours(const struct lock *lock, size_t count);

/* True if at least one group waits for this. */
bool lock_has_pending(const struct lock *lock, enum pending pending);

/* Queues the lock, so that exchange_send() handles its demand at the end of the turn. */
void lock_ask(struct lock *lock);
/* Removes the lock from the queue of lock_ask(), if it is there. */
void lock_unask(struct lock *lock);

/* True if the server may send this lock as protobuf. */
bool lock_accepts_protobuf(const struct lock *lock);

/* Keeps the object that was just received for the next write, if the election decided on this version of it. */
void lock_keep(struct lock *lock, const struct record_version *decided_on);

/* Returns a copy of the kept object for a write, or NULL when out of memory. The caller owns it. */
json_t *lock_copy_object(const struct lock *lock);

/* Warns about the object or its requests, unless the same warning was given less than a minute ago. The warning names only one of the
 * groups, since there may be thousands. `answer`: see service_warn(). */
void lock_warn(struct lock *lock, const struct transport_answer *answer, const char *text);

/* Warns about one group, unless the same warning about it was given less than a minute ago. */
void lock_warn_group(struct lock *lock, leasehold_group *g, const char *text);
/* The same if the group must not campaign. Its reads then count as failed, but the log must not take this for an outage. */
void lock_warn_refused(leasehold_group *g, const char *text);

#endif
