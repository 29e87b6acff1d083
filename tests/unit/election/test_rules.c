/* Traces, at least one for each safety rule of docs/internals/design.md. Lease 15 s, renew deadline 10 s, renewals every 3.333 s,
 * retry period 2 s: kill_at is 14.203 s after the send. */
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

/* ---- rule "compare and swap" ---- */

static void first_to_come_creates_the_lock_and_leads(void **state)
{
    STAGE("a");
    AT (0) { begins(); asks_read(); }
    AT (0.002) { reads_absent(); asks_create(); }
    AT (0.005) { acknowledged(10); starts_leading(10); leader_is("a"); leads_until(10.002); wakes_at(0.002 + 10.0 / 3); }
}

static void every_write_names_the_version_it_was_computed_from(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (3.336) { acknowledged(12); }
    AT (6.668) { clock_ticks(); asks_write(ELECTION_RENEW, 12); assert_string_equal(S->u.write.base.uid, "uid-1"); }
}

/* ---- rule "count from the send" ---- */

static void leader_gives_up_before_the_lease_can_pass_on(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }  /* never answered */
    AT (5.556) { write_times_out(); asks_read(); }
    AT (7.778) { read_times_out(); asks_read(); }
    AT (9.999) { clock_ticks(); still_leads(); }
    AT (10.000) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); grace_until(14.203); does_not_lead(); }
}

static void deadline_runs_from_the_send_not_from_the_answer(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); }
    AT (5.500) { acknowledged(12); assert_true(S->u.extended); leads_until(13.334); }
}

static void read_back_is_credited_to_the_send_of_the_write_that_fits(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    struct record first = S->write.record;
    AT (5.556) { write_times_out(); asks_read(); }
    AT (5.600) { stage_shows(S, ELECTION_READ, &S->e.observed.record, 10); asks_write(ELECTION_RENEW, 10); } /* not applied yet: written again */
    AT (7.822) { write_times_out(); asks_read(); }
    AT (7.900) { reads(first, 11); leads_until(13.334); }          /* the first was applied late: its send counts */
}

/* ---- rule "wait from the receipt": a wait starts at the receipt of a change, on our own clock ---- */

static void candidate_waits_the_recorded_duration_from_receipt(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 20, -1000);             /* its stamp is long past: stamps are for people */
    AT (0) { begins(); watch_stands(); }
    AT (0.004) { reads(held, 10); asks_nothing(); leader_is("a"); wakes_at(20.004); }
    AT (20.003) { clock_ticks(); asks_nothing(); }
    AT (20.004) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); leader_is(""); }
    AT (20.008) { acknowledged(11); starts_leading(11); leader_is("b"); }
}

static void renewal_seen_restarts_the_wait_and_other_changes_do_not(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    held.renew_us += 3333333;
    AT (3.337) { watch_tells(held, 12); wakes_at(18.337); }
    AT (9.000) { watch_tells(held, 13); wakes_at(18.337); }        /* an annotation: same record, newer version */
    AT (18.337) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 13); }
}

static void transitions_grow_with_the_holder(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0);
    held.transitions = 6;
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (15) { clock_ticks(); assert_int_equal(S->u.write.record.transitions, 7); assert_int_equal(S->u.write.record.mark.transitions, 7); }
    AT (15) { assert_int_equal(S->u.write.record.mark.token, 0); acknowledged(11); }
    AT (18.334) { clock_ticks(); assert_int_equal(S->u.write.record.mark.token, 11); assert_int_equal(S->u.write.record.transitions, 7); }
}

/* ---- rule "two clocks" ---- */

static void leader_counts_the_faster_clock(void **state)
{
    STAGE("a");
    S->raw_rate = 1.01;
    AT (0) { begins(); reads_absent(); }
    AT (0.004) { acknowledged(10); starts_leading(10); }
    AT (9.890) { clock_ticks(); still_leads(); }
    AT (9.910) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); } /* 10 s by CLOCK_MONOTONIC_RAW */
}

/* The deadline comes by the faster one, and the timer by the other. */
static void interval_just_below_the_deadline_renews_in_time(void **state)
{
    LEADER("a");
    S->e.settings.renew_interval_ns = 996 * SECOND / 100;
    S->raw_rate = 1.009;
    AT (9.8) { clock_ticks(); asks_write(ELECTION_RENEW, 10); still_leads(); }
}

static void candidate_counts_the_slower_clock(void **state)
{
    STAGE("b");
    S->raw_rate = 0.5; /* half of the time the machine slept */
    struct record held = stage_marked("a", 15, 0);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (15.1) { clock_ticks(); asks_nothing(); wakes_at(22.55); }
    AT (22.6) { clock_ticks(); asks_nothing(); }
    AT (30.1) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); }
}

static void wall_clock_is_only_written_down(void **state)
{
    LEADER("a");
    S->wall_shift_s = -86400;
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }  /* and the stamp grows all the same: the fixture asserts it */
    AT (3.336) { acknowledged(12); leads_until(13.334); }
    S->wall_shift_s = 86400;
    AT (13.333) { clock_ticks(); still_leads(); }
}

/* ---- rule "dead before expiry": work is dead before the lease can pass on ---- */

static void kill_at_leaves_the_margin(void **state)
{
    LEADER("a");
    assert_seconds(stage_seconds(S->e.term.kill_at), 15.0 * 0.99 / 1.01 - 0.5);
    assert_true(stage_seconds(S->e.term.kill_at) - stage_seconds(S->e.term.stop_at) >= 4.0);
}

static void term_does_not_begin_with_less_than_half_its_time_left(void **state)
{
    STAGE("a");
    AT (0) { begins(); reads_absent(); asks_create(); }
    AT (5.1) { acknowledged(10); starts_nothing(); asks_write(ELECTION_ACQUIRE, 10); }  /* frozen for 5.1 s: renew first */
    AT (5.2) { acknowledged(11); starts_leading(11); leads_until(15.1); }
}

/* ---- rule "own record": ours means written by this process ---- */

static void own_name_in_another_process_is_a_stranger(void **state)
{
    STAGE("a");
    struct record held = stage_marked("a", 15, 0);
    AT (0) { begins(); watch_stands(); }
    AT (0.004) { reads(held, 10); asks_nothing(); starts_nothing(); warns(ELECTION_WARNING_SAME_IDENTITY); wakes_at(15.004); }
}

static const uint64_t dead[] = { UINT64_C(0xabcd000000000007), 0x10000 };

/* Of process 0xabcd..., in its second election. */
static struct record left_by_dead(void)
{
    struct record r = stage_marked("a", 15, 0);
    r.mark.nonce = UINT64_C(0xabcd000000000002);
    return r;
}

static void record_of_a_predecessor_that_has_ended_is_not_waited_for(void **state)
{
    STAGE("a");
    struct record left = left_by_dead();
    election_inherit(&S->e, dead, 2);
    AT (0) { begins(); watch_stands(); }
    AT (0.004) { reads(left, 10); warns(ELECTION_WARNING_NONE); asks_write(ELECTION_ACQUIRE, 10); starts_nothing(); }
    AT (0.008) { acknowledged(11); starts_leading(11); leads_until(10.004); }
}

static void predecessor_whose_record_changes_again_is_waited_for(void **state)
{
    STAGE("a");
    struct record left = left_by_dead();
    election_inherit(&S->e, dead, 2);
    AT (0) { begins(); watch_stands(); }
    AT (0.004) { reads(left, 10); asks_write(ELECTION_ACQUIRE, 10); }
    left.renew_us += 1000000;  /* a write of his lands late, or he is not dead */
    AT (0.008) { conflict(); asks_read(); }
    AT (0.012) { reads(left, 11); asks_nothing(); starts_nothing(); warns(ELECTION_WARNING_SAME_IDENTITY); wakes_at(15.012); }
}

/* Another candidate may have led since, and an operator has restored the record. */
static void record_of_a_predecessor_that_was_restored_is_waited_for(void **state)
{
    STAGE("a");
    struct record left = left_by_dead();
    election_inherit(&S->e, dead, 2);
    AT (0) { begins(); watch_stands(); }
    AT (0.004) { reads_of_operator(left, 10); asks_nothing(); wakes_at(15.004); }
}

static void record_of_another_process_is_not_inherited(void **state)
{
    struct record left = left_by_dead();
    left.mark.nonce ^= 0x10000;
    {
        STAGE("a");
        election_inherit(&S->e, dead, 2);
        AT (0) { begins(); watch_stands(); }
        AT (0.004) { reads(left, 10); asks_nothing(); starts_nothing(); wakes_at(15.004); }
    }
    left = left_by_dead();
    left.mark.names_holder = false;  /* a foreign elector has the lock since */
    {
        STAGE("a");
        election_inherit(&S->e, dead, 2);
        AT (0) { begins(); watch_stands(); }
        AT (0.004) { reads(left, 10); asks_nothing(); starts_nothing(); wakes_at(15.004); }
    }
}

static void edited_record_is_written_again(void **state)
{
    LEADER("a");
    struct record edited = S->write.record;
    edited.duration_ms = 6000;                                     /* electors without marks would wait for 6 s only */
    AT (1) { watch_tells(edited, 11); still_leads(); asks_write(ELECTION_RENEW, 11); }
    AT (1.004) { acknowledged(12); leads_until(11); }
}

