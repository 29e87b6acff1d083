/* How a leader makes itself known in the API beside its lock: by a label of its Pod, and by Kubernetes Events.
 *
 * Here: bodies and paths of the requests. Not here: when they are sent (pod_label.c and kubernetes_events.c). */
#ifndef LEASEHOLD_WIRE_NOTICE_H
#define LEASEHOLD_WIRE_NOTICE_H

#include <stddef.h>
#include <stdint.h>

#include "wire/dialect.h"

/* Returns a merge patch that sets a label of a Pod, or removes it when `value` is NULL. The caller frees it with free(3). NULL when out
 * of memory. */
char *notice_label_body(const char *key, const char *value, size_t *ret_size);

/* The same for a JSON patch that removes the label from another Pod. The server answers 422 if the Pod has another value, or none. */
char *notice_unlabel_body(const char *key, const char *value, size_t *ret_size);

/* The Pod of a leader has a deletion cost, so that a roll-out removes it after the other old Pods. A cost that the user has set stays. Ours
 * is written under this field manager, by which a later process of the Pod recognizes it. */
#define NOTICE_COST "controller.kubernetes.io/pod-deletion-cost"
#define NOTICE_MANAGER "leasehold"

/* Returns true if our deletion cost must be added to this Pod (`leads`), or removed from it. */
bool notice_cost_is_due(const json_t *pod, bool leads);

/* Returns a merge patch that does so, unless the Pod has changed meanwhile. The caller frees it with free(3). NULL when out of memory. */
char *notice_cost_body(const json_t *pod, bool leads, size_t *ret_size);

enum { NOTICE_WHAT_MAX = 128 };

struct notice_event {
    const struct dialect *dialect;
    const char *namespace_, *lock_name, *lock_uid;
    const char *identity;
    const char *what; /* what it did, as in "became leader"; less than NOTICE_WHAT_MAX bytes */
    int64_t wall_us;  /* microseconds since 1970 */
    uint64_t unique;  /* different for every Event of this lock */
};

/* Returns an Event about the lock with the reason and message that client-go uses: LeaderElection, "X became leader".
 * The caller frees it with free(3). NULL when out of memory. */
char *notice_event_body(const struct notice_event *e, size_t *ret_size);

/* Writes the path /api/v1/namespaces/NS/events. Returns its length, or LEASEHOLD_ERR_LIMIT when it does not fit. */
int notice_event_path(const char *namespace_, char *ret, size_t size);

#endif
