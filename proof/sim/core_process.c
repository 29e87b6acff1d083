/* A process with --depth core or store. It calls one election as the service does: wait, receive, read the clock, step, order the work,
 * send. It can freeze between any two of these. */
#define ELECTION_INTERNALS
#include "sim/core.h"

#include <string.h>

#include "base/bug.h"

enum { FREEZE_POINT_CHANCE = 1500, SWAP_CHANCE = 250000, SLOW_SAMPLE_CHANCE = 50000 };

static void open_lock(struct world *w)
{
    BUG_UNLESS(lock_open(&w->lock, w->setup.depth == DEPTH_STORE, w->seed) == 0);
    w->lock.authors = w->menu.authors && !w->setup.configmap;
}

static void close_lock(struct world *w)
{
    for (int i = 0; i < w->history_count; i++)
        lock_object_drop(w->history[i].object);
    lock_close(&w->lock);
}

static bool deadline_reached(const struct world *w, const struct process *p)
{
    int64_t deadline = election_deadline(&p->candidate.e);
    return deadline != LEASEHOLD_NEVER && world_clock(w, p->node).boot_ns >= deadline;
}

/* ---- is_leading in other threads ---- */

static void on_sample(struct world *w, const struct event *e)
{
    struct process *p = &w->process[e->who];
    struct published loaded = w->parcel[e->what].loaded, *public = &p->candidate.published;
    int64_t asked_at = w->parcel[e->what].asked_at;
    parcel_free(w, e->what);
    if (!p->alive || w->node[p->node].clocks.suspended)
        return;
    leasehold_time now = world_clock(w, p->node);
    bool leading = !loaded.ended && !time_reached_by_any(now, loaded.stop_at);
    if (!leading && !loaded.ended) {
        if (public->term != loaded.term || public->stop_at.boot_ns != loaded.stop_at.boot_ns || public->ended) {
            loaded.term = public->term;
            leading = !public->ended && !time_reached_by_any(now, public->stop_at);
        }
        public->ended = public->ended || !leading; /* by safety rule "one snapshot" it never turns true again */
    }
    world_report(w, 0, &(struct fact){ .kind = FACT_SAMPLE, .who = e->who, .sent = asked_at, .term = loaded.term, .flag = leading });
}

/* It loads the deadline first and then, after `pause`, reads the clock. */
static void sample(struct world *w, int who, int64_t pause)
{
    const struct process *p = &w->process[who];
    if (p->candidate.published.term == 0)
        return;
    if (pause == 0 && w->menu.has[MENU_FREEZE] && prng_chance(&w->random, SLOW_SAMPLE_CHANCE))
        pause = prng_span(&w->random, SIM_MS, 20 * SIM_S);
    uint32_t slot = parcel_new(w, who, NO_SLOT);
    w->parcel[slot].loaded = p->candidate.published;
    w->parcel[slot].asked_at = w->now;
    world_at(w, w->now + pause, on_sample, who, slot, 0);
}

/* ---- receive ---- */

/* Takes the next parcel out of the inbox. After a late wake-up a process may handle timeouts or the socket first. */
static uint32_t take(struct world *w, struct candidate *c)
{
    int at = 0;
    if (c->inbox_count > 1 && prng_chance(&w->random, SWAP_CHANCE)) {
        bool both_watch = w->parcel[c->inbox[0]].call == NO_SLOT && w->parcel[c->inbox[1]].call == NO_SLOT;
        at = both_watch ? 0 : 1;
    }
    uint32_t slot = c->inbox[at];
    c->inbox_count--;
    memmove(&c->inbox[at], &c->inbox[at + 1], (size_t)(c->inbox_count - at) * sizeof *c->inbox);
    return slot;
}

/* Converts a parcel into an event. Returns false for an answer after the time limit, or for a time limit after the answer. */
static bool open_parcel(struct world *w, struct parcel *parcel)
{
    if (parcel->call == NO_SLOT)
        return true;
    struct transport_call *call = &w->call[parcel->call];
    if (call->done)
        return false;
    call->done = true;
    network_event(call->write, &parcel->reply, &parcel->event);
    return true;
}

static void report_received(struct world *w, int who, const struct parcel *parcel)
{
    const struct election_event *event = &parcel->event;
    /* In a shared object the other write may belong to another group, and says nothing about this record. */
    if (event->kind == ELECTION_WRITE_CONFLICT && !w->setup.configmap)
        world_report(w, 0, &(struct fact){ .kind = FACT_CONFLICT, .who = who });
    if (event->kind != ELECTION_READ && event->kind != ELECTION_WATCHED && event->kind != ELECTION_WRITTEN)
        return;
    int64_t asked_at = event->kind == ELECTION_READ ? w->call[parcel->call].decided_at[0] : w->now;
    world_report(w, 0,
                 &(struct fact){ .kind = FACT_RECEIVED, .who = who, .sent = asked_at, .after = &event->record, .version = event->version });
    if (event->kind != ELECTION_WRITTEN)
        return;
    const struct election_write *write = &w->call[parcel->call].election_write;
    world_report(w, 0,
                 &(struct fact){ .kind = FACT_ANSWERED,
                                 .who = who,
                                 .write = write->kind,
                                 .purpose = write->purpose,
                                 .base = write->base,
                                 .version = event->version,
                                 .after = &event->record });
}

