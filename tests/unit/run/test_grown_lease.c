/* What must not grow with the default lease, in virtual time (stage.h). A drain timeout of 280 s makes that lease almost five minutes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "service/features/rollout.h"
#include "service/group.h"
#include "stage.h"

enum { S = 1000, USUAL_LEASE_MS = 15 * S, RETRY_MS = 2 * S, CALM_MS = 10 * S, LOAD_MS = 60 * S, SAVE_MS = 20 * S };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define AWAIT(condition, limit_ms)                                                                                                         \
    do {                                                                                                                                   \
        for (int ms_ = 0; ms_ < (limit_ms) && !(condition); ms_ += STAGE_STEP_MS)                                                          \
            stage_run(&stage, STAGE_STEP_MS);                                                                                              \
        EXPECT(condition);                                                                                                                 \
    } while (0)
#define GROWN "g --drain-timeout 280s"
#define CHECK " --check c --check-interval 1s"
#define READINESS " --readiness-probe {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":2}"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];
static char logged[8192];

static void keep_line(const char *line)
{
    size_t used = strlen(logged);
    snprintf(logged + used, sizeof logged - used, "%s\n", line);
}

static int open_stage(void **)
{
    logged[0] = '\0';
    stage = (struct stage){ .on_log = keep_line };
    stage_open(&stage);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

static bool works(const struct copy *copy)
{
    return copy->runs && fake_keeper_works(&copy->keeper);
}

static bool serves(const struct copy *copy)
{
    return fake_keeper_serves(&copy->keeper);
}

static void start(struct copy *copy, const char *words)
{
    copy_start(&stage, copy, copy == a ? "a" : "b", words);
    stage_run(&stage, CALM_MS);
}

static void lose_server(int ms)
{
    leasehold_testing_cut(stage.server, true);
    stage_run(&stage, ms);
    leasehold_testing_cut(stage.server, false);
}

/* ---- waits that count in leases ---- */

static void a_broken_release_is_tried_for_two_usual_leases(void **)
{
    start(a, GROWN READINESS " --revision old");
    b->program.is_never_ready = true;
    copy_start(&stage, b, "b", GROWN READINESS " --revision new --trial-timeout 30s");
    AWAIT(works(b), CALM_MS);
    stage_run(&stage, 2 * USUAL_LEASE_MS);
    EXPECT(works(b));
    AWAIT(works(a), USUAL_LEASE_MS);
    EXPECT(b->line.config.rollout.lease_ns == USUAL_LEASE_MS * NS_PER_MS);
}

static void a_higher_priority_waits_for_two_usual_leases(void **)
{
    start(a, GROWN);
    copy_start(&stage, b, "b", GROWN " --priority 1");
    stage_run(&stage, 2 * USUAL_LEASE_MS - S);
    EXPECT(works(a));
    AWAIT(works(b), 2 * RETRY_MS);
}

static bool is_ready(const struct copy *copy)
{
    char why[MESSAGE_MAX];
    return rollout_is_ready(copy->elector.elections[0], false, why);
}

static void a_leader_is_stranded_after_the_usual_lease(void **)
{
    start(a, GROWN " --unready-if-stranded");
    lose_server(USUAL_LEASE_MS - 2 * RETRY_MS);
    EXPECT(is_ready(a));
    a->is_cut_from_server = true;
    stage_run(&stage, 2 * RETRY_MS);
    EXPECT(!is_ready(a));
}

static void a_leader_that_still_saves_is_not_stranded(void **)
{
    a->program.stop_ms = SAVE_MS;
    start(a, "g --stop-timeout 280s --unready-if-stranded");
    a->is_cut_from_server = true;
    stage_run(&stage, SAVE_MS);
    EXPECT(works(a) && is_ready(a));
    AWAIT(!is_ready(a), USUAL_LEASE_MS);
}

static void what_a_crashed_worker_leaves_behind_has_the_usual_time(void **)
{
    a->program = (struct program){ .exits = true, .work_ms = 3 * CALM_MS, .status = 1, .descendants_ms = 600 * S };
    start(a, GROWN);
    start(b, GROWN);
    AWAIT(works(b), CALM_MS + 5 * S);
}

/* ---- a record that its holder does not need ---- */

static void a_loading_former_leader_releases_its_lock(void **state)
{
    enum { SEEDS = 8 };
    int64_t longest_ms = 0;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        close_stage(state);
        stage = (struct stage){ .seed = seed };
        stage_open(&stage);
        a->program.load_ms = b->program.load_ms = LOAD_MS;
        start(a, *state);
        start(b, *state);
        stage_run(&stage, LOAD_MS);
        EXPECT(serves(a));

        lose_server(USUAL_LEASE_MS + stage_random(&stage, CALM_MS));
        int64_t back_ms = stage.now_ms;
        AWAIT(serves(b), 2 * RETRY_MS);
        longest_ms = time_max(longest_ms, stage.now_ms - back_ms);
    }
    printf("without work after an outage: %d ms at most\n", (int)longest_ms);
}

