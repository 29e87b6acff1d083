/* Heirs and their promises (src/election/outlive.h), and candidates that are cut off from the server but not from each other.
 *
 * A leader asks, and the heir promises at the same moment; the answer arrives at once, or with the fault `late` at any later time. A
 * request that arrives late would be safer: it counts from the time at which it was sent. */
#include "model/state.h"

#include <string.h>

/* A candidate without the option is no heir. In its place, the leader can name an heir outside of the model, which always promises and
 * never reaches the server. A third process would multiply the states. */
static uint64_t seat_at(const struct model_settings *set, const struct model_state *s, int place)
{
    static const uint64_t outside = UINT64_C(0xff) << 16;
    return model_is_plain(set, place) ? outside : s->process[place].e.seat;
}

static bool is_asked(const struct model_process *leader, uint64_t nonce)
{
    for (int i = 0; i < RECORD_HEIRS_MAX; i++)
        if (leader->e.outlive.named[i] == nonce || leader->e.observed.record.mark.heir[i] == nonce)
            return true;
    return false;
}

/* True if the heir has already promised in this tick. */
static bool has_promised(const struct model_process *leader, int who, uint64_t nonce, int64_t now)
{
    bool has = leader->promise_ns[who] == now;
    for (int i = 0; i < OUTLIVE_PROMISES_MAX; i++)
        has = has || (leader->e.outlive.promises[i].nonce == nonce && leader->e.outlive.promises[i].sent.boot_ns == now);
    return has;
}

/* `which` has a bit for each candidate. A leader can name itself only without a key file, and only as its one heir. */
static bool names_itself(const struct model_settings *set, int who, uint32_t which)
{
    return set->without_key_file && which == 1U << who;
}

static void name(const struct model_settings *set, const struct model_state *s, int who, uint32_t which, uint64_t heirs[RECORD_HEIRS_MAX])
{
    int count = 0;
    memset(heirs, 0, RECORD_HEIRS_MAX * sizeof *heirs);
    if (names_itself(set, who, which))
        heirs[count++] = seat_at(set, s, who);
    for (int i = 0; i < set->candidates; i++)
        if ((which >> i & 1) && i != who && s->process[i].alive && count < (set->cut_off ? 1 : RECORD_HEIRS_MAX))
            heirs[count++] = seat_at(set, s, i);
}

int promises_moves(const struct model_settings *set, const struct model_state *s, int who, bool may_be_late, bool may_name,
                   struct model_move moves[MODEL_MOVES_MAX])
{
    const struct model_process *p = &s->process[who];
    bool leads = p->e.state == ELECTION_LEADER;
    uint64_t heirs[RECORD_HEIRS_MAX];
    int count = 0;
    if (!p->e.settings.outlive_ns || !p->alive || p->frozen)
        return 0;
    for (int i = 0; i < set->candidates; i++) {
        const struct model_process *x = &s->process[i];
        uint64_t seat = seat_at(set, s, i);
        bool may_ask = leads && x->alive && !x->frozen && is_asked(p, seat) && !has_promised(p, i, seat, model_clock(set, s, who));
        for (int late = 0; may_ask && late <= may_be_late; late++)
            moves[count++] =
                (struct model_move){ .kind = late ? MOVE_PROMISE_LATE : MOVE_PROMISE, .who = (uint8_t)who, .whom = (uint8_t)i };
        if (p->promise_ns[i])
            moves[count++] = (struct model_move){ .kind = MOVE_HEAR, .who = (uint8_t)who, .whom = (uint8_t)i };
    }
    for (uint32_t which = 0; leads && may_name && which < 1U << set->candidates; which++) {
        name(set, s, who, which, heirs);
        bool is_allowed = !(which >> who & 1) || names_itself(set, who, which);
        if (is_allowed && memcmp(heirs, p->e.outlive.wanted, sizeof heirs) != 0)
            moves[count++] = (struct model_move){ .kind = MOVE_NAME, .who = (uint8_t)who, .whom = (uint8_t)which };
    }
    return count;
}

void promises_name(const struct model_settings *set, struct model_state *s, int who, uint32_t which)
{
    struct election_event event = { .kind = ELECTION_HEIRS };
    name(set, s, who, which, event.heirs);
    model_step(set, s, who, &event, false);
}

void promises_hear(const struct model_settings *set, struct model_state *s, int who, int whom)
{
    int64_t heard_ns = s->process[who].promise_ns[whom];
    s->process[who].promise_ns[whom] = 0;
    model_step(set, s, who,
               &(struct election_event){
                   .kind = ELECTION_PROMISED, .nonce = s->process[who].promise_seat[whom], .sent = { heard_ns, heard_ns, 0 } },
               false);
}

void promises_make(const struct model_settings *set, struct model_state *s, int who, int whom)
{
    struct model_process *p = &s->process[who];
    if (!model_is_plain(set, whom) && whom != who) {
        model_step(set, s, whom, &(struct election_event){ .kind = ELECTION_PROMISE_WANTED, .nonce = p->e.nonce }, false);
        if (!s->promised)
            return;
    }
    p->promise_ns[whom] = model_clock(set, s, who);
    p->promise_seat[whom] = seat_at(set, s, whom);
}
