/* Whether a signal would only kill a CMD that is starting. As PID 1 of a plain Pod, CMD would not get it, so a migration that it runs could
 * finish. A planned stop withholds such a signal, but never changes stop_at or kill_at for that. */
#include "supervisor/keeper.h"

#include <signal.h>

#include "supervisor/listening.h"

bool keeper_signal_cuts_start(const struct keeper *k, int signal, int64_t now)
{
    bool has_turn = !atomic_load(&k->shared->board->prepares) && !k->term.awaits_read;
    bool is_starting = k->term.executed && k->cmd.alive && has_turn && now < k->term.starts_until;
    if (!is_starting || k->term.lost || !stop_is_planned(&k->term.stop) || signal == SIGKILL)
        return false;

    return !listening_ignores(k->proc_fd, k->cmd.pid, signal) && !listening_for(k->proc_fd, k->cmd.pid, signal);
}
