/* Names of signals, and which signals count as a request to end. */
#ifndef LEASEHOLD_SUPERVISOR_SIGNALS_H
#define LEASEHOLD_SUPERVISOR_SIGNALS_H

#include <signal.h>
#include <stddef.h>
#include <stdint.h>

/* True if the process ignores this signal, as SIGHUP under nohup(1). The check is needed because signalfd(2) also reports a blocked signal
 * that is ignored. */
static inline bool signal_is_ignored(int number)
{
    struct sigaction action;
    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

/* True if a TERM or INT at `now_ns` belongs to the same request as the one before: timeout(1) signals its child first, and then the process
 * group that the child is in. Signals within 100 ms therefore count once. `asked`: there was a request before, at `asked_ns` of the same
 * clock. */
static inline bool signal_says_the_same(bool asked, int64_t asked_ns, int64_t now_ns)
{
    return asked && now_ns - asked_ns < INT64_C(100000000);
}

/* Returns "TERM" for SIGTERM, and "" for a signal that is not in the table. Static. */
const char *signal_name(int number);

/* Returns SIGTERM for "TERM", "SIGTERM" and "15"; -1 if the text does not name a signal. */
int signal_number(const char *name);

#endif
