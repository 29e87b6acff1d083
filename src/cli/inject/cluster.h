/* Reads and writes the objects of one namespace as trees (inject/tree.h).
 *
 * Here: paths, bodies, pages, and why a request has failed. Not here: what the objects mean. */
#ifndef LEASEHOLD_CLI_INJECT_CLUSTER_H
#define LEASEHOLD_CLI_INJECT_CLUSTER_H

#include <jansson.h>

#include "cli/client/api.h"
#include "wire/status.h"

#define CLUSTER_RBAC_GROUP "rbac.authorization.k8s.io"
#define CLUSTER_RBAC CLUSTER_RBAC_GROUP "/v1"

struct cluster_client {
    struct api *api;
    const char *namespace_;
    int64_t timeout_ns;        /* of each request */
    char options[MESSAGE_MAX]; /* choose the same context and namespace in a command of kubectl or Leasehold; a blank precedes each */
};

/* What a request is about. Fields that are NULL are left out. */
struct cluster_target {
    const char *version; /* an apiVersion: "v1", "apps/v1" */
    const char *kind;    /* "Deployment"; NULL: the discovery document of `version` */
    const char *name;    /* NULL: the collection */
    const char *fields;  /* a selector */
    const char *log_of;  /* the log of this container, in place of the Pod */
    bool is_global;      /* the kind has no namespace */
    bool is_dry_run;
    const char *path; /* in place of all other fields: "/version" */
};

enum { CLUSTER_FORBIDDEN = 403, CLUSTER_NOT_FOUND = 404, CLUSTER_BUSY = 429 };

struct cluster_answer {
    int status;                           /* HTTP status; 0: there is no answer */
    int64_t date_us;                      /* the server's wall clock in whole seconds; 0: not known */
    char message[STATUS_MESSAGE_MAX + 1]; /* why the request has failed; "": it has succeeded */
};

/* Returns the time of the answer by the server's clock, or else ours. */
int64_t cluster_now_us(const struct cluster_answer *answer);

/* Returns the target that names this object. It points into `object`. */
struct cluster_target cluster_target_of(json_t *object);

/* True unless the object names another namespace. */
bool cluster_is_in_namespace(const struct cluster_client *c, json_t *object);

/* Sends one request, and repeats it a few times while the server answers 429. `body` may be NULL, and may have verbatim scalars,
 * except in a PATCH. That is a merge patch, or a JSON patch if `body` is an array.
 * Returns the object of a successful answer, or a log as a string. The caller frees it. Returns NULL after a failure. */
json_t *cluster_request(const struct cluster_client *c, const char *method, struct cluster_target target, json_t *body,
                        struct cluster_answer *ret);

/* Creates the object as a dry run. If the server forbids that, returns its whole Status, which the caller frees. Returns NULL after any
 * other result. */
json_t *cluster_try_to_create(const struct cluster_client *c, json_t *object);

/* Reads a collection page by page. Returns an array of its objects, each with apiVersion and kind, or NULL after a failure. */
json_t *cluster_list(const struct cluster_client *c, struct cluster_target target, struct cluster_answer *ret);

/* Returns the service account, which the caller frees. Returns NULL if `name` is "", or if the account cannot be read. */
json_t *cluster_read_account(const struct cluster_client *c, const char *name);

#endif
