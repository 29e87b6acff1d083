/* The leader's note that its work is stopping, and since when by its wall clock. It names the term by its fencing token, so it means
 * nothing in a later term, even if the next leader does not remove it.
 *
 *   {"token": "7", "since": "2026-11-23T03:14:35.000000Z"} */
#ifndef LEASEHOLD_WIRE_STOPPING_H
#define LEASEHOLD_WIRE_STOPPING_H

#include <jansson.h>

#include "wire/dialect.h"

/* With more than six letters, the key would be too long for the longest name of a group in a ConfigMap. */
#define STOPPING_NOTE "stop"

/* Returns the time in the note, in microseconds since 1970. 0: there is no readable note for the term of `record`. */
int64_t stopping_read(const struct dialect *d, const json_t *object, const char *group, const struct record *record);

/* Returns 0 or LEASEHOLD_ERR_MEMORY. After an error the object must not be used. */
int stopping_put(const struct dialect *d, json_t *object, const char *group, uint64_t token, int64_t since_us);

#endif
