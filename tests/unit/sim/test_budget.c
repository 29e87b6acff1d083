/* The budget of requests: each history made by hand is just within it, and one request more is seen. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>

#include "sim/check.h"

#define SECONDS(s) ((int64_t)((s) * 1e9))

static struct judge judge;
static uint64_t revision;

static void tell(double at, struct fact f)
{
    f.at = SECONDS(at);
    judge_fact(&judge, &f);
}

static int setup(void **)
{
    memset(&judge, 0, sizeof judge);
    revision = 10;
    judge_begin(&judge);
    tell(0, (struct fact){ .kind = FACT_PROCESS,
                           .identity = "a",
                           .lease_ns = SECONDS(15),
                           .renew_ns = SECONDS(3),
                           .retry_ns = SECONDS(2),
                           .rate_error_ppm = 10000 });
    return 0;
}

static void writes(double at, enum election_purpose purpose)
{
    static struct record lock;
    struct record before = purpose == ELECTION_ACQUIRE ? (struct record){} : lock;
    lock = (struct record){ .kind = RECORD_HELD, .holder = "a", .duration_ms = 15000, .renew_us = SECONDS(at) };
    uint64_t base = revision++;
    tell(at, (struct fact){ .kind = FACT_APPLIED,
                            .sent = SECONDS(at),
                            .purpose = purpose,
                            .write = purpose == ELECTION_ACQUIRE ? ELECTION_WRITE_CREATE : ELECTION_WRITE_REPLACE,
                            .before = &before,
                            .after = &lock,
                            .base.resource_version = base,
                            .version.resource_version = revision });
}

static void leads_in_a_healed_world(void)
{
    writes(0, ELECTION_ACQUIRE);
    tell(0.1,
         (struct fact){ .kind = FACT_STARTED, .term = 1, .token = revision, .version.resource_version = revision, .sent = SECONDS(14) });
    tell(1, (struct fact){ .kind = FACT_HEALED, .who = SIM_NOBODY, .sent = SECONDS(20) });
}

static void assert_broken(void)
{
    assert_true(judge.failed);
    assert_int_equal(judge.first, CHECK_BUDGET);
}

static void a_busy_loop_is_seen(void **)
{
    const struct record none = {};
    for (int i = 0; i < CHECK_WINDOW; i++) {
        tell(1 + i * 0.01, (struct fact){ .kind = FACT_SENT });
        tell(1.001 + i * 0.01, (struct fact){ .kind = FACT_RECEIVED, .sent = SECONDS(1 + i * 0.01), .after = &none });
    }
    assert_false(judge.failed);
    tell(1.9, (struct fact){ .kind = FACT_SENT });
    assert_broken();
}

static void a_deadline_that_never_moves_is_seen(void **)
{
    tell(1, (struct fact){ .kind = FACT_SPINS });
    assert_broken();
}

static void a_renewal_each_interval_is_sound(void **)
{
    leads_in_a_healed_world();
    for (double at = 2; at < 300; at += 3)
        writes(at, ELECTION_RENEW);
    assert_false(judge.failed);
}

static void twice_as_many_renewals_are_seen(void **)
{
    leads_in_a_healed_world();
    for (double at = 2; at < 30; at += 1.5)
        writes(at, ELECTION_RENEW);
    assert_broken();
}

static void before_the_world_has_healed_renewals_may_be_repeated(void **)
{
    writes(0, ELECTION_ACQUIRE);
    for (double at = 2; at < 30; at += 1.5)
        writes(at, ELECTION_RENEW);
    assert_false(judge.failed);
}

static void a_read_each_retry_period_is_sound(void **)
{
    leads_in_a_healed_world();
    for (double at = 2; at < 300; at += 2)
        tell(at, (struct fact){ .kind = FACT_SENT });
    assert_false(judge.failed);
}

static void requests_without_end_are_seen(void **)
{
    leads_in_a_healed_world();
    for (double at = 2; at < 60; at += 0.3)
        tell(at, (struct fact){ .kind = FACT_SENT });
    assert_broken();
}

/* A read each 30 ms by one that does not lead, as with a request limit of 30 ms and a server that hangs. */
static void knocking_without_a_pause_is_seen(void **)
{
    for (int i = 0; i < CHECK_VAIN; i++)
        tell(1 + i * 0.03, (struct fact){ .kind = FACT_SENT });
    assert_false(judge.failed);
    tell(1.5, (struct fact){ .kind = FACT_SENT });
    assert_broken();
}

static void knocking_once_a_second_is_sound(void **)
{
    for (int i = 0; i < 200; i++)
        tell(1 + i, (struct fact){ .kind = FACT_SENT });
    assert_false(judge.failed);
}

/* An answer ends the row. */
static void the_same_with_answers_is_sound(void **)
{
    const struct record none = {};
    for (int i = 0; i < 3 * CHECK_VAIN; i++) {
        tell(1 + i * 0.05, (struct fact){ .kind = FACT_SENT });
        tell(1.01 + i * 0.05, (struct fact){ .kind = FACT_RECEIVED, .sent = SECONDS(1 + i * 0.05), .after = &none });
    }
    assert_false(judge.failed);
}

static void requests_that_give_no_time_are_seen(void **)
{
    leads_in_a_healed_world();
    for (int i = 0; i <= CHECK_BURST; i++)
        tell(2 + i * 0.001, (struct fact){ .kind = FACT_SENT });
    assert_broken();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_busy_loop_is_seen, setup),
        cmocka_unit_test_setup(a_deadline_that_never_moves_is_seen, setup),
        cmocka_unit_test_setup(a_renewal_each_interval_is_sound, setup),
        cmocka_unit_test_setup(twice_as_many_renewals_are_seen, setup),
        cmocka_unit_test_setup(before_the_world_has_healed_renewals_may_be_repeated, setup),
        cmocka_unit_test_setup(a_read_each_retry_period_is_sound, setup),
        cmocka_unit_test_setup(requests_without_end_are_seen, setup),
        cmocka_unit_test_setup(knocking_without_a_pause_is_seen, setup),
        cmocka_unit_test_setup(knocking_once_a_second_is_sound, setup),
        cmocka_unit_test_setup(the_same_with_answers_is_sound, setup),
        cmocka_unit_test_setup(requests_that_give_no_time_are_seen, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
