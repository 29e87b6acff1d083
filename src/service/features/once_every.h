/* Connects the decisions of `leasehold run --once-every` (once_every_rule.h) to the election of a group. */
#ifndef LEASEHOLD_SERVICE_FEATURES_ONCE_EVERY_H
#define LEASEHOLD_SERVICE_FEATURES_ONCE_EVERY_H

#include "service/feature.h"
#include "service/features/run.h"

extern const struct feature once_every_feature;

#endif
