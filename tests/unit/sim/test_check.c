/* Each checker is shown to fail on a bad history made by hand, and to pass the good one beside it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>

#include "sim/check.h"

#define SECONDS(s) ((int64_t)((s) * 1e9))

enum { A = 0, B = 1 };

static struct judge judge;
static uint64_t revision;
static struct record lock; /* as it is now */

static void tell(double at, struct fact f)
{
    f.at = SECONDS(at);
    judge_fact(&judge, &f);
}

static void process(int who, const char *name)
{
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = who, .identity = name, .lease_ns = SECONDS(15), .rate_error_ppm = 10000 });
    tell(0, (struct fact){ .kind = FACT_JOINED, .who = who, .nonce = 0xa + (uint64_t)who, .rate_error_ppm = 10000 });
}

static int setup(void **)
{
    memset(&judge, 0, sizeof judge);
    memset(&lock, 0, sizeof lock);
    revision = 10;
    judge_begin(&judge);
    process(A, "a");
    process(B, "b");
    return 0;
}

static struct record held(const char *name, int64_t stamp)
{
    struct record r = { .kind = RECORD_HELD, .duration_ms = 15000, .renew_us = stamp };
    strncpy(r.holder, name, sizeof r.holder - 1);
    r.mark = (struct record_mark){ .present = true, .names_holder = true, .nonce = 0xa + (uint64_t)(name[0] - 'a'), .duration_ms = 15000 };
    return r;
}

static void sees(double at, int who)
{
    tell(at, (struct fact){ .kind = FACT_RECEIVED, .who = who, .sent = SECONDS(at), .after = &lock, .version.resource_version = revision });
}

static void writes(double sent, double at, int who, enum election_purpose purpose)
{
    struct record before = lock;
    lock = held(who == A ? "a" : "b", SECONDS(at));
    if (purpose == ELECTION_RELEASE) {
        lock = (struct record){ .kind = RECORD_EMPTIED, .duration_ms = 1000 };
        lock.mark = (struct record_mark){ .present = true, .released = true };
    }
    enum election_write_kind kind = before.kind == RECORD_ABSENT ? ELECTION_WRITE_CREATE : ELECTION_WRITE_REPLACE;
    uint64_t base = revision++;
    tell(at, (struct fact){ .kind = FACT_APPLIED,
                            .who = who,
                            .sent = SECONDS(sent),
                            .purpose = purpose,
                            .write = kind,
                            .before = &before,
                            .after = &lock,
                            .base.resource_version = base,
                            .version.resource_version = revision });
}

static void operator_leaves(double at, struct record after)
{
    struct record before = lock;
    lock = after;
    revision++;
    tell(at, (struct fact){ .kind = FACT_OPERATED,
                            .who = SIM_NOBODY,
                            .before = &before,
                            .after = &lock,
                            .version.resource_version = revision,
                            .note = "meddles" });
}

static void works(double at, int who, uint64_t term, bool begins)
{
    tell(at, (struct fact){ .kind = begins ? FACT_WORK_BEGINS : FACT_WORK_ENDS, .who = who, .term = term });
}

static void starts(double at, int who, uint64_t term, uint64_t token, double dead_by)
{
    tell(at, (struct fact){ .kind = FACT_STARTED,
                            .who = who,
                            .term = term,
                            .token = token,
                            .decided = SECONDS(at),
                            .sent = SECONDS(dead_by),
                            .version.resource_version = revision });
}

static void samples(double asked, double at, int who, uint64_t term, bool leading)
{
    tell(at, (struct fact){ .kind = FACT_SAMPLE, .who = who, .term = term, .sent = SECONDS(asked), .flag = leading });
}

static void assert_broken(enum check_name name)
{
    if (!judge.failed)
        fail_msg("no checker saw it");
    assert_string_equal(check_name(judge.first), check_name(name));
}

static void assert_sound(void)
{
    if (judge.failed)
        fail_msg("%s", judge.message);
}

/* ---- exclusive ---- */

static void two_workers_at_once_are_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    works(0.2, A, 1, true);
    works(5, B, 1, true);
    assert_broken(CHECK_EXCLUSIVE);
    assert_non_null(strstr(judge.message, "b (process 1) began")); /* a's lease was valid */
}

static void who_held_on_is_charged(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    works(0.2, A, 1, true);
    writes(15.5, 15.6, B, ELECTION_ACQUIRE);
    assert_sound();
    works(15.7, B, 1, true);
    assert_broken(CHECK_EXCLUSIVE);
    assert_non_null(strstr(judge.message, "a (process 0) held on"));
}

static void work_after_work_is_sound(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    works(0.2, A, 1, true);
    works(14, A, 1, false);
    writes(15.5, 15.6, B, ELECTION_ACQUIRE);
    works(15.7, B, 1, true);
    assert_sound();
}

static void two_terms_of_one_process_at_once_are_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    works(0.2, A, 1, true);
    works(3, A, 2, true);
    assert_broken(CHECK_EXCLUSIVE);
}

static void an_end_told_while_work_runs_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    works(0.2, A, 1, true);
    tell(3, (struct fact){ .kind = FACT_STOPPED, .who = A, .term = 1 });
    assert_broken(CHECK_EXCLUSIVE);
}

/* ---- replace ---- */

static void an_unexpired_record_replaced_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    writes(14.9, 15.5, B, ELECTION_ACQUIRE); /* fast by 1 %: 14.95 is the earliest */
    assert_broken(CHECK_REPLACE);
}

static void a_renewal_moves_the_end(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    writes(5, 5.1, A, ELECTION_RENEW);
    writes(16, 16.1, B, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

static void a_fast_clock_within_rho_is_sound(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.1, B);
    writes(14.96, 15, B, ELECTION_ACQUIRE);
    assert_sound();
}

static void a_released_record_is_free(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    writes(3, 3.1, A, ELECTION_RELEASE);
    writes(3.2, 3.3, B, ELECTION_ACQUIRE);
    assert_sound();
}

static void a_release_over_another_record_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    writes(1, 1.1, B, ELECTION_RELEASE);
    assert_broken(CHECK_REPLACE);
}

static void who_knew_the_holder_waits_after_a_deletion(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    operator_leaves(1, (struct record){ .kind = RECORD_ABSENT });
    writes(2, 2.1, B, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

static void who_knew_nothing_may_take_a_deleted_lock_and_is_counted(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    works(0.2, A, 1, true);
    operator_leaves(1, (struct record){ .kind = RECORD_ABSENT });
    writes(2, 2.1, B, ELECTION_ACQUIRE);
    works(2.2, B, 1, true);
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_NEWCOMER], 2); /* the record, and the workers */
    assert_int_equal(judge.counts.overlaps[LIMIT_NEWCOMER], 1);
}

