/* A short lease on a slow server (src/election/slow.c). */
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

static const struct record released = { .kind = RECORD_EMPTIED, .mark = { .present = true, .released = true } };

static struct election_settings short_lease(int64_t outlive_s)
{
    struct election_settings s = election_settings_default();
    s.lease_duration_ns = 5 * SECOND;
    s.renew_deadline_ns = 3 * SECOND;
    s.retry_period_ns = SECOND;
    s.outlive_ns = outlive_s * SECOND;
    election_settings_complete(&s);
    return s;
}

#define SHORT(outlive_s) STAGE("a"); S->e.settings = short_lease(outlive_s)
#define writes_lease(seconds) assert_int_equal(S->write.record.duration_ms, (seconds) * INT64_C(1000))

static void a_term_begins_with_a_longer_lease_which_ends_when_the_server_is_quick(void **state)
{
    SHORT(60);
    AT (0) { begins(); watch_stands(); }
    AT (2.5) { reads(released, 10); writes_lease(15); }
    AT (5) { acknowledged(11); starts_leading(11); warns(ELECTION_WARNING_LENGTHENED); }
    AT (5) { acknowledged(12); }

    for (int second = 6; second <= 20; second++) {
        int64_t kill_ns = S->e.term.kill_at.boot_ns;
        AT (second) { clock_ticks(); writes_lease(second < 15 ? 15 : 5); acknowledged(10 + (uint64_t)second); still_leads(); }
        assert_true(S->e.term.kill_at.boot_ns >= kill_ns);
    }
    leads_until(23);
}

static void no_term_counts_from_a_write_with_the_short_lease(void **state)
{
    SHORT(60);
    AT (0) { begins(); watch_stands(); reads(released, 10); writes_lease(5); }
    AT (1.4) { write_times_out(); asks_read(); }
    AT (3.9) { reads_own(11); starts_nothing(); asks_write(ELECTION_ACQUIRE, 11); writes_lease(15); }
    AT (6.4) { acknowledged(12); starts_leading(12); }
}

static void the_lease_becomes_short_again_beside_another_elector(void **state)
{
    SHORT(60);
    struct record other = stage_held("other", 5, 1);
    AT (0) { begins(); watch_stands(); }
    AT (2.5) { reads(released, 10); writes_lease(15); }
    AT (3) { conflict(); asks_read(); }
    AT (5.5) { reads(other, 11); assert_true(S->u.gave_up_heirs); }
    AT (25) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); writes_lease(5); }
}

/* A quick read says nothing about the next write. */
static void the_lease_stays_long_if_only_writes_are_slow(void **state)
{
    SHORT(60);
    AT (0) { begins(); watch_stands(); reads(released, 10); writes_lease(5); }
    AT (1.4) { write_times_out(); asks_read(); }
    AT (1.41) { reads_own(11); starts_nothing(); asks_write(ELECTION_ACQUIRE, 11); writes_lease(15); }
    AT (4.41) { acknowledged(12); starts_leading(12); warns(ELECTION_WARNING_LENGTHENED); }
}

static void it_warns_if_writes_are_too_slow_for_the_longer_lease(void **state)
{
    SHORT(60);
    AT (0) { begins(); watch_stands(); reads(released, 10); }
    AT (1.4) { write_times_out(); asks_read(); }
    AT (1.41) { reads_own(11); warns(ELECTION_WARNING_NONE); }
    AT (9) { acknowledged(12); starts_nothing(); warns(ELECTION_WARNING_TOO_SLOW); }
}

static void a_write_that_was_refused_long_ago_does_not_lengthen_the_lease(void **state)
{
    SHORT(60);
    struct record b = stage_marked("b", 5, 0), released_by_b = stage_emptied(&b, true);
    AT (0) { begins(); watch_stands(); reads(released, 10); write_refused(); watch_tells(b, 11); }
    AT (2) { clock_ticks(); asks_read(); reads(b, 11); }
    AT (3) { watch_tells(released_by_b, 12); asks_write(ELECTION_ACQUIRE, 12); writes_lease(5); }
}

static void the_last_leader_keeps_the_short_lease_after_an_outage(void **state)
{
    SHORT(60);
    AT (0) { begins(); watch_stands(); reads(released, 10); acknowledged(11); starts_leading(11); }
    struct record ours = S->write.record;
    AT (3) { clock_ticks(); write_unreachable(); work_stops(); asks_read(); }
    AT (4) { read_times_out(); asks_read(); }
    AT (4.01) { reads(ours, 11); asks_write(ELECTION_ACQUIRE, 11); writes_lease(5); }
}

static void a_standby_keeps_its_settings_while_the_lock_is_held(void **state)
{
    struct record held = stage_marked("b", 5, 0);
    SHORT(60);
    AT (0) { begins(); watch_stands(); }
    AT (2.5) { reads(held, 10); }
    assert_int_equal(election_settings(&S->e)->renew_deadline_ns, 3 * SECOND);
}

