/* Three short checkers: every write changes the record and the version; tokens grow; a leader does not take its record for lost while no
 * other process has changed it. */
#include "sim/check.h"

void check_renewal(struct judge *j, const struct fact *f)
{
    if ((f->kind != FACT_APPLIED && f->kind != FACT_ANSWERED) || j->ledger[f->who].foreign)
        return;
    bool same = f->kind == FACT_APPLIED && f->before && record_equal(f->before, f->after);
    /* A second release may write the same record again, since no candidate uses the time in a release. But it must change the version of
     * the object: otherwise an earlier write could still be applied. */
    if (same && (f->purpose != ELECTION_RELEASE || record_version_equal(&f->base, &f->version)))
        check_fail(j, CHECK_RENEWAL, f->who, "process %d wrote what was there already", f->who);
    if (f->kind == FACT_ANSWERED && f->write == ELECTION_WRITE_REPLACE && f->version.resource_version <= f->base.resource_version)
        check_fail(j, CHECK_RENEWAL, f->who, "process %d was acknowledged a write that left version %llu as it was", f->who,
                   (unsigned long long)f->version.resource_version);
}

void check_token(struct judge *j, const struct fact *f)
{
    if (f->kind != FACT_STARTED || j->ledger[f->who].foreign)
        return;
    if (f->token > f->version.resource_version || f->token == 0)
        check_fail(j, CHECK_TOKEN, f->who, "process %d has token %llu, the newest version is %llu", f->who, (unsigned long long)f->token,
                   (unsigned long long)f->version.resource_version);
    /* Terms are ordered by the time of the decision. A process that was frozen after its decision reports the term late. */
    int kept = j->token_count < CHECK_TOKENS ? (int)j->token_count : CHECK_TOKENS;
    for (int i = 0; i < kept; i++) {
        const struct term_token *other = &j->tokens[i];
        bool later = f->decided > other->decided;
        if (f->token == other->token || (f->token > other->token) != later) {
            /* The lock was taken from the term with the lower token before its process received that it had acquired it. */
            int late = f->token < other->token ? f->who : other->who;
            if (f->token != other->token && j->ledger[late].displaced)
                check_excuse(j, CHECK_TOKEN, j->ledger[late].displaced);
            else
                check_fail_timed(j, CHECK_TOKEN, f->who, "process %d has token %llu in term %llu, but %s term had %llu", f->who,
                                 (unsigned long long)f->token, (unsigned long long)f->term, later ? "an earlier" : "a later",
                                 (unsigned long long)other->token);
            break;
        }
    }
    j->tokens[j->token_count++ % CHECK_TOKENS] = (struct term_token){ f->decided, f->token, f->who };
}

/* A 404 has no version. If one arrives while a write is under way, the lock may have been deleted after that write. */
static bool is_in_doubt(const struct ledger_entry *l)
{
    return l->missed_at > l->sent_at;
}

void check_needless(struct judge *j, const struct fact *f)
{
    if (f->kind == FACT_APPLIED || f->kind == FACT_OPERATED) {
        bool was_intact = f->kind == FACT_APPLIED && j->intact[f->who] == CHECK_INTACT;
        for (int i = 0; i < SIM_PROCESSES_MAX; i++)
            j->intact[i] = CHECK_CHANGED;
        /* A second copy of an old write may be applied after another process changed the record. The writer does not take that for its
         * own record. */
        if (f->kind == FACT_APPLIED && f->purpose != ELECTION_RELEASE && f->sent >= j->touched_at)
            j->intact[f->who] = was_intact || j->listener[f->who].phase == LISTENER_IDLE ? CHECK_INTACT : CHECK_RESTORED;
        if (f->kind == FACT_OPERATED || f->who != j->touched_by)
            j->touched_at = f->at;
        j->touched_by = f->who;
    }
    if (f->kind == FACT_EXTENDED && j->intact[f->who] == CHECK_RESTORED && !is_in_doubt(&j->ledger[f->who]))
        j->intact[f->who] = CHECK_INTACT;
    if (f->kind == FACT_STOP && f->reason == ELECTION_REASON_LOST && j->intact[f->who] == CHECK_INTACT)
        check_fail(j, CHECK_NEEDLESS, f->who, "process %d takes its record for lost, but nobody else touched it", f->who);
}
