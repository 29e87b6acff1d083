/* Which processes live in a cgroup that is not ours to change. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/proc.h"
#include "supervisor/cgroup.h"

enum found { NONE, OTHERS, ONLY_SELF, FAILED };

static FILE *open_file(int directory, const char *name)
{
    int fd = openat(directory, name, O_RDONLY | O_CLOEXEC);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
    if (!file)
        fd_close(fd);
    return file;
}

/* Reads from cgroup.events whether the cgroup, or one below it, has a process. Returns 1, 0, or -1 with errno. */
static int is_populated(int directory)
{
    char text[256];
    if (proc_read(directory, "cgroup.events", text, sizeof text) < 0)
        return -1;

    if (strstr(text, "populated 0\n"))
        return 0;
    if (strstr(text, "populated 1\n"))
        return 1;
    errno = ENOTSUP;
    return -1;
}

/* Looks at the processes of this cgroup, without those below it. */
static enum found find_here(int directory, pid_t *ret_pid)
{
    enum found found = NONE;
    char line[64];
    FILE *file = open_file(directory, "cgroup.procs");
    while (file && found != OTHERS && fgets(line, sizeof line, file)) {
        *ret_pid = (pid_t)strtol(line, NULL, 10);
        found = *ret_pid == getpid() ? ONLY_SELF : OTHERS;
    }
    if (file)
        fclose(file);
    return found;
}

static enum found find(int directory, pid_t *ret_pid);

static enum found find_below(int directory, pid_t *ret_pid)
{
    enum found found = NONE;
    int copy = dup(directory);
    DIR *list = copy < 0 ? NULL : fdopendir(copy);
    if (!list) {
        fd_close(copy);
        return FAILED;
    }
    for (struct dirent *entry; found != OTHERS && found != FAILED && (entry = readdir(list));) {
        int below = entry->d_name[0] == '.' && (!entry->d_name[1] || strcmp(entry->d_name, "..") == 0)
                        ? -1
                        : openat(directory, entry->d_name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
        if (below < 0)
            continue; /* a file, or a cgroup that was just removed */
        enum found there = find(below, ret_pid);
        bool gone = there == FAILED && (errno == ENOENT || errno == ENODEV);
        fd_close(below);
        found = there == NONE || gone ? found : there;
    }
    int reason = found == FAILED ? errno : 0;
    closedir(list);
    errno = reason;
    return found;
}

/* cgroup.events is exact at any moment, while a process that forks or moves may be missing in the lists. So the lists only show whether the
 * calling process is the one that populates the cgroup. */
static enum found find(int directory, pid_t *ret_pid)
{
    int populated = is_populated(directory);
    if (populated <= 0)
        return populated < 0 ? FAILED : NONE;
    *ret_pid = 0;
    enum found here = find_here(directory, ret_pid);
    if (here == OTHERS)
        return OTHERS;
    enum found below = find_below(directory, ret_pid);
    if (below == OTHERS || below == FAILED)
        return below;
    return here == ONLY_SELF || below == ONLY_SELF ? ONLY_SELF : OTHERS;
}

int cgroup_find_process(const char *directory, pid_t *ret_pid)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    enum found found = find(fd, ret_pid);
    if (found == FAILED && errno == ENOENT) /* a folder without cgroup.events */
        errno = ENOTSUP;
    fd_close(fd);
    return found == FAILED ? -1 : found == OTHERS;
}
