/* A service: groups, the locks they compete for, and service_run(), which does all the work.
 *
 * An event always takes this way, from top to bottom:
 *
 *   a timer (service_run), a call of the program (service_run), an answer or a watch event (exchange.c, watch.c, called by the transport)
 *     -> group_step()      steps the election of each group that the event concerns; events for the program go into the queue, requests
 *                          into the demand of the lock
 *     -> exchange_send()   at the end of service_run(): sends the demand of each lock as one read and one write at most
 *
 * Not here: sockets, loops, threads, and where the API server is. The host (src/library, src/fake/testing) provides the transport and the
 * clock. It calls service_run() when service_deadline() is reached, after host.wake() was called, and after the transport has called back.
 * All these calls are made on one thread, with service->mutex held. Each of them can change service_deadline(). */
#ifndef LEASEHOLD_SERVICE_SERVICE_H
#define LEASEHOLD_SERVICE_SERVICE_H

#include "service_state/state.h"

/* Creates a service without groups. `namespace_` is used for groups whose options name no namespace. Copies `options`; NULL: defaults.
 *
 * Returns 0 and *ret, to be freed with service_free(). Else LEASEHOLD_ERR_MEMORY, or LEASEHOLD_ERR_OPTION with a message if namespace_ is
 * not a valid name. */
int service_new(const struct service_host *host, const leasehold_options *options, const char *namespace_, leasehold_service **ret,
                char message[MESSAGE_MAX]);

/* Ends all groups at once, without releasing their locks, and frees the service. Handles of groups stay valid, but their functions no
 * longer do anything. The transport must still work. Do not call this in a forked child. Accepts NULL. Returns NULL. */
leasehold_service *service_free(leasehold_service *s);

/* As leasehold_service_next_event(), for the library's own loops. Call it without the mutex. */
int service_next_event(leasehold_service *s, const leasehold_event **ret);

/* The CLOCK_BOOTTIME at which service_run() must be called next; 0: now; LEASEHOLD_NEVER: not until something happens. */
int64_t service_deadline(const leasehold_service *s);

/* Runs the timers that are due and the calls that wait, then sends the requests that follow from them and from earlier answers. */
void service_run(leasehold_service *s);

/* Ends the requests and timers of the group and takes it out of its lock. Frees the lock if this was its last group. The program can still
 * read the group's events. Do not call this while groups are being stepped: service_run() calls it between the steps. */
void group_finish(leasehold_group *g);

#endif
