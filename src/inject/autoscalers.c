/* Autoscalers of the workload: a HorizontalPodAutoscaler, a ScaledObject of KEDA, or a VerticalPodAutoscaler. */
#include "inject/internal.h"

/* True if the reference at `path` names the workload. KEDA may omit the kind. */
static bool refers_to_workload(const struct inject *j, json_t *object, const char *path)
{
    json_t *target = tree_get(object, path);
    const char *kind = tree_get(target, "kind") ? tree_text(target, "kind") : "Deployment";
    bool is_nearby = inject_is_nearby(j, object, tree_text(object, "kind"));
    return is_nearby && tree_is(target, "name", j->name) && tree_is(j->workload, "kind", kind);
}

/* Returns the only number of Pods that the autoscaler allows, apart from none. Returns 0 if it allows several. */
static json_int_t fixed_size(json_t *scaler)
{
    json_int_t most = tree_number(scaler, "spec.maxReplicaCount", tree_number(scaler, "spec.maxReplicas", 0));
    json_int_t least = tree_number(scaler, "spec.minReplicaCount", tree_number(scaler, "spec.minReplicas", 1));
    return most == 1 || most == least ? most : 0;
}

static void check_horizontal(struct inject *j, json_t *scaler)
{
    const char *kind = tree_text(scaler, "kind"), *name = tree_text(scaler, "metadata.name");
    json_int_t size = fixed_size(scaler), replicas = inject_planned_replicas(j);
    bool is_first_step = !j->was_wrapped && !j->request->replicas; /* in which the autoscaler could add unwrapped Pods */
    bool agrees = replicas == size || replicas == 0;

    if (size == 0) {
        inject_refuse(j,
                      "%s %s scales %s, but more Pods would only be more standbys: remove this autoscaler from the input and from the "
                      "cluster",
                      kind, name, j->name);
    } else if (size == 1 && !agrees) {
        inject_suggest(j, "--replicas", json_null());
        inject_refuse(j, "%s %s limits %s to one Pod, so it would remove the standbys: %s, or remove this autoscaler", kind, name, j->name,
                      inject_one_pod_advice(j));
    } else if (size > 1 && (is_first_step || !agrees)) {
        inject_refuse(j,
                      "%s %s keeps %s at %lld Pods, which works only together with --replicas %lld: until that step, remove this "
                      "autoscaler from the input and from the cluster",
                      kind, name, j->name, size, size);
    }
}

/* Memory follows the peaks of the Pods, but CPU a percentile of all their samples. */
static bool may_starve_worker(const struct inject *j, json_t *scaler)
{
    json_t *policies = tree_get(scaler, "spec.resourcePolicy.containerPolicies");
    json_t *own = tree_find(policies, "containerName", tree_text(j->container, "name"));
    json_t *policy = own ? own : tree_find(policies, "containerName", "*");
    if (tree_is(scaler, "spec.updatePolicy.updateMode", "Off") || tree_is(policy, "mode", "Off"))
        return false;

    json_t *resources = tree_get(policy, "controlledResources");
    bool sets_cpu = !resources || tree_find(resources, "", "cpu");
    return sets_cpu && !tree_get(policy, "minAllowed.cpu");
}

static void check_vertical(struct inject *j, json_t *scaler)
{
    if (inject_planned_replicas(j) > 1 && may_starve_worker(j, scaler))
        inject_warn(
            j, INJECT_COST,
            "VerticalPodAutoscaler %s counts idle standbys, so the worker may get too little CPU: set minAllowed.cpu for container %s",
            tree_text(scaler, "metadata.name"), tree_text(j->container, "name"));
}

void inject_check_autoscalers(struct inject *j)
{
    bool checks_horizontal = j->request->step != INJECT_FIRST_OF_TWO_IDLE; /* otherwise the check of the second step is enough */
    TREE_EACH (object, j->objects) {
        if (refers_to_workload(j, object, "spec.scaleTargetRef") && checks_horizontal)
            check_horizontal(j, object);
        if (tree_is(object, "kind", "VerticalPodAutoscaler") && refers_to_workload(j, object, "spec.targetRef"))
            check_vertical(j, object);
    }
}

bool inject_is_limited_to_one_pod(const struct inject *j)
{
    TREE_EACH (object, j->objects)
        if (refers_to_workload(j, object, "spec.scaleTargetRef") && fixed_size(object) == 1)
            return true;
    return false;
}

const char *inject_autoscaler_advice(const struct inject *j)
{
    return inject_is_limited_to_one_pod(j) ? " in place of its autoscaler" : "";
}
