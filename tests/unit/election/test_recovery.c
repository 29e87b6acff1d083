/* Only an answer shows that the server is back. So every failed request is followed by another one, also if the candidate has to wait and
 * its watch never falls silent. */
#include "fixture.h"

#define counts_failures(count) assert_int_equal(election_failures(&S->e), count)
#define write_answers_429(seconds)                                                                                                         \
    stage_step(S, &(struct election_event){                                                                                                \
                      .kind = ELECTION_WRITE_REFUSED, .failure = ELECTION_FAILURE_REFUSED, .retry_after_ns = (seconds) * SECOND })

/* A line of a trace is a sentence. */
// clang-format off

/* a has a watch, finds no lock at 0, and sends a write. The retry period is exactly two seconds. */
#define CONTENDER()                                                                                                                        \
    STAGE("a");                                                                                                                            \
    S->e.settings.jitter_percent = 100;                                                                                                    \
    AT (0) { begins(); watch_stands(); reads_absent(); asks_create(); }

/* b renews every second for a minute, and a sends nothing. */
static void follows_in_silence(struct stage *S, int from_s)
{
    for (int s = from_s; s < from_s + 60; s++) {
        struct record b = stage_marked("b", 15, s);
        AT (s) { watch_tells(b, 100 + (uint64_t)s); asks_nothing(); wakes_at(s + 15); counts_failures(0); }
    }
}

static void a_healthy_standby_sends_nothing(void **state)
{
    STAGE("a");
    struct record b = stage_marked("b", 15, 0);
    AT (0) { begins(); watch_stands(); reads(b, 10); asks_nothing(); }
    follows_in_silence(S, 1);
}

static void a_standby_reads_once_after_a_refused_write(void **state)
{
    CONTENDER();
    struct record b = stage_marked("b", 15, 0);
    AT (0.1) { write_refused(); counts_failures(1); }
    AT (0.2) { watch_tells(b, 10); asks_nothing(); wakes_at(2.1); }
    AT (2.1) { clock_ticks(); asks_read(); reads(b, 10); counts_failures(0); }
    follows_in_silence(S, 3);
}

static void also_after_a_write_that_it_has_given_up(void **state)
{
    CONTENDER();
    struct record b = stage_marked("b", 15, 0);
    AT (0.1) { watch_tells(b, 10); }
    AT (0.2) { stage_step(S, &(struct election_event){ .kind = ELECTION_WRITE_UNKNOWN, .given_up = true }); counts_failures(1); }
    AT (0.2) { asks_nothing(); wakes_at(2.2); }
    AT (2.2) { clock_ticks(); asks_read(); reads(b, 10); counts_failures(0); }
    follows_in_silence(S, 3);
}

static void also_while_it_is_held_back(void **state)
{
    CONTENDER();
    AT (0.1) { write_refused(); holds_back(); wakes_at(2.1); }
    AT (2.1) { clock_ticks(); asks_read(); reads_absent(); counts_failures(0); }
    assert_true(election_deadline(&S->e) == LEASEHOLD_NEVER);
}

static void the_read_obeys_retry_after_also_if_the_candidate_resigns(void **state)
{
    CONTENDER();
    struct record b = stage_marked("b", 15, 0);
    AT (0.1) { write_answers_429(3); watch_tells(b, 10); wakes_at(3.1); }
    AT (0.2) { holds_back(); wakes_at(3.1); }
    AT (3.1) { clock_ticks(); asks_read(); }
}

static void a_candidate_that_repeats_its_write_needs_no_read(void **state)
{
    CONTENDER();
    for (int s = 2; s < 60; s += 2) {
        AT (s - 2) { write_refused(); asks_nothing(); wakes_at(s); }
        AT (s) { clock_ticks(); asks_no_read(); asks_create(); }
    }

    struct record b = stage_marked("b", 15, 58);
    AT (58.1) { watch_tells(b, 10); asks_nothing(); } /* the answer to the write is still to come */
}

