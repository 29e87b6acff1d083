/* The service account of the Pods, its token, and its Role. */
#include <string.h>

#include "base/dns.h"
#include "inject/internal.h"
#include "inject/risks.h"
#include "inject/running.h"

#define AUTOMOUNT "automountServiceAccountToken"
#define NO_ROOM_FOR_TOKEN "with most images no Pod starts, since the token belongs below the read-only volume at %s: "

enum { TOKEN_LIFE_S = 3607 }; /* that of the automatic token; the server extends only tokens with this value */
enum {
    SPARE_PODS = 10,       /* `kubectl scale` does not change the Role, so it names more Pods than the StatefulSet has */
    NAMED_PODS_MAX = 1000, /* the Role of a larger StatefulSet names none, so that it fits into an annotation of kubectl */
};

/* Returns the object of an earlier pass, or adds one. It gets the labels of the workload, so that selectors and pruning find it. */
static json_t *own_object(struct inject *j, const char *version, const char *kind, const char *name)
{
    json_t *object = inject_find_nearby(j, kind, name);
    bool is_new = !object;
    if (is_new) {
        object = json_pack("{ss ss s{ss sO* sO*}}", "apiVersion", version, "kind", kind, "metadata", "name", name, "namespace",
                           tree_get(j->workload, "metadata.namespace"), "labels", tree_get(j->workload, "metadata.labels"));
        inject_insert(j, object);
    }
    tree_add_item(object, SYNC_OPTIONS, "PruneLast=true"); /* if the server rejects a revert, the Pods still need it */

    /* Argo CD begins a later wave only when the workload is healthy, which needs this object. */
    const char *wave = tree_annotation(j->workload, SYNC_WAVE);
    if (is_new || inject_wave_of(object) > inject_wave_of(j->workload))
        tree_annotate(object, SYNC_WAVE, wave[0] ? json_string(wave) : NULL);
    return object;
}

/* ---- the account ---- */

static bool configures_default_account(const struct inject *j)
{
    TREE_EACH (object, j->objects)
        if (tree_is(tree_find(tree_get(object, "subjects"), "name", "default"), "kind", "ServiceAccount"))
            return true;
    return inject_find_nearby(j, "ServiceAccount", "default") != NULL;
}

static const char *account_of(json_t *pod)
{
    return tree_text(pod, tree_is(pod, "serviceAccountName", "") ? "serviceAccount" : "serviceAccountName");
}

const char *inject_account_of(const struct inject *j)
{
    return account_of(j->pod);
}

/* The first step binds the Role, so this risk has begun in a converted workload even without standbys. */
static void report_default_account(struct inject *j, const char *role)
{
    const char *before = account_of(inject_pods_of(j->converted).spec);
    bool has_begun = j->converted && (!before[0] || strcmp(before, "default") == 0);
    risks_report(j, RISK_DEFAULT_ACCOUNT, has_begun,
                 "all Pods with the service account default get the Role %s: give %s an account of its own "
                 "(docs/reference/inject.md#change-the-service-account); if you trust all these Pods",
                 role, j->name);
}

static const char *choose_account(struct inject *j, const char *own_name)
{
    const char *named = inject_account_of(j);
    if (named[0])
        return named;
    if (j->was_wrapped || configures_default_account(j))
        return "default";

    own_object(j, "v1", "ServiceAccount", own_name);
    tree_set(j->pod, "serviceAccountName", json_string(own_name));
    /* The server fills each of these fields from the other. Applying the original manifest removes only those that we have set. */
    tree_set(j->pod, "serviceAccount", json_string(own_name));
    return own_name;
}

/* Mounts what Kubernetes would, but not in the other containers. */
static void project_token(struct inject *j)
{
    json_t *token = json_pack("{s{ss si}}", "serviceAccountToken", "path", "token", "expirationSeconds", TOKEN_LIFE_S);
    json_t *authority = json_pack("{s{ss}}", "configMap", "name", "kube-root-ca.crt");
    json_t *namespace_ =
        json_pack("{s{s[{ss s{ss}}]}}", "downwardAPI", "items", "path", "namespace", "fieldRef", "fieldPath", "metadata.namespace");
    tree_put(j->pod, "volumes", json_pack("{ss s{s[ooo]}}", "name", TOKEN_VOLUME, "projected", "sources", token, authority, namespace_));
    tree_put(j->container, "volumeMounts", json_pack("{ss ss sb}", "name", TOKEN_VOLUME, "mountPath", TOKEN_FOLDER, "readOnly", true));
}

/* True if the folder `path` is inside `parent`, which may end with a slash. */
static bool is_below(const char *path, const char *parent)
{
    size_t size = strlen(parent);
    if (size > 0 && parent[size - 1] == '/')
        size--;
    return size > 0 && strncmp(path, parent, size) == 0 && path[size] == '/';
}

static bool is_read_only(json_t *mount, json_t *volume)
{
    const char *kind;
    json_t *source;
    json_object_foreach (volume, kind, source)
        if (tree_is_true(source, "readOnly") || strcmp(kind, "image") == 0)
            return true;
    return tree_is_true(mount, "readOnly");
}

