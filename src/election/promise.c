/* What an heir promises, and how long a leader may go on by promises. */
#include "base/time.h"
#include "election/internal.h"

#include <string.h>

/* An heir promises nothing while a write of its own may take the lock, or may have taken it, or if it knows another holder, or that an
 * operator has written the record: then others may acquire the lock. */
static bool promise(struct election *e, leasehold_time now, uint64_t leader)
{
    const struct record *r = &e->observed.record;
    bool may_acquire = e->requests.writing || any_write_may_apply(e);
    bool is_leaders_record = record_is_held_by(r, leader) && !edit_by_other(e, &e->observed.version);
    if (e->state != ELECTION_CANDIDATE || may_acquire || !is_leaders_record)
        return false;
    if (!time_reached_by_all(now, e->observed.edited_until)) /* the record may come from a backup, whatever its author is */
        return false;

    e->observed.wait_until = time_later(e->observed.wait_until, time_after(now, r->mark.heir_lease_ms * NS_PER_MS));
    e->observed.acquire_at = time_later(e->observed.acquire_at, time_after(e->observed.wait_until, timing_delay(e, r)));
    return true;
}

static bool is_heir(const struct election *e, uint64_t nonce)
{
    return outlive_names(e->observed.record.mark.heir, nonce) || outlive_names(e->outlive.named, nonce);
}

/* Returns the promise of an heir, or an unused place for it. */
static struct outlive_promise *promise_of(struct election *e, uint64_t nonce)
{
    struct outlive_promise *unused = NULL;
    for (int i = 0; i < OUTLIVE_PROMISES_MAX; i++) {
        struct outlive_promise *p = &e->outlive.promises[i];
        if (p->nonce == nonce)
            return p;
        if (!is_heir(e, p->nonce))
            unused = p;
    }
    *unused = (struct outlive_promise){ .nonce = nonce }; /* there are no more heirs than places */
    return unused;
}

/* Returns since when all of these heirs have promised, but not earlier than `renewed`, nor later than `since`. */
static leasehold_time since_all(struct election *e, const uint64_t heirs[RECORD_HEIRS_MAX], leasehold_time renewed, leasehold_time since)
{
    for (int i = 0; i < RECORD_HEIRS_MAX; i++)
        if (heirs[i])
            since = time_earlier(since, time_later(renewed, promise_of(e, heirs[i])->sent));
    return since;
}

/* The term counts from the oldest of the newest promises. It ends with the long lease at the latest, since all others wait for that one. */
static void hear(struct election *e, const struct election_event *event, struct election_update *update)
{
    struct outlive *o = &e->outlive;
    const uint64_t *heirs = e->observed.record.mark.heir;
    bool holds_lock = term_runs(e) && e->writes.ours;
    bool has_heirs = heirs[0] && o->named[0];
    if (!holds_lock || !has_heirs || !is_heir(e, event->nonce))
        return;

    struct outlive_promise *p = promise_of(e, event->nonce);
    p->sent = time_later(p->sent, event->sent);

    leasehold_time renewed = e->writes.acknowledged.sent;
    leasehold_time since = time_after(renewed, election_settings_outlive_ns(&e->settings));
    term_extend(e, since_all(e, o->named, renewed, since_all(e, heirs, renewed, since)), update);
}

/* Ends the wait for the known record after `left_ns`, but not before a short lease has passed. */
static void shorten_wait(struct election *e, leasehold_time now, int64_t left_ns)
{
    const struct record *r = &e->observed.record;
    bool may_be_restored = !edit_by_leasehold(e, &e->observed.version); /* then the leader may have other heirs */
    leasehold_time end = time_later(e->observed.firm_until, time_after(now, time_max(left_ns, time_from_ms(r->mark.heir_lease_ms))));
    if (may_be_restored || end.boot_ns >= e->observed.wait_until.boot_ns)
        return;
    e->observed.wait_until = end;
    e->observed.acquire_at = time_after(end, timing_delay(e, r));
}

/* The leader counts from the send of the known record, or from a promise before the withdrawal. Both were before now. */
void promise_withdrawn(struct election *e, leasehold_time now, const struct withdrawals *withdrawn)
{
    if (withdrawals_cover(withdrawn, &e->observed.record))
        shorten_wait(e, now, 0);
}

/* No promise extends a term beyond the long lease of its last record. */
void promise_aged(struct election *e, leasehold_time now, int64_t age_ns)
{
    const struct record *r = &e->observed.record;
    bool has_long_lease = record_has_marked_holder(r) && r->mark.heir[0];
    if (has_long_lease && age_ns > 0)
        shorten_wait(e, now, election_recorded_lease(e) - age_ns);
}

void promise_event(struct election *e, leasehold_time now, const struct election_event *event, struct election_update *update)
{
    if (!e->settings.outlive_ns)
        return;

    if (event->kind == ELECTION_HEIRS)
        memcpy(e->outlive.wanted, event->heirs, sizeof event->heirs);
    else if (event->kind == ELECTION_PROMISE_WANTED)
        update->promised = promise(e, now, event->nonce);
    else
        hear(e, event, update);
}
