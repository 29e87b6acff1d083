#include "supervisor/freeze.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/bug.h"
#include "supervisor/clock.h"
#include "supervisor/filter.h"
#include "supervisor/tree.h"

/* EXITKILL: the kernel kills the thread's process if the keeper dies. The others also stop each new child and thread before its first
 * instruction. */
static const unsigned long trace_options = PTRACE_O_EXITKILL | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACECLONE;

/* The work is frozen when so many scans of /proc in a row have found nothing new. One scan can miss a process that passes the work on to a
 * new one and ends. What has ended is found as well, unless its parent ignores SIGCHLD. Then the new process is a child of the keeper, and
 * the second scan finds it, dead or alive. */
enum { FREEZE_QUIET_SCANS = 2 };

enum { FREEZE_NAP_NS = 500000, FREEZE_SHORT_NAP_NS = 20000 };

static bool nap(int64_t until_boot_ns, long duration_ns)
{
    if (clock_boot_ns() >= until_boot_ns) {
        errno = ETIMEDOUT;
        return false;
    }
    nanosleep(&(struct timespec){ .tv_nsec = duration_ns }, NULL);
    return true;
}

/* ---- with a cgroup ---- */

static void add_to_digest(void *user, const struct tree_process *process)
{
    uint64_t *digest = user;
    *digest = digest_add(*digest, (uint64_t)process->pid ^ process->start << 32 ^ process->alive);
}

static bool freeze_cgroup(int proc_fd, const struct cgroup *cgroup, pid_t root, int64_t until_boot_ns)
{
    uint64_t digests[FREEZE_QUIET_SCANS] = {};

    if (!cgroup_freeze(cgroup, true))
        return false;
    while (!cgroup_is_frozen(cgroup))
        if (!nap(until_boot_ns, FREEZE_NAP_NS))
            return false;
    /* A process can leave the cgroup if it has the right to. It would still run. */
    for (int i = 0; i < FREEZE_QUIET_SCANS; i++) {
        int living = tree_visit(proc_fd, root, add_to_digest, &digests[i]);
        if (living < 0 || living > cgroup_count(cgroup) || digests[i] != digests[0])
            return false;
    }
    return true;
}

/* ---- with ptrace ---- */

struct search {
    struct freezer *freezer;
    int proc_fd;
    bool found; /* a process or thread that was not known */
    int error;  /* errno of the first thread that could not be traced; 0: none */
};

/* Returns the slot of the thread, or the free one where it belongs. */
static uint16_t *slot_of(struct freezer *f, pid_t id)
{
    uint32_t at = (uint32_t)id % FREEZE_SLOTS;
    while (f->slots[at] != 0 && f->threads[f->slots[at] - 1].id != id)
        at = (at + 1) % FREEZE_SLOTS;
    return &f->slots[at];
}

static struct frozen_thread *find(struct freezer *f, pid_t id)
{
    uint16_t at = *slot_of(f, id);
    return at != 0 ? &f->threads[at - 1] : NULL;
}

static void add(struct freezer *f, const struct frozen_thread *thread)
{
    f->threads[f->count++] = *thread;
    *slot_of(f, thread->id) = (uint16_t)f->count;
    struct frozen_thread *first = find(f, thread->process);
    if (first && !thread->is_passed)
        first->ahead++;
}

static void pass(struct freezer *f, struct frozen_thread *thread)
{
    struct frozen_thread *first = thread->is_passed ? NULL : find(f, thread->process);
    thread->is_passed = true;
    if (first)
        first->ahead--;
}

