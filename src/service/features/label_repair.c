/* Corrects labels (pod_label.h) that a failure has left wrong: that of a lost leader, which cannot remove it, and our own
 * (docs/reference/kubernetes.md, "Reach only the leader"). */
#include <stdio.h>
#include <string.h>

#include "roster/leader_pod.h"
#include "service/features/pod_label.h"
#include "service/group.h"
#include "service/lock.h"
#include "wire/notice.h"
#include "wire/status.h"

enum { LOST_MAX = 4 }; /* a further lost leader replaces the oldest */

struct label_repair {
    struct notice notice; /* removes the label of a lost leader */
    /* The Pods of the lock's holder, and of earlier holders that did not release it. "": none. */
    char holder[MEMBER_NAME_MAX + 1], lost[LOST_MAX][MEMBER_NAME_MAX + 1];
    size_t losses, unlabelling; /* how many there were, and the index of the one that the request is for */

    bool is_cut_off;   /* the last request for the lock has failed */
    int64_t repeat_ns; /* the first renewal after this CLOCK_BOOTTIME sends our label again; 0: none does */
};

static struct label_repair *repair_of(const leasehold_group *g)
{
    return g->states[FEATURE_LABEL_REPAIR];
}

/* ---- the label of a lost leader ---- */

static void unlabel_lost(leasehold_group *g);

static void follow_holder(struct label_repair *r, const struct record *record)
{
    char pod[MEMBER_NAME_MAX + 1];
    if (!leader_pod_name(record->holder, pod))
        pod[0] = '\0';

    bool is_released = record->kind == RECORD_EMPTIED && record->mark.released;
    if (r->holder[0] && strcmp(r->holder, pod) != 0 && !is_released)
        snprintf(r->lost[r->losses++ % LOST_MAX], sizeof *r->lost, "%s", r->holder);
    snprintf(r->holder, sizeof r->holder, "%s", pod);
}

/* Returns true if the Pod leads a group with this label, or if we cannot know that now. */
static bool may_lead(const struct pod_label *l, const char *pod)
{
    char name[MEMBER_NAME_MAX + 1];
    for (const leasehold_group *g = l->notice.service->groups; g; g = g->next) {
        const struct election *e = &g->election;
        bool is_unknown = !election_knows_lock(e) || election_failures(e) > 0;
        bool leads = leader_pod_name(election_leader(e), name) && strcmp(name, pod) == 0;
        if (pod_label_is_shared(l, g) && (is_unknown || leads))
            return true;
    }
    return false;
}

static void on_answer(struct notice *n, const struct transport_answer *a)
{
    leasehold_group *g = n->group;
    struct label_repair *r = repair_of(g);
    bool is_final = notice_went_well(a) || notice_is_denied(a) || a->status == 404;
    if (n->is_closed || !is_final) /* the next renewal retries */
        return;

    struct status status = {};
    status_parse(a->body, a->body_size, &status);
    bool had_no_label = a->status == 422 && !status_is_admission(&status);
    if (notice_is_denied(a) && !had_no_label) {
        char text[MESSAGE_MAX];
        snprintf(text, sizeof text,
                 "the API server denies removing the label %.80s from %.80s, which lost the lock, so a Service may still send requests "
                 "there: allow this, as deploy/own-pod-policy.yaml of this version does",
                 pod_label_of(g)->key, r->lost[r->unlabelling]);
        lock_warn_group(g->lock, g, text);
    }

    r->lost[r->unlabelling][0] = '\0';
    unlabel_lost(g);
}

static void unlabel_lost(leasehold_group *g)
{
    struct label_repair *r = repair_of(g);
    const struct pod_label *l = pod_label_of(g);
    char path[POD_PATH_MAX];
    for (size_t i = 0; i < LOST_MAX && l->wanted && !r->notice.call; i++) {
        if (!r->lost[i][0] || may_lead(l, r->lost[i]) || pod_path(g->namespace_, r->lost[i], path, sizeof path) < 0)
            continue;

        struct notice_request request = { .method = "PATCH", .content_type = "application/json-patch+json", .path = path };
        request.body = notice_unlabel_body(l->key, l->value, &request.body_size);
        r->unlabelling = i;
        notice_send(&r->notice, &request, on_answer);
    }
}

/* ---- our own label ---- */

/* A new leader may not know yet that this Pod leads, and remove its label. That request ends within its time limit. */
static void undo_late_removal(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    struct label_repair *r = repair_of(g);
    struct pod_label *l = pod_label_of(g);
    const leasehold_group *leading = u->leader_changed ? pod_label_find_leading(l) : NULL;
    if (leading)
        repair_of(leading)->repeat_ns = time_sum(now_ns, NOTICE_LIMIT_NS);

    if (u->extended && r->repeat_ns && now_ns >= r->repeat_ns) {
        r->repeat_ns = 0;
        pod_label_want(l, l->wanted);
    }
}

static void retry_after_outage(leasehold_group *g)
{
    struct label_repair *r = repair_of(g);
    struct pod_label *l = pod_label_of(g);
    bool server_is_back = r->is_cut_off && election_failures(&g->election) == 0;
    r->is_cut_off = election_failures(&g->election) > 0;
    if (server_is_back && (!l->settled || l->notice.call)) {
        service_cancel(g->service, &l->notice.call); /* it may hang */
        pod_label_want(l, l->wanted);
    }
}

/* ---- hooks ---- */

static void on_update(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    follow_holder(repair_of(g), election_record(&g->election));
    if (u->started_leading || u->extended)
        unlabel_lost(g);

    undo_late_removal(g, u, now_ns);
    retry_after_outage(g);
    if (u->extended) /* last, since a request from the time of an outage must be cancelled before */
        pod_label_warn_if_slow(pod_label_of(g));
}

static bool is_used(const leasehold_group *g, const leasehold_options *)
{
    return pod_label_of(g) != NULL;
}

static int open_group(leasehold_group *g, const leasehold_options *)
{
    repair_of(g)->notice = (struct notice){ .service = g->service, .group = g };
    return 0;
}

static void close_group(leasehold_group *g)
{
    notice_close(&repair_of(g)->notice);
}

const struct feature label_repair_feature = {
    .size = sizeof(struct label_repair),
    .is_used = is_used,
    .open = open_group,
    .on_update = on_update,
    .close = close_group,
};
