/* Scans /proc into a table of processes and their parents, sorted by PID. Then it follows the parents of each entry to find out whether the
 * entry belongs to the tree. Nothing is allocated during a scan, because the keeper must be able to scan when memory is short. */
#include "supervisor/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/proc.h"
#include "supervisor/reach.h"

enum { TREE_LOCKED = 4096, TREE_STAT_MAX = 1024, TREE_DENTS = 16384, TREE_CHILDREN_TEXT = 8192, TREE_PULSE_FILES = 64 };

enum tree_mark { TREE_UNKNOWN = 0, TREE_INSIDE, TREE_OUTSIDE };

struct tree_entry {
    struct tree_process process;
    enum tree_mark mark;
};

/* The format that getdents64 writes, see getdents(2); glibc does not declare it. */
struct tree_dirent {
    uint64_t inode;
    int64_t offset;
    unsigned short length;
    unsigned char type;
    char name[];
};

/* The table, with TREE_PROCESSES_MAX entries, mapped by the first tree_open(). It is not a static array, because the keeper locks all
 * static data in memory, and most of this table is never used. */
static struct tree_entry *entries;

/* Why the last scan could not read a process that may live. 0: it has read all. */
static int scan_error;

/* See tree_take_refusal(). */
static struct tree_refusal refusal;

static void (*call_pulse)(void *user);
static void *pulse_user;

void tree_set_pulse(void (*pulse)(void *user), void *user)
{
    call_pulse = pulse;
    pulse_user = user;
}

static int map_entries(void)
{
    if (entries)
        return 0;
    void *memory = mmap(NULL, TREE_PROCESSES_MAX * sizeof *entries, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
        return -1;
    entries = memory;
    return 0;
}

int tree_lock(void)
{
    return mlock(entries, TREE_LOCKED * sizeof *entries);
}

int tree_open(void)
{
    char self[32];
    if (map_entries() != 0)
        return -1;
    int fd = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0)
        return -1;
    ssize_t length = readlinkat(fd, "self", self, sizeof self - 1);
    if (length > 0) {
        self[length] = '\0';
        if (strtol(self, NULL, 10) == getpid())
            return fd;
    }
    close(fd);
    errno = ENOTSUP;
    return -1;
}

int tree_parse_stat(const char *text, struct tree_process *process)
{
    enum { STATE = 3, PARENT = 4, GROUP = 5, THREADS = 20, START = 22 }; /* field numbers of proc_pid_stat(5) */
    /* The name in parentheses can contain anything, even ") S 1". So the fields start after the last parenthesis. */
    const char *at = strrchr(text, ')');
    struct tree_process found = *process;
    char state, *end;

    if (!at || at[1] != ' ' || at[2] == '\0')
        return -1;
    state = at[2];
    at += 3;
    for (int field = STATE + 1; field <= START; field++, at = end) {
        unsigned long long value = strtoull(at, &end, 10);
        if (end == at)
            return -1;
        if (field == PARENT)
            found.parent = (pid_t)value;
        else if (field == GROUP)
            found.group = (pid_t)value;
        else if (field == THREADS)
            /* If the first thread has ended, the state is Z even while other threads still run. */
            found.alive = (state != 'Z' && state != 'X') || value > 1;
        else if (field == START)
            found.start = value;
    }
    *process = found;
    return 0;
}

/* Like proc_read(), and calls the pulse now and then. */
static ssize_t read_file(int dir, const char *name, char *text, size_t text_size)
{
    static int files;

    if (call_pulse && ++files % TREE_PULSE_FILES == 0)
        call_pulse(pulse_user);
    return proc_read(dir, name, text, text_size);
}

static int read_stat(int dir, const char *name, struct tree_process *process)
{
    char text[TREE_STAT_MAX];

    return read_file(dir, name, text, sizeof text) > 0 ? tree_parse_stat(text, process) : -1;
}

