/* Asks the server whether it would accept a step. The server applies its policies and webhooks, but stores nothing. */
#ifndef LEASEHOLD_CLI_PREFLIGHT_DRY_RUN_H
#define LEASEHOLD_CLI_PREFLIGHT_DRY_RUN_H

#include "cli/doctor/report.h"
#include "cli/inject/cluster.h"
#include "inject/inject.h"

/* Sends the workload and the Services of `j`, and adds a finding for each. The Services get their selectors of the `second` step. */
void dry_run_step(const struct cluster_client *c, const struct inject *j, const struct inject *second, struct doctor_report *report);
/* If the leader of `j` labels its Pod, tries that label on a running Pod of the workload. `objects` are those of the namespace. */
void dry_run_label(const struct cluster_client *c, const struct inject *j, json_t *objects, struct doctor_report *report);

#endif
