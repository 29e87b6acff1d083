/* How much time a new revision gets for its start, and what a broken one costs, in virtual time (stage.h). The manual has these figures. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "stage.h"

enum { S = 1000, CALM_MS = 180 * S, WATCHED_MS = 900 * S, AT_ONCE_MS = 5 * S };

#define PROBE "{\"exec\":{\"command\":[\"p\"]}"
#define READINESS "--readiness-probe " PROBE ",\"periodSeconds\":1}"
#define SHORT_WAIT " --trial-timeout 30s"
#define LONG_TRIAL " --healthy-after 1m"
#define FAST_FAILOVER " --lease-duration 5s --outlive 1m --outlive-key-file /unused/here"

static struct stage stage;
static struct copy *const old = &stage.copies[0], *const next = &stage.copies[1], *const third = &stage.copies[2];
static const struct program never_ready = { .is_never_ready = true };
static int prolonged_lines;

static void on_log(const char *line)
{
    prolonged_lines += strstr(line, "may be migrating: its trial lasts up to 10m5s") != NULL;
}

static void start(struct copy *copy, const char *revision, const char *options)
{
    char words[COMMAND_LINE_MAX];
    snprintf(words, sizeof words, "g --revision %s %s", revision, options);
    copy_start(&stage, copy, revision, words);
}

static bool works(const struct copy *copy)
{
    return fake_keeper_works(&copy->keeper);
}

static void prove_old(const char *options)
{
    stage = (struct stage){ .about = options, .on_log = on_log };
    prolonged_lines = 0;
    stage_open(&stage);
    stage_create_lease(&stage, "g");
    start(old, "old", options);
    stage_run(&stage, CALM_MS);
    assert_true(old->elector.rollout.is_proven);
}

/* Returns for how many milliseconds the new worker has run until it was stopped, or 0 if it has proven its revision and still runs. */
static int failed_trial_ms(const char *options, struct program program)
{
    prove_old(options);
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
    assert_in_range(failed_trial_ms(options, never_ready), seconds * S - S / 2, seconds * S + S / 2);
}

static void a_longer_trial_of_a_broken_version_costs_no_more(void **)
{
    expect_cost(READINESS LONG_TRIAL, 602);
    expect_cost(READINESS, 602);
}

static void the_trial_timeout_sets_the_wait(void **)
{
    expect_cost(READINESS " --trial-timeout 12m", 722);
    expect_cost(READINESS SHORT_WAIT, 38);
    expect_cost(READINESS " --trial-timeout 10s", 18);
}

static void the_default_probe_allows_more_time(void **)
{
    expect_cost("--readiness-probe " PROBE "}" SHORT_WAIT, 42);
}

static void a_short_startup_probe_cuts_the_cost(void **)
{
    expect_cost(READINESS LONG_TRIAL " --startup-probe " PROBE ",\"periodSeconds\":1,\"failureThreshold\":4}", 4);
}

static void a_failed_liveness_probe_ends_the_wait(void **)
{
    struct program deaf = { .is_never_ready = true, .fails_liveness = true };
    assert_in_range(failed_trial_ms(READINESS " --liveness-probe " PROBE ",\"periodSeconds\":1}", deaf), S, AT_ONCE_MS);
}

static void an_exit_ends_the_wait(void **)
{
    struct program exits = { .is_never_ready = true, .exits = true, .work_ms = 100 * S };
    assert_in_range(failed_trial_ms(READINESS, exits), 99 * S, 101 * S);
}

static void a_migration_of_ten_minutes_passes(void **)
{
    assert_int_equal(failed_trial_ms(READINESS, (struct program){ .ready_ms = 599 * S }), 0);
    assert_int_equal(prolonged_lines, 1);
    assert_int_equal(failed_trial_ms(READINESS " --trial-timeout 2147483647s", (struct program){ .ready_ms = 800 * S }), 0);
}

static void a_slow_start_passes_a_long_trial(void **)
{
    assert_int_equal(failed_trial_ms(READINESS LONG_TRIAL, (struct program){ .ready_ms = 35 * S }), 0);
}

