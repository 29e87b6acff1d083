/* Writes the answers on a connection, and ends it. */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bug.h"
#include "base/list.h"
#include "httpd/internal.h"

enum {
    DATE_BYTES = 32, /* length of the Date header's value, with its NUL */
    LINGER_S = 2,
};

void httpd_set_timeouts(struct httpd_connection *c, int read_s)
{
    struct timeval read_after = { .tv_sec = read_s }, write_after = { .tv_sec = HTTPD_WRITE_S };
    bufferevent_set_timeouts(c->stream, read_s > 0 ? &read_after : NULL, &write_after);
}

static void forget_request(struct httpd_connection *c)
{
    free(c->head);
    free(c->head_text);
    c->head = NULL;
    c->head_text = NULL;
    evbuffer_drain(c->body, evbuffer_get_length(c->body));
    c->scanned = 0;
    c->closed = NULL;
    c->drained = NULL;
    c->user = NULL;
}

void httpd_release(struct httpd_connection *c)
{
    struct httpd *h = c->http;
    evutil_socket_t fd = bufferevent_getfd(c->stream);
    forget_request(c);
    LIST_DROP(h->first, c);
    h->connections--;

    /* libevent would close the socket only after it has accepted all waiting clients, which could use up the descriptors. */
    bufferevent_setfd(c->stream, -1);
    close(fd);
    bufferevent_free(c->stream);
    evbuffer_free(c->body);
    free(c);
}

void httpd_drop(struct httpd_connection *c)
{
    httpd_closed *closed = c->closed;
    c->closed = NULL;
    c->drained = NULL;
    if (closed)
        closed(c->user);
    if (c->in_handler)
        c->doomed = true;
    else
        httpd_release(c);
}

void httpd_abort(struct httpd_connection *c, bool reset)
{
    evutil_socket_t fd = bufferevent_getfd(c->stream);
    if (reset && fd >= 0) {
        struct linger now = { .l_onoff = 1, .l_linger = 0 };
        (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &now, sizeof now);
    }
    c->closed = NULL;
    httpd_drop(c);
}

/* ---- answering ---- */

void httpd_expect(struct httpd_connection *c, httpd_closed *closed, httpd_drained *drained, void *user)
{
    c->closed = closed;
    c->drained = drained;
    c->user = user;
}

void httpd_linger(struct httpd_connection *c)
{
    bool is_sent = httpd_backlog(c) == 0;
    httpd_set_timeouts(c, is_sent ? LINGER_S : 0);
    if (is_sent)
        (void)shutdown(bufferevent_getfd(c->stream), SHUT_WR);
}

/* The answer is written. Prepares for the next request, or ends the connection. */
static void finish(struct httpd_connection *c)
{
    size_t unread = evbuffer_get_length(bufferevent_get_input(c->stream));
    c->streaming = false;
    c->began = (struct timeval){};
    forget_request(c);
    if (!c->keep_alive || (c->peer_done && unread == 0)) {
        c->state = LINGERING;
        httpd_linger(c);
        return;
    }
    c->state = READING_HEAD;
    httpd_set_timeouts(c, HTTPD_IDLE_S);
    /* The next request may already be in the buffer. Outside of the handler, a connection reads only after an event, so trigger one. */
    if (!c->in_handler && unread > 0)
        bufferevent_trigger(c->stream, EV_READ, BEV_OPT_DEFER_CALLBACKS);
}

void httpd_reply(struct httpd_connection *c, int code, const char *content_type, const char *headers, const char *body, size_t body_bytes)
{
    BUG_UNLESS(c->state == ANSWERING && !c->streaming);
    struct evbuffer *output = bufferevent_get_output(c->stream);
    char date[DATE_BYTES];
    evutil_date_rfc1123(date, sizeof date, NULL);
    evbuffer_add_printf(
        output, "HTTP/1.1 %d %s\r\nDate: %s\r\nContent-Type: %s\r\nCache-Control: no-cache, private\r\nContent-Length: %zu\r\n%s%s\r\n",
        code, httpd_reason(code), date, content_type, body_bytes, c->keep_alive ? "" : "Connection: close\r\n", headers ? headers : "");
    /* There is no method if the head of the request was not valid. */
    bool to_head = c->head && c->head->method && strcmp(c->head->method, "HEAD") == 0;
    if (!to_head)
        evbuffer_add(output, body, body_bytes);
    finish(c);
}

void httpd_stream(struct httpd_connection *c, const char *content_type)
{
    BUG_UNLESS(c->state == ANSWERING && !c->streaming);
    c->streaming = true;
    evbuffer_add_printf(bufferevent_get_output(c->stream),
                        "HTTP/1.1 200 OK\r\nContent-Type: %s\r\nCache-Control: no-cache, private\r\n%s%s\r\n", content_type,
                        c->head->http10 ? "" : "Transfer-Encoding: chunked\r\n", c->keep_alive ? "" : "Connection: close\r\n");
}

void httpd_chunk(struct httpd_connection *c, const char *data, size_t bytes)
{
    BUG_UNLESS(c->streaming && bytes > 0);
    struct evbuffer *output = bufferevent_get_output(c->stream);
    if (c->head->http10) {
        evbuffer_add(output, data, bytes);
        return;
    }
    evbuffer_add_printf(output, "%zx\r\n", bytes);
    evbuffer_add(output, data, bytes);
    evbuffer_add(output, "\r\n", 2);
}

void httpd_stream_end(struct httpd_connection *c)
{
    BUG_UNLESS(c->streaming);
    if (!c->head->http10)
        evbuffer_add(bufferevent_get_output(c->stream), "0\r\n\r\n", 5);
    finish(c);
}

size_t httpd_backlog(const struct httpd_connection *c)
{
    return evbuffer_get_length(bufferevent_get_output(c->stream));
}
