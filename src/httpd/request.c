/* Reads complete requests, within limits of size and time. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "base/bug.h"
#include "httpd/internal.h"

enum {
    CHUNK_LINE_MAX = 1024,
    INPUT_BYTES_MAX = HTTPD_HEAD_BYTES_MAX + CHUNK_LINE_MAX /* bodies are removed from the input as they arrive */
};

/* Answers a request that is not valid HTTP or exceeds a limit, and then ends the connection. */
static void refuse_framing(struct httpd_connection *c, int code, const char *why)
{
    char body[320];
    int size = snprintf(body, sizeof body,
                        "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"metadata\":{},\"status\":\"Failure\",\"message\":\"%s\","
                        "\"reason\":\"%s\",\"code\":%d}\n",
                        why, code == 413 ? "RequestEntityTooLarge" : "BadRequest", code);
    c->keep_alive = false;
    c->state = ANSWERING;
    httpd_reply(c, code, "application/json", NULL, body, (size_t)size);
}

static size_t body_limit(const struct httpd_connection *c)
{
    return c->http->takes_bodies ? HTTPD_BODY_BYTES_MAX : HTTPD_STRAY_BYTES_MAX;
}

static void refuse_body(struct httpd_connection *c)
{
    char why[64];
    snprintf(why, sizeof why, "Request entity too large: limit is %zu", body_limit(c));
    refuse_framing(c, 413, why);
}

/* True if the handler does not need the body to answer: the server takes no bodies, and so rejects all methods but GET and HEAD. */
static bool is_decided(const struct httpd_connection *c)
{
    return !c->http->takes_bodies && strcmp(c->head->method, "GET") != 0 && strcmp(c->head->method, "HEAD") != 0;
}

static void begin_body(struct httpd_connection *c)
{
    size_t length = 0;
    enum httpd_framing framing = httpd_head_framing(c->head, &length);
    const struct httpd_request request = { .headers = c->head->headers, .header_count = c->head->header_count };
    const char *expect = httpd_header_value(&request, "Expect");
    const char *connection = httpd_header_value(&request, "Connection");

    /* HTTP/1.0 has no chunks, and its keep-alive is optional: each answer ends with its connection. */
    c->keep_alive = !c->head->http10 && !httpd_has_token(connection, "close");
    if (is_decided(c) && (framing == HTTPD_FRAMING_CHUNKED || length > 0)) {
        c->keep_alive = false; /* the connection ends, so the body is ignored with all further input */
        c->state = READING_BODY;
        c->body_left = 0;
        return;
    }
    switch (framing) {
    case HTTPD_FRAMING_BAD:
        refuse_framing(c, 400, "Content-Length or Transfer-Encoding makes no sense");
        return;
    case HTTPD_FRAMING_CHUNKED:
        c->state = READING_CHUNK_SIZE;
        break;
    case HTTPD_FRAMING_NONE:
    case HTTPD_FRAMING_LENGTH:
        if (length > body_limit(c)) {
            refuse_body(c);
            return;
        }
        c->state = READING_BODY;
        c->body_left = length;
        break;
    }
    if (expect && strcasecmp(expect, "100-continue") == 0 && evbuffer_get_length(bufferevent_get_input(c->stream)) == 0)
        bufferevent_write(c->stream, "HTTP/1.1 100 Continue\r\n\r\n", 25);
}

/* Returns false if more input is needed. */
static bool read_head(struct httpd_connection *c, struct evbuffer *input)
{
    struct evbuffer_ptr from, end;
    size_t length = evbuffer_get_length(input);

    /* RFC 9112 requires that an empty line before a request is ignored. */
    while (c->scanned == 0 && length >= 2) {
        char start[2];
        evbuffer_copyout(input, start, 2);
        if (memcmp(start, "\r\n", 2) != 0)
            break;
        evbuffer_drain(input, 2);
        length -= 2;
    }
    if (length == 0)
        return false;
    /* No request begins with such a byte, but a TLS handshake does. Answer at once: a client that speaks TLS sends nothing more, and waits
     * for our part of the handshake. */
    unsigned char first;
    evbuffer_copyout(input, &first, 1);
    if ((first < ' ' && first != '\r') || first > '~') {
        refuse_framing(c, 400, "this is no HTTP: a server without TLS is at http://, not https://");
        return true;
    }
    size_t at = c->scanned > 3 ? c->scanned - 3 : 0;
    evbuffer_ptr_set(input, &from, at, EVBUFFER_PTR_SET);
    end = evbuffer_search(input, "\r\n\r\n", 4, &from);
    if (end.pos > HTTPD_HEAD_BYTES_MAX || (end.pos < 0 && length > HTTPD_HEAD_BYTES_MAX)) {
        refuse_framing(c, 431, "the head of the request is longer than 64 KiB");
        return true;
    }
    if (end.pos < 0) {
        c->scanned = length;
        return false;
    }
    size_t size = (size_t)end.pos;
    c->head_text = malloc(size + 1);
    c->head = calloc(1, sizeof *c->head);
    BUG_UNLESS(c->head_text && c->head);
    evbuffer_remove(input, c->head_text, size);
    evbuffer_drain(input, 4);
    c->head_text[size] = '\0';
    enum httpd_head_outcome outcome = strlen(c->head_text) == size ? httpd_head_parse(c->head_text, c->head) : HTTPD_HEAD_BAD;
    if (outcome == HTTPD_HEAD_OK)
        begin_body(c);
    else if (outcome == HTTPD_HEAD_TOO_MANY)
        refuse_framing(c, 431, "the request has more than 100 header lines");
    else
        refuse_framing(c, outcome == HTTPD_HEAD_VERSION ? 505 : 400, "the head of the request cannot be read as HTTP/1.1");
    return true;
}

