/* The step that `inject --live` chooses, from manifests and a cluster that are written as YAML. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/append.h"
#include "cli/inject/step.h"
#include "inject/stream.h"
#include "inject/tree.h"

#define PLAIN "containers: [{name: app, image: app, command: [work]}]"
#define IN_APPLICATION "env: [{name: LEASEHOLD_IN_APPLICATION, value: 'yes'}]"
#define RUNS(words)                                                                                                                        \
    "containers: [{name: app, image: app, " IN_APPLICATION ", command: [/.leasehold/bin/leasehold, run, " words                            \
    ", --stop-signal=TERM, --, work]}]"
#define LOCKED RUNS("app")
#define BY_LABEL "selector: {matchLabels: {app: app}}"
#define RECREATE "strategy: {type: Recreate}, "

#define WORKLOAD(kind, name, spec, pod, status)                                                                                            \
    "{apiVersion: apps/v1, kind: " kind ", metadata: {name: " name ", uid: u, generation: 2}, status: {" status "}, spec: {" spec          \
    ", template: {metadata: {labels: {app: app}}, spec: {" pod "}}}}"
#define ROLLED_OUT "observedGeneration: 2, updatedReplicas: 1"
#define DEPLOYMENT(spec, pod) WORKLOAD("Deployment", "app", spec BY_LABEL, pod, ROLLED_OUT)
#define SET(spec, pod) WORKLOAD("StatefulSet", "app", spec BY_LABEL, pod, ROLLED_OUT)

#define POD_OF(owners, pod, phase)                                                                                                         \
    "{kind: Pod, metadata: {name: p, labels: {app: app, pod-template-hash: h}, ownerReferences: [" owners "]}, spec: {" pod                \
    "}, status: {phase: " phase "}}"
#define OURS "{kind: ReplicaSet, name: app-h}, {kind: StatefulSet, name: app}"
#define POD(pod) POD_OF(OURS, pod, "Running")

struct example {
    const char *input; /* NULL: an unconverted Deployment with one replica */
    const char *option, *value;
    bool has_key_file; /* for --outlive */
    int replicas;
    enum inject_recreate recreate;
    const char *workload, *pods; /* of the cluster */
    bool hides_pods, lacks_namespace;
    bool keeps_template; /* the workload has the template of the output */
};

static json_t *parse(const char *before, const char *text, const char *after)
{
    char yaml[4096] = "", message[MESSAGE_MAX];
    append_text(yaml, sizeof yaml, "%s%s%s", before, text ? text : "", after);
    json_t *documents = stream_read(yaml, strlen(yaml), message);
    assert_non_null(documents);
    json_t *value = json_incref(tree_get(json_array_get(documents, 0), "value"));
    json_decref(documents);
    return value;
}

static void convert(const char *input, const struct inject_request *request, struct inject *ret)
{
    json_t *names = json_pack("[s]", "app");
    const struct inject_needs needs = { .groups = names, .locks = names };
    assert_true(inject_plan(request, input, strlen(input), ret));
    free(inject_render(ret, &needs));
    json_decref(names);
}

/* Writes a text like "first Recreate 1", from the step and its output. */
static void describe(const char *input, const struct step_facts *f, const struct step *s, char ret[MESSAGE_MAX])
{
    struct inject j;
    struct inject_request request = step_request(f, s, *f->input->request);
    request.accept = "stateful-set,default-account";
    convert(input, &request, &j);
    append_text(ret, MESSAGE_MAX, "%s", s->replicas ? "second" : "first");
    if (tree_get(j.workload, "spec.strategy"))
        append_text(ret, MESSAGE_MAX, " %s", tree_text(j.workload, "spec.strategy.type"));
    if (tree_get(j.workload, "spec.replicas"))
        append_text(ret, MESSAGE_MAX, " %d", (int)tree_number(j.workload, "spec.replicas", 0));
    if (tree_is(j.options, "--outlive", "1h"))
        append_text(ret, MESSAGE_MAX, " outlive");
    const char *mark = tree_annotation(j.workload, "leasehold.dev/recreate");
    if (mark[0] && strcmp(mark, "no") != 0)
        append_text(ret, MESSAGE_MAX, " marked");
    if (s->warning[0])
        append_text(ret, MESSAGE_MAX, ", warning: %s", s->warning);
    TREE_EACH (refusal, j.refusals)
        append_text(ret, MESSAGE_MAX, ", but %s", tree_text(refusal, ""));
    inject_free(&j);
}

static void decide(struct example e, char ret[MESSAGE_MAX])
{
    struct inject input;
    struct step step;
    const char *text = e.input ? e.input : DEPLOYMENT("replicas: 1, ", PLAIN);
    struct inject_request request = { .image = "leasehold", .workload = "app", .replicas = e.replicas, .step = INJECT_UNDECIDED };
    request.recreate = e.recreate;
    request.options = e.option ? json_pack("{ss}", e.option, e.value) : json_object();
    if (e.has_key_file)
        tree_set(request.options, "--outlive-key-file", json_string("/key"));
    convert(text, &request, &input);

    struct step_facts f = { .input = &input,
                            .replicas = e.replicas,
                            .namespace_ = "shop",
                            .names_namespace = !e.lacks_namespace,
                            .cluster_options = " --context=c --namespace=shop",
                            .now_us = 1, /* just after the time in OVERDUE */
                            .keeps_template = e.keeps_template,
                            .running.workload = parse("value: ", e.workload, ""),
                            .running.pods = e.hides_pods ? NULL : parse("value: [", e.pods, "]") };
    step_decide(&f, &step);
    ret[0] = '\0';
    if (step.safety == STEP_SAFE)
        describe(text, &f, &step, ret);
    else
        append_text(ret, MESSAGE_MAX, "%s: %s: %s", step.safety == STEP_UNSAFE ? "unsafe" : "unproven", step.cause, step.remedy);

    json_decref(f.running.workload);
    json_decref(f.running.pods);
    inject_free(&input);
    json_decref(request.options);
}

