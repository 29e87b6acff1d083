#include "cli/inject/situation.h"

#include <stdio.h>

#include "base/command_text.h"
#include "cli/inject/lock.h"
#include "inject/running.h"
#include "inject/tree.h"

/* ---- the Pods ---- */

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
    if (f->running.workload)
        return running_is_pod_of(f->running.workload, pod);
    return running_selects(f->input->workload, pod) && !belongs_to_other_workload(f, pod);
}

bool situation_has_lock(const struct step_facts *f, json_t *object)
{
    bool is_same = lock_is_same(object, f->input->workload) && lock_has_same_in_application(object, f->input->workload);
    return is_same && !running_has_plain_container(object, tree_text(f->input->container, "name"));
}

/* Returns the name of such a Pod, or NULL. */
static const char *find_pod_without_lock(const struct step_facts *f)
{
    TREE_EACH (pod, f->running.pods)
        if (may_do_same_work(f, pod) && !situation_has_lock(f, pod))
            return tree_text(pod, "metadata.name");
    return NULL;
}

/* ---- the state and the wish ---- */

/* True if a new Pod can start before all old ones have ended. */
static bool rolls(json_t *workload)
{
    return tree_is(workload, "kind", "StatefulSet") ? running_replicas(workload) > 1 : !tree_is(workload, "spec.strategy.type", "Recreate");
}

static enum workload_state classify(json_t *workload, bool has_or_gets_recreate)
{
    if (!workload)
        return WORKLOAD_ABSENT;
    if (!running_is_wrapped(workload))
        return WORKLOAD_PLAIN;
    if (rolls(workload))
        return WORKLOAD_ROLLING;

    /* If Recreate stays, both steps have the same strategy. So only the standbys distinguish them. */
    return has_or_gets_recreate && running_replicas(workload) > 1 ? WORKLOAD_RECREATING : WORKLOAD_FIRST_STEP;
}

/* If Recreate stays, the output of the first step can have several Pods, too. So such an input counts only if it adds standbys. */
static bool is_second_step(json_t *input, int running)
{
    int wanted = running_replicas(input);
    bool adds_standbys = inject_had_recreate(input) && wanted > 1 && wanted > running;
    return running_is_wrapped(input) && (rolls(input) || adds_standbys);
}

static enum wish wish_of(const struct step_facts *f)
{
    if (is_second_step(f->input->original, running_replicas(f->running.workload)))
        return f->replicas ? WISH_BY_BOTH : WISH_BY_INPUT;
    return f->replicas ? WISH_BY_OPTION : WISH_NONE;
}

struct situation situation_of(const struct step_facts *f)
{
    json_t *workload = f->running.workload;
    struct situation now = {
        .facts = f,
        .wish = wish_of(f),
        .running_replicas = running_replicas(workload),
        .is_stateful_set = tree_is(f->input->workload, "kind", "StatefulSet"),
        .recreates = inject_recreates(f->input, workload),
        .pod_without_lock = find_pod_without_lock(f),
    };
    now.has_or_gets_recreate = now.recreates || inject_had_recreate(workload);
    now.state = classify(workload, now.has_or_gets_recreate);
    now.may_work_without_lock = now.pod_without_lock || running_may_have_unwrapped_pods(workload, situation_is_converted(&now));
    return now;
}

bool situation_is_converted(const struct situation *now)
{
    return now->state != WORKLOAD_ABSENT && now->state != WORKLOAD_PLAIN;
}

bool situation_has_second_step_as_input(const struct situation *now)
{
    return now->wish == WISH_BY_INPUT || now->wish == WISH_BY_BOTH;
}

bool situation_is_in_rollout(const struct situation *now)
{
    json_t *workload = now->facts->running.workload, *status = tree_get(workload, "status");
    bool is_observed = tree_number(status, "observedGeneration", 0) >= tree_number(workload, "metadata.generation", 0);
    return !is_observed || tree_number(status, "updatedReplicas", 0) < tree_number(status, "replicas", 0);
}

/* ---- for messages ---- */

bool situation_misses_namespace(const struct step_facts *f)
{
    return !f->running.workload && f->kubectl_namespace;
}

const char *situation_kubectl(const struct step_facts *f, const char *verb, char ret[MESSAGE_MAX])
{
    snprintf(ret, MESSAGE_MAX, "kubectl%s %s", f->cluster_options, verb);
    command_text_add(ret, tree_is(f->input->workload, "kind", "StatefulSet") ? " statefulset/" : " deployment/", f->input->name);
    return ret;
}
