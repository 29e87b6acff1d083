/* The heirs in a record: whom we name, and how long we wait for it. */
#include "base/time.h"
#include "election/internal.h"

#include <string.h>

bool outlive_names(const uint64_t heirs[RECORD_HEIRS_MAX], uint64_t nonce)
{
    for (int i = 0; i < RECORD_HEIRS_MAX; i++)
        if (heirs[i] && heirs[i] == nonce)
            return true;
    return false;
}

bool outlive_is_own_heir(const struct record_mark *mark)
{
    return mark->heir[0] && (mark->heir[0] & RECORD_NONCE_OF_PROCESS) == (mark->nonce & RECORD_NONCE_OF_PROCESS);
}

void outlive_mark(struct election *e, enum election_purpose purpose, bool may_apply, struct record *r)
{
    struct outlive *o = &e->outlive;
    int64_t long_ns = election_settings_long_lease_ns(&e->settings);
    if (!e->settings.outlive_ns)
        return;

    /* No promise counts after the end of the term, so heirs would only make the other candidates wait longer. */
    if (purpose == ELECTION_ACQUIRE || !long_ns || (term_renews_stop(e) && !may_apply))
        *o = (struct outlive){};
    else if (!may_apply)
        memcpy(o->named, o->wanted, sizeof o->named);

    memcpy(r->mark.heir, o->named, sizeof o->named);
    r->mark.heir_lease_ms = r->duration_ms;
    /* Without an heir, everybody waits for the short lease. */
    if (o->named[0])
        r->duration_ms = r->mark.duration_ms = long_ns / NS_PER_MS;
}

void outlive_wait(const struct election *e, const struct record *r, int64_t lease_ns, struct election_wait *ret)
{
    if (!r->mark.heir_lease_ms && !e->observed.record.mark.heir_lease_ms)
        return;

    /* Only the newest record can be replaced, so the leases of earlier ones do not count. But the first record after a deletion may come
     * from a backup. */
    ret->replaces_wait = record_has_valid_mark(&e->observed.record);
    ret->is_for_heirs = r->mark.heir[0] != 0;
    ret->ns = outlive_names(r->mark.heir, e->seat) ? r->mark.heir_lease_ms * NS_PER_MS : lease_ns;
}

int64_t outlive_without_us_ns(const struct election *e, const struct record *r)
{
    bool needs_us = r->mark.nonce == e->nonce || outlive_names(r->mark.heir, e->seat);
    return r->mark.heir[0] && !needs_us ? time_from_ms(r->mark.duration_ms) : 0;
}

/* Without a key file, a candidate that has never seen the lock object assumes a first installation, as it does without heirs. That is the
 * limit `newcomer`. */
static bool assumes_installation(const struct election *e)
{
    bool has_seen_object = e->observed.record.kind != RECORD_ABSENT || e->observed.edited_until.boot_ns != 0;
    return e->settings.without_key_file && !has_seen_object;
}

bool outlive_is_missing(const struct election *e, const struct record *r, const struct record_version *version, bool is_doubtful)
{
    const struct record *known = &e->observed.record;

    /* A manifest has no mark, and a doubtful release comes from a backup. */
    bool is_backup = r->mark.released && is_doubtful;
    bool is_deployed = r->kind == RECORD_EMPTIED && (!r->mark.present || is_backup);

    /* In the object of a known holder the usual rules apply. But another elector's release without a time looks like a manifest. */
    bool follows_holder = known->kind == RECORD_HELD && strcmp(version->uid, e->observed.version.uid) == 0;
    bool has_usual_rules = follows_holder && (record_has_valid_mark(known) || r->renew_us != 0);
    bool is_new = is_deployed && !has_usual_rules && !assumes_installation(e);
    return e->settings.outlive_ns && (r->kind == RECORD_ABSENT || is_new);
}

struct election_wait outlive_missing_wait(const struct election *e, const struct record *r)
{
    if (assumes_installation(e))
        return (struct election_wait){};

    /* A deletion ends a wait for the long lease, but not one for another elector. */
    bool follows_other_elector = e->observed.record.kind == RECORD_HELD && !record_has_valid_mark(&e->observed.record);
    return (struct election_wait){ .replaces_wait = r->kind == RECORD_ABSENT && !follows_other_elector,
                                   .ns = time_max(e->settings.lease_duration_ns, e->observed.last_leader.long_lease_ns) };
}

bool outlive_may_create(const struct election *e)
{
    return election_settings_create_lock(&e->settings);
}