/* Begins to trace the thread. It runs on until it is interrupted, but it can start no other thread or process that runs. */
static void seize(struct search *s, const struct tree_process *process, pid_t id)
{
    struct freezer *f = s->freezer;
    struct frozen_thread thread = { .id = id, .process = process->pid, .parent = process->parent };

    if (s->error != 0 || find(f, id))
        return;
    s->found = true;
    BUG_UNLESS(f);
    if (f->count == FREEZE_THREADS_MAX) {
        s->error = ENOSPC;
        return;
    }
    if (!process->alive) {
        thread.is_stopped = true;
    } else if (ptrace(PTRACE_SEIZE, id, NULL, trace_options) != 0) {
        /* EPERM: we trace it already, as we do with a new child of a traced thread; or it has ended; or it is not allowed. */
        int error = errno;
        thread.is_interrupted = ptrace(PTRACE_INTERRUPT, id, NULL, NULL) == 0;
        thread.is_stopped = !thread.is_interrupted;
        if (thread.is_stopped && !tree_has_ended(s->proc_fd, id)) {
            s->error = error;
            return;
        }
    }
    thread.is_passed = thread.is_stopped;
    add(f, &thread);
}

static void seize_process(void *user, const struct tree_process *process)
{
    static pid_t threads[FREEZE_THREADS_MAX];
    struct search *s = user;

    if (!process->alive) {
        seize(s, process, process->pid);
        return;
    }
    int count = tree_threads(s->proc_fd, process->pid, threads, FREEZE_THREADS_MAX);
    if (count < 0 || count > FREEZE_THREADS_MAX)
        s->error = count < 0 ? errno : ENOSPC;
    for (int i = 0; i < count && s->error == 0; i++)
        seize(s, process, threads[i]);
}

/* Looks once whether the thread has stopped. Returns false if it still runs. A thread that has ended counts as stopped; its exit status is
 * left for the keeper. */
static bool has_stopped(struct frozen_thread *thread)
{
    siginfo_t info = { .si_pid = 0 };

    if (thread->is_stopped)
        return true;
    if (waitid(P_PID, (id_t)thread->id, &info, WSTOPPED | WEXITED | WNOHANG | WNOWAIT | __WALL) != 0)
        return thread->is_stopped = errno == ECHILD;
    if (info.si_pid == 0)
        return false;
    thread->is_stopped = true;
    if (info.si_code != CLD_TRAPPED && info.si_code != CLD_STOPPED)
        return true;
    thread->signal = info.si_status;
    waitid(P_PID, (id_t)thread->id, &info, WSTOPPED | WNOHANG | __WALL);
    return true;
}

/* Interrupts a thread. If it sleeps, it is not in vfork(2), and cannot begin one that we do not see. */
static bool interrupt(struct freezer *f, int proc_fd, struct frozen_thread *thread)
{
    bool sleeps = tree_state(proc_fd, thread->id) == 'S';
    if (ptrace(PTRACE_INTERRUPT, thread->id, NULL, NULL) != 0)
        return false;
    thread->is_interrupted = true;
    if (sleeps)
        pass(f, thread);
    return true;
}

/* Stops all known threads. After a vfork(2) the parent cannot stop until the child has executed its program. So the children of a process
 * come after it, as soon as it has stopped or is known not to wait for them. The kernel does not report the end of a process's first thread
 * while others live, so /proc is asked. */
static bool stop_all(struct freezer *f, int proc_fd, int64_t until_boot_ns)
{
    for (;;) {
        bool all = true, interrupted = false;
        for (int i = 0; i < f->count; i++) {
            struct frozen_thread *thread = &f->threads[i];
            const struct frozen_thread *parent = thread->is_stopped ? NULL : find(f, thread->parent);
            if (thread->is_stopped)
                continue;
            bool is_next = !parent || parent->ahead == 0;
            if ((is_next || thread->is_interrupted) && has_stopped(thread)) {
                pass(f, thread);
                continue;
            }
            all = false;
            if (is_next && !thread->is_interrupted && interrupt(f, proc_fd, thread))
                interrupted = true;
            else if (is_next && thread->id == thread->process && tree_has_ended(proc_fd, thread->id)) {
                thread->is_stopped = true;
                pass(f, thread);
            }
        }
        if (all)
            return true;
        /* A thread that waits stops within microseconds, and its children are next. */
        if (!nap(until_boot_ns, interrupted ? FREEZE_SHORT_NAP_NS : FREEZE_NAP_NS))
            return false;
    }
}

