/* How much time a new revision gets for its start, and what a broken one costs, in virtual time (stage.h). The manual has these figures. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "stage.h"

enum { S = 1000, WATCHED_MS = 180 * S };

#define PROBE "{\"exec\":{\"command\":[\"p\"]}"
#define READINESS "--readiness-probe " PROBE ",\"periodSeconds\":1}"
#define LONG_TRIAL " --healthy-after 1m"
#define FAST_FAILOVER " --lease-duration 5s --outlive 1m --outlive-key-file /unused/here"

static struct stage stage;
static struct copy *const old = &stage.copies[0], *const next = &stage.copies[1];

static void start(struct copy *copy, const char *revision, const char *options)
{
    char words[COMMAND_LINE_MAX];
    snprintf(words, sizeof words, "g --revision %s %s", revision, options);
    copy_start(&stage, copy, revision, words);
}

/* Returns for how many milliseconds the new worker has run until it was stopped, or 0 if it has proven its revision and still runs. */
static int failed_trial_ms(const char *options, struct program program)
{
    stage = (struct stage){ .about = options };
    stage_open(&stage);
    stage_create_lease(&stage, "g");
    start(old, "old", options);
    stage_run(&stage, WATCHED_MS);
    assert_true(old->elector.rollout.is_proven);

    next->program = program;
    start(next, "new", options);
    int worked_ms = 0;
    for (int ms = 0; ms < WATCHED_MS; ms += STAGE_STEP_MS) {
        stage_run(&stage, STAGE_STEP_MS);
        worked_ms += fake_keeper_works(&next->keeper) ? STAGE_STEP_MS : 0;
    }

    bool is_proven = next->elector.rollout.is_proven;
    assert_int_equal(next->keeper.starts, 1);
    assert_true(fake_keeper_works(is_proven ? &next->keeper : &old->keeper));
    stage_close(&stage);
    return is_proven ? 0 : worked_ms;
}

static void expect_cost(const char *options, int seconds)
{
    assert_in_range(failed_trial_ms(options, (struct program){ .is_never_ready = true }), seconds * S - S / 2, seconds * S + S / 2);
}

static void a_longer_trial_of_a_broken_version_costs_no_more(void **state)
{
    (void)state;
    expect_cost(READINESS LONG_TRIAL, 38);
    expect_cost(READINESS, 38);
}

static void the_default_probe_allows_more_time(void **state)
{
    (void)state;
    expect_cost("--readiness-probe " PROBE "}", 42);
}

static void a_short_startup_probe_cuts_the_cost(void **state)
{
    (void)state;
    expect_cost(READINESS LONG_TRIAL " --startup-probe " PROBE ",\"periodSeconds\":1,\"failureThreshold\":4}", 4);
}

static void a_slow_start_passes_a_long_trial(void **state)
{
    (void)state;
    assert_int_equal(failed_trial_ms(READINESS LONG_TRIAL, (struct program){ .ready_ms = 35 * S }), 0);
}

static void fast_failover_leaves_time_for_a_start(void **state)
{
    (void)state;
    assert_int_equal(failed_trial_ms(READINESS FAST_FAILOVER, (struct program){ .ready_ms = 30 * S }), 0);
    expect_cost(READINESS FAST_FAILOVER, 33);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_longer_trial_of_a_broken_version_costs_no_more),
        cmocka_unit_test(the_default_probe_allows_more_time),
        cmocka_unit_test(a_short_startup_probe_cuts_the_cost),
        cmocka_unit_test(a_slow_start_passes_a_long_trial),
        cmocka_unit_test(fast_failover_leaves_time_for_a_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
