/* The server is back while the worker stops, in virtual time (stage.h). The stage checks that the lock covers the worker all the time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "stage.h"

enum { S = 1000, CALM_MS = 10 * S, SAVE_MS = 20 * S, HUNG_MS = 1000 * S, LEASE_MS = 15 * S };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define AWAIT(condition, limit_ms)                                                                                                         \
    do {                                                                                                                                   \
        for (int ms_ = 0; ms_ < (limit_ms) && !(condition); ms_ += STAGE_STEP_MS)                                                          \
            stage_run(&stage, STAGE_STEP_MS);                                                                                              \
        EXPECT(condition);                                                                                                                 \
    } while (0)
#define SHORT "g --lease-duration 15s"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];

static int open_stage(void **)
{
    stage = (struct stage){ .seed = 0 };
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

static void start_two(const char *words, int stop_ms)
{
    a->program.stop_ms = stop_ms;
    copy_start(&stage, a, "a", words);
    AWAIT(works(a), 4 * LEASE_MS);
    copy_start(&stage, b, "b", words);
    stage_run(&stage, CALM_MS);
}

/* The server answers 503 until a second after the end of the term. */
static void end_term_by_outage(void)
{
    leasehold_testing_refuse(stage.server, 503);
    AWAIT(a->keeper.lost, LEASE_MS);
    stage_run(&stage, S);
    leasehold_testing_refuse(stage.server, 0);
}

/* After end_term_by_outage(): the worker ends this long after the end of its term. */
static void expect_end_after(int ms)
{
    stage_run(&stage, ms - 2 * S);
    EXPECT(works(a) && a->keeper.starts == 1 && a->keeper.signals == 1);
    AWAIT(!works(a) || a->keeper.starts > 1, 2 * S);
}

static void the_worker_saves(void **state)
{
    start_two(*state, SAVE_MS);
    uint64_t token = a->keeper.start.fencing_token;
    end_term_by_outage();
    expect_end_after(SAVE_MS);
    AWAIT(stage_workers(&stage) == 1, LEASE_MS + CALM_MS);
    EXPECT((works(a) ? a : b)->keeper.start.fencing_token > token);
}

static void a_hung_worker_is_killed_after_the_drain_timeout(void **)
{
    start_two(SHORT " --drain-timeout 90s", HUNG_MS);
    end_term_by_outage();
    expect_end_after(90 * S);
}

static void a_second_outage_kills_the_worker_within_the_lease(void **)
{
    start_two(SHORT " --drain-timeout 90s", HUNG_MS);
    end_term_by_outage();
    stage_run(&stage, CALM_MS);
    a->is_cut_from_server = true;
    AWAIT(works(b), LEASE_MS + 2 * S);
    EXPECT(!works(a));
}

static void a_handover_keeps_its_drain_timeout_and_its_successor(void **)
{
    start_two("g --stop-timeout 4s --drain-timeout 60s", HUNG_MS);
    stage_request_handover(&stage, "g", "b");
    AWAIT(a->keeper.signals == 1, S);
    int64_t asked_ms = stage.now_ms;
    end_term_by_outage();
    AWAIT(works(b), 60 * S);
    assert_int_equal((stage.now_ms - asked_ms) / S, 60);
}

static bool is_noted(void)
{
    char lock[4096];
    return leasehold_testing_lock(a->elector.elections[0], lock, sizeof lock) >= 0 && strstr(lock, "leasehold.dev/stop");
}

static void the_stop_is_noted_and_a_transfer_names_the_next_leader(void **)
{
    start_two(SHORT, SAVE_MS);
    end_term_by_outage();
    AWAIT(is_noted(), 2 * S);
    stage_request_handover(&stage, "g", "b");
    AWAIT(works(b), SAVE_MS);
    EXPECT(a->keeper.starts == 1 && !is_noted());
}

static void a_job_finishes(void **)
{
    a->program.stop_ms = SAVE_MS;
    copy_start(&stage, a, "a", SHORT " --once-every 1h");
    stage_run(&stage, CALM_MS);
    end_term_by_outage();
    expect_end_after(SAVE_MS);
    AWAIT(!a->runs, CALM_MS);
}

/* With --on-outage=pause. The worker is stopped before the end of the term. */
static void a_worker_that_cannot_be_frozen_saves(void **)
{
    a->program.cannot_freeze = true;
    start_two("g --on-outage pause", SAVE_MS);
    end_term_by_outage();
    expect_end_after(SAVE_MS);
}

static void a_library_renews_for_the_default_drain_timeout(void **)
{
    assert_int_equal(election_settings_default().stop_renewal_ns, supervisor_options_default().drain_timeout_ns);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)
#define SAVES(words)                                                                                                                       \
    {                                                                                                                                      \
        "the_worker_saves: " words, the_worker_saves, open_stage, close_stage, (char[])                                                    \
        {                                                                                                                                  \
            words                                                                                                                          \
        }                                                                                                                                  \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        SAVES(SHORT),
        SAVES("g --stop-timeout 4s"),
        SAVES(SHORT " --slots 1"),
        SAVES(SHORT " --warm"),
        SAVES(SHORT " --cleanup c"),
        SAVES("g --lock configmap"),
        TEST(a_hung_worker_is_killed_after_the_drain_timeout),
        TEST(a_second_outage_kills_the_worker_within_the_lease),
        TEST(a_handover_keeps_its_drain_timeout_and_its_successor),
        TEST(the_stop_is_noted_and_a_transfer_names_the_next_leader),
        TEST(a_job_finishes),
        cmocka_unit_test(a_library_renews_for_the_default_drain_timeout),
        TEST(a_worker_that_cannot_be_frozen_saves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