static bool read_bytes(struct httpd_connection *c, struct evbuffer *input)
{
    int moved = evbuffer_remove_buffer(input, c->body, c->body_left);
    BUG_UNLESS(moved >= 0);
    c->body_left -= (size_t)moved;
    return c->body_left == 0;
}

/* Reads a line of the chunked framing; the caller frees it. Returns NULL if it has not arrived completely. */
static char *read_line(struct httpd_connection *c, struct evbuffer *input)
{
    char *line = evbuffer_readln(input, NULL, EVBUFFER_EOL_CRLF_STRICT);
    if (!line && evbuffer_get_length(input) > CHUNK_LINE_MAX)
        refuse_framing(c, 400, "a line of the chunked body is too long");
    return line;
}

static void begin_chunk(struct httpd_connection *c, const char *line)
{
    size_t digits = strspn(line, "0123456789abcdefABCDEF");
    if (digits == 0 || digits > 8 || (line[digits] != '\0' && line[digits] != ';' && line[digits] != ' ')) {
        refuse_framing(c, 400, "a chunk size cannot be read");
        return;
    }
    size_t size = (size_t)strtoul(line, NULL, 16);
    if (size + evbuffer_get_length(c->body) > body_limit(c)) {
        refuse_body(c);
        return;
    }
    c->body_left = size;
    c->state = size > 0 ? READING_CHUNK : READING_TRAILERS;
}

static void hand_over(struct httpd_connection *c)
{
    size_t size = evbuffer_get_length(c->body);
    struct httpd_request request = {
        .method = c->head->method,
        .target = c->head->target,
        .headers = c->head->headers,
        .header_count = c->head->header_count,
        .body = size > 0 ? (const char *)evbuffer_pullup(c->body, -1) : "",
        .body_bytes = size,
        .peer = c->peer,
    };
    c->state = ANSWERING;
    httpd_set_timeouts(c, 0);
    c->http->handler(c->http->user, c, &request);
}

/* Does one step of reading. Returns false if more input is needed. */
static bool step(struct httpd_connection *c)
{
    struct evbuffer *input = bufferevent_get_input(c->stream);
    char *line;

    switch (c->state) {
    case READING_HEAD:
        return read_head(c, input);
    case READING_BODY:
        if (!read_bytes(c, input))
            return false;
        hand_over(c);
        return true;
    case READING_CHUNK:
        if (!read_bytes(c, input))
            return false;
        c->state = READING_CHUNK_END;
        return true;
    case READING_CHUNK_SIZE:
    case READING_CHUNK_END:
    case READING_TRAILERS:
        line = read_line(c, input);
        if (!line)
            return c->state == ANSWERING;
        if (c->state == READING_CHUNK_SIZE)
            begin_chunk(c, line);
        else if (c->state == READING_CHUNK_END && line[0] == '\0')
            c->state = READING_CHUNK_SIZE;
        else if (c->state == READING_CHUNK_END)
            refuse_framing(c, 400, "a chunk does not end where it says");
        else if (line[0] == '\0')
            hand_over(c);
        free(line);
        return true;
    case ANSWERING:
        if (c->keep_alive)
            return false;
        evbuffer_drain(input, evbuffer_get_length(input));
        return false;
    case LINGERING:
        evbuffer_drain(input, evbuffer_get_length(input));
        return false;
    }
    return false;
}

/* ---- events ---- */