/* A safe step must match as a whole, a refusal or a warning only in its beginning. */
static void expect(int line, const char *wanted, struct example e)
{
    char found[MESSAGE_MAX];
    decide(e, found);
    bool is_refusal = strchr(wanted, ':');
    if (strncmp(found, wanted, is_refusal ? strlen(wanted) : sizeof found) != 0)
        fail_msg("line %d: wanted `%s`, found `%s`", line, wanted, found);
}

#define EXPECT(wanted, ...) expect(__LINE__, wanted, (struct example){ __VA_ARGS__ })
#define FIRST "first Recreate 1"
#define SECOND "second RollingUpdate 3"

static void the_second_step_needs_proof(void **)
{
    static const char first[] = DEPLOYMENT(RECREATE, LOCKED);
    EXPECT(FIRST, .replicas = 3);
    EXPECT(FIRST, .replicas = 3, .workload = DEPLOYMENT("", PLAIN), .pods = POD(PLAIN));
    EXPECT(FIRST, .replicas = 3, .workload = DEPLOYMENT("", PLAIN), .pods = POD(LOCKED));
    EXPECT(FIRST, .replicas = 3, .workload = DEPLOYMENT("replicas: 0, ", PLAIN));
    EXPECT(FIRST, .replicas = 3, .workload = first, .pods = POD(LOCKED) "," POD(PLAIN));
    EXPECT(FIRST, .replicas = 3, .workload = first, .pods = POD(RUNS("other")));
    EXPECT(FIRST, .replicas = 3, .workload = WORKLOAD("Deployment", "app", RECREATE BY_LABEL, LOCKED, "observedGeneration: 2"));
    EXPECT(FIRST, .replicas = 3,
           .workload = WORKLOAD("Deployment", "app", RECREATE BY_LABEL, LOCKED, "observedGeneration: 1, updatedReplicas: 1"));

    EXPECT(SECOND, .replicas = 3, .workload = first, .pods = POD(LOCKED));
    EXPECT(SECOND, .replicas = 3, .workload = first, .pods = POD(LOCKED) "," POD_OF(OURS, PLAIN, "Failed"));
    EXPECT(SECOND, .replicas = 3, .workload = first, .pods = POD_OF("{kind: ReplicaSet, name: other-h}", PLAIN, "Running"));
    EXPECT(SECOND, .replicas = 3, .workload = first,
           .pods = POD("containers: [{" IN_APPLICATION ", command: [vault-env], args: [/.leasehold/bin/leasehold, run, app, --, work]}]"));
}

static void a_stateful_set_has_one_pod_until_the_proof(void **)
{
    static const char input[] = SET("replicas: 1, ", PLAIN), larger[] = SET("replicas: 3, ", PLAIN);
    EXPECT("first 1", .input = input, .replicas = 3, .workload = SET("", PLAIN), .pods = POD(PLAIN));
    EXPECT("first 1", .input = input, .replicas = 3, .workload = SET("", LOCKED), .pods = POD(PLAIN));
    EXPECT("first 1", .input = larger, .replicas = 3);
    EXPECT("second 3", .input = input, .replicas = 3, .workload = SET("", LOCKED), .pods = POD(LOCKED));
}

static void without_replicas_a_converted_workload_stays_as_it_is(void **)
{
    static const char two[] = DEPLOYMENT("replicas: 2, ", PLAIN), omits[] = DEPLOYMENT("", PLAIN);
    EXPECT("second RollingUpdate 5", .workload = DEPLOYMENT("replicas: 5, ", LOCKED));
    EXPECT("second RollingUpdate 5", .input = omits, .workload = DEPLOYMENT("replicas: 5, ", LOCKED));
    EXPECT("second RollingUpdate 5", .input = DEPLOYMENT("replicas: 3, ", LOCKED), .workload = DEPLOYMENT("replicas: 5, ", LOCKED));
    EXPECT("second RollingUpdate 1", .input = two, .workload = DEPLOYMENT("", LOCKED));
    EXPECT("first Recreate 3", .workload = DEPLOYMENT(RECREATE "replicas: 3, ", LOCKED));
    EXPECT("first Recreate", .input = omits, .workload = DEPLOYMENT(RECREATE, LOCKED));
    EXPECT(FIRST, .input = two, .workload = DEPLOYMENT(RECREATE, LOCKED));
    EXPECT("second 3", .input = SET("", PLAIN), .workload = SET("replicas: 3, ", LOCKED));
    EXPECT("first 1", .input = SET("replicas: 3, ", PLAIN), .workload = SET("", LOCKED));

    EXPECT("second RollingUpdate 1", .replicas = 1, .workload = DEPLOYMENT("replicas: 3, ", LOCKED));
}

