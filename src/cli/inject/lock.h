/* Which lock the worker of a converted workload or Pod needs. */
#ifndef LEASEHOLD_CLI_INJECT_LOCK_H
#define LEASEHOLD_CLI_INJECT_LOCK_H

#include <jansson.h>

#include "base/message.h"

/* True if both are converted, and their command lines name the same lock, in whatever words. */
bool lock_is_same(json_t *one, json_t *other);

/* Writes a text like "Lease reports". Returns `ret`. */
const char *lock_describe(json_t *object, char ret[MESSAGE_MAX]);

/* The setting in-application decides whether the application's kubeconfig chooses the cluster and the namespace of the lock. Only the Pod
 * knows whether there is such a file, so another value can mean another lock.
 *
 * Writes "yes" or "no", or the source of a value that only the kubelet knows. Returns `ret`. It does not see a value from envFrom or from a
 * settings file, but the variable that `inject` adds overrides both. */
const char *lock_describe_in_application(json_t *object, char ret[MESSAGE_MAX]);
bool lock_has_same_in_application(json_t *one, json_t *other);

#endif
