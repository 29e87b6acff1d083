#include "cli/client/waiting.h"

#include <stdio.h>

#include "base/time.h"
#include "base/time_text.h"
#include "election/declared.h"

/* Returns why candidates wait, or NULL. A restore of etcd leaves no trace in the Lease, but each candidate that notices it waits for the
 * long lease. So no record proves that the wait is short. */
static const char *reason_of(const struct lock_facts *f, bool has_option, bool is_silent)
{
    const struct record *r = &f->record;
    if (declared_is_blank(r))
        return "the Lease is empty; if it has replaced that of a leader with --outlive";
    if (r->kind == RECORD_ABSENT || !has_option)
        return NULL;

    bool is_intact = r->mark.released ? record_has_valid_mark(r) : record_has_marked_holder(r);
    bool is_by_other = f->version.author && f->version.author != RECORD_BY_LEASEHOLD;
    if (!is_intact || is_by_other)
        return "another client has written the record; if it has edited or restored it";
    if (f->is_withdrawn)
        return "the leader or an heir has withdrawn, but no candidate has taken over; after a restore, without --outlive or in an older "
               "version";
    if (r->mark.heir[0])
        return "the lease is not renewed; after a restore, or if they are not heirs";

    bool is_job = f->last_run.start_us != 0; /* its lock is free most of the time */
    bool may_wait = r->mark.released ? f->had_outlive && !is_job : r->mark.heir_lease_ms != 0;
    return may_wait && is_silent ? "no candidate has taken over; after a restore" : NULL;
}

/* Returns 0 if it is not known. */
static int64_t long_lease_ns(const struct record *r, const leasehold_options *o)
{
    struct election_settings settings;
    char message[MESSAGE_MAX];
    if (r->mark.heir[0])
        return time_from_ms(r->mark.duration_ms);
    return options_election(o, &settings, message) == 0 ? settings.outlive_ns : 0;
}

bool waiting_explain(const struct lock_facts *f, const leasehold_options *o, int64_t now_us, char ret[MESSAGE_MAX])
{
    if (f->is_shared) /* --outlive needs a Lease */
        return false;
    if (f->has_camel_label) /* candidates wait for its removal, so a release would not help */
        return false;

    const struct record *r = &f->record;
    int64_t long_ns = long_lease_ns(r, o);
    int64_t short_ns = r->mark.heir_lease_ms ? time_from_ms(r->mark.heir_lease_ms) : options_number(o, SETTING_LEASE_DURATION);
    bool has_lost_holder = r->kind != RECORD_HELD && (r->mark.present || f->had_outlive);
    bool is_silent = now_us - (r->renew_us ? r->renew_us : f->created_us) >= short_ns / 1000;
    const char *reason = reason_of(f, f->had_outlive || long_ns, is_silent);
    if (!reason || !(has_lost_holder || is_silent))
        return false;

    char lease[SETTING_DURATION_MAX], until[TIME_TEXT_MICRO_SIZE];
    setting_duration_text(long_ns / NS_PER_S * NS_PER_S, lease);
    time_text_format(now_us + long_ns / 1000, until);
    if (long_ns)
        snprintf(ret, MESSAGE_MAX,
                 "%s, candidates wait for the long lease, %s from when they first saw this record: until %.19s UTC at the latest (their "
                 "logs have the exact time)",
                 reason, lease, until);
    else
        snprintf(ret, MESSAGE_MAX, "%s, candidates wait for the long lease (their logs say until when)", reason);
    return true;
}
