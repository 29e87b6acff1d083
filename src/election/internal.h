/* What the files of the state machine share. Only files in src/election include this. */
#ifndef LEASEHOLD_ELECTION_INTERNAL_H
#define LEASEHOLD_ELECTION_INTERNAL_H

#define ELECTION_INTERNALS
#include "election/election.h"

/* Returns true until the term reaches stop_at, or its lock is lost. */
static inline bool term_runs(const struct election *e)
{
    return e->state == ELECTION_LEADER || e->state == ELECTION_FINISHING;
}

/* See election_renews_stop(). */
static inline bool term_renews_stop(const struct election *e)
{
    return e->term.renew_until_ns != 0;
}

/* Returns true while the lease must be renewed: for a term that runs, or for its work to stop. */
static inline bool term_renews(const struct election *e)
{
    return term_runs(e) || term_renews_stop(e);
}

/* While term_renews(): returns the time by which the next renewal must be acknowledged. */
static inline leasehold_time term_renew_by(const struct election *e)
{
    return term_runs(e) ? e->term.stop_at : e->term.kill_at;
}

/* Returns true when the last answer said that the lock object does not exist. */
static inline bool object_is_missing(const struct election *e)
{
    return e->observed.knows && e->observed.version.resource_version == 0;
}

/* ---- expiry.c: when is the lock free? ---- */

struct election_wait {
    bool replaces_wait; /* earlier waits no longer count */
    bool edited;        /* an operator has changed the lock */
    bool is_for_heirs;  /* it is long only because the heirs of the record may promise */
    int64_t ns;         /* how long to wait from the receipt of the record; 0: not at all */
};

/* Returns how long a candidate waits that has received record `r` in `version`. */
struct election_wait expiry_wait(const struct election *e, const struct record *r, const struct record_version *version);
/* Returns how long the holder of `r` may lead without a renewal, in nanoseconds. 0: the record does not say. */
int64_t expiry_lease_of(const struct election *e, const struct record *r, const struct record_version *version);
/* Returns true when an earlier process of this place wrote `r`, and has ended with all its work (election_inherit()). */
bool expiry_left_by_predecessor(const struct election *e, const struct record *r, const struct record_version *version);
/* Returns true when `r` releases the known record as fabric8 does: by a duration of 1 s, and with the same holder. */
bool expiry_released_with_holder(const struct election *e, const struct record *r);

/* ---- foreign.c: how long may the work last beside another elector? ---- */

/* Limits all later terms if `r` shows another elector with a shorter lease. Call it before `r` becomes the known record. */
void foreign_fit(struct election *e, const struct record *r, const struct record_version *version, struct election_update *update);

/* ---- edit.c: has an operator changed the lock? ---- */

/* Returns true when the server says that a Leasehold wrote the record. */
bool edit_by_leasehold(const struct election *e, const struct record_version *version);
/* Returns true when the server says that another client than a Leasehold wrote the record. */
bool edit_by_other(const struct election *e, const struct record_version *version);
/* Returns true when such a client wrote the record, and not by the write that made the known record. */
bool edit_is_new_write(const struct election *e, const struct record_version *version);
/* Returns true when electors alone cannot have made `r` from the known record. Then `r` is no release, whatever it looks like. */
bool edit_is_evident(const struct election *e, const struct record *r, const struct record_version *version);
/* Returns true when no other candidate can have acquired or renewed the lock between the known record and `r`. */
bool edit_hides_nothing(const struct election *e, const struct record *r, const struct record_version *version);
/* Returns true when the duration in `r` is left over from the long lease of a Leasehold, and is not that of another elector. */
bool edit_left_long_lease(const struct election *e, const struct record *r, const struct record_version *version);
/* Updates last_leader and edited_until. Call it with each record that differs from the known one. */
void edit_note(struct election *e, leasehold_time now, const struct record *r, const struct record_version *version, bool edited);

