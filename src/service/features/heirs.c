#include "service/features/heirs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "base/time.h"
#include "service/group.h"
#include "service/features/handover.h"
#include "service/features/heirs_choice.h"
#include "service/features/heirs_report.h"
#include "service/features/rollout.h"
#include "service/features/withdrawals.h"
#include "service/lock.h"
#include "wire/handover.h"
#include "wire/heir.h"

/* A term needs a promise within the renew deadline, and this takes two messages of the standby. So a few can get lost. */
enum { MESSAGES_IN_A_DEADLINE = 8 };
enum { MESSAGES_IN_A_SILENCE = 4 };
/* A standby can see a new term before its leader does, which then ignores the first message. */
enum { QUICK_TRIES = 3, QUICK_TRIES_IN_A_PAUSE = 16 };

static int64_t pause_ns(const struct heirs *h)
{
    int64_t deadline_ns = election_settings(&h->group->election)->renew_deadline_ns;
    return time_min(deadline_ns / MESSAGES_IN_A_DEADLINE, heirs_silence_ns(h->group) / MESSAGES_IN_A_SILENCE);
}

static void tell(const struct heirs *h, const char *to, struct heir_message *m)
{
    const struct service_peers *peers = &h->group->service->host.peers;
    char text[HEIR_MESSAGE_MAX];
    m->place = peers->place;
    m->zone = h->zone;
    m->priority = election_settings(&h->group->election)->priority;
    if (!m->standbys.at[0][0]) /* there may be no room for both */
        snprintf(m->identity, sizeof m->identity, "%s", h->group->identity);
    peers->send(peers->data, to, text, heir_write(m, text));
}

/* Returns for how long the server has not shown us the lock. */
static int64_t unanswered_ns(const struct heirs *h, int64_t now_ns)
{
    return now_ns - election_known_at(&h->group->election).boot_ns;
}

static bool reaches_server(const struct heirs *h, int64_t now_ns)
{
    return unanswered_ns(h, now_ns) < heirs_silence_ns(h->group);
}

static bool gives_or_needs_promises(const struct heirs *h)
{
    const struct election *e = &h->group->election;
    const struct record_mark *mark = &election_record(e)->mark;
    if (heirs_we_lead(h))
        return mark->heir[0] && !outlive_is_own_heir(mark);
    return outlive_names(mark->heir, election_seat(e));
}

/* While a renewal is late, the leader and its heirs find out which of them reach the server. A silent watch does not show that. */
static void ask_server(struct heirs *h, int64_t now_ns)
{
    bool is_in_doubt = gives_or_needs_promises(h) && now_ns - h->renewed_ns > heirs_silence_ns(h->group);
    if (!is_in_doubt || !reaches_server(h, now_ns))
        h->reached_ns = now_ns;
    if (is_in_doubt && unanswered_ns(h, now_ns) >= election_settings(&h->group->election)->renew_interval_ns)
        group_step(h->group, &(struct election_event){ .kind = ELECTION_READ_NOW });
}

/* ---- a standby ---- */

/* Returns true if this standby would do the work after the leader's death. A revision that is not proven may be unable to. */
static bool would_lead(const leasehold_group *g)
{
    const leasehold_group *slot = heirs_slot_of(g);
    if (rollout_lacks_proof(g))
        return false;
    if (!slot)
        return handover_would_lead(g);

    bool slot_exists = election_record(&slot->election)->kind != RECORD_ABSENT;
    return slot_exists && (election_has_work(&slot->election) || handover_would_lead(slot));
}

/* Returns true if this standby would take over, and the server has shown it a renewal lately. */
static bool is_able(const leasehold_group *g, leasehold_time now)
{
    const struct election *e = &g->election;
    return would_lead(g) && now.boot_ns - election_known_at(e).boot_ns < election_record(e)->mark.heir_lease_ms * NS_PER_MS;
}

static void send_to_leader(struct heirs *h, leasehold_time now)
{
    const struct election *e = &h->group->election;
    ask_server(h, now.boot_ns);
    h->sent = now;
    tell(h, h->address,
         &(struct heir_message){
             .to = h->leader, .from = election_seat(e), .is_able = is_able(h->group, now), .time = now, .echo = h->promised });
}

static void follow(struct heirs *h, uint64_t leader)
{
    if (leader == h->leader)
        return;

    h->leader = leader;
    h->answered_ns = service_now(h->group->service).boot_ns;
    h->sent = h->promised = (leasehold_time){};
    h->quick_tries = leader ? QUICK_TRIES : 0;
    snprintf(h->address, sizeof h->address, "%s", leader && h->last.nonce == leader ? h->last.address : "");
    group_set_timer(h->group, &h->timer, 0);
}

/* Returns true if only the leader is cut off from the server. Kubernetes will soon take its Pod out of its Service, so an heir should lead.
 * After an outage, the leader may come back later than we do, so it gets a renew deadline for that. */
static bool gives_up_leader(const struct heirs *h, const struct heir_message *answer)
{
    return answer->is_cut_off && answer->echo.boot_ns - h->reached_ns >= election_settings(&h->group->election)->renew_deadline_ns;
}