static void same_record_in_another_object_is_written_again(void **state)
{
    LEADER("a");
    AT (1) { watch_tells_gone(); asks_read(); }
    AT (1.004) { S->author = BY_OPERATOR; reads_in("uid-2", S->write.record, 20); still_leads(); asks_write(ELECTION_RENEW, 20); }
}

static void holder_that_stepped_down_leads_again_by_a_new_write_after_its_work_stopped(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); }
    AT (5.556) { write_times_out(); }
    AT (7.778) { read_times_out(); }
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); }
    AT (10.1) { reads_own(10); starts_nothing(); asks_write(ELECTION_RENEW, 10); }  /* ours still, but its work has not stopped */
    AT (10.2) { acknowledged(11); starts_nothing(); asks_nothing(); }
    AT (11) { work_stops(); assert_true(S->u.stopped_leading); asks_read(); }
    struct record acquired = S->e.observed.record;
    AT (11.004) { stage_shows(S, ELECTION_READ, &acquired, 11); starts_nothing(); asks_write(ELECTION_ACQUIRE, 11); }
    AT (11.008) { acknowledged(15); starts_leading(15); assert_int_equal(S->u.term, 2); leads_until(21.004); }
}

/* ---- rule "stop at once" ---- */

/* However long a read would take. */
static void another_holder_shown_stops_work_without_grace(void **state)
{
    LEADER("a");
    struct record theirs = stage_marked("b", 15, 1);
    AT (0.9) { watch_tells(theirs, 9); asks_nothing(); still_leads(); }  /* from before our term */
    AT (1) { watch_tells(theirs, 11); stops(ELECTION_REASON_LOST); no_grace(); does_not_lead(); leader_is("b"); }
    AT (1.010) { work_stops(); assert_true(S->u.stopped_leading); starts_nothing(); }
}

static void another_holder_read_stops_work_without_grace(void **state)
{
    LEADER("a");
    struct record theirs = stage_marked("b", 15, 1);
    AT (1) { watch_tells_gone(); asks_read(); still_leads(); }  /* that is no proof */
    AT (1.004) { reads(theirs, 11); stops(ELECTION_REASON_LOST); no_grace(); does_not_lead(); leader_is("b"); }
    AT (1.010) { work_stops(); assert_true(S->u.stopped_leading); starts_nothing(); }
}

/* An operator has deleted the lock, or an uninstalled chart has. No other candidate holds it. */
static void lock_that_vanishes_under_its_leader_is_restored(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (1) { watch_tells_gone(); asks_read(); still_leads(); }
    AT (1.004) { reads_absent(); still_leads(); warns(ELECTION_WARNING_TAMPERED); asks_create(); }
    assert_int_equal(S->write.record.acquire_us, ours.acquire_us);
    AT (1.008) { acknowledged(20); assert_true(S->u.extended); leads_until(11.004); assert_int_equal(S->e.term.token, 10); }
    AT (4.4) { clock_ticks(); asks_write(ELECTION_RENEW, 20); }
}

/* The same with a record that is emptied, for example by client-go's late release. */
static void emptied_record_is_restored_while_the_work_ends(void **state)
{
    LEADER("a");
    struct record emptied = stage_emptied(&S->write.record, false);
    AT (1) { closes(); stops(ELECTION_REASON_CLOSED); }
    AT (1.1) { watch_tells(emptied, 11); asks_write(ELECTION_RENEW, 11); assert_false(S->u.stop_work); }
    AT (1.2) { acknowledged(12); }
    AT (5) { clock_ticks(); asks_write(ELECTION_RENEW, 12); }
}

static void restored_lock_that_another_candidate_has_acquired_stops_work_without_grace(void **state)
{
    LEADER("a");
    struct record theirs = stage_marked("b", 15, 1);
    AT (1) { watch_tells_gone(); }
    AT (1.004) { reads_absent(); asks_create(); }
    AT (1.006) { conflict(); asks_read(); still_leads(); }
    AT (1.008) { reads(theirs, 20); stops(ELECTION_REASON_LOST); no_grace(); leader_is("b"); }
}

/* Many Roles do not allow to create a lock. */
static void lock_that_may_not_be_restored_stops_work_without_grace(void **state)
{
    LEADER("a");
    AT (1) { watch_tells_gone(); }
    AT (1.004) { reads_absent(); asks_create(); }
    AT (1.006) { write_refused(); stops(ELECTION_REASON_LOST); no_grace(); }
    AT (1.010) { work_stops(); asks_read(); }
    AT (1.014) { reads_absent(); waits_until(16.004); }            /* a candidate that knew a record waits for its lease, then creates */
    AT (16.004) { clock_ticks(); asks_read(); reads_absent(); asks_create(); }
}

static void lock_that_cannot_be_restored_in_time_stops_work_without_grace(void **state)
{
    LEADER("a");
    AT (1) { watch_tells_gone(); }
    AT (1.004) { reads_absent(); asks_create(); wakes_at(3.226); }
    AT (3.225) { clock_ticks(); still_leads(); }
    AT (3.227) { clock_ticks(); stops(ELECTION_REASON_LOST); no_grace(); }
}

/* Another candidate has written the lock. So it may lead, although the lock is gone by now. */
static void lock_that_is_gone_after_a_conflict_stops_work_without_grace(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (3.336) { conflict(); asks_read(); still_leads(); }
    AT (3.338) { reads_absent(); stops(ELECTION_REASON_LOST); no_grace(); }
}

/* The record says that the lock is free, so another candidate may already lead. */
static void released_record_stops_work_without_grace(void **state)
{
    LEADER("a");
    struct record released = stage_emptied(&S->write.record, true);
    AT (1) { watch_tells(released, 11); stops(ELECTION_REASON_LOST); no_grace(); warns(ELECTION_WARNING_TAMPERED); }
}

static void stranger_shown_before_the_lock_was_deleted_is_waited_for(void **state)
{
    LEADER("a");
    struct record theirs = stage_marked("b", 40, 1);
    AT (1) { watch_tells(theirs, 11); stops(ELECTION_REASON_LOST); no_grace(); }
    AT (1.1) { watch_tells_gone(); asks_read(); }
    AT (1.2) { reads_absent(); }
    AT (1.3) { work_stops(); asks_read(); }
    AT (1.4) { reads_absent(); asks_nothing(); waits_until(41.2); }
}

static void late_wake_up_expires_before_the_answer_is_looked_at(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (30) { acknowledged(12); stops(ELECTION_REASON_RENEW_DEADLINE); does_not_lead(); assert_false(S->u.extended); }
}

/* ---- rule "unanswered writes": a write without an answer is unknown ---- */

static void unknown_write_is_read_back_and_counts_when_it_was_applied(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (5.556) { write_times_out(); asks_read(); }
    AT (5.560) { reads_own(12); asks_nothing(); leads_until(13.334); }
}

/* After an error, a leader sends the next renewal over the same version without a read. */
static void renewal_that_failed_is_sent_again_and_counts_when_it_was_applied(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    struct record first = S->write.record;
    AT (3.400) { write_answers_500(); asks_nothing(); wakes_at(3.500); }
    AT (3.500) { clock_ticks(); asks_write(ELECTION_RENEW, 10); asks_no_read(); }
    assert_true(S->write.record.renew_us > first.renew_us);
    AT (3.502) { conflict(); asks_read(); }
    AT (3.504) { reads(first, 12); asks_nothing(); leads_until(13.334); }
}

/* ELECTION_UNANSWERED_MAX may be open. One more would make us forget one. */
static void renewals_that_failed_are_read_back_before_one_is_forgotten(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++) {
        AT (S->now_s + 0.01) { write_answers_500(); }
        AT ((double)(election_deadline(&S->e) - SECOND) / 1e9 + 0.001) { clock_ticks(); }
        if (i < ELECTION_UNANSWERED_MAX - 1) asks_write(ELECTION_RENEW, 10);
        else asks_read();
    }
}

/* The connection of each renewal breaks, and reads show the old record. Returns the record of the renewal with this number, from 0. */
static struct record renew_without_answers(struct stage *S, int renewals, int wanted)
{
    struct record ours = S->e.observed.record, found = ours;
    AT (3.334) { clock_ticks(); }
    for (int i = 0; i < renewals; i++) {
        asks_write(ELECTION_RENEW, 10);
        found = i == wanted ? S->write.record : found;
        AT (S->now_s + 0.01) { stage_fails(S, ELECTION_WRITE_UNKNOWN, ELECTION_FAILURE_UNREACHABLE); }
        AT (S->now_s + 0.11) { clock_ticks(); asks_read(); }
        if (i < renewals - 1)
            AT (S->now_s + 0.01) { reads(ours, 10); }
    }
    return found;
}

static void each_late_renewal_is_ours_and_a_forgotten_one_counts_from_the_first(void **state)
{
    enum { RENEWALS = 3 * ELECTION_UNANSWERED_MAX };
    for (int late = 0; late < RENEWALS; late++) {
        LEADER("a");
        struct record record = renew_without_answers(S, RENEWALS, late);
        bool is_forgotten = late <= RENEWALS - ELECTION_UNANSWERED_MAX;
        AT (S->now_s + 0.01) { reads(record, 11); state_is(ELECTION_LEADER); leads_until(13.334 + (is_forgotten ? 0 : 0.13 * late)); }
    }
}