static void an_observer_repeats_a_failed_read(void **state)
{
    STAGE("a");
    struct record b = stage_marked("b", 15, 0), renewed = stage_marked("b", 15, 1);
    stage_open(S, "a", ELECTION_ROLE_OBSERVER);
    AT (0) { begins(); watch_stands(); reads(b, 10); }
    AT (1) { watch_tells_gone(); asks_read(); read_unreachable(); watch_tells(renewed, 11); wakes_at(1.1); }
    AT (1.1) { clock_ticks(); asks_read(); reads(renewed, 11); counts_failures(0); }
    follows_in_silence(S, 2);
}

static void a_former_leader_reads_when_its_work_has_ended(void **state)
{
    LEADER("a");
    struct record b = stage_marked("b", 15, 15);
    AT (3.334) { clock_ticks(); asks_write(ELECTION_RENEW, 10); write_refused(); }
    AT (10) { clock_ticks(); stops(ELECTION_REASON_RENEW_DEADLINE); write_refused(); }
    AT (15) { watch_tells(b, 11); work_stops(); asks_read(); reads(b, 11); counts_failures(0); }
    follows_in_silence(S, 16);
}

/* ---- a server that answers reads, but fails all writes ---- */

/* The write under way fails at once, and reads show `r`. Returns the seconds until the next write. */
static double pause_after_error(struct stage *S, const struct record *r, uint64_t rv)
{
    double failed_s = S->now_s;
    write_answers_500();
    AT ((double)(election_deadline(&S->e) - SECOND) / 1e9) { clock_ticks(); asks_read(); reads(*r, rv); }
    assert_int_not_equal(S->u.write.kind, ELECTION_WRITE_NONE);
    return S->now_s - failed_s;
}

static const struct record absent = { .kind = RECORD_ABSENT };

static void pauses_grow_although_reads_are_answered(void **state)
{
    static const double pauses_s[] = { 0.1, 0.2, 0.4, 0.8, 1, 1, 1, 1 };
    CONTENDER();
    for (size_t i = 0; i < sizeof pauses_s / sizeof pauses_s[0]; i++)
        assert_seconds(pause_after_error(S, &absent, 0), pauses_s[i]);
}

static void a_new_record_shows_that_writes_work_again(void **state)
{
    CONTENDER();
    struct record b = stage_marked("b", 15, 10), released = stage_emptied(&b, true);
    while (S->now_s < 5)
        pause_after_error(S, &absent, 0);

    AT (10) { conflict(); asks_read(); reads(b, 10); }
    AT (11) { watch_tells(released, 11); clock_ticks(); }
    AT (13) { clock_ticks(); assert_true(election_is_writing(&S->e)); }
    assert_seconds(pause_after_error(S, &released, 11), 0.1);
}

/* The next leader waits for it. */
static void a_release_is_repeated_soon(void **state)
{
    LEADER("a");
    struct record ours = S->e.observed.record;
    AT (1) { resigns(); work_stops(); asks_write(ELECTION_RELEASE, 10); }
    while (S->now_s < 5)
        assert_true(pause_after_error(S, &ours, 10) < 0.251);
}

// clang-format on

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_standby_sends_nothing),
        cmocka_unit_test(a_standby_reads_once_after_a_refused_write),
        cmocka_unit_test(also_after_a_write_that_it_has_given_up),
        cmocka_unit_test(also_while_it_is_held_back),
        cmocka_unit_test(the_read_obeys_retry_after_also_if_the_candidate_resigns),
        cmocka_unit_test(a_candidate_that_repeats_its_write_needs_no_read),
        cmocka_unit_test(an_observer_repeats_a_failed_read),
        cmocka_unit_test(a_former_leader_reads_when_its_work_has_ended),
        cmocka_unit_test(pauses_grow_although_reads_are_answered),
        cmocka_unit_test(a_new_record_shows_that_writes_work_again),
        cmocka_unit_test(a_release_is_repeated_soon),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
