/* What next, and when? next_read_at() and next_write_at() answer this from the state alone, not from the event that led to it
 * (docs/internals/design.md, rules "unanswered writes", "release last" and "time limits"). */
#include "election/internal.h"

enum { RELEASE_PATIENCE_NS = 100 * NS_PER_MS, RENEWALS_LEEWAY = 64, LOOKS = 8, NOW = 0 };

/* Returns the CLOCK_BOOTTIME at which both clocks will have reached `end`, as far as we know now (rule "two clocks"). */
static int64_t reached_by_all_at(leasehold_time end, leasehold_time now)
{
    return time_max(end.boot_ns, time_sum(now.boot_ns, end.raw_ns - now.raw_ns));
}

/* Returns true when a read must be answered before the next write. */
static bool is_in_doubt(const struct election *e)
{
    return e->requests.need >= ELECTION_READ_MUST || e->requests.reading >= ELECTION_READ_MUST;
}

/* Returns true when we know the present state of the lock, and no write of ours is under way. */
static bool is_ready_to_write(const struct election *e)
{
    return e->observed.knows && !e->requests.writing && !is_in_doubt(e);
}

/* When a candidate may acquire the lock. */
static int64_t may_acquire_at(const struct election *e, leasehold_time now)
{
    /* The record can still be ours, after we stepped down because no answer came. Our work has ended, so we may lead again (rule "own
     * record"). But a prepared standby works sooner than work that has to load again. */
    bool keeps_turn = e->writes.ours && !e->settings.work_is_loading;
    leasehold_time own_turn = time_after(time_later(e->observed.wait_until, e->observed.acquire_at), e->settings.loading_delay_ns);
    return time_max(keeps_turn ? NOW : reached_by_all_at(own_turn, now), e->leaving.hold_until_ns);
}

/* Returns true when a candidate waits for a lock object that is missing, or has not looked since. Its leader may restore it at any time, or
 * another candidate may create it. The server could not reject our write because of that, since a create names no version. So we look
 * several times, also if a watch is open: it may be silent. */
static bool must_look_again(const struct election *e)
{
    return e->state == ELECTION_CANDIDATE && object_is_missing(e) && e->observed.known_at.boot_ns < e->observed.wait_until.boot_ns;
}

/* A write takes long, and no part of its answer has arrived lately. Perhaps it was applied, and only its answer hangs: look on another
 * connection. */
static int64_t check_write_at(const struct election *e)
{
    if (e->requests.writing != ELECTION_WRITE_SENT || e->state == ELECTION_RELEASING)
        return LEASEHOLD_NEVER;
    return time_sum(time_max(e->writes.unanswered[e->requests.writing_slot].sent.boot_ns, e->requests.write_heard_ns), timing_patience(e));
}

/* Returns when to renew. The other clock may run faster, so an interval just below the renew deadline is made a little
 * shorter. Otherwise the deadline could pass before the renewal. */
static int64_t renew_at(const struct election *e)
{
    int64_t deadline_ns = e->settings.renew_deadline_ns;
    int64_t latest_ns = deadline_ns - deadline_ns / PPM * 2 * e->settings.rate_error_ppm;
    if (e->writes.acknowledged.sent.boot_ns < e->requests.renew_asked_ns)
        return e->requests.renew_asked_ns;
    return time_sum(e->writes.acknowledged.sent.boot_ns, time_min(e->settings.renew_interval_ns, latest_ns));
}

/* When a write can no longer free the lock while programs work on the word of a predecessor. */
static int64_t covers_inherited_at(const struct election *e, enum election_purpose purpose)
{
    int64_t holds_ns = purpose == ELECTION_RELEASE ? 0 : e->settings.lease_duration_ns;
    return e->inherited_until_ns - holds_ns;
}

