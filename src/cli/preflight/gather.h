/* Reads the facts from the cluster. It reads no Secret, and writes nothing. */
#ifndef LEASEHOLD_CLI_PREFLIGHT_GATHER_H
#define LEASEHOLD_CLI_PREFLIGHT_GATHER_H

#include "cli/doctor/report.h"
#include "cli/inject/cluster.h"
#include "cli/preflight/facts.h"

/* `workload` is that of the input. Returns false after adding a failure to the report. Call gather_free() in any case. */
bool gather_facts(const struct cluster_client *c, json_t *workload, bool reads_accounts, struct doctor_report *report, struct facts *ret);
void gather_free(struct facts *f);

#endif