static void at_0_the_input_decides(void **)
{
    static const char off[] = DEPLOYMENT("replicas: 0, ", LOCKED), two[] = DEPLOYMENT("replicas: 2, ", PLAIN);
    EXPECT("second RollingUpdate 2", .input = two, .workload = off);
    EXPECT("first Recreate 2", .input = two, .workload = DEPLOYMENT(RECREATE "replicas: 0, ", LOCKED));
    EXPECT("second 2", .input = SET("replicas: 2, ", PLAIN), .workload = SET("replicas: 0, ", LOCKED));
    EXPECT("second RollingUpdate 0", .input = DEPLOYMENT("", PLAIN), .workload = off);
    EXPECT("second RollingUpdate 0", .input = DEPLOYMENT("replicas: 0, ", PLAIN), .workload = DEPLOYMENT("replicas: 3, ", LOCKED));
    EXPECT(SECOND, .input = DEPLOYMENT("", PLAIN), .replicas = 3, .workload = off);
}

#define OUTLIVE .option = "--outlive", .value = "1h", .has_key_file = true

static void with_replicas_and_a_key_file_outlive_waits_for_the_second_step(void **)
{
    EXPECT(FIRST, OUTLIVE, .replicas = 3, .workload = DEPLOYMENT("", PLAIN));
    EXPECT(SECOND " outlive", OUTLIVE, .replicas = 3, .workload = DEPLOYMENT(RECREATE, LOCKED));
    EXPECT(FIRST " outlive", OUTLIVE, .workload = DEPLOYMENT("", PLAIN));
    EXPECT(FIRST " outlive", .option = "--outlive", .value = "1h", .replicas = 3, .workload = DEPLOYMENT("", PLAIN));
}

#define RUNNING(words) .workload = DEPLOYMENT("replicas: 3, ", RUNS(words)), .pods = POD(RUNS(words))

static void the_lock_counts_and_not_its_options(void **)
{
    EXPECT(SECOND, RUNNING("app, --lock-name=app, --lock=lease"));
    EXPECT(SECOND, RUNNING("app, --slots=2, --outlive=1h"));
    EXPECT(SECOND, RUNNING("app"), .option = "--slots", .value = "2");
    EXPECT(SECOND, RUNNING("app"), .option = "--one-of", .value = "app");
    EXPECT(SECOND, RUNNING("'--one-of=a,b'"), .option = "--one-of", .value = "b,a");
    EXPECT(SECOND, RUNNING("old, --lock-name, mine"), .option = "--lock-name", .value = "mine");
    EXPECT(SECOND, RUNNING("app, --lock=configmap, --lock-name=leaders"), .option = "--lock", .value = "configmap");

    EXPECT(
        "unsafe: the lock of app would change from Lease mine to Lease app, so two workers could run: repeat the --lock, --lock-name, "
        "--one-of or --container of the last update; to change them, first run `kubectl --context=c --namespace=shop delete deployment/app "
        "--cascade=foreground`",
        RUNNING("app, --lock-name=mine"));
    EXPECT("unsafe: the lock of app would change from Lease mine", RUNNING("app, --lock-name, mine"));
    EXPECT("unsafe: the lock of app would change from Lease a, Lease b to", RUNNING("'--one-of=a,b'"), .option = "--one-of", .value = "a");
    EXPECT("unsafe: the lock of app would change from group old of ConfigMap leaders to group app of ConfigMap leaders",
           RUNNING("old, --lock=configmap"), .option = "--lock", .value = "configmap");
    EXPECT("unsafe: the lock", .workload = DEPLOYMENT(RECREATE, RUNS("app, --lock=configmap")));
}

#define VARIABLE(fields) "{name: LEASEHOLD_IN_APPLICATION, " fields "}"
#define IS(value) VARIABLE("value: '" value "'")
#define FROM(name) VARIABLE("valueFrom: {configMapKeyRef: {name: " name ", key: k}}")
#define PLAIN_WITH(env) "containers: [{name: app, image: app, env: [" env "], command: [work]}]"
#define LOCKED_WITH(env, options)                                                                                                          \
    "containers: [{name: app, image: app, env: [" env "], command: [/.leasehold/bin/leasehold, run, app, " options                         \
    "--stop-signal=TERM, --, work]}]"
#define ORIGINAL(env) .input = DEPLOYMENT("", PLAIN_WITH(env))
#define CONVERTED(env, options) .input = DEPLOYMENT("replicas: 3, ", LOCKED_WITH(env, options))
#define IN_CLUSTER(env, options) .workload = DEPLOYMENT("replicas: 3, ", LOCKED_WITH(env, options)), .pods = POD(LOCKED_WITH(env, options))
#define CHANGES(old, new) "unsafe: the setting in-application of app would change from '" old "' to '" new "'"

