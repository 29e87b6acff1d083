/* When work counts as late. Times are milliseconds since the last renewal of a lease of 15 s, unless a test renews it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/time.h"
#include "service/features/late_work_rule.h"

enum { STOP_MS = 10000, KILL_MS = 14200, END_MS = 600000, NEVER = -1 };

static struct election_settings settings;
static struct late_work work;
static struct late_work_usage usage;
static bool has_thread;

static int forget(void **)
{
    settings = (struct election_settings){ .stop_timeout_ns = 4 * NS_PER_S, .kill_margin_ns = 500 * NS_PER_MS };
    work = (struct late_work){ .term = 0 };
    usage = (struct late_work_usage){ .delayed_ns = NS_PER_S, .cpu_ns = NS_PER_S };
    has_thread = true;
    return 0;
}

static void update(int ms, struct election_update u, int kill_ms)
{
    u.term = u.term ? u.term : 1;
    u.kill_at.boot_ns = kill_ms * NS_PER_MS;
    late_work_update(&work, &settings, &u, ms * NS_PER_MS, usage);
}

static void asks(int ms, int kill_ms)
{
    update(ms, (struct election_update){ .stop_work = true }, kill_ms);
}

static void loses(int ms)
{
    update(ms, (struct election_update){ .stop_work = true, .must_kill = true }, ms);
}

/* The process runs in this time only. Returns when its work is found late, or NEVER. */
static int64_t runs(int from_ms, int until_ms)
{
    int64_t now_ns;
    while ((now_ns = time_max(late_work_deadline(&work), from_ms * NS_PER_MS)) <= until_ms * NS_PER_MS)
        if (late_work_check(&work, now_ns, usage, has_thread))
            return now_ns / NS_PER_MS;
    return NEVER;
}

static void work_is_late_between_the_kill_time_and_the_expiry(void **)
{
    asks(STOP_MS, KILL_MS);
    assert_int_equal(runs(STOP_MS, END_MS), KILL_MS + 250);
}

static void work_that_is_not_asked_to_stop_is_never_checked(void **)
{
    update(0, (struct election_update){ .started_leading = true }, KILL_MS);
    update(3000, (struct election_update){ .extended = true }, 3000 + KILL_MS);
    assert_true(late_work_deadline(&work) == LEASEHOLD_NEVER);
}

static void work_that_has_ended_or_paused_is_not_late(void **)
{
    const struct election_update ends[] = {
        { .stopped_leading = true }, { .paused = true }, { .resumed = true }, { .stop_work = true, .stopped_leading = true }
    };
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        asks(STOP_MS, KILL_MS);
        assert_int_equal(runs(STOP_MS, KILL_MS), NEVER);
        update(KILL_MS, ends[i], KILL_MS);
        assert_int_equal(runs(KILL_MS, END_MS), NEVER);
    }
}

static void each_renewal_of_a_handover_moves_the_limit(void **)
{
    asks(0, KILL_MS);
    for (int ms = 3000; ms <= 60000; ms += 3000) {
        assert_int_equal(runs(ms - 3000, ms), NEVER);
        update(ms, (struct election_update){ .extended = true }, ms + KILL_MS);
    }
    assert_int_equal(runs(60000, END_MS), 60000 + KILL_MS + 250);
}

static void an_outage_adds_no_time_to_a_handover(void **)
{
    asks(0, KILL_MS);
    assert_int_equal(runs(0, STOP_MS), NEVER);
    asks(STOP_MS, KILL_MS);
    assert_int_equal(runs(STOP_MS, END_MS), KILL_MS + 250);
}

static void after_a_loss_the_work_has_its_time_to_stop(void **)
{
    loses(1000);
    assert_int_equal(runs(1000, END_MS), 5250);
}

static void only_a_chosen_stop_timeout_lengthens_that_time(void **)
{
    settings.stop_timeout_ns = 25 * NS_PER_S;
    loses(1000);
    assert_int_equal(runs(1000, END_MS), 5250);

    work = (struct late_work){ .chosen_ns = 25 * NS_PER_S };
    loses(1000);
    assert_int_equal(runs(1000, END_MS), 26250);
}

static void a_loss_does_not_renew_that_time(void **)
{
    asks(0, KILL_MS);
    assert_int_equal(runs(0, 6000), NEVER);
    loses(6000);
    assert_int_equal(runs(6000, END_MS), 6250);
}

static void after_a_breakpoint_the_work_has_its_time_to_stop(void **)
{
    asks(0, KILL_MS); /* a handover, which uses up the first time */
    assert_int_equal(runs(0, 6000), NEVER);
    asks(60000, KILL_MS);
    assert_int_equal(runs(60000, END_MS), 64250);
}

static void single_steps_of_a_debugger_use_up_no_time(void **)
{
    asks(20000, KILL_MS);
    for (int ms = 20000; ms < 100000; ms += 500)
        assert_int_equal(runs(ms, ms + 10), NEVER);
    assert_int_equal(runs(100000, END_MS), 104250);
}

