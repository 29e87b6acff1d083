/* The simulated API server: passes the requests of services to the store, and returns the answers. The simulated other processes write to
 * the store directly. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "service/group.h"
#include "fake/store/target.h"
#include "fake/testing/world.h"
#include "wire/dialect.h"
#include "wire/object.h"

static void answer_json(struct world *w, struct transport_call *call, int status, const json_t *body)
{
    size_t size = 0;
    char *text = object_dump(body, &size);
    struct transport_answer answer = { .outcome = TRANSPORT_ANSWERED,
                                       .status = status,
                                       .body = text ? text : "",
                                       .body_size = size,
                                       .received = world_now(w),
                                       .date_us = world_now(w).wall_ns / NS_PER_S * US_PER_S,
                                       .message = "" };
    world_answer(call, &answer);
    free(text);
}

static void open_stream(struct world *w, struct transport_call *call, const struct store_request *r)
{
    struct store_watch_options options = { .resource = r->resource,
                                           .namespace_ = r->namespace_,
                                           .label_selector = r->label_selector,
                                           .field_selector = r->field_selector,
                                           .resource_version = r->resource_version,
                                           .user = call };
    struct store_answer refusal = {};
    if (store_watch_open(w->store, &options, &call->watch, &refusal) < 0) {
        answer_json(w, call, refusal.code, refusal.body);
        store_answer_clear(&refusal);
        return;
    }
    call->expires_ns = LEASEHOLD_NEVER;
    struct mutex *mutex = call->member->service->mutex;
    if (mutex_lock(mutex) == 0) {
        call->handler->on_open(call->user, world_now(w));
        mutex_unlock(mutex);
    }
}

static void handle(struct world *w, struct transport_call *call)
{
    struct target target;
    struct store_request request = {};
    struct store_answer answer = {};
    BUG_UNLESS(target_parse(call->path, &target) == 0);
    bool found = target_request(&target, &request) == 0;
    if (found && call->stream) {
        open_stream(w, call, &request);
    } else if (found) {
        json_t *body = json_loads(call->body, JSON_ALLOW_NUL, NULL);
        request.verb = strcmp(call->method, "GET") == 0     ? request.name ? STORE_GET : STORE_LIST
                       : strcmp(call->method, "POST") == 0  ? STORE_CREATE
                       : strcmp(call->method, "PATCH") == 0 ? STORE_PATCH
                                                            : STORE_UPDATE;
        request.patch = json_is_array(body) ? STORE_PATCH_JSON : STORE_PATCH_MERGE;
        request.body = body;
        request.manager = "leasehold";
        store_handle(w->store, &request, atomic_load(&w->wall_ns) / 1000, &answer);
        json_decref(body);
    } else {
        answer.body = store_status(404, "NotFound", "the server could not find the requested resource", NULL);
        answer.code = 404;
    }
    if (answer.code)
        answer_json(w, call, answer.code, answer.body);
    store_answer_clear(&answer);
    target_clear(&target);
}

bool server_handle(struct world *w, struct transport_call *call)
{
    if (w->cut) {
        struct transport_answer answer = {
            .outcome = TRANSPORT_NOT_SENT, .body = "", .received = world_now(w), .message = "the API server of this test cannot be reached"
        };
        world_answer(call, &answer);
    } else if (w->hangs) {
        call->taken = true;
        return false;
    } else if (w->refuses) {
        json_t *status = store_status(w->refuses, "Refused", "refused by the test", NULL);
        answer_json(w, call, w->refuses, status);
        json_decref(status);
    } else {
        handle(w, call);
    }
    return true;
}

/* Reports to the service that the connection of this watch is broken. */
static void break_stream(struct world *w, struct transport_call *call)
{
    struct transport_answer answer = { .outcome = TRANSPORT_BROKEN,
                                       .status = 200,
                                       .body = "",
                                       .received = world_now(w),
                                       .message = "the connection to the API server of this test broke" };
    world_answer(call, &answer);
}