static void keep_object(struct process *p, const struct parcel *parcel)
{
    if (!parcel->reply.lock.object || !record_version_equal(&parcel->event.version, &p->candidate.e.observed.version))
        return;
    lock_object_drop(p->object);
    p->object = lock_object_hold(parcel->reply.lock.object);
}

/* Returns whether the election has made a step. */
static bool receive(struct world *w, int who)
{
    struct process *p = &w->process[who];
    struct candidate *c = &p->candidate;
    struct election_event clock = { .kind = ELECTION_CLOCK };
    uint32_t slot = c->inbox_count > 0 ? take(w, c) : NO_SLOT;
    if (slot == NO_SLOT && !deadline_reached(w, p))
        return false;
    if (slot != NO_SLOT && !open_parcel(w, &w->parcel[slot])) {
        parcel_free(w, slot);
        return false;
    }
    const struct election_event *event = slot == NO_SLOT ? &clock : &w->parcel[slot].event;
    leasehold_time reading = world_clock(w, p->node);
    c->decided_at = w->now;
    c->overdue = !c->published.ended && time_reached_by_any(reading, c->published.stop_at);
    if (slot != NO_SLOT)
        report_received(w, who, &w->parcel[slot]);
    election_step(&c->e, reading, event, &c->update);
    BUG_UNLESS(!election_check(&c->e, reading));
    core_withdrawals_step(w, who);
    if (c->update.promised)
        core_heirs_promise(w, who, event);
    if (slot != NO_SLOT) {
        keep_object(p, &w->parcel[slot]);
        parcel_free(w, slot);
    }
    return true;
}

/* ---- order the work ---- */

static void publish_extension(struct world *w, int who, const struct work_order *order)
{
    struct candidate *c = &w->process[who].candidate;
    if (c->published.term == order->term && c->published.ended && c->e.state == ELECTION_LEADER) {
        core_post(w, who, &(struct election_event){ .kind = ELECTION_EXTEND_REFUSED, .term = order->term }, NULL, 0, 0);
        return;
    }
    c->published.stop_at = order->stop_at;
    work_extend(w, who, 0, order);
}

static void order_work(struct world *w, int who)
{
    struct process *p = &w->process[who];
    struct candidate *c = &p->candidate;
    const struct election_update *u = &c->update;
    struct work_order order = { .term = u->term,
                                .token = u->token,
                                .stop_at = u->stop_at,
                                .kill_at = u->kill_at.boot_ns,
                                .kill = u->must_kill,
                                .asked_for = u->reason == ELECTION_REASON_RESIGNED || u->reason == ELECTION_REASON_CLOSED };
    struct fact f = { .who = who,
                      .term = u->term,
                      .token = u->token,
                      .reason = u->reason,
                      .decided = c->decided_at,
                      .version = { .resource_version = w->lock.revision } };
    order.pause = w->menu.has[MENU_PAUSE] && who % 2 == 0 && !p->settings.shared_object && u->reason == ELECTION_REASON_RENEW_DEADLINE;
    if (u->stop_work) {
        f.kind = FACT_STOP;
        f.flag = u->must_kill;
        world_report(w, 0, &f);
        c->published.ended = true;
        work_stop(w, who, 0, &order);
    }
    if (u->stopped_leading) {
        f.kind = FACT_STOPPED;
        world_report(w, 0, &f);
    }
    /* If the deadline passed while the process was frozen, there is nothing to check. */
    if ((u->started_leading || u->resumed || u->extended) && world_clock(w, p->node).boot_ns < order.kill_at)
        f.sent = clocks_when_boot(&w->node[p->node].clocks, w->now, order.kill_at);
    if (u->started_leading) {
        f.kind = FACT_STARTED;
        world_report(w, 0, &f);
        c->published = (struct published){ .term = u->term, .stop_at = u->stop_at };
        work_start(w, who, 0, &order);
    }
    if (u->resumed) {
        f.kind = FACT_RESUMED;
        world_report(w, 0, &f);
        c->published = (struct published){ .term = u->term, .stop_at = u->stop_at };
        work_resume(w, who, 0, &order);
    }
    if (u->extended) {
        f.kind = FACT_EXTENDED;
        f.flag = c->overdue && c->published.term == u->term && !u->started_leading && u->stop_at.boot_ns > c->published.stop_at.boot_ns;
        world_report(w, 0, &f);
        publish_extension(w, who, &order);
    }
}

