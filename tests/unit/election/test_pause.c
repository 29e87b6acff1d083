/* Traces of a leader whose work is frozen during an outage: when the same term continues, and when the work must be killed. */
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

/* a leads until 10 s. The server has refused connections since 3.334 s. The work is frozen at 10.1 s. */
#define PAUSED(identity)                                                                                                                   \
    LEADER(identity);                                                                                                                      \
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); stage_fails(S, ELECTION_WRITE_REFUSED, ELECTION_FAILURE_UNREACHABLE); }     \
    AT (10.000) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); grace_until(14.203); does_not_lead(); write_unreachable(); }        \
    AT (10.100) { work_pauses(); assert_true(S->u.paused); asks_read(); state_is(ELECTION_PAUSED); }

static void a_frozen_term_is_renewed_before_it_continues(void **state)
{
    PAUSED("a");
    struct record ours = S->e.observed.record;
    AT (10.101) { read_unreachable(); }
    AT (40.000) { clock_ticks(); asks_read(); }
    AT (40.002) { reads(ours, 10); resumes_nothing(); asks_write(ELECTION_RENEW, 10); assert_int_equal(S->write.record.mark.token, 10); }
    AT (40.005) { acknowledged(12); resumes(); leads_until(50.002); still_leads(); leader_is("a"); assert_int_equal(S->u.term, 1); }
}

static void a_server_that_answers_500_is_asked_again_soon(void **state)
{
    PAUSED("a");
    double now = 10.2;
    for (int i = 0; i < 20; i++, now += 0.25) {
        AT (now) { clock_ticks(); }
        if (S->e.requests.reading)
            AT (now) { stage_fails(S, ELECTION_READ_FAILED, ELECTION_FAILURE_SERVER); }
        assert_true((double)(election_deadline(&S->e) - SECOND) / 1e9 <= now + 0.2501);
    }
}

static void a_lock_that_another_candidate_has_taken_ends_the_pause(void **state)
{
    PAUSED("a");
    AT (10.101) { read_unreachable(); }
    AT (40.000) { clock_ticks(); asks_read(); }
    struct record theirs = stage_marked("b", 15, 30);
    AT (40.002) { reads(theirs, 20); stops(ELECTION_REASON_LOST); no_grace(); resumes_nothing(); }
    AT (40.010) { work_stops(); state_is(ELECTION_CANDIDATE); leader_is("b"); }
}

static void the_watch_ends_a_pause_too(void **state)
{
    PAUSED("a");
    struct record theirs = stage_marked("b", 15, 30);
    AT (40.000) { watch_tells(theirs, 20); stops(ELECTION_REASON_LOST); no_grace(); }
}

/* The renewal was applied without an answer. Or another candidate has led since, and an operator has put our record back: then its work must be
 * dead before ours continues. */
static void a_renewal_that_was_applied_late_is_believed_after_a_lease(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    struct record late = S->write.record;
    AT (5.556) { write_times_out(); asks_read(); }
    AT (10.000) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); }
    AT (10.100) { work_pauses(); }
    AT (40.250) { read_times_out(); asks_read(); }
    S->author = BY_NOBODY;
    AT (40.252) { reads(late, 12); asks_nothing(); resumes_nothing(); wakes_at(55.252); }
    AT (55.252) { clock_ticks(); asks_write(ELECTION_RENEW, 12); }
    AT (55.255) { acknowledged(13); resumes(); leads_until(65.252); }
}

static void the_server_can_prove_that_the_late_renewal_is_ours(void **state)
{
    LEADER("a");
    S->e.writes.author = 77;
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    struct election_event late = { .kind = ELECTION_READ, .version = stage_version(12) };
    late.record = S->write.record;
    late.version.author = 77;
    AT (5.556) { write_times_out(); asks_read(); }
    AT (10.000) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); }
    AT (10.100) { work_pauses(); }
    AT (40.250) { read_times_out(); asks_read(); }
    AT (40.252) { stage_step(S, &late); asks_write(ELECTION_RENEW, 12); }
    AT (40.255) { acknowledged(13); resumes(); leads_until(50.252); }
}

