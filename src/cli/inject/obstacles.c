/* Each function for an obstacle returns true after it has set the cause and the remedy. */
#include "cli/inject/obstacles.h"

#include <stdio.h>

#include "base/command_text.h"
#include "base/time_text.h"
#include "cli/inject/lock.h"
#include "inject/running.h"
#include "inject/tree.h"

#define CHOOSE_YOURSELF "omit --live and choose the step yourself (docs/reference/inject.md#without-the-cluster)"

#define set_cause(s, ...) snprintf((s)->cause, sizeof((s)->cause), __VA_ARGS__)
#define set_remedy(s, ...) snprintf((s)->remedy, sizeof((s)->remedy), __VA_ARGS__)

/* ---- the lock ---- */

/* Also at 0 replicas, like a change of the lock's name: `kubectl rollout undo` would later roll from one lock to the other. */
static bool changes_in_application(const struct step_facts *f, struct step *s)
{
    char old[MESSAGE_MAX], new[MESSAGE_MAX], command[MESSAGE_MAX];
    if (lock_has_same_in_application(f->running.workload, f->input->workload))
        return false;

    set_cause(
        s, "the setting in-application of %s would change from '%.200s' to '%.200s', which can move its lock, so two workers could run",
        f->input->name, lock_describe_in_application(f->running.workload, old), lock_describe_in_application(f->input->workload, new));
    set_remedy(s,
               "keep '%.200s', for example with " INJECT_APPLICATION_VARIABLE
               " in the container's env; to change it, first run `%.700s --cascade=foreground`",
               old, situation_kubectl(f, "delete", command));
    return true;
}

static bool changes_lock(const struct step_facts *f, struct step *s)
{
    char old[MESSAGE_MAX], new[MESSAGE_MAX], command[MESSAGE_MAX];
    if (situation_has_lock(f, f->running.workload))
        return false;

    if (lock_is_same(f->running.workload, f->input->workload))
        set_cause(s, "%s is converted, but its container %s runs without the lock", f->input->name, tree_text(f->input->container, "name"));
    else
        set_cause(s, "the lock of %s would change from %s to %s, so two workers could run", f->input->name,
                  lock_describe(f->running.workload, old), lock_describe(f->input->workload, new));
    set_remedy(
        s,
        "repeat the --lock, --lock-name, --one-of or --container of the last update; to change them, first run `%s --cascade=foreground`",
        situation_kubectl(f, "delete", command));
    return true;
}

/* ---- Pods that work without the lock ---- */

/* The first step replaces a Pod without the lock only if the running workload owns it. It is no remedy for a workload with rolling updates
 * either: a change to Recreate and to fewer replicas at once leaves the rollout stuck. */
static bool cannot_replace_pod(const struct situation *now, struct step *s)
{
    const struct step_facts *f = now->facts;
    const char *pod = now->pod_without_lock;
    char command[MESSAGE_MAX], status[MESSAGE_MAX];
    if (now->state == WORKLOAD_ABSENT) {
        set_cause(s, "namespace %s has no %s %s, but Pod %s matches its selector and would work beside it without the lock", f->namespace_,
                  tree_text(f->input->workload, "kind"), f->input->name, pod);
        set_remedy(s,
                   "first delete the Pod's Deployment, ReplicaSet or StatefulSet, or else the Pod, with `kubectl%s delete "
                   "--cascade=foreground KIND/NAME`; if the Pod does other work, " CHOOSE_YOURSELF,
                   f->cluster_options);
        return true;
    }
    if (now->state != WORKLOAD_ROLLING)
        return false;

    set_cause(s, "%s has rolling updates, but its Pod %s lacks the lock and may work beside the leader", f->input->name, pod);
    set_remedy(s, "wait for `%s` and for the end of that Pod, or run `%s --cascade=foreground`; then try again",
               situation_kubectl(f, "rollout status", status), situation_kubectl(f, "delete", command));
    return true;
}

