#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "service_state/warned.h"

static bool same(const char *a, const char *b)
{
    return warned_digest("g", a) == warned_digest("g", b);
}

static void numbers_do_not_make_a_warning_new(void **)
{
    assert_true(same("cannot connect to localhost port 6443 after 0 ms", "cannot connect to localhost port 6443 after 12 ms"));
    assert_true(same("no answer for 9.5s", "no answer for 1m30s"));
    assert_true(same("cannot connect to 10.0.0.1:6443", "cannot connect to 10.0.0.12:6443"));
    assert_false(same("pod-1 holds the lock", "pod-2 holds the lock"));
    assert_false(same("g1 has no lease duration", "g2 has no lease duration"));
    assert_false(same("12", "12 s"));
    assert_true(warned_digest("g1", "x") != warned_digest("g2", "x"));
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(numbers_do_not_make_a_warning_new) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