/* The newcomer b works beside a from 2.2 s on. a may receive b's record at 3 s, perhaps frozen until 5 s. Its work ends at `end`. */
static void works_beside_a_newcomer_until(double end, bool is_told, bool is_frozen)
{
    setup(NULL);
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    works(0.2, A, 1, true);
    operator_leaves(1, (struct record){ .kind = RECORD_ABSENT });
    writes(2, 2.1, B, ELECTION_ACQUIRE);
    works(2.2, B, 1, true);
    if (is_told)
        sees(3, A);
    if (is_frozen)
        tell(3, (struct fact){ .kind = FACT_FROZEN, .who = A, .sent = SECONDS(5) });
    works(end, A, 1, false);
}

static void an_excuse_ends_when_the_old_leader_is_told(void **)
{
    works_beside_a_newcomer_until(3, true, false);
    assert_sound();
    works_beside_a_newcomer_until(3.01, true, false);
    assert_broken(CHECK_EXCLUSIVE);
    works_beside_a_newcomer_until(5, true, true);
    assert_sound();
    works_beside_a_newcomer_until(5.01, true, true);
    assert_broken(CHECK_EXCLUSIVE);
}

static void an_excuse_ends_with_the_lease_of_the_old_leader(void **)
{
    works_beside_a_newcomer_until(14.8, false, false);
    assert_sound();
    works_beside_a_newcomer_until(14.9, false, false);
    assert_broken(CHECK_EXCLUSIVE);
}

/* The answer to a's create is lost. An operator deletes the lock, b leads, and the operator restores a's record in another object. Then a
 * decides `at` that the record is its own, and writes. */
static void takes_its_restored_create_for_its_own(double at, bool saw_it_before, uint64_t author)
{
    struct record absent = {}, created = held("a", 1), renewed = held("a", 2);
    struct fact create = {
        .kind = FACT_APPLIED, .who = A, .write = ELECTION_WRITE_CREATE, .version = { .uid = "one", .resource_version = 11 }
    };
    struct fact replace = { .kind = FACT_APPLIED, .who = A, .sent = SECONDS(at), .write = ELECTION_WRITE_REPLACE };
    create.before = &absent;
    create.after = replace.before = &created;
    replace.after = &renewed;
    replace.base = (struct record_version){ .uid = "two", .resource_version = 20, .author = author };
    replace.version = (struct record_version){ .uid = "two", .resource_version = 21 };
    tell(0, (struct fact){ .kind = FACT_SENT, .who = A, .write = ELECTION_WRITE_CREATE });
    tell(0.1, create);
    if (saw_it_before)
        tell(0.2, (struct fact){ .kind = FACT_RECEIVED, .who = A, .after = &created, .version = create.version });
    revision = 12;
    operator_leaves(0.5, absent);
    writes(1, 1.1, B, ELECTION_ACQUIRE);
    writes(10, 10.1, B, ELECTION_RENEW);
    operator_leaves(10.2, created);
    tell(at, (struct fact){ .kind = FACT_RECEIVED, .who = A, .sent = SECONDS(at), .after = &created, .version = replace.base });
    tell(at, (struct fact){ .kind = FACT_SENT, .who = A, .sent = SECONDS(at), .write = ELECTION_WRITE_REPLACE });
    tell(at + 0.1, replace);
}

static void a_create_that_was_never_seen_and_is_restored_excuses_its_writer(void **)
{
    takes_its_restored_create_for_its_own(11, false, 0);
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_NEWCOMER], 1); /* b took the deleted lock */
    assert_int_equal(judge.counts.excused[LIMIT_SAME_RECORD], 1);
}

static void a_create_that_was_seen_excuses_nothing(void **)
{
    takes_its_restored_create_for_its_own(11, true, 0);
    assert_broken(CHECK_REPLACE);
}

static void a_create_with_another_author_excuses_nothing(void **)
{
    takes_its_restored_create_for_its_own(11, false, 7);
    assert_broken(CHECK_REPLACE);
}

static void a_create_excuses_nothing_after_its_lease(void **)
{
    takes_its_restored_create_for_its_own(15.1, false, 0);
    assert_broken(CHECK_REPLACE);
}

/* The answer to a's create is late, and a has been shown that its lock is gone: it must not begin beside b. */
static void an_old_answer_after_a_deletion_excuses_nothing(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    operator_leaves(0.5, (struct record){ .kind = RECORD_ABSENT });
    sees(0.6, A);
    writes(0.7, 0.8, B, ELECTION_ACQUIRE);
    works(0.9, B, 1, true);
    assert_sound();
    works(2, A, 1, true);
    assert_broken(CHECK_EXCLUSIVE);
}

static void who_cannot_know_of_the_deletion_is_excused(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    operator_leaves(0.5, (struct record){ .kind = RECORD_ABSENT });
    writes(0.7, 0.8, B, ELECTION_ACQUIRE);
    works(0.9, B, 1, true);
    works(2, A, 1, true);
    assert_sound();
    assert_int_equal(judge.counts.overlaps[LIMIT_NEWCOMER], 1);
}

static void asks_to_write(double at, int who)
{
    tell(at, (struct fact){ .kind = FACT_SENT, .who = who, .sent = SECONDS(at), .write = ELECTION_WRITE_REPLACE });
}

/* It was cut off while a's term came and went, and finds to the letter what it knew before. */
static void what_an_operator_leaves_as_it_was_tells_nothing(void **)
{
    const struct record garbage = { .kind = RECORD_UNREADABLE, .rest = 7 };
    operator_leaves(0, garbage);
    sees(0.1, B);
    writes(20, 20.1, A, ELECTION_ACQUIRE);
    operator_leaves(21, garbage);
    asks_to_write(22, B);
    writes(22, 22.1, B, ELECTION_ACQUIRE);
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_SAME_RECORD], 1);
}

