/* Decisions of the relief that need an order of reads and probes which tests/unit/run/test_relief.c cannot arrange. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/time.h"
#include "service/features/relief_rule.h"

static int64_t at(int seconds)
{
    return (1000 + seconds) * NS_PER_S;
}

static void reads(struct relief *r, int seconds, enum pod_state pod)
{
    relief_see_pod(r, pod, at(seconds), at(seconds));
}

static void reads_while_probed(struct relief *r, int seconds, enum pod_state pod)
{
    relief_see_probe(r, at(seconds));
    reads(r, seconds, pod);
}

static void a_mark_despite_probes_counts_from_two_minutes_on(void **)
{
    struct relief r = {};
    reads_while_probed(&r, 0, POD_MARKED);
    reads_while_probed(&r, 119, POD_MARKED);
    assert_false(relief_is_wanted(&r, at(125))); /* only a read shows that it has lasted */
    reads_while_probed(&r, 120, POD_MARKED);
    assert_true(relief_is_wanted(&r, at(120)));
}

static void a_deleted_pod_does_not_wait_and_its_handovers_count(void **)
{
    struct relief r = {};
    for (int i = 0; i < 2; i++) {
        reads_while_probed(&r, 10 * i, POD_MARKED_AND_DELETED);
        assert_true(relief_is_wanted(&r, at(10 * i)));
        assert_false(relief_is_fit(&r, at(10 * i)));
        reads_while_probed(&r, 10 * i + 5, POD_UNKNOWN);
        relief_see_handover(&r, at(10 * i + 6));
    }
    reads_while_probed(&r, 20, POD_MARKED_AND_DELETED);
    assert_false(relief_is_wanted(&r, at(20)));
}

/* After an outage of the API server, all nodes are marked anew. */
static void a_mark_after_a_long_gap_must_last_again(void **)
{
    for (int gap_s = 150; gap_s <= 151; gap_s++) {
        struct relief r = {};
        reads_while_probed(&r, 0, POD_MARKED);
        reads_while_probed(&r, 60, POD_UNKNOWN);
        reads_while_probed(&r, gap_s, POD_MARKED);
        assert_int_equal(relief_is_wanted(&r, at(gap_s)), gap_s == 150);
    }
}

static void only_handovers_for_relief_count_and_no_failed_read_hides_them(void **)
{
    struct relief r = {};
    reads_while_probed(&r, 0, POD_MARKED);
    for (int i = 0; i < 3; i++)
        relief_see_handover(&r, at(1));
    reads_while_probed(&r, 120, POD_MARKED);
    relief_see_handover(&r, at(120));
    assert_true(relief_is_wanted(&r, at(120)));

    reads_while_probed(&r, 125, POD_UNKNOWN);
    relief_see_handover(&r, at(126));
    for (int seconds = 600; seconds <= 900; seconds += 60) {
        reads_while_probed(&r, seconds, POD_MARKED);
        assert_false(relief_is_wanted(&r, at(seconds)));
    }

    reads_while_probed(&r, 960, POD_READY);
    reads_while_probed(&r, 1020, POD_MARKED);
    reads_while_probed(&r, 1140, POD_MARKED);
    assert_true(relief_is_wanted(&r, at(1140)));
}

static void only_the_first_failed_read_of_a_mark_is_repeated_soon(void **)
{
    struct relief r = {};
    reads_while_probed(&r, 0, POD_READY);
    reads_while_probed(&r, 60, POD_UNKNOWN);
    assert_false(relief_begin_read(&r, true, false, at(65)));

    reads_while_probed(&r, 120, POD_MARKED);
    reads_while_probed(&r, 240, POD_UNKNOWN);
    assert_true(relief_begin_read(&r, true, false, at(245)));
    reads_while_probed(&r, 245, POD_UNKNOWN);
    assert_false(relief_begin_read(&r, true, false, at(255)));
}

static void the_recovery_begins_with_the_probe_if_reads_have_failed(void **)
{
    struct relief r = {};
    relief_see_probe(&r, at(0));
    reads(&r, 50, POD_MARKED);
    reads(&r, 200, POD_UNKNOWN);
    relief_see_probe(&r, at(201));
    assert_false(relief_is_fit(&r, at(230)));
    assert_true(relief_is_fit(&r, at(231)));
}

static void a_standby_must_have_been_ready_since_the_note(void **)
{
    struct relief r = {};
    reads_while_probed(&r, 0, POD_READY);
    relief_see_probe(&r, at(30));
    assert_true(relief_is_due(&r, at(0), at(30)));
    assert_false(relief_is_due(&r, at(1), at(30)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mark_despite_probes_counts_from_two_minutes_on),
        cmocka_unit_test(a_deleted_pod_does_not_wait_and_its_handovers_count),
        cmocka_unit_test(a_mark_after_a_long_gap_must_last_again),
        cmocka_unit_test(only_handovers_for_relief_count_and_no_failed_read_hides_them),
        cmocka_unit_test(only_the_first_failed_read_of_a_mark_is_repeated_soon),
        cmocka_unit_test(the_recovery_begins_with_the_probe_if_reads_have_failed),
        cmocka_unit_test(a_standby_must_have_been_ready_since_the_note),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