/* An operator has restored an earlier record of ours, or has edited the timestamp. */
static void a_timestamp_outside_the_open_renewals_is_not_ours(void **state)
{
    for (int is_later = 0; is_later < 2; is_later++) {
        LEADER("a");
        struct record record = renew_without_answers(S, 2 * ELECTION_UNANSWERED_MAX, 0);
        record.renew_us += is_later ? 60000000 : -1;
        AT (S->now_s + 0.01) { reads(record, 11); assert_true(S->u.must_kill); }
    }
}

static void a_forgotten_renewal_that_an_operator_has_restored_is_not_ours(void **state)
{
    LEADER("a");
    struct record record = renew_without_answers(S, 2 * ELECTION_UNANSWERED_MAX, 1);
    AT (S->now_s + 0.01) { reads_of_operator(record, 13); assert_true(S->u.must_kill); }
}

static void conflict_with_our_record_intact_is_written_again_at_once(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (3.336) { conflict(); asks_read(); }
    AT (3.338) { stage_shows(S, ELECTION_READ, &ours, 11); asks_write(ELECTION_RENEW, 11); still_leads(); }
}

static void conflict_of_a_write_that_was_sent_twice_is_ours(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); }
    AT (3.336) { conflict(); asks_read(); }
    AT (3.338) { reads_own(12); leads_until(13.334); asks_nothing(); }
}

static void unknown_acquire_is_settled_by_one_write_before_exit(void **state)
{
    STAGE("b");
    struct record free = stage_marked("a", 15, 0);
    free = stage_emptied(&free, true);
    AT (0) { begins(); watch_stands(); reads(free, 10); asks_write(ELECTION_ACQUIRE, 10); }
    AT (1) { closes(); assert_false(S->u.closed); state_is(ELECTION_RELEASING); gives_up_write(); }
    AT (1) { write_times_out(); asks_write(ELECTION_RELEASE, 10); } /* the acquiring write may be applied yet */
    AT (1.004) { acknowledged(11); assert_true(S->u.closed); starts_nothing(); }
}

static void unknown_create_is_settled_only_by_an_object(void **state)
{
    STAGE("a");
    AT (0) { begins(); reads_absent(); asks_create(); }
    AT (2.2) { write_times_out(); asks_read(); }
    AT (2.3) { closes(); }
    AT (2.4) { reads_absent(); asks_create(); assert_int_equal(S->u.write.record.kind, RECORD_EMPTIED); }
    AT (2.5) { acknowledged(10); assert_true(S->u.closed); }
}

/* ---- rule "one snapshot" has the lock-free half in src/service; the machine's half: never again within a term ---- */

static void extension_that_a_reader_already_saw_end_ends_the_term(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); }
    AT (3.336) { acknowledged(12); assert_true(S->u.extended); }
    AT (3.336) { stage_event(S, ELECTION_EXTEND_REFUSED); stops(ELECTION_REASON_RENEW_DEADLINE); does_not_lead(); }
}

/* ---- rule "release last": release after work has stopped, renewing until then ---- */

static void leader_that_stops_on_request_renews_until_its_work_has_stopped(void **state)
{
    LEADER("a");
    AT (1) { closes(); stops(ELECTION_REASON_CLOSED); does_not_lead(); asks_nothing(); }
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (3.336) { acknowledged(12); assert_true(S->u.extended); }
    AT (5) { work_stops(); assert_true(S->u.stopped_leading); asks_write(ELECTION_RELEASE, 12); assert_false(S->u.closed); }
    AT (5) { assert_true(S->u.write.record.mark.released); assert_int_equal(S->u.write.record.duration_ms, 1000); }
    AT (5.002) { acknowledged(13); assert_true(S->u.closed); }
}

static void drain_that_cannot_renew_ends_at_the_deadline(void **state)
{
    LEADER("a");
    AT (1) { closes(); }
    AT (3.334) { clock_ticks(); }
    AT (5.556) { write_times_out(); }
    AT (7.778) { read_times_out(); }
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); grace_until(14.203); }
}

static void record_that_is_no_longer_ours_is_not_released(void **state)
{
    LEADER("a");
    struct record theirs = stage_marked("b", 15, 1);
    AT (1) { closes(); stops(ELECTION_REASON_CLOSED); }
    AT (1.5) { watch_tells(theirs, 12); stops(ELECTION_REASON_LOST); no_grace(); }
    AT (2) { work_stops(); assert_true(S->u.closed); asks_nothing(); }
}

static void release_without_answers_gives_up_and_says_so(void **state)
{
    LEADER("a");
    AT (1) { closes(); }
    AT (1) { work_stops(); asks_write(ELECTION_RELEASE, 10); }
    AT (3.2) { write_times_out(); asks_read(); }
    AT (5.4) { read_times_out(); }
    AT (5.5) { clock_ticks(); assert_true(S->u.closed); warns(ELECTION_WARNING_NOT_RELEASED); }
}

static void write_that_lands_after_a_resignation_begins_no_term_while_holding_back(void **state)
{
    STAGE("a");
    AT (0) { begins(); watch_stands(); }
    AT (0) { reads_absent(); asks_create(); }
    struct record created = S->write.record;
    AT (0.1) { resigns(); state_is(ELECTION_RELEASING); gives_up_write(); }
    AT (0.1) { write_times_out(); asks_create(); assert_int_equal(S->u.write.record.kind, RECORD_EMPTIED); }
    AT (4.500) { write_times_out(); asks_read(); }
    AT (4.545) { clock_ticks(); state_is(ELECTION_CANDIDATE); }
    /* The release may have been applied, and others have led since. */
    AT (4.550) { reads(created, 10); starts_nothing(); asks_nothing(); does_not_lead(); wakes_at(19.55); }
    AT (19.55) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); }
    AT (19.56) { acknowledged(11); starts_leading(11); }
}

static void resigned_leader_holds_back_and_stands_again(void **state)
{
    LEADER("a");
    AT (1) { resigns(); stops(ELECTION_REASON_RESIGNED); }
    AT (1.1) { work_stops(); asks_write(ELECTION_RELEASE, 10); }
    AT (1.102) { acknowledged(11); assert_false(S->u.closed); asks_nothing(); state_is(ELECTION_CANDIDATE); leader_is(""); }
    AT (3.2) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); } /* nobody else came within the retry period */
}

static void who_holds_back_for_ever_stands_when_told_to(void **state)
{
    STAGE("b");
    struct record theirs = stage_marked("a", 15, 0), released = stage_emptied(&theirs, true);
    AT (0) { begins(); }
    AT (0.001) { holds_back(); }
    AT (0.002) { reads(theirs, 10); leader_is("a"); }
    AT (0.003) { watch_stands(); }
    AT (1) { watch_tells(released, 11); asks_nothing(); leader_is(""); }
    AT (9) { clock_ticks(); asks_nothing(); }
    AT (10) { stands(); asks_write(ELECTION_ACQUIRE, 11); }
    AT (10.004) { acknowledged(12); starts_leading(12); }
}

static void who_is_told_to_stand_while_the_lock_is_given_back_stands_right_after(void **state)
{
    LEADER("a");
    AT (1) { holds_back(); stops(ELECTION_REASON_RESIGNED); }
    AT (1.1) { work_stops(); asks_write(ELECTION_RELEASE, 10); }
    AT (1.101) { stands(); asks_nothing(); }
    AT (1.102) { acknowledged(11); asks_write(ELECTION_ACQUIRE, 11); }
}

static void a_time_to_hold_back_is_not_cut_short(void **state)
{
    STAGE("b");
    struct record theirs = stage_marked("a", 15, 0), released = stage_emptied(&theirs, true);
    AT (0) { begins(); }
    AT (0.001) { resigns_for(5); }
    AT (0.002) { reads(theirs, 10); leader_is("a"); }
    AT (0.003) { watch_stands(); }
    AT (1) { watch_tells(released, 11); leader_is(""); }
    AT (2) { stands(); asks_nothing(); }
    AT (5.1) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); }
}

static void an_attempt_under_way_when_told_to_hold_back_begins_no_term(void **state)
{
    STAGE("a");
    AT (0) { begins(); }
    AT (0.001) { reads_absent(); asks_create(); }
    AT (0.002) { holds_back(); asks_nothing(); state_is(ELECTION_RELEASING); }
    AT (0.004) { acknowledged(10); starts_nothing(); asks_write(ELECTION_RELEASE, 10); }
    AT (0.006) { acknowledged(11); state_is(ELECTION_CANDIDATE); asks_nothing(); }
}

static void work_that_ends_by_itself_gives_the_lock_back_and_others_a_chance(void **state)
{
    LEADER("a");
    AT (1) { work_stops(); assert_true(S->u.stopped_leading); asks_write(ELECTION_RELEASE, 10); }
    AT (1.002) { acknowledged(11); asks_nothing(); leader_is(""); }
    AT (3.1) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); }
}

/* ---- rule "watch is a hint" ---- */

