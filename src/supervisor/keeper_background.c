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

bool keeper_background_take_end_of_filters(struct keeper *k)
{
    struct keeper_term *t = &k->term;
    bool awaits_success = k->options->interval_ns != 0 && t->wait_status == 0 && !t->is_cut_off;
    if (!is_finishing(k) || !awaits_success || t->has_only_strays)
        return false;

    t->has_only_strays = clock_boot_ns() >= t->stop.ended_at + KEEPER_FILTER_BEGINS_NS && !leftovers_may_have_filter(&k->leftovers);
    return t->has_only_strays;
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

/* A job may send TERM to its own filter, and exit at once. A filter without a handler was not counted, since it was dying. One with a
 * handler cleans up first, and may then raise the signal again, as `timeout` and bash do. The kernel does not report the sender. */
static bool job_may_have_sent_term(struct keeper *k, const struct tree_process *filter)
{
    bool is_soon = clock_boot_ns() < k->term.stop.ended_at + k->options->stop_timeout_ns;
    return is_soon && waiting_handles_term(&k->leftovers.waiting, filter);
}

static bool was_stopped(struct keeper *k, const struct tree_process *filter, int status)
{
    /* At a shutdown, TERM reaches all processes. A filter with a handler then exits with any error. */
    if (k->asked || keeper_job_sees_shutdown(k))
        return status != 0;
    if (supervisor_ended_by_term(status))
        return !job_may_have_sent_term(k, filter);
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
}

void keeper_background_on_reaped(struct keeper *k, pid_t pid, int status)
{
    const struct tree_process p = { .pid = pid };

    if (filters_have_time_left(k) && waiting_is_filter(&k->leftovers.waiting, &p) && was_stopped(k, &p, status))
        note_cut_filter(k);
}
