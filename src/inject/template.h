/* Compares the Pod template of a manifest with that of a running workload, to which the server has added its defaults. */
#ifndef LEASEHOLD_INJECT_TEMPLATE_H
#define LEASEHOLD_INJECT_TEMPLATE_H

#include <jansson.h>
#include <stdbool.h>

/* True if an update of `running` with `manifest` keeps its template, and so its Pods. In doubt, it returns false. */
bool template_is_kept(json_t *running, json_t *manifest);

#endif
