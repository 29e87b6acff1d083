/* `--outlive`: a leader and its heirs send each other messages without the API server, so that the work can go on while that is away
 * (election/outlive.h has the rules).
 *
 * A standby sends a message to the leader every second or so. The leader answers at once, with the time on its clock. The standby promises
 * to wait from then on, and its next message brings this time back: so the leader knows that the promise is at least as old. A standby that
 * has promised lately, and is able to take over, can become an heir.
 *
 * If the leader is asked to hand over and cannot reach the server, a standby that knows this promises nothing more. */
#ifndef LEASEHOLD_SERVICE_FEATURES_HEIRS_H
#define LEASEHOLD_SERVICE_FEATURES_HEIRS_H

#include <leasehold/leasehold.h>

/* A message of another candidate has arrived. */
void heirs_receive(leasehold_service *s, const char *from, const char *text, size_t size);

#endif
