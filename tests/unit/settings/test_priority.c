/* The setting `priority`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "settings/priority.h"

static int32_t of(const char *text, const char *place)
{
    char sentence[MESSAGE_MAX] = "";
    int32_t priority = -1;
    if (priority_read(text, place, &priority, sentence) < 0)
        assert_non_null(strstr(sentence, "from 0 to 1000"));
    return priority;
}

static void a_number_or_numbers_for_places(void **)
{
    assert_int_equal(of("0", ""), 0);
    assert_int_equal(of("1000", "x"), 1000);
    assert_int_equal(of("eu-west-1a=10,eu-west-1b=5", "eu-west-1b"), 5);
    assert_int_equal(of("eu-west-1a=10,eu-west-1b=5", "eu-west-1"), 0);
    assert_int_equal(of("eu-west-1a=10", ""), 0);
}

static void anything_else_is_an_error(void **)
{
    static const char *const texts[] = { "", "-1", "1001", "5x", "5,6", "a=", "=5", "a=5,", "a=5,6", "a=5=6", "99999999999999999999" };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_int_equal(of(texts[i], "a"), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_number_or_numbers_for_places),
        cmocka_unit_test(anything_else_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
