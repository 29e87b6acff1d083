/* Checks the number of requests.
 *
 * At any time there must be no busy loop: at most CHECK_WINDOW requests in two seconds of true time, unless a retry period or renew
 * interval is so short that it needs more. A correct candidate stays far below this. It sends two requests for each conflict, and pauses
 * between conflicts.
 *
 * In the long run, once all faults have ended and there is a leader, the settings determine how many requests are allowed. */
#include "sim/check.h"

static const int64_t window_ns = INT64_C(2000000000), second_ns = INT64_C(1000000000), least_ns = INT64_C(5000000);

/* How many requests are allowed in the long run. RENEWALS in RENEWAL_INTERVALS: a renewal may leave a quarter of the interval early,
 * together with that of another group. OTHERS in a retry period: a conflict with another writer costs a read and a write. RUN_UP: renewals
 * that were sent before counting began, and applied after it. For a burst of other requests, CHECK_WINDOW more are allowed. */
enum { RENEWALS = 4, RENEWAL_INTERVALS = 3, OTHERS = 3, RUN_UP = 4 };

/* How often a standby must read depends on the settings of the leader, so the shortest of all retry periods counts. */
static int64_t shortest_retry(const struct judge *j)
{
    int64_t shortest = INT64_MAX;
    for (int i = 0; i < SIM_PROCESSES_MAX; i++)
        if (j->ledger[i].retry_ns > 0 && j->ledger[i].retry_ns < shortest)
            shortest = j->ledger[i].retry_ns;
    return shortest;
}

static void check_long_run(struct judge *j, const struct fact *f)
{
    bool renewal = f->kind == FACT_APPLIED && f->purpose == ELECTION_RENEW;
    if (!j->healed || j->first_leader < 0 || (!renewal && f->kind != FACT_SENT))
        return;
    struct ledger_entry *l = &j->ledger[f->who];
    int64_t span = f->at - (l->began_at > j->first_leader ? l->began_at : j->first_leader);
    l->renewals += renewal;
    l->requests += !renewal;
    if (l->foreign || l->adrift || l->renew_ns == 0)
        return;
    uint64_t renewals = (uint64_t)(span / l->renew_ns * RENEWALS / RENEWAL_INTERVALS) + RUN_UP;
    uint64_t requests = renewals + (uint64_t)(span / shortest_retry(j) * OTHERS) + CHECK_WINDOW;
    if (l->renewals > renewals)
        check_fail(j, CHECK_BUDGET, f->who, "process %d renewed %llu times in %.3f s, with an interval of %.3f s", f->who,
                   (unsigned long long)l->renewals, (double)span / 1e9, (double)l->renew_ns / 1e9);
    if (l->requests > requests)
        check_fail(j, CHECK_BUDGET, f->who, "process %d sent %llu requests in %.3f s, %llu would do", f->who,
                   (unsigned long long)l->requests, (double)span / 1e9, (unsigned long long)requests);
}

/* A candidate that gets no answers, also a leader, must leave the server at least 5 ms for each request. */
static void check_burst(struct judge *j, const struct fact *f)
{
    const struct ledger_entry *l = &j->ledger[f->who];
    uint32_t n = j->request_count[f->who];
    if (f->kind != FACT_SENT || l->foreign || l->adrift || l->in_vain < CHECK_BURST || n < CHECK_BURST)
        return;
    int64_t span = f->at - j->requests[f->who][(n - CHECK_BURST) % CHECK_WINDOW];
    if (span < CHECK_BURST * least_ns)
        check_fail(j, CHECK_BUDGET, f->who, "process %d sent %d requests within %.6f s and had no answer to any", f->who, CHECK_BURST + 1,
                   (double)span / 1e9);
}

/* A standby that gets no answers may send about one request a second, or one each retry period if that is shorter. Its first pauses may
 * be shorter. The time limit of its requests makes no difference. */
static void check_vain(struct judge *j, const struct fact *f)
{
    struct ledger_entry *l = &j->ledger[f->who];
    bool answer = f->kind == FACT_ANSWERED || f->kind == FACT_CONFLICT || (f->kind == FACT_RECEIVED && f->sent < f->at);
    bool renews = j->leads[f->who] || j->listener[f->who].phase == LISTENER_STOPS; /* also while its work stops */
    if (answer || (f->kind == FACT_SENT && renews))
        l->vain = 0;
    l->in_vain = answer ? 0 : l->in_vain + (f->kind == FACT_SENT);
    if (f->kind != FACT_SENT || renews || l->foreign || l->adrift || l->retry_ns == 0)
        return;
    if (l->vain == 0)
        l->vain_since = f->at;
    if (++l->vain <= CHECK_VAIN)
        return;
    int64_t pause = l->retry_ns < second_ns ? l->retry_ns : second_ns;
    if (f->at - l->vain_since < CHECK_VAIN / 8 * pause)
        check_fail(j, CHECK_BUDGET, f->who, "process %d sent %d requests within %.3f s to a server that does not answer", f->who,
                   CHECK_VAIN + 1, (double)(f->at - l->vain_since) / 1e9);
    l->vain = 0;
}

void check_budget(struct judge *j, const struct fact *f)
{
    check_long_run(j, f);
    if (f->who != SIM_NOBODY) {
        check_vain(j, f);
        check_burst(j, f);
    }
    if (f->kind == FACT_SPINS)
        check_fail(j, CHECK_BUDGET, f->who, "process %d wakes up a hundred times in a millisecond", f->who);
    if (f->kind != FACT_SENT || j->ledger[f->who].foreign)
        return;
    uint32_t n = j->request_count[f->who]++;
    int64_t *slot = &j->requests[f->who][n % CHECK_WINDOW];
    int64_t period_ns = shortest_retry(j), renew_ns = j->ledger[f->who].renew_ns;
    if (renew_ns > 0 && renew_ns < period_ns)
        period_ns = renew_ns;
    int64_t busy_ns = period_ns < 2 * window_ns / CHECK_WINDOW ? period_ns * CHECK_WINDOW / 2 : window_ns;
    if (n >= CHECK_WINDOW && f->at - *slot < busy_ns)
        check_fail(j, CHECK_BUDGET, f->who, "process %d sent %d requests within %.3f s", f->who, CHECK_WINDOW + 1,
                   (double)(f->at - *slot) / 1e9);
    *slot = f->at;
}
