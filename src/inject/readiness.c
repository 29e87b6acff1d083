/* When a new Pod gets traffic, and when it may replace an old one. With /readyz?worker, a leader serves already in its trial. So
 * minReadySeconds must keep the old Pods until the proof. */
#include <stdlib.h>

#include "inject/internal.h"

#define HEALTHY_AFTER "--healthy-after"
#define PATH "readinessProbe.httpGet.path"
#define MIN_READY "spec.minReadySeconds"
#define ANNOTATION "leasehold.dev/min-ready-seconds" /* BEFORE/AFTER, so that a later pass finds the application's own value */

enum {
    USUAL_HEALTHY_S = 5,               /* the default of --healthy-after */
    MARGIN_S = 5,                      /* for the kubelet's three failed probes, and the whole seconds of the Pod's condition */
    DEFAULT_PROGRESS_DEADLINE_S = 600, /* Kubernetes' */
};

/* Helm 3 ignores minReadySeconds, so it needs a second Pod to wait for. Parallel StatefulSets ignore it in many versions. */
static bool waits_for_min_ready(const struct inject *j)
{
    json_int_t replicas = j->request->replicas ? j->request->replicas : tree_number(j->workload, "spec.replicas", 1);
    if (replicas < 2)
        return false;
    if (tree_is(j->workload, "kind", "StatefulSet"))
        return !tree_is(j->workload, "spec.podManagementPolicy", "Parallel");
    bool was_rolling = j->was_wrapped && !tree_is(j->workload, "spec.strategy.type", "Recreate");
    return j->request->replicas || was_rolling;
}

/* Removes what an earlier pass has derived, unless the user has changed it since. */
static void restore_own(struct inject *j)
{
    char *slash;
    json_int_t before_s = strtoll(tree_annotation(j->workload, ANNOTATION), &slash, 10);
    if (*slash != '/')
        return;

    json_t *derived = json_sprintf("%llds", before_s);
    bool is_derived = before_s > USUAL_HEALTHY_S && json_equal(derived, tree_get(j->options, HEALTHY_AFTER));
    if (is_derived && !tree_get(j->request->options, HEALTHY_AFTER))
        tree_set(j->options, HEALTHY_AFTER, json_false());
    json_decref(derived);
    if (tree_number(j->workload, MIN_READY, 0) == strtoll(slash + 1, NULL, 10))
        tree_set(j->workload, MIN_READY, json_integer(before_s));
}

bool inject_plan_readiness(struct inject *j)
{
    restore_own(j);
    json_int_t own_s = tree_number(j->workload, MIN_READY, 0);
    bool is_given = json_is_string(tree_get(j->options, HEALTHY_AFTER));
    bool is_unknown = !is_given && tree_find(tree_get(j->container, "env"), "name", "LEASEHOLD_HEALTHY_AFTER");
    j->serves_in_trial = waits_for_min_ready(j) && !is_unknown;
    if (is_given || is_unknown || own_s <= USUAL_HEALTHY_S)
        return true;

    /* Standbys pass minReadySeconds without a worker, so the trial must last that long. */
    if (j->serves_in_trial)
        tree_set(j->options, HEALTHY_AFTER, json_sprintf("%llds", own_s));
    else if (j->request->replicas)
        inject_note(j, "standbys also pass minReadySeconds: if a new worker must survive that long, give --healthy-after=%llds", own_s);
    return true;
}

static void keep_old_pods(struct inject *j, json_int_t least_s)
{
    json_int_t own_s = tree_number(j->workload, MIN_READY, 0), ready_s = own_s > least_s ? own_s : least_s;
    tree_set(j->workload, MIN_READY, json_integer(ready_s));
    tree_annotate(j->workload, ANNOTATION, json_sprintf("%lld/%lld", own_s, ready_s));

    json_int_t deadline_s = tree_number(j->workload, "spec.progressDeadlineSeconds", DEFAULT_PROGRESS_DEADLINE_S);
    if (tree_is(j->workload, "kind", "Deployment") && deadline_s <= ready_s) /* the server would reject it */
        tree_set(j->workload, "spec.progressDeadlineSeconds", json_integer(deadline_s + ready_s));
}

void inject_set_readiness(struct inject *j, const struct inject_needs *needs)
{
    if (tree_is(j->container, PATH, "/readyz") || tree_is(j->container, PATH, "/readyz?worker"))
        tree_set(j->container, PATH, json_string(j->serves_in_trial ? "/readyz?worker" : "/readyz"));
    if (j->serves_in_trial)
        keep_old_pods(j, needs->healthy_s + MARGIN_S);
    else
        tree_annotate(j->workload, ANNOTATION, NULL);
}
