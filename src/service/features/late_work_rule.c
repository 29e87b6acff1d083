#include "service/features/late_work_rule.h"

static int64_t least_time_ns(const struct late_work *w, const struct election_settings *s)
{
    return time_min(s->stop_timeout_ns, w->chosen_ns > 0 ? w->chosen_ns : ELECTION_STOP_TIMEOUT_USUAL_S * NS_PER_S);
}

void late_work_update(struct late_work *w, const struct election_settings *s, const struct election_update *u, int64_t now_ns,
                      struct late_work_usage usage)
{
    /* A program may end the rest of its work at the kill time, and needs a moment to report that. The other half is for the exit. */
    int64_t report_ns = s->kill_margin_ns / 2;

    if (u->stopped_leading || u->paused || u->resumed) {
        w->term = 0;
        return;
    }

    /* A handover has no deadline until a renewal fails, so the time to stop begins again then. A loss adds no time. */
    bool time_begins = u->stop_work && (w->term != u->term || !u->must_kill);
    if (time_begins) {
        w->term = u->term;
        w->left_ns = least_time_ns(w, s) + report_ns;
        w->checked_ns = now_ns;
        w->usage = usage;
    }
    if (u->stop_work || u->extended)
        w->limit_ns = time_sum(u->kill_at.boot_ns, report_ns);
}

int64_t late_work_deadline(const struct late_work *w)
{
    if (w->term == 0)
        return LEASEHOLD_NEVER;
    return w->left_ns > 0 ? w->checked_ns + time_min(w->left_ns, LATE_WORK_PERIOD_NS) : w->limit_ns;
}

/* Returns how much of the time since the last check counts against the work. */
static int64_t counted_ns(const struct late_work *w, int64_t passed_ns, struct late_work_usage usage, bool has_thread)
{
    if (!has_thread)
        return time_min(passed_ns, LATE_WORK_TURN_NS);
    if (passed_ns <= LATE_WORK_FROZEN_NS)
        return passed_ns;

    if (usage.delayed_ns >= 0 && w->usage.delayed_ns >= 0) {
        int64_t delayed_ns = time_max(usage.delayed_ns - w->usage.delayed_ns, 0);
        return passed_ns - delayed_ns <= LATE_WORK_FROZEN_NS ? passed_ns : delayed_ns;
    }

    /* A busy process may have been frozen for a part of that time, as may a slow event loop. */
    bool was_busy = usage.cpu_ns - w->usage.cpu_ns >= passed_ns / LATE_WORK_BUSY_PART;
    return was_busy ? time_min(passed_ns, LATE_WORK_TURN_NS) : 0;
}

bool late_work_check(struct late_work *w, int64_t now_ns, struct late_work_usage usage, bool has_thread)
{
    w->left_ns -= counted_ns(w, now_ns - w->checked_ns, usage, has_thread);
    w->checked_ns = now_ns;
    w->usage = usage;

    return w->term != 0 && w->left_ns <= 0 && now_ns >= w->limit_ns;
}