static void repeated_and_older_watch_events_are_ignored(void **state)
{
    STAGE("b");
    struct record old = stage_marked("a", 15, 0), newer = stage_marked("a", 15, 3);
    struct record released = stage_emptied(&old, true);
    AT (0) { begins(); watch_stands(); reads(newer, 12); wakes_at(15); }
    AT (1) { watch_tells(released, 11); asks_nothing(); wakes_at(15); }
    AT (2) { watch_tells(newer, 12); asks_nothing(); wakes_at(15); }
}

static void deleted_on_a_watch_is_answered_by_a_read(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells_gone(); asks_read(); assert_int_equal(S->u.write.kind, ELECTION_WRITE_NONE); }
    AT (1.002) { reads(held, 11); asks_nothing(); wakes_at(15); }  /* an old event: the record and its author are unchanged */
}

static void read_that_left_before_newer_news_is_made_again(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0);
    AT (0) { begins(); asks_read(); }
    AT (0.1) { watch_tells(held, 10); }
    AT (0.2) { reads_absent(); asks_read(); assert_int_equal(S->u.write.kind, ELECTION_WRITE_NONE); }
}

static void release_seen_on_the_watch_is_followed_by_a_write_at_once(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0), released = stage_emptied(&held, true);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (2) { watch_tells(released, 14); asks_write(ELECTION_ACQUIRE, 14); asks_no_read(); }
}

static void loading_candidate_keeps_a_lock_that_the_watch_shows_before_the_answer(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0), released = stage_emptied(&held, true);
    S->e.settings.work_is_loading = true;
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (2) { watch_tells(released, 14); asks_write(ELECTION_ACQUIRE, 14); }
    AT (2.001) { watch_tells(S->write.record, 15); state_is(ELECTION_CANDIDATE); }
    AT (2.002) { acknowledged(15); starts_leading(15); }
}

static void echo_of_our_own_write_is_no_news(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); }
    AT (3.335) { watch_tells(S->write.record, 12); asks_nothing(); }
    AT (3.336) { acknowledged(12); }
}

/* ---- rule "time limits": limits, retries ---- */

static void refused_renewal_is_tried_again_after_a_pause(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); assert_in_range(S->u.write.limit_ns, 4999 * SECOND / 1000, 5 * SECOND); }
    AT (3.336) { write_refused(); asks_nothing(); }
    AT (5.0) { clock_ticks(); asks_nothing(); } /* a quarter of the rest of the term, which is less than the retry period */
    AT (5.003) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
}

static void unreachable_server_is_tried_with_growing_pauses(void **state)
{
    STAGE("a");
    AT (0) { begins(); }
    AT (0) { read_unreachable(); asks_nothing(); wakes_at(0.1); }
    AT (0.1) { clock_ticks(); asks_read(); }
    AT (0.1) { read_unreachable(); wakes_at(0.3); }
    for (int i = 0; i < 20; i++) {
        AT (10 + i) { clock_ticks(); asks_read(); read_unreachable(); }
    }
    AT (40) { clock_ticks(); asks_read(); read_unreachable(); wakes_at(41); }
}

static void server_that_takes_connections_and_hangs_is_tried_without_a_pause(void **state)
{
    STAGE("a");
    AT (0) { begins(); }
    for (int i = 0; i < 20; i++) {
        AT (2.22 * i + 2.22) { read_unreachable(); asks_read(); }
    }
}

static void conflict_without_a_new_version_is_no_busy_loop(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0), released = stage_emptied(&held, true);
    int requests = 0;
    AT (0) { begins(); watch_stands(); reads(released, 10); }
    for (double t = 0.001; t < 10; t += 0.001) {
        AT (t) {
            if (S->e.requests.writing) { conflict(); requests++; }
            else if (S->e.requests.reading) { reads(released, 10); requests++; }
            else clock_ticks();
        }
    }
    assert_in_range(requests, 4, 20);
}

static void server_that_changes_what_we_write_is_no_busy_loop(void **state)
{
    STAGE("a");
    int requests = 0;
    uint64_t rv = 10;
    AT (0) { begins(); watch_stands(); reads_absent(); }
    for (double t = 0.001; t < 10; t += 0.001) {
        AT (t) {
            struct record changed = S->write.record;
            changed.transitions = 99;
            if (S->e.requests.writing) { stage_shows(S, ELECTION_WRITTEN, &changed, ++rv); requests++; }
            else if (S->e.requests.reading) { reads(changed, rv); requests++; }
            else clock_ticks();
            starts_nothing();
        }
    }
    assert_in_range(requests, 2, 30);
}

/* ---- rule "fencing token": the token is the version that acquired the term ---- */

static void token_is_the_version_that_acquired_and_is_written_from_the_first_renewal_on(void **state)
{
    LEADER("a");
    assert_int_equal(S->write.record.mark.token, 0);
    AT (3.334) { clock_ticks(); assert_int_equal(S->u.write.record.mark.token, 10); }
    AT (3.336) { acknowledged(12); assert_int_equal(S->e.term.token, 10); }
}

static void token_of_an_acquire_read_back_is_the_version_read(void **state)
{
    STAGE("a");
    AT (0) { begins(); reads_absent(); asks_create(); }
    AT (2.2) { write_times_out(); asks_read(); }
    AT (2.3) { reads_own(17); starts_leading(17); leads_until(10); }
}

/* ---- polling only while no watch stands ---- */

static void standby_without_a_watch_polls_every_retry_period(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0);
    AT (0) { begins(); reads(held, 10); asks_nothing(); }
    AT (1.9) { clock_ticks(); asks_nothing(); }
    AT (2.5) { clock_ticks(); asks_read(); }
    AT (2.6) { reads(held, 10); watch_stands(); }
    AT (8) { clock_ticks(); asks_nothing(); }
}

static void observer_tells_and_never_writes(void **)
{
    struct stage stage_;
    struct stage *S = &stage_;
    stage_open(S, "watcher", ELECTION_ROLE_OBSERVER);
    struct record held = stage_marked("a", 15, 0);
    AT (0) { watch_stands(); begins(); asks_read(); }
    AT (0.004) { reads(held, 10); assert_true(S->u.leader_changed); leader_is("a"); wakes_at(15.004); }
    AT (15.004) { clock_ticks(); assert_true(S->u.leader_changed); leader_is(""); asks_nothing(); }
    AT (16) { stage_event(S, ELECTION_RESIGN); asks_nothing(); }
    AT (17) { closes(); assert_true(S->u.closed); asks_nothing(); }
}

/* ---- records that an operator puts back, and answers that come late ---- */

static void late_answer_to_a_create_counts_only_if_the_object_is_still_there(void **state)
{
    STAGE("a");
    AT (0) { begins(); reads_absent(); asks_create(); }
    AT (0.1) { watch_tells_gone(); asks_read(); }                  /* created, and deleted by an operator */
    AT (0.2) { reads_absent(); }
    AT (3) { acknowledged(10); starts_nothing(); asks_read(); }
    struct record theirs = stage_marked("b", 15, 1);
    AT (3.1) { reads(theirs, 20); starts_nothing(); asks_nothing(); leader_is("b"); }
}

static void answer_that_is_older_than_what_was_read_since_begins_nothing(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0), released = stage_emptied(&held, true), theirs = stage_marked("c", 15, 2);
    AT (0) { begins(); watch_stands(); reads(released, 10); asks_write(ELECTION_ACQUIRE, 10); }
    AT (0.1) { watch_tells_gone(); asks_read(); }                  /* b's write was applied as 11, emptied by an operator, and c leads */
    AT (0.2) { reads(theirs, 13); leader_is("c"); }
    AT (0.3) { acknowledged(11); starts_nothing(); leader_is("c"); }
    AT (0.4) { reads(theirs, 13); starts_nothing(); asks_nothing(); }
}

static void good_answer_is_not_lost_to_a_read_that_was_faster(void **state)
{
    STAGE("a");
    AT (0) { begins(); reads_absent(); asks_create(); }
    AT (0.1) { watch_tells_gone(); asks_read(); }
    AT (0.2) { reads_absent(); }                                   /* answered before the create was applied */
    AT (3) { acknowledged(10); starts_nothing(); asks_read(); }
    AT (3.1) { reads_own(10); starts_leading(10); leads_until(10); }
}

static void own_record_that_was_put_back_after_another_holder_is_a_stranger(void **state)
{
    LEADER("a");
    struct record ours = S->write.record, theirs = stage_marked("b", 15, 16);
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); write_unreachable(); }
    AT (11) { work_stops(); }
    AT (20) { reads(theirs, 20); leader_is("b"); }
    AT (21) { watch_stands(); watch_tells(ours, 21); asks_nothing(); wakes_at(36); }
    AT (36) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 21); }
}

static void own_record_that_was_restored_proves_nothing(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); write_unreachable(); }
    AT (11) { work_stops(); asks_read(); }
    AT (20) { reads_of_operator(ours, 21); asks_nothing(); wakes_at(35); } /* another may have led at 20, and work still */
    AT (35) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 21); }
}

static void own_record_without_an_author_proves_nothing_after_the_lease(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); write_unreachable(); }
    AT (11) { work_stops(); asks_read(); }
    S->author = BY_NOBODY;
    AT (20) { reads(ours, 21); asks_nothing(); wakes_at(35); }
    AT (35) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 21); }
}

