/* What other modules may know of an election. */
#include "election/internal.h"

const struct election_settings *election_settings(const struct election *e)
{
    return &e->settings;
}

enum election_role election_role(const struct election *e)
{
    return e->role;
}

const char *election_identity(const struct election *e)
{
    return e->identity;
}

uint64_t election_nonce(const struct election *e)
{
    return e->nonce;
}

enum election_state election_state(const struct election *e)
{
    return e->state;
}

bool election_is_closing(const struct election *e)
{
    return e->goal == ELECTION_TO_CLOSE;
}

bool election_renews_stop(const struct election *e)
{
    return term_renews_stop(e);
}

bool election_would_stay(const struct election *e)
{
    return term_renews(e) && e->goal == ELECTION_TO_LEAD;
}

bool election_is_held_back(const struct election *e)
{
    return e->leaving.hold_until_ns == LEASEHOLD_NEVER;
}

int64_t election_inherited_until_ns(const struct election *e)
{
    return e->inherited_until_ns;
}

bool election_knows_lock(const struct election *e)
{
    return e->observed.knows;
}

const struct record *election_record(const struct election *e)
{
    return &e->observed.record;
}

const struct record_version *election_version(const struct election *e)
{
    return &e->observed.version;
}

leasehold_time election_known_at(const struct election *e)
{
    return e->observed.known_at;
}

leasehold_time election_expires_at(const struct election *e)
{
    return e->observed.wait_until;
}

int64_t election_turn_ns(const struct election *e)
{
    return time_max(e->observed.wait_until.boot_ns, e->leaving.hold_until_ns);
}

int64_t election_unreleased_lease(const struct election *e)
{
    const struct record *r = &e->observed.record;
    if (record_is_held_by(r, e->nonce) && r->mark.heir[0])
        return election_recorded_lease(e);
    int64_t short_ns = time_max(e->settings.lease_duration_ns, time_from_ms(e->writes.acknowledged.lease_ms));
    return e->outlive.named[0] ? election_settings_long_lease_ns(&e->settings) : short_ns;
}

leasehold_time election_acquire_at(const struct election *e)
{
    return e->observed.acquire_at;
}

bool election_record_is_ours(const struct election *e)
{
    return e->writes.ours;
}

leasehold_time election_renewed_at(const struct election *e)
{
    return e->writes.acknowledged.sent;
}

bool election_is_writing(const struct election *e)
{
    return e->requests.writing;
}

bool election_awaits_turn(const struct election *e)
{
    return e->requests.awaits_turn;
}

uint32_t election_failures(const struct election *e)
{
    return e->requests.failures;
}

int64_t election_failing_since_ns(const struct election *e)
{
    return e->requests.failures ? e->requests.failing_since_ns : LEASEHOLD_NEVER;
}

int64_t election_round_trip_ns(const struct election *e)
{
    return e->requests.round_trip_ns;
}

uint64_t election_term(const struct election *e)
{
    return e->term.number;
}

uint64_t election_token(const struct election *e)
{
    return e->term.token;
}

leasehold_time election_stop_at(const struct election *e)
{
    return e->term.stop_at;
}

uint64_t election_seat(const struct election *e)
{
    return e->seat;
}

const uint64_t *election_wanted_heirs(const struct election *e)
{
    return e->outlive.wanted;
}

bool election_has_open_write(const struct election *e)
{
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++)
        if (e->writes.unanswered[i].stamp_us)
            return true;
    return e->requests.writing;
}

bool election_may_hold(const struct election *e)
{
    return election_has_open_write(e) || e->state == ELECTION_RELEASING || record_is_held_by(&e->observed.record, e->nonce);
}

bool election_is_leading(const struct election *e, leasehold_time now)
{
    return e->state == ELECTION_LEADER && !time_reached_by_any(now, e->term.stop_at);
}

const char *election_leader(const struct election *e)
{
    return e->leader;
}
