#include "fake/devserver/internal.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/fd.h"

enum { DESCRIPTORS_KEPT = 64, REBIND_PAUSE_MS = 50 };

/* ---- requests ---- */

static void on_request(void *user, struct httpd_connection *c, const struct httpd_request *request)
{
    struct devserver *d = user;
    const char *refusal = devserver_check_origin(request, d->host, (const char *const *)d->allow_hosts);

    if (refusal) {
        devserver_send_status(c, store_status(403, "Forbidden", refusal, NULL));
        return;
    }
    if (devserver_admin(d, c, request))
        return;
    struct devserver_call *call = devserver_call_new(request, d->options.read_yaml);
    const struct devserver_rule *rule = devserver_rules_take(&d->rules, call, request);
    if (rule)
        devserver_inject(d, rule, call, c);
    else
        devserver_serve(d, call, c);
}

/* ---- the listening socket ---- */

static int open_socket(struct devserver *d, const char *listen_text, char *error, size_t error_size)
{
    struct sockaddr_storage address = { .ss_family = AF_UNSPEC };
    socklen_t size = sizeof address;
    char port[8];

    int fd = httpd_socket(listen_text, DEVSERVER_BACKLOG, error, error_size);
    if (fd < 0)
        return -1;
    BUG_UNLESS(getsockname(fd, (struct sockaddr *)&address, &size) == 0);
    BUG_UNLESS(
        getnameinfo((struct sockaddr *)&address, size, d->host, sizeof d->host, port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) == 0);
    bool v6 = address.ss_family == AF_INET6;
    snprintf(d->address, sizeof d->address, v6 ? "[%s]:%s" : "%s:%s", d->host, port);
    d->listen_fd = fd;
    return 0;
}

/* ---- timers of faults ---- */

static void on_thaw(evutil_socket_t, short, void *user)
{
    struct devserver *d = user;
    d->frozen = false;
    httpd_freeze(d->http, false);
    devserver_stream_pump(d, true);
}

/* Listens again after a restart. Retries while it cannot, since another process may have taken the port, or closing connections may
 * still use it. */
static void on_rebirth(evutil_socket_t, short, void *user)
{
    struct devserver *d = user;
    char error[256];

    int listening = httpd_socket(d->address, DEVSERVER_BACKLOG, error, sizeof error);
    if (listening < 0) {
        struct timeval later = { .tv_usec = REBIND_PAUSE_MS * 1000L };
        event_add(d->rebirth, &later);
        return;
    }
    httpd_listen(d->http, listening);
}

static void on_stop(evutil_socket_t, short, void *user)
{
    struct devserver *d = user;
    event_base_loopbreak(d->base);
}

/* ---- opening and closing ---- */

static size_t connection_limit(size_t wanted)
{
    struct rlimit limit;
    size_t most = wanted != 0 ? wanted : DEVSERVER_CONNECTIONS_DEFAULT;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
        size_t free_descriptors =
            limit.rlim_cur > 2UL * DESCRIPTORS_KEPT ? (size_t)limit.rlim_cur - DESCRIPTORS_KEPT : (size_t)limit.rlim_cur / 2;
        if (most > free_descriptors)
            most = free_descriptors;
    }
    return most;
}

static void copy_hosts(struct devserver *d, const char *const *hosts)
{
    size_t count = 0;
    while (hosts && hosts[count] && count < DEVSERVER_ALLOW_HOSTS_MAX)
        count++;
    d->allow_hosts = calloc(count + 1, sizeof *d->allow_hosts);
    BUG_UNLESS(d->allow_hosts);
    for (size_t i = 0; i < count; i++) {
        d->allow_hosts[i] = strdup(hosts[i]);
        BUG_UNLESS(d->allow_hosts[i]);
    }
}

static void open_store(struct devserver *d, const struct devserver_options *o)
{
    int64_t now_us = devserver_now_us();
    struct store_options options = {
        .seed = (uint64_t)now_us ^ ((uint64_t)getpid() << 40) ^ (uint64_t)(uintptr_t)d,
        .objects_max = o->objects_max,
        .bytes_max = o->bytes_max,
        .history_max = o->history_max,
        .watches_max = o->watches_max,
    };
    d->store = store_open(&options, now_us);
}

int devserver_open(const struct devserver_options *options, struct devserver **ret, char *error, size_t error_size)
{
    static const struct devserver_options defaults;
    const struct devserver_options *o = options ? options : &defaults;
    struct devserver *d = calloc(1, sizeof *d);

    BUG_UNLESS(d);
    d->options = *o;
    d->listen_fd = -1;
    if (open_socket(d, o->listen ? o->listen : "127.0.0.1:0", error, error_size) < 0) {
        free(d);
        return -1;
    }
    d->base = event_base_new();
    d->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (!d->base || d->stop_fd < 0) {
        snprintf(error, error_size, "cannot make an event loop: %m");
        if (d->base)
            event_base_free(d->base);
        fd_close(d->stop_fd);
        close(d->listen_fd);
        free(d);
        return -1;
    }
    d->version = strdup(o->version ? o->version : "unknown");
    BUG_UNLESS(d->version);
    copy_hosts(d, o->allow_hosts);
    open_store(d, o);
    d->http = httpd_open(d->base, connection_limit(o->connections_max), on_request, d);
    httpd_take_bodies(d->http);
    d->stop = event_new(d->base, d->stop_fd, EV_READ | EV_PERSIST, on_stop, d);
    d->thaw = evtimer_new(d->base, on_thaw, d);
    d->rebirth = evtimer_new(d->base, on_rebirth, d);
    BUG_UNLESS(d->stop && d->thaw && d->rebirth && event_add(d->stop, NULL) == 0);
    *ret = d;
    return 0;
}

const char *devserver_address(const struct devserver *d)
{
    return d->address;
}

int devserver_run(struct devserver *d)
{
    if (d->listen_fd >= 0) {
        httpd_listen(d->http, d->listen_fd);
        d->listen_fd = -1;
    }
    return event_base_dispatch(d->base) < 0 ? -1 : 0;
}

void devserver_stop(struct devserver *d)
{
    fd_wake(d->stop_fd);
}

struct devserver *devserver_close(struct devserver *d)
{
    if (!d)
        return NULL;
    devserver_held_clear(d);
    d->http = httpd_close(d->http);
    BUG_UNLESS(!d->streams);
    devserver_rules_clear(&d->rules, 0);
    store_close(d->store);
    json_decref(d->line_object);
    free(d->line);
    event_free(d->stop);
    event_free(d->thaw);
    event_free(d->rebirth);
    httpd_free_base(d->base);
    fd_close(d->listen_fd);
    close(d->stop_fd);
    for (size_t i = 0; d->allow_hosts[i]; i++)
        free(d->allow_hosts[i]);
    free(d->allow_hosts);
    free(d->version);
    free(d);
    return NULL;
}
