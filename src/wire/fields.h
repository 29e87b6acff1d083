/* Reads and writes members of JSON objects, as the dialects need it.
 *
 * Here: what the dialects have in common. Not here: the meaning of a member. */
#ifndef LEASEHOLD_WIRE_FIELDS_H
#define LEASEHOLD_WIRE_FIELDS_H

#include <jansson.h>

#include "election/record.h"

/* Returns the member, or NULL when it is absent or null: Kubernetes treats both the same. Borrowed. */
const json_t *fields_get(const json_t *object, const char *key);

/* Sets a member to `value` and takes over its reference. `value` may be NULL when creating it has failed. Returns 0 or
 * LEASEHOLD_ERR_MEMORY. */
int fields_set(json_t *object, const char *key, json_t *value);

/* Returns the object under `key`. If there is no object, creates one in place of any other value. Borrowed. NULL when
 * out of memory. */
json_t *fields_child(json_t *object, const char *key);

/* Adds `value` to the digest r->rest. Use it for data that has no field of its own in the record. If such data changes,
 * the record then counts as changed, too. */
void fields_add_rest(struct record *r, const json_t *value);

/* Copies at most `max` bytes and a NUL. Cuts between two characters, so that the text stays valid UTF-8. */
void fields_copy_cut(char *to, const char *from, size_t max);

/* Copies the holder's name into the record. A name that is too long is cut and added to r->rest. Returns false for a
 * value that is not a string, or that has a NUL byte: it could make two names look the same. NULL and "" mean that
 * there is no holder. */
bool fields_read_holder(const json_t *holder, struct record *r);
/* Reads a time of the record `r` as microseconds since 1970. Returns false for a value that is no time. NULL leaves *ret unchanged. */
bool fields_read_time(const json_t *value, struct record *r, int64_t *ret);

#endif
