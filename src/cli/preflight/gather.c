#include "cli/preflight/gather.h"

#include "inject/tree.h"

static const struct kind {
    const char *version, *name;
    enum { BUILT_IN, CUSTOM, OF_ACCOUNTS, OF_ALL_ACCOUNTS } sort;
} kinds[] = {
    { "v1", "Service", BUILT_IN },
    { "v1", "PersistentVolumeClaim", BUILT_IN },
    { "v1", "LimitRange", BUILT_IN },
    { "v1", "ResourceQuota", BUILT_IN },
    { "v1", "Pod", BUILT_IN },
    { "apps/v1", "Deployment", BUILT_IN },
    { "apps/v1", "StatefulSet", BUILT_IN },
    { "apps/v1", "DaemonSet", BUILT_IN },
    { "batch/v1", "CronJob", BUILT_IN },
    { "autoscaling/v1", "HorizontalPodAutoscaler", BUILT_IN },
    { "networking.k8s.io/v1", "NetworkPolicy", BUILT_IN },
    { "argoproj.io/v1alpha1", "Rollout", CUSTOM },
    { "keda.sh/v1alpha1", "ScaledObject", CUSTOM },
    { "autoscaling.k8s.io/v1", "VerticalPodAutoscaler", CUSTOM },
    { "v1", "ServiceAccount", OF_ACCOUNTS },
    { CLUSTER_RBAC, "RoleBinding", OF_ACCOUNTS },
    { CLUSTER_RBAC, "ClusterRoleBinding", OF_ALL_ACCOUNTS },
};

static bool fail(const struct cluster_client *c, struct doctor_report *report, const char *subject, const struct cluster_answer *answer)
{
    doctor_find(report, DOCTOR_FAIL, "server", "cannot read the %s: %s", subject, answer->message);
    if (answer->status == CLUSTER_FORBIDDEN)
        doctor_advise(report, "run the check as an admin of the namespace");
    else
        doctor_advise(report, "check the connection and your login with `kubectl%s get pods`", c->options);
    return false;
}

/* RBAC answers 403 also for a kind that does not exist. A group can exist without the kind: Argo CD shares that of Argo Rollouts. */
static bool cluster_lacks(const struct cluster_client *c, const struct kind *k)
{
    struct cluster_answer answer;
    json_t *group = cluster_request(c, "GET", (struct cluster_target){ .version = k->version }, NULL, &answer);
    bool lacks = group ? !tree_find(tree_get(group, "resources"), "kind", k->name) : answer.status == CLUSTER_NOT_FOUND;
    json_decref(group);
    return lacks;
}

static bool gather_kind(const struct cluster_client *c, const struct kind *k, struct doctor_report *report, struct facts *f)
{
    struct cluster_answer answer;
    struct cluster_target target = { .version = k->version, .kind = k->name, .is_global = k->sort == OF_ALL_ACCOUNTS };
    if (k->sort == CUSTOM && cluster_lacks(c, k))
        return true;

    json_t *list = cluster_list(c, target, &answer);
    TREE_EACH (object, list) {
        json_object_del(tree_get(object, "metadata"), "managedFields"); /* about half of its size */
        json_array_append(k->sort >= OF_ACCOUNTS ? f->accounts : f->objects, object);
    }
    json_decref(list);

    if (answer.status == CLUSTER_FORBIDDEN && target.is_global)
        f->lacks_cluster_bindings = true;
    else if (answer.status == CLUSTER_FORBIDDEN)
        json_array_append_new(f->unchecked, json_string(k->name));
    else if (answer.message[0] && answer.status != CLUSTER_NOT_FOUND)
        return fail(c, report, k->name, &answer);
    return true;
}

bool gather_facts(const struct cluster_client *c, json_t *workload, bool reads_accounts, struct doctor_report *report, struct facts *ret)
{
    struct cluster_answer answer;
    *ret = (struct facts){ .namespace_ = c->namespace_, .objects = json_array(), .accounts = json_array(), .unchecked = json_array() };

    ret->workload = cluster_request(c, "GET", cluster_target_of(workload), NULL, &answer);
    if (!ret->workload && answer.status != CLUSTER_NOT_FOUND)
        return fail(c, report, tree_text(workload, "kind"), &answer);
    ret->now_us = cluster_now_us(&answer);

    ret->version = cluster_request(c, "GET", (struct cluster_target){ .path = "/version" }, NULL, &answer);
    for (const struct kind *k = kinds; k < kinds + sizeof kinds / sizeof *kinds; k++) {
        bool is_needed = reads_accounts || k->sort < OF_ACCOUNTS;
        if (is_needed && !gather_kind(c, k, report, ret))
            return false;
    }
    return true;
}

void gather_free(struct facts *f)
{
    json_decref(f->version);
    json_decref(f->workload);
    json_decref(f->objects);
    json_decref(f->accounts);
    json_decref(f->unchecked);
}
