/* Decides when a credential plugin has to run, and whether its last credential can be used. Pure: the caller passes the time.
 *
 * Here: expiry, refusals, and the pause between two runs. Not here: the run itself (src/io/subprocess.h). Times are CLOCK_BOOTTIME in ns,
 * unless a comment says otherwise. */
#ifndef LEASEHOLD_KUBE_CREDENTIAL_H
#define LEASEHOLD_KUBE_CREDENTIAL_H

#include "base/time.h"
#include "kube/exec.h"

/* Least time from the start of one run to the start of the next. */
constexpr int64_t KUBE_CREDENTIAL_PAUSE_NS = 5 * NS_PER_S;
/* The plugin runs again this long before the credential expires, or when a quarter of its lifetime is left, whichever is later. */
constexpr int64_t KUBE_CREDENTIAL_AHEAD_NS = 60 * NS_PER_S;

enum kube_credential_state {
    KUBE_CREDENTIAL_READY = 0, /* use the credential */
    KUBE_CREDENTIAL_WAIT,      /* wait: the plugin is running, or has to run now */
    KUBE_CREDENTIAL_NONE,      /* there is none: the last run failed, and it is too early for another one */
};

/* Start with all fields zero: the plugin has not run yet. */
struct kube_credential {
    struct kube_exec_answer answer;
    unsigned generation; /* number of the answer; 0: none yet */
    bool started, running;
    bool refused; /* the server has refused this answer with 401, and the plugin has to run again */
    int64_t started_ns, due_ns, usable_ns;
};

/* Returns what a request can do now. */
enum kube_credential_state kube_credential_state(const struct kube_credential *c, int64_t boot_ns);

/* True if the plugin has to run now. */
bool kube_credential_is_due(const struct kube_credential *c, int64_t boot_ns);

/* The plugin was started. */
void kube_credential_began(struct kube_credential *c, int64_t boot_ns);

/* The plugin has printed `answer`, which is taken over. `wall_us` is in microseconds since 1970. An answer that has already expired is used
 * until the plugin may run again, as kubectl does: perhaps only one of the clocks is wrong. */
void kube_credential_came(struct kube_credential *c, struct kube_exec_answer *answer, int64_t boot_ns, int64_t wall_us);

/* The plugin has failed. The last credential is used until it expires. */
void kube_credential_failed(struct kube_credential *c);

/* The server has refused the credential `generation` with 401. Returns true if the request should wait for another try: there is a newer
 * credential, or the plugin is running, or it has to run now. */
bool kube_credential_refused(struct kube_credential *c, unsigned generation, int64_t boot_ns);

/* Frees the answer, and wipes its secrets. */
void kube_credential_clear(struct kube_credential *c);

#endif
