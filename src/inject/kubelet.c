/* Replaces the probes that the kubelet runs. Tools merge them into those of the running workload, so nothing may just be left out. */
#include "inject/internal.h"

enum { TIMEOUT_S = 7 }; /* /livez waits up to 5 s for the election */

/* Without the annotation last-applied-configuration, `kubectl apply` removes only what is null. Returns true if it has added a null. */
static bool unset_rest(json_t *ours, json_t *old)
{
    const char *key;
    json_t *value;
    bool has_rest = false;
    json_object_foreach (old, key, value) {
        if (!json_object_get(ours, key))
            json_object_set_new_nocheck(ours, key, json_null());
        has_rest |= json_is_null(json_object_get(ours, key)) || unset_rest(json_object_get(ours, key), value);
    }
    return has_rest;
}

static void replace(struct inject *j, const char *field, const char *path, int period_s, int failures)
{
    json_t *old = tree_get(j->container, field);
    if (tree_is(old, "httpGet.port", PORT_NAME))
        return;

    json_t *probe =
        json_pack("{s{ss ss} si si}", "httpGet", "path", path, "port", PORT_NAME, "periodSeconds", period_s, "timeoutSeconds", TIMEOUT_S);
    if (failures)
        tree_set(probe, "failureThreshold", json_integer(failures));
    if (unset_rest(probe, old)) /* server-side apply ignores a null in the fields of another manager */
        tree_put(j->patch, "spec.template.spec.containers", json_pack("{ss sn}", "name", tree_text(j->container, "name"), field));
    tree_set(j->container, field, probe);
}

void inject_replace_probes(struct inject *j)
{
    if (tree_get(j->container, "startupProbe")) /* not null, of which server-side apply makes a probe without a handler */
        replace(j, "startupProbe", "/livez", 1, 60);
    replace(j, "livenessProbe", "/livez", 10, 0);
    replace(j, "readinessProbe", "/readyz", 1, 0); /* after a takeover, a Service has no endpoint until this passes */
}
