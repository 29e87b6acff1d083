/* The API server of --depth bytes, over the production store: requests and watches. */
#include "sim/bytes.h"

#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "sim/lock_store.h"
#include "fake/store/target.h"
#include "wire/object.h"

enum { REPEAT_CHANCE = 100000, SILENT_CHANCE = 20000 };

/* ---- watches ---- */

static void open_stream(struct world *w, struct transport_call *c)
{
    uint32_t parcel = parcel_new(w, c->who, c->slot);
    w->parcel[parcel].opens = true;
    c->open = true;
    parcel_post(w, parcel);
}

static void send_event(struct world *w, uint32_t slot, enum store_watch_kind kind, json_t *object)
{
    uint32_t parcel = parcel_new(w, w->call[slot].who, slot);
    struct parcel *p = &w->parcel[parcel];
    p->data = true;
    p->kind = kind;
    p->reply.lock.object = json_incref(object);
    parcel_post(w, parcel);
}

static void end_stream(struct world *w, uint32_t slot)
{
    uint32_t parcel = parcel_new(w, w->call[slot].who, slot);
    w->parcel[parcel].reply = (struct reply){ .outcome = TRANSPORT_BROKEN, .lock.code = 200 };
    parcel_post(w, parcel);
}

/* Takes ownership of the object. */
static void keep_event(struct transport_call *c, const struct store_watch_event *event)
{
    if (c->old_count == SIM_OLD_EVENTS) {
        json_decref(c->old[0].object);
        memmove(&c->old[0], &c->old[1], (SIM_OLD_EVENTS - 1) * sizeof *c->old);
        c->old_count--;
    }
    c->old[c->old_count++] = *event;
}

static void feed_watch(struct world *w, uint32_t slot, const struct store_watch_event *event)
{
    struct transport_call *c = &w->call[slot];
    send_event(w, slot, event->kind, event->object);
    if (c->old_count > 0 && world_chance(w, MENU_WATCH, REPEAT_CHANCE)) {
        const struct store_watch_event *old = &c->old[prng_index(&w->random, c->old_count)];
        world_fault(w, c->who, "is told old news by its watch", false);
        send_event(w, slot, old->kind, old->object);
    }
    if (world_chance(w, MENU_WATCH, SILENT_CHANCE)) {
        world_fault(w, c->who, "has a silent watch", false);
        c->silent = true;
    }
}

static void on_pump(struct world *w, const struct event *e)
{
    struct transport_call *c = &w->call[e->what];
    struct store_watch_event event;
    c->pumping = false;
    if (w->node[w->process[c->who].node].cut_down)
        c->silent = true; /* TCP keeps the order: after data that was not delivered, nothing more arrives */
    while (!c->done && store_watch_next(c->watch, &event) > 0) {
        if (!c->silent)
            feed_watch(w, e->what, &event);
        keep_event(c, &event);
    }
    call_drop(w, e->what);
}

static void on_replay(struct world *w, const struct event *)
{
    w->replayed++;
    for (uint32_t i = 0; i < w->call_count; i++) {
        const struct transport_call *c = &w->call[i];
        if (!c->used || c->done || !c->watch || c->silent || c->old_count == 0)
            continue;
        const struct store_watch_event *old = &c->old[w->replayed % c->old_count];
        send_event(w, i, old->kind, old->object);
    }
    bytes_replay(w, w->replay_ns);
}

void bytes_replay(struct world *w, int64_t every)
{
    w->replay_ns = every;
    world_at(w, w->now + every, on_replay, SIM_NOBODY, 0, 0);
}

void bytes_compact(struct world *w)
{
    store_compact(w->store);
    bytes_wake_watches(w); /* a watch that lags behind gets 410 */
}

void bytes_break_watches(struct world *w, int who, int64_t unnoticed)
{
    for (uint32_t i = 0; i < w->call_count; i++) {
        struct transport_call *c = &w->call[i];
        if (!c->used || c->done || !c->watch || c->who != who)
            continue;
        if (unnoticed == 0 && !c->silent)
            end_stream(w, i);
        c->silent = true;
    }
}

void bytes_wake_watches(struct world *w)
{
    for (uint32_t i = 0; i < w->call_count; i++) {
        struct transport_call *c = &w->call[i];
        if (!c->used || c->done || !c->watch || c->pumping)
            continue;
        c->pumping = true;
        call_hold(w, i);
        world_at(w, w->now, on_pump, SIM_NOBODY, i, 0);
    }
}

/* ---- requests ---- */

/* Returns false when the stream is open, and there is nothing to answer. */
static bool serve_watch(struct world *w, struct transport_call *c, const struct store_request *r, struct store_answer *ret)
{
    struct store_watch_options options = { .resource = r->resource,
                                           .namespace_ = r->namespace_,
                                           .label_selector = r->label_selector,
                                           .field_selector = r->field_selector,
                                           .resource_version = r->resource_version };
    if (c->done || !w->process[c->who].alive || w->node[w->process[c->who].node].cut_down)
        return false;
    if (store_watch_open(w->store, &options, &c->watch, ret) < 0)
        return true;
    open_stream(w, c);
    bytes_wake_watches(w);
    return false;
}

bool bytes_serve(struct world *w, struct transport_call *c, struct reply *ret)
{
    struct target target;
    struct store_request request = { .body = c->body };
    struct store_answer answer = {};
    BUG_UNLESS(target_parse(c->path, &target) == 0 && target_request(&target, &request) == 0);
    bool answers = !c->stream || serve_watch(w, c, &request, &answer);
    if (!c->stream) {
        request.manager = w->process[c->who].elector == ELECTOR_OURS ? "leasehold" : "elector";
        request.verb = request.name ? STORE_GET : STORE_LIST;
        if (c->write) {
            request.verb = strcmp(c->method, "POST") == 0 ? STORE_CREATE : STORE_UPDATE;
            bytes_apply(w, c, &request, &answer);
        } else {
            store_handle(w->store, &request, world_server_wall_ns(w) / 1000, &answer);
        }
        if (answer.changed)
            bytes_wake_watches(w);
    }
    ret->date_ns = world_server_wall_ns(w);
    ret->written_ns = w->written_ns;
    ret->lock.code = answer.code;
    ret->lock.object = answer.body;
    target_clear(&target);
    return answers;
}