static void in_application_must_not_change(void **)
{
    EXPECT(
        CHANGES("no", "yes") ", which can move its lock, so two workers could run: keep 'no', for example with LEASEHOLD_IN_APPLICATION in "
                             "the container's env; to change it, first run `kubectl --context=c --namespace=shop delete deployment/app "
                             "--cascade=foreground`",
        IN_CLUSTER("", ""));
    EXPECT(CHANGES("no", "yes"), IN_CLUSTER(IS("off"), ""));
    EXPECT(CHANGES("no", "yes"), IN_CLUSTER(IS("yes") "," IS("no"), ""));
    EXPECT(CHANGES("yes", "no"), IN_CLUSTER(IS("yes"), ""), ORIGINAL(IS("False")));
    EXPECT(CHANGES("yes", "no"), IN_CLUSTER(IS("yes"), ""), ORIGINAL(IS("")));
    EXPECT(CHANGES("yes", "no"), IN_CLUSTER(IS("yes"), ""), CONVERTED("", ""));

    EXPECT(CHANGES("no", "yes"), IN_CLUSTER(IS("yes"), "--in-application=no, "));
    EXPECT(CHANGES("no", "yes"), IN_CLUSTER("", "--in-application, --in-app=0, "));
    EXPECT(CHANGES("no", "yes"), IN_CLUSTER("", ""), CONVERTED("", "--in-application, "));

    EXPECT(CHANGES("no", "configMapKeyRef a k"), IN_CLUSTER("", ""), ORIGINAL(FROM("a")));
    EXPECT(CHANGES("configMapKeyRef a k", "configMapKeyRef b k"), IN_CLUSTER(FROM("a"), ""), ORIGINAL(FROM("b")));
    EXPECT(CHANGES("$(MODE)", "no"), IN_CLUSTER(IS("$(MODE)"), ""), ORIGINAL(IS("no")));

    EXPECT(CHANGES("no", "yes"), .workload = DEPLOYMENT(RECREATE, LOCKED_WITH("", "")));
    EXPECT(CHANGES("no", "yes"), .workload = DEPLOYMENT("replicas: 0, ", LOCKED_WITH("", "")));
    EXPECT(CHANGES("no", "yes"), .input = SET("", PLAIN), .workload = SET("", LOCKED_WITH("", "")));
}

static void in_application_may_stay_in_other_words(void **)
{
    EXPECT(SECOND, IN_CLUSTER(IS("TRUE"), ""));
    EXPECT(SECOND, IN_CLUSTER(IS("yes"), ""), ORIGINAL(IS("1")));
    EXPECT(SECOND, IN_CLUSTER("", "--in-application, --slots=2, "));
    EXPECT(SECOND, IN_CLUSTER(FROM("a"), "--in-application=on, "));
    EXPECT(SECOND, IN_CLUSTER("", ""), ORIGINAL(IS("no")));
    EXPECT(SECOND, IN_CLUSTER("", ""), CONVERTED("", "")); /* a second pass adds no variable */
    EXPECT(SECOND, IN_CLUSTER(FROM("a"), ""), ORIGINAL(FROM("a")));
    EXPECT(SECOND, IN_CLUSTER(VARIABLE("valueFrom: {fieldRef: {apiVersion: v1, fieldPath: f}}"), ""),
           ORIGINAL(VARIABLE("valueFrom: {fieldRef: {fieldPath: f}}")));

    EXPECT(FIRST, .workload = DEPLOYMENT("", PLAIN_WITH(IS("no"))), .pods = POD(PLAIN_WITH(IS("no"))));
}

static void a_pod_with_another_in_application_lacks_the_lock(void **)
{
    static const char pod[] = POD(LOCKED_WITH("", ""));
    EXPECT(FIRST, .replicas = 3, .workload = DEPLOYMENT(RECREATE, LOCKED), .pods = pod);
    EXPECT("unsafe: app has rolling updates, but its Pod p lacks the lock", .workload = DEPLOYMENT("", LOCKED), .pods = pod);
    EXPECT("unsafe: namespace shop has no Deployment app, but Pod p matches its selector", .pods = pod);
}

#define HELPER "{name: helper, image: helper, " IN_APPLICATION ", command: [/.leasehold/bin/leasehold, run, app, --, help]}"
#define WRONG_CONTAINER "containers: [" HELPER ", {name: app, image: app, command: [work]}]"

static void the_lock_must_guard_the_same_container(void **)
{
    EXPECT("unsafe: app is converted, but its container app runs without the lock", .replicas = 3,
           .workload = DEPLOYMENT(RECREATE, WRONG_CONTAINER));
    EXPECT(FIRST, .replicas = 3, .workload = DEPLOYMENT(RECREATE, LOCKED), .pods = POD(WRONG_CONTAINER));
    EXPECT(SECOND, .replicas = 3, .workload = DEPLOYMENT(RECREATE, "containers: [" HELPER "]")); /* it only gets another name */
}

#define SCALER "{kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {scaleTargetRef: {name: app}, minReplicas: 3, maxReplicas: 3}}"

static void without_pods_the_input_may_be_written_for_the_second_step(void **)
{
    static const char scaled[] = DEPLOYMENT("replicas: 1, ", PLAIN) "\n---\n" SCALER;
    EXPECT("first 1", .input = SET("replicas: 3, ", PLAIN), .replicas = 3, .workload = SET("replicas: 0, ", PLAIN));
    EXPECT(FIRST, .input = scaled, .replicas = 3);
    EXPECT(FIRST ", but HorizontalPodAutoscaler h keeps app at 3 Pods, which works only together with --replicas 3: until", .input = scaled,
           .replicas = 3, .workload = DEPLOYMENT("", PLAIN));
}

static void rolling_updates_never_get_the_first_step(void **)
{
    static const char refusal[] = "unsafe: app has rolling updates, but its Pod p lacks the lock";
    EXPECT(refusal, .replicas = 3, .workload = DEPLOYMENT("", LOCKED), .pods = POD(PLAIN));
    EXPECT(refusal, .workload = DEPLOYMENT("replicas: 3, ", LOCKED), .pods = POD(LOCKED) "," POD(RUNS("other")));
    EXPECT(refusal, .input = SET("", PLAIN), .workload = SET("replicas: 3, ", LOCKED), .pods = POD(PLAIN));
}

