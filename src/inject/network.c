/* Warns of a NetworkPolicy for the Pods. Only the network knows whether its rules let Leasehold through. */
#include <string.h>

#include "inject/internal.h"

#define MAY_SELECT "NetworkPolicy %s may select the Pods: "
#define NEEDS_SERVER "no worker starts unless they can reach the API server"
#define NEEDS_UDP "an API outage stops the worker unless UDP port %s is open between them"

/* Pods get more labels than their template has, such as the leader's. So only another value rules a policy out. */
static bool may_select(json_t *policy, json_t *labels)
{
    const char *key;
    json_t *wanted;
    json_object_foreach (tree_get(policy, "spec.podSelector.matchLabels"), key, wanted) {
        json_t *label = json_object_get(labels, key);
        if (label && !tree_is(label, "", tree_text(wanted, "")))
            return false;
    }
    return true;
}

/* A chart of another application often has a policy that limits only its own ingress. So the lesser warning needs all labels. */
static bool has_all_labels(json_t *policy, json_t *labels)
{
    const char *key;
    json_t *wanted;
    json_object_foreach (tree_get(policy, "spec.podSelector.matchLabels"), key, wanted)
        if (!json_object_get(labels, key))
            return false;
    return true;
}

/* `type` is "Egress" or "Ingress". Its rules are at `path`, and name their peers in `peers`. */
static bool allows_all(json_t *policy, const char *type, const char *path, const char *peers)
{
    json_t *types = tree_get(policy, "spec.policyTypes"); /* the server fills them in */
    TREE_EACH (rule, tree_get(policy, path))
        if (json_array_size(tree_get(rule, peers)) == 0 && json_array_size(tree_get(rule, "ports")) == 0)
            return true;
    return types && !tree_find(types, "", type);
}

void inject_check_network(struct inject *j, const struct inject_needs *needs)
{
    const char *limits_egress = NULL, *limits_ingress = NULL;
    json_t *labels = tree_get(j->workload, POD_LABELS);
    bool judges_rules = j->request->cluster != NULL;
    TREE_EACH (policy, j->objects) {
        if (!inject_is_nearby(j, policy, "NetworkPolicy") || !may_select(policy, labels))
            continue;
        if (!judges_rules || !allows_all(policy, "Egress", "spec.egress", "to"))
            limits_egress = tree_text(policy, "metadata.name");
        else if (has_all_labels(policy, labels) && !allows_all(policy, "Ingress", "spec.ingress", "from"))
            limits_ingress = tree_text(policy, "metadata.name");
    }

    const char *name = limits_egress ? limits_egress : limits_ingress;
    const char *chosen_port = strrchr(tree_text(j->options, "--outlive-address"), ':');
    const char *port = chosen_port ? chosen_port : strrchr(tree_text(j->options, "--http"), ':');
    if (limits_egress && needs->outlives && port)
        inject_warn(j, INJECT_RISK, MAY_SELECT NEEDS_SERVER ", and " NEEDS_UDP, name, port + 1);
    else if (limits_egress)
        inject_warn(j, INJECT_RISK, MAY_SELECT NEEDS_SERVER, name);
    else if (name && needs->outlives && port)
        inject_warn(j, INJECT_COST, MAY_SELECT NEEDS_UDP, name, port + 1);
}
