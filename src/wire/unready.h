/* The leader's note that Kubernetes has marked its Pod unready because of its node. It names the term by its fencing token, so it means
 * nothing in a later term, even before the next leader has removed it.
 *
 *   {"token": "7"}                   the kubelet is silent
 *   {"token": "7", "probed": true}   it still probes the Pod */
#ifndef LEASEHOLD_WIRE_UNREADY_H
#define LEASEHOLD_WIRE_UNREADY_H

#include <jansson.h>

#include "wire/dialect.h"

#define UNREADY_NOTE "unready"

struct unready {
    uint64_t token; /* 0: there is no note */
    bool is_probed;
};

/* Returns the note for the term of `record`. One of another term counts as none. */
struct unready unready_read(const struct dialect *d, const json_t *object, const char *group, const struct record *record);

/* Writes or removes the note. Returns 0 or LEASEHOLD_ERR_MEMORY. After an error the object must not be used. */
int unready_put(const struct dialect *d, json_t *object, const char *group, struct unready note);

#endif
