/* A short lease leaves no time to begin a term while the server is slow, and heirs help only a leader. So a candidate with heirs then
 * uses settings.slow_lease_ns (docs/internals/design.md, "A longer lease for a slow server"). */
#include "election/internal.h"

/* The renew deadline moves as far as kill_at. So the work has the same time to stop, and a later stop_at never has an earlier kill_at. */
static struct election_settings with_added(const struct election_settings *s, int64_t added_ns)
{
    struct election_settings changed = *s;
    changed.added_lease_ns = added_ns;
    changed.lease_duration_ns += added_ns - s->added_lease_ns;
    changed.judged_lease_ns += added_ns - s->added_lease_ns;
    changed.renew_deadline_ns += election_settings_kill_ns(&changed) - election_settings_kill_ns(s);
    return changed;
}

void slow_adapt(struct election *e, leasehold_time now, const struct election_event *event, const struct election_update *update)
{
    struct election_settings usual = with_added(&e->settings, 0);
    struct election_settings slow = with_added(&usual, election_settings_slow_lease_ns(&usual) - usual.lease_duration_ns);
    if (election_settings_long_lease_ns(&slow) <= slow.lease_duration_ns) {
        e->settings = usual; /* it may have given up its heirs in this step */
        return;
    }

    /* Not while another candidate holds the lock: an heir must send its promises at the usual pace. */
    bool is_free = e->observed.knows && (e->writes.ours || time_reached_by_all(now, e->observed.wait_until));
    bool wants_term = is_free && (e->state == ELECTION_CANDIDATE || e->state == ELECTION_PAUSED);
    int64_t limit_ns = election_settings_slowest_answer_ns(&usual);
    bool is_slow = e->requests.was_late || e->requests.failures > 0 || e->requests.round_trip_ns > limit_ns;
    if (!term_runs(e))
        e->settings = wants_term && is_slow ? slow : usual;
    else if (event->kind == ELECTION_WRITTEN && !update->started_leading && e->requests.round_trip_ns <= limit_ns / 2)
        e->settings = usual;
}
