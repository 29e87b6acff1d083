/* What in the cluster makes a step unsafe, with the cause and the remedy for the user. Pure functions. Not here: the choice of the step
 * (step.h). */
#ifndef LEASEHOLD_CLI_INJECT_OBSTACLES_H
#define LEASEHOLD_CLI_INJECT_OBSTACLES_H

#include "cli/inject/step.h"

/* Writes the cause and the remedy of the first obstacle into the step, or else a warning if something delays it. */
enum step_safety obstacles_judge(const struct situation *now, struct step *s);

/* True if `object` of the input is another workload, which is converted in the cluster, and which the output would turn back into an
 * unconverted one. Then it writes a sentence. */
bool obstacles_undoes_conversion(const struct step_facts *f, json_t *object, char ret[MESSAGE_MAX]);

#endif
