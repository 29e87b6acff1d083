/* All moves that are possible in a state, and the state after a move. */
#include "model/state.h"

#include <string.h>

#include "base/bug.h"

const char *model_move_name(enum model_move_kind kind)
{
    static const char *const names[MOVE_KINDS] = {
        "its read is made by the server",
        "its write is made by the server",
        "its write arrives twice: applied, answered 409",
        "receives the answer to its read",
        "receives the answer to its write",
        "gives up its read",
        "gives up its write",
        "gives up its write, which stays possible",
        "a write given up is made by the server after all",
        "steps at a deadline",
        "learns by its watch that the lock was deleted",
        "hears that its work has ended",
        "work ends",
        "is frozen",
        "goes on",
        "crashes",
        "begins again",
        "is asked to hand over",
        "the operator deletes the lock",
        "the operator shortens the lease duration",
        "the operator mistypes a longer lease duration",
        "the operator mends the lease duration",
        "the operator removes the holder",
        "the operator puts an old record back",
        "the operator writes an empty lock",
        "the operator restores an old release",
        "the operator restores an old release with its author",
        "ends its write, which may arrive all the same",
        "is cut off from the server",
        "reaches the server again",
        "names other heirs",
        "asks for a promise, and gets it unless the heir knows better",
        "asks for a promise, whose answer is late",
        "receives a late promise",
        "withdraws its seat",
        "writes the note of withdrawals",
        "learns of the withdrawals",
        "time passes",
    };
    BUG_UNLESS((unsigned)kind < MOVE_KINDS);
    return names[kind];
}

void model_first(const struct model_settings *set, struct model_state *s)
{
    memset(s, 0, sizeof *s);
    memcpy(s->left, set->budget, sizeof s->left);
    s->revision = 1;
    operator_install(set, s);
    for (int i = 0; i < set->candidates; i++)
        model_process_begin(set, s, i);
}

static bool may_fail(const struct model_settings *set, const struct model_state *s, enum model_fault fault)
{
    return s->left[fault] > 0 && s->faults < set->faults;
}

static void use(struct model_state *s, enum model_fault fault)
{
    BUG_UNLESS(s->left[fault] > 0);
    s->left[fault]--;
    s->faults++;
}

static int free_orphan(const struct model_state *s)
{
    for (int i = 0; i < MODEL_ORPHANS_MAX; i++)
        if (s->orphan[i].stage == MODEL_NONE)
            return i;
    return -1;
}

struct list {
    struct model_move *moves;
    int count;
    bool urgent; /* an event is due, which must happen before time passes */
};

static void add(struct list *l, enum model_move_kind kind, int who)
{
    BUG_UNLESS(l->count < MODEL_MOVES_MAX);
    l->moves[l->count++] = (struct model_move){ .kind = (uint8_t)kind, .who = (uint8_t)who };
}

/* The moves of a client: it receives an answer, a request times out, or a deadline is due. */
static void moves_client(const struct model_settings *set, const struct model_state *s, int i, struct list *l)
{
    const struct model_process *p = &s->process[i];
    int64_t now = model_clock(set, s, i);
    bool read_over = p->read.stage != MODEL_NONE && now >= p->read.give_up_ns;
    bool write_over = p->write.stage != MODEL_NONE && now >= p->write.give_up_ns;
    if (p->read.stage == MODEL_ANSWERED)
        add(l, MOVE_RECEIVE_READ, i);
    if (p->write.stage == MODEL_ANSWERED)
        add(l, MOVE_RECEIVE_WRITE, i);
    if (read_over && (p->cut || may_fail(set, s, MODEL_LOSS)))
        add(l, MOVE_GIVE_UP_READ, i);
    if (write_over && (p->cut || may_fail(set, s, MODEL_LOSS)))
        add(l, MOVE_GIVE_UP_WRITE, i);
    if (write_over && p->write.stage == MODEL_SENT && may_fail(set, s, MODEL_LATE) && free_orphan(s) >= 0)
        add(l, MOVE_GIVE_UP_LATE, i);
    bool due = now >= election_deadline(&p->e) && !p->resets;
    if (due)
        add(l, MOVE_CLOCK, i);
    bool watches = p->e.state == ELECTION_LEADER || (set->outlive && p->e.state == ELECTION_FINISHING);
    if (watches && s->record.kind == RECORD_ABSENT && p->e.writes.ours && !p->e.requests.need && !p->e.requests.reading)
        add(l, MOVE_NOTICE, i);
    if (p->resets)
        add(l, MOVE_RESET, i);
    if (p->work.must_report)
        add(l, MOVE_REPORT, i);
    l->urgent = l->urgent || read_over || write_over || due || p->resets || p->work.must_report;
}

