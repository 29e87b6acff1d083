/* The time of the cluster, and its nodes. */
#include "cluster.h"

#include <stdarg.h>
#include <stdio.h>

enum { NODE_GRACE_MS = 50 * SECOND }; /* --node-monitor-grace-period */

#define PROBE "{\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":1"

void cluster_open(struct cluster *k)
{
    static const char *const leases[] = { "g", "g-0", "g-1" };
    snprintf(k->words, sizeof k->words, "g --trial-timeout 30s --healthy-after %dms%s%s%s%s%s%s%s --readiness-probe " PROBE "}",
             k->healthy_after_ms, k->has_short_lease ? " --stop-timeout 4s" : "", k->is_warm ? " --warm" : "",
             k->announces ? " --warm-announces" : "", k->groups > 1 ? " --slots 2" : "",
             k->has_label ? " --label-pod " LABEL_KEY "=leader" : "", k->outlives ? " --outlive 30s --outlive-key-file /unused" : "",
             k->has_startup_probe ? " --startup-probe " PROBE ",\"failureThreshold\":8}" : "");
    k->stage.step_ms = CLUSTER_STEP_MS;
    k->stage.about = k->words;
    stage_open(&k->stage);

    for (size_t i = 0; k->outlives && i < sizeof leases / sizeof *leases; i++)
        stage_create_lease(&k->stage, leases[i]);
}

int cluster_random(struct cluster *k, int below)
{
    return stage_random(&k->stage, below);
}

void cluster_tell(const struct cluster *k, const char *format, ...)
{
    va_list arguments;
    if (!stage_is_traced(&k->stage))
        return;

    va_start(arguments, format);
    printf("%8lld ", (long long)k->stage.now_ms);
    vprintf(format, arguments);
    printf("\n");
    va_end(arguments);
}

bool cluster_reaches_server(const struct cluster *k, const struct node *node)
{
    return !k->is_server_down && !node->is_off && !node->is_cut_from_server;
}

/* The controller of nodes marks the Pods of a silent node as unready. It would evict them only after the end of a life. */
static void watch_node(struct cluster *k, struct node *node)
{
    int64_t now_ms = k->stage.now_ms;
    if (cluster_reaches_server(k, node)) {
        node->heard_ms = now_ms;
        return;
    }

    node->silent_ms = now_ms;
    if (node->is_off || node->is_cut_from_server)
        node->struck_ms = now_ms;
    if (now_ms - time_max(node->heard_ms, k->server_down_ms) < NODE_GRACE_MS)
        return;
    EACH_POD (pod, k)
        pod->is_ready = pod->is_ready && pod->node != node;
}

void cluster_step(struct cluster *k)
{
    if (k->is_server_down)
        k->server_down_ms = k->stage.now_ms;
    else
        deployment_step(k);

    stage_run(&k->stage, CLUSTER_STEP_MS);
    pod_object_read_all(k);
    for (struct node *node = k->nodes; node < k->nodes + NODES; node++)
        watch_node(k, node);
    EACH_POD (pod, k)
        kubelet_step(k, pod);
}
