/* One of our processes with --depth bytes: a service on the simulated transport, its groups and its events. */
#include "sim/bytes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "service/group.h"
#include "service/features/heirs.h"
#include "service/features/heirs_report.h"
#include "service/lock_watch.h"
#include "settings/options.h"
#include "sim/lock_store.h"
#include "wire/object.h"
#include "wire/protobuf.h"

enum { CONFLICT = 409, MESSAGE_LOSS_CHANCE = 50000 };

/* ---- the host of a service ---- */

static leasehold_time read_clock(void *data)
{
    const struct process *p = data;
    return world_clock(p->world, p->node);
}

static void wake(void *data)
{
    struct process *p = data;
    p->woken = true;
}

static void waiting(void *, bool some)
{
    (void)some; /* events are read after each turn */
}

static uint64_t draw_random(void *data)
{
    struct process *p = data;
    uint64_t number = prng_next(&p->world->random);
    return number ? number : 1;
}

static void set(leasehold_options *o, const char *name, const char *value)
{
    BUG_UNLESS(leasehold_options_set(o, name, value) == 0);
}

static void set_duration(leasehold_options *o, const char *name, int64_t ns)
{
    char text[32];
    snprintf(text, sizeof text, "%lldms", (long long)(ns / SIM_MS));
    set(o, name, text);
}

static leasehold_options *options_of(const struct world *w, const struct process *p)
{
    leasehold_options *o = leasehold_options_new();
    BUG_UNLESS(o);
    set(o, "lock", w->setup.configmap ? "configmap" : "lease");
    set(o, "identity", p->name);
    set_duration(o, "lease-duration", p->settings.lease_duration_ns);
    set_duration(o, "renew-deadline", p->settings.renew_deadline_ns);
    set_duration(o, "retry-period", p->settings.retry_period_ns);
    set_duration(o, "max-clock-skew", SIM_SKEW);
    set_duration(o, "foreign-lease", p->settings.foreign_lease_ns);
    set(o, "extended-events", "yes");
    char priority[16];
    snprintf(priority, sizeof priority, "%d", (int)p->settings.priority);
    set(o, "priority", priority);
    set(o, "balance", w->menu.policy == MENU_SLOTS ? "one" : "no");
    o->traits.pod = p->pod_uid;
    if (p->settings.outlive_ns) {
        set_duration(o, "outlive", p->settings.outlive_ns);
        if (!w->menu.without_key_file)
            set(o, "outlive-key-file", "key"); /* only the real host reads it */
    }
    return o;
}

/* ---- its events ---- */

static struct fact fact_of(const struct world *w, int who, const struct leasehold_event *e)
{
    const struct process *p = &w->process[who];
    struct fact fact = { .who = who,
                         .term = e->term,
                         .token = strtoull(e->token, NULL, 10),
                         .reason = (enum election_reason)e->reason,
                         .decided = world_true_time(w, p->node, e->boot_ns),
                         .version = { .resource_version = store_version(w->store) } };
    /* If the deadline passed while the process was frozen, there is nothing to check. */
    if (world_clock(w, p->node).boot_ns < e->stop_by_ns)
        fact.sent = world_true_time(w, p->node, e->stop_by_ns);
    return fact;
}

