/* Passes each fact to all checkers. */
#include <string.h>

#include "sim/check.h"

void judge_begin(struct judge *j)
{
    struct check_counts counts = j->counts;
    memset(j, 0, sizeof *j);
    j->counts = counts;
}

void judge_fact(struct judge *j, const struct fact *f)
{
    j->now = f->at;
    if (f->kind == FACT_STARTED && !j->ledger[f->who].foreign)
        j->counts.elections++;
    if (f->kind == FACT_FAULT && !f->flag)
        j->counts.faults++;
    /* check_replace() needs the ledger as it was before the write, the other checkers need it as it is after the write. */
    check_replace(j, f);
    ledger_fact(j, f);
    check_exclusive(j, f);
    check_renewal(j, f);
    check_token(j, f);
    check_fenced(j, f);
    check_leading(j, f);
    check_heirs(j, f);
    check_evidence(j, f);
    check_needless(j, f);
    check_listener(j, f);
    check_liveness(j, f);
    check_gap(j, f);
    check_budget(j, f);
}