/* Beside its pause of a quarter of a second, it needs a read and a write. */
static void a_standby_lets_a_frozen_leader_go_first(void **state)
{
    static const double answers[][2] = { { 0.004, 0.5 }, { 0.2, 0.8 }, { 0.4, 1 } }; /* after so long, and how long the standby then waits */
    for (int i = 0; i < 3; i++) {
        STAGE("a");
        struct record theirs = stage_marked("b", 15, 0);
        AT (0) { begins(); reads(theirs, 10); }
        AT (3) { clock_ticks(); asks_read(); read_unreachable(); }
        AT (30) { clock_ticks(); asks_read(); }
        AT (30 + answers[i][0]) { reads(theirs, 10); asks_nothing(); assert_seconds(stage_seconds(S->e.observed.acquire_at), S->now_s + answers[i][1]); }
    }
}

/* On a slow line, the answer to the renewal is still arriving when the work is frozen. */
static void a_slow_answer_ends_the_pause_without_a_read(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (5.000) { stage_event(S, ELECTION_WRITE_PROGRESS); }
    AT (7.000) { stage_event(S, ELECTION_WRITE_PROGRESS); }
    AT (9.000) { stage_event(S, ELECTION_WRITE_PROGRESS); }
    AT (10.000) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); }
    AT (10.100) { work_pauses(); state_is(ELECTION_PAUSED); asks_nothing(); }
    AT (10.500) { acknowledged(12); asks_no_read(); asks_write(ELECTION_RENEW, 12); }
    AT (10.504) { acknowledged(13); resumes(); asks_no_read(); leads_until(20.5); }
}

/* Nothing more arrives. */
static void a_slow_answer_that_breaks_off_is_followed_by_a_read(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); }
    AT (5.000) { stage_event(S, ELECTION_WRITE_PROGRESS); }
    AT (7.000) { stage_event(S, ELECTION_WRITE_PROGRESS); }
    AT (9.000) { stage_event(S, ELECTION_WRITE_PROGRESS); }
    AT (10.000) { clock_ticks(); }
    AT (10.100) { work_pauses(); asks_nothing(); wakes_at(11.222); }
    AT (11.223) { clock_ticks(); asks_read(); }
}

static double least(double a, double b)
{
    return a < b ? a : b;
}

/* A standby without a watch, whose leader has died. Each answer comes after `late_s`, or not at all if the time limit is shorter. Returns when it
 * leads. */
static double takes_over_after(void **state, double late_s)
{
    enum { NOTHING = 1000, END_S = 200 };
    double read_at = NOTHING, write_at = NOTHING;
    STAGE("a");
    struct record theirs = stage_marked("b", 15, 0);
    AT (0) { begins(); reads(theirs, 10); }
    while (!S->u.started_leading && S->now_s < (double)END_S) {
        if (S->u.read)
            read_at = S->now_s + least(late_s, (double)S->u.read_limit_ns / 1e9);
        if (S->u.write.kind != ELECTION_WRITE_NONE)
            write_at = S->now_s + least(late_s, (double)S->u.write.limit_ns / 1e9);
        double clock_at = (double)(election_deadline(&S->e) - SECOND) / 1e9 + 1e-6, before = S->now_s;
        S->now_s = least(clock_at, least(read_at, write_at));
        S->now_s = S->now_s < before ? before : S->now_s;
        if (S->now_s == read_at) {
            read_at = NOTHING;
            if ((double)(S->now_s - stage_seconds(S->e.requests.read_sent)) >= late_s - 1e-6) { reads(theirs, 10); } else { read_times_out(); }
        } else if (S->now_s == write_at) {
            write_at = NOTHING;
            if (late_s * 1e9 <= (double)S->write.limit_ns) { acknowledged(11); } else { write_times_out(); }
        } else {
            clock_ticks();
        }
    }
    return S->now_s;
}

static void a_dead_leader_is_replaced_although_answers_are_late(void **state)
{
    for (double late_s = 0.5; late_s < 4.3; late_s += 0.1)
        if (takes_over_after(state, late_s) > 15 + 4 * late_s + 2)
            fail_msg("after %.1f s, with answers after %.1f s", takes_over_after(state, late_s), late_s);
}

static void frozen_work_is_killed_on_request_and_then_the_lock_is_released(void **state)
{
    PAUSED("a");
    struct record ours = S->e.observed.record;
    AT (10.101) { read_unreachable(); }
    AT (12.000) { closes(); stops(ELECTION_REASON_CLOSED); no_grace(); asks_read(); }
    AT (12.001) { work_stops(); state_is(ELECTION_RELEASING); }
    AT (12.002) { reads(ours, 10); asks_write(ELECTION_RELEASE, 10); }
}

static void a_pause_after_a_request_to_stop_is_a_kill(void **state)
{
    LEADER("a");
    AT (9.000) { resigns(); stops(ELECTION_REASON_RESIGNED); }
    AT (9.001) { work_pauses(); no_grace(); state_is(ELECTION_STOPPING); }
}

