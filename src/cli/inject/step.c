#include "cli/inject/step.h"

#include <stdio.h>

#include "base/command_text.h"
#include "cli/inject/lock.h"
#include "inject/running.h"
#include "inject/tree.h"

#define CHOOSE_YOURSELF "omit --live and choose the step yourself (docs/reference/inject.md#without-the-cluster)"

#define set_cause(s, ...) snprintf((s)->cause, sizeof((s)->cause), __VA_ARGS__)
#define set_remedy(s, ...) snprintf((s)->remedy, sizeof((s)->remedy), __VA_ARGS__)

/* ---- what the facts show ---- */

static int replicas_of(json_t *workload)
{
    return (int)tree_number(workload, "spec.replicas", 1);
}

static int at_least_one(int replicas)
{
    return replicas > 0 ? replicas : 1;
}

static bool is_stateful_set(const struct step_facts *f)
{
    return tree_is(f->input->workload, "kind", "StatefulSet");
}

/* True if a new Pod can start before all old ones have ended. */
static bool rolls(json_t *workload)
{
    return tree_is(workload, "kind", "StatefulSet") ? replicas_of(workload) > 1 : !tree_is(workload, "spec.strategy.type", "Recreate");
}

static bool input_is_second_step(const struct step_facts *f)
{
    return running_is_wrapped(f->input->original) && rolls(f->input->original);
}

static bool belongs_to_other_workload(const struct step_facts *f, json_t *pod)
{
    TREE_EACH (object, f->input->inputs)
        if (object != f->input->workload && running_is_pod_of(object, pod))
            return true;
    return tree_find(tree_get(pod, "metadata.ownerReferences"), "kind", "Job") != NULL;
}

/* Pods outlast their workload after --cascade=orphan and during their grace period. A renamed workload still runs under its old name. */
static bool may_do_same_work(const struct step_facts *f, json_t *pod)
{
    if (f->workload)
        return running_is_pod_of(f->workload, pod);
    return running_selects(f->input->workload, pod) && !belongs_to_other_workload(f, pod);
}

/* `object` is a workload or a Pod. */
static bool has_lock(const struct step_facts *f, json_t *object)
{
    return lock_is_same(object, f->input->workload) && !running_has_plain_container(object, tree_text(f->input->container, "name"));
}

/* Returns the name of such a Pod, or NULL. */
static const char *find_pod_without_lock(const struct step_facts *f)
{
    TREE_EACH (pod, f->pods)
        if (may_do_same_work(f, pod) && !has_lock(f, pod))
            return tree_text(pod, "metadata.name");
    return NULL;
}

const char *step_kubectl(const struct step_facts *f, const char *verb, char ret[MESSAGE_MAX])
{
    snprintf(ret, MESSAGE_MAX, "kubectl%s %s", f->cluster_options, verb);
    command_text_add(ret, is_stateful_set(f) ? " statefulset/" : " deployment/", f->input->name);
    return ret;
}

/* ---- the choice ---- */

/* The workload keeps its strategy and its number of Pods. At 0, an input that names a number decides. */
static void keep_step(const struct step_facts *f, struct step *s)
{
    s->kept_replicas = replicas_of(f->workload);
    s->keeps_replicas = s->kept_replicas > 0 || !tree_get(f->input->original, "spec.replicas");

    int number = s->keeps_replicas ? s->kept_replicas : replicas_of(f->input->original);
    bool is_second = is_stateful_set(f) ? number > 1 : rolls(f->workload);
    if (is_second && s->has_proof)
        s->replicas = at_least_one(number);
}

static void choose(const struct step_facts *f, struct step *s)
{
    bool has_standbys = s->has_proof && rolls(f->workload);
    if (f->replicas && (s->has_proof || input_is_second_step(f))) {
        s->replicas = f->replicas;
    } else if (input_is_second_step(f) && !has_standbys) {
        s->replicas = at_least_one(replicas_of(f->input->original));
    } else if (running_is_wrapped(f->workload)) {
        keep_step(f, s);
    } else if (s->is_idle && f->replicas && is_stateful_set(f)) { /* whose first step must have one Pod */
        s->keeps_replicas = true;
        s->kept_replicas = 1;
    }
}

