/* Decides which step of a conversion is safe in a cluster, for `inject --live` and `preflight --live`. Pure functions.
 *
 *   in the cluster                                            next
 *   no workload, or an unconverted one                        the first step
 *   converted with one Pod or Recreate, but without proof     the first step again
 *   converted, with proof                                     the second step; without --replicas, the step that it has
 *
 * The proof is that each Pod of the workload has the lock. Not here: what the input alone forbids (src/inject). */
#ifndef LEASEHOLD_CLI_INJECT_STEP_H
#define LEASEHOLD_CLI_INJECT_STEP_H

#include "base/message.h"
#include "inject/inject.h"

struct step_facts {
    const struct inject *input; /* converted with the options of the call */
    int replicas;               /* of --replicas; 0: it is not given */
    const char *namespace_;
    bool names_namespace;        /* the user has named it */
    const char *cluster_options; /* for the commands in a remedy, as in struct cluster_client */
    json_t *workload;            /* in the cluster; NULL: it is missing */
    json_t *pods;                /* of the namespace, among which other objects may be; NULL: the user may not list them */
};

enum step_safety {
    STEP_SAFE,
    STEP_UNPROVEN, /* nothing shows a danger, but only the user can rule it out */
    STEP_UNSAFE,
};

struct step {
    enum step_safety safety;
    char cause[MESSAGE_MAX], remedy[MESSAGE_MAX]; /* unless it is safe */
    bool has_proof;
    bool is_idle;        /* the workload is new or unconverted, and has no Pod without the lock */
    int replicas;        /* of the second step; 0: this is the first step */
    bool keeps_replicas; /* the output has `kept_replicas`, and not those of the input */
    int kept_replicas;
};

/* Chooses a step even if it is not safe, so that the caller can look for further faults. */
void step_decide(const struct step_facts *f, struct step *ret);

/* Returns `request`, changed so that `inject` makes this step. It borrows from the facts. */
struct inject_request step_request(const struct step_facts *f, const struct step *s, struct inject_request request);

/* Writes a command of kubectl for the workload, with a verb like "delete". Returns `ret`. */
const char *step_kubectl(const struct step_facts *f, const char *verb, char ret[MESSAGE_MAX]);

#endif
