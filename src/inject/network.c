/* Warns if the NetworkPolicies of the input block Leasehold. A Pod may do what any of its policies allows. */
#include <string.h>

#include "inject/internal.h"

enum { HTTPS_PORT = 443, API_SERVER_PORT = 6443 }; /* policies see the port behind the Service, which is usually one of these */

static bool allows(json_t *rule, const char *protocol, int port)
{
    TREE_EACH (range, tree_get(rule, "ports")) {
        json_int_t first = tree_number(range, "port", 0), last = tree_number(range, "endPort", first);
        bool has_port = !tree_get(range, "port") || (first <= port && port <= last);
        if (has_port && strcmp(tree_get(range, "protocol") ? tree_text(range, "protocol") : "TCP", protocol) == 0)
            return true;
    }
    return json_array_size(tree_get(rule, "ports")) == 0;
}

static bool reaches_server(json_t *rule)
{
    json_t *peers = tree_get(rule, "to"), *anywhere = tree_find(peers, "ipBlock.cidr", "0.0.0.0/0");
    bool has_address = json_array_size(peers) == 0 || (anywhere && !tree_get(anywhere, "ipBlock.except"));
    return has_address && (allows(rule, "TCP", HTTPS_PORT) || allows(rule, "TCP", API_SERVER_PORT));
}

void inject_check_network(struct inject *j)
{
    const char *egress = NULL, *ingress = NULL, *address = tree_text(j->options, "--outlive-address");
    bool has_server = false, can_send = false, can_receive = false;
    TREE_EACH (policy, j->objects) {
        json_t *spec = tree_get(policy, "spec"), *types = tree_get(spec, "policyTypes");
        if (!inject_is_nearby(j, policy, "NetworkPolicy") ||
            !tree_selects(tree_get(spec, "podSelector.matchLabels"), tree_get(j->workload, POD_LABELS)))
            continue;
        bool is_egress = types ? tree_find(types, "", "Egress") : json_array_get(tree_get(spec, "egress"), 0);
        bool is_ingress = !types || tree_find(types, "", "Ingress");
        if (is_egress)
            egress = tree_text(policy, "metadata.name");
        if (is_ingress)
            ingress = tree_text(policy, "metadata.name");
        TREE_EACH (rule, is_egress ? tree_get(spec, "egress") : NULL) {
            has_server = has_server || reaches_server(rule);
            can_send = can_send || allows(rule, "UDP", inject_port_of(address));
        }
        TREE_EACH (rule, is_ingress ? tree_get(spec, "ingress") : NULL)
            can_receive = can_receive || allows(rule, "UDP", inject_port_of(address));
    }

    if (egress && !has_server)
        inject_warn(j, "NetworkPolicy %s limits egress: no worker starts unless the Pods may reach the API server", egress);
    const char *blocker = egress && !can_send ? egress : NULL;
    if (ingress && !can_receive)
        blocker = ingress;
    if (blocker && inject_outlives(j))
        inject_warn(j, "NetworkPolicy %s blocks --outlive: allow UDP between the Pods at %s", blocker, address);
}
