/* --recreate: a Deployment keeps Recreate with standbys (docs/reference/rollouts.md#migrations). An annotation distinguishes it from a
 * first step, so that later calls keep the mode. Not here: the strategy itself (rollout.c). */
#include <string.h>

#include "inject/internal.h"
#include "inject/running.h"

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

bool inject_only_recreates_again(const struct inject *j, json_t *workload, int replicas)
{
    bool has_recreate = running_is_wrapped(workload) && tree_is(workload, "spec.strategy.type", "Recreate");
    return has_recreate && inject_recreates(j, workload) && replicas <= running_replicas(workload);
}

/* The user gives --recreate=no while a release has no new Pods yet, and so gets the first step. The annotation must stay until the second
 * step, so that the next call still sees that the workload has had standbys. */
static bool defers_end(const struct inject *j)
{
    bool awaits_second_step = inject_precedes_second_step(j) || j->request->step == INJECT_FIRST_WITH_STANDBYS;
    return awaits_second_step && inject_had_recreate(j->request->running.workload);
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
    tree_annotate(j->workload, MARK, j->recreates || defers_end(j) ? json_string("yes") : NULL);

    bool is_kept = j->recreates && r->recreate == INJECT_RECREATE_AS_BEFORE;
    if (is_kept && inject_is_live(j))
        inject_warn(j, INJECT_COST, "%s keeps Recreate from an earlier call: give --recreate, or --recreate=no for rolling updates",
                    j->name);

    bool is_ended = !j->recreates && inject_had_recreate(j->original);
    if (is_ended && j->was_wrapped && !r->replicas && !inject_is_live(j))
        inject_next(j, "%s keeps the strategy Recreate until you inject with --replicas", j->name);
}