bool server_stream(struct world *w, struct transport_call *call)
{
    struct store_watch_event event;
    if (w->cut) {
        break_stream(w, call);
        return true;
    }
    if (store_watch_next(call->watch, &event) <= 0)
        return false;
    json_t *line = json_pack("{s:s, s:o}", "type", store_watch_kind_name(event.kind), "object", event.object);
    size_t size = 0;
    char *text = line ? object_dump(line, &size) : NULL;
    struct mutex *mutex = call->member->service->mutex;
    if (text && mutex_lock(mutex) == 0) {
        call->handler->on_data(call->user, text, size, world_now(w)); /* may cancel the call */
        mutex_unlock(mutex);
    }
    free(text);
    json_decref(line);
    return true;
}

/* ---- Pods --------------------------------------------------------------------------------------------------------- */

static int change_pod(struct world *w, const struct store_request *request)
{
    struct store_answer answer = {};
    store_handle(w->store, request, atomic_load(&w->wall_ns) / 1000, &answer);
    int code = answer.code;
    store_answer_clear(&answer);
    return code < 300 ? 0 : code == 404 ? LEASEHOLD_ERR_STATE : LEASEHOLD_ERR_ARGUMENT;
}

/* Converts "app=x,…" to {"app": "x", …}. */
static json_t *labels_of(const char *text)
{
    json_t *labels = object_new();
    while (labels && text && *text) {
        size_t size = strcspn(text, ","), key = strcspn(text, "=");
        char *name = key < size ? strndup(text, key) : NULL;
        if (name)
            json_object_set_new(labels, name, json_stringn(text + key + 1, size - key - 1));
        free(name);
        text += size + (text[size] == ',');
    }
    return labels;
}

int server_put_pod(struct world *w, const char *namespace_, const char *name, const char *labels, bool ready)
{
    const json_t *old = store_peek(w->store, STORE_PODS, namespace_, name);
    char address[16];
    unsigned number = (unsigned)(store_version(w->store) % 254) + 1;
    snprintf(address, sizeof address, "192.0.2.%u", number); /* addresses for examples, RFC 5737 */
    const char *kept = json_string_value(json_object_get(json_object_get(old, "status"), "podIP"));
    json_t *pod =
        json_pack("{s:s, s:s, s:{s:s, s:o}}", "apiVersion", "v1", "kind", "Pod", "metadata", "name", name, "labels", labels_of(labels));
    json_t *status = json_pack("{s:{s:s, s:s, s:[{s:s, s:s}]}}", "status", "phase", "Running", "podIP", kept ? kept : address, "conditions",
                               "type", "Ready", "status", ready ? "True" : "False");
    struct store_request request = { .verb = old ? STORE_PATCH : STORE_CREATE,
                                     .resource = STORE_PODS,
                                     .namespace_ = namespace_,
                                     .name = old ? name : NULL,
                                     .patch = STORE_PATCH_MERGE,
                                     .body = pod };
    int error = pod && status ? change_pod(w, &request) : LEASEHOLD_ERR_MEMORY;
    request = (struct store_request){ .verb = STORE_PATCH,
                                      .resource = STORE_PODS,
                                      .namespace_ = namespace_,
                                      .name = name,
                                      .status = true,
                                      .patch = STORE_PATCH_MERGE,
                                      .body = status };
    if (error == 0)
        error = change_pod(w, &request);
    json_decref(pod);
    json_decref(status);
    return error;
}

int server_delete_pod(struct world *w, const char *namespace_, const char *name)
{
    struct store_request request = { .verb = STORE_DELETE, .resource = STORE_PODS, .namespace_ = namespace_, .name = name };
    return change_pod(w, &request);
}

/* ---- other processes ---------------------------------------------------------------------------------------------- */

struct place server_place(const leasehold_group *g)
{
    struct place place = { .dialect = dialect_find(g->lock_kind) };
    snprintf(place.namespace_, sizeof place.namespace_, "%s", g->namespace_);
    snprintf(place.name, sizeof place.name, "%s", g->lock_name);
    snprintf(place.group, sizeof place.group, "%s", place.dialect->shared ? g->name : "");
    return place;
}

