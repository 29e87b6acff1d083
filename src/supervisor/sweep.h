/* Kills processes until none is left (docs/internals/supervisor.md#how-the-tree-is-killed). Keeper, reaper and watchdog all do it in this
 * way.
 *
 * Here: one round, and the loop of a process that has nothing else to do. Not here: the loop of the keeper, and when the work is killed. */
#ifndef LEASEHOLD_SUPERVISOR_SWEEP_H
#define LEASEHOLD_SUPERVISOR_SWEEP_H

#include "supervisor/cgroup.h"
#include "supervisor/tree.h"

struct sweep {
    const struct cgroup *cgroup;
    const struct tree_spared *spared; /* left alone, with all their descendants; NULL: none */
    int proc_fd;                      /* from tree_open() */
    pid_t root;                       /* all its descendants are killed */
    int round;                        /* 0: only a quick search is tried first. Begin with 1 to search all of /proc at once */
    int living;                       /* how many processes the last round has found alive */
    pid_t survivor;                   /* a process that the last round was not allowed to kill; 0: none */
    int survivor_error;               /* the errno value of that refusal */
    int quiet;                        /* rounds in a row that have found none; one can miss a new process whose parent dies meanwhile */
};

/* Sends SIGKILL to all that can be found. Returns the pause in ms before the next round. It grows, since a process in state D can take long
 * to die. */
int sweep_round(struct sweep *s);

/* Repeats rounds until `is_over` returns true. */
void sweep_all(struct sweep *s, bool (*is_over)(void *user, const struct sweep *s), void *user);

#endif
