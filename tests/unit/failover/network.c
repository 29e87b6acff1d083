#include "network.h"

#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "fake/store/target.h"
#include "life.h"
#include "wire/object.h"

enum { FORBIDDEN = 403, TOO_MANY_REQUESTS = 429, INTERNAL_ERROR = 500, UNAVAILABLE = 503, GATEWAY_TIMEOUT = 504 };
enum { HEALTHY_LATENCY_MS = 8 };

/* What happens to a request. The server applies it from FATE_ANSWERED on. */
enum fate {
    FATE_NOT_SENT,
    FATE_BUSY,
    FATE_SERVER_ERROR,
    FATE_REQUEST_LOST,
    FATE_ANSWERED,
    FATE_ANSWER_LOST,
    FATE_CONNECTION_BREAKS,
    FATE_GATEWAY_TIMEOUT,
};

/* A request on its way to the server, an answer on its way back, or an open watch. */
struct flight {
    struct flight *next;
    struct network_link *link;
    const struct transport_handler *handler; /* NULL: the client waits no more, but the server may still apply the request */
    void *user;
    char *method, *path, *body;
    bool is_stream, has_arrived;
    int64_t due_ns, expires_ns;
    struct store_watch *watch;
    char *text; /* the body of the answer, or the next event of the watch */
    struct transport_answer answer;
};

struct network network;
static struct flight *flights;

static int64_t next_arrival(void)
{
    int latency_ms = network.faults.latency_ms ? network.faults.latency_ms : HEALTHY_LATENCY_MS;
    return life_now() + (1 + life_draw(&life.other_random, latency_ms / 2)) * NS_PER_MS;
}

static enum outage outage_for(const struct flight *f)
{
    const char *pod = network.faults.outage_of;
    return !pod || strcmp(pod, f->link->pod) == 0 ? network.faults.outage : OUTAGE_NONE;
}

static bool is_write(const struct flight *f)
{
    return strcmp(f->method, "GET") != 0;
}

static bool is_refused(const struct flight *f)
{
    return network.refusal && strstr(f->body, "\"name\":\"" REFUSED_GROUP "\"");
}

/* ---- the client's end ---- */

static int start(void *link, const struct transport_request *r, const struct transport_handler *handler, void *user,
                 struct transport_call **ret)
{
    struct flight *f = malloc(sizeof *f);
    BUG_UNLESS(f);
    *f = (struct flight){ .next = flights,
                          .link = link,
                          .handler = handler,
                          .user = user,
                          .method = strdup(r->method),
                          .path = strdup(r->path),
                          .body = strndup(r->body ? r->body : "", r->body_size),
                          .is_stream = r->stream,
                          .due_ns = next_arrival(),
                          .expires_ns = time_sum(life_now(), r->limit_ns) };
    flights = f;

    if (f->is_stream)
        network.watches++;
    else if (is_write(f))
        network.writes++;
    else
        network.reads++;
    *ret = (struct transport_call *)f;
    return 0;
}

static void cancel(void *, struct transport_call *call)
{
    struct flight *f = (struct flight *)call;
    f->handler = NULL;
    f->link->has_open_refused_write |= is_refused(f);
}

static leasehold_time now(void *)
{
    return world_now(life.world);
}

const struct transport_operations network_transport = { start, cancel, now };

static void deliver(struct flight *f, struct transport_answer answer)
{
    static const char *const outcomes[] = { "answered", "timed out", "not sent", "broken" };
    if (life.trace == TRACE_REQUESTS)
        life_say("%s: %s %s: %s, %d", f->link->pod, f->method, strrchr(f->path, '/'), outcomes[answer.outcome], answer.status);

    bool is_definite = answer.outcome == TRANSPORT_ANSWERED ? answer.status < INTERNAL_ERROR : answer.outcome == TRANSPORT_NOT_SENT;
    f->link->has_open_refused_write |= is_refused(f) && !is_definite;

    const struct transport_handler *handler = f->handler;
    f->handler = NULL;
    answer.body = answer.body ? answer.body : "";
    answer.message = "";
    answer.received = world_now(life.world);
    handler->on_answer(f->user, &answer);
}

