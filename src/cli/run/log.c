/* Decides what `leasehold run` logs about the API server. An outage is logged once, and not for each request without an answer. */
#include <string.h>

#include "cli/daemon/events_log.h"
#include "io/now.h"
#include "cli/run/run.h"
#include "cli/output/log.h"
#include "service_state/transport.h"

void run_log_line(void *user, int level, const char *line)
{
    struct run_log *log = user;
    if (level <= log->level && (log->level > LEASEHOLD_LOG_WARNING || repeats_allow(&log->repeats, line, now_ns())))
        cli_log(NULL, "%s", line);
}

/* True if our own set-up has made the request fail. That is no outage of the server. */
static bool is_own_fault(enum transport_stage stage)
{
    return stage == TRANSPORT_STAGE_CREDENTIAL || stage == TRANSPORT_STAGE_CLIENT_CERTIFICATE || stage == TRANSPORT_STAGE_TLS_LIBRARY;
}

void run_log_request(void *user, const char *group, const struct transport_answer *answer, const char *message)
{
    struct run_log *log = user;
    char line[MESSAGE_MAX];
    bool unanswered = answer->outcome != TRANSPORT_ANSWERED && !is_own_fault(answer->stage);
    if (answer->status == 403 && log->optional && strcmp(group, log->optional) == 0)
        return;

    log->refuses = !unanswered;
    if (unanswered)
        snprintf(log->no_answer, sizeof log->no_answer, "%s", message);
    if (unanswered && log->level <= LEASEHOLD_LOG_WARNING)
        return; /* run_log_server() reports the outage */

    snprintf(line, sizeof line, "%s: %s", group, message);
    run_log_line(log, LEASEHOLD_LOG_WARNING, line);
}

static void log_server(enum log_event_kind kind, int64_t lasted_ns, const char *detail)
{
    struct log_event log_event = { .kind = (int32_t)kind, .duration_ns = lasted_ns, .wall_us = now_wall_us(), .boot_ns = now_ns() };
    events_log_event(&log_event, detail);
}

void run_log_leader(struct run_log *log, leasehold_group *const *groups, size_t count)
{
    char leader[sizeof log->leader];
    for (size_t i = 0; i < count; i++) {
        if (leasehold_group_leader(groups[i], leader, sizeof leader) <= 0)
            return;
        if (strcmp(leader, leasehold_group_identity(groups[i])) == 0) {
            log->leader[0] = '\0';
            return;
        }
    }

    if (count > 1)
        snprintf(leader, sizeof leader, "another candidate");
    if (strcmp(leader, log->leader) == 0)
        return;
    memcpy(log->leader, leader, sizeof leader);

    struct log_event log_event = { .kind = LOG_EVENT_STANDBY, .wall_us = now_wall_us(), .boot_ns = now_ns() };
    if (count == 1)
        snprintf(log_event.start.group, sizeof log_event.start.group, "%s", leasehold_group_name(groups[0]));
    snprintf(log_event.start.identity, sizeof log_event.start.identity, "%s", leasehold_group_identity(groups[0]));
    events_log_event(&log_event, leader);
}

static void log_hung_writes(struct run_log *log, struct hung_writes *h, const leasehold_group *g, const struct leasehold_statistics *s)
{
    static const char warning[] = "the API server answers reads, but no writes in time: check its admission webhooks and its load";
    struct leasehold_record record = { .size = sizeof record };
    (void)leasehold_group_record(g, &record);
    struct hung_writes_sample sample = { .answered_reads = s->reads,
                                         .answered_writes = s->writes + s->conflicts,
                                         .unanswered_writes = s->unknown_writes,
                                         .renewed_us = record.renewed_us };

    /* The statistics also count a write that was answered with 5xx as unknown. That has its own warning. */
    if (!hung_writes_step(h, sample) || log->refuses)
        return;
    if (repeats_allow(&log->repeats, warning, now_ns())) /* also with -v */
        cli_log(NULL, "%s", warning);
}

void run_log_server(struct run_log *log, leasehold_group *const *groups, size_t count)
{
    uint64_t answers = 0, failures = 0;
    int64_t lasted_ns = 0;
    for (size_t i = 0; i < count; i++) {
        struct leasehold_statistics s = { .size = sizeof s };
        if (leasehold_group_statistics(groups[i], &s) != 1)
            continue;
        answers += s.reads + s.writes + s.conflicts;
        failures += s.failed_reads + s.unknown_writes + s.refused_writes;
        log_hung_writes(log, &log->hung_writes[i], groups[i], &s);
    }

    /* A server that refuses requests can be reached. Its refusal has already been logged as a warning. */
    bool has_new_failures = failures > log->failures;
    bool failed = has_new_failures && !log->refuses;
    bool answered = answers > log->answers || (has_new_failures && log->refuses);
    log->answers = answers;
    log->failures = failures;

    enum outage_word word = outage_step(&log->outage, now_ns(), failed, answered, &lasted_ns);
    if (word == OUTAGE_BEGAN)
        log_server(LOG_EVENT_UNREACHABLE, 0, log->no_answer);
    else if (word == OUTAGE_ENDED)
        log_server(LOG_EVENT_REACHABLE, lasted_ns, NULL);
}
