#include "supervisor/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fd.h"
#include "base/proc.h"

#define CGROUP_PREFIX "leasehold-run-"

static bool copy(char to[PATH_MAX], const char *from)
{
    int length = snprintf(to, PATH_MAX, "%s", from);
    return length >= 0 && length < PATH_MAX;
}

/* Reads the path of our own cgroup in the v2 hierarchy: the line "0::PATH" of /proc/self/cgroup. */
static bool read_own_path(char path[PATH_MAX])
{
    char *line = NULL;
    size_t size = 0;
    bool found = false;
    FILE *file = fopen("/proc/self/cgroup", "re");

    if (!file)
        return false;
    while (!found && getline(&line, &size, file) > 0) {
        line[strcspn(line, "\n")] = '\0';
        if (strncmp(line, "0::/", 4) == 0)
            found = copy(path, line + 3);
    }
    free(line);
    fclose(file);
    return found;
}

/* Finds where the v2 hierarchy is mounted (`mount`), and which part of it (`root`): fields 5 and 4 of the line with type cgroup2, see
 * proc_pid_mountinfo(5). Returns false for paths with escaped characters. */
static bool read_mount(char root[PATH_MAX], char mount[PATH_MAX])
{
    char *line = NULL;
    size_t size = 0;
    bool found = false;
    FILE *file = fopen("/proc/self/mountinfo", "re");

    if (!file)
        return false;
    while (!found && getline(&line, &size, file) > 0) {
        char *type = strstr(line, " - cgroup2 "), *save = NULL;
        if (!type)
            continue;
        *type = '\0';
        char *field = strtok_r(line, " ", &save);
        for (int i = 1; field && i < 4; i++)
            field = strtok_r(NULL, " ", &save);
        char *point = strtok_r(NULL, " ", &save);
        if (!field || !point || !copy(root, field) || !copy(mount, point))
            continue;
        found = !strchr(root, '\\') && !strchr(mount, '\\');
    }
    free(line);
    fclose(file);
    return found;
}

static bool write_file(int directory_fd, const char *name, const char *text)
{
    int fd = directory_fd < 0 ? -1 : openat(directory_fd, name, O_WRONLY | O_CLOEXEC);
    bool written = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);

    fd_close(fd);
    return written;
}

/* Returns true if cgroup.events contains the line. */
static bool has_event(int directory_fd, const char *line)
{
    char text[256];

    proc_read(directory_fd, "cgroup.events", text, sizeof text);
    return strstr(text, line);
}

/* Removes the cgroups that were left by runs whose processes were all killed. The directory of a cgroup is locked as long as a process of
 * its run lives. So if we can lock it, the run has ended. This also works for runs in another PID namespace. A cgroup that still has
 * processes is not removed, see rmdir(2). */
