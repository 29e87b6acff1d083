/* `--outlive`: a leader and its heirs send each other messages without the API server, so that the work can go on while that is away
 * (election/outlive.h has the rules).
 *
 * A standby sends a message to the leader every second or so. The leader answers at once, with the time on its clock. The standby promises
 * to wait from then on, and its next message brings this time back: so the leader knows that the promise is at least as old. A standby that
 * has promised lately can become an heir (heirs_choice.h).
 *
 * A standby promises nothing more if the leader is asked to hand over, or if the server answers the standby but not the leader. */
#ifndef LEASEHOLD_SERVICE_FEATURES_HEIRS_H
#define LEASEHOLD_SERVICE_FEATURES_HEIRS_H

#include <leasehold/leasehold.h>

/* Without a key file: returns the key of the leader that a message is to, from or about, or NULL. The key comes from the lock. */
const char *heirs_key(leasehold_service *s, const char *text, size_t size);

/* A message of another candidate has arrived. */
void heirs_receive(leasehold_service *s, const char *from, const char *text, size_t size);

#endif