static enum store_resource resource_of(const struct place *place)
{
    return place->dialect == &dialect_lease ? STORE_LEASES : STORE_CONFIGMAPS;
}

const json_t *server_lock(struct world *w, const struct place *place)
{
    return store_peek(w->store, resource_of(place), place->namespace_, place->name);
}

int server_replace(struct world *w, const struct place *place, const struct record *record, const char *mark_holder)
{
    const json_t *old = server_lock(w, place);
    json_t *object = old ? json_deep_copy(old) : dialect_new_object(place->dialect, place->namespace_, place->name);
    if (!object || place->dialect->put(object, place->group, record, mark_holder) < 0) {
        json_decref(object);
        return LEASEHOLD_ERR_MEMORY;
    }
    struct store_request request = { .verb = old ? STORE_UPDATE : STORE_CREATE,
                                     .resource = resource_of(place),
                                     .namespace_ = place->namespace_,
                                     .name = old ? place->name : NULL,
                                     .manager = record->mark.present ? "leasehold" : "elector",
                                     .body = object };
    struct store_answer answer = {};
    store_handle(w->store, &request, atomic_load(&w->wall_ns) / 1000, &answer);
    int result = answer.code < 300 ? 0 : LEASEHOLD_ERR_SERVER;
    store_answer_clear(&answer);
    json_decref(object);
    return result;
}

static int write_rival(struct world *w, const struct rival *r)
{
    const json_t *old = server_lock(w, &r->place);
    struct record record;
    r->place.dialect->read(old, r->place.group, &record);
    bool same = record.kind == RECORD_HELD && strcmp(record.holder, r->identity) == 0;
    struct record ours = { .kind = RECORD_HELD, .duration_ms = r->lease_ms, .transitions = record.transitions + (old && !same ? 1 : 0) };
    ours.renew_us = record_next_stamp(atomic_load(&w->wall_ns) / 1000, record.renew_us, 0, r->place.dialect->stamp_unit_us);
    ours.acquire_us = same ? record.acquire_us : ours.renew_us;
    memcpy(ours.holder, r->identity, sizeof ours.holder);
    return server_replace(w, &r->place, &ours, r->identity);
}

struct rival *rivals_find(struct world *w, const leasehold_group *g)
{
    const struct place here = server_place(g);
    struct rival *r = w->rivals;
    while (r && (r->place.dialect != here.dialect || strcmp(r->place.namespace_, here.namespace_) != 0 ||
                 strcmp(r->place.name, here.name) != 0 || strcmp(r->place.group, here.group) != 0))
        r = r->next;
    return r;
}

void rivals_renew(struct world *w)
{
    for (struct rival *r = w->rivals; r; r = r->next) {
        if (atomic_load(&w->boot_ns) < r->renew_ns)
            continue;
        write_rival(w, r);
        r->renew_ns = atomic_load(&w->boot_ns) + r->lease_ms * 1000000 / 5;
    }
}

int64_t rivals_next(const struct world *w)
{
    int64_t next = LEASEHOLD_NEVER;
    for (const struct rival *r = w->rivals; r; r = r->next)
        next = time_min(next, r->renew_ns);
    return next;
}

int rivals_add(struct world *w, const leasehold_group *g, const char *identity, int64_t lease_ms)
{
    struct rival *r = rivals_find(w, g);
    if (!r) {
        r = calloc(1, sizeof *r);
        if (!r)
            return LEASEHOLD_ERR_MEMORY;
        *r = (struct rival){ .next = w->rivals, .place = server_place(g) };
        w->rivals = r;
    }
    snprintf(r->identity, sizeof r->identity, "%s", identity);
    r->lease_ms = lease_ms;
    r->renew_ns = 0;
    rivals_renew(w);
    return 0;
}

void rivals_remove(struct world *w, const leasehold_group *g)
{
    struct rival **at = &w->rivals, *r = rivals_find(w, g);
    if (!r)
        return;
    while (*at != r)
        at = &(*at)->next;
    *at = r->next;
    free(r);
}