static void own_record_at_the_version_of_our_write_is_ours_however_late(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); write_unreachable(); }
    AT (11) { work_stops(); asks_read(); }
    AT (3000) { reads(ours, 10); asks_write(ELECTION_ACQUIRE, 10); }
}

static void renewal_without_an_answer_that_is_found_after_its_lease_is_ours_if_the_server_says_so(void **state)
{
    for (int named = 0; named < 2; named++) {
        LEADER("a");
        AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
        AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); asks_read(); }
        AT (10.1) { write_times_out(); }
        AT (11) { work_stops(); }
        S->author = named ? 0 : BY_NOBODY;
        struct record renewed = S->write.record;
        AT (30) { reads(renewed, 12); asks_read(); }
        AT (30.1) { reads(renewed, 12); }
        if (named)
            asks_write(ELECTION_ACQUIRE, 12);
        else
            wakes_at(45);
    }
}

static void standby_that_lost_a_race_waits_anew_for_a_record_that_only_looks_unchanged(void **state)
{
    STAGE("c");
    struct record old = stage_marked("a", 15, 0);
    AT (0) { begins(); watch_stands(); reads(old, 10); }
    AT (15) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); }
    AT (15.1) { conflict(); asks_read(); }                         /* b took the lock, and an operator put a's record back */
    AT (15.2) { reads_of_operator(old, 12); asks_nothing(); waits_until(30.2); }
    AT (32) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 12); }
}

/* Another client annotates the lock of a dead holder. */
static void annotation_costs_no_second_wait(void **state)
{
    STAGE("c");
    struct record old = stage_marked("a", 15, 0);
    AT (0) { begins(); watch_stands(); reads(old, 10); }
    AT (15) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); }
    AT (15.1) { conflict(); asks_read(); }
    AT (15.2) { reads(old, 12); waits_until(15); asks_write(ELECTION_ACQUIRE, 12); }
}

/* The server does not say who wrote the record. So in each newer version another candidate may have led. */
static void newer_version_without_an_author_costs_a_second_wait(void **state)
{
    STAGE("c");
    struct record old = stage_marked("a", 15, 0);
    S->author = BY_NOBODY;
    AT (0) { begins(); watch_stands(); reads(old, 10); }
    AT (8) { watch_tells(old, 11); asks_nothing(); waits_until(23); }
    AT (9) { watch_tells(old, 11); waits_until(23); }
}

/* While it gave the lock back, the watch showed another leader, and it did not look. */
static void what_was_shown_during_a_release_is_in_doubt(void **state)
{
    LEADER("a");
    struct record ours = S->write.record, theirs = stage_marked("b", 15, 2);
    AT (0.5) { watch_tells(ours, 11); }
    AT (1) { resigns(); work_stops(); asks_write(ELECTION_RELEASE, 11); }
    AT (2) { watch_tells(theirs, 13); }
    AT (2.5) { operator_writes(ours, 14); }
    AT (3.2) { write_times_out(); asks_read(); }
    AT (3.3) { reads_of_operator(ours, 14); wakes_at(17.5); }
    AT (4) { operator_writes(ours, 15); asks_nothing(); wakes_at(17.5); }
}

/* Its create was applied and deleted, and another led; the answer to it has not come yet. */
static void own_record_that_was_put_back_while_its_write_is_under_way_is_a_stranger(void **state)
{
    STAGE("a");
    struct record theirs = stage_marked("b", 15, 1);
    AT (0) { begins(); reads_absent(); asks_create(); }
    struct record ours = S->write.record;
    AT (0.5) { watch_stands(); watch_tells(theirs, 12); leader_is("b"); }
    AT (3) { watch_tells_gone(); asks_read(); }
    AT (3.1) { reads(ours, 13); starts_nothing(); }
}

/* Another candidate led while a frozen leader released its lock, and an operator restored the record of the frozen one. */
static void own_record_that_was_put_back_during_a_release_is_a_stranger(void **state)
{
    LEADER("a");
    struct record ours = S->write.record, theirs = stage_marked("b", 15, 1);
    AT (1) { work_stops(); asks_write(ELECTION_RELEASE, 10); }
    AT (1.01) { watch_tells(theirs, 12); }
    AT (1.02) { watch_tells(ours, 13); }
    AT (1.03) { conflict(); asks_read(); }
    AT (1.04) { reads(ours, 13); asks_nothing(); }
}

/* The same before it has sent its release, and the server does not say who wrote the records. */
static void own_record_that_was_put_back_before_a_release_is_a_stranger(void **state)
{
    LEADER("a");
    struct record ours = S->write.record, theirs = stage_marked("b", 15, 1);
    S->author = BY_NOBODY;
    AT (1) { closes(); }
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (3.336) { work_stops(); asks_nothing(); }
    AT (3.340) { watch_tells(theirs, 12); }
    AT (3.350) { watch_tells(ours, 13); }
    AT (3.360) { conflict(); asks_read(); }
    AT (3.370) { reads(ours, 13); asks_nothing(); assert_true(S->u.closed); }
}

/* The same, and all that it saw in between was that the lock is gone. */
static void own_record_that_was_put_back_after_a_deletion_is_a_stranger(void **state)
{
    STAGE("a");
    AT (0) { begins(); reads_absent(); asks_create(); }
    struct record ours = S->write.record;
    AT (0.1) { watch_stands(); watch_tells(ours, 10); }
    AT (1) { watch_tells_gone(); asks_read(); }
    AT (1.1) { reads_absent(); }
    AT (2) { operator_writes(ours, 12); starts_nothing(); }
    AT (2.3) { clock_ticks(); asks_read(); }   /* whether its create was applied */
    AT (2.4) { reads_of_operator(ours, 12); starts_nothing(); }
}

/* The answer to its create is lost, but the watch shows what it made. Then the lock is deleted, another leads, and an operator restores the
 * record. */
static void created_record_that_is_back_in_another_object_is_a_stranger(void **state)
{
    STAGE("a");
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
    struct record ours = S->write.record;
    AT (0.1) { watch_tells(ours, 10); }
    AT (0.2) { write_times_out(); asks_read(); }
    AT (1) { reads_in("uid-2", ours, 13); starts_nothing(); asks_nothing(); wakes_at(16); }
    AT (16) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 13); }
}

/* The same, but it has not seen the object that its create made. Only the author of the record tells the two cases apart. */
static void created_record_that_was_never_seen_is_ours_unless_another_client_wrote_it(void **state)
{
    static const struct { uint64_t author; bool ours; } cases[] = { { 0, true }, { 77, true }, { 88, false } };
    for (int i = 0; i < 3; i++) {
        STAGE("a");
        S->e.writes.author = 77;
        AT (0) { begins(); reads_absent(); asks_create(); }
        AT (2.2) { write_times_out(); asks_read(); }
        struct election_event read = { .kind = ELECTION_READ, .record = S->write.record, .version = stage_version(13) };
        read.version.author = cases[i].author;
        AT (2.3) { stage_step(S, &read); assert_int_equal(S->u.started_leading, cases[i].ours); asks_nothing(); }
    }
}

/* The object is gone, so there is nothing to release, and no reason for a warning. */
static void create_whose_object_was_seen_can_no_longer_be_applied(void **state)
{
    STAGE("a");
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
    AT (0.1) { watch_tells(S->write.record, 10); }
    AT (0.2) { watch_tells_gone(); asks_read(); }
    AT (0.3) { reads_absent(); }
    AT (0.4) { write_times_out(); asks_read(); }
    AT (0.5) { reads_absent(); }
    AT (0.6) { closes(); asks_nothing(); assert_true(S->u.closed); warns(ELECTION_WARNING_NONE); }
}

/* A proxy may change the name under which the server stores our writes. The answer to the create shows that. */
static void create_that_is_acknowledged_counts_whatever_its_author(void **state)
{
    STAGE("a");
    S->e.writes.author = 77;
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
    struct election_event seen = { .kind = ELECTION_WATCHED, .record = S->write.record, .version = stage_version(10) };
    seen.version.author = 88;
    AT (0.1) { stage_step(S, &seen); starts_nothing(); }
    seen.kind = ELECTION_WRITTEN;
    AT (0.2) { stage_step(S, &seen); starts_leading(10); }
    AT (1) { watch_tells(S->write.record, 11); still_leads(); asks_nothing(); }    /* an annotation */
    AT (3.4) { clock_ticks(); asks_write(ELECTION_RENEW, 11); }
}

/* An operator mistypes the lease duration of a leader. The mark says how long its lease really is. */
static void mistyped_duration_delays_nobody(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0), edited = held, renewed = stage_marked("a", 15, 5);
    edited.duration_ms = 50000 * 1000;
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells(edited, 11); waits_until(16); }
    AT (5) { watch_tells(renewed, 13); waits_until(20); }
}

static void release_that_was_put_back_frees_nothing(void **state)
{
    STAGE("c");
    struct record held = stage_marked("a", 15, 0), released = stage_emptied(&held, true);
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells(released, 11); asks_write(ELECTION_ACQUIRE, 11); }
    AT (2) { conflict(); asks_read(); }
    AT (2.1) { reads_of_operator(released, 13); asks_nothing(); wakes_at(17.1); }
}