/* The same, but it has lost a race since it knew that record: somebody wrote in between. */
static void a_lost_race_tells_it(void **)
{
    const struct record garbage = { .kind = RECORD_UNREADABLE, .rest = 7 };
    operator_leaves(0, garbage);
    sees(0.1, B);
    writes(20, 20.1, A, ELECTION_ACQUIRE);
    tell(20.2, (struct fact){ .kind = FACT_CONFLICT, .who = B });
    operator_leaves(21, garbage);
    sees(21.1, B);
    asks_to_write(22, B);
    writes(22, 22.1, B, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

/* What it wrote itself, it knows at which version. */
static void its_own_old_record_tells_it(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    struct record own = lock;
    sees(0.2, A);
    writes(20, 20.1, B, ELECTION_ACQUIRE);
    operator_leaves(21, own);
    sees(21.1, A);
    asks_to_write(22, A);
    writes(22, 22.1, A, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

static void what_it_saw_in_between_tells_it(void **)
{
    const struct record garbage = { .kind = RECORD_UNREADABLE, .rest = 7 };
    operator_leaves(0, garbage);
    sees(0.1, B);
    writes(20, 20.1, A, ELECTION_ACQUIRE);
    sees(20.2, B);
    operator_leaves(21, garbage);
    sees(21.1, B);
    asks_to_write(22, B);
    writes(22, 22.1, B, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

static void a_mark_protects_from_a_shortened_duration(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    struct record edited = lock;
    edited.duration_ms = 1000;
    operator_leaves(1, edited);
    writes(2.5, 2.6, B, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

static void an_empty_lock_excuses_no_candidate_that_saw_the_leader(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    operator_leaves(1, (struct record){ .kind = RECORD_ABSENT });
    sees(1.1, B);
    operator_leaves(2, (struct record){ .kind = RECORD_EMPTIED });
    sees(2.1, B);
    writes(2.1, 2.2, B, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

static void the_excuse_of_a_newcomer_is_none_for_the_next_writer(void **)
{
    process(2, "c");
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, 2);
    operator_leaves(1, (struct record){ .kind = RECORD_ABSENT });
    sees(1.1, 2);
    writes(2, 2.1, B, ELECTION_ACQUIRE);
    writes(3, 3.1, B, ELECTION_RELEASE);
    sees(3.2, 2);
    assert_sound();
    writes(3.2, 3.3, 2, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

static void the_wrong_clock_of_a_third_process_excuses_nothing(void **)
{
    process(2, "c");
    tell(0, (struct fact){ .kind = FACT_ADRIFT, .who = 2 });
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    writes(5, 5.1, B, ELECTION_ACQUIRE);
    assert_broken(CHECK_REPLACE);
}

static void a_promise_after_a_received_edit_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    operator_leaves(1, (struct record){ .kind = RECORD_EMPTIED });
    tell(2, (struct fact){ .kind = FACT_PROMISED, .who = B, .nonce = 0xa });
    assert_sound();
    sees(3, B);
    tell(4, (struct fact){ .kind = FACT_PROMISED, .who = B, .nonce = 0xa });
    assert_broken(CHECK_HEIRS);
}

/* ---- renewal, token ---- */

static void a_write_without_a_change_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    struct record same = lock;
    tell(1, (struct fact){ .kind = FACT_APPLIED,
                           .who = A,
                           .sent = SECONDS(1),
                           .purpose = ELECTION_RENEW,
                           .write = ELECTION_WRITE_REPLACE,
                           .before = &same,
                           .after = &lock,
                           .base.resource_version = revision,
                           .version.resource_version = revision });
    assert_broken(CHECK_RENEWAL);
}

/* Nobody reads the time of a release, so that two may be the same record; but not the same version. */
static void a_second_release_needs_another_version(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    writes(1, 1.1, A, ELECTION_RELEASE);
    struct record same = lock;
    struct fact again = {
        .kind = FACT_APPLIED, .who = A, .sent = SECONDS(2), .purpose = ELECTION_RELEASE, .write = ELECTION_WRITE_REPLACE
    };
    again.before = &same;
    again.after = &lock;
    again.base.resource_version = revision;
    again.version.resource_version = revision + 1;
    tell(2, again);
    assert_sound();
    again.version.resource_version = revision;
    tell(3, again);
    assert_broken(CHECK_RENEWAL);
}

static void an_acknowledged_write_at_the_old_version_is_seen(void **)
{
    tell(1, (struct fact){ .kind = FACT_ANSWERED,
                           .who = A,
                           .write = ELECTION_WRITE_REPLACE,
                           .base.resource_version = 11,
                           .version.resource_version = 11 });
    assert_broken(CHECK_RENEWAL);
}

static void a_token_that_does_not_grow_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision, 14);
    writes(16, 16.1, B, ELECTION_ACQUIRE);
    starts(16.2, B, 1, revision - 1, 30);
    assert_broken(CHECK_TOKEN);
}

static void a_token_of_the_future_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision + 5, 14);
    assert_broken(CHECK_TOKEN);
}

static void an_old_success_told_late_keeps_the_order(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    uint64_t first = revision;
    writes(16, 16.1, B, ELECTION_ACQUIRE);
    starts(16.2, B, 1, revision, 30);
    tell(17,
         (struct fact){
             .kind = FACT_STARTED, .who = A, .term = 1, .token = first, .decided = SECONDS(0.2), .version.resource_version = revision });
    assert_sound();
}

/* ---- leading ---- */

static void leading_again_within_a_term_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    samples(1, 1, A, 1, true);
    samples(2, 2, A, 1, false);
    samples(3, 3, A, 1, true);
    assert_broken(CHECK_LEADING);
}

static void calls_that_overlap_may_answer_in_any_order(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    samples(2, 2, A, 1, false);
    samples(1.5, 3, A, 1, true);
    assert_sound();
    samples(4, 4, A, 2, true); /* another term */
    assert_sound();
}

static void leading_after_the_lease_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    samples(14, 14.9, A, 1, true); /* 15 s / 1.01 */
    assert_broken(CHECK_LEADING);
}

/* Term 1 has a lease of 15 s, and is stopped at 2 s. Term 2 has one of 3 s, from 5 s on. */
static void a_short_term_follows_a_lengthened_one(void)
{
    struct record before = lock, lengthened = held("a", 1);
    lengthened.mark.heir_lease_ms = 15000;
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = A, .identity = "a", .lease_ns = SECONDS(3) });
    tell(0.1, (struct fact){ .kind = FACT_APPLIED, .who = A, .purpose = ELECTION_ACQUIRE, .before = &before, .after = &lengthened });
    lock = lengthened;
    starts(0.2, A, 1, revision, 14);
    tell(2, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1 });
    writes(3, 3.1, A, ELECTION_RELEASE);
    writes(5, 5.1, A, ELECTION_ACQUIRE);
}

static void a_stalled_call_is_judged_by_the_lease_of_its_term(void **state)
{
    a_short_term_follows_a_lengthened_one();
    samples(1, 9, A, 1, true);
    assert_sound();
    samples(1, 15.1, A, 1, true);
    assert_broken(CHECK_LEADING);

    setup(state);
    a_short_term_follows_a_lengthened_one();
    samples(2.5, 9, A, 1, true); /* it began after the stop */
    assert_broken(CHECK_LEADING);

    setup(state);
    a_short_term_follows_a_lengthened_one();
    samples(1, 9, A, 2, true);
    assert_broken(CHECK_LEADING);
}

static void work_promised_beyond_the_lease_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision, 14.9);
    assert_broken(CHECK_LEADING);
}

static void a_term_extended_after_its_end_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    tell(11, (struct fact){ .kind = FACT_EXTENDED, .who = A, .term = 1, .flag = true, .sent = SECONDS(14) });
    assert_broken(CHECK_LEADING);
}

/* ---- needless, liveness ---- */

static void a_record_given_up_for_nothing_is_seen(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    tell(1, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1, .reason = ELECTION_REASON_LOST, .flag = true });
    assert_broken(CHECK_NEEDLESS);
}

