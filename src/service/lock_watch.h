/* Watches of locks: turns what the API server reports into events for the elections.
 *
 * Here: which locks share a watch, and how long it may be silent. Not here: opening and resuming watches (src/service_state/watch.h).
 *
 * A lock has a watch of its own, selected by its name. If a service has many locks in one namespace, they share a watch of all objects
 * there: a thousand Leases need one connection. If the server forbids that (a Role that names single objects does not allow it), each lock
 * has its own watch after all. */
#ifndef LEASEHOLD_SERVICE_LOCK_WATCH_H
#define LEASEHOLD_SERVICE_LOCK_WATCH_H

#include "service_state/watch.h"
#include "settings/locks.h"

enum { WATCH_SHARED_MIN = 8 }; /* from this number on, locks of one kind in one namespace share a watch */

struct lock;

struct lock_watch {
    struct watch watch;
    struct lock *locks;      /* the locks that it reports on */
    bool shared;             /* it watches all objects of the namespace, not one by its name */
    struct lock_watch *next; /* in service->watches, if it may open a stream */
    bool began;
    bool was_up; /* at any time */
    bool rests;  /* see lock_watch_rest() */
};

/* Gives a new lock its own watch, which is not open yet. Returns 0 or LEASEHOLD_ERR_MEMORY. */
int lock_watch_join(struct lock *lock);

/* Finds or makes the lock at this address, with its watch. The caller must add a group at once. Returns 0 and *ret, LEASEHOLD_ERR_STATE if
 * the lock has a group already and its dialect allows only one, or LEASEHOLD_ERR_MEMORY. */
int lock_watch_open(leasehold_service *s, const struct lock_address *a, struct lock **ret);

/* Opens the watch of a lock, or joins a shared one. From then on the watch is opened again whenever it ends. Returns true if it is already
 * up. */
bool lock_watch_begin(struct lock *lock);

/* Call this after the answer to a request. What it has shown of the lock may shorten the time for which the watch may be silent.
 * `version` is that of the lock in the answer, or 0. If it shows that the server's revision has gone back, the watch starts afresh. */
void lock_watch_expect(struct lock *lock, uint64_t version);

/* Closes the watch while the line of a leader is slow, and opens it again afterwards. The watch shows a leader mostly its own renewals, and
 * these events delay the answers to them. A watch that several locks share stays open. */
void lock_watch_rest(struct lock *lock, bool rests);

/* Removes the lock from its watch. Closes the watch if this was its last lock. Do not call this from a callback of the watch. */
void lock_watch_leave(struct lock *lock);

#endif