/* Between two scans of /proc, which take milliseconds, the kernel's lists of children are searched as long as they show something new: a
 * process of a script can live for less than a scan. */
static bool trace_all(struct freezer *f, int proc_fd, pid_t root, int64_t until_boot_ns)
{
    struct search s = { .freezer = f, .proc_fd = proc_fd };

    if (f->is_blind || !filter_allows(FILTER_PTRACE))
        return false;
    for (int quiet = 0; quiet < FREEZE_QUIET_SCANS; quiet = s.found ? 0 : quiet + 1) {
        do {
            s.found = false;
            tree_visit_quick(proc_fd, root, seize_process, &s);
            if (s.error == 0 && !stop_all(f, proc_fd, until_boot_ns))
                return false;
        } while (s.found && s.error == 0 && clock_boot_ns() < until_boot_ns);
        if (s.error == 0 && tree_visit(proc_fd, root, seize_process, &s) < 0)
            return false;
        if (s.found && s.error == 0 && clock_boot_ns() >= until_boot_ns)
            s.error = ETIMEDOUT;
        if (s.error != 0) {
            errno = s.error;
            return false;
        }
    }
    return true;
}

/* ---- both ---- */

bool freeze_work(struct freezer *f, int proc_fd, const struct cgroup *cgroup, pid_t root, int64_t until_boot_ns)
{
    f->count = 0;
    memset(f->slots, 0, sizeof f->slots);
    f->by_cgroup = freeze_cgroup(proc_fd, cgroup, root, until_boot_ns);
    if (!f->by_cgroup)
        cgroup_freeze(cgroup, false);
    if (f->by_cgroup || trace_all(f, proc_fd, root, until_boot_ns)) {
        f->since_boot_ns = clock_boot_ns();
        return true;
    }
    int error = errno;
    freeze_thaw(f, cgroup);
    errno = error;
    return false;
}

static void find_newest(void *user, const struct tree_process *process)
{
    uint64_t *newest = user;
    *newest = process->start > *newest ? process->start : *newest;
}

bool freeze_holds(const struct freezer *f, int proc_fd, pid_t root)
{
    uint64_t newest = 0;
    int64_t tick_ns = NS_PER_S / sysconf(_SC_CLK_TCK);

    return tree_visit(proc_fd, root, find_newest, &newest) < 0 || newest <= (uint64_t)(f->since_boot_ns / tick_ns);
}

void freeze_thaw(struct freezer *f, const struct cgroup *cgroup)
{
    if (f->by_cgroup)
        cgroup_freeze(cgroup, false);
    /* Only a stopped thread can be detached. One that still runs stops soon after it was interrupted. */
    for (int tries = 0, left = f->count; left > 0 && tries < 100; tries++) {
        if (tries > 0)
            nanosleep(&(struct timespec){ .tv_nsec = FREEZE_NAP_NS }, NULL);
        left = 0;
        for (int i = 0; i < f->count; i++) {
            struct frozen_thread *thread = &f->threads[i];
            if (thread->id == 0)
                continue;
            if (has_stopped(thread)) {
                freeze_release(thread->id, thread->signal);
                thread->id = 0;
                continue;
            }
            left++;
            if (!thread->is_interrupted)
                thread->is_interrupted = ptrace(PTRACE_INTERRUPT, thread->id, NULL, NULL) == 0;
        }
    }
    f->by_cgroup = false;
    f->count = 0;
}

void freeze_release(pid_t thread, int signal)
{
    ptrace(PTRACE_DETACH, thread, NULL, (void *)(intptr_t)(signal >> 8 == 0 ? signal : 0));
}