static void a_loading_former_leader_leads_again_if_it_is_alone(void **)
{
    a->program.load_ms = SAVE_MS;
    start(a, GROWN " --warm --warm-announces");
    AWAIT(serves(a), SAVE_MS);
    lose_server(USUAL_LEASE_MS);
    AWAIT(serves(a), SAVE_MS);
}

static void a_leader_that_resigns_in_an_outage_releases_its_lock_after_it(void **)
{
    start(a, GROWN);
    start(b, GROWN);
    leasehold_testing_cut(stage.server, true);
    leasehold_group_resign(a->elector.leading, LEASEHOLD_FOREVER);
    lose_server(2 * USUAL_LEASE_MS);
    AWAIT(works(b), 2 * RETRY_MS);
}

static void another_former_leader_leads_again(void **state)
{
    start(a, *state);
    start(b, *state);
    lose_server(2 * USUAL_LEASE_MS);
    AWAIT(works(a), RETRY_MS);
}

/* ---- a failing --check ---- */

/* The stop takes longer than the lease, so the leader must renew meanwhile. */
static void a_failing_check_gives_the_drain_timeout(void **)
{
    start(a, "g --stop-timeout 4s" CHECK);
    start(b, "g --stop-timeout 4s");
    a->program = (struct program){ .fails_check = true, .stop_ms = 600 * S };
    AWAIT(a->keeper.signals == 1, CALM_MS);
    stage_run(&stage, 24 * S);
    EXPECT(works(a));
    AWAIT(works(b), 2 * S);
}

static void the_hook_shares_that_time(void **)
{
    assert_int_equal(setenv(PRE_STOP_VARIABLE, "{\"exec\":{\"command\":[\"h\"]}}", 1), 0);
    start(a, "g" CHECK);
    assert_int_equal(unsetenv(PRE_STOP_VARIABLE), 0);
    a->program = (struct program){ .fails_check = true, .hook_ms = SAVE_MS, .stop_ms = 600 * S };
    AWAIT(a->keeper.hooks == 1, CALM_MS);
    stage_run(&stage, SAVE_MS - S);
    EXPECT(a->keeper.signals == 0);
    AWAIT(!works(a), 7 * S);
}

static void a_failing_check_ends_a_run_with_once(void **)
{
    start(a, "g --once" CHECK);
    a->program.fails_check = true;
    AWAIT(!a->runs, CALM_MS);
    EXPECT(a->exit_code == SUPERVISOR_EXIT_LOST);
}

/* ---- what does grow ---- */

static void the_wait_on_an_empty_lease_is_logged(void **)
{
    stage_create_lease(&stage, "g");
    copy_start(&stage, a, "a", "g --outlive 10m --outlive-key-file /unused");
    stage_run(&stage, 36 * S);
    EXPECT(!works(a));
    AWAIT(works(a), 2 * S);

    const char *line = strstr(logged, "the Lease is empty: waiting for 37s");
    EXPECT(line && !strstr(line + 1, "the Lease is empty"));
}

#define CASE(name, text) cmocka_unit_test_prestate_setup_teardown(name, open_stage, close_stage, (char[]){ text })
#define TEST(name) CASE(name, GROWN)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_broken_release_is_tried_for_two_usual_leases),
        TEST(a_higher_priority_waits_for_two_usual_leases),
        TEST(a_leader_is_stranded_after_the_usual_lease),
        TEST(a_leader_that_still_saves_is_not_stranded),
        TEST(what_a_crashed_worker_leaves_behind_has_the_usual_time),
        CASE(a_loading_former_leader_releases_its_lock, GROWN " --warm"),
        CASE(a_loading_former_leader_releases_its_lock, GROWN " --warm --warm-announces --revision r"),
        CASE(a_loading_former_leader_releases_its_lock, GROWN " --warm --slots 1"),
        TEST(a_loading_former_leader_leads_again_if_it_is_alone),
        TEST(a_leader_that_resigns_in_an_outage_releases_its_lock_after_it),
        TEST(another_former_leader_leads_again),
        CASE(another_former_leader_leads_again, GROWN " --slots 1"),
        TEST(a_failing_check_gives_the_drain_timeout),
        TEST(the_hook_shares_that_time),
        TEST(a_failing_check_ends_a_run_with_once),
        TEST(the_wait_on_an_empty_lease_is_logged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