static void a_renewal_at_the_last_moment_ends_the_pause_at_once(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (9.999) { acknowledged(12); still_leads(); }
    AT (10.001) { work_pauses(); resumes(); leads_until(13.334); }
}

static void a_standby_gives_the_frozen_leader_a_head_start(void **state)
{
    STAGE("b");
    struct record theirs = stage_marked("a", 15, 0);
    AT (0) { begins(); }
    AT (0.002) { reads(theirs, 10); }
    AT (2.500) { clock_ticks(); asks_read(); }
    AT (2.501) { read_unreachable(); }
    AT (30.000) { clock_ticks(); asks_read(); }
    AT (30.001) { reads(theirs, 10); asks_nothing(); wakes_at(30.501); }
    AT (30.501) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); }
}

/* The leader's last renewal was applied late. It waits for a lease, see above, and so does the standby. */
static void the_head_start_counts_from_the_end_of_a_late_renewal(void **state)
{
    STAGE("b");
    struct record theirs = stage_marked("a", 15, 0), late = stage_marked("a", 15, 3);
    AT (0) { begins(); }
    AT (0.002) { reads(theirs, 10); }
    AT (2.500) { clock_ticks(); asks_read(); }
    AT (2.501) { read_unreachable(); }
    AT (30.000) { clock_ticks(); asks_read(); }
    AT (30.001) { reads(late, 11); watch_stands(); }
    AT (45.001) { clock_ticks(); asks_nothing(); wakes_at(45.501); }
    AT (45.501) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); }
}

/* Only the answers are lost. A write would take the lock from the frozen leader, although nobody can use it. */
static void a_standby_without_answers_does_not_write(void **state)
{
    STAGE("b");
    struct record theirs = stage_marked("a", 15, 0);
    AT (0) { begins(); }
    AT (0.002) { reads(theirs, 10); }
    AT (2.500) { clock_ticks(); asks_read(); }
    AT (2.501) { read_unreachable(); }
    double now = 2.6;
    for (int i = 0; i < 100; i++, now += 0.2) {
        AT (now) { clock_ticks(); assert_int_equal(S->u.write.kind, ELECTION_WRITE_NONE); }
        if (S->e.requests.reading)
            AT (now + 0.001) { read_unreachable(); assert_int_equal(S->u.write.kind, ELECTION_WRITE_NONE); }
    }
}

static void a_late_report_of_an_earlier_term_pauses_nothing(void **state)
{
    LEADER("a");
    AT (1) { resigns_for(1); work_stops(); asks_write(ELECTION_RELEASE, 10); acknowledged(11); }
    AT (5) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); acknowledged(12); starts_leading(12); }
    AT (15) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); }
    AT (15.1) { stage_step(S, &(struct election_event){ .kind = ELECTION_WORK_PAUSED, .term = 1 }); state_is(ELECTION_STOPPING); }
    AT (15.2) { work_pauses(); state_is(ELECTION_PAUSED); }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_frozen_term_is_renewed_before_it_continues),
        cmocka_unit_test(a_server_that_answers_500_is_asked_again_soon),
        cmocka_unit_test(a_lock_that_another_candidate_has_taken_ends_the_pause),
        cmocka_unit_test(the_watch_ends_a_pause_too),
        cmocka_unit_test(a_renewal_that_was_applied_late_is_believed_after_a_lease),
        cmocka_unit_test(the_server_can_prove_that_the_late_renewal_is_ours),
        cmocka_unit_test(a_standby_lets_a_frozen_leader_go_first),
        cmocka_unit_test(a_slow_answer_ends_the_pause_without_a_read),
        cmocka_unit_test(a_slow_answer_that_breaks_off_is_followed_by_a_read),
        cmocka_unit_test(a_dead_leader_is_replaced_although_answers_are_late),
        cmocka_unit_test(frozen_work_is_killed_on_request_and_then_the_lock_is_released),
        cmocka_unit_test(a_pause_after_a_request_to_stop_is_a_kill),
        cmocka_unit_test(a_renewal_at_the_last_moment_ends_the_pause_at_once),
        cmocka_unit_test(a_standby_gives_the_frozen_leader_a_head_start),
        cmocka_unit_test(the_head_start_counts_from_the_end_of_a_late_renewal),
        cmocka_unit_test(a_standby_without_answers_does_not_write),
        cmocka_unit_test(a_late_report_of_an_earlier_term_pauses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
