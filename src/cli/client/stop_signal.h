/* How a converted Pod learns the STOPSIGNAL of the application's image, which the API does not show.
 *
 * The releaser has that image. Its postStart hook fails once, so the kubelet stops it with that signal, and starts it again. All that
 * happens before the worker's container starts. A file beside the local lock has the state:
 *
 *   missing ──releaser──▶ empty ──hook──▶ 0 ──releaser──▶ the signal's number
 *
 * The hook fails only on an empty file, so at most once. The 0 stays if the releaser cannot catch the signal, as with KILL.
 *
 * Not here: whether the worker gets that signal (supervisor/keeper_orders.c). */
#ifndef LEASEHOLD_CLI_CLIENT_STOP_SIGNAL_H
#define LEASEHOLD_CLI_CLIENT_STOP_SIGNAL_H

#include "base/message.h"

#define STOP_SIGNAL_CHECK "stop" /* the name of the finding of `doctor` */

/* For the releaser, once it has blocked its signals. Returns true if the hook has yet to fail. Otherwise logs why it has. */
bool stop_signal_listen(const char *local_lock);
/* For a releaser that listens, when it exits. Records the signal that is pending in `signal_fd`, if the hook has caused it. */
void stop_signal_record(const char *local_lock, int signal_fd);

/* The hook. Returns its exit code. */
int stop_signal_ask(const char *local_lock);

/* Returns the signal, TERM for one that cannot be caught, or 0 if the Pod has not learned it. `local_lock` may be NULL. */
int stop_signal_of_image(const char *local_lock);

/* Writes the sentence that explains the restart to the user. Returns `ret`. */
const char *stop_signal_explain(int signal, char ret[MESSAGE_MAX]);

#endif
