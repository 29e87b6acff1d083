/* The limit uninformed-heirs excuses only heirs that cannot know of an edit. So an heir promises only while the newest record that it has
 * received is the leader's, and it asks the server when its watch has been silent for most of a short lease. */
#include "sim/check.h"

void check_heirs(struct judge *j, const struct fact *f)
{
    if (f->who == SIM_NOBODY)
        return;
    struct ledger_entry *l = &j->ledger[f->who];
    if (f->kind == FACT_SENT || f->kind == FACT_RECEIVED)
        l->unasked_ns = 0;
    if (f->kind != FACT_PROMISED)
        return;

    const struct record *known = &l->witness.record;
    if (known->kind != RECORD_HELD || known->mark.nonce != f->nonce || f->at + CHECK_SLACK_NS < l->witness.edited_until)
        check_fail_timed(j, CHECK_HEIRS, f->who, "process %d promises, although it has received that the leader's record was replaced",
                         f->who);

    /* After a longer pause between two promises, the process may have been frozen. */
    if (f->flag && f->at - l->promised_at < l->renew_ns)
        l->unasked_ns += f->at - l->promised_at;
    l->promised_at = f->at;
    int64_t short_ns = time_max(l->lease_ns, time_min(time_from_ms(known->mark.heir_lease_ms), GAP_SLOW_LEASE_NS));
    if (l->unasked_ns > short_ns + l->renew_ns)
        check_fail_timed(j, CHECK_HEIRS, f->who, "process %d has promised for %.3f s without news of the lock, and has not asked for any",
                         f->who, (double)l->unasked_ns / 1e9);
}
