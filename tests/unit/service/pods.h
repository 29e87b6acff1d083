/* Pods with `leasehold run --revision` in virtual time. The services, their elections and the store are the real ones. Workers, the
 * kubelet, the releasing sidecar and the Deployment are simulated. After each step, the fixture checks that a group has one worker at most,
 * and that no Pod of a broken version is ready. */
#ifndef LEASEHOLD_TESTS_UNIT_SERVICE_PODS_H
#define LEASEHOLD_TESTS_UNIT_SERVICE_PODS_H

#include "service/features/rollout.h"
#include "wire/heir.h"

enum { PODS_DATAGRAMS_MAX = 128 };
enum { PODS_MAX = 12, PODS_GROUPS_MAX = 3, PODS_STEP_MS = 50, PODS_STARTUP_MS = 20000, PODS_HEALTHY_MS = 5000 };

enum flaw { NO_FLAW = 0, EXITS, IS_KILLED, NEVER_READY, KILLS_ITS_NODE, FLAWS };

struct version {
    const char *revision; /* NULL: without --revision */
    enum flaw flaw;
    int ends_after_ms, ready_after_ms, stop_ms;
    const char *priority;
    int starts; /* of its workers */
};

struct pod {
    struct version *version;    /* NULL: there is no Pod */
    leasehold_service *service; /* NULL: its container does not run */
    leasehold_group *groups[PODS_GROUPS_MAX], *works_for;
    struct rollout rollout;
    char name[16];
    uint64_t term, machine;
    int64_t starts_at_ms, works_since_ms, stops_at_ms;
    int restarts;
    bool is_deleted;
};

/* A message between a leader and a standby. It arrives in the next step. */
struct datagram {
    char text[HEIR_MESSAGE_MAX];
    size_t size;
};

struct pods {
    unsigned seed;
    int group_count;
    bool has_configmap, has_selector, outlives;
    void (*on_log)(const char *line); /* may be NULL */

    leasehold_service *server;
    struct pod all[PODS_MAX];
    unsigned random, created;
    int64_t now_ms;
    int idle_ms, longest_idle_ms; /* a group had no worker */
    struct datagram datagrams[PODS_DATAGRAMS_MAX];
    int datagram_count;
    int most_trials; /* at one time */
};

#define EXPECT(p, condition) pods_expect(p, condition, #condition, __LINE__)
void pods_expect(const struct pods *p, bool holds, const char *text, int line);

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