/* The runtime cannot create the token's folder in a read-only volume. The kubelet prepares that folder in the volumes that it fills, but
 * does not know that /var/run is a link to /run. Some images lack that link, so this is no refusal. */
static void check_room_for_token(struct inject *j, json_t *container)
{
    static const char linked_folder[] = "/run/secrets/kubernetes.io/serviceaccount";
    if (tree_find(tree_get(container, "volumeMounts"), "mountPath", TOKEN_FOLDER))
        return;

    TREE_EACH (mount, tree_get(container, "volumeMounts")) {
        const char *path = tree_text(mount, "mountPath");
        json_t *volume = tree_find(tree_get(j->pod, "volumes"), "name", tree_text(mount, "name"));
        bool is_filled =
            tree_get(volume, "secret") || tree_get(volume, "configMap") || tree_get(volume, "projected") || tree_get(volume, "downwardAPI");
        bool is_above_token = is_below(TOKEN_FOLDER, path) || is_below(linked_folder, path);
        if (is_filled && is_below(linked_folder, path))
            inject_warn(j, INJECT_LOSS, NO_ROOM_FOR_TOKEN "mount it at /var%s, which is the same folder in these images", path, path);
        else if (!is_filled && is_above_token && is_read_only(mount, volume))
            inject_warn(j, INJECT_LOSS, NO_ROOM_FOR_TOKEN "mount it at another folder", path);
    }
}

/* The account that we add serves only Leasehold, so the other containers get no token unless the input asks for one. The field is set on
 * the Pod, since the Pods of an older template rely on the account's default. Returns true if it has changed the Pod. */
static bool withhold_token(struct inject *j, const char *own_name)
{
    bool is_chosen = tree_get(j->pod, AUTOMOUNT) || tree_is_true(inject_find_nearby(j, "ServiceAccount", own_name), AUTOMOUNT);
    if (!is_chosen)
        tree_set(j->pod, AUTOMOUNT, json_false());
    return !is_chosen;
}

static void provide_token(struct inject *j, const char *account_name)
{
    json_t *account = inject_find_nearby(j, "ServiceAccount", account_name);
    json_t *choice = tree_get(tree_get(j->pod, AUTOMOUNT) ? j->pod : account, AUTOMOUNT);
    if (tree_find(tree_get(j->container, "volumeMounts"), "mountPath", TOKEN_FOLDER))
        return;

    check_room_for_token(j, j->container);
    bool may_lack_token = choice ? !tree_is_true(choice, "") : !account; /* an account outside of the input may switch it off */
    if (may_lack_token) {
        project_token(j);
        return;
    }

    TREE_EACH (other, tree_get(j->pod, "initContainers")) /* Kubernetes gives the token to all containers */
        check_room_for_token(j, other);
    TREE_EACH (other, tree_get(j->pod, "containers"))
        check_room_for_token(j, other);
}

const char *inject_token_advice(const struct inject *j)
{
    json_t *original = inject_pods_of(j->original).spec;
    bool has_others = json_array_size(tree_get(original, "containers")) + json_array_size(tree_get(original, "initContainers")) > 1;
    bool is_withheld = !tree_get(original, AUTOMOUNT) && tree_get(j->pod, AUTOMOUNT);
    return has_others && is_withheld ? ", and set " AUTOMOUNT ": true if your other containers need its token" : "";
}

/* ---- the Role ---- */

/* Takes over `verbs`. `names` may be NULL. */
static void allow(json_t *rules, const char *group, const char *resource, json_t *names, json_t *verbs)
{
    json_array_append_new(
        rules, json_pack("{s[s] s[s] sO* so}", "apiGroups", group, "resources", resource, "resourceNames", names, "verbs", verbs));
}

/* Returns a new array, or NULL if the names are not known. The running Pods count, since they may lead until they have ended. */
static json_t *name_own_pods(const struct inject *j)
{
    json_int_t planned = inject_planned_replicas(j), running = running_replicas(j->request->running.workload);
    json_int_t count = (planned > running ? planned : running) + SPARE_PODS;
    if (!tree_is(j->workload, "kind", "StatefulSet") || count > NAMED_PODS_MAX)
        return NULL;

    json_t *names = json_array();
    for (json_int_t i = 0; i < count; i++)
        json_array_append_new(names, json_sprintf("%s-%lld", j->name, inject_first_ordinal(j) + i));
    return names;
}

/* Call it once the binding is complete. The Pods of an earlier account lack the application's Role, and so may the Pod of a preflight. */
static bool needs_patch(const struct inject *j, const char *account)
{
    if (tree_is(j->options, "--label-pod", ""))
        return false;
    bool has_other_users = j->request->is_preflight || json_array_size(tree_get(j->binding, "subjects")) > 1;
    return has_other_users || !inject_has_own_patch(j, account);
}