static void remove_stale(const char *parent)
{
    DIR *directory = opendir(parent);
    struct dirent *entry;

    if (!directory)
        return;
    int parent_fd = dirfd(directory);
    while (parent_fd >= 0 && (entry = readdir(directory))) {
        if (strncmp(entry->d_name, CGROUP_PREFIX, strlen(CGROUP_PREFIX)) != 0)
            continue;
        int fd = openat(parent_fd, entry->d_name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (fd < 0)
            continue;
        if (flock(fd, LOCK_EX | LOCK_NB) == 0 && unlinkat(parent_fd, entry->d_name, AT_REMOVEDIR) != 0 && has_event(fd, "frozen 1"))
            write_file(fd, "cgroup.kill", "1"); /* frozen work: if it were thawed, it would continue beside another leader */
        close(fd);
    }
    closedir(directory);
}

static bool make_directory(struct cgroup *cgroup)
{
    char own[PATH_MAX], root[PATH_MAX], mount[PATH_MAX], parent[PATH_MAX];

    if (!read_own_path(own) || !read_mount(root, mount))
        return false;
    size_t root_length = strcmp(root, "/") == 0 ? 0 : strlen(root);
    if (strncmp(own, root, root_length) != 0 || (own[root_length] != '/' && own[root_length] != '\0'))
        return false;
    const char *below = own + root_length;
    int length = snprintf(parent, sizeof parent, "%s%s", mount, strcmp(below, "/") == 0 ? "" : below);
    if (length <= 0 || (size_t)length >= sizeof parent)
        return false;
    remove_stale(parent);
    /* The time makes the name unique: a killed run with the same PID may have left its directory. */
    length = snprintf(cgroup->directory, sizeof cgroup->directory, "%s/" CGROUP_PREFIX "%d-%lld", parent, (int)getpid(),
                      (long long)clock_ns(CLOCK_BOOTTIME));
    return length > 0 && (size_t)length < sizeof cgroup->directory && mkdir(cgroup->directory, 0755) == 0;
}

void cgroup_create(struct cgroup *cgroup)
{
    *cgroup = CGROUP_NONE;
    if (!make_directory(cgroup)) {
        cgroup->directory[0] = '\0';
        return;
    }
    cgroup->lock_fd = open(cgroup->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (cgroup->lock_fd >= 0 && flock(cgroup->lock_fd, LOCK_SH | LOCK_NB) == 0) {
        cgroup->procs_fd = openat(cgroup->lock_fd, "cgroup.procs", O_WRONLY | O_CLOEXEC);
        cgroup->kill_fd = openat(cgroup->lock_fd, "cgroup.kill", O_WRONLY | O_CLOEXEC); /* since Linux 5.14 */
        cgroup->freeze_fd = openat(cgroup->lock_fd, "cgroup.freeze", O_WRONLY | O_CLOEXEC);
    }
    if (cgroup->procs_fd < 0 || cgroup->kill_fd < 0)
        cgroup_remove(cgroup);
}

bool cgroup_hides_limits(const struct cgroup *cgroup, char ret[CGROUP_LIMITS_MAX])
{
    static const char *const files[] = { "../memory.max", "../memory.high", "../cpu.max" };

    ret[0] = '\0';
    for (size_t i = 0; cgroup->lock_fd >= 0 && i < sizeof files / sizeof *files; i++) {
        char value[48];
        if (proc_read(cgroup->lock_fd, files[i], value, sizeof value) <= 0 || strncmp(value, "max", 3) == 0)
            continue;

        size_t used = strlen(ret);
        value[strcspn(value, "\n")] = '\0';
        snprintf(ret + used, CGROUP_LIMITS_MAX - used, "%s%s=%s", used ? ", " : "", files[i] + strlen("../"), value);
    }
    return ret[0] != '\0';
}

pid_t cgroup_fork(const struct cgroup *cgroup, bool *ret_inside)
{
    struct clone_args arguments = { .flags = CLONE_INTO_CGROUP, .exit_signal = SIGCHLD, .cgroup = (unsigned)cgroup->lock_fd };
    pid_t child = cgroup->lock_fd < 0 ? -1 : (pid_t)syscall(SYS_clone3, &arguments, sizeof arguments);

    *ret_inside = child >= 0;
    return child >= 0 ? child : fork(); /* older kernels and seccomp filters refuse clone3() */
}

bool cgroup_enter(const struct cgroup *cgroup)
{
    return cgroup->procs_fd >= 0 && write(cgroup->procs_fd, "0", 1) == 1;
}

bool cgroup_kill(const struct cgroup *cgroup)
{
    return cgroup->kill_fd >= 0 && pwrite(cgroup->kill_fd, "1", 1, 0) == 1;
}

bool cgroup_freeze(const struct cgroup *cgroup, bool frozen)
{
    return cgroup->freeze_fd >= 0 && pwrite(cgroup->freeze_fd, frozen ? "1" : "0", 1, 0) == 1;
}

bool cgroup_is_frozen(const struct cgroup *cgroup)
{
    return has_event(cgroup->lock_fd, "frozen 1");
}

int cgroup_count(const struct cgroup *cgroup)
{
    char text[4096];
    int fd = cgroup->lock_fd < 0 ? -1 : openat(cgroup->lock_fd, "cgroup.procs", O_RDONLY | O_CLOEXEC);
    int count = 0;
    ssize_t size = -1;

    while (fd >= 0 && (size = read(fd, text, sizeof text)) > 0)
        for (ssize_t i = 0; i < size; i++)
            count += text[i] == '\n';
    fd_close(fd);
    return size < 0 ? -1 : count;
}

bool cgroup_holds(const struct cgroup *cgroup, int proc_fd, pid_t pid)
{
    char name[32], text[2 * PATH_MAX];

    if (cgroup->kill_fd < 0)
        return false;
    snprintf(name, sizeof name, "%d/cgroup", (int)pid);
    if (proc_read(proc_fd, name, text, sizeof text) < 0)
        return true;

    return strstr(text, strrchr(cgroup->directory, '/'));
}

bool cgroup_unlink(const struct cgroup *cgroup)
{
    return cgroup->directory[0] == '\0' || rmdir(cgroup->directory) == 0 || errno == ENOENT;
}

void cgroup_remove(struct cgroup *cgroup)
{
    fd_close(cgroup->procs_fd);
    fd_close(cgroup->kill_fd);
    fd_close(cgroup->freeze_fd);
    fd_close(cgroup->lock_fd);
    cgroup_unlink(cgroup);
    *cgroup = CGROUP_NONE;
}
