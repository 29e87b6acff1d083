/* Decides which of the signals that the preStop hook has sent to PID 1 are passed on to CMD.
 *
 * A hook such as `pkill -f PROGRAM` finds CMD by itself. It also finds reaper and keeper, whose command line contains that of CMD. So the
 * keeper holds each signal for a moment, and drops it if it has got the same signal itself. */
#include "supervisor/keeper.h"

#include <signal.h>

#include "base/bug.h"

/* Returns true if this signal, which the keeper blocks, was sent to it, and forgets that. */
static bool take_own_signal(int signal)
{
    sigset_t set;
    sigemptyset(&set);
    return signal != SIGCHLD && sigaddset(&set, signal) == 0 && sigtimedwait(&set, NULL, &(struct timespec){}) == signal;
}

void keeper_hook_forget_signals(void)
{
    for (int signal = 1; signal < NSIG; signal++)
        take_own_signal(signal);
}

void keeper_hook_hold_signal(struct keeper *k, int signal, int64_t now)
{
    BUG_UNLESS(k->term.held_count < KEEPER_HELD_MAX);
    if (k->term.held_count == 0)
        k->term.held_until = now + KEEPER_HOLD_NS;
    k->term.held[k->term.held_count++] = signal;
}

bool keeper_hook_signal_is_due(const struct keeper *k, int signal, int64_t now)
{
    return !take_own_signal(signal) && !keeper_signal_cuts_start(k, signal, now);
}
