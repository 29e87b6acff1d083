/* The history of a Deployment. `kubectl rollout undo` keeps the replicas, so an unconverted revision would start a worker in each Pod. The
 * first step therefore has revisionHistoryLimit 0, and an annotation keeps the input's limit for the second step. */
#include <stdlib.h>
#include <string.h>

#include "inject/internal.h"
#include "inject/running.h"

#define LIMIT "revisionHistoryLimit"
#define OWN_LIMIT "leasehold.dev/own-history-limit"
#define UNSET "default" /* the annotation's value if the input has no limit */

enum { DEFAULT_LIMIT = 10 }; /* Kubernetes' */

static bool is_from_server(json_t *workload)
{
    return tree_get(workload, "metadata.uid") != NULL;
}

/* Only then does Kubernetes delete old ReplicaSets. */
static bool is_rolled_out(json_t *workload)
{
    json_t *status = tree_get(workload, "status");
    json_int_t replicas = running_replicas(workload);
    bool is_observed = tree_number(status, "observedGeneration", 0) >= tree_number(workload, "metadata.generation", 0);
    bool is_replaced = tree_number(status, "replicas", 0) == replicas && tree_number(status, "updatedReplicas", 0) == replicas;
    return is_observed && is_replaced && tree_number(status, "availableReplicas", 0) == replicas;
}

/* `is_dropping`: the input is the output of a first step. */
static bool must_drop(const struct inject *j, bool is_dropping)
{
    json_t *running = j->request->running.workload;
    if (!inject_is_live(j) && is_from_server(j->original))
        running = j->original;

    if (running_is_wrapped(running)) { /* the second step is allowed before the first has deleted the history */
        bool is_unfinished = !is_rolled_out(running) || inject_precedes_second_step(j);
        return tree_number(running, "spec." LIMIT, DEFAULT_LIMIT) == 0 && is_unfinished;
    }
    if (j->request->replicas)
        return false;
    return running || !j->was_wrapped || is_dropping;
}

static void restore(struct inject *j, json_t *spec)
{
    const char *own = tree_annotation(j->workload, OWN_LIMIT);
    if (strcmp(own, UNSET) != 0)
        tree_set(spec, LIMIT, json_integer(strtol(own, NULL, 10)));
    else if (is_from_server(j->original)) /* if another tool has written the 0, an update that omits the field would keep it */
        tree_set(spec, LIMIT, json_integer(DEFAULT_LIMIT));
    else
        json_object_del(spec, LIMIT);
}

void inject_set_history(struct inject *j)
{
    json_t *spec = tree_get(j->workload, "spec");
    if (!tree_is(j->workload, "kind", "Deployment")) /* older servers let no update change the limit of a StatefulSet */
        return;

    /* The annotation alone does not count, since `kubectl rollout undo` can restore it. */
    bool is_dropping = tree_number(spec, LIMIT, -1) == 0 && tree_annotation(j->workload, OWN_LIMIT)[0];
    if (!must_drop(j, is_dropping)) {
        if (is_dropping)
            restore(j, spec);
        tree_annotate(j->workload, OWN_LIMIT, NULL);
        return;
    }

    json_int_t own = tree_number(spec, LIMIT, -1);
    if (own != 0) {
        tree_annotate(j->workload, OWN_LIMIT, own < 0 ? json_string(UNSET) : json_sprintf("%lld", own));
        tree_set(spec, LIMIT, json_integer(0));
    }
}

bool inject_drops_history(const struct inject *j)
{
    return tree_annotation(j->workload, OWN_LIMIT)[0];
}