/* The leader has answered our last message. An older answer counts for nothing: a repeated one would keep us waiting for ever. */
static void on_answer(struct heirs *h, const struct heir_message *m)
{
    if (m->echo.boot_ns != h->sent.boot_ns || m->echo.raw_ns != h->sent.raw_ns || h->sent.boot_ns == 0)
        return;
    h->sent = (leasehold_time){};
    h->answered_ns = m->echo.boot_ns;
    h->quick_tries = 0;
    h->standbys = m->standbys;
    if (gives_up_leader(h, m))
        return;

    group_step(h->group, &(struct election_event){ .kind = ELECTION_PROMISE_WANTED, .nonce = m->from });
    if (!h->has_just_promised)
        return;

    if (h->promised.boot_ns == 0) /* the leader cannot name us until it has the first promise */
        group_set_timer(h->group, &h->timer, 0);
    h->has_promised = true;
    h->promised = m->time;
}

/* ---- a leader ---- */

/* The election ignores this promise unless the leader is its own heir. */
static void promise_to_self(struct heirs *h, leasehold_time now)
{
    const struct election *e = &h->group->election;
    group_step(h->group, &(struct election_event){ .kind = ELECTION_PROMISED, .nonce = election_seat(e), .sent = now });
    if (heirs_we_lead(h) && outlive_is_own_heir(&election_record(e)->mark))
        heirs_log_outage(h);
}

static void remember_standby(struct heir_standbys *s, const char *address)
{
    size_t old = 0;
    while (old < HEIR_STANDBYS_MAX - 1 && strcmp(s->at[old], address) != 0)
        old++;
    memmove(s->at + 1, s->at, old * sizeof *s->at);
    snprintf(s->at[0], sizeof s->at[0], "%s", address);
}

/* Without heirs in the record, promises serve only to choose some for the next renewal. Once that is late, they would only delay the
 * failover, until even the candidates that go last may acquire the lock. */
static bool needs_promises(const leasehold_group *g)
{
    const struct election *e = &g->election;
    int64_t age_ns = service_now(g->service).boot_ns - election_known_at(e).boot_ns;
    return election_record(e)->mark.heir[0] || age_ns <= election_settings(e)->renew_interval_ns;
}

/* A candidate has sent us a message, and perhaps a promise. It can also be the late answer of an earlier leader. That counts for nothing,
 * since it answers a message from before this term, and heirs are named only later. */
static void on_message(struct heirs *h, const char *from, const struct heir_message *m)
{
    int64_t now_ns = service_now(h->group->service).boot_ns;
    struct known *k = heirs_choice_note(h, m, now_ns);
    if (m->echo.boot_ns)
        group_step(h->group, &(struct election_event){ .kind = ELECTION_PROMISED, .nonce = m->from, .sent = m->echo });
    heirs_log_outage(h);
    heirs_choice_make(h);
    heirs_choice_hurry(h);
    if (!needs_promises(h->group))
        return;

    k->awaits_answer = false;
    /* This time must be read before the message leaves: a promise counts from it. */
    tell(h, from,
         &(struct heir_message){ .to = m->from,
                                 .from = m->to,
                                 .is_cut_off = !reaches_server(h, now_ns),
                                 .standbys = h->standbys,
                                 .time = service_now(h->group->service),
                                 .echo = m->time });
}

/* ---- both ---- */

static void on_timer(struct timer *timer)
{
    struct heirs *h = HEAP_OWNER(timer, struct heirs, timer);
    leasehold_time now = service_now(h->group->service);
    int64_t next_ns = now.boot_ns + pause_ns(h);

    if (heirs_we_lead(h)) {
        /* After a throttled process has woken up, its heirs only seem silent, until it has read their messages. */
        if (!election_wanted_heirs(&h->group->election)[0])
            heirs_choice_make(h);
        heirs_choice_hurry(h);
        ask_server(h, now.boot_ns);
        promise_to_self(h, now);
        if (now.boot_ns < h->settled_ns)
            next_ns = h->settled_ns;
    } else if (!h->address[0]) {
        return;
    } else if (election_state(&h->group->election) == ELECTION_CANDIDATE) {
        send_to_leader(h, now);
        if (h->quick_tries > 0) {
            h->quick_tries--;
            next_ns = now.boot_ns + pause_ns(h) / QUICK_TRIES_IN_A_PAUSE;
        }
    }
    timers_set(&h->group->service->timers, timer, next_ns);
}

static void on_update(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    struct heirs *h = g->states[FEATURE_HEIRS];
    h->has_just_promised = u->promised;
    if (u->started_leading || u->resumed) {
        heirs_choice_begin(h, now_ns);
        timers_set(&g->service->timers, &h->timer, h->settled_ns);
    }
}

/* Returns true if an operator or another candidate has asked the leader of this record to hand over. It does so by itself, unless it cannot
 * reach the server. */
static bool is_asked_to_leave(const leasehold_group *g, const json_t *object, const struct record *record)
{
    struct handover h;
    return handover_read(g->lock->dialect, object, g->name, &h) && h.token && handover_is_about(h.token, h.inexact, record->mark.token);
}

