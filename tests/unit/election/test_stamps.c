/* The timestamps of a Lease as client-go sees them: in whole seconds. */
#include "fixture.h"

/* 9999-12-31T23:59:59Z, in seconds since the start. */
#define LAST_S (INT64_C(253402300799) - WALL_START)

#define stamp_is(seconds) assert_int_equal(S->write.record.renew_us, stamp_at(seconds))

static int64_t stamp_at(int64_t seconds)
{
    return (WALL_START + seconds) * 1000000;
}

static struct record stamped(const char *holder, int64_t acquired_s, int64_t renewed_s)
{
    struct record r = stage_marked(holder, 15, 0);
    r.acquire_us = stamp_at(acquired_s);
    r.renew_us = stamp_at(renewed_s);
    return r;
}

/* A line of a trace is a sentence. */
// clang-format off

/* "a" acquires at 0 s, after a release at that time of day. */
static void follows_release(struct stage *S, int64_t released_s)
{
    struct record released = { .kind = RECORD_EMPTIED, .duration_ms = 1000, .renew_us = stamp_at(released_s) };
    AT (0) { begins(); watch_stands(); reads(released, 9); asks_write(ELECTION_ACQUIRE, 9); acknowledged(10); }
}

/* Lets the leader renew when it wants to. Returns the whole second of its timestamp. */
static int64_t renews(struct stage *S)
{
    uint64_t version = S->e.observed.version.resource_version;
    double due_s = (double)(election_deadline(&S->e) - SECOND) / 1e9;
    AT (due_s + 1e-6) { clock_ticks(); asks_write(ELECTION_RENEW, version); acknowledged(version + 1); }
    return S->write.record.renew_us / 1000000 - WALL_START;
}

static void a_right_clock_is_written_as_it_is(void **state)
{
    static const int intervals_ms[] = { 100, 700, 1000, 3333 };
    for (size_t i = 0; i < sizeof intervals_ms / sizeof *intervals_ms; i++) {
        STAGE("a");
        S->e.settings.renew_interval_ns = intervals_ms[i] * (SECOND / 1000);
        follows_release(S, -1);
        while (S->now_s < 30) {
            renews(S);
            assert_int_equal(S->write.record.renew_us, stage_time(S, S->now_s).wall_ns / 1000);
        }
    }
}

static void each_renewal_adds_a_second_until_the_clock_has_caught_up(void **state)
{
    STAGE("a");
    follows_release(S, 7);
    assert_int_equal(renews(S), 8); /* at 3.3 s */
    assert_int_equal(renews(S), 9);
    assert_int_equal(renews(S), 10);
    assert_int_equal(renews(S), 13);
}

static void frequent_renewals_use_a_second_only_for_a_second(void **state)
{
    STAGE("a");
    S->e.settings.renew_interval_ns = SECOND / 2;
    follows_release(S, 120);
    for (int i = 1; i <= 10; i++)
        assert_int_equal(renews(S), 120 + i / 2);
}

/* client-go may have seen the first of the two. */
static void a_renewal_differs_from_an_unanswered_one(void **state)
{
    STAGE("a");
    follows_release(S, 120);
    struct record acquired = S->write.record;
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); stamp_is(121); }
    AT (5) { write_times_out(); }
    AT (6) { clock_ticks(); reads(acquired, 10); asks_write(ELECTION_RENEW, 10); stamp_is(122); }
}

static void a_restart_changes_a_whole_second(void **state)
{
    STAGE("a");
    struct record old = stamped("a", 120, 120);
    AT (0) { begins(); watch_stands(); reads(old, 10); }
    AT (20) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); stamp_is(121); }
}

static void a_restart_adds_no_second_if_the_acquire_time_shows_it(void **state)
{
    STAGE("a");
    struct record old = stamped("a", 119, 120);
    AT (0) { begins(); watch_stands(); reads(old, 10); }
    AT (20) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 10); assert_int_equal(S->write.record.acquire_us, stamp_at(120) + 1); }
}

static void after_the_last_second_that_can_be_written_comes_the_clock(void **state)
{
    STAGE("a");
    follows_release(S, LAST_S - 1);
    assert_int_equal(renews(S), LAST_S);
    assert_int_equal(renews(S), 6);
    assert_int_equal(renews(S), 10);
}

/* Standbys may have received the second renewal at 3.6 s. If the third looked the same, the leader could count from a later time. */
static void open_renewals_differ_while_the_clock_is_behind(void **state)
{
    STAGE("a");
    follows_release(S, 120);
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); stamp_is(121); write_answers_500(); }
    AT (3.6) { clock_ticks(); asks_write(ELECTION_RENEW, 10); write_answers_500(); }
    struct record applied = S->write.record;
    AT (4.2) { clock_ticks(); asks_write(ELECTION_RENEW, 10); assert_true(S->write.record.renew_us > applied.renew_us); }
    AT (4.3) { conflict(); reads(applied, 11); leads_until(13.6); }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_right_clock_is_written_as_it_is),
        cmocka_unit_test(each_renewal_adds_a_second_until_the_clock_has_caught_up),
        cmocka_unit_test(frequent_renewals_use_a_second_only_for_a_second),
        cmocka_unit_test(a_renewal_differs_from_an_unanswered_one),
        cmocka_unit_test(a_restart_changes_a_whole_second),
        cmocka_unit_test(a_restart_adds_no_second_if_the_acquire_time_shows_it),
        cmocka_unit_test(after_the_last_second_that_can_be_written_comes_the_clock),
        cmocka_unit_test(open_renewals_differ_while_the_clock_is_behind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
