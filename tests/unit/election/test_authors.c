/* Traces in which the author of a record decides: who wrote it, and whether the server says so at all. */
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

/* ---- another client changes another part of the object ---- */

/* For example the answer to a handover request, or a label. */
static void release_over_an_annotated_lock_is_written_again(void **state)
{
    LEADER("a");
    struct record ours = S->e.observed.record;
    AT (1) { closes(); work_stops(); asks_write(ELECTION_RELEASE, 10); }
    AT (1.002) { conflict(); asks_read(); }
    AT (1.004) { reads(ours, 11); asks_write(ELECTION_RELEASE, 11); }
    AT (1.006) { acknowledged(12); assert_true(S->u.closed); warns(ELECTION_WARNING_NONE); }
}

static void release_without_an_answer_over_an_annotated_lock_is_written_again(void **state)
{
    LEADER("a");
    struct record ours = S->e.observed.record;
    AT (1) { resigns(); work_stops(); asks_write(ELECTION_RELEASE, 10); }
    AT (1.002) { write_answers_500(); }
    AT (1.102) { clock_ticks(); asks_read(); }
    AT (1.104) { reads(ours, 11); asks_write(ELECTION_RELEASE, 11); }
    AT (1.106) { acknowledged(12); state_is(ELECTION_CANDIDATE); }
}

/* The release was applied, another candidate has led, and an operator has restored the record. */
static void own_record_that_was_restored_after_a_release_is_a_stranger(void **state)
{
    LEADER("a");
    struct record ours = S->e.observed.record;
    AT (1) { resigns(); work_stops(); asks_write(ELECTION_RELEASE, 10); }
    AT (1.002) { conflict(); asks_read(); }
    AT (1.004) { reads_of_operator(ours, 13); asks_nothing(); state_is(ELECTION_CANDIDATE); waits_until(16.004); }
}

/* Our predecessor has ended, but another candidate has led since, and an operator has restored the record. */
static void restored_record_of_a_predecessor_is_waited_for(void **state)
{
    STAGE("a");
    struct record left = stage_marked("a", 15, 0);
    left.mark.nonce = 0x70000;
    election_inherit(&S->e, &left.mark.nonce, 1);
    AT (0) { begins(); watch_stands(); reads_of_operator(left, 10); asks_nothing(); waits_until(15); }
}

/* ---- candidates with another User-Agent: each writes under a name of its own ---- */

enum { BY_A = 77, BY_B = 88 };

/* b has seen that a holds the lock. */
#define MIXED_GROUP()                                                                                                                      \
    STAGE("b");                                                                                                                            \
    S->e.writes.author = BY_B;                                                                                                                    \
    struct record held = stage_marked("a", 15, 0);                                                                                         \
    AT (0) { begins(); watch_stands(); reads_by(BY_A, held, 10); waits_until(15); }

static void shows_by(struct stage *S, enum election_event_kind kind, uint64_t author, uint64_t authored, const struct record *r, uint64_t rv)
{
    struct election_event event = { .kind = kind, .version = stage_version(rv), .record = *r };
    event.version.author = author;
    event.version.authored = authored;
    stage_step(S, &event);
}
#define reads_by(author_, record_, rv) shows_by(S, ELECTION_READ, author_, 1, &(record_), rv)
#define watch_tells_by(author_, record_, rv) shows_by(S, ELECTION_WATCHED, author_, 1, &(record_), rv)

static void release_by_another_name_frees_at_once(void **state)
{
    MIXED_GROUP();
    struct record released = stage_emptied(&held, true);
    AT (2) { watch_tells_by(BY_A, released, 11); asks_write(ELECTION_ACQUIRE, 11); }
}

static void release_by_another_name_that_is_the_first_record_frees_at_once(void **state)
{
    STAGE("b");
    S->e.writes.author = BY_B;
    struct record held = stage_marked("a", 15, 0), released = stage_emptied(&held, true);
    AT (0) { begins(); watch_stands(); reads_by(BY_A, released, 10); asks_write(ELECTION_ACQUIRE, 10); }
}

static void dead_leader_with_another_name_is_waited_for_once(void **state)
{
    MIXED_GROUP();
    struct record renewed = stage_marked("a", 15, 3);
    AT (3) { watch_tells_by(BY_A, renewed, 11); waits_until(18); }
    AT (5) { watch_tells_by(BY_A, renewed, 12); waits_until(18); }  /* a label */
    AT (18) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 12); }
}

static void release_under_another_name_that_an_operator_restored_frees_nothing(void **state)
{
    MIXED_GROUP();
    struct record old = stage_marked("c", 15, -5), released = stage_emptied(&old, true);
    released.mark.nonce = 0xc;
    AT (2) { watch_tells_by(BY_OPERATOR, released, 11); asks_nothing(); waits_until(17); }
}

/* All candidates have the same User-Agent, and one of them annotates the lock of a dead leader. This changes the time of their entry. */
static void annotation_under_our_own_name_costs_no_second_wait(void **state)
{
    STAGE("b");
    S->e.writes.author = BY_B;
    struct record held = stage_marked("a", 15, 0);
    AT (0) { begins(); watch_stands(); shows_by(S, ELECTION_READ, BY_B, 1, &held, 10); waits_until(15); }
    AT (9) { shows_by(S, ELECTION_WATCHED, BY_B, 2, &held, 11); waits_until(15); }
}

/* As when `leasehold resign` runs in the leader's container. */
static void annotation_under_the_leaders_name_does_not_delay_its_release(void **state)
{
    MIXED_GROUP();
    struct record released = stage_emptied(&held, true);
    AT (1) { shows_by(S, ELECTION_WATCHED, BY_A, 2, &held, 11); }
    AT (2) { shows_by(S, ELECTION_WATCHED, BY_A, 3, &released, 12); asks_write(ELECTION_ACQUIRE, 12); }
}

