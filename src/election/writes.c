/* Is this record ours? writes_find() answers this. The rest of the file writes our records, and remembers them (rules "own record" and
 * "unanswered writes"). */
#include "base/time.h"
#include "election/internal.h"

#include <string.h>

static bool has_our_identity(const struct election *e, const struct record *r)
{
    return r->kind == RECORD_HELD && strcmp(r->holder, e->identity) == 0;
}

bool writes_is_named(const struct election *e, const struct record *r)
{
    /* Our identity alone proves nothing: a restarted Pod or a second process can have the same one. */
    return record_is_held_by(r, e->nonce) && strcmp(r->holder, e->identity) == 0;
}

/* Returns true when the record is as we would write it. An admission webhook or an operator may have made the lease duration longer. Then
 * other candidates only wait longer. */
static bool is_intact(const struct election *e, const struct election_own_write *w, const struct record *r)
{
    int64_t duration_ms = r->mark.heir[0] ? election_settings_long_lease_ns(&e->settings) / NS_PER_MS : w->lease_ms;
    bool is_long_enough = r->duration_ms >= duration_ms && r->mark.duration_ms >= duration_ms;
    bool mark_fits = r->transitions == r->mark.transitions && !r->mark.released;
    return is_long_enough && mark_fits && r->rest == 0;
}

static const struct election_own_write *with_stamp(const struct election *e, int64_t stamp_us)
{
    if (stamp_us == 0)
        return NULL;
    if (e->writes.acknowledged.stamp_us == stamp_us)
        return &e->writes.acknowledged;
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++)
        if (e->writes.unanswered[i].stamp_us == stamp_us && e->writes.unanswered[i].purpose != ELECTION_RELEASE)
            return &e->writes.unanswered[i];
    return NULL;
}

const struct election_own_write *writes_like(const struct election *e, const struct record *r, const struct record_version *version)
{
    /* It has the timestamp of one of our writes, and is in the object for which that write was meant. */
    const struct election_own_write *w = with_stamp(e, r->renew_us);
    if (!w || (w->base.uid[0] && strcmp(w->base.uid, version->uid) != 0))
        return NULL;

    /* It names this process, and is as we have written it. */
    if (!writes_is_named(e, r) || !is_intact(e, w, r))
        return NULL;

    /* In a shared object, a write that acquires can have the timestamp of a forgotten renewal. Only the renewal has a token. */
    return w->purpose == ELECTION_ACQUIRE && r->mark.token != 0 ? NULL : w;
}

const struct election_own_write *writes_find(const struct election *e, leasehold_time now, const struct record *r,
                                             const struct record_version *version)
{
    /* 1. It looks like the record of one of our writes. */
    const struct election_own_write *w = writes_like(e, r, version);
    if (!w)
        return NULL;

    /* 2. It is still in the version in which we have seen it before: nothing has happened since. */
    if (w == &e->writes.acknowledged && w->base.resource_version == version->resource_version)
        return w;

    /* 3. Since we sent that write, we have seen no other record, and have sent no release. Otherwise another candidate may have led, and
     * an operator may have restored our record. */
    if (w->epoch != e->writes.epoch)
        return NULL;

    /* 4. The server says that a Leasehold wrote it. If the server does not say who did, another candidate can have led unseen as soon as
     * the lease of that write is over, and our term, which promises can extend. */
    if (version->author)
        return edit_by_other(e, version) ? NULL : w;
    int64_t missing_ns = time_max(e->settings.lease_duration_ns - time_from_ms(w->lease_ms), 0);
    leasehold_time end = time_after(w->sent, time_max(election_settings_kill_ns(&e->settings) - missing_ns, 0));
    return time_reached_by_any(now, term_runs(e) ? time_later(end, e->term.kill_at) : end) ? NULL : w;
}

const char *writes_difference(const struct election *e, const struct election_own_write *w, const struct record *r)
{
    if (!has_our_identity(e, r))
        return "holder";
    if (r->renew_us != w->stamp_us)
        return "renew time";
    if (writes_is_named(e, r) && r->transitions != r->mark.transitions)
        return "transitions";
    if (r->duration_ms < w->lease_ms)
        return "lease duration";
    return "mark of the term";
}

void writes_keep_stamp(struct election *e, const struct election_own_write *w)
{
    if (w->stamp_us > e->writes.last_stamp_us)
        e->writes.last_stamp_us = w->stamp_us;
}

void writes_acknowledge(struct election *e, const struct election_own_write *w, const struct record_version *version)
{
    writes_keep_stamp(e, w);
    if (e->writes.acknowledged.stamp_us != w->stamp_us)
        e->writes.acknowledged = *w;
    e->writes.acknowledged.base = *version;
    if (e->writes.ours && term_runs(e)) /* it is in place, and no release is under way: earlier doubts no longer count */
        e->writes.acknowledged.epoch = e->writes.epoch;
}

static bool is_create(const struct election_own_write *w)
{
    return w->base.resource_version == 0;
}

