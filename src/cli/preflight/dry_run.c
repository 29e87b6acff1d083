#include "cli/preflight/dry_run.h"

#include "inject/tree.h"

/* As with `kubectl apply`, the fields that the manifest does not name stay as they are. `running` may be NULL. */
static json_t *after_applying(json_t *running, json_t *manifest)
{
    static const char *const of_server[] = { "resourceVersion", "uid", "managedFields" };
    json_t *object = running ? json_deep_copy(running) : json_object(), *changes = json_deep_copy(manifest);
    json_object_update_recursive(object, changes);
    json_decref(changes);

    for (size_t i = 0; i < sizeof of_server / sizeof *of_server; i++)
        json_object_del(tree_get(object, "metadata"), of_server[i]);
    if (tree_is(object, "spec.strategy.type", "Recreate"))
        json_object_del(tree_get(object, "spec.strategy"), "rollingUpdate");
    return object;
}

static void try_object(const struct cluster_client *c, json_t *manifest, struct doctor_report *report)
{
    const char *kind = tree_text(manifest, "kind"), *name = tree_text(manifest, "metadata.name");
    struct cluster_answer answer;
    struct cluster_target target = cluster_target_of(manifest);
    json_t *running = cluster_request(c, "GET", target, NULL, &answer);

    if (running || answer.status == 404) {
        json_t *object = after_applying(running, manifest);
        target.is_dry_run = true;
        target.name = running ? name : NULL;
        json_decref(cluster_request(c, running ? "PUT" : "POST", target, object, &answer));
        json_decref(object);
    }
    json_decref(running);

    if (!answer.message[0]) {
        doctor_find(report, DOCTOR_OK, "dry-run", "the server accepts %s %s", kind, name);
        return;
    }
    doctor_find(report, DOCTOR_FAIL, "dry-run", "the server has not accepted %s %s: %s", kind, name, answer.message);
    doctor_advise(report, answer.status ? "correct the input or the options, or ask the cluster's administrator" : "check again");
}

void dry_run_step(const struct cluster_client *c, const struct inject *j, struct doctor_report *report)
{
    try_object(c, j->workload, report);
    TREE_EACH (service, j->services)
        if (cluster_is_in_namespace(c, service))
            try_object(c, service, report);
}
