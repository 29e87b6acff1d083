/* The findings of `preflight --live`, from facts that are written as JSON with single quotes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/append.h"
#include "cli/preflight/judge.h"

#define POD(owner, spec)                                                                                                                   \
    "{'kind': 'Pod', 'metadata': {'labels': {'pod-template-hash': 'h'}, 'ownerReferences': [{'kind': 'ReplicaSet', 'name': '" owner        \
    "-h'}]}, 'spec': {" spec "}}"
#define DEFAULT(metadata, rest) "{'kind': 'ServiceAccount', 'metadata': {'name': 'default'" metadata "}" rest "}"
#define BINDING(subject) "{'kind': 'RoleBinding', 'metadata': {'name': 'b'}, 'roleRef': {'name': 'r'}, 'subjects': [{" subject "}]}"
#define RANGE(rule) "{'kind': 'LimitRange', 'metadata': {'name': 'r'}, 'spec': {'limits': [{'type': 'Container', " rule "}]}}"

struct example {
    const char *pod, *container;                /* YAML that is added to the input */
    const char *objects, *accounts, *unchecked; /* the items of these facts */
    const char *version;
    const char *finds; /* the beginning of the only warning or failure; NULL: there is none */
};

#define CHECK(...) check((struct example){ __VA_ARGS__ })

static const char *or_empty(const char *text)
{
    return text ? text : "";
}

static json_t *parse(const char *before, const char *text, const char *after)
{
    char json[4096] = "";
    append_text(json, sizeof json, "%s%s%s", before, or_empty(text), after);
    for (char *quote = strchr(json, '\''); quote; quote = strchr(quote, '\''))
        *quote = '"';
    json_t *value = json_loads(json, 0, NULL);
    assert_non_null(value);
    return value;
}

static char *convert(struct example e, const struct inject_request *request, struct inject *ret)
{
    char input[2048] = "";
    append_text(input, sizeof input,
                "{apiVersion: apps/v1, kind: Deployment, metadata: {name: app}, spec: {selector: {}, template: {spec: "
                "{containers: [{name: app, image: app, command: [work], %s}], %s}}}}",
                or_empty(e.container), or_empty(e.pod));
    json_t *names = json_pack("[s]", "app");
    const struct inject_needs needs = { .groups = names, .locks = names };
    assert_true(inject_plan(request, input, strlen(input), ret));
    char *output = inject_render(ret, &needs);
    json_decref(names);
    return output;
}

static void expect(const struct doctor_report *r, const char *wanted)
{
    char found[4096] = "";
    int count = 0;
    for (const struct doctor_finding *f = r->list; f < r->list + r->count; f++) {
        if (f->grade == DOCTOR_OK)
            continue;
        append_text(found, sizeof found, "%s %s: %s; %s\n", doctor_grade_name(f->grade), f->what, f->finding, f->advice);
        count++;
    }
    if (count != (wanted ? 1 : 0) || strncmp(found, or_empty(wanted), strlen(or_empty(wanted))) != 0)
        fail_msg("wanted `%s`, found: %s", or_empty(wanted), found);
}

/* Also checks that the cluster does not change the output, and that a repeated step adds no finding. */
static void check(struct example e)
{
    static struct doctor_report report;
    struct facts f = { .namespace_ = "shop",
                       .version = parse("{'gitVersion': '", e.version ? e.version : "v1.34.3", "'}"),
                       .objects = parse("[", e.objects, "]"),
                       .accounts = parse("[", e.accounts, "]"),
                       .unchecked = parse("[", e.unchecked, "]") };
    const struct inject_request offline = { .image = "leasehold" }, live = { .image = "leasehold", .cluster = f.objects };
    struct inject alone, j;
    char *offline_output = convert(e, &offline, &alone), *output = convert(e, &live, &j);
    if (output)
        assert_string_equal(output, offline_output);

    report.count = 0;
    judge_step(&report, "conversion", &j, DOCTOR_FAIL);
    judge_step(&report, "standbys", &j, DOCTOR_WARN);
    judge_setup(&report, &f, &j);
    expect(&report, e.finds);

    free(output);
    free(offline_output);
    inject_free(&j);
    inject_free(&alone);
    json_decref(f.version);
    json_decref(f.objects);
    json_decref(f.accounts);
    json_decref(f.unchecked);
}