static void handle_event(struct world *w, int who, int g, const struct leasehold_event *e)
{
    struct process *p = &w->process[who];
    struct candidacy *s = &p->candidacy[g];
    struct fact fact = fact_of(w, who, e);
    struct work_order order = { .term = e->term,
                                .token = fact.token,
                                .stop_at = { e->leading_until_ns, LEASEHOLD_NEVER, 0 },
                                .kill_at = e->stop_by_ns,
                                .kill = e->must_kill,
                                .asked_for = e->reason == LEASEHOLD_REASON_RESIGNED || e->reason == LEASEHOLD_REASON_CLOSED };
    world_report(w, g,
                 &(struct fact){ .kind = FACT_TOLD,
                                 .who = who,
                                 .decided = fact.decided,
                                 .identity = e->kind == LEASEHOLD_EVENT_LEADER_CHANGED ? e->holder : NULL });
    switch (e->kind) {
    case LEASEHOLD_EVENT_STARTED_LEADING:
        for (int other = 0; other < w->setup.groups && w->menu.policy == MENU_SLOTS; other++)
            if (other != g && leasehold_group_is_leading(p->candidacy[other].handle))
                check_fail(&w->group[g].judge, CHECK_EXCLUSIVE, who, "process %d leads group %d and group %d, but has one slot", who, g,
                           other);
        fact.kind = FACT_STARTED;
        /* Counted from the send of its write, since the process may have frozen right after the decision. */
        fact.decided =
            world_true_time(w, p->node, e->leading_until_ns - election_settings_term_ns(election_settings(&s->handle->election)));
        s->term = e->term;
        world_report(w, g, &fact);
        work_start(w, who, g, &order);
        break;
    case LEASEHOLD_EVENT_EXTENDED:
        fact.kind = FACT_EXTENDED;
        world_report(w, g, &fact);
        work_extend(w, who, g, &order);
        break;
    case LEASEHOLD_EVENT_STOP_WORK:
        fact.kind = FACT_STOP;
        fact.flag = e->must_kill;
        world_report(w, g, &fact);
        work_stop(w, who, g, &order);
        break;
    case LEASEHOLD_EVENT_STOPPED_LEADING:
        fact.kind = FACT_STOPPED;
        world_report(w, g, &fact);
        process_withdraws(w, who);
        break;
    case LEASEHOLD_EVENT_CLOSED:
        s->closed = true;
        break;
    default:
        break;
    }
}

static void read_events(struct world *w, int who)
{
    const struct process *p = &w->process[who];
    const leasehold_event *e;
    while (!w->ended && leasehold_service_next_event(p->service, &e) > 0)
        for (int g = 0; g < w->setup.groups; g++)
            if (e->group && p->candidacy[g].handle == e->group)
                handle_event(w, who, g, e);
}

/* ---- turns ---- */

static void run(struct process *p)
{
    p->woken = false;
    BUG_UNLESS(mutex_lock(p->service->mutex) == 0);
    p->dispatching++;
    service_run(p->service);
    p->dispatching--;
    mutex_unlock(p->service->mutex);

    const leasehold_group *first = p->candidacy[0].handle;
    if (first && election_seat(&first->election) != election_nonce(&first->election)) {
        process_withdraws(p->world, (int)(p - p->world->process));
        process_note_seat(p->world, (int)(p - p->world->process), &first->election);
    }
}

static bool all_closed(const struct world *w, const struct process *p)
{
    for (int g = 0; g < w->setup.groups; g++)
        if (p->candidacy[g].campaigns && !p->candidacy[g].closed)
            return false;
    return true;
}

static void on_timer(struct world *w, const struct event *e);

static void arm(struct world *w, int who)
{
    struct process *p = &w->process[who];
    BUG_UNLESS(mutex_lock(p->service->mutex) == 0);
    int64_t at = clocks_when_boot(&w->node[p->node].clocks, w->now, service_deadline(p->service));
    mutex_unlock(p->service->mutex);
    world_set_timer(w, at, on_timer, who);
}

/* After each call into the service: reads its events, runs posted calls, sets the timer. */
static void settle(struct world *w, int who)
{
    struct process *p = &w->process[who];
    if (!p->alive || p->dispatching)
        return;
    if (!p->doomed)
        read_events(w, who);
    while (!p->doomed && p->woken && p->frozen_until <= w->now) {
        run(p);
        if (!p->doomed)
            read_events(w, who);
    }
    if (p->doomed)
        process_crash(w, who, false);
    else if (all_closed(w, p))
        process_closed(w, who);
    else
        arm(w, who);
}