bool httpd_is_reading(const struct httpd_connection *c)
{
    return c->state < ANSWERING && (c->state != READING_HEAD || c->scanned > 0);
}

/* True if the next step may be done. A new request is read only after the last answer has been sent. So a client that does not read its
 * answers cannot make us store thousands of them. */
static bool may_go_on(const struct httpd_connection *c)
{
    return c->state != READING_HEAD || httpd_backlog(c) == 0;
}

/* Limits the total time of a request. The socket's timeout alone would not end a client that sends a few bytes from time to time. */
static void bound_request(struct httpd_connection *c)
{
    struct timeval now;
    if (!httpd_is_reading(c) && c->state != LINGERING) {
        c->began = (struct timeval){};
        return;
    }
    event_base_gettimeofday_cached(c->http->base, &now);
    if (c->began.tv_sec == 0) {
        c->began = now;
        if (httpd_is_reading(c))
            httpd_set_timeouts(c, HTTPD_REQUEST_S);
    } else if (now.tv_sec - c->began.tv_sec <= HTTPD_REQUEST_S) {
        return;
    } else if (c->state == LINGERING) {
        c->doomed = true;
    } else {
        refuse_framing(c, 408, "the request did not arrive whole in 30 s");
    }
}

static bool is_input_full(const struct httpd_connection *c)
{
    return evbuffer_get_length(bufferevent_get_input(c->stream)) >= INPUT_BYTES_MAX;
}

/* Returns false if the connection was freed.
 *
 * While the input is full and reading is enabled, libevent calls on_read() again and again. So a connection with a full input has reading
 * disabled between two calls of this function. */
static bool advance(struct httpd_connection *c)
{
    if (c->in_handler || c->http->frozen)
        return true;
    c->in_handler = true;
    if (is_input_full(c))
        bufferevent_enable(c->stream, EV_READ); /* takes effect when a step makes room */

    while (!c->doomed && !c->http->frozen && may_go_on(c) && step(c))
        c->began = httpd_is_reading(c) ? c->began : (struct timeval){};
    if (!c->doomed)
        bound_request(c);

    if (is_input_full(c))
        bufferevent_disable(c->stream, EV_READ);
    c->in_handler = false;
    if (!c->doomed)
        return true;
    httpd_release(c);
    return false;
}

bool httpd_read_now(struct httpd_connection *c)
{
    struct evbuffer *input = bufferevent_get_input(c->stream);
    evbuffer_unfreeze(input, 0);
    while (evbuffer_get_length(input) < INPUT_BYTES_MAX && evbuffer_read(input, bufferevent_getfd(c->stream), -1) > 0)
        continue;
    evbuffer_freeze(input, 0);
    return advance(c);
}

static void on_read(struct bufferevent *, void *user)
{
    advance(user);
}

static void on_write(struct bufferevent *stream, void *user)
{
    struct httpd_connection *c = user;
    if (c->state == LINGERING) {
        httpd_linger(c);
        if (c->peer_done)
            httpd_drop(c);
        return;
    }
    if (c->state == ANSWERING) {
        if (c->drained)
            c->drained(c->user);
        return;
    }
    if (evbuffer_get_length(bufferevent_get_input(stream)) > 0 && !advance(c))
        return;
    if (c->peer_done && !c->http->frozen && c->state != ANSWERING && httpd_backlog(c) == 0)
        httpd_drop(c);
}

static void on_event(struct bufferevent *stream, short what, void *user)
{
    struct httpd_connection *c = user;
    /* The client has closed only its sending side, and still waits for the answer, as `nc` does. Send the rest of the answer first. */
    if ((what & BEV_EVENT_EOF) != 0 && c->state != ANSWERING && evbuffer_get_length(bufferevent_get_output(stream)) > 0) {
        c->peer_done = true;
        return;
    }
    if ((what & BEV_EVENT_TIMEOUT) != 0 && (what & BEV_EVENT_READING) != 0 && httpd_is_reading(c)) {
        bufferevent_enable(stream, EV_READ);
        refuse_framing(c, 408, "the request did not arrive whole in 30 s");
        return;
    }
    httpd_drop(c);
}

void httpd_start_reading(struct httpd_connection *c)
{
    bufferevent_setcb(c->stream, on_read, on_write, on_event, c);
    bufferevent_setwatermark(c->stream, EV_READ, 0, INPUT_BYTES_MAX);
    httpd_set_timeouts(c, HTTPD_IDLE_S);
    bufferevent_enable(c->stream, EV_WRITE);
    if (c->http->frozen)
        bufferevent_disable(c->stream, EV_READ);
    else
        bufferevent_enable(c->stream, EV_READ);
}
