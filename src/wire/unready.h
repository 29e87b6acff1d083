/* The leader's note that Kubernetes has marked its Pod unready because of its node. It names the term by its fencing token, so it means
 * nothing in a later term, even if an older leader does not remove it.
 *
 *   {"token": "7"} */
#ifndef LEASEHOLD_WIRE_UNREADY_H
#define LEASEHOLD_WIRE_UNREADY_H

#include <jansson.h>

#include "wire/dialect.h"

#define UNREADY_NOTE "unready"

/* True if the object has the note for the term of `record`. */
bool unready_is_noted(const struct dialect *d, const json_t *object, const char *group, const struct record *record);

/* Removes the note if `token` is 0. Returns 0 or LEASEHOLD_ERR_MEMORY. After an error the object must not be used. */
int unready_put(const struct dialect *d, json_t *object, const char *group, uint64_t token);

#endif
