#include "service/features/once_every_rule.h"

#include <stdlib.h>
#include <string.h>

#include "base/time.h"

static bool holds(const struct once_every_run *run, const struct record *record)
{
    return run->start_us && record->kind == RECORD_HELD && record->mark.nonce == run->nonce;
}

/* A run that has died cannot correct its note, and a stored note without a result shows the end only by the release. */
static struct once_every_run with_present_result(const struct once_every_run *noted, const struct record *record)
{
    struct once_every_run run = *noted;
    if (run.result == ONCE_EVERY_UNKNOWN && holds(&run, record))
        run.result = ONCE_EVERY_RUNNING;
    if (run.result == ONCE_EVERY_RUNNING && !holds(&run, record))
        run.result = ONCE_EVERY_LOST;
    return run;
}

struct once_every_run once_every_last_run(const struct once_every_note *note, const struct record *record)
{
    return with_present_result(note->forced.start_us ? &note->forced : &note->scheduled, record);
}

bool once_every_is_complete(enum once_every_result result)
{
    return result == ONCE_EVERY_SUCCEEDED || result == ONCE_EVERY_FAILED;
}

/* Returns the part of the note that a run of this start replaces. */
static const struct once_every_run *part_of(const struct once_every *t, const struct once_every_note *note)
{
    return t->forces ? &note->forced : &note->scheduled;
}

static bool is_of_this_tick(const struct once_every *t, const struct once_every_run *run)
{
    if (t->forces) /* the elector of this very start may have been restarted */
        return run->start_us == t->own.start_us;
    return run->start_us && llabs(run->start_us - t->own.start_us) < t->interval_us / 2;
}

/* The decision. `is_alive`: the holder has just renewed the lock. ONCE_EVERY_OPEN leaves it to the election to wait until the lock is free.
 */
static enum once_every_end decide(const struct once_every *t, const struct once_every_note *note, const struct record *record,
                                  bool is_alive, int64_t now_us)
{
    struct once_every_run last = with_present_result(part_of(t, note), record);
    bool may_wait = !is_alive || !t->is_late;

    if (is_of_this_tick(t, &last)) {
        bool was_cut_off = last.result == ONCE_EVERY_INTERRUPTED || last.result == ONCE_EVERY_LOST;
        bool is_unfinished = was_cut_off || last.result == ONCE_EVERY_RUNNING;
        if (t->reruns && is_unfinished && may_wait)
            return ONCE_EVERY_OPEN;
        if (was_cut_off || last.result == ONCE_EVERY_FAILED)
            return ONCE_EVERY_UNSUCCESSFUL;
        bool is_in_step = llabs(last.start_us - t->own.start_us) <= time_min(t->interval_us / 4, ONCE_EVERY_STEP_MAX_US);
        return is_in_step ? ONCE_EVERY_TAKEN : ONCE_EVERY_OUT_OF_STEP;
    }
    if (t->forces)
        return is_alive ? ONCE_EVERY_BUSY : ONCE_EVERY_OPEN;
    if (last.start_us > t->own.start_us)
        return last.start_us - now_us > t->interval_us / 4 ? ONCE_EVERY_IN_FUTURE : ONCE_EVERY_OVERTAKEN;

    bool follows_forced_run = holds(&note->forced, record) && may_wait;
    return is_alive && !follows_forced_run ? ONCE_EVERY_BUSY : ONCE_EVERY_OPEN;
}

