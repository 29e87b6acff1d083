/* What the input and the cluster show about a workload, for `inject --live` and `preflight --live`. Pure functions.
 *
 * Not here: which step follows from it (step.h), and whether that step is safe (obstacles.h). */
#ifndef LEASEHOLD_CLI_INJECT_SITUATION_H
#define LEASEHOLD_CLI_INJECT_SITUATION_H

#include "base/message.h"
#include "inject/inject.h"

/* A format for `kubectl_namespace`. */
#define SITUATION_NAMESPACE_ADVICE "in this Pod, kubectl and Helm use the namespace %s, so name the application's namespace with -n"

struct step_facts {
    const struct inject *input; /* converted with the options of the call */
    int replicas;               /* of --replicas; 0: it is not given */
    const char *namespace_;
    bool names_namespace;          /* the user has named it */
    const char *kubectl_namespace; /* the one that kubectl uses in this Pod; NULL: it is the same */
    const char *cluster_options;   /* for the commands in a remedy, as in struct cluster_client */
    struct inject_running running;
    int64_t now_us;      /* by the server's clock */
    bool keeps_template; /* the server has shown that the step replaces no Pod, see replacement.h */
};

/* The running workload. In the last three states, its template is converted. */
enum workload_state {
    WORKLOAD_ABSENT,
    WORKLOAD_PLAIN,
    WORKLOAD_FIRST_STEP, /* a Deployment with Recreate, or a StatefulSet with at most one Pod */
    WORKLOAD_ROLLING,    /* a new Pod can start before all old ones have ended */
    WORKLOAD_RECREATING, /* a Deployment with Recreate and several Pods, which keeps or gets that strategy for good */
    WORKLOAD_STATES
};

/* How the user asks for the second step. */
enum wish {
    WISH_NONE,
    WISH_BY_OPTION, /* --replicas */
    WISH_BY_INPUT,  /* the input is the output of a second step */
    WISH_BY_BOTH,
    WISHES
};

struct situation {
    const struct step_facts *facts;
    enum workload_state state;
    enum wish wish;
    int running_replicas; /* of the workload in the cluster; 1 if it is absent */
    bool is_stateful_set;
    bool recreates;               /* the output keeps Recreate with standbys */
    bool has_or_gets_recreate;    /* the output or the running workload does */
    const char *pod_without_lock; /* the name of a Pod that may work beside the leader, or NULL */
    bool may_work_without_lock;   /* there is such a Pod, or the workload's status allows that its controller creates one */
};

/* The result borrows from the facts. */
struct situation situation_of(const struct step_facts *f);

bool situation_is_converted(const struct situation *now);
bool situation_has_second_step_as_input(const struct situation *now);
/* True if the running workload may have Pods of several versions. */
bool situation_is_in_rollout(const struct situation *now);

/* True if `object`, a workload or a Pod, runs the input's container under the lock that the output has. */
bool situation_has_lock(const struct step_facts *f, json_t *object);

/* True if the workload is missing, and kubectl would look in another namespace. No advice may then name the one that was read. */
bool situation_misses_namespace(const struct step_facts *f);

/* Writes a command of kubectl for the workload, with a verb like "delete". Returns `ret`. */
const char *situation_kubectl(const struct step_facts *f, const char *verb, char ret[MESSAGE_MAX]);

#endif