static int open_process(int proc_fd, pid_t pid)
{
    char name[16];

    snprintf(name, sizeof name, "%d", (int)pid);
    return openat(proc_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static bool is_zombie(int proc_fd, pid_t pid)
{
    struct tree_process process = { .pid = pid };
    char name[32];

    snprintf(name, sizeof name, "%d/stat", (int)pid);
    return read_stat(proc_fd, name, &process) == 0 && !process.alive;
}

/* `dir` is the directory of the process, or -1 for a child of the caller. */
static bool send_signal(int proc_fd, int dir, pid_t pid, int signal)
{
    if (reach_signal(proc_fd, dir, pid, signal))
        return true;

    int error = errno;
    if (error != ESRCH && !is_zombie(proc_fd, pid))
        refusal = (struct tree_refusal){ .pid = pid, .error = error };
    return false;
}

struct tree_refusal tree_take_refusal(void)
{
    struct tree_refusal taken = refusal;
    refusal = (struct tree_refusal){ .pid = 0 };
    return taken;
}

void tree_signal_child(int proc_fd, pid_t child, int signal)
{
    send_signal(proc_fd, -1, child, signal);
}

void tree_signal_process(int proc_fd, const struct tree_process *found, int signal)
{
    struct tree_process present;
    if (found->parent == getpid()) {
        tree_signal_child(proc_fd, found->pid, signal);
        return;
    }
    int dir = open_process(proc_fd, found->pid);

    if (dir < 0)
        return;
    if (read_stat(dir, "stat", &present) == 0 && present.start == found->start)
        send_signal(proc_fd, dir, found->pid, signal);
    close(dir);
}

bool tree_is_spared(const struct tree_spared *spared, pid_t pid)
{
    for (size_t i = 0; spared && i < spared->count; i++)
        if (spared->pid[i] == pid)
            return true;
    return false;
}

/* Appends the children that the first thread of `parent` has forked. Returns the new count, or -1. */
static int append_children(int proc_fd, pid_t parent, struct tree_process *list, int count)
{
    char text[TREE_CHILDREN_TEXT], name[48], *at = text, *end;

    snprintf(name, sizeof name, "%d/task/%d/children", (int)parent, (int)parent);
    if (read_file(proc_fd, name, text, sizeof text) < 0)
        return -1;
    for (; count < TREE_QUICK_MAX; count++, at = end) {
        long pid = strtol(at, &end, 10);
        if (end == at || *end != ' ') /* the last number may be cut at the end of the buffer */
            break;
        list[count] = (struct tree_process){ .pid = (pid_t)pid, .parent = parent, .alive = true };
    }
    return count;
}

/* Fills list[0..TREE_QUICK_MAX) with the descendants of `root` in the kernel's lists, parents first. Calls `visit`, unless it is NULL, for
 * each as soon as it is found. Returns their number, or -1. */
static int list_quick(int proc_fd, pid_t root, const struct tree_spared *spared, struct tree_process *list, tree_visitor *visit, void *user)
{
    int count = append_children(proc_fd, root, list, 0);

    for (int i = 0; i < count; i++) {
        if (tree_is_spared(spared, list[i].pid))
            continue;
        if (visit)
            visit(user, &list[i]);
        int more = append_children(proc_fd, list[i].pid, list, count);
        count = more < 0 ? count : more;
    }
    return count;
}

int tree_visit_quick(int proc_fd, pid_t root, tree_visitor *visit, void *user)
{
    static struct tree_process list[TREE_QUICK_MAX];
    return list_quick(proc_fd, root, NULL, list, visit, user);
}

int tree_signal_quick(int proc_fd, pid_t root, const struct tree_spared *spared, int signal)
{
    static struct tree_process list[TREE_QUICK_MAX];
    int count = list_quick(proc_fd, root, spared, list, NULL, NULL), signalled = 0;

    if (count < 0)
        return -1;
    for (int i = 0; i < count; i++) {
        struct tree_process present = { .pid = list[i].pid };
        if (tree_is_spared(spared, list[i].pid))
            continue;
        if (list[i].parent == getpid()) {
            signalled += send_signal(proc_fd, -1, list[i].pid, signal);
            continue;
        }
        int dir = open_process(proc_fd, list[i].pid);
        if (dir < 0)
            continue;
        if (read_stat(dir, "stat", &present) != 0 || !present.alive)
            present.parent = 0;
        /* Signal only processes that still belong to the tree: the parent is unchanged, or is `root`, which adopts orphans of a parent that
         * was just killed. If such a process has reused the PID, it belongs to the tree as well. */
        if ((present.parent == list[i].parent || present.parent == root) && send_signal(proc_fd, dir, list[i].pid, signal))
            signalled++;
        close(dir);
    }
    return signalled;
}

/* Handles one entry of the directory /proc: adds a process to the table. Returns the new number of entries. */
static size_t take_name(int proc_fd, const char *name, size_t count, pid_t root, int signal)
{
    char file[32], *end;
    long pid = strtol(name, &end, 10);

    if (end == name || *end != '\0' || pid <= 0)
        return count;
    struct tree_process process = { .pid = (pid_t)pid };
    snprintf(file, sizeof file, "%ld/stat", pid);
    errno = 0;
    if (read_stat(proc_fd, file, &process) != 0) {
        if (errno == EMFILE || errno == ENFILE || errno == ENOMEM)
            scan_error = errno;
        return count;
    }
    if (count < TREE_PROCESSES_MAX) {
        entries[count] = (struct tree_entry){ process, TREE_UNKNOWN };
        return count + 1;
    }
    /* The table is full: signal only children of `root`. `root` adopts the orphans, so a caller that repeats the scan reaches all
     * descendants. */
    if (process.parent == root && process.alive && signal != 0)
        tree_signal_process(proc_fd, &process, signal);
    return count;
}

static int compare_entries(const void *a, const void *b)
{
    pid_t left = ((const struct tree_entry *)a)->process.pid, right = ((const struct tree_entry *)b)->process.pid;
    return left < right ? -1 : left > right;
}

/* Fills entries[], sorted by PID. Returns their number, or -1. */
static ssize_t scan(int proc_fd, pid_t root, int signal)
{
    alignas(8) static char buffer[TREE_DENTS];
    size_t count = 0;
    bool sorted = true;

    scan_error = 0;
    if (lseek(proc_fd, 0, SEEK_SET) < 0)
        return -1;
    for (;;) {
        long size = syscall(SYS_getdents64, proc_fd, buffer, sizeof buffer);
        if (size < 0)
            return -1;
        if (size == 0)
            break;
        for (long at = 0; at < size;) {
            const struct tree_dirent *entry = (const struct tree_dirent *)(const void *)(buffer + at);
            size_t before = count;
            count = take_name(proc_fd, entry->name, count, root, signal);
            if (count > before && before > 0 && entries[before].process.pid < entries[before - 1].process.pid)
                sorted = false;
            at += entry->length;
        }
    }
    if (!sorted)
        qsort(entries, count, sizeof entries[0], compare_entries);
    return (ssize_t)count;
}

static struct tree_entry *find(size_t count, pid_t pid)
{
    struct tree_entry key = { .process = { .pid = pid } };
    return bsearch(&key, entries, count, sizeof entries[0], compare_entries);
}

/* Follows the parents of an entry until it finds a marked one, `root` or the top of the tree. Then marks all entries on this path with the
 * result, and returns it. */
static enum tree_mark mark_branch(size_t count, struct tree_entry *entry, pid_t root)
{
    enum tree_mark mark = TREE_OUTSIDE;
    size_t steps = 0;

    for (struct tree_entry *at = entry; at && steps <= count; at = find(count, at->process.parent), steps++) {
        if (at->mark != TREE_UNKNOWN) {
            mark = at->mark;
            break;
        }
        if (at->process.parent == root) {
            mark = TREE_INSIDE;
            break;
        }
    }
    for (struct tree_entry *at = entry; at && at->mark == TREE_UNKNOWN && at->process.pid != root && steps > 0;
         at = find(count, at->process.parent), steps--)
        at->mark = mark;
    entry->mark = mark;
    return mark;
}

/* Calls `visit` (unless it is NULL) for each descendant. Returns how many of them live. `count` is the result of scan(). */
static int visit_all(ssize_t count, pid_t root, const struct tree_spared *spared, tree_visitor *visit, void *user)
{
    int living = 0;

    if (count < 0)
        return -1;
    for (size_t i = 0; spared && i < spared->count; i++) {
        struct tree_entry *entry = find((size_t)count, spared->pid[i]);
        if (entry)
            entry->mark = TREE_OUTSIDE;
    }
    struct tree_entry *top = find((size_t)count, root);
    if (top)
        top->mark = TREE_OUTSIDE;
    for (ssize_t i = 0; i < count; i++) {
        struct tree_entry *entry = &entries[i];
        if (mark_branch((size_t)count, entry, root) != TREE_INSIDE)
            continue;
        living += entry->process.alive;
        if (visit)
            visit(user, &entry->process);
    }
    return living;
}

int tree_visit(int proc_fd, pid_t root, tree_visitor *visit, void *user)
{
    ssize_t count = scan(proc_fd, root, 0);

    if (count == TREE_PROCESSES_MAX) {
        errno = ENOSPC; /* there may be more */
        return -1;
    }
    if (count >= 0 && scan_error != 0) {
        errno = scan_error;
        return -1;
    }
    return visit_all(count, root, NULL, visit, user);
}

struct order {
    int proc_fd, signal;
    pid_t group; /* for signal_if_skipped() */
};

static void obey(void *user, const struct tree_process *process)
{
    const struct order *order = user;
    if (process->alive)
        tree_signal_process(order->proc_fd, process, order->signal);
}

int tree_signal(int proc_fd, pid_t root, const struct tree_spared *spared, int signal)
{
    struct order order = { .proc_fd = proc_fd, .signal = signal };
    int living = visit_all(scan(proc_fd, root, signal), root, spared, signal != 0 ? obey : NULL, &order);
    return living >= 0 && scan_error != 0 ? living + 1 : living;
}

static void signal_if_skipped(void *user, const struct tree_process *process)
{
    const struct order *order = user;
    if (process->group == order->group && kill(process->pid, 0) != 0)
        obey(user, process);
}

void tree_signal_skipped(int proc_fd, pid_t root, pid_t group, int signal)
{
    struct order order = { .proc_fd = proc_fd, .signal = signal, .group = group };
    visit_all(scan(proc_fd, root, 0), root, NULL, signal_if_skipped, &order);
}

/* Whether errno says that a process has ended: ESRCH, if it ended while the kernel followed the path. */
static bool is_gone(void)
{
    return errno == ENOENT || errno == ESRCH;
}

int tree_threads(int proc_fd, pid_t pid, pid_t *ret, int max)
{
    alignas(8) static char buffer[TREE_DENTS];
    char name[32];
    int count = 0;
    long size;

    snprintf(name, sizeof name, "%d/task", (int)pid);
    int fd = openat(proc_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return is_gone() ? 0 : -1;
    while ((size = syscall(SYS_getdents64, fd, buffer, sizeof buffer)) > 0) {
        for (long at = 0; at < size;) {
            const struct tree_dirent *entry = (const struct tree_dirent *)(const void *)(buffer + at);
            pid_t thread = (pid_t)strtol(entry->name, NULL, 10); /* 0 for "." and ".." */
            if (thread > 0 && count < max)
                ret[count] = thread;
            count += thread > 0;
            at += entry->length;
        }
    }
    close(fd);
    return size < 0 && !is_gone() ? -1 : count;
}

char tree_state(int proc_fd, pid_t thread)
{
    char text[TREE_STAT_MAX], name[32];

    snprintf(name, sizeof name, "%d/stat", (int)thread);
    const char *end = read_file(proc_fd, name, text, sizeof text) > 0 ? strrchr(text, ')') : NULL;
    if (!end || end[1] != ' ')
        return 'Z';
    return end[2];
}

bool tree_has_ended(int proc_fd, pid_t thread)
{
    char state = tree_state(proc_fd, thread);
    return state == 'Z' || state == 'X';
}

bool tree_may_hide(int proc_fd)
{
    int status = 1, was_dumpable = prctl(PR_GET_DUMPABLE);

    prctl(PR_SET_DUMPABLE, 0);
    pid_t child = fork();
    if (child == 0)
        _exit(tree_has_ended(proc_fd, getppid()));
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        ;
    prctl(PR_SET_DUMPABLE, was_dumpable);
    return status != 0;
}

int tree_children(int proc_fd, pid_t root, struct tree_spared *spared)
{
    ssize_t count = scan(proc_fd, root, 0);

    if (count < 0)
        return -1;
    spared->count = 0;
    for (ssize_t i = 0; i < count; i++) {
        if (entries[i].process.parent != root)
            continue;
        if (spared->count == TREE_SPARED_MAX) {
            errno = ENOSPC;
            return -1;
        }
        spared->pid[spared->count++] = entries[i].process.pid;
    }
    return 0;
}
