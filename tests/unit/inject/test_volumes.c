/* When inject declares that the worker has data. Each output also goes through a second pass, which must change nothing. */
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
#define CONFIG_MAP(name, pairs) "---\n{kind: ConfigMap, metadata: {name: " name "}, data: {" pairs "}}\n"
#define FROM_A "envFrom: [{configMapRef: {name: a}}], "
#define ABSENT "(absent)"

enum { TEXT_MAX = 16384 };

struct example {
    const char *volume;          /* the source of the volume v; NULL: a claim */
    const char *container, *pod; /* further pairs */
    const char *beside;          /* further documents */
};

static const struct inject_request request = { .image = "leasehold", .container = "c" };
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
             "volumes: [{name: v, %s}], %s}}}}\n%s",
             or_empty(e.container), e.volume ? e.volume : CLAIM, or_empty(e.pod), or_empty(e.beside));
    plan(input);
}

#define EXPECT(value, ...)                                                                                                                 \
    do {                                                                                                                                   \
        plan_example((struct example){ __VA_ARGS__ });                                                                                     \
        assert_string_equal(finish(), value);                                                                                              \
    } while (0)

/* The user edits the output, and converts it again. Takes over `value`. */
static const char *after_edit(const char *path_in_container, json_t *value)
{
    plan(output);
    tree_set(last.container, path_in_container, value);
    return finish();
}

static json_t *no_mount(void)
{
    return json_array();
}

static json_t *one_mount(void)
{
    return json_pack("[{ss ss}]", "name", "v", "mountPath", "/data");
}

static json_t *env_with(const char *value)
{
    return json_pack("[{ss ss}]", "name", NAME, "value", value);
}

static void a_writable_persistent_volume_holds_data(void **state)
{
    (void)state;
    EXPECT("yes", .container = MOUNT);
    assert_null(strstr(output, MARK));
    EXPECT("yes", .container = MOUNT, .volume = "persistentVolumeClaim: {claimName: data, readOnly: false}");
    EXPECT("yes", .container = MOUNT, .volume = "nfs: {server: files, path: /}");
    EXPECT("yes", .container = MOUNT, .volume = "csi: {driver: files}");
    EXPECT("yes", .container = MOUNT, .volume = "emptyDir: null, " CLAIM);
    EXPECT("yes", .container = "volumeDevices: [{name: v, devicePath: /dev/data}]");
    EXPECT("yes", .container = "volumeMounts: [{name: v, mountPath: /a, readOnly: true}, {name: v, mountPath: /b, readOnly: false}]");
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
        EXPECT(ABSENT, .container = MOUNT, .volume = sources[i]);
    EXPECT(ABSENT, .container = "volumeMounts: [{name: v, mountPath: /data, readOnly: true}]");
    EXPECT(ABSENT, .pod = "initContainers: [{name: other, " MOUNT "}]");
    EXPECT(ABSENT, .pod = "containers: [*c, {name: other, " MOUNT "}]");
}

static void a_claim_template_replaces_a_volume(void **state)
{
    (void)state;
    plan_example((struct example){ .container = MOUNT, .volume = "emptyDir: {}" });
    assert_false(inject_writes_data(&last, last.container));
    tree_set(last.workload, "spec.volumeClaimTemplates", json_pack("[{s{ss}}]", "metadata", "name", "v"));
    assert_true(inject_writes_data(&last, last.container));
}

static void each_pass_follows_the_volumes(void **state)
{
    (void)state;
    EXPECT("yes", .container = MOUNT);
    assert_string_equal(after_edit("env", json_array()), "yes"); /* the user has removed the variable */
    assert_string_equal(after_edit("volumeMounts", no_mount()), ABSENT);
    assert_string_equal(after_edit("env", env_with("yes")), ABSENT);
    assert_string_equal(after_edit("volumeMounts", one_mount()), "yes");
    EXPECT("yes", .container = MOUNT ENV("value: ''"));
}

static void a_no_always_stays(void **state)
{
    (void)state;
    EXPECT("no", .container = MOUNT ENV("value: 'no'"));
    EXPECT("False", .container = MOUNT ENV("value: 'False'"));
    EXPECT("yes", .container = MOUNT);
    assert_string_equal(after_edit("env", env_with("no")), "no");
    assert_string_equal(after_edit("volumeMounts", no_mount()), "no");
    assert_string_equal(after_edit("volumeMounts", one_mount()), "no");
}

static void a_yes_of_the_original_stays(void **state)
{
    (void)state;
    EXPECT("yes", .container = MOUNT ENV("value: 'yes'"), .volume = "hostPath: {path: /data}");
    EXPECT("true", .container = ENV("value: 'true'"));
    EXPECT("yes", .container = MOUNT ENV("value: 'yes'"));
    assert_string_equal(after_edit("volumeMounts", no_mount()), "yes");
    assert_string_equal(after_edit("env", json_array()), ABSENT);
    assert_null(strstr(output, MARK));
}

static void a_reference_stays(void **state)
{
    (void)state;
    EXPECT("$(OTHER)", .container = MOUNT ENV("value: $(OTHER)"));
    EXPECT("", .container = MOUNT ENV("valueFrom: {configMapKeyRef: {name: a, key: b}}"));
    assert_string_equal(after_edit("volumeMounts", no_mount()), "");
    assert_non_null(tree_get(variable_of(last.container), "valueFrom"));
}

static void a_visible_value_of_env_from_is_not_overridden(void **state)
{
    (void)state;
    EXPECT(ABSENT, .container = MOUNT FROM_A, .beside = CONFIG_MAP("a", NAME ": 'no'"));
    EXPECT(ABSENT, .container = MOUNT "envFrom: [{prefix: LEASEHOLD_, configMapRef: {name: a}}, {secretRef: {name: hidden}}]",
           .beside = CONFIG_MAP("a", "POD_HAS_DATA: 'no'"));
    EXPECT(ABSENT, .container = MOUNT "envFrom: [{secretRef: {name: a}}]",
           .beside = "---\n{kind: Secret, metadata: {name: a}, stringData: {" NAME ": 'no'}}");

    EXPECT("yes", .container = MOUNT FROM_A);
    EXPECT("yes", .container = MOUNT FROM_A, .beside = CONFIG_MAP("a", "OTHER: 'no'") CONFIG_MAP("b", NAME ": 'no'"));
    EXPECT("yes", .container = MOUNT "envFrom: [{prefix: APP_, configMapRef: {name: a}}]", .beside = CONFIG_MAP("a", NAME ": 'no'"));
    EXPECT("yes", .container = MOUNT "envFrom: [{configMapRef: {name: a}}, {configMapRef: {name: b}}]",
           .beside = CONFIG_MAP("a", NAME ": 'no'") CONFIG_MAP("b", NAME ": ''"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_writable_persistent_volume_holds_data),
        cmocka_unit_test(other_volumes_hold_none),
        cmocka_unit_test(a_claim_template_replaces_a_volume),
        cmocka_unit_test(each_pass_follows_the_volumes),
        cmocka_unit_test(a_no_always_stays),
        cmocka_unit_test(a_yes_of_the_original_stays),
        cmocka_unit_test(a_reference_stays),
        cmocka_unit_test(a_visible_value_of_env_from_is_not_overridden),
    };
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    inject_free(&last);
    return failures;
}
