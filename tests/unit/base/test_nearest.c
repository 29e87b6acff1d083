#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "base/nearest.h"

static void assert_nearest(const char *typed, const char *expected)
{
    static const char *const names[] = {
        "run", "status", "wait", "wait-turn", "resign", "release", "completion", "lease-duration", "lock"
    };
    struct nearest n = { .typed = typed };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        nearest_offer(&n, names[i]);
    if (expected)
        assert_string_equal(n.name, expected);
    else
        assert_null(n.name);
}

static void finds_what_was_meant(void **)
{
    assert_nearest("statsu", "status");
    assert_nearest("stat", "status");
    assert_nearest("wai", "wait");
    assert_nearest("lease-duraton", "lease-duration");
    assert_nearest("lease-time", "lease-duration");
    assert_nearest("complete", "completion");
    assert_nearest("idle", NULL);
    assert_nearest("restart", NULL);
    assert_nearest("ru", "run");
    assert_nearest("x", NULL);
    assert_nearest("", NULL);
    assert_nearest("a-name-that-is-longer-than-any-name-could-be-and-that-has-no-end-at-all", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(finds_what_was_meant) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
