#include "service/statistics.h"

#include "base/time.h"

/* From a fast server in the same rack up to one that takes half of client-go's renew deadline. */
static const uint64_t bounds_ns[LEASEHOLD_LATENCY_BUCKETS] = { 1 * NS_PER_MS,   2 * NS_PER_MS,    5 * NS_PER_MS,    10 * NS_PER_MS,
                                                               25 * NS_PER_MS,  50 * NS_PER_MS,   100 * NS_PER_MS,  250 * NS_PER_MS,
                                                               500 * NS_PER_MS, 1000 * NS_PER_MS, 2500 * NS_PER_MS, 5000 * NS_PER_MS };

uint64_t leasehold_latency_bound_ns(size_t bucket)
{
    return bucket < LEASEHOLD_LATENCY_BUCKETS ? bounds_ns[bucket] : UINT64_MAX;
}

struct statistics_before statistics_look(const struct election *e)
{
    /* The promises of heirs also extend the term. If they counted as slack, they would hide that renewals are late. */
    const struct election_settings *s = election_settings(e);
    leasehold_time renewed_at = election_renewed_at(e);
    leasehold_time stop_at = s->outlive_ns ? time_after(renewed_at, election_settings_term_ns(s)) : election_stop_at(e);
    return (struct statistics_before){
        .state = election_state(e), .renewed_at = renewed_at, .stop_at = stop_at, .wrote = election_is_writing(e)
    };
}

static uint64_t since(int64_t from_ns, int64_t to_ns)
{
    return to_ns > from_ns ? (uint64_t)(to_ns - from_ns) : 0;
}

static void count_renewal(struct leasehold_statistics *s, const struct statistics_before *before, const struct election *e,
                          leasehold_time now)
{
    uint64_t latency_ns = since(election_renewed_at(e).boot_ns, now.boot_ns);
    size_t bucket = 0;
    while (bucket < LEASEHOLD_LATENCY_BUCKETS && latency_ns > bounds_ns[bucket])
        bucket++;
    s->renewals++;
    s->latency_sum_ns += latency_ns;
    s->latency[bucket]++;
    s->slack_ns = since(now.boot_ns, before->stop_at.boot_ns);
    if (s->slack_ns < s->least_slack_ns)
        s->least_slack_ns = s->slack_ns;
}

static void count_event(struct leasehold_statistics *s, const struct statistics_before *before, const struct election_event *event)
{
    switch (event->kind) {
    case ELECTION_WRITTEN:
        s->writes += before->wrote;
        break;
    case ELECTION_WRITE_CONFLICT:
        s->conflicts += before->wrote;
        break;
    case ELECTION_WRITE_REFUSED:
        s->refused_writes += before->wrote;
        break;
    case ELECTION_WRITE_UNKNOWN:
        s->unknown_writes += before->wrote;
        break;
    case ELECTION_READ:
        s->reads++;
        break;
    case ELECTION_READ_FAILED:
        s->failed_reads++;
        break;
    case ELECTION_WATCH_DOWN:
        s->watch_ends++;
        break;
    default:
        break;
    }
}

void statistics_step(struct leasehold_statistics *s, const struct statistics_before *before, const struct election *e, leasehold_time now,
                     const struct election_event *event, const struct election_update *update)
{
    count_event(s, before, event);
    bool is_renewed = update->extended && event->kind == ELECTION_WRITTEN;
    if (election_settings(e)->outlive_ns) /* a promise may have extended the term further already */
        is_renewed = election_renewed_at(e).boot_ns > before->renewed_at.boot_ns && election_is_leading(e, now);
    if (is_renewed && before->state == ELECTION_LEADER)
        count_renewal(s, before, e, now);
    if (update->started_leading)
        s->terms++;
    if (update->stopped_leading && (update->reason == ELECTION_REASON_RENEW_DEADLINE || update->reason == ELECTION_REASON_LOST))
        s->losses++;
    s->pauses += update->paused;
    s->resumes += update->resumed;
    if (update->leader_changed && election_leader(e)[0])
        s->leader_changes++;
}
