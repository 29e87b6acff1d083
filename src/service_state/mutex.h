/* The mutex that a service and its groups share as long as one of them exists. It protects everything except the published terms, and
 * rejects forked children.
 *
 * After fork(2) the child must not use a service: its threads do not exist there, its connections belong to the parent, and two processes
 * must never lead as one. The check needs no system call: it reads a page that the kernel empties in the child (MADV_WIPEONFORK). */
#ifndef LEASEHOLD_SERVICE_STATE_MUTEX_H
#define LEASEHOLD_SERVICE_STATE_MUTEX_H

struct mutex;

/* Returns a mutex with one reference, or NULL when out of memory. */
struct mutex *mutex_new(void);
struct mutex *mutex_ref(struct mutex *mutex);
/* Drops a reference. Accepts NULL. Returns NULL. In a forked child it frees nothing. */
struct mutex *mutex_unref(struct mutex *mutex);

/* True in a forked child of the process that made the mutex. Can be called from any thread and from signal handlers. */
bool mutex_forked(const struct mutex *mutex);

/* Locks the mutex and returns 0. In a forked child returns LEASEHOLD_ERR_FORKED without locking. Do not wait for anything while you hold
 * it: the thread cannot be cancelled meanwhile. */
int mutex_lock(struct mutex *mutex);
void mutex_unlock(struct mutex *mutex);

#endif
