/* What the files of this module share.
 *
 * status_server.c: the thread, and the data that it shares with the election's loop. endpoints.c: the answer for each path. */
#ifndef LEASEHOLD_STATUS_SERVER_INTERNAL_H
#define LEASEHOLD_STATUS_SERVER_INTERNAL_H

#include <event2/event.h>
#include <pthread.h>

#include "httpd/httpd.h"
#include "status_server/status_server.h"
#include "status_server/grants.h"

struct status_server_line {
    char *text; /* one complete server-sent event; NULL: none yet */
    size_t size;
};

/* A client that reads /events. */
struct status_server_reader {
    struct status_server *status_server;
    struct httpd_connection *connection;
    struct event *heartbeat;
    uint64_t next_line; /* number of the line to send next */
    bool relies;        /* it may work as long as it hears of no end */
    struct status_server_reader *next, *previous;
};

/* A client that waits for the answer of /livez. */
struct status_server_waiter {
    struct status_server *status_server;
    struct httpd_connection *connection;
    uint64_t question;
    struct event *timeout; /* the answer is 503 when this timer expires */
    struct status_server_waiter *next, *previous;
};

struct status_server {
    _Atomic int64_t started_s; /* start of this process, in seconds since 1970 */
    struct grants *grants;     /* NULL: none are given */
    pthread_t thread;
    struct event_base *base;
    struct httpd *httpd;
    struct event *on_wake;
    struct status_server_reader *readers;
    size_t reader_count, readers_max;
    struct status_server_waiter *waiters;

    int wake_fd; /* wakes the thread: there are new events, the election's loop has run, or the thread has to end */
    int ask_fd;  /* asks the election's loop to run, see status_server_fd() */

    _Atomic bool has_worker, is_worker_ready; /* see status_server_set_worker() */
    _Atomic int64_t probed_ns;                /* see status_server_probed_ns() */
    bool knows_kubelet;                       /* a probe has had its User-Agent */

    pthread_mutex_t lock; /* protects the fields below */
    bool ends;
    char complaint[MESSAGE_MAX]; /* about the first request for too much time; "": there was none */
    bool has_complained;
    uint64_t asked, turned; /* number of the newest request for /livez; newest one after which the election's loop has run */
    struct status_server_line lines[STATUS_SERVER_LINES_MAX];
    uint64_t line_count; /* all events until now; the newest is lines[(line_count - 1) % STATUS_SERVER_LINES_MAX] */

    size_t group_count;
    leasehold_group *groups[];
};

/* The handler for httpd: answers a request. */
void probe_answer(void *user, struct httpd_connection *c, const struct httpd_request *request);

/* Called on the thread after a wake-up. Sends new events to readers, and answers to clients that wait for /livez. */
void status_server_serve(struct status_server *p);

#endif
