/* One term, from its first acknowledged write to the release (rules "count from the send", "dead before expiry", "stop at once" and
 * "release last"). */
#include "base/bug.h"
#include "election/internal.h"

#define TO(state) (1U << (state))

static const unsigned next_states[ELECTION_STATES] = {
    [ELECTION_NEW] = TO(ELECTION_OBSERVER) | TO(ELECTION_CANDIDATE) | TO(ELECTION_CLOSED),
    [ELECTION_OBSERVER] = TO(ELECTION_CLOSED),
    [ELECTION_CANDIDATE] = TO(ELECTION_LEADER) | TO(ELECTION_RELEASING),
    [ELECTION_LEADER] = TO(ELECTION_FINISHING) | TO(ELECTION_STOPPING),
    [ELECTION_FINISHING] = TO(ELECTION_STOPPING) | TO(ELECTION_CANDIDATE),
    /* STOPPING again when the reason changes */
    [ELECTION_STOPPING] = TO(ELECTION_STOPPING) | TO(ELECTION_PAUSED) | TO(ELECTION_CANDIDATE),
    [ELECTION_PAUSED] = TO(ELECTION_LEADER) | TO(ELECTION_STOPPING) | TO(ELECTION_CANDIDATE),
    [ELECTION_RELEASING] = TO(ELECTION_CANDIDATE) | TO(ELECTION_CLOSED),
};

void state_change(struct election *e, enum election_state next)
{
    BUG_UNLESS(next_states[e->state] & TO(next));
    e->state = next;
    e->term.renew_until_ns = 0;
}

bool election_has_work(const struct election *e)
{
    return term_runs(e) || e->state == ELECTION_STOPPING || e->state == ELECTION_PAUSED;
}

/* Rules "count from the send" and "dead before expiry": the leader's time starts when it sent its write. */
static void lead_from(struct election *e, leasehold_time sent)
{
    e->term.stop_at = time_after(sent, election_settings_term_ns(&e->settings));
    e->term.kill_at = time_after(sent, election_settings_kill_ns(&e->settings));
}

/* Returns true when more than half of the renew deadline is left of a term that counts from `sent`. Otherwise the candidate first writes
 * the record again, and begins the term with that write. */
static bool is_fresh(const struct election *e, leasehold_time now, leasehold_time sent)
{
    return !time_reached_by_any(now, time_after(sent, election_settings_term_ns(&e->settings) - e->settings.renew_deadline_ns / 2));
}

/* Returns true when the term would count on the lease for a slow server, although an open write may replace it by the usual one. */
static bool may_become_short(const struct election *e)
{
    return e->settings.added_lease_ns && any_write_may_apply(e);
}

void term_extend(struct election *e, leasehold_time since, struct election_update *update)
{
    if (since.boot_ns <= e->term.stop_at.boot_ns - election_settings_term_ns(&e->settings))
        return;
    lead_from(e, since);
    update->extended = true;
}

/* Rule "renewed stop": the work gets more time to stop, but the term stays over. Promises may have moved kill_at further already. */
static void extend_stop(struct election *e, leasehold_time sent, struct election_update *update)
{
    leasehold_time kill_at = time_after(sent, election_settings_kill_ns(&e->settings));
    if (kill_at.boot_ns <= e->term.kill_at.boot_ns)
        return;
    e->term.kill_at = kill_at;
    update->extended = true;
}

void term_renewed(struct election *e, leasehold_time now, struct election_update *update)
{
    struct election_own_write *w = &e->writes.acknowledged;
    bool campaigns = e->state == ELECTION_CANDIDATE && now.boot_ns >= e->leaving.hold_until_ns;
    bool acquired = w->purpose == ELECTION_ACQUIRE;
    bool is_sent_in_pause = e->state == ELECTION_PAUSED && w->sent.boot_ns >= e->term.stop_at.boot_ns;
    bool is_meant_to_start = (campaigns && acquired) || is_sent_in_pause;
    w->purpose = ELECTION_RENEW; /* if the term ends, the same write must not begin another one */

    if (w->lease_ms < e->settings.lease_duration_ns / NS_PER_MS) { /* the lease has become longer since it was sent */
        e->requests.was_late = e->requests.was_late || is_meant_to_start;
        return;
    }
    if (term_runs(e)) {
        term_extend(e, w->sent, update);
    } else if (term_renews_stop(e)) {
        extend_stop(e, w->sent, update);
    } else if (campaigns && acquired && is_fresh(e, now, w->sent)) {
        state_change(e, ELECTION_LEADER);
        lead_from(e, w->sent);
        e->term.number++;
        e->term.token = e->observed.version.resource_version;
        e->term.reason = ELECTION_REASON_NONE;
        e->requests.lost_race = false;
        update->started_leading = true;
        update->token = e->term.token;
    } else if (e->state == ELECTION_PAUSED && is_fresh(e, now, w->sent) && !may_become_short(e)) {
        state_change(e, ELECTION_LEADER);
        lead_from(e, w->sent);
        e->term.reason = ELECTION_REASON_NONE;
        update->resumed = true;
        update->token = e->term.token;
    }

    bool is_late = !term_runs(e) && is_meant_to_start;
    if (is_late && e->requests.was_late)
        update->warning = ELECTION_WARNING_TOO_SLOW;
    if ((update->started_leading || update->resumed) && e->settings.added_lease_ns)
        update->warning = ELECTION_WARNING_LENGTHENED;
    e->requests.was_late = !term_runs(e) && (is_late || e->requests.was_late);
}

