/* When is the lock free? expiry_wait() answers this from the known record and the received one (docs/internals/design.md, "What frees a
 * lock"). */
#include "base/time.h"
#include "election/internal.h"

#include <string.h>

enum { RELEASED_DURATION_MS = 1000 };

bool expiry_left_by_predecessor(const struct election *e, const struct record *r, const struct record_version *version)
{
    /* Only the first record that is received can prove it. If the record changes later, a process still writes with this nonce. */
    if (e->observed.knows || !record_has_marked_holder(r) || edit_by_other(e, version))
        return false;

    for (int i = 0; i < ELECTION_PREDECESSORS_MAX; i++)
        if (e->predecessor[i] && e->predecessor[i] == (r->mark.nonce & RECORD_NONCE_OF_PROCESS))
            return true;
    return false;
}

/* Returns how long to wait for a holder whose record has no lease duration. */
static int64_t without_duration_ns(const struct election *e)
{
    return time_max(e->settings.foreign_lease_ns, e->settings.lease_duration_ns);
}

/* Returns the lease duration in a mark that does not say `released`, else 0. It counts even if the mark does not belong to the record: its
 * writer may still work although its record was edited. */
static int64_t marked_ms(const struct record *r)
{
    return r->mark.present && !r->mark.released ? r->mark.duration_ms : 0;
}

int64_t expiry_lease_of(const struct election *e, const struct record *r, const struct record_version *version)
{
    int64_t ms = marked_ms(r), own_ms = e->settings.lease_duration_ns / NS_PER_MS;
    if (r->kind != RECORD_HELD)
        return time_from_ms(ms);
    bool mark_has_duration = record_has_valid_mark(r) && ms > 0;
    if (!mark_has_duration && r->duration_ms <= 0)
        return time_max(time_from_ms(ms), without_duration_ns(e));
    if (!record_has_valid_mark(r) || !edit_by_leasehold(e, version))
        return time_from_ms(time_max(r->duration_ms, ms));

    /* If the two durations differ, an operator has edited one of them. The holder still uses the one that it wrote into its mark. An edited
     * mark can be too short, so our own lease duration is the least. */
    return time_from_ms(time_max(r->mark.duration_ms, r->duration_ms < own_ms ? r->duration_ms : own_ms));
}

int64_t election_recorded_lease(const struct election *e)
{
    return e->observed.record.kind == RECORD_HELD ? expiry_lease_of(e, &e->observed.record, &e->observed.version) : 0;
}

/* Returns true when a Leasehold holds the lock, and has written `r` after the known record. */
static bool is_renewal(const struct election *e, const struct record *r, const struct record_version *version)
{
    return record_has_marked_holder(r) && !edit_by_other(e, version) && r->renew_us > e->observed.record.renew_us;
}

/* No process makes its own lease shorter. So if the duration is shorter than before, an operator has edited it. */
static struct election_wait renewal_wait(const struct election *e, const struct record *r, const struct record_version *version)
{
    const struct record *known = &e->observed.record;
    int64_t lease_ns = expiry_lease_of(e, r, version), known_ns = expiry_lease_of(e, known, &e->observed.version);
    bool same_process = record_is_held_by(known, r->mark.nonce);

    struct election_wait wait = { .ns = same_process ? time_max(lease_ns, known_ns) : lease_ns };
    outlive_wait(e, r, lease_ns, &wait);
    return wait;
}

/* A Leasehold releases the lock by a mark. It must be new: a mark that was already beside the record of another holder says nothing about
 * that holder. An operator can restore an old release. So if another client wrote it, it counts only if this client has written the known
 * term, and the release ends that term. */
static bool released_by_mark(const struct election *e, const struct record *r, const struct record_version *version)
{
    const struct record *known = &e->observed.record;
    bool is_old_mark = known->kind == RECORD_HELD && record_mark_equal(&known->mark, &r->mark);
    if (!record_has_valid_mark(r) || !r->mark.released || is_old_mark)
        return false;

    bool ends_known_term = record_is_held_by(known, r->mark.nonce) && known->mark.transitions == r->mark.transitions;
    return (ends_known_term && version->author == e->observed.version.author) || !edit_by_other(e, version);
}

/* Other electors release the lock by an empty holder, with a duration of 1 s (client-go) or without a time (npm). This counts only for a
 * holder without a mark: client-go can release too late, and then empties the record of the next holder. */
static bool released_without_mark(const struct election *e, const struct record *r)
{
    const struct record *known = &e->observed.record;
    if (e->settings.only_marks_release || (r->duration_ms != RELEASED_DURATION_MS && r->renew_us != 0))
        return false;
    if (known->kind == RECORD_ABSENT)
        return !marked_ms(r);

    /* A mark that has changed shows that we have missed a term of a Leasehold. */
    bool missed_term = marked_ms(r) && (record_has_valid_mark(r) || !record_mark_equal(&known->mark, &r->mark));
    return known->kind == RECORD_HELD && !record_has_valid_mark(known) && !missed_term;
}

