/* Runs a program, such as a credential plugin or a health check: its process, its pipes and its limits, on the loop.
 *
 * Here: starting it, reading its output, and ending it. Not here: which program it is, and what its output means (src/kube/exec.h).
 * Call all functions on the thread that dispatches the loop. They do not block it, except for subprocess_free().
 *
 * The host program may reap our child process, by ignoring SIGCHLD or by waitpid(-1). Then the exit status is lost, and only the output
 * counts. A pid that may have been reused is never killed. */
#ifndef LEASEHOLD_IO_SUBPROCESS_H
#define LEASEHOLD_IO_SUBPROCESS_H

#include <stddef.h>

#include "io/loop.h"

enum {
    SUBPROCESS_COMPLAINT_MAX = 256, /* how much of the end of its stderr is kept, with the NUL */
    SUBPROCESS_POLL_MS = 50,        /* how often to check whether a program has ended, if the kernel has no pidfd (before Linux 5.3) */
    SUBPROCESS_FREE_MS = 1000,      /* subprocess_free() waits at most this long for a program that it has killed */
    SUBPROCESS_REPORTED_MS = 100,   /* and this long if its end was already reported; this can block the loop when the next one starts */
};

struct subprocess;

struct subprocess_command {
    const char *command;      /* with a slash: a path; without one: searched in the absolute folders of PATH */
    char *const *arguments;   /* arguments after the command, then NULL */
    char *const *environment; /* NAME=VALUE, then NULL: added to our environment, or replacing variables in it */
    const char *more;         /* one more NAME=VALUE; NULL: none */
    bool interactive;         /* it reads our stdin */
    bool shares_terminal;     /* it uses our stderr and process group; otherwise it has its own process group */
    size_t output_max;        /* bytes on stdout; a program that prints more is killed */
    int64_t limit_ns;         /* a program that takes longer is killed */
};

enum subprocess_end {
    SUBPROCESS_EXITED = 0, /* with exit status `code` */
    SUBPROCESS_KILLED,     /* by signal `code` */
    SUBPROCESS_REAPED,     /* the host program has reaped it: the exit status is lost */
    SUBPROCESS_TOO_LONG,
    SUBPROCESS_TOO_MUCH,
};

struct subprocess_result {
    enum subprocess_end end;
    int code;
    const char *output; /* `size` bytes, then a NUL */
    size_t size;
    const char *complaint; /* last line of its stderr; "" if there is none, or if it used our stderr */
};

/* Called once for each run. The strings are valid until it returns. It may free the subprocess. */
typedef void subprocess_fn(void *user, const struct subprocess_result *result, leasehold_time now);

/* Starts a program. Returns 0 and *ret_subprocess, or LEASEHOLD_ERR_MEMORY, or LEASEHOLD_ERR_SYSTEM with errno (ENOENT: the program does
 * not exist). */
int subprocess_start(struct loop *loop, const struct subprocess_command *command, subprocess_fn *fn, void *user,
                     struct subprocess **ret_subprocess);

/* Kills the program and its process group unless its end was reported; `fn` is not called any more. Returns true if the process is gone, so
 * that subprocess_free() does not wait. Otherwise its end wakes the loop. */
bool subprocess_cancel(struct subprocess *subprocess);

/* Frees a subprocess, and wipes its output from memory. If its end was not reported yet, kills it and its process group; `fn` is not called
 * any more. Waits until the process has ended, for at most SUBPROCESS_FREE_MS. Takes NULL, returns NULL. */
struct subprocess *subprocess_free(struct subprocess *subprocess);

#endif
