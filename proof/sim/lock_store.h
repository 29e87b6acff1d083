/* The lock in the production store: see lock.h. */
#ifndef LEASEHOLD_SIM_LOCK_STORE_H
#define LEASEHOLD_SIM_LOCK_STORE_H

#include <jansson.h>

#include "sim/lock.h"
#include "fake/store/store.h"
#include "wire/dialect.h"

int lock_store_open(struct lock *l, uint64_t seed);
void lock_store_close(struct lock *l);
void lock_store_read(struct lock *l, struct lock_answer *ret);
void lock_store_write(struct lock *l, const struct election_write *write, const void *object, bool marks, const char *writer,
                      int64_t wall_us, struct lock_answer *ret);
/* `old`: the object to restore (json_t, borrowed). */
bool lock_store_edit(struct lock *l, enum lock_edit edit, const char *ghost, const void *old, struct prng *random, int64_t wall_us);
/* The present object: a new reference, owned by the caller. NULL if there is none. */
void *lock_store_present(const struct lock *l);
/* Replaces the spec, data and annotations of `object` by those of `old`. Its name, uid and version stay. */
void lock_store_put_back(json_t *object, const json_t *old);
/* Writes a record as an elector without term marks does: only its own fields of the spec. */
void lock_store_put_plain(json_t *object, const struct record *r);
/* Applies an operator's edit to a Lease, except deleting and re-creating it. */
void lock_store_edit_object(json_t *object, enum lock_edit edit, const char *ghost, struct prng *random, int64_t wall_us);
/* An operator replaces the lock that the request names with `object`; NULL deletes it. anew: the lock is deleted first, and then created
 * again. */
void lock_store_put(struct store *store, const struct store_request *lock, json_t *object, bool anew, int64_t wall_us);
/* An operator gives the lock the managedFields of the backup `old`. */
void lock_store_forge(struct store *store, const struct store_request *lock, const json_t *old, int64_t wall_us);
/* Returns an empty lock that can replace `present`, which may be NULL. By chance it has no label, and then gets no managedFields. */
json_t *lock_store_manifest(const struct dialect *dialect, const char *lock_name, const json_t *present, struct prng *random);
void lock_store_drop(void *object);
void *lock_store_hold(void *object);

#endif
