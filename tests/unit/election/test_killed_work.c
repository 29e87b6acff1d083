/* Traces of a leader whose work is killed in time whatever it does, as that of `leasehold run`: its terms last until only the stop timeout
 * is left. */
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

/* a leads as in LEADER(), and asks again 3.334 s after each renewal. */
#define LEADER_THAT_KILLS(identity)                                                                                                        \
    STAGE(identity);                                                                                                                       \
    S->e.settings.work_is_killed = true;                                                                                                   \
    AT (0) { begins(); watch_stands(); reads_absent(); }                                                                                   \
    AT (0.004) { acknowledged(10); starts_leading(10); }                                                                                   \
    leads_until(10.203) /* 14.203 - 4 */

/* The work is asked to stop at 1 s, and has ended at `end`. The next term begins with version 12. */
#define STOPS_AND_LEADS_AGAIN(end)                                                                                                         \
    AT (1) { resigns_for(0.001); stops(ELECTION_REASON_RESIGNED); }                                                                        \
    AT (end) { work_stops(); asks_write(ELECTION_RELEASE, 10); }                                                                           \
    AT ((end) + 0.002) { acknowledged(11); }                                                                                               \
    AT (20) { clock_ticks(); asks_write(ELECTION_ACQUIRE, 11); }                                                                           \
    AT (20.004) { acknowledged(12); starts_leading(12); }

static void work_that_stops_soon_keeps_its_time(void **state)
{
    LEADER_THAT_KILLS("a");
    STOPS_AND_LEADS_AGAIN(1.1);
    leads_until(30.203);
}

static void work_that_stops_slowly_keeps_its_time(void **state)
{
    LEADER_THAT_KILLS("a");
    STOPS_AND_LEADS_AGAIN(3);
    leads_until(30.203);
}

/* 3.333 s until the first renewal that fails, 2.222 s until it has failed, and the renew deadline. */
static void the_renew_deadline_counts_from_the_failure(void **)
{
    struct election_settings s = election_settings_default();
    s.lease_duration_ns = 60 * SECOND;
    election_settings_complete(&s);
    assert_seconds((double)election_settings_term_ns(&s) / 1e9, 10);
    s.work_is_killed = true;
    assert_seconds((double)election_settings_term_ns(&s) / 1e9, 15.556);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(work_that_stops_soon_keeps_its_time),
        cmocka_unit_test(work_that_stops_slowly_keeps_its_time),
        cmocka_unit_test(the_renew_deadline_counts_from_the_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
