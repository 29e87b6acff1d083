/* A candidate notes the withdrawal of a term only when that term is over. The only excuse is the limit cloned-node.
 *
 * This file also counts the cases that runs with --no-key-file must reach. check_replace.c judges what the age of a record allows. */
#include "sim/check.h"

const char *check_case_name(enum check_case which)
{
    static const char *const names[CHECK_CASES] = {
        [CASE_OWN_HEIR] = "own-heir", [CASE_OBJECTION] = "objection",       [CASE_REBOOT] = "reboot",
        [CASE_AGE] = "age",           [CASE_SERVER_AHEAD] = "server-ahead", [CASE_CANDIDATE_AHEAD] = "candidate-ahead",
    };
    return names[which];
}

/* Returns the process whose last write was this record, or SIM_NOBODY. */
static int writer_of(const struct judge *j, const struct record *r)
{
    for (int i = 0; i < SIM_PROCESSES_MAX && j->ledger[i].used; i++)
        if (record_is_held_by(r, j->ledger[i].witness.nonce) && j->ledger[i].renew_us == r->renew_us)
            return i;
    return SIM_NOBODY;
}

static void judge_note(struct judge *j, const struct fact *f)
{
    const struct record_mark *mark = &f->after->mark;
    int leader = writer_of(j, f->after);
    if (withdrawals_cover(f->withdrawn, f->after))
        j->noted_stamp_us = f->after->renew_us;
    j->counts.cases[CASE_OBJECTION] += f->withdrawn->ids[0] == withdrawal_objection(mark->nonce);
    if (leader == SIM_NOBODY || !withdrawals_have(f->withdrawn, withdrawal_term(mark->nonce, mark->token)))
        return;

    const struct ledger_entry *l = &j->ledger[leader];
    j->counts.cases[CASE_REBOOT] += l->rebooted_as >> f->who & 1;
    if (!j->leads[leader] || l->withdrawn || l->rebooted_as)
        return;
    if (l->is_cloned)
        check_excuse(j, CHECK_EVIDENCE, LIMIT_CLONED_NODE);
    else
        check_fail(j, CHECK_EVIDENCE, f->who, "process %d has withdrawn the term of process %d, which still leads", f->who, leader);
}

static void count_wrong_clocks(struct judge *j, const struct fact *f)
{
    int leader = writer_of(j, f->after);
    if (leader == SIM_NOBODY || !j->leads[leader] || !f->after->mark.heir[0])
        return;

    int64_t age_ns = f->at - j->ledger[leader].sent_at;
    bool server_is_ahead = f->server_age_ns > age_ns, candidate_is_ahead = f->age_ns > age_ns + NS_PER_S;
    j->counts.cases[CASE_SERVER_AHEAD] += server_is_ahead && !candidate_is_ahead;
    j->counts.cases[CASE_CANDIDATE_AHEAD] += candidate_is_ahead && !server_is_ahead;
}

/* Returns true when the writer has not waited for the long lease, and no note explains that. */
static bool follows_age(const struct judge *j, const struct fact *f)
{
    const struct ledger_entry *l = &j->ledger[f->who];
    bool is_dated_record = l->dated.free_at && l->dated.stamp_us == f->before->renew_us;
    if (f->purpose != ELECTION_ACQUIRE || !is_dated_record || j->noted_stamp_us == f->before->renew_us)
        return false;

    int64_t long_ns = witness_shortest(f->before->mark.duration_ms * NS_PER_MS, l->rate_error_ppm);
    return f->sent >= l->dated.free_at && f->sent < l->began_at + long_ns;
}

void check_evidence(struct judge *j, const struct fact *f)
{
    switch (f->kind) {
    case FACT_NOTED:
        judge_note(j, f);
        break;
    case FACT_DATED:
        count_wrong_clocks(j, f);
        break;
    case FACT_APPLIED:
        j->counts.cases[CASE_AGE] += f->before && follows_age(j, f);
        break;
    case FACT_EXTENDED:
        j->counts.cases[CASE_OWN_HEIR] += j->ledger[f->who].is_own_heir && f->at > ledger_reserved_until(&j->ledger[f->who]);
        break;
    default:
        break;
    }
}