/* ---- send ---- */

static uint32_t ask(struct world *w, int who, const struct election_write *write, int64_t limit_ns, bool knows_marks)
{
    const struct process *p = &w->process[who];
    uint32_t slot = network_call(w, who, write != NULL);
    struct transport_call *call = &w->call[slot];
    call->decided_at[0] = p->elector == ELECTOR_OURS ? p->candidate.decided_at : w->now;
    call->knows_marks = knows_marks;
    if (write)
        call->election_write = *write;
    if (write && write->kind == ELECTION_WRITE_REPLACE)
        call->object = lock_object_hold(p->object);
    world_report(
        w, 0,
        &(struct fact){ .kind = FACT_SENT, .who = who, .write = write ? write->kind : ELECTION_WRITE_NONE, .sent = call->decided_at[0] });
    network_send(w, slot, limit_ns);
    return slot;
}

static void foreign_request(struct world *w, int who, const struct election_write *write)
{
    ask(w, who, write, FOREIGN_LIMIT_NS, false);
}

/* The process gives up the write that is under way. If the request was sent, it may still reach the server. */
static void give_up_write(struct world *w, int who)
{
    struct candidate *c = &w->process[who].candidate;
    const struct transport_call *call = &w->call[c->write_slot];
    if (!call->used || call->who != who || !call->write || call->done)
        return;
    BUG_UNLESS(c->inbox_count < SIM_INBOX_MAX);
    uint32_t parcel = parcel_new(w, who, c->write_slot);
    w->parcel[parcel].reply.outcome = TRANSPORT_TIMED_OUT;
    c->inbox[c->inbox_count++] = parcel;
}

static void finish(struct world *w, int who)
{
    struct process *p = &w->process[who];
    struct candidate *c = &p->candidate;
    if (c->update.give_up_write)
        give_up_write(w, who);
    if (c->update.read)
        ask(w, who, NULL, c->update.read_limit_ns, true);
    if (c->update.write.kind != ELECTION_WRITE_NONE)
        c->write_slot = ask(w, who, &c->update.write, c->update.write.limit_ns, true);
    /* This process has no other group in the object. So the group gets its turn as soon as no write is under way. */
    c->wants_turn = c->wants_turn || c->update.wants_turn;
    if (c->wants_turn && !c->e.requests.writing && !c->update.closed) {
        struct election_event turn = { .kind = ELECTION_WRITE_ALLOWED, .slack_ns = p->settings.renew_interval_ns / 4 };
        c->wants_turn = false;
        core_post(w, who, &turn, NULL, prng_range(&w->random, 0, SIM_MS), 0);
    }
    if (c->update.closed)
        process_closed(w, who);
}

/* ---- turns ---- */

static void go_on(struct world *w, int who);

static void on_resume(struct world *w, const struct event *e)
{
    w->process[e->who].candidate.resumes = false;
    go_on(w, e->who);
}

static bool held_up(struct world *w, int who)
{
    struct process *p = &w->process[who];
    if (p->frozen_until <= w->now)
        return false;
    if (!p->candidate.resumes)
        world_at_process(w, w->now, on_resume, who, 0, 0);
    p->candidate.resumes = true;
    return true;
}

static void on_timer(struct world *w, const struct event *e)
{
    const struct process *p = &w->process[e->who];
    if (!p->alive || e->generation != p->timer_generation)
        return;
    process_count_spins(w, e->who);
    if (p->candidate.stage == STAGE_IDLE)
        go_on(w, e->who);
}

static void arm(struct world *w, int who)
{
    struct process *p = &w->process[who];
    int64_t at = clocks_when_boot(&w->node[p->node].clocks, w->now, election_deadline(&p->candidate.e));
    world_set_timer(w, at, on_timer, who);
}

/* Enters the next stage, perhaps with a freeze before it. */
static void move_on(struct world *w, int who, enum stage next)
{
    static const char *const notes[] = { "", "is frozen before it receives", "is frozen before it acts", "is frozen before it sends" };
    w->process[who].candidate.stage = next;
    if (!world_chance(w, MENU_FREEZE, FREEZE_POINT_CHANCE))
        return;
    world_fault(w, who, notes[next], false);
    process_freeze(w, who, prng_span(&w->random, SIM_MS, 40 * SIM_S));
}