/* A candidate that b has missed may have led between the two restores. */
static void second_restore_of_a_record_is_an_edit_too(void **state)
{
    MIXED_GROUP();
    struct record old = stage_marked("c", 15, -5), next = stage_marked("d", 15, 21);
    old.mark.nonce = 0xc;
    next.mark.nonce = 0xd;
    next.mark.token = 14;
    struct record released = stage_emptied(&next, true);
    AT (1) { shows_by(S, ELECTION_WATCHED, BY_OPERATOR, 1, &old, 11); waits_until(16); holds_back(); }
    AT (20) { shows_by(S, ELECTION_WATCHED, BY_OPERATOR, 2, &old, 13); waits_until(35); }
    AT (21) { watch_tells(next, 14); }
    AT (22) { watch_tells(released, 15); waits_until(35); }
}

/* ---- a lock that vanishes ---- */

/* Nothing restores the record of a leader that could not renew, so a new candidate can acquire the lock at once. */
static void lock_that_vanishes_after_the_deadline_stops_work_without_grace(void **state)
{
    LEADER("a");
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); grace_until(14.203); }
    AT (10.1) { watch_tells_gone(); asks_read(); }
    AT (10.102) { reads_absent(); stops(ELECTION_REASON_LOST); no_grace(); }
}

static void lock_that_vanishes_during_a_renewal_is_restored(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (3.335) { watch_tells_gone(); asks_read(); }
    AT (3.337) { reads_absent(); still_leads(); }
    AT (3.338) { conflict(); asks_read(); still_leads(); }
    AT (3.340) { reads_absent(); asks_create(); }
    AT (3.342) { acknowledged(20); leads_until(13.340); }
}

/* The chart was uninstalled: the lock is deleted, and the leader asked to stop. */
static void lock_that_is_being_restored_is_released_in_the_end(void **state)
{
    LEADER("a");
    AT (1) { closes(); watch_tells_gone(); asks_read(); }
    AT (1.002) { reads_absent(); asks_create(); }
    AT (1.003) { work_stops(); state_is(ELECTION_RELEASING); }
    AT (1.004) { acknowledged(20); asks_write(ELECTION_RELEASE, 20); }
    AT (1.006) { acknowledged(21); assert_true(S->u.closed); warns(ELECTION_WARNING_NONE); }
}

/* ---- work that is frozen too late ---- */

static void work_that_is_frozen_after_the_loss_stays_lost(void **state)
{
    LEADER("a");
    struct record theirs = stage_marked("b", 15, 16);
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); resigns(); }
    AT (10.1) { watch_tells(theirs, 11); stops(ELECTION_REASON_LOST); no_grace(); }
    AT (10.2) { work_pauses(); assert_false(S->u.stop_work); assert_int_equal(S->u.reason, ELECTION_REASON_LOST); }
    AT (10.3) { watch_tells_gone(); reads_absent(); assert_false(S->u.stop_work); warns(ELECTION_WARNING_NONE); }
}

/* An operator clears the record, another candidate leads, and the operator clears it again. */
static void cleared_record_after_a_lost_race_is_waited_for_anew(void **state)
{
    STAGE("c");
    struct record held = stage_marked("a", 15, 0), cleared = { .kind = RECORD_EMPTIED, .mark = held.mark };
    cleared.mark.names_holder = false;
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    S->author = RECORD_WITHOUT_TIME;
    AT (1) { watch_tells(cleared, 11); waits_until(16); }
    AT (16) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); }
    AT (17) { conflict(); asks_read(); }
    AT (17.1) { reads(cleared, 14); asks_nothing(); waits_until(32.1); }
}

/* The server names no author. The answer to the renewal shows that the old record was put back after it. */
static void late_answer_shows_that_an_old_record_was_restored(void **state)
{
    LEADER("a");
    struct record old = S->e.observed.record;
    S->author = BY_NOBODY;
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (3.500) { watch_tells(old, 12); still_leads(); }
    AT (3.600) { acknowledged(11); asks_read(); still_leads(); leads_until(13.334); }
    AT (3.604) { reads(old, 12); still_leads(); asks_write(ELECTION_RENEW, 12); }
    AT (3.608) { acknowledged(13); still_leads(); }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(late_answer_shows_that_an_old_record_was_restored),
        cmocka_unit_test(cleared_record_after_a_lost_race_is_waited_for_anew),
        cmocka_unit_test(release_over_an_annotated_lock_is_written_again),
        cmocka_unit_test(release_without_an_answer_over_an_annotated_lock_is_written_again),
        cmocka_unit_test(own_record_that_was_restored_after_a_release_is_a_stranger),
        cmocka_unit_test(restored_record_of_a_predecessor_is_waited_for),
        cmocka_unit_test(release_by_another_name_frees_at_once),
        cmocka_unit_test(release_by_another_name_that_is_the_first_record_frees_at_once),
        cmocka_unit_test(dead_leader_with_another_name_is_waited_for_once),
        cmocka_unit_test(release_under_another_name_that_an_operator_restored_frees_nothing),
        cmocka_unit_test(annotation_under_our_own_name_costs_no_second_wait),
        cmocka_unit_test(annotation_under_the_leaders_name_does_not_delay_its_release),
        cmocka_unit_test(second_restore_of_a_record_is_an_edit_too),
        cmocka_unit_test(lock_that_vanishes_after_the_deadline_stops_work_without_grace),
        cmocka_unit_test(lock_that_vanishes_during_a_renewal_is_restored),
        cmocka_unit_test(lock_that_is_being_restored_is_released_in_the_end),
        cmocka_unit_test(work_that_is_frozen_after_the_loss_stays_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