static void moves_process(const struct model_settings *set, const struct model_state *s, int i, struct list *l)
{
    const struct model_process *p = &s->process[i];
    if (p->work.running && p->work.stopping)
        add(l, MOVE_WORK_ENDS, i);
    if (!p->alive) {
        if (!(p->work.running && p->old.running))
            add(l, MOVE_RESTART, i);
        return;
    }
    if (p->read.stage == MODEL_SENT && !p->cut)
        add(l, MOVE_APPLY_READ, i);
    if (p->write.stage == MODEL_SENT && !p->cut)
        add(l, MOVE_APPLY_WRITE, i);
    if (p->cut ? !set->cut_off : may_fail(set, s, MODEL_CUT))
        add(l, p->cut ? MOVE_JOIN : MOVE_CUT, i);
    l->count += promises_moves(set, s, i, may_fail(set, s, MODEL_LATE), may_fail(set, s, MODEL_NAME), l->moves + l->count);
    if (p->write.stage == MODEL_SENT && !p->cut && may_fail(set, s, MODEL_DUPLICATE))
        add(l, MOVE_APPLY_TWICE, i);
    if (p->frozen)
        add(l, MOVE_THAW, i);
    else
        moves_client(set, s, i, l);
    if (!p->frozen && may_fail(set, s, MODEL_FREEZE))
        add(l, MOVE_FREEZE, i);
    if (may_fail(set, s, MODEL_CRASH) && !(p->work.running && p->old.running) && free_orphan(s) >= 0)
        add(l, MOVE_CRASH, i);
    if (!p->frozen && p->e.state == ELECTION_LEADER && may_fail(set, s, MODEL_RESIGN))
        add(l, MOVE_RESIGN, i);
    if (may_fail(set, s, MODEL_WITHDRAW) && evidence_can(set, s, i, MOVE_WITHDRAW))
        add(l, MOVE_WITHDRAW, i);
    if (may_fail(set, s, MODEL_NOTE) && evidence_can(set, s, i, MOVE_NOTE))
        add(l, MOVE_NOTE, i);
    if (evidence_can(set, s, i, MOVE_LEARN))
        add(l, MOVE_LEARN, i);
}

int model_moves(const struct model_settings *set, const struct model_state *s, struct model_move moves[MODEL_MOVES_MAX])
{
    struct list l = { .moves = moves };
    for (int i = 0; i < set->candidates; i++)
        moves_process(set, s, i, &l);
    for (int i = 0; i < MODEL_ORPHANS_MAX; i++)
        if (s->orphan[i].stage == MODEL_SENT)
            add(&l, MOVE_ORPHAN, i);
    for (enum model_move_kind kind = MOVE_DELETE; kind <= MOVE_FORGE; kind++) {
        enum model_fault cost;
        if (operator_can(set, s, kind, &cost) && (cost == MODEL_FAULTS || may_fail(set, s, cost)))
            add(&l, kind, 0);
    }
    if (!l.urgent && s->tick - s->first_tick < set->horizon)
        add(&l, MOVE_TICK, 0);
    return l.count;
}

static void orphan(struct model_state *s, struct model_request *r)
{
    int slot = free_orphan(s);
    if (r->stage != MODEL_SENT || slot < 0)
        return;
    s->orphan[slot] = *r;
    s->orphan[slot].give_up_ns = 0; /* no candidate waits for its answer */
}

static struct election_event answer(const struct model_request *r, bool write)
{
    struct election_event event = { .kind = write ? ELECTION_WRITTEN : ELECTION_READ, .record = r->record, .version = r->version };
    if (r->code == 409)
        event = (struct election_event){ .kind = ELECTION_WRITE_CONFLICT };
    return event;
}

static void pass_time(const struct model_settings *set, struct model_state *s)
{
    s->tick++;
    for (int i = 0; i < set->candidates; i++) {
        struct model_process *p = &s->process[i];
        int64_t now = model_clock(set, s, i);
        if (p->work.running && now >= p->work.kill_ns)
            model_work_end(&p->work); /* the keeper kills the work, even if its process is frozen or has crashed */
        if (p->old.running && now >= p->old.kill_ns)
            p->old.running = false;
    }
}