/* ---- writes.c: is this record ours? ---- */

/* Returns the write of ours that would have made record `r`, or NULL. This proves nothing: an operator may have restored the record. */
const struct election_own_write *writes_like(const struct election *e, const struct record *r, const struct record_version *version);
/* Returns our write that made record `r`, or NULL when the record is not ours. */
const struct election_own_write *writes_find(const struct election *e, leasehold_time now, const struct record *r,
                                             const struct record_version *version);
/* Returns true when the record names this process as its holder. An operator may have edited or restored it. */
bool writes_is_named(const struct election *e, const struct record *r);
/* The record of `w` was seen in `version`: `w` becomes the last acknowledged write. */
void writes_acknowledge(struct election *e, const struct election_own_write *w, const struct record_version *version);
/* Remembers in which object an unanswered create was applied, and recalls a forgotten renewal. Call it with every record that was received,
 * also with an outdated one. */
void writes_note_object(struct election *e, const struct record *r, const struct record_version *version);
/* Forgets the writes that can no longer be applied, as the known version proves. */
void writes_settle(struct election *e);
/* Returns true when the unanswered write `w`, or any of them, may still be applied to the known version. */
bool write_may_apply(const struct election *e, const struct election_own_write *w);
bool any_write_may_apply(const struct election *e);
/* Returns true when one more write can be remembered without forgetting another one. */
bool writes_has_room(const struct election *e);
/* Makes sure that no later write gets the timestamp of `w`. */
void writes_keep_stamp(struct election *e, const struct election_own_write *w);
/* Fills *write, and remembers it until its result is known. */
void writes_send(struct election *e, leasehold_time now, enum election_purpose purpose, struct election_write *write);
/* Returns the name of the field that differs between our write `w` and `r`, the server's answer to it. */
const char *writes_difference(const struct election *e, const struct election_own_write *w, const struct record *r);

/* ---- observe.c: what is known of the lock ---- */

/* How we learned it. An event of a watch is only a hint. The answers to reads and writes are quorum answers. */
enum observe_source { OBSERVED_BY_READ, OBSERVED_BY_WATCH, OBSERVED_BY_WRITE };

/* Stores a record that was received at `now`. Returns false, and changes nothing, when it is older than what is known. */
bool observe_record(struct election *e, leasehold_time now, enum observe_source source, const struct record *record,
                    const struct record_version *version, struct election_update *update);
/* Call this after the first answer that follows a failure. The outage has perhaps hit the leader, too, and it has paused its work: it gets
 * a moment to renew before this candidate acquires the lock. */
void observe_yield(struct election *e, leasehold_time now);

/* ---- outlive.c and promise.c: work that outlives an outage; these functions do nothing without settings.outlive_ns ---- */

/* Names the heirs in a record that we write. `may_apply`: an earlier write can still be applied, so the heirs stay the same. */
void outlive_mark(struct election *e, enum election_purpose purpose, bool may_apply, struct record *r);
/* Corrects the wait for a record that its leader has written, and that has this lease. */
void outlive_wait(const struct election *e, const struct record *r, int64_t lease_ns, struct election_wait *ret);
/* Handles ELECTION_WITHDRAWN. */
void promise_withdrawn(struct election *e, leasehold_time now, const struct withdrawals *withdrawn);
/* Handles ELECTION_AGED. */
void promise_aged(struct election *e, leasehold_time now, int64_t age_ns);
/* Returns the long lease of `r` if its holder can work so long without a promise of ours, else 0. */
int64_t outlive_without_us_ns(const struct election *e, const struct record *r);
/* Returns true if the lock is missing, or is new to us and has no holder. `is_doubtful`: the record shows an edit, or no Leasehold has
 * written it. */
