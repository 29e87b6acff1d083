/* How long the background processes of a job may finish after the job has exited (docs/reference/supervisor.md, "A job's background
 * processes"), and when the cut of a filter costs the job its success.
 * Not here: which processes these are, and their signals (leftovers.h). */
#include "supervisor/keeper.h"

#include <signal.h>
#include <sys/wait.h>

#include "supervisor/clock.h"

/* The other half is left so that a process that never ends does not cost the next run. A job that has outlasted its interval has already
 * cost a run, and the one after it counts. */
static int64_t time_to_finish_ns(const struct supervisor_options *o, int64_t run_age_ns)
{
    if (o->interval_ns == 0)
        return o->drain_timeout_ns;

    int64_t until_next_run = o->interval_ns - run_age_ns % o->interval_ns;
    return time_min(until_next_run / 2, KEEPER_BACKGROUND_MAX_NS);
}

/* Returns when the time to finish ends at the latest because of this event. Only an outage can make it shorter than the stop timeout. */
static int64_t limit_by(const struct keeper *k, enum keeper_event event, int64_t now)
{
    const struct supervisor_options *o = k->options;
    int64_t least = k->term.ended_at + o->stop_timeout_ns;

    switch (event) {
    case KEEPER_CMD_EXITED:
        return time_max(least, now + time_to_finish_ns(o, now - k->shared->began_at));
    case KEEPER_REQUEST:
        return time_max(least, now + o->drain_timeout_ns);
    case KEEPER_ASKED:
    case KEEPER_ELECTOR_DONE:
    case KEEPER_ELECTOR_LOST:
        return least;
    case KEEPER_LOSS:
    case KEEPER_TERM_OVER:
    case KEEPER_PAUSE:
        return now + (k->kill_at - SUPERVISOR_KILL_LEAD_NS - now) / 2;
    default:
        return INT64_MAX;
    }
}

static bool is_finishing(const struct keeper *k)
{
    return k->state == KEEPER_DRAINING && k->leftovers.job_finishes;
}

static void limit(struct keeper *k, int64_t until, int64_t now)
{
    k->term.finishes_until = time_min(k->term.finishes_until, time_max(until, now));
    k->grace_at = time_min(k->grace_at, time_max(k->term.finishes_until, now) + k->options->stop_timeout_ns);
}

/* The commands that a shell starts with & ignore Ctrl-C, so it must reach the reaper. Without a terminal, cron would mail the line. */
static void announce(const struct keeper *k, int64_t now)
{
    if (!k->shared->terminal.ours)
        return;

    terminal_take_back(&k->shared->terminal, k->cmd.pid);
    control_send(k->control_fd, CONTROL_LOG, 0, "waiting up to %lld s for the job's background processes",
                 (long long)((k->term.finishes_until - now + NS_PER_S / 2) / NS_PER_S));
}

void keeper_background_on_event(struct keeper *k, enum keeper_event event, int64_t now)
{
    if (!is_finishing(k))
        return;

    int64_t until = limit_by(k, event, now);
    limit(k, until, now);

    if (event == KEEPER_CMD_EXITED)
        announce(k, now);
    else if (until != INT64_MAX)
        k->term.is_hurried = true;
}

void keeper_background_on_renewal(struct keeper *k)
{
    if (is_finishing(k) && !k->asked)
        k->term.finishes_until = time_max(k->term.finishes_until, k->grace_at - k->options->stop_timeout_ns);
}

void keeper_background_look(struct keeper *k)
{
    if (is_finishing(k) && !leftovers_has_background(&k->leftovers))
        limit(k, k->term.ended_at + k->options->stop_timeout_ns, clock_boot_ns());
}

void keeper_background_log_cut(struct keeper *k, int64_t now)
{
    if (leftovers_has_background(&k->leftovers))
        control_send(k->control_fd, CONTROL_LOG, 0,
                     "stopping the job's background processes %lld s after its exit, so their output may be incomplete: let the job "
                     "wait for them, or stop them",
                     (long long)((now - k->term.ended_at + NS_PER_S / 2) / NS_PER_S));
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
