/* --recreate: a Deployment keeps Recreate with standbys (docs/reference/rollouts.md#migrations). An annotation distinguishes it from a
 * first step, so that later calls keep the mode. Not here: the strategy itself (rollout.c). */
#include <string.h>

#include "inject/internal.h"

#define MARK "leasehold.dev/recreate"

/* The annotation alone does not count, since `kubectl rollout undo` can restore it in a workload that has rolling updates again. */
bool inject_had_recreate(json_t *workload)
{
    return tree_is(workload, "spec.strategy.type", "Recreate") && strcmp(tree_annotation(workload, MARK), "yes") == 0;
}

bool inject_recreates(const struct inject *j, json_t *running)
{
    if (!tree_is(j->workload, "kind", "Deployment"))
        return false;
    if (j->request->recreate != INJECT_RECREATE_AS_BEFORE)
        return j->request->recreate == INJECT_RECREATE_YES;
    return inject_had_recreate(j->original) || inject_had_recreate(running);
}

static void refuse_stateful_set(struct inject *j)
{
    inject_suggest(j, "--recreate", json_false());
    inject_refuse(j,
                  "--recreate needs a Deployment, since StatefulSet %s replaces its Pods one by one: omit it, and release a version that "
                  "migrates by both steps, without --live (" INJECT_MIGRATIONS_PAGE ")",
                  j->name);
}

void inject_mark_recreate(struct inject *j)
{
    const struct inject_request *r = j->request;
    if (r->recreate == INJECT_RECREATE_YES && !j->recreates)
        refuse_stateful_set(j);
    tree_annotate(j->workload, MARK, j->recreates || r->defers_end_of_recreate ? json_string("yes") : NULL);

    bool is_kept = j->recreates && r->recreate == INJECT_RECREATE_AS_BEFORE;
    if (is_kept && r->is_live)
        inject_warn(j, INJECT_COST, "%s keeps Recreate from an earlier call: give --recreate, or --recreate=no for rolling updates",
                    j->name);

    bool is_ended = !j->recreates && inject_had_recreate(j->original);
    if (is_ended && j->was_wrapped && !r->replicas && !r->is_live)
        inject_next(j, "%s keeps the strategy Recreate until you inject with --replicas", j->name);
}
