/* Runs the Pod of the check: creates its objects, waits, reads the logs, and removes the objects.
 *
 * Not here: what the Pod's state and log mean (outcome.h), and how it does without missing objects (absent.h). */
#ifndef LEASEHOLD_CLI_PREFLIGHT_POD_H
#define LEASEHOLD_CLI_PREFLIGHT_POD_H

#include "cli/doctor/report.h"
#include "cli/inject/cluster.h"

struct pod_check {
    json_t *objects; /* the documents of `preflight`; they are not changed */
    json_t *input;   /* all objects of the input */
    bool is_new;     /* the workload is not in the cluster */
    bool is_verbose; /* also report the warnings that only the owner of the node could cure */
};

/* Adds the findings to `r`, and logs on stderr what it waits for. If a signal arrives, or the reader of stdout is gone, it removes its
 * objects, and ends the process. */
void pod_run_check(const struct cluster_client *c, const struct pod_check *check, struct doctor_report *r);

#endif