static void a_limit_range_judges_the_offline_output(void **)
{
    static const char sized[] = "resources: {limits: {memory: 32Mi}}", unlimited[] = "resources: {requests: {cpu: 50m}}";
    CHECK(.container = sized, .objects = RANGE("'max': {'memory': '64Mi'}"));
    CHECK(.container = sized, .objects = RANGE("'max': {'memory': '48Mi'}"),
          .finds = "fail conversion: LimitRange r would reject the memory of the added containers; give --helper-resources memory=48Mi");
    CHECK(.container = unlimited, .objects = RANGE("'default': {'cpu': '100m'}, 'maxLimitRequestRatio': {'cpu': '2'}"));
    CHECK(.container = unlimited, .objects = RANGE("'default': {'cpu': '101m'}, 'maxLimitRequestRatio': {'cpu': '2'}"),
          .finds = "fail conversion: LimitRange r would reject the cpu");
    CHECK(.objects = RANGE("'min': {'cpu': '200m'}, 'default': {'cpu': '1'}")); /* the server gives the helpers this default */
}

static void only_what_the_pods_lose_of_default_counts(void **)
{
    static const char with_secret[] = DEFAULT("", ", 'imagePullSecrets': [{'name': 's'}]");
    CHECK(.accounts = with_secret, .finds = "warn account");
    CHECK(.accounts = with_secret, .pod = "imagePullSecrets: [{name: own}]");
    CHECK(.accounts = DEFAULT("", ", 'imagePullSecrets': [{'name': 'default-dockercfg-x'}]"));
    CHECK(.accounts = DEFAULT(", 'annotations': {'kubectl.kubernetes.io/last-applied-configuration': ''}", ""));
    CHECK(.accounts = BINDING("'kind': 'ServiceAccount', 'name': 'default', 'namespace': 'shop'"), .finds = "warn account");
    CHECK(.accounts = BINDING("'kind': 'ServiceAccount', 'name': 'default', 'namespace': 'other'"));
    CHECK(.accounts = BINDING("'kind': 'User', 'name': 'system:serviceaccount:shop:default'"), .finds = "warn account");
    CHECK(.accounts = BINDING("'kind': 'User', 'name': 'default'"));
}

static void a_proxy_or_gate_is_named_once(void **)
{
    static const char gated[] = POD("app", "'readinessGates': [{'conditionType': 'g'}]");
    CHECK(.objects = POD("app", "'initContainers': [{'name': 'linkerd-proxy'}]") "," POD("app", ""), .finds = "warn mesh");
    CHECK(.objects = gated, .finds = "warn gate");
    CHECK(.objects = gated, .pod = "readinessGates: [{conditionType: g}]", .finds = "warn conversion: a standby may never pass");
}

static void spellings_of_leader_elect(void **)
{
    CHECK(.container = "args: [-leader-elect]", .finds = "warn election");
    CHECK(.container = "args: [--leader-elect=true]", .finds = "warn election");
    CHECK(.container = "args: [--enable-leader-election]", .finds = "warn election");
    CHECK(.container = "args: ['exec manager --leader-elect-id=a --leader-elect --v=2']", .finds = "warn election");
    CHECK(.container = "args: [--leader-elect=false, --leader-election-id=a, --leader-elect-lease-duration=15s]");
    CHECK(.container = "args: [--no-leader-elect, --disable-leader-election]");
}

static void the_releaser_needs_1_29(void **)
{
    CHECK(.version = "v1.29.0+k3s1");
    CHECK(.version = "v1.28.15-gke.1", .finds = "fail version");
    CHECK(.version = "v1.9.0", .finds = "fail version");
    CHECK(.version = "", .finds = "warn unchecked: the server does not show its version");
}

static void unchecked_kinds_share_a_finding(void **)
{
    CHECK(.unchecked = "'Service', 'Rollout'", .finds = "warn unchecked: you may not list these kinds: Service, Rollout;");
}

static void the_check_does_not_recommend_itself(void **)
{
    CHECK(.pod = "runtimeClassName: gvisor");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_limit_range_judges_the_offline_output),
        cmocka_unit_test(only_what_the_pods_lose_of_default_counts),
        cmocka_unit_test(a_proxy_or_gate_is_named_once),
        cmocka_unit_test(spellings_of_leader_elect),
        cmocka_unit_test(the_releaser_needs_1_29),
        cmocka_unit_test(unchecked_kinds_share_a_finding),
        cmocka_unit_test(the_check_does_not_recommend_itself),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
