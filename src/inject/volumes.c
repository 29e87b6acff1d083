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

json_t *inject_data_volumes(json_t *workload)
{
    json_t *names = json_object();
    TREE_EACH (volume, tree_get(workload, "spec.template.spec.volumes"))
        if (is_writable_and_persistent(volume))
            json_object_set_new_nocheck(names, tree_text(volume, "name"), json_true());
    TREE_EACH (template, tree_get(workload, "spec.volumeClaimTemplates")) /* it replaces the Pod's volume of the same name */
        json_object_set_new_nocheck(names, tree_text(template, "metadata.name"), json_true());
    return names;
}

bool inject_writes_data(json_t *data_volumes, json_t *container)
{
    static const char *const lists[] = { "volumeMounts", "volumeDevices" };
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        TREE_EACH (use, tree_get(container, lists[i]))
            if (!tree_is_true(use, "readOnly") && json_object_get(data_volumes, tree_text(use, "name")))
                return true;
    return false;
}