static bool skips_first_step(const struct situation *now, struct step *s)
{
    const struct step_facts *f = now->facts;
    char command[MESSAGE_MAX];
    if (!situation_has_second_step_as_input(now))
        return false;

    bool has_recreate = situation_is_converted(now) && inject_had_recreate(f->running.workload);
    if (has_recreate && !now->pod_without_lock) { /* only the status of a release withholds the proof */
        set_cause(s, "the input adds Pods or rolling updates to %s, whose rollout has no new Pods yet", f->input->name);
        set_remedy(s, "wait for `%s`, then try again", situation_kubectl(f, "rollout status", command));
        return true;
    }
    set_cause(s, "the input is the output of the second step, but %s may still have unconverted Pods, which would work beside the leader",
              f->input->name);
    set_remedy(s, "do the first step with the unconverted manifest; if no such Pod can run, " CHOOSE_YOURSELF);
    return true;
}

static bool runs_more_unconverted_pods(const struct situation *now, struct step *s)
{
    const struct step_facts *f = now->facts;
    char command[MESSAGE_MAX];
    int running = now->running_replicas, most = running > 0 ? running : 1;
    int wanted = s->input_replicas;

    if (now->is_stateful_set && running > 1) {
        set_cause(s, "StatefulSet %s has %d replicas in the cluster, so unconverted Pods would work beside the leader", f->input->name,
                  running);
        set_remedy(s, "scale it to 1 first, with `%s --replicas=1`", situation_kubectl(f, "scale", command));
    } else if (wanted > most) {
        set_cause(s, "the input raises the replicas of %s to %d, which would start more unconverted Pods", f->input->name, wanted);
        set_remedy(s, "leave them at %d in the input, and give --replicas %d", most, wanted);
    }
    return s->cause[0] != '\0';
}

/* Returns the field as it will be after the step. Returns NULL if src/inject judges it, as it does for an unconverted input. */
static json_t *field_after_step(const struct step_facts *f, const char *path)
{
    json_t *own = tree_get(f->input->original, path);
    if (!own)
        return tree_get(f->running.workload, path);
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
        set_remedy(s, "first run `%s`", situation_kubectl(f, "rollout resume", command));
    } else if (waits_for_user) {
        set_cause(s, "the updateStrategy of %s has OnDelete or a partition, so its Pods would stay unconverted", name);
        set_remedy(s,
                   "first run `%s -p '{\"spec\":{\"updateStrategy\":{\"type\":\"RollingUpdate\",\"rollingUpdate\":{\"partition\":0}}}}'`",
                   situation_kubectl(f, "patch", command));
    } else if (json_array_size(tree_get(f->running.workload, "spec.volumeClaimTemplates")) > 0) {
        set_cause(s, "%s has volumeClaimTemplates in the cluster, which no update can remove", name);
        set_remedy(s,
                   "name one claim in volumes, and make sure that the worker finds its data there under another host "
                   "name (" INJECT_POD_NAME_PAGE "); then run `%s --cascade=orphan`, which keeps the claims, and delete its Pods",
                   situation_kubectl(f, "delete", command));
    }
    return s->cause[0] != '\0';
}

/* ---- rollouts that Recreate would delay or freeze ---- */

static bool is_leftover(const struct step_facts *f, json_t *pod)
{
    int64_t end_of_grace_us;
    if (time_text_parse(tree_text(pod, "metadata.deletionTimestamp"), &end_of_grace_us) == 0)
        return f->now_us > end_of_grace_us;
    return running_has_ended(pod);
}

/* Recreate starts no new Pod while an old one is left. It waits without end for a Pod on a lost node, and up to progressDeadlineSeconds
 * for a Pod that has ended. The source of Kubernetes 1.37.3 no longer has the second wait. `update` names the rollout in the cause. */
