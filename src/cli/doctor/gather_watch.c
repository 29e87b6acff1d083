/* Tries whether a watch of the lock works. */
#include <stdio.h>

#include "base/time.h"
#include "cli/doctor/examination.h"
#include "wire/request.h"
#include "wire/status.h"
#include "wire/watch.h"

#define SHORT_WATCH "&timeoutSeconds=1"
#define EMPTY_WATCH "&labelSelector=leasehold-no-such-label"
/* How long to wait for the event with the present state of the lock. After a longer wait, renewals could fill the buffer of a proxy. */
constexpr int64_t FIRST_EVENT_NS = 3 * NS_PER_S;

/* Watches the lock for a second. Such a watch passes any proxy, since it ends. Returns true if it is answered, and has no event. */
static bool try_short_watch(struct examination *x, const char *path)
{
    struct api_answer answer;
    struct watch_decoder decoder = {};
    struct watch_event event;
    struct status status;

    examination_request(x, "GET", path, NULL, &answer);
    bool is_empty = answer.status == 200 && answer.size == 0;
    if (answer.status != 0 && answer.status != 200)
        examination_reason(&answer, x->watch.refusal, sizeof x->watch.refusal);
    else if (answer.status == 200 && watch_decoder_feed(&decoder, answer.body, answer.size) == 0 &&
             watch_decoder_next(&decoder, &event) > 0) {
        if (event.type == WATCH_ERROR)
            snprintf(x->watch.refusal, sizeof x->watch.refusal, "%s",
                     status_read(event.object, &status) == 0 ? status.message : "the server gives no reason");
        json_decref(event.object);
    }

    watch_decoder_free(&decoder);
    api_answer_clear(&answer);
    return is_empty;
}

void gather_watch(struct examination *x)
{
    char path[REQUEST_PATH_MAX], empty_path[sizeof path + sizeof EMPTY_WATCH], short_path[sizeof path + sizeof SHORT_WATCH];
    if (!x->lock_name[0] || x->watch.denied)
        return;

    /* Every server accepts this form from a candidate. */
    if (request_watch_path(x->dialect, x->namespace_, x->lock_name, REQUEST_ANY_VERSION, path, sizeof path) < 0)
        return;
    snprintf(empty_path, sizeof empty_path, "%s%s", path, EMPTY_WATCH);
    snprintf(short_path, sizeof short_path, "%s%s", path, SHORT_WATCH);

    /* A proxy that buffers passes on a watch that ends, or that fills its buffer. So try one that does neither. */
    bool are_headers_late = x->latency.count > 0 && api_watch_times_out(x->api, empty_path, API_WATCH_HEADERS, x->timeout_ns);
    bool has_no_event = try_short_watch(x, short_path);
    if (!are_headers_late)
        return;

    /* Some proxies send the headers with the first event, and each event at once. */
    if (has_no_event)
        x->watch.delivery = DOCTOR_HEADERS_LATE;
    else if (api_watch_times_out(x->api, path, API_WATCH_EVENT, time_min(x->timeout_ns, FIRST_EVENT_NS)))
        x->watch.delivery = DOCTOR_HELD_BACK;
}
