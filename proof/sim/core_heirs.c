/* Heirs and their promises with --outlive (src/election/outlive.h). A leader asks the other candidates, and names two of them in its
 * record. These messages need no server. They may get lost, be late or arrive twice, and a candidate may be deaf for a while. */
#define ELECTION_INTERNALS
#include "sim/core.h"

#include <string.h>

enum { DEAF_MOST_S = 60, LATE_MOST_S = 30 };
enum { DEAF_CHANCE = 10000, LOSS_CHANCE = 50000, LATE_CHANCE = 50000, TWICE_CHANCE = 50000, NAME_CHANCE = 300000 };

static bool is_candidate(const struct world *w, int who)
{
    return w->process[who].alive && w->process[who].elector == ELECTOR_OURS;
}

static void tell(struct world *w, int who, const struct election_event *event)
{
    int copies = 1;
    if (!w->healing) {
        copies = prng_chance(&w->random, LOSS_CHANCE) ? 0 : prng_chance(&w->random, TWICE_CHANCE) ? 2 : 1;
        if (w->now < w->process[who].candidate.deaf_until)
            copies = 0;
    }
    for (; copies > 0; copies--) {
        bool late = !w->healing && prng_chance(&w->random, LATE_CHANCE);
        core_post(w, who, event, NULL, prng_span(&w->random, 100000, late ? LATE_MOST_S * SIM_S : 2 * SIM_MS), 0);
    }
}

void core_heirs_promise(struct world *w, int who, const struct election_event *asked)
{
    struct election_event promise = { .kind = ELECTION_PROMISED, .nonce = w->process[who].candidate.e.seat, .sent = asked->sent };
    world_report(w, 0, &(struct fact){ .kind = FACT_PROMISED, .who = who, .nonce = asked->nonce });
    for (int i = 0; i < w->process_count; i++)
        if (is_candidate(w, i) && w->process[i].candidate.e.nonce == asked->nonce)
            tell(w, i, &promise);
}

/* Names any two others that live, also those that do not answer. */
static void name(struct world *w, int who)
{
    struct election_event event = { .kind = ELECTION_HEIRS };
    int count = 0;
    for (int i = 0; i < w->process_count && count < RECORD_HEIRS_MAX; i++)
        if (i != who && is_candidate(w, i) && prng_chance(&w->random, 700000))
            event.heirs[count++] = w->process[i].candidate.e.seat;
    if (count == 0 && w->menu.without_key_file && prng_chance(&w->random, 700000))
        event.heirs[0] = w->process[who].candidate.e.seat;
    core_post(w, who, &event, NULL, 0, 0);
}

static void on_talk(struct world *w, const struct event *e)
{
    struct process *p = &w->process[e->who];
    if (!p->alive || w->ended)
        return;
    if (election_is_leading(&p->candidate.e, world_clock(w, p->node))) {
        struct election_event ask = { .kind = ELECTION_PROMISE_WANTED, .nonce = p->candidate.e.nonce, .sent = world_clock(w, p->node) };
        for (int i = 0; i < w->process_count; i++)
            if (i != e->who && is_candidate(w, i))
                tell(w, i, &ask);
        if (w->menu.without_key_file)
            tell(w, e->who, &(struct election_event){ .kind = ELECTION_PROMISED, .nonce = p->candidate.e.seat, .sent = ask.sent });
        if (prng_chance(&w->random, NAME_CHANCE))
            name(w, e->who);
    }
    if (!w->healing && prng_chance(&w->random, DEAF_CHANCE))
        p->candidate.deaf_until = w->now + prng_span(&w->random, SIM_S, DEAF_MOST_S * SIM_S);
    core_withdrawals_talk(w, e->who);
    int64_t pause_ns = p->settings.renew_interval_ns;
    world_at_process(w, w->now + prng_range(&w->random, pause_ns / 2, pause_ns), on_talk, e->who, 0, 0);
}

void core_heirs_begin(struct world *w, int who)
{
    if (w->menu.outlive)
        world_at_process(w, w->now + SIM_S, on_talk, who, 0, 0);
}
