/* Starts CMD: all that happens between fork and exec. The last thing that the child does before exec is to check the clock.
 *
 * Not here: when CMD is started and how it is stopped (keeper.c). */
#ifndef LEASEHOLD_SUPERVISOR_SPAWN_H
#define LEASEHOLD_SUPERVISOR_SPAWN_H

#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "supervisor/cgroup.h"
#include "supervisor/message.h"
#include "supervisor/supervisor.h"
#include "supervisor/terminal.h"
#include "supervisor/tether.h"

/* Signal mask and dispositions at the call of supervisor_run(). CMD gets the same. */
struct spawn_signals {
    sigset_t mask;
    struct sigaction child;
    struct sigaction pipe;
};

enum spawn_stage { SPAWN_PARENT_GONE = 1, SPAWN_PRIVILEGES, SPAWN_USER, SPAWN_TETHER, SPAWN_LATE, SPAWN_EXEC };

/* The child writes this into the exec pipe if it could not execute CMD. If the pipe ends without a report, the exec succeeded. */
struct spawn_report {
    int32_t stage; /* enum spawn_stage */
    int32_t error; /* errno */
};

enum { SPAWN_VARIABLES = 9 };

/* The environment of CMD, allocated once: the variables of the reaper (see supervisor.h), with --run-as those of the user, and the
 * LEASEHOLD_* variables that are filled in at each start. */
struct spawn_environment {
    char **list;                 /* NULL-terminated */
    size_t count;                /* entries of `list` before those */
    char *text[SPAWN_VARIABLES]; /* those without a value are left out of `list` */
    char **shell;                /* arguments for /bin/sh if CMD is a script without #!, see execvp(3) */
    int turn_fd;                 /* with --warm: a file in memory that CMD inherits, see spawn_publish(); else -1 */
    int prepared_fds[2];         /* with --warm: a non-blocking pipe, into which CMD writes when it is prepared; else -1 */
};

struct spawn {
    const struct supervisor_options *options;
    const struct spawn_signals *signals;
    const struct terminal *terminal;
    const struct cgroup *cgroup;
    const struct spawn_environment *environment;
    const struct supervisor_start *start;
    struct tether *tether;  /* the child ties it to its process group */
    int64_t latest_boot_ns; /* do not exec after this time */
    _Atomic pid_t *group;   /* in shared memory; the child first writes its pid there. See cgroup_fork() for why it may never do that */
    bool outside;           /* start the child outside of the cgroup, and move it there: slower, but works with every kernel */
};

/* A child that will execute CMD. */
struct spawned {
    pid_t pid;
    int exec_fd; /* reading end of the exec pipe, non-blocking */
    int turn_fd; /* with --warm: writing end of the pipe from which CMD reads that its term begins; else -1 */
};

/* Allocates the environment. It is never freed, and points to the strings of `environ` and `options`. Returns 0, or -1 with errno. */
int spawn_prepare(struct spawn_environment *environment, const struct supervisor_options *options);

/* Adds NAME=VALUE, which is borrowed. Call it at most once, before the first start. */
void spawn_add_variable(struct spawn_environment *environment, char *variable);

/* With --warm, CMD runs before its variables are known. Writes them into the file that it has inherited, each with its NUL, for
 * `leasehold wait-turn -- PROGRAM`. */
void spawn_publish(const struct spawn_environment *environment, const struct supervisor_start *start);

/* Forks a child that executes CMD. Returns true and *ret, whose descriptors the caller closes (both are close-on-exec), or false with
 * errno. */
bool spawn_cmd(const struct spawn *spawn, struct spawned *ret);

#endif
