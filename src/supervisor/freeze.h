/* Freezes the work while the lease cannot be renewed (--on-outage=pause), so that no instruction of it runs until it is thawed.
 *
 * SIGSTOP would not do: any program can send SIGCONT, and a stopped tree continues when its parent dies. So the freezer of cgroup v2 is
 * used if CMD has a cgroup of its own. Otherwise the keeper traces each thread with ptrace(2) and stops it; the kernel then kills all of
 * them if the keeper dies.
 *
 * Here: freezing and thawing. Not here: when that happens (keeper_states.h). */
#ifndef LEASEHOLD_SUPERVISOR_FREEZE_H
#define LEASEHOLD_SUPERVISOR_FREEZE_H

#include <stdint.h>
#include <sys/types.h>

#include "supervisor/cgroup.h"

enum {
    FREEZE_THREADS_MAX = 4096, /* more threads than this can only be frozen by a cgroup */
    FREEZE_SLOTS = 2 * FREEZE_THREADS_MAX,
};

struct frozen_thread {
    pid_t id;
    pid_t process;
    pid_t parent; /* of the process */
    int signal;   /* si_status of its stop, see freeze_release() */
    bool is_interrupted;
    bool is_stopped; /* or has ended */
    /* Its children may be interrupted: it does not wait in vfork(2) until one of them has executed its program. */
    bool is_passed;
    int ahead; /* in the first thread of a process: how many threads of the process are not passed */
};

/* All zero: nothing is frozen. */
struct freezer {
    bool is_blind; /* set by the caller: /proc may hide a process of the work, so that ptrace could miss it */
    bool by_cgroup;
    int64_t since_boot_ns;        /* when the last process had stopped */
    int count;                    /* threads in `threads` */
    uint16_t slots[FREEZE_SLOTS]; /* hash table of thread ids: index in `threads` + 1; 0: free */
    struct frozen_thread threads[FREEZE_THREADS_MAX];
};

/* Freezes all living descendants of `root`, which is the calling process and reaps none of them meanwhile. Returns true as soon as all of
 * them are frozen. Returns false with errno if that is not possible before `until_boot_ns`; the work then continues. */
bool freeze_work(struct freezer *f, int proc_fd, const struct cgroup *cgroup, pid_t root, int64_t until_boot_ns);

/* Returns false if a descendant of `root` has started since the work was frozen: then some process is not frozen. Call it before a child is
 * reaped, since the descendant may have ended. */
bool freeze_holds(const struct freezer *f, int proc_fd, pid_t root);

/* Lets the frozen work continue. Also call this after frozen work was killed. */
void freeze_thaw(struct freezer *f, const struct cgroup *cgroup);

/* Lets one traced thread continue. Call this for each thread that stops with CLD_TRAPPED while nothing is frozen: it was in a long system
 * call when freeze_work() gave up.
 *
 * `signal` is si_status of its stop. If the thread has stopped because a signal has arrived, it gets this signal now. Otherwise the bits
 * above the signal number name an event of ptrace(2). */
void freeze_release(pid_t thread, int signal);

#endif
