/* Withholds the stop signal from a CMD that is starting, and would only die of it. As PID 1 of a plain Pod, CMD would not get the signal,
 * so a migration that it runs could finish. Nothing here changes stop_at or kill_at. */
#include "supervisor/keeper.h"

#include <signal.h>

#include "supervisor/listening.h"

bool keeper_signal_cuts_start(const struct keeper *k, int signal, int64_t now)
{
    bool has_turn = !atomic_load(&k->shared->board->prepares) && !k->term.awaits_read;
    bool is_starting = k->term.executed && k->cmd.alive && has_turn && now < k->term.starts_until;
    if (!is_starting || k->term.lost || signal == SIGKILL)
        return false;

    return !listening_ignores(k->proc_fd, k->cmd.pid, signal) && !listening_for(k->proc_fd, k->cmd.pid, signal);
}

void keeper_withhold_signal(struct keeper *k)
{
    k->term.withholds_signal = true;
    keeper_send(k, SUPERVISOR_SIGNAL_WITHHELD, k->term.number, SUPERVISOR_OUTCOME_NONE);
    control_send(k->control_fd, CONTROL_LOG, 0,
                 "the worker may still be starting, and would die of the stop signal: it gets the signal when it has a handler or passes "
                 "a probe, or after its grace period");
}

void keeper_end_withholding(struct keeper *k, int64_t now)
{
    k->term.withholds_signal = false;
    k->grace_at = now + k->term.grace_ns;
    keeper_send_stop_signal(k);
}
