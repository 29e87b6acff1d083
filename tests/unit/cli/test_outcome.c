/* What the state, the events and the log of the Pod of `preflight --live` mean. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cli/preflight/outcome.h"

#define STATE(state) "{'status': {'containerStatuses': [{'name': 'app', 'state': " state "}]}}"
#define WAITING(reason, message) STATE("{'waiting': {'reason': '" reason "', 'message': '" message "'}}")
#define INIT_EXIT(policy)                                                                                                                  \
    "{'spec': {'initContainers': [{'name': 'init', 'restartPolicy': " policy "}]},"                                                        \
    " 'status': {'initContainerStatuses': [{'name': 'init', 'state': {'terminated': {'exitCode': 3, 'reason': 'Error'}}}]}}"
#define INSTALLER(program, state)                                                                                                          \
    "{'spec': {'initContainers': [{'name': 'init', 'command': ['" program "']}]},"                                                         \
    " 'status': {'initContainerStatuses': [{'name': 'init', 'state': " state "}]}}"
#define NOT_STARTED(message) "{'terminated': {'exitCode': 128, 'reason': 'StartError', 'message': '" message "'}}"
#define NOT_CREATED(reason, message) "{'waiting': {'reason': '" reason "', 'message': '" message "'}}"
#define UNSCHEDULABLE "{'status': {'conditions': [{'type': 'PodScheduled', 'reason': 'Unschedulable', 'message': 'Insufficient cpu'}]}}"
#define PULLING "{'reason': 'Pulling', 'message': 'Pulling image a'}"
#define MOUNT(message) "[{'reason': 'FailedMount', 'message': '" message "'}]"
#define CREATED                                                                                                                            \
    "'metadata': {'creationTimestamp': '1970-01-01T00:00:00Z', 'annotations': {'kubectl.kubernetes.io/default-container': 'app'}}"
#define PASSED "ok    preflight: no check has failed\n"

static struct doctor_report report;

/* JSON with single quotes. */
static json_t *parse(const char *text)
{
    char *copy = strdup(text);
    for (char *at = copy; (at = strchr(at, '\''));)
        *at = '"';
    json_t *value = json_loads(copy, 0, NULL);
    free(copy);
    assert_non_null(value);
    return value;
}

static void expect(const char *pod_text, const char *events_text, int64_t waited_s, enum outcome_state state, const char *words)
{
    struct outcome o;
    json_t *pod = parse(pod_text), *events = parse(events_text);
    outcome_of_pod(pod, "app", events, waited_s, &o);
    if (o.state != state || !strstr(o.text, words))
        fail_msg("%s with %s: state %d, \"%s\"", pod_text, events_text, o.state, o.text);
    json_decref(pod);
    json_decref(events);
}

static void only_a_lasting_obstacle_stops_the_pod(void **)
{
    expect(WAITING("PodInitializing", ""), "[]", 0, OUTCOME_WAITS, "the Pod");
    expect(WAITING("ErrImagePull", "denied"), "[]", 0, OUTCOME_STOPPED, "app cannot start (ErrImagePull): denied");
    expect(WAITING("ErrImagePull", "pull QPS exceeded"), "[]", 0, OUTCOME_WAITS, "the Pod");
    expect(WAITING("CreateContainerConfigError", "will run as root"), "[]", 0, OUTCOME_STOPPED, "will run as root");
    expect(WAITING("CreateContainerConfigError", "timed out waiting for the condition"), "[]", 0, OUTCOME_WAITS, "the Pod");
    expect(INIT_EXIT("null"), "[]", 0, OUTCOME_STOPPED, "init has ended with status 3");
    expect(INIT_EXIT("'Always'"), "[]", 0, OUTCOME_WAITS, "the Pod");
    expect("{'status': {'phase': 'Failed', 'reason': 'OutOfcpu', 'message': 'full'}}", "[]", 0, OUTCOME_STOPPED, "(OutOfcpu): full");
    expect("{}", MOUNT("secret \\'a\\' not found"), 0, OUTCOME_STOPPED, "secret \"a\" not found");
    expect("{}", MOUNT("configmap \\'kube-root-ca.crt\\' not found"), 0, OUTCOME_WAITS, "kube-root-ca.crt");
    expect("{}", MOUNT("failed to sync secret cache"), 0, OUTCOME_WAITS, "secret cache");
}

