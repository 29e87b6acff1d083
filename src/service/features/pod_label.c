#include "service/features/pod_label.h"

#include <stdio.h>
#include <string.h>

#include "base/bug.h"
#include "roster/leader_pod.h"
#include "service/features/run.h"
#include "service/group.h"
#include "service/lock.h"
#include "wire/notice.h"
#include "wire/object.h"

enum { PAUSE_DOUBLINGS = 5, LIMIT_FACTOR = 3 };
constexpr int64_t LIMIT_MAX_NS = 35 * NS_PER_S; /* the API server gives up after 34 s */

struct pod_label *pod_label_of(const leasehold_group *g)
{
    return g->lock ? g->states[FEATURE_POD_LABEL] : NULL;
}

bool pod_label_is_shared(const struct pod_label *l, const leasehold_group *with)
{
    const struct pod_label *other = pod_label_of(with);
    return other && strcmp(other->path, l->path) == 0 && strcmp(other->key, l->key) == 0 && strcmp(other->value, l->value) == 0;
}

leasehold_group *pod_label_find_leading(const struct pod_label *l)
{
    for (leasehold_group *g = l->notice.service->groups; g; g = g->next)
        if (pod_label_is_shared(l, g) && pod_label_of(g)->wanted)
            return g;
    return NULL;
}

static bool should_show(const struct pod_label *l)
{
    const leasehold_group *leading = pod_label_find_leading(l);
    return leading && !pod_label_of(leading)->is_withheld;
}

/* ---- time limits ---- */

/* An admission webhook that hangs delays each patch of a Pod, by 10 s at its default. So a slow request gives the next one more time. */
static int64_t earned_limit_ns(const struct pod_label *l)
{
    return time_min(time_max(LIMIT_FACTOR * l->took_ns, NOTICE_LIMIT_NS), LIMIT_MAX_NS);
}

static void note_duration(struct pod_label *l, const struct transport_answer *a)
{
    l->took_ns = a->outcome == TRANSPORT_NOT_SENT ? 0 : service_now(l->notice.service).boot_ns - l->sent_ns;
}

/* A slow request that is no longer wanted could label a standby, or take the label from a leader.
 *
 * The server may still apply a cancelled request, even after the next one. So a group keeps its own requests in order while they end
 * within NOTICE_LIMIT_NS. The requests of other groups have no such order, and label_repair.c undoes them only within that time. */
static void cancel_outdated(const struct pod_label *l)
{
    bool shows = should_show(l);
    for (const leasehold_group *g = l->notice.service->groups; g; g = g->next) {
        struct pod_label *sender = pod_label_of(g);
        if (!pod_label_is_shared(l, g) || sender->sends_label == shows)
            continue;

        bool is_slow = sender == l ? l->took_ns >= NOTICE_LIMIT_NS : earned_limit_ns(sender) > NOTICE_LIMIT_NS;
        if (is_slow)
            service_cancel(g->service, &sender->notice.call);
    }
}

/* ---- requests ---- */

static void send_label(struct pod_label *l);

static void try_again_later(struct pod_label *l)
{
    if (l->notice.is_closed)
        return;

    uint32_t doublings = l->failures < PAUSE_DOUBLINGS ? l->failures : PAUSE_DOUBLINGS;
    int64_t pause_ns = election_settings(&l->notice.group->election)->retry_period_ns * (INT64_C(1) << doublings);
    l->settled = false;
    l->failures++;
    group_set_timer(l->notice.group, &l->timer, pause_ns);
}

static void on_timer(struct timer *timer)
{
    send_label(HEAP_OWNER(timer, struct pod_label, timer));
}

static void send_request(struct pod_label *l, struct notice_request *request, notice_answer_fn *on_answer)
{
    bool is_cut_off = election_failures(&l->notice.group->election) > 0;
    request->limit_ns = is_cut_off ? NOTICE_LIMIT_NS : earned_limit_ns(l);
    l->sent_ns = service_now(l->notice.service).boot_ns;
    if (!notice_send(&l->notice, request, on_answer)) {
        l->took_ns = 0;
        try_again_later(l);
    }
}

static void on_cost(struct notice *n, const struct transport_answer *a)
{
    struct pod_label *l = HEAP_OWNER(n, struct pod_label, notice);
    note_duration(l, a);
    if (notice_is_denied(a) && !n->is_closed)
        lock_warn_group(n->group->lock, n->group,
                        "the API server allows the label of this Pod, but not its deletion cost, so a rollout may move the leader more "
                        "than once: allow the annotation " NOTICE_COST);
    else if (!notice_went_well(a) && a->status != 409)
        notice_warn(n, "patch", "pods", a);

    if (!l->settled)
        send_label(l);
    else if (!notice_went_well(a) && !notice_is_denied(a))
        try_again_later(l);
}

/* The cost has a request of its own, since a policy may allow only labels. */
static void send_cost(struct pod_label *l, const json_t *pod)
{
    static const char query[] = "?fieldManager=" NOTICE_MANAGER;
    bool leads = pod_label_find_leading(l) != NULL;
    if (!notice_cost_is_due(pod, leads))
        return;

    char path[POD_PATH_MAX + sizeof query];
    struct notice_request request = { .method = "PATCH", .content_type = "application/merge-patch+json", .path = path };
    snprintf(path, sizeof path, "%s%s", l->path, query);
    request.body = notice_cost_body(pod, leads, &request.body_size);
    send_request(l, &request, on_cost);
}

