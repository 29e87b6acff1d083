/* Decides which step of a conversion is safe in a cluster, for `inject --live` and `preflight --live`. Pure functions.
 *
 *   in the cluster                                            next
 *   no workload, or an unconverted one                        the first step
 *   converted with one Pod or Recreate, but without proof     the first step again
 *   converted, with proof                                     the second step; without --replicas, the step that it has
 *
 * The proof is that each Pod of the workload has the lock. With --recreate, the second step has Recreate, too, so each release meets
 * the obstacles of that strategy.
 *
 * Not here: what the input alone forbids (src/inject). */
#ifndef LEASEHOLD_CLI_INJECT_STEP_H
#define LEASEHOLD_CLI_INJECT_STEP_H

#include "base/message.h"
#include "inject/inject.h"

/* A format for `kubectl_namespace`. */
#define STEP_NAMESPACE_ADVICE "in this Pod, kubectl and Helm use the namespace %s, so name the application's namespace with -n"

struct step_facts {
    const struct inject *input; /* converted with the options of the call */
    int replicas;               /* of --replicas; 0: it is not given */
    const char *namespace_;
    bool names_namespace;          /* the user has named it */
    const char *kubectl_namespace; /* the one that kubectl uses in this Pod; NULL: it is the same */
    const char *cluster_options;   /* for the commands in a remedy, as in struct cluster_client */
    struct inject_running running;
    int64_t now_us; /* by the server's clock */
};

enum step_safety {
    STEP_SAFE,
    STEP_UNPROVEN, /* nothing shows a danger, but only the user can rule it out */
    STEP_UNSAFE,
};

struct step {
    enum step_safety safety;
    char cause[MESSAGE_MAX], remedy[MESSAGE_MAX]; /* unless it is safe */
    char warning[2 * MESSAGE_MAX + 2];            /* "CAUSE: REMEDY" of what delays a safe step, or "" */
    bool has_proof;
    bool is_idle;        /* the workload is new or unconverted, and has no Pod without the lock */
    int replicas;        /* of the second step; 0: this is the first step */
    bool keeps_replicas; /* the output has `kept_replicas`, and not those of the input */
    int kept_replicas;
    bool is_in_rollout; /* that is why it keeps them */
};

/* Chooses a step even if it is not safe, so that the caller can look for further faults. */
void step_decide(const struct step_facts *f, struct step *ret);

/* Returns `request`, changed so that `inject` makes this step. It borrows from the facts. */
struct inject_request step_request(const struct step_facts *f, const struct step *s, struct inject_request request);

/* True if the workload is missing, and kubectl would look in another namespace. No advice may then name the one that was read. */
bool step_misses_namespace(const struct step_facts *f);

/* True if `object` of the input is another workload, which is converted in the cluster, and which the output would turn back into an
 * unconverted one. Then it writes a sentence. */
bool step_undoes(const struct step_facts *f, json_t *object, char ret[MESSAGE_MAX]);

/* Writes a command of kubectl for the workload, with a verb like "delete". Returns `ret`. */
const char *step_kubectl(const struct step_facts *f, const char *verb, char ret[MESSAGE_MAX]);

#endif
