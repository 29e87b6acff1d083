/* The watches of --depth core and --depth store. Each process has one watch on the lock. It can be late or silent, repeat events, or go
 * back. */
#include "sim/core.h"

enum { REPEAT_CHANCE = 100000, DROP_CHANCE = 30000 };

static struct core_watch *watch_of(struct world *w, int who)
{
    return &w->process[who].candidate.watch;
}

static void on_event(struct world *w, const struct event *e)
{
    /* Events of an abandoned watch are dropped. */
    if (e->generation != 0 && e->generation != watch_of(w, e->who)->generation + 1)
        parcel_free(w, e->what);
    else
        w->driver->arrive(w, e->what);
}

void core_post(struct world *w, int who, const struct election_event *event, void *object, int64_t delay, uint32_t generation)
{
    uint32_t slot = parcel_new(w, who, NO_SLOT);
    w->parcel[slot].event = *event;
    w->parcel[slot].reply.lock.object = lock_object_hold(object);
    world_at(w, w->now + delay, on_event, who, slot, generation);
}

static void on_open(struct world *w, const struct event *e);

void core_watch_want(struct world *w, int who, int64_t delay)
{
    struct core_watch *watch = watch_of(w, who);
    if (watch->opening || !w->process[who].alive)
        return;
    watch->opening = true;
    world_at(w, w->now + delay, on_open, who, 0, watch->generation);
}

/* ---- loss ---- */

/* The process notices that its watch is dead. */
static void on_loss(struct world *w, const struct event *e)
{
    struct core_watch *watch = watch_of(w, e->who);
    if (!w->process[e->who].alive || !watch->up || e->generation != watch->generation)
        return;
    *watch = (struct core_watch){ .generation = watch->generation + 1 };
    core_post(w, e->who, &(struct election_event){ .kind = ELECTION_WATCH_DOWN }, NULL, 0, 0);
    core_watch_want(w, e->who, prng_range(&w->random, 0, 2 * SIM_S));
}

void core_watch_break(struct world *w, int who, int64_t unnoticed)
{
    struct core_watch *watch = watch_of(w, who);
    if (!watch->up || (unnoticed > 0 && watch->silent))
        return;
    watch->silent = true;
    world_at(w, w->now + (unnoticed > 0 ? unnoticed : 1000), on_loss, who, 0, watch->generation);
}

/* Each process notices a half-open watch soon. */
void core_watch_heal(struct world *w)
{
    for (int i = 0; i < w->process_count; i++) {
        const struct core_watch *watch = watch_of(w, i);
        if (w->process[i].alive && watch->silent)
            world_at(w, w->now + prng_span(&w->random, SIM_MS, 5 * SIM_S), on_loss, i, 0, watch->generation);
    }
}

/* ---- events ---- */

static void deliver(struct world *w, int who, const struct election_event *event, void *object)
{
    struct core_watch *watch = watch_of(w, who);
    int node = w->process[who].node;
    if (w->node[node].cut_down)
        core_watch_break(w, who, world_unnoticed(w)); /* TCP keeps the order: after data that was not delivered, nothing more arrives */
    if (watch->silent)
        return;
    int64_t at = w->now + network_delay(w, node);
    if (w->menu.has[MENU_WATCH] && !w->healing && prng_chance(&w->random, REPEAT_CHANCE)) {
        at += prng_span(&w->random, SIM_MS, 5 * SIM_S);
        world_report_pod(w, FACT_HINDERED, who, 0);
    }
    if (at < watch->last_arrival)
        at = watch->last_arrival; /* one connection keeps the order */
    watch->last_arrival = at;
    core_post(w, who, event, object, at - w->now, watch->generation + 1);
}

static void deliver_shown(struct world *w, int who, const struct lock_answer *lock)
{
    struct election_event event = { .kind = lock->version.resource_version ? ELECTION_WATCHED : ELECTION_WATCHED_GONE,
                                    .record = lock->record,
                                    .version = lock->version };
    deliver(w, who, &event, lock->object);
}

static void on_open(struct world *w, const struct event *e)
{
    const struct process *p = &w->process[e->who];
    const struct node *node = &w->node[p->node];
    struct core_watch *watch = watch_of(w, e->who);
    if (!p->alive || e->generation != watch->generation)
        return;
    watch->opening = false;
    if ((w->mode != SERVER_UP && w->mode != SERVER_SLOW) || node->cut_up || node->cut_down || p->frozen_until > w->now) {
        core_watch_want(w, e->who, prng_range(&w->random, 200 * SIM_MS, 2 * SIM_S));
        return;
    }
    *watch = (struct core_watch){ .up = true, .generation = watch->generation + 1 };
    deliver(w, e->who, &(struct election_event){ .kind = ELECTION_WATCH_UP }, NULL);
    /* Sends the present state first, or by chance a slightly older one, as from the server's cache. */
    int back = w->menu.has[MENU_WATCH] && prng_chance(&w->random, REPEAT_CHANCE) ? prng_index(&w->random, 3) : 0;
    int at = w->history_count - 1 - back;
    if (w->existed && at >= 0 && w->history[at].version.resource_version)
        deliver_shown(w, e->who, &w->history[at]);

    /* A server never skips the newer states. Only --rollouts bounds the gap that this would cause, so other runs keep the harder case. */
    for (at++; w->menu.rollouts && at > 0 && at < w->history_count; at++)
        deliver_shown(w, e->who, &w->history[at]);
}

void core_watch_broadcast(struct world *w)
{
    struct lock_answer newest = w->history[w->history_count - 1];
    if (w->existed)
        newest.version.previous = w->history[w->history_count - 2].version.resource_version;
    bool exists = newest.version.resource_version != 0;
    for (int who = 0; who < w->process_count; who++) {
        if (!w->process[who].alive || !watch_of(w, who)->up || (!exists && !w->existed))
            continue;
        if (exists)
            deliver_shown(w, who, &newest);
        else
            deliver(w, who, &(struct election_event){ .kind = ELECTION_WATCHED_GONE }, NULL);
        if (world_chance(w, MENU_WATCH, REPEAT_CHANCE)) {
            const struct lock_answer *old = &w->history[prng_index(&w->random, w->history_count)];
            world_fault(w, who, "is told old news by its watch", false);
            deliver_shown(w, who, old);
        }
        if (world_chance(w, MENU_WATCH, DROP_CHANCE)) {
            world_fault(w, who, "has a silent watch", false);
            core_watch_break(w, who, world_unnoticed(w));
        }
    }
}
