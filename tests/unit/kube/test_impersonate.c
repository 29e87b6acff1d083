/* Whom a user acts as: from the kubeconfig to the lines of a request. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "kube/internal.h"
#include "kube/kubeconfig.h"
#include "leasehold/errors.h"

/* The lines for a user with these fields, or NULL and the sentence. Freed by the next call. */
static const char *lines_of(const char *fields, char sentence[MESSAGE_MAX])
{
    static char *lines;
    char *text = NULL;
    struct kubeconfig k;
    free(lines);
    lines = NULL;
    sentence[0] = '\0';
    assert_true(asprintf(&text,
                         "clusters: [{name: c, cluster: {server: 'https://h'}}]\nusers: [{name: u, user: {%s}}]\n"
                         "contexts: [{name: x, context: {cluster: c, user: u}}]\ncurrent-context: x\n",
                         fields) > 0);
    const struct kubeconfig_source source = { "FILE", text, strlen(text) };
    const struct kubeconfig_choice choice = {};
    if (kubeconfig_parse("FILE", &source, 1, &choice, &k, sentence) == 0) {
        if (kube_impersonate(&k, "FILE: user \"u\"", &lines, sentence) != 0)
            assert_null(lines);
        kubeconfig_clear(&k);
    }
    free(text);
    return lines;
}

static void refused(const char *fields, const char *words)
{
    char sentence[MESSAGE_MAX];
    const char *lines = lines_of(fields, sentence);
    if (lines || !strstr(sentence, words) || !strstr(sentence, "user \"u\""))
        fail_msg("%s\ngives %s, \"%s\" and not \"%s\"", fields, lines ? lines : "nothing", sentence, words);
}

static void each_field_has_its_lines(void **)
{
    char sentence[MESSAGE_MAX];
    assert_null(lines_of("token: t", sentence));
    assert_string_equal(sentence, "");
    assert_string_equal(lines_of("as: jane doe", sentence), "Impersonate-User: jane doe\n");
    assert_string_equal(
        lines_of("as: x, as-uid: 7, as-groups: [a, '', \"b, c\"], as-user-extra: {example.com/a%b: [p, q], K-1: [r], none: []}", sentence),
        "Impersonate-User: x\nImpersonate-Uid: 7\nImpersonate-Group: a\nImpersonate-Group: b, c\n"
        "Impersonate-Extra-example.com%2Fa%25b: p\nImpersonate-Extra-example.com%2Fa%25b: q\nImpersonate-Extra-K-1: r\n");
}

static void nothing_can_end_a_line(void **)
{
    refused("as: \"x\\nAuthorization: y\"", "control character");
    refused("as: x, as-uid: \"1\\r\"", "control character");
    refused("as: x, as-groups: [\"a\\nb\"]", "as-groups of user \"u\" must be a list of texts without control characters");
    refused("as: x, as-user-extra: {k: [\"a\\nb\"]}", "k of as-user-extra of user \"u\" must be");
    refused("as: x, as-user-extra: {k: a}", "must be a list");
    refused("as: x, as-user-extra: {[k]: [a]}", "has a key that is not text");
    refused("as: x, as-groups: [[a]]", "must be a list of texts");
}

static void groups_want_a_user(void **)
{
    refused("as-uid: 7", "but no user");
    refused("as-groups: [a]", "but no user");
    refused("as-user-extra: {k: [a]}", "but no user");
}

static void there_is_a_limit(void **)
{
    static char fields[KUBE_IMPERSONATION_MAX + 64], sentence[MESSAGE_MAX];
    size_t rest = KUBE_IMPERSONATION_MAX - strlen("Impersonate-User: \n");
    snprintf(fields, sizeof fields, "as: %0*d", (int)rest, 0);
    assert_int_equal(strlen(lines_of(fields, sentence)), KUBE_IMPERSONATION_MAX);
    snprintf(fields, sizeof fields, "as: %0*d", (int)rest + 1, 0);
    refused(fields, "more than 16384 bytes");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_field_has_its_lines),
        cmocka_unit_test(nothing_can_end_a_line),
        cmocka_unit_test(groups_want_a_user),
        cmocka_unit_test(there_is_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
