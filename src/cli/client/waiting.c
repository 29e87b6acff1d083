#include "cli/client/waiting.h"

#include <stdio.h>

#include "base/append.h"
#include "base/time.h"
#include "base/time_text.h"
#include "election/declared.h"

static bool is_edited(const struct lock_facts *f)
{
    const struct record *r = &f->record;
    bool is_intact = r->mark.released ? record_has_valid_mark(r) : record_has_marked_holder(r);
    bool is_by_other = f->version.author && f->version.author != RECORD_BY_LEASEHOLD;
    return !is_intact || is_by_other;
}

/* Without a key file, new candidates count the long lease from the last renewal, too. So the record shows when the wait ends. */
static bool explain_silent_leader(const struct lock_facts *f, int64_t now_us, char ret[MESSAGE_MAX])
{
    const struct record *r = &f->record;
    if (!f->heir_lease_ns || f->is_withdrawn)
        return false;

    int64_t silent_us = now_us - r->renew_us, left_us = time_from_ms(r->mark.duration_ms) / NS_PER_US - silent_us;
    if (silent_us < f->heir_lease_ns / NS_PER_US / RECORD_RENEWALS_IN_A_LEASE || left_us <= 0)
        return false;

    char silent[SETTING_DURATION_MAX], left[SETTING_DURATION_MAX], until[TIME_TEXT_MICRO_SIZE];
    setting_duration_text(silent_us / US_PER_S * NS_PER_S, silent);
    setting_duration_text(left_us / US_PER_S * NS_PER_S, left);
    time_text_format(now_us + left_us, until);
    snprintf(ret, MESSAGE_MAX,
             "%.120s has not renewed for %s, and may work without the API server: candidates wait for the long lease until %.19s UTC (%s)",
             r->holder, silent, until, left);
    if (!outlive_is_own_heir(&r->mark))
        append_text(ret, MESSAGE_MAX, ", except %s", f->heirs_text);
    return true;
}

/* Returns why candidates wait, or NULL. A restore of etcd leaves no trace in the Lease, but each candidate that notices it waits for the
 * long lease. So no record proves that the wait is short. */
static const char *reason_of(const struct lock_facts *f, bool has_option, bool is_silent)
{
    const struct record *r = &f->record;
    if (declared_is_blank(r))
        return "the Lease is empty; if it has replaced that of a leader with --outlive";
    if (r->kind == RECORD_ABSENT || !has_option)
        return NULL;

    if (is_edited(f))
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
    if (f->note.key[0] && !is_edited(f)) /* the default must not raise the suspicion of a restore for each idle workload */
        return explain_silent_leader(f, now_us, ret);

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

void waiting_advise(const struct lock_facts *f, const struct long_wait_lock *lock, char ret[WAITING_ADVICE_MAX])
{
    char command[MESSAGE_MAX];
    bool has_key_file = f->had_outlive ? !f->note.key[0] : options_value(lock->server, SETTING_OUTLIVE_KEY_FILE)[0] != '\0';
    if (!has_key_file) {
        snprintf(ret, WAITING_ADVICE_MAX, LONG_WAIT_PATIENCE);
        return;
    }

    long_wait_command(lock, command);
    snprintf(ret, WAITING_ADVICE_MAX, "if the last leader is dead, run `%s`", command);
}
