/* The simulated world of --depth bytes. Each of our processes is the service itself (src/service) with its exchange, watch and dialect,
 * over a simulated transport and the production store. Several groups can share one ConfigMap. Electors of other projects compete with
 * ours: Camel's for a ConfigMap, client-go's and fabric8's for a Lease.
 *
 * Calls go down this list: bytes_process.c (services and their events), bytes_transport.c (its requests), bytes_operator.c (edits
 * by others), bytes_server.c (requests and watches), bytes_objects.c (the locks).
 *
 * Here: what these files share, and what tests do to such a world. */
#ifndef LEASEHOLD_SIM_BYTES_H
#define LEASEHOLD_SIM_BYTES_H

#include "sim/world.h"
#include "wire/dialect.h"

/* ---- bytes_objects.c ---- */

const char *bytes_lock_name(const struct world *w, int group);
void bytes_request(const struct world *w, int group, enum store_verb verb, struct store_request *ret);
/* The present lock of a group, borrowed; NULL if there is none. */
const json_t *bytes_object(const struct world *w, int group);
/* Whether `object` is the lock of the group. A missing object (NULL) counts as the lock of every group. */
bool bytes_concerns(const struct world *w, int group, const json_t *object);
/* Reports that a process has received the object. `follows`: its watch says that this version has replaced the last one. */
void bytes_report_received(struct world *w, const struct transport_call *call, const json_t *object, bool follows);
/* Applies a write of a process, and reports it to each group that it changed. Fills *ret as the store did. */
void bytes_apply(struct world *w, const struct transport_call *call, const struct store_request *request, struct store_answer *ret);
/* Reports an operator's edit of the lock of `group` to each group whose record it changed. */
void bytes_report_edit(struct world *w, int group, const json_t *before, const char *note);
/* Sends a request of an elector of another project: a write of `body` to the lock of its group, or a read if `body` is NULL. */
void bytes_ask(struct world *w, int who, const json_t *body, int64_t limit_ns);

/* ---- bytes_server.c ---- */

bool bytes_serve(struct world *w, struct transport_call *call, struct reply *ret);
/* The store has changed: the watches send the changes. */
void bytes_wake_watches(struct world *w);
void bytes_break_watches(struct world *w, int who, int64_t unnoticed);
void bytes_compact(struct world *w);
/* From now on, each open watch sends one of its last events again after each span `every`. The end of all faults does not stop this. */
void bytes_replay(struct world *w, int64_t every);

/* ---- bytes_operator.c ---- */

/* Creates the object in the store. */
void bytes_plant(struct world *w, json_t *object);
/* Another client changes a key, a label or an annotation; `what` selects which. */
void bytes_neighbour(struct world *w, int what);
void bytes_operate(struct world *w, enum lock_edit edit, int group, const char *name);

/* ---- bytes_transport.c ---- */

extern const struct transport_operations bytes_transport; /* its data is a struct process */

#endif
