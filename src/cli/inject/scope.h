/* The cluster and the namespace that a call with --live has chosen. Not here: requests (cluster.h). */
#ifndef LEASEHOLD_CLI_INJECT_SCOPE_H
#define LEASEHOLD_CLI_INJECT_SCOPE_H

#include "base/dns.h"
#include "cli/inject/call.h"
#include "cli/inject/cluster.h"
#include "cli/inject/step.h"

struct scope {
    struct cluster_client client;
    char error[MESSAGE_MAX]; /* why the client's `api` is NULL */
    struct step_facts known; /* before any request, so without workload and Pods */

    /* The rest is private. */
    struct arguments settings;
    char pod_namespace[DNS_LABEL_MAX + 1];
};

/* Sends no request yet. Returns false after printing an error of usage. If the client cannot be opened, it returns true and sets
 * `error`, since each command reports that in its own form. Call scope_close() in any case. */
bool scope_open(const struct call *call, const struct inject *input, struct scope *ret);
void scope_close(struct scope *s);

#endif