static void fast_failover_leaves_time_for_a_start(void **)
{
    assert_int_equal(failed_trial_ms(READINESS FAST_FAILOVER, (struct program){ .ready_ms = 30 * S }), 0);
    expect_cost(READINESS FAST_FAILOVER SHORT_WAIT, 33);
}

/* ---- what ends a prolonged trial ---- */

static void prolong_trial(const char *options)
{
    next->program = never_ready;
    start(next, "new", options);
    stage_run(&stage, 60 * S);
    assert_true(works(next));
    assert_int_equal(prolonged_lines, 1);
}

static void expect_to_work(const struct copy *copy, int ms)
{
    stage_run(&stage, ms);
    assert_true(works(copy));
    assert_int_equal(next->keeper.starts, 1);
    stage_close(&stage);
}

/* The Pod is new, so no earlier proof or trial counts for it. */
static void add_pod(const char *revision)
{
    char words[COMMAND_LINE_MAX];
    snprintf(words, sizeof words, "g --revision %s " READINESS, revision);
    copy_configure(&stage, third, "third", words);
    third->line.config.rollout.created_us = stage_record(&stage, next).renew_us;
    copy_launch(third);
}

static void the_wait_lapses_at_the_first_readiness(void **)
{
    prove_old(READINESS LONG_TRIAL);
    next->program = never_ready;
    start(next, "new", READINESS LONG_TRIAL);
    stage_run(&stage, 60 * S);
    next->program.is_never_ready = false;
    stage_run(&stage, 2 * S);
    next->program.fails_readiness = true;
    expect_to_work(old, 40 * S);
}

static void a_rollback_ends_the_wait(void **)
{
    prove_old(READINESS);
    prolong_trial(READINESS);
    copy_terminate(next);
    expect_to_work(old, AT_ONCE_MS);
}

static void a_repair_ends_the_wait(void **)
{
    prove_old(READINESS);
    prolong_trial(READINESS);
    add_pod("repair");
    expect_to_work(third, AT_ONCE_MS);
}

static void a_rollback_without_old_pods_ends_the_wait(void **)
{
    prove_old(READINESS);
    copy_terminate(old);
    stage_run(&stage, AT_ONCE_MS);
    prolong_trial(READINESS);
    add_pod("old");
    expect_to_work(third, AT_ONCE_MS);
}

static void a_replaced_old_pod_waits(void **)
{
    prove_old(READINESS);
    prolong_trial(READINESS);
    add_pod("old");
    expect_to_work(next, CALM_MS);
}

static void a_replaced_pod_of_a_failed_revision_waits(void **)
{
    prove_old(READINESS);
    stage.copies[3].program = never_ready;
    start(&stage.copies[3], "failed", READINESS SHORT_WAIT);
    stage_run(&stage, CALM_MS);
    prolong_trial(READINESS);
    add_pod("failed");
    expect_to_work(next, CALM_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_longer_trial_of_a_broken_version_costs_no_more),
        cmocka_unit_test(the_default_probe_allows_more_time),
        cmocka_unit_test(a_short_startup_probe_cuts_the_cost),
        cmocka_unit_test(the_trial_timeout_sets_the_wait),
        cmocka_unit_test(a_failed_liveness_probe_ends_the_wait),
        cmocka_unit_test(an_exit_ends_the_wait),
        cmocka_unit_test(a_migration_of_ten_minutes_passes),
        cmocka_unit_test(the_wait_lapses_at_the_first_readiness),
        cmocka_unit_test(a_rollback_ends_the_wait),
        cmocka_unit_test(a_repair_ends_the_wait),
        cmocka_unit_test(a_rollback_without_old_pods_ends_the_wait),
        cmocka_unit_test(a_replaced_old_pod_waits),
        cmocka_unit_test(a_replaced_pod_of_a_failed_revision_waits),
        cmocka_unit_test(a_slow_start_passes_a_long_trial),
        cmocka_unit_test(fast_failover_leaves_time_for_a_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
