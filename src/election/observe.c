/* What is known of the lock (rules "wait from the receipt" and "watch is a hint"). */
#include "election/internal.h"

#include <string.h>

/* A frozen leader tries again after at most half of this time, and then needs a read and a write. On a slow server it gets more, but never
 * more than half a retry period: after the next failure the head start begins anew. */
enum { HEAD_START_NS = 500 * NS_PER_MS, HEAD_START_ANSWERS = 4 };

/* Returns true when `version` is older than what is known. A watch can repeat events and go back in time. A read can
 * have left before a newer answer arrived. But a read that left after that answer is right even if its version is lower
 * (a restored etcd), because it is a quorum read. */
static bool is_stale(const struct election *e, enum observe_source source, const struct record_version *version)
{
    if (!e->observed.knows)
        return false;
    if (source == OBSERVED_BY_WATCH)
        return version->resource_version <= e->observed.newest;
    if (source == OBSERVED_BY_WRITE)
        return version->resource_version < e->observed.version.resource_version;
    return e->requests.read_sent.boot_ns < e->observed.known_at.boot_ns && version->resource_version < e->observed.version.resource_version;
}

/* Returns true when the lock still has the record that we know. The author is part of the record: if an operator has restored the record,
 * another candidate may have led in between. If the server names no author, this is possible in every newer version. But in a shared object
 * each write of another group makes a newer version. */
static bool is_unchanged(const struct election *e, const struct record *record, const struct record_version *version)
{
    if (!e->observed.knows || !record_equal(&e->observed.record, record) || strcmp(e->observed.version.uid, version->uid) != 0)
        return false;

    if (version->author && e->observed.version.author)
        return version->author == e->observed.version.author && !edit_is_new_write(e, version);
    return e->settings.shared_object || version->resource_version == e->observed.version.resource_version;
}

static enum election_warning warning_for(const struct election *e, const struct record *r, const struct record_version *version)
{
    if (expiry_left_by_predecessor(e, r, version))
        return ELECTION_WARNING_NONE;
    if (r->kind == RECORD_UNREADABLE)
        return ELECTION_WARNING_UNREADABLE;
    if (r->kind != RECORD_HELD || writes_is_named(e, r))
        return ELECTION_WARNING_NONE;
    if (strcmp(r->holder, e->identity) == 0)
        return ELECTION_WARNING_SAME_IDENTITY;
    if (r->duration_ms <= 0)
        return ELECTION_WARNING_NO_DURATION;

    /* Warn once for each holder and duration, not at every renewal. */
    int64_t lease_ns = expiry_lease_of(e, r, version);
    bool warned = e->observed.record.kind == RECORD_HELD && strcmp(e->observed.record.holder, r->holder) == 0 &&
                  election_recorded_lease(e) == lease_ns;
    bool is_long = lease_ns > time_max(e->settings.lease_duration_ns, e->settings.outlive_ns);
    return is_long && !warned && e->role == ELECTION_ROLE_CANDIDATE ? ELECTION_WARNING_LONG_LEASE : ELECTION_WARNING_NONE;
}

/* A wait starts when the record is received. Its end never moves earlier, except by a release. */
static void wait_for(struct election *e, leasehold_time now, const struct record *record, const struct record_version *version)
{
    struct election_wait wait = expiry_wait(e, record, version);
    leasehold_time end = time_after(now, wait.ns);
    leasehold_time earlier_end = wait.replaces_wait ? now : e->observed.wait_until;
    if (wait.replaces_wait)
        e->observed.wait_until = end;
    else if (wait.ns > 0)
        e->observed.wait_until = time_later(e->observed.wait_until, end);

    edit_note(e, now, record, version, wait.edited);
    e->observed.wait_until = time_later(e->observed.wait_until, e->observed.edited_until);
    e->observed.firm_until = wait.is_for_heirs ? time_later(earlier_end, e->observed.edited_until) : e->observed.wait_until;

    e->leaving.is_next = e->leaving.is_next && record->kind != RECORD_HELD;
    e->observed.acquire_at = time_after(e->observed.wait_until, timing_delay(e, record));
}

/* The predecessor's last term ends within its lease. With heirs that is the short one. */
static void inherit_work(struct election *e, leasehold_time now, const struct record *r, struct election_update *update)
{
    int64_t lease_ns = time_from_ms(record_short_lease_ms(r));
    e->inherited_until_ns = time_sum(now.boot_ns, lease_ns);
    if (lease_ns > e->settings.lease_duration_ns)
        update->warning = ELECTION_WARNING_LONG_LEASE;
}

bool observe_record(struct election *e, leasehold_time now, enum observe_source source, const struct record *record,
                    const struct record_version *version, struct election_update *update)
{
    if (is_stale(e, source, version))
        return false;

    /* The answer to our own write proves that it was applied. */
    const struct election_own_write *w =
        source == OBSERVED_BY_WRITE ? writes_like(e, record, version) : writes_find(e, now, record, version);
    if (!is_unchanged(e, record, version)) {
        enum election_warning warning = warning_for(e, record, version);
        if (warning != ELECTION_WARNING_NONE)
            update->warning = warning;

        wait_for(e, now, record, version);
        foreign_fit(e, record, version, update);
        if (e->settings.work_is_elsewhere && expiry_left_by_predecessor(e, record, version))
            inherit_work(e, now, record, update);
        e->observed.record = *record;
        e->requests.failed_writes = 0;
        if (!w)
            e->writes.epoch++;
    }

    if (version->resource_version > e->observed.newest || (source == OBSERVED_BY_READ && version->resource_version > 0))
        e->observed.newest = version->resource_version;
    if (!record_version_equal(&e->observed.version, version))
        e->requests.conflicts = 0;
    e->observed.knows = true;
    e->observed.version = *version;
    e->observed.known_at = now;

    e->writes.ours = w;
    if (w)
        writes_acknowledge(e, w, version);
    writes_settle(e);
    return true;
}

void observe_yield(struct election *e, leasehold_time now)
{
    /* If the leader's last renewal was applied during the outage, it may have to wait for a whole lease before it continues. */
    int64_t head_start_ns =
        time_max(HEAD_START_NS, time_min(HEAD_START_ANSWERS * e->requests.round_trip_ns, e->settings.retry_period_ns / 2));
    bool another_holds = record_has_marked_holder(&e->observed.record) && e->observed.record.mark.nonce != e->nonce;
    if (another_holds || e->settings.work_is_loading) /* its delay counts from the turn of the other candidates */
        e->observed.acquire_at = time_later(e->observed.acquire_at, time_after(time_later(e->observed.wait_until, now), head_start_ns));
}
