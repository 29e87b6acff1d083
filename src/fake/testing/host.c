/* The public functions that open, run and free a service, for the test double: server and clocks are a world in memory. */
#include <errno.h>
#include <leasehold/testing.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#include "base/bug.h"
#include "fake/testing/host.h"
#include "base/fd.h"
#include "base/thread.h"

/* ---- what the service asks of its host ---- */

static void wake(void *data)
{
    struct member *m = data;
    atomic_store(&m->woken, true);
    fd_wake(m->threaded ? m->wake_fd : m->fd);
}

/* Makes the descriptor of the program unreadable, unless the program must dispatch the service. */
static void rest(struct member *m)
{
    fd_drain(m->fd);
    /* wake() may have been called by a signal handler just before fd_drain(). */
    if (!m->threaded && atomic_load(&m->woken))
        fd_wake(m->fd);
}

static void report_waiting(void *data, bool waiting)
{
    struct member *m = data;
    if (waiting)
        fd_wake(m->fd);
    else
        rest(m);
}

static uint64_t draw_random(void *data)
{
    struct member *m = data;
    /* splitmix64 with a fixed seed, so that every run gives the same result */
    uint64_t z = atomic_fetch_add(&m->world->random, UINT64_C(0x9e3779b97f4a7c15)) + UINT64_C(0x9e3779b97f4a7c15);
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    z ^= z >> 31;
    return z ? z : 1;
}

/* ---- worlds of services ---- */

struct world *host_enter(const leasehold_service *s)
{
    if (mutex_forked(s->mutex))
        return NULL;
    struct member *m = s->host.data;
    struct world *w = world_ref(m->world);
    BUG_UNLESS(pthread_mutex_lock(&w->mutex) == 0);
    return w;
}

void host_leave(struct world *w)
{
    BUG_UNLESS(pthread_mutex_unlock(&w->mutex) == 0);
    world_unref(w);
}

/* Creates the namespace of a service, so that tests need not do it. Returns 0, or LEASEHOLD_ERR_MEMORY. */
static int make_namespace(struct world *w, const char *name)
{
    json_t *object = json_pack("{s:s, s:s, s:{s:s}}", "apiVersion", "v1", "kind", "Namespace", "metadata", "name", name);
    struct store_request request = { .verb = STORE_CREATE, .resource = STORE_NAMESPACES, .body = object };
    struct store_answer answer = {};
    if (object)
        store_handle(w->store, &request, atomic_load(&w->wall_ns) / 1000, &answer); /* 409 is fine: the namespace exists already */
    store_answer_clear(&answer);
    json_decref(object);
    return object ? 0 : LEASEHOLD_ERR_MEMORY;
}

/* ---- turns ---- */

static void *work(void *data)
{
    struct member *m = data;
    while (!atomic_load(&m->stop_thread)) {
        struct pollfd fd = { .fd = m->wake_fd, .events = POLLIN };
        poll(&fd, 1, -1);
        fd_drain(m->wake_fd);
        BUG_UNLESS(pthread_mutex_lock(&m->world->mutex) == 0);
        world_settle(m->world);
        BUG_UNLESS(pthread_mutex_unlock(&m->world->mutex) == 0);
    }
    return NULL;
}

static int settle(leasehold_service *s)
{
    struct world *w = host_enter(s);
    if (!w)
        return LEASEHOLD_ERR_FORKED;
    world_settle(w);
    host_leave(w);
    return leasehold_service_dispatch(s); /* for the state of the descriptor */
}

int leasehold_service_dispatch(leasehold_service *s)
{
    if (!s)
        return LEASEHOLD_ERR_ARGUMENT;
    struct world *w = host_enter(s);
    if (!w)
        return LEASEHOLD_ERR_FORKED;
    struct member *m = s->host.data;
    if (!m->threaded)
        world_settle(w);
    if (mutex_lock(s->mutex) == 0) {
        if (!s->host_notified)
            rest(m);
        mutex_unlock(s->mutex);
    }
    host_leave(w);
    return 0;
}