static void an_input_that_is_a_second_step_needs_proof(void **)
{
    static const char input[] = DEPLOYMENT("replicas: 3, ", LOCKED);
    EXPECT("unsafe: the input is the output of the second step", .input = input, .workload = DEPLOYMENT("replicas: 3, ", PLAIN));
    EXPECT("unsafe: the input is the output", .input = input, .workload = DEPLOYMENT(RECREATE, LOCKED), .pods = POD(PLAIN));
    EXPECT("unproven: the input is the output", .input = input);
    EXPECT(SECOND, .input = input, .workload = DEPLOYMENT(RECREATE, LOCKED), .pods = POD(LOCKED));
}

#define SELECTING(expression) WORKLOAD("Deployment", "app", "replicas: 1, selector: {matchExpressions: [{" expression "}]}", PLAIN, "")

static void a_missing_workload_may_have_left_pods(void **)
{
    static const char refusal[] = "unsafe: namespace shop has no Deployment app, but Pod p matches its selector";
    static const char orphan[] = POD_OF("", PLAIN, "Running"), of_other[] = POD_OF("{kind: ReplicaSet, name: other-h}", PLAIN, "Running");
    EXPECT(refusal, .pods = orphan);
    EXPECT(refusal, .pods = of_other);
    EXPECT(refusal, .pods = POD(PLAIN));
    EXPECT(refusal, .pods = POD_OF("", RUNS("old"), "Pending"));
    EXPECT(refusal, .pods = of_other, .input = DEPLOYMENT("", PLAIN) "\n---\n{kind: Service, metadata: {name: other}}");
    EXPECT(refusal, .pods = orphan, .input = SELECTING("key: app, operator: In, values: [x, app]"));
    EXPECT(refusal, .pods = orphan, .input = SELECTING("key: app, operator: Exists"));
    EXPECT(refusal, .pods = orphan, .input = SELECTING("key: tier, operator: NotIn, values: [x]"));

    EXPECT(FIRST, .pods = POD_OF("", LOCKED, "Running"));
    EXPECT(FIRST, .pods = POD_OF("", PLAIN, "Succeeded"));
    EXPECT(FIRST, .pods = POD_OF("{kind: Job, name: migrate}", PLAIN, "Running"));
    EXPECT(FIRST, .pods = "{kind: Pod, metadata: {name: p, labels: {app: other}}}");
    EXPECT(FIRST, .pods = of_other,
           .input = DEPLOYMENT("replicas: 1, ", PLAIN) "\n---\n" WORKLOAD("Deployment", "other", BY_LABEL, PLAIN, ""));
    EXPECT(FIRST, .pods = POD_OF("{kind: DaemonSet, name: agent}", PLAIN, "Running"),
           .input = DEPLOYMENT("replicas: 1, ", PLAIN) "\n---\n" WORKLOAD("DaemonSet", "agent", BY_LABEL, PLAIN, ""));
    EXPECT(FIRST, .pods = orphan, .input = SELECTING("key: app, operator: In, values: [x]"));
    EXPECT(FIRST, .pods = orphan, .input = SELECTING("key: app, operator: DoesNotExist"));
}

static void the_first_step_must_replace_the_pod(void **)
{
    static const char set[] = SET("", PLAIN), keeps[] = "unsafe: the updateStrategy of app has OnDelete or a partition";
    EXPECT("unsafe: app is paused", .workload = DEPLOYMENT("paused: true, ", PLAIN));
    EXPECT("unsafe: app is paused", .workload = DEPLOYMENT("paused: true, replicas: 0, ", PLAIN));
    EXPECT("unsafe: app is paused", .workload = DEPLOYMENT(RECREATE "paused: true, ", LOCKED), .pods = POD(PLAIN));
    EXPECT(keeps, .input = set, .workload = SET("updateStrategy: {type: OnDelete}, ", PLAIN));
    EXPECT(keeps, .input = set, .workload = SET("updateStrategy: {rollingUpdate: {partition: 1}}, ", PLAIN));
    EXPECT("unsafe: app has volumeClaimTemplates", .input = set, .workload = SET("volumeClaimTemplates: [{}], ", PLAIN));

    EXPECT("unsafe: app is paused", .input = DEPLOYMENT(RECREATE "paused: true, ", LOCKED), .workload = DEPLOYMENT("", PLAIN));

    EXPECT("first Recreate, but app is paused, so its Pods would stay unconverted: remove spec.paused",
           .input = DEPLOYMENT("paused: true, ", PLAIN), .workload = DEPLOYMENT("paused: true, ", PLAIN));
    EXPECT("first Recreate", .input = DEPLOYMENT("paused: false, ", PLAIN), .workload = DEPLOYMENT("paused: true, ", PLAIN));
    EXPECT(SECOND, .workload = DEPLOYMENT("paused: true, replicas: 3, ", LOCKED), .pods = POD(LOCKED));
}

static void the_first_step_must_start_no_unconverted_pod(void **)
{
    static const char two[] = DEPLOYMENT("replicas: 2, ", PLAIN), raises[] = "unsafe: the input raises the replicas of app to 2";
    EXPECT(raises, .input = two, .workload = DEPLOYMENT("", PLAIN));
    EXPECT(raises, .input = two, .workload = DEPLOYMENT("replicas: 0, ", PLAIN), .pods = POD(PLAIN));
    EXPECT("unsafe: StatefulSet app has 2 replicas in the cluster", .input = SET("", PLAIN), .workload = SET("replicas: 2, ", PLAIN));

    EXPECT("first Recreate 2", .input = two, .workload = DEPLOYMENT("replicas: 2, ", PLAIN));
    EXPECT("first Recreate 2", .input = two, .workload = DEPLOYMENT("replicas: 0, ", PLAIN));
    EXPECT(FIRST, .input = two, .replicas = 3, .workload = DEPLOYMENT(RECREATE, LOCKED), .pods = POD(PLAIN));
}