static void on_timer(struct world *w, const struct event *e)
{
    struct process *p = &w->process[e->who];
    if (!p->alive || e->generation != p->timer_generation)
        return;
    process_count_spins(w, e->who);
    run(p);
    settle(w, e->who);
}

static void on_wake(struct world *w, const struct event *e)
{
    if (w->process[e->who].alive)
        run(&w->process[e->who]);
    settle(w, e->who);
}

/* ---- answers and streams ---- */

static void report_age(struct world *w, int who, const struct reply *reply)
{
    struct record record;
    struct fact fact = { .kind = FACT_DATED, .who = who, .server_age_ns = reply->date_ns - reply->written_ns, .after = &record };
    if (w->group[0].judge.ledger[who].has_date) /* the later ones would only fill the trace */
        return;

    w->dialect->read(reply->lock.object, w->group[0].name, &record);
    object_version(reply->lock.object, &fact.version);
    fact.age_ns = world_clock(w, w->process[who].node).wall_ns - record.renew_us * NS_PER_US;
    world_report(w, 0, &fact);
}

static void report_answer(struct world *w, const struct transport_call *c, const struct reply *reply, bool object)
{
    struct fact fact = { .kind = FACT_ANSWERED, .who = c->who };
    bool missing = reply->outcome == TRANSPORT_ANSWERED && reply->lock.code == 404 && !c->write;
    if (c->aside && w->menu.outlive)
        return;
    if (!c->stream && (object || missing))
        bytes_report_received(w, c, object ? reply->lock.object : NULL, false);
    if (!c->stream && object && w->menu.without_key_file)
        report_age(w, c->who, reply);
    if (!c->write || (!object && reply->lock.code != CONFLICT))
        return;
    if (object) {
        fact.write = strcmp(c->method, "POST") == 0 ? ELECTION_WRITE_CREATE : ELECTION_WRITE_REPLACE;
        object_version(reply->lock.object, &fact.version);
        if (fact.write == ELECTION_WRITE_REPLACE)
            object_version(c->body, &fact.base);
    } else if (w->setup.configmap) {
        return; /* the other write may belong to another group, and says nothing about this record */
    } else {
        fact.kind = FACT_CONFLICT;
    }
    for (int g = 0; g < w->setup.groups; g++)
        if (c->part[g])
            world_report(w, g, &fact);
}

/* The object as the server sends it: in protobuf, if the client accepts that and the object has nothing that protobuf cannot hold. */
static char *body_of(const struct transport_call *c, const json_t *object, size_t *ret_size)
{
    char *body = c->protobuf ? protobuf_encode(object, ret_size) : NULL;
    return body ? body : object_dump(object, ret_size);
}

/* Writes a protobuf field of bytes. */
static void write_field(FILE *out, unsigned number, const char *bytes, size_t size)
{
    fputc((int)(number << 3 | 2), out);
    for (size_t rest = size; fputc((int)(rest >= 0x80 ? (rest & 0x7f) | 0x80 : rest), out), rest >= 0x80;)
        rest >>= 7;
    fwrite(bytes, 1, size, out);
}

/* Returns an event of a watch as the server sends it. */
static char *event_of(const struct transport_call *c, const struct parcel *parcel, size_t *ret_size)
{
    size_t size, raw_size;
    char *object = body_of(c, parcel->reply.lock.object, &size), *raw, *event = NULL;
    const char *kind = store_watch_kind_name(parcel->kind);
    BUG_UNLESS(object);
    FILE *out = open_memstream(&event, ret_size);
    BUG_UNLESS(out);
    if (protobuf_is(object, size)) {
        FILE *inner = open_memstream(&raw, &raw_size);
        BUG_UNLESS(inner);
        write_field(inner, 1, object, size);
        fclose(inner);
        fwrite("\0\0\0\0", 1, 4, out); /* the length of the event, see below */
        write_field(out, 1, kind, strlen(kind));
        write_field(out, 2, raw, raw_size);
        free(raw);
    } else {
        fprintf(out, "{\"type\":\"%s\",\"object\":%s}\n", kind, object);
    }
    fclose(out);
    for (size_t i = 0; event[0] == 0 && i < 3; i++)
        event[3 - i] = (char)((*ret_size - 4) >> 8 * i);
    free(object);
    return event;
}

