#include "service/features/kubernetes_events.h"

#include <stdio.h>

#include "service/group.h"
#include "service/lock.h"
#include "service/notice.h"
#include "wire/notice.h"
#include "wire/pod.h"

struct kubernetes_events {
    struct notice notice;
    bool waits; /* an Event has to be sent */
    char what[NOTICE_WHAT_MAX];
};

static void send_event(struct kubernetes_events *k);

static void on_answer(struct notice *n, const struct transport_answer *a)
{
    struct kubernetes_events *k = HEAP_OWNER(n, struct kubernetes_events, notice);
    /* A lost Event is not sent again: the record itself shows the leader. */
    if (!notice_went_well(a))
        notice_warn(n, "create", "events", a);
    if (k->waits && !n->is_closed)
        send_event(k);
}

static void send_event(struct kubernetes_events *k)
{
    leasehold_group *g = k->notice.group;
    char path[POD_PATH_MAX];
    const struct notice_event e = { .dialect = g->lock->dialect,
                                    .namespace_ = g->namespace_,
                                    .lock_name = g->lock_name,
                                    .lock_uid = election_version(&g->election)->uid,
                                    .identity = g->identity,
                                    .what = k->what,
                                    .wall_us = service_now(g->service).wall_ns / 1000,
                                    .unique = service_random(g->service) };
    k->waits = false;
    if (notice_event_path(g->namespace_, path, sizeof path) < 0)
        return;

    struct notice_request request = { .method = "POST", .content_type = "application/json", .path = path };
    request.body = notice_event_body(&e, &request.body_size);
    notice_send(&k->notice, &request, on_answer);
}

static void post_event(leasehold_group *g, const char *what)
{
    struct kubernetes_events *k = g->states[FEATURE_KUBERNETES_EVENTS];
    snprintf(k->what, sizeof k->what, "%s", what);
    k->waits = true;
    if (!k->notice.call)
        send_event(k);
}

void kubernetes_events_outlived(leasehold_group *g, int64_t outage_ns)
{
    char what[NOTICE_WHAT_MAX], outage[SETTING_DURATION_MAX];
    if (!g->states[FEATURE_KUBERNETES_EVENTS])
        return;

    setting_duration_text(outage_ns / NS_PER_S * NS_PER_S, outage);
    snprintf(what, sizeof what, "worked on for %s without the API server, by promises of its heirs", outage);
    post_event(g, what);
}

static void follow_term(leasehold_group *g, const struct election_update *u, int64_t)
{
    if (u->stopped_leading)
        post_event(g, "stopped leading");
    if (u->started_leading)
        post_event(g, "became leader");
}

static bool is_used(const leasehold_group *g, const leasehold_options *o)
{
    return options_number(o, SETTING_KUBERNETES_EVENTS) && election_role(&g->election) != ELECTION_ROLE_OBSERVER;
}

static int open_group(leasehold_group *g, const leasehold_options *)
{
    struct kubernetes_events *k = g->states[FEATURE_KUBERNETES_EVENTS];
    k->notice = (struct notice){ .service = g->service, .group = g };
    return 0;
}

static void close_group(leasehold_group *g)
{
    struct kubernetes_events *k = g->states[FEATURE_KUBERNETES_EVENTS];
    notice_close(&k->notice);
}

const struct feature kubernetes_events_feature = {
    .size = sizeof(struct kubernetes_events),
    .is_used = is_used,
    .open = open_group,
    .on_update = follow_term,
    .close = close_group,
};
