/* An HTTP/1.1 server on libevent's buffered sockets. It reads complete requests, and writes answers and chunked streams.
 *
 * Here: framing, limits, keep-alive, and clients that disconnect. Not here: what a request means. We do not use evhttp 2.1, because it
 * cannot limit connections, and does not report a client that disconnects before its request. It also gives no access to the socket, which
 * is needed to reset or freeze a connection. */
#ifndef LEASEHOLD_HTTPD_HTTPD_H
#define LEASEHOLD_HTTPD_HTTPD_H

#include <event2/event.h>
#include <stddef.h>

enum {
    HTTPD_HEAD_BYTES_MAX = 64 * 1024,   /* request line and headers; with more the answer is 431 */
    HTTPD_HEADERS_MAX = 100,            /* header lines; with more the answer is 431 */
    HTTPD_BODY_BYTES_MAX = 1024 * 1024, /* request body; with more the answer is 413 */
    HTTPD_STRAY_BYTES_MAX = 1024,       /* the same for GET and HEAD, unless httpd_take_bodies() was called */
    HTTPD_IDLE_S = 300,                 /* a connection without a request is closed after this time */
    HTTPD_REQUEST_S = 30,               /* a request must arrive completely within this time; otherwise the answer is 408 */
    HTTPD_WRITE_S = 30,                 /* a client that reads nothing for this long is disconnected */
};

struct httpd;
struct httpd_connection;

struct httpd_header {
    const char *name;
    const char *value;
};

/* Valid until the handler returns. */
struct httpd_request {
    const char *method;
    const char *target;
    const struct httpd_header *headers;
    size_t header_count;
    const char *body; /* not NUL-terminated */
    size_t body_bytes;
    const char *peer; /* address without port */
};

/* Called when a complete request has arrived, or only its head if the server does not take bodies. The handler answers at once, or keeps
 * `c` and answers later. If the client disconnects before that, the closed callback is called. */
typedef void httpd_handler(void *user, struct httpd_connection *c, const struct httpd_request *request);

/* Called when the connection has ended. The connection's pointer must not be used after this call. */
typedef void httpd_closed(void *user);
/* Called when all that was written has been sent. */
typedef void httpd_drained(void *user);

/* Opens a socket that listens on "ADDRESS:PORT" ("127.0.0.1:0", "[::1]:8080", "localhost:80"). It is close-on-exec and non-blocking. Names
 * other than localhost are not resolved. With [::] it also listens on all IPv4 addresses. Returns the descriptor, or -1 with errno and a
 * message. errno is EINVAL if the text is not an address. */
int httpd_socket(const char *text, int backlog, char *error, size_t error_size);

/* Makes a server. Never returns NULL. If there are `connections_max` connections, a new client replaces one whose request is not being
 * handled, after answering a request that has arrived. If all requests are being handled, the new client gets a 503.
 *
 * A connection stores at most one head, one body and one answer: the next request is read when the last answer has been sent. Without
 * httpd_take_bodies() the handler gets only the head of a request. GET and HEAD are an exception: they may have a small body. */
struct httpd *httpd_open(struct event_base *base, size_t connections_max, httpd_handler *handler, void *user);
/* From now on the handler gets each request with its body, of at most HTTPD_BODY_BYTES_MAX. */
void httpd_take_bodies(struct httpd *h);
/* Starts to accept connections on a listening descriptor, and takes it over. httpd_unlisten() closes it. */
void httpd_listen(struct httpd *h, int fd);
void httpd_unlisten(struct httpd *h);
/* Closes all connections, and calls their closed callbacks. */
void httpd_close_all(struct httpd *h);
/* While the server is frozen, it accepts connections, but reads nothing from them. */
void httpd_freeze(struct httpd *h, bool frozen);
struct httpd *httpd_close(struct httpd *h);
/* Frees an event base that a server has used. Call it after httpd_close(), and after you have freed your own events. */
void httpd_free_base(struct event_base *base);
size_t httpd_connection_count(const struct httpd *h);

/* Returns the value of a header, or NULL if it is absent. Ignores the case of its name. */
const char *httpd_header_value(const struct httpd_request *request, const char *name);

/* Sets the callbacks for the request that is being handled; each may be NULL. They are valid until the next call, or until the answer has
 * ended. */
void httpd_expect(struct httpd_connection *c, httpd_closed *closed, httpd_drained *drained, void *user);
/* Writes a complete answer; without its body if the request is a HEAD. `headers`: more header lines, each with CRLF at its end, or NULL. */
void httpd_reply(struct httpd_connection *c, int code, const char *content_type, const char *headers, const char *body, size_t body_bytes);
/* Starts a chunked answer, and sends its head at once. */
void httpd_stream(struct httpd_connection *c, const char *content_type);
void httpd_chunk(struct httpd_connection *c, const char *data, size_t bytes);
void httpd_stream_end(struct httpd_connection *c);
/* Returns how many written bytes have not been sent yet. */
size_t httpd_backlog(const struct httpd_connection *c);
/* Closes the connection at once, without an answer; with RST if `reset` is true. The closed callback is not called. */
void httpd_abort(struct httpd_connection *c, bool reset);

const char *httpd_reason(int code);

/* ---- head.c: pure ---- */

struct httpd_head {
    const char *method;
    const char *target;
    struct httpd_header headers[HTTPD_HEADERS_MAX];
    size_t header_count;
    bool http10;
};

enum httpd_head_outcome { HTTPD_HEAD_OK = 0, HTTPD_HEAD_BAD, HTTPD_HEAD_TOO_MANY, HTTPD_HEAD_VERSION };

/* Parses the head of a request (request line and headers, without the empty line). `text` is NUL-terminated, and split in place. */
enum httpd_head_outcome httpd_head_parse(char *text, struct httpd_head *ret);

enum httpd_framing { HTTPD_FRAMING_NONE = 0, HTTPD_FRAMING_LENGTH, HTTPD_FRAMING_CHUNKED, HTTPD_FRAMING_BAD };

/* Returns how the end of the body is found. For HTTPD_FRAMING_LENGTH, *ret_length is the length, or SIZE_MAX if the number is too large. */
enum httpd_framing httpd_head_framing(const struct httpd_head *head, size_t *ret_length);

/* True if a header value, a list separated by commas, contains this token. Ignores case. */
bool httpd_has_token(const char *value, const char *token);

#endif