static bool advises_folders(const char *pod_text)
{
    struct outcome o;
    json_t *pod = parse(pod_text);
    outcome_of_pod(pod, "app", NULL, 0, &o);
    json_decref(pod);
    assert_int_equal(o.state, OUTCOME_STOPPED);
    return strstr(o.advice, "needs leasehold in /, /usr/local/bin, /usr/bin or /bin") != NULL;
}

static void an_image_without_the_program_is_named(void **)
{
    assert_true(advises_folders(INSTALLER("leasehold", NOT_STARTED("exec: \\'leasehold\\': executable file not found in $PATH"))));
    assert_true(advises_folders(INSTALLER("leasehold", NOT_STARTED("error finding executable in PATH"))));
    assert_true(advises_folders(INSTALLER("leasehold", NOT_CREATED("CreateContainerError", "executable file `leasehold` not found"))));

    assert_false(advises_folders(INSTALLER("leasehold", NOT_STARTED("container init was OOM-killed"))));
    assert_false(advises_folders(INSTALLER("leasehold", NOT_CREATED("ErrImagePull", "leasehold:1: not found"))));
    assert_false(advises_folders(INSTALLER("proxy-init", NOT_STARTED("executable file not found in $PATH"))));
}

static void a_pull_may_take_five_minutes(void **)
{
    expect("{}", "[" PULLING ", {'reason': 'MissingClusterDNS'}]", 5 * 60 + 30, OUTCOME_WAITS, "Pulling image a");
    expect("{}", "[" PULLING ", {'reason': 'Pulled'}]", OUTCOME_LIMIT_S - 1, OUTCOME_WAITS, "the Pod");
    expect("{}", "[" PULLING "]", OUTCOME_LIMIT_S, OUTCOME_STOPPED, "6 minutes for the node: Pulling image a");
    expect(STATE("{'running': {}}"), "[]", OUTCOME_LIMIT_S - 1, OUTCOME_RUNS, "the Pod");
    expect(STATE("{'running': {}}"), "[]", OUTCOME_LIMIT_S, OUTCOME_STOPPED, "6 minutes");
}

static void an_autoscaler_may_add_a_node(void **)
{
    expect(UNSCHEDULABLE, "[]", OUTCOME_AUTOSCALER_S - 1, OUTCOME_WAITS, "Insufficient cpu");
    expect(UNSCHEDULABLE, "[]", OUTCOME_AUTOSCALER_S, OUTCOME_STOPPED, "Insufficient cpu");
    expect(UNSCHEDULABLE, "[{'reason': 'NotTriggerScaleUp'}]", 1, OUTCOME_STOPPED, "Insufficient cpu");
    expect(UNSCHEDULABLE, "[{'reason': 'TriggeredScaleUp'}]", 200, OUTCOME_WAITS, "Insufficient cpu");
    expect(UNSCHEDULABLE, "[{'reason': 'Nominated'}]", 200, OUTCOME_WAITS, "Insufficient cpu");
}

static void other_containers_do_not_count(void **)
{
    expect("{'status': {'phase': 'Running', 'containerStatuses': [{'name': 'proxy', 'state': {'running': {}}},"
           " {'name': 'app', 'state': {'terminated': {'containerID': 'a', 'exitCode': 137, 'reason': 'OOMKilled'}}}]}}",
           "[]", 0, OUTCOME_STOPPED, "app has ended with status 137 (OOMKilled)");
}

static bool is_over(const char *text, int64_t age_s)
{
    json_t *objects = parse(text);
    bool result = outcome_is_over(objects, age_s * 1000000);
    json_decref(objects);
    return result;
}

