/* Whether an update keeps the Pod template that the server has stored. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/append.h"
#include "inject/stream.h"
#include "inject/template.h"

static json_t *parse(const char *template)
{
    char yaml[1024] = "", message[MESSAGE_MAX];
    append_text(yaml, sizeof yaml, "spec: {template: {%s}}", template);
    json_t *documents = stream_read(yaml, strlen(yaml), message);
    assert_non_null(documents);
    return documents;
}

static bool is_kept(const char *running, const char *manifest)
{
    json_t *old = parse(running), *new = parse(manifest);
    bool result = template_is_kept(json_array_get(old, 0), json_array_get(new, 0));
    json_decref(old);
    json_decref(new);
    return result;
}

#define POD(fields) "spec: {containers: [{name: a}], " fields "}"
#define CONTAINER(fields) "spec: {containers: [{name: a, " fields "}]}"
#define PULLS(image, policy) is_kept(CONTAINER("image: '" image "', imagePullPolicy: " policy), CONTAINER("image: '" image "'"))
#define ANNOTATED(key) "metadata: {annotations: {" key ": now}}"

static void what_the_server_adds_or_rewrites_is_no_change(void **state)
{
    (void)state;
    assert_true(is_kept(POD("restartPolicy: Always, securityContext: {}, dnsPolicy: ClusterFirst"), POD("volumes: []")));
    assert_true(is_kept(POD("serviceAccountName: x, serviceAccount: x"), POD("serviceAccountName: x")));
    assert_true(is_kept(POD("volumes: [{secret: {defaultMode: 256}}]"), POD("volumes: [{secret: {defaultMode: 0400}}]")));
    assert_true(is_kept(CONTAINER("resources: {}, env: [{name: A}]"), CONTAINER("env: [{name: A, value: ''}]")));
    assert_true(is_kept(CONTAINER("resources: {limits: {cpu: 500m}}"), CONTAINER("resources: {limits: {cpu: 0.5}}")));
    assert_true(is_kept(CONTAINER("x: {httpGet: {port: 80, path: /, scheme: HTTP}}"), CONTAINER("x: {httpGet: {port: 80}}")));
    assert_true(is_kept(ANNOTATED("kubectl.kubernetes.io/restartedAt"), "metadata: {creationTimestamp: null}"));
}

static void the_default_pull_policy_depends_on_the_image(void **state)
{
    (void)state;
    assert_true(PULLS("a", "Always") && PULLS("a:latest", "Always") && PULLS("host:5000/a", "Always"));
    assert_true(PULLS("a:1", "IfNotPresent") && PULLS("a@sha256:1", "IfNotPresent") && PULLS("a:latest@sha256:1", "Always"));
    assert_false(PULLS("a:1", "Always") || PULLS("a", "IfNotPresent"));
}

static void a_changed_added_or_removed_field_is_a_change(void **state)
{
    (void)state;
    static const char *const fields[] = {
        CONTAINER(""),
        CONTAINER("image: a"),
        CONTAINER("image: b"),
        CONTAINER("args: [a]"),
        CONTAINER("args: [a, b]"),
        CONTAINER("restartPolicy: Always"),
        CONTAINER("securityContext: {}"),
        CONTAINER("securityContext: {privileged: false}"),
        CONTAINER("securityContext: {privileged: true}"),
        CONTAINER("resources: {limits: {cpu: 1}}"),
        CONTAINER("resources: {limits: {cpu: 2}}"),
        CONTAINER("resources: {limits: {cpu: 1, memory: 1Gi}}"),
        POD("terminationGracePeriodSeconds: 31"),
        "metadata: {}, " POD("priority: 1"),
        ANNOTATED("checksum") ", " POD("priority: 1"),
    };
    size_t count = sizeof fields / sizeof *fields;
    for (size_t old = 0; old < count; old++)
        for (size_t next = 0; next < count; next++)
            if (is_kept(fields[old], fields[next]) != (old == next))
                fail_msg("wrong for an update from `%s` to `%s`", fields[old], fields[next]);
    assert_false(is_kept("metadata: {}", ANNOTATED("kubectl.kubernetes.io/restartedAt")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_the_server_adds_or_rewrites_is_no_change),
        cmocka_unit_test(the_default_pull_policy_depends_on_the_image),
        cmocka_unit_test(a_changed_added_or_removed_field_is_a_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
