#include "service/features/heirs_choice.h"

#include <string.h>

#include "base/time.h"
#include "service/features/withdrawals.h"
#include "service/group.h"

enum { SETTLES_IN_AN_INTERVAL = 8 };

void heirs_choice_begin(struct heirs *h, int64_t now_ns)
{
    h->settled_ns = now_ns + election_settings(&h->group->election)->renew_interval_ns / SETTLES_IN_AN_INTERVAL;
    memset(h->hurried, 0, sizeof h->hurried);
}

/* ---- what the leader knows of its standbys ---- */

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

struct known *heirs_choice_note(struct heirs *h, const struct heir_message *m, int64_t now_ns)
{
    const struct election *e = &h->group->election;
    struct known *k = find_known(h, m->from);

    /* A standby that gets no answers repeats its last promise. If we know no earlier one, only its age shows that. We take the age at our
     * last renewal, since we may have been throttled after it. */
    bool is_recent = m->echo.boot_ns && election_known_at(e).boot_ns - m->echo.boot_ns <= heirs_silence_ns(h->group);
    bool has_new_promise = k->promised_ns ? m->echo.boot_ns > k->promised_ns : is_recent;
    k->promised_ns = time_max(k->promised_ns, m->echo.boot_ns);
    k->awaits_answer = k->awaits_answer || has_new_promise;

    k->sent_ns = now_ns;
    if (k->awaits_answer)
        k->willing_ns = now_ns;
    /* While we cannot reach the server either, it is none the worse for being unable to take over. */
    if ((m->is_able && k->awaits_answer) || election_failures(e))
        k->able_ns = now_ns;

    k->place = m->place;
    k->zone = m->zone;
    k->priority = m->priority;
    memcpy(k->identity, m->identity, sizeof k->identity);
    return k;
}

/* `since_ns` is one of the times of `k`. */
static bool counts(const struct heirs *h, const struct known *k, int64_t since_ns, int64_t now_ns)
{
    bool is_silent = since_ns == 0 || now_ns - since_ns > heirs_silence_ns(h->group);
    return !is_silent && !withdrawals_know(h->group, k->nonce);
}

/* ---- the choice ---- */

/* The next owner of slot 0 needs both locks, so the second one has the same processes as heirs. */
static bool inherits_slot(const struct heirs *h, uint64_t nonce)
{
    const leasehold_group *slot = heirs_slot_of(h->group);
    for (int i = 0; slot && i < RECORD_HEIRS_MAX; i++)
        if ((election_wanted_heirs(&slot->election)[i] & RECORD_NONCE_OF_PROCESS) == (nonce & RECORD_NONCE_OF_PROCESS))
            return true;
    return !slot;
}

/* How much we want it as an heir: in another place or at least on another machine, which do not fail together with ours, and the present
 * heirs before others. */
static int rank(const struct heirs *h, const struct known *k)
{
    bool is_elsewhere = k->zone && h->zone && k->zone != h->zone, has_other_machine = k->place != h->group->service->host.peers.place;
    return 1 + 4 * is_elsewhere + 2 * has_other_machine + outlive_names(election_wanted_heirs(&h->group->election), k->nonce);
}

/* The first heir has the highest priority. Otherwise a failover would go to another standby, which would soon have to hand over. */
static bool is_better(const struct heirs *h, const struct known *k, const struct known *other, bool is_first_heir)
{
    if (is_first_heir && k->priority != other->priority)
        return k->priority > other->priority;
    return rank(h, k) > rank(h, other);
}

static void choose_standbys(const struct heirs *h, bool must_be_able, int64_t now_ns, uint64_t ret[RECORD_HEIRS_MAX])
{
    for (int i = 0; i < RECORD_HEIRS_MAX; i++) {
        const struct known *best = NULL;
        for (const struct known *k = h->known; k < h->known + HEIRS_KNOWN_MAX; k++) {
            bool is_fit = counts(h, k, must_be_able ? k->able_ns : k->willing_ns, now_ns) && inherits_slot(h, k->nonce);
            if (is_fit && !outlive_names(ret, k->nonce) && (!best || is_better(h, k, best, i == 0)))
                best = k;
        }
        ret[i] = best ? best->nonce : 0;
    }
}

/* If the leader is its own heir, each standby waits for the long lease. So even one that promises nothing forbids that. After a request
 * to hand over, standbys send nothing. */
static bool may_have_standby(const struct heirs *h, int64_t now_ns)
{
    for (const struct known *k = h->known; k < h->known + HEIRS_KNOWN_MAX; k++)
        if (counts(h, k, k->sent_ns, now_ns))
            return true;
    return now_ns < h->settled_ns || h->is_asked_to_leave || withdrawals_show_objection(h->group);
}

void heirs_choice_make(struct heirs *h)
{
    const struct election *e = &h->group->election;
    struct election_event event = { .kind = ELECTION_HEIRS };
    int64_t now_ns = service_now(h->group->service).boot_ns;
    if (election_failures(e)) /* in an outage, each further heir would only be one more that must promise */
        return;

    choose_standbys(h, true, now_ns, event.heirs);
    if (!event.heirs[0] && election_settings(e)->without_key_file) {
        /* A standby that leads another slot, or whose revision is not proven, still promises. It withdraws if the leader falls silent. */
        choose_standbys(h, false, now_ns, event.heirs);
        if (!event.heirs[0] && !may_have_standby(h, now_ns))
            event.heirs[0] = election_seat(e);
    }

    if (memcmp(event.heirs, election_wanted_heirs(e), sizeof event.heirs) != 0)
        group_step(h->group, &event);
}

/* Until the next renewal, an outage would stop the work, or the standbys of a leader that is its own heir would wait for the long lease. */
static bool record_needs_heirs(const struct heirs *h)
{
    const struct record_mark *mark = &election_record(&h->group->election)->mark;
    return !mark->heir[0] || withdrawals_show_record(h->group) || outlive_is_own_heir(mark);
}

void heirs_choice_hurry(struct heirs *h)
{
    const struct election *e = &h->group->election;
    const uint64_t *wanted = election_wanted_heirs(e);
    bool is_new = wanted[0] && memcmp(wanted, h->hurried, sizeof h->hurried) != 0 &&
                  memcmp(wanted, election_record(e)->mark.heir, sizeof h->hurried) != 0;
    if (!is_new || !record_needs_heirs(h) || service_now(h->group->service).boot_ns < h->settled_ns)
        return;

    memcpy(h->hurried, wanted, sizeof h->hurried);
    group_step(h->group, &(struct election_event){ .kind = ELECTION_RENEW_NOW });
}
