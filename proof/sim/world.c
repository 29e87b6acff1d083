#include "sim/world.h"

#include <stdio.h>

#include "base/bug.h"

enum { EVENTS_MAX = 3000000 };

/* ---- events ---- */

static bool is_superseded(const struct world *w, const struct event *e)
{
    return e->timer && e->generation != w->process[e->who].timer_generation;
}

/* A superseded timer stays in the queue until it is due. Behind a lease of many hours, each renewal leaves one for each candidate. */
static void add(struct world *w, const struct event *e)
{
    struct event moved = *e;
    moved.at = e->at > w->now ? e->at : w->now;
    if (w->queue.count == QUEUE_MAX)
        queue_sweep(&w->queue, is_superseded, w);
    queue_push(&w->queue, &moved);
}

void world_at(struct world *w, int64_t at, void (*act)(struct world *w, const struct event *e), int who, uint32_t what, uint32_t generation)
{
    add(w, &(struct event){ .at = at, .act = act, .who = who, .what = what, .generation = generation });
}

void world_at_process(struct world *w, int64_t at, void (*act)(struct world *w, const struct event *e), int who, uint32_t what,
                      uint32_t generation)
{
    add(w, &(struct event){ .at = at, .act = act, .who = who, .what = what, .generation = generation, .awake = true });
}

void world_set_timer(struct world *w, int64_t at, void (*act)(struct world *w, const struct event *e), int who)
{
    uint32_t generation = ++w->process[who].timer_generation;
    if (at == LEASEHOLD_NEVER)
        return;
    /* At least 1 us later, so that true time advances even if the timer is due again and again. */
    at = at > w->now ? at : w->now + 1000;
    add(w, &(struct event){ .at = at, .act = act, .who = who, .generation = generation, .awake = true, .timer = true });
}

void world_post(struct world *w, int64_t at, void (*act)(struct world *w, const struct event *e), int who, uint32_t what,
                uint32_t generation)
{
    bool inbox = w->driver->inbox && w->process[who].elector == ELECTOR_OURS;
    (inbox ? world_at : world_at_process)(w, at, act, who, what, generation);
}

/* An event waits while its process is frozen. It also waits while a turn of its process has not returned: such a turn can run the events of
 * other processes before it continues (world_run_others()). The freeze may end early, so that the event is tried again each second, or each
 * millisecond. All waiting events are tried at the same instants, which keeps their order. */
static bool put_off(struct world *w, const struct event *e)
{
    const struct process *p = &w->process[e->awake ? e->who : 0];
    struct event later = *e;
    bool frozen = p->frozen_until > w->now;
    int64_t step = frozen ? SIM_S : SIM_MS;
    if (!e->awake || !p->alive || (!frozen && !p->dispatching))
        return false;
    later.at = (w->now / step + 1) * step;
    if (frozen && later.at > p->frozen_until)
        later.at = p->frozen_until;
    add(w, &later);
    return true;
}

/* Processes the next event, unless it is after `at`. Returns false if there is none to process. */
static bool step(struct world *w, int64_t at)
{
    struct event e;
    if (w->ended || w->failed || w->queue.count == 0 || w->queue.items[0].at > at)
        return false;
    queue_pop(&w->queue, &e);
    w->now = e.at;
    w->events++;
    if (!put_off(w, &e))
        e.act(w, &e);
    return true;
}

int world_play(struct world *w, int64_t at)
{
    for (uint64_t i = 0; step(w, at); i++)
        BUG_UNLESS(i < EVENTS_MAX);
    if (!w->failed && !w->ended && w->now < at)
        w->now = at;
    return w->failed ? -1 : 0;
}

void world_run_others(struct world *w, int who)
{
    const struct process *p = &w->process[who];
    w->nested++;
    while (p->frozen_until > w->now && step(w, p->frozen_until))
        continue;
    if (p->frozen_until > w->now && !w->ended && !w->failed)
        w->now = p->frozen_until;
    w->nested--;
}

