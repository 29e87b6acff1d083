/* When a trial may begin, and when it is overdue (src/service/features/rollout_rule.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "service/features/rollout_rule.h"

enum { NONCE = 1 };

static const struct pod_others ready = { .exist = true, .are_ready = true }, unready = { .exist = true },
                               restarted = { .exist = true, .are_ready = true, .restarts = 1 };
static const struct rollout_worker passing = { .runs = true, .passes = true };
static const struct rollout_lock held = { .record = { .kind = RECORD_HELD, .mark = { .present = true, .names_holder = true } } };

/* Its other containers are ready since second 1. */
static struct rollout candidate(void)
{
    struct rollout r = { .settings = { .revision = "new", .startup_ns = 300 * NS_PER_S, .healthy_after_ns = 5 * NS_PER_S },
                         .awaits_pod = true };
    rollout_see_others(&r, ready, NS_PER_S);
    return r;
}

static struct revisions note_of_renewal(const struct rollout *r, int64_t now_ns)
{
    struct revisions note = { .nonce = 0 };
    rollout_write(r, &held, NONCE, &(struct election_write){ .purpose = ELECTION_RENEW }, now_ns, &note);
    return note;
}

static void a_trial_waits_until_the_others_have_stayed_ready(void **)
{
    struct rollout r = candidate();
    assert_int_equal(rollout_obstacle(&r, &held, 6 * NS_PER_S - 1), ROLLOUT_POD_IS_UNFIT);
    assert_int_equal(rollout_obstacle(&r, &held, 6 * NS_PER_S), ROLLOUT_NO_OBSTACLE);

    rollout_see_others(&r, restarted, 10 * NS_PER_S);
    assert_int_equal(rollout_obstacle(&r, &held, 15 * NS_PER_S - 1), ROLLOUT_POD_IS_UNFIT);
    assert_int_equal(rollout_obstacle(&r, &held, 15 * NS_PER_S), ROLLOUT_NO_OBSTACLE);
}

/* An old Pod then requests the lock. */
static void a_trial_is_overdue_as_soon_as_another_container_fails(void **)
{
    const struct pod_others failures[] = { unready, restarted };
    for (size_t i = 0; i < sizeof failures / sizeof *failures; i++) {
        struct rollout r = candidate();
        rollout_begin_term(&r, 10 * NS_PER_S);
        rollout_see_others(&r, ready, 11 * NS_PER_S);
        assert_false(note_of_renewal(&r, 11 * NS_PER_S).is_overdue);

        rollout_see_others(&r, failures[i], 12 * NS_PER_S);
        assert_true(note_of_renewal(&r, 12 * NS_PER_S).is_overdue);

        rollout_begin_term(&r, 20 * NS_PER_S);
        assert_false(note_of_renewal(&r, 21 * NS_PER_S).is_overdue);
    }
}

/* Its term begins at second 100, and its deadline is second 460. It renews every 2 s. */
static struct rollout on_long_trial(struct pod_others others)
{
    struct rollout r = candidate();
    r.settings.healthy_after_ns = 60 * NS_PER_S;
    r.settings.renew_interval_ns = 2 * NS_PER_S;
    rollout_see_others(&r, others, 2 * NS_PER_S);
    rollout_begin_term(&r, 100 * NS_PER_S);
    return r;
}

static void a_hopeless_trial_is_overdue_after_a_renew_interval(void **)
{
    struct rollout r = on_long_trial(ready);
    assert_false(note_of_renewal(&r, 402 * NS_PER_S - 1).is_overdue);
    assert_true(note_of_renewal(&r, 402 * NS_PER_S).is_overdue);

    r.settings.healthy_after_ns = INT64_MAX;
    assert_false(note_of_renewal(&r, 101 * NS_PER_S).is_overdue);
}

static void the_first_renewal_after_the_deadline_can_bring_the_proof(void **)
{
    struct rollout r = on_long_trial(ready);
    rollout_see_worker(&r, passing, 402 * NS_PER_S - 1);
    assert_false(note_of_renewal(&r, 460 * NS_PER_S - 1).is_overdue);
    assert_true(note_of_renewal(&r, 460 * NS_PER_S).is_overdue);
    assert_int_equal(note_of_renewal(&r, 462 * NS_PER_S - 1).proven.count, 1);
}

static void a_late_failure_between_two_renewals_leaves_no_hope(void **)
{
    struct rollout r = on_long_trial(ready);
    rollout_see_worker(&r, passing, 390 * NS_PER_S);
    assert_false(note_of_renewal(&r, 410 * NS_PER_S).is_overdue);
    rollout_see_worker(&r, (struct rollout_worker){ .runs = true }, 410 * NS_PER_S);
    rollout_see_worker(&r, passing, 411 * NS_PER_S);
    assert_true(note_of_renewal(&r, 412 * NS_PER_S).is_overdue);
}

/* Its Pod has found the lock free. */
static void another_container_that_stays_unready_leaves_no_hope(void **)
{
    struct rollout r = on_long_trial(unready);
    rollout_see_worker(&r, passing, 101 * NS_PER_S);
    assert_false(note_of_renewal(&r, 402 * NS_PER_S - 1).is_overdue);
    assert_true(note_of_renewal(&r, 402 * NS_PER_S).is_overdue);
}

static void a_candidate_whose_check_fails_requests_no_trial(void **)
{
    struct rollout r = candidate();
    rollout_see_worker(&r, (struct rollout_worker){ .is_held_back = true }, NS_PER_S);
    assert_int_equal(rollout_obstacle(&r, &held, 6 * NS_PER_S), ROLLOUT_IS_HELD_BACK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_trial_waits_until_the_others_have_stayed_ready),
        cmocka_unit_test(a_trial_is_overdue_as_soon_as_another_container_fails),
        cmocka_unit_test(a_hopeless_trial_is_overdue_after_a_renew_interval),
        cmocka_unit_test(the_first_renewal_after_the_deadline_can_bring_the_proof),
        cmocka_unit_test(a_late_failure_between_two_renewals_leaves_no_hope),
        cmocka_unit_test(another_container_that_stays_unready_leaves_no_hope),
        cmocka_unit_test(a_candidate_whose_check_fails_requests_no_trial),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
