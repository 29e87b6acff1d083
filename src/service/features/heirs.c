#include "service/features/heirs.h"

#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "base/time.h"
#include "service/group.h"
#include "service/features/handover.h"
#include "service/features/heirs_report.h"
#include "service/features/rollout.h"
#include "service/features/withdrawals.h"
#include "service/lock.h"
#include "wire/handover.h"
#include "wire/heir.h"

/* A term needs a promise within the renew deadline, and this takes two messages of the standby. So a few can get lost. */
enum { MESSAGES_IN_A_DEADLINE = 8 };
enum { SILENT_INTERVALS = 3, MESSAGES_IN_A_SILENCE = 4 };

/* Returns for how long an heir may send no new promise. */
static int64_t silence_ns(const struct heirs *h)
{
    return SILENT_INTERVALS * election_settings(&h->group->election)->renew_interval_ns;
}

static void tell(const struct heirs *h, const char *to, struct heir_message *m)
{
    const struct service_peers *peers = &h->group->service->host.peers;
    char text[HEIR_MESSAGE_MAX];
    m->place = peers->place;
    m->zone = h->zone;
    if (!m->standbys.at[0][0]) /* there may be no room for both */
        snprintf(m->identity, sizeof m->identity, "%s", h->group->identity);
    peers->send(peers->data, to, text, heir_write(m, text));
}

/* Returns slot 0 if `g` is its second lock (service/base_group.h), else NULL. */
static const leasehold_group *slot_of(const leasehold_group *g)
{
    const leasehold_group *slot = g->is_base_group ? g->service->groups : NULL;
    while (slot && slot->base_group != &g->election)
        slot = slot->next;
    return slot;
}

/* ---- a standby ---- */

