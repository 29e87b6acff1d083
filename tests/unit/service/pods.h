/* Pods with `leasehold run --revision` in virtual time. Each has a copy on the stage of ../run/stage.h, which checks its rules. This file
 * adds the kubelet, the releasing sidecar and the Deployment. After each step, it checks that no Pod of a broken version is ready. */
#ifndef LEASEHOLD_TESTS_UNIT_SERVICE_PODS_H
#define LEASEHOLD_TESTS_UNIT_SERVICE_PODS_H

#include "service/features/rollout.h"
#include "../run/stage.h"

enum { PODS_MAX = STAGE_COPIES_MAX, PODS_STEP_MS = STAGE_STEP_MS, PODS_STARTUP_MS = 20000, PODS_HEALTHY_MS = 5000 };

enum flaw { NO_FLAW = 0, EXITS, IS_KILLED, NEVER_READY, KILLS_ITS_NODE, FLAWS };

struct version {
    const char *revision; /* NULL: without --revision */
    enum flaw flaw;
    int ends_after_ms, ready_after_ms, stop_ms;
    const char *priority;
    int starts; /* of its workers */
};

struct pod {
    struct version *version; /* NULL: there is no Pod */
    struct copy *copy;       /* its container */
    leasehold_group *works_for;
    char name[16];
    uint64_t machine;
    int64_t created_us, starts_at_ms;
    int restarts, counted_starts;
    bool has_container, is_deleted;
};

struct pods {
    unsigned seed;
    int group_count;
    bool has_configmap, has_selector, outlives;
    void (*on_log)(const char *line); /* may be NULL */

    struct stage stage;
    leasehold_service *server; /* that of the stage */
    struct pod all[PODS_MAX];
    unsigned created;
    int idle_ms, longest_idle_ms; /* a group had no worker */
    int most_trials;              /* at one time */
};

#define EXPECT(p, condition) STAGE_EXPECT(&(p)->stage, condition)

/* Set the first six fields before. */
void pods_open(struct pods *p);
void pods_close(struct pods *p);
int pods_random(struct pods *p, int below);
void pods_run(struct pods *p, int ms);
/* The same while the server hangs. Then it answers the requests that still wait. */
void pods_hang(struct pods *p, int ms);

void pods_add(struct pods *p, struct version *v, int count);
void pods_delete(struct pod *pod);
/* Kills the container. The sidecar releases its lock, and the kubelet starts it again. */
void pods_kill(struct pods *p, struct pod *pod);
/* Ends the Pod for good, without a release. */
void pods_lose(struct pods *p, struct pod *pod);
/* A rolling update with maxUnavailable 0. Returns false if it is not complete in time. */
bool pods_roll(struct pods *p, struct version *v, int replicas, int surge, int limit_ms);

int pods_ready(struct pods *p, const struct version *v);
int pods_working(const struct pods *p, const struct version *v);
struct pod *pods_leader(struct pods *p);

/* Replaces the note in the leader's lock. NULL deletes the lock. */
void pods_edit_lock(struct pods *p, const char *note);
/* Applies a merge patch to the Lease of the first group, as kubectl does. */
void pods_patch_lease(struct pods *p, const char *patch);

#endif