bool outlive_is_missing(const struct election *e, const struct record *r, const struct record_version *version, bool is_doubtful);
/* Returns the wait for such a lock. An earlier leader stops a short lease after it or one of its heirs has learned of that. */
struct election_wait outlive_missing_wait(const struct election *e, const struct record *r);
/* Returns false when a missing lock must stay missing: its leader may work on by promises, and a create names no version that it must
 * replace. */
bool outlive_may_create(const struct election *e);
/* Handles ELECTION_HEIRS, ELECTION_PROMISE_WANTED and ELECTION_PROMISED. */
void promise_event(struct election *e, leasehold_time now, const struct election_event *event, struct election_update *update);

/* ---- slow.c: a longer lease while the server is slow ---- */

/* Lengthens the lease in e->settings, or makes it short again. Call it after each event. It never becomes longer while work runs. */
void slow_adapt(struct election *e, leasehold_time now, const struct election_event *event, const struct election_update *update);

/* ---- schedule.c: what next, and when? ---- */

/* Plans the next requests, and sets the next deadline. `turn` is the event if it is ELECTION_WRITE_ALLOWED, else NULL. */
void schedule_next(struct election *e, leasehold_time now, const struct election_event *turn, struct election_update *update);

/* ---- timing.c: how long requests may take, and how long pauses last (rule "time limits") ---- */

/* Returns after how many nanoseconds a request without an answer is checked on another connection. The time is longer
 * for a server that is known to be slow. */
int64_t timing_patience(const struct election *e);
int64_t timing_read_limit(const struct election *e, leasehold_time now);
/* Returns the CLOCK_BOOTTIME before which no such request may be sent again. `sent` is when the failed request was sent. The pause grows
 * with every failure in a row. */
int64_t retry_backoff(struct election *e, leasehold_time now, leasehold_time sent, enum election_failure failure, int64_t retry_after_ns);
/* Pauses after a conflict: not at all the first time, then for a random time out of a range that grows. So many writers
 * of one object do not all collide again. */
void timing_step_aside(struct election *e, leasehold_time now);
/* Returns how long to wait after the lock with record `r` is free, so that not all candidates write at once. */
int64_t timing_delay(struct election *e, const struct record *r);
int64_t timing_jitter(struct election *e, int64_t period_ns);

/* ---- term.c: one term, from its first acknowledged write to the release ---- */

/* Changes the state. Stops with BUG_UNLESS when `next` may not follow the present state. */
void state_change(struct election *e, enum election_state next);
/* The record of our last acknowledged write is known to be in place. Begins, extends or resumes a term, as the state demands. */
void term_renewed(struct election *e, leasehold_time now, struct election_update *update);
/* No other candidate can acquire the lock before a lease after `since` is over. Extends the term if it would end earlier. */
void term_extend(struct election *e, leasehold_time since, struct election_update *update);
/* The known record is no longer ours. Ends the term, or lets it continue while the record is being restored. `watched`: the watch has shown
 * it, so that no other candidate can have led since we last saw our record. */
void term_missed(struct election *e, leasehold_time now, bool watched, struct election_update *update);
/* Ends the term now: its work must stop. */
void term_end(struct election *e, leasehold_time now, enum election_reason reason, struct election_update *update);
/* Ends the renewals of a stop if they may not go on, see election_renews_stop(). Call it before and after each event. */
void term_limit_stop(struct election *e, leasehold_time now);
/* Asks to resign or to close. */
void term_leave(struct election *e, leasehold_time now, enum election_goal goal, struct election_update *update);
/* The server answers again, and still has the record of our last term. Releases it if we do not want to lead now. */
void term_release_unused(struct election *e, leasehold_time now, struct election_update *update);
void term_work_stopped(struct election *e, leasehold_time now, uint64_t term, struct election_update *update);
void term_work_paused(struct election *e, uint64_t term, struct election_update *update);
void term_released(struct election *e, leasehold_time now, struct election_update *update);

static inline bool must_stay_missing(const struct election *e)
{
    return object_is_missing(e) && !outlive_may_create(e);
}

#endif