/* ---- the server's end ---- */

static void fail(struct flight *f, enum transport_outcome outcome)
{
    f->answer = (struct transport_answer){ .outcome = outcome };
    f->due_ns = next_arrival();
}

static void reply(struct flight *f, int status, const json_t *body)
{
    size_t size = 0;
    free(f->text);
    f->text = object_dump(body, &size);
    f->answer = (struct transport_answer){
        .status = status, .body = f->text, .body_size = size, .retry_after_ns = status == TOO_MANY_REQUESTS ? NS_PER_S : 0
    };
    f->due_ns = next_arrival();
}

static void refuse(struct flight *f, int status)
{
    json_t *body = store_status(status, "Refused", "refused by the test", NULL);
    reply(f, status, body);
    json_decref(body);
}

static void open_watch(struct flight *f, const struct store_request *r, struct store_answer *ret_refusal)
{
    if (life.app.has_named_role && r->resource == STORE_LEASES && !r->field_selector) {
        refuse(f, FORBIDDEN);
        return;
    }
    struct store_watch_options options = { .resource = r->resource,
                                           .namespace_ = r->namespace_,
                                           .label_selector = r->label_selector,
                                           .field_selector = r->field_selector,
                                           .resource_version = r->resource_version };
    if (!f->handler || store_watch_open(life.world->store, &options, &f->watch, ret_refusal) < 0)
        return;
    f->expires_ns = LEASEHOLD_NEVER;
    f->handler->on_open(f->user, world_now(life.world));
}

static enum store_verb verb_of(const struct flight *f, const struct store_request *r)
{
    if (!is_write(f))
        return r->name ? STORE_GET : STORE_LIST;
    if (strcmp(f->method, "POST") == 0)
        return STORE_CREATE;
    return strcmp(f->method, "PATCH") == 0 ? STORE_PATCH : STORE_UPDATE;
}

static void call_store(const struct flight *f, struct store_request *r, struct store_answer *ret)
{
    json_t *body = json_loads(f->body, JSON_ALLOW_NUL, NULL);
    r->verb = verb_of(f, r);
    r->patch = json_is_array(body) ? STORE_PATCH_JSON : STORE_PATCH_MERGE;
    r->body = body;
    r->manager = "leasehold";
    store_handle(life.world->store, r, life.world->wall_ns / 1000, ret);
    json_decref(body);
}

static void apply(struct flight *f)
{
    if (is_refused(f)) {
        refuse(f, network.refusal);
        return;
    }

    struct target target;
    struct store_request request = {};
    struct store_answer answer = {};
    BUG_UNLESS(target_parse(f->path, &target) == 0);
    BUG_UNLESS(target_request(&target, &request) == 0);
    if (f->is_stream)
        open_watch(f, &request, &answer);
    else
        call_store(f, &request, &answer);
    if (answer.code)
        reply(f, answer.code, answer.body);
    store_answer_clear(&answer);
    target_clear(&target);
}

static enum fate draw_fate(const struct flight *f)
{
    enum outage outage = outage_for(f);
    if (outage == OUTAGE_CUT)
        return FATE_NOT_SENT;
    if (outage == OUTAGE_HANG)
        return FATE_REQUEST_LOST;
    if (outage == OUTAGE_BUSY || (outage == OUTAGE_BUSY_FOR_WRITES && is_write(f)))
        return FATE_BUSY;

    if (life_draw(&life.other_random, 100) >= network.faults.fail_percent)
        return FATE_ANSWERED;
    if (f->is_stream || life_draw(&life.other_random, 2))
        return (enum fate)LIFE_PICK(&life.other_random, FATE_BUSY, FATE_SERVER_ERROR, FATE_REQUEST_LOST);
    return (enum fate)LIFE_PICK(&life.other_random, FATE_ANSWER_LOST, FATE_CONNECTION_BREAKS, FATE_GATEWAY_TIMEOUT);
}