static void another_check_is_over_at_its_end_or_limit(void **)
{
    const char *pending = "[{'kind': 'Pod', " CREATED ", 'spec': {'activeDeadlineSeconds': 600}}]",
               *role = "[{'kind': 'Role', " CREATED "}]";
    assert_false(is_over(pending, 600));
    assert_true(is_over(pending, 601));
    assert_false(is_over(role, OUTCOME_WITHOUT_POD_S));
    assert_true(is_over(role, OUTCOME_WITHOUT_POD_S + 1));
    assert_true(is_over("[{'kind': 'Pod', " CREATED ", 'status': {'phase': 'Failed'}}]", 1));
    assert_true(
        is_over("[{'kind': 'Pod', " CREATED ", 'status': {'containerStatuses': [{'name': 'app', 'state': {'terminated': {}}}]}}]", 1));
    assert_false(
        is_over("[{'kind': 'Pod', " CREATED ", 'status': {'containerStatuses': [{'name': 'b', 'state': {'terminated': {}}}]}}]", 1));
}

static bool read_log(const char *log, bool is_verbose)
{
    report.count = 0;
    return outcome_of_log(log, is_verbose, &report);
}

static void expect_finding(size_t at, enum doctor_grade grade, const char *what, const char *finding, const char *advice)
{
    assert_true(at < report.count);
    assert_int_equal(report.list[at].grade, grade);
    assert_string_equal(report.list[at].what, what);
    assert_string_equal(report.list[at].finding, finding);
    assert_string_equal(report.list[at].advice, advice);
}

static void a_log_counts_only_with_its_verdict(void **)
{
    assert_false(read_log("ok    server: answers\nwarn  latency: slow\n", false));
    assert_int_equal(report.count, 0);

    assert_true(read_log("fail to log in\nfail  rights: denied; add a rule\r\nfail  preflight: may not work; correct it\nbye", false));
    assert_int_equal(report.count, 1);
    expect_finding(0, DOCTOR_FAIL, "rights", "denied", "add a rule");

    assert_true(read_log("fail  preflight: may not work\n", false));
    assert_true(doctor_failed(&report));
}

static void a_log_may_be_json(void **)
{
    assert_true(read_log("{\"event\":\"check\",\"what\":\"lock\",\"result\":\"warn\",\"finding\":\"a\",\"advice\":\"b\"}\n"
                         "{\"event\":\"check\",\"what\":\"preflight\",\"result\":\"ok\",\"finding\":\"c\",\"advice\":null}\n",
                         false));
    assert_int_equal(report.count, 1);
    expect_finding(0, DOCTOR_WARN, "lock", "a", "b");
}

static void warnings_of_the_node_need_verbose(void **)
{
    const char *log = "warn  memory: a\nwarn  priority: b\nwarn  freezer: c\nwarn  latency: d\nfail  platform: e\n" PASSED;
    assert_true(read_log(log, false));
    assert_int_equal(report.count, 2);
    expect_finding(0, DOCTOR_WARN, "latency", "d", "");
    expect_finding(1, DOCTOR_FAIL, "platform", "e", "");
    assert_true(read_log(log, true));
    assert_int_equal(report.count, 5);
}

static void the_last_line_of_the_log_is_shown(void **)
{
    struct outcome o = { .state = OUTCOME_STOPPED, .text = "ended", .advice = "mend it" };
    report.count = 0;
    outcome_explain(&o, "first\nlast\n", &report);
    expect_finding(0, DOCTOR_FAIL, "pod", "ended, and its log ends with: last", "mend it");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_lasting_obstacle_stops_the_pod), cmocka_unit_test(an_image_without_the_program_is_named),
        cmocka_unit_test(a_pull_may_take_five_minutes),          cmocka_unit_test(an_autoscaler_may_add_a_node),
        cmocka_unit_test(other_containers_do_not_count),         cmocka_unit_test(another_check_is_over_at_its_end_or_limit),
        cmocka_unit_test(a_log_counts_only_with_its_verdict),    cmocka_unit_test(a_log_may_be_json),
        cmocka_unit_test(warnings_of_the_node_need_verbose),     cmocka_unit_test(the_last_line_of_the_log_is_shown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
