/* Readings move forward. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "io/clock.h"

static void readings_never_go_back(void **)
{
    leasehold_time before = clock_now();
    for (int i = 0; i < 1000; i++) {
        leasehold_time now = clock_now();
        assert_true(now.boot_ns >= before.boot_ns && now.raw_ns >= before.raw_ns);
        before = now;
    }
    assert_true(before.wall_ns > INT64_C(1600000000) * 1000000000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(readings_never_go_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
