/* Asks the server whether an update replaces the Pods. Only the server knows its defaults, and what its webhooks change.
 *
 * Not here: when that matters (obstacles.h). */
#ifndef LEASEHOLD_CLI_INJECT_REPLACEMENT_H
#define LEASEHOLD_CLI_INJECT_REPLACEMENT_H

#include "cli/inject/call.h"
#include "cli/inject/cluster.h"
#include "cli/inject/step.h"

/* Like step_decide(). If an obstacle holds only for an update that replaces the Pods, it tries the step's template in a dry run. The
 * obstacle stays unless the server answers with the template that it has. */
void replacement_decide_step(const struct call *call, const struct cluster_client *c, const struct step_facts *f, struct step *ret);

#endif