/* If the move is a step of a process, fills *event and returns true. Else returns false. */
static bool event_of(struct model_state *s, struct model_move move, struct election_event *event)
{
    struct model_process *p = &s->process[move.who];
    *event = (struct election_event){ .kind = ELECTION_CLOCK };
    switch (move.kind) {
    case MOVE_RECEIVE_READ:
        *event = answer(&p->read, false);
        memset(&p->read, 0, sizeof p->read);
        return true;
    case MOVE_RECEIVE_WRITE:
        *event = answer(&p->write, true);
        memset(&p->write, 0, sizeof p->write);
        return true;
    case MOVE_GIVE_UP_READ:
        if (!p->cut)
            use(s, MODEL_LOSS);
        memset(&p->read, 0, sizeof p->read);
        event->kind = ELECTION_READ_FAILED;
        return true;
    case MOVE_GIVE_UP_LATE:
    case MOVE_GIVE_UP_WRITE:
        if (!p->cut)
            use(s, move.kind == MOVE_GIVE_UP_LATE ? MODEL_LATE : MODEL_LOSS);
        if (move.kind == MOVE_GIVE_UP_LATE)
            orphan(s, &p->write);
        memset(&p->write, 0, sizeof p->write);
        event->kind = ELECTION_WRITE_UNKNOWN;
        return true;
    case MOVE_RESET:
        orphan(s, &p->write);
        memset(&p->write, 0, sizeof p->write);
        p->resets = false;
        event->kind = ELECTION_WRITE_UNKNOWN;
        return true;
    case MOVE_NOTICE:
        event->kind = ELECTION_WATCHED_GONE;
        return true;
    case MOVE_REPORT:
        p->work.must_report = false;
        *event = (struct election_event){ .kind = ELECTION_WORK_STOPPED, .term = p->work.term };
        return true;
    case MOVE_RESIGN:
        use(s, MODEL_RESIGN);
        event->kind = ELECTION_RESIGN;
        return true;
    default:
        return move.kind == MOVE_CLOCK;
    }
}

static void operate(const struct model_settings *set, struct model_state *s, enum model_move_kind kind)
{
    enum model_fault cost;
    BUG_UNLESS(operator_can(set, s, kind, &cost));
    if (cost != MODEL_FAULTS)
        use(s, cost);
    operator_move(set, s, kind);
}

/* Shows the answer that the move receives to the witness of its process. */
static void show_answer(struct model_state *s, struct model_move move)
{
    struct model_process *p = &s->process[move.who];
    const struct model_request *r = move.kind == MOVE_RECEIVE_READ ? &p->read : &p->write;
    if (r->code == 409)
        p->witness.had_conflict = true;
    else
        witness_receive(&p->witness, r->knew.decided_at, s->tick * MODEL_TICK_NS, &r->record, &r->version);
}

static void crash(struct model_state *s, struct model_process *p)
{
    use(s, MODEL_CRASH);
    orphan(s, &p->write);
    struct model_work work = p->work, old = p->old;
    uint64_t named[ELECTION_PREDECESSORS_MAX];
    memcpy(named, p->named, sizeof named);
    memset(p, 0, sizeof *p);
    p->work = work;
    p->work.must_report = false;
    p->old = old;
    memcpy(p->named, named, sizeof named);
}

static model_verdict apply_world(const struct model_settings *set, struct model_state *s, struct model_move move)
{
    struct model_process *p = &s->process[move.who];
    model_verdict broken = NULL;
    switch (move.kind) {
    case MOVE_APPLY_READ:
        model_read(s, &p->read);
        break;
    case MOVE_APPLY_WRITE:
        return model_write(set, s, &p->write);
    case MOVE_APPLY_TWICE:
        use(s, MODEL_DUPLICATE);
        broken = model_write(set, s, &p->write);
        p->write.code = 409;
        return broken;
    case MOVE_ORPHAN:
        broken = model_write(set, s, &s->orphan[move.who]);
        memset(&s->orphan[move.who], 0, sizeof *s->orphan);
        return broken;
    case MOVE_WORK_ENDS:
        model_work_end(&p->work);
        break;
    case MOVE_FREEZE:
        use(s, MODEL_FREEZE);
        p->frozen = true;
        break;
    case MOVE_THAW:
        p->frozen = false;
        break;
    case MOVE_CUT:
        use(s, MODEL_CUT);
        p->cut = true;
        break;
    case MOVE_JOIN:
        p->cut = false;
        break;
    case MOVE_NAME:
        use(s, MODEL_NAME);
        promises_name(set, s, move.who, move.whom);
        break;
    case MOVE_PROMISE_LATE:
        use(s, MODEL_LATE);
        promises_make(set, s, move.who, move.whom);
        break;
    case MOVE_PROMISE:
        promises_make(set, s, move.who, move.whom);
        if (p->promise_ns[move.whom])
            promises_hear(set, s, move.who, move.whom);
        break;
    case MOVE_HEAR:
        promises_hear(set, s, move.who, move.whom);
        break;
    case MOVE_WITHDRAW:
    case MOVE_NOTE:
        use(s, move.kind == MOVE_NOTE ? MODEL_NOTE : MODEL_WITHDRAW);
        evidence_move(set, s, move.who, move.kind);
        break;
    case MOVE_LEARN:
        evidence_move(set, s, move.who, move.kind);
        break;
    case MOVE_CRASH:
        crash(s, p);
        break;
    case MOVE_RESTART:
        model_process_begin(set, s, move.who);
        break;
    case MOVE_TICK:
        pass_time(set, s);
        break;
    default:
        operate(set, s, move.kind);
        break;
    }
    return NULL;
}