/* Returns the slot of the first renewal that can still be applied, or -1. It is never forgotten, because recall_forgotten() needs
 * it. */
static int first_open_renewal(const struct election *e)
{
    int first = -1;
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++) {
        const struct election_own_write *w = &e->writes.unanswered[i];
        bool is_renewal = w->stamp_us && w->purpose == ELECTION_RENEW && !is_create(w);
        bool is_open = is_renewal && write_may_apply(e, w) && w->epoch == e->writes.epoch;
        if (is_open && (first < 0 || w->stamp_us < e->writes.unanswered[first].stamp_us))
            first = i;
    }
    return first;
}

/* In a long outage we forget renewals, and the server may still apply one. If `r` is its record, the first open renewal takes its
 * timestamp, so that `r` is ours. That renewal was sent earlier, so the term does not last too long (rule "count from the send"). */
static void recall_forgotten(struct election *e, const struct record *r)
{
    int first = first_open_renewal(e);
    if (first < 0 || !writes_is_named(e, r) || with_stamp(e, r->renew_us))
        return;

    struct election_own_write *w = &e->writes.unanswered[first];
    bool is_of_later_write = r->renew_us > time_max(w->stamp_us, e->writes.reusable.stamp_us);
    if (is_of_later_write && r->renew_us <= e->writes.last_stamp_us)
        w->stamp_us = r->renew_us;
}

void writes_note_object(struct election *e, const struct record *r, const struct record_version *version)
{
    recall_forgotten(e, r);
    for (int i = 0; i < ELECTION_UNANSWERED_MAX && writes_is_named(e, r); i++)
        if (e->writes.unanswered[i].stamp_us == r->renew_us && !e->writes.unanswered[i].base.uid[0])
            memcpy(e->writes.unanswered[i].base.uid, version->uid, sizeof version->uid);
}

bool write_may_apply(const struct election *e, const struct election_own_write *w)
{
    if (is_create(w)) /* once we have seen the object that it made, it has been applied */
        return e->observed.version.resource_version == 0 && !w->base.uid[0];
    return record_version_equal(&w->base, &e->observed.version);
}

/* In a shared object the stamp of a forgotten write is used again for a moment, see next_stamp(). */
static void note_reusable(struct election *e, const struct election_own_write *w)
{
    if (w->stamp_us <= e->writes.reusable.stamp_us)
        return;
    writes_keep_stamp(e, &e->writes.reusable);
    e->writes.reusable = *w;
}

void writes_settle(struct election *e)
{
    for (uint32_t i = 0; i < ELECTION_UNANSWERED_MAX; i++) {
        struct election_own_write *w = &e->writes.unanswered[i];
        bool under_way = e->requests.writing && e->requests.writing_slot == i;
        bool in_place = e->writes.ours && e->writes.acknowledged.stamp_us == w->stamp_us;
        bool is_open = under_way || (write_may_apply(e, w) && !in_place);
        if (!w->stamp_us || is_open)
            continue;

        /* No later write may look like this one, for two reasons. A forgotten create can still be applied if the object is deleted. And an
         * operator can restore a record that was applied without an answer. */
        if (is_create(w) || !e->settings.shared_object)
            writes_keep_stamp(e, w);
        else
            note_reusable(e, w);
        w->stamp_us = 0;
    }
}

bool any_write_may_apply(const struct election *e)
{
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++)
        if (e->writes.unanswered[i].stamp_us && write_may_apply(e, &e->writes.unanswered[i]))
            return true;
    return false;
}

/* client-go compares the times of a Lease in whole seconds, and takes the Lease if they stand still. So writes that are a second apart get
 * different seconds, even if our wall clock is behind the record. Returns the lowest such timestamp. */
static int64_t visible_stamp(const struct election *e, leasehold_time now)
{
    bool is_used_up = now.boot_ns - e->writes.second_sent_ns >= NS_PER_S;
    int64_t stamp_us = e->writes.second_us + (is_used_up ? US_PER_S : 0);

    /* After a restart, holder and transitions stay. Then the new term must differ from the old one in one of its two times. */
    const struct record *known = &e->observed.record;
    if (has_our_identity(e, known) && !writes_is_named(e, known))
        return time_max(stamp_us, record_whole_second(time_min(known->acquire_us, known->renew_us)) + US_PER_S);
    return stamp_us;
}

/* Returns a timestamp above all those of our writes that are in the record or may still get there. A forgotten write may have been applied,
 * too, but it counts only after a unit of time. Otherwise many conflicts would push the timestamps of a dialect with whole seconds ahead of
 * the clock, and electors that compare them with their clock would wait too long. */
static int64_t next_stamp(const struct election *e, leasehold_time now)
{
    bool may_reuse = now.boot_ns - e->writes.reusable.sent.boot_ns < e->settings.stamp_unit_us * NS_PER_US;
    int64_t highest = time_max(e->writes.last_stamp_us, may_reuse ? 0 : e->writes.reusable.stamp_us);
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++)
        if (e->writes.unanswered[i].stamp_us > highest)
            highest = e->writes.unanswered[i].stamp_us;

    int64_t now_us = now.wall_ns / NS_PER_US;
    if (!e->settings.shared_object) /* client-go does not read a ConfigMap's records */
        now_us = time_max(now_us, visible_stamp(e, now));
    return record_next_stamp(now_us, e->observed.record.renew_us, highest, e->settings.stamp_unit_us);
}

