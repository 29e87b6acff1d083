/* A Deployment keeps Recreate with standbys if its input has that strategy, or by --recreate (docs/reference/rollouts.md#migrations). An
 * annotation distinguishes that from the Recreate of a first step. Not here: the strategy itself (rollout.c). */
#include <string.h>

#include "inject/internal.h"
#include "inject/running.h"

#define MARK "leasehold.dev/recreate"
#define BY_OPTION "yes"  /* --live keeps Recreate if the option is forgotten */
#define BY_INPUT "input" /* Recreate ends with the first manifest that has rolling updates */
#define OVERRIDDEN "no"  /* the input has Recreate, but the workload has rolling updates by --recreate=no */

/* The annotation alone does not count, since `kubectl rollout undo` can restore it in a workload that has rolling updates again. */
bool inject_had_recreate(json_t *workload)
{
    return tree_is(workload, "spec.strategy.type", "Recreate") && tree_annotation(workload, MARK)[0];
}

bool inject_overrides_recreate(json_t *workload)
{
    return strcmp(tree_annotation(workload, MARK), OVERRIDDEN) == 0;
}

static bool had_option(json_t *workload)
{
    return inject_had_recreate(workload) && strcmp(tree_annotation(workload, MARK), BY_OPTION) == 0;
}

/* Without a surge, Kubernetes also ends the old Pod before the new one starts, and the old version never returns. */
static bool input_recreates(const struct inject *j)
{
    json_t *strategy = tree_get(j->original, "spec.strategy");
    if (!tree_is(strategy, "type", "Recreate"))
        return tree_number(strategy, "rollingUpdate.maxSurge", 1) == 0 || tree_is(strategy, "rollingUpdate.maxSurge", "0%");
    return !running_is_wrapped(j->original) || inject_had_recreate(j->original);
}

bool inject_recreates(const struct inject *j, json_t *running)
{
    if (!tree_is(j->workload, "kind", "Deployment"))
        return false;
    if (j->request->recreate != INJECT_RECREATE_AS_BEFORE)
        return j->request->recreate == INJECT_RECREATE_YES;
    return input_recreates(j) || had_option(running);
}

bool inject_only_recreates_again(const struct inject *j, json_t *workload, int replicas)
{
    bool has_recreate = running_is_wrapped(workload) && tree_is(workload, "spec.strategy.type", "Recreate");
    return has_recreate && inject_recreates(j, workload) && replicas <= running_replicas(workload);
}

/* The user asks for rolling updates while a release has no new Pods yet, and so gets the first step. The annotation must stay until the
 * second step, so that the next call still sees that the workload has had standbys. */
static bool defers_end(const struct inject *j)
{
    bool awaits_second_step = inject_precedes_second_step(j) || j->request->step == INJECT_FIRST_WITH_STANDBYS;
    return awaits_second_step && inject_had_recreate(j->request->running.workload);
}

/* True if Recreate stays only because an earlier call had the option. */
static bool keeps_option(const struct inject *j)
{
    bool is_unasked = j->recreates && j->request->recreate == INJECT_RECREATE_AS_BEFORE;
    return is_unasked && (had_option(j->original) || !input_recreates(j));
}

/* For an output without Recreate. A second pass keeps the annotation as it is. */
static bool overrides_input(const struct inject *j)
{
    if (j->was_wrapped)
        return inject_overrides_recreate(j->original) && !tree_is(j->original, "spec.strategy.type", "Recreate");
    return j->request->replicas && j->request->recreate == INJECT_RECREATE_NO && input_recreates(j);
}

/* Returns the annotation's value, or NULL. */
static const char *mark_of(const struct inject *j)
{
    if (j->recreates)
        return j->request->recreate == INJECT_RECREATE_YES || keeps_option(j) ? BY_OPTION : BY_INPUT;
    if (defers_end(j))
        return tree_annotation(j->request->running.workload, MARK);
    return overrides_input(j) ? OVERRIDDEN : NULL;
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

    const char *mark = mark_of(j);
    tree_annotate(j->workload, MARK, mark ? json_string(mark) : NULL);
    if (keeps_option(j) && inject_is_live(j))
        inject_warn(j, INJECT_COST, "%s keeps Recreate from an earlier call: give --recreate, or --recreate=no for rolling updates",
                    j->name);

    bool is_ended = !j->recreates && inject_had_recreate(j->original);
    if (is_ended && j->was_wrapped && !r->replicas && !inject_is_live(j))
        inject_next(j, "%s keeps the strategy Recreate until you inject with --replicas", j->name);
}