static model_verdict check_exclusive(const struct model_settings *set, const struct model_state *s)
{
    int workers = 0;
    for (int i = 0; i < set->candidates; i++)
        workers += s->process[i].work.running + s->process[i].old.running;
    return workers > 1 ? "two workers run at once" : NULL;
}

/* An heir that receives the record now waits for the short lease in it. Without heirs, that lease has begun with the write. */
static model_verdict check_covered(const struct model_settings *set, const struct model_state *s)
{
    for (int i = 0; i < set->candidates; i++) {
        const struct model_process *p = &s->process[i];
        bool holds_lock = p->work.running && s->writer && s->writer == p->e.nonce;
        int64_t age_ns = !set->lengthen && !s->record.mark.heir[0] ? (s->tick - s->applied_tick) * MODEL_TICK_NS : 0;
        if (holds_lock && p->work.kill_ns - model_clock(set, s, i) + age_ns > s->writer_ms * NS_PER_MS)
            return "a worker may run for longer than the lease in its record";
    }
    return NULL;
}

/* Only another writer, or the end of the term, is a reason to give the work no time to stop. */
static model_verdict check_recognized(const struct model_state *s, const struct model_process *p)
{
    bool is_killed_at_once = p->alive && p->e.state == ELECTION_STOPPING && p->e.term.reason == ELECTION_REASON_LOST;
    bool only_it_has_written = !s->ever_altered && s->writer == p->e.nonce;
    return is_killed_at_once && only_it_has_written ? "a leader takes its own record for another one" : NULL;
}

/* Rule "renewed stop". */
static model_verdict check_stop(const struct model_process *p)
{
    const struct election *e = &p->e;
    if (!p->alive || !p->work.running || !p->work.stopping)
        return NULL;
    if (e->state == ELECTION_LEADER)
        return "a term goes on although its work was asked to stop";
    int64_t latest_ns = e->term.stop_at.boot_ns + e->settings.stop_renewal_ns + election_settings_slow_lease_ns(&e->settings);
    return p->work.kill_ns > latest_ns ? "hung work keeps the lock beyond the limit" : NULL;
}

model_verdict model_apply(const struct model_settings *set, struct model_state *s, struct model_move move, bool *ret_random)
{
    struct election_event event;
    model_verdict broken = NULL;
    uint64_t term = s->process[move.who].e.term.number;
    *ret_random = false;
    if ((move.kind == MOVE_RECEIVE_READ || move.kind == MOVE_RECEIVE_WRITE) && operator_is_present(set))
        show_answer(s, move);
    if (event_of(s, move, &event))
        *ret_random = model_step(set, s, move.who, &event, move.shortest);
    else
        broken = apply_world(set, s, move);
    if (set->outlive && s->process[move.who].e.term.number > term)
        promises_name(set, s, move.who, set->alone ? 1U << move.who : UINT32_MAX);
    if (!broken)
        broken = operator_check_waits(set, s);
    if (!broken)
        broken = evidence_check(set, s);
    if (!broken)
        broken = check_stop(&s->process[move.who]);
    if (!broken && (set->lengthen || set->stopping || set->unanswered))
        broken = check_covered(set, s);
    if (!broken && set->unanswered)
        broken = check_recognized(s, &s->process[move.who]);
    return broken ? broken : check_exclusive(set, s);
}
