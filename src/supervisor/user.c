#include "supervisor/supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/magic.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "supervisor/filter.h"
#include "supervisor/reach.h"

enum { USER_NAME_MAX = 256 };

/* ---- the user ---- */

/* Parses a user or group id. Rejects (unsigned)-1, which means "unchanged" to setresuid(2). */
static bool parse_id(const char *text, unsigned *ret)
{
    char *end;

    errno = 0;
    unsigned long long value = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0 || value >= (unsigned)-1)
        return false;
    *ret = (unsigned)value;
    return true;
}

static void set_variables(struct user *user, const struct passwd *entry)
{
    snprintf(user->variables[0], USER_VARIABLE_SIZE, "HOME=%s", entry->pw_dir);
    snprintf(user->variables[1], USER_VARIABLE_SIZE, "USER=%s", entry->pw_name);
    snprintf(user->variables[2], USER_VARIABLE_SIZE, "LOGNAME=%s", entry->pw_name);
}

static int find_group(const char *text, struct user *user, char message[MESSAGE_MAX])
{
    unsigned id;
    const struct group *entry = getgrnam(text);

    if (entry) {
        user->gid = entry->gr_gid;
    } else if (parse_id(text, &id)) {
        user->gid = id;
    } else {
        snprintf(message, MESSAGE_MAX, "there is no group '%.100s' here; write one of /etc/group, or a number", text);
        return -1;
    }
    return 0;
}

int user_find(const char *text, struct user *ret, char message[MESSAGE_MAX])
{
    char name[USER_NAME_MAX];
    const char *colon = strchr(text, ':');
    size_t length = colon ? (size_t)(colon - text) : strlen(text);
    unsigned id = 0;

    memset(ret, 0, sizeof *ret);
    if (length == 0 || length >= sizeof name || (colon && colon[1] == '\0')) {
        snprintf(message, MESSAGE_MAX, "'%.100s' is not USER or USER:GROUP; write names or numbers, as in www-data or 1000:1000", text);
        return -1;
    }
    memcpy(name, text, length);
    name[length] = '\0';
    const struct passwd *entry = getpwnam(name);
    bool is_number = !entry && parse_id(name, &id);
    if (is_number)
        entry = getpwuid(id);
    if (!entry && !is_number) {
        snprintf(message, MESSAGE_MAX, "there is no user '%.100s' here; write one of /etc/passwd, or numbers as in 1000:1000", name);
        return -1;
    }
    if (!entry && !colon) {
        snprintf(message, MESSAGE_MAX, "user %u has no entry in /etc/passwd that names its group; write that, too, as in %u:%u", id, id,
                 id);
        return -1;
    }
    ret->uid = entry ? entry->pw_uid : id;
    ret->gid = entry ? entry->pw_gid : 0;
    if (entry) {
        set_variables(ret, entry);
        snprintf(name, sizeof name, "%s", entry->pw_name); /* copy it, because the next look-up overwrites `entry` */
    }
    if (colon && find_group(colon + 1, ret, message) < 0)
        return -1;
    ret->group_count = USER_GROUPS_MAX;
    if (!entry) {
        ret->group_count = 1;
        ret->groups[0] = ret->gid;
    } else if (getgrouplist(name, ret->gid, ret->groups, &ret->group_count) < 0) {
        snprintf(message, MESSAGE_MAX, "user '%.100s' is in more than %d groups", name, USER_GROUPS_MAX);
        return -1;
    }
    return 0;
}

/* ---- the change ---- */

static bool is_already(const struct user *user)
{
    uid_t real, effective, saved;
    gid_t group, effective_group, saved_group;

    return user->uid != 0 && getresuid(&real, &effective, &saved) == 0 && getresgid(&group, &effective_group, &saved_group) == 0 &&
           real == user->uid && effective == user->uid && saved == user->uid && group == user->gid && effective_group == user->gid &&
           saved_group == user->gid;
}

/* Needed where the securebits of a container keep the capabilities when the user changes. */
static int drop_capabilities(void)
{
    struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = { {} };

    return (int)syscall(SYS_capset, &header, none); /* this also clears the ambient capabilities */
}

int user_become(const struct user *user)
{
    if (is_already(user))
        return 0;
    if (setgroups((size_t)user->group_count, user->groups) != 0 || setresgid(user->gid, user->gid, user->gid) != 0 ||
        setresuid(user->uid, user->uid, user->uid) != 0)
        return -1;
    if (user->uid == 0)
        return 0;
    if (drop_capabilities() != 0)
        return -1;
    if (setresuid((uid_t)-1, 0, (uid_t)-1) == 0) {
        errno = EPERM; /* the process can still become root again, so this is a failure */
        return -1;
    }
    return 0;
}

/* ---- the output ---- */

