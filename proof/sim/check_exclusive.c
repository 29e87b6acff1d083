/* No two workers run at the same true time. An overlap is charged to the process that works after its lease has expired. If there is
 * none, it is charged to the process that began while the other's lease was valid, even if the other's worker only begins later. */
#include "sim/check.h"

/* The longest time from the decision to start a worker to its first action. */
enum { START_NS = 20 * 1000 * 1000 };

/* The longest time from the receipt of another holder's record to the end of the work. */
enum { KILL_NS = 1000 * 1000 };

/* An excuse lasts until the old leader has received the record of another holder, and at most for the rest of its lease. */
static void bound_overlap(struct judge *j, int who, int64_t since)
{
    const struct ledger_entry *l = &j->ledger[who];
    if (l->foreign)
        return;
    if (l->replaced_at && !l->gone && j->now > time_max(l->replaced_at, since) + KILL_NS)
        check_fail(j, CHECK_EXCLUSIVE, who, "%s (process %d) still works beside another %.6f s after it has received that it is replaced",
                   l->identity, who, (double)(j->now - l->replaced_at) / 1e9);
    else if (!l->adrift && j->now > ledger_valid_until(l) + CHECK_SLACK_NS)
        check_fail(j, CHECK_EXCLUSIVE, who, "%s (process %d) still works beside another %.6f s after its lease", l->identity, who,
                   (double)(j->now - ledger_valid_until(l)) / 1e9);
}

/* Adds the time in which this work has run beside others. */
static void measure_overlap(struct judge *j, const struct fact *f, const struct live_work *ended)
{
    for (int i = 0; i < j->work_count; i++) {
        int64_t since = time_max(j->work[i].since, ended->since), both_ns = f->at - since;
        bound_overlap(j, ended->who, since);
        bound_overlap(j, j->work[i].who, since);
        j->counts.double_ns += both_ns;
        if (both_ns > j->counts.longest_double_ns)
            j->counts.longest_double_ns = both_ns;
    }
}

static void end_work(struct judge *j, const struct fact *f)
{
    for (int i = 0; i < j->work_count; i++)
        if (j->work[i].who == f->who && j->work[i].term == f->term) {
            struct live_work ended = j->work[i];
            j->work[i] = j->work[--j->work_count];
            measure_overlap(j, f, &ended);
            return;
        }
}

/* Returns the limit by which process `taker` has acquired the lock of `holder`. A holder that had received its loss before its work began
 * has no excuse. */
static enum limit excuse(const struct ledger_entry *holder, int taker)
{
    return holder->unaware || holder->foreign ? (enum limit)holder->taken_by[taker] : LIMIT_NONE;
}

static void began_early(struct judge *j, int who, int64_t at, int holder)
{
    check_fail_timed(j, CHECK_EXCLUSIVE, who, "%s (process %d) began %.6f s before the end of the lease of %s (process %d), which works",
                     j->ledger[who].identity, who, (double)(ledger_valid_until(&j->ledger[holder]) - at) / 1e9, j->ledger[holder].identity,
                     holder);
}

/* Returns true when the worker that begins now has a valid lease, from a write before the other work began. */
static bool was_first(const struct ledger_entry *l, int64_t now, const struct live_work *other)
{
    bool has_lease = l->holding && now <= ledger_valid_until(l);
    return has_lease && l->unaware && l->applied_at < other->since;
}

static void overlap(struct judge *j, const struct fact *f, const struct live_work *other)
{
    const struct ledger_entry *old = &j->ledger[other->who];
    const struct ledger_entry *new = &j->ledger[f->who];
    if (other->who == f->who) {
        check_fail(j, CHECK_EXCLUSIVE, f->who, "process %d began the work of term %llu while that of term %llu still ran", f->who,
                   (unsigned long long)f->term, (unsigned long long)other->term);
        return;
    }
    enum limit limit = excuse(old, f->who) ? excuse(old, f->who) : excuse(new, other->who);
    if (limit) {
        check_excuse(j, CHECK_EXCLUSIVE, limit);
        return;
    }
    if (!new->foreign && was_first(new, f->at, other))
        began_early(j, other->who, other->since, f->who);
    else if (f->at > ledger_valid_until(old) + CHECK_SLACK_NS)
        check_fail_timed(j, CHECK_EXCLUSIVE, other->who,
                         "%s (process %d) held on: it works %.6f s after its lease, when %s (process %d) begins", old->identity, other->who,
                         (double)(f->at - ledger_valid_until(old)) / 1e9, new->identity, f->who);
    else
        began_early(j, f->who, f->at, other->who);
}

static bool is_unaware(const struct ledger_entry *l, int64_t at)
{
    return l->told_at <= l->applied_at || at - l->told_at < START_NS;
}

void check_exclusive(struct judge *j, const struct fact *f)
{
    if (f->kind == FACT_STARTED)
        j->ledger[f->who].started_unaware = is_unaware(&j->ledger[f->who], f->decided);
    if (f->kind == FACT_STOP || f->kind == FACT_STOPPED)
        j->ledger[f->who].started_unaware = false;
    if (f->kind == FACT_STOPPED)
        for (int i = 0; i < j->work_count; i++)
            if (j->work[i].who == f->who && j->work[i].term == f->term)
                check_fail(j, CHECK_EXCLUSIVE, f->who, "process %d told the end of term %llu while its work still runs", f->who,
                           (unsigned long long)f->term);
    if (f->kind == FACT_WORK_ENDS)
        end_work(j, f);
    if (f->kind != FACT_WORK_BEGINS)
        return;
    struct ledger_entry *l = &j->ledger[f->who];
    /* A worker can be slow to start. Its term may go on after an edit, while the leader tries to write its record again, or is
     * killed before it can. */
    if (l->worked_term != f->term) /* in the same term, the work continues after its machine slept */
        l->unaware = is_unaware(l, f->at) || l->started_unaware;
    l->worked_term = f->term;
    for (int i = 0; i < j->work_count; i++)
        overlap(j, f, &j->work[i]);
    if (j->work_count < SIM_PROCESSES_MAX)
        j->work[j->work_count++] = (struct live_work){ f->who, f->term, f->at };
}
