#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <jansson.h>
#include <cmocka.h>

#include "base/utf8.h"

/* Every sequence of up to four bytes that may matter: what jansson takes is what we take. */
static void utf8_is_what_json_can_hold(void **)
{
    static const unsigned char bytes[] = { 0x01, 0x41, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc1, 0xc2, 0xdf, 0xe0,
                                           0xe1, 0xec, 0xed, 0xee, 0xef, 0xf0, 0xf1, 0xf3, 0xf4, 0xf5, 0xf8, 0xff, 0x00 };
    enum { N = sizeof bytes };
    for (unsigned i = 0; i < N * N * N * N; i++) {
        const char text[5] = { (char)bytes[i % N], (char)bytes[i / N % N], (char)bytes[i / N / N % N], (char)bytes[i / N / N / N], 0 };
        json_t *value = json_string(text);
        if (utf8_is_valid(text) != (value != NULL))
            fail_msg("%02x %02x %02x %02x", (unsigned)(unsigned char)text[0], (unsigned)(unsigned char)text[1],
                     (unsigned)(unsigned char)text[2], (unsigned)(unsigned char)text[3]);
        json_decref(value);
    }
}

static void characters_have_a_size_and_a_number(void **)
{
    static const char *const texts[] = { "a", "\xc2\xb5", "\xe2\x80\xae", "\xf4\x8f\xbf\xbf" };
    static const uint32_t numbers[] = { 'a', 0xb5, 0x202e, 0x10ffff };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        uint32_t c = 0;
        assert_int_equal(utf8_decode(texts[i], &c), i + 1);
        assert_int_equal(c, numbers[i]);
    }
}

static void text_is_cut_between_characters(void **)
{
    static const size_t cuts[] = { 0, 1, 1, 1, 4 };
    for (size_t size = 0; size < sizeof cuts / sizeof *cuts; size++)
        assert_int_equal(utf8_cut("a\xe2\x82\xac", size), cuts[size]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(utf8_is_what_json_can_hold),
        cmocka_unit_test(characters_have_a_size_and_a_number),
        cmocka_unit_test(text_is_cut_between_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
