/* Follows the background processes of a job that has exited (docs/reference/supervisor.md, "A job's background processes"), and decides
 * when the cut of a filter costs the job its success.
 * Not here: which processes these are, and their signals (leftovers.h), and how long they may finish (stop_times.h). */
#include "supervisor/keeper.h"

#include <signal.h>
#include <sys/wait.h>

#include "supervisor/clock.h"

static bool is_finishing(const struct keeper *k)
{
    return k->state == KEEPER_DRAINING && k->leftovers.job_finishes;
}

/* The commands that a shell starts with & ignore Ctrl-C, so it must reach the reaper. Without a terminal, cron would mail the line. */
static void announce(const struct keeper *k)
{
    if (!k->shared->terminal.ours)
        return;

    terminal_take_back(&k->shared->terminal, k->cmd.pid);
    control_send(k->control_fd, CONTROL_LOG, 0, "waiting up to %lld s for the job's background processes",
                 (long long)((keeper_stop_times(k).late_at - k->term.stop.ended_at + NS_PER_S / 2) / NS_PER_S));
}

void keeper_background_on_cause(struct keeper *k, enum stop_cause cause)
{
    if (!is_finishing(k))
        return;

    if (cause == STOP_BY_EXIT)
        announce(k);
    else
        k->term.is_hurried = true;
}

void keeper_background_look(struct keeper *k)
{
    if (is_finishing(k) && k->term.stop.background_ended_at == 0 && !leftovers_has_background(&k->leftovers))
        k->term.stop.background_ended_at = clock_boot_ns();
}

void keeper_background_log_cut(struct keeper *k, int64_t now)
{
    if (leftovers_has_background(&k->leftovers))
        control_send(k->control_fd, CONTROL_LOG, 0,
                     "stopping the job's background processes %lld s after its exit, so their output may be incomplete: let the job "
                     "wait for them, or stop them",
                     (long long)((now - k->term.stop.ended_at + NS_PER_S / 2) / NS_PER_S));
}

static void note_cut_filter(struct keeper *k)
{
    if (!k->term.is_cut_off)
        control_send(k->control_fd, CONTROL_LOG, 0,
                     "a filter of the job was stopped before its end, so the job's output may be incomplete");
    k->term.is_cut_off = true;
}

/* False from the moment at which a filter has had its whole time: it may be a stray process, which must cost no run. */
static bool filters_have_time_left(const struct keeper *k)
{
    bool is_early = k->leftovers.job_finishes || k->term.is_hurried || k->term.outcome != SUPERVISOR_ENDED;
    return k->cmd.pid != 0 && k->leftovers.waiting.job_has_exited && is_early;
}

void keeper_background_on_signals(struct keeper *k)
{
    if (k->leftovers.has_cut_filter && filters_have_time_left(k))
        note_cut_filter(k);
}

void keeper_background_on_kill(struct keeper *k)
{
    if (filters_have_time_left(k) && leftovers_has_filter(&k->leftovers))
        note_cut_filter(k);
}

/* At a shutdown, TERM reaches all processes. The filter can die before we get ours. With a handler, it exits with an error instead. */
void keeper_background_on_reaped(struct keeper *k, pid_t pid, int status)
{
    bool was_killed = WIFSIGNALED(status) && (WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGKILL);
    bool was_stopped = was_killed || (status != 0 && k->asked);

    if (was_stopped && filters_have_time_left(k) && waiting_is_filter(&k->leftovers.waiting, &(struct tree_process){ .pid = pid }))
        note_cut_filter(k);
}
