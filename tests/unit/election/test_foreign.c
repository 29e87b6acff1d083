/* Which records show another elector (src/election/foreign.c). ../run/test_other_elector.c has the consequences. */
#include "fixture.h"

/* A line of a trace is a sentence. */
// clang-format off

#define WITH_HEIRS() STAGE("a"); S->e.settings.outlive_ns = 168 * SECOND
#define gives_up_heirs(expected) assert_int_equal(S->u.gave_up_heirs, expected)

static void only_a_shorter_lease_counts_and_only_once(void **state)
{
    WITH_HEIRS();
    struct record as_long = stage_held("b", 168, 0), shorter = stage_held("b", 167, 1), renewed = stage_held("b", 167, 2);
    AT (0) { begins(); watch_stands(); reads(as_long, 10); gives_up_heirs(false); }
    AT (1) { watch_tells(shorter, 11); gives_up_heirs(true); }
    AT (2) { watch_tells(renewed, 12); gives_up_heirs(false); }
}

static void a_record_without_a_duration_has_the_foreign_lease(void **state)
{
    WITH_HEIRS();
    struct record other = stage_held("b", 0, 0);
    AT (0) { begins(); watch_stands(); reads(other, 10); gives_up_heirs(true); warns(ELECTION_WARNING_NO_DURATION); }
}

/* The former Pod of a StatefulSet had the same name. */
static void an_elector_with_our_identity_counts(void **state)
{
    WITH_HEIRS();
    struct record other = stage_held("a", 15, 0);
    AT (0) { begins(); watch_stands(); reads(other, 10); gives_up_heirs(true); }
}

static void a_leasehold_whose_mark_a_webhook_has_removed_does_not(void **state)
{
    WITH_HEIRS();
    struct record other = stage_held("b", 15, 0);
    S->author = RECORD_BY_LEASEHOLD;
    AT (0) { begins(); watch_stands(); reads(other, 10); gives_up_heirs(false); }
}

static void nor_does_an_edit_that_keeps_the_renew_time(void **state)
{
    WITH_HEIRS();
    struct record leader = stage_marked("b", 15, 0), edited = stage_held("nobody", 15, 0);
    S->author = BY_NOBODY;
    AT (0) { begins(); watch_stands(); reads(leader, 10); gives_up_heirs(false); }
    AT (1) { watch_tells(edited, 11); gives_up_heirs(false); }
}

// clang-format on

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_shorter_lease_counts_and_only_once),
        cmocka_unit_test(a_record_without_a_duration_has_the_foreign_lease),
        cmocka_unit_test(an_elector_with_our_identity_counts),
        cmocka_unit_test(a_leasehold_whose_mark_a_webhook_has_removed_does_not),
        cmocka_unit_test(nor_does_an_edit_that_keeps_the_renew_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
