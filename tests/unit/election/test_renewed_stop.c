/* Traces of a leader that has missed its renew deadline, and renews while its work stops (rule "renewed stop"). */
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

enum { HEIR = 0xb0b };

#define extends_stop_to(seconds) do { assert_true(S->u.extended); grace_until(seconds); does_not_lead(); } while (0)
#define extends_nothing() assert_false(S->u.extended)
#define writes_nothing() assert_int_equal(S->u.write.kind, ELECTION_WRITE_NONE)
#define hears(sent_s) stage_step(S, &(struct election_event){ .kind = ELECTION_PROMISED, .nonce = HEIR, .sent = stage_time(S, sent_s) })

/* a wakes at its renew deadline, and has sent a renewal. */
#define STOPPING()                                                                                                                         \
    LEADER("a");                                                                                                                           \
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); grace_until(14.203); asks_write(ELECTION_RENEW, 10); }

/* a has renewed at 3.334 with an heir, whose promise lets it lead until 18. */
#define LEADER_BY_PROMISE()                                                                                                                \
    STAGE("a");                                                                                                                            \
    struct record released = { .kind = RECORD_EMPTIED, .mark = { .present = true, .released = true } };                                    \
    S->e.settings.outlive_ns = 60 * SECOND;                                                                                                \
    AT (0) { begins(); watch_stands(); reads(released, 10); acknowledged(11); }                                                            \
    AT (0) { stage_step(S, &(struct election_event){ .kind = ELECTION_HEIRS, .heirs = { HEIR } }); }                                       \
    AT (3.334) { clock_ticks(); acknowledged(12); }                                                                                        \
    AT (6.668) { clock_ticks(); asks_write(ELECTION_RENEW, 12); }                                                                          \
    AT (8) { hears(8); leads_until(18); }

static void a_renewal_moves_kill_at_but_the_term_stays_over(void **state)
{
    STOPPING();
    assert_int_equal(S->write.record.mark.token, 10);
    AT (11) { acknowledged(11); extends_stop_to(24.203); leads_until(10); starts_nothing(); resumes_nothing(); leader_is(""); }
    wakes_at(13.333);
    AT (13.334) { clock_ticks(); asks_write(ELECTION_RENEW, 11); acknowledged(12); extends_stop_to(27.537); }
    AT (16) { work_stops(); asks_read(); reads_own(12); asks_write(ELECTION_ACQUIRE, 12); acknowledged(13); starts_leading(13); }
    assert_int_equal(S->u.term, 2);
}

/* A renew interval just below the renew deadline leaves each request only milliseconds. */
static void requests_that_time_out_at_once_are_followed_by_a_pause(void **state)
{
    STOPPING();
    AT (10.01) { write_times_out(); asks_nothing(); }
    wakes_at(10.1);
    AT (10.1) { clock_ticks(); asks_read(); read_times_out(); wakes_at(10.3); }
    AT (10.3) { clock_ticks(); asks_read(); read_times_out(); wakes_at(10.55); }
    AT (10.55) { clock_ticks(); asks_read(); }
    AT (12) { read_times_out(); asks_read(); }
}

static void a_write_that_lands_late_counts_from_its_send(void **state)
{
    LEADER("a");
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (9) { write_times_out(); asks_read(); }
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); grace_until(14.203); }
    AT (11) { reads_own(11); extends_stop_to(17.537); asks_write(ELECTION_RENEW, 11); }
}

static void an_answer_at_kill_at_is_too_late(void **state)
{
    STOPPING();
    AT (14.203) { acknowledged(11); extends_nothing(); grace_until(14.203); writes_nothing(); }
    AT (20) { clock_ticks(); writes_nothing(); }
}

static void either_clock_ends_the_renewals(void **state)
{
    STOPPING();
    S->raw_rate = 1.5;
    AT (11) { acknowledged(11); extends_nothing(); }
}

static void hung_work_is_renewed_for_25_seconds(void **state)
{
    STOPPING();
    uint64_t version = 11;
    AT (10) { acknowledged(version); }
    for (int at_s = 14; at_s <= 34; at_s += 4, version++)
        AT (at_s) { clock_ticks(); asks_write(ELECTION_RENEW, version); acknowledged(version + 1); extends_stop_to(at_s + 14.203); }
    AT (34.999) { stage_event(S, ELECTION_RENEW_NOW); asks_write(ELECTION_RENEW, version); }
    AT (35) { acknowledged(version + 1); extends_nothing(); }
    AT (40) { clock_ticks(); writes_nothing(); grace_until(48.203); }
}

