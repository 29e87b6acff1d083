#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "base/append.h"

static void what_does_not_fit_is_cut_off(void **)
{
    char text[6] = "ab";
    append_text(text, sizeof text, "%d", 12);
    assert_string_equal(text, "ab12");
    append_text(text, sizeof text, "xyz");
    assert_string_equal(text, "ab12x");
    append_text(text, sizeof text, "more");
    assert_string_equal(text, "ab12x");
}

static void commas_stand_between_items(void **)
{
    char list[16] = "";
    append_item(list, sizeof list, "one");
    append_item(list, sizeof list, "100%s");
    assert_string_equal(list, "one, 100%s");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_does_not_fit_is_cut_off),
        cmocka_unit_test(commas_stand_between_items),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
