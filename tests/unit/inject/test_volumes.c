/* Which containers write data, and what becomes of the variable that 0.1.14 has set for them. Each output also goes through a second pass,
 * which must change nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "inject/internal.h"

#define NAME "LEASEHOLD_POD_HAS_DATA"
#define MARK "leasehold.dev/own-pod-has-data"
#define CLAIM "persistentVolumeClaim: {claimName: data}"
#define MOUNT "volumeMounts: [{name: v, mountPath: /data}], "
#define ENV(pairs) "env: [{name: " NAME ", " pairs "}], "
#define ABSENT "(absent)"

enum { TEXT_MAX = 16384 };

struct example {
    const char *volume;          /* the source of the volume v; NULL: a claim */
    const char *container, *pod; /* further pairs */
};

static struct inject_request request = { .container = "c" };
static struct inject last; /* the latest pass */
static char output[TEXT_MAX];

static const char *or_empty(const char *text)
{
    return text ? text : "";
}

static json_t *variable_of(json_t *container)
{
    return tree_find(tree_get(container, "env"), "name", NAME);
}

static void plan(const char *input)
{
    inject_free(&last);
    assert_true(inject_plan(&request, input, strlen(input), &last));
}

static void render(void)
{
    json_t *names = json_pack("[s]", "app");
    char *text = inject_render(&last, &(struct inject_needs){ .groups = names, .locks = names, .stop_s = 30, .healthy_s = 5 });
    assert_non_null(text);
    assert_in_range(snprintf(output, sizeof output, "%s", text), 1, sizeof output - 1);
    free(text);
    json_decref(names);
}

/* Finishes the planned pass, and returns the value of the variable. */
static const char *finish(void)
{
    static char once[TEXT_MAX];
    render();
    memcpy(once, output, sizeof once);
    plan(once);
    render();
    assert_string_equal(once, output);

    assert_null(strstr(output, "--stop-timeout"));
    TREE_EACH (helper, tree_get(last.pod, "initContainers"))
        assert_null(variable_of(helper));
    return variable_of(last.container) ? tree_text(variable_of(last.container), "value") : ABSENT;
}

static void plan_example(struct example e)
{
    char input[TEXT_MAX];
    snprintf(input, sizeof input,
             "{kind: Deployment, apiVersion: apps/v1, metadata: {name: app}, spec: {selector: {matchLabels: &labels {app: a}}, template: "
             "{metadata: {labels: *labels}, spec: {containers: [&c {name: c, image: own, command: [work], %s}], "
             "volumes: [{name: v, %s}], %s}}}}\n",
             or_empty(e.container), e.volume ? e.volume : CLAIM, or_empty(e.pod));
    request.image = "leasehold:0.1.14";
    plan(input);
}

static bool writes_data(void)
{
    json_t *data_volumes = inject_data_volumes(last.workload);
    bool writes = inject_writes_data(data_volumes, last.container);
    json_decref(data_volumes);
    return writes;
}

/* The output never depends on it. */
#define EXPECT_DATA(writes, ...)                                                                                                           \
    do {                                                                                                                                   \
        plan_example((struct example){ __VA_ARGS__ });                                                                                     \
        assert_int_equal(writes_data(), writes);                                                                                           \
        assert_string_equal(finish(), ABSENT);                                                                                             \
    } while (0)

static void a_writable_persistent_volume_holds_data(void **state)
{
    (void)state;
    EXPECT_DATA(true, .container = MOUNT);
    EXPECT_DATA(true, .container = MOUNT, .volume = "persistentVolumeClaim: {claimName: data, readOnly: false}");
    EXPECT_DATA(true, .container = MOUNT, .volume = "nfs: {server: files, path: /}");
    EXPECT_DATA(true, .container = MOUNT, .volume = "csi: {driver: files}");
    EXPECT_DATA(true, .container = MOUNT, .volume = "emptyDir: null, " CLAIM);
    EXPECT_DATA(true, .container = "volumeDevices: [{name: v, devicePath: /dev/data}]");
    EXPECT_DATA(true, .container = "volumeMounts: [{name: v, mountPath: /a, readOnly: true}, {name: v, mountPath: /b, readOnly: false}]");
}

static void other_volumes_hold_none(void **state)
{
    (void)state;
    static const char *const sources[] = { "",
                                           "emptyDir: {}",
                                           "ephemeral: {volumeClaimTemplate: {}}",
                                           "configMap: {name: a}",
                                           "secret: {secretName: a}",
                                           "projected: {}",
                                           "downwardAPI: {}",
                                           "image: {reference: a}",
                                           "gitRepo: {repository: a}",
                                           "hostPath: {path: /run}",
                                           "csi: {driver: secrets, readOnly: true}",
                                           "persistentVolumeClaim: {claimName: data, readOnly: true}" };
    for (size_t i = 0; i < sizeof sources / sizeof *sources; i++)
        EXPECT_DATA(false, .container = MOUNT, .volume = sources[i]);
    EXPECT_DATA(false, .container = "volumeMounts: [{name: v, mountPath: /data, readOnly: true}]");
    EXPECT_DATA(false, .pod = "initContainers: [{name: other, " MOUNT "}]");
    EXPECT_DATA(false, .pod = "containers: [*c, {name: other, " MOUNT "}]");
}

static void a_claim_template_replaces_a_volume(void **state)
{
    (void)state;
    plan_example((struct example){ .container = MOUNT, .volume = "emptyDir: {}" });
    assert_false(writes_data());
    tree_set(last.workload, "spec.volumeClaimTemplates", json_pack("[{s{ss}}]", "metadata", "name", "v"));
    assert_true(writes_data());
}

static void the_users_value_stays(void **state)
{
    (void)state;
    plan_example((struct example){ .container = ENV("value: 'yes'") });
    assert_string_equal(finish(), "yes");
    assert_null(strstr(output, MARK));

    plan_example((struct example){ .container = MOUNT ENV("value: 'no'") });
    assert_string_equal(finish(), "no");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_writable_persistent_volume_holds_data),
        cmocka_unit_test(other_volumes_hold_none),
        cmocka_unit_test(a_claim_template_replaces_a_volume),
        cmocka_unit_test(the_users_value_stays),
    };
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    inject_free(&last);
    return failures;
}
