/* The transport of the services: sends their requests, opens their watches and reads the clock, perhaps with a freeze. Answers go to
 * bytes_process.c. */
#define ELECTION_INTERNALS
#include "sim/bytes.h"

#include <string.h>

#include "base/bug.h"
#include "service/group.h"
#include "wire/object.h"

enum { FREEZE_CHANCE = 1500, SLEEP_CHANCE = 700, NESTED_MAX = 4 };

/* Notes the groups that take part in a write, and when each of them decided on it. */
static void note_writers(const struct world *w, struct transport_call *c)
{
    const struct process *p = &w->process[c->who];
    for (int g = 0; g < w->setup.groups; g++) {
        const leasehold_group *handle = p->candidacy[g].handle;
        if (!handle || !handle->lock || !handle->pending[PENDING_WRITE] || !bytes_concerns(w, g, c->body))
            continue;
        const struct election *e = &handle->election;
        c->part[g] = e->requests.writing;
        c->decided_at[g] = world_true_time(w, p->node, e->writes.unanswered[e->requests.writing_slot].sent.boot_ns);
    }
}

/* Notes the groups that asked for a read. A watch counts for the first group whose lock it names. */
static void note_readers(const struct world *w, struct transport_call *c)
{
    for (int g = 0; g < w->setup.groups; g++) {
        const leasehold_group *handle = w->process[c->who].candidacy[g].handle;
        c->part[g] = handle && (c->stream || handle->pending[PENDING_READ]) && strstr(c->path, bytes_lock_name(w, g));
        c->decided_at[g] = w->now;
        if (c->stream && c->part[g])
            return;
    }
}

static void report_sent(struct world *w, const struct transport_call *c)
{
    struct fact fact = { .kind = FACT_SENT, .who = c->who };
    if (c->write)
        fact.write = strcmp(c->method, "POST") == 0 ? ELECTION_WRITE_CREATE : ELECTION_WRITE_REPLACE;
    for (int g = 0; g < w->setup.groups; g++) {
        fact.sent = c->decided_at[g];
        if (c->part[g])
            world_report(w, g, &fact);
    }
}

static int start(void *transport, const struct transport_request *request, const struct transport_handler *handler, void *user,
                 struct transport_call **ret_call)
{
    struct process *p = transport;
    struct world *w = p->world;
    uint32_t slot = network_call(w, (int)(p - w->process), request->body != NULL);
    struct transport_call *c = &w->call[slot];
    c->handler = handler;
    c->user = user;
    c->stream = request->stream;
    c->protobuf = request->protobuf;
    c->aside = !request->stream && request->priority != TRANSPORT_PRIORITY_LOCK;
    c->idle_ns = request->idle_ns;
    c->method = strdup(request->method);
    c->path = strdup(request->path);
    BUG_UNLESS(c->method && c->path);
    if (c->write) {
        BUG_UNLESS(object_parse(request->body, request->body_size, &c->body) == 0);
        if (request->priority == TRANSPORT_PRIORITY_LOCK) /* others change no record, such as a request to hand over */
            note_writers(w, c);
    } else {
        note_readers(w, c);
    }
    report_sent(w, c);
    network_send(w, slot, request->limit_ns);
    *ret_call = c;
    return 0;
}

static void cancel(void *, struct transport_call *call)
{
    call->done = true;
}

static leasehold_time now(void *transport)
{
    struct process *p = transport;
    struct world *w = p->world;
    /* A freeze can come before or after the reading. */
    bool before = prng_chance(&w->random, 500000);
    bool within = p->dispatching && w->nested < NESTED_MAX && !w->ended;
    bool frozen = within && world_chance(w, MENU_FREEZE, FREEZE_CHANCE);
    bool asleep = within && !frozen && world_chance(w, MENU_SUSPEND, SLEEP_CHANCE);
    int who = (int)(p - w->process);
    leasehold_time reading = world_clock(w, p->node);
    if (!frozen && !asleep)
        return reading;
    int64_t span = prng_span(&w->random, SIM_MS, 40 * SIM_S);
    if (frozen) {
        world_fault(w, who, before ? "is frozen before it reads the clock" : "is frozen after it read the clock", false);
        process_freeze(w, who, span);
    } else {
        world_fault(w, who, before ? "has its machine asleep before it reads the clock" : "has its machine asleep after it read the clock",
                    false);
        fault_suspend(w, p->node, span);
    }
    world_run_others(w, who);
    return before ? world_clock(w, p->node) : reading;
}

const struct transport_operations bytes_transport = { start, cancel, now };