static json_t *make_rules(struct inject *j, const struct inject_needs *needs, const char *account)
{
    const char *group = needs->locks_are_configmaps ? "" : "coordination.k8s.io";
    const char *resource = needs->locks_are_configmaps ? "configmaps" : "leases";
    json_t *rules = json_array();
    allow(rules, group, resource, needs->locks, json_pack("[sss]", "get", "watch", "update"));
    if (!inject_has_key_file(j))
        allow(rules, group, resource, NULL, json_pack("[s]", "create")); /* RBAC cannot limit it to a name */

    if (needs->reads_pods)
        allow(rules, "", "pods", NULL, json_pack("[ss]", "list", "watch"));
    if (needs->writes_events)
        allow(rules, "", "events", NULL, json_pack("[s]", "create"));
    if (needs_patch(j, account)) {
        json_t *pods = name_own_pods(j); /* a patch can replace the image of a Pod */
        allow(rules, "", "pods", pods, json_pack("[s]", "patch"));
        json_decref(pods);
    }
    return rules;
}

/* An application with an election of its own would wait for ever for a Lease that `run` holds. */
static void check_own_election(struct inject *j, json_t *role, const struct inject_needs *needs)
{
    const char *name = tree_text(role, "metadata.name");
    bool may_elect = false;
    TREE_EACH (rule, tree_get(role, "rules")) {
        if (!tree_find(tree_get(rule, "resources"), "", "leases"))
            continue;
        TREE_EACH (lock, needs->locks)
            if (tree_find(tree_get(rule, "resourceNames"), "", tree_text(lock, ""))) {
                inject_suggest(j, "--lock-name", json_sprintf("%s" INJECT_RIGHTS_SUFFIX, tree_text(lock, "")));
                inject_refuse(j, "role %s shows that the application uses the Lease %s itself: give --lock-name with another name", name,
                              tree_text(lock, ""));
            }
        may_elect = may_elect || (!tree_get(rule, "resourceNames") && tree_find(tree_get(rule, "verbs"), "", "update"));
    }
    if (may_elect && tree_find(needs->locks, "", j->name))
        inject_warn(j, INJECT_RISK, "role %s allows Leases: if the application uses the Lease %s itself, give --lock-name", name, j->name);
}

void inject_bind(json_t *binding, const char *role, const char *account)
{
    tree_set(binding, "roleRef", json_pack("{ss ss ss}", "apiGroup", RBAC, "kind", "Role", "name", role));
    /* A subject without a namespace is in that of the RoleBinding. */
    tree_put(binding, "subjects", json_pack("{ss ss}", "kind", "ServiceAccount", "name", account));
}

/* The binding changes at once, but the old Pods must lead until the new ones are proven. `name` is that of the objects that we add. */
static void bind_running_pods(struct inject *j, json_t *binding, const char *name, const char *new_account)
{
    TREE_EACH (pod, j->request->running.pods) {
        const char *account = tree_text(pod, "spec.serviceAccountName");
        bool needs_role = running_is_pod_of(j->workload, pod) && running_is_wrapped(pod);
        if (!needs_role || !account[0] || strcmp(account, new_account) == 0)
            continue;

        inject_bind(binding, name, account);
        if (strcmp(account, name) == 0) /* Helm would delete it */
            own_object(j, "v1", "ServiceAccount", name);
        inject_warn(j, INJECT_COST,
                    "the service account %s keeps the Role %s, since Pods still use it: keep that account until the rollout has ended, and "
                    "then run inject --live again, which withdraws its permissions",
                    account, name);
    }
}

void inject_grant_rights(struct inject *j, const struct inject_needs *needs)
{
    char name[DNS_SUBDOMAIN_MAX + 1];
    if (snprintf(name, sizeof name, "%s" INJECT_RIGHTS_SUFFIX, j->name) > DNS_SUBDOMAIN_MAX)
        inject_refuse(j, "the name of the workload leaves no room for " INJECT_RIGHTS_SUFFIX ": use at most %zu characters",
                      DNS_SUBDOMAIN_MAX - strlen(INJECT_RIGHTS_SUFFIX));
    if (!j->was_wrapped && (inject_find_nearby(j, "Role", name) || inject_find_nearby(j, "RoleBinding", name)))
        inject_refuse(j, "the input has a Role or RoleBinding %s, but inject needs that name: rename or remove it", name);
    bool takes_new_leases = !j->was_wrapped && !needs->locks_are_configmaps;
    TREE_EACH (object, j->objects)
        if (takes_new_leases)
            check_own_election(j, object, needs);

    const char *account = choose_account(j, name);
    if (strcmp(account, "default") == 0)
        report_default_account(j, name);
    bool loses_token = strcmp(account, name) == 0 && withhold_token(j, name); /* also in a second pass */
    if (!j->was_wrapped || loses_token)
        provide_token(j, account);

    j->role = own_object(j, RBAC "/v1", "Role", name);
    j->binding = own_object(j, RBAC "/v1", "RoleBinding", name);
    inject_bind(j->binding, name, account);
    bind_running_pods(j, j->binding, name, account);
    tree_set(j->role, "rules", make_rules(j, needs, account));
    if (inject_find_nearby(j, "ServiceAccount", name)) /* also that of an earlier pass */
        own_object(j, "v1", "ServiceAccount", name);
    inject_keep_rights(j, name, account);
}
