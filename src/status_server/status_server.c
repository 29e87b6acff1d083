#include "status_server/status_server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/bug.h"
#include "base/fd.h"
#include "status_server/internal.h"
#include "service/group.h"
#include "base/system.h"
#include "base/thread.h"

/* ---- on the probe's thread ---- */

static void on_wake(evutil_socket_t fd, short, void *user)
{
    struct status_server *p = user;
    fd_drain(fd);
    pthread_mutex_lock(&p->lock);
    bool ends = p->ends;
    pthread_mutex_unlock(&p->lock);
    if (ends) {
        event_base_loopbreak(p->base);
        return;
    }
    status_server_serve(p);
}

static void *work(void *data)
{
    struct status_server *p = data;
    event_base_dispatch(p->base);
    return NULL;
}

/* ---- on the thread of the election's loop ---- */

int status_server_fd(const struct status_server *p)
{
    return p->ask_fd;
}

void status_server_turned(struct status_server *p)
{
    fd_drain(p->ask_fd);
    pthread_mutex_lock(&p->lock);
    p->turned = p->asked;
    bool complains = p->complaint[0] && !p->has_complained;
    p->has_complained |= complains;
    pthread_mutex_unlock(&p->lock);
    if (complains) /* the text does not change any more */
        service_log(p->groups[0]->service, LEASEHOLD_LOG_WARNING, "%s", p->complaint);
    fd_wake(p->wake_fd);
}

void status_server_set_worker(struct status_server *p, bool is_ready)
{
    p->is_worker_ready = is_ready;
    p->has_worker = true;
}

int64_t status_server_probed_ns(const struct status_server *p)
{
    return p->probed_ns;
}

void status_server_send(struct status_server *p, const char *name, const char *line, size_t size)
{
    char *text = NULL;
    int text_size = asprintf(&text, "event: %s\ndata: %.*s\n\n", name, (int)size, line);
    if (text_size < 0)
        return;

    pthread_mutex_lock(&p->lock);
    struct status_server_line *slot = &p->lines[p->line_count++ % STATUS_SERVER_LINES_MAX];
    free(slot->text);
    *slot = (struct status_server_line){ text, (size_t)text_size };
    pthread_mutex_unlock(&p->lock);
    fd_wake(p->wake_fd);
}

/* ---- open and close ---- */

/* Clients get the descriptors that the election never needs. Below that, they get a quarter, since the election usually needs few. */
static size_t connection_limit(void)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) < 0 || files.rlim_cur >= STATUS_SERVER_CONNECTIONS_MAX + STATUS_SERVER_DESCRIPTORS_KEPT)
        return STATUS_SERVER_CONNECTIONS_MAX;

    size_t all = (size_t)files.rlim_cur, quarter = all / 4;
    return all - quarter > STATUS_SERVER_DESCRIPTORS_KEPT ? all - STATUS_SERVER_DESCRIPTORS_KEPT : quarter;
}

static void set_up_loop(struct status_server *p, int listening)
{
    /* Stop the process if there is no memory for these few bytes, as httpd does. */
    p->base = event_base_new();
    BUG_UNLESS(p->base);
    p->on_wake = event_new(p->base, p->wake_fd, EV_READ | EV_PERSIST, on_wake, p);
    BUG_UNLESS(p->on_wake && event_add(p->on_wake, NULL) == 0);

    size_t connections = connection_limit(), half = connections / 2; /* readers stay, and must leave room for probes */
    p->readers_max = half < STATUS_SERVER_READERS_MAX ? half : STATUS_SERVER_READERS_MAX;
    p->httpd = httpd_open(p->base, connections, probe_answer, p);
    httpd_listen(p->httpd, listening);
}

/* Frees everything. The thread must have ended. */
static void take_down(struct status_server *p)
{
    httpd_close_all(p->httpd);
    httpd_close(p->httpd);
    BUG_UNLESS(!p->readers && !p->waiters);
    event_free(p->on_wake);
    httpd_free_base(p->base);
    for (size_t i = 0; i < STATUS_SERVER_LINES_MAX; i++)
        free(p->lines[i].text);
    close(p->wake_fd);
    close(p->ask_fd);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

int status_server_open(int listening, leasehold_group *const *groups, size_t group_count, struct grants *grants, struct status_server **ret,
                       char message[MESSAGE_MAX])
{
    BUG_UNLESS(group_count > 0);
    struct status_server *p = calloc(1, sizeof *p + group_count * sizeof(leasehold_group *));
    if (!p || (p->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0) {
        snprintf(message, MESSAGE_MAX, "cannot serve --http: %m");
        free(p);
        close(listening);
        return -1;
    }
    pthread_mutex_init(&p->lock, NULL);
    p->ask_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    for (size_t i = 0; i < group_count; i++)
        p->groups[i] = groups[i];
    p->group_count = group_count;
    p->grants = grants;
    p->started_s = (int64_t)time(NULL);
    set_up_loop(p, listening);
    if (p->ask_fd < 0 || thread_start(work, p, &p->thread) < 0) {
        char why[MESSAGE_MAX];
        system_call_explain(p->ask_fd < 0 ? "eventfd2" : "clone3 or clone", errno, why);
        snprintf(message, MESSAGE_MAX, "cannot serve --http: %.290s", why);
        take_down(p);
        return -1;
    }
    *ret = p;
    return 0;
}

int64_t status_server_start_s(const struct status_server *p)
{
    return p->started_s;
}

void status_server_set_start(struct status_server *p, int64_t started_s)
{
    p->started_s = started_s;
}

struct status_server *status_server_close(struct status_server *p)
{
    if (!p)
        return NULL;
    pthread_mutex_lock(&p->lock);
    p->ends = true;
    pthread_mutex_unlock(&p->lock);
    fd_wake(p->wake_fd);
    pthread_join(p->thread, NULL);
    take_down(p);
    return NULL;
}
