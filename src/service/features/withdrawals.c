#include "service/features/withdrawals.h"

#include <stdlib.h>
#include <string.h>

#include "service/features/heirs_state.h"
#include "service/group.h"
#include "service/lock.h"
#include "wire/managers.h"
#include "wire/object.h"
#include "wire/request.h"

enum { TRIES_IN_A_PATIENCE = 4, LEAST_LATER_PAUSE_NS = 300 * NS_PER_MS };

struct withdrawal_news {
    leasehold_group *group;
    struct withdrawals known; /* our own, those of messages, and those that the local lock proves */
    struct withdrawals noted; /* in the newest object */
    struct timer timer;
    struct transport_call *call; /* reads or writes the note; NULL: none is under way */
    int64_t sent_ns;             /* of that call */
    int64_t stamp_us;            /* of the known record */
    int64_t heard_ns;            /* when that changed, or we last promised */
    int64_t next_try_ns;
    int64_t give_up_ns; /* while the group lingers */
    int last_tries;     /* how often it has tried since then */
};

static int64_t patience_ns(const leasehold_group *g)
{
    return election_settings_patience_ns(election_settings(&g->election));
}

/* Returns true if candidates that only read the lock would wait longer than we do. */
static bool has_news(const struct withdrawal_news *n)
{
    return withdrawals_cover(&n->known, election_record(&n->group->election)) && !withdrawals_show_record(n->group);
}

static uint64_t objection(const leasehold_group *g)
{
    return withdrawal_objection(election_record(&g->election)->mark.nonce);
}

/* A leader that hears of no standby is its own heir, so we would wait for the long lease. Returns true if it has renewed for a whole renew
 * deadline without answering us, as when a NetworkPolicy blocks UDP. */
static bool must_object(const struct withdrawal_news *n)
{
    const struct election *e = &n->group->election;
    const struct heirs *h = n->group->states[FEATURE_HEIRS];
    bool is_unheard = h->leader && h->renewed_ns - h->answered_ns >= election_settings(e)->renew_deadline_ns;
    return is_unheard && outlive_is_own_heir(&election_record(e)->mark) && !withdrawals_show_objection(n->group);
}

static bool has_to_write(const struct withdrawal_news *n)
{
    return has_news(n) || must_object(n);
}

static void send_to_all(const struct withdrawal_news *n)
{
    const leasehold_group *g = n->group;
    const struct heirs *h = g->states[FEATURE_HEIRS];
    const struct service_peers *peers = &g->service->host.peers;
    struct heir_message m = { .to = election_record(&g->election)->mark.nonce, .from = election_seat(&g->election), .withdrawn = n->known };
    char text[HEIR_MESSAGE_MAX];
    size_t size = heir_write(&m, text);

    if (h->address[0])
        peers->send(peers->data, h->address, text, size);
    for (int i = 0; i < HEIR_STANDBYS_MAX && h->standbys.at[i][0]; i++)
        peers->send(peers->data, h->standbys.at[i], text, size);
}

/* ---- the note ---- */

static void stop_lingering(leasehold_group *g)
{
    if (!g->lingers)
        return;
    g->lingers = false;
    group_post(g);
}

/* Reads the lock, or writes `body`. After a failure the timer tries again. */
static void request(struct withdrawal_news *n, const char *body, const struct transport_handler *handler)
{
    const leasehold_group *g = n->group;
    char path[REQUEST_PATH_MAX];
    struct transport_request r = { .method = body ? "PUT" : "GET",
                                   .path = path,
                                   .content_type = body ? "application/json" : NULL,
                                   .body = body,
                                   .body_size = body ? strlen(body) : 0,
                                   .limit_ns = 2 * patience_ns(g),
                                   .priority = TRANSPORT_PRIORITY_OTHER,
                                   .deadline = time_after(service_now(g->service), 2 * patience_ns(g)) };
    n->sent_ns = service_now(g->service).boot_ns;
    int error = request_lock_path(g->lock->dialect, g->lock->namespace_, g->lock->name, path, sizeof path);
    if (error >= 0 && body)
        error = managers_append_author(path, sizeof path);
    if (error >= 0)
        service_start(g->service, &r, handler, n, &n->call);
}

static void on_written(void *user, const struct transport_answer *a)
{
    struct withdrawal_news *n = user;
    n->call = NULL;
    if (a->outcome == TRANSPORT_ANSWERED && a->status == 200)
        stop_lingering(n->group);
}

/* A note changes the version. If we acquire the lock before we have seen that, our write has a conflict. The note may take twice as long as
 * the read that was just answered. */
static bool would_delay_our_term(const struct withdrawal_news *n)
{
    const leasehold_group *g = n->group;
    int64_t now_ns = service_now(g->service).boot_ns;
    int64_t seen_ns = now_ns + 2 * (now_ns - n->sent_ns);
    return !g->lingers && election_turn_ns(&g->election) <= seen_ns;
}

