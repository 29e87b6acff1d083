/* The Pod is the converted template, so that the cluster treats it as it will treat the new Pods. This file removes each part that could
 * disturb the running application, or do its work. */
#include "inject/preflight.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "inject/internal.h"

enum { DEADLINE_S = 600 }; /* after this time, a forgotten Pod that never started no longer counts towards a quota */

/* The list of keys ends with NULL. */
static void remove_fields(json_t *node, const char *const *keys)
{
    for (; *keys; keys++)
        json_object_del(node, *keys);
}

/* ---- volumes ---- */

/* Any other kind of volume may be one that only one Pod can use at a time. */
static bool can_mount(json_t *volume)
{
    return tree_get(volume, "emptyDir") || tree_get(volume, "configMap") || tree_get(volume, "secret") || tree_get(volume, "projected") ||
           tree_get(volume, "downwardAPI");
}

/* An emptyDir is mounted, but the containers that fill it do not run. */
static json_t *missing_folders(const struct inject *j)
{
    json_t *folders = json_string("");
    TREE_EACH (mount, tree_get(j->container, "volumeMounts")) {
        json_t *volume = tree_find(tree_get(j->pod, "volumes"), "name", tree_text(mount, "name"));
        bool is_ours = tree_is(mount, "name", PROGRAM_VOLUME) || tree_is(mount, "name", LOCK_VOLUME);
        if (is_ours || (can_mount(volume) && !tree_get(volume, "emptyDir")))
            continue;
        const char *others = json_string_value(folders);
        json_t *more = json_sprintf("%s%s%s", others, others[0] ? ":" : "", tree_text(mount, "mountPath"));
        json_decref(folders);
        folders = more;
    }
    return folders;
}

static void keep_mountable_volumes(struct inject *j)
{
    json_t *volumes = json_array();
    TREE_EACH (volume, tree_get(j->pod, "volumes"))
        if (can_mount(volume))
            json_array_append(volumes, volume);
    tree_set(j->pod, "volumes", volumes);
}

/* No container creates this part of an emptyDir. So the kubelet would make it a folder, which cannot cover a file of the image. */
static bool is_missing_part(json_t *mount, json_t *volume)
{
    bool is_whole = tree_is(mount, "subPath", "") && tree_is(mount, "subPathExpr", "");
    return !is_whole && tree_get(volume, "emptyDir");
}

static void keep_mounts_of_volumes(const struct inject *j, json_t *container)
{
    json_t *mounts = json_array();
    TREE_EACH (mount, tree_get(container, "volumeMounts")) {
        json_t *volume = tree_find(tree_get(j->pod, "volumes"), "name", tree_text(mount, "name"));
        if (volume && !is_missing_part(mount, volume))
            json_array_append(mounts, mount);
    }
    tree_set(container, "volumeMounts", mounts);
}

/* ---- containers ---- */

/* The running application may have the only one, such as a GPU. The name of a device has a domain. */
static void remove_devices(json_t *amounts)
{
    const char *name;
    json_t *amount;
    void *next;
    json_object_foreach_safe(amounts, next, name, amount)
    {
        if (strchr(name, '/'))
            json_object_del(amounts, name);
    }
}

static void check_in_place_of_run(struct inject *j)
{
    static const char *const removed[] = { "lifecycle", "ports", "volumeDevices", "restartPolicy", "restartPolicyRules", NULL };
    static const char *const probes[] = { "startupProbe", "livenessProbe", "readinessProbe" };
    json_array_set_new(tree_get(j->container, "command"), 1, json_string(PREFLIGHT_COMMAND));
    tree_put(j->container, "env", json_pack("{ss so}", "name", PREFLIGHT_FOLDERS_VARIABLE, "value", missing_folders(j)));
    /* It comes from a label that this Pod lacks. */
    json_object_del(tree_put(j->container, "env", json_pack("{ss ss}", "name", REVISION_VARIABLE, "value", "preflight")), "valueFrom");

    remove_fields(j->container, removed);
    json_object_del(tree_get(j->container, "resources"), "claims");
    remove_devices(tree_get(j->container, "resources.requests"));
    remove_devices(tree_get(j->container, "resources.limits"));
    for (size_t i = 0; i < sizeof probes / sizeof *probes; i++) /* a policy may demand them, but they must not run */
        if (tree_get(j->container, probes[i]))
            tree_set(tree_get(j->container, probes[i]), "initialDelaySeconds", json_integer(DEADLINE_S));
}

static void keep_our_containers(struct inject *j)
{
    json_t *ours = json_array();
    TREE_EACH (container, tree_get(j->pod, "initContainers"))
        if (tree_is(container, "name", INSTALLER) || tree_is(container, "name", SIDECAR))
            json_array_append(ours, container);
    tree_set(j->pod, "initContainers", ours);
    tree_set(j->pod, "containers", json_pack("[O]", j->container));

    keep_mountable_volumes(j);
    keep_mounts_of_volumes(j, j->container);
    TREE_EACH (container, ours)
        keep_mounts_of_volumes(j, container);
}