/* ---- obstacles: each function returns true after setting the cause and the remedy ---- */

static bool changes_lock(const struct step_facts *f, struct step *s)
{
    char old[MESSAGE_MAX], new[MESSAGE_MAX], command[MESSAGE_MAX];
    if (!running_is_wrapped(f->workload) || has_lock(f, f->workload))
        return false;

    if (lock_is_same(f->workload, f->input->workload))
        set_cause(s, "%s is converted, but its container %s runs without the lock", f->input->name, tree_text(f->input->container, "name"));
    else
        set_cause(s, "the lock of %s would change from %s to %s, so two workers could run", f->input->name, lock_describe(f->workload, old),
                  lock_describe(f->input->workload, new));
    set_remedy(
        s,
        "repeat the --lock, --lock-name, --one-of or --container of the last update; to change them, first run `%s --cascade=foreground`",
        step_kubectl(f, "delete", command));
    return true;
}

/* The first step is no remedy for rolling updates: a change to Recreate and fewer replicas at once leaves the rollout stuck. */
static bool cannot_replace_pod(const struct step_facts *f, const char *pod, struct step *s)
{
    char command[MESSAGE_MAX], status[MESSAGE_MAX];
    if (!f->workload) {
        set_cause(s, "namespace %s has no %s %s, but Pod %s matches its selector and would work beside it without the lock", f->namespace_,
                  tree_text(f->input->workload, "kind"), f->input->name, pod);
        set_remedy(s,
                   "first delete the Pod's Deployment, ReplicaSet or StatefulSet, or else the Pod, with `kubectl%s delete "
                   "--cascade=foreground KIND/NAME`; if the Pod does other work, " CHOOSE_YOURSELF,
                   f->cluster_options);
        return true;
    }
    if (!running_is_wrapped(f->workload) || !rolls(f->workload))
        return false;

    set_cause(s, "%s has rolling updates, but its Pod %s lacks the lock and may work beside the leader", f->input->name, pod);
    set_remedy(s, "wait for `%s` and for the end of that Pod, or run `%s --cascade=foreground`; then try again",
               step_kubectl(f, "rollout status", status), step_kubectl(f, "delete", command));
    return true;
}

static bool skips_first_step(const struct step_facts *f, struct step *s)
{
    if (!input_is_second_step(f))
        return false;

    set_cause(s, "the input is the output of the second step, but %s may still have unconverted Pods, which would work beside the leader",
              f->input->name);
    set_remedy(s, "do the first step with the unconverted manifest; if no such Pod can run, " CHOOSE_YOURSELF);
    return true;
}

/* Returns the field as it will be after the step. Returns NULL if src/inject judges it, as it does for an unconverted input. */
static json_t *field_after_step(const struct step_facts *f, const char *path)
{
    json_t *own = tree_get(f->input->original, path);
    if (!own)
        return tree_get(f->workload, path);
    return running_is_wrapped(f->input->original) ? own : NULL;
}

static bool replaces_no_pod(const struct step_facts *f, struct step *s)
{
    char command[MESSAGE_MAX];
    const char *name = f->input->name;
    bool waits_for_user = tree_is(field_after_step(f, "spec.updateStrategy.type"), "", "OnDelete") ||
                          tree_number(field_after_step(f, "spec.updateStrategy.rollingUpdate.partition"), "", 0) > 0;

    if (tree_is_true(field_after_step(f, "spec.paused"), "")) {
        set_cause(s, "%s is paused, so its Pods would stay unconverted", name);
        set_remedy(s, "first run `%s`", step_kubectl(f, "rollout resume", command));
    } else if (waits_for_user) {
        set_cause(s, "the updateStrategy of %s has OnDelete or a partition, so its Pods would stay unconverted", name);
        set_remedy(s,
                   "first run `%s -p '{\"spec\":{\"updateStrategy\":{\"type\":\"RollingUpdate\",\"rollingUpdate\":{\"partition\":0}}}}'`",
                   step_kubectl(f, "patch", command));
    } else if (json_array_size(tree_get(f->workload, "spec.volumeClaimTemplates")) > 0) {
        set_cause(s, "%s has volumeClaimTemplates in the cluster, which no update can remove", name);
        set_remedy(s, "first run `%s --cascade=orphan`, which keeps the claims, and then delete its Pods",
                   step_kubectl(f, "delete", command));
    }
    return s->cause[0] != '\0';
}