int leasehold_service_fd(const leasehold_service *s)
{
    if (!s)
        return LEASEHOLD_ERR_ARGUMENT;
    const struct member *m = s->host.data;
    return mutex_forked(s->mutex) ? LEASEHOLD_ERR_FORKED : m->fd;
}

static int start_thread(struct member *m)
{
    if (m->threaded) {
        snprintf(m->service->error, sizeof m->service->error, "this service has a thread already");
        return LEASEHOLD_ERR_STATE;
    }
    m->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (m->wake_fd < 0)
        return LEASEHOLD_ERR_SYSTEM;
    if (thread_start(work, m, &m->thread) < 0) {
        m->wake_fd = fd_close(m->wake_fd);
        return LEASEHOLD_ERR_SYSTEM;
    }
    m->threaded = true;
    if (!m->service->host_notified)
        fd_drain(m->fd);
    fd_wake(m->wake_fd);
    return 0;
}

int leasehold_service_start_thread(leasehold_service *s)
{
    if (!s)
        return LEASEHOLD_ERR_ARGUMENT;
    int result = mutex_lock(s->mutex);
    if (result < 0)
        return result;
    result = start_thread(s->host.data);
    service_result(s, result);
    mutex_unlock(s->mutex);
    return result;
}

/* ---- opening and closing ---- */

static struct member *member_free(struct member *m)
{
    fd_close(m->fd);
    fd_close(m->wake_fd);
    world_unref(m->world);
    free(m);
    return NULL;
}

static int member_new(const leasehold_options *o, struct member **ret, char message[MESSAGE_MAX])
{
    struct member *m = calloc(1, sizeof *m);
    if (!m)
        return LEASEHOLD_ERR_MEMORY;
    m->wake_fd = -1;
    m->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    m->world = o && o->host ? world_ref(o->host) : world_new();
    int error = m->fd < 0 ? LEASEHOLD_ERR_SYSTEM : !m->world ? LEASEHOLD_ERR_MEMORY : 0;
    struct service_host host = { .transport = { &world_transport, m },
                                 .clock = { world_now, m->world },
                                 .wake = wake,
                                 .waiting = report_waiting,
                                 .settle = settle,
                                 .random = draw_random,
                                 .data = m };
    if (error == 0)
        error = service_new(&host, o, "default", &m->service, message);
    if (error < 0) {
        int reason = errno;
        member_free(m);
        errno = reason;
        return error;
    }
    *ret = m;
    return 0;
}

int leasehold_service_open(leasehold_service **ret, leasehold_options *o)
{
    char message[MESSAGE_MAX] = "";
    struct member *m = NULL;
    if (!ret)
        return options_refuse(o, "ret");
    int error = o ? leasehold_options_check(o) : 0;
    if (error < 0)
        return error;
    error = member_new(o, &m, message);
    if (error < 0)
        return options_result(o, error, message);
    BUG_UNLESS(m);
    struct world *w = host_enter(m->service);
    BUG_UNLESS(w);
    struct member **at = &w->members;
    while (*at)
        at = &(*at)->next;
    *at = m;
    error = make_namespace(w, options_value(m->service->options, SETTING_NAMESPACE));
    host_leave(w);
    if (error < 0) {
        leasehold_service_unref(m->service);
        return options_result(o, error, NULL);
    }
    *ret = m->service;
    return 0;
}

leasehold_service *leasehold_service_unref(leasehold_service *s)
{
    if (!s || mutex_forked(s->mutex))
        return NULL;
    struct member *m = s->host.data;
    struct mutex *mutex = mutex_ref(s->mutex);
    int cancel_state = thread_defer_cancel();
    if (m->threaded) {
        atomic_store(&m->stop_thread, true);
        fd_wake(m->wake_fd);
        pthread_join(m->thread, NULL);
    }
    struct world *w = host_enter(s);
    BUG_UNLESS(w && mutex_lock(mutex) == 0);
    struct member **at = &w->members;
    while (*at != m)
        at = &(*at)->next;
    *at = m->next;
    service_free(s);
    mutex_unlock(mutex);
    mutex_unref(mutex);
    host_leave(w);
    member_free(m);
    thread_restore_cancel(cancel_state);
    return NULL;
}
