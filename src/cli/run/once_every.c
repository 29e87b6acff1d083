#include "cli/run/once_every.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "base/time.h"
#include "base/time_text.h"
#include "cli/common/now.h"
#include "cli/run/run.h"
#include "cli/common/log.h"
#include "cli/common/text.h"
#include "supervisor/log_event.h"
#include "supervisor/supervisor.h"

enum { RUN_TEXT_SIZE = LEASEHOLD_IDENTITY_MAX + 64 };

static void warn_of_shorter_outlive(const struct run_config *c)
{
    const char *wanted = options_value(c->options, SETTING_OUTLIVE);
    int64_t long_ns = election_settings_long_lease_ns(&c->election);
    char left[SETTING_DURATION_MAX];
    if (long_ns == c->election.outlive_ns)
        return;
    if (!long_ns) {
        cli_log("run", "--outlive %s has no effect: the long lease would not fit into half of --once-every; run the job without it",
                wanted);
        return;
    }

    setting_duration_text(election_settings_outlive_within_ns(&c->election, long_ns), left);
    cli_log("run", "--outlive %s is shortened to %s, so that the long lease fits into half of --once-every; set --outlive %s", wanted, left,
            left);
}

void run_once_every_begin(struct run *r)
{
    if (!r->config.once_every.interval_us)
        return;

    warn_of_shorter_outlive(&r->config);
    r->once_every = r->config.once_every;
    r->once_every.own = (struct once_every_run){ .start_us = now_wall_us(), .result = ONCE_EVERY_RUNNING };
    r->once_every.wake_ns = now_ns() + r->once_every.interval_us * NS_PER_US / 2;
    r->config.options->command.once_every = &r->once_every;
}

/* Returns `ret`, as in "the run of 2026-12-24T03:00:01Z by a". */
static const char *name_run(const struct once_every_run *run, char ret[RUN_TEXT_SIZE])
{
    char start[TIME_TEXT_MICRO_SIZE];
    time_text_format(run->start_us, start);
    snprintf(ret, RUN_TEXT_SIZE, "the run of %.19sZ%s%s", start, run->by[0] ? " by " : "", run->by);
    return ret;
}

/* A machine that has died reports nothing. So the candidate that replaces its note does that. */
static void report_replaced(const struct once_every *t)
{
    char run[RUN_TEXT_SIZE];
    if (t->replaced.result == ONCE_EVERY_RUNNING || t->replaced.result == ONCE_EVERY_LOST)
        cli_log("run", "%s has not recorded its end: its machine has failed, or could not reach the API server",
                name_run(&t->replaced, run));
}

void run_once_every_leads(struct run *r)
{
    r->has_led = true;
    r->once_every.wake_ns = INT64_MAX;
    report_replaced(&r->once_every);
}

bool run_once_every_gives_up(struct run *r, const leasehold_group *g)
{
    if (now_ms_until(r->once_every.wake_ns) != 0)
        return false;
    once_every_wake(&r->once_every, once_every_acquired_by_ns(g));
    return r->once_every.end != ONCE_EVERY_OPEN;
}

static enum once_every_result result_of(const struct supervisor_message *m)
{
    if (m->wait_status == 0 && m->outcome != SUPERVISOR_KILLED)
        return ONCE_EVERY_SUCCEEDED;
    /* At a shutdown, TERM can reach the job before it reaches us. */
    bool by_term = WIFSIGNALED(m->wait_status) && WTERMSIG(m->wait_status) == SIGTERM;
    return m->outcome == SUPERVISOR_ENDED && !by_term ? ONCE_EVERY_FAILED : ONCE_EVERY_INTERRUPTED;
}

