/* Which troubles of the API server a worker survives, in virtual time (stage.h). With a lease of 15 s, its stop signal comes 10.2 s after
 * the last renewal. tests/unit/election/test_outage.c searches other settings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "stage.h"

enum { S = 1000, RENEW_MS = 2 * S, SETTLE_MS = 20 * S, OUTAGE_MS = 6800, SLOW_MS = 4900, POINTS = 20 };
enum { UNAUTHORIZED = 401, FORBIDDEN = 403, TOO_MANY_REQUESTS = 429, UNAVAILABLE = 503 };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)

static struct stage stage;
static struct copy *const a = &stage.copies[0];

static int lead(void **)
{
    stage = (struct stage){ .step_ms = 10 };
    stage_open(&stage);
    copy_start(&stage, a, "a", "g --lease-duration 15s");
    stage_run(&stage, SETTLE_MS);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

/* Returns this long after a renewal. */
static void await_renewal(int offset_ms)
{
    int64_t kill_at_ns = a->elector.lease_set.kill_at_ns;
    while (a->elector.lease_set.kill_at_ns == kill_at_ns)
        stage_run(&stage, stage.step_ms);
    stage_run(&stage, offset_ms);
}

/* The worst moment for an outage to begin. */
static void await_due_renewal(void)
{
    await_renewal(RENEW_MS - 2 * stage.step_ms);
}

static void expect_first_worker(void)
{
    stage_run(&stage, SETTLE_MS);
    EXPECT(fake_keeper_works(&a->keeper) && a->keeper.starts == 1);
}

static void refuse(int status, int ms)
{
    leasehold_testing_refuse(stage.server, status);
    stage_run(&stage, ms);
    leasehold_testing_refuse(stage.server, 0);
}

/* The requests of this time never get an answer. */
static void swallow(int ms)
{
    leasehold_testing_hang(stage.server, true);
    stage_run(&stage, ms);
    leasehold_testing_hang(stage.server, false);
}

static void the_worker_survives_a_hang(void **)
{
    for (int offset_ms = 0; offset_ms < RENEW_MS; offset_ms += RENEW_MS / POINTS) {
        await_renewal(offset_ms);
        stage_hang(&stage, true);
        stage_run(&stage, OUTAGE_MS);
        stage_hang(&stage, false);
        expect_first_worker();
    }
}

static void the_leader_retries_rejected_requests_until_its_deadline(void **)
{
    static const int statuses[] = { UNAUTHORIZED, FORBIDDEN, TOO_MANY_REQUESTS, UNAVAILABLE };
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        await_due_renewal();
        refuse(statuses[i], 8 * S);
        expect_first_worker();
    }
}

static void a_late_request_that_hangs_leaves_time_for_another(void **)
{
    for (int refused_ms = 0; refused_ms < OUTAGE_MS; refused_ms += OUTAGE_MS / POINTS) {
        await_due_renewal();
        refuse(UNAVAILABLE, refused_ms);
        swallow(OUTAGE_MS - refused_ms);
        expect_first_worker();
    }
}

static void the_worker_survives_writes_that_become_slow(void **)
{
    stage.write_ms = SLOW_MS * 3 / 5;
    expect_first_worker();
    stage.write_ms = SLOW_MS;
    expect_first_worker();
}

static void a_longer_outage_stops_the_worker(void **)
{
    await_due_renewal();
    refuse(FORBIDDEN, 8300);
    stage_run(&stage, SETTLE_MS);
    EXPECT(a->keeper.starts == 2);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, lead, close_stage)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(the_worker_survives_a_hang),
        CASE(the_leader_retries_rejected_requests_until_its_deadline),
        CASE(a_late_request_that_hangs_leaves_time_for_another),
        CASE(the_worker_survives_writes_that_become_slow),
        CASE(a_longer_outage_stops_the_worker),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