static void a_record_given_up_after_an_edit_is_sound(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision, 14);
    operator_leaves(0.5, (struct record){ .kind = RECORD_ABSENT });
    tell(1, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1, .reason = ELECTION_REASON_LOST, .flag = true });
    assert_sound();
}

/* Also by a leader whose work is ending on request: the answer to the restoring write was too late. */
static void a_record_given_up_while_it_is_restored_is_sound(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision, 14);
    tell(0.3, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1, .reason = ELECTION_REASON_CLOSED, .flag = true });
    operator_leaves(0.5, (struct record){ .kind = RECORD_ABSENT });
    writes(0.6, 0.7, A, ELECTION_RENEW);
    tell(1, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1, .reason = ELECTION_REASON_LOST, .flag = true });
    assert_sound();
}

static void a_healed_world_without_a_leader_is_seen(void **)
{
    tell(10, (struct fact){ .kind = FACT_HEALED, .who = SIM_NOBODY, .sent = SECONDS(40) });
    tell(50, (struct fact){ .kind = FACT_END, .who = SIM_NOBODY });
    assert_broken(CHECK_LIVENESS);
}

static void a_leader_too_late_or_lost_again_is_seen(void **state)
{
    (void)state;
    tell(10, (struct fact){ .kind = FACT_HEALED, .who = SIM_NOBODY, .sent = SECONDS(40) });
    writes(41, 41.1, A, ELECTION_ACQUIRE);
    starts(41.2, A, 1, revision, 50);
    tell(50, (struct fact){ .kind = FACT_END, .who = SIM_NOBODY });
    assert_broken(CHECK_LIVENESS);
    setup(state);
    tell(10, (struct fact){ .kind = FACT_HEALED, .who = SIM_NOBODY, .sent = SECONDS(40) });
    writes(11, 11.1, A, ELECTION_ACQUIRE);
    starts(11.2, A, 1, revision, 20);
    tell(20, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1, .reason = ELECTION_REASON_RENEW_DEADLINE });
    tell(50, (struct fact){ .kind = FACT_END, .who = SIM_NOBODY });
    assert_broken(CHECK_LIVENESS);
}

static void a_leader_in_time_is_sound(void **)
{
    tell(10, (struct fact){ .kind = FACT_HEALED, .who = SIM_NOBODY, .sent = SECONDS(40) });
    writes(20, 20.1, A, ELECTION_ACQUIRE);
    starts(20.2, A, 1, revision, 30);
    tell(50, (struct fact){ .kind = FACT_END, .who = SIM_NOBODY });
    assert_sound();
}

/* a leads in time, and is asked to hand over. The run ends at `end`, before another candidate leads. */
static void ends_in_a_handover(double end)
{
    tell(10, (struct fact){ .kind = FACT_HEALED, .who = SIM_NOBODY, .sent = SECONDS(40) });
    writes(11, 11.1, A, ELECTION_ACQUIRE);
    starts(11.2, A, 1, revision, 25);
    tell(20, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1, .reason = ELECTION_REASON_RESIGNED });
    writes(30, 30.1, A, ELECTION_RELEASE);
    tell(end, (struct fact){ .kind = FACT_END, .who = SIM_NOBODY });
}

static void a_handover_may_last_until_a_lease_after_the_release(void **state)
{
    ends_in_a_handover(44);
    assert_sound();
    setup(state);
    ends_in_a_handover(46);
    assert_broken(CHECK_LIVENESS);
}

/* ---- gap ---- */

/* c starts after an edit and after the next leader's only write, and never leads. Its watch may begin with the edited record. */
static void a_later_candidate_waits(bool sees_the_edit)
{
    const int c = 2;
    const struct record edited = { .kind = RECORD_EMPTIED };
    operator_leaves(1, edited);
    uint64_t version = revision;
    writes(2, 2.1, A, ELECTION_ACQUIRE);
    tell(3, (struct fact){ .kind = FACT_GONE, .who = A });
    tell(3, (struct fact){ .kind = FACT_GONE, .who = B });
    tell(10, (struct fact){ .kind = FACT_PROCESS, .who = c, .identity = "c", .lease_ns = SECONDS(15) });
    if (sees_the_edit)
        tell(11, (struct fact){ .kind = FACT_RECEIVED, .who = c, .after = &edited, .version.resource_version = version });
    sees(12, c);
    tell(200, (struct fact){ .kind = FACT_TIME, .who = SIM_NOBODY });
}

static void an_edit_counts_for_a_later_candidate_that_receives_it(void **state)
{
    a_later_candidate_waits(true);
    assert_sound();
    assert_int_equal(judge.counts.long_gaps[GAP_EDITED], 1);
    setup(state);
    a_later_candidate_waits(false);
    assert_broken(CHECK_GAP);
}

/* a has a lease of 5 s, and finds a new version of the Lease at 20 s. No fault lasts beyond `fault_ends`. */
static void a_candidate_waits_until(double end, enum record_kind kind, double fault_ends)
{
    setup(NULL);
    tell(0, (struct fact){ .kind = FACT_GONE, .who = B });
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = A, .identity = "a", .lease_ns = SECONDS(5) });
    operator_leaves(0, (struct record){ .kind = kind });
    tell(1, (struct fact){ .kind = FACT_HINDERED, .who = A, .sent = SECONDS(fault_ends) });
    sees(20, A);
    tell(end, (struct fact){ .kind = FACT_TIME, .who = SIM_NOBODY });
}

static void only_an_empty_lease_after_a_fault_allows_the_lengthened_wait(void **)
{
    a_candidate_waits_until(44, RECORD_EMPTIED, 20);
    assert_sound();
    a_candidate_waits_until(46, RECORD_EMPTIED, 20);
    assert_broken(CHECK_GAP);
    a_candidate_waits_until(31, RECORD_EMPTIED, 10);
    assert_broken(CHECK_GAP);
    a_candidate_waits_until(36, RECORD_HELD, 20);
    assert_broken(CHECK_GAP);
}

/* The last record of the dead leader a reaches its heir c at 3 s. c takes a new seat at `withdraws_at`, and never leads. */
static void an_heir_waits_after_an_edit(double withdraws_at, enum record_kind first_edit)
{
    const int c = 2;
    const uint64_t seat = 0xc0000;
    const struct fact reseated = { .kind = FACT_RESEATED, .who = c, .nonce = seat + 1 };
    const struct record_version version = { .resource_version = 11, .author = RECORD_BY_LEASEHOLD };
    const struct record before = {};
    setup(NULL);
    tell(0, (struct fact){ .kind = FACT_GONE, .who = B });
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = c, .identity = "c", .lease_ns = SECONDS(15) });
    tell(0, (struct fact){ .kind = FACT_JOINED, .who = c, .nonce = seat });
    lock = held("a", SECONDS(1));
    lock.mark.heir[0] = seat;
    revision = version.resource_version;
    tell(1, (struct fact){ .kind = FACT_APPLIED, .who = A, .sent = SECONDS(1), .before = &before, .after = &lock, .version = version });

    if (withdraws_at < 3)
        tell(withdraws_at, reseated);
    sees(3, c);
    if (withdraws_at > 3)
        tell(withdraws_at, reseated);
    tell(5, (struct fact){ .kind = FACT_GONE, .who = A });
    operator_leaves(6, (struct record){ .kind = first_edit });
    operator_leaves(7, (struct record){ .kind = RECORD_EMPTIED });
    tell(200, (struct fact){ .kind = FACT_TIME, .who = SIM_NOBODY });
}

