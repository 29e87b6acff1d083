/* What the groups of one lock want from the server: a read, a turn to write, or a record in the write that is being prepared.
 *
 * group_step() adds to the demand. exchange_send() empties it at the end of the turn. So groups that are stepped in one turn share their
 * requests, and no request leaves before all groups have processed what was received. */
#ifndef LEASEHOLD_SERVICE_DEMAND_H
#define LEASEHOLD_SERVICE_DEMAND_H

#include <jansson.h>
#include <leasehold/leasehold.h>

#include "election/election.h"

struct lock;

/* What a group waits for. */
enum pending {
    PENDING_READ = 0,     /* it waits for the answer to the read under way */
    PENDING_WRITE,        /* its record is in the write under way, or in the one that is being prepared */
    PENDING_READ_NEXT,    /* it wants a new read, since a read that is already under way may be too old */
    PENDING_WATCH_NEXT,   /* it has just begun, and must be notified if the watch is already up */
    PENDING_WRITE_MISSED, /* its record was not included in the write: the group decided on another version of the object */
    PENDING_COUNT,
    PENDING_NONE = PENDING_COUNT
};

/* If the groups of an object cannot all be written together, smaller ranks are written first. */
enum rank {
    RANK_HOLDER = 0, /* it renews or releases */
    RANK_RETURNING,  /* it acquires the lock of a group that has a record in the object */
    RANK_NEWCOMER,   /* it acquires the lock of a group without a record, so the object grows */
    RANKS
};

/* A write that is being prepared. All zero: none. */
struct next_write {
    json_t *object; /* NULL: no group has added its record yet, or there was an error */
    bool create, may_refuse;
    bool has_records;        /* of any group */
    int error;               /* LEASEHOLD_ERR_*: the write cannot be prepared; 0: no error */
    leasehold_time deadline; /* the earliest deadline of its groups */
    unsigned records[RANKS];
};

struct demand {
    bool read, turn, watch; /* at least one group wants it */
    bool write_given_up;    /* the write under way was cancelled; its groups are notified in exchange_send() */
    struct next_write write;
};

/* Adds what the election of `g` wants from the server after a step. */
void demand_add(struct lock *lock, leasehold_group *g, leasehold_time now, const struct election_update *update);

/* Call this when a group begins: it wants a watch of the lock. */
void demand_watch(struct lock *lock, leasehold_group *g);

/* Returns how long a request of this group may wait for a connection: until `limit_ns` from now, or until the leader's term ends if that is
 * earlier. */
leasehold_time demand_deadline(const leasehold_group *g, leasehold_time now, int64_t limit_ns);

enum rank demand_rank(const leasehold_group *g);

#endif
