/* A cgroup v2 leaf for CMD, if the system allows one. Its file cgroup.kill kills all processes inside at once. That includes processes
 * which have lost their chain of parents because the keeper and the reaper (see supervisor.h) died together. Without a cgroup the
 * supervisor kills by process group and /proc instead, and does not log that.
 *
 * Only membership, cgroup.kill and cgroup.freeze are used, no controllers and no limits; "What the worker inherits" in
 * docs/internals/supervisor.md has the reasons. See cgroups(7) and the kernel's admin-guide/cgroup-v2. */
#ifndef LEASEHOLD_SUPERVISOR_CGROUP_H
#define LEASEHOLD_SUPERVISOR_CGROUP_H

#include <limits.h>
#include <sys/types.h>

#define CGROUP_NONE (struct cgroup){ .procs_fd = -1, .kill_fd = -1, .freeze_fd = -1, .lock_fd = -1 }

enum { CGROUP_LIMITS_MAX = 192 };

struct cgroup {
    char directory[PATH_MAX]; /* "": none */
    int procs_fd;             /* -1: none */
    int kill_fd;              /* -1: none */
    int freeze_fd;            /* stays open, so that a lack of descriptors cannot keep the work frozen; -1: none */
    int lock_fd;              /* the directory, locked with flock(2) while a process of the run lives, see remove_stale(); -1: none */
};

/* Makes a leaf below the cgroup of the calling process. Kills what a run that was killed as a whole has left there frozen. If that is not
 * possible, sets *cgroup to CGROUP_NONE; this is not an error. */
void cgroup_create(struct cgroup *cgroup);

/* Lists the limits of memory and CPU that a program would read in the caller's cgroup, but does not find in the leaf, as in
 * "memory.max=536870912, cpu.max=200000 100000". Returns false if there are none, or if there is no cgroup. */
bool cgroup_hides_limits(const struct cgroup *cgroup, char ret[CGROUP_LIMITS_MAX]);

/* Like fork(2), but starts the child inside the cgroup if the kernel can (Linux 5.7). That is faster than cgroup_enter(), which waits for
 * an RCU grace period of 10 ms or more. Sets *ret_inside, in parent and child, to whether the child is inside.
 *
 * Some kernels (seen with Linux 6.18) kill a child that starts inside before its first instruction if cgroup.kill was ever written, here or
 * in the caller's cgroup. The caller has to notice that, and use fork(2) and cgroup_enter() instead.
 *
 * Call it from a process with one thread. The child may only call what is allowed between vfork(2) and exec(2), because libc does not know
 * about this fork. Returns the same values as fork(2). */
pid_t cgroup_fork(const struct cgroup *cgroup, bool *ret_inside);

/* Moves the calling process into the cgroup. Returns true on success. */
bool cgroup_enter(const struct cgroup *cgroup);

/* Kills every process inside at once. Returns false if there is no cgroup or the kernel refuses. */
bool cgroup_kill(const struct cgroup *cgroup);

/* Freezes every process inside, or thaws them. The kernel needs a moment to freeze them, see cgroup_is_frozen(). SIGKILL ends a frozen
 * process, too. Returns false if there is no cgroup or the kernel refuses. */
bool cgroup_freeze(const struct cgroup *cgroup, bool frozen);

/* Returns true if all processes inside are frozen now. */
bool cgroup_is_frozen(const struct cgroup *cgroup);

/* Returns the number of processes inside, or -1. */
int cgroup_count(const struct cgroup *cgroup);

/* Returns true if the process is inside, also while it is ending, or if it is gone. False if there is no cgroup. */
bool cgroup_holds(const struct cgroup *cgroup, int proc_fd, pid_t pid);

/* Removes the cgroup's directory. Returns true if no directory is left; false while processes are inside. */
bool cgroup_unlink(const struct cgroup *cgroup);

/* Closes the descriptors and removes the directory. */
void cgroup_remove(struct cgroup *cgroup);

/* Looks for living processes in the cgroup `directory` and in all cgroups below it. The calling process itself does not count. Returns 1
 * and the PID of one of them (0: it is not known here, because it is in another PID namespace), 0 if there is none, or -1 with errno.
 * ENOTSUP: this is no cgroup of the v2 hierarchy, or its root. */
int cgroup_find_process(const char *directory, pid_t *ret_pid);

#endif