static void lock_that_is_gone_after_a_refused_create_had_a_holder(void **state)
{
    STAGE("c");
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
    AT (1) { conflict(); asks_read(); }
    AT (1.1) { reads_absent(); asks_nothing(); waits_until(16.1); }
}

static void forgotten_create_never_looks_like_a_later_write(void **state)
{
    STAGE("a");
    struct record theirs = stage_marked("b", 15, 0);
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
    struct record forgotten = S->write.record;
    AT (5) { write_times_out(); asks_read(); }
    AT (5.1) { reads(theirs, 10); asks_nothing(); }
    AT (6) { watch_tells_gone(); }
    AT (6.1) { reads_absent(); asks_nothing(); }
    S->wall_shift_s = -21.1;                                       /* the wall clock stands still */
    AT (21.1) { clock_ticks(); asks_read(); reads_absent(); asks_create(); }
    assert_true(S->write.record.renew_us > forgotten.renew_us);
    AT (21.2) { conflict(); asks_read(); }                         /* the first one landed after all */
    AT (21.3) { reads(forgotten, 12); starts_nothing(); asks_nothing(); wakes_at(36.3); }
}

/* Later than that, the next whole second tells them apart as well. */
static void forgotten_create_never_looks_like_a_write_within_a_second(void **state)
{
    STAGE("a");
    struct record theirs = stage_marked("b", 15, -10), released = stage_emptied(&theirs, true);
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
    struct record forgotten = S->write.record;
    AT (0.1) { write_times_out(); asks_read(); }
    AT (0.2) { reads(theirs, 10); asks_nothing(); }
    S->wall_shift_s = -0.5;                                        /* the wall clock stands still */
    AT (0.5) { watch_tells(released, 11); asks_write(ELECTION_ACQUIRE, 11); }
    assert_true(S->write.record.renew_us > forgotten.renew_us);
}

/* ---- durations that an operator or a webhook changes ---- */

/* Without an author, nothing shows which of the two durations was edited. */
static void mistyped_duration_without_an_author_is_waited_for(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0), edited = held;
    edited.duration_ms = 1000 * 1000;
    S->author = BY_NOBODY;
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells(edited, 11); waits_until(1001); warns(ELECTION_WARNING_LONG_LEASE); }
}

static void record_put_back_over_a_long_lease_does_not_shorten_it(void **state)
{
    STAGE("c");
    struct record old = stage_marked("a", 15, 0), newer = stage_marked("a", 15, 3), theirs = stage_marked("b", 3600, 5);
    theirs.mark.nonce = 0xb;
    AT (0) { begins(); watch_stands(); reads(old, 10); }
    AT (5) { watch_tells(theirs, 11); wakes_at(3605); }
    AT (6) { operator_writes(old, 12); wakes_at(3606); }           /* b may have renewed since */
    AT (7) { operator_writes(newer, 13); wakes_at(3606); }
}

static void next_holder_does_not_shorten_a_long_lease(void **state)
{
    STAGE("c");
    struct record first = stage_held("go", 3600, 0), next = stage_marked("a", 15, 5);
    next.mark.token = 11;
    AT (0) { begins(); watch_stands(); reads(first, 10); }
    AT (5) { watch_tells(next, 11); wakes_at(3600); }
}

static void mark_that_was_edited_is_no_proof(void **state)
{
    STAGE("b");
    struct record held = stage_marked("a", 15, 0), edited = held, renewed = stage_marked("a", 15, 5);
    edited.duration_ms = edited.mark.duration_ms = 1000 * 1000;
    AT (0) { begins(); watch_stands(); reads(held, 10); }
    AT (1) { watch_tells(edited, 11); wakes_at(1001); }
    AT (5) { watch_tells(renewed, 12); assert_true(S->e.observed.wait_until.boot_ns >= SECOND + 1001 * SECOND); }
}

/* A candidate that has not seen the record before the edit waits for its own lease duration at least. */
static void mark_that_was_shortened_is_no_proof(void **state)
{
    STAGE("b");
    struct record edited = stage_marked("a", 15, 0);
    edited.mark.duration_ms = 1000;
    AT (0) { begins(); watch_stands(); reads(edited, 10); wakes_at(15); }
}

static void record_with_a_longer_duration_than_we_wrote_is_ours(void **state)
{
    STAGE("a");
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
    struct record raised = S->write.record;
    raised.duration_ms = 60000;                                    /* an admission webhook */
    AT (0.004) { stage_shows(S, ELECTION_WRITTEN, &raised, 10); starts_leading(10); warns(ELECTION_WARNING_NONE); }
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    raised = S->write.record;
    raised.duration_ms = 60000;
    AT (3.335) { watch_tells(raised, 11); asks_nothing(); }
    AT (3.336) { stage_shows(S, ELECTION_WRITTEN, &raised, 11); leads_until(13.334); }
}

static void what_was_changed_in_a_written_record_is_named(void **state)
{
    const struct { const char *what; size_t offset, size; } changes[] = {
#define FIELD(what, field) { what, offsetof(struct record, field), sizeof((struct record *)0)->field }
        FIELD("holder", holder), FIELD("renew time", renew_us), FIELD("transitions", transitions),
        FIELD("lease duration", duration_ms), FIELD("mark of the term", mark.nonce), FIELD("mark of the term", mark.present),
#undef FIELD
    };
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        STAGE("a");
        AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
        struct record changed = S->write.record;
        memset((char *)&changed + changes[i].offset, changes[i].what[1] == 'r' ? 1 : 0, changes[i].size);
        AT (0.004) { stage_shows(S, ELECTION_WRITTEN, &changed, 10); starts_nothing(); warns(ELECTION_WARNING_REWRITTEN); }
        assert_string_equal(S->u.rewritten, changes[i].what);
    }
}

/* ---- patience ---- */

static void server_that_asks_for_an_hour_is_asked_again_after_seconds(void **state)
{
    STAGE("b");
    struct election_event refused = { .kind = ELECTION_READ_FAILED, .failure = ELECTION_FAILURE_SERVER, .retry_after_ns = 3600 * SECOND };
    AT (0) { begins(); asks_read(); }
    AT (0.1) { stage_step(S, &refused); asks_nothing(); wakes_at(3.85); } /* a quarter of a lease */
    AT (5.1) { clock_ticks(); asks_read(); }
    refused.retry_after_ns = 3 * SECOND;
    AT (5.2) { stage_step(S, &refused); wakes_at(8.2); }
}

static void long_lease_is_no_reason_to_wait_for_a_connection_that_hangs(void **)
{
    struct stage stage_, *S = &stage_;
    stage_open(S, "b", ELECTION_ROLE_CANDIDATE);
    struct election_settings settings = election_settings_default();
    settings.lease_duration_ns = 3600 * SECOND;
    settings.renew_deadline_ns = 2400 * SECOND;
    election_settings_complete(&settings);
    election_init(&S->e, &settings, ELECTION_ROLE_CANDIDATE, "b", 0xb0b, 7);
    AT (0) { begins(); asks_read(); assert_int_equal(S->u.read_limit_ns, 10 * SECOND); }
    AT (10) { read_times_out(); asks_read(); }
    AT (10.1) { reads_absent(); asks_create(); assert_int_equal(S->u.write.limit_ns, 20 * SECOND); }
}

static void standby_with_a_short_limit_is_no_burden_to_a_server_that_hangs(void **state)
{
    STAGE("b");
    int requests = 0;
    AT (0) { begins(); }
    for (double t = 0.04; t < 20; t += 0.04)                       /* each request ends at a limit of 40 ms */
        AT (t) {
            if (S->e.requests.reading) { read_times_out(); requests++; }
            else clock_ticks();
        }
    assert_in_range(requests, 18, 30);
}

/* ---- a slow server, and connections that hang ---- */

/* Every answer comes `late` seconds after its request. Returns how many seconds out of 600 nobody could work. */
static double idle_on_a_slow_server(double late)
{
    struct stage stage_, *S = &stage_;
    stage_open(S, "a", ELECTION_ROLE_CANDIDATE);
    struct record there = { .kind = RECORD_ABSENT }, wanted = there;
    uint64_t rv = 0;
    double write_at = 1e9, read_at = 1e9, write_limit_at = 1e9, read_limit_at = 1e9, idle = 0;
    for (double t = 0; t < 600; t += 0.01) {
        S->now_s = t;
        if (t == 0) {
            begins();
        } else if (t >= write_at || t >= write_limit_at) {
            bool answered = write_at <= write_limit_at;
            write_at = write_limit_at = 1e9;
            there = wanted; /* applied all the same */
            rv++;
            if (answered) stage_shows(S, ELECTION_WRITTEN, &there, rv);
            else write_times_out();
        } else if (t >= read_at || t >= read_limit_at) {
            bool answered = read_at <= read_limit_at;
            read_at = read_limit_at = 1e9;
            if (answered) stage_shows(S, ELECTION_READ, &there, rv);
            else read_times_out();
        } else {
            clock_ticks();
        }
        if (S->u.read) { read_at = t + late; read_limit_at = t + (double)S->u.read_limit_ns / 1e9; }
        if (S->u.write.kind != ELECTION_WRITE_NONE) {
            write_at = t + late;
            write_limit_at = t + (double)S->u.write.limit_ns / 1e9;
            wanted = S->u.write.record;
        }
        if (S->u.stop_work) work_stops();
        idle += election_is_leading(&S->e, stage_time(S, t)) ? 0 : 0.01;
    }
    return idle;
}

