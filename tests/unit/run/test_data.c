/* The time to stop in an outage, in virtual time (stage.h). The worker is a database: it stops at once while it is empty, and later needs
 * time to save. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "base/time.h"
#include "stage.h"

enum { S = 1000, EMPTY_MS = 50, SAVE_MS = 3 * S, SETTLE_MS = 20 * S, PATIENCE_MS = 120 * S, UNAVAILABLE = 503 };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];

static int open_stage(void **)
{
    stage = (struct stage){ .step_ms = 10 };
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
    return fake_keeper_works(&copy->keeper);
}

static bool rests(const struct copy *copy)
{
    return !works(copy);
}

static bool is_stopping(const struct copy *copy)
{
    return copy->keeper.process.exit_ns != INT64_MAX;
}

/* Returns how long it took. */
static int await(bool (*holds)(const struct copy *), const struct copy *copy)
{
    int ms = 0;
    for (; ms < PATIENCE_MS && !holds(copy); ms += stage.step_ms)
        stage_run(&stage, stage.step_ms);
    EXPECT(holds(copy));
    return ms;
}

static void lead(struct copy *copy, const char *name, const char *words)
{
    copy_start(&stage, copy, name, words);
    await(works, copy);
    stage_run(&stage, SETTLE_MS);
}

/* An outage stops a worker that needs `stop_ms`. Returns true if the worker has got that time. */
static bool stops_in_outage(struct copy *copy, int stop_ms)
{
    copy->program.stop_ms = stop_ms;
    leasehold_testing_refuse(stage.server, UNAVAILABLE);
    await(is_stopping, copy);
    int got_ms = await(rests, copy);
    leasehold_testing_refuse(stage.server, 0);
    return got_ms >= stop_ms;
}

static void lead_after_a_quick_stop(const char *words)
{
    lead(a, "a", words);
    EXPECT(stops_in_outage(a, EMPTY_MS));
    await(works, a);
    stage_run(&stage, SETTLE_MS);
}

/* ---- after a quick stop of the same candidate ---- */

static void a_save_ends_after_a_quick_stop(void **state)
{
    lead_after_a_quick_stop(*state);
    EXPECT(stops_in_outage(a, SAVE_MS));
}

static void a_save_ends_when_the_long_lease_runs_out(void **state)
{
    stage_create_lease(&stage, "g");
    lead_after_a_quick_stop(*state);
    b->machine = 2;
    copy_start(&stage, b, "b", *state);
    stage_run(&stage, SETTLE_MS);

    int64_t begin_ms = stage.now_ms;
    EXPECT(stops_in_outage(a, SAVE_MS));
    EXPECT(stage.now_ms - begin_ms > 30 * (int64_t)S);
}

/* ---- after a quick stop of another candidate ---- */

static void a_save_ends_after_a_rollout(void **state)
{
    lead_after_a_quick_stop("g --revision old");
    lead(b, "b", *state);
    copy_terminate(a);
    stage_run(&stage, SETTLE_MS);
    EXPECT(works(b) && b->keeper.starts == 1);
    EXPECT(stops_in_outage(b, SAVE_MS));
}

/* A stored note can have "stopMs", see wire/revisions.h. */
static void a_stored_time_to_stop_is_ignored(void **state)
{
    lead(a, "a", *state);
    copy_terminate(a);
    stage_run(&stage, SETTLE_MS);
    stage_patch_lease(&stage, "g",
                      "{\"metadata\":{\"annotations\":{\"leasehold.dev/proofs\":\"{\\\"revision\\\":\\\"r\\\",\\\"nonce\\\":"
                      "\\\"0000000000000001\\\",\\\"proven\\\":[{\\\"revision\\\":\\\"r\\\",\\\"stopMs\\\":8}],\\\"tried\\\":[]}\"}}}");

    lead(b, "b", *state);
    EXPECT(stops_in_outage(b, SAVE_MS));
}

/* ---- as long as in a planned stop ---- */

static void a_save_has_the_drain_timeout(void **state)
{
    lead(a, "a", *state);
    EXPECT(stops_in_outage(a, (int)(a->line.config.supervisor.drain_timeout_ns / NS_PER_MS) - 100));
}

static void a_save_has_no_more_than_the_drain_timeout(void **state)
{
    lead(a, "a", *state);
    EXPECT(!stops_in_outage(a, (int)(a->line.config.supervisor.drain_timeout_ns / NS_PER_MS) + 100));
}

/* ---- the option ---- */

static void the_users_stop_timeout_wins(void **state)
{
    lead_after_a_quick_stop(*state);
    assert_int_equal(a->elector.lease_set.kill_at_ns - a->elector.lease_set.stop_at_ns, NS_PER_S);
}

#define CASE(name, text) cmocka_unit_test_prestate_setup_teardown(name, open_stage, close_stage, (char[]){ text })

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_save_ends_after_a_quick_stop, "g"),
        CASE(a_save_ends_after_a_quick_stop, "g --revision r"),
        CASE(a_save_ends_after_a_quick_stop, "g --warm"),
        CASE(a_save_ends_after_a_quick_stop, "g --cleanup c"),
        CASE(a_save_ends_after_a_quick_stop, "g --slots 1"),
        CASE(a_save_ends_after_a_quick_stop, "g --lock configmap --lease-duration 30s"),
        CASE(a_save_ends_after_a_quick_stop, "g --stop-timeout 4s"),
        CASE(a_save_ends_after_a_quick_stop, "g --pod-has-data"),
        CASE(a_save_ends_after_a_quick_stop, "g --pod-has-data=no"),
        CASE(a_save_ends_when_the_long_lease_runs_out, "g --outlive 30s --outlive-key-file /unused"),
        CASE(a_save_ends_after_a_rollout, "g --revision new"),
        CASE(a_stored_time_to_stop_is_ignored, "g --revision r"),
        CASE(a_save_has_the_drain_timeout, "g"),
        CASE(a_save_has_the_drain_timeout, "g --drain-timeout 100s"),
        CASE(a_save_has_the_drain_timeout, "g --cleanup c"),
        CASE(a_save_has_the_drain_timeout, "g --lease-duration 150s"),
        CASE(a_save_has_no_more_than_the_drain_timeout, "g"),
        CASE(a_save_has_no_more_than_the_drain_timeout, "g --lease-duration 150s"),
        CASE(the_users_stop_timeout_wins, "g --stop-timeout 1s"),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
