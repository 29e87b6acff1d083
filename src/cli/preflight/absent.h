/* Lets the Pod of the check do without objects that only the installation of the input creates. Pure functions. */
#ifndef LEASEHOLD_CLI_PREFLIGHT_ABSENT_H
#define LEASEHOLD_CLI_PREFLIGHT_ABSENT_H

#include <jansson.h>

/* True if the Pod names this ServiceAccount, Secret or ConfigMap. */
bool absent_is_used(json_t *pod, json_t *object);

/* Changes the objects of the check, so that its Pod starts without `object`. A Secret or ConfigMap becomes optional. An
 * account is replaced by one of the check. */
void absent_do_without(json_t *objects, json_t *object);

#endif
