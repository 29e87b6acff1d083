/* Starts the process of a program, and reaps or kills it. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/environment.h"
#include "base/fd.h"
#include "base/system.h"
#include "io/subprocess_internal.h"
#include "leasehold/errors.h"

enum { SUBPROCESS_WAIT_BY_FD = 3 }; /* P_PIDFD, since Linux 5.4 */

/* ---- program, arguments, environment ---- */

static bool is_program(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0;
}

/* Returns the path of the command, or NULL with errno. Ignores relative folders in PATH, as Go and kubectl do: the program would depend on
 * the folder in which we happen to run. */
static char *find_program(const char *command)
{
    if (strchr(command, '/'))
        return strdup(command);
    const char *list = getenv("PATH");
    for (size_t size; list && *list != '\0'; list += size + (list[size] == ':')) {
        size = strcspn(list, ":");
        char *path = NULL;
        if (*list != '/')
            continue;
        if (asprintf(&path, "%.*s/%s", (int)size, list, command) < 0)
            return NULL;
        if (is_program(path))
            return path;
        free(path);
    }
    errno = ENOENT;
    return NULL;
}

static size_t count(char *const *list)
{
    size_t size = 0;
    while (list[size])
        size++;
    return size;
}

/* Returns the command and its arguments. Free only the array; the strings belong to `command`. */
static char **arguments_of(const struct subprocess_command *command)
{
    size_t size = count(command->arguments);
    char **list = calloc(size + 2, sizeof *list);
    if (!list)
        return NULL;
    list[0] = (char *)(uintptr_t)command->command;
    memcpy(list + 1, command->arguments, size * sizeof *list);
    return list;
}

/* Returns our environment with the variables of the command, which replace ours; `more` also replaces one of `environment`. Free only the
 * array, not the strings. */
static char **environment_of(const struct subprocess_command *command)
{
    size_t name = command->more ? strcspn(command->more, "=") + 1 : 0;
    char **changes = calloc(count(command->environment) + 2, sizeof *changes), **end = changes;
    if (!changes)
        return NULL;
    for (char *const *own = command->environment; *own; own++)
        if (!command->more || strncmp(*own, command->more, name) != 0)
            *end++ = *own;
    *end = (char *)(uintptr_t)command->more;
    char **list = environment_with(changes);
    free(changes);
    return list;
}

/* ---- the start ---- */

/* Makes a pipe whose ends are both above 2, because the child sets up its descriptors 0, 1 and 2 one after the other. Our end is
 * non-blocking. Returns 0, or -1 with errno. */
static int open_pipe(int *ret_ours, int *ret_its)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return -1;
    *ret_ours = fcntl(ends[0], F_DUPFD_CLOEXEC, 3);
    *ret_its = fcntl(ends[1], F_DUPFD_CLOEXEC, 3);
    fd_close(ends[0]);
    fd_close(ends[1]);
    return *ret_ours >= 0 && *ret_its >= 0 && fcntl(*ret_ours, F_SETFL, O_NONBLOCK) == 0 ? 0 : -1;
}

/* Returns 0 or an errno value. */
static int set_attributes(posix_spawnattr_t *attributes, bool own_group)
{
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    int flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (own_group ? POSIX_SPAWN_SETPGROUP : 0);
    int error = posix_spawnattr_setflags(attributes, (short)flags);
    if (error == 0)
        error = posix_spawnattr_setsigmask(attributes, &none);
    if (error == 0)
        error = posix_spawnattr_setsigdefault(attributes, &all);
    return error != 0 ? error : posix_spawnattr_setpgroup(attributes, 0);
}

