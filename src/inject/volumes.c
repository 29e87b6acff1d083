/* Finds out whether a container can write data that outlasts its Pod, and declares that to `run`. */
#include "base/words.h"
#include "inject/internal.h"

/* A variable, so that the user can override it in the input. A --stop-timeout in its place would have to fit a lease that we cannot see,
 * such as one from envFrom. */
#define DATA_VARIABLE "LEASEHOLD_POD_HAS_DATA"
#define OWN_VARIABLE "leasehold.dev/own-pod-has-data" /* in a later pass, the user's `yes` looks exactly like ours */

/* ---- the volumes ---- */

/* A list of the other kinds, so that a new kind of storage counts as persistent. A hostPath mostly holds sockets or logs. */
static bool is_writable_and_persistent(json_t *volume)
{
    static const char *const others[] = { "emptyDir",    "ephemeral", "configMap", "secret",   "projected",
                                          "downwardAPI", "image",     "gitRepo",   "hostPath", NULL };
    const char *kind;
    json_t *source;
    json_object_foreach (volume, kind, source)
        if (json_is_object(source) && !words_have(others, kind) && !tree_is_true(source, "readOnly"))
            return true;
    return false;
}

static bool holds_data(const struct inject *j, const char *name)
{
    /* A template replaces the Pod's volume of the same name. */
    return tree_find(tree_get(j->workload, "spec.volumeClaimTemplates"), "metadata.name", name) ||
           is_writable_and_persistent(tree_find(tree_get(j->pod, "volumes"), "name", name));
}

bool inject_writes_data(const struct inject *j, json_t *container)
{
    static const char *const lists[] = { "volumeMounts", "volumeDevices" };
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        TREE_EACH (use, tree_get(container, lists[i]))
            if (!tree_is_true(use, "readOnly") && holds_data(j, tree_text(use, "name")))
                return true;
    return false;
}

/* ---- the variable ---- */

/* For `run`, an empty variable is not set. */
static bool is_filled(json_t *value)
{
    return value && !json_is_null(value) && !(json_is_string(value) && tree_is(value, "", ""));
}

/* Returns what an item of envFrom gives the variable. NULL: nothing, or the input lacks its object. */
static json_t *value_from(const struct inject *j, json_t *source)
{
    const char *prefix = tree_text(source, "prefix");
    if (!words_begin_with(DATA_VARIABLE, prefix))
        return NULL;

    const char *key = &DATA_VARIABLE[strlen(prefix)];
    json_t *object = tree_get(source, "secretRef") ? inject_find_nearby(j, "Secret", tree_text(source, "secretRef.name"))
                                                   : inject_find_nearby(j, "ConfigMap", tree_text(source, "configMapRef.name"));
    json_t *plain = json_object_get(tree_get(object, "stringData"), key);
    return plain ? plain : json_object_get(tree_get(object, "data"), key);
}

/* Our item in `env` would override such a value. */
static bool is_set_by_env_from(const struct inject *j)
{
    json_t *last = NULL;
    TREE_EACH (source, tree_get(j->container, "envFrom")) {
        json_t *value = value_from(j, source);
        last = value ? value : last;
    }
    return is_filled(last);
}

void inject_declare_data(struct inject *j)
{
    json_t *env = tree_get(j->container, "env"), *variable = tree_find(env, "name", DATA_VARIABLE);
    bool is_yes = tree_is(variable, "value", "yes");
    bool is_own_yes = is_yes && (!j->was_wrapped || tree_annotation(j->workload, OWN_VARIABLE)[0]);
    bool is_other_value = !is_yes && (is_filled(tree_get(variable, "value")) || tree_get(variable, "valueFrom"));
    tree_annotate(j->workload, OWN_VARIABLE, is_own_yes ? json_string("yes") : NULL);
    if (is_own_yes || is_other_value)
        return;

    if (inject_writes_data(j, j->container) && !is_set_by_env_from(j))
        tree_put(j->container, "env", json_pack("{ss ss}", "name", DATA_VARIABLE, "value", "yes"));
    else
        tree_remove(env, DATA_VARIABLE);
}
