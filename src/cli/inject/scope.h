/* The cluster and the namespace that a call with --live has chosen. Not here: requests (cluster.h). */
#ifndef LEASEHOLD_CLI_INJECT_SCOPE_H
#define LEASEHOLD_CLI_INJECT_SCOPE_H

#include "cli/inject/cluster.h"

struct scope {
    struct cluster_client client;
    bool names_namespace;      /* -n or the input names it, and not only the context */
    struct arguments settings; /* private */
};

/* `workload` is that of the input. Sends no request yet.
 *
 * Returns EXIT_OK, EXIT_USAGE after printing an error, or EXIT_FAILED with a message. Call scope_close() in any case. */
int scope_open(const struct arguments *a, json_t *workload, struct scope *ret, char message[MESSAGE_MAX]);
void scope_close(struct scope *s);

#endif