/* Returns 0 or an errno value. */
static int add_actions(posix_spawn_file_actions_t *actions, bool interactive, int out, int err)
{
    int error = interactive ? 0 : posix_spawn_file_actions_addopen(actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    if (error == 0)
        error = posix_spawn_file_actions_adddup2(actions, out, STDOUT_FILENO);
    if (error == 0 && err >= 0)
        error = posix_spawn_file_actions_adddup2(actions, err, STDERR_FILENO);
    return error != 0 ? error : system_spawn_closefrom(actions, STDERR_FILENO + 1);
}

/* Returns 0 or an errno value. posix_spawn() of glibc is safe while other threads hold locks: it does not copy memory, and runs no fork
 * handlers. */
static int start_with(const struct subprocess_command *command, const char *path, int out, int err, char *const *arguments,
                      char *const *variables, pid_t *ret_pid)
{
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t actions;
    int error = posix_spawnattr_init(&attributes);
    if (error != 0)
        return error;
    error = posix_spawn_file_actions_init(&actions);
    if (error == 0) {
        error = set_attributes(&attributes, !command->shares_terminal);
        if (error == 0)
            error = add_actions(&actions, command->interactive, out, err);
        if (error == 0)
            error = posix_spawn(ret_pid, path, &actions, &attributes, arguments, variables);
        posix_spawn_file_actions_destroy(&actions);
    }
    posix_spawnattr_destroy(&attributes);
    return error;
}

/* Returns 0 or an errno value. */
static int start(const struct subprocess_command *command, const char *path, int out, int err, pid_t *ret_pid)
{
    char **arguments = arguments_of(command), **variables = environment_of(command);
    int error = ENOMEM;
    if (arguments && variables)
        error = start_with(command, path, out, err, arguments, variables, ret_pid);
    free(arguments);
    free(variables);
    return error;
}

int subprocess_spawn(const struct subprocess_command *command, struct subprocess_child *ret)
{
    struct subprocess_child child = { .pid_fd = -1, .out_fd = -1, .err_fd = -1, .own_group = !command->shares_terminal };
    int out = -1, err = -1, error = 0;
    char *path = find_program(command->command);
    if (!path)
        return errno == ENOMEM ? LEASEHOLD_ERR_MEMORY : LEASEHOLD_ERR_SYSTEM;
    if (open_pipe(&child.out_fd, &out) != 0 || (!command->shares_terminal && open_pipe(&child.err_fd, &err) != 0))
        error = errno;
    if (error == 0)
        error = start(command, path, out, err, &child.pid);
    free(path);
    fd_close(out);
    fd_close(err);
    if (error != 0) {
        fd_close(child.out_fd);
        fd_close(child.err_fd);
        errno = error;
        return error == ENOMEM ? LEASEHOLD_ERR_MEMORY : LEASEHOLD_ERR_SYSTEM;
    }
    child.pid_fd = (int)syscall(SYS_pidfd_open, child.pid, 0); /* always close-on-exec */
    *ret = child;
    return 0;
}

/* ---- the end ---- */

static int await(const struct subprocess_child *child, siginfo_t *info, int options)
{
    info->si_pid = 0;
    if (child->pid_fd >= 0) {
        if (waitid((idtype_t)SUBPROCESS_WAIT_BY_FD, (id_t)child->pid_fd, info, options) == 0)
            return 0;
        if (errno != EINVAL)
            return -1;
    }
    return waitid(P_PID, (id_t)child->pid, info, options);
}

enum subprocess_state subprocess_reap(const struct subprocess_child *child, enum subprocess_end *ret_end, int *ret_code)
{
    siginfo_t info;
    if (await(child, &info, WEXITED | WNOHANG) != 0)
        return SUBPROCESS_UNKNOWN; /* ECHILD: the host program has reaped it */
    if (info.si_pid == 0)
        return SUBPROCESS_RUNS;
    *ret_end = info.si_code == CLD_EXITED ? SUBPROCESS_EXITED : SUBPROCESS_KILLED;
    *ret_code = info.si_status;
    return SUBPROCESS_ENDED;
}

void subprocess_kill(const struct subprocess_child *child)
{
    siginfo_t info;
    if (await(child, &info, WEXITED | WNOHANG | WNOWAIT) == 0)
        (void)kill(child->own_group ? -child->pid : child->pid, SIGKILL);
}
