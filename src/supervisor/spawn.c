#include "supervisor/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/dump.h"
#include "base/fd.h"
#include "supervisor/clock.h"

enum { SPAWN_VARIABLE_SIZE = 320, SPAWN_HIGH_FD = 10, SPAWN_ADDED_MAX = 1 };

static const char *const names[SPAWN_VARIABLES] = { "LEASEHOLD_GROUP=",         "LEASEHOLD_IDENTITY=",          "LEASEHOLD_NAMESPACE=",
                                                    "LEASEHOLD_FENCING_TOKEN=", "LEASEHOLD_LOCK_UID=",          "LEASEHOLD_SLOT=",
                                                    "LEASEHOLD_TURN_FD=",       "LEASEHOLD_TURN_VARIABLES_FD=", "LEASEHOLD_PREPARED_FD=" };

static_assert(SUPERVISOR_IDENTITY_MAX + 32 < SPAWN_VARIABLE_SIZE, "an identity does not fit");
static_assert(SPAWN_VARIABLES * SPAWN_VARIABLE_SIZE < TURN_VARIABLES_MAX, "the variables of a term do not fit");

/* True if CMD gets another value for this variable. */
static bool is_replaced(const char *variable, const struct user *as)
{
    for (size_t i = 0; as && i < USER_VARIABLES; i++) {
        size_t length = strcspn(as->variables[i], "=");
        if (length > 0 && strncmp(variable, as->variables[i], length + 1) == 0)
            return true;
    }
    for (size_t i = 0; i < SPAWN_VARIABLES; i++)
        if (strncmp(variable, names[i], strlen(names[i])) == 0)
            return true;
    return false;
}

/* Moves the descriptor above the numbers that a shell script uses. */
static int move_up(int fd)
{
    int high = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, SPAWN_HIGH_FD);
    fd_close(fd);
    return high;
}

int spawn_prepare(struct spawn_environment *environment, const struct supervisor_options *options)
{
    size_t count = 0, arguments = 0;

    while (environ && environ[count])
        count++;
    while (options->argv[arguments])
        arguments++;
    environment->list = calloc(count + USER_VARIABLES + SPAWN_ADDED_MAX + SPAWN_VARIABLES + 1, sizeof(char *));
    environment->shell = calloc(arguments + 2, sizeof(char *));
    if (!environment->list || !environment->shell)
        return -1;
    int prepared[2] = { -1, -1 };
    bool has_pipe = options->warm && pipe2(prepared, O_CLOEXEC | O_NONBLOCK) == 0;
    environment->turn_fd = has_pipe ? move_up(memfd_create("leasehold-turn", MFD_CLOEXEC)) : -1;
    environment->prepared_fds[0] = prepared[0];
    environment->prepared_fds[1] = move_up(prepared[1]);
    if (options->warm && (environment->turn_fd < 0 || environment->prepared_fds[1] < 0))
        return -1;
    environment->count = 0;
    for (size_t i = 0; i < count; i++)
        if (!is_replaced(environ[i], options->as))
            environment->list[environment->count++] = environ[i];
    for (size_t i = 0; options->as && i < USER_VARIABLES; i++)
        if (options->as->variables[i][0] != '\0')
            environment->list[environment->count++] = (char *)(uintptr_t)options->as->variables[i];
    for (size_t i = 0; i < SPAWN_VARIABLES; i++) {
        environment->text[i] = calloc(1, SPAWN_VARIABLE_SIZE);
        if (!environment->text[i])
            return -1;
        environment->list[environment->count + i] = environment->text[i];
    }
    /* execve(2) takes char *const [] for historical reasons; it does not write to the strings. */
    environment->shell[0] = (char *)(uintptr_t)"sh";
    environment->shell[1] = (char *)(uintptr_t)options->path;
    for (size_t i = 1; i < arguments; i++)
        environment->shell[i + 1] = options->argv[i];
    return 0;
}

