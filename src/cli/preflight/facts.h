/* What `preflight --live` knows about the cluster. gather.h reads it, and judge.h judges it. */
#ifndef LEASEHOLD_CLI_PREFLIGHT_FACTS_H
#define LEASEHOLD_CLI_PREFLIGHT_FACTS_H

#include <jansson.h>
#include <stdint.h>

struct facts {
    const char *namespace_;
    int64_t now_us;              /* by the server's clock */
    json_t *version;             /* the answer to /version; NULL: the user may not read it */
    json_t *workload;            /* NULL: it is new */
    json_t *objects;             /* of the namespace, for the rules of `inject` */
    json_t *accounts;            /* service accounts and bindings; only if the conversion adds an account */
    json_t *unchecked;           /* the names of the namespace's kinds that the user may not list */
    bool lacks_cluster_bindings; /* the user may not list ClusterRoleBindings, as is usual for a namespace's admin */
};

#endif
