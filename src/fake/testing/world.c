#include "fake/testing/world.h"

#include <stdlib.h>
#include <string.h>

#include "base/time.h"
#include "base/bug.h"

constexpr int64_t FIRST_BOOT_NS = 1000 * NS_PER_S;
constexpr int64_t FIRST_WALL_NS = 1767225600 * NS_PER_S; /* 2026-01-01T00:00:00Z */

static pthread_mutex_t worlds_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct world *worlds;

struct world *world_new(void)
{
    struct world *w = calloc(1, sizeof *w);
    if (!w)
        return NULL;
    struct store_options options = { .first_version = 1000, .seed = 1 };
    atomic_init(&w->references, 1);
    atomic_init(&w->boot_ns, FIRST_BOOT_NS);
    atomic_init(&w->wall_ns, FIRST_WALL_NS);
    atomic_init(&w->random, 1);
    BUG_UNLESS(pthread_mutex_init(&w->mutex, NULL) == 0);
    w->calls_last = &w->calls;
    w->store = store_open(&options, FIRST_WALL_NS / 1000);
    pthread_mutex_lock(&worlds_mutex);
    w->next = worlds;
    worlds = w;
    pthread_mutex_unlock(&worlds_mutex);
    return w;
}

struct world *world_ref(struct world *w)
{
    atomic_fetch_add(&w->references, 1);
    return w;
}

struct world *world_find(const struct mutex *mutex)
{
    struct world *found = NULL;
    pthread_mutex_lock(&worlds_mutex);
    for (struct world *w = worlds; w && !found; w = w->next) {
        const struct member *m;
        pthread_mutex_lock(&w->mutex);
        for (m = w->members; m && m->service->mutex != mutex;)
            m = m->next;
        found = m ? world_ref(w) : NULL; /* the service has a reference, so the world is not being freed */
        pthread_mutex_unlock(&w->mutex);
    }
    pthread_mutex_unlock(&worlds_mutex);
    return found;
}

struct world *world_unref(struct world *w)
{
    if (!w || atomic_fetch_sub(&w->references, 1) != 1)
        return NULL;
    pthread_mutex_lock(&worlds_mutex);
    struct world **at = &worlds;
    while (*at != w)
        at = &(*at)->next;
    *at = w->next;
    pthread_mutex_unlock(&worlds_mutex);
    BUG_UNLESS(!w->members && !w->calls);
    while (w->rivals) {
        struct rival *next = w->rivals->next;
        free(w->rivals);
        w->rivals = next;
    }
    store_close(w->store);
    pthread_mutex_destroy(&w->mutex);
    free(w);
    return NULL;
}

leasehold_time world_now(void *world)
{
    struct world *w = world;
    int64_t boot_ns = atomic_load(&w->boot_ns);
    return (leasehold_time){ boot_ns, boot_ns, atomic_load(&w->wall_ns) };
}

/* ---- transport ---- */

static void free_call(struct transport_call *call)
{
    store_watch_close(call->watch);
    free(call->method);
    free(call->path);
    free(call->body);
    free(call);
}

static int start(void *transport, const struct transport_request *request, const struct transport_handler *handler, void *user,
                 struct transport_call **ret_call)
{
    struct member *m = transport;
    struct world *w = m->world;
    struct transport_call *call = calloc(1, sizeof *call);
    if (!call)
        return LEASEHOLD_ERR_MEMORY;
    call->member = m;
    call->handler = handler;
    call->user = user;
    call->stream = request->stream;
    call->method = strdup(request->method);
    call->path = strdup(request->path);
    call->body = request->body ? strndup(request->body, request->body_size) : strdup("");
    call->expires_ns = time_sum(atomic_load(&w->boot_ns), request->limit_ns);
    if (!call->method || !call->path || !call->body) {
        free_call(call);
        return LEASEHOLD_ERR_MEMORY;
    }
    *w->calls_last = call;
    w->calls_last = &call->next;
    *ret_call = call;
    return 0;
}

static void unlink_call(struct world *w, struct transport_call *call)
{
    struct transport_call **at = &w->calls;
    while (*at != call)
        at = &(*at)->next;
    *at = call->next;
    if (w->calls_last == &call->next)
        w->calls_last = at;
    call->next = NULL;
}

static void cancel(void *transport, struct transport_call *call)
{
    struct member *m = transport;
    unlink_call(m->world, call);
    free_call(call);
}

static leasehold_time member_now(void *transport)
{
    const struct member *m = transport;
    return world_now(m->world);
}

const struct transport_operations world_transport = { start, cancel, member_now };

void world_answer(struct transport_call *call, const struct transport_answer *answer)
{
    struct mutex *mutex = call->member->service->mutex;
    if (mutex_lock(mutex) < 0)
        return;
    unlink_call(call->member->world, call);
    call->handler->on_answer(call->user, answer);
    mutex_unlock(mutex);
    free_call(call);
}