static void stop(struct election *e, enum election_state next, enum election_reason reason, struct election_update *update)
{
    state_change(e, next);
    e->term.reason = reason;
    update->stop_work = true;
}

void term_end(struct election *e, leasehold_time now, enum election_reason reason, struct election_update *update)
{
    stop(e, ELECTION_STOPPING, reason, update);
    if (reason != ELECTION_REASON_LOST) {
        e->term.renew_until_ns = time_sum(time_min(e->term.stop_at.boot_ns, now.boot_ns), e->settings.stop_renewal_ns);
        return;
    }

    /* Another candidate may already lead. So the work gets no time to stop: it is killed now. */
    e->term.stop_at = time_earlier(e->term.stop_at, now);
    e->term.kill_at = time_earlier(e->term.kill_at, now);
    update->must_kill = true;
}

void term_limit_stop(struct election *e, leasehold_time now)
{
    bool is_over = time_reached_by_any(now, e->term.kill_at) || now.boot_ns >= e->term.renew_until_ns;
    if (is_over || !e->writes.ours)
        e->term.renew_until_ns = 0;
}

/* With a key file for --outlive, no candidate creates a deleted lock, and all wait for a lease on a new one. So work that is already
 * stopping may use the rest of its term. Other electors do not wait, so this needs a watch that shows a new lock at once. */
static bool may_finish_without_lock(const struct election *e, bool watched)
{
    bool is_stopping = e->state == ELECTION_FINISHING || (e->state == ELECTION_STOPPING && e->goal != ELECTION_TO_LEAD);
    return is_stopping && must_stay_missing(e) && (watched || e->observed.watch_up);
}

void term_missed(struct election *e, leasehold_time now, bool watched, struct election_update *update)
{
    const struct record *r = &e->observed.record;
    bool named = writes_is_named(e, r), held = r->kind == RECORD_HELD;
    bool has_other_mark = r->mark.present && r->mark.nonce != e->nonce;
    bool another_led = (held && !named) || has_other_mark;
    bool may_restore = !must_stay_missing(e) && e->term.restore_by_ns != LEASEHOLD_NEVER;
    /* By the rules for a candidate (expiry.c), others may acquire the lock at once, for example after a release. */
    bool is_free = !named && time_reached_by_all(now, e->observed.wait_until);
    bool others_may_lead = another_led || !may_restore || is_free;

    if (e->term.reason == ELECTION_REASON_LOST) /* the work is being killed already */
        return;
    if (may_finish_without_lock(e, watched)) {
        e->term.restore_by_ns = LEASEHOLD_NEVER;
        return;
    }
    if (!held)
        update->warning = ELECTION_WARNING_TAMPERED;

    bool noticed_at_once = watched || e->term.restore_by_ns;
    if (term_runs(e) && !others_may_lead && noticed_at_once) {
        /* No other candidate holds the lock, and all that knew our record wait for a lease. So the work continues, and we write our record
         * again. But a new candidate may acquire the lock at once, so this must not take long. */
        if (e->term.restore_by_ns == 0)
            e->term.restore_by_ns = time_sum(now.boot_ns, election_settings_patience_ns(&e->settings));
    } else if (term_runs(e) || !named) {
        term_end(e, now, ELECTION_REASON_LOST, update);
    }
}

/* Returns true when the record is ours, or when an unanswered write may still make it ours. Then one more request is
 * worth sending before we resign or close. */
static bool something_to_settle(const struct election *e)
{
    return e->requests.writing || e->writes.ours || any_write_may_apply(e);
}

static void release(struct election *e, leasehold_time now)
{
    state_change(e, ELECTION_RELEASING);

    /* Two requests may time out, but no more. The program waits for the end of the release, and must not wait for the
     * server, unless it has asked for that. */
    e->leaving.settle_until_ns = now.boot_ns;
    if (something_to_settle(e))
        e->leaving.settle_until_ns =
            time_sum(now.boot_ns, time_max(2 * election_settings_patience_ns(&e->settings), e->settings.release_limit_ns));
    e->requests.write_after_ns = e->requests.read_after_ns = now.boot_ns;
}

