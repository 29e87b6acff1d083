/* RFC 4648's examples, white space, and everything that is not base64. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/base64.h"
#include "leasehold/errors.h"

struct bytes {
    unsigned char *data;
    size_t size;
};

static void good_text_is_decoded(void **)
{
    static const struct {
        const char *text, *bytes;
    } cases[] = {
        { "", "" },
        { "Zg==", "f" },
        { "Zm8=", "fo" },
        { "Zm9v", "foo" },
        { "Zm9vYg==", "foob" },
        { "Zm9vYmE=", "fooba" },
        { "Zm9vYmFy", "foobar" },
        { " Z\nm9\r\nvY\tmFy\n", "foobar" },
        { "Zg==\n", "f" },
        { "+/+/", "\xfb\xff\xbf" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes bytes = { NULL, 99 };
        assert_int_equal(base64_decode(cases[i].text, strlen(cases[i].text), &bytes.data, &bytes.size), 0);
        assert_int_equal(bytes.size, strlen(cases[i].bytes));
        assert_memory_equal(bytes.data, cases[i].bytes, bytes.size + 1);
        free(bytes.data);
        assert_int_equal(base64_is_valid(cases[i].text), !strchr(cases[i].text, '\n'));
    }
}

static void bad_text_is_refused_and_leaves_the_output_alone(void **)
{
    static const char *const cases[] = { "Z",        "Zg",   "Zg=",  "Zm9",   "=",      "==",   "====", "Z===",    "Zg===",
                                         "Zg==Zg==", "Zm-v", "Zm_v", "Zm9v=", "Zm9v==", "\xff", "Zg=a", "Zg=\x01=" };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes bytes = { (unsigned char *)(uintptr_t)1, 7 };
        assert_int_equal(base64_decode(cases[i], strlen(cases[i]), &bytes.data, &bytes.size), LEASEHOLD_ERR_ARGUMENT);
        assert_int_equal(bytes.size, 7);
        assert_false(base64_is_valid(cases[i]));
    }
}

static void what_is_encoded_decodes_to_the_same(void **)
{
    unsigned char data[256];
    for (size_t i = 0; i < sizeof data; i++)
        data[i] = (unsigned char)(i * 167);
    for (size_t size = 0; size <= sizeof data; size++) {
        struct bytes bytes;
        char *text = base64_encode(data, size);
        assert_int_equal(base64_decode(text, strlen(text), &bytes.data, &bytes.size), 0);
        assert_int_equal(bytes.size, size);
        assert_memory_equal(bytes.data, data, size);
        free(bytes.data);
        free(text);
    }
}

static void the_form_for_urls_needs_no_padding(void **)
{
    static const char *const cases[][2] = {
        { "", "" }, { "Zg", "f" }, { "Zg==", "f" }, { "Zm8", "fo" }, { "-_-_", "\xfb\xff\xbf" }, { "+/+/", "\xfb\xff\xbf" }
    };
    struct bytes bytes;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(base64_decode_url(cases[i][0], strlen(cases[i][0]), &bytes.data, &bytes.size), 0);
        assert_int_equal(bytes.size, strlen(cases[i][1]));
        assert_string_equal((char *)bytes.data, cases[i][1]);
        free(bytes.data);
    }
    assert_int_equal(base64_decode_url("Z", 1, &bytes.data, &bytes.size), LEASEHOLD_ERR_ARGUMENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(good_text_is_decoded),
        cmocka_unit_test(what_is_encoded_decodes_to_the_same),
        cmocka_unit_test(the_form_for_urls_needs_no_padding),
        cmocka_unit_test(bad_text_is_refused_and_leaves_the_output_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