/* Returns true if this standby would do the work after the leader's death. A revision that is not proven may be unable to. */
static bool would_lead(const leasehold_group *g)
{
    const leasehold_group *slot = slot_of(g);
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

static void on_timer(struct timer *timer)
{
    struct heirs *h = HEAP_OWNER(timer, struct heirs, timer);
    const struct election *e = &h->group->election;
    leasehold_time now = service_now(h->group->service);
    if (!h->address[0])
        return;
    if (election_state(e) == ELECTION_CANDIDATE) {
        h->sent = now;
        tell(h, h->address,
             &(struct heir_message){
                 .to = h->leader, .from = election_seat(e), .is_able = is_able(h->group, now), .time = now, .echo = h->promised });
    }

    int64_t pause_ns = time_min(election_settings(e)->renew_deadline_ns / MESSAGES_IN_A_DEADLINE, silence_ns(h) / MESSAGES_IN_A_SILENCE);
    timers_set(&h->group->service->timers, timer, now.boot_ns + pause_ns);
}

static void follow(struct heirs *h, const json_t *object, uint64_t leader)
{
    leasehold_group *g = h->group;
    if (leader == h->leader)
        return;
    h->leader = leader;
    h->sent = h->promised = (leasehold_time){ 0 };
    heir_read_address(g->lock->dialect, object, g->name, leader, h->address);
    group_set_timer(g, &h->timer, 0);
}

/* The leader has answered our last message. An older answer counts for nothing: a repeated one would keep us waiting for ever. */
static void on_answer(struct heirs *h, const struct heir_message *m)
{
    if (m->echo.boot_ns != h->sent.boot_ns || m->echo.raw_ns != h->sent.raw_ns || h->sent.boot_ns == 0)
        return;
    h->sent = (leasehold_time){ 0 };
    group_step(h->group, &(struct election_event){ .kind = ELECTION_PROMISE_WANTED, .nonce = m->from });
    h->standbys = m->standbys;
    h->has_promised |= h->has_just_promised;
    if (h->has_just_promised)
        h->promised = m->time;
}

static void note_promise(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    struct heirs *h = g->states[FEATURE_HEIRS];
    (void)now_ns;
    h->has_just_promised = u->promised;
}

/* ---- a leader ---- */

static struct known *find_known(struct heirs *h, uint64_t nonce)
{
    struct known *oldest = NULL;
    for (int i = 0; i < HEIRS_KNOWN_MAX; i++) {
        struct known *k = &h->known[i];
        if (k->nonce == nonce)
            return k;
        /* If there are many standbys, we forget the one with the oldest promise, but no heir. */
        if (!outlive_names(election_wanted_heirs(&h->group->election), k->nonce) && (!oldest || k->promised_ns < oldest->promised_ns))
            oldest = k;
    }
    *oldest = (struct known){ .nonce = nonce };
    return oldest;
}

/* The next owner of slot 0 needs both locks, so the second one has the same processes as heirs. */
static bool inherits_slot(const struct heirs *h, uint64_t nonce)
{
    const leasehold_group *slot = slot_of(h->group);
    for (int i = 0; slot && i < RECORD_HEIRS_MAX; i++)
        if ((election_wanted_heirs(&slot->election)[i] & RECORD_NONCE_OF_PROCESS) == (nonce & RECORD_NONCE_OF_PROCESS))
            return true;
    return !slot;
}

/* How much we want it as an heir: in another place or at least on another machine, which do not fail together with ours, and the present
 * heirs before others. 0: it is silent, or has withdrawn. */
static int rank(const struct heirs *h, const struct known *k, int64_t now_ns, const uint64_t chosen[RECORD_HEIRS_MAX])
{
    const struct election *e = &h->group->election;
    if (!k->nonce || outlive_names(chosen, k->nonce) || now_ns - k->heard_ns > silence_ns(h))
        return 0;
    if (withdrawals_know(h->group, k->nonce))
        return 0;

    bool is_elsewhere = k->zone && h->zone && k->zone != h->zone, has_other_machine = k->place != h->group->service->host.peers.place;
    return 1 + 4 * is_elsewhere + 2 * has_other_machine + outlive_names(election_wanted_heirs(e), k->nonce);
}

static void choose(struct heirs *h)
{
    struct election_event event = { .kind = ELECTION_HEIRS };
    int64_t now_ns = service_now(h->group->service).boot_ns;
    if (election_failures(&h->group->election)) /* in an outage, each further heir would only be one more that must promise */
        return;
    for (int i = 0; i < RECORD_HEIRS_MAX; i++) {
        int best = 0;
        for (int k = 0; k < HEIRS_KNOWN_MAX; k++) {
            int its = rank(h, &h->known[k], now_ns, event.heirs);
            if (its <= best || !inherits_slot(h, h->known[k].nonce))
                continue;
            best = its;
            event.heirs[i] = h->known[k].nonce;
        }
    }
    if (memcmp(event.heirs, election_wanted_heirs(&h->group->election), sizeof event.heirs) != 0)
        group_step(h->group, &event);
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
    struct known *k = find_known(h, m->from);
    int64_t now_ns = service_now(h->group->service).boot_ns;
    /* A standby that gets no answers repeats its last promise. If we know no earlier one, only its age shows that. We take the age at our
     * last renewal, since we may have been throttled after it. */
    bool is_recent = m->echo.boot_ns && election_known_at(&h->group->election).boot_ns - m->echo.boot_ns <= silence_ns(h);
    bool has_new_promise = k->promised_ns ? m->echo.boot_ns > k->promised_ns : is_recent;
    k->promised_ns = time_max(k->promised_ns, m->echo.boot_ns);
    k->awaits_answer = k->awaits_answer || has_new_promise;

    /* While we cannot reach the server either, it is none the worse for being unable to take over. */
    if ((m->is_able && k->awaits_answer) || election_failures(&h->group->election))
        k->heard_ns = now_ns;
    k->place = m->place;
    k->zone = m->zone;
    memcpy(k->identity, m->identity, sizeof k->identity);
    if (m->echo.boot_ns)
        group_step(h->group, &(struct election_event){ .kind = ELECTION_PROMISED, .nonce = m->from, .sent = m->echo });
    heirs_log_outage(h);
    choose(h);
    if (!needs_promises(h->group))
        return;

    k->awaits_answer = false;
    /* This time must be read before the message leaves: a promise counts from it. */
    tell(h, from,
         &(struct heir_message){
             .to = m->from, .from = m->to, .standbys = h->standbys, .time = service_now(h->group->service), .echo = m->time });
}

/* ---- both ---- */

static bool renews(const struct election *e)
{
    return election_state(e) == ELECTION_LEADER || election_state(e) == ELECTION_FINISHING;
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
    if (election_state(&g->election) == ELECTION_LEADER) {
        heirs_log_outage(h);
        heirs_log(h);
        heirs_log_spread(h);
    } else {
        h->outage_ns = h->alone_ns = h->one_machine_ns = 0;
        memset(h->logged, 0, sizeof h->logged);
    }
    if (renews(&g->election))
        choose(h);
    bool is_led = record_has_marked_holder(record) && mark->heir_lease_ms && mark->nonce != election_nonce(&g->election) &&
                  !is_asked_to_leave(g, object, record);
    follow(h, object, is_led ? mark->nonce : 0);
}

static void note_missing_lock(leasehold_group *g, const json_t *object)
{
    if (object)
        return;
    lock_warn_group(g->lock, g,
                    "the lock does not exist, and with the option outlive nobody creates it: `leasehold doctor` prints the command");
    heirs_look(g, NULL, &(struct record){ .kind = RECORD_ABSENT });
}

/* Does nothing if the message is for another group. */
static void deliver(struct heirs *h, const char *from, const struct heir_message *m)
{
    const struct election *e = &h->group->election;
    if (m->withdrawn.ids[0]) {
        if (m->to != election_record(e)->mark.nonce)
            return;
        withdrawals_receive(h->group, &m->withdrawn);
        if (renews(e))
            choose(h);
    } else if (m->to == election_seat(e) && m->from == h->leader) {
        on_answer(h, m);
    } else if (m->to == election_nonce(e)) {
        remember_standby(&h->standbys, from);
        if (renews(e))
            on_message(h, from, m);
    }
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
    h->timer.fn = on_timer;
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
    .after_record = note_missing_lock,
    .on_update = note_promise,
    .before_write = heirs_put,
    .fill_metrics = heirs_count,
    .close = heirs_close,
};
