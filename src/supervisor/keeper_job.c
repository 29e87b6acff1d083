/* Decides when a stop costs a job its success, although the job exits with 0 (docs/reference/job-results.md, "Results").
 * Not here: the early end of a filter (keeper_background.c). */
#include "supervisor/keeper.h"

#include <signal.h>
#include <unistd.h>

#include "supervisor/listening.h"

/* With --once alone, CMD may be a daemon, for which status 0 is the right answer to the stop signal. */
static bool is_scheduled(const struct keeper *k)
{
    return k->options->interval_ns != 0;
}

bool keeper_job_sees_shutdown(const struct keeper *k)
{
    return listening_is_pending(k->proc_fd, getpid(), SIGTERM);
}

void keeper_job_on_stop_signal(struct keeper *k, int signal)
{
    if (!is_scheduled(k) || !k->cmd.alive)
        return;

    bool is_ignored = listening_ignores(k->proc_fd, k->cmd.pid, signal);
    if (!is_ignored || (k->options->group && leftovers_group_heeds(&k->leftovers)))
        k->term.is_cut_off = true;
}

void keeper_job_on_exit(struct keeper *k)
{
    bool is_stopping = k->term.outcome != SUPERVISOR_OUTCOME_NONE;
    if (is_scheduled(k) && !is_stopping && keeper_job_sees_shutdown(k))
        k->term.is_cut_off = true;
}

static bool is_unfinished(struct keeper *k)
{
    if (k->term.outcome != SUPERVISOR_ENDED)
        return true;
    return k->leftovers.job_finishes && leftovers_may_have_filter(&k->leftovers);
}

void keeper_job_on_cut(struct keeper *k)
{
    if (!k->options->once || k->cmd.pid == 0)
        return;

    if (k->term.paused_at != 0 || (k->term.lost && is_unfinished(k)))
        k->term.is_cut_off = true;
}