static void dispatch_stream(struct world *w, struct transport_call *c, const struct parcel *parcel)
{
    leasehold_time received = world_clock(w, w->process[c->who].node);
    size_t size;
    c->limit_at = c->idle_ns ? time_sum(received.boot_ns, c->idle_ns) : LEASEHOLD_NEVER;
    if (parcel->opens) {
        c->handler->on_open(c->user, received);
        return;
    }
    char *event = event_of(c, parcel, &size);
    c->handler->on_data(c->user, event, size, received);
    free(event);
}

static void dispatch_answer(struct world *w, struct transport_call *c, const struct reply *reply)
{
    struct transport_answer answer = { .outcome = reply->outcome,
                                       .status = reply->lock.code,
                                       .retry_after_ns = reply->retry_after_ns,
                                       .date_us = reply->date_ns / SIM_S * US_PER_S,
                                       .received = world_clock(w, w->process[c->who].node),
                                       .message = reply->outcome == TRANSPORT_ANSWERED ? "" : "the simulated network says no" };
    json_t *status = store_status(reply->lock.code, "Simulated", "the simulated server says no", NULL);
    char *text = body_of(c, reply->lock.object ? reply->lock.object : status, &answer.body_size);
    answer.body = text;
    if (reply->outcome != TRANSPORT_ANSWERED) {
        answer.body = "";
        answer.body_size = 0;
    }
    c->done = true;
    c->handler->on_answer(c->user, &answer);
    free(text);
    json_decref(status);
}

/* An elector of another project gets the answer as an event. */
static void dispatch_event(struct world *w, struct transport_call *c, struct reply *reply)
{
    struct process *p = &w->process[c->who];
    json_t *object = reply->lock.code == 200 || reply->lock.code == 201 ? reply->lock.object : NULL;
    struct election_event event;
    w->dialect->read(object, w->group[p->group].name, &reply->lock.record);
    if (object)
        BUG_UNLESS(object_version(object, &reply->lock.version) == 0);
    network_event(c->write, reply, &event);
    c->done = true;
    if (p->elector == ELECTOR_CAMEL)
        camel_on_event(w, c->who, &event, object);
    else
        foreign_on_event(w, c->who, &event, object);
}

static void arrive(struct world *w, uint32_t slot)
{
    struct parcel *parcel = &w->parcel[slot];
    struct transport_call *c = &w->call[parcel->call];
    struct process *p = &w->process[c->who];
    struct reply *reply = &parcel->reply;
    if (c->done || !p->alive) {
        parcel_free(w, slot);
        return;
    }
    if (parcel->data && (parcel->kind == STORE_ADDED || parcel->kind == STORE_MODIFIED))
        bytes_report_received(w, c, reply->lock.object, parcel->kind == STORE_MODIFIED);
    if (!parcel->data && !parcel->opens)
        report_answer(w, c, reply, reply->outcome == TRANSPORT_ANSWERED && (reply->lock.code == 200 || reply->lock.code == 201));
    if (p->elector != ELECTOR_OURS) {
        dispatch_event(w, c, reply);
    } else {
        BUG_UNLESS(mutex_lock(p->service->mutex) == 0);
        p->dispatching++;
        if (parcel->data || parcel->opens)
            dispatch_stream(w, c, parcel);
        else
            dispatch_answer(w, c, reply);
        p->dispatching--;
        mutex_unlock(p->service->mutex);
        settle(w, c->who);
    }
    parcel_free(w, slot);
}

/* ---- messages between a leader and its heirs: the address of a process is its number ---- */