void once_every_see(struct once_every *t, const struct once_every_note *note, const struct record *record, bool is_stopping, int64_t now_us)
{
    const struct once_every_run *last = part_of(t, note);
    if (last->nonce == t->own.nonce) { /* a write of ours was applied, perhaps without an answer */
        t->acquired = true;
        t->recorded = t->recorded || last->result != ONCE_EVERY_RUNNING;
        return;
    }
    if (t->end != ONCE_EVERY_OPEN)
        return;

    bool another_holds = record->kind == RECORD_HELD && record->mark.nonce != t->own.nonce;
    bool is_alive = another_holds && t->renew_us && record->renew_us != t->renew_us;
    if (another_holds)
        t->renew_us = record->renew_us;

    /* The Pod of an evicted job still renews the lock while Kubernetes starts the retry. */
    struct once_every_run present = with_present_result(last, record);
    bool runs_this_tick = is_of_this_tick(t, &present) && present.result == ONCE_EVERY_RUNNING;
    t->shares_job = runs_this_tick && present.job[0] && strcmp(present.job, t->own.job) == 0;
    bool needs_result = is_stopping || t->shares_job;
    t->is_covered = runs_this_tick && !needs_result && (is_alive || t->is_covered);

    bool is_in_doubt = runs_this_tick && (!is_alive || needs_result);
    if (is_in_doubt) {
        t->watches = !t->reruns;
        t->reason = present;
        return;
    }

    t->end = decide(t, note, record, is_alive, now_us);
    t->reason = t->end == ONCE_EVERY_BUSY ? once_every_last_run(note, record) : present;
    if (t->end == ONCE_EVERY_BUSY && holds(&t->reason, record)) /* its job may have ended, and left processes behind */
        t->reason.result = ONCE_EVERY_RUNNING;
}

void once_every_expire(struct once_every *t)
{
    t->end = ONCE_EVERY_UNSUCCESSFUL;
    t->reason.result = ONCE_EVERY_LOST;
}

void once_every_wake(struct once_every *t, int64_t acquired_by_ns)
{
    /* Each start has to wait for the whole lease of a dead holder. If all gave up sooner, the job would never run again. A Pod of the same
     * Job waits as long as the lease is renewed, since its failure could make Kubernetes delete the Pod that works. */
    bool may_wait = !t->is_late || t->shares_job;
    bool waits_for_lease = may_wait && acquired_by_ns > t->wake_ns;
    t->is_late = true;
    t->wake_ns = waits_for_lease ? acquired_by_ns : INT64_MAX;
    if (!waits_for_lease && t->end == ONCE_EVERY_OPEN)
        t->end = ONCE_EVERY_TIMED_OUT;
}

static void begin_note(struct once_every *t, const struct once_every_note *note)
{
    if (t->forces) {
        t->note = (struct once_every_note){ .scheduled = note->scheduled, .forced = t->own };
        return;
    }
    t->note = (struct once_every_note){ .scheduled = t->own };
    if (is_of_this_tick(t, &note->scheduled)) /* repetitions must not move this tick towards the next one */
        t->note.scheduled.start_us = note->scheduled.start_us;
}

const struct once_every_note *once_every_write(struct once_every *t, enum election_purpose purpose, const struct once_every_note *note,
                                               const struct record *record)
{
    bool is_ours = part_of(t, note)->nonce == t->own.nonce;
    if (purpose == ELECTION_RELEASE && !is_ours) /* it only keeps an unanswered write from being applied */
        return NULL;
    if (purpose == ELECTION_ACQUIRE && !is_ours) {
        t->replaced = once_every_last_run(note, record);
        begin_note(t, note);
    }

    /* A renewal has the note, too: it may restore a lock that was deleted. */
    struct once_every_run *run = t->forces ? &t->note.forced : &t->note.scheduled;
    run->result = purpose == ELECTION_RELEASE && t->own.result == ONCE_EVERY_RUNNING ? ONCE_EVERY_INTERRUPTED : t->own.result;
    run->status = t->own.status;
    return &t->note;
}

int64_t once_every_long_lease_max_ns(const struct once_every *t)
{
    /* After an outage no heir may be left, so the next start waits for the whole long lease. The other half is for its job. */
    return t->interval_us / 2 / US_PER_S * NS_PER_S;
}

int64_t once_every_record_limit_ns(const struct once_every *t, int64_t lease_ns)
{
    /* With --rerun: about as long as other starts of this tick wait. */
    return t->reruns ? t->interval_us / 2 * NS_PER_US + 2 * lease_ns : lease_ns;
}
