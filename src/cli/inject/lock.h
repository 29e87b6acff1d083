/* Which lock the worker of a converted workload or Pod needs. */
#ifndef LEASEHOLD_CLI_INJECT_LOCK_H
#define LEASEHOLD_CLI_INJECT_LOCK_H

#include <jansson.h>
#include <stdbool.h>

#include "base/message.h"

/* True if both are converted, and their command lines name the same lock, in whatever words. */
bool lock_is_same(json_t *one, json_t *other);

/* Writes a text like "Lease reports". Returns `ret`. */
const char *lock_describe(json_t *object, char ret[MESSAGE_MAX]);

#endif
