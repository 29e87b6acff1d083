/* Once all faults have ended, there is a leader within the bound that the settings give. At the end of the run there still is one, or
 * a handover is under way. */
#include "sim/check.h"

/* A higher priority takes over without any fault. The old leader renews until its work has ended, and then releases the lock. */
static bool is_handing_over(const struct judge *j, int64_t now)
{
    for (int i = 0; i < SIM_PROCESSES_MAX; i++)
        if (j->ledger[i].resigned && now < ledger_reserved_until(&j->ledger[i]))
            return true;
    return false;
}

/* After this event, the other candidates have the whole bound again. */
static bool is_recent(const struct judge *j, int64_t event_at, int64_t now)
{
    return event_at > 0 && now - event_at < j->leader_by - j->healed_at;
}

void check_liveness(struct judge *j, const struct fact *f)
{
    if (f->kind == FACT_STARTED || f->kind == FACT_STOP)
        j->ledger[f->who].resigned = f->kind == FACT_STOP && f->reason == ELECTION_REASON_RESIGNED;
    if (f->kind == FACT_STOP && f->reason == ELECTION_REASON_RENEW_DEADLINE && j->ledger[f->who].adrift)
        j->adrift_left_at = f->at;
    switch (f->kind) {
    case FACT_STARTED:
    case FACT_RESUMED:
        j->leads[f->who] = true;
        j->leads_term[f->who] = f->term;
        break;
    case FACT_STOP:
    case FACT_STOPPED:
    case FACT_GONE:
        if (j->leads[f->who] && j->ledger[f->who].foreign)
            j->foreign_left_at = f->at;
        j->leads[f->who] = false;
        break;
    case FACT_HEALED:
        j->healed = true;
        j->healed_at = f->at;
        j->leader_by = f->sent;
        j->first_leader = -1;
        break;
    default:
        break;
    }
    if (!j->healed)
        return;
    bool anybody = false;
    for (int i = 0; i < SIM_PROCESSES_MAX; i++)
        anybody = anybody || j->leads[i];
    if (anybody && j->first_leader < 0)
        j->first_leader = f->at;
    if (f->kind != FACT_END)
        return;
    /* Camel's elector resigns after three conflicts in a row, even when there are no faults. */
    bool has_leader = anybody || (j->first_leader >= 0 && is_handing_over(j, f->at)) || is_recent(j, j->foreign_left_at, f->at);
    /* A wrong clock can reach the renew deadline before the other clock reaches the renew interval. */
    bool has_wrong_clock = j->first_leader >= 0 && is_recent(j, j->adrift_left_at, f->at);
    if (!has_leader && has_wrong_clock)
        check_excuse(j, CHECK_LIVENESS, LIMIT_WRONG_CLOCK);
    if ((!has_leader && !has_wrong_clock) || j->first_leader > j->leader_by) {
        check_fail(j, CHECK_LIVENESS, SIM_NOBODY, "nobody leads within %.3f s of the end of all faults%s",
                   (double)(j->leader_by - j->healed_at) / 1e9, j->first_leader < 0 ? "" : ", only later or not for good");
        return;
    }
    int64_t took = j->first_leader - j->healed_at;
    if (took > j->counts.worst_heal_ns)
        j->counts.worst_heal_ns = took;
    int64_t part = took / ((j->leader_by - j->healed_at) / 1000 + 1);
    if (part > j->counts.worst_heal_part)
        j->counts.worst_heal_part = part;
}