static void make_pod_harmless(struct inject *j)
{
    static const char *const priority[] = { "priorityClassName", "priority", "preemptionPolicy", NULL };
    static const char *const other_pods[] = { "podAffinity", "podAntiAffinity", NULL };
    static const char *const controllers[] = { "resourceClaims", "readinessGates", "schedulingGates", "workloadRef", NULL };
    static const char *const names[] = { "hostname", "hostnameOverride", "subdomain", "setHostnameAsFQDN", NULL };
    remove_fields(j->pod, priority);
    remove_fields(tree_get(j->pod, "affinity"), other_pods);
    json_object_del(j->pod, "topologySpreadConstraints");
    remove_fields(j->pod, controllers);
    remove_fields(j->pod, names);

    tree_set(j->pod, "restartPolicy", json_string("Never"));
    tree_set(j->pod, "activeDeadlineSeconds", json_integer(DEADLINE_S));
    check_in_place_of_run(j);
    keep_our_containers(j);
}

/* ---- objects ---- */

/* Without the application's labels and annotations, by which Services, controllers and webhooks would find it. */
static json_t *add_object(const struct inject *j, json_t *objects, const char *version, const char *kind, json_t *name)
{
    json_t *object = json_pack("{ss ss s{sO sO* s{ss}}}", "apiVersion", version, "kind", kind, "metadata", "name", name, "namespace",
                               tree_get(j->workload, "metadata.namespace"), "labels", PREFLIGHT_LABEL, "yes");
    json_array_append_new(objects, object);
    return object;
}

/* The application's own account is used as it is, since pull secrets and policies can depend on it. Ours may not exist yet. */
static const char *choose_account(struct inject *j, json_t *objects, json_t *name, const char *name_in_conversion)
{
    const char *account = inject_account_of(j);
    if (strcmp(account, name_in_conversion) != 0)
        return account[0] ? account : "default";

    if (!j->was_wrapped)
        inject_warn(
            j, INJECT_RISK,
            "the Pods get the new service account %s: if they log in as default, for example at Vault or a cloud, give the new "
            "account that login first%s. Or set serviceAccountName: default, but then all Pods of that account get Leasehold's Role",
            account, inject_token_advice(j));

    json_t *secrets = tree_get(inject_find_nearby(j, "ServiceAccount", account), "imagePullSecrets");
    json_object_set(add_object(j, objects, "v1", "ServiceAccount", name), "imagePullSecrets", secrets);
    json_object_del(j->pod, "serviceAccount");
    json_object_set(j->pod, "serviceAccountName", name);
    return json_string_value(name);
}

void preflight_replace_documents(struct inject *j)
{
    json_t *objects = json_array();
    json_t *in_conversion = json_sprintf("%s" INJECT_RIGHTS_SUFFIX, j->name),
           *name = json_sprintf("%s" INJECT_RIGHTS_SUFFIX "-preflight", j->name);
    json_t *rules = tree_get(inject_find_nearby(j, "Role", json_string_value(in_conversion)), "rules");
    const char *account = choose_account(j, objects, name, json_string_value(in_conversion));

    TREE_EACH (rule, rules) /* `doctor` tries the label on its own Pod */
        if (tree_find(tree_get(rule, "resources"), "", "pods") && tree_get(rule, "resourceNames"))
            tree_set(rule, "resourceNames", json_pack("[O]", name));
    json_object_set(add_object(j, objects, RBAC "/v1", "Role", name), "rules", rules);
    inject_bind(add_object(j, objects, RBAC "/v1", "RoleBinding", name), json_string_value(name), account);

    json_int_t whole_cpu = inject_cpu_request(j, j->pod);
    make_pod_harmless(j);
    json_t *pod = add_object(j, objects, "v1", "Pod", name);
    json_int_t omitted_cpu = whole_cpu - inject_cpu_request(j, j->pod);
    if (omitted_cpu > 0)
        tree_annotate(pod, PREFLIGHT_CPU_ANNOTATION, json_sprintf("%lld", omitted_cpu));
    tree_annotate(pod, PREFLIGHT_CONTAINER_ANNOTATION, json_string(tree_text(j->container, "name")));
    json_object_set(pod, "spec", j->pod);

    json_decref(j->documents);
    j->documents = objects;
    json_decref(in_conversion);
    json_decref(name);
}

json_int_t preflight_cpu_request(json_t *pod)
{
    static const struct inject no_limit_ranges; /* the server has applied them */
    long long omitted = strtoll(tree_annotation(pod, PREFLIGHT_CPU_ANNOTATION), NULL, 10);
    return inject_cpu_request(&no_limit_ranges, tree_get(pod, "spec")) + (omitted > 0 && omitted < INT32_MAX ? omitted : 0);
}
