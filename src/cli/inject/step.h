/* Chooses the step of a conversion, for `inject --live` and `preflight --live`. Pure functions.
 *
 *   in the cluster                                            next
 *   no workload, or an unconverted one                        the first step
 *   converted with one Pod or Recreate, but without proof     the first step again
 *   converted, with proof                                     the second step; without --replicas, the step that it has
 *
 * The proof is that each Pod of the workload has the lock. If the second step has Recreate, too, each release meets
 * the obstacles of that strategy.
 *
 * Not here: what the cluster shows (situation.h), what makes a step unsafe (obstacles.h), and what the input alone forbids (src/inject). */
#ifndef LEASEHOLD_CLI_INJECT_STEP_H
#define LEASEHOLD_CLI_INJECT_STEP_H

#include "cli/inject/situation.h"

enum step_safety {
    STEP_SAFE,
    STEP_UNPROVEN, /* nothing shows a danger, but only the user can rule it out */
    STEP_UNSAFE,
};

struct step {
    enum inject_step kind;
    int replicas;       /* of the second step; 0: this is the first step */
    int input_replicas; /* the input counts as if it had this number */
    bool has_proof;
    bool avoids_freeze; /* it keeps the running number of Pods, since a lower one would freeze a rollout */

    /* Set by obstacles_judge(). */
    enum step_safety safety;
    char cause[MESSAGE_MAX], remedy[MESSAGE_MAX]; /* unless it is safe */
    char warning[2 * MESSAGE_MAX + 2];            /* "CAUSE: REMEDY" of what delays a safe step, or "" */
    bool assumes_new_template;                    /* the cause or the warning would not hold with `keeps_template` */
};

/* Chooses a step even if it is not safe, so that the caller can look for further faults. */
void step_decide(const struct step_facts *f, struct step *ret);

/* Sets *ret to the second step, without a look at the cluster. Use it only to find out whether the input allows that step. */
void step_assume_second(const struct step_facts *f, int replicas, struct step *ret);

/* Returns the number of Pods in the output. An input with 0 replicas stays switched off, even with --replicas. */
static inline int step_output_replicas(const struct step *s)
{
    return s->kind == INJECT_SECOND && s->input_replicas > 0 ? s->replicas : s->input_replicas;
}

/* Returns `request`, changed so that `inject` makes this step. It borrows from the facts. */
struct inject_request step_request(const struct step_facts *f, const struct step *s, struct inject_request request);

#endif