/* Returns what the note gets beside the known withdrawals, or 0. */
static uint64_t further_id(const struct withdrawal_news *n)
{
    if (n->group->lingers) /* a renewal that is under way may name our seat, and we will not see it any more */
        return election_seat(&n->group->election);
    return must_object(n) ? objection(n->group) : 0;
}

static void on_read(void *user, const struct transport_answer *a)
{
    static const struct transport_handler handler = { .on_answer = on_written };
    struct withdrawal_news *n = user;
    leasehold_group *g = n->group;
    json_t *object = NULL;
    size_t size;
    n->call = NULL;
    if (would_delay_our_term(n))
        return;
    if (a->outcome != TRANSPORT_ANSWERED || a->status != 200 || object_parse(a->body, a->body_size, &object) < 0)
        return;

    int added = heir_put_withdrawals(g->lock->dialect, object, g->name, &n->known, further_id(n));
    object_drop_managed_fields(object);
    char *body = added > 0 ? object_dump(object, &size) : NULL;
    if (body)
        request(n, body, &handler);
    else
        stop_lingering(g);
    free(body);
    json_decref(object);
}

/* A leader's next write replaces the record anyway. In an outage, the election finds out when the server is back. */
static bool may_write(const struct election *e)
{
    return election_state(e) == ELECTION_CANDIDATE && !election_is_writing(e) && !election_failures(e) && election_version(e)->author;
}

/* A closing group has little time, so it retries soon. After its first tries it slows down, to spare a server that fails. */
static int64_t next_pause_ns(struct withdrawal_news *n)
{
    if (!n->group->lingers)
        return patience_ns(n->group);
    int64_t pause_ns = patience_ns(n->group) / TRIES_IN_A_PATIENCE;
    return ++n->last_tries < TRIES_IN_A_PATIENCE ? pause_ns : time_max(pause_ns, LEAST_LATER_PAUSE_NS);
}

static void spread(struct withdrawal_news *n, int64_t now_ns)
{
    static const struct transport_handler handler = { .on_answer = on_read };
    leasehold_group *g = n->group;
    int64_t pause_ns = next_pause_ns(n);
    n->next_try_ns = now_ns + pause_ns / 2 + (int64_t)(service_random(g->service) % (uint64_t)pause_ns); /* heirs often end together */

    if (n->known.ids[0])
        send_to_all(n);
    if (!n->call && (g->lingers || may_write(&g->election)))
        request(n, NULL, &handler);
}

/* ---- when to withdraw ---- */

/* An heir has heard nothing of the leader for the renew deadline, so the term is ending anyway. The heir may be unable to take over: it
 * may be busy, be held back, or not reach the server. Without authors a withdrawal proves nothing, and would only cost its seat. */
static int64_t withdraw_at(const struct withdrawal_news *n)
{
    const struct election *e = &n->group->election;
    const struct record_mark *mark = &election_record(e)->mark;
    bool is_heir = election_state(e) == ELECTION_CANDIDATE && outlive_names(mark->heir, election_seat(e));
    if (!is_heir || !election_version(e)->author)
        return LEASEHOLD_NEVER;

    return time_sum(n->heard_ns, time_max(election_settings(e)->renew_deadline_ns, record_silence_ns(election_record(e))));
}

static void take_new_seat(leasehold_group *g)
{
    leasehold_service *s = g->service;
    struct heirs *h = g->states[FEATURE_HEIRS];
    h->sent = h->promised = (leasehold_time){};
    group_step(g, &(struct election_event){ .kind = ELECTION_WITHDRAW, .nonce = s->nonce | (s->elections++ & ~RECORD_NONCE_OF_PROCESS) });
}

static void set_timer(struct withdrawal_news *n)
{
    leasehold_group *g = n->group;
    int64_t at = withdraw_at(n);
    if (g->lingers)
        at = time_min(n->next_try_ns, n->give_up_ns);
    else if (has_to_write(n))
        at = time_min(at, time_max(n->next_try_ns, service_now(g->service).boot_ns));
    timers_set(&g->service->timers, &n->timer, at);
}

static void give_up(struct withdrawal_news *n)
{
    leasehold_group *g = n->group;
    char lease[SETTING_DURATION_MAX];
    setting_duration_text(election_recorded_lease(&g->election), lease);
    if (g->lingers && has_news(n))
        service_log(g->service, LEASEHOLD_LOG_WARNING,
                    "%s: the withdrawal could not be written: if the leader and all heirs end like this, new candidates wait for %s",
                    g->name, lease);
    stop_lingering(g);
}

static void on_timer(struct timer *timer)
{
    struct withdrawal_news *n = HEAP_OWNER(timer, struct withdrawal_news, timer);
    leasehold_group *g = n->group;
    int64_t now_ns = service_now(g->service).boot_ns;
    if (now_ns >= n->give_up_ns)
        give_up(n);
    if (now_ns >= withdraw_at(n))
        take_new_seat(g);
    if (g->lingers || has_to_write(n))
        spread(n, now_ns);
    set_timer(n);
}

