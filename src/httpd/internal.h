/* What the files of this module share. Not for other modules. Each file calls only the files after it: httpd.c (the server and its
 * clients), request.c (reads requests), connection.c (writes answers, and ends connections). */
#ifndef LEASEHOLD_HTTPD_INTERNAL_H
#define LEASEHOLD_HTTPD_INTERNAL_H

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <netinet/in.h>

#include "httpd/httpd.h"

enum state {
    READING_HEAD = 0,
    READING_BODY,
    READING_CHUNK_SIZE,
    READING_CHUNK,
    READING_CHUNK_END,
    READING_TRAILERS,
    ANSWERING, /* the handler has the request */
    LINGERING  /* answered, and will be closed; reads and ignores input, because an early close could lose the answer */
};

struct httpd {
    struct event_base *base;
    struct evconnlistener *listener;
    struct event *resume; /* timer to accept connections again after there were no descriptors */
    httpd_handler *handler;
    void *user;
    size_t connections_max;
    size_t connections;
    bool takes_bodies;
    bool frozen;
    struct httpd_connection *first;
};

struct httpd_connection {
    struct httpd *http;
    struct bufferevent *stream;
    enum state state;
    struct httpd_head *head;
    char *head_text;
    size_t scanned; /* bytes of input already searched for the end of the head */
    struct evbuffer *body;
    size_t body_left;
    struct timeval began; /* when this request began to arrive, or when lingering began; else zero */
    char peer[INET6_ADDRSTRLEN];
    bool keep_alive;
    bool streaming;
    bool in_handler; /* do not free the connection before the handler has returned */
    bool doomed;
    bool peer_done; /* the client has closed its side, but can still read the answer */
    httpd_closed *closed;
    httpd_drained *drained;
    void *user;
    struct httpd_connection *previous, *next;
};

/* request.c */

/* Starts to read requests, one after the other, and to pass them to the handler. */
void httpd_start_reading(struct httpd_connection *c);
/* Reads and handles what has arrived, without waiting for the event loop. Returns false if the connection was freed. */
bool httpd_read_now(struct httpd_connection *c);
/* True if a part of a request has arrived. */
bool httpd_is_reading(const struct httpd_connection *c);

/* connection.c */

/* Ends the connection if there is no input for `read_s` seconds; 0: no limit. */
void httpd_set_timeouts(struct httpd_connection *c, int read_s);
/* If the last answer has been sent, closes our side, and gives the client a short time to close its own. Otherwise call it again then. */
void httpd_linger(struct httpd_connection *c);
/* Frees the connection. Do not call it while c->in_handler is set. */
void httpd_release(struct httpd_connection *c);
/* Ends a connection: calls its closed callback, and frees it now, or when the handler has returned. */
void httpd_drop(struct httpd_connection *c);

#endif