/* When to write the lock next, and why. */
static int64_t next_write_at(const struct election *e, leasehold_time now, enum election_purpose *purpose)
{
    int64_t at = LEASEHOLD_NEVER;
    if (!is_ready_to_write(e))
        return LEASEHOLD_NEVER;

    switch (e->state) {
    case ELECTION_CANDIDATE:
        /* Wait for a read that is under way: it may show a newer record, and the write loses only one round trip. */
        if (e->requests.reading || must_look_again(e) || must_stay_missing(e))
            return LEASEHOLD_NEVER;
        at = may_acquire_at(e, now);
        *purpose = ELECTION_ACQUIRE;
        break;
    case ELECTION_LEADER:
    case ELECTION_FINISHING:
        if (must_stay_missing(e))
            return LEASEHOLD_NEVER;
        at = e->writes.ours ? renew_at(e) : NOW; /* our record has vanished: restore it */
        *purpose = ELECTION_RENEW;
        break;
    case ELECTION_STOPPING:
        at = term_renews_stop(e) ? renew_at(e) : LEASEHOLD_NEVER;
        *purpose = ELECTION_RENEW;
        break;
    case ELECTION_PAUSED:
        /* If nothing proves that the record is ours, another candidate may have led. Then its work must have ended before ours continues.
         */
        at = e->writes.ours ? NOW : reached_by_all_at(e->observed.wait_until, now);
        *purpose = ELECTION_RENEW;
        break;
    case ELECTION_RELEASING:
        /* An unanswered write can no longer be applied once the object has a new version, so write once more. The unanswered write was made
         * over a free record, so this one may be, too (rule "unanswered writes"). */
        if (e->writes.ours || (any_write_may_apply(e) && time_reached_by_all(now, e->observed.wait_until)))
            at = NOW;
        *purpose = ELECTION_RELEASE;
        break;
    default:
        break;
    }
    return at == LEASEHOLD_NEVER ? at : time_max(time_max(at, e->requests.write_after_ns), covers_inherited_at(e, *purpose));
}

/* Only an answer ends a row of failures, and the features hold back until then. A candidate that has to wait does not repeat its failed
 * write, so it reads instead. */
static int64_t check_server_at(const struct election *e, leasehold_time now)
{
    enum election_purpose purpose;
    if (e->state != ELECTION_CANDIDATE || e->requests.failures == 0 || e->requests.writing)
        return LEASEHOLD_NEVER;

    bool repeats_write = next_write_at(e, now, &purpose) <= time_max(now.boot_ns, e->requests.check_at_ns);
    return repeats_write ? LEASEHOLD_NEVER : e->requests.check_at_ns;
}

/* When to read the lock next. */
static int64_t next_read_at(const struct election *e, leasehold_time now)
{
    bool watches = e->state == ELECTION_CANDIDATE || e->state == ELECTION_OBSERVER;
    int64_t at = time_min(check_write_at(e), check_server_at(e, now));
    if (e->requests.reading)
        return LEASEHOLD_NEVER;

    /* No watch tells us what happens. */
    if (watches && !e->observed.watch_up)
        at = time_min(at, e->requests.poll_at_ns);
    if (must_look_again(e)) {
        int64_t wait_ns = time_max(e->observed.wait_until.boot_ns - e->observed.known_at.boot_ns, e->settings.lease_duration_ns);
        at = time_min(at, time_min(may_acquire_at(e, now), time_sum(e->observed.known_at.boot_ns, wait_ns / LOOKS)));
    }

    /* Something has happened. During a release only a doubt counts: the answer to the release says the rest. */
    if (e->requests.need >= ELECTION_READ_MUST || (e->requests.need && e->state != ELECTION_RELEASING))
        at = NOW;

    /* The work is frozen, and the answer to the renewal arrives slowly: it says the same, and a read would only delay it. */
    if (e->state == ELECTION_PAUSED && e->requests.writing &&
        e->requests.write_heard_ns > e->writes.unanswered[e->requests.writing_slot].sent.boot_ns)
        at = check_write_at(e);
    return at == LEASEHOLD_NEVER ? at : time_max(at, e->requests.read_after_ns);
}