/* If all Pods end while the server restarts, only the note can spare the next ones the long lease. */
static int64_t linger_ns(const struct withdrawal_news *n)
{
    const struct election_settings *s = election_settings(&n->group->election);
    return has_news(n) ? s->renew_deadline_ns : 2 * patience_ns(n->group);
}

/* A closed election promises nothing. If it has promised before, the leader may name it at any time. */
static void leave(struct withdrawal_news *n, int64_t now_ns)
{
    leasehold_group *g = n->group;
    const struct election *e = &g->election;
    const struct record *r = election_record(e);
    const struct heirs *h = g->states[FEATURE_HEIRS];
    withdrawals_add(&n->known, r, election_seat(e));
    if (!record_has_marked_holder(r))
        return;

    send_to_all(n);
    bool may_be_named = h->has_promised || withdrawals_cover(&n->known, r);
    bool release_has_failed = r->mark.nonce == election_nonce(e);
    g->lingers = (release_has_failed ? has_news(n) : may_be_named) && election_version(e)->author;
    service_cancel(g->service, &n->call);
    n->next_try_ns = now_ns;
    n->give_up_ns = now_ns + linger_ns(n);
}

static void on_update(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    const struct record *r = election_record(&g->election);
    if (u->promised || r->renew_us != n->stamp_us)
        n->heard_ns = now_ns;
    n->stamp_us = r->renew_us;

    withdrawals_add(&n->known, r, u->withdrawn);
    if (u->closed)
        leave(n, now_ns);
    set_timer(n);
}

/* ---- those of other candidates ---- */

static void shorten_wait(leasehold_group *g, const struct withdrawals *withdrawn)
{
    if (withdrawals_cover(withdrawn, election_record(&g->election)))
        group_step(g, &(struct election_event){ .kind = ELECTION_WITHDRAWN, .withdrawals = *withdrawn });
}

bool withdrawals_know(const leasehold_group *g, uint64_t seat)
{
    const struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    return withdrawals_have(&n->known, seat) || withdrawals_have(&n->noted, seat);
}

bool withdrawals_show_record(const leasehold_group *g)
{
    const struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    return withdrawals_cover(&n->noted, election_record(&g->election));
}

bool withdrawals_show_objection(const leasehold_group *g)
{
    const struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    return withdrawals_have(&n->noted, objection(g));
}

void withdrawals_receive(leasehold_group *g, const struct withdrawals *received)
{
    struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    if (!has_news(n) && !g->lingers) /* the sender writes first */
        n->next_try_ns = service_now(g->service).boot_ns + patience_ns(g);
    for (int i = WITHDRAWALS_MAX - 1; i >= 0; i--)
        withdrawals_add(&n->known, election_record(&g->election), received->ids[i]);
    shorten_wait(g, &n->known);
}

static void on_record(leasehold_group *g, json_t *object, const struct record *record)
{
    struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    heir_read_withdrawals(g->lock->dialect, object, g->name, &n->noted);
    withdrawals_add_ended(&n->known, record, g->service->predecessors, ELECTION_PREDECESSORS_MAX);
}

/* A Pod never leaves its machine. So a leader that ran in our Pod under another boot ID has ended with that boot. */
static bool has_ended_by_reboot(const struct heir_leader *leader, const struct heir_leader *own)
{
    bool ran_in_our_pod = own->pod && leader->pod == own->pod;
    bool are_boots_known = own->place && leader->place;
    return ran_in_our_pod && are_boots_known && leader->place != own->place;
}

static void after_record(leasehold_group *g, const json_t *object)
{
    struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    const struct heirs *h = g->states[FEATURE_HEIRS];
    if (!object)
        return;

    if (has_ended_by_reboot(&h->last, &h->own))
        withdrawals_add_ended(&n->known, election_record(&g->election), &h->last.nonce, 1);
    if (withdrawals_know(g, election_seat(&g->election))) /* the numbers of a process repeat after 65,536 */
        take_new_seat(g);
    shorten_wait(g, &n->known);
    shorten_wait(g, &n->noted);
}

static int withdrawals_open(leasehold_group *g, const leasehold_options *)
{
    struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    n->group = g;
    n->timer.fn = on_timer;
    return 0;
}

static void withdrawals_close(leasehold_group *g)
{
    struct withdrawal_news *n = g->states[FEATURE_WITHDRAWALS];
    service_cancel(g->service, &n->call);
    timers_set(&g->service->timers, &n->timer, LEASEHOLD_NEVER);
}

const struct feature withdrawals_feature = {
    .size = sizeof(struct withdrawal_news),
    .is_used = heirs_are_used,
    .open = withdrawals_open,
    .on_record = on_record,
    .after_record = after_record,
    .on_update = on_update,
    .close = withdrawals_close,
};
