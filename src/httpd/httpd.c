#include "httpd/httpd.h"

#include <arpa/inet.h>
#include <event2/listener.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bug.h"
#include "base/list.h"
#include "httpd/internal.h"

enum { ACCEPT_PAUSE_MS = 100 };

/* ---- accepting ---- */

static void peer_text(const struct sockaddr *address, char ret[INET6_ADDRSTRLEN])
{
    const void *bytes = address->sa_family == AF_INET6 ? (const void *)&((const struct sockaddr_in6 *)(const void *)address)->sin6_addr
                                                       : (const void *)&((const struct sockaddr_in *)(const void *)address)->sin_addr;
    if (!inet_ntop(address->sa_family, bytes, ret, INET6_ADDRSTRLEN))
        ret[0] = '\0';
}

/* What a client would lose if its connection were closed, in ascending order. */
enum loss { NOTHING = 0, IDLE_CONNECTION, HALF_A_REQUEST, REST_OF_AN_ANSWER, A_REQUEST };

static enum loss loss_of(const struct httpd_connection *c)
{
    if (c->state == ANSWERING)
        return A_REQUEST;
    if (httpd_backlog(c) > 0)
        return REST_OF_AN_ANSWER;
    return c->state == LINGERING ? NOTHING : httpd_is_reading(c) ? HALF_A_REQUEST : IDLE_CONNECTION;
}

/* Returns the connection that loses the least; of several, the oldest. Returns NULL if the handler has a request of each. */
static struct httpd_connection *least_needed(const struct httpd *h)
{
    struct httpd_connection *least = NULL;
    for (struct httpd_connection *c = h->first; c; c = c->next) /* from the newest to the oldest */
        if (loss_of(c) != A_REQUEST && (!least || loss_of(c) <= loss_of(least)))
            least = c;
    return least;
}

/* Sends complete answers that are still in the buffer, and ends the connection. What does not fit into the socket's buffer is lost. */
static void flush_and_drop(struct httpd_connection *c)
{
    struct evbuffer *output = bufferevent_get_output(c->stream);
    if (c->state != ANSWERING && evbuffer_get_length(output) > 0) {
        evbuffer_unfreeze(output, 1);
        (void)evbuffer_write(output, bufferevent_getfd(c->stream));
    }
    httpd_drop(c);
}

/* Makes room for a new client, so that a probe gets through even if other clients are idle, send very slowly, or do not read their answers.
 * Returns false if there is no room. */
static bool make_room(struct httpd *h)
{
    while (h->connections >= h->connections_max) {
        struct httpd_connection *c = least_needed(h);
        if (!c)
            return false;
        /* It may only look idle, with a request that the event loop has not seen yet. */
        if (httpd_read_now(c) && c->state != ANSWERING)
            flush_and_drop(c);
    }
    return true;
}

static void on_accept(struct evconnlistener *, evutil_socket_t fd, struct sockaddr *address, int, void *user)
{
    static const char full[] = "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 1\r\n"
                               "Content-Type: text/plain\r\nContent-Length: 23\r\n\r\ntoo many connections.\r\n";
    struct httpd *h = user;
    int on = 1;

    if (!make_room(h)) {
        (void)!write(fd, full, sizeof full - 1);
        close(fd);
        return;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    struct httpd_connection *c = calloc(1, sizeof *c);
    BUG_UNLESS(c);
    c->http = h;
    c->body = evbuffer_new();
    c->stream = bufferevent_socket_new(h->base, fd, 0);
    BUG_UNLESS(c->body && c->stream);
    peer_text(address, c->peer);
    LIST_ADD(h->first, c);
    h->connections++;
    httpd_start_reading(c);
}

/* There are no descriptors left. The new connection stays in the backlog, so without a pause the listener would try again in an endless
 * loop. */
static void on_accept_error(struct evconnlistener *listener, void *user)
{
    struct httpd *h = user;
    struct timeval pause = { .tv_usec = ACCEPT_PAUSE_MS * 1000L };
    evconnlistener_disable(listener);
    event_add(h->resume, &pause);
}

static void on_resume(evutil_socket_t, short, void *user)
{
    struct httpd *h = user;
    if (h->listener)
        evconnlistener_enable(h->listener);
}

struct httpd *httpd_open(struct event_base *base, size_t connections_max, httpd_handler *handler, void *user)
{
    struct httpd *h = calloc(1, sizeof *h);
    BUG_UNLESS(h);
    *h = (struct httpd){ .base = base, .handler = handler, .user = user, .connections_max = connections_max };
    h->resume = evtimer_new(base, on_resume, h);
    BUG_UNLESS(h->resume);
    return h;
}

void httpd_take_bodies(struct httpd *h)
{
    h->takes_bodies = true;
}

void httpd_listen(struct httpd *h, int fd)
{
    BUG_UNLESS(!h->listener);
    h->listener = evconnlistener_new(h->base, on_accept, h, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC, 0, fd);
    BUG_UNLESS(h->listener);
    evconnlistener_set_error_cb(h->listener, on_accept_error);
}

void httpd_unlisten(struct httpd *h)
{
    if (h->listener)
        evconnlistener_free(h->listener);
    h->listener = NULL;
    event_del(h->resume);
}

void httpd_close_all(struct httpd *h)
{
    struct httpd_connection *next;
    for (struct httpd_connection *c = h->first; c; c = next) {
        next = c->next;
        flush_and_drop(c);
    }
}

void httpd_freeze(struct httpd *h, bool frozen)
{
    h->frozen = frozen;
    for (struct httpd_connection *c = h->first; c; c = c->next) {
        if (frozen) {
            bufferevent_disable(c->stream, EV_READ);
            continue;
        }
        bufferevent_enable(c->stream, EV_READ);
        if (evbuffer_get_length(bufferevent_get_input(c->stream)) > 0)
            bufferevent_trigger(c->stream, EV_READ, BEV_OPT_DEFER_CALLBACKS);
    }
}

struct httpd *httpd_close(struct httpd *h)
{
    if (!h)
        return NULL;
    httpd_unlisten(h);
    httpd_close_all(h);
    BUG_UNLESS(!h->first && h->connections == 0);
    event_free(h->resume);
    free(h);
    return NULL;
}

/* A deferred callback holds a reference to the buffers of its connection until it has run, and event_base_free() would only cancel it.
 * libevent also defers callbacks by itself, while the input of a connection is full. */
void httpd_free_base(struct event_base *base)
{
    (void)event_base_loop(base, EVLOOP_NONBLOCK);
    event_base_free(base);
}

size_t httpd_connection_count(const struct httpd *h)
{
    return h->connections;
}
