#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "base/ascii.h"

static void percent_signs_are_decoded_in_place(void **)
{
    char text[] = "a%2Fb%2f+%25%c3%a4";
    assert_true(ascii_percent_decode(text, strlen(text), text));
    assert_string_equal(text, "a/b/+%\xc3\xa4");
}

static void an_invalid_escape_ends_the_text(void **)
{
    static const char *const bad[] = { "a%", "a%4", "a%4g", "a%g4", "a%00b" };
    char ret[8];
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_false(ascii_percent_decode(bad[i], strlen(bad[i]), ret));
        assert_string_equal(ret, "a");
    }
    assert_false(ascii_percent_decode("a%41", 3, ret)); /* the second digit is beyond the size */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(percent_signs_are_decoded_in_place),
        cmocka_unit_test(an_invalid_escape_ends_the_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
