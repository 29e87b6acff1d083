/* The order in which the addresses of a name are tried. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/append.h"
#include "http/addresses.h"

static void look_up(struct addresses *list, const char *words)
{
    struct addresses found = {};
    char text[200], *rest = text;
    snprintf(text, sizeof text, "%s", words);
    while (rest)
        addresses_add(&found, strsep(&rest, " "));
    addresses_replace(list, &found);
}

static void expect_tries(struct addresses list, const char *expected)
{
    char tries[200] = "";
    for (unsigned i = 0; i < list.count; i++) {
        append_text(tries, sizeof tries, "%s%s", i > 0 ? " " : "", addresses_after(&list, 0));
        addresses_leave(&list, addresses_after(&list, 0));
    }
    assert_string_equal(tries, expected);
}

static void the_family_of_the_last_good_address_comes_first(void **)
{
    struct addresses list = {};
    look_up(&list, "::1 .1 ::2 .2");
    expect_tries(list, "::1 ::2 .1 .2");
    addresses_keep(&list, ".2");
    expect_tries(list, ".2 .1 ::1 ::2");
    addresses_keep(&list, ".9");
    expect_tries(list, ".2 .1 ::1 ::2");
}

static void requests_that_fail_together_skip_no_address(void **)
{
    struct addresses list = {};
    addresses_leave(&list, "");
    look_up(&list, ".1 .2 .3");
    addresses_leave(&list, ".1");
    addresses_leave(&list, ".1");
    expect_tries(list, ".2 .3 .1");
}

static void a_name_server_that_rotates_moves_no_connection(void **)
{
    struct addresses list = {};
    look_up(&list, ".1 .2 .3");
    look_up(&list, ".3 .1 .2");
    expect_tries(list, ".1 .2 .3");
    addresses_leave(&list, ".1");
    look_up(&list, ".3 .1 .2");
    expect_tries(list, ".2 .3 .1");
    look_up(&list, ".4 .3");
    expect_tries(list, ".4 .3");
}

static void the_list_has_a_limit_and_no_duplicates(void **)
{
    struct addresses list = {};
    look_up(&list, ".1 .2 .1 .3 .4 .5 .6 .7 .8 .9");
    expect_tries(list, ".1 .2 .3 .4 .5 .6 .7 .8");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_family_of_the_last_good_address_comes_first),
        cmocka_unit_test(requests_that_fail_together_skip_no_address),
        cmocka_unit_test(a_name_server_that_rotates_moves_no_connection),
        cmocka_unit_test(the_list_has_a_limit_and_no_duplicates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