leasehold_time world_clock(const struct world *w, int node)
{
    return clocks_read(&w->node[node].clocks, w->now);
}

int64_t world_server_wall_ns(const struct world *w)
{
    return SIM_FIRST_WALL + w->now + w->server_ahead_ns;
}

int64_t world_true_time(const struct world *w, int node, int64_t boot_ns)
{
    return clocks_when_boot(&w->node[node].clocks, 0, boot_ns);
}

int64_t world_unnoticed(struct world *w)
{
    return prng_span(&w->random, SIM_S, 60 * SIM_S);
}

bool world_chance(struct world *w, enum menu_item item, int64_t million)
{
    return w->menu.has[item] && !w->healing && prng_chance(&w->random, million) && menu_strikes(&w->menu);
}

/* ---- facts ---- */

static void mix(uint64_t *hash, uint64_t value)
{
    *hash = (*hash ^ value) * UINT64_C(0x100000001b3);
    *hash ^= *hash >> 29;
}

static int64_t wall_error_ns(const struct world *w, int who, int64_t at)
{
    const struct node *node = &w->node[w->process[who].node];
    if (w->setup.camel) /* the clocks differ by max-clock-skew at most, which excuses nothing */
        return 0;
    if (node->wall_moved_at && at <= node->wall_moved_at)
        return SIM_WALL_WAS_SET;
    return clocks_read(&node->clocks, at).wall_ns - (SIM_FIRST_WALL + at);
}

void world_report(struct world *w, int group, struct fact *f)
{
    struct group *g = &w->group[group];
    if (w->ended)
        return;
    f->at = w->now;
    if (f->kind == FACT_APPLIED)
        f->wall_error_ns = wall_error_ns(w, f->who, f->sent);
    mix(&w->hash, (uint64_t)f->at);
    mix(&w->hash, (uint64_t)group << 48 | (uint64_t)f->kind << 32 | (uint32_t)f->who);
    mix(&w->hash, f->version.resource_version);
    mix(&w->hash, f->term << 8 | f->flag);
    if (w->on_fact)
        w->on_fact(w, group, f);
    judge_fact(&g->judge, f);
    if (!g->judge.failed || w->failed)
        return;
    w->failed = true;
    snprintf(w->message, sizeof w->message, "%s%s%s%s", g->name[0] ? "group " : "", g->name, g->name[0] ? ": " : "", g->judge.message);
    if (w->on_fact)
        w->on_fact(w, group, &(struct fact){ .kind = FACT_KINDS, .at = w->now, .who = SIM_NOBODY, .note = w->message });
}

void world_report_pod(struct world *w, enum fact_kind kind, int who, int64_t span)
{
    if (w->menu.rollouts)
        world_report(w, 0, &(struct fact){ .kind = kind, .who = who, .sent = w->now + span });
}

void world_fault(struct world *w, int who, const char *note, bool ends)
{
    if (!ends)
        w->counts.faults++;
    if (!ends && who != SIM_NOBODY)
        world_report_pod(w, FACT_HINDERED, who, 0);
    if (w->on_fact && !w->ended)
        w->on_fact(w, -1, &(struct fact){ .kind = FACT_FAULT, .at = w->now, .who = who, .note = note, .flag = ends });
}

int world_leader(const struct world *w, int group)
{
    for (int i = 0; i < w->process_count; i++)
        if (w->group[group].judge.leads[i])
            return i;
    return SIM_NOBODY;
}

void world_note_duration(struct world *w, const struct record *record)
{
    /* If a record has no duration, candidates wait as long as for an elector of another project. */
    bool says_none = record->kind == RECORD_UNREADABLE || (record->kind != RECORD_ABSENT && record->duration_ms <= 0);
    int64_t wait = says_none ? w->setup.settings.foreign_lease_ns : record->duration_ms * SIM_MS;
    if (wait > w->longest_wait_ns)
        w->longest_wait_ns = wait;
}
