/* Finds out whether the application may patch Pods by a Role of its own. RBAC names a random one of the Roles that allow a request. So if
 * our Role allowed the patch, too, deploy/stay-wrapped-policy.yaml could take the application's patch for ours, and deny it.
 *
 * The leader then depends on that Role for its label. So a Role counts only if it surely exists whenever the Pods do. */
#include <string.h>

#include "inject/internal.h"

static bool lists(json_t *rule, const char *field, const char *item)
{
    return tree_find(tree_get(rule, field), "", item) || tree_find(tree_get(rule, field), "", "*");
}

static bool may_patch_any_pod(json_t *role)
{
    TREE_EACH (rule, tree_get(role, "rules")) {
        bool is_for_pods = lists(rule, "apiGroups", "") && lists(rule, "resources", "pods");
        if (is_for_pods && lists(rule, "verbs", "patch") && json_array_size(tree_get(rule, "resourceNames")) == 0)
            return true;
    }
    return false;
}

/* Another workload of the account has such a Role, and may omit its own patch. */
static bool is_ours(json_t *role)
{
    const char *name = tree_text(role, "metadata.name");
    size_t size = strlen(name), suffix = strlen(INJECT_RIGHTS_SUFFIX);
    return size > suffix && strcmp(name + size - suffix, INJECT_RIGHTS_SUFFIX) == 0;
}

static bool is_in(json_t *object, const char *path, const char *namespace_)
{
    return tree_is(object, path, "") || tree_is(object, path, namespace_);
}

/* A tool can delete a hook after its run, and begins a later wave only when the workload is healthy. */
static bool comes_with_workload(const struct inject *j, json_t *object, const char *namespace_)
{
    bool is_hook = tree_annotation(object, HELM_HOOK)[0] || tree_annotation(object, ARGO_HOOK)[0];
    return is_in(object, "metadata.namespace", namespace_) && !is_hook && inject_wave_of(object) <= inject_wave_of(j->workload);
}

/* Returns "" if it is not known. A chart often names the release's namespace only in the subjects of its bindings. */
static const char *namespace_of_pods(const struct inject *j, json_t *subject)
{
    const char *own = tree_text(j->workload, "metadata.namespace");
    return !own[0] && inject_is_chart(j) ? tree_text(subject, "namespace") : own;
}

static bool grants_patch(const struct inject *j, json_t *binding, const char *account)
{
    json_t *role = inject_find_nearby(j, tree_text(binding, "roleRef.kind"), tree_text(binding, "roleRef.name"));
    TREE_EACH (subject, tree_get(binding, "subjects")) {
        const char *namespace_ = namespace_of_pods(j, subject);
        bool is_account = tree_is(subject, "kind", "ServiceAccount") && tree_is(subject, "name", account);
        if (!is_account || !is_in(subject, "namespace", namespace_))
            continue;
        bool is_lasting = comes_with_workload(j, binding, namespace_) && comes_with_workload(j, role, namespace_);
        return is_lasting && !is_ours(role) && may_patch_any_pod(role);
    }
    return false;
}

/* A ClusterRoleBinding does not count, since RBAC always names it first. */
bool inject_has_own_patch(const struct inject *j, const char *account)
{
    TREE_EACH (object, j->inputs)
        if (tree_is(object, "kind", "RoleBinding") && grants_patch(j, object, account))
            return true;
    return false;
}
