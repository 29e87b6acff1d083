/* Finds out whether a container can write data that outlasts its Pod. */
#include "base/words.h"
#include "inject/internal.h"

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
