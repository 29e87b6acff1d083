#include "cli/run/once_every_log.h"

#include <stdlib.h>
#include <sys/wait.h>

#include "base/time_text.h"
#include "cli/output/log.h"
#include "cli/output/text.h"

enum { RUN_TEXT_SIZE = LEASEHOLD_IDENTITY_MAX + 64 };

void job_log_outlive(const struct run_config *c)
{
    const char *wanted = options_value(c->options, SETTING_OUTLIVE);
    int64_t long_ns = election_settings_long_lease_ns(&c->election);
    char left[SETTING_DURATION_MAX];
    if (!c->once_every.interval_us || long_ns == c->election.outlive_ns)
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

/* Returns `ret`, as in "the run of 2026-12-24T03:00:01Z by a". */
static const char *name_run(const struct once_every_run *run, char ret[RUN_TEXT_SIZE])
{
    char start[TIME_TEXT_MICRO_SIZE];
    time_text_format(run->start_us, start);
    snprintf(ret, RUN_TEXT_SIZE, "the run of %.19sZ%s%s", start, run->by[0] ? " by " : "", run->by);
    return ret;
}

void job_log_replaced(const struct job *j)
{
    const struct once_every *t = &j->tick;
    char run[RUN_TEXT_SIZE];
    if (t->replaced.result == ONCE_EVERY_RUNNING || t->replaced.result == ONCE_EVERY_LOST)
        cli_log("run", "%s has not recorded its end: its machine has failed, or could not reach the API server",
                name_run(&t->replaced, run));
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
            cli_log("run", "skipped: %s still goes on; if it hangs, send TERM to `%s run` on its machine", run, program_name);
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
        if (t->watches)
            cli_log("run", "skipped: the result of %s is not known after half of --once-every", run);
        else
            cli_log("run", "skipped: this candidate could not lead within half of --once-every");
        break;
    default:
        cli_log("run", "skipped: leasehold was asked to exit while it waited for the lock");
        break;
    }
}

void job_log_end(const struct job *j, bool is_verbose)
{
    const struct once_every *t = &j->tick;
    if (!t->interval_us)
        return;
    if (j->has_led) {
        if (t->own.result == ONCE_EVERY_RUNNING)
            cli_log("run", "the run was interrupted before the job had begun");
        else if (t->own.result == ONCE_EVERY_INTERRUPTED && t->own.status == 0)
            cli_log("run", "the job counts as interrupted despite its status 0: leasehold had to stop it or its filter; a job that must "
                           "finish in a planned stop has to ignore the stop signal");
        else if (once_every_is_complete(t->own.result) && !t->recorded)
            cli_log("run", "the job has %s, but this could not be recorded in the lock; a start with --rerun may repeat it",
                    once_every_result_name(t->own.result));
        return;
    }

    if (t->acquired)
        job_log_replaced(j);
    if (t->end != ONCE_EVERY_TAKEN || is_verbose)
        report_skip(t);
}

bool job_log_hides(const struct run_config *c, const struct log_event *log_event)
{
    bool has_exited = log_event->kind == LOG_EVENT_ENDED && !WIFSIGNALED(log_event->wait_status);
    bool is_usual = log_event->kind == LOG_EVENT_STARTED || log_event->kind == LOG_EVENT_STANDBY || has_exited;
    return c->once_every.interval_us && is_usual && !c->verbose;
}
