#include "service/metrics.h"

#include <inttypes.h>
#include <locale.h>
#include <stddef.h>

#include "base/time.h"

/* Writes a label, with the three characters of its value escaped that the format requires. */
static void put_label(FILE *to, const char *name, const char *text)
{
    fprintf(to, "%s=\"", name);
    for (; *text; text++) {
        if (*text == '\n')
            fprintf(to, "\\n");
        else if (*text == '"' || *text == '\\')
            fprintf(to, "\\%c", *text);
        else
            fputc(*text, to);
    }
    fputc('"', to);
}

/* Writes the name of a metric and the labels of a row. The caller writes the closing brace. */
static void put_name(FILE *to, const char *name, const struct metrics_row *row)
{
    const struct {
        const char *name, *value;
    } more[] = { { ",namespace", row->namespace_ }, { ",lock", row->lock }, { ",lock_name", row->lock_name } };
    fprintf(to, "%s{", name);
    put_label(to, "name", row->group);
    for (size_t i = 0; i < sizeof more / sizeof *more; i++)
        if (more[i].value)
            put_label(to, more[i].name, more[i].value);
}

static void put_family(FILE *to, const char *name, const char *type, const char *help)
{
    fprintf(to, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void put_sample(FILE *to, const char *name, const struct metrics_row *row, uint64_t value)
{
    put_name(to, name, row);
    fprintf(to, "} %" PRIu64 "\n", value);
}

static void put_seconds(FILE *to, const char *name, const struct metrics_row *row, uint64_t value_ns)
{
    put_name(to, name, row);
    fprintf(to, "} %.9g\n", (double)value_ns / (double)NS_PER_S);
}

static void put_gauges(FILE *to, const struct metrics_row *rows, size_t count)
{
    put_family(to, "leader_election_master_status", "gauge", "1 while this process leads, else 0");
    for (size_t i = 0; i < count; i++)
        put_sample(to, "leader_election_master_status", &rows[i], rows[i].leading);
    put_family(to, "leasehold_leader_known", "gauge", "1 while a leader is known, else 0");
    for (size_t i = 0; i < count; i++)
        put_sample(to, "leasehold_leader_known", &rows[i], rows[i].knows_leader);
    put_family(to, "leasehold_requests_failing", "gauge", "1 while the last request for the lock has failed, else 0");
    for (size_t i = 0; i < count; i++)
        put_sample(to, "leasehold_requests_failing", &rows[i], rows[i].is_failing);
    /* The start time shows each restart. A counter of restarts could not, because it would start at 0 again. */
    put_family(to, "leasehold_start_time_seconds", "gauge", "when this process started, in seconds since 1970");
    for (size_t i = 0; i < count; i++)
        put_sample(to, "leasehold_start_time_seconds", &rows[i], (uint64_t)rows[i].started_s);
}

static const struct {
    const char *name, *help;
    size_t offset; /* of the value in struct leasehold_statistics */
} counters[] = {
    { "leader_election_slowpath_total", "writes that needed a read first, because another client had written",
      offsetof(struct leasehold_statistics, conflicts) },
    { "leasehold_terms_total", "terms begun by this process", offsetof(struct leasehold_statistics, terms) },
    { "leasehold_losses_total", "terms that ended because the lock was lost or could not be renewed",
      offsetof(struct leasehold_statistics, losses) },
    { "leasehold_pauses_total", "terms whose work was frozen because the lease could not be renewed in time",
      offsetof(struct leasehold_statistics, pauses) },
    { "leasehold_resumes_total", "pauses after which the same work continued", offsetof(struct leasehold_statistics, resumes) },
    { "leasehold_transitions_total", "changes of leader seen by this process", offsetof(struct leasehold_statistics, leader_changes) },
    { "leasehold_renewals_total", "renewals acknowledged in time", offsetof(struct leasehold_statistics, renewals) },
    { "leasehold_reads_total", "reads of the lock that were answered", offsetof(struct leasehold_statistics, reads) },
    { "leasehold_read_failures_total", "reads of the lock that failed", offsetof(struct leasehold_statistics, failed_reads) },
    { "leasehold_writes_total", "writes of the lock that were acknowledged", offsetof(struct leasehold_statistics, writes) },
    { "leasehold_write_conflicts_total", "writes rejected because another client had written",
      offsetof(struct leasehold_statistics, conflicts) },
    { "leasehold_write_refusals_total", "writes rejected for another reason, or never sent",
      offsetof(struct leasehold_statistics, refused_writes) },
    { "leasehold_write_unknown_total", "writes without an answer that says whether they were applied",
      offsetof(struct leasehold_statistics, unknown_writes) },
    { "leasehold_watch_restarts_total", "times the watch of the lock ended and was opened again",
      offsetof(struct leasehold_statistics, watch_ends) },
};

static void put_counters(FILE *to, const struct metrics_row *rows, size_t count)
{
    for (size_t c = 0; c < sizeof counters / sizeof *counters; c++) {
        put_family(to, counters[c].name, "counter", counters[c].help);
        for (size_t i = 0; i < count; i++)
            if (!rows[i].uncounted)
                put_sample(to, counters[c].name, &rows[i], *(const uint64_t *)((const char *)&rows[i].figures + counters[c].offset));
    }
}

static void put_bucket(FILE *to, const struct metrics_row *row, uint64_t bound_ns, uint64_t below)
{
    put_name(to, "leasehold_renew_duration_seconds_bucket", row);
    if (bound_ns == UINT64_MAX)
        fprintf(to, ",le=\"+Inf\"} %" PRIu64 "\n", below);
    else
        fprintf(to, ",le=\"%g\"} %" PRIu64 "\n", (double)bound_ns / (double)NS_PER_S, below);
}

static void put_histogram(FILE *to, const struct metrics_row *rows, size_t count)
{
    put_family(to, "leasehold_renew_duration_seconds", "histogram", "from sending a renewal to its acknowledgement");
    for (size_t i = 0; i < count; i++) {
        uint64_t below = 0;
        if (rows[i].uncounted)
            continue;
        for (size_t b = 0; b <= LEASEHOLD_LATENCY_BUCKETS; b++)
            put_bucket(to, &rows[i], leasehold_latency_bound_ns(b), below += rows[i].figures.latency[b]);
        put_seconds(to, "leasehold_renew_duration_seconds_sum", &rows[i], rows[i].figures.latency_sum_ns);
        put_sample(to, "leasehold_renew_duration_seconds_count", &rows[i], below);
    }
}

static void put_slack(FILE *to, const struct metrics_row *rows, size_t count)
{
    put_family(to, "leasehold_renew_slack_seconds", "gauge", "left of the term when the newest renewal was acknowledged");
    for (size_t i = 0; i < count; i++)
        if (rows[i].figures.renewals > 0)
            put_seconds(to, "leasehold_renew_slack_seconds", &rows[i], rows[i].figures.slack_ns);
    put_family(to, "leasehold_renew_slack_least_seconds", "gauge", "the least of these since the start");
    for (size_t i = 0; i < count; i++)
        if (rows[i].figures.renewals > 0)
            put_seconds(to, "leasehold_renew_slack_least_seconds", &rows[i], rows[i].figures.least_slack_ns);
}

static void put_worker(FILE *to, const struct metrics_row *rows, size_t count)
{
    if (count == 0 || !rows[0].has_worker)
        return;
    put_family(to, "leasehold_worker_ready", "gauge",
               "on the leader: 1 while its worker runs, and passes its startup and readiness probes");
    for (size_t i = 0; i < count; i++)
        if (rows[i].leading)
            put_sample(to, "leasehold_worker_ready", &rows[i], rows[i].is_worker_ready);
}

static void put_rollout(FILE *to, const struct metrics_row *rows, size_t count)
{
    if (count == 0 || !rows[0].has_revision)
        return;
    put_family(to, "leasehold_rollout_stuck", "gauge", "1 while this candidate is unready because its revision has failed, else 0");
    for (size_t i = 0; i < count; i++)
        put_sample(to, "leasehold_rollout_stuck", &rows[i], rows[i].is_stuck);
}

static void put_outlive(FILE *to, const struct metrics_row *rows, size_t count)
{
    size_t first = 0;
    while (first < count && !rows[first].outlives)
        first++;
    if (first == count)
        return;
    put_family(to, "leasehold_outlive_seconds", "gauge", "on the leader: how long its work can still go on without the API server");
    for (size_t i = first; i < count; i++)
        if (rows[i].outlives)
            put_seconds(to, "leasehold_outlive_seconds", &rows[i], (uint64_t)rows[i].outlive_ns);
}

/* Alerts follow these. They are not for the default of the option outlive, or each cluster of one node would have an alert. */
static void put_heirs(FILE *to, const struct metrics_row *rows, size_t count)
{
    size_t first = 0;
    while (first < count && !rows[first].reports_heirs)
        first++;
    if (first == count)
        return;
    put_family(to, "leasehold_heirs", "gauge",
               "on the leader: candidates that promise not to take over, so that its work can go on without the API server");
    for (size_t i = first; i < count; i++)
        if (rows[i].reports_heirs)
            put_sample(to, "leasehold_heirs", &rows[i], rows[i].heirs);
    put_family(to, "leasehold_on_one_machine", "gauge",
               "on the leader: 1 while all its heirs run on its machine, whose loss would cost the long lease");
    for (size_t i = first; i < count; i++)
        if (rows[i].reports_heirs)
            put_sample(to, "leasehold_on_one_machine", &rows[i], rows[i].is_on_one_machine);
}

/* The command is a label, so that an alert can show it. */
static void put_long_waits(FILE *to, const struct metrics_row *rows, size_t count)
{
    static const char name[] = "leasehold_long_wait_end_time_seconds";
    bool has_family = false;
    for (size_t i = 0; i < count; i++) {
        if (!rows[i].outlives && !rows[i].long_wait_end_s)
            continue;
        if (!has_family)
            put_family(to, name, "gauge", "until when this candidate waits for the long lease, in seconds since 1970, else 0");
        has_family = true;

        put_name(to, name, &rows[i]);
        if (rows[i].long_wait_command[0])
            put_label(to, ",command", rows[i].long_wait_command);
        fprintf(to, "} %" PRId64 "\n", rows[i].long_wait_end_s);
    }
}

void metrics_write(FILE *to, const struct metrics_row *rows, size_t count, const char *version)
{
    /* The program may have chosen a locale with a decimal comma. */
    locale_t numbers = newlocale(LC_NUMERIC_MASK, "C", (locale_t)0), before = numbers ? uselocale(numbers) : (locale_t)0;
    put_family(to, "leasehold_build_info", "gauge", "the version of Leasehold");
    fprintf(to, "leasehold_build_info{version=\"%s\"} 1\n", version);
    put_gauges(to, rows, count);
    put_counters(to, rows, count);
    put_histogram(to, rows, count);
    put_slack(to, rows, count);
    put_worker(to, rows, count);
    put_rollout(to, rows, count);
    put_outlive(to, rows, count);
    put_heirs(to, rows, count);
    put_long_waits(to, rows, count);
    if (numbers) {
        uselocale(before);
        freelocale(numbers);
    }
}
