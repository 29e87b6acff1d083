/* The proof that no child of a dead candidate lives. A child that has closed its inherited descriptors holds no local lock. */
#include "cli/release/internal.h"
#include "supervisor/cgroup.h"

/* How long the kernel, or `leasehold run` as PID 1, may need to kill all other processes of the container: the assumption of
 * docs/safety.md, as for the kill margin. */
constexpr int64_t KILL_MARGIN_NS = 500 * NS_PER_MS;

/* Forgets the processes that were not part of the container of a PID 1. Returns false if none is left. */
static bool keep_those_of_init(struct local_lock_claims *claims)
{
    bool found = false;
    for (int i = 0; i < LOCAL_LOCK_PREDECESSORS; i++) {
        if (!claims->ends_with_init[i])
            claims->nonces[i] = 0;
        found = found || claims->nonces[i];
    }
    return found;
}

/* Returns 0 if all children have ended, 1 if one may live, and -1 if we cannot know. Then writes a message. */
static int children_left(struct release *r, char *message, size_t size)
{
    const char *cgroup = r->a->values[FLAG_CGROUP];
    pid_t pid = 0;
    if (cgroup) {
        int found = cgroup_find_process(cgroup, &pid);
        if (found < 0)
            snprintf(message, size, "cgroup %.200s cannot be read (%m): name the folder of a cgroup v2", cgroup);
        else if (found > 0)
            snprintf(message, size, "process %d still runs in cgroup %.200s", (int)pid, cgroup);
        return found;
    }
    if (r->a->values[FLAG_CHILDREN_HOLD_LOCK])
        return 0;
    if (keep_those_of_init(&r->ended.claims)) {
        snprintf(message, size, "the processes of the container may not have ended yet");
        return time_reached_by_all(clock_now(), time_after(r->ended.free_at, KILL_MARGIN_NS)) ? 0 : 1;
    }
    snprintf(message, size,
             "the candidate has ended, but a process that it has started may still run: name its --cgroup, or give --children-hold-lock if "
             "none can");
    return -1;
}

int release_await_children(struct release *r)
{
    int64_t give_up_ns = r->a->values[FLAG_KEEP_RUNNING] ? INT64_MAX : now_ns() + JUST_KILLED_NS;
    char message[512] = "";
    if (r->ended.claims.had_work_elsewhere) {
        release_complain(r, "programs that rely on the `sidecar` or `candidate` may still work", "the lease is left to expire");
        return EXIT_NOT_PROVEN;
    }
    for (;;) {
        int left = children_left(r, message, sizeof message);
        if (left == 0)
            return EXIT_OK;
        if (left < 0 || now_ns() >= give_up_ns || !release_rest(r, LOOK_NS))
            break;
    }
    release_complain(r, message, "the lease is left to expire");
    return EXIT_NOT_PROVEN;
}