/* Continues from the present stage until there is nothing to do or the process freezes. */
static void go_on(struct world *w, int who)
{
    struct process *p = &w->process[who];
    struct candidate *c = &p->candidate;
    while (p->alive && !held_up(w, who)) {
        switch (c->stage) {
        case STAGE_IDLE:
            if (c->inbox_count == 0 && !deadline_reached(w, p)) {
                arm(w, who);
                return;
            }
            c->turn_reading = world_clock(w, p->node);
            move_on(w, who, STAGE_RECEIVE);
            break;
        case STAGE_RECEIVE:
            if (receive(w, who))
                move_on(w, who, STAGE_ORDER);
            else
                c->stage = STAGE_IDLE;
            break;
        case STAGE_ORDER:
            order_work(w, who);
            move_on(w, who, STAGE_SEND);
            break;
        case STAGE_SEND:
            c->stage = STAGE_IDLE;
            finish(w, who);
            if (c->inbox_count == 0) {
                if (p->alive)
                    arm(w, who);
                return;
            }
            move_on(w, who, STAGE_RECEIVE); /* one turn handles all events that have arrived meanwhile */
            break;
        }
    }
}

static void put(struct world *w, int who, uint32_t slot)
{
    struct candidate *c = &w->process[who].candidate;
    enum election_event_kind kind = w->parcel[slot].event.kind;
    bool hint = w->parcel[slot].call == NO_SLOT && (kind == ELECTION_WATCHED || kind == ELECTION_WATCHED_GONE);
    BUG_UNLESS(c->inbox_count < SIM_INBOX_MAX);
    if (kind >= ELECTION_HEIRS && c->inbox_count >= SIM_INBOX_MAX / 2) { /* the buffer for messages of other candidates is full */
        parcel_free(w, slot);
        return;
    }
    if (hint && c->inbox_count >= SIM_INBOX_MAX / 2) {
        core_watch_break(w, who, 0); /* the server closes the watch of a client that reads too slowly */
        parcel_free(w, slot);
        return;
    }
    c->inbox[c->inbox_count++] = slot;
    if (c->stage == STAGE_IDLE)
        go_on(w, who);
}

static void arrive(struct world *w, uint32_t slot)
{
    struct parcel *parcel = &w->parcel[slot];
    int who = parcel->who;
    if (w->process[who].alive && w->process[who].elector == ELECTOR_OURS) {
        put(w, who, slot);
        return;
    }
    if (w->process[who].alive && open_parcel(w, parcel)) {
        report_received(w, who, parcel);
        foreign_on_event(w, who, &parcel->event, parcel->reply.lock.object);
    }
    parcel_free(w, slot);
}

/* ---- its life ---- */

static void begin(struct world *w, int who)
{
    struct process *p = &w->process[who];
    uint64_t nonce = prng_next(&w->random);
    p->settings.author = w->lock.authors ? LOCK_BY_LEASEHOLD : 0;
    election_init(&p->candidate.e, &p->settings, ELECTION_ROLE_CANDIDATE, p->name, nonce ? nonce : 1, prng_next(&w->random));
    uint64_t predecessors[ELECTION_PREDECESSORS_MAX];
    process_take_local_lock(w, who, predecessors);
    election_inherit(&p->candidate.e, predecessors, ELECTION_PREDECESSORS_MAX);
    process_joined(w, who, 0, &p->candidate.e);
    core_post(w, who, &(struct election_event){ .kind = ELECTION_BEGIN }, NULL, 0, 0);
    core_watch_want(w, who, prng_range(&w->random, 0, 20 * SIM_MS));
    core_heirs_begin(w, who);
}

static void gone(struct world *w, int who)
{
    struct candidate *c = &w->process[who].candidate;
    while (c->inbox_count > 0)
        parcel_free(w, c->inbox[--c->inbox_count]);
}

static void resign(struct world *w, int who, int, bool close, int64_t hold_off)
{
    core_post(w, who, &(struct election_event){ .kind = close ? ELECTION_CLOSE : ELECTION_RESIGN, .hold_off_ns = hold_off }, NULL, 0, 0);
}

static void work_stopped(struct world *w, int who, int, uint64_t term)
{
    core_post(w, who, &(struct election_event){ .kind = ELECTION_WORK_STOPPED, .term = term }, NULL, 0, 0);
}

static void work_paused(struct world *w, int who, int, uint64_t term)
{
    core_post(w, who, &(struct election_event){ .kind = ELECTION_WORK_PAUSED, .term = term }, NULL, 0, 0);
}

static void heal(struct world *w)
{
    if (w->menu.outlive && !w->menu.without_key_file && w->lock.record.kind == RECORD_ABSENT)
        core_operate(w, LOCK_RECREATE, 0, "");
    core_watch_heal(w);
}

const struct driver driver_core = { .open = open_lock,
                                    .close = close_lock,
                                    .begin = begin,
                                    .gone = gone,
                                    .resign = resign,
                                    .work_stopped = work_stopped,
                                    .work_paused = work_paused,
                                    .sample = sample,
                                    .foreign_request = foreign_request,
                                    .serve = core_serve,
                                    .arrive = arrive,
                                    .operate = core_operate,
                                    .break_watches = core_watch_break,
                                    .heal = heal,
                                    .inbox = true };
