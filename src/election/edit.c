/* Has an operator changed the lock? Then its leader may still work, and may not know of the change (docs/internals/design.md, "After an
 * edit"). */
#include "election/internal.h"

#include <string.h>

bool edit_by_leasehold(const struct election *e, const struct record_version *version)
{
    bool has_our_name = version->author == e->writes.author || version->author == e->settings.author;
    return version->author != 0 && (version->author == RECORD_BY_LEASEHOLD || has_our_name);
}

bool edit_by_other(const struct election *e, const struct record_version *version)
{
    return version->author != 0 && !edit_by_leasehold(e, version);
}

bool edit_is_new_write(const struct election *e, const struct record_version *version)
{
    return edit_by_other(e, version) && version->authored != e->observed.version.authored;
}

static bool is_held_by_leasehold(const struct record *r)
{
    return record_has_marked_holder(r) && !r->mark.released;
}

/* Returns true when the last leader that we know has written again. It has renewed its lease, or restored its record. */
static bool leader_continues(const struct election *e, const struct record *r, const struct record_version *version)
{
    const struct election_last_leader *last = &e->observed.last_leader;
    if (!is_held_by_leasehold(r) || r->mark.nonce != last->nonce)
        return false;
    bool is_its_author = !edit_by_other(e, version) || version->author == last->author;
    return r->renew_us > last->stamp_us && is_its_author;
}

/* Returns true when a Leasehold has written `r` before the known record, so that it comes from a backup. */
static bool is_older(const struct election *e, const struct record *r)
{
    const struct record *known = &e->observed.record;
    if (r->transitions < known->transitions)
        return true;

    /* In a shared object a release has no timestamp, so timestamps grow only within a term. */
    bool is_next_term = r->transitions > known->transitions;
    bool stamps_grow = !e->settings.shared_object || !is_next_term;
    if (stamps_grow && r->renew_us != 0 && r->renew_us < known->renew_us)
        return true;

    /* The token of a term is a version from its beginning. This also orders the terms of two objects, whatever the clocks say. */
    bool is_other_process = known->kind == RECORD_HELD && r->mark.nonce != known->mark.nonce;
    bool settles_a_write = r->mark.released && r->renew_us != 0; /* a stored record can have the token of the last term then */
    bool is_other_term = is_next_term || (is_other_process && !settles_a_write);
    return is_other_term && r->mark.token != 0 && r->mark.token <= e->observed.version.resource_version;
}

/* Returns true when the known record has been written again. A Leasehold under another name also becomes its author anew by an annotation,
 * so that this counts only after an edit. */
static bool is_restored(const struct election *e, const struct record_version *version)
{
    const struct record_version *known = &e->observed.version;
    if (!version->author || !known->author)
        return false;

    return version->author != known->author || (edit_is_new_write(e, version) && e->observed.edited_until.boot_ns != 0);
}

bool edit_is_evident(const struct election *e, const struct record *r, const struct record_version *version)
{
    const struct record *known = &e->observed.record;
    if (!e->observed.knows || leader_continues(e, r, version))
        return false;

    /* Electors create a lock only to hold it. An empty one is harmless unless we have seen another one vanish. */
    if (known->kind == RECORD_ABSENT || e->observed.version.resource_version == 0)
        return r->kind == RECORD_EMPTIED && e->observed.edited_until.boot_ns != 0;
    if (strcmp(version->uid, e->observed.version.uid) != 0)
        return true;
    if (record_equal(r, known))
        return is_restored(e, version);
    if (record_has_valid_mark(r))
        return is_older(e, r);

    /* Another elector counts a transition when it takes over from a Leasehold. Camel counts none, but never releases either. */
    if (e->settings.shared_object)
        return false;
    return is_held_by_leasehold(known) && !r->mark.released && r->transitions <= known->transitions;
}

bool edit_hides_nothing(const struct election *e, const struct record *r, const struct record_version *version)
{
    const struct record_version *known = &e->observed.version;
    if (known->resource_version == 0 || strcmp(version->uid, known->uid) != 0)
        return false;

    /* Each write of a candidate changes the renew time, and an operator who changes it back becomes its author. */
    bool has_same_time = r->renew_us == e->observed.record.renew_us && edit_by_leasehold(e, version);
    bool is_our_term = term_runs(e) && e->writes.ours;
    return version->previous == known->resource_version || has_same_time || is_our_term;
}

bool edit_left_long_lease(const struct election *e, const struct record *r, const struct record_version *version)
{
    bool is_as_marked = r->mark.heir[0] && r->duration_ms == r->mark.duration_ms;
    bool is_known_renewal = e->settings.outlive_ns && r->renew_us == e->observed.last_leader.stamp_us;
    return (is_as_marked || is_known_renewal) && edit_by_leasehold(e, version);
}

/* Either of two holders may work. So the longer lease counts, and a write of one says nothing about the other. */
static void merge(struct election_last_leader *last, const struct election_last_leader *other)
{
    if (last->nonce != other->nonce)
        last->nonce = 0;
    last->stamp_us = time_max(last->stamp_us, other->stamp_us);
    last->lease_ns = time_max(last->lease_ns, other->lease_ns);
    last->long_lease_ns = time_max(last->long_lease_ns, other->long_lease_ns);
}

void edit_note(struct election *e, leasehold_time now, const struct record *r, const struct record_version *version, bool edited)
{
    struct election_last_leader *last = &e->observed.last_leader, holder = {};
    if (is_held_by_leasehold(r))
        holder = (struct election_last_leader){ .nonce = r->mark.nonce,
                                                .author = version->author,
                                                .stamp_us = r->renew_us,
                                                .lease_ns = time_from_ms(record_short_lease_ms(r)),
                                                .long_lease_ns = outlive_without_us_ns(e, r) };
    else if (r->kind == RECORD_HELD)
        holder.lease_ns = time_from_ms(edit_left_long_lease(e, r, version) ? r->mark.heir_lease_ms : r->duration_ms);

    if (leader_continues(e, r, version)) {
        *last = holder;
        e->observed.edited_until = (leasehold_time){};
        return;
    }

    if (edited)
        e->observed.edited_until =
            time_later(e->observed.edited_until, time_after(now, time_max(e->settings.lease_duration_ns, last->lease_ns)));

    bool is_last = holder.nonce != 0 && holder.nonce == last->nonce;
    bool last_is_over = !is_last && time_reached_by_all(now, e->observed.edited_until);
    if (last_is_over && r->kind != RECORD_ABSENT)
        *last = holder;
    else if (r->kind == RECORD_HELD)
        merge(last, &holder);
}