void spawn_add_variable(struct spawn_environment *environment, char *variable)
{
    environment->list[environment->count++] = variable;
}

/* `turn_fd`: -1 without --warm. */
static void fill(const struct spawn_environment *environment, const struct supervisor_start *start, int turn_fd)
{
    char token[32] = "", turn[16] = "", variables[16] = "", prepared[16] = "";
    char **end = environment->list + environment->count;

    if (start->fencing_token)
        snprintf(token, sizeof token, "%" PRIu64, start->fencing_token);
    if (turn_fd >= 0) {
        snprintf(turn, sizeof turn, "%d", turn_fd);
        snprintf(variables, sizeof variables, "%d", environment->turn_fd);
        snprintf(prepared, sizeof prepared, "%d", environment->prepared_fds[1]);
    }
    const char *values[SPAWN_VARIABLES] = { start->group, start->identity, start->namespace_name, token, start->lock_uid, start->slot, turn,
                                            variables,    prepared };
    for (size_t i = 0; i < SPAWN_VARIABLES; i++) {
        if (!values[i][0])
            continue;
        snprintf(environment->text[i], SPAWN_VARIABLE_SIZE, "%s%s", names[i], values[i]);
        *end++ = environment->text[i];
    }
    *end = NULL;
}

void spawn_publish(const struct spawn_environment *environment, const struct supervisor_start *start)
{
    off_t at = 0;

    fill(environment, start, -1);
    /* If the file is incomplete, `wait-turn` does not execute its program. */
    if (ftruncate(environment->turn_fd, 0) != 0)
        return;
    for (char **variable = environment->list + environment->count; *variable; variable++) {
        size_t size = strlen(*variable) + 1;
        if (pwrite(environment->turn_fd, *variable, size, at) != (ssize_t)size)
            return;
        at += (off_t)size;
    }
}

[[noreturn]] static void give_up(int exec_fd, enum spawn_stage stage)
{
    struct spawn_report report = { .stage = (int32_t)stage, .error = errno };

    while (write(exec_fd, &report, sizeof report) < 0 && errno == EINTR)
        ;
    _exit(stage == SPAWN_EXEC && report.error == ENOENT ? SUPERVISOR_EXIT_NOT_FOUND : SUPERVISOR_EXIT_NOT_EXECUTABLE);
}

/* Makes the kernel kill this process when the keeper dies. The signal comes when the *thread* that forked us ends, see
 * PR_SET_PDEATHSIG(2const); the keeper has only one. If the keeper died before this call, we have another parent by now, and give up. */
static void die_with(pid_t keeper, int exec_fd)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != keeper)
        give_up(exec_fd, SPAWN_PARENT_GONE);
}

/* Ties the tether with CMD's user as the real one, and ours as the effective one, so that it reaches both. The keeper must not do this:
 * CMD's user could stop it meanwhile. */
static void tie_group(struct tether *tether, const struct user *as, int exec_fd)
{
    if (as && as->uid != getuid() && setresuid(as->uid, (uid_t)-1, (uid_t)-1) != 0)
        give_up(exec_fd, SPAWN_USER);
    if (!tether_tie(tether, getpid()))
        give_up(exec_fd, SPAWN_TETHER);
}

/* Moves the descriptor to the lowest number above 2 that CMD does not inherit anyway: usually 3. dash(1) accepts only one digit. */
static int lower(int fd, int exec_fd)
{
    for (int low = 3; low < fd; low++) {
        int flags = fcntl(low, F_GETFD);
        if (low != exec_fd && (flags < 0 || (flags & FD_CLOEXEC)) && dup2(fd, low) == low) {
            close(fd);
            return low;
        }
    }
    return fd;
}

static void execute_in_time(const struct spawn *spawn, const char *path, char *const *argv, int exec_fd)
{
    errno = ETIME;
    if (clock_boot_ns() > spawn->latest_boot_ns)
        give_up(exec_fd, SPAWN_LATE);
    execve(path, argv, spawn->environment->list);
}

