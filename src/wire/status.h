/* Reads a Kubernetes Status: the answer of a server that rejects a request.
 *
 * Here: parsing the answer into a struct of fixed size, and the message about a missing right. Not here: what follows from it
 * (src/service). */
#ifndef LEASEHOLD_WIRE_STATUS_H
#define LEASEHOLD_WIRE_STATUS_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

enum { STATUS_MESSAGE_MAX = 511, STATUS_WORD_MAX = 253 };

struct status {
    int code;                             /* 0: none */
    char reason[STATUS_WORD_MAX + 1];     /* like name, kind and group: "" when missing or too long */
    char message[STATUS_MESSAGE_MAX + 1]; /* cut between two characters if too long; control characters are replaced by spaces */
    char name[STATUS_WORD_MAX + 1];       /* details.name */
    char kind[STATUS_WORD_MAX + 1];       /* details.kind: for most errors the resource, such as "leases" */
    char group[STATUS_WORD_MAX + 1];      /* details.group */
    int32_t retry_after_s;                /* details.retryAfterSeconds; 0: none */
};

/* Reads the body of an answer. Returns 0 and *ret, or LEASEHOLD_ERR_PROTOCOL when it is not a Status. After an error
 * *ret is unchanged. */
int status_parse(const char *bytes, size_t size, struct status *ret);

/* Like status_parse(), for an object that is already parsed. */
int status_read(const json_t *object, struct status *ret);

/* Returns true for a 404 which says that exactly this object does not exist. A missing namespace, a missing API or an
 * error page of a proxy does not count. */
bool status_names_absent(const struct status *status, const char *resource, const char *name);

/* Returns true when the server would allow the request, but rejects what it contains: a quota, an admission policy, a webhook, or because
 * the namespace is being deleted. */
bool status_is_admission(const struct status *status);

/* A right, as a Role grants it. */
struct right {
    const char *verb, *api_group, *resource;
    const char *namespace_; /* NULL: all namespaces */
    const char *name;       /* NULL: all objects */
    const char *verbs;      /* of the rule to add, such as "get\", \"list"; NULL: only `verb` */
};

/* Writes the rule that grants this right: "apiGroups: […], resources: […], verbs: […]". */
void right_rule(const struct right *right, char *ret, size_t size);
/* Explains a 403, or an answer with status_is_admission(). Its Status may be all zero. */
void right_explain_refusal(const struct right *right, const struct status *status, char *ret, size_t size);

#endif