bool expiry_released_with_holder(const struct election *e, const struct record *r)
{
    const struct record *known = &e->observed.record;
    bool same_holder = r->kind == RECORD_HELD && known->kind == RECORD_HELD && strcmp(known->holder, r->holder) == 0;
    bool is_shortened = r->duration_ms == RELEASED_DURATION_MS && known->duration_ms > RELEASED_DURATION_MS;
    bool has_mark = record_has_valid_mark(known) || record_has_valid_mark(r);
    return same_holder && is_shortened && !has_mark;
}

/* Returns true when `r` is not the first record that we see. */
static bool follows_a_record(const struct election *e, const struct record *r)
{
    return e->observed.record.kind != RECORD_ABSENT || (r->kind != RECORD_ABSENT && e->observed.edited_until.boot_ns != 0);
}

/* Returns the longest lease that we know of. Our own counts, too, unless this is the first record that we see. */
static int64_t longest_lease_ns(const struct election *e, const struct record *r, const struct record_version *version)
{
    int64_t lease_ns = expiry_lease_of(e, r, version), known_ns = expiry_lease_of(e, &e->observed.record, &e->observed.version);
    bool has_lost_holder = r->kind != RECORD_HELD && marked_ms(r);
    int64_t own_ns = follows_a_record(e, r) || has_lost_holder ? e->settings.lease_duration_ns : 0;
    /* A Leasehold's record that we have missed can have had the long lease. */
    int64_t long_ns = r->kind != RECORD_HELD || record_has_valid_mark(r) ? e->settings.outlive_ns : 0;
    return time_max(time_max(own_ns, long_ns), time_max(lease_ns, known_ns));
}

/* Returns how long we must wait for the writer of `r` alone, which may be a candidate. */
static int64_t writers_lease_ns(const struct election *e, const struct record *r, const struct record_version *version)
{
    if (r->kind == RECORD_EMPTIED)
        return 0;
    if (!record_has_marked_holder(r))
        return edit_left_long_lease(e, r, version) ? 0 : expiry_lease_of(e, r, version);

    /* A candidate writes a later time than the one that it replaces. */
    int64_t known_us = e->observed.record.renew_us;
    bool is_old = r->renew_us == known_us || (r->renew_us < known_us && edit_by_other(e, version));
    return time_max(time_from_ms(record_short_lease_ms(r)), is_old ? 0 : outlive_without_us_ns(e, r));
}

/* The wait for the known record goes on, so only an heir is done after the short lease. For our own record there is nothing to wait for. */
static struct election_wait witnessed_edit_wait(const struct election *e, const struct record *r, const struct record_version *version)
{
    return (struct election_wait){ .replaces_wait = e->writes.ours,
                                   .ns = time_max(e->settings.lease_duration_ns, writers_lease_ns(e, r, version)) };
}

struct election_wait expiry_wait(const struct election *e, const struct record *r, const struct record_version *version)
{
    const struct record *known = &e->observed.record;
    bool edited = edit_is_evident(e, r, version), inherited = expiry_left_by_predecessor(e, r, version);

    /* 1. The usual case: the leader has renewed its lease. */
    if (is_renewal(e, r, version) && !edited && !inherited)
        return renewal_wait(e, r, version);

    /* 2. The holder has released the lock. If we had a reason to wait in spite of a release, another one does not remove it. */
    bool is_missing = outlive_is_missing(e, r, version, edited || edit_by_other(e, version));
    bool is_release = r->kind == RECORD_EMPTIED && (released_by_mark(e, r, version) || released_without_mark(e, r));
    bool was_released = known->kind == RECORD_EMPTIED && known->mark.released;
    if (is_release && !edited && !is_missing)
        return (struct election_wait){ .replaces_wait = !was_released };
    if (expiry_released_with_holder(e, r) && !edited)
        return (struct election_wait){ .replaces_wait = true, .ns = time_from_ms(RELEASED_DURATION_MS) };

    /* 3. The holder has ended, with all its work. */
    if (inherited)
        return (struct election_wait){ .replaces_wait = true };

    /* 4. Nothing says how long a holder may lead: the first record has no holder or is unreadable, or a lock with heirs is missing. */
    struct election_wait wait = {};
    bool is_first_and_empty = r->kind == RECORD_EMPTIED && !follows_a_record(e, r) && !marked_ms(r);
    if (is_missing) {
        wait = outlive_missing_wait(e, r);
    } else if (is_first_and_empty) {
        wait.ns = r->duration_ms > 0 ? time_from_ms(r->duration_ms) : without_duration_ns(e);
    } else if (r->kind == RECORD_UNREADABLE && known->kind != RECORD_HELD) {
        wait.ns = time_max(expiry_lease_of(e, r, version), without_duration_ns(e));
    } else if (e->settings.outlive_ns && edit_hides_nothing(e, r, version)) {
        /* 5. We have missed no record, so there are no other heirs than those that we know. */
        wait = witnessed_edit_wait(e, r, version);
    } else {
        /* 6. An operator may have changed the record while its holder works, or while a later holder works that we have missed. */
        wait.ns = longest_lease_ns(e, r, version);
    }

    /* A record that has lost its holder without a release is an edit, too. */
    bool had_record = known->kind != RECORD_ABSENT || marked_ms(r);
    wait.edited = edited || (had_record && r->kind != RECORD_HELD);
    return wait;
}