static void only_a_deleted_record_with_a_withdrawn_seat_excuses_its_heir(void **)
{
    an_heir_waits_after_an_edit(2, RECORD_ABSENT);
    assert_sound();
    assert_int_equal(judge.counts.long_gaps[GAP_FORMER_HEIRS], 1);
    an_heir_waits_after_an_edit(4, RECORD_ABSENT);
    assert_broken(CHECK_GAP);
    an_heir_waits_after_an_edit(2, RECORD_EMPTIED);
    assert_broken(CHECK_GAP);
}

/* The leader a is killed. Its heir c ends in order, and then a late write of a names it. The new candidate d never leads. */
static void an_heir_ends_before_a_late_write(bool after_an_edit)
{
    const int c = 2;
    const uint64_t seat = 0xc0000;
    const struct record before = {};
    struct record led = held("a", SECONDS(1));
    struct fact write = { .kind = FACT_APPLIED, .who = A, .before = &before, .after = &led, .version.author = RECORD_BY_LEASEHOLD };
    setup(NULL);
    tell(0, (struct fact){ .kind = FACT_GONE, .who = B });
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = c, .identity = "c", .lease_ns = SECONDS(15) });
    tell(0, (struct fact){ .kind = FACT_JOINED, .who = c, .nonce = seat });
    led.mark.heir[0] = seat;
    lock = led;
    write.version.resource_version = ++revision;
    tell(1, write);
    sees(1, c);

    if (after_an_edit)
        operator_leaves(2, (struct record){ .kind = RECORD_EMPTIED });
    tell(3, (struct fact){ .kind = FACT_GONE, .who = A });
    tell(3, (struct fact){ .kind = FACT_CLOSES, .who = c });
    tell(4, (struct fact){ .kind = FACT_CLOSED, .who = c });
    tell(4, (struct fact){ .kind = FACT_GONE, .who = c });
    led.renew_us++;
    write.version.resource_version = ++revision;
    tell(6, write);
    tell(7, (struct fact){ .kind = FACT_PROCESS, .who = c + 1, .identity = "d", .lease_ns = SECONDS(15) });
    tell(200, (struct fact){ .kind = FACT_TIME, .who = SIM_NOBODY });
}

static void an_heir_cannot_withdraw_from_a_record_without_a_holder(void **)
{
    an_heir_ends_before_a_late_write(true);
    assert_sound();
    assert_int_equal(judge.counts.long_gaps[GAP_UNHEARD], 1);
    an_heir_ends_before_a_late_write(false);
    assert_broken(CHECK_GAP);
}

/* ---- fenced ---- */

static void stores(double at, int who, uint64_t term, uint64_t token, bool taken)
{
    tell(at, (struct fact){ .kind = FACT_STORED, .who = who, .term = term, .token = token, .flag = taken });
}

/* Two terms, one after the other; the first write of each is taken. */
static void two_terms_store(void)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision, 14);
    stores(0.3, A, 1, revision, true);
    writes(15.5, 15.6, B, ELECTION_ACQUIRE);
    starts(15.7, B, 1, revision, 29);
    stores(15.8, B, 1, revision, true);
    assert_sound();
}

static void a_late_write_refused_is_sound(void **)
{
    two_terms_store();
    stores(16, A, 1, revision - 1, false);
    stores(17, B, 1, revision, true);
    assert_sound();
    assert_int_equal(judge.counts.stored, 3);
    assert_int_equal(judge.counts.refused, 1);
}

static void a_late_write_taken_is_seen(void **)
{
    two_terms_store();
    stores(16, A, 1, revision - 1, true);
    assert_broken(CHECK_FENCED);
}

static void the_latest_term_locked_out_is_seen(void **)
{
    two_terms_store();
    stores(16, B, 1, revision, false);
    assert_broken(CHECK_FENCED);
}

static void an_overlap_beyond_rho_is_left_to_the_token(void **)
{
    tell(0, (struct fact){ .kind = FACT_ADRIFT, .who = B, .flag = true });
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    starts(0.2, A, 1, revision, 14);
    works(0.3, A, 1, true);
    writes(12, 12.1, B, ELECTION_ACQUIRE);
    starts(12.2, B, 1, revision, 26);
    works(12.2, B, 1, true);
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_WRONG_CLOCK], 2); /* the record, and the workers */
    works(12.3, B, 2, true);
    assert_broken(CHECK_EXCLUSIVE); /* two terms of one process are nobody's clock's fault */
}

/* ---- listener ---- */

static void tells(double at, enum fact_kind kind, int who, uint64_t term, enum election_reason reason)
{
    tell(at, (struct fact){ .kind = kind,
                            .who = who,
                            .term = term,
                            .reason = reason,
                            .token = 20 + term,
                            .decided = SECONDS(at),
                            .version.resource_version = 40 });
}

static void hears(double at, double decided, int who, const char *leader)
{
    tell(at, (struct fact){ .kind = FACT_TOLD, .who = who, .decided = SECONDS(decided), .identity = leader });
}

static void terms_told_in_order_are_sound(void **)
{
    tells(1, FACT_STARTED, A, 1, ELECTION_REASON_NONE);
    tells(2, FACT_EXTENDED, A, 1, ELECTION_REASON_NONE);
    tells(3, FACT_STOP, A, 1, ELECTION_REASON_RESIGNED);
    tells(4, FACT_STOP, A, 1, ELECTION_REASON_LOST);
    tells(5, FACT_STOPPED, A, 1, ELECTION_REASON_LOST);
    tells(6, FACT_STARTED, A, 2, ELECTION_REASON_NONE);
    tells(7, FACT_STOPPED, A, 2, ELECTION_REASON_WORK_ENDED);
    assert_sound();
}

static void a_term_left_out_is_seen(void **)
{
    tells(1, FACT_STARTED, A, 2, ELECTION_REASON_NONE);
    assert_broken(CHECK_LISTENER);
}

static void a_start_before_the_end_is_seen(void **)
{
    tells(1, FACT_STARTED, A, 1, ELECTION_REASON_NONE);
    tells(2, FACT_STARTED, A, 2, ELECTION_REASON_NONE);
    assert_broken(CHECK_LISTENER);
}

