/* Another elector may wait for its own lease duration instead of the one in our record, as the Python client and fabric8 7.4 do. Once it
 * has shown itself, our work must not rely on more than it has (docs/reference/deadlines.md, "Beside another elector"). */
#include "election/internal.h"

/* An elector writes a new renew time with each record. A manual edit of only the holder or the mark keeps the old one. */
static bool is_of_other_elector(const struct election *e, const struct record *r, const struct record_version *version)
{
    bool has_foreign_holder = r->kind == RECORD_HELD && !record_has_valid_mark(r);
    bool has_new_time = r->renew_us != 0 && r->renew_us != e->observed.record.renew_us;
    return has_foreign_holder && has_new_time && version->author != RECORD_BY_LEASEHOLD;
}

int64_t election_foreign_lease(const struct election *e, const struct record *r)
{
    return r->duration_ms > 0 ? time_from_ms(r->duration_ms) : e->settings.foreign_lease_ns;
}

/* The term keeps its length, so only the time to stop shrinks. Our record keeps its duration, and so do our waits. Programs that do the
 * work elsewhere rely on a fixed time to stop, and cannot learn of a shorter one. */
static bool give_up_growth(struct election_settings *s, int64_t peer_ns)
{
    bool relies_on_growth = s->grown_lease_ns > 0 && s->judged_lease_ns == s->lease_duration_ns;
    if (!relies_on_growth || peer_ns >= s->judged_lease_ns || s->work_is_elsewhere)
        return false;

    struct election_settings usual = *s;
    usual.judged_lease_ns = election_settings_usual_lease_ns(s);
    usual.stop_timeout_ns = election_settings_kill_ns(&usual) - election_settings_term_ns(s);
    if (election_settings_check(&usual, NULL) < 0)
        return false;
    *s = usual;
    return true;
}

static bool give_up_heirs(struct election_settings *s, int64_t peer_ns)
{
    if (peer_ns >= election_settings_long_lease_ns(s))
        return false;
    s->names_no_heirs = true;
    return true;
}

/* A term that runs ends in the same step, since another holder has the lock. So no deadline moves earlier that the work still has. */
void foreign_fit(struct election *e, const struct record *r, const struct record_version *version, struct election_update *update)
{
    bool has_its_lease = !expiry_released_with_holder(e, r);
    if (e->role != ELECTION_ROLE_CANDIDATE || !is_of_other_elector(e, r, version) || !has_its_lease)
        return;

    int64_t peer_ns = election_foreign_lease(e, r);
    update->gave_up_growth = give_up_growth(&e->settings, peer_ns);
    update->gave_up_heirs = give_up_heirs(&e->settings, peer_ns);
}
