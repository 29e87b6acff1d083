/* Warnings for a program that migrates its database (docs/reference/rollouts.md#migrations). Only the words of the manifest can show that,
 * and a list of tools would never be complete. */
#include <string.h>
#include <strings.h>

#include "inject/internal.h"

#define SEPARATORS " \t\n;&|"

/* ---- what migrates ---- */

static bool has_part(const char *word, size_t size, const char *part)
{
    for (size_t at = 0; at + strlen(part) <= size; at++)
        if (strncasecmp(word + at, part, strlen(part)) == 0)
            return true;
    return false;
}

/* `text` may be a script for a shell. A word like wait-for-migrations does not count. */
static bool names_migration(const char *text)
{
    while (*text) {
        size_t size = strcspn(text, SEPARATORS);
        if (has_part(text, size, "migrat") && !has_part(text, size, "wait"))
            return true;
        text += size + strspn(text + size, SEPARATORS);
    }
    return false;
}

static bool any_names_migration(json_t *texts)
{
    TREE_EACH (text, texts)
        if (names_migration(tree_text(text, "")))
            return true;
    return false;
}

/* Returns its name, or NULL. Many charts have an init container that only waits for the migration of a Job. */
static const char *find_migrating_init_container(const struct inject *j)
{
    TREE_EACH (init, tree_get(j->pod, "initContainers")) {
        const char *name = tree_text(init, "name");
        bool runs_migration = any_names_migration(tree_get(init, "command")) || any_names_migration(tree_get(init, "args"));
        if (!strstr(name, "wait") && (names_migration(name) || runs_migration))
            return name;
    }
    return NULL;
}

/* ---- the warnings ---- */

/* A program that has rolling updates today tolerates its old version on the new schema, and would lose the trials for nothing. */
static bool should_advise_recreate(const struct inject *j)
{
    bool is_undecided = !j->recreates && j->request->recreate == INJECT_RECREATE_AS_BEFORE;
    return is_undecided && tree_is(j->original, "spec.strategy.type", "Recreate");
}

static void warn_of_init_container(struct inject *j)
{
    const char *name = find_migrating_init_container(j), *where = "in several Pods at once", *remedy = "migrate in the command";
    if (!name)
        return;

    if (tree_is(j->workload, "kind", "StatefulSet")) {
        where = "beside the old worker";
    } else if (should_advise_recreate(j)) {
        where = "in several Pods at once, and beside the old worker";
        remedy = "give --recreate, and migrate in the command";
    } else if (!j->recreates) {
        if (tree_number(j->original, "spec.strategy.rollingUpdate.maxSurge", 0) == 1) /* the new Pods start one by one */
            return;
        remedy = "migrate in the command, or use rolling updates with `maxSurge: 1`";
    }
    inject_warn(j, INJECT_RISK, "init container %s may migrate %s: %s (" INJECT_MIGRATIONS_PAGE ")", name, where, remedy);
}

/* An option overrides the container's probe. */
static bool has_probe(const struct inject *j, const char *field, const char *option)
{
    return tree_get(j->container, field) || !tree_is(j->options, option, "");
}

/* A trial ends if the worker stays unready. Only a startup probe gives it more time. */
static void warn_of_command(struct inject *j)
{
    bool migrates = any_names_migration(j->command) || any_names_migration(tree_get(j->container, "args"));
    bool has_short_trial = has_probe(j, "readinessProbe", "--readiness-probe") && !has_probe(j, "startupProbe", "--startup-probe");
    if (migrates && has_short_trial && !j->recreates)
        inject_warn(j, INJECT_RISK,
                    "a rollout can stop a long migration in the command: %sallow for it with a startupProbe (" INJECT_MIGRATIONS_PAGE ")",
                    should_advise_recreate(j) ? "give --recreate, or " : "");
}

void inject_check_migrations(struct inject *j)
{
    warn_of_init_container(j);
    warn_of_command(j);
}