static void another_holder_kills_the_work_at_once(void **state)
{
    struct record other = stage_marked("b", 15, 12);
    STOPPING();
    AT (10) { acknowledged(11); }
    AT (12) { watch_tells(other, 12); stops(ELECTION_REASON_LOST); no_grace(); }
    AT (14) { clock_ticks(); writes_nothing(); }
}

static void a_deleted_lock_is_not_restored(void **state)
{
    STOPPING();
    AT (10) { acknowledged(11); }
    AT (12) { watch_tells_gone(); reads_absent(); stops(ELECTION_REASON_LOST); no_grace(); writes_nothing(); }
}

/* It names us, but another candidate may have led before the operator wrote it. */
static void a_restored_record_ends_the_renewals(void **state)
{
    STOPPING();
    AT (10) { acknowledged(11); }
    AT (12) { operator_writes(S->write.record, 15); }
    AT (14) { clock_ticks(); writes_nothing(); grace_until(24.203); }
}

static void a_handover_goes_on_and_releases_the_lock(void **state)
{
    LEADER("a");
    AT (1) { resigns(); stops(ELECTION_REASON_RESIGNED); }
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); acknowledged(11); extends_stop_to(24.203); }
    AT (12) { work_stops(); asks_write(ELECTION_RELEASE, 11); }
}

static void work_that_was_frozen_gets_no_time(void **state)
{
    STOPPING();
    AT (10.1) { work_pauses(); closes(); no_grace(); }
    AT (10.2) { acknowledged(11); extends_nothing(); }
}

static void it_retries_until_kill_at(void **state)
{
    STOPPING();
    AT (10) { write_refused(); wakes_at(11.051); }
    AT (14) { clock_ticks(); write_refused(); wakes_at(14.051); }
}

static void a_request_may_hang_no_longer_than_one_of_a_standby(void **state)
{
    STOPPING();
    assert_seconds((double)S->write.limit_ns / 1e9, 3.152);
    AT (10) { acknowledged(11); }
    AT (13.334) { clock_ticks(); }
    assert_seconds((double)S->write.limit_ns / 1e9, 4.444);
}

static void a_late_answer_takes_nothing_from_a_promise(void **state)
{
    LEADER_BY_PROMISE();
    AT (18) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); grace_until(22.203); }
    AT (19) { acknowledged(13); extends_nothing(); grace_until(22.203); }
}

static void a_stop_names_no_heirs_once_no_write_is_open(void **state)
{
    LEADER_BY_PROMISE();
    struct record known = S->e.observed.record;
    AT (18) { write_times_out(); stops(ELECTION_REASON_RENEW_DEADLINE); reads(known, 12); asks_write(ELECTION_RENEW, 12); }
    assert_int_equal(S->write.record.mark.heir[0], HEIR);
    AT (19) { acknowledged(13); extends_stop_to(32.203); hears(19); extends_nothing(); }
    AT (22) { clock_ticks(); asks_write(ELECTION_RENEW, 13); }
    assert_int_equal(S->write.record.mark.heir[0], 0);
    assert_int_equal(S->write.record.duration_ms, 15000);
}

// clang-format on

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_renewal_moves_kill_at_but_the_term_stays_over),
        cmocka_unit_test(requests_that_time_out_at_once_are_followed_by_a_pause),
        cmocka_unit_test(a_write_that_lands_late_counts_from_its_send),
        cmocka_unit_test(an_answer_at_kill_at_is_too_late),
        cmocka_unit_test(either_clock_ends_the_renewals),
        cmocka_unit_test(hung_work_is_renewed_for_25_seconds),
        cmocka_unit_test(another_holder_kills_the_work_at_once),
        cmocka_unit_test(a_deleted_lock_is_not_restored),
        cmocka_unit_test(a_restored_record_ends_the_renewals),
        cmocka_unit_test(a_handover_goes_on_and_releases_the_lock),
        cmocka_unit_test(work_that_was_frozen_gets_no_time),
        cmocka_unit_test(it_retries_until_kill_at),
        cmocka_unit_test(a_request_may_hang_no_longer_than_one_of_a_standby),
        cmocka_unit_test(a_late_answer_takes_nothing_from_a_promise),
        cmocka_unit_test(a_stop_names_no_heirs_once_no_write_is_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