/* Finds out who leads, and where. */
static void heirs_look(leasehold_group *g, json_t *object, const struct record *record)
{
    struct heirs *h = g->states[FEATURE_HEIRS];
    const struct record_mark *mark = &record->mark;
    h->has_seen_lock = h->has_seen_lock || object;
    if (record->renew_us != h->stamp_us)
        h->renewed_ns = h->reached_ns = service_now(g->service).boot_ns;
    h->stamp_us = record->renew_us;
    if (!outlive_is_own_heir(&election_record(&g->election)->mark)) /* if we were cut off, its silence says nothing about UDP */
        h->answered_ns = service_now(g->service).boot_ns;

    bool has_outlive = record_has_marked_holder(record) && mark->heir_lease_ms;
    h->is_asked_to_leave = has_outlive && is_asked_to_leave(g, object, record);
    if (has_outlive && mark->nonce != h->last.nonce)
        h->last = heir_read_leader(g->lock->dialect, object, g->name);

    if (election_state(&g->election) == ELECTION_LEADER) {
        heirs_log_outage(h);
        heirs_log(h);
        heirs_log_spread(h);
    } else {
        h->outage_ns = h->heirless_ns = h->one_machine_ns = 0;
        memset(h->logged, 0, sizeof h->logged);
    }
    if (heirs_we_lead(h))
        heirs_choice_make(h);

    bool is_led = has_outlive && mark->nonce != election_nonce(&g->election) && !h->is_asked_to_leave;
    follow(h, is_led ? mark->nonce : 0);
}

static void note_missing_lock(leasehold_group *g)
{
    if (!election_settings_create_lock(election_settings(&g->election)))
        lock_warn_group(
            g->lock, g,
            "the lock does not exist, and with outlive-key-file no candidate creates it: `leasehold doctor` prints the command");
    heirs_look(g, NULL, &(struct record){ .kind = RECORD_ABSENT });
}

static void after_record(leasehold_group *g, const json_t *object)
{
    struct heirs *h = g->states[FEATURE_HEIRS];
    if (!object)
        note_missing_lock(g);
    else if (heirs_we_lead(h))
        heirs_choice_hurry(h);
}

/* Does nothing if the message is for another group. */
static void deliver(struct heirs *h, const char *from, const struct heir_message *m)
{
    const struct election *e = &h->group->election;
    if (m->withdrawn.ids[0]) {
        if (m->to != election_record(e)->mark.nonce)
            return;
        withdrawals_receive(h->group, &m->withdrawn);
        if (heirs_we_lead(h))
            heirs_choice_make(h);
    } else if (m->to == election_seat(e) && m->from == h->leader) {
        on_answer(h, m);
    } else if (m->to == election_nonce(e)) {
        remember_standby(&h->standbys, from);
        if (heirs_we_lead(h))
            on_message(h, from, m);
    }
}

const char *heirs_key(leasehold_service *s, const char *text, size_t size)
{
    uint64_t to, from;
    if (!heir_peek(text, size, &to, &from))
        return NULL;

    for (leasehold_group *g = s->groups; g; g = g->next) {
        const struct heirs *h = g->states[FEATURE_HEIRS];
        if (h && h->last.key[0] && (to == h->last.nonce || from == h->last.nonce))
            return h->last.key;
    }
    return NULL;
}

void heirs_receive(leasehold_service *s, const char *from, const char *text, size_t size)
{
    struct heir_message m;
    if (!heir_parse(text, size, &m))
        return;
    for (leasehold_group *g = s->groups; g; g = g->next)
        if (g->states[FEATURE_HEIRS] && g->lock)
            deliver(g->states[FEATURE_HEIRS], from, &m);
}

static int heirs_open(leasehold_group *g, const leasehold_options *o)
{
    struct heirs *h = g->states[FEATURE_HEIRS];
    const char *place = options_value(o, SETTING_PLACE);
    h->group = g;
    h->zone = place[0] ? digest_bytes(DIGEST_START, place, strlen(place)) : 0;
    h->is_chosen = options_number(o, SETTING_OUTLIVE) > 0;
    h->timer.fn = on_timer;

    h->own = (struct heir_leader){ .nonce = election_nonce(&g->election), .pod = o->traits.pod, .place = g->service->host.peers.place };
    if (election_settings(&g->election)->without_key_file)
        snprintf(h->own.key, sizeof h->own.key, "%016" PRIx64 "%016" PRIx64, service_random(g->service), service_random(g->service));
    return 0;
}

static void heirs_close(leasehold_group *g)
{
    struct heirs *h = g->states[FEATURE_HEIRS];
    timers_set(&g->service->timers, &h->timer, LEASEHOLD_NEVER);
}

const struct feature heirs_feature = {
    .size = sizeof(struct heirs),
    .is_used = heirs_are_used,
    .open = heirs_open,
    .on_record = heirs_look,
    .after_record = after_record,
    .on_update = on_update,
    .before_write = heirs_put,
    .fill_metrics = heirs_count,
    .close = heirs_close,
};
