#include "cli/run/once_every.h"

struct job job_begin(const struct run_config *c, int64_t now_ns, int64_t wall_us)
{
    struct job j = { .tick = c->once_every };
    j.tick.own = (struct once_every_run){ .start_us = wall_us, .result = ONCE_EVERY_RUNNING };
    j.tick.wake_ns = j.tick.interval_us ? now_ns + j.tick.interval_us * NS_PER_US / 2 : INT64_MAX;
    return j;
}

void job_leads(struct job *j)
{
    j->has_led = true;
    j->tick.wake_ns = INT64_MAX;
}

bool job_is_skipped(const struct job *j)
{
    return j->tick.end != ONCE_EVERY_OPEN;
}

bool job_gives_up(struct job *j, const leasehold_group *g, int64_t now_ns)
{
    if (now_ns < j->tick.wake_ns)
        return false;
    once_every_wake(&j->tick, once_every_acquired_by_ns(g));
    return job_is_skipped(j);
}

static enum once_every_result result_of(const struct supervisor_message *m)
{
    if (m->wait_status == 0 && m->outcome != SUPERVISOR_KILLED)
        return m->is_unfinished ? ONCE_EVERY_INTERRUPTED : ONCE_EVERY_SUCCEEDED;
    /* At a shutdown, TERM can reach the job before it reaches us. */
    bool by_itself = m->kind == SUPERVISOR_CMD_EXITED || m->outcome == SUPERVISOR_ENDED;
    return by_itself && !supervisor_ended_by_term(m->wait_status) ? ONCE_EVERY_FAILED : ONCE_EVERY_INTERRUPTED;
}

void job_on_message(struct job *j, leasehold_group *g, const struct supervisor_message *m)
{
    if (m->kind == SUPERVISOR_WORK_STARTED && j->tick.interval_us)
        j->runs = true;

    /* An outage can still cut the filter, and would then keep us from correcting a recorded success. */
    bool awaits_filter = m->wait_status == 0 && m->is_unfinished;
    bool has_ended = (m->kind == SUPERVISOR_CMD_EXITED && !awaits_filter) || m->kind == SUPERVISOR_WORK_STOPPED;
    if (!has_ended || !j->runs)
        return;

    j->runs = false;
    once_every_job_ended(g, &j->tick, result_of(m), supervisor_exit_code(m->wait_status), m->kind == SUPERVISOR_CMD_EXITED);
}

/* An edited note can have any status. */
static int status_of_unsuccessful(const struct once_every_run *run)
{
    bool has_status = run->status > 0 && run->status <= EXIT_STATUS_MAX;
    return run->result == ONCE_EVERY_FAILED && has_status ? run->status : SUPERVISOR_EXIT_LOST;
}

int job_exit_code(const struct job *j, int skipped_status)
{
    const struct once_every *t = &j->tick;
    if (!t->interval_us)
        return 0;

    bool was_asked_to_exit = !j->has_led && t->end == ONCE_EVERY_OPEN;
    if (was_asked_to_exit)
        return t->watches ? SUPERVISOR_EXIT_LOST : SUPERVISOR_EXIT_STANDBY;
    if (j->has_led || t->forces)
        return SUPERVISOR_EXIT_LOST;

    bool missed_its_time = t->end == ONCE_EVERY_TIMED_OUT || t->end == ONCE_EVERY_OVERTAKEN || t->end == ONCE_EVERY_IN_FUTURE;
    if (missed_its_time)
        return SUPERVISOR_EXIT_LOST;
    if (skipped_status != SKIPPED_STATUS_UNSET)
        return skipped_status;

    /* Kubernetes retries the Pod of a failed Job, and takes the status of the retry for that of the job. */
    return t->end == ONCE_EVERY_UNSUCCESSFUL ? status_of_unsuccessful(&t->reason) : 0;
}