static bool runs_more_unconverted_pods(const struct step_facts *f, struct step *s)
{
    char command[MESSAGE_MAX];
    int running = replicas_of(f->workload), most = at_least_one(running);
    int wanted = s->keeps_replicas ? s->kept_replicas : replicas_of(f->input->original);

    if (is_stateful_set(f) && running > 1) {
        set_cause(s, "StatefulSet %s has %d replicas in the cluster, so unconverted Pods would work beside the leader", f->input->name,
                  running);
        set_remedy(s, "scale it to 1 first, with `%s --replicas=1`", step_kubectl(f, "scale", command));
    } else if (wanted > most) {
        set_cause(s, "the input raises the replicas of %s to %d, which would start more unconverted Pods", f->input->name, wanted);
        set_remedy(s, "leave them at %d in the input, and give --replicas %d", most, wanted);
    }
    return s->cause[0] != '\0';
}

static bool lacks_knowledge(const struct step_facts *f, struct step *s)
{
    if (!f->workload && !f->names_namespace) {
        set_cause(s, "namespace %s has no %s %s", f->namespace_, tree_text(f->input->workload, "kind"), f->input->name);
        set_remedy(s, "give the application's -n and --context to both inject and kubectl or Helm; if it is new here, these are%s",
                   f->cluster_options);
    } else if (!f->pods) {
        set_cause(s, "you may not list the Pods of namespace %s, so the safe step is not known", f->namespace_);
        set_remedy(s, "ask for that permission, or " CHOOSE_YOURSELF);
    }
    return s->cause[0] != '\0';
}

/* ---- the decision ---- */

/* `pod` is a Pod without the lock, or NULL. */
static enum step_safety judge(const struct step_facts *f, const char *pod, bool may_have_such_pod, struct step *s)
{
    bool must_convert = f->workload && (pod || !running_is_wrapped(f->workload));

    if (changes_lock(f, s) || (pod && cannot_replace_pod(f, pod, s)))
        return STEP_UNSAFE;
    if (may_have_such_pod && (skips_first_step(f, s) || runs_more_unconverted_pods(f, s)))
        return STEP_UNSAFE;
    if (must_convert && replaces_no_pod(f, s))
        return STEP_UNSAFE;
    if (lacks_knowledge(f, s) || (!s->has_proof && skips_first_step(f, s)))
        return STEP_UNPROVEN;
    return STEP_SAFE;
}

void step_decide(const struct step_facts *f, struct step *ret)
{
    bool is_converted = running_is_wrapped(f->workload);
    const char *pod = find_pod_without_lock(f);
    bool may_have_such_pod = pod || running_may_have_unwrapped_pods(f->workload, is_converted);

    *ret = (struct step){ .has_proof = is_converted && !may_have_such_pod, .is_idle = !is_converted && !may_have_such_pod };
    choose(f, ret);
    ret->safety = judge(f, pod, may_have_such_pod, ret);
}

struct inject_request step_request(const struct step_facts *f, const struct step *s, struct inject_request request)
{
    bool is_applied_by_server = tree_find(tree_get(f->workload, "metadata.managedFields"), "operation", "Apply");
    bool precedes_second_step = f->replicas && !s->replicas;

    request.is_preflight = false;
    request.is_live = true;
    request.cluster_options = f->cluster_options;
    request.needs_no_patch = !is_applied_by_server || running_is_wrapped(f->workload);
    request.assumes_replicas = request.replicas == 0;
    request.defers_outlive = precedes_second_step;
    request.ignores_autoscalers = precedes_second_step && s->is_idle; /* they can add only converted Pods */
    request.replicas = s->replicas;
    request.keeps_replicas = s->keeps_replicas;
    request.kept_replicas = s->kept_replicas;
    return request;
}