/* Returns the key with which the real host would sign or check this message, or NULL if it would drop the message. */
static const char *key_of(const struct process *p, const char *text, size_t size)
{
    return p->world->menu.without_key_file ? heirs_key(p->service, text, size) : "the key file";
}

/* e->generation is the sender. The parcel has the text, and the key that has signed it. */
static void on_message(struct world *w, const struct event *e)
{
    struct process *p = &w->process[e->who];
    const json_t *packet = w->parcel[e->what].reply.lock.object;
    const char *text = json_string_value(json_array_get(packet, 0));
    struct heirs *h = p->alive ? p->candidacy[0].handle->states[FEATURE_HEIRS] : NULL;
    const char *key = h ? key_of(p, text, strlen(text)) : NULL;
    if (key && strcmp(key, json_string_value(json_array_get(packet, 1))) == 0) {
        h->has_just_promised = false;
        BUG_UNLESS(mutex_lock(p->service->mutex) == 0);
        p->dispatching++;
        heirs_receive(p->service, w->process[e->generation].address, text, strlen(text));
        p->dispatching--;
        mutex_unlock(p->service->mutex);
        if (h->has_just_promised)
            world_report(w, 0, &(struct fact){ .kind = FACT_PROMISED, .who = e->who, .nonce = h->leader, .flag = true });
    }
    parcel_free(w, e->what);
    on_wake(w, e);
}

static void send_message(void *data, const char *to, const char *text, size_t size)
{
    const struct process *p = data;
    struct world *w = p->world;
    int whom = (int)strtol(to, NULL, 10);
    const char *key = key_of(p, text, size);
    if (!key)
        return;

    bool is_deaf = w->process[whom].frozen_until > w->now || w->node[w->process[whom].node].deaf_until > w->now;
    if (is_deaf || world_chance(w, MENU_LOSS, MESSAGE_LOSS_CHANCE)) {
        world_report_pod(w, FACT_DEAF, whom, 0);
        return;
    }
    uint32_t slot = parcel_new(w, whom, NO_SLOT);
    w->parcel[slot].reply.lock.object = json_pack("[s%, s]", text, size, key);
    world_at_process(w, w->now + prng_span(&w->random, SIM_MS / 10, 2 * SIM_MS), on_message, whom, slot, (uint32_t)(p - w->process));
}

/* ---- its life ---- */

static void begin(struct world *w, int who)
{
    struct process *p = &w->process[who];
    struct service_host host = {
        .transport = { &bytes_transport, p }, .clock = { read_clock, p }, .wake = wake, .waiting = waiting, .random = draw_random, .data = p
    };
    snprintf(p->address, sizeof p->address, "%d", who);
    host.peers = (struct service_peers){ .send = send_message, .address = p->address, .place = p->boot_id, .data = p };
    leasehold_options *o = options_of(w, p);
    char message[MESSAGE_MAX];
    BUG_UNLESS(service_new(&host, o, "default", &p->service, message) == 0);
    leasehold_options_unref(o);
    process_take_local_lock(w, who, p->service->predecessors);
    /* Every second process has one watch for all its Leases. */
    p->service->watch_shared_min = who % 2 ? 2 : WATCH_SHARED_MIN;
    for (int g = 0; g < w->setup.groups; g++) {
        if (!p->candidacy[g].campaigns)
            continue;
        BUG_UNLESS(leasehold_group_open(&p->candidacy[g].handle, p->service, w->group[g].name, LEASEHOLD_CANDIDATE, NULL) == 0);
        process_joined(w, who, g, &p->candidacy[g].handle->election);
    }
    world_at_process(w, w->now, on_wake, who, 0, 0);
}

static void gone(struct world *w, int who)
{
    struct process *p = &w->process[who];
    struct mutex *mutex = mutex_ref(p->service->mutex);
    BUG_UNLESS(mutex_lock(mutex) == 0);
    p->service = service_free(p->service);
    mutex_unlock(mutex);
    mutex_unref(mutex);
    for (int g = 0; g < w->setup.groups; g++)
        p->candidacy[g].handle = leasehold_group_unref(p->candidacy[g].handle);
}

