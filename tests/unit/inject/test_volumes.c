/* Which containers write data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "inject/internal.h"

#define CLAIM "persistentVolumeClaim: {claimName: data}"
#define MOUNT "volumeMounts: [{name: v, mountPath: /data}], "

enum { TEXT_MAX = 16384 };

struct example {
    const char *volume;          /* the source of the volume v; NULL: a claim */
    const char *container, *pod; /* further pairs */
};

static struct inject_request request = { .image = "leasehold", .container = "c" };
static struct inject last; /* the latest example */

static const char *or_empty(const char *text)
{
    return text ? text : "";
}

static void plan_example(struct example e)
{
    char input[TEXT_MAX];
    snprintf(input, sizeof input,
             "{kind: Deployment, apiVersion: apps/v1, metadata: {name: app}, spec: {selector: {matchLabels: &labels {app: a}}, template: "
             "{metadata: {labels: *labels}, spec: {containers: [&c {name: c, image: own, command: [work], %s}], "
             "volumes: [{name: v, %s}], %s}}}}\n",
             or_empty(e.container), e.volume ? e.volume : CLAIM, or_empty(e.pod));
    inject_free(&last);
    assert_true(inject_plan(&request, input, strlen(input), &last));
}

static bool writes_data(void)
{
    json_t *data_volumes = inject_data_volumes(last.workload);
    bool writes = inject_writes_data(data_volumes, last.container);
    json_decref(data_volumes);
    return writes;
}

#define EXPECT_DATA(writes, ...)                                                                                                           \
    do {                                                                                                                                   \
        plan_example((struct example){ __VA_ARGS__ });                                                                                     \
        assert_int_equal(writes_data(), writes);                                                                                           \
    } while (0)

static void a_writable_persistent_volume_holds_data(void **)
{
    EXPECT_DATA(true, .container = MOUNT);
    EXPECT_DATA(true, .container = MOUNT, .volume = "persistentVolumeClaim: {claimName: data, readOnly: false}");
    EXPECT_DATA(true, .container = MOUNT, .volume = "nfs: {server: files, path: /}");
    EXPECT_DATA(true, .container = MOUNT, .volume = "csi: {driver: files}");
    EXPECT_DATA(true, .container = MOUNT, .volume = "emptyDir: null, " CLAIM);
    EXPECT_DATA(true, .container = "volumeDevices: [{name: v, devicePath: /dev/data}]");
    EXPECT_DATA(true, .container = "volumeMounts: [{name: v, mountPath: /a, readOnly: true}, {name: v, mountPath: /b, readOnly: false}]");
}

static void other_volumes_hold_none(void **)
{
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

static void a_claim_template_replaces_a_volume(void **)
{
    plan_example((struct example){ .container = MOUNT, .volume = "emptyDir: {}" });
    assert_false(writes_data());
    tree_set(last.workload, "spec.volumeClaimTemplates", json_pack("[{s{ss}}]", "metadata", "name", "v"));
    assert_true(writes_data());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_writable_persistent_volume_holds_data),
        cmocka_unit_test(other_volumes_hold_none),
        cmocka_unit_test(a_claim_template_replaces_a_volume),
    };
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    inject_free(&last);
    return failures;
}
