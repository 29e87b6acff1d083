#include "http/window.h"

static struct window after_answer(struct window w, struct window_sample sample)
{
    if (!sample.hangs)
        w.replaced = 0;
    else if (w.replaced < WINDOW_EXTRA_MAX)
        w.replaced += 2; /* with one, a full window would be replaced too late for its terms */

    int64_t size = HTTP_LOCK_CONNECTIONS_MAX + w.extra, needed = sample.took_ns * sample.calls / WINDOW_QUEUE_NS;
    if (sample.calls <= WINDOW_LONG_QUEUE || needed <= time_max(HTTP_LOCK_CONNECTIONS_MAX, size / 2))
        return w;

    w.answer_ns = sample.took_ns;
    w.closes_ns = sample.now_ns + WINDOW_KEEP_NS;
    if (needed > size && w.extra < WINDOW_EXTRA_MAX && sample.now_ns >= w.grows_ns)
        w.extra++;
    return w;
}

struct window window_step(struct window w, enum window_event event, struct window_sample sample)
{
    if (sample.now_ns >= w.closes_ns)
        w = (struct window){};
    if (event == WINDOW_SERVED)
        return after_answer(w, sample);

    if (event == WINDOW_FAILED) {
        w.extra /= 2;
    } else {
        w.extra -= w.extra > 0;
        w.grows_ns = sample.now_ns + WINDOW_PAUSE_NS;
    }
    return w;
}

int64_t window_hanging_ns(const struct window *w)
{
    return time_max(HTTP_HANGING_NS, 2 * w->answer_ns);
}

unsigned window_reserve(const struct window *w)
{
    return w->extra > 0 ? HTTP_LOCK_CONNECTIONS_MAX + w->replaced : 0;
}