[[noreturn]] static void run_child(const struct spawn *spawn, pid_t keeper, int exec_fd, int turn_fd, bool in_cgroup)
{
    const struct supervisor_options *options = spawn->options;

    setpgid(0, 0);
    atomic_store(spawn->group, getpid());
    die_with(keeper, exec_fd);
    if (!in_cgroup)
        cgroup_enter(spawn->cgroup);
    /* Without no_new_privs the exec of a set-user-ID program would clear the parent-death signal, and we might be unable to kill it. */
    if (!options->allow_new_privs && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        give_up(exec_fd, SPAWN_PRIVILEGES);
    tie_group(spawn->tether, options->as, exec_fd); /* before lower(), which may reuse its descriptors */

    if (turn_fd >= 0) {
        fcntl(spawn->environment->turn_fd, F_SETFD, 0);
        fcntl(spawn->environment->prepared_fds[1], F_SETFD, 0);
        fchmod(turn_fd, 0666); /* Java must open the pipes as /proc/self/fd/N, also as another user */
        fchmod(spawn->environment->prepared_fds[1], 0666);
    }
    fill(spawn->environment, spawn->start, turn_fd < 0 ? -1 : lower(turn_fd, exec_fd));
    terminal_lend(spawn->terminal, getpid()); /* SIGTTOU is still blocked here */
    if (options->as) {
        if (user_become(options->as) != 0)
            give_up(exec_fd, SPAWN_USER);
        die_with(keeper, exec_fd); /* the change of user has cleared the parent-death signal */
    }
    dump_allow();
    sigaction(SIGCHLD, &spawn->signals->child, NULL);
    sigaction(SIGPIPE, &spawn->signals->pipe, NULL);
    sigprocmask(SIG_SETMASK, &spawn->signals->mask, NULL);

    execute_in_time(spawn, options->path, options->argv, exec_fd);
    if (errno == ENOEXEC)
        execute_in_time(spawn, "/bin/sh", spawn->environment->shell, exec_fd);
    give_up(exec_fd, SPAWN_EXEC);
}

static void close_pipe(const int fds[2])
{
    fd_close(fds[0]);
    fd_close(fds[1]);
}

/* Opens the pipe from which CMD reads that its term begins. CMD inherits the reading end, above stdin, stdout and stderr. */
static bool open_turn(int ret[2])
{
    int fds[2];

    if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) != 0)
        return false;
    ret[0] = fcntl(fds[0], F_DUPFD, 3);
    ret[1] = fcntl(fds[1], F_DUPFD_CLOEXEC, 3);
    close_pipe(fds);
    if (ret[0] >= 0 && ret[1] >= 0 && fcntl(ret[0], F_SETFL, 0) == 0)
        return true;
    close_pipe(ret);
    return false;
}

bool spawn_cmd(const struct spawn *spawn, struct spawned *ret)
{
    int report[2], turn[2] = { -1, -1 };
    pid_t keeper = getpid();
    bool in_cgroup = false;

    if (pipe2(report, O_CLOEXEC | O_NONBLOCK) != 0)
        return false;
    if (spawn->options->warm && !open_turn(turn)) {
        close_pipe(report);
        return false;
    }
    pid_t child = spawn->outside ? fork() : cgroup_fork(spawn->cgroup, &in_cgroup);
    if (child == 0)
        run_child(spawn, keeper, report[1], turn[0], in_cgroup);
    if (child < 0) {
        close_pipe(report);
        close_pipe(turn);
        return false;
    }
    close(report[1]);
    fd_close(turn[0]);
    setpgid(child, child); /* parent and child both do this, so that the group exists before either needs it */
    *ret = (struct spawned){ .pid = child, .exec_fd = report[0], .turn_fd = turn[1] };
    return true;
}