static void a_delayed_check_counts_up_to_the_limit(void **)
{
    const int frozen_ms = LATE_WORK_FROZEN_NS / NS_PER_MS;
    loses(0);
    assert_int_equal(runs(frozen_ms, END_MS), 4250);

    forget(NULL);
    loses(0);
    assert_int_equal(runs(frozen_ms + 1, END_MS), frozen_ms + 1 + 4250);
}

/* Each check waits for `delay_ms`, while other threads use a fiftieth of a processor. Returns when the work is found late, or NEVER. */
static int64_t runs_throttled(int delay_ms)
{
    for (int64_t now_ns; (now_ns = late_work_deadline(&work) + delay_ms * NS_PER_MS) < END_MS * NS_PER_MS;) {
        usage.delayed_ns += usage.delayed_ns >= 0 ? delay_ms * NS_PER_MS : 0;
        usage.cpu_ns += delay_ms * NS_PER_MS / 50;
        if (late_work_check(&work, now_ns, usage, has_thread))
            return now_ns / NS_PER_MS;
    }
    return NEVER;
}

static void the_time_under_a_cpu_limit_counts(void **state)
{
    const int delays_ms[] = { 201, 900, 3000 };
    for (size_t i = 0; i < sizeof delays_ms / sizeof *delays_ms; i++) {
        forget(state);
        loses(0);
        assert_in_range(runs_throttled(delays_ms[i]), 4250, 4250 + delays_ms[i] + 100);
    }
}

static void a_freeze_of_a_busy_and_throttled_process_does_not_count(void **)
{
    loses(0);
    usage.delayed_ns += 500 * NS_PER_MS;
    usage.cpu_ns += 2 * NS_PER_S;
    assert_int_equal(runs(60000, END_MS), 60000 - 500 + 4250);
}

static void without_the_kernels_delay_a_busy_process_counts_as_a_slow_loop(void **)
{
    usage.delayed_ns = -1;
    loses(0);
    assert_in_range(runs_throttled(900), 4250, 5250);

    const int freeze_ms = 60000, busy_ms = freeze_ms / LATE_WORK_BUSY_PART;
    for (int cpu_ms = busy_ms - 1; cpu_ms <= busy_ms; cpu_ms++) {
        work = (struct late_work){ .term = 0 };
        loses(0);
        usage.cpu_ns += cpu_ms * NS_PER_MS;
        assert_int_equal(runs(freeze_ms, END_MS), freeze_ms + 4250 - (cpu_ms == busy_ms ? LATE_WORK_TURN_NS / NS_PER_MS : 0));
    }
}

static void without_a_thread_a_long_turn_counts_up_to_the_limit(void **)
{
    const int turn_ms = LATE_WORK_TURN_NS / NS_PER_MS, gaps_ms[] = { turn_ms, turn_ms + 1, 60000 };
    has_thread = false;
    for (size_t i = 0; i < sizeof gaps_ms / sizeof *gaps_ms; i++) {
        work = (struct late_work){ .term = 0 };
        loses(0);
        assert_int_equal(runs(gaps_ms[i], END_MS), gaps_ms[i] - turn_ms + 4250);
    }
}

static void each_term_has_its_own_time(void **)
{
    asks(0, KILL_MS);
    assert_int_equal(runs(0, 6000), NEVER);
    update(6000, (struct election_update){ .stopped_leading = true }, KILL_MS);
    update(9000, (struct election_update){ .stop_work = true, .must_kill = true, .term = 2 }, 9000);
    assert_int_equal(runs(9000, END_MS), 13250);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(work_is_late_between_the_kill_time_and_the_expiry, forget),
        cmocka_unit_test_setup(work_that_is_not_asked_to_stop_is_never_checked, forget),
        cmocka_unit_test_setup(work_that_has_ended_or_paused_is_not_late, forget),
        cmocka_unit_test_setup(each_renewal_of_a_handover_moves_the_limit, forget),
        cmocka_unit_test_setup(an_outage_adds_no_time_to_a_handover, forget),
        cmocka_unit_test_setup(after_a_loss_the_work_has_its_time_to_stop, forget),
        cmocka_unit_test_setup(only_a_chosen_stop_timeout_lengthens_that_time, forget),
        cmocka_unit_test_setup(a_loss_does_not_renew_that_time, forget),
        cmocka_unit_test_setup(after_a_breakpoint_the_work_has_its_time_to_stop, forget),
        cmocka_unit_test_setup(single_steps_of_a_debugger_use_up_no_time, forget),
        cmocka_unit_test_setup(a_delayed_check_counts_up_to_the_limit, forget),
        cmocka_unit_test_setup(the_time_under_a_cpu_limit_counts, forget),
        cmocka_unit_test_setup(a_freeze_of_a_busy_and_throttled_process_does_not_count, forget),
        cmocka_unit_test_setup(without_the_kernels_delay_a_busy_process_counts_as_a_slow_loop, forget),
        cmocka_unit_test_setup(without_a_thread_a_long_turn_counts_up_to_the_limit, forget),
        cmocka_unit_test_setup(each_term_has_its_own_time, forget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
