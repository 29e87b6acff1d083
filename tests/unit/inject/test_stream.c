/* Values pass as kubectl reads them, and the input has limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/yaml_limits.h"
#include "inject/stream.h"

static void passes(const char *input, const char *expected)
{
    char message[MESSAGE_MAX];
    json_t *documents = stream_read(input, strlen(input), message);
    assert_string_equal(message, "");
    char *output = stream_write(documents);
    assert_string_equal(output, expected ? expected : input);
    free(output);
    json_decref(documents);
}

/* `error` NULL: there is none. */
static void reads(const char *input, const char *error)
{
    char message[MESSAGE_MAX];
    json_t *documents = stream_read(input, strlen(input), message);
    assert_int_equal(documents == NULL, error != NULL);
    if (error && !strstr(message, error))
        fail_msg("%s", message);
    json_decref(documents);
}

static void reads_repeated(const char *before, const char *piece, size_t count, const char *after, const char *error)
{
    char *input = test_malloc(strlen(before) + count * strlen(piece) + strlen(after) + 1), *end = stpcpy(input, before);
    for (size_t i = 0; i < count; i++)
        end = stpcpy(end, piece);
    memcpy(end, after, strlen(after) + 1);
    reads(input, error);
    test_free(input);
}

static void types_stay(void **)
{
    passes("- 0644\n- on\n- 1e3\n- 123456789012345678901234567890\n- 2001-01-01\n- null\n- !!binary aGk=\n", NULL);
    passes("- \"0644\"\n- \"yes\"\n- \"1e3\"\n- \"1_000\"\n- \"2001-01-01\"\n- \"null\"\n- \"\"\n- \"a\\0b\"\n", NULL);
    passes("on: 1\n\"off\": 2\n\"<<\": |\n  a\n  b\n", NULL);
    passes("[!!str 5, ~, 'n']", "- \"5\"\n- null\n- \"n\"\n");
}

static void only_a_repeated_kind_is_rejected(void **)
{
    reads("kind: Service\nspec: {}\nkind: Deployment\n", "line 3 has a second `kind` in one document: put a line with ---");
    reads("a: 1\n---\nkind: Service\n\"kind\": Service\n", "line 4 has a second `kind`");
    passes("kind: Service\n---\nkind: Service\n", NULL);
    passes("kind: A\nspec: 1\nspec: 2\nref: {kind: B, kind: C}\n", "kind: A\nspec: 2\nref:\n  kind: C\n");
    passes("<<: {kind: A}\nkind: B\n", "kind: B\n");
}

static void json_and_several_documents(void **)
{
    passes("{\"a\": \"no\",\n\t\"b\": 1.5} {\"c\": \"\\ud83d\\ude00\"}\n", "a: \"no\"\nb: 1.5\n---\nc: \"\\U0001F600\"\n");
    passes("{\"a\": 1}\n---\n# empty\n---\nb: 2\r\n", "a: 1\n---\nb: 2\n");
}

static void line_ends_are_kubectls(void **)
{
    passes("a: |\n  b", "a: |\n  b\n");
    passes("a: |-\n  b", "a: b\n");
    passes("a: |+\r\n  b\r", "a: |\n  b\n");
    passes("a: |\r\r\n  b\r\r\n  c", "a: |\n  b\n  c\n");
    passes("- \"a\\nb\\L\"\n- \"a\\nb\\P\"\n- \"a\\nb\\N\"\n", NULL);
}

static void utf16_is_decoded_or_rejected(void **)
{
    static const uint16_t text[] = { 0xfeff, '|', '\n', ' ', 0xe9, 0xd83d, 0xde00 };
    char message[MESSAGE_MAX];
    json_t *documents = stream_read((const char *)text, sizeof text, message);
    assert_string_equal(json_string_value(json_array_get(documents, 0)), "\u00e9\U0001f600\n");
    json_decref(documents);

    for (size_t cut = 1; cut <= 3; cut++) {
        assert_null(stream_read((const char *)text, sizeof text - cut, message));
        assert_non_null(strstr(message, "save the input as UTF-8"));
    }
}

static void merges_are_kubectls(void **)
{
    passes("- &m {a: 1}\n- {a: 0, <<: [*m, {a: 2, b: 2, c: 2}], c: 3}", "- a: 1\n- a: 1\n  b: 2\n  c: 3\n");
}

static void errors_name_the_place(void **)
{
    reads("a: 1\n\tb: 2", "line 2 is not YAML");
    reads("a:\n  \tb: 2", "line 2 has a tab: indent with spaces");
    reads("a:\xc2\xa0 1\nb: 2", "line 1 has a no-break space");
    reads("```yaml\na: 1\n```", "line 1 has a code fence");
    reads("a: 1\n```", "line 2 has a code fence");
    reads("a: '\t'\nb: 1\nc: ]\nd: '\t'", "write YAML or JSON");
    reads("a: \xe9\n\n", "UTF-8");
    reads("a: {{ .Values.a }}", "render it first");
    reads("&a [*a]", "line 1 has an alias");
    reads("&a b\n---\n*a", "line 3 has an alias");
    reads("<<: 1", "no mapping");
}

static void limits(void **)
{
    reads_repeated("", "- ", YAML_DEPTH_MAX - 1, "a", NULL);
    reads_repeated("", "- ", YAML_DEPTH_MAX, "a", "levels");
    reads_repeated("- &a [b]\n", "- ", YAML_DEPTH_MAX - 1, "*a", "levels");
    reads_repeated("[&a b", ",*a", STREAM_ALIASES_MAX, "]", NULL);
    reads_repeated("[&a b", ",*a", STREAM_ALIASES_MAX + 1, "]", "aliases");
    reads_repeated("", "%TAG !a! b\n--- c\n...\n", YAML_TAGS_MAX, "", NULL);
    reads_repeated("", "%TAG !a! b\n--- c\n...\n", YAML_TAGS_MAX + 1, "", "more than 10 lines of %TAG");
    reads_repeated("[", "true,", STREAM_VALUES_MAX - 2, "true]", NULL);
    reads_repeated("[", "true,", STREAM_VALUES_MAX - 1, "true]", "values");
    reads_repeated("", "                ", STREAM_BYTES_MAX / 16, "", NULL);
    reads_repeated("", "                ", STREAM_BYTES_MAX / 16, " ", "bytes");
    reads_repeated("- &a [~, ~, ~, ~, ~, ~, ~, ~]\n", "- &a [*a, *a, *a, *a]\n", 30, "", "values");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(types_stay),
        cmocka_unit_test(only_a_repeated_kind_is_rejected),
        cmocka_unit_test(json_and_several_documents),
        cmocka_unit_test(line_ends_are_kubectls),
        cmocka_unit_test(utf16_is_decoded_or_rejected),
        cmocka_unit_test(merges_are_kubectls),
        cmocka_unit_test(errors_name_the_place),
        cmocka_unit_test(limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
