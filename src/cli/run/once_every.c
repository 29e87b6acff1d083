#include "cli/run/once_every.h"

#include <string.h>

/* Kubernetes names a Pod after its owner, and appends a dash and five random characters. A long name loses its end, with the dash. */
enum { RANDOM_LENGTH = 5 };

/* The name of a ReplicaSet ends with a hash of these characters. A shorter hash is rare, and too like the number of a commit. */
#define HASH_CHARACTERS "456789bcdf"
enum { HASH_LENGTH_MIN = 9, HASH_LENGTH_MAX = 10 };

/* `length`: of the name without its random characters. */
static bool is_of_deployment(const char *pod, size_t length)
{
    size_t end = length - 1, begin = end;
    while (begin > 0 && strchr(HASH_CHARACTERS, pod[begin - 1]))
        begin--;

    bool is_hash = end - begin >= HASH_LENGTH_MIN && end - begin <= HASH_LENGTH_MAX;
    return is_hash && begin > 0 && pod[begin - 1] == '-';
}

/* Returns how much of a Pod's name all Pods of its Job share, or 0 if it has no Job. The job's account may not read Pods, so only the name
 * can tell. A wrong guess of a Job only makes a skipped start wait. */
static size_t shared_length(const char *pod)
{
    size_t length = strlen(pod);
    if (length > ONCE_EVERY_JOB_MAX || strspn(pod, "abcdefghijklmnopqrstuvwxyz0123456789-.") != length)
        return 0;

    bool has_dash = length > RANDOM_LENGTH && pod[length - RANDOM_LENGTH - 1] == '-';
    if (has_dash)
        return is_of_deployment(pod, length - RANDOM_LENGTH) ? 0 : length - RANDOM_LENGTH;
    /* The host name of an indexed Job's Pod has no random part, and neither has one that the manifest sets. */
    return length == ONCE_EVERY_JOB_MAX ? length - RANDOM_LENGTH : length;
}

struct job job_begin(const struct run_config *c, const char *pod, int64_t now_ns, int64_t wall_us)
{
    struct job j = { .tick = c->once_every };
    j.tick.own = (struct once_every_run){ .start_us = wall_us, .result = ONCE_EVERY_RUNNING };
    memcpy(j.tick.own.job, pod, shared_length(pod));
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

    /* A stray process can live for minutes, and an outage in that time would keep us from recording the success. */
    if (m->kind == SUPERVISOR_FILTERS_ENDED && j->runs)
        once_every_job_ended(g, &j->tick, ONCE_EVERY_SUCCEEDED, 0, true);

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
        return t->is_covered ? 0 : SUPERVISOR_EXIT_LOST;
    if (j->has_led || t->forces)
        return t->own.result == ONCE_EVERY_SUCCEEDED ? 0 : SUPERVISOR_EXIT_LOST;

    bool missed_its_time = t->end == ONCE_EVERY_TIMED_OUT || t->end == ONCE_EVERY_OVERTAKEN || t->end == ONCE_EVERY_IN_FUTURE;
    if (missed_its_time)
        return SUPERVISOR_EXIT_LOST;
    if (skipped_status != SKIPPED_STATUS_UNSET)
        return skipped_status;
    if (t->end == ONCE_EVERY_BUSY) /* no start does this run, and a job that hangs must not look like a series of successes */
        return SUPERVISOR_EXIT_LOST;

    /* Kubernetes retries the Pod of a failed Job, and takes the status of the retry for that of the job. */
    return t->end == ONCE_EVERY_UNSUCCESSFUL ? status_of_unsuccessful(&t->reason) : 0;
}