static void a_stop_left_out_is_seen(void **)
{
    tells(1, FACT_STARTED, A, 1, ELECTION_REASON_NONE);
    tells(2, FACT_STOPPED, A, 1, ELECTION_REASON_RENEW_DEADLINE);
    assert_broken(CHECK_LISTENER);
}

static void news_of_before_is_seen(void **)
{
    hears(2, 1.5, B, "a");
    hears(3, 1.4, B, NULL);
    assert_broken(CHECK_LISTENER);
}

static void healed_and_over(double at)
{
    tell(1, (struct fact){ .kind = FACT_HEALED, .who = SIM_NOBODY, .sent = SECONDS(15) });
    tells(1, FACT_STARTED, A, 1, ELECTION_REASON_NONE);
    tell(at, (struct fact){ .kind = FACT_END, .who = SIM_NOBODY });
}

static void who_was_not_told_of_the_leader_is_seen(void **)
{
    hears(0, 0, B, "");
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    healed_and_over(16);
    assert_broken(CHECK_LISTENER);
}

static void a_lease_is_time_enough_to_be_told(void **)
{
    hears(0, 0, B, "");
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    healed_and_over(15);
    assert_sound();
}

static void mistakes_of_a_foreign_elector_are_only_counted(void **)
{
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = 2, .identity = "go", .lease_ns = SECONDS(15), .foreign = true });
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    works(0.2, A, 1, true);
    works(3, 2, 1, true);
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_OTHER_ELECTOR], 1);
}

/* ---- other electors ---- */

enum { OTHER = 2 };

/* A holds the lock for 15 s from 0.1 s on, and its record says `recorded_ms`. */
static void other_elector_takes_it(double at, int64_t recorded_ms, struct fact elector)
{
    elector.kind = FACT_PROCESS;
    elector.who = OTHER;
    elector.identity = "other";
    elector.foreign = true;
    tell(0, elector);
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    lock.duration_ms = recorded_ms;
    writes(at, at + 0.1, OTHER, ELECTION_ACQUIRE);
}

static void an_elector_that_does_not_wait_for_the_record_is_excused(void **)
{
    other_elector_takes_it(8, 15000, (struct fact){ .lease_ns = SECONDS(15) });
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_OTHER_ELECTOR], 1);
}

static void an_elector_that_waits_for_the_record_is_no_excuse(void **)
{
    other_elector_takes_it(8, 7500, (struct fact){ .lease_ns = SECONDS(15) });
    assert_broken(CHECK_REPLACE);
}

static void an_elector_that_reads_true_stamps_is_no_excuse(void **)
{
    other_elector_takes_it(8, 15000, (struct fact){ .lease_ns = SECONDS(15), .flag = true });
    assert_broken(CHECK_REPLACE);
}

static void an_elector_that_counts_a_shorter_lease_of_its_own_is_excused(void **state)
{
    other_elector_takes_it(8, 15000, (struct fact){ .lease_ns = SECONDS(7), .flag = true, .counts_own_lease = true });
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_OTHER_ELECTOR], 1);
    setup(state);
    other_elector_takes_it(8, 15000, (struct fact){ .lease_ns = SECONDS(7), .flag = true });
    assert_broken(CHECK_REPLACE);
}

/* The elector has a wall clock with this error, and A's is an hour ahead. */
static void elector_with_wrong_clock_takes_it(int64_t error_ns)
{
    tell(0,
         (struct fact){ .kind = FACT_PROCESS, .who = OTHER, .identity = "other", .foreign = true, .lease_ns = SECONDS(15), .flag = true });
    struct record none = lock, ours = held("a", 1), theirs = held("other", 2);
    tell(0.1, (struct fact){ .kind = FACT_APPLIED, .who = A, .before = &none, .after = &ours, .wall_error_ns = SECONDS(3600) });
    tell(8, (struct fact){
                .kind = FACT_APPLIED, .who = OTHER, .sent = SECONDS(8), .before = &ours, .after = &theirs, .wall_error_ns = error_ns });
}

static void an_elector_whose_clock_is_ahead_of_the_holders_is_excused(void **)
{
    elector_with_wrong_clock_takes_it(SECONDS(3608));
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_OTHER_ELECTOR], 1);
}

static void an_elector_whose_clock_agrees_with_the_holders_is_no_excuse(void **)
{
    elector_with_wrong_clock_takes_it(SECONDS(3600));
    assert_broken(CHECK_REPLACE);
}

static void a_clock_excuses_only_as_much_as_it_is_ahead(void **)
{
    elector_with_wrong_clock_takes_it(SECONDS(3606));
    assert_broken(CHECK_REPLACE);
}

/* fabric8 takes the lock at 8 s, after an edit that has left this timestamp. */
static void other_elector_finds_an_edit(double stamp)
{
    setup(NULL);
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = OTHER, .identity = "other", .foreign = true, .flag = true });
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    operator_leaves(1, held("a", SECONDS(stamp)));
    writes(8, 8.1, OTHER, ELECTION_ACQUIRE);
}

static void an_edit_that_leaves_the_record_excuses_no_elector(void **)
{
    other_elector_finds_an_edit(0.01);
    assert_sound();
    other_elector_finds_an_edit(0.1);
    assert_broken(CHECK_REPLACE);
}

/* b has wrong clocks, and takes a's valid lock. */
static void a_wrong_clock_takes_it(bool is_fast)
{
    setup(NULL);
    tell(0, (struct fact){ .kind = FACT_ADRIFT, .who = B, .flag = is_fast });
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    sees(0.2, B);
    writes(12, 12.1, B, ELECTION_ACQUIRE);
}

static void only_a_fast_clock_excuses_an_early_write(void **)
{
    a_wrong_clock_takes_it(true);
    assert_sound();
    a_wrong_clock_takes_it(false);
    assert_broken(CHECK_REPLACE);
}

/* A acquires at 0 s, and its renewal adds a microsecond. client-go counts from the first write. A's clock may be slow by 1 %. */
static void client_go_misses_a_renewal(double sent)
{
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = OTHER, .identity = "other", .foreign = true, .lease_ns = SECONDS(15) });
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    struct record before = lock;
    lock.renew_us++;
    tell(2, (struct fact){
                .kind = FACT_APPLIED, .who = A, .sent = SECONDS(sent), .purpose = ELECTION_RENEW, .before = &before, .after = &lock });
    writes(15.1, 15.2, OTHER, ELECTION_ACQUIRE);
}

static void an_invisible_renewal_within_a_second_is_excused(void **)
{
    client_go_misses_a_renewal(1.010);
    assert_sound();
    assert_int_equal(judge.counts.excused[LIMIT_OTHER_ELECTOR], 1);
}

static void an_invisible_renewal_after_a_second_is_no_excuse(void **)
{
    client_go_misses_a_renewal(1.011);
    assert_broken(CHECK_REPLACE);
}

/* ---- a worker that starts late ---- */

