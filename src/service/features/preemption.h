/* What a candidate with a priority must not forget when its container restarts. preemption.c has the rules. */
#ifndef LEASEHOLD_SERVICE_FEATURES_PREEMPTION_H
#define LEASEHOLD_SERVICE_FEATURES_PREEMPTION_H

#include "service/features/run.h"

/* Both use only `yields` and `yields_to`. */
void preemption_remember(const leasehold_group *g, struct run_memory *memory);
void preemption_recall(leasehold_group *g, const struct run_memory *memory);

#endif
