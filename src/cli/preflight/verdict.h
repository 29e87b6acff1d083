/* The last lines of `preflight --live`: whether the conversion will work, and what to do next. */
#ifndef LEASEHOLD_CLI_PREFLIGHT_VERDICT_H
#define LEASEHOLD_CLI_PREFLIGHT_VERDICT_H

#include "cli/inject/call.h"
#include "cli/inject/step.h"

struct verdict {
    const struct step_facts *facts;
    bool has_failed;
    bool lacks_cluster_bindings;
    struct step step; /* the next one */
    const char *page; /* of the manual, which has the next step; NULL: print its command */
};

void verdict_print(const struct call *call, const struct verdict *v);

#endif
