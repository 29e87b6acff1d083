/* What programs that nobody can kill are promised, and until when the lease is held for them. Times are in seconds here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "status_server/grants.h"

#define STOP_TIMEOUT 4

static void a_promise_is_for_the_whole_step_or_none(void **)
{
    struct grants p = GRANTS_NEW(STOP_TIMEOUT);
    assert_int_equal(grants_give(&p, 100, GRANTS_STEP), 0); /* no term yet */
    grants_begin(&p, 114);
    assert_int_equal(grants_give(&p, 101, GRANTS_STEP), 105);
    assert_int_equal(grants_give(&p, 101, 1), 102);
    assert_int_equal(grants_give(&p, 101, 0), 101);
    assert_int_equal(grants_give(&p, 104, 10), 114);
    assert_int_equal(grants_give(&p, 105, 10), 0); /* the work must be dead before that */
    grants_extend(&p, 118);
    assert_int_equal(grants_give(&p, 105, 10), 115);
    assert_int_equal(grants_give(&p, 105, INT64_MAX), 0);
}

static void the_lease_is_held_until_the_last_promise_is_over(void **)
{
    struct grants p = GRANTS_NEW(STOP_TIMEOUT);
    grants_begin(&p, 114);
    assert_int_equal(grants_end(&p, 101), 0); /* nobody has asked */
    grants_begin(&p, 124);
    grants_give(&p, 111, 6);
    grants_give(&p, 112, 1);
    assert_int_equal(grants_end(&p, 113), 117);
    assert_int_equal(grants_give(&p, 114, 1), 0); /* who goes on asking gets nothing, also after a renewal */
    grants_extend(&p, 130);
    assert_int_equal(grants_give(&p, 114, 1), 0);
    assert_int_equal(grants_end(&p, 115), 117);
}

static void a_listener_has_one_step_after_it_learns_of_the_end(void **)
{
    struct grants p = GRANTS_NEW(STOP_TIMEOUT);
    grants_listen(&p);
    grants_begin(&p, 114);
    assert_int_equal(grants_end(&p, 105), 109);
    assert_int_equal(grants_end(&p, 106), 110); /* another one learns of it only now */
    assert_int_equal(grants_end(&p, 113), 114); /* after that time the lease may be another's */
}

static void a_listener_that_leaves_may_finish_its_step(void **)
{
    struct grants p = GRANTS_NEW(STOP_TIMEOUT);
    grants_begin(&p, 114);
    grants_listen(&p);
    grants_leave(&p, 102);
    assert_int_equal(grants_end(&p, 103), 106);
    /* It left when the end was known: that was its last step. */
    grants_begin(&p, 134);
    grants_listen(&p);
    assert_int_equal(grants_end(&p, 121), 125);
    grants_leave(&p, 123);
    assert_int_equal(grants_end(&p, 124), 125);
}

static void the_lease_is_held_for_the_grants_of_a_killed_process(void **)
{
    struct grants p = GRANTS_NEW(STOP_TIMEOUT);
    grants_inherit(&p, 115);
    grants_begin(&p, 114);
    grants_give(&p, 101, 1);
    assert_int_equal(grants_end(&p, 102), 115);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_promise_is_for_the_whole_step_or_none),
        cmocka_unit_test(the_lease_is_held_until_the_last_promise_is_over),
        cmocka_unit_test(a_listener_has_one_step_after_it_learns_of_the_end),
        cmocka_unit_test(a_listener_that_leaves_may_finish_its_step),
        cmocka_unit_test(the_lease_is_held_for_the_grants_of_a_killed_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
