/* What the results of `run --check` mean. A trace is a line of results, one each second:
 *
 *   + the check succeeds    - it fails, and no other candidate leads    o it fails, and another candidate leads
 *   S the worker starts     E it ends
 *
 * and a line of verdicts: H it hangs, R recovered, A alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "cli/daemon/health.h"

#define S INT64_C(1000000000)

static void expect(const char *events, const char *verdicts)
{
    struct health h = { .interval_ns = S, .alone_ns = 4 * S, .failures_max = 3 };
    char got[64] = "";

    assert_true(strlen(events) < sizeof got);
    for (int i = 0; events[i]; i++) {
        enum health_verdict verdict = HEALTH_SAME;
        if (events[i] == 'S')
            health_started(&h);
        else if (events[i] == 'E')
            health_ended(&h);
        else
            verdict = health_result(&h, (i + 1) * S, events[i] == '+', events[i] == 'o');
        got[i] = " HRA"[verdict];
    }
    assert_string_equal(got, verdicts);
}

static void failures_in_a_row_mean_that_the_worker_hangs(void **)
{
    expect("S--+--+---", /**/
           "         H");
}

static void without_a_worker_no_result_counts(void **)
{
    expect("---S--E---S--", /**/
           "             ");
}

static void the_candidate_waits_until_the_check_succeeds(void **)
{
    expect("S---Eoooooooooooo+--", /**/
           "   H             R  ");
}

static void it_campaigns_if_no_other_candidate_leads(void **)
{
    expect("S---E----", /* a check that needs a running worker */
           "   H   A ");
    expect("S---Eooo----", /**/
           "   H       A");
}

static void if_it_fails_everywhere_somebody_works_longer_each_time(void **)
{
    expect("S---E---S------E---S------------", /**/
           "   H   A      H   A            H");
    expect("S---E---S-+---E---S------", /* one success is enough */
           "   H   A     H   A      H");
}

static void the_next_worker_starts_with_no_failures(void **)
{
    expect("S--ES--+---", /**/
           "          H");
    expect("S---E+S---", /**/
           "   H R   H");
}

static void a_program_defers_to_others_until_its_check_has_passed(void **)
{
    struct health h = { .interval_ns = S, .alone_ns = 4 * S, .failures_max = 3 };
    health_started(&h);
    assert_int_equal(health_defer(&h, 1 * S, false), 5 * S);
    assert_int_equal(health_defer(&h, 6 * S, false), 5 * S);

    health_result(&h, 7 * S, false, true);
    assert_int_equal(health_defer(&h, 7 * S, true), INT64_MAX);
    assert_int_equal(health_defer(&h, 60 * S, false), 64 * S);

    health_result(&h, 61 * S, true, false);
    health_result(&h, 62 * S, false, true);
    assert_int_equal(health_defer(&h, 62 * S, true), 0);
}

static void each_worker_must_pass_a_check_of_its_own(void **)
{
    struct health h = { .interval_ns = S, .alone_ns = 4 * S, .failures_max = 1 };
    health_started(&h);
    health_result(&h, 1 * S, false, false);
    assert_int_equal(health_result(&h, 2 * S, true, true), HEALTH_RECOVERED);
    health_started(&h);
    assert_false(h.worker_passes);

    health_result(&h, 3 * S, true, false);
    assert_true(h.worker_passes);
    health_started(&h);
    assert_false(h.worker_passes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(failures_in_a_row_mean_that_the_worker_hangs),
        cmocka_unit_test(without_a_worker_no_result_counts),
        cmocka_unit_test(the_candidate_waits_until_the_check_succeeds),
        cmocka_unit_test(it_campaigns_if_no_other_candidate_leads),
        cmocka_unit_test(if_it_fails_everywhere_somebody_works_longer_each_time),
        cmocka_unit_test(the_next_worker_starts_with_no_failures),
        cmocka_unit_test(each_worker_must_pass_a_check_of_its_own),
        cmocka_unit_test(a_program_defers_to_others_until_its_check_has_passed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