static void a_newcomer_meets_a_late_worker(bool term_goes_on)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision, 14);
    operator_leaves(1, (struct record){ .kind = RECORD_EMPTIED });
    sees(1.1, A);
    if (!term_goes_on)
        tell(1.1, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1, .reason = ELECTION_REASON_LOST });
    works(2, A, 1, true);
    sees(2.1, B);
    writes(2.1, 2.2, B, ELECTION_ACQUIRE);
    works(2.3, B, 1, true);
}

static void a_late_worker_of_a_running_term_is_excused(void **)
{
    a_newcomer_meets_a_late_worker(true);
    assert_sound();
    assert_int_equal(judge.counts.overlaps[LIMIT_NEWCOMER], 1);
}

static void a_late_worker_of_a_lost_term_is_seen(void **)
{
    a_newcomer_meets_a_late_worker(false);
    assert_broken(CHECK_EXCLUSIVE);
}

/* a creates its deleted lock again, and later takes it for lost. A read may report it as missing while that write is under way. */
static void restores_and_gives_up(bool is_in_doubt)
{
    const struct record absent = { .kind = RECORD_ABSENT };
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision, 14);
    operator_leaves(1, absent);
    tell(1.1, (struct fact){ .kind = FACT_RECEIVED, .who = A, .sent = SECONDS(1), .after = &absent });
    writes(1.1, 1.2, A, ELECTION_RENEW);
    if (is_in_doubt)
        tell(1.3, (struct fact){ .kind = FACT_RECEIVED, .who = A, .sent = SECONDS(1.1), .after = &absent });
    tell(1.4, (struct fact){ .kind = FACT_EXTENDED, .who = A, .term = 1, .sent = SECONDS(15) });
    tell(4, (struct fact){ .kind = FACT_STOP, .who = A, .term = 1, .reason = ELECTION_REASON_LOST });
}

static void an_answer_after_a_404_does_not_prove_a_restore(void **state)
{
    restores_and_gives_up(true);
    assert_sound();
    setup(state);
    restores_and_gives_up(false);
    assert_broken(CHECK_NEEDLESS);
}

/* a is killed before it can restore its record or end its term. */
static void a_late_worker_of_a_killed_leader_is_excused(void **)
{
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    starts(0.2, A, 1, revision, 14);
    operator_leaves(1, (struct record){ .kind = RECORD_EMPTIED });
    sees(1.1, A);
    tell(1.5, (struct fact){ .kind = FACT_GONE, .who = A });
    sees(2.1, B);
    writes(2.1, 2.2, B, ELECTION_ACQUIRE);
    works(2.3, B, 1, true);
    works(3, A, 1, true);
    assert_sound();
    assert_int_equal(judge.counts.overlaps[LIMIT_NEWCOMER], 1);
}

/* While a's machine sleeps, b begins without a write, as Camel does under a record with its name. The machine wakes at `at`. */
static void wakes_beside_b(double at, bool foreign)
{
    tell(0, (struct fact){ .kind = FACT_PROCESS, .who = B, .identity = "b", .lease_ns = SECONDS(60), .foreign = foreign });
    writes(0, 0.1, A, ELECTION_ACQUIRE);
    works(0.2, A, 1, true);
    works(1, A, 1, false);
    works(2, B, 1, true);
    works(at, A, 1, true);
}

static void a_worker_that_wakes_within_its_lease_is_not_charged(void **state)
{
    wakes_beside_b(14, true);
    assert_sound();
    assert_int_equal(judge.counts.overlaps[LIMIT_OTHER_ELECTOR], 1);
    setup(state);
    wakes_beside_b(14, false);
    assert_broken(CHECK_EXCLUSIVE);
    assert_non_null(strstr(judge.message, "b (process 1) began"));
}

static void a_worker_that_wakes_after_its_lease_is_charged(void **)
{
    wakes_beside_b(16, true);
    assert_broken(CHECK_EXCLUSIVE);
    assert_non_null(strstr(judge.message, "a (process 0) began"));
}

/* ---- the witness and the long lease ---- */

enum { BY_OPERATOR = RECORD_WITHOUT_TIME + 1 };

static struct record with_heirs(int64_t stamp)
{
    struct record r = held("a", stamp);
    r.duration_ms = r.mark.duration_ms = 3600000;
    r.mark.heir_lease_ms = 15000;
    r.mark.heir[0] = 0x10000;
    return r;
}

/* A candidate that is no heir, and has received a record with the long lease as version 10, at 0 s. */
static struct witness standby(uint64_t author)
{
    struct witness w = { .nonce = 0x20000, .lease_ns = SECONDS(15), .outlives = true };
    struct record r = with_heirs(1000);
    witness_receive(&w, 0, 0, &r, &(struct record_version){ .resource_version = 10, .author = author });
    return w;
}

static int64_t free_after_a_restore(uint64_t previous)
{
    struct witness w = standby(RECORD_BY_LEASEHOLD);
    struct record older = with_heirs(500);
    struct record_version version = { .resource_version = 12, .author = BY_OPERATOR, .previous = previous };
    witness_receive(&w, SECONDS(100), SECONDS(100), &older, &version);
    return witness_testify(&w, SECONDS(100)).free_at;
}

static void the_long_lease_begins_again_only_after_a_missed_version(void **)
{
    assert_int_equal(free_after_a_restore(10), SECONDS(3600));
    assert_int_equal(free_after_a_restore(11), SECONDS(3700));
}