static void nothing_is_guessed(void **)
{
    EXPECT("unproven: namespace shop has no Deployment app: give", .lacks_namespace = true);
    EXPECT("unproven: you may not list the Pods", .hides_pods = true, .workload = DEPLOYMENT("", LOCKED));
    EXPECT(FIRST, .lacks_namespace = true, .workload = DEPLOYMENT("", PLAIN));
}

/* ---- --recreate ---- */

#define YES .recreate = INJECT_RECREATE_YES
#define NO .recreate = INJECT_RECREATE_NO
#define THREE "replicas: 3, "
#define MARKED_IN(status, spec, pod) WORKLOAD("Deployment", "app, annotations: {leasehold.dev/recreate: 'yes'}", spec BY_LABEL, pod, status)
#define MARKED(spec, pod) MARKED_IN(ROLLED_OUT, RECREATE spec, pod)
#define AWAITS_PODS(spec, pod) MARKED_IN("observedGeneration: 2", RECREATE spec, pod)
#define FIRST_MARKED FIRST " marked"
#define SECOND_MARKED "second Recreate 3 marked"

static void recreate_needs_the_first_step(void **)
{
    static const char second[] = MARKED(THREE, LOCKED);
    EXPECT(FIRST_MARKED, YES, .replicas = 3);
    EXPECT(FIRST_MARKED, YES, .replicas = 3, .workload = DEPLOYMENT("", PLAIN), .pods = POD(PLAIN));
    EXPECT(FIRST_MARKED, YES, .replicas = 3, .workload = MARKED("", LOCKED), .pods = POD(LOCKED) "," POD(PLAIN));
    EXPECT(FIRST_MARKED, YES, .replicas = 1, .workload = AWAITS_PODS("", LOCKED), .pods = POD(PLAIN));
    EXPECT(FIRST_MARKED, YES, .replicas = 3, .workload = AWAITS_PODS("", LOCKED));
    EXPECT(SECOND_MARKED, YES, .replicas = 3, .workload = MARKED("", LOCKED), .pods = POD(LOCKED));

    EXPECT("unsafe: the input is the output of the second step", .input = second, .workload = DEPLOYMENT("", PLAIN));
    EXPECT("unsafe: the input is the output", .input = second, .workload = AWAITS_PODS("", LOCKED), .pods = POD(PLAIN));
    EXPECT("unsafe: the input adds Pods", .input = second, .workload = AWAITS_PODS("", LOCKED));
    EXPECT("unproven: the input is the output", .input = second);
    EXPECT(SECOND_MARKED, .input = second, .workload = MARKED("", LOCKED), .pods = POD(LOCKED));
    EXPECT("first Recreate 3 marked", .input = second, .workload = DEPLOYMENT(THREE, PLAIN), .pods = POD(PLAIN));

    EXPECT("unsafe: app has rolling updates, but its Pod p lacks the lock", YES, .workload = DEPLOYMENT("", LOCKED), .pods = POD(PLAIN));
    EXPECT("unproven: you may not list the Pods", YES, .hides_pods = true, .workload = AWAITS_PODS(THREE, LOCKED));
}

static void recreate_stays_until_it_is_switched_off(void **)
{
    static const char running[] = MARKED(THREE, LOCKED);
    EXPECT(SECOND_MARKED, .replicas = 3, .workload = running);
    EXPECT(SECOND_MARKED, .workload = running);
    EXPECT(SECOND_MARKED, .input = MARKED("replicas: 5, ", LOCKED), .workload = running);
    EXPECT(SECOND_MARKED, .input = DEPLOYMENT("replicas: 5, ", LOCKED), .workload = running);
    EXPECT(SECOND_MARKED, .replicas = 3, .workload = MARKED("", LOCKED));
    EXPECT(FIRST_MARKED, .workload = MARKED("", LOCKED));

    EXPECT(SECOND, NO, .replicas = 3, .workload = running);
    EXPECT(SECOND, NO, .workload = running);
    EXPECT(SECOND, NO, .input = running, .workload = running);
    EXPECT(FIRST, NO, .workload = MARKED("", LOCKED));
}

static void the_annotation_counts_only_with_recreate(void **)
{
    static const char undone[] = MARKED_IN(ROLLED_OUT, THREE, LOCKED);
    EXPECT(SECOND, .replicas = 3, .workload = undone);
    EXPECT(SECOND, .replicas = 3, .workload = undone, .input = undone);
    EXPECT(SECOND, .replicas = 3, .workload = DEPLOYMENT(RECREATE THREE, LOCKED));
}