static bool has_leftover(const struct step_facts *f, const char *update, struct step *s)
{
    char command[MESSAGE_MAX];
    TREE_EACH (pod, f->running.pods) {
        const char *name = tree_text(pod, "metadata.name");
        if (!running_owns(f->running.workload, pod) || !is_leftover(f, pod))
            continue;

        snprintf(command, sizeof command, "kubectl%s delete", f->cluster_options);
        command_text_add(command, " pod ", name);
        if (running_has_ended(pod)) {
            set_cause(s, "Pod %s has ended, and beside it %s would leave %s without a worker for minutes", name, update, f->input->name);
            set_remedy(s, "first run `%.900s`, and delete the other Pods of the Deployment that have ended", command);
        } else {
            set_cause(s, "Pod %s has outlasted its grace period, and %s would wait for it without a worker", name, update);
            set_remedy(s, "wait until it is gone; if its node is lost, %srun `%.800s --force`",
                       situation_has_lock(f, pod) ? "" : "the Pod may still work without a lock, so switch that node off, and only then ",
                       command);
        }
        return true;
    }
    return false;
}

/* Recreate first ends the working Pod, and then waits for the leftover. No worker runs meanwhile. */
static bool waits_for_leftover(const struct situation *now, struct step *s)
{
    const struct step_facts *f = now->facts;
    bool replaces_worker = now->running_replicas > 0 && s->input_replicas > 0;
    bool is_plain_deployment = now->state == WORKLOAD_PLAIN && !now->is_stateful_set;
    return is_plain_deployment && replaces_worker && has_leftover(f, "the first step", s);
}

static bool may_have_worker(const struct step_facts *f)
{
    TREE_EACH (pod, f->running.pods)
        if (running_owns(f->running.workload, pod) && running_may_work(pod))
            return true;
    return false;
}

/* Two ReplicaSets have Pods. A Deployment that has Recreate has Pods in only one. */
static bool is_in_rolling_update(const struct situation *now)
{
    return now->state == WORKLOAD_ROLLING && situation_is_in_rollout(now) && now->running_replicas > 0;
}

/* If Recreate stays, each release has the same wait. But if a broken release has left no working Pod, there is no worker to lose, and this
 * update may be the rollback. Then it only sets the warning. */
static bool release_waits_for_leftover(const struct situation *now, struct step *s)
{
    const struct step_facts *f = now->facts;
    static const char update[] = "a rollout with Recreate";
    struct step delay;
    bool replaces_pods = is_in_rolling_update(now) || !f->keeps_template;
    if (step_output_replicas(s) == 0 || !replaces_pods || !has_leftover(f, update, &delay))
        return false;

    s->assumes_new_template = !is_in_rolling_update(now);
    if (may_have_worker(f))
        return has_leftover(f, update, s);
    snprintf(s->warning, sizeof s->warning, "%s: %s", delay.cause, delay.remedy);
    return false;
}

/* If the new version has failed, only the old Pods work. The input may have had Recreate all along, so only the option shows that the user
 * wants to end them. */
static bool switch_ends_old_pods(const struct situation *now, struct step *s)
{
    const struct inject *input = now->facts->input;
    if (!is_in_rolling_update(now) || input->request->recreate == INJECT_RECREATE_YES)
        return false;

    set_cause(s, "%s is in a rolling update, and the input's strategy would end its old Pods, which may be the only ones that work",
              input->name);
    set_remedy(s, "finish or undo that rollout, or give --recreate=no until one has succeeded; --recreate ends the old Pods now");
    return true;
}

/* If Recreate comes together with another number of Pods, Kubernetes cannot scale both ReplicaSets, and stops the rollout for good. */
static bool switch_freezes_rollout(const struct situation *now, struct step *s)
{
    const struct step_facts *f = now->facts;
    int running = now->running_replicas, wanted = step_output_replicas(s);
    if (!is_in_rolling_update(now) || wanted == running)
        return false;

    set_cause(s, "%s is in a rollout, which --recreate would freeze together with another number of replicas", f->input->name);
    set_remedy(s, "%s %d in this update, and change the number in the next", wanted ? "give --replicas" : "leave the input's replicas at",
               running);
    return true;
}

