#include "service/features/relief.h"

#include <string.h>

#include "service/features/handover.h"
#include "service/features/pod_label.h"
#include "service/features/relief_rule.h"
#include "service/features/rollout.h"
#include "service/group.h"
#include "service/lock.h"
#include "wire/object.h"
#include "wire/unready.h"

struct relief_group {
    struct notice notice; /* reads our Pod */
    int64_t sent_ns;      /* of that read */
    uint64_t relievable;  /* the token of the term that this standby could relieve; 0: none */
    int64_t since_ns;     /* since when */
    uint64_t logged;      /* the token of our last term for which the log has named the cause */
};

/* Returns NULL if the group does not use this feature. */
static struct relief_group *state_of(const leasehold_group *g)
{
    return g->states[FEATURE_RELIEF];
}

static int64_t now_ns_of(const leasehold_group *g)
{
    return service_now(g->service).boot_ns;
}

bool relief_allows_preemption(const leasehold_group *g)
{
    return !state_of(g) || relief_is_fit(g->service->relief, now_ns_of(g));
}

/* ---- our Pod ---- */

static void on_pod(struct notice *n, const struct transport_answer *a)
{
    json_t *pod = NULL;
    bool is_read = notice_went_well(a) && object_parse(a->body, a->body_size, &pod) == 0;
    relief_see_pod(n->service->relief, is_read ? own_pod_state(pod) : POD_UNKNOWN, state_of(n->group)->sent_ns, now_ns_of(n->group));
    json_decref(pod);

    if (!notice_went_well(a))
        notice_warn(n, "patch", "pods", a);
}

/* The Role lets us patch the Pod for its label, but not get it. An empty patch changes nothing, and is answered with the Pod. */
static void read_pod(leasehold_group *g, int64_t now_ns)
{
    struct relief_group *own = state_of(g);
    if (own->notice.call || !relief_begin_read(g->service->relief, own->relievable != 0, now_ns))
        return;

    struct notice_request request = { .method = "PATCH",
                                      .content_type = "application/merge-patch+json",
                                      .path = pod_label_of(g)->path,
                                      .body = strdup("{}"),
                                      .body_size = strlen("{}") };
    own->sent_ns = now_ns;
    notice_send(&own->notice, &request, on_pod);
}

/* ---- the leader ---- */

static void log_cause(leasehold_group *g, int64_t now_ns)
{
    const struct relief *r = g->service->relief;
    uint64_t token = election_token(&g->election);
    if (!relief_is_marked(r, now_ns) || state_of(g)->logged == token)
        return;

    state_of(g)->logged = token;
    service_log(g->service, LEASEHOLD_LOG_WARNING,
                "%s: the kubelet of this node is silent, and Kubernetes has marked this Pod unready, so its Service does not reach it: %s",
                g->name,
                relief_is_wanted(r, now_ns) ? "the worker continues until a ready standby asks for a handover"
                                            : "earlier handovers did not last, so repair the node, or use `leasehold transfer`");
}

/* Each write also removes the note of an earlier term. */
static int put_note(const leasehold_group *g, json_t *object, const struct election_write *write)
{
    bool leads = write->purpose == ELECTION_RENEW && election_state(&g->election) == ELECTION_LEADER && !g->is_base_group;
    bool is_wanted = leads && relief_is_wanted(g->service->relief, now_ns_of(g));
    return unready_put(g->lock->dialect, object, g->name, is_wanted ? write->record.mark.token : 0);
}

static void count_handover(leasehold_group *g)
{
    if (!g->is_base_group)
        relief_see_handover(g->service->relief, now_ns_of(g));
}

/* ---- a standby ---- */

static bool could_relieve(const leasehold_group *g, const json_t *object, const struct record *record)
{
    bool stands_by = election_state(&g->election) == ELECTION_CANDIDATE && strcmp(record->holder, g->identity) != 0;
    if (!stands_by || !unready_is_noted(g->lock->dialect, object, g->name, record))
        return false;
    return !g->awaits_program && handover_would_lead(g) && rollout_allows_preemption(g);
}

/* A leader that hands over writes no note while its worker stops, but our request stays in the lock. */
static bool is_relieving(const leasehold_group *g)
{
    return g->lock && state_of(g) && (state_of(g)->relievable || strcmp(g->request.to, g->identity) == 0);
}

/* With --slots or --one-of, a standby can take only one of the groups. So it must stop only one worker. */
static bool relieves_another_group(const leasehold_group *g)
{
    for (const leasehold_group *other = g->service->groups; other; other = other->next)
        if (other != g && is_relieving(other))
            return true;
    return false;
}

static void follow_note(leasehold_group *g, json_t *object, const struct record *record, int64_t now_ns)
{
    struct relief_group *own = state_of(g);
    uint64_t token = could_relieve(g, object, record) && !relieves_another_group(g) ? record->mark.token : 0;
    if (token != own->relievable)
        own->since_ns = now_ns;
    own->relievable = token;

    /* The note is only as new as the renewal that has written it. The kubelet may have returned since an earlier one. */
    bool is_renewal = record->renew_us != election_record(&g->election)->renew_us;
    if (token && is_renewal && relief_is_due(g->service->relief, own->since_ns, now_ns))
        handover_request(g, object, token, "the leader's node is not ready");
}

/* ---- hooks ---- */

static void follow_record(leasehold_group *g, json_t *object, const struct record *record)
{
    bool is_stale = g->lock->received_version.resource_version < election_version(&g->election)->resource_version;
    if (is_stale || g->is_base_group)
        return;

    int64_t now_ns = now_ns_of(g);
    if (election_state(&g->election) == ELECTION_LEADER)
        log_cause(g, now_ns);
    follow_note(g, object, record, now_ns);
    read_pod(g, now_ns);
}

/* What a standby has seen before an outage may no longer be true. */
static void follow_failures(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    (void)u;
    if (election_failures(&g->election) > 0)
        state_of(g)->since_ns = now_ns;
}

static bool is_used(const leasehold_group *g, const leasehold_options *o)
{
    (void)o;
    return g->service->relief && pod_label_of(g);
}

static int open_group(leasehold_group *g, const leasehold_options *o)
{
    (void)o;
    state_of(g)->notice = (struct notice){ .service = g->service, .group = g };
    return 0;
}

/* No read needs to outlast the group. */
static void close_group(leasehold_group *g)
{
    service_cancel(g->service, &state_of(g)->notice.call);
}

const struct feature relief_feature = {
    .size = sizeof(struct relief_group),
    .is_used = is_used,
    .open = open_group,
    .on_record = follow_record,
    .on_update = follow_failures,
    .before_write = put_note,
    .before_resign = count_handover,
    .close = close_group,
};
