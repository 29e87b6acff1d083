/* A problem of this process that only a restart can solve. The host of a service finds it, and /livez reports it.
 *
 * Here: one message for the whole process, since the whole process is restarted. All functions can be called from any thread. */
#ifndef LEASEHOLD_SERVICE_STATE_LIVENESS_ERROR_H
#define LEASEHOLD_SERVICE_STATE_LIVENESS_ERROR_H

#include "base/message.h"

/* Sets the problem, or clears it if `text` is NULL. `owner` is the host that found it. Clearing does nothing if another owner has set a
 * problem since. The text is copied, and truncated to MESSAGE_MAX. */
void liveness_error_set(const void *owner, const char *text);

/* Returns true and the message while there is a problem. */
bool liveness_error_get(char ret[MESSAGE_MAX]);

#endif