static void resign(struct world *w, int who, int group, bool close, int64_t hold_off)
{
    leasehold_group *handle = w->process[who].candidacy[group].handle;
    if (close)
        leasehold_group_close(handle);
    else
        leasehold_group_resign(handle, (uint64_t)hold_off);
    world_at_process(w, w->now, on_wake, who, 0, 0);
}

static void work_stopped(struct world *w, int who, int group, uint64_t term)
{
    leasehold_group_work_stopped(w->process[who].candidacy[group].handle, term);
    run(&w->process[who]);
    settle(w, who);
}

static void on_sample(struct world *w, const struct event *e)
{
    const struct process *p = &w->process[e->who];
    if (!p->alive || p->doomed || p->frozen_until > w->now || p->dispatching)
        return;
    for (int g = 0; g < w->setup.groups; g++)
        if (p->candidacy[g].term)
            world_report(w, g,
                         &(struct fact){ .kind = FACT_SAMPLE,
                                         .who = e->who,
                                         .sent = w->now,
                                         .term = p->candidacy[g].term,
                                         .flag = leasehold_group_is_leading(p->candidacy[g].handle) });
}

static void sample(struct world *w, int who, int64_t pause)
{
    world_at(w, w->now + pause, on_sample, who, 0, 0);
}

static void foreign_request(struct world *w, int who, const struct election_write *write)
{
    const struct process *p = &w->process[who];
    json_t *body = NULL;
    if (write) {
        body = p->object ? json_deep_copy(p->object) : dialect_new_object(w->dialect, "default", bytes_lock_name(w, p->group));
        lock_store_put_plain(body, &write->record);
    }
    bytes_ask(w, who, body, FOREIGN_LIMIT_NS);
    json_decref(body);
}

/* ---- the driver ---- */

static void on_neighbour(struct world *w, const struct event *)
{
    bytes_neighbour(w, prng_index(&w->random, 1000));
    world_at(w, w->now + prng_span(&w->random, 5 * SIM_MS, 4 * SIM_S), on_neighbour, SIM_NOBODY, 0, 0);
}

static void open_store(struct world *w)
{
    struct store_options options = { .first_version = 100 + w->seed % 1000, .seed = w->seed };
    w->dialect = w->setup.configmap ? &dialect_configmap : &dialect_lease;
    w->store = store_open(&options, SIM_FIRST_WALL / 1000);
    if (w->menu.has[MENU_NEIGHBOUR])
        world_at(w, prng_span(&w->random, SIM_MS, 5 * SIM_S), on_neighbour, SIM_NOBODY, 0, 0);
}

static void close_store(struct world *w)
{
    for (int g = 0; g < w->setup.groups; g++)
        while (w->group[g].kept_count > 0)
            lock_object_drop(w->group[g].kept[--w->group[g].kept_count].object);
    w->store = store_close(w->store);
}

static void heal(struct world *w)
{
    if (w->menu.outlive && !w->menu.without_key_file && !bytes_object(w, 0))
        bytes_operate(w, LOCK_RECREATE, 0, "");
    for (int i = 0; i < w->process_count; i++)
        bytes_break_watches(w, i, 0);
}

const struct driver driver_bytes = { .open = open_store,
                                     .close = close_store,
                                     .begin = begin,
                                     .gone = gone,
                                     .resign = resign,
                                     .work_stopped = work_stopped,
                                     .sample = sample,
                                     .foreign_request = foreign_request,
                                     .serve = bytes_serve,
                                     .arrive = arrive,
                                     .operate = bytes_operate,
                                     .break_watches = bytes_break_watches,
                                     .compact = bytes_compact,
                                     .heal = heal,
                                     .steady_clocks = true };
