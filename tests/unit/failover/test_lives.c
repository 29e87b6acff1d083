/* After failed requests, a healthy standby takes over in time. See "Lives with failing requests" in docs/internals/simulator.md.
 *
 * Usage: test_failover_lives [LIVES [FIRST_SEED]]
 * It prints the mean and the largest value of each measure: gaps, time until the shares are even, moves and requests.
 * With TRACE=1, it prints the history, and with TRACE=2 also each request. With MEASURES=1, it prints a line for each life. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "life.h"
#include "plot.h"

static uint64_t lives = 40, first_seed = 1;
static enum trace trace;
static bool prints_each_life;

static void print_life(uint64_t seed, const struct verdict *verdict)
{
    printf("seed=%" PRIu64 " failure=%s ", seed, verdict->failure ? verdict->failure : "none");
    life_describe();
    for (int m = 0; m < MEASURE_COUNT; m++)
        printf(" %s=%" PRId64, judge_measure_names[m], verdict->measures[m]);
    putchar('\n');
}

static struct verdict live(uint64_t seed)
{
    life_begin(seed, trace);
    struct verdict verdict = plot_play();
    if (verdict.failure || prints_each_life)
        print_life(seed, &verdict);
    life_end();
    return verdict;
}

/* ---- chosen lives ---- */

/* If the plot changes, choose seeds that the mutations of tests/sim/mutations/failover.cmake fail. */

static void a_standby_forgets_a_failed_request(void **)
{
    assert_null(live(100332).failure); /* eight Leases */
    assert_null(live(100585).failure); /* a ConfigMap that a neighbour writes */
}

static void a_refused_lease_blocks_no_other_slot(void **)
{
    assert_null(live(100078).failure);
    assert_null(live(100099).failure); /* its former holder is the spare */
}

static void pending_pods_do_not_delay_the_spare(void **)
{
    assert_null(live(100205).failure);
    assert_null(live(100288).failure); /* a ConfigMap */
}

/* The leader of one slot dies, and then another slot proves the new revision. */
static void a_spare_that_begins_to_yield_waits_only_for_the_rest_of_the_lease(void **)
{
    assert_null(live(100617).failure);
}

/* ---- random lives ---- */

static void random_lives_get_their_leaders_in_time(void **)
{
    int failed = 0;
    int64_t sums[MEASURE_COUNT] = {}, largest[MEASURE_COUNT] = {};
    for (uint64_t i = 0; i < lives; i++) {
        struct verdict verdict = live(first_seed + i);
        failed += verdict.failure != NULL;
        for (int m = 0; m < MEASURE_COUNT; m++) {
            sums[m] += verdict.measures[m];
            largest[m] = time_max(largest[m], verdict.measures[m]);
        }
    }

    printf("%d of %" PRIu64 " lives failed\n%-20s %10s %10s\n", failed, lives, "measure", "mean", "largest");
    for (int m = 0; m < MEASURE_COUNT; m++)
        printf("%-20s %10.1f %10" PRId64 "\n", judge_measure_names[m], (double)sums[m] / (double)lives, largest[m]);
    assert_int_equal(failed, 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_standby_forgets_a_failed_request),
        cmocka_unit_test(a_refused_lease_blocks_no_other_slot),
        cmocka_unit_test(pending_pods_do_not_delay_the_spare),
        cmocka_unit_test(a_spare_that_begins_to_yield_waits_only_for_the_rest_of_the_lease),
        cmocka_unit_test(random_lives_get_their_leaders_in_time),
    };
    const char *level = getenv("TRACE");
    trace = level ? (enum trace)strtol(level, NULL, 10) : TRACE_NOTHING;
    prints_each_life = getenv("MEASURES") != NULL;
    if (argc > 1) {
        lives = strtoull(argv[1], NULL, 10);
        cmocka_set_test_filter("random_*");
    }
    if (argc > 2)
        first_seed = strtoull(argv[2], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