static void answers_up_to_four_seconds_late_cost_no_term(void **)
{
    for (double late = 0; late <= 4.001; late += 0.25) {
        double idle = idle_on_a_slow_server(late);
        print_message("answers %.2f s late: nobody leads for %.2f s out of 600\n", late, idle);
        assert_true(idle < 15);                                    /* to find out, and to take the lock */
    }
}

static void write_that_takes_long_is_looked_after_on_another_connection(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (5.557) { clock_ticks(); asks_read(); }
    AT (5.558) { reads_own(11); leads_until(13.334); asks_nothing(); } /* only the answer hangs */
    AT (8.334) { write_times_out(); asks_read(); }
    AT (8.336) { stage_shows(S, ELECTION_READ, &S->write.record, 11); asks_write(ELECTION_RENEW, 11); }
}

static void write_on_a_connection_that_hangs_is_made_again(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (5.557) { clock_ticks(); asks_read(); }
    AT (5.558) { reads(ours, 10); asks_nothing(); gives_up_write(); }
    AT (5.558) { write_times_out(); asks_write(ELECTION_RENEW, 10); asks_no_read(); }
    AT (5.562) { acknowledged(12); leads_until(15.558); }
}

/* On a line that carries few bytes a second, the handshake of another connection would delay the answer further. */
static void answer_on_a_slow_line_needs_no_other_connection(void **state)
{
    LEADER("a");
    AT (4) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (6.7) { clock_ticks(); asks_read(); }
    AT (7) { write_progresses(); gives_up_read(); asks_nothing(); }
    AT (7.8) { write_progresses(); asks_nothing(); }
    AT (9.9) { clock_ticks(); asks_nothing(); }
    AT (9.95) { acknowledged(11); still_leads(); asks_write(ELECTION_RENEW, 11); }
    AT (13) { clock_ticks(); asks_nothing(); still_leads(); }      /* the line is known to be slow */
}

/* The term is over, but the answer shows that the lock is still ours. */
static void answer_on_a_slow_line_counts_after_the_term(void **state)
{
    LEADER("a");
    AT (5) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (7) { write_progresses(); }
    AT (9) { write_progresses(); }
    AT (10.3) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); work_stops(); asks_read(); }
    AT (10.5) { write_progresses(); gives_up_read(); asks_nothing(); }
    AT (11) { acknowledged(11); starts_nothing(); asks_write(ELECTION_ACQUIRE, 11); }
}

static void answer_that_breaks_off_is_looked_after(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (4) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (6) { write_progresses(); asks_nothing(); }
    AT (8) { clock_ticks(); asks_nothing(); }
    AT (8.7) { clock_ticks(); asks_read(); }
    AT (8.8) { reads(ours, 10); gives_up_write(); }
}

/* Without a watch a standby reads the lock every two seconds, but not beside a write that makes progress. */
static void standby_on_a_slow_line_does_not_poll_beside_its_write(void **state)
{
    STAGE("a");
    AT (0) { begins(); reads_absent(); asks_create(); }
    AT (3) { clock_ticks(); asks_read(); }
    AT (3.1) { write_progresses(); gives_up_read(); asks_nothing(); }
    AT (4.9) { acknowledged(10); starts_leading(10); }
}

/* Reads are fast, writes take 4 s, also those that were given up. */
static void second_copy_of_a_slow_write_stands(void **state)
{
    LEADER("a");
    struct record ours = S->write.record;
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    struct record first = S->write.record;
    AT (5.557) { clock_ticks(); asks_read(); }
    AT (5.558) { reads(ours, 10); gives_up_write(); }
    AT (5.558) { write_times_out(); asks_write(ELECTION_RENEW, 10); }
    AT (7.781) { clock_ticks(); asks_read(); }
    AT (7.782) { reads(first, 11); leads_until(13.334); gives_up_write(); } /* the second fails now: it is made anew */
    AT (7.782) { write_times_out(); asks_write(ELECTION_RENEW, 11); }
    struct record third = S->write.record;
    AT (10.005) { clock_ticks(); asks_read(); }
    AT (10.006) { reads(first, 11); asks_nothing(); assert_false(S->u.give_up_write); }
    AT (11.782) { stage_shows(S, ELECTION_WRITTEN, &third, 12); leads_until(17.782); }
}

static void acquiring_write_that_was_read_back_begins_one_term(void **state)
{
    STAGE("a");
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }
    struct record created = S->write.record;
    AT (2.3) { clock_ticks(); asks_read(); }
    AT (2.4) { reads(created, 10); starts_leading(10); }
    AT (3) { work_stops(); asks_nothing(); gives_up_write(); }
    AT (3) { stage_shows(S, ELECTION_WRITTEN, &created, 10); starts_nothing(); asks_write(ELECTION_RELEASE, 10); }
}

static void release_does_not_wait_for_a_renewal(void **state)
{
    LEADER("a");
    AT (1) { closes(); }
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (3.336) { work_stops(); asks_nothing(); assert_false(S->u.give_up_write); wakes_at(3.434); }
    AT (3.434) { clock_ticks(); gives_up_write(); }
    AT (3.434) { write_times_out(); asks_write(ELECTION_RELEASE, 10); asks_no_read(); }
    AT (3.436) { conflict(); asks_read(); }                        /* the renewal was applied after all */
}

/* Only one of two writes over the same version can be applied: where the renewal was, the lock is still to be released. */
static void release_that_a_slow_renewal_forestalled_is_written_again(void **state)
{
    LEADER("a");
    AT (1) { closes(); }
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    struct record renewed = S->write.record;
    AT (3.336) { work_stops(); }
    AT (3.434) { clock_ticks(); gives_up_write(); write_times_out(); asks_write(ELECTION_RELEASE, 10); }
    AT (3.8) { conflict(); asks_read(); }
    AT (4.1) { reads(renewed, 11); asks_write(ELECTION_RELEASE, 11); }
}

/* In a shared object one write is that of several groups, and one of them gave it up. */
static void write_that_a_neighbour_gave_up_is_written_again_at_once(void **state)
{
    struct election_event given_up = { .kind = ELECTION_WRITE_UNKNOWN, .failure = ELECTION_FAILURE_TIMEOUT, .given_up = true };
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (6) { stage_step(S, &given_up); asks_write(ELECTION_RENEW, 10); asks_no_read(); }
}

/* Without a watch, a label that changes all the time must not keep a lock from everybody. */
static void lock_that_is_annotated_all_the_time_is_not_waited_for_anew(void **state)
{
    STAGE("c");
    struct record old = stage_marked("a", 15, 0);
    for (unsigned i = 0; i <= 6; i++)
        AT (2.5 * i) { i ? clock_ticks() : begins(); reads(old, 10 + i); }
    asks_write(ELECTION_ACQUIRE, 16);
}

static void lock_that_another_client_wrote_is_waited_for_anew(void **state)
{
    STAGE("c");
    struct record old = stage_marked("a", 15, 0);
    AT (0) { begins(); reads(old, 10); }
    AT (2.5) { clock_ticks(); reads_of_operator(old, 12); waits_until(17.5); }
    AT (5) { clock_ticks(); reads_of_operator(old, 13); waits_until(17.5); }
}

