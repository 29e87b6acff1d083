/* Explains an answer of the API server that does not contain what was requested, in one message for people. */
#ifndef LEASEHOLD_SERVICE_STATE_EXPLAIN_H
#define LEASEHOLD_SERVICE_STATE_EXPLAIN_H

#include "service_state/transport.h"
#include "settings/options.h"
#include "wire/status.h"

/* `right` is what the request needs. `name` is the object of the request, or NULL if it was about all objects of the namespace. `kind` is
 * the kind of object that was requested, or NULL if it was a list or a watch. */
void explain_answer(const struct transport_answer *answer, const struct right *right, const char *name, const char *kind,
                    char ret[MESSAGE_MAX]);

#endif