static bool is_anonymous_pipe(int fd, const struct stat *file)
{
    struct statfs system;

    return S_ISFIFO(file->st_mode) && fstatfs(fd, &system) == 0 && system.f_type == PIPEFS_MAGIC;
}

/* A pipe without a name can only be opened through the /proc/PID/fd of a process that has it, so all users may get the right to write. This
 * needs no capability, and does not allow the worker to read what others write. A terminal has a name, so it gets the user as its owner, as
 * container runtimes and login(1) do. Failures are ignored: most programs only use the descriptors. */
struct user_output user_lend_output(const struct user *user)
{
    struct user_output output = { .lent = { false } };

    for (int i = 0; i < 2 && !is_already(user); i++) {
        int fd = STDOUT_FILENO + i;
        struct stat file;
        if (fstat(fd, &file) != 0 || file.st_uid == user->uid)
            continue;
        output.owners[i] = file.st_uid;
        if (is_anonymous_pipe(fd, &file))
            (void)fchmod(fd, (file.st_mode & 07777) | S_IWGRP | S_IWOTH);
        else if (isatty(fd) && filter_allows(FILTER_FCHOWN))
            output.lent[i] = fchown(fd, user->uid, (gid_t)-1) == 0;
    }
    return output;
}

void user_take_back_output(const struct user_output *output)
{
    for (int i = 0; i < 2; i++)
        if (output->lent[i] && fchown(STDOUT_FILENO + i, output->owners[i], (gid_t)-1) != 0)
            return; /* the terminal is gone */
}

/* ---- the trial ---- */

struct trial {
    int become, execute; /* errno values; 0: it works */
};

[[noreturn]] static void try(const struct user *user, const char *path, const int result_fd[2], const int end_fd[2])
{
    struct trial trial = {};
    char end;

    close(end_fd[1]);
    if (user_become(user) != 0)
        trial.become = errno;
    else if (faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) != 0)
        trial.execute = errno;
    if (write(result_fd[1], &trial, sizeof trial) == (ssize_t)sizeof trial)
        while (read(end_fd[0], &end, 1) < 0 && errno == EINTR)
            ;
    _exit(0);
}

/* Starts the trial process and reads its result. Returns false with errno if no process could be started. */
static bool carry_out(const struct user *user, const char *path, struct trial *ret, int *ret_kill_error)
{
    int result_fd[2], end_fd[2];

    if (pipe2(result_fd, O_CLOEXEC) != 0)
        return false;
    if (pipe2(end_fd, O_CLOEXEC) != 0) {
        close(result_fd[0]);
        close(result_fd[1]);
        return false;
    }
    fflush(NULL); /* otherwise the child would write the buffered output again */
    pid_t child = fork();
    int error = errno;
    if (child == 0)
        try(user, path, result_fd, end_fd);
    close(result_fd[1]);
    close(end_fd[0]);
    bool tried = child > 0 && read(result_fd[0], ret, sizeof *ret) == (ssize_t)sizeof *ret;
    *ret_kill_error = tried && ret->become == 0 && kill(child, SIGKILL) != 0 ? errno : 0;
    close(result_fd[0]);
    close(end_fd[1]);
    int status = 0;
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        ;
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS) {
        *ret = (struct trial){ .become = ENOSYS };
        return true;
    }
    errno = child < 0 ? error : EAGAIN;
    return tried;
}

int user_check(const struct user *user, const char *path, char message[MESSAGE_MAX])
{
    struct trial trial;
    int kill_error;
    unsigned uid = user->uid;

    if (!carry_out(user, path, &trial, &kill_error)) {
        snprintf(message, MESSAGE_MAX, "cannot start a process to try user %u (%m): raise the limits of processes and open files", uid);
        return -1;
    }
    errno = trial.become != 0 ? trial.become : kill_error != 0 ? kill_error : trial.execute;
    if (errno == 0)
        return 0;
    if (trial.become == ENOSYS)
        snprintf(message, MESSAGE_MAX, "a seccomp filter forbids the change to user %u: allow setgroups, setresgid, setresuid and capset",
                 uid);
    else if (trial.become != 0)
        snprintf(message, MESSAGE_MAX,
                 "leasehold cannot change to user %u (%m): start it as root, in a container with the capabilities SETUID, SETGID and KILL",
                 uid);
    else if (kill_error != 0)
        snprintf(message, MESSAGE_MAX, "leasehold could not kill a worker of user %u (%m): %s", uid,
                 kill_error == EACCES ? REACH_MODULE_REMEDY : "give it the capability KILL beside SETUID and SETGID");
    else
        snprintf(message, MESSAGE_MAX,
                 "user %u cannot execute %.200s (%m): give it the permissions for the file and for each folder of the path", uid, path);
    return trial.become == 0 && kill_error == 0 ? SUPERVISOR_EXIT_NOT_EXECUTABLE : -1;
}