/* When to give up a renewal that is still under way after the work has ended. It gets a moment to finish, but the next leader must not wait
 * for a slow server. */
static int64_t give_up_at(const struct election *e)
{
    const struct election_own_write *w = &e->writes.unanswered[e->requests.writing_slot];
    bool awaits_answer = e->requests.writing && e->requests.writing != ELECTION_WRITE_GIVEN_UP;
    if (e->state != ELECTION_RELEASING || !awaits_answer || w->purpose == ELECTION_RELEASE)
        return LEASEHOLD_NEVER;
    return time_sum(w->sent.boot_ns, RELEASE_PATIENCE_NS);
}

/* When time alone changes the state, or the leader that we report. */
static int64_t next_change_at(const struct election *e, leasehold_time now)
{
    int64_t at = LEASEHOLD_NEVER;
    if (term_runs(e))
        at = e->writes.ours ? e->term.stop_at.boot_ns : time_min(e->term.stop_at.boot_ns, e->term.restore_by_ns);
    else if (e->leader[0]) /* a reported leader stays the leader until its lease expires */
        at = reached_by_all_at(e->observed.wait_until, now);
    if (e->state == ELECTION_RELEASING)
        at = time_min(at, time_min(e->leaving.settle_until_ns, give_up_at(e)));
    return at;
}

static void finish_release(struct election *e, leasehold_time now, struct election_update *update)
{
    enum election_purpose purpose;
    if (now.boot_ns >= give_up_at(e)) {
        e->requests.writing = ELECTION_WRITE_GIVEN_UP;
        update->give_up_write = true;
    }

    bool settled = is_ready_to_write(e) && next_write_at(e, now, &purpose) == LEASEHOLD_NEVER;
    if (settled || now.boot_ns >= e->leaving.settle_until_ns)
        term_released(e, now, update);
}

void schedule_next(struct election *e, leasehold_time now, const struct election_event *turn, struct election_update *update)
{
    enum election_purpose purpose = ELECTION_RENEW;
    if (e->state == ELECTION_RELEASING)
        finish_release(e, now, update);
    if (e->state == ELECTION_NEW || e->state == ELECTION_CLOSED) {
        e->deadline_ns = LEASEHOLD_NEVER;
        return;
    }

    if (now.boot_ns >= next_read_at(e, now)) {
        if (now.boot_ns >= check_write_at(e))
            e->requests.writing = ELECTION_WRITE_CHECKED;
        e->requests.reading = e->requests.need ? e->requests.need : ELECTION_READ_ROUTINE;
        e->requests.need = ELECTION_READ_NONE;
        e->requests.read_sent = now;
        update->read = true;
        update->read_limit_ns = timing_read_limit(e, now);
    }

    int64_t slack_ns = turn && term_renews(e) ? turn->slack_ns : 0;
    if (time_sum(now.boot_ns, slack_ns) >= next_write_at(e, now, &purpose)) {
        /* Write into a shared object only in a turn. Two writes of our own at the same time would conflict with each other. */
        if (e->settings.shared_object && !turn)
            e->requests.awaits_turn = update->wants_turn = true;
        else {
            update->write.limit_ns = election_request_limit(e, now);
            writes_send(e, now, purpose, &update->write);
        }
    }

    int64_t write_at = e->requests.awaits_turn ? LEASEHOLD_NEVER : next_write_at(e, now, &purpose);
    e->deadline_ns = time_min(time_min(next_read_at(e, now), write_at), next_change_at(e, now));
}

int64_t election_deadline(const struct election *e)
{
    return e->deadline_ns;
}

int64_t election_leeway(const struct election *e)
{
    /* Groups in a shared object renew together in one write anyway. */
    bool renews_alone = term_runs(e) && e->writes.ours && !e->settings.shared_object;
    bool only_renewal = renews_alone && e->deadline_ns == time_max(renew_at(e), e->requests.write_after_ns);
    return only_renewal ? e->settings.renew_interval_ns / RENEWALS_LEEWAY : 0;
}