static void on_label(struct notice *n, const struct transport_answer *a)
{
    struct pod_label *l = HEAP_OWNER(n, struct pod_label, notice);
    note_duration(l, a);
    if (!notice_went_well(a)) {
        notice_warn(n, "patch", "pods", a);
        try_again_later(l);
        return;
    }

    for (const leasehold_group *g = n->service->groups; g; g = g->next)
        if (pod_label_is_shared(l, g))
            pod_label_of(g)->is_shown = l->sends_label;

    /* The label had to change again while this request was under way. */
    if (!l->settled) {
        send_label(l);
        return;
    }

    /* The answer has the whole Pod, so no right to read Pods is needed. */
    json_t *pod = NULL;
    if (object_parse(a->body, a->body_size, &pod) == 0)
        send_cost(l, pod);
    else
        try_again_later(l);
    json_decref(pod);
}

static void send_label(struct pod_label *l)
{
    if (l->settled)
        return;

    cancel_outdated(l);
    if (l->notice.call)
        return;

    timers_set(&l->notice.service->timers, &l->timer, LEASEHOLD_NEVER);
    l->settled = true;

    l->sends_label = should_show(l);
    struct notice_request request = { .method = "PATCH", .content_type = "application/merge-patch+json", .path = l->path };
    request.body = notice_label_body(l->key, l->sends_label ? l->value : NULL, &request.body_size);
    send_request(l, &request, on_label);
}

void pod_label_want(struct pod_label *l, bool wanted)
{
    const leasehold_group *g = l->notice.group;
    char name[MEMBER_NAME_MAX + 1];
    if (!leader_pod_name(g->identity, name) || pod_path(g->namespace_, name, l->path, sizeof l->path) < 0)
        return; /* check_options() has rejected such a name */

    l->wanted = wanted;
    l->settled = false;
    l->failures = 0;
    send_label(l);
}

/* One dead connection causes no warning, since a request lasts this long only after a slow one. */
void pod_label_warn_if_slow(const struct pod_label *l)
{
    leasehold_group *g = l->notice.group;
    bool awaits_label = l->notice.call && l->notice.on_answer == on_label;
    if (awaits_label && election_renewed_at(&g->election).boot_ns - l->sent_ns >= NOTICE_LIMIT_NS)
        lock_warn_group(
            g->lock, g,
            "the API server is slow to label this Pod, so its Service may reach no worker: check the admission webhooks for Pods");
}

/* ---- when the label changes ---- */

/* An earlier process of this Pod may have left it. */
static void remove_old_label(leasehold_group *g)
{
    pod_label_want(pod_label_of(g), false);
}

void notice_withhold_label(leasehold_group *g, bool is_withheld)
{
    BUG_UNLESS(mutex_lock(g->mutex) == 0);
    struct pod_label *l = pod_label_of(g);
    if (l)
        l->is_withheld = is_withheld;
    if (l && l->wanted) { /* the next turn sends it */
        l->settled = false;
        l->failures = 0;
        group_set_timer(g, &l->timer, 0);
        group_post(g);
    }
    mutex_unlock(g->mutex);
}

static void follow_term(leasehold_group *g, const struct election_update *u, int64_t)
{
    struct pod_label *l = pod_label_of(g);
    bool drains = l->drains_with_label && !l->is_withheld && election_state(&g->election) == ELECTION_FINISHING;
    if ((u->stop_work && !drains) || (u->stopped_leading && l->wanted))
        pod_label_want(l, false);
    if (u->started_leading || u->resumed)
        pod_label_want(l, true);
}

/* ---- the life of a group ---- */

static int check_options(const leasehold_options *o, const char *identity, char message[MESSAGE_MAX])
{
    const char *label = options_value(o, SETTING_LABEL_POD);
    char name[MEMBER_NAME_MAX + 1];
    if (strchr(label, ',')) {
        snprintf(message, MESSAGE_MAX, "label-pod is %.80s, but must be one label, like role=leader", label);
        return LEASEHOLD_ERR_OPTION;
    }
    if (label[0] && !leader_pod_name(identity, name)) {
        snprintf(message, MESSAGE_MAX,
                 "label-pod is %.80s, but this candidate is %.80s, and no Pod can have that name: set POD_NAME or the identity to the name "
                 "of the Pod",
                 label, identity);
        return LEASEHOLD_ERR_OPTION;
    }
    return 0;
}

static bool is_used(const leasehold_group *g, const leasehold_options *o)
{
    return strchr(options_value(o, SETTING_LABEL_POD), '=') && election_role(&g->election) != ELECTION_ROLE_OBSERVER;
}

static int open_group(leasehold_group *g, const leasehold_options *o)
{
    struct pod_label *l = pod_label_of(g);
    const char *label = options_value(o, SETTING_LABEL_POD);
    size_t key_length = strcspn(label, "=");
    snprintf(l->key, sizeof l->key, "%.*s", (int)key_length, label);
    snprintf(l->value, sizeof l->value, "%s", label + key_length + 1);

    l->notice = (struct notice){ .service = g->service, .group = g };
    l->drains_with_label = o->traits.drains_with_label;
    l->timer.fn = on_timer;
    return 0;
}

static void close_group(leasehold_group *g)
{
    struct pod_label *l = pod_label_of(g);
    timers_set(&g->service->timers, &l->timer, LEASEHOLD_NEVER);
    notice_close(&l->notice);
}

const struct feature pod_label_feature = {
    .size = sizeof(struct pod_label),
    .check = check_options,
    .is_used = is_used,
    .open = open_group,
    .on_begin = remove_old_label,
    .on_update = follow_term,
    .close = close_group,
};