/* ---- what is not known ---- */

static bool reads_other_namespace(const struct step_facts *f, struct step *s)
{
    if (!situation_misses_namespace(f))
        return false;

    set_cause(s, "namespace %s has no %s %s", f->namespace_, tree_text(f->input->workload, "kind"), f->input->name);
    set_remedy(s, SITUATION_NAMESPACE_ADVICE, f->kubectl_namespace);
    return true;
}

static bool lacks_knowledge(const struct step_facts *f, struct step *s)
{
    if (!f->running.workload && !f->names_namespace) {
        set_cause(s, "namespace %s has no %s %s", f->namespace_, tree_text(f->input->workload, "kind"), f->input->name);
        set_remedy(s, "give the application's -n and --context to both inject and kubectl or Helm; if it is new here, these are%s",
                   f->cluster_options);
    } else if (!f->running.pods) {
        set_cause(s, "you may not list the Pods of namespace %s, so the safe step is not known", f->namespace_);
        set_remedy(s, "ask for that permission, or " CHOOSE_YOURSELF);
    }
    return s->cause[0] != '\0';
}

/* ---- the judgement ---- */

/* The order decides which cause the user reads if there are several. */
static bool is_unsafe(const struct situation *now, struct step *s)
{
    const struct step_facts *f = now->facts;
    bool is_converted = situation_is_converted(now);
    bool must_replace_pods = now->state == WORKLOAD_PLAIN || (is_converted && now->pod_without_lock);

    if (is_converted && (changes_in_application(f, s) || changes_lock(f, s)))
        return true;
    if (now->pod_without_lock && cannot_replace_pod(now, s))
        return true;
    if (now->may_work_without_lock && (skips_first_step(now, s) || runs_more_unconverted_pods(now, s)))
        return true;
    if (must_replace_pods && (replaces_no_pod(f, s) || waits_for_leftover(now, s)))
        return true;
    if (is_converted && now->recreates)
        return switch_ends_old_pods(now, s) || switch_freezes_rollout(now, s) || release_waits_for_leftover(now, s);
    return false;
}

enum step_safety obstacles_judge(const struct situation *now, struct step *s)
{
    if (reads_other_namespace(now->facts, s)) /* then the other obstacles would describe the wrong namespace */
        return STEP_UNPROVEN;
    if (is_unsafe(now, s))
        return STEP_UNSAFE;
    if (lacks_knowledge(now->facts, s) || (!s->has_proof && skips_first_step(now, s)))
        return STEP_UNPROVEN;
    return STEP_SAFE;
}

/* ---- other workloads of the input ---- */

bool obstacles_undoes_conversion(const struct step_facts *f, json_t *object, char ret[MESSAGE_MAX])
{
    const char *kind = tree_text(object, "kind"), *name = tree_text(object, "metadata.name");
    bool is_here = tree_is(object, "metadata.namespace", "") || tree_is(object, "metadata.namespace", f->namespace_);
    bool is_workload = tree_is(object, "kind", "Deployment") || tree_is(object, "kind", "StatefulSet");
    if (!is_here || !is_workload || object == f->input->workload || running_is_wrapped(object))
        return false;

    bool is_converted = false;
    TREE_EACH (pod, f->running.pods)
        is_converted |= running_is_pod_of(object, pod) && running_is_wrapped(pod);
    snprintf(ret, MESSAGE_MAX,
             "%s %s is converted in the cluster, but not in this output, which can start a second worker: convert both workloads in one "
             "pipe, with an `inject --live --workload NAME` for each (docs/inject.md#several-files-or-workloads)",
             kind, name);
    return is_converted;
}