static void a_quick_second_release_is_no_first_step(void **)
{
    static const char ends_pods[] = AWAITS_PODS(THREE, RUNS("app, --outlive=1h, --outlive-key-file=/key"));
    static const char is_unseen[] = MARKED_IN("observedGeneration: 1, updatedReplicas: 3", RECREATE THREE, LOCKED);
    EXPECT("second Recreate 3 outlive marked", YES, OUTLIVE, .replicas = 3, .workload = ends_pods);
    EXPECT("second Recreate 3 outlive marked", OUTLIVE, .replicas = 3, .workload = is_unseen);
    EXPECT("second Recreate 2 outlive marked", OUTLIVE, .replicas = 2, .workload = ends_pods);
    EXPECT(SECOND_MARKED, .input = DEPLOYMENT("replicas: 5, ", PLAIN), .workload = is_unseen);
    EXPECT(SECOND_MARKED, .input = DEPLOYMENT("replicas: 1, ", PLAIN) "\n---\n" SCALER, .replicas = 3, .workload = is_unseen);

    /* More Pods and rolling updates must wait, as the policy demands. */
    EXPECT("first Recreate 3 outlive marked", YES, OUTLIVE, .replicas = 5, .workload = ends_pods);
    EXPECT("first Recreate 3 outlive marked", NO, OUTLIVE, .replicas = 3, .workload = ends_pods);
    EXPECT("first Recreate 3 marked", NO, .workload = ends_pods);
    EXPECT("unsafe: the input adds Pods or rolling updates to app, whose rollout has no new Pods yet: wait for `kubectl",
           .input = MARKED("replicas: 5, ", LOCKED), .replicas = 5, .workload = ends_pods);
    EXPECT(FIRST_MARKED, YES, OUTLIVE, .replicas = 3, .workload = AWAITS_PODS("", LOCKED));
}

#define STUCK(spec) WORKLOAD("Deployment", "app", spec BY_LABEL, LOCKED, "observedGeneration: 2, replicas: 6, updatedReplicas: 3")

static void a_switch_to_recreate_freezes_no_rollout(void **)
{
    EXPECT("unsafe: app is in a rollout, which --recreate would freeze together with another number of replicas: give --replicas 3 in", YES,
           .replicas = 2, .workload = STUCK(THREE));
    EXPECT("unsafe: app is in a rollout", YES, .replicas = 4, .workload = STUCK(THREE));
    EXPECT("unsafe: app is in a rollout, which --recreate would freeze together with another number of replicas: leave the input's", YES,
           .input = DEPLOYMENT("replicas: 0, ", PLAIN), .replicas = 3, .workload = STUCK(THREE));

    EXPECT(SECOND_MARKED, YES, .replicas = 3, .workload = STUCK(THREE));
    EXPECT(SECOND_MARKED, YES, .workload = STUCK(THREE));
    EXPECT(SECOND_MARKED, YES, .replicas = 3, .workload = DEPLOYMENT("replicas: 2, ", LOCKED));
    EXPECT(SECOND_MARKED, YES, .replicas = 3, .workload = STUCK("replicas: 0, "));
    EXPECT(SECOND_MARKED, YES, .replicas = 3, .workload = STUCK(RECREATE "replicas: 2, ")); /* this can thaw it */
    EXPECT(SECOND, .replicas = 3, .workload = STUCK("replicas: 2, "));
}

#define POD_WITH(metadata, pod, status)                                                                                                    \
    "{kind: Pod, metadata: {name: q, " metadata "labels: {pod-template-hash: h}, ownerReferences: [" OURS "]}, spec: {" pod                \
    "}, status: {" status "}}"
#define ENDED POD_WITH("", LOCKED, "phase: Failed")
#define OVERDUE(pod) POD_WITH("deletionTimestamp: '1970-01-01T00:00:00Z', ", pod, "phase: Running")
#define ENDING POD_WITH("deletionTimestamp: '1970-01-01T00:00:30Z', ", LOCKED, "phase: Running")
#define CONTAINER(name, state) POD_WITH("", LOCKED, "phase: Running, containerStatuses: [{name: " name ", state: {" state ": {}}}]")
#define HAS_ENDED "Pod q has ended, and beside it a rollout with Recreate would leave app without a worker for minutes: first run"
#define IS_OVERDUE                                                                                                                         \
    "Pod q has outlasted its grace period, and a rollout with Recreate would wait for it without a worker: wait until it is gone; if its " \
    "node is lost, "

static void a_release_ends_no_worker_beside_a_leftover(void **)
{
    static const char running[] = MARKED(THREE, LOCKED);
    EXPECT("unsafe: " HAS_ENDED, .workload = running, .pods = POD(LOCKED) "," ENDED);
    EXPECT("unsafe: " HAS_ENDED, .workload = running, .pods = CONTAINER("app", "running") "," ENDED);
    EXPECT("unsafe: " HAS_ENDED, .workload = running, .pods = CONTAINER("proxy", "waiting") "," ENDED);
    EXPECT("unsafe: " HAS_ENDED, YES, .workload = STUCK(THREE), .pods = POD(LOCKED) "," ENDED);
    EXPECT("unsafe: " IS_OVERDUE "run `kubectl --context=c --namespace=shop delete pod q --force`", .workload = running,
           .pods = POD(LOCKED) "," OVERDUE(LOCKED));
    EXPECT("unsafe: " IS_OVERDUE "the Pod may still work without a lock", .workload = running, .pods = POD(LOCKED) "," OVERDUE(PLAIN));
    EXPECT("unsafe: Pod q has ended, and beside it the first step", YES, .workload = DEPLOYMENT("", PLAIN), .pods = ENDED);

    EXPECT(SECOND_MARKED, .workload = running, .pods = POD(LOCKED) "," ENDING);
    EXPECT(SECOND_MARKED, .workload = running, .pods = POD(LOCKED) "," POD_OF("{kind: ReplicaSet, name: other-h}", LOCKED, "Failed"));
    EXPECT("second Recreate 0 marked", .input = DEPLOYMENT("replicas: 0, ", PLAIN), .workload = running, .pods = POD(LOCKED) "," ENDED);
    EXPECT(SECOND, NO, .workload = running, .pods = POD(LOCKED) "," ENDED);
    EXPECT(SECOND, .replicas = 3, .workload = DEPLOYMENT(RECREATE, LOCKED), .pods = POD(LOCKED) "," ENDED);
}