/* Frozen work cannot stop by itself, so it is killed. */
static void kill_frozen(struct election *e, struct election_update *update)
{
    stop(e, ELECTION_STOPPING, e->goal == ELECTION_TO_CLOSE ? ELECTION_REASON_CLOSED : ELECTION_REASON_RESIGNED, update);
    update->must_kill = true;
}

void term_leave(struct election *e, leasehold_time now, enum election_goal goal, struct election_update *update)
{
    if (goal > e->goal)
        e->goal = goal;

    if (e->state == ELECTION_LEADER) {
        stop(e, ELECTION_FINISHING, goal == ELECTION_TO_CLOSE ? ELECTION_REASON_CLOSED : ELECTION_REASON_RESIGNED, update);
    } else if (e->state == ELECTION_PAUSED) {
        kill_frozen(e, update);
    } else if (e->state == ELECTION_CANDIDATE) {
        release(e, now);
    } else if (goal == ELECTION_TO_CLOSE && (e->state == ELECTION_NEW || e->state == ELECTION_OBSERVER)) {
        state_change(e, ELECTION_CLOSED);
        update->closed = true;
    }
}

/* Without a release, the others would wait for the lease. A candidate that is held back has tried one, and tries again only if that wait
 * has grown. An expired record keeps no candidate waiting, so the tries end with it. */
void term_release_unused(struct election *e, leasehold_time now, struct election_update *update)
{
    bool is_held_back = e->leaving.hold_until_ns == LEASEHOLD_NEVER;
    bool is_unused = e->settings.work_is_loading || (is_held_back && e->settings.grown_lease_ns > 0);
    /* The watch can show a write that acquires before its answer arrives. That record begins a term. */
    bool is_of_last_term = e->state == ELECTION_CANDIDATE && e->writes.ours && !e->requests.writing;
    if (!is_of_last_term || !is_unused || time_reached_by_all(now, e->observed.wait_until))
        return;

    /* After an outage, a standby may find the release only by its next read. */
    int64_t held_ns = is_held_back ? LEASEHOLD_NEVER : e->leaving.hold_until_ns - now.boot_ns;
    e->leaving.hold_off_ns = time_max(held_ns, election_settings_longest_retry_ns(&e->settings));
    term_leave(e, now, ELECTION_TO_RESIGN, update);
}

void term_work_stopped(struct election *e, leasehold_time now, uint64_t term, struct election_update *update)
{
    if (term != e->term.number || !election_has_work(e))
        return;

    if (e->state == ELECTION_LEADER) {
        /* The work has ended by itself, so we do not need the lock now. Let another candidate lead: the work may be unable to run here. */
        stop(e, ELECTION_FINISHING, ELECTION_REASON_WORK_ENDED, update);
        e->goal = ELECTION_TO_RESIGN;
        e->leaving.hold_off_ns = e->settings.retry_period_ns;
    }

    update->stopped_leading = true;
    update->withdrawn = withdrawal_term(e->nonce, e->term.token);
    state_change(e, ELECTION_CANDIDATE);
    if (e->goal != ELECTION_TO_LEAD)
        release(e, now);
    else if (e->requests.need == ELECTION_READ_NONE)
        e->requests.need = ELECTION_READ_HINTED;
}

void term_work_paused(struct election *e, uint64_t term, struct election_update *update)
{
    bool expired = e->state == ELECTION_STOPPING && e->term.reason == ELECTION_REASON_RENEW_DEADLINE;
    if (term != e->term.number)
        return;

    if (e->state == ELECTION_LEADER) { /* the lease was renewed in the same moment */
        update->resumed = true;
        update->token = e->term.token;
    } else if (e->state == ELECTION_FINISHING || (expired && e->goal != ELECTION_TO_LEAD)) {
        kill_frozen(e, update);
    } else if (expired) {
        state_change(e, ELECTION_PAUSED);
        e->requests.need = ELECTION_READ_MUST; /* another candidate may have acquired the lock since our last renewal */
        update->paused = true;
    }
}

void term_released(struct election *e, leasehold_time now, struct election_update *update)
{
    if (something_to_settle(e))
        update->warning = ELECTION_WARNING_NOT_RELEASED;

    if (e->goal == ELECTION_TO_CLOSE) {
        state_change(e, ELECTION_CLOSED);
        update->closed = true;
        return;
    }
    state_change(e, ELECTION_CANDIDATE);
    e->goal = ELECTION_TO_LEAD;
    e->leaving.hold_until_ns = time_sum(now.boot_ns, e->leaving.hold_off_ns);
}