static void a_paused_term_resumes_with_the_longer_lease(void **state)
{
    SHORT(60);
    AT (0) { begins(); watch_stands(); reads(released, 10); acknowledged(11); starts_leading(11); }
    struct record ours = S->write.record;
    AT (3) { clock_ticks(); write_unreachable(); work_pauses(); asks_read(); }
    AT (5.5) { reads(ours, 11); resumes_nothing(); writes_lease(15); }
    AT (8) { acknowledged(12); resumes(); }
}

/* The renewal for the stop has the short lease. Once it is applied, the others wait only for that. */
static void a_paused_term_does_not_resume_while_a_short_write_is_open(void **state)
{
    SHORT(60);
    AT (0) { begins(); watch_stands(); }
    AT (2.5) { reads(released, 10); writes_lease(15); }
    struct record first = S->write.record;
    AT (5) { acknowledged(11); starts_leading(11); }
    AT (12) { write_times_out(); asks_read(); }
    AT (13) { reads(first, 11); writes_lease(15); }
    struct record second = S->write.record;
    AT (15.5) { write_times_out(); stops(ELECTION_REASON_RENEW_DEADLINE); asks_read(); }
    AT (15.6) { reads(second, 12); writes_lease(5); work_pauses(); asks_read(); }
    AT (16) { read_times_out(); }
    AT (16.3) { clock_ticks(); reads(second, 12); resumes_nothing(); }
    AT (16.4) { acknowledged(13); resumes(); leads_until(18.6); }
}

static void without_heirs_or_with_a_brief_long_lease_it_only_warns(void **state)
{
    for (int outlive_s = 0; outlive_s <= 15; outlive_s += 15) {
        SHORT(outlive_s);
        AT (0) { begins(); watch_stands(); }
        AT (2.5) { reads(released, 10); writes_lease(5); }
        AT (5) { acknowledged(11); starts_nothing(); warns(ELECTION_WARNING_NONE); writes_lease(5); }
        AT (7.5) { acknowledged(12); starts_nothing(); warns(ELECTION_WARNING_TOO_SLOW); }
    }
}

static void it_warns_if_only_the_watch_is_answered(void **state)
{
    SHORT(0);
    AT (0) { begins(); }
    AT (3.75) { read_times_out(); warns(ELECTION_WARNING_NONE); watch_stands(); }
    AT (7.5) { read_times_out(); warns(ELECTION_WARNING_TOO_SLOW); }
}

/* Without an author, the record may be a backup that was restored after the term of another candidate. */
static void a_write_with_the_short_lease_is_trusted_only_for_that_lease(void **state)
{
    for (int read_s = 3; read_s <= 5; read_s += 2) {
        SHORT(60);
        S->author = BY_NOBODY;
        AT (0) { begins(); watch_stands(); reads(released, 10); writes_lease(5); }
        AT (1.4) { write_times_out(); asks_read(); }
        AT (read_s) { reads_own(11); starts_nothing(); }
        if (read_s < 5)
            asks_write(ELECTION_ACQUIRE, 11);
        else
            asks_nothing();
    }
}

/* The short lease allows answers of 1.28 s. Without a margin, the next slower one would end the term. */
static void the_lease_stays_long_while_answers_are_barely_quick_enough(void **state)
{
    SHORT(60);
    AT (0) { begins(); watch_stands(); }
    AT (2.5) { reads(released, 10); }
    AT (5) { acknowledged(11); starts_leading(11); }
    AT (5.9) { acknowledged(12); }

    for (int second = 6; second <= 30; second++) {
        AT (second) { clock_ticks(); asks_write(ELECTION_RENEW, 6 + (uint64_t)second); writes_lease(15); }
        AT (second + 0.9) { acknowledged(7 + (uint64_t)second); still_leads(); }
    }
}

// clang-format on

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_term_begins_with_a_longer_lease_which_ends_when_the_server_is_quick),
        cmocka_unit_test(no_term_counts_from_a_write_with_the_short_lease),
        cmocka_unit_test(the_lease_becomes_short_again_beside_another_elector),
        cmocka_unit_test(the_lease_stays_long_if_only_writes_are_slow),
        cmocka_unit_test(it_warns_if_writes_are_too_slow_for_the_longer_lease),
        cmocka_unit_test(a_write_that_was_refused_long_ago_does_not_lengthen_the_lease),
        cmocka_unit_test(the_last_leader_keeps_the_short_lease_after_an_outage),
        cmocka_unit_test(a_standby_keeps_its_settings_while_the_lock_is_held),
        cmocka_unit_test(a_paused_term_resumes_with_the_longer_lease),
        cmocka_unit_test(a_paused_term_does_not_resume_while_a_short_write_is_open),
        cmocka_unit_test(without_heirs_or_with_a_brief_long_lease_it_only_warns),
        cmocka_unit_test(it_warns_if_only_the_watch_is_answered),
        cmocka_unit_test(a_write_with_the_short_lease_is_trusted_only_for_that_lease),
        cmocka_unit_test(the_lease_stays_long_while_answers_are_barely_quick_enough),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
