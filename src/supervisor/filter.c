#include "supervisor/filter.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* With this first argument, and 0 for all others, a call changes nothing outside of the child. */
static struct trial {
    long number, argument;
    bool is_done, has_survived;
} trials[FILTER_CALLS] = {
    [FILTER_SCHED_GETATTR] = { .number = SYS_sched_getattr },
    [FILTER_SCHED_SETATTR] = { .number = SYS_sched_setattr },
    [FILTER_MLOCK] = { .number = SYS_mlock },
    [FILTER_PTRACE] = { .number = SYS_ptrace, .argument = PTRACE_SEIZE },
    [FILTER_FCHOWN] = { .number = SYS_fchown, .argument = -1 },
    [FILTER_SETRESUID] = { .number = FILTER_SYS_SETRESUID, .argument = -1 },
};

/* The child answers through a pipe, since its exit status is lost if SIGCHLD is ignored. */
static bool child_survives(const struct trial *trial)
{
    int fds[2];
    char byte = 0;

    if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) != 0)
        return false;
    pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_DUMPABLE, 0); /* SIGSYS would leave a core */
        syscall(trial->number, trial->argument, 0L, 0L, 0L);
        _exit(write(fds[1], &byte, 1) != 1);
    }
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
        ;
    bool has_answered = read(fds[0], &byte, 1) == 1;
    close(fds[0]);
    close(fds[1]);
    return has_answered;
}

bool filter_allows(enum filter_call call)
{
    struct trial *trial = &trials[call];

    if (!trial->is_done) {
        trial->has_survived = prctl(PR_GET_SECCOMP) == 0 || child_survives(trial);
        trial->is_done = true;
    }
    if (!trial->has_survived)
        errno = EPERM;
    return trial->has_survived;
}
