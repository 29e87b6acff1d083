/* Checks liveness: from every state with a released record, a candidate must become the leader in time. */
#include "model/state.h"

#include "base/bug.h"

enum { STEPS_MAX = 4096, TICK_MS = 500 };

static bool somebody_leads(const struct model_settings *set, const struct model_state *s)
{
    for (int i = 0; i < set->candidates; i++)
        if (s->process[i].alive && s->process[i].work.running && !s->process[i].work.stopping)
            return true;
    return false;
}

/* Chooses a move that is not a fault. Time passes only if there is no other move. */
static struct model_move fair(const struct model_move *moves, int count)
{
    static const bool fault[MOVE_KINDS] = { [MOVE_APPLY_TWICE] = true, [MOVE_GIVE_UP_LATE] = true, [MOVE_FREEZE] = true,
                                            [MOVE_CRASH] = true,       [MOVE_RESIGN] = true,       [MOVE_DELETE] = true,
                                            [MOVE_SHORTEN] = true,     [MOVE_GIVE_UP_READ] = true, [MOVE_GIVE_UP_WRITE] = true,
                                            [MOVE_LENGTHEN] = true,    [MOVE_MEND] = true,         [MOVE_RESTORE] = true,
                                            [MOVE_CUT] = true,         [MOVE_NAME] = true,         [MOVE_PROMISE_LATE] = true,
                                            [MOVE_EMPTY] = true,       [MOVE_IMPORT] = true,       [MOVE_FORGE] = true,
                                            [MOVE_WITHDRAW] = true,    [MOVE_NOTE] = true,         [MOVE_LEARN] = true,
                                            [MOVE_CLEAR] = true };
    for (int i = 0; i < count; i++)
        if (!fault[moves[i].kind])
            return moves[i];
    return (struct model_move){ .kind = MOVE_KINDS };
}

static bool go_on(const struct model_settings *set, struct model_state *s, model_verdict *broken)
{
    struct model_move moves[MODEL_MOVES_MAX];
    struct model_move move = fair(moves, model_moves(set, s, moves));
    bool random;
    if (move.kind == MOVE_KINDS)
        return false;
    *broken = model_apply(set, s, move, &random);
    return true;
}

/* Freezes the first leader until its term is over. The search thaws it, and so spends all its ticks and faults on the stop. */
static void miss_deadline(const struct model_settings *set, struct model_state *s)
{
    struct model_settings endless = *set;
    model_verdict broken = NULL;
    endless.horizon = STEPS_MAX;
    while (!somebody_leads(set, s))
        BUG_UNLESS(go_on(&endless, s, &broken) && !broken);

    int who = 0;
    while (!s->process[who].work.running)
        who++;
    s->process[who].frozen = true;

    while (model_clock(set, s, who) < s->process[who].e.term.stop_at.boot_ns) {
        struct model_move moves[MODEL_MOVES_MAX];
        int count = model_moves(&endless, s, moves), kept = 0;
        bool random;
        for (int i = 0; i < count; i++)
            if (moves[i].kind != MOVE_THAW)
                moves[kept++] = moves[i];
        BUG_UNLESS(!model_apply(&endless, s, fair(moves, kept), &random));
    }
}

/* Lets as many renewals of the first leader time out as it remembers. The second and the last can still be applied. The next renewal makes
 * the leader forget the second. */
static void leave_renewals_open(const struct model_settings *set, struct model_state *s)
{
    struct model_settings endless = *set;
    model_verdict broken = NULL;
    int who = 0;
    endless.horizon = STEPS_MAX;
    while (s->process[who].write.stage != MODEL_SENT || s->process[who].write.write.purpose != ELECTION_RENEW) {
        BUG_UNLESS(go_on(&endless, s, &broken) && !broken);
        for (int i = 0; i < set->candidates; i++)
            who = s->process[i].work.running ? i : who;
    }

    struct model_process *p = &s->process[who];
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++) {
        BUG_UNLESS(p->write.stage == MODEL_SENT);
        p->write.give_up_ns = 0;
        if (i > 0)
            s->orphan[i > 1] = p->write;
        p->write = (struct model_request){ .stage = MODEL_NONE };
        model_step(set, s, who,
                   &(struct election_event){ .kind = ELECTION_WRITE_UNKNOWN, .failure = ELECTION_FAILURE_TIMEOUT, .given_up = true },
                   false);
    }
}

void model_begin(const struct model_settings *set, struct model_state *s)
{
    model_verdict broken = NULL;
    model_first(set, s);
    while (set->outlive && !s->record.mark.heir[0] && !broken)
        BUG_UNLESS(go_on(set, s, &broken));
    if (set->stopping)
        miss_deadline(set, s);
    if (set->unanswered)
        leave_renewals_open(set, s);
    s->first_tick = s->tick;
    for (int i = 0; i < set->candidates; i++)
        s->process[i].cut = set->cut_off && s->process[i].work.running;
}

/* All candidates run, none waits because of an edit, and no write that its candidate gave up can still be applied. */
static bool undisturbed(const struct model_settings *set, const struct model_state *s)
{
    for (int i = 0; i < MODEL_ORPHANS_MAX; i++)
        if (s->orphan[i].stage != MODEL_NONE)
            return false;
    for (int i = 0; i < set->candidates; i++)
        if (!s->process[i].alive || s->process[i].frozen)
            return false;
    return !set->skew && !s->ever_altered;
}

model_verdict model_check_live(const struct model_settings *set, const struct model_state *from)
{
    struct model_state s = *from;
    struct model_settings healed = *set;
    int32_t lease = (int32_t)(set->election.lease_duration_ns / 1000000 / TICK_MS);
    /* After a release a candidate must lead before the old lease would have expired. A write that can still be applied may cost another
     * lease duration, and clocks with different rates one more. */
    healed.horizon = s.tick - s.first_tick + (undisturbed(set, &s) ? lease - 1 : 4 * lease);
    for (int step = 0; step < STEPS_MAX; step++) {
        if (somebody_leads(set, &s) || s.excused)
            return NULL;
        model_verdict broken = NULL;
        if (!go_on(&healed, &s, &broken))
            break;
        if (broken)
            return broken;
    }
    return "a released lock found no leader in time though nothing failed any more";
}
