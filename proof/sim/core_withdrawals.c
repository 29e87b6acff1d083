/* With --rollouts, this stands in for the service's part of withdrawals (src/election/withdrawal.h). The note of the Lease needs no request
 * here, and a candidate that closes knows the addresses of all others. Only --depth bytes checks how withdrawals really spread. */
#define ELECTION_INTERNALS
#include "sim/core.h"

enum { WITHDRAW_CHANCE = 10000 };

static bool reaches_server(const struct world *w, int who)
{
    const struct node *node = &w->node[w->process[who].node];
    return w->mode == SERVER_UP && !node->cut_up && !node->cut_down;
}

static void pass_on(const struct world *w, const struct candidate *from, struct withdrawals *to)
{
    withdrawals_add_needed(to, &w->lock.record, &from->withdrawn);
    if (!from->update.closed)
        return;

    /* A write that is under way may need these. */
    withdrawals_add(to, &w->lock.record, from->last_withdrawn);
    withdrawals_add(to, &w->lock.record, from->e.seat);
}

static void tell_withdrawals(struct world *w, int who)
{
    core_post(w, who, &(struct election_event){ .kind = ELECTION_WITHDRAWN, .withdrawals = w->process[who].candidate.withdrawn }, NULL, 0,
              0);
}

/* A leader may still name a seat that is withdrawn. Its former heir knows this at once, not only at its next talk. */
static void notice_own_seat(struct world *w, int who)
{
    struct candidate *c = &w->process[who].candidate;
    const struct record *known = election_record(&c->e);
    bool is_new = known->renew_us != c->noticed_us;
    bool names_old_seat =
        witness_is_heir(&w->group[0].judge.ledger[who].witness, &known->mark) && !outlive_names(known->mark.heir, c->e.seat);
    c->noticed_us = known->renew_us;
    if (is_new && names_old_seat)
        tell_withdrawals(w, who);
}

void core_withdrawals_step(struct world *w, int who)
{
    struct candidate *c = &w->process[who].candidate;
    withdrawals_add(&c->withdrawn, &w->lock.record, c->update.withdrawn);
    if (c->update.withdrawn) {
        c->last_withdrawn = c->update.withdrawn;
        process_withdraws(w, who);
    }
    if (!w->menu.rollouts)
        return;
    if (!c->update.closed) {
        process_note_seat(w, who, &c->e);
        notice_own_seat(w, who);
        return;
    }

    withdrawals_add_ended(&c->withdrawn, &w->lock.record, c->e.predecessor, ELECTION_PREDECESSORS_MAX);
    if (reaches_server(w, who))
        pass_on(w, c, &w->note);
    for (int i = 0; i < w->process_count; i++)
        if (i != who && w->process[i].frozen_until <= w->now)
            pass_on(w, c, &w->process[i].candidate.withdrawn);
}

static bool is_lonely_heir(const struct world *w, int who)
{
    const struct election *e = &w->process[who].candidate.e;
    const struct ledger_entry *l = &w->group[0].judge.ledger[who];
    int64_t heard_at = time_max(l->promised_at, l->witness.changed_at);
    return outlive_names(election_record(e)->mark.heir, e->seat) && w->now + l->renew_ns > heard_at + e->settings.renew_deadline_ns;
}

void core_withdrawals_talk(struct world *w, int who)
{
    struct candidate *c = &w->process[who].candidate;
    const struct record *known = election_record(&c->e);
    if (!w->menu.rollouts)
        return;

    withdrawals_add_ended(&c->withdrawn, known, c->e.predecessor, ELECTION_PREDECESSORS_MAX);
    if (reaches_server(w, who)) {
        pass_on(w, c, &w->note);
        withdrawals_add_needed(&c->withdrawn, known, &w->note);
    }
    if (withdrawals_cover(&c->withdrawn, known))
        tell_withdrawals(w, who);

    bool by_chance = !w->healing && prng_chance(&w->random, WITHDRAW_CHANCE); /* it must be safe at any moment */
    if (w->lock.version.author && (by_chance || is_lonely_heir(w, who)))
        core_post(w, who, &(struct election_event){ .kind = ELECTION_WITHDRAW, .nonce = c->e.nonce ^ ++c->seats }, NULL, 0, 0);
}
