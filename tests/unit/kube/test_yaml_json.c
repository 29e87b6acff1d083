/* YAML as JSON: plain words by the rules of YAML 1.1, as kubectl and kube-apiserver read them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "kube/yaml_json.h"

static void documents_become_values(void **)
{
    static const char *const table[][2] = {
        { "a: b\nc: [d, 'e', \"f\"]\n", "{\"a\":\"b\",\"c\":[\"d\",\"e\",\"f\"]}" },
        { "{\"a\": {\"b\": [1, true, null]}}", "{\"a\":{\"b\":[1,true,null]}}" },
        { "[y, 'y', No, on, off, true, tru]", "[true,\"y\",false,true,false,true,\"tru\"]" },
        { "[~, null, '', nil]", "[null,null,\"\",\"nil\"]" },
        { "[7, -7, +7, 0x1F, 010, 08, 1.5, 1e3, 1.2.3, 1a, '1', -]x", NULL },
        { "[7, -7, +7, 0x1F, 010, 1.5, 1.2.3, 1a, '1']", "[7,-7,7,31,8,1.5,\"1.2.3\",\"1a\",\"1\"]" },
        { "2026-01-01T00:00:00Z", "\"2026-01-01T00:00:00Z\"" },
        { "[99999999999999999999999, 0xdeadbeefdeadbeefdead]", "[1e23,\"0xdeadbeefdeadbeefdead\"]" },
        { "a: &x {b: c}\nd: *x\n", "{\"a\":{\"b\":\"c\"},\"d\":{\"b\":\"c\"}}" },
        { "|\n two\n lines\n", "\"two\\nlines\\n\"" },
        { "a: b\n---\nc: d\n", NULL },
        { "{", NULL },
        { "", NULL },
        { "<<: {a: b}", NULL },
        { "\xff", NULL },
        { "a: \"b\\0c\"", NULL },
        { "{a: 1, a: 2}", NULL },
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char sentence[MESSAGE_MAX] = "";
        json_t *got = kube_yaml_to_json("the body", table[i][0], strlen(table[i][0]), sentence);
        if (!table[i][1]) {
            assert_null(got);
            assert_int_equal(strncmp(sentence, "the body", 8), 0);
            continue;
        }
        json_t *wanted = json_loads(table[i][1], JSON_DECODE_ANY, NULL);
        if (!json_equal(got, wanted))
            fail_msg("%s: %s", table[i][0], got ? json_dumps(got, JSON_ENCODE_ANY) : sentence);
        json_decref(got);
        json_decref(wanted);
    }
}

/* libyaml takes a time for these that grows with their square. */
static void anchors_and_tags_have_limits(void **)
{
    for (int tags = 0; tags < 2; tags++) {
        for (int more = 0; more < 2; more++) {
            static char text[32 * 1024];
            char sentence[MESSAGE_MAX] = "", *at = text;
            for (int i = 0; i < (tags ? 10 : 1000) + more; i++)
                at += tags ? sprintf(at, "%%TAG !%d! x\n", i) : sprintf(at, "- &a%d x\n", i);
            strcpy(at, tags ? "--- x\n" : "");
            json_t *got = kube_yaml_to_json("the body", text, strlen(text), sentence);
            assert_int_equal(!got, more);
            if (more)
                assert_non_null(strstr(sentence, tags ? "more than 10 lines of %TAG" : "more than 1000 anchors"));
            json_decref(got);
        }
    }
}

/* What libyaml takes for the end of a line, too, and what hides one. */
static void tags_cannot_hide(void **)
{
    static const char wide[] = "\xff\xfe{\0}\0";
    char text[512] = "", sentence[MESSAGE_MAX] = "";
    for (int i = 0; i < 12; i++)
        strcat(text, "%TAG !a! x\xc2\x85");
    assert_null(kube_yaml_to_json("the body", text, strlen(text), sentence));
    assert_non_null(strstr(sentence, "more than 10 lines of %TAG"));
    assert_null(kube_yaml_to_json("the body", wide, sizeof wide - 1, sentence));
}

/* A thousand times a long text. */
static void aliases_do_not_fill_the_memory(void **)
{
    static char text[64 * 1024];
    char sentence[MESSAGE_MAX] = "", *at = text;
    at += sprintf(at, "- &a \"");
    memset(at, 'x', 10000);
    at += 10000;
    at += sprintf(at, "\"\n");
    for (int i = 0; i < 900; i++)
        at += sprintf(at, "- *a\n");
    assert_null(kube_yaml_to_json("the body", text, strlen(text), sentence));
    assert_non_null(strstr(sentence, "2 MiB of text"));
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(documents_become_values), cmocka_unit_test(anchors_and_tags_have_limits),
                                        cmocka_unit_test(tags_cannot_hide), cmocka_unit_test(aliases_do_not_fill_the_memory) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