/* The watch can show the next holder before the answer to our release arrives. */
static void next_holder_seen_during_a_release_is_known_afterwards(void **state)
{
    LEADER("a");
    struct record theirs = stage_marked("b", 15, 1);
    AT (1.000) { resigns(); work_stops(); asks_write(ELECTION_RELEASE, 10); }
    AT (1.002) { watch_tells(theirs, 12); asks_nothing(); }
    AT (1.003) { acknowledged(11); asks_nothing(); leader_is("b"); waits_until(16.002); }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_to_come_creates_the_lock_and_leads),
        cmocka_unit_test(every_write_names_the_version_it_was_computed_from),
        cmocka_unit_test(leader_gives_up_before_the_lease_can_pass_on),
        cmocka_unit_test(deadline_runs_from_the_send_not_from_the_answer),
        cmocka_unit_test(read_back_is_credited_to_the_send_of_the_write_that_fits),
        cmocka_unit_test(candidate_waits_the_recorded_duration_from_receipt),
        cmocka_unit_test(renewal_seen_restarts_the_wait_and_other_changes_do_not),
        cmocka_unit_test(transitions_grow_with_the_holder),
        cmocka_unit_test(leader_counts_the_faster_clock),
        cmocka_unit_test(interval_just_below_the_deadline_renews_in_time),
        cmocka_unit_test(candidate_counts_the_slower_clock),
        cmocka_unit_test(wall_clock_is_only_written_down),
        cmocka_unit_test(kill_at_leaves_the_margin),
        cmocka_unit_test(term_does_not_begin_with_less_than_half_its_time_left),
        cmocka_unit_test(own_name_in_another_process_is_a_stranger),
        cmocka_unit_test(record_of_a_predecessor_that_has_ended_is_not_waited_for),
        cmocka_unit_test(predecessor_whose_record_changes_again_is_waited_for),
        cmocka_unit_test(record_of_a_predecessor_that_was_restored_is_waited_for),
        cmocka_unit_test(record_of_another_process_is_not_inherited),
        cmocka_unit_test(edited_record_is_written_again),
        cmocka_unit_test(same_record_in_another_object_is_written_again),
        cmocka_unit_test(holder_that_stepped_down_leads_again_by_a_new_write_after_its_work_stopped),
        cmocka_unit_test(another_holder_shown_stops_work_without_grace),
        cmocka_unit_test(another_holder_read_stops_work_without_grace),
        cmocka_unit_test(lock_that_vanishes_under_its_leader_is_restored),
        cmocka_unit_test(emptied_record_is_restored_while_the_work_ends),
        cmocka_unit_test(restored_lock_that_another_candidate_has_acquired_stops_work_without_grace),
        cmocka_unit_test(lock_that_may_not_be_restored_stops_work_without_grace),
        cmocka_unit_test(lock_that_cannot_be_restored_in_time_stops_work_without_grace),
        cmocka_unit_test(lock_that_is_gone_after_a_conflict_stops_work_without_grace),
        cmocka_unit_test(released_record_stops_work_without_grace),
        cmocka_unit_test(stranger_shown_before_the_lock_was_deleted_is_waited_for),
        cmocka_unit_test(late_wake_up_expires_before_the_answer_is_looked_at),
        cmocka_unit_test(unknown_write_is_read_back_and_counts_when_it_was_applied),
        cmocka_unit_test(renewal_that_failed_is_sent_again_and_counts_when_it_was_applied),
        cmocka_unit_test(renewals_that_failed_are_read_back_before_one_is_forgotten),
        cmocka_unit_test(each_late_renewal_is_ours_and_a_forgotten_one_counts_from_the_first),
        cmocka_unit_test(a_timestamp_outside_the_open_renewals_is_not_ours),
        cmocka_unit_test(a_forgotten_renewal_that_an_operator_has_restored_is_not_ours),
        cmocka_unit_test(conflict_with_our_record_intact_is_written_again_at_once),
        cmocka_unit_test(conflict_of_a_write_that_was_sent_twice_is_ours),
        cmocka_unit_test(unknown_acquire_is_settled_by_one_write_before_exit),
        cmocka_unit_test(unknown_create_is_settled_only_by_an_object),
        cmocka_unit_test(extension_that_a_reader_already_saw_end_ends_the_term),
        cmocka_unit_test(leader_that_stops_on_request_renews_until_its_work_has_stopped),
        cmocka_unit_test(drain_that_cannot_renew_ends_at_the_deadline),
        cmocka_unit_test(record_that_is_no_longer_ours_is_not_released),
        cmocka_unit_test(release_without_answers_gives_up_and_says_so),
        cmocka_unit_test(write_that_lands_after_a_resignation_begins_no_term_while_holding_back),
        cmocka_unit_test(resigned_leader_holds_back_and_stands_again),
        cmocka_unit_test(who_holds_back_for_ever_stands_when_told_to),
        cmocka_unit_test(who_is_told_to_stand_while_the_lock_is_given_back_stands_right_after),
        cmocka_unit_test(a_time_to_hold_back_is_not_cut_short),
        cmocka_unit_test(an_attempt_under_way_when_told_to_hold_back_begins_no_term),
        cmocka_unit_test(work_that_ends_by_itself_gives_the_lock_back_and_others_a_chance),
        cmocka_unit_test(repeated_and_older_watch_events_are_ignored),
        cmocka_unit_test(deleted_on_a_watch_is_answered_by_a_read),
        cmocka_unit_test(read_that_left_before_newer_news_is_made_again),
        cmocka_unit_test(release_seen_on_the_watch_is_followed_by_a_write_at_once),
        cmocka_unit_test(loading_candidate_keeps_a_lock_that_the_watch_shows_before_the_answer),
        cmocka_unit_test(echo_of_our_own_write_is_no_news),
        cmocka_unit_test(refused_renewal_is_tried_again_after_a_pause),
        cmocka_unit_test(unreachable_server_is_tried_with_growing_pauses),
        cmocka_unit_test(server_that_takes_connections_and_hangs_is_tried_without_a_pause),
        cmocka_unit_test(conflict_without_a_new_version_is_no_busy_loop),
        cmocka_unit_test(server_that_changes_what_we_write_is_no_busy_loop),
        cmocka_unit_test(token_is_the_version_that_acquired_and_is_written_from_the_first_renewal_on),
        cmocka_unit_test(token_of_an_acquire_read_back_is_the_version_read),
        cmocka_unit_test(standby_without_a_watch_polls_every_retry_period),
        cmocka_unit_test(observer_tells_and_never_writes),
        cmocka_unit_test(late_answer_to_a_create_counts_only_if_the_object_is_still_there),
        cmocka_unit_test(answer_that_is_older_than_what_was_read_since_begins_nothing),
        cmocka_unit_test(good_answer_is_not_lost_to_a_read_that_was_faster),
        cmocka_unit_test(own_record_that_was_put_back_after_another_holder_is_a_stranger),
        cmocka_unit_test(own_record_that_was_restored_proves_nothing),
        cmocka_unit_test(own_record_without_an_author_proves_nothing_after_the_lease),
        cmocka_unit_test(own_record_at_the_version_of_our_write_is_ours_however_late),
        cmocka_unit_test(renewal_without_an_answer_that_is_found_after_its_lease_is_ours_if_the_server_says_so),
        cmocka_unit_test(standby_that_lost_a_race_waits_anew_for_a_record_that_only_looks_unchanged),
        cmocka_unit_test(annotation_costs_no_second_wait),
        cmocka_unit_test(newer_version_without_an_author_costs_a_second_wait),
        cmocka_unit_test(what_was_shown_during_a_release_is_in_doubt),
        cmocka_unit_test(own_record_that_was_put_back_while_its_write_is_under_way_is_a_stranger),
        cmocka_unit_test(own_record_that_was_put_back_during_a_release_is_a_stranger),
        cmocka_unit_test(own_record_that_was_put_back_before_a_release_is_a_stranger),
        cmocka_unit_test(own_record_that_was_put_back_after_a_deletion_is_a_stranger),
        cmocka_unit_test(created_record_that_is_back_in_another_object_is_a_stranger),
        cmocka_unit_test(created_record_that_was_never_seen_is_ours_unless_another_client_wrote_it),
        cmocka_unit_test(create_whose_object_was_seen_can_no_longer_be_applied),
        cmocka_unit_test(create_that_is_acknowledged_counts_whatever_its_author),
        cmocka_unit_test(mistyped_duration_delays_nobody),
        cmocka_unit_test(release_that_was_put_back_frees_nothing),
        cmocka_unit_test(lock_that_is_gone_after_a_refused_create_had_a_holder),
        cmocka_unit_test(forgotten_create_never_looks_like_a_later_write),
        cmocka_unit_test(forgotten_create_never_looks_like_a_write_within_a_second),
        cmocka_unit_test(mistyped_duration_without_an_author_is_waited_for),
        cmocka_unit_test(record_put_back_over_a_long_lease_does_not_shorten_it),
        cmocka_unit_test(next_holder_does_not_shorten_a_long_lease),
        cmocka_unit_test(mark_that_was_edited_is_no_proof),
        cmocka_unit_test(mark_that_was_shortened_is_no_proof),
        cmocka_unit_test(record_with_a_longer_duration_than_we_wrote_is_ours),
        cmocka_unit_test(what_was_changed_in_a_written_record_is_named),
        cmocka_unit_test(server_that_asks_for_an_hour_is_asked_again_after_seconds),
        cmocka_unit_test(answers_up_to_four_seconds_late_cost_no_term),
        cmocka_unit_test(write_that_takes_long_is_looked_after_on_another_connection),
        cmocka_unit_test(write_on_a_connection_that_hangs_is_made_again),
        cmocka_unit_test(answer_on_a_slow_line_needs_no_other_connection),
        cmocka_unit_test(answer_on_a_slow_line_counts_after_the_term),
        cmocka_unit_test(answer_that_breaks_off_is_looked_after),
        cmocka_unit_test(standby_on_a_slow_line_does_not_poll_beside_its_write),
        cmocka_unit_test(second_copy_of_a_slow_write_stands),
        cmocka_unit_test(acquiring_write_that_was_read_back_begins_one_term),
        cmocka_unit_test(release_does_not_wait_for_a_renewal),
        cmocka_unit_test(release_that_a_slow_renewal_forestalled_is_written_again),
        cmocka_unit_test(write_that_a_neighbour_gave_up_is_written_again_at_once),
        cmocka_unit_test(lock_that_is_annotated_all_the_time_is_not_waited_for_anew),
        cmocka_unit_test(lock_that_another_client_wrote_is_waited_for_anew),
        cmocka_unit_test(long_lease_is_no_reason_to_wait_for_a_connection_that_hangs),
        cmocka_unit_test(standby_with_a_short_limit_is_no_burden_to_a_server_that_hangs),
        cmocka_unit_test(next_holder_seen_during_a_release_is_known_afterwards),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
