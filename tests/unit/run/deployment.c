/* The controllers of a Deployment with maxUnavailable 0 and of its ReplicaSets, and the scheduler. */
#include <stdio.h>

#include "cluster.h"

enum { MIN_READY_RESERVE_MS = 5 * SECOND }; /* `inject` adds it to --healthy-after */
enum { SET_UP_MS = 600, LATE_SET_UP_MS = 15 * SECOND, LATE_ONE_IN = 16 };

bool deployment_is_available(const struct cluster *k, const struct pod *pod)
{
    int min_ready_ms = (k->healthy_after_ms + SECOND - 1) / SECOND * SECOND + MIN_READY_RESERVE_MS;
    bool has_waited = !pod->version->is_ready_by_worker || pod->ready_since_ms + min_ready_ms < k->stage.now_ms;
    return pod->is_ready && !pod->is_deleted && has_waited;
}

static int count_pods(struct cluster *k, const struct version *v)
{
    int count = 0;
    EACH_POD (pod, k)
        count += pod->version == v && !pod->is_deleted;
    return count;
}

static int count_available(struct cluster *k, const struct version *v)
{
    int count = 0;
    EACH_POD (pod, k)
        count += pod->version == v && deployment_is_available(k, pod);
    return count;
}

bool deployment_is_complete(struct cluster *k)
{
    EACH_POD (pod, k)
        if (pod->version != k->target && !pod->is_deleted)
            return false;
    return k->target && count_available(k, k->target) == k->replicas;
}

/* ---- ReplicaSets ---- */

/* Spreads the Pods of one version over the nodes. A node that has just failed still gets Pods. */
static struct node *schedule(struct cluster *k, const struct version *v)
{
    int counts[NODES] = {}, best = cluster_random(k, NODES);
    EACH_POD (pod, k)
        counts[pod->node - k->nodes] += pod->version == v && !pod->is_deleted;
    for (int i = 0; i < NODES; i++)
        best = counts[i] < counts[best] ? i : best;
    return &k->nodes[best];
}

/* Does nothing if the stage is full, as with a quota. */
static void create_pod(struct cluster *k, struct version *v)
{
    int i = 0;
    while (i < PODS_MAX && k->pods[i].version)
        i++;
    if (i == PODS_MAX)
        return;

    struct pod *pod = &k->pods[i];
    struct node *node = schedule(k, v);
    *pod = (struct pod){ .version = v, .node = node, .copy = &k->stage.copies[i], .created_ms = k->stage.now_ms, .kill_ms = INT64_MAX };
    pod->number = ++k->pods_created;
    pod->set_up_ms = pod->created_ms + cluster_random(k, cluster_random(k, LATE_ONE_IN) ? SET_UP_MS : LATE_SET_UP_MS);
    snprintf(pod->name, sizeof pod->name, "%c-%u", v->name[0], pod->number);
    pod_object_create(k, pod);
    cluster_tell(k, "%s is created for node %d", pod->name, (int)(node - k->nodes));
}

void deployment_delete_pod(struct cluster *k, struct pod *pod)
{
    cluster_tell(k, "%s is deleted", pod->name);
    pod->is_deleted = true;
}

static bool is_deleted_before(const struct pod *a, const struct pod *b)
{
    if (a->is_set_up != b->is_set_up)
        return !a->is_set_up;
    if (a->is_ready != b->is_ready)
        return !a->is_ready;
    if (a->has_cost != b->has_cost)
        return !a->has_cost;
    if (a->is_ready && a->ready_since_ms != b->ready_since_ms)
        return a->ready_since_ms > b->ready_since_ms;
    return a->number > b->number;
}

static void scale(struct cluster *k, struct version *v)
{
    int count = count_pods(k, v);
    for (; count < v->replicas; count++)
        create_pod(k, v);

    for (; count > v->replicas; count--) {
        struct pod *first = NULL;
        EACH_POD (pod, k)
            if (pod->version == v && !pod->is_deleted && (!first || is_deleted_before(pod, first)))
                first = pod;
        if (first)
            deployment_delete_pod(k, first);
    }
}

/* ---- the Deployment ---- */

/* As reconcileOldReplicaSets(): first for Pods that are not available, then for a surplus of available ones. The oldest set comes first. */
static void scale_down(struct cluster *k, int total)
{
    const struct version *end = k->versions + k->version_count;
    int available = count_available(k, k->target);
    int room = total - k->replicas - (k->target->replicas - available);
    if (room <= 0)
        return;

    for (struct version *v = k->versions; v < end; v++) {
        if (v == k->target)
            continue;
        int own = count_available(k, v), count = (int)time_min(room, v->replicas - own);
        v->replicas -= count;
        room -= count;
        available += own;
    }
    for (struct version *v = k->versions; v < end && available > k->replicas; v++) {
        int count = v == k->target ? 0 : (int)time_min(v->replicas, available - k->replicas);
        v->replicas -= count;
        available -= count;
    }
}

void deployment_step(struct cluster *k)
{
    int total = 0;
    for (struct version *v = k->versions; v < k->versions + k->version_count; v++) {
        v->replicas = k->target ? v->replicas : 0;
        total += v->replicas;
    }

    int more = k->target ? (int)time_min(k->replicas - k->target->replicas, k->replicas + k->surge - total) : 0;
    if (more > 0)
        k->target->replicas += more;
    else if (k->target)
        scale_down(k, total);

    for (struct version *v = k->versions; v < k->versions + k->version_count; v++)
        scale(k, v);
}