void run_once_every_follow(struct run *r, leasehold_group *g, const struct supervisor_message *m)
{
    if (m->kind == SUPERVISOR_WORK_STARTED && r->once_every.interval_us)
        r->job_runs = true;
    if (m->kind != SUPERVISOR_WORK_STOPPED || !r->job_runs)
        return;

    r->job_runs = false;
    once_every_job_ended(g, &r->once_every, result_of(m),
                         WIFSIGNALED(m->wait_status) ? 128 + WTERMSIG(m->wait_status) : WEXITSTATUS(m->wait_status));
}

static void report_skip(const struct once_every *t)
{
    const struct once_every_run *other = &t->reason;
    char run[RUN_TEXT_SIZE], apart[TEXT_AGE_SIZE];
    name_run(other, run);

    switch (t->end) {
    case ONCE_EVERY_TAKEN:
        cli_log("run", "skipped: another candidate runs this job now, or has just run it");
        break;
    case ONCE_EVERY_UNSUCCESSFUL:
        if (other->result == ONCE_EVERY_FAILED)
            cli_log("run", "skipped: %s has failed with status %d; --force runs the job again", run, other->status);
        else
            cli_log("run", "skipped: %s %s; --force runs the job again", run,
                    other->result == ONCE_EVERY_LOST ? "has not recorded its end" : "was interrupted");
        break;
    case ONCE_EVERY_OUT_OF_STEP:
        text_age(llabs(t->own.start_us - other->start_us), apart);
        cli_log("run",
                "skipped: the starts are out of step: this one and %s are %s apart, less than half of --once-every; start the job at "
                "the same times on all machines, and give the shortest time between them; --force adds a run",
                run, apart);
        break;
    case ONCE_EVERY_BUSY:
        if (other->result == ONCE_EVERY_RUNNING)
            cli_log("run", "skipped: %s still goes on; if it hangs, `%s resign` stops it", run, program_name);
        else
            cli_log("run", "skipped: a candidate without --once-every holds the lock; give the job a group of its own");
        break;
    case ONCE_EVERY_OVERTAKEN:
        cli_log("run", "skipped: %s has begun while this earlier start waited for the lock", run);
        break;
    case ONCE_EVERY_IN_FUTURE:
        cli_log("run",
                "skipped: the last run of this job began at a time that is yet to come, so a clock is wrong; once it is right, remove "
                "the annotation leasehold.dev/tick of the lock");
        break;
    case ONCE_EVERY_TIMED_OUT:
        cli_log("run", "skipped: this candidate could not lead within half of --once-every");
        break;
    default:
        cli_log("run", "skipped: leasehold was asked to exit while it waited for the lock");
        break;
    }
}

int run_once_every_finish(const struct run *r)
{
    const struct once_every *t = &r->once_every;
    if (!t->interval_us)
        return 0;
    if (r->has_led) {
        if (t->own.result == ONCE_EVERY_RUNNING)
            cli_log("run", "the run was interrupted before the job had begun");
        else if (once_every_is_complete(t->own.result) && !t->recorded)
            cli_log("run", "the job has %s, but this could not be recorded in the lock; a start with --rerun may repeat it",
                    once_every_result_name(t->own.result));
        return SUPERVISOR_EXIT_LOST;
    }

    if (t->acquired)
        report_replaced(t);
    if (t->end != ONCE_EVERY_TAKEN || r->config.verbose)
        report_skip(t);

    bool missed_its_time = t->end == ONCE_EVERY_TIMED_OUT || t->end == ONCE_EVERY_OVERTAKEN || t->end == ONCE_EVERY_IN_FUTURE;
    return missed_its_time || t->forces ? SUPERVISOR_EXIT_LOST : r->config.skipped_status;
}

bool run_once_every_hides(const struct run *r, const struct log_event *log_event)
{
    bool has_exited = log_event->kind == LOG_EVENT_ENDED && !WIFSIGNALED(log_event->wait_status);
    bool is_usual = log_event->kind == LOG_EVENT_STARTED || log_event->kind == LOG_EVENT_STANDBY || has_exited;
    return r->once_every.interval_us && is_usual && !r->config.verbose;
}