static void a_withdrawal_ends_the_long_lease_unless_it_was_restored(void **)
{
    struct witness renewed = standby(RECORD_BY_LEASEHOLD), restored = standby(BY_OPERATOR);
    witness_withdrawn(&renewed);
    witness_withdrawn(&restored);
    assert_int_equal(witness_testify(&renewed, 0).free_at, SECONDS(15));
    assert_int_equal(witness_testify(&restored, 0).free_at, SECONDS(3600));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(two_workers_at_once_are_seen, setup),
        cmocka_unit_test_setup(who_held_on_is_charged, setup),
        cmocka_unit_test_setup(work_after_work_is_sound, setup),
        cmocka_unit_test_setup(two_terms_of_one_process_at_once_are_seen, setup),
        cmocka_unit_test_setup(an_end_told_while_work_runs_is_seen, setup),
        cmocka_unit_test_setup(an_unexpired_record_replaced_is_seen, setup),
        cmocka_unit_test_setup(a_renewal_moves_the_end, setup),
        cmocka_unit_test_setup(a_fast_clock_within_rho_is_sound, setup),
        cmocka_unit_test_setup(a_released_record_is_free, setup),
        cmocka_unit_test_setup(a_release_over_another_record_is_seen, setup),
        cmocka_unit_test_setup(who_knew_the_holder_waits_after_a_deletion, setup),
        cmocka_unit_test_setup(who_knew_nothing_may_take_a_deleted_lock_and_is_counted, setup),
        cmocka_unit_test_setup(what_an_operator_leaves_as_it_was_tells_nothing, setup),
        cmocka_unit_test_setup(a_create_that_was_never_seen_and_is_restored_excuses_its_writer, setup),
        cmocka_unit_test_setup(a_create_that_was_seen_excuses_nothing, setup),
        cmocka_unit_test_setup(a_create_with_another_author_excuses_nothing, setup),
        cmocka_unit_test_setup(a_create_excuses_nothing_after_its_lease, setup),
        cmocka_unit_test_setup(an_old_answer_after_a_deletion_excuses_nothing, setup),
        cmocka_unit_test_setup(who_cannot_know_of_the_deletion_is_excused, setup),
        cmocka_unit_test_setup(a_lost_race_tells_it, setup),
        cmocka_unit_test_setup(its_own_old_record_tells_it, setup),
        cmocka_unit_test_setup(what_it_saw_in_between_tells_it, setup),
        cmocka_unit_test_setup(a_mark_protects_from_a_shortened_duration, setup),
        cmocka_unit_test_setup(a_write_without_a_change_is_seen, setup),
        cmocka_unit_test_setup(a_second_release_needs_another_version, setup),
        cmocka_unit_test_setup(an_acknowledged_write_at_the_old_version_is_seen, setup),
        cmocka_unit_test_setup(a_token_that_does_not_grow_is_seen, setup),
        cmocka_unit_test_setup(a_token_of_the_future_is_seen, setup),
        cmocka_unit_test_setup(an_old_success_told_late_keeps_the_order, setup),
        cmocka_unit_test_setup(leading_again_within_a_term_is_seen, setup),
        cmocka_unit_test_setup(calls_that_overlap_may_answer_in_any_order, setup),
        cmocka_unit_test_setup(leading_after_the_lease_is_seen, setup),
        cmocka_unit_test_setup(a_stalled_call_is_judged_by_the_lease_of_its_term, setup),
        cmocka_unit_test_setup(work_promised_beyond_the_lease_is_seen, setup),
        cmocka_unit_test_setup(a_term_extended_after_its_end_is_seen, setup),
        cmocka_unit_test_setup(a_record_given_up_for_nothing_is_seen, setup),
        cmocka_unit_test_setup(a_record_given_up_after_an_edit_is_sound, setup),
        cmocka_unit_test_setup(a_record_given_up_while_it_is_restored_is_sound, setup),
        cmocka_unit_test_setup(a_healed_world_without_a_leader_is_seen, setup),
        cmocka_unit_test_setup(a_leader_too_late_or_lost_again_is_seen, setup),
        cmocka_unit_test_setup(a_leader_in_time_is_sound, setup),
        cmocka_unit_test_setup(an_edit_counts_for_a_later_candidate_that_receives_it, setup),
        cmocka_unit_test_setup(only_an_empty_lease_after_a_fault_allows_the_lengthened_wait, setup),
        cmocka_unit_test_setup(only_a_deleted_record_with_a_withdrawn_seat_excuses_its_heir, setup),
        cmocka_unit_test_setup(an_heir_cannot_withdraw_from_a_record_without_a_holder, setup),
        cmocka_unit_test_setup(a_handover_may_last_until_a_lease_after_the_release, setup),
        cmocka_unit_test_setup(a_late_write_refused_is_sound, setup),
        cmocka_unit_test_setup(a_late_write_taken_is_seen, setup),
        cmocka_unit_test_setup(the_latest_term_locked_out_is_seen, setup),
        cmocka_unit_test_setup(an_overlap_beyond_rho_is_left_to_the_token, setup),
        cmocka_unit_test_setup(terms_told_in_order_are_sound, setup),
        cmocka_unit_test_setup(a_term_left_out_is_seen, setup),
        cmocka_unit_test_setup(a_start_before_the_end_is_seen, setup),
        cmocka_unit_test_setup(a_stop_left_out_is_seen, setup),
        cmocka_unit_test_setup(news_of_before_is_seen, setup),
        cmocka_unit_test_setup(who_was_not_told_of_the_leader_is_seen, setup),
        cmocka_unit_test_setup(a_lease_is_time_enough_to_be_told, setup),
        cmocka_unit_test_setup(mistakes_of_a_foreign_elector_are_only_counted, setup),
        cmocka_unit_test_setup(an_empty_lock_excuses_no_candidate_that_saw_the_leader, setup),
        cmocka_unit_test_setup(the_excuse_of_a_newcomer_is_none_for_the_next_writer, setup),
        cmocka_unit_test_setup(the_wrong_clock_of_a_third_process_excuses_nothing, setup),
        cmocka_unit_test_setup(a_promise_after_a_received_edit_is_seen, setup),
        cmocka_unit_test_setup(an_elector_that_does_not_wait_for_the_record_is_excused, setup),
        cmocka_unit_test_setup(an_elector_that_waits_for_the_record_is_no_excuse, setup),
        cmocka_unit_test_setup(an_elector_that_reads_true_stamps_is_no_excuse, setup),
        cmocka_unit_test_setup(an_elector_whose_clock_is_ahead_of_the_holders_is_excused, setup),
        cmocka_unit_test_setup(an_elector_whose_clock_agrees_with_the_holders_is_no_excuse, setup),
        cmocka_unit_test_setup(an_excuse_ends_when_the_old_leader_is_told, setup),
        cmocka_unit_test_setup(an_excuse_ends_with_the_lease_of_the_old_leader, setup),
        cmocka_unit_test_setup(a_clock_excuses_only_as_much_as_it_is_ahead, setup),
        cmocka_unit_test_setup(an_edit_that_leaves_the_record_excuses_no_elector, setup),
        cmocka_unit_test_setup(only_a_fast_clock_excuses_an_early_write, setup),
        cmocka_unit_test_setup(an_invisible_renewal_within_a_second_is_excused, setup),
        cmocka_unit_test_setup(an_invisible_renewal_after_a_second_is_no_excuse, setup),
        cmocka_unit_test_setup(an_elector_that_counts_a_shorter_lease_of_its_own_is_excused, setup),
        cmocka_unit_test_setup(a_late_worker_of_a_running_term_is_excused, setup),
        cmocka_unit_test_setup(a_late_worker_of_a_lost_term_is_seen, setup),
        cmocka_unit_test_setup(an_answer_after_a_404_does_not_prove_a_restore, setup),
        cmocka_unit_test_setup(a_late_worker_of_a_killed_leader_is_excused, setup),
        cmocka_unit_test_setup(a_worker_that_wakes_within_its_lease_is_not_charged, setup),
        cmocka_unit_test_setup(a_worker_that_wakes_after_its_lease_is_charged, setup),
        cmocka_unit_test_setup(the_long_lease_begins_again_only_after_a_missed_version, setup),
        cmocka_unit_test_setup(a_withdrawal_ends_the_long_lease_unless_it_was_restored, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