bool writes_has_room(const struct election *e)
{
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++)
        if (!e->writes.unanswered[i].stamp_us)
            return true;
    return false;
}

static uint32_t free_slot(struct election *e)
{
    int kept = first_open_renewal(e);
    uint32_t oldest = kept == 0 ? 1 : 0;
    for (uint32_t i = 0; i < ELECTION_UNANSWERED_MAX; i++) {
        if (!e->writes.unanswered[i].stamp_us)
            return i;
        if ((int)i != kept && e->writes.unanswered[i].sent.boot_ns < e->writes.unanswered[oldest].sent.boot_ns)
            oldest = i;
    }

    /* The oldest other write is forgotten. If it is applied after all, and no renewal is open, its record counts as another holder's, and
     * this candidate waits until it expires. */
    writes_keep_stamp(e, &e->writes.unanswered[oldest]);
    return oldest;
}

static void fill_record(struct election *e, int64_t stamp_us, int64_t duration_ms, enum election_purpose purpose, struct record *r)
{
    const struct record *known = &e->observed.record;
    if (purpose == ELECTION_RELEASE) {
        record_released(r, known, stamp_us, e->nonce, duration_ms, e->term.token);
        return;
    }

    if (purpose == ELECTION_ACQUIRE) {
        /* Kubernetes defines this field as the "number of transitions of a lease between holders". A new object has none yet. */
        bool grows = !has_our_identity(e, known) && known->kind != RECORD_ABSENT && known->transitions < INT32_MAX;
        e->term.transitions = known->transitions + grows;
        e->term.acquired_us = stamp_us;
        e->term.token = 0; /* a release with the token of an earlier term would look like a backup */
    }

    memset(r, 0, sizeof *r);
    r->kind = RECORD_HELD;
    memcpy(r->holder, e->identity, sizeof r->holder);
    r->duration_ms = duration_ms;
    r->renew_us = stamp_us;
    r->acquire_us = e->term.acquired_us;
    r->transitions = e->term.transitions;
    r->mark = (struct record_mark){
        .present = true,
        .names_holder = true,
        .transitions = r->transitions,
        .nonce = e->nonce,
        .duration_ms = duration_ms,
        .token = e->term.token,
        .priority = e->settings.priority,
    };
    outlive_mark(e, purpose, any_write_may_apply(e), r);
}

/* From now on our earlier writes do not prove that we hold the lock, since the release may be applied without an answer. */
static void begin_epoch(struct election *e)
{
    e->writes.epoch++;

    /* If our record is still in place later, the release was not applied. Only the author tells a restored record apart. */
    if (e->writes.ours && e->observed.version.author)
        e->writes.acknowledged.epoch = e->writes.epoch;

    /* Of two writes over the same version, only one can be applied. */
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++)
        if (!is_create(&e->writes.unanswered[i]) && record_version_equal(&e->writes.unanswered[i].base, &e->observed.version))
            e->writes.unanswered[i].epoch = e->writes.epoch;
}

void writes_send(struct election *e, leasehold_time now, enum election_purpose purpose, struct election_write *write)
{
    int64_t stamp_us = next_stamp(e, now);
    if (record_whole_second(stamp_us) != e->writes.second_us)
        e->writes.second_sent_ns = now.boot_ns;
    e->writes.second_us = record_whole_second(stamp_us);

    /* The work cannot be given an earlier deadline. So the lease for a slow server stays in the record until the usual one covers it. */
    leasehold_time covered = time_after(now, election_settings_kill_ns(&e->settings));
    bool is_covered = purpose != ELECTION_RENEW || time_reached_by_all(covered, e->term.kill_at);
    int32_t lease_ms = (int32_t)(time_max(e->settings.lease_duration_ns, is_covered ? 0 : e->settings.slow_lease_ns) / NS_PER_MS);
    write->kind = e->observed.version.resource_version == 0 ? ELECTION_WRITE_CREATE : ELECTION_WRITE_REPLACE;
    write->purpose = purpose;
    write->base = e->observed.version;
    fill_record(e, stamp_us, lease_ms, purpose, &write->record);

    /* In a shared object, writes of other groups make newer versions. So there we could not release again after a failure. */
    if (purpose == ELECTION_RELEASE && !e->settings.shared_object)
        begin_epoch(e);

    e->requests.writing = ELECTION_WRITE_SENT;
    e->requests.writing_slot = free_slot(e);
    e->writes.unanswered[e->requests.writing_slot] = (struct election_own_write){
        .stamp_us = stamp_us, .purpose = purpose, .sent = now, .base = e->observed.version, .epoch = e->writes.epoch, .lease_ms = lease_ms
    };
}
