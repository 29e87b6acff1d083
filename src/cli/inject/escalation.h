/* Reads RBAC's rejection of a Role that grants more than its author has. Kubernetes calls that an *escalation*.
 *
 * Here: pure functions. Not here: the request, and what follows from the rejection (live.c). */
#ifndef LEASEHOLD_CLI_INJECT_ESCALATION_H
#define LEASEHOLD_CLI_INJECT_ESCALATION_H

#include <jansson.h>

struct escalation {
    json_t *user;    /* a string */
    json_t *groups;  /* the keys of this object are the user's groups */
    json_t *missing; /* for each resource, an object whose keys are the verbs that the user lacks */
};

/* Returns true if `message` is that rejection of the Role `role`. Then free *ret with escalation_free(). */
bool escalation_read(const char *message, const char *role, struct escalation *ret);
void escalation_free(struct escalation *e);

/* Writes the missing permissions, such as "create, update on leases; patch on pods". Cuts a text that is too long. */
void escalation_describe(const struct escalation *e, char *ret, size_t size);

/* True if `object` is a RoleBinding or ClusterRoleBinding that names the user or one of its groups. `namespace_` applies if the object
 * names none. */
bool escalation_is_bound_by(const struct escalation *e, json_t *object, const char *namespace_);

#endif