static void arrive(struct flight *f)
{
    enum fate fate = draw_fate(f);
    f->has_arrived = true;
    f->due_ns = LEASEHOLD_NEVER;
    if (fate >= FATE_ANSWERED)
        apply(f);

    switch (fate) {
    case FATE_NOT_SENT:
        fail(f, TRANSPORT_NOT_SENT);
        break;
    case FATE_BUSY:
        refuse(f, TOO_MANY_REQUESTS);
        break;
    case FATE_SERVER_ERROR:
        refuse(f, LIFE_PICK(&life.other_random, INTERNAL_ERROR, UNAVAILABLE));
        break;
    case FATE_ANSWERED:
        break;
    case FATE_REQUEST_LOST:
    case FATE_ANSWER_LOST:
        f->due_ns = LEASEHOLD_NEVER;
        break;
    case FATE_CONNECTION_BREAKS:
        fail(f, TRANSPORT_BROKEN);
        break;
    case FATE_GATEWAY_TIMEOUT:
        refuse(f, GATEWAY_TIMEOUT);
        break;
    }
}

/* ---- watches ---- */

static char *next_event(struct store_watch *watch)
{
    struct store_watch_event event;
    if (store_watch_next(watch, &event) <= 0)
        return NULL;
    size_t size = 0;
    json_t *line = json_pack("{s:s, s:o}", "type", store_watch_kind_name(event.kind), "object", event.object);
    char *text = object_dump(line, &size);
    json_decref(line);
    return text;
}

/* Events keep their order. Those that have queued behind a late one arrive together with it. */
static bool run_watch(struct flight *f)
{
    if (outage_for(f) == OUTAGE_CUT) {
        deliver(f, (struct transport_answer){ .outcome = TRANSPORT_BROKEN, .status = 200 });
        return true;
    }
    if (outage_for(f) == OUTAGE_HANG) {
        f->due_ns = LEASEHOLD_NEVER;
        return false;
    }

    if (!f->text)
        f->text = next_event(f->watch);
    if (f->text && f->due_ns == LEASEHOLD_NEVER)
        f->due_ns = next_arrival();
    if (life_now() < f->due_ns)
        return false;

    while (f->text && f->handler) {
        f->handler->on_data(f->user, f->text, strlen(f->text), world_now(life.world));
        free(f->text);
        f->text = next_event(f->watch);
    }
    f->due_ns = LEASEHOLD_NEVER;
    return true;
}

/* ---- all flights ---- */

static bool run_flight(struct flight *f)
{
    bool is_due = life_now() >= f->due_ns;
    if (is_due && !f->has_arrived) {
        arrive(f);
        return true;
    }
    if (!f->handler)
        return false;
    if (f->watch)
        return run_watch(f);

    if (is_due)
        deliver(f, f->answer);
    else if (life_now() >= f->expires_ns)
        deliver(f, (struct transport_answer){ .outcome = TRANSPORT_TIMED_OUT, .timed_out = true });
    return !f->handler;
}

/* Returns the next flight. */
static struct flight *flight_free(struct flight *f)
{
    struct flight *next = f->next;
    store_watch_close(f->watch);
    free(f->method);
    free(f->path);
    free(f->body);
    free(f->text);
    free(f);
    return next;
}

bool network_run(void)
{
    bool was_busy = false;
    for (struct flight *f = flights; f; f = f->next)
        was_busy |= run_flight(f);

    for (struct flight **at = &flights; *at;) {
        if ((*at)->has_arrived && !(*at)->handler)
            *at = flight_free(*at);
        else
            at = &(*at)->next;
    }
    return was_busy;
}

int64_t network_deadline(void)
{
    int64_t deadline_ns = LEASEHOLD_NEVER;
    for (const struct flight *f = flights; f; f = f->next)
        deadline_ns = time_min(deadline_ns, f->handler ? time_min(f->due_ns, f->expires_ns) : f->due_ns);
    return deadline_ns;
}

void network_reset(void)
{
    while (flights)
        flights = flight_free(flights);
    network = (struct network){};
}