static void a_leftover_delays_only_an_update_that_replaces_pods(void **)
{
    static const char running[] = MARKED(THREE, LOCKED);
    EXPECT(SECOND_MARKED, .workload = running, .pods = POD(LOCKED) "," ENDED, .keeps_template = true);
    EXPECT(SECOND_MARKED, YES, .workload = DEPLOYMENT(THREE, LOCKED), .pods = POD(LOCKED) "," ENDED, .keeps_template = true);
    EXPECT("unsafe: " HAS_ENDED, YES, .workload = STUCK(THREE), .pods = POD(LOCKED) "," ENDED, .keeps_template = true);
}

static void the_strategy_of_the_input_decides(void **)
{
    static const char input[] = DEPLOYMENT(RECREATE "replicas: 1, ", PLAIN);
    static const char by_input[] =
        WORKLOAD("Deployment", "app, annotations: {leasehold.dev/recreate: input}", RECREATE THREE BY_LABEL, LOCKED, ROLLED_OUT);
    EXPECT(FIRST_MARKED, .input = input, .replicas = 3, .workload = input);
    EXPECT(SECOND_MARKED, .input = input, .replicas = 3, .workload = DEPLOYMENT(RECREATE, LOCKED));
    EXPECT(SECOND_MARKED, .input = input, .workload = DEPLOYMENT(THREE, LOCKED));
    EXPECT(SECOND_MARKED, .input = by_input, .workload = by_input);
    EXPECT(SECOND, .workload = by_input);
    EXPECT(SECOND, NO, .input = input, .workload = by_input);
}

static void the_input_ends_no_old_pods_of_a_rollout(void **)
{
    static const char input[] = DEPLOYMENT(RECREATE "replicas: 1, ", PLAIN);
    EXPECT("unsafe: app is in a rolling update, and the input's strategy", .input = input, .replicas = 3, .workload = STUCK(THREE));
    EXPECT("unsafe: app is in a rolling update", .input = input, .workload = STUCK(THREE));
    EXPECT(SECOND, NO, .input = input, .workload = STUCK(THREE));
    EXPECT(SECOND_MARKED, YES, .input = input, .workload = STUCK(THREE));
    EXPECT(SECOND_MARKED, .input = input, .workload = STUCK(RECREATE THREE));
}

static void without_a_worker_the_way_back_is_open(void **)
{
    static const char running[] = MARKED(THREE, LOCKED), warned[] = SECOND_MARKED ", warning: " HAS_ENDED;
    EXPECT(SECOND_MARKED ", warning: " IS_OVERDUE "run", .workload = AWAITS_PODS(THREE, LOCKED), .pods = OVERDUE(LOCKED));
    EXPECT(warned, .workload = running, .pods = ENDED);
    EXPECT(warned, .workload = running, .pods = ENDED "," ENDING);
    EXPECT(warned, .workload = running, .pods = ENDED "," POD_OF(OURS, LOCKED, "Pending"));
    EXPECT(warned, .workload = running, .pods = ENDED "," CONTAINER("app", "waiting"));
    EXPECT(warned, .workload = running, .pods = ENDED "," CONTAINER("app", "terminated"));
    EXPECT(warned, .workload = running, .pods = ENDED "," POD_OF("{kind: ReplicaSet, name: other-h}", LOCKED, "Running"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_second_step_needs_proof),
        cmocka_unit_test(a_stateful_set_has_one_pod_until_the_proof),
        cmocka_unit_test(without_replicas_a_converted_workload_stays_as_it_is),
        cmocka_unit_test(at_0_the_input_decides),
        cmocka_unit_test(with_replicas_and_a_key_file_outlive_waits_for_the_second_step),
        cmocka_unit_test(the_lock_counts_and_not_its_options),
        cmocka_unit_test(in_application_must_not_change),
        cmocka_unit_test(in_application_may_stay_in_other_words),
        cmocka_unit_test(a_pod_with_another_in_application_lacks_the_lock),
        cmocka_unit_test(the_lock_must_guard_the_same_container),
        cmocka_unit_test(without_pods_the_input_may_be_written_for_the_second_step),
        cmocka_unit_test(rolling_updates_never_get_the_first_step),
        cmocka_unit_test(an_input_that_is_a_second_step_needs_proof),
        cmocka_unit_test(a_missing_workload_may_have_left_pods),
        cmocka_unit_test(the_first_step_must_replace_the_pod),
        cmocka_unit_test(the_first_step_must_start_no_unconverted_pod),
        cmocka_unit_test(nothing_is_guessed),
        cmocka_unit_test(recreate_needs_the_first_step),
        cmocka_unit_test(recreate_stays_until_it_is_switched_off),
        cmocka_unit_test(the_annotation_counts_only_with_recreate),
        cmocka_unit_test(a_quick_second_release_is_no_first_step),
        cmocka_unit_test(a_switch_to_recreate_freezes_no_rollout),
        cmocka_unit_test(a_release_ends_no_worker_beside_a_leftover),
        cmocka_unit_test(a_leftover_delays_only_an_update_that_replaces_pods),
        cmocka_unit_test(the_strategy_of_the_input_decides),
        cmocka_unit_test(the_input_ends_no_old_pods_of_a_rollout),
        cmocka_unit_test(without_a_worker_the_way_back_is_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
