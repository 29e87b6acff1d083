/* A small model of Kubernetes around the stage: nodes, their kubelets, and one Deployment whose Pods have `leasehold run --revision`.
 *
 * Here: what Kubernetes does. Not here: what happens to the cluster (test_lives.c), and what must hold in it (promises.h). Times in
 * milliseconds are those of the stage. */
#ifndef LEASEHOLD_TESTS_UNIT_RUN_CLUSTER_H
#define LEASEHOLD_TESTS_UNIT_RUN_CLUSTER_H

#include "stage.h"

enum { SECOND = 1000, CLUSTER_STEP_MS = 200, NODES = 4, PODS_MAX = STAGE_COPIES_MAX, VERSIONS_MAX = 12 };
enum { PROBE_PERIOD_MS = SECOND, PROBE_FAILURES = 3 }; /* of the kubelet's readiness probe, and of the worker's */
enum { OTHER_READY_MAX_MS = 4 * SECOND, LOAD_MAX_MS = 20 * SECOND };

#define LABEL_KEY "role"

enum flaw { NO_FLAW = 0, EXITS, NEVER_STARTS, NEVER_READY, OTHER_NEVER_READY, OTHER_EXITS, FLAWS };

/* A template of the Deployment, with its ReplicaSet. */
struct version {
    char name[2];
    enum flaw flaw;
    int ready_ms, stop_ms;   /* of its worker */
    int load_ms;             /* with --warm */
    int lasts_ms;            /* with EXITS and OTHER_EXITS: for how long the process is ready */
    bool is_ready_by_worker; /* /readyz?worker and minReadySeconds. Otherwise /readyz, as in a manifest written by hand */
    int replicas;            /* of the ReplicaSet */
};

struct node {
    int offset_ms; /* of its wall clock */
    bool is_off, is_cut_from_server, is_cut_from_peers;
    int64_t heard_ms, silent_ms; /* when it last reached the server, and when it last did not */
    int64_t struck_ms;           /* when it was last off, or cut from the server */
};

struct container {
    bool runs, is_ready;
    int starts;
    int64_t start_ms; /* the last one while it runs, and otherwise the next one */
};

struct pod {
    struct version *version; /* NULL: there is no Pod */
    struct node *node;
    struct copy *copy; /* the processes of `main` */
    char name[16];
    unsigned number;

    /* What the server knows. */
    int64_t created_ms;
    bool is_deleted, is_ready, has_label, has_cost;
    int64_t ready_since_ms; /* whole seconds, by the clock of the node */

    /* What the kubelet knows. */
    bool is_set_up, is_status_stale;
    int64_t set_up_ms;  /* when it makes the volumes */
    bool are_all_ready; /* its containers */
    int64_t changed_ms; /* when that last changed, as ready_since_ms */
    int64_t probe_ms, kill_ms;
    int probe_failures, other_ready_ms;
    struct container main, other;
};

struct cluster {
    /* Set before cluster_open(). */
    struct stage stage;
    int replicas, surge, groups, healthy_after_ms;
    bool has_label, has_other_container, has_startup_probe, outlives, is_warm, announces, has_writable_root;
    bool has_short_lease; /* of 15 s, by a short time to stop */
    struct node nodes[NODES];

    char words[COMMAND_LINE_MAX / 2]; /* for `run`, without the revision */
    bool is_server_down;
    int64_t server_down_ms; /* when it last was */
    uint64_t read_version;  /* of the store */
    struct version versions[VERSIONS_MAX];
    int version_count;
    struct version *target; /* NULL: there is no Deployment */
    struct pod pods[PODS_MAX];
    unsigned pods_created;
};

#define EACH_POD(pod, k)                                                                                                                   \
    for (struct pod *pod = (k)->pods; pod < (k)->pods + PODS_MAX; pod++)                                                                   \
        if (pod->version)

/* ---- cluster.c ---- */

void cluster_open(struct cluster *k);
void cluster_step(struct cluster *k);
int cluster_random(struct cluster *k, int below);

/* Adds a line to the story that TRACE prints. */
void cluster_tell(const struct cluster *k, const char *format, ...) __attribute__((format(printf, 2, 3)));

bool cluster_reaches_server(const struct cluster *k, const struct node *node);

/* ---- deployment.c ---- */

/* One pass of the controllers of the Deployment and its ReplicaSets. */
void deployment_step(struct cluster *k);
bool deployment_is_available(const struct cluster *k, const struct pod *pod);

/* As `kubectl rollout status` says. */
bool deployment_is_complete(struct cluster *k);

void deployment_delete_pod(struct cluster *k, struct pod *pod);

/* ---- kubelet.c ---- */

void kubelet_step(struct cluster *k, struct pod *pod);

/* Kills the container of `run`. The sidecar releases its locks if it reaches the server. */
void kubelet_crash(struct cluster *k, struct pod *pod);

/* ---- pod_object.c: the Pod in the store, which only --label-pod needs ---- */

void pod_object_create(struct cluster *k, const struct pod *pod);
void pod_object_write_status(struct cluster *k, const struct pod *pod);
void pod_object_delete(struct cluster *k, const struct pod *pod);

/* Reads the label and the deletion cost of all Pods. */
void pod_object_read_all(struct cluster *k);

#endif
