/* The window: how many further requests may be in flight while a slow server works through a long queue. No I/O, and no clock.
 *
 * Only good answers widen it, so a server that fails gets no further load. A window of zeros is closed, and changes nothing. */
#ifndef LEASEHOLD_HTTP_WINDOW_H
#define LEASEHOLD_HTTP_WINDOW_H

#include "http/http.h"

enum {
    WINDOW_LONG_QUEUE = 16, /* the window opens only for more requests than this */
    WINDOW_URGENT_MAX = 8,  /* with TLS, our own delays widen it up to this size */
    WINDOW_EXTRA_MAX = HTTP_LATE_CONNECTIONS_MAX - HTTP_LOCK_CONNECTIONS_MAX,
};
#define WINDOW_QUEUE_NS NS_PER_S                   /* all requests of the queue should be answered within this time */
constexpr int64_t WINDOW_KEEP_NS = 10 * NS_PER_S;  /* the window closes if half of it was enough for this long */
constexpr int64_t WINDOW_PAUSE_NS = 2 * NS_PER_S;  /* it does not grow for this long after a connection could not be opened */
constexpr int64_t WINDOW_URGENT_NS = 4 * NS_PER_S; /* with TLS, our own delays count only for a request that was queued this long */

struct window {
    unsigned extra;    /* requests in flight beyond HTTP_LOCK_CONNECTIONS_MAX */
    unsigned replaced; /* requests that may leave in the place of hanging ones, because the server answers others */
    int64_t answer_ns; /* how long a slow answer takes; 0: the window is closed */
    int64_t closes_ns, grows_ns;
};

enum window_event {
    WINDOW_SERVED,
    WINDOW_FAILED,      /* no answer, a 5xx, a 401 or a 429 */
    WINDOW_UNCONNECTED, /* a further connection was not accepted in time */
};

struct window_sample {
    int64_t now_ns, took_ns;
    unsigned calls; /* waiting or in flight */
    bool hangs;     /* the oldest of them has had no answer for window_hanging_ns() */
};

/* Returns the window after a request has ended. */
struct window window_step(struct window w, enum window_event event, struct window_sample sample);

/* Returns the time without an answer after which a request hangs. */
int64_t window_hanging_ns(const struct window *w);

/* Returns how many requests may leave beyond HTTP_LATE_CONNECTIONS_MAX while one hangs. All connections of the window may be frozen. */
unsigned window_reserve(const struct window *w);

#endif
